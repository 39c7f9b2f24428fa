//! RollbackApplication. The application returns to its last version that worked, and to the snapshot that ended that version.

use std::sync::Arc;

use aws_protocol::shapes::{Within, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::Application;
use resource_rules::{restore_of_run, with_version};
use resources::analytics_app::{AnalyticsAppSpec, ApplicationStatus, FlinkStatus};

use super::update_application::Output;
use super::{check_request, operations};
use crate::configuration::Draft;
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, application_target, parse_name, reprogrammed};
use crate::texts::NAME;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Always, Within(1..=999_999_999);
    }
}

/// An earlier version with the snapshot from which it continues.
struct Earlier {
    settings: AnalyticsAppSpec,
    /// `None` if the version runs already, because the application could not start with the current one.
    snapshot: Option<String>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, ExpectedVersion), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    let version = request.CurrentApplicationVersionId.and_then(|it| u64::try_from(it).ok());
    Ok((reprogrammed(application_target(call, name)), ExpectedVersion(version)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    expected: ExpectedVersion,
) -> Result<Body<Output>, ApiError> {
    let state = operations::flink_state(service, &application)?;
    let status = (service.options.status)(&application);
    if !matches!(
        status,
        ApplicationStatus::Running | ApplicationStatus::Updating | ApplicationStatus::Autoscaling
    ) {
        let message = format!("Application {} is {status}, and must be RUNNING.", application.name);
        return Err(ApiError::new(ErrorCode::ResourceInUseException, message));
    }
    let earlier = earlier(&state, application.application_version).ok_or_else(|| {
        invalid_argument(format!(
            "Application {} has no snapshot of an earlier version.",
            application.name
        ))
    })?;
    let decide = |draft: &mut Draft<'_>| {
        let spec = with_version(&draft.application.spec, earlier.settings.clone());
        draft.application.spec = spec;
        let snapshots = draft.application.spec.snapshots.get_or_insert_default();
        match &earlier.snapshot {
            Some(snapshot) => snapshots.roll_back = Some(snapshot.clone()),
            // The restore of the change that has failed is undone too.
            None => snapshots.restore = state.run.as_ref().and_then(restore_of_run),
        }
        Ok(())
    };
    let stored = service.change(&application.name, &expected, decide).await?;
    Ok(Body(Output::of(service, &stored)))
}

/// The version before `current`.
fn earlier(state: &FlinkStatus, current: u64) -> Option<Earlier> {
    let settings = |version: u64| {
        let stored = state.versions.iter().find(|stored| stored.version == version)?;
        serde_json::from_value(stored.settings.clone()).ok()
    };
    let run = state.run.as_ref().filter(|run| run.application_version < current);
    if let Some(run) = run.filter(|_| state.failed_digest.is_some()) {
        return Some(Earlier { settings: settings(run.application_version)?, snapshot: None });
    }
    let mut snapshots = state.snapshots.iter().rev();
    let snapshot = snapshots.find(|snapshot| snapshot.application_version < current)?;
    let settings = settings(snapshot.application_version)?;
    Some(Earlier { settings, snapshot: Some(snapshot.name.clone()) })
}

#[cfg(test)]
mod tests {
    use resources::analytics_app::{FlinkRun, FlinkSnapshot, FlinkVersion};
    use serde_json::json;

    use super::*;

    #[test]
    fn the_version_before_continues_from_its_last_snapshot() {
        let snapshot = |name: &str, application_version| FlinkSnapshot {
            name: name.to_owned(),
            application_version,
            ..FlinkSnapshot::default()
        };
        let version = |version| FlinkVersion {
            version,
            settings: json!({"runtime": "Flink", "flink": {"parallelism": version}}),
            ..FlinkVersion::default()
        };
        let mut state = FlinkStatus {
            snapshots: vec![snapshot("a", 1), snapshot("b", 2), snapshot("c", 2), snapshot("d", 3)],
            versions: vec![version(2), version(3)],
            ..FlinkStatus::default()
        };
        let found = |state: &FlinkStatus, current| {
            let earlier = earlier(state, current)?;
            Some((earlier.settings.flink?.parallelism?, earlier.snapshot))
        };
        assert_eq!(found(&state, 3), Some((2, Some("c".to_owned()))));
        assert_eq!(found(&state, 2), None, "version 1 is not stored any more");
        assert_eq!(found(&state, 1), None);
        // The operator has returned to version 2 by itself.
        state.run = Some(FlinkRun { application_version: 2, ..FlinkRun::default() });
        state.failed_digest = Some("x".to_owned());
        assert_eq!(found(&state, 3), Some((2, None)));
    }
}

//! CreateApplicationSnapshot. The snapshot is taken in the background.

use std::sync::Arc;

use aws_protocol::shapes::shapes;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::{FlinkSnapshot, SqlSnapshot};
use serde_json::{Value, json};

use super::{check_request, snapshots};
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, SNAPSHOT};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        SnapshotName: String, Always, SNAPSHOT;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((application_target(call, name), request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let name = request.SnapshotName.unwrap_or_default();
    let all = snapshots::all(service, &application);
    if all.iter().any(|snapshot| snapshot.name == name) {
        let message = format!("Application {} already has a snapshot {name}.", application.name);
        return Err(ApiError::new(ErrorCode::ResourceInUseException, message));
    }
    if !application.should_run() || service.has_ended(&application) {
        let message = format!("Application {} is not running.", application.name);
        return Err(ApiError::new(ErrorCode::InvalidApplicationConfigurationException, message));
    }
    let flink = service.flink_state(&application);
    let named = match application.spec.flink_program() {
        Some(_) => flink.snapshots.iter().filter(|snapshot| snapshot.is_named()).count(),
        None => all.iter().filter(|it| !it.name.starts_with(SqlSnapshot::PERIODIC_PREFIX)).count(),
    };
    if FlinkSnapshot::NAMED_MAX <= named {
        let message =
            format!("Application {} has {named} named snapshots; delete some.", application.name);
        return Err(ApiError::new(ErrorCode::LimitExceededException, message));
    }
    // The spec has room for one name, until the operator has stored that name in the status.
    let pending = application.spec.snapshots.as_ref().and_then(|settings| settings.take.as_ref());
    let is_pending = |name: &&String| {
        flink.pending_snapshot.as_ref().is_none_or(|begun| begun.name != **name)
            && snapshots::find(service, &application, name).is_ok_and(|it| it.is_creating())
    };
    if let Some(pending) = pending.filter(is_pending) {
        let message =
            format!("Application {} is still taking the snapshot {pending}.", application.name);
        return Err(ApiError::new(ErrorCode::ResourceInUseException, message));
    }
    let take = |application: &mut Application| {
        let settings = application.spec.snapshots.get_or_insert_default();
        settings.delete.iter_mut().for_each(|deleted| deleted.retain(|other| *other != name));
        settings.take = Some(name.clone());
        Ok(true)
    };
    service.change_state(&application.name, take).await?;
    Ok(Body(json!({})))
}

//! StartApplication.

use std::sync::Arc;

use aws_protocol::shapes::{Each, Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::{AppState, InputStartingPosition, RestoreType, Runtime, SqlInput};
use serde_json::Value;

use super::create_application::not_startable;
use super::{check_request, operations, snapshots};
use crate::configuration::Described;
use crate::flink::{FlinkRun, RestoreSettings, Run};
use crate::input::StartingPosition;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name, reprogrammed};
use crate::texts::{ID, NAME};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        RunConfiguration: RunConfiguration, Never, Nested;
        /// Of version 1.
        InputConfigurations: Vec<InputConfiguration>, Never, Each(Nested);
    }

    RunConfiguration {
        SqlRunConfigurations: Vec<InputConfiguration>, Never, Each(Nested);
        FlinkRunConfiguration: FlinkRun, Never, Nested;
        ApplicationRestoreConfiguration: RestoreSettings, Never, Nested;
    }

    /// AWS's `SqlRunConfiguration`, and `InputConfiguration` of version 1.
    InputConfiguration {
        #[serde(alias = "Id")]
        InputId: String, Always, ID;
        InputStartingPositionConfiguration: StartingPosition, Always, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    let mut target = application_target(call, name);
    let run = request.RunConfiguration.as_ref();
    if RestoreSettings::has_foreign_state(
        run.and_then(|it| it.ApplicationRestoreConfiguration.as_ref()),
    ) {
        target = reprogrammed(target);
    }
    Ok((target, request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let start = |application: &mut Application| {
        let has_ended = service.has_ended(application);
        if application.spec.state != Some(AppState::Stopped) && !has_ended {
            let message = format!("Application {} is already running.", application.name);
            return Err(ApiError::new(ErrorCode::ResourceInUseException, message));
        }
        application.spec.state = Some(AppState::Running);
        // A forced stop has set it.
        if let Some(snapshots) = &mut application.spec.snapshots {
            snapshots.skip = None;
        }
        let is_sql = application.spec.runtime == Runtime::Sql;
        if let Some(snapshots) = application.spec.snapshots.as_mut().filter(|_| is_sql) {
            // Without a snapshot in this request, an SQL application continues where it was.
            snapshots.restore = None;
        }
        let run = request.RunConfiguration.as_ref();
        let run = Run {
            FlinkRunConfiguration: run.and_then(|it| it.FlinkRunConfiguration.clone()),
            ApplicationRestoreConfiguration: run
                .and_then(|it| it.ApplicationRestoreConfiguration.clone()),
        };
        if !is_sql {
            run.apply_to_flink(service, application)?;
        } else if run.ApplicationRestoreConfiguration.is_some() {
            run.apply(service, &mut application.spec)?;
        }
        let now = service.now_as_text();
        if has_ended {
            let snapshots = application.spec.snapshots.get_or_insert_default();
            snapshots.restore.get_or_insert_default().request_time = Some(now.clone());
        }
        let restore = application.spec.snapshots.as_mut().and_then(|it| it.restore.as_mut());
        let mut begins_anew = false;
        if let Some(restore) = restore.filter(|_| is_sql) {
            restore.request_time = Some(now.clone());
            begins_anew = restore.type_ == Some(RestoreType::SkipRestoreFromSnapshot);
            if let Some(name) = restore.snapshot_name.clone() {
                snapshots::find(service, application, &name)?.check_ready()?;
            }
        }
        for given in request.inputs() {
            let wanted = given.InputId.as_deref().unwrap_or_default();
            let at = Described { application, identity: service.identity() }
                .find_part::<SqlInput>(wanted)?;
            let input = &mut application.spec.sql.get_or_insert_default().inputs[at];
            let position = given.InputStartingPositionConfiguration.as_ref();
            let position = position.and_then(StartingPosition::to_spec);
            input.starting_position = position;
            begins_anew |= position.is_some_and(|it| it != InputStartingPosition::LastStoppedPoint);
        }
        if begins_anew {
            application.spec.reset_time = Some(now);
        }
        service.validate(application, None).map_err(not_startable)?;
        service.assign_operation(application);
        Ok(true)
    };
    let stored = service.change_state(&application.name, start).await?;
    Ok(Body(operations::started(&stored)))
}

impl Request {
    fn inputs(&self) -> impl Iterator<Item = &InputConfiguration> {
        let run = self.RunConfiguration.as_ref().and_then(|run| run.SqlRunConfigurations.as_ref());
        run.into_iter().chain(&self.InputConfigurations).flatten()
    }
}

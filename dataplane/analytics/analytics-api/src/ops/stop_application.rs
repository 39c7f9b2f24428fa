//! StopApplication. The application keeps its progress. `Force` stops an application on Apache Flink without a snapshot, also
//! while it is starting, stopping or changing.

use std::sync::Arc;

use aws_protocol::shapes::{Anything, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::{AppState, ApplicationStatus, Runtime};
use serde_json::Value;

use super::{check_request, operations};
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::NAME;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        /// Without a snapshot, for applications on Apache Flink.
        Force: bool, Never, Anything;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, bool), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((application_target(call, name), request.Force == Some(true)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    is_forced: bool,
) -> Result<Body<Value>, ApiError> {
    let stop = |application: &mut Application| {
        let is_forced = is_forced && application.spec.runtime == Runtime::Flink;
        let is_stopping =
            is_forced && (service.options.status)(application) != ApplicationStatus::Ready;
        if application.spec.state == Some(AppState::Stopped) && !is_stopping {
            let message = format!("Application {} is not running.", application.name);
            return Err(ApiError::new(ErrorCode::ResourceInUseException, message));
        }
        application.spec.state = Some(AppState::Stopped);
        if is_forced {
            application.spec.snapshots.get_or_insert_default().skip = Some(true);
        }
        service.assign_operation(application);
        Ok(true)
    };
    let stored = service.change_state(&application.name, stop).await?;
    Ok(Body(operations::started(&stored)))
}

//! UpdateApplicationMaintenanceConfiguration.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, TextRule, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::{Value, json};

use super::{changed, check_request, operations};
use crate::configuration::{Described, Draft};
use crate::maintenance;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::NAME;

static TIME: TextRule = TextRule::like(5, 5, "([01][0-9]|2[0-3]):[0-5][0-9]");

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        ApplicationMaintenanceConfigurationUpdate: Window, Always, Nested;
    }

    Window {
        ApplicationMaintenanceWindowStartTimeUpdate: String, Always, TIME;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, Window), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    let window = request.ApplicationMaintenanceConfigurationUpdate.unwrap_or_default();
    Ok((application_target(call, name), window))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    window: Window,
) -> Result<Body<Value>, ApiError> {
    operations::require_flink(&application)?;
    let set = |application: &mut Application| {
        let start = window.ApplicationMaintenanceWindowStartTimeUpdate.as_ref();
        Draft { application, identity: service.identity() }.set_aws_only(maintenance::START, start);
        Ok(true)
    };
    let stored = service.change_state(&application.name, set).await?;
    let window =
        maintenance::describe(Described { application: &stored, identity: service.identity() });
    Ok(Body(changed(
        service,
        &stored,
        "ApplicationMaintenanceConfigurationDescription",
        json!(window),
    )))
}

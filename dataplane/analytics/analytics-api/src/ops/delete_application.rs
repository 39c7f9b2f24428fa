//! DeleteApplication.

use std::sync::Arc;

use aws_protocol::shapes::{Anything, shapes};
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::Application;
use serde_json::{Value, json};

use super::check_request;
use crate::errors::APPLICATION;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::NAME;

/// Some clients round times to seconds.
const ROUNDING_MS: u64 = 1_000;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CreateTimestamp: Option<Timestamp>, Always, Anything;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("delete");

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
    let given = request.CreateTimestamp.flatten().map(|time| time.0.0);
    if given.is_none_or(|given| ROUNDING_MS <= given.abs_diff(application.created.0)) {
        return Err(invalid_argument(format!(
            "CreateTimestamp does not match application {}; use the value from DescribeApplication.",
            application.name
        )));
    }
    let catalog = &service.options.catalog;
    // A change meanwhile does not prevent the deletion.
    let current = catalog.get(&application.name).unwrap_or(application);
    let removed = catalog.remove(current.name.clone(), current.version).await;
    removed.map_err(|error| APPLICATION.not_changed(&error, service.identity()))?;
    Ok(Body(json!({})))
}

//! DeleteApplicationCloudWatchLoggingOption.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::{Value, json};

use super::{changed, check_request, expected_version};
use crate::configuration::{Described, Draft};
use crate::logging;
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{ID, NAME, TOKEN};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Never, Within(1..=999_999_999);
        ConditionalToken: String, Never, TOKEN;
        CloudWatchLoggingOptionId: String, Always, ID;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ApplicationTarget, (Request, ExpectedVersion)), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let expected =
        expected_version(request.CurrentApplicationVersionId, request.ConditionalToken.as_ref())?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((application_target(call, name), (request, expected)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    (request, expected): (Request, ExpectedVersion),
) -> Result<Body<Value>, ApiError> {
    let id = request.CloudWatchLoggingOptionId.unwrap_or_default();
    let remove = |draft: &mut Draft<'_>| logging::remove(draft, &id);
    let stored = service.change(&application.name, &expected, remove).await?;
    let options = logging::all(Described { application: &stored, identity: service.identity() });
    Ok(Body(changed(service, &stored, "CloudWatchLoggingOptionDescriptions", json!(options))))
}

//! DeleteApplicationOutput.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::SqlOutput;
use serde_json::{Value, json};

use super::{changed, check_request, expected_version};
use crate::configuration::Draft;
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{ID, NAME};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Always, Within(1..=999_999_999);
        OutputId: String, Always, ID;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ApplicationTarget, (Request, ExpectedVersion)), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let expected = expected_version(request.CurrentApplicationVersionId, None)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((application_target(call, name), (request, expected)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    (request, expected): (Request, ExpectedVersion),
) -> Result<Body<Value>, ApiError> {
    let id = request.OutputId.unwrap_or_default();
    let remove = |draft: &mut Draft<'_>| draft.remove_part::<SqlOutput>(&id);
    let stored = service.change(&application.name, &expected, remove).await?;
    Ok(Body(changed(service, &stored, "", json!(null))))
}

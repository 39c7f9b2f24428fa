//! AddApplicationOutput.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::{Value, json};

use super::{changed, check_request, expected_version};
use crate::configuration::{Described, Draft};
use crate::output::Output;
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, application_target, parse_name, reprogrammed};
use crate::texts::NAME;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Always, Within(1..=999_999_999);
        Output: Output, Always, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ApplicationTarget, (Request, ExpectedVersion)), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let expected = expected_version(request.CurrentApplicationVersionId, None)?;
    let uses = request.Output.as_ref().map(Output::uses).transpose()?.flatten();
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((reprogrammed(application_target(call, name)).requiring(uses), (request, expected)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    (request, expected): (Request, ExpectedVersion),
) -> Result<Body<Value>, ApiError> {
    let given = request.Output.unwrap_or_default();
    let add = |draft: &mut Draft<'_>| draft.add_part(|part, details| given.apply(part, details));
    let stored = service.change(&application.name, &expected, add).await?;
    let all =
        Output::describe_all(Described { application: &stored, identity: service.identity() });
    Ok(Body(changed(service, &stored, "OutputDescriptions", json!(all))))
}

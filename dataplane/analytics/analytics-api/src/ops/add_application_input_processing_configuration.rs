//! AddApplicationInputProcessingConfiguration. Records are then transformed before they become rows.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use resources::analytics_app::SqlInput;
use serde_json::{Value, json};

use super::{changed, check_request, expected_version};
use crate::configuration::{Described, Draft};
use crate::input::{Input, InputProcessing};
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, application_target, parse_name, reprogrammed};
use crate::texts::{ID, NAME};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Always, Within(1..=999_999_999);
        InputId: String, Always, ID;
        InputProcessingConfiguration: InputProcessing, Always, Nested;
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
    Ok((reprogrammed(application_target(call, name)), (request, expected)))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    (request, expected): (Request, ExpectedVersion),
) -> Result<Body<Value>, ApiError> {
    let id = request.InputId.unwrap_or_default();
    let given = request.InputProcessingConfiguration.unwrap_or_default();
    let add = |draft: &mut Draft<'_>| {
        draft.change_part(Some(&id), |input, details| {
            given.apply(input, details);
            Ok(())
        })
    };
    let stored = service.change(&application.name, &expected, add).await?;
    let described = Described { application: &stored, identity: service.identity() };
    let input =
        Input::describe_all(described).into_iter().nth(described.find_part::<SqlInput>(&id)?);
    let processing = input.and_then(|input| input.InputProcessingConfiguration);
    let member = "InputProcessingConfigurationDescription";
    let mut output = changed(service, &stored, member, json!(processing));
    output["InputId"] = json!(id);
    Ok(Body(output))
}

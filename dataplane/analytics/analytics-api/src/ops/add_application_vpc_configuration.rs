//! AddApplicationVpcConfiguration.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde_json::{Value, json};

use super::{changed, check_request, expected_version, operations};
use crate::configuration::{Described, Draft};
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::{NAME, TOKEN};
use crate::vpc::{self, VpcConfiguration};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        CurrentApplicationVersionId: i64, Never, Within(1..=999_999_999);
        ConditionalToken: String, Never, TOKEN;
        VpcConfiguration: VpcConfiguration, Always, Nested;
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
    let given = request.VpcConfiguration.unwrap_or_default();
    let add = |draft: &mut Draft<'_>| {
        operations::require_flink(draft.application)?;
        vpc::add(draft, &given);
        Ok(())
    };
    let stored = service.change(&application.name, &expected, add).await?;
    let added = vpc::all(Described { application: &stored, identity: service.identity() }).pop();
    Ok(Body(changed(service, &stored, "VpcConfigurationDescription", json!(added))))
}

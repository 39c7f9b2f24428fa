//! DescribeApplication.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use resource_catalog::Application;
use serde::Serialize;

use super::check_request;
use crate::description::Detail;
use crate::service::AnalyticsService;
use crate::target::{ApplicationTarget, Call, application_target, parse_name};
use crate::texts::NAME;

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        /// The plan of a Flink job.
        IncludeAdditionalDetails: bool, Never, Anything;
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    application_detail: Detail,
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ApplicationTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let name = parse_name(request.ApplicationName.as_ref())?;
    Ok((application_target(call, name), ()))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    application: Arc<Application>,
    (): (),
) -> Result<Body<Output>, ApiError> {
    Ok(Body(Output { application_detail: Detail::of(service, &application) }))
}

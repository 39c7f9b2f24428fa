//! DeleteResourcePolicy. Without a policy, only users of the owner's account have access.

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::Permission;
use serde::Deserialize;

use crate::resource::Arn;
use crate::service::StreamsService;
use crate::target::{ArnTarget, Call, FoundResource};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "ResourceARN")]
    resource_arn: Option<String>,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("update").on("policy").overruling_policy();

pub(crate) fn check(call: &Call<'_>) -> Result<(ArnTarget, ()), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let arn = Arn::check_resource(&mut checks, request.resource_arn.as_deref());
    Ok((ArnTarget::new(call, Arn::found(checks, arn)?)?, ()))
}

pub(crate) async fn run(
    service: &StreamsService,
    resource: FoundResource,
    _: (),
) -> Result<(), ApiError> {
    service
        .change_tags_or_policy(&resource, |resource| match resource.policy.take() {
            Some(_) => Ok(true),
            None => Err(ApiError::new(
                ErrorCode::ResourceNotFoundException,
                "The resource has no policy.",
            )),
        })
        .await
}

//! UntagResource, for streams and consumers.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Permission;
use serde::Deserialize;

use super::tags;
use crate::resource::Arn;
use crate::service::StreamsService;
use crate::target::{ArnTarget, Call, FoundResource};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "ResourceARN")]
    resource_arn: Option<String>,
    tag_keys: Option<Vec<String>>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(ArnTarget, Vec<String>), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let arn = Arn::check_resource(&mut checks, request.resource_arn.as_deref());
    tags::check_keys(&mut checks, request.tag_keys.as_deref());
    let arn = Arn::found(checks, arn)?;
    Ok((ArnTarget::new(call, arn)?, request.tag_keys.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &StreamsService,
    resource: FoundResource,
    keys: Vec<String>,
) -> Result<(), ApiError> {
    tags::remove_from(service, &resource, &keys).await
}

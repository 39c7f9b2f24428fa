//! TagResource, for streams and consumers.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Permission;
use serde::Deserialize;

use super::tags;
use crate::resource::Arn;
use crate::service::StreamsService;
use crate::target::{ArnTarget, Call, FoundResource, Tags};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "ResourceARN")]
    resource_arn: Option<String>,
    tags: Option<BTreeMap<String, String>>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(ArnTarget, Tags), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let arn = Arn::check_resource(&mut checks, request.resource_arn.as_deref());
    checks.required("tags", request.tags.as_ref());
    tags::check(&mut checks, request.tags.as_ref());
    let arn = Arn::found(checks, arn)?;
    Ok((ArnTarget::new(call, arn)?, request.tags.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &StreamsService,
    resource: FoundResource,
    added: Tags,
) -> Result<(), ApiError> {
    tags::add_to(service, &resource, &added).await
}

//! ListTagsForResource, for streams and consumers.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Body, Permission};
use serde::{Deserialize, Serialize};

use super::tags::Tag;
use crate::resource::Arn;
use crate::service::StreamsService;
use crate::target::{ArnTarget, Call, FoundResource};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "ResourceARN")]
    resource_arn: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    tags: Vec<Tag>,
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(ArnTarget, ()), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let arn = Arn::check_resource(&mut checks, request.resource_arn.as_deref());
    Ok((ArnTarget::new(call, Arn::found(checks, arn)?)?, ()))
}

pub(crate) async fn run(
    _: &StreamsService,
    resource: FoundResource,
    _: (),
) -> Result<Body<Output>, ApiError> {
    Ok(Body(Output { tags: resource.tags().iter().map(Tag::of).collect() }))
}

//! AddTagsToStream. It adds tags and replaces the values of existing keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Permission;
use catalog::Stream;
use serde::Deserialize;

use super::tags;
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, FoundResource, StreamTarget, Tags};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    tags: Option<BTreeMap<String, String>>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, Tags), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.required("tags", request.tags.as_ref());
    tags::check(&mut checks, request.tags.as_ref());
    checks.finish()?;
    Ok((StreamTarget::new(call, named.resolve()?), request.tags.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    added: Tags,
) -> Result<(), ApiError> {
    tags::add_to(service, &FoundResource::Stream(stream), &added).await
}

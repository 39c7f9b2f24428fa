//! RemoveTagsFromStream. It ignores keys that the stream does not have.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Permission;
use catalog::Stream;
use serde::Deserialize;

use super::tags;
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, FoundResource, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    tag_keys: Option<Vec<String>>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, Vec<String>), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, tag_keys } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    tags::check_keys(&mut checks, tag_keys.as_deref());
    checks.finish()?;
    Ok((StreamTarget::new(call, named.resolve()?), request.tag_keys.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    keys: Vec<String>,
) -> Result<(), ApiError> {
    tags::remove_from(service, &FoundResource::Stream(stream), &keys).await
}

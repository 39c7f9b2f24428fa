//! ListTagsForStream. It returns pages of tags, sorted by key.

use std::ops::Bound;
use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Body, Permission};
use catalog::Stream;
use model::limits::{TAG_KEY_CHARS_MAX, TAGS_MAX};
use serde::{Deserialize, Serialize};

use super::tags::Tag;
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    exclusive_start_tag_key: Option<String>,
    limit: Option<i64>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    tags: Vec<Tag>,
    has_more_tags: bool,
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, Request), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, exclusive_start_tag_key, limit } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    let after = exclusive_start_tag_key.as_deref();
    checks.length("exclusiveStartTagKey", after, 1..=TAG_KEY_CHARS_MAX);
    checks.range("limit", *limit, 1..=TAGS_MAX as i64);
    checks.finish()?;
    Ok((StreamTarget::new(call, named.resolve()?), request))
}

pub(crate) async fn run(
    _: &StreamsService,
    stream: Arc<Stream>,
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let after = request.exclusive_start_tag_key.as_deref();
    let start = after.map_or(Bound::Unbounded, Bound::Excluded);
    let mut tags = stream.tags.range::<str, _>((start, Bound::Unbounded));
    let limit = request.limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(TAGS_MAX);
    let page = tags.by_ref().take(limit).map(Tag::of).collect();
    Ok(Body(Output { tags: page, has_more_tags: tags.next().is_some() }))
}

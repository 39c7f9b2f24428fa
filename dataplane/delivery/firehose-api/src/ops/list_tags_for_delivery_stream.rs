//! ListTagsForDeliveryStream. It returns pages of tags, sorted by key.

use std::ops::Bound;
use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::DeliveryStream;
use serde::Serialize;

use super::{checked_name, tags};
use crate::service::FirehoseService;
use crate::target::{Call, DeliveryStreamTarget, stream_target};
use crate::texts::{NAME, TAG_KEY};

shapes! {
    Request {
        DeliveryStreamName: String, Always, NAME;
        ExclusiveStartTagKey: String, Never, TAG_KEY;
        Limit: i64, Never, Within(1..=tags::MAX as i64);
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    tags: Vec<tags::Tag>,
    has_more_tags: bool,
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(DeliveryStreamTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    let name = checked_name(&request, request.DeliveryStreamName.as_ref())?;
    Ok((stream_target(call, name), request))
}

pub(crate) async fn run(
    _: &FirehoseService,
    stream: Arc<DeliveryStream>,
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let after = request.ExclusiveStartTagKey.as_deref();
    let start = after.map_or(Bound::Unbounded, Bound::Excluded);
    let mut found = stream.spec.tags.range::<str, _>((start, Bound::Unbounded));
    let limit = request.Limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(tags::MAX);
    let tag = |(key, value): (&String, &String)| tags::Tag {
        Key: Some(key.clone()),
        Value: Some(value.clone()),
    };
    let page = found.by_ref().take(limit).map(tag).collect();
    Ok(Body(Output { tags: page, has_more_tags: found.next().is_some() }))
}

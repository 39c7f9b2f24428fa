//! ListStreamConsumers. It returns pages of consumers, sorted by name.

use std::ops::Bound;
use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, invalid_argument};
use catalog::Stream;
use model::ConsumerName;
use serde::{Deserialize, Serialize};

use super::paging::{check_created, decode_token, invalid_token};
use crate::consumers::ConsumerShape;
use crate::resource::Arn;
use crate::service::StreamsService;
use crate::target::{Call, StreamTarget};
use crate::token;

/// The largest number of consumers in a page, even if the requested limit is higher.
const PAGE_MAX: usize = 100;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    next_token: Option<String>,
    max_results: Option<i64>,
    stream_creation_timestamp: Option<Timestamp>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    consumers: Vec<ConsumerShape>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_token: Option<String>,
}

pub(crate) const PERMISSION: Permission = Permission::new("list").on("consumers");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, Request), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_arn, next_token, max_results, .. } = &request;
    checks.required("streamARN", stream_arn.as_deref());
    let stream = Arn::check_stream(&mut checks, "streamARN", stream_arn.as_deref());
    checks.length("nextToken", next_token.as_deref(), 1..=1_048_576);
    checks.range("maxResults", *max_results, 1..=10_000);
    checks.finish()?;
    let stream = stream.ok_or_else(|| invalid_argument("StreamARN is required."))?;
    Ok((StreamTarget::new(call, stream), request))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let Request { next_token, max_results, stream_creation_timestamp, .. } = request;
    check_created(service, &stream, stream_creation_timestamp)?;
    let after = match next_token {
        None => None,
        Some(text) => {
            let [name] = decode_token(service, &text)?;
            Some(name.parse::<ConsumerName>().map_err(|_| invalid_token())?)
        }
    };
    let start = after.map_or(Bound::Unbounded, Bound::Excluded);
    let limit = max_results.and_then(|limit| usize::try_from(limit).ok());
    let limit = limit.unwrap_or(PAGE_MAX).min(PAGE_MAX);
    let mut rest = stream.consumers.range((start, Bound::Unbounded));
    let page: Vec<_> = rest.by_ref().take(limit).collect();
    let last = page.last().filter(|_| rest.next().is_some());
    let consumer =
        |(name, consumer)| ConsumerShape::of(&stream.name, name, consumer, service.identity());
    Ok(Body(Output {
        next_token: last.map(|(name, _)| token::encode_page(&[name.as_str()], service.now())),
        consumers: page.into_iter().map(consumer).collect(),
    }))
}

//! DescribeStream. It returns the stream with a page of its shards.

use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, invalid_argument};
use catalog::Stream;
use model::{ShardId, limits};
use serde::{Deserialize, Serialize};

use crate::errors::phase_name;
use crate::service::StreamsService;
use crate::shapes::{Encryption, EnhancedMetrics, Shard, StreamModeDetails, listed_shards};
use crate::stream_ref::{StreamRef, check_name};
use crate::target::{Call, StreamTarget};

/// The number of shards in a page, unless the request has a limit.
const PAGE_DEFAULT: i64 = 100;
const PAGE_MAX: i64 = 10_000;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    limit: Option<i64>,
    exclusive_start_shard_id: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    stream_description: StreamDescription,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct StreamDescription {
    stream_name: String,
    #[serde(rename = "StreamARN")]
    stream_arn: String,
    stream_status: &'static str,
    stream_mode_details: StreamModeDetails,
    shards: Vec<Shard>,
    has_more_shards: bool,
    retention_period_hours: u32,
    stream_creation_timestamp: Timestamp,
    enhanced_monitoring: [EnhancedMetrics; 1],
    #[serde(flatten)]
    encryption: Encryption,
}

/// The requested page of shards.
pub(crate) struct Page {
    after: Option<ShardId>,
    limit: usize,
}

pub(crate) const PERMISSION: Permission = Permission::new("get").open_to_other_accounts();

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, Page), ApiError> {
    let mut checks = Violations::new();
    let Request { stream_name, stream_arn, limit, exclusive_start_shard_id } = call.decode()?;
    let stream = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.range("limit", limit, 1..=PAGE_MAX);
    check_name(&mut checks, "exclusiveStartShardId", exclusive_start_shard_id.as_deref());
    checks.finish()?;
    let after = exclusive_start_shard_id.as_deref().map(parse_shard_id).transpose()?;
    // A page has at most LIST_SHARDS_MAX shards, even if the requested limit is higher.
    let limit = usize::try_from(limit.unwrap_or(PAGE_DEFAULT)).unwrap_or(usize::MAX);
    let page = Page { after, limit: limit.min(limits::LIST_SHARDS_MAX) };
    Ok((StreamTarget::new(call, stream.resolve_for(call)?), page))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    Page { after, limit }: Page,
) -> Result<Body<Output>, ApiError> {
    let mut shards =
        listed_shards(&stream, service.retention_time()).filter(|shard| after < Some(shard.id));
    let page = shards.by_ref().take(limit).map(Shard::of).collect();
    Ok(Body(Output {
        stream_description: StreamDescription {
            stream_name: stream.name.to_string(),
            stream_arn: service.arn(&stream.name),
            stream_status: phase_name(stream.phase),
            stream_mode_details: StreamModeDetails::of(&stream),
            shards: page,
            has_more_shards: shards.next().is_some(),
            retention_period_hours: stream.settings.retention_hours,
            stream_creation_timestamp: Timestamp(stream.created),
            enhanced_monitoring: EnhancedMetrics::of(&stream),
            encryption: Encryption::of(&stream),
        },
    }))
}

pub(super) fn parse_shard_id(text: &str) -> Result<ShardId, ApiError> {
    ShardId::from_request(text)
        .map_err(|_| invalid_argument(format!("{text} is not a shard id of this service.")))
}

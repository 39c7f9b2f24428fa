//! GetRecordCounts. It counts the records that each shard received in consecutive periods.
//!
//! A count is the difference of the offsets at two times. So writes keep no statistics for it, every gateway returns the
//! same counts, and they survive restarts.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, ErrorCode, Timestamp};
use aws_service::Body;
use catalog::Stream;
use futures_util::{StreamExt, stream};
use model::{Shard, ShardId, UnixMillis};
use serde::{Deserialize, Serialize};
use shard::ShardHandle;
use tokio::time::{Instant, timeout_at};
use ts_rs::TS;

pub(super) use crate::ops::list_shards::PERMISSION;
use crate::position::{Position, parse_shard_id, resolve_offset};
use crate::service::StreamsService;
use crate::shapes::listed_shards;
use crate::stream_ref::{StreamRef, check_name};
use crate::target::{Call, StreamTarget};

const PERIODS_MAX: i64 = 120;
const PERIOD_SECONDS_MAX: i64 = 24 * 3600;
/// The limit of periods in a response, over all its shards. Each one can cost a read from the disk.
const COUNTS_MAX: usize = 1_000;
/// The shards that are counted at a time.
const SHARDS_IN_FLIGHT_MAX: usize = 8;
/// The time for one offset, so that a hung shard does not use up the time of the others.
const LOOKUP_MAX: Duration = Duration::from_secs(3);
/// The time after which the remaining shards of a response are reported as failed.
const WAIT_MAX: Duration = Duration::from_secs(15);

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    period_seconds: Option<i64>,
    periods: Option<i64>,
    end_timestamp: Option<Timestamp>,
    exclusive_start_shard_id: Option<String>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
#[ts(rename = "RecordCountsPage")]
pub(super) struct Output {
    #[ts(type = "number")]
    end_timestamp: Timestamp,
    shards: Vec<ShardCounts>,
    has_more_shards: bool,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
struct ShardCounts {
    shard_id: String,
    #[serde(flatten)]
    counts: Counts,
}

#[derive(Serialize, TS)]
#[serde(untagged, rename_all_fields = "PascalCase")]
enum Counts {
    Known { records: Vec<u64>, stored_records: u64 },
    Failed { error_message: String },
}

/// A valid request.
pub(super) struct GetRecordCounts {
    period_seconds: u64,
    periods: u64,
    end: UnixMillis,
    after: Option<ShardId>,
}

pub(super) fn check(call: &Call<'_>) -> Result<(StreamTarget, GetRecordCounts), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, exclusive_start_shard_id: after, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.range("periodSeconds", request.period_seconds, 1..=PERIOD_SECONDS_MAX);
    checks.range("periods", request.periods, 1..=PERIODS_MAX);
    check_name(&mut checks, "exclusiveStartShardId", after.as_deref());
    checks.finish()?;
    let name = named.resolve_for(call)?;
    let parse = |text| parse_shard_id(Some(text), &name, call.service.identity());
    let checked = GetRecordCounts {
        period_seconds: request.period_seconds.map_or(60, i64::unsigned_abs),
        periods: request.periods.map_or(1, i64::unsigned_abs),
        end: request.end_timestamp.map_or_else(|| call.service.now(), |end| end.0),
        after: after.as_deref().map(parse).transpose()?,
    };
    Ok((StreamTarget::new(call, name), checked))
}

pub(super) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    GetRecordCounts { period_seconds, periods, end, after }: GetRecordCounts,
) -> Result<Body<Output>, ApiError> {
    let before_end = |periods| end.saturating_sub(Duration::from_secs(periods * period_seconds));
    let bounds: Vec<UnixMillis> = (0..=periods).rev().map(before_end).collect();
    let mut listed =
        listed_shards(&stream, service.retention_time()).filter(|shard| after < Some(shard.id));
    let deadline = Instant::now() + WAIT_MAX;
    let page = listed.by_ref().take(COUNTS_MAX / (bounds.len() - 1));
    let counting: Vec<_> =
        page.map(|shard| report(service, &stream, shard, &bounds, deadline)).collect();
    let has_more_shards = listed.next().is_some();
    let mut shards: Vec<ShardCounts> =
        stream::iter(counting).buffer_unordered(SHARDS_IN_FLIGHT_MAX).collect().await;
    shards.sort_unstable_by(|a, b| a.shard_id.cmp(&b.shard_id));
    Ok(Body(Output { end_timestamp: Timestamp(end), shards, has_more_shards }))
}

/// A shard that fails does not hide the counts of the others.
async fn report(
    service: &StreamsService,
    stream: &Stream,
    shard: &Shard,
    bounds: &[UnixMillis],
    deadline: Instant,
) -> ShardCounts {
    let counts = async { count(&service.handle(stream, shard)?, shard, bounds, deadline).await };
    let failed = |error: ApiError| Counts::Failed { error_message: error.message };
    ShardCounts { shard_id: shard.id.to_string(), counts: counts.await.unwrap_or_else(failed) }
}

async fn count(
    handle: &ShardHandle,
    shard: &Shard,
    bounds: &[UnixMillis],
    deadline: Instant,
) -> Result<Counts, ApiError> {
    let times = bounds.iter().copied().map(Position::Timestamp);
    let positions: Vec<Position> =
        [Position::TrimHorizon, Position::Latest].into_iter().chain(times).collect();
    let mut offsets = Vec::with_capacity(positions.len());
    for position in positions {
        let deadline = deadline.min(Instant::now() + LOOKUP_MAX);
        let Ok(offset) = timeout_at(deadline, resolve_offset(handle, shard, position)).await else {
            let message = format!("Shard {} was not counted in time.", shard.id);
            return Err(ApiError::new(ErrorCode::ServiceUnavailable, message));
        };
        offsets.push(offset?.0);
    }
    let between = |pair: &[u64]| pair[1].saturating_sub(pair[0]);
    let (stored, periods) = offsets.split_at(2);
    Ok(Counts::Known {
        records: periods.windows(2).map(between).collect(),
        stored_records: between(stored),
    })
}

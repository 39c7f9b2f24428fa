//! GetStreamSizes: the size of a stream's records, the disk space of one replica, and the state of tiered storage.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::ApiError;
use aws_service::Body;
use catalog::Stream;
use futures_util::{StreamExt, stream};
use model::{LogSizes, Shard, ShardState, TierStatus};
use serde::Serialize;
use tokio::time::{Instant, timeout_at};
use ts_rs::TS;

pub(super) use crate::ops::describe_stream_summary::{PERMISSION, check};
use crate::service::StreamsService;

const SHARDS_IN_FLIGHT_MAX: usize = 64;
/// The time after which the remaining shards count as unavailable.
const WAIT_MAX: Duration = Duration::from_secs(3);

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct StreamSizes {
    record_bytes: u64,
    disk_bytes: u64,
    /// The disk space that a higher format level would free.
    reclaimable_bytes: u64,
    bucket_bytes: u64,
    /// Why tiered storage fails or is late.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[ts(optional)]
    bucket_problem: Option<String>,
    /// The shards that the sizes do not include.
    unavailable_shards: usize,
}

pub(super) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (): (),
) -> Result<Body<StreamSizes>, ApiError> {
    let deadline = Instant::now() + WAIT_MAX;
    let shards = stream.shards.shards().iter().filter(|shard| shard.state != ShardState::Pending);
    let calls: Vec<_> = shards.map(|shard| sizes_of(service, &stream, shard, deadline)).collect();
    let sizes: Vec<_> = stream::iter(calls).buffer_unordered(SHARDS_IN_FLIGHT_MAX).collect().await;
    let unavailable_shards = sizes.iter().filter(|sizes| sizes.is_none()).count();
    let (sizes, tiers): (Vec<_>, Vec<_>) = sizes.into_iter().flatten().unzip();
    let LogSizes { record_bytes, disk_bytes, reclaimable_bytes } = sizes.into_iter().sum();
    let TierStatus { bucket_bytes, problem: bucket_problem } = tiers.into_iter().sum();
    Ok(Body(StreamSizes {
        record_bytes,
        disk_bytes,
        reclaimable_bytes,
        bucket_bytes,
        bucket_problem,
        unavailable_shards,
    }))
}

async fn sizes_of(
    service: &StreamsService,
    stream: &Stream,
    shard: &Shard,
    deadline: Instant,
) -> Option<(LogSizes, TierStatus)> {
    let handle = service.handle(stream, shard).ok()?;
    let both = async { tokio::join!(handle.sizes(), handle.tier_status()) };
    let (sizes, tier) = timeout_at(deadline, both).await.ok()?;
    // Pods of earlier versions have no tiered storage.
    Some((sizes.ok()?, tier.unwrap_or_default()))
}

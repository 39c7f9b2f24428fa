//! GetStreamSizes: the size of a stream's records, and the disk space of one replica.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::ApiError;
use aws_service::Body;
use catalog::Stream;
use futures_util::{StreamExt, stream};
use model::{LogSizes, Shard, ShardState};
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
    let LogSizes { record_bytes, disk_bytes, reclaimable_bytes } =
        sizes.into_iter().flatten().sum();
    Ok(Body(StreamSizes { record_bytes, disk_bytes, reclaimable_bytes, unavailable_shards }))
}

async fn sizes_of(
    service: &StreamsService,
    stream: &Stream,
    shard: &Shard,
    deadline: Instant,
) -> Option<LogSizes> {
    timeout_at(deadline, service.handle(stream, shard).ok()?.sizes()).await.ok()?.ok()
}

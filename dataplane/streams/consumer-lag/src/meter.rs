//! Measures lags in the shards, within a time limit.

use std::time::Duration;

use catalog::Stream;
use futures_util::{StreamExt, stream};
use model::{Clock, Offset, ShardId, UnixMillis};
use shard::{ReadError, ReadReply, ReadRequest, ShardHandle, Shards};
use tokio::time::{Instant, timeout_at};

use crate::positions::{ReadPosition, ReadPositions, unfinished};
use crate::report::{Lag, ShardLag, StreamLag};

pub(crate) const SHARDS_IN_FLIGHT_MAX: usize = 8;
/// The time for one shard, so that a hung shard does not use up the time of the others.
const SHARD_WAIT_MAX: Duration = Duration::from_secs(3);
const WAIT_MAX: Duration = Duration::from_secs(15);

pub(crate) struct LagMeter<'a> {
    shards: &'a Shards,
    clock: &'a dyn Clock,
    deadline: Instant,
}

impl<'a> LagMeter<'a> {
    pub(crate) fn start(shards: &'a Shards, clock: &'a dyn Clock) -> LagMeter<'a> {
        LagMeter { shards, clock, deadline: Instant::now() + WAIT_MAX }
    }

    pub(crate) async fn measure(&self, stream: &Stream, positions: ReadPositions) -> StreamLag {
        let measure = |(shard, (position, worker)): (ShardId, _)| async move {
            let lag = self.lag(stream, shard, position).await;
            ShardLag {
                shard_id: shard.to_string(),
                worker,
                lag: lag.clone().ok(),
                error_message: lag.err(),
            }
        };
        let shards = stream::iter(unfinished(stream.shards.shards(), positions)).map(measure);
        StreamLag::of(
            stream.name.to_string(),
            shards.buffer_unordered(SHARDS_IN_FLIGHT_MAX).collect().await,
        )
    }

    async fn lag(
        &self,
        stream: &Stream,
        shard: ShardId,
        position: ReadPosition,
    ) -> Result<Lag, String> {
        let next = match position {
            ReadPosition::Unknown(reason) => return Err(reason.to_owned()),
            ReadPosition::Before(next) => next,
            ReadPosition::Finished => unreachable!("only unfinished shards are measured"),
            ReadPosition::Oldest => Offset::FIRST,
        };
        let read = self.first_record(stream, shard, next).await?;
        let first = read.from().max(next);
        let records = read.progress.commit_end.0.checked_sub(first.0);
        Ok(Lag {
            seconds: read
                .records()
                .next()
                .map_or(0, |(_, arrival)| self.clock.now().since(arrival).as_secs()),
            records: records.ok_or("the position is beyond the end of the shard")?,
            expired_records: if position == ReadPosition::Before(next) {
                first.0 - next.0
            } else {
                0
            },
        })
    }

    pub(crate) async fn first_record(
        &self,
        stream: &Stream,
        shard: ShardId,
        from: Offset,
    ) -> Result<ReadReply, String> {
        let request = ReadRequest {
            from,
            bytes_max: 1,
            records_max: 1,
            wait: Duration::ZERO,
            charged: false,
        };
        self.in_time(self.handle(stream, shard).read(request)).await
    }

    /// The first record at or after a time that has not expired, or else the end of the shard.
    pub(crate) async fn offset_at(
        &self,
        stream: &Stream,
        shard: ShardId,
        time: UnixMillis,
    ) -> Result<Offset, String> {
        let handle = self.handle(stream, shard);
        self.in_time(async { Ok(handle.offset_at(time).await?.max(handle.start_offset().await?)) })
            .await
    }

    fn handle(&self, stream: &Stream, shard: ShardId) -> ShardHandle {
        self.shards.find(stream.uid, shard).unwrap_or_else(ShardHandle::stopped)
    }

    async fn in_time<T>(
        &self,
        call: impl Future<Output = Result<T, ReadError>>,
    ) -> Result<T, String> {
        if self.deadline <= Instant::now() {
            return Err("other shards have used up the time".to_owned());
        }
        let answer = timeout_at(self.deadline.min(Instant::now() + SHARD_WAIT_MAX), call).await;
        answer.map_err(|_| "the shard does not respond")?.map_err(|error| error.to_string())
    }
}

//! The throughput limits of a shard: AWS's limits if the stream requests them, otherwise none.

use std::time::Duration;

use model::UnixMillis;
use model::limits;
use model::quota::TokenBucket;

use crate::options::Throughput;

/// The token buckets for the writes and reads of one shard. They are not replicated, so a new leader starts with
/// full buckets.
pub(crate) struct Throttle {
    aws: Option<AwsLimits>,
}

/// The limits of AWS: 1 MiB/s and 1,000 records/s for writes, 2 MiB/s and 5 calls/s for all shared readers
/// together.
struct AwsLimits {
    write_bytes: TokenBucket,
    write_records: TokenBucket,
    read_bytes: TokenBucket,
    read_calls: TokenBucket,
}

impl Throttle {
    pub(crate) fn new(throughput: Throughput, now: UnixMillis) -> Throttle {
        let one_second = |rate| TokenBucket::new(rate, rate, now);
        let aws = match throughput {
            Throughput::Unlimited => None,
            Throughput::Aws => Some(AwsLimits {
                write_bytes: one_second(limits::SHARD_WRITE_BYTES_PER_SECOND),
                write_records: one_second(limits::SHARD_WRITE_RECORDS_PER_SECOND),
                read_bytes: one_second(limits::SHARD_READ_BYTES_PER_SECOND),
                read_calls: one_second(limits::SHARD_READ_CALLS_PER_SECOND),
            }),
        };
        Throttle { aws }
    }

    /// Admits a write, or returns the time to wait.
    pub(crate) fn write(
        &mut self,
        bytes: u64,
        records: u64,
        now: UnixMillis,
    ) -> Result<(), Duration> {
        let Some(limits) = &mut self.aws else {
            return Ok(());
        };
        limits.write_records.check(records, now)?;
        limits.write_bytes.try_take(bytes, now)?;
        limits.write_records.try_take(records, now)
    }

    /// Admits a read, or returns the time to wait. [`read_done`](Self::read_done) charges the returned bytes
    /// afterwards, so after 10 MiB the next read waits 5 seconds, as in AWS.
    pub(crate) fn read(&mut self, now: UnixMillis) -> Result<(), Duration> {
        let Some(limits) = &mut self.aws else {
            return Ok(());
        };
        limits.read_bytes.check(1, now)?;
        limits.read_calls.try_take(1, now)
    }

    pub(crate) fn read_done(&mut self, bytes: u64, now: UnixMillis) {
        if let Some(limits) = &mut self.aws {
            limits.read_bytes.charge(bytes, now);
        }
    }
}

//! The limits of Amazon Kinesis Data Streams, from AWS's service model and developer guide. A limit that does not
//! protect Leat itself applies only to streams with `limits: AWS`.

use std::time::Duration;

/// The default of a stream's maximum record size. The size counts only data, not the partition key.
pub const RECORD_KIB_DEFAULT: u32 = 1_024;
/// The smallest maximum record size that a stream can set.
pub const RECORD_KIB_MIN: u32 = 1_024;
/// The largest maximum record size that a stream can set.
pub const RECORD_KIB_MAX: u32 = 10_240;
/// Records per PutRecords call.
pub const PUT_RECORDS_MAX: usize = 500;
/// Bytes of data and partition keys per PutRecords call.
pub const PUT_RECORDS_BYTES_MAX: usize = 10 << 20;
/// Records per GetRecords call.
pub const GET_RECORDS_MAX: usize = 10_000;
/// Bytes of data per GetRecords call.
pub const GET_RECORDS_BYTES_MAX: usize = 10 << 20;
pub const SHARD_ITERATOR_LIFETIME: Duration = Duration::from_secs(300);
/// The lifetime of the `NextToken` of a list operation.
pub const NEXT_TOKEN_LIFETIME: Duration = Duration::from_secs(300);
/// The minimum and default retention.
pub const RETENTION_HOURS_MIN: u32 = 24;
pub const RETENTION_HOURS_MAX: u32 = 8_760;
/// The longest retention of a video stream.
pub const VIDEO_RETENTION_HOURS_MAX: u32 = 87_600;
/// The records of a lease table never expire, because an unchanged item exists only in old records.
pub const TABLE_RETENTION_HOURS: u32 = u32::MAX;
pub const PARTITION_KEY_CHARS_MAX: usize = 256;
/// Tags per stream.
pub const TAGS_MAX: usize = 50;
pub const TAG_KEY_CHARS_MAX: usize = 128;
pub const TAG_VALUE_CHARS_MAX: usize = 256;
/// Open shards per stream.
pub const SHARDS_MAX: u32 = 10_000;
/// Shards per ListShards reply.
pub const LIST_SHARDS_MAX: usize = 1_000;
/// The write throughput of one shard. It counts data and partition keys.
pub const SHARD_WRITE_BYTES_PER_SECOND: u64 = 1 << 20;
pub const SHARD_WRITE_RECORDS_PER_SECOND: u64 = 1_000;
/// The read throughput of one shard, shared by all consumers without enhanced fan-out.
pub const SHARD_READ_BYTES_PER_SECOND: u64 = 2 << 20;
/// GetRecords calls per second and shard.
pub const SHARD_READ_CALLS_PER_SECOND: u64 = 5;
/// Registered consumers per stream with `limits: AWS`.
pub const AWS_CONSUMERS_MAX: usize = 20;
/// Registered consumers per stream without AWS's limits. This limits the size of the stream's catalog entry.
pub const CONSUMERS_MAX: usize = 1_000;
/// The time after which the service ends a SubscribeToShard subscription.
pub const SUBSCRIPTION_LIFETIME: Duration = Duration::from_secs(300);
/// The time during which a new subscription of the same consumer cannot replace an existing one.
pub const SUBSCRIPTION_EXCLUSIVE: Duration = Duration::from_secs(5);
/// The read throughput of one shard for each subscribed consumer.
pub const SUBSCRIBER_BYTES_PER_SECOND: u64 = 2 << 20;

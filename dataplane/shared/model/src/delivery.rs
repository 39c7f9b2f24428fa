//! Records that are being delivered to a destination.

use bytes::Bytes;

use crate::{Offset, SequenceNumber, ShardId, UnixMillis};

/// A record that is being delivered: a source record, or one of several records that a source record contained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeliveryRecord {
    pub data: Bytes,
    /// The source record's partition key, UTF-8. Empty if the producer set none.
    pub partition_key: Bytes,
    pub origin: Origin,
}

/// The position of a record in its source. It is unique within a delivery stream and the same each time
/// the source is read, so ids derived from it detect duplicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Origin {
    pub shard: ShardId,
    pub offset: Offset,
    /// The index of this record among the records that the source record contained, from 0.
    pub sub: u32,
    pub sequence_number: SequenceNumber,
    pub arrival: UnixMillis,
}

/// The start of the names that checkpoints get in a restored shard.
pub const RESTORED_CONSUMERS: &str = "restored";

/// The name under which a restored shard has the checkpoints of the delivery stream with this name.
#[must_use]
pub fn restored_consumer(alias: &str) -> String {
    format!("{RESTORED_CONSUMERS}/{alias}")
}

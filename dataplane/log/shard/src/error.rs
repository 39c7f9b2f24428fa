//! Errors of a shard.

use std::sync::Arc;
use std::time::Duration;

use model::{Offset, Receipt, RecordNumber};
pub use shard_log::OpenError;

/// The reason why a shard refuses writes. The shard accepts writes again when the cause is gone.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    #[error("the disk is full")]
    DiskFull,
    #[error("the shard's log failed: {0}")]
    Failed(Arc<str>),
    /// The request was not sent to the shard's node, or a read got no reply.
    #[error("{0}")]
    Unreachable(Arc<str>),
    /// Only for reads: the records are in a bucket, and cannot be read from there. The shard works.
    #[error("tiered storage: {0}")]
    Bucket(Arc<str>),
    /// This replica does not lead the shard, or no leader was found in time.
    #[error("the shard has no leader that can be reached")]
    NotLeader,
    /// The process is shutting down, or the shard or its replica here was deleted.
    #[error("the shard is stopped")]
    Stopped,
}

/// The reason why records were not appended. Except where a variant states otherwise, the records will never be
/// read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AppendError {
    /// The shard was closed by a reshard. Its children accept the records.
    #[error("the shard is closed")]
    Closed,
    /// The shard's write throughput is exceeded. The call can be repeated after this time.
    #[error("write throughput exceeded")]
    Throttled(Duration),
    /// After `DiskFull`, the records can appear if the process ends before the next write.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    /// The records may be stored or not, because the write failed midway or its reply did not arrive. Repeating the
    /// call can store them twice.
    #[error("{0}")]
    Unknown(Arc<str>),
    /// The stream is encrypted with the data key of this number, which could not be decrypted. The number is 0 if the
    /// data key does not exist yet.
    #[error("data key {0} of the stream is not available")]
    NoKey(u32),
    #[error("the shard keeps at most {} checkpoints of consumers", crate::CONSUMERS_MAX)]
    TooManyConsumers,
    /// The caller does not hold the lease for the checkpoint. It has to claim the lease and read the checkpoint
    /// again before it continues. When a consumer is deleted, this error means that the consumer is still
    /// active.
    #[error("another process holds the lease of this consumer")]
    NotHeld,
    /// Another attempt of the request has stored some of the records, with these receipts. The caller appends the others again.
    #[error("another attempt of the request has stored records")]
    Duplicate(Vec<Receipt>),
    /// These high-water marks cover some of the records. The caller appends the others again.
    #[error("the producer has stored records before")]
    Replayed(Vec<RecordNumber>),
    /// Only for the proxy of a remote shard, which has asked for receipts from an earlier offset on. This is the shard's end.
    #[error("the shard has forgotten receipts")]
    ReceiptsForgotten(Offset),
}

pub type CloseError = Unavailable;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// The shard's read throughput is exceeded. The call can be repeated after this time.
    #[error("read throughput exceeded")]
    Throttled(Duration),
    /// The records are encrypted with the data key of this number, which could not be decrypted.
    #[error("data key {0} of the stream is not available")]
    NoKey(u32),
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

/// Returns an error and its sources in one line.
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let sources = std::iter::successors(error.source(), |error| error.source());
    sources.fold(error.to_string(), |text, source| format!("{text}: {source}"))
}

//! The streams of Leat itself, as receivers of records.

use std::pin::Pin;

use bytes::Bytes;
use model::RecordNumber;

/// The limit of a request: what a shard accepts in a second.
const PUT_BYTES_MAX: usize = 1 << 20;
const PUT_RECORDS_MAX: usize = 1_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamRecord {
    /// Selects the shard. It has 1 to 256 characters.
    pub partition_key: String,
    pub data: Bytes,
    /// With a number, a record that is put again is stored once. Its producer has to follow rules for that.
    pub number: Option<RecordNumber>,
}

/// Why a record was not put into a Stream. The text is a message for people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StreamError {
    TooLarge(String),
    /// The shard has reached its limit for this second.
    Busy(String),
    /// The Stream does not exist, or is not active.
    Unavailable(String),
}

/// The future of a request. It returns a result for each record, in their order.
pub type StreamPuts<'a> = Pin<Box<dyn Future<Output = Vec<Result<(), StreamError>>> + Send + 'a>>;

/// Puts records into Streams.
pub trait Streams: Send + Sync {
    /// Puts records into a Stream. The records for one shard are put in their order, all or none.
    ///
    /// # Cancel safety
    /// After the future is dropped, any of the records may still be put.
    fn put<'a>(&'a self, stream: &'a str, records: &'a [StreamRecord]) -> StreamPuts<'a>;
}

/// The number of records at the start that fit into a request, at least 1. A size includes the partition key.
pub fn records_per_request(sizes: impl Iterator<Item = usize>) -> usize {
    let mut bytes = 0;
    let fits = |size: &usize| {
        bytes += size;
        bytes <= PUT_BYTES_MAX
    };
    sizes.take(PUT_RECORDS_MAX).take_while(fits).count().max(1)
}

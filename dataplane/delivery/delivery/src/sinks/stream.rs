//! The `stream` destination: another Stream.
//!
//! Records with the same partition key stay in order, unless the Stream is resharded between two attempts:
//! failed records are put again before any later ones.

mod numbering;

use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use connectors::{StreamError, StreamRecord, Streams, records_per_request};
use delivery_core::objects::search::record_id;
use delivery_core::objects::{ErrorOutputType, Refusal, RefusedRecord};
use model::{DeliveryRecord, Origin, RecordNumber, limits};
use resource_rules::delivery::StreamSettings;

use crate::destination::{Batch, BatchOutcome, Failure, Sink, StreamIdentity};
use numbering::Numbering;

/// The pause before records are put again into a shard at its limit, up to `BUSY_TIMES_MAX` times.
const BUSY_PAUSE: Duration = Duration::from_millis(200);
const BUSY_TIMES_MAX: u32 = 150;

pub(crate) struct StreamSink {
    name: String,
    streams: Arc<dyn Streams>,
    numbering: Numbering,
}

impl StreamSink {
    #[must_use]
    pub(crate) fn new(
        settings: &StreamSettings,
        identity: &StreamIdentity,
        streams: Arc<dyn Streams>,
    ) -> StreamSink {
        let numbering = Numbering::new(identity, settings.partition_key_query.as_deref());
        StreamSink { name: settings.name.clone(), streams, numbering }
    }

    async fn attempt(&self, batch: &Batch) -> BatchOutcome {
        let (mut attempt, number) = (BatchOutcome::default(), self.numbering.begin(batch));
        for part in parts(&batch.records) {
            let end = part.end;
            self.put_part(&batch.records, part, &number, &mut attempt).await;
            if let Some((_, failure)) = attempt.retry.last() {
                let failure = failure.clone();
                attempt.retry(end..batch.records.len(), &failure);
                break;
            }
        }
        self.numbering.end(batch, &attempt);
        attempt
    }

    async fn put_part(
        &self,
        all: &[DeliveryRecord],
        part: Range<usize>,
        number: impl Fn(&Origin) -> Option<RecordNumber>,
        attempt: &mut BatchOutcome,
    ) {
        let mut left: Vec<usize> = Vec::with_capacity(part.len());
        let mut records = Vec::with_capacity(part.len());
        for at in part {
            let partition_key = partition_key(&all[at]);
            if limits::PARTITION_KEY_CHARS_MAX < partition_key.chars().count() {
                let what = "the partition key has more than 256 characters";
                attempt.refused.push((at, Failure::new("Stream.InvalidPartitionKey", what)));
                continue;
            }
            left.push(at);
            records.push(StreamRecord {
                partition_key,
                data: all[at].data.clone(),
                number: number(&all[at].origin),
            });
        }
        for times in 0.. {
            let mut busy = Vec::new();
            let mut is_unavailable = false;
            for (index, result) in self.streams.put(&self.name, &records).await.iter().enumerate() {
                let at = left[index];
                match result {
                    Ok(()) => {}
                    Err(StreamError::TooLarge(why)) => {
                        attempt.refused.push((at, Failure::new("Stream.RecordTooLarge", why)));
                    }
                    Err(StreamError::Busy(why)) => busy.push((index, why.clone())),
                    Err(StreamError::Unavailable(why)) => {
                        is_unavailable = true;
                        attempt.retry.push((at, Failure::new("Stream.Unavailable", why)));
                    }
                }
            }
            if busy.is_empty() {
                break;
            }
            if is_unavailable || BUSY_TIMES_MAX <= times {
                let busy = busy.iter();
                let busy =
                    busy.map(|(index, why)| (left[*index], Failure::new("Stream.Busy", why)));
                attempt.retry.extend(busy);
                break;
            }
            left = busy.iter().map(|(index, _)| left[*index]).collect();
            records = busy.iter().map(|(index, _)| records[*index].clone()).collect();
            tokio::time::sleep(BUSY_PAUSE).await;
        }
        attempt.retry.sort_unstable_by_key(|(at, _)| *at);
    }
}

fn parts(records: &[DeliveryRecord]) -> impl Iterator<Item = Range<usize>> {
    let mut start = 0;
    std::iter::from_fn(move || {
        let left = records.get(start..).filter(|left| !left.is_empty())?;
        let sizes = left.iter().map(|record| record.data.len() + record.partition_key.len());
        let count = records_per_request(sizes);
        start += count;
        Some(start - count..start)
    })
}

/// The record's own partition key. A record without one gets a key that is derived from its origin, so that it
/// goes to the same shard if it is put again.
fn partition_key(record: &DeliveryRecord) -> String {
    if record.partition_key.is_empty() {
        return record_id(&record.origin);
    }
    String::from_utf8_lossy(&record.partition_key).into_owned()
}

impl Sink for StreamSink {
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        Box::pin(self.attempt(batch))
    }

    fn error_output_type(&self) -> ErrorOutputType {
        ErrorOutputType::StreamFailed
    }

    fn document(&self, _: &DeliveryRecord, _: &Failure, about: RefusedRecord<'_>) -> Vec<u8> {
        RefusedRecord { refusal: Refusal::Stream, ..about }.line()
    }
}

#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;

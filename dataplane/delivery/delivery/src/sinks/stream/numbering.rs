//! Numbers records by their place in the source, so that the destination skips those that come again after a crash.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use model::{Origin, ProducerId, RecordNumber, Serial, ShardId};

use crate::destination::{Batch, BatchId, BatchOutcome, StreamIdentity};

pub(super) struct Numbering {
    /// `None` if the same source record can yield other records.
    id: Option<ProducerId>,
    /// For each source shard, the first batch with records that were not accepted and may be read again, and the last such record.
    ///
    /// When the time for retries is over, they go to the backup. If a crash prevents that, no mark may cover them.
    unaccepted: Mutex<BTreeMap<ShardId, (BatchId, Serial)>>,
}

impl Numbering {
    pub(super) fn new(identity: &StreamIdentity, partition_key_query: Option<&str>) -> Numbering {
        let query = partition_key_query.unwrap_or_default().as_bytes();
        let id = ProducerId::of(&[&identity.snowflake_channels.to_le_bytes(), query]);
        Numbering { id: identity.is_repeatable.then_some(id), unaccepted: Mutex::default() }
    }

    /// Returns the function that numbers the records of an attempt.
    pub(super) fn begin(&self, batch: &Batch) -> impl Fn(&Origin) -> Option<RecordNumber> + use<> {
        let producer = self.producer(batch);
        move |origin| Some(RecordNumber { producer: producer?, serial: serial(origin) })
    }

    fn producer(&self, batch: &Batch) -> Option<ProducerId> {
        let first = &batch.records.first()?.origin;
        let mut unaccepted = self.unaccepted.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((id, last)) = unaccepted.get(&first.shard) {
            let is_settled = Some(*last) < batch.since.as_ref().map(serial);
            if *id != batch.id && !is_settled {
                return None;
            }
            unaccepted.remove(&first.shard);
        }
        // A stream that was created again has the same shard ids.
        let shard = first.sequence_number.start_of_shard().digits();
        Some(ProducerId::of(&[&self.id?.0, &shard]))
    }

    pub(super) fn end(&self, batch: &Batch, outcome: &BatchOutcome) {
        let Some(origin) = outcome.retry.last().map(|(at, _)| &batch.records[*at].origin) else {
            return;
        };
        let mut unaccepted = self.unaccepted.lock().unwrap_or_else(PoisonError::into_inner);
        let (_, last) = unaccepted.entry(origin.shard).or_insert((batch.id, Serial::default()));
        *last = serial(origin).max(*last);
    }
}

/// The time comes first, because a shard that is restored from an older copy uses its offsets again.
fn serial(origin: &Origin) -> Serial {
    Serial::of([0, origin.arrival.0, origin.offset.0, origin.sub.into()])
}

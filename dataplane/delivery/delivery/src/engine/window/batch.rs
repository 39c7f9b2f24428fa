//! The records of a window that wait for the next batch.

use std::collections::BTreeMap;

use model::guid::guid_of;
use model::{DeliveryRecord, Offset, Origin};
use processing::{Item, TableMetadata};

use crate::destination::{Batch, BatchId};
use crate::engine::objects::WindowId;

#[derive(Default)]
pub(super) struct BatchBuffer {
    records: Vec<DeliveryRecord>,
    bytes: usize,
    tables: BTreeMap<(Offset, u32), TableMetadata>,
    /// The number of batches that were taken.
    taken: u32,
}

impl BatchBuffer {
    pub(super) fn push(&mut self, item: Item) {
        let Item { record, metadata, .. } = item;
        if let Some(table) = metadata.and_then(|metadata| metadata.table) {
            self.tables.insert((record.origin.offset, record.origin.sub), table);
        }
        self.bytes += record.data.len();
        self.records.push(record);
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn len(&self) -> usize {
        self.records.len()
    }

    /// True when a batch was taken already.
    pub(super) fn has_begun(&self) -> bool {
        0 < self.taken
    }

    /// Takes the waiting records as the next batch; `None` without records. `first` is the window's first
    /// record.
    pub(super) fn take(&mut self, window: WindowId, first: Option<Origin>) -> Option<Batch> {
        if self.records.is_empty() {
            return None;
        }
        let id = batch_id(window, first, self.taken);
        self.taken += 1;
        self.bytes = 0;
        let (records, tables) =
            (std::mem::take(&mut self.records), std::mem::take(&mut self.tables));
        Some(Batch { id, since: first, records, tables })
    }
}

fn batch_id(window: WindowId, first: Option<Origin>, number: u32) -> BatchId {
    let WindowId { stream_uid, settings_hash, .. } = window;
    // A Stream that was deleted and created again has the same shard ids, but other sequence numbers.
    let first = first.map(|first| first.sequence_number.to_string()).unwrap_or_default();
    BatchId(guid_of(format!("{stream_uid} {settings_hash} {first} {number}").as_bytes()))
}

#[cfg(test)]
mod tests;

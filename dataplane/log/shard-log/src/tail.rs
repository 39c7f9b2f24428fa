//! The tail: the most recent batches, kept in memory so that a reader at the end of the log needs no disk reads.
//!
//! The tail contains the written bytes, up to a memory limit, and always the last entries of the log without
//! gaps.

use std::collections::VecDeque;

use model::Offset;

use crate::batch::Batch;

pub(crate) struct Tail {
    batches: VecDeque<Batch>,
    bytes: usize,
    bytes_max: usize,
}

impl Tail {
    pub(crate) fn new(bytes_max: usize) -> Tail {
        Tail { batches: VecDeque::new(), bytes: 0, bytes_max }
    }

    /// Changes the memory limit, and removes the oldest batches that no longer fit.
    pub(crate) fn set_bytes_max(&mut self, bytes_max: usize) {
        self.bytes_max = bytes_max;
        self.evict();
    }

    pub(crate) fn push(&mut self, batch: Batch) {
        self.bytes += batch.header().padded_bytes();
        self.batches.push_back(batch);
        self.evict();
    }

    /// Removes the entries after `index`.
    pub(crate) fn truncate(&mut self, index: u64) {
        while let Some(last) = self.batches.back()
            && index < last.header().index
        {
            self.bytes -= last.header().padded_bytes();
            self.batches.pop_back();
        }
    }

    /// Returns the entries from the one that contains `offset` on, the oldest first. `None` when `offset` may be
    /// before the first entry of the tail.
    pub(crate) fn starting_at(&self, offset: Offset) -> Option<impl Iterator<Item = &Batch>> {
        if offset < self.batches.front()?.header().base_offset {
            return None;
        }
        let start = self.batches.partition_point(|batch| batch.header().end_offset() <= offset);
        Some(self.batches.range(start..))
    }

    /// Returns the entries from `index` on. `None` when the tail begins later.
    pub(crate) fn starting_at_entry(&self, index: u64) -> Option<impl Iterator<Item = &Batch>> {
        let skipped = index.checked_sub(self.batches.front()?.header().index)?;
        Some(self.batches.iter().skip(usize::try_from(skipped).ok()?))
    }

    fn evict(&mut self) {
        while self.bytes_max < self.bytes {
            let oldest = self.batches.pop_front().expect("bytes are those of the batches");
            self.bytes -= oldest.header().padded_bytes();
        }
    }
}

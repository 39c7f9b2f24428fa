//! The tail: the most recent batches, kept in memory so that a reader at the end of the log needs no disk reads.
//!
//! The tail contains the written bytes, up to a memory limit, and always the last entries of the log without
//! gaps. Buffered entries stay regardless of the limit, because no segment has them.

use std::collections::VecDeque;

use model::{Offset, UnixMillis};

use crate::batch::Batch;

/// The memory that an entry of a bundle takes besides its bytes, here and in the journal.
pub(crate) const ENTRY_OVERHEAD_BYTES: usize = 256;

pub(crate) struct Tail {
    /// Each with the memory that it takes.
    batches: VecDeque<(Batch, usize)>,
    /// The number of batches at the end that are buffered.
    buffered: usize,
    bytes: usize,
    bytes_max: usize,
}

impl Tail {
    pub(crate) fn new(bytes_max: usize) -> Tail {
        Tail { batches: VecDeque::new(), buffered: 0, bytes: 0, bytes_max }
    }

    /// Changes the memory limit, and removes the oldest batches that no longer fit.
    pub(crate) fn set_bytes_max(&mut self, bytes_max: usize) {
        self.bytes_max = bytes_max;
        self.evict();
    }

    /// Adds an entry that is a batch of its own.
    pub(crate) fn push(&mut self, batch: Batch) {
        let bytes = batch.header().padded_bytes();
        self.batches.push_back((batch, bytes));
        self.bytes += bytes;
        self.evict();
    }

    pub(crate) fn push_buffered(&mut self, entry: Batch) {
        let bytes = entry.header().length as usize + ENTRY_OVERHEAD_BYTES;
        self.batches.push_back((entry, bytes));
        (self.bytes, self.buffered) = (self.bytes + bytes, self.buffered + 1);
        self.evict();
    }

    /// Notes that the segment has the buffered entries now.
    pub(crate) fn release_buffered(&mut self) {
        self.buffered = 0;
        self.evict();
    }

    /// The offset of the first buffered entry with a timestamp of `timestamp` or later.
    pub(crate) fn buffered_offset_at(&self, timestamp: UnixMillis) -> Option<Offset> {
        let buffered = self.batches.range(self.batches.len() - self.buffered..);
        let mut headers = buffered.map(|(entry, _)| entry.header());
        headers.find(|it| timestamp <= it.timestamp).map(|it| it.base_offset)
    }

    /// Removes the entries after `index`.
    pub(crate) fn truncate(&mut self, index: u64) {
        while let Some((last, bytes)) = self.batches.back()
            && index < last.header().index
        {
            self.bytes -= bytes;
            self.batches.pop_back();
        }
    }

    /// Returns the entries from the one that contains `offset` on, the oldest first. `None` when `offset` may be
    /// before the first entry of the tail.
    pub(crate) fn starting_at(&self, offset: Offset) -> Option<impl Iterator<Item = &Batch>> {
        if offset < self.batches.front()?.0.header().base_offset {
            return None;
        }
        let start =
            self.batches.partition_point(|(batch, _)| batch.header().end_offset() <= offset);
        Some(self.batches.range(start..).map(|(batch, _)| batch))
    }

    /// Returns the entries from `index` on. `None` when the tail begins later.
    pub(crate) fn starting_at_entry(&self, index: u64) -> Option<impl Iterator<Item = &Batch>> {
        let skipped = index.checked_sub(self.batches.front()?.0.header().index)?;
        Some(self.batches.iter().skip(usize::try_from(skipped).ok()?).map(|(batch, _)| batch))
    }

    fn evict(&mut self) {
        while self.bytes_max < self.bytes && self.buffered < self.batches.len() {
            let (_, bytes) = self.batches.pop_front().expect("just counted");
            self.bytes -= bytes;
        }
    }
}

//! The sparse index of a segment. It maps an offset, an entry's index or a time to a position from which to
//! scan.
//!
//! There is one entry for about [`INTERVAL_BYTES`] of the segment. The index is in memory. It is rebuilt when
//! the active segment is scanned, and written into the next segment's head when the segment is sealed. A pack
//! has one entry for each bundle, in its own head.

use model::{Offset, UnixMillis};

/// The smallest distance between entries: a GiB of log has 4,096 entries, which use 128 KiB of memory.
pub(crate) const INTERVAL_BYTES: u64 = 256 << 10;

/// The position of one batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IndexEntry {
    pub position: u64,
    pub offset: Offset,
    pub index: u64,
    pub timestamp: UnixMillis,
}

/// Entries in the order of the log. All fields except `position` may have the same value in consecutive entries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SparseIndex {
    entries: Vec<IndexEntry>,
}

impl SparseIndex {
    pub(crate) fn from_entries(entries: Vec<IndexEntry>) -> SparseIndex {
        SparseIndex { entries }
    }

    pub(crate) fn entries(&self) -> &[IndexEntry] {
        &self.entries
    }

    /// Adds a batch if it is far enough behind the last entry.
    pub(crate) fn add(&mut self, entry: IndexEntry) {
        let far_enough =
            self.entries.last().is_none_or(|last| last.position + INTERVAL_BYTES <= entry.position);
        if far_enough {
            self.entries.push(entry);
        }
    }

    /// Removes the entries of batches after the log entry `index`.
    pub(crate) fn truncate(&mut self, index: u64) {
        self.entries.retain(|entry| entry.index <= index);
    }

    /// The last entry that starts at or before `offset`.
    pub(crate) fn at_offset(&self, offset: Offset) -> Option<&IndexEntry> {
        self.last_where(|entry| entry.offset <= offset)
    }

    /// The last entry before the log entry `index`. Other batches repeat the index of the last log entry, so
    /// batches with the same index may follow it.
    pub(crate) fn before_index(&self, index: u64) -> Option<&IndexEntry> {
        self.last_where(|entry| entry.index < index)
    }

    /// The last entry before all batches with a timestamp of `timestamp` or later.
    pub(crate) fn before_timestamp(&self, timestamp: UnixMillis) -> Option<&IndexEntry> {
        self.last_where(|entry| entry.timestamp < timestamp)
    }

    fn last_where(&self, holds: impl Fn(&IndexEntry) -> bool) -> Option<&IndexEntry> {
        let count = self.entries.partition_point(holds);
        self.entries[..count].last()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(position_kib: u64, offset: u64, timestamp: u64) -> IndexEntry {
        IndexEntry {
            position: position_kib << 10,
            offset: Offset(offset),
            index: offset,
            timestamp: UnixMillis(timestamp),
        }
    }

    fn index() -> SparseIndex {
        let mut index = SparseIndex::default();
        for new in [entry(4, 0, 10), entry(8, 5, 10), entry(260, 9, 20), entry(600, 20, 20)] {
            index.add(new);
        }
        index
    }

    #[test]
    fn entries_are_at_least_an_interval_apart() {
        let positions: Vec<u64> = index().entries().iter().map(|e| e.position >> 10).collect();
        assert_eq!(positions, [4, 260, 600]);
    }

    #[test]
    fn lookups_return_the_last_entry_before_the_target() {
        let index = index();
        let kib = |found: Option<&IndexEntry>| found.map(|entry| entry.position >> 10);
        assert_eq!(kib(index.at_offset(Offset(8))), Some(4));
        assert_eq!(kib(index.at_offset(Offset(9))), Some(260));
        assert_eq!(kib(index.at_offset(Offset(1000))), Some(600));
        assert_eq!(kib(index.before_index(20)), Some(260));
        assert_eq!(kib(index.before_timestamp(UnixMillis(10))), None);
        assert_eq!(kib(index.before_timestamp(UnixMillis(20))), Some(4));
        assert_eq!(kib(index.before_timestamp(UnixMillis(21))), Some(600));
    }
}

//! The receipts of one log in memory.

use std::collections::VecDeque;
use std::ops::Range;

use model::{NumberRange, Offset, RECEIPT_WINDOW, Receipt, RecordNumber, RequestPart, UnixMillis};
use planted::{Bug, is_planted};

use super::index::{self, EntryNumber, Index};
use super::marks::Marks;
use super::{FoundReceipts, Item, decode};
use crate::format::BatchHeader;

/// The memory of an entry besides its receipts: its place in a queue that may be half empty, and the allocator's rounding.
const ENTRY_BYTES: usize = 2 * size_of::<TableEntry>() + 16;

/// An entry of the log, without its records.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TableEntry {
    pub(crate) offsets: Range<Offset>,
    pub(crate) timestamp: UnixMillis,
    pub(crate) receipts: Box<[u8]>,
}

impl TableEntry {
    /// `None` for a batch without records.
    pub(crate) fn of(header: &BatchHeader, receipts: Box<[u8]>) -> Option<TableEntry> {
        let (offsets, timestamp) = (header.base_offset..header.end_offset(), header.timestamp);
        header.kind.has_records().then_some(TableEntry { offsets, timestamp, receipts })
    }
}

#[derive(Debug, Default)]
pub(crate) struct Table {
    /// The entries that have receipts, the oldest first.
    entries: VecDeque<TableEntry>,
    /// The number of the oldest entry.
    first_number: EntryNumber,
    index: Index,
    complete_from: Offset,
    /// The offset after the last record of the log.
    end: Offset,
    /// The memory without the marks.
    bytes: usize,
    pub(super) marks: Marks,
}

impl Table {
    /// Adds the next entry with records. Entries in between count as forgotten.
    pub(crate) fn push(&mut self, entry: TableEntry) {
        self.expire(entry.timestamp);
        if entry.receipts.is_empty() {
            return self.skip_to(entry.offsets.end);
        }
        self.skip_to(entry.offsets.start);
        self.end = entry.offsets.end;
        self.bytes += ENTRY_BYTES + entry.receipts.len();
        for item in decode(&entry.receipts) {
            match item {
                Item::Part(part, _) => {
                    self.index.insert(part.key, self.next_number());
                    self.bytes += index::RECEIPT_BYTES;
                }
                Item::Mark(mark) => self.marks.set(mark, entry.offsets.start),
            }
        }
        self.entries.push_back(entry);
    }

    /// Notes that the log continues at `offset`, and that the receipts of the records in between are unknown.
    pub(crate) fn skip_to(&mut self, offset: Offset) {
        if self.end < offset {
            (self.complete_from, self.end) = (offset, offset);
        }
    }

    /// Removes the receipts of the records from `end` on, which the log no longer has.
    pub(crate) fn truncate(&mut self, end: Offset) {
        if is_planted(Bug::KeepTruncatedReceipts) {
            return;
        }
        while let Some(entry) = self.entries.pop_back_if(|entry| end <= entry.offsets.start) {
            self.unindex(&entry, self.next_number());
        }
        (self.complete_from, self.end) = (self.complete_from.min(end), self.end.min(end));
        if self.marks.truncate(end) {
            // The earlier marks of these producers apply again.
            for entry in &self.entries {
                for item in decode(&entry.receipts) {
                    if let Item::Mark(mark) = item {
                        self.marks.set(mark, entry.offsets.start);
                    }
                }
            }
        }
    }

    pub(crate) fn find(&self, wanted: &RequestPart) -> FoundReceipts {
        let place = |number: EntryNumber| number.wrapping_sub(self.first_number) as usize;
        let mut places = Vec::from_iter(self.index.find(wanted.key).map(place));
        places.sort_unstable();
        places.dedup();
        let mut receipts = Vec::new();
        for entry in places.into_iter().filter_map(|place| self.entries.get(place)) {
            for item in decode(&entry.receipts) {
                if let Item::Part(RequestPart { key, positions }, records_before) = item
                    && key == wanted.key
                    && 0 < positions.overlap(&wanted.positions)
                {
                    let first = entry.offsets.start.advance(records_before.into());
                    receipts.push(Receipt { positions, first, timestamp: entry.timestamp });
                }
            }
        }
        FoundReceipts { receipts, complete_from: self.complete_from }
    }

    /// The high-water marks that cover any number of the ranges.
    pub(crate) fn find_marks(&self, ranges: &[NumberRange]) -> Vec<RecordNumber> {
        let mark = |range: &NumberRange| {
            self.marks.get(range.first.producer).filter(|it| it.covers(&range.first))
        };
        ranges.iter().filter_map(mark).collect()
    }

    pub(crate) fn starting_at(&self, offset: Offset) -> impl Iterator<Item = &TableEntry> {
        self.entries.range(self.entries.partition_point(|entry| entry.offsets.start < offset)..)
    }

    /// The offset before which the table has no receipts.
    pub(crate) fn start(&self) -> Offset {
        self.entries.front().map_or(self.end, |entry| entry.offsets.start)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes + self.marks.bytes()
    }

    pub(crate) fn expire(&mut self, now: UnixMillis) {
        let horizon = now.saturating_sub(RECEIPT_WINDOW);
        while self.entries.front().is_some_and(|entry| entry.timestamp < horizon) {
            self.forget_oldest();
        }
    }

    /// Returns the time of the newest entry that had to be forgotten. Marks are forgotten last.
    pub(crate) fn shrink_to(&mut self, bytes_max: usize) -> Option<UnixMillis> {
        self.marks.shrink_to(bytes_max);
        std::iter::from_fn(|| (bytes_max < self.bytes()).then(|| self.forget_oldest())?).last()
    }

    fn forget_oldest(&mut self) -> Option<UnixMillis> {
        let entry = self.entries.pop_front()?;
        self.unindex(&entry, self.first_number);
        self.first_number = self.first_number.wrapping_add(1);
        self.complete_from = self.complete_from.max(entry.offsets.end);
        if self.entries.len() < self.entries.capacity() / 3 {
            self.entries.shrink_to(self.entries.len() * 3 / 2);
        }
        Some(entry.timestamp)
    }

    fn next_number(&self) -> EntryNumber {
        self.first_number.wrapping_add(self.entries.len() as EntryNumber)
    }

    fn unindex(&mut self, entry: &TableEntry, number: EntryNumber) {
        self.bytes -= ENTRY_BYTES + entry.receipts.len();
        for item in decode(&entry.receipts) {
            if let Item::Part(part, _) = item {
                self.index.remove(part.key, number);
                self.bytes -= index::RECEIPT_BYTES;
            }
        }
        self.index.shrink();
    }
}

#[cfg(test)]
mod tests {
    use model::RequestKey;

    use super::*;
    use crate::EntryReceipts;

    fn part(key: u64, positions: &[usize]) -> RequestPart {
        RequestPart { key: RequestKey(key.into()), positions: positions.iter().copied().collect() }
    }

    fn push(table: &mut Table, parts: &[RequestPart]) {
        let mut receipts = EntryReceipts::default();
        parts.iter().zip(0..).for_each(|(part, before)| receipts.push(part, before));
        let offsets = table.end..table.end.advance(parts.len() as u64);
        table.push(TableEntry {
            offsets,
            timestamp: UnixMillis(0),
            receipts: receipts.as_bytes().into(),
        });
    }

    fn offsets(table: &Table, key: u64) -> Vec<u64> {
        table.find(&part(key, &[0, 1, 2])).receipts.iter().map(|it| it.first.0).collect()
    }

    #[test]
    fn receipts_are_found_once_and_in_order_when_the_numbers_of_entries_wrap_around() {
        let mut table = Table { first_number: EntryNumber::MAX - 1, ..Table::default() };
        push(&mut table, &[part(1, &[0])]);
        push(&mut table, &[part(2, &[0]), part(2, &[1])]);
        push(&mut table, &[part(2, &[2])]);
        push(&mut table, &[part(3, &[0])]);
        assert_eq!([1, 2, 3].map(|key| offsets(&table, key)), [vec![0], vec![1, 2, 3], vec![4]]);

        table.forget_oldest();
        table.truncate(Offset(4));
        push(&mut table, &[part(4, &[0])]);
        assert_eq!(
            [1, 2, 3, 4].map(|key| offsets(&table, key)),
            [vec![], vec![1, 2, 3], vec![], vec![4]]
        );
        table.shrink_to(0);
        assert_eq!((table.bytes(), table.index.find(RequestKey(2)).count()), (0, 0));
    }
}

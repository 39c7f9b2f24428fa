//! The high-water marks of the producers of one log. They do not expire, because a writer can be down for long.

use std::collections::BTreeMap;

use model::{Offset, PRODUCERS_MAX, ProducerId, RecordNumber, Serial};

/// The memory of a mark in both maps, whose nodes are about two thirds full.
const MARK_BYTES: usize = 200;

#[derive(Debug, Default)]
pub(crate) struct Marks {
    /// The first offset of the entry that has set the mark.
    offsets: BTreeMap<ProducerId, Offset>,
    by_offset: BTreeMap<(Offset, ProducerId), Serial>,
}

impl Marks {
    pub(crate) fn get(&self, producer: ProducerId) -> Option<RecordNumber> {
        let serial = self.by_offset[&(*self.offsets.get(&producer)?, producer)];
        Some(RecordNumber { producer, serial })
    }

    /// The entry at `offset` has this mark. Beyond the limit, the producer that has been silent longest is forgotten.
    pub(crate) fn set(&mut self, mark: RecordNumber, offset: Offset) {
        let known = self.offsets.entry(mark.producer).or_insert(offset);
        if *known <= offset {
            self.by_offset.remove(&(*known, mark.producer));
            self.by_offset.insert((offset, mark.producer), mark.serial);
            *known = offset;
        }
        self.shrink_to(PRODUCERS_MAX * MARK_BYTES);
    }

    /// Removes the marks of the entries from `end` on. Returns true if there were any.
    pub(crate) fn truncate(&mut self, end: Offset) -> bool {
        let removed = self.by_offset.split_off(&(end, ProducerId([0; 16])));
        for (_, producer) in removed.keys() {
            self.offsets.remove(producer);
        }
        !removed.is_empty()
    }

    /// The marks of the entries before `end`.
    pub(crate) fn before(&self, end: Offset) -> Vec<(RecordNumber, Offset)> {
        let marks = self.by_offset.range(..(end, ProducerId([0; 16])));
        marks
            .map(|(&(offset, producer), &serial)| (RecordNumber { producer, serial }, offset))
            .collect()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.offsets.len() * MARK_BYTES
    }

    pub(crate) fn shrink_to(&mut self, bytes_max: usize) {
        while bytes_max < self.bytes()
            && let Some(((_, producer), _)) = self.by_offset.pop_first()
        {
            self.offsets.remove(&producer);
        }
    }
}

//! Finds the parts of an index that can have media of a producer's time.
//!
//! Producers can send media long after its time, and in any order, so the index has no order to search in. Instead, this
//! process remembers the span of time of each *block* of entries that it has read once.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use model::Offset;

use crate::entry::FragmentEntry;
use crate::fragment_number::FragmentNumber;

pub(crate) const BLOCK_ENTRIES: u64 = 64;

#[derive(Debug, Default)]
pub(crate) struct TimeBlocks {
    /// By the number of the block.
    spans: BTreeMap<u64, Span>,
    /// The last entry in any span. If the index still has it, no restore has replaced the entries before it.
    pub(crate) last: Option<(Offset, FragmentNumber)>,
}

/// From the start of the earliest fragment to the end of the latest, in milliseconds since 1970.
#[derive(Clone, Copy, Debug)]
struct Span {
    start: u64,
    end: u64,
}

/// Collects the spans of the entries that one scan reads.
#[derive(Default)]
pub(crate) struct BlockScan {
    /// The offset that continues the current block, and its span so far.
    current: Option<(Offset, Span)>,
}

impl BlockScan {
    /// A block counts only if no entry is left out. The media of such an entry can come back with its bucket.
    pub(crate) fn add(&mut self, at: Offset, entry: &FragmentEntry, blocks: &mut TimeBlocks) {
        let (start, end) = (entry.producer_ms, entry.producer_ms.saturating_add(entry.length_ms));
        let span = match self.current.take() {
            _ if at.0.is_multiple_of(BLOCK_ENTRIES) => Span { start, end },
            Some((next, it)) if next == at => {
                Span { start: it.start.min(start), end: it.end.max(end) }
            }
            _ => return,
        };
        self.current = Some((at.advance(1), span));
        if (at.0 + 1).is_multiple_of(BLOCK_ENTRIES) {
            blocks.spans.insert(at.0 / BLOCK_ENTRIES, span);
            blocks.last = blocks.last.max(Some((at, entry.number)));
        }
    }
}

impl TimeBlocks {
    /// The first offset from `from` on whose block is unknown, or has media of these times.
    pub(crate) fn skip(&self, from: Offset, times: &RangeInclusive<u64>) -> Offset {
        let first = from.0 / BLOCK_ENTRIES;
        let skipped = self.spans.range(first..).zip(first..).take_while(|((block, span), next)| {
            *block == next && (span.end < *times.start() || *times.end() < span.start)
        });
        from.max(Offset((first + skipped.count() as u64) * BLOCK_ENTRIES))
    }

    /// Forgets the blocks before the start of the index.
    pub(crate) fn trim(&mut self, start: Offset) {
        self.spans = self.spans.split_off(&(start.0 / BLOCK_ENTRIES));
    }
}

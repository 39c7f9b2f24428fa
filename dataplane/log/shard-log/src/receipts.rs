//! The [receipts](model::Receipt) of recent appends.
//!
//! An entry has the receipts of its appends after its records, outside their encryption, so both become durable and are
//! replicated together. Each receipt is the number of the entry's records that precede the append (4), and a [`RequestPart`].
//! A high-water mark of a producer is among them as `u32::MAX` and a [`RecordNumber`].
//!
//! A log may *forget* receipts, but it knows the offset from which on it has all. It forgets them by their age, for lack of
//! memory, and when an entry comes without them, as from an earlier version.

use std::sync::Arc;

use bytes::{Buf, BufMut};
use model::{NumberRange, Offset, Receipt, RecordNumber, RequestPart};

mod budget;
mod files;
mod index;
mod marks;
mod table;

pub use budget::ReceiptBudget;
pub(crate) use budget::SharedTable;
pub(crate) use files::ReceiptFiles;
pub(crate) use table::TableEntry;

#[derive(Clone, Debug, Default)]
pub struct ReceiptOptions {
    pub budget: Arc<ReceiptBudget>,
    /// False if the format level keeps receipts off the disk. They are then forgotten when the log is closed.
    pub are_stored: bool,
}

/// What a log knows about a part of a request.
#[derive(Debug, PartialEq, Eq)]
pub struct FoundReceipts {
    /// The receipts that have any of its positions.
    pub receipts: Vec<Receipt>,
    /// The receipts of earlier records may be forgotten.
    pub complete_from: Offset,
}

/// The encoded receipts of one entry.
#[derive(Debug, Default)]
pub struct EntryReceipts(Vec<u8>);

impl EntryReceipts {
    /// The most that an append with the numbers of so many producers adds.
    pub(crate) const fn bytes_max(producers: usize) -> usize {
        RequestPart::ENCODED_BYTES_MAX
            + producers * RecordNumber::ENCODED_BYTES
            + (1 + producers) * size_of::<u32>()
    }

    #[must_use]
    pub fn has_room(&self, producers: usize) -> bool {
        self.0.len() + Self::bytes_max(producers) <= usize::from(u16::MAX)
    }

    /// Adds the receipt of an append that follows `records_before` records of the entry.
    pub fn push(&mut self, part: &RequestPart, records_before: u32) {
        self.0.put_u32_le(records_before);
        part.encode(&mut self.0);
    }

    /// Raises the high-water mark of a producer.
    pub fn push_mark(&mut self, range: &NumberRange) {
        self.0.put_u32_le(MARK_TAG);
        range.mark().encode(&mut self.0);
    }

    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

const MARK_TAG: u32 = u32::MAX;
const _: () = assert!(EntryReceipts::bytes_max(model::PRODUCERS_MAX) <= u16::MAX as usize);

enum Item {
    /// The arguments of [`EntryReceipts::push`].
    Part(RequestPart, u32),
    Mark(RecordNumber),
}

fn decode(mut bytes: &[u8]) -> impl Iterator<Item = Item> {
    std::iter::from_fn(move || match bytes.try_get_u32_le().ok()? {
        MARK_TAG => RecordNumber::decode(&mut bytes).map(Item::Mark),
        records_before => Some(Item::Part(RequestPart::decode(&mut bytes)?, records_before)),
    })
}

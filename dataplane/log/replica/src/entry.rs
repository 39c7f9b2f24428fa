//! The log's entries as entries of Raft.
//!
//! An entry's context has its kind, its timestamp and the length of its receipts. Its offset is not sent, because it follows from the entries before
//! it. The library begins each term with an entry without context and data, which is stored as an empty command.

use bytes::{Buf, BufMut, Bytes};
use model::UnixMillis;
use raft::eraftpb::Entry;
use shard_log::format::{BatchHeader, BatchKind};
use shard_log::{EntryKind, Payload, Position};

/// A bit of the kind: the length of the receipts follows. Earlier versions drop a message with it.
const HAS_RECEIPTS: u8 = 0x80;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EntryHeader {
    pub(crate) kind: EntryKind,
    pub(crate) timestamp: UnixMillis,
    /// The receipts are the end of the data.
    pub(crate) receipt_bytes: u16,
}

impl EntryHeader {
    pub(crate) const BYTES_MAX: usize = 15;

    pub(crate) fn of(entry: &Entry) -> EntryHeader {
        // The log replaces this timestamp with that of the previous entry.
        let first_of_term =
            EntryHeader { kind: EntryKind::Command, timestamp: UnixMillis(0), receipt_bytes: 0 };
        EntryHeader::decode(&mut &entry.context[..]).unwrap_or(first_of_term)
    }

    pub(crate) fn encode(&self, bytes: &mut impl BufMut) {
        let (kind, record_count) = match self.kind {
            EntryKind::Command => (0, 0),
            EntryKind::Records(count) => (1, count),
            EntryKind::SealedRecords(count) => (2, count),
        };
        bytes.put_u8(if self.receipt_bytes == 0 { kind } else { kind | HAS_RECEIPTS });
        bytes.put_u32_le(record_count);
        bytes.put_u64_le(self.timestamp.0);
        if self.receipt_bytes != 0 {
            bytes.put_u16_le(self.receipt_bytes);
        }
    }

    pub(crate) fn decode(bytes: &mut impl Buf) -> Option<EntryHeader> {
        let first = bytes.try_get_u8().ok()?;
        let has_receipts = first & HAS_RECEIPTS != 0;
        let kind = match (first & !HAS_RECEIPTS, bytes.try_get_u32_le().ok()?) {
            (0, 0) if !has_receipts => EntryKind::Command,
            (1, count @ 1..) => EntryKind::Records(count),
            (2, count @ 1..) => EntryKind::SealedRecords(count),
            _ => return None,
        };
        let timestamp = UnixMillis(bytes.try_get_u64_le().ok()?);
        let receipt_bytes = if has_receipts { bytes.try_get_u16_le().ok()? } else { 0 };
        Some(EntryHeader { kind, timestamp, receipt_bytes })
    }

    pub(crate) fn with_data(self, index: u64, term: u64, data: Bytes) -> Entry {
        let mut context = Vec::with_capacity(Self::BYTES_MAX);
        self.encode(&mut context);
        Entry { index, term, data, context: context.into(), ..Entry::default() }
    }
}

/// Returns the entry of a batch. Without `data`, an entry with records can be applied, but not sent.
pub(crate) fn from_batch(header: &BatchHeader, data: Bytes) -> Entry {
    let kind = match header.kind {
        BatchKind::Records => EntryKind::Records(header.record_count),
        BatchKind::SealedRecords => EntryKind::SealedRecords(header.record_count),
        _ => EntryKind::Command,
    };
    let BatchHeader { timestamp, index, term, .. } = *header;
    EntryHeader { kind, timestamp, receipt_bytes: 0 }.with_data(index, term, data)
}

pub(crate) fn with_receipts(entry: Entry, receipts: Option<&[u8]>) -> Entry {
    let Some(receipts) = receipts else { return entry };
    let receipt_bytes = u16::try_from(receipts.len()).expect("they were part of this entry");
    let header = EntryHeader { receipt_bytes, ..EntryHeader::of(&entry) };
    header.with_data(entry.index, entry.term, [&entry.data, receipts].concat().into())
}

pub(crate) fn is_records(entry: &Entry) -> bool {
    EntryHeader::of(entry).kind != EntryKind::Command
}

pub(crate) fn lacks_records(entry: &Entry) -> bool {
    entry.data.is_empty() && is_records(entry)
}

/// Returns an entry that can be applied, and shares no memory with its message.
pub(crate) fn without_records(entry: &Entry) -> Entry {
    let data = if is_records(entry) { Bytes::new() } else { Bytes::copy_from_slice(&entry.data) };
    Entry { data, ..entry.clone() }
}

pub(crate) fn remove_receipts(entry: &mut Entry) {
    let header = EntryHeader::of(entry);
    if header.receipt_bytes != 0 {
        let records = entry.data.slice(..entry.data.len() - usize::from(header.receipt_bytes));
        let header = EntryHeader { receipt_bytes: 0, ..header };
        *entry = header.with_data(entry.index, entry.term, records);
    }
}

pub(crate) fn to_log(entry: &Entry) -> shard_log::Entry {
    let EntryHeader { kind, timestamp, receipt_bytes } = EntryHeader::of(entry);
    let (records, receipts) = entry.data.split_at(entry.data.len() - usize::from(receipt_bytes));
    let payload = Payload::with_receipts(&[records], receipts);
    shard_log::Entry { kind, term: entry.term, timestamp, payload }
}

/// Returns the position that the log has after an entry.
pub(crate) fn position_after(before: Position, entry: &Entry) -> Position {
    let EntryHeader { kind, timestamp, .. } = EntryHeader::of(entry);
    let offset = match kind {
        EntryKind::Command => before.offset,
        EntryKind::Records(count) | EntryKind::SealedRecords(count) => {
            before.offset.advance(u64::from(count))
        }
    };
    let timestamp = timestamp.max(before.timestamp);
    Position { index: entry.index, term: entry.term, offset, timestamp }
}

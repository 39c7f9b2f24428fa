//! The log's entries as entries of Raft.
//!
//! An entry's context has its kind and its timestamp. Its offset is not sent, because it follows from the entries before
//! it. The library begins each term with an entry without context and data, which is stored as an empty command.

use bytes::{Buf, BufMut, Bytes};
use model::UnixMillis;
use raft::eraftpb::Entry;
use shard_log::format::{BatchHeader, BatchKind};
use shard_log::{EntryKind, Payload, Position};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EntryHeader {
    pub(crate) kind: EntryKind,
    pub(crate) timestamp: UnixMillis,
}

impl EntryHeader {
    pub(crate) const BYTES: usize = 13;

    pub(crate) fn of(entry: &Entry) -> EntryHeader {
        // The log replaces this timestamp with that of the previous entry.
        let first_of_term = EntryHeader { kind: EntryKind::Command, timestamp: UnixMillis(0) };
        EntryHeader::decode(&mut &entry.context[..]).unwrap_or(first_of_term)
    }

    pub(crate) fn encode(&self, bytes: &mut impl BufMut) {
        let (kind, record_count) = match self.kind {
            EntryKind::Command => (0, 0),
            EntryKind::Records(count) => (1, count),
            EntryKind::SealedRecords(count) => (2, count),
        };
        bytes.put_u8(kind);
        bytes.put_u32_le(record_count);
        bytes.put_u64_le(self.timestamp.0);
    }

    pub(crate) fn decode(bytes: &mut impl Buf) -> Option<EntryHeader> {
        let kind = match (bytes.try_get_u8().ok()?, bytes.try_get_u32_le().ok()?) {
            (0, 0) => EntryKind::Command,
            (1, count @ 1..) => EntryKind::Records(count),
            (2, count @ 1..) => EntryKind::SealedRecords(count),
            _ => return None,
        };
        Some(EntryHeader { kind, timestamp: UnixMillis(bytes.try_get_u64_le().ok()?) })
    }

    pub(crate) fn with_data(self, index: u64, term: u64, data: Bytes) -> Entry {
        let mut context = Vec::with_capacity(Self::BYTES);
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
    EntryHeader { kind, timestamp: header.timestamp }.with_data(header.index, header.term, data)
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

pub(crate) fn to_log(entry: &Entry) -> shard_log::Entry {
    let EntryHeader { kind, timestamp } = EntryHeader::of(entry);
    shard_log::Entry { kind, term: entry.term, timestamp, payload: Payload::concat(&[&entry.data]) }
}

/// Returns the position that the log has after an entry.
pub(crate) fn position_after(before: Position, entry: &Entry) -> Position {
    let EntryHeader { kind, timestamp } = EntryHeader::of(entry);
    let offset = match kind {
        EntryKind::Command => before.offset,
        EntryKind::Records(count) | EntryKind::SealedRecords(count) => {
            before.offset.advance(u64::from(count))
        }
    };
    let timestamp = timestamp.max(before.timestamp);
    Position { index: entry.index, term: entry.term, offset, timestamp }
}

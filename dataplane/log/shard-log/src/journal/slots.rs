//! The state that the records of the journal lead to. Performs no I/O.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::record::{BEGIN_BYTES, FileEnd, LogName, Record, Token};
use crate::batch::Batch;
use crate::plain_bundle;

/// What the journal has of one log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Slot {
    name: LogName,
    pub(crate) file_end: FileEnd,
    /// The entries after `file_end`. They share their memory with the log's buffer.
    entries: Vec<Bytes>,
    /// The size of a copy.
    bytes: usize,
    /// The journal's entry with the last `Begin`. The slot needs no earlier one.
    first_index: u64,
}

impl Slot {
    /// The encoded entries of each commit, with the decoded ones. `None` if any is invalid.
    pub(crate) fn commits(&self) -> Option<Vec<(Bytes, Vec<Batch>)>> {
        let commits = self.entries.iter().filter(|bytes| !bytes.is_empty());
        commits.map(|bytes| Some((bytes.clone(), plain_bundle::decode(bytes)?))).collect()
    }
}

#[derive(Debug, Default)]
pub(super) struct Slots {
    slots: BTreeMap<Token, Slot>,
    /// The size of a copy of all slots.
    bytes: usize,
}

impl Slots {
    pub(super) fn len(&self) -> usize {
        self.slots.len()
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn first_index(&self) -> Option<u64> {
        self.slots.values().map(|slot| slot.first_index).min()
    }

    /// Applies a record of the journal's entry `index`.
    pub(super) fn apply(&mut self, record: Record, index: u64) {
        let replaced = match record {
            Record::Begin { token, name, file_end, entries } => {
                let bytes =
                    BEGIN_BYTES + name.len() + entries.iter().map(Bytes::len).sum::<usize>();
                self.bytes += bytes;
                self.slots
                    .insert(token, Slot { name, file_end, entries, bytes, first_index: index })
            }
            Record::Append { token, entries } => {
                // Without a slot, the `Begin` has been trimmed because a later record replaces it.
                if let Some(slot) = self.slots.get_mut(&token) {
                    slot.bytes += entries.len();
                    self.bytes += entries.len();
                    slot.entries.push(entries);
                }
                None
            }
            Record::Release(token) => self.slots.remove(&token),
        };
        self.bytes -= replaced.map_or(0, |slot| slot.bytes);
    }

    /// Like [`apply`](Self::apply), but keeps entries whose `Begin` may be damaged.
    pub(super) fn salvage(&mut self, record: Record) {
        if let Record::Append { token, .. } = &record {
            self.slots.entry(*token).or_default();
        }
        self.apply(record, 0);
    }

    /// The record that adds entries after `file_end`.
    pub(super) fn record_for(
        &self,
        token: Token,
        name: LogName,
        file_end: FileEnd,
        entries: Bytes,
    ) -> Record {
        match self.slots.get(&token).is_some_and(|slot| slot.file_end == file_end) {
            true => Record::Append { token, entries },
            false => Record::Begin { token, name, file_end, entries: vec![entries] },
        }
    }

    /// Records that repeat the slots which need the journal's entry `index` or an earlier one.
    pub(super) fn copies(&self, index: u64) -> impl Iterator<Item = Record> {
        self.slots.iter().filter(move |(_, slot)| slot.first_index <= index).map(|(token, slot)| {
            let Slot { name, file_end, entries, .. } = slot.clone();
            Record::Begin { token: *token, name, file_end, entries }
        })
    }

    pub(super) fn get(&self, token: Token) -> Option<&Slot> {
        self.slots.get(&token)
    }

    /// The slots with this token or this name.
    pub(super) fn find(&self, token: Option<Token>, name: &LogName) -> Vec<(Token, Slot)> {
        let found =
            self.slots.iter().filter(|(own, slot)| Some(**own) == token || slot.name == *name);
        found.map(|(token, slot)| (*token, slot.clone())).collect()
    }
}

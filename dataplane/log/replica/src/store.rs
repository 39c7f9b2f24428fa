//! The log as the library sees it. All of its calls are answered from memory.
//!
//! Only sending needs the records of old entries. The library repeats such a call after they have been fetched.

use std::cell::RefCell;
use std::collections::{BTreeSet, VecDeque};

use bytes::Bytes;
use membership::Members;
use planted::{Bug, is_planted};
use raft::eraftpb::{self, Entry, Snapshot};
use raft::{GetEntriesContext, RaftState, StorageError};
use shard_log::{Position, Reader, Recovered};
use storage::Storage;

use crate::entry::{self, lacks_records};
use crate::hard_state::HardState;
use crate::members::{MembersFormat, conf_state};
use crate::reset::{Image, Reset};

pub(crate) struct Store<S: Storage> {
    pub(crate) reader: Reader<S>,
    pub(crate) format: MembersFormat,
    /// The configuration in the image.
    pub(crate) members: Members,
    /// The latest hard state, which may not be durable yet.
    pub(crate) hard_state: HardState,
    pub(crate) image: Image,
    /// The end of the entries that are committed, durable and handed to the caller.
    pub(crate) applied: Position,
    /// All later entries, durable or not. Only those that this replica has proposed have their records.
    unapplied: VecDeque<Entry>,
    /// True until a reset to `applied` is durable. The log on disk is obsolete meanwhile.
    pub(crate) is_resetting: bool,
    /// The indexes from which the library wanted to send entries that are not in memory.
    pub(crate) missed: RefCell<BTreeSet<u64>>,
    /// Entries from the disk, while they are being sent.
    pub(crate) fetched: Vec<Entry>,
}

impl<S: Storage> Store<S> {
    pub(crate) fn new(
        reader: Reader<S>,
        recovered: Recovered,
        hard_state: HardState,
        format: MembersFormat,
    ) -> Store<S> {
        let mut commands = recovered.commands.into_iter().peekable();
        let unapplied = recovered.entries.iter().map(|header| {
            let command = commands.next_if(|command| command.index == header.index);
            let data = command.map_or_else(Bytes::new, |command| command.payload);
            let mut entry = entry::from_batch(header, data);
            format.mark(&mut entry);
            entry
        });
        Store {
            reader,
            format,
            members: (format.in_image)(&recovered.image).unwrap_or_default(),
            hard_state,
            image: Image { index: recovered.image_index, bytes: recovered.image.into() },
            applied: recovered.applied,
            unapplied: unapplied.collect(),
            is_resetting: false,
            missed: RefCell::default(),
            fetched: Vec::new(),
        }
    }

    pub(crate) fn unapplied(&self) -> impl Iterator<Item = &Entry> {
        self.unapplied.iter()
    }

    /// The members in the log that are newer than the image, each with its index.
    pub(crate) fn unapplied_members(&self) -> impl DoubleEndedIterator<Item = (u64, Members)> {
        let newer = self.unapplied.iter().filter(|entry| self.image.index < entry.index);
        newer.filter_map(|entry| Some((entry.index, self.format.in_entry(entry)?)))
    }

    /// The last entry that a restarted replica knows to be committed. A configuration is committed if a later one follows, or
    /// if it is the founder's. With a still older configuration, a majority could elect a second leader.
    fn known_commit(&self) -> u64 {
        let mut newest_first = self.unapplied_members().rev();
        let founding = newest_first.next().filter(|(_, members)| members.version() == 1);
        let followed =
            || newest_first.find(|(_, it)| it.version() == 1 || !is_planted(Bug::ForgetMembers));
        founding.or_else(followed).map_or(self.applied.index, |(index, _)| index)
    }

    /// Adds entries, which replace all from their first index on. A follower frees their memory before they commit,
    /// because the commit can need further messages, which wait for this memory.
    pub(crate) fn append(&mut self, entries: &[Entry], is_leader: bool) {
        let Some(first) = entries.first() else { return };
        self.unapplied.truncate(self.position_of(first.index));
        let keep = if is_leader { Entry::clone } else { entry::without_records };
        self.unapplied.extend(entries.iter().map(keep));
    }

    /// Marks the next entry as applied.
    pub(crate) fn apply(&mut self, entry: &Entry) {
        assert_eq!(entry.index, self.applied.index + 1, "entries are committed in their order");
        self.unapplied.pop_front();
        self.applied = entry::position_after(self.applied, entry);
    }

    pub(crate) fn reset(&mut self, reset: &Reset) {
        self.unapplied.clear();
        self.applied = reset.base;
        self.image = reset.image.clone();
        self.members = (self.format.in_image)(&self.image.bytes).expect("the message was checked");
        self.is_resetting = true;
    }

    /// The position of an entry in `unapplied`.
    fn position_of(&self, index: u64) -> usize {
        let position = index.checked_sub(self.applied.index + 1).expect("the entry is not applied");
        usize::try_from(position).expect("unapplied entries are in memory")
    }

    fn base(&self) -> Position {
        if self.is_resetting { self.applied } else { self.reader.base() }
    }
}

impl<S: Storage> raft::Storage for Store<S> {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let HardState { term, vote, .. } = self.hard_state;
        let commit = self.known_commit();
        let hard_state = eraftpb::HardState { term, vote, commit, ..Default::default() };
        Ok(RaftState::new(hard_state, conf_state(&self.members)))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        context: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        let in_memory = || self.unapplied.range(self.position_of(low)..self.position_of(high));
        if !context.can_async() {
            return Ok(in_memory().cloned().collect());
        }
        let mut entries: Vec<Entry> = Vec::new();
        if self.fetched.first().is_some_and(|first| first.index == low) {
            entries.extend(self.fetched.iter().take_while(|entry| entry.index < high).cloned());
        } else if self.applied.index < low {
            entries.extend(in_memory().take_while(|entry| !lacks_records(entry)).cloned());
        }
        if entries.is_empty() {
            self.missed.borrow_mut().insert(low);
            return Err(StorageError::LogTemporarilyUnavailable.into());
        }
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index == self.applied.index {
            Ok(self.applied.term)
        } else if index < self.applied.index {
            let term = self.reader.term(index).filter(|_| !self.is_resetting);
            Ok(term.ok_or(StorageError::Compacted)?)
        } else {
            Ok(self.unapplied.get(self.position_of(index)).ok_or(StorageError::Unavailable)?.term)
        }
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.base().index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.applied.index + self.unapplied.len() as u64)
    }

    fn snapshot(&self, _request_index: u64, _to: u64) -> raft::Result<Snapshot> {
        let base = if is_planted(Bug::ResetToLatestEntry) { self.applied } else { self.base() };
        Ok(Reset { base, image: self.image.clone() }.to_snapshot(&self.members))
    }
}

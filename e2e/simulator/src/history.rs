//! Checks each answer that a client gets against all earlier ones.
//!
//! - A record has one number, and a number has one record. So no write is stored twice, and no reader sees a record that
//!   is later replaced.
//! - A refused write never appears, and nothing follows the close of a shard. A write that is skipped as a duplicate is stored.
//! - A read skips no record, and no answer is older than one that a client had before it asked.
//! - Two processes never hold a lease at the same time.

use std::collections::BTreeMap;

use model::{Offset, ShardId, UnixMillis};
use shard::{LEASE, ReadReply};
use tokio::time::Instant;

use crate::run::{self, ensure, seconds, trace};

/// What the client of a write has learned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum WriteOutcome {
    Unknown,
    Refused,
    Acknowledged,
}

#[derive(Default)]
pub(crate) struct History {
    /// True when the retention is so short that reads may skip records.
    pub(crate) may_expire: bool,
    /// Reads may skip the records before this time in any case.
    pub(crate) expired_before: UnixMillis,
    /// Tells whether a retry may be stored in two shards, because a gateway has reported that it could not rule that out.
    pub(crate) may_repeat: Option<Box<dyn Fn() -> bool>>,
    /// The first record that has to be encrypted.
    encrypted_from: Option<usize>,
    /// By the id in their data.
    records: Vec<WrittenRecord>,
    /// The ids of the records that were acknowledged as stored before.
    skipped: Vec<usize>,
    /// By their value.
    checkpoints: Vec<WrittenCheckpoint>,
    shards: BTreeMap<ShardId, ShardHistory>,
}

struct WrittenRecord {
    outcome: WriteOutcome,
    bytes: usize,
    place: Option<(ShardId, Offset)>,
    /// The second of its arrival, which is part of its sequence number.
    second: Option<u64>,
}

struct WrittenCheckpoint {
    outcome: WriteOutcome,
    /// The number of checkpoints that had been begun when this one was acknowledged.
    acknowledged_at: usize,
}

#[derive(Default)]
struct ShardHistory {
    /// The ids of the records.
    records: BTreeMap<Offset, usize>,
    closed_end: Option<Offset>,
    /// The offset from which on a scenario has destroyed all copies of the records.
    lost_from: Option<Offset>,
    /// The latest acknowledged value of each checkpoint.
    checkpoints: BTreeMap<String, usize>,
    /// The time until which each process relies on its lease.
    leases: BTreeMap<u64, Instant>,
}

fn data_of(id: usize, bytes: usize) -> Vec<u8> {
    let mut data = vec![id as u8; bytes];
    data[..8].copy_from_slice(&(id as u64).to_le_bytes());
    data
}

impl History {
    fn shard(&mut self, shard: ShardId) -> &mut ShardHistory {
        self.shards.entry(shard).or_default()
    }

    /// Returns the id and the data of a new record of at least 8 bytes.
    pub(crate) fn begin_record(&mut self, bytes: usize) -> (usize, Vec<u8>) {
        let id = self.records.len();
        self.records.push(WrittenRecord {
            outcome: WriteOutcome::Unknown,
            bytes,
            place: None,
            second: None,
        });
        (id, data_of(id, bytes))
    }

    pub(crate) fn require_encryption(&mut self) {
        self.encrypted_from = Some(self.records.len());
    }

    pub(crate) fn acknowledge(
        &mut self,
        id: usize,
        shard: ShardId,
        offset: Offset,
        time: Option<UnixMillis>,
    ) {
        trace(("acknowledged", id, shard.0, offset.0));
        self.records[id].outcome = WriteOutcome::Acknowledged;
        self.place(id, shard, offset, time);
    }

    pub(crate) fn skip(&mut self, id: usize) {
        trace(("skipped", id));
        self.skipped.push(id);
    }

    /// For the time when all shards have been read.
    pub(crate) fn check_skipped(&self) {
        let lost = self.skipped.iter().find(|id| !self.is_stored(**id));
        ensure!(
            lost.is_none() || self.may_expire,
            "record {lost:?} was skipped, but is not stored"
        );
    }

    pub(crate) fn fail(&mut self, id: usize, outcome: WriteOutcome, reason: &str) {
        trace((outcome, id, reason));
        let record = &mut self.records[id];
        record.outcome = outcome;
        let is_stored = record.place.is_some();
        ensure!(
            outcome != WriteOutcome::Refused || !is_stored,
            "record {id} is stored, but refused: {reason}"
        );
    }

    pub(crate) fn is_stored(&self, id: usize) -> bool {
        self.records[id].place.is_some()
    }

    pub(crate) fn is_acknowledged(&self, id: usize) -> bool {
        self.records[id].outcome == WriteOutcome::Acknowledged
    }

    fn place(&mut self, id: usize, shard: ShardId, offset: Offset, time: Option<UnixMillis>) {
        let record = &mut self.records[id];
        ensure!(record.outcome != WriteOutcome::Refused, "record {id} was refused, but is stored");
        let first = *record.place.get_or_insert((shard, offset));
        let is_repeated = first.0 != shard && self.may_repeat.as_ref().is_some_and(|it| it());
        ensure!(
            first == (shard, offset) || is_repeated,
            "record {id} is at {first:?} and at {:?}",
            (shard, offset)
        );
        if let Some(time) = time.filter(|_| !is_repeated) {
            let first = *record.second.get_or_insert(time.as_seconds());
            ensure!(
                first == time.as_seconds(),
                "record {id} arrived at {first} s and at {time} ms"
            );
            ensure!(
                time.since(run::true_time()) < seconds(61),
                "record {id} arrived in the future"
            );
        }
        let history = self.shard(shard);
        let first = *history.records.entry(offset).or_insert(id);
        ensure!(first == id, "offset {offset} of {shard} has the records {first} and {id}");
        ensure!(
            history.closed_end.is_none_or(|end| offset < end),
            "record {id} follows the close of {shard}"
        );
    }

    /// The offset up to which some client knows the records of a shard.
    pub(crate) fn known_end(&mut self, shard: ShardId) -> Offset {
        self.shard(shard).records.last_key_value().map_or(Offset(0), |(last, _)| last.advance(1))
    }

    /// Checks the end that a shard has reported, when `known_end` was known before the request.
    pub(crate) fn check_end(shard: ShardId, end: Offset, known_end: Offset) {
        ensure!(known_end <= end, "{shard} reports the end {end}, but had reached {known_end}");
    }

    /// Allows a forced recovery to close the shard at `end`, and nowhere else.
    pub(crate) fn lose_from(&mut self, shard: ShardId, end: Offset) {
        let history = self.shard(shard);
        history.records.retain(|offset, _| *offset < end);
        (history.closed_end, history.lost_from) = (Some(end), Some(end));
    }

    pub(crate) fn close(&mut self, shard: ShardId, end: Offset) {
        History::check_end(shard, end, self.known_end(shard));
        let first = *self.shard(shard).closed_end.get_or_insert(end);
        ensure!(first == end, "{shard} was closed at {first} and at {end}");
    }

    /// The second in which a record arrived, if a client knows it.
    pub(crate) fn second_at(&mut self, shard: ShardId, offset: Offset) -> Option<u64> {
        let id = *self.shard(shard).records.get(&offset)?;
        self.records[id].second
    }

    /// Checks that `found` is the first record from this second on.
    pub(crate) fn check_search(&mut self, shard: ShardId, second: u64, found: Offset) {
        let before = found.0.checked_sub(1).and_then(|it| self.second_at(shard, Offset(it)));
        let is_late =
            before.is_some_and(|it| second <= it && self.expired_before.as_seconds() <= it);
        let is_early = self.second_at(shard, found).is_some_and(|it| it < second);
        ensure!(
            !is_early && (!is_late || self.may_expire),
            "{shard} finds second {second} at {found}"
        );
    }

    /// Checks the reply to a read at `from`, and returns the offset after it.
    pub(crate) fn read(
        &mut self,
        shard: ShardId,
        from: Offset,
        known_end: Offset,
        reply: &ReadReply,
    ) -> Offset {
        let mut next = reply.from();
        let last_skipped = self.second_at(shard, Offset(next.0.saturating_sub(1)));
        let has_expired = last_skipped.is_some_and(|it| it < self.expired_before.as_seconds());
        ensure!(
            next == from || self.may_expire || has_expired,
            "a read of {shard} skips from {from} to {next}"
        );
        for (record, time) in reply.records() {
            let id =
                record.data.first_chunk().map_or(usize::MAX, |id| u64::from_le_bytes(*id) as usize);
            let is_intact =
                self.records.get(id).is_some_and(|it| record.data == data_of(id, it.bytes));
            assert!(is_intact, "offset {} of {shard} has data that nobody wrote", record.offset);
            ensure!(
                record.offset == next,
                "a read of {shard} has {} instead of {next}",
                record.offset
            );
            let may_be_plain = self.encrypted_from.is_none_or(|first| id < first);
            ensure!(record.is_encrypted || may_be_plain, "record {id} is not encrypted");
            self.place(id, shard, record.offset, Some(time));
            next = next.advance(1);
        }
        if next == from {
            let lost_from = self.shard(shard).lost_from;
            History::check_end(shard, from, lost_from.map_or(known_end, |end| end.min(known_end)));
        }
        if reply.progress.machine.closed_at().is_some() {
            self.close(shard, reply.progress.commit_end);
        }
        next
    }

    /// Returns the name and the value of a new checkpoint. Most names are used once, so that a lost value stays lost.
    pub(crate) fn begin_checkpoint(&mut self, consumer: &str) -> (String, Offset) {
        let value = self.checkpoints.len();
        let outcome = WriteOutcome::Unknown;
        self.checkpoints.push(WrittenCheckpoint { outcome, acknowledged_at: usize::MAX });
        (format!("{consumer}/{}", value % 32), Offset(value as u64))
    }

    pub(crate) fn end_checkpoint(
        &mut self,
        shard: ShardId,
        name: String,
        value: Offset,
        outcome: WriteOutcome,
    ) {
        trace(("checkpoint", shard.0, value.0, outcome));
        let (value, begun) = (value.0 as usize, self.checkpoints.len());
        self.checkpoints[value].outcome = outcome;
        if outcome == WriteOutcome::Acknowledged {
            self.checkpoints[value].acknowledged_at = begun;
            let latest = self.shard(shard).checkpoints.entry(name).or_default();
            *latest = value.max(*latest);
        }
    }

    /// The names of the acknowledged checkpoints, each with its latest value.
    pub(crate) fn checkpoints(&mut self, shard: ShardId) -> Vec<(String, usize)> {
        self.shard(shard).checkpoints.clone().into_iter().collect()
    }

    /// Checks the value of a checkpoint, when the value `known` had been acknowledged before the request.
    pub(crate) fn check_checkpoint(&self, name: &str, found: Option<Offset>, known: usize) {
        let written = found.and_then(|found| self.checkpoints.get(found.0 as usize));
        let is_current = written
            .is_some_and(|it| it.outcome != WriteOutcome::Refused && known < it.acknowledged_at);
        ensure!(is_current, "checkpoint {name} is {found:?}, but {known} was acknowledged");
    }

    /// Records that a lease was granted to a request of this time.
    pub(crate) fn grant(&mut self, shard: ShardId, holder: u64, requested: Instant) {
        let (leases, now) = (&mut self.shard(shard).leases, Instant::now());
        leases.insert(holder, requested + LEASE);
        leases.retain(|_, until| now < *until);
        ensure!(leases.len() <= 1, "two processes hold the lease of {shard}");
    }

    pub(crate) fn release(&mut self, shard: ShardId, holder: u64) {
        self.shard(shard).leases.remove(&holder);
    }
}

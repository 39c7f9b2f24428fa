//! One round of the group commit: admits the messages, merges them into entries, commits the entries and
//! replies.

use std::collections::{BTreeSet, VecDeque};
use std::mem;

use encryption::Sealer;
use model::{Offset, UnixMillis};
use planted::{Bug, is_planted};
use shard_log::{
    AppendedEntry, Entry, EntryKind, EntryReceipts, FoundReceipts, LogId, Payload, RecordBuffer,
    Writer,
};
use storage::Storage;
use tokio::sync::oneshot;
use tokio::time::Instant;
use wire::Deduplication;

use super::Actor;
use crate::commit::{TERM, commit};
use crate::error::{AppendError, Unavailable};
use crate::handle::{Appended, Committed, Write};
use crate::leases::{Claim, Lease};
use crate::machine::{Command, SOURCE_LEASE, StateMachine};
use crate::reads::seal_context;

/// Appends are merged into one entry up to this size. Larger entries would not increase the throughput of the
/// disk, but they would slow down readers that need only one record.
const ENTRY_BYTES_TARGET: usize = 1 << 20;
/// The maximum payload of a round. It bounds the time until the first append of the round is acknowledged.
const ROUND_BYTES_MAX: usize = 4 << 20;

type AppendReply = oneshot::Sender<Result<Appended, AppendError>>;
type CommandReply = oneshot::Sender<Result<Committed, AppendError>>;
pub(super) type ClaimReply = oneshot::Sender<Result<Claim, AppendError>>;

/// An entry to be committed, with the callers that wait for it.
pub(super) enum PendingEntry {
    /// `replies` has the number of records of each append.
    Records {
        buffers: Vec<RecordBuffer>,
        replies: Vec<(u32, AppendReply)>,
        receipts: EntryReceipts,
        record_count: u32,
        bytes: usize,
    },
    Command {
        command: Command,
        reply: CommandReply,
    },
    /// A change of a lease's holder in a replicated shard, with the answer to the claim that caused it.
    Claim {
        command: Command,
        claim: Claim,
        reply: ClaimReply,
    },
}

impl<S: Storage> Actor<S> {
    /// Commits the appends and commands at the front of the queue together.
    pub(super) async fn round(&mut self, queue: &mut VecDeque<Write>) {
        let entries = self.admit(queue);
        self.commit_round(entries).await;
    }

    /// Returns true if all entries are committed.
    pub(super) async fn commit_round(&mut self, mut entries: Vec<PendingEntry>) -> bool {
        if entries.is_empty() {
            return true;
        }
        self.notice_snapshot().await;
        let started = Instant::now();
        let Some(log) = self.writer.as_ref().map(Writer::log_id) else {
            entries.into_iter().for_each(|entry| entry.fail(Unavailable::Stopped.into()));
            return false;
        };
        let encoded = self.encode(&mut entries, log);
        let writer = self.writer.as_mut().expect("just seen");
        let mut committed = Vec::with_capacity(entries.len());
        let result = commit(writer, encoded, &mut committed).await;
        self.state.disk_reserve.report_write();
        if !committed.is_empty() {
            self.disk_full = None;
        }
        let refused = self.check_result(result).err();
        let mut entries = entries.into_iter();
        let done: Vec<_> = entries.by_ref().take(committed.len()).zip(committed).collect();
        if !done.is_empty() {
            self.acknowledge(done, started);
        }
        let Some(refused) = refused else { return true };
        let error = match refused {
            // The entries may be on disk, and stay there if the process ends before the log is reopened.
            failed @ Unavailable::Failed(_) => AppendError::Unknown(failed.to_string().into()),
            refused => AppendError::Unavailable(refused),
        };
        entries.for_each(|entry| entry.fail(error.clone()));
        false
    }

    pub(super) fn encode(&mut self, entries: &mut [PendingEntry], log: LogId) -> Vec<Entry> {
        let mut sealer = self.sealer.as_mut().ok().and_then(Option::as_mut);
        let now = self.state.clock.now();
        entries.iter_mut().map(|entry| entry.encode(sealer.as_deref_mut(), log, now)).collect()
    }

    /// Refuses the writes that cannot be committed now, and merges the others into entries in the order of the
    /// queue.
    pub(super) fn admit(&mut self, queue: &mut VecDeque<Write>) -> Vec<PendingEntry> {
        let unavailable = self.unavailable();
        let now = self.state.clock.now();
        let (mut entries, mut keys) = (Vec::new(), BTreeSet::new());
        let mut bytes = 0;
        while bytes < ROUND_BYTES_MAX {
            let write = queue.pop_front_if(|write| match write {
                // The log has the receipts of this round only in the next one.
                Write::Append { deduplication: Some(it), .. } => {
                    !keys_of(it).any(|key| keys.contains(&key))
                }
                write => matches!(write, Write::Append { .. } | Write::Command { .. }),
            });
            match write {
                Some(Write::Append { records, deduplication, reply }) => {
                    match self.admit_append(
                        &records,
                        deduplication.as_ref(),
                        unavailable.as_ref(),
                        now,
                    ) {
                        Err(error) => drop(reply.send(Err(error))),
                        Ok(()) => {
                            let deduplication = deduplication.unwrap_or_default();
                            keys.extend(keys_of(&deduplication));
                            bytes += records.payload().len();
                            merge(&mut entries, records, &deduplication, reply);
                        }
                    }
                }
                Some(Write::Command { command, lease, reply }) => {
                    let admitted = match &unavailable {
                        Some(unavailable) => Err(AppendError::Unavailable(unavailable.clone())),
                        None => self.admit_command(&command, lease.as_ref()),
                    };
                    match admitted {
                        Err(error) => drop(reply.send(Err(error))),
                        Ok(()) => {
                            entries.push(PendingEntry::Command { command, reply });
                            // Later messages must be checked against the state after this command.
                            break;
                        }
                    }
                }
                _ => break,
            }
        }
        entries
    }

    fn admit_append(
        &self,
        records: &RecordBuffer,
        deduplication: Option<&Deduplication>,
        unavailable: Option<&Unavailable>,
        now: UnixMillis,
    ) -> Result<(), AppendError> {
        if let Some(why) = unavailable.filter(|why| **why != Unavailable::DiskFull) {
            return Err(why.clone().into());
        }
        if let Some(deduplication) = deduplication {
            self.check_receipts(deduplication, now)?;
        }
        if self.machine.closed_at().is_some() && !is_planted(Bug::AppendAfterClose) {
            Err(AppendError::Closed)
        } else if records.record_count() == 0 {
            match deduplication.is_some_and(|it| it.may_be_open) {
                true => Err(AppendError::Duplicate(Vec::new())),
                // The caller knows that the shard is closed, so this replica is behind.
                false => Err(Unavailable::NotLeader.into()),
            }
        } else if self.configured.is_superseded {
            Err(AppendError::Closed)
        } else if unavailable.is_some() || self.lacks_space.is_some() {
            Err(Unavailable::DiskFull.into())
        } else if let Err(number) = self.sealer {
            Err(AppendError::NoKey(number))
        } else {
            self.throttle(records, now)
        }
    }

    /// All entries of the log are committed between two rounds, so its receipts are true.
    fn check_receipts(&self, wanted: &Deduplication, now: UnixMillis) -> Result<(), AppendError> {
        let reader = self.state.reader.borrow();
        let reader = reader.as_ref().ok_or(Unavailable::NotLeader)?;
        let mut is_forgotten = false;
        if let Some(part) = &wanted.part {
            let FoundReceipts { receipts, complete_from } = reader.receipts(part, now);
            if !receipts.is_empty() {
                let counts = receipts.iter().map(|it| it.positions.overlap(&part.positions));
                self.state.metrics.duplicate_records.inc_by(counts.map(u64::from).sum());
                return Err(AppendError::Duplicate(receipts));
            }
            is_forgotten = wanted.since.is_some_and(|since| since < complete_from);
        }
        let marks = reader.high_water_marks(&wanted.numbers);
        if !marks.is_empty() {
            return Err(AppendError::Replayed(marks));
        }
        match is_forgotten && !is_planted(Bug::ResendPastWindow) {
            true => Err(AppendError::ReceiptsForgotten(reader.durable_end())),
            false => Ok(()),
        }
    }

    fn admit_command(&self, command: &Command, lease: Option<&Lease>) -> Result<(), AppendError> {
        let (name, fits) = match command {
            Command::Checkpoint { consumer, .. } => (&**consumer, self.machine.admits(consumer)),
            Command::SourcePosition(position) => {
                if let Some(pod) =
                    self.state.tier.pod_older_than(wire::SOURCE_POSITION_VERSION, &self.machine)
                {
                    let why = format!("pod {pod} runs a version without mirrors");
                    return Err(Unavailable::Failed(why.into()).into());
                }
                (SOURCE_LEASE, self.machine.admits_source_position(position))
            }
            // The consumer is active, and would store the checkpoint again.
            Command::Forget { consumer } if self.leases.is_taken(consumer, Instant::now()) => {
                return Err(AppendError::NotHeld);
            }
            // The retention may have been raised, or the clock corrected, since the uploader decided.
            Command::Manifest(tier::Change::Expire { last_ms, .. })
                if self.state.horizon() <= UnixMillis(*last_ms) =>
            {
                return Err(AppendError::NotHeld);
            }
            _ => return Ok(()),
        };
        if !lease.is_some_and(|lease| lease.covers(name) && self.leases.is_last_holder(lease)) {
            return Err(AppendError::NotHeld);
        }
        fits.then_some(()).ok_or(AppendError::TooManyConsumers)
    }

    fn throttle(&self, records: &RecordBuffer, now: UnixMillis) -> Result<(), AppendError> {
        let (bytes, count) = (records.payload().len() as u64, u64::from(records.record_count()));
        let admitted = self.state.throttle.borrow_mut().write(bytes, count, now);
        admitted.map_err(AppendError::Throttled)
    }

    /// Applies committed entries to the state machine, publishes the progress and replies.
    fn acknowledge(&mut self, proposed: Vec<(PendingEntry, AppendedEntry)>, started: Instant) {
        self.last_append = Instant::now();
        self.count(&proposed, started);
        for (entry, appended) in &proposed {
            let Some(writer) = &mut self.writer else { break };
            match entry {
                PendingEntry::Records { .. } => writer.confirm_image(appended.index),
                PendingEntry::Command { command, .. } | PendingEntry::Claim { command, .. } => {
                    if matches!(command, Command::Manifest(_)) {
                        self.next_trim = Instant::now();
                    }
                    self.machine.apply(command.clone());
                    writer.set_image(appended.index, self.machine.image());
                }
            }
        }
        self.publish(self.disk_full.as_ref().map(|_| Unavailable::DiskFull));
        for (entry, appended) in proposed {
            entry.succeed(&appended, &self.machine);
        }
    }

    pub(super) fn count(&self, proposed: &[(PendingEntry, AppendedEntry)], started: Instant) {
        let metrics = &self.state.metrics;
        let bytes: usize = proposed.iter().map(|(entry, _)| entry.bytes()).sum();
        let records: u64 =
            proposed.iter().map(|(_, at)| at.offsets.end.0 - at.offsets.start.0).sum();
        metrics.commits.inc();
        metrics.committed_records.inc_by(records);
        metrics.committed_bytes.inc_by(bytes as u64);
        metrics.commit_bytes.observe(bytes as f64);
        metrics.commit_seconds.observe(started.elapsed().as_secs_f64());
        self.count_written(bytes);
    }
}

impl PendingEntry {
    fn bytes(&self) -> usize {
        match self {
            PendingEntry::Records { bytes, .. } => *bytes,
            PendingEntry::Command { .. } | PendingEntry::Claim { .. } => 0,
        }
    }

    /// Encodes a command, or moves the records into an entry of the log.
    fn encode(&mut self, sealer: Option<&mut Sealer>, log: LogId, timestamp: UnixMillis) -> Entry {
        // No majority has checked the clock of a founder. The log uses the time of the previous entry instead.
        let timestamp = match self {
            PendingEntry::Command {
                command: Command::Members(_) | Command::Settings(_), ..
            } => UnixMillis(0),
            _ => timestamp,
        };
        let (kind, payload) = match self {
            PendingEntry::Records { buffers, receipts, .. } => {
                encode_records(mem::take(buffers), receipts.as_bytes(), sealer, log)
            }
            PendingEntry::Command { command, .. } | PendingEntry::Claim { command, .. } => {
                (EntryKind::Command, Payload::concat(&[&command.encode()]))
            }
        };
        Entry { kind, term: TERM, timestamp, payload }
    }

    pub(super) fn without_reply(command: Command) -> PendingEntry {
        PendingEntry::Command { command, reply: oneshot::channel().0 }
    }

    /// Replies that the entry is committed. `machine` includes it.
    pub(super) fn succeed(self, appended: &AppendedEntry, machine: &StateMachine) {
        match self {
            PendingEntry::Records { replies, .. } => {
                let mut first = appended.offsets.start;
                for (record_count, reply) in replies {
                    let _ = reply.send(Ok(Appended { first, timestamp: appended.timestamp }));
                    first = first.advance(u64::from(record_count));
                }
            }
            PendingEntry::Command { reply, .. } => {
                let end: Offset = appended.offsets.start;
                let _ = reply.send(Ok(Committed { end, machine: machine.clone() }));
            }
            PendingEntry::Claim { claim, reply, .. } => drop(reply.send(Ok(claim))),
        }
    }

    pub(super) fn fail(self, error: AppendError) {
        match self {
            PendingEntry::Records { replies, .. } => {
                for (_, reply) in replies {
                    let _ = reply.send(Err(error.clone()));
                }
            }
            PendingEntry::Command { reply, .. } => drop(reply.send(Err(error))),
            PendingEntry::Claim { reply, .. } => drop(reply.send(Err(error))),
        }
    }
}

/// The key of the request and the ids of the producers, which are all hashes.
fn keys_of(Deduplication { part, numbers, .. }: &Deduplication) -> impl Iterator<Item = u128> {
    let producers = numbers.iter().map(|it| u128::from_le_bytes(it.first.producer.0));
    part.iter().map(|it| it.key.0).chain(producers)
}

/// Joins records and their receipts to one payload, and encrypts the records if there is a sealer.
fn encode_records(
    mut buffers: Vec<RecordBuffer>,
    receipts: &[u8],
    sealer: Option<&mut Sealer>,
    log: LogId,
) -> (EntryKind, Payload) {
    let count = buffers.iter().map(RecordBuffer::record_count).sum();
    let parts: Vec<&[u8]> = buffers.iter().map(RecordBuffer::payload).collect();
    match sealer {
        Some(sealer) => {
            let sealed = sealer.seal(&seal_context(log, count), &parts);
            (EntryKind::SealedRecords(count), Payload::with_receipts(&[&sealed], receipts))
        }
        None if buffers.len() == 1 => {
            (EntryKind::Records(count), buffers.remove(0).into_payload(receipts))
        }
        None => (EntryKind::Records(count), Payload::with_receipts(&parts, receipts)),
    }
}

/// Adds an append to the last entry if this entry contains records and has room. Otherwise creates a new entry. Aligned
/// records stay alone, because they are written without a copy.
fn merge(
    entries: &mut Vec<PendingEntry>,
    records: RecordBuffer,
    Deduplication { part, numbers, .. }: &Deduplication,
    reply: AppendReply,
) {
    let added = records.payload().len();
    let has_room = matches!(
        entries.last(),
        Some(PendingEntry::Records { buffers, receipts, bytes, .. })
            if bytes + added <= ENTRY_BYTES_TARGET && receipts.has_room(numbers.len()) && !buffers[0].is_aligned()
    );
    if !has_room || records.is_aligned() {
        let (buffers, replies, receipts) = Default::default();
        entries.push(PendingEntry::Records {
            buffers,
            replies,
            receipts,
            record_count: 0,
            bytes: 0,
        });
    }
    let Some(PendingEntry::Records { buffers, replies, receipts, record_count, bytes }) =
        entries.last_mut()
    else {
        unreachable!("the last entry has records")
    };
    if let Some(part) = part {
        receipts.push(part, *record_count);
    }
    numbers.iter().for_each(|range| receipts.push_mark(range));
    (*record_count, *bytes) = (*record_count + records.record_count(), *bytes + added);
    replies.push((records.record_count(), reply));
    buffers.push(records);
}

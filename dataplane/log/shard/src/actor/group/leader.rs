//! Answers the requests to a replicated shard.
//!
//! One round is proposed at a time, and a change of the state ends its round. So each write is admitted against the state that it
//! will be applied to. Answers that change nothing wait until a majority has confirmed the leader.
//!
//! | a write | its caller learns |
//! |---|---|
//! | was not proposed | `NotLeader`: it can be sent to the leader |
//! | is committed, under whichever leader | its position |
//! | can never commit, because an entry of a later term is committed in its place or before it | `NotLeader` |
//! | is in any other state for too long, also if this replica has truncated it | `Unknown` |

use std::collections::VecDeque;
use std::mem;
use std::time::Duration;

use model::{Offset, UnixMillis};
use planted::{Bug, is_planted};
use shard_log::AppendedEntry;
use storage::Storage;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::{Exit, Group};
use crate::actor::round::{ClaimReply, PendingEntry};
use crate::actor::{Actor, MESSAGES_MAX};
use crate::error::{AppendError, Unavailable};
use crate::handle::{TimeReply, Write};
use crate::leases::{Claim, Lease, Leases};
use crate::machine::{CONSUMER_NAME_BYTES_MAX, Command, HOLDERS_MAX};

/// The time for which a former leader waits for the outcome of its last round.
const OUTCOME_WAIT_MAX: Duration = Duration::from_secs(5);

/// The requests that have been taken from the queue, and not answered yet.
#[derive(Default)]
pub(super) struct OpenRequests {
    /// The term in which this replica leads.
    term: Option<u64>,
    round: Option<Round>,
    /// The answers that the running confirmation releases.
    confirming: Vec<Unconfirmed>,
    /// The answers that need a confirmation that begins later.
    unconfirmed: Vec<Unconfirmed>,
    has_applied: bool,
}

struct Round {
    term: u64,
    /// The index of the first of `pending`.
    index: u64,
    pending: VecDeque<PendingEntry>,
    committed: Vec<(PendingEntry, AppendedEntry)>,
    started: Instant,
    /// The time at which this replica stopped leading.
    deposed: Option<Instant>,
}

enum Unconfirmed {
    Read(oneshot::Sender<()>),
    Checkpoint { name: String, reply: oneshot::Sender<Result<Option<Offset>, AppendError>> },
    SourcePosition(oneshot::Sender<Result<String, AppendError>>),
    Time(UnixMillis, TimeReply),
    Claim { claim: Claim, reply: ClaimReply },
}

impl OpenRequests {
    pub(super) fn on_committed(&mut self, entry: AppendedEntry, term: u64) {
        self.has_applied = true;
        let Some(round) = &mut self.round else { return };
        if round.term < term {
            round.fail(&Unavailable::NotLeader.into());
        } else if round.index == entry.index
            && let Some(pending) = round.pending.pop_front()
        {
            round.index += 1;
            round.committed.push((pending, entry));
        }
    }

    /// Returns true if entries have been applied since the last call.
    pub(super) fn take_has_applied(&mut self) -> bool {
        mem::take(&mut self.has_applied)
    }

    /// Reports the entries that are not committed yet as possibly stored.
    pub(super) fn fail_round(&mut self, reason: &str) {
        if let Some(round) = &mut self.round {
            round.fail(&AppendError::Unknown(reason.into()));
        }
    }

    fn refuse_unconfirmed(&mut self) {
        for answer in self.confirming.drain(..).chain(self.unconfirmed.drain(..)) {
            match answer {
                Unconfirmed::Read(reply) => drop(reply),
                Unconfirmed::Checkpoint { reply, .. } => refuse(reply, Unavailable::NotLeader),
                Unconfirmed::SourcePosition(reply) => refuse(reply, Unavailable::NotLeader),
                Unconfirmed::Time(_, reply) => refuse(reply, Unavailable::NotLeader),
                Unconfirmed::Claim { reply, .. } => refuse(reply, Unavailable::NotLeader),
            }
        }
    }
}

impl Round {
    fn fail(&mut self, error: &AppendError) {
        self.pending.drain(..).for_each(|entry| entry.fail(error.clone()));
    }
}

impl<S: Storage> Actor<S> {
    /// Sends the answers that have become certain.
    pub(super) fn answer_requests(&mut self, group: &mut Group<S>) {
        let requests = &mut group.requests;
        let reads = self.state.confirmations.waiting.take();
        requests.unconfirmed.extend(reads.into_iter().map(Unconfirmed::Read));
        let term = group.replica.serving_term();
        if term.is_none() || requests.term != term {
            requests.refuse_unconfirmed();
        }
        if mem::replace(&mut requests.term, term) != term {
            self.state.reader.replace(term.map(|_| group.reader.clone()));
            self.restore_leases();
        }
        self.answer_round(requests);
        if group.replica.is_confirmed() {
            requests.confirming.drain(..).for_each(|answer| self.send_confirmed(answer));
        }
    }

    pub(super) fn abandon_requests(&self, requests: &mut OpenRequests) {
        self.state.confirmations.waiting.take();
        requests.refuse_unconfirmed();
        requests.fail_round("the shard's leader stopped during the write");
        self.answer_round(requests);
    }

    /// Renewals are not committed, so a new leader counts all leases as just renewed.
    fn restore_leases(&mut self) {
        let now = Instant::now();
        self.leases = Leases::new(now);
        for (consumer, holder) in self.machine.holders().filter(|_| !is_planted(Bug::ForgetLeases))
        {
            self.leases.grant(&Lease { consumer: consumer.clone(), holder: *holder }, now);
        }
    }

    fn answer_round(&self, requests: &mut OpenRequests) {
        let Some(round) = &mut requests.round else { return };
        if !round.committed.is_empty() {
            self.count(&round.committed, round.started);
            let seconds = round.started.elapsed().as_secs_f64();
            self.state.metrics.replicas.commit_seconds.observe(seconds);
        }
        for (entry, appended) in round.committed.drain(..) {
            entry.succeed(&appended, &self.machine);
        }
        if requests.term != Some(round.term) {
            if is_planted(Bug::RefuseWhenDeposed) {
                round.fail(&Unavailable::NotLeader.into());
            }
            if OUTCOME_WAIT_MAX < round.deposed.get_or_insert_with(Instant::now).elapsed() {
                requests.fail_round("the shard's leader changed during the write");
            }
        }
        requests.round.take_if(|round| round.pending.is_empty());
    }

    fn send_confirmed(&self, answer: Unconfirmed) {
        match answer {
            Unconfirmed::Read(reply) => drop(reply.send(())),
            Unconfirmed::Time(time, reply) => drop(reply.send(Ok(Some(time)))),
            Unconfirmed::Checkpoint { name, reply } => {
                let _ = reply.send(Ok(self.machine.checkpoint(&name)));
            }
            Unconfirmed::SourcePosition(reply) => {
                let _ = reply.send(Ok(self.machine.source_position().to_owned()));
            }
            Unconfirmed::Claim { claim, reply } => drop(reply.send(Ok(claim))),
        }
    }

    /// Takes requests from the queue until a round is in progress. Returns true if the replica has new work.
    pub(super) fn serve_queue(
        &mut self,
        group: &mut Group<S>,
        queue: &mut VecDeque<Write>,
    ) -> Result<bool, Exit> {
        let mut has_work = false;
        loop {
            let OpenRequests { term, round, unconfirmed, .. } = &group.requests;
            if term.is_some() && (round.is_some() || MESSAGES_MAX <= unconfirmed.len()) {
                break;
            }
            let is_write =
                matches!(queue.front(), Some(Write::Append { .. } | Write::Command { .. }));
            let mut entries = match term {
                Some(_) if let Some(command) = self.own_command(group) => {
                    vec![PendingEntry::without_reply(command)]
                }
                Some(_) if is_write => {
                    // New records need the version, because another pod's catalog may have different settings from in between.
                    let version = self.newer_settings().map(PendingEntry::without_reply);
                    version.into_iter().chain(self.admit(queue)).collect()
                }
                _ => match queue.pop_front() {
                    Some(write) => self.serve_request(group, write)?.into_iter().collect(),
                    None => break,
                },
            };
            if let Some(term) = group.requests.term.filter(|_| !entries.is_empty()) {
                let index = group.replica.propose(self.encode(&mut entries, group.log));
                group.requests.round = Some(Round {
                    term,
                    index,
                    pending: entries.into(),
                    committed: Vec::new(),
                    started: Instant::now(),
                    deposed: None,
                });
                has_work = true;
            }
        }
        let OpenRequests { confirming, unconfirmed, .. } = &mut group.requests;
        if confirming.is_empty() && !unconfirmed.is_empty() {
            mem::swap(confirming, unconfirmed);
            group.replica.confirm_leadership();
            has_work = true;
        }
        Ok(has_work)
    }

    /// Returns a command that no caller has asked for: changed settings, or the next change of the members.
    fn own_command(&self, group: &Group<S>) -> Option<Command> {
        // Each write to the resource raises the version, and must not wake idle shards.
        let are_same = self.machine.settings().is_some_and(|it| self.configured.has_settings(it));
        let settings =
            self.newer_settings().filter(|_| !are_same || is_planted(Bug::CommitEachVersion));
        settings.or_else(|| group.replica.next_members().map(Command::Members))
    }

    /// The catalog's settings, if their version is newer than the log's.
    fn newer_settings(&self) -> Option<Command> {
        let is_newer =
            self.machine.settings().is_none_or(|it| it.version < self.configured.version);
        is_newer.then(|| Command::Settings(self.configured.settings()))
    }

    /// Handles a request that is not admitted to a round. Returns an entry if the leader has to commit one for it.
    fn serve_request(
        &mut self,
        group: &mut Group<S>,
        write: Write,
    ) -> Result<Option<PendingEntry>, Exit> {
        match (write, group.refusal()) {
            (Write::Stop { reply }, _) => return Err(Exit::Stop(Some(reply))),
            (Write::Configure(options), _) => self.configure(options),
            (Write::TailBytesMax(bytes_max), _) => {
                self.location.log_options.tail_bytes_max = bytes_max;
                group.replica.set_tail_bytes_max(bytes_max);
            }
            (Write::Snapshot(_), _) => {}
            (Write::Release { lease }, _) => self.leases.release(&lease, Instant::now()),
            (Write::Append { reply, .. }, Some(refusal)) => refuse(reply, refusal),
            (Write::Command { reply, .. }, Some(refusal)) => refuse(reply, refusal),
            (Write::Claim { reply, .. }, Some(refusal)) => refuse(reply, refusal),
            (Write::Checkpoint { reply, .. }, Some(refusal)) => refuse(reply, refusal),
            (Write::Checkpoint { name, reply }, None) => {
                group.requests.unconfirmed.push(Unconfirmed::Checkpoint { name, reply });
            }
            (Write::Time(reply), Some(refusal)) => refuse(reply, refusal),
            (Write::Time(reply), None) => {
                group.requests.unconfirmed.push(Unconfirmed::Time(self.state.clock.now(), reply));
            }
            (Write::SourcePosition(reply), Some(refusal)) => refuse(reply, refusal),
            (Write::SourcePosition(reply), None) => {
                group.requests.unconfirmed.push(Unconfirmed::SourcePosition(reply));
            }
            (Write::Claim { lease, vacant_for, reply }, None) => {
                let (claim, command) = self.decide_claim(lease, vacant_for);
                match command {
                    Some(command) => {
                        return Ok(Some(PendingEntry::Claim { command, claim, reply }));
                    }
                    None => group.requests.unconfirmed.push(Unconfirmed::Claim { claim, reply }),
                }
            }
            (Write::Append { .. } | Write::Command { .. }, None) => {
                unreachable!("they are admitted")
            }
        }
        Ok(None)
    }

    /// Returns the answer to a claim, and the command that has to be committed before it is sent.
    fn decide_claim(&mut self, lease: Lease, vacant_for: Duration) -> (Claim, Option<Command>) {
        let now = Instant::now();
        let holder = self.machine.holder(&lease.consumer);
        if CONSUMER_NAME_BYTES_MAX < lease.consumer.len()
            || !self.leases.request(&lease, vacant_for, now)
        {
            return (Claim::Held, None);
        }
        if holder == Some(lease.holder) {
            return (self.leases.grant(&lease, now), None);
        }
        if holder.is_none() && HOLDERS_MAX <= self.machine.holders().count() {
            // This makes room for the caller's next attempt.
            let expired = self.leases.expired(now).cloned();
            return (
                Claim::Held,
                expired.map(|consumer| Command::Lease { consumer, holder: None }),
            );
        }
        let command = Command::Lease { consumer: lease.consumer, holder: Some(lease.holder) };
        (Claim::Granted { is_wanted: false }, Some(command))
    }
}

fn refuse<T>(reply: oneshot::Sender<Result<T, AppendError>>, reason: Unavailable) {
    let _ = reply.send(Err(reason.into()));
}

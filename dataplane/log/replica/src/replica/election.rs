//! Decides when a replica begins an election, and when a leader steps down.

use std::time::Duration;

use membership::MemberId;
use raft::INVALID_ID;
use raft::eraftpb::{Message, MessageType};
use storage::Storage;
use tokio::time::Instant;

use super::{ELECTION_TICKS, Replica};
use crate::message;

/// The interval of [`MessageKind::Clock`](crate::MessageKind::Clock).
const CLOCK_TICKS: u64 = 10;
/// For this time after a failed read, a replica lets others be elected first.
const DAMAGE_MEMORY: Duration = Duration::from_secs(600);

/// The order of the fields is that of their importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Successor {
    is_active: bool,
    last_index: u64,
    member: MemberId,
}

impl<S: Storage> Replica<S> {
    /// Passes the leadership on after a failed read, if another replica can take it.
    pub fn report_damage(&mut self, reason: &str) {
        if !self.is_damaged() {
            tracing::error!(
                log = self.log.0,
                reason,
                "cannot read the log of a replica, which leads only if no other can"
            );
        }
        self.damage_seen = Some(Instant::now());
        if self.is_leader() && self.successor().is_some_and(|successor| successor.is_active) {
            self.step_down("its log cannot be read");
        }
    }

    /// Passes the leadership on, if this replica has it, so that the group need not wait for an election timeout.
    pub fn hand_over(&mut self) {
        if self.is_leader() && self.successor().is_some() {
            self.resign();
        }
    }

    pub(super) fn tick(&mut self) {
        self.tick_count += 1;
        let is_suspended = self.is_suspended();
        if (is_suspended || self.leader().is_none()) && self.tick_count.is_multiple_of(CLOCK_TICKS)
        {
            let others = self.members().list().iter().filter(|it| it.id != self.member());
            for to in others.map(|member| member.id).collect::<Vec<_>>() {
                self.send(self.message(message::CLOCK, to));
            }
        }
        if is_suspended {
            return;
        }
        self.tick_changes();
        if !self.is_leader() && !self.may_campaign() {
            // The time counts nevertheless: a follower refuses to vote while it has recently heard from a leader.
            self.node.raft.election_elapsed += 1;
            return;
        }
        if self.node.raft.election_elapsed == 0 {
            let least = if self.is_damaged() { 3 * ELECTION_TICKS } else { ELECTION_TICKS };
            self.election_ticks = least + ((self.random)() % ELECTION_TICKS as u64) as usize;
        }
        // The library's own choice does not depend on the simulator's seed.
        self.node.raft.set_randomized_election_timeout(self.election_ticks);
        self.node.tick();
    }

    pub(super) fn may_campaign(&self) -> bool {
        let log = &self.node.raft.raft_log;
        // The library expects a new leader's entries to be durable, and the only voter wins without waiting for them.
        let is_writing =
            self.members().is_only_voter(self.member()) && log.persisted < log.last_index();
        self.applied().is_some() && !is_writing
    }

    /// Elects a replica without a timeout if no other is wanted. Returns true if it has become the leader.
    pub(super) fn campaign_alone(&mut self) -> bool {
        // If others are wanted, this may be an old volume, and they may have a leader.
        let is_due = !self.is_leader()
            && self.members().is_complete()
            && self.members().is_only_voter(self.member());
        is_due
            && !self.is_suspended()
            && self.may_campaign()
            && self.node.campaign().is_ok()
            && self.is_leader()
    }

    pub(super) fn check_leadership(&mut self) {
        if !self.is_leader() {
            return;
        }
        if self.disk.is_stalled() {
            self.step_down("its disk is full or slow");
        } else if !self.clocks.agrees_with_majority(self.members(), self.member()) {
            self.step_down("its clock differs from the majority's");
        }
    }

    fn is_damaged(&self) -> bool {
        self.damage_seen.is_some_and(|seen| seen.elapsed() < DAMAGE_MEMORY)
    }

    /// The best voter that has all committed entries.
    fn successor(&self) -> Option<Successor> {
        let raft = &self.node.raft;
        let voters = self.members().list().iter().filter(|it| it.role.is_new_voter());
        let successor = |member: MemberId| {
            let progress = raft.prs().get(member)?;
            let (is_active, last_index) = (progress.recent_active, progress.matched);
            (member != raft.id && raft.raft_log.committed <= last_index).then_some(Successor {
                is_active,
                last_index,
                member,
            })
        };
        voters.filter_map(|voter| successor(voter.id)).max()
    }

    /// Resigns because of a fault.
    fn step_down(&mut self, reason: &str) {
        let (log, term) = (self.log.0, self.node.raft.term);
        tracing::warn!(log, term, "the leader of a shard steps down, because {reason}");
        // If the clock is the reason, no message may carry it as a leader's, which followers trust.
        self.node.raft.msgs.clear();
        self.resign();
    }

    /// The library's transfer of the leadership would keep this replica the leader if the successor does not answer.
    pub(super) fn resign(&mut self) {
        let term = self.node.raft.term;
        if let Some(Successor { member, .. }) = self.successor() {
            self.send(Message { term, ..self.message(MessageType::MsgTimeoutNow, member) });
        }
        self.node.raft.become_follower(term, INVALID_ID);
    }
}

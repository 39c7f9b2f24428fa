//! Decides when a replica begins an election, and when a leader steps down.

use membership::{MemberId, Role};
use planted::{Bug, is_planted};
use raft::eraftpb::{Message, MessageType};
use raft::{INVALID_ID, StateRole};
use storage::Storage;
use tokio::time::Instant;

use super::{ELECTION_TICKS, Replica};
use crate::disk::SLOW_MIN;
use crate::message;

/// The interval of [`MessageKind::Clock`](crate::MessageKind::Clock).
const CLOCK_TICKS: u64 = 10;
/// The time that a follower has for its election, before the next one begins another.
const TURN_TICKS: usize = 4;
/// The election timeout doubles at most this often.
const DOUBLINGS_MAX: u64 = 3;

/// The order of the fields is that of their importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Successor {
    pub(super) is_active: bool,
    pub(super) is_intact: bool,
    pub(super) has_space: bool,
    last_index: u64,
    member: MemberId,
}

impl<S: Storage> Replica<S> {
    /// Passes the leadership on, if this replica has it, so that the group need not wait for an election timeout.
    pub fn hand_over(&mut self) {
        if self.is_leader() && self.successor().is_some() {
            self.resign();
        }
    }

    /// Returns the term while this replica asks for votes.
    #[must_use]
    pub fn campaign_term(&self) -> Option<u64> {
        (self.node.raft.state == StateRole::Candidate).then_some(self.node.raft.term)
    }

    pub(super) fn tick(&mut self) {
        self.tick_count += 1;
        self.tick_lag();
        self.tick_repair();
        if self.repair.is_absent() {
            return;
        }
        let is_suspended = self.is_suspended();
        let has_fault = self.follower_fault().is_some() || self.reserves.is_own_reached;
        if is_suspended || self.leader().is_none() || has_fault {
            self.delay_balance();
        }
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
        self.tick_sleep();
        let log = &self.node.raft.raft_log;
        self.fetches.tick(log.committed, log.last_index());
        if !self.is_leader() && !self.may_campaign() {
            // The time counts nevertheless: a follower refuses to vote while it has recently heard from a leader.
            self.node.raft.election_elapsed += 1;
            return;
        }
        if self.node.raft.election_elapsed == 0 {
            self.choose_election_ticks();
        }
        // The library's own choice does not depend on the simulator's seed.
        self.node.raft.set_randomized_election_timeout(self.election_ticks);
        self.node.tick();
    }

    /// The followers of a leader take turns, in the order of their random ids. When hundreds of groups lose their leader at
    /// once, an election takes several ticks, and random timeouts would often split the vote.
    pub(super) fn choose_election_ticks(&mut self) {
        let (own, leader) = (self.member(), self.node.raft.leader_id);
        let random = ((self.pod.random)() % ELECTION_TICKS as u64) as usize;
        let voters = self.members().list().iter().filter(|it| it.role == Role::Voter);
        let turn = voters.filter(|it| it.id < own && it.id != leader).count();
        self.election_ticks = if self.repair.is_suspect() {
            (3 * ELECTION_TICKS + random) << self.doublings()
        } else if leader == INVALID_ID {
            (ELECTION_TICKS + random) << self.doublings()
        } else {
            // The first one waits a tick longer than the others refuse votes after a heartbeat.
            (ELECTION_TICKS + 1 + turn * TURN_TICKS).min(3 * ELECTION_TICKS)
        };
    }

    /// The timeout doubles with each failed election. Slow disks need longer for a vote, and each attempt adds to their load.
    fn doublings(&self) -> u64 {
        if is_planted(Bug::FixedElectionTimeout) {
            return 0;
        }
        let raft = &self.node.raft;
        raft.term.saturating_sub(raft.raft_log.last_term() + 1).min(DOUBLINGS_MAX)
    }

    pub(super) fn may_campaign(&self) -> bool {
        let log = &self.node.raft.raft_log;
        // The library expects a new leader's entries to be durable, and the only voter wins without waiting for them.
        let is_writing =
            self.members().is_only_voter(self.member()) && log.persisted < log.last_index();
        let only_candidate = self.changes.placement().and_then(|it| it.only_candidate);
        self.applied().is_some()
            && !is_writing
            && only_candidate.is_none_or(|member| member == self.member())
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
        let log = &self.node.raft.raft_log;
        let is_overtaken = self.is_leader() && log.persisted < log.committed;
        self.overtaken_since =
            is_overtaken.then(|| self.overtaken_since.unwrap_or_else(Instant::now));
        if !self.is_leader() {
            return;
        }
        // If the other disks are as slow, an election would only add to their load.
        let is_slowest = self.overtaken_since.is_some_and(|since| SLOW_MIN < since.elapsed());
        if self.disk.is_stalled()
            || self.should_make_way()
            || is_slowest && !is_planted(Bug::LeadWithHungDisk)
        {
            self.step_down("its disk is full or slow");
        } else if !self.clocks.agrees_with_majority(self.members(), self.member()) {
            self.step_down("its clock differs from the majority's");
        } else {
            self.follow_leadership_request();
        }
    }

    /// The best voter that has all committed entries.
    pub(super) fn successor(&self) -> Option<Successor> {
        let raft = &self.node.raft;
        let voters = self.members().list().iter().filter(|it| it.role.is_new_voter());
        let successor = |member: MemberId| {
            let progress = raft.prs().get(member)?;
            let is_active = progress.recent_active && !self.watches.is_down(member);
            let last_index = progress.matched;
            (member != raft.id && raft.raft_log.committed <= last_index).then_some(Successor {
                is_active,
                is_intact: !self.repair.suspects.contains(&member),
                has_space: !self.has_reached_reserve(member),
                last_index,
                member,
            })
        };
        voters.filter_map(|voter| successor(voter.id)).max()
    }

    /// Resigns because of a fault.
    pub(super) fn step_down(&mut self, reason: &str) {
        let (log, term) = (self.log.0, self.node.raft.term);
        tracing::warn!(log, term, "the leader of a shard steps down, because {reason}");
        // If the clock is the reason, no message may carry it as a leader's, which followers trust.
        self.node.raft.msgs.clear();
        self.resign();
    }

    pub(super) fn resign(&mut self) {
        self.resign_for(self.successor().map(|successor| successor.member));
    }

    /// The library's transfer of the leadership would keep this replica the leader if the successor does not answer.
    pub(super) fn resign_for(&mut self, successor: Option<MemberId>) {
        let term = self.node.raft.term;
        if let Some(successor) = successor {
            self.send(Message { term, ..self.message(MessageType::MsgTimeoutNow, successor) });
        }
        self.delay_balance();
        self.node.raft.become_follower(term, INVALID_ID);
    }
}

//! Tells whether a replica has the entries that its leader has committed.

use membership::Role;
use storage::Storage;

use super::Replica;

/// The ticks within which a leader sends entries to a follower that lacks them.
const PROBE_TICKS: u64 = 3;
/// A follower is behind if it lacks entries that were committed this long ago.
const BEHIND_TICKS: u64 = 50;

/// Why a follower does not count as a full copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FollowerFault {
    Behind,
    Damaged,
}

/// A commit index from the leader, with a tick.
#[derive(Clone, Copy, Default)]
struct Commit {
    tick: u64,
    index: u64,
}

#[derive(Default)]
pub(super) struct Lag {
    /// The highest commit index in messages from leaders, with the tick of the first such message.
    announced: Option<Commit>,
    /// The commit index at a tick. It is replaced once it is applied.
    awaited: Commit,
}

impl Lag {
    pub(super) fn announce(&mut self, commit: u64, tick: u64) {
        let announced = self.announced.get_or_insert(Commit { tick, index: 0 });
        announced.index = announced.index.max(commit);
    }
}

impl<S: Storage> Replica<S> {
    /// True when this replica votes, and has applied what its leader has committed. The first heartbeats prove nothing: a
    /// new leader may not know the commit index yet, and a leader of an earlier version sends it only with entries.
    #[must_use]
    pub fn is_caught_up(&self) -> bool {
        let has_applied = |Commit { tick, index }| {
            tick + PROBE_TICKS <= self.tick_count && index <= self.store().applied.index
        };
        let follows = self.leader().is_some() && self.lag.announced.is_some_and(has_applied);
        self.is_voter() && (follows || self.serving_term().is_some())
    }

    /// The number of entries that leaders have reported as committed, and that this replica has not applied.
    #[must_use]
    pub fn lag_entries(&self) -> u64 {
        self.lag.announced.unwrap_or_default().index.saturating_sub(self.store().applied.index)
    }

    #[must_use]
    pub fn follower_fault(&self) -> Option<FollowerFault> {
        if self.is_leader() || self.leader().is_none() {
            None
        } else if self.repair.is_needed() {
            Some(FollowerFault::Damaged)
        } else {
            (self.lag.awaited.tick + BEHIND_TICKS < self.tick_count)
                .then_some(FollowerFault::Behind)
        }
    }

    pub(super) fn tick_lag(&mut self) {
        let has_applied = self.lag.awaited.index <= self.store().applied.index;
        if has_applied && self.is_voter() && !self.is_suspended() {
            let index = self.lag.announced.unwrap_or_default().index;
            self.lag.awaited = Commit { tick: self.tick_count, index };
        }
    }

    fn is_voter(&self) -> bool {
        self.members().get(self.member()).is_some_and(|it| it.role == Role::Voter)
    }
}

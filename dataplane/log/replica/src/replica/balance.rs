//! Returns the leadership to the pod that the placement prefers, so that no pod does all the work.
//!
//! The preferred replica asks for it, because only that replica knows whether it has been working well.

use membership::MemberId;
use storage::Storage;
use tokio::time::Instant;

use super::Replica;
use crate::message;
use crate::pod::Pod;

/// The time within which a leader must find a pause between two rounds.
const REQUEST_TICKS: u64 = 5;

pub(super) struct Balance {
    next_request: Instant,
    /// The follower that has asked this leader, and the tick at which it did.
    request: Option<(MemberId, u64)>,
}

impl Balance {
    pub(super) fn new(pod: &Pod) -> Balance {
        let delay = pod.pacing.balance_delay;
        Balance { next_request: Instant::now() + delay + pod.time_below(delay), request: None }
    }
}

impl<S: Storage> Replica<S> {
    /// Begins to wait anew.
    pub(super) fn delay_balance(&mut self) {
        self.balance = Balance::new(&self.pod);
    }

    /// The time of the next request, if this replica should lead and does not.
    pub(super) fn leadership_request_due(&self) -> Option<Instant> {
        let preferred = self.changes.preferred_leader().filter(|_| !self.is_leader())?;
        let own = self.members().get(self.member())?;
        (own.pod == preferred).then_some(self.balance.next_request)
    }

    pub(super) fn request_leadership(&mut self) {
        self.delay_balance();
        if !self.repair.is_suspect() && !self.is_suspended() {
            let request = self.message(message::LEADERSHIP_REQUEST, self.node.raft.leader_id);
            self.send(raft::eraftpb::Message { term: self.node.raft.term, ..request });
        }
    }

    pub(super) fn on_leadership_request(&mut self, sender: MemberId, pod: &str) {
        if self.is_leader() && self.changes.preferred_leader() == Some(pod) {
            self.balance.request = Some((sender, self.tick_count));
        }
    }

    /// Hands over when no entry is in flight, so that no write has an unknown outcome.
    pub(super) fn follow_leadership_request(&mut self) {
        self.balance.request.take_if(|(_, tick)| *tick + REQUEST_TICKS < self.tick_count);
        let Some((successor, _)) = self.balance.request else { return };
        let raft = &self.node.raft;
        let last_index = raft.raft_log.last_index();
        let has_all = raft.prs().get(successor).is_some_and(|it| it.matched == last_index);
        let is_ready = has_all && self.is_in_sync(successor) && self.members().is_complete();
        if is_ready && raft.raft_log.committed == last_index {
            self.resign_for(Some(successor));
        }
    }
}

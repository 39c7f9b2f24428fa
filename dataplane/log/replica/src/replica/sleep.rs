//! Stops the ticks of an idle group.
//!
//! 1. When all members have all entries, the leader adds the epoch of its pod to its heartbeats.
//! 2. A follower that has applied all entries watches that pod, sleeps, and adds its own epoch to its reply.
//! 3. The leader watches the pods of such followers, and sleeps once all have replied so.
//!
//! Members whose pods are down do not count in these steps, if the others are a majority. Otherwise the failure of one pod
//! would keep all groups awake, just when their elections need the processors.
//!
//! A replica wakes when a watch ends, and on any other message from a watched member. Sleep can only delay an election:
//! neither commits nor reads rely on it.

use std::collections::BTreeMap;
use std::future::pending;

use futures_util::future::select_all;
use membership::MemberId;
use storage::Storage;

use super::Replica;
use crate::message::{self, HeartbeatExtras};
use crate::pod_heartbeats::{PodWatch, SILENCE_TICKS};

#[derive(Default)]
pub(super) struct Watches {
    /// The term and its leader, for which the watches hold.
    leadership: (u64, MemberId),
    sleeping: BTreeMap<MemberId, PodWatch>,
    /// The members whose pods are down. Only a leader has any.
    down: BTreeMap<MemberId, PodWatch>,
    /// True once a member may rely on this replica.
    pub(super) has_sent_epoch: bool,
}

impl Watches {
    pub(super) fn remove(&mut self, member: MemberId) {
        self.sleeping.remove(&member);
        self.down.remove(&member);
    }

    pub(super) fn clear_sleeping(&mut self) {
        self.sleeping.clear();
    }

    pub(super) fn clear_down(&mut self) {
        self.down.clear();
    }

    fn clear(&mut self) {
        self.clear_sleeping();
        self.clear_down();
    }

    pub(super) fn is_down(&self, member: MemberId) -> bool {
        self.down.contains_key(&member)
    }

    fn has(&self, member: MemberId) -> bool {
        self.sleeping.contains_key(&member) || self.is_down(member)
    }

    /// Waits for the end of any watch. Returns true if its pod is silent.
    pub(super) async fn ended(&mut self) -> bool {
        if self.sleeping.is_empty() && self.down.is_empty() {
            return pending().await;
        }
        let watches = self.sleeping.values_mut().chain(self.down.values_mut());
        select_all(watches.map(|watch| Box::pin(watch.ended()))).await.0
    }
}

impl<S: Storage> Replica<S> {
    /// True while [`wait`](Self::wait) does not end with ticks.
    #[must_use]
    pub fn is_asleep(&self) -> bool {
        let (raft, watched) = (&self.node.raft, &self.watches.sleeping);
        if !self.is_leader() {
            return watched.contains_key(&raft.leader_id) && self.is_idle();
        }
        self.members().list().iter().all(|it| it.id == raft.id || self.watches.has(it.id))
            && self.members().is_quorum(|id| id == raft.id || watched.contains_key(&id))
            && raft.pending_read_count() == 0
            && self.is_idle()
    }

    fn is_idle(&self) -> bool {
        let raft = &self.node.raft;
        let last_index = raft.raft_log.last_index();
        let is_group_idle = || {
            self.members().is_complete()
                && raft
                    .prs()
                    .iter()
                    .all(|(id, member)| member.matched == last_index || self.watches.is_down(*id))
        };
        self.store().applied.index == last_index
            && self.is_caught_up()
            && !self.disk.has_changes()
            && !self.reserves.is_any_reached()
            && !self.repair.is_needed()
            && self.follower_fault().is_none()
            && (!self.is_leader() || is_group_idle())
    }

    /// The epoch for a heartbeat or its reply, if the receiver may rely on this pod's heartbeats instead of this replica's.
    pub(super) fn epoch_for(&mut self, receiver: MemberId) -> Option<u64> {
        let may_sleep = self.is_leader() || self.watches.sleeping.contains_key(&receiver);
        let may_sleep = may_sleep && self.is_idle();
        self.watches.has_sent_epoch |= may_sleep;
        may_sleep.then(|| self.pod.heartbeats.epoch())
    }

    /// Watches the sender of a heartbeat or of its reply, after the library has handled the message.
    pub(super) fn watch(&mut self, sender: MemberId, extras: HeartbeatExtras) {
        self.drop_old_watches();
        let raft = &self.node.raft;
        let is_relied_on = match self.is_leader() {
            true => self.members().get(sender).is_some(),
            false => raft.leader_id == sender,
        };
        let is_current = (extras.term, extras.commit) == (raft.term, raft.raft_log.last_index());
        if let Some(epoch) = extras.epoch.filter(|_| is_relied_on && is_current && self.is_idle())
            && let Some(pod) = self.changes.pod_of(sender)
        {
            self.watches.sleeping.insert(sender, self.pod.heartbeats.watch(pod, epoch));
        }
    }

    /// Lets a leader find the members whose pods are down.
    pub(super) fn tick_sleep(&mut self) {
        if !self.is_leader() {
            return;
        }
        for member in self.node.store().members.list() {
            if !self.watches.has(member.id)
                && !self.is_in_sync(member.id)
                && let Some(pod) = self.changes.pod_of(member.id)
                && let Some(watch) = self.pod.heartbeats.watch_if_down(pod)
            {
                self.watches.down.insert(member.id, watch);
            }
        }
    }

    pub(super) fn drop_old_watches(&mut self) {
        let leadership = (self.node.raft.term, self.node.raft.leader_id);
        if self.watches.leadership != leadership {
            self.watches.leadership = leadership;
            self.watches.clear();
        }
    }

    pub(super) fn on_watch_ended(&mut self, is_silent: bool) {
        self.watches.clear();
        if self.is_leader() {
            return;
        }
        // The election comes as early as in a group that was awake.
        self.choose_election_ticks();
        self.node.raft.election_elapsed = if is_silent { SILENCE_TICKS as usize } else { 0 };
        self.wake_leader();
    }

    pub(super) fn wake_leader(&mut self) {
        self.send(self.message(message::CLOCK, self.node.raft.leader_id));
    }
}

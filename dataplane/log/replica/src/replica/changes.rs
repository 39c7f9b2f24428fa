//! Changes the members: finds the replicas on wanted pods, tells when they have caught up, and applies each step.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use membership::{MemberId, Members, Placement};
use model::Offset;
use planted::{Bug, is_planted};
use raft::INVALID_ID;
use raft::eraftpb::Message;
use storage::Storage;

use super::{Replica, ReplicaError};
use crate::members::conf_changes;
use crate::message;

/// A member is in sync if it has answered within this time and with the right clock, and has the entries that were
/// committed about as long ago.
const LAG_MAX: Duration = Duration::from_millis(500);
const LAG_TICKS: u64 = 5;
/// For this long after its last step, the founder of a new shard promotes all wanted learners or none.
const ALL_LEARNERS_TICKS: u64 = 50;
/// The number of replicas, members included, whose pods are remembered.
const KNOWN_MAX: usize = 64;

pub(super) struct MemberChanges {
    /// The placement in this pod's catalog.
    placement: Option<Arc<Placement>>,
    /// The pods of the members, and of other replicas that have sent messages.
    pods: BTreeMap<MemberId, Arc<str>>,
    /// The replica that has last introduced itself on each wanted pod.
    introduced: BTreeMap<String, MemberId>,
    /// The entry that a member needs to count as in sync. It is at least that of the last configuration.
    recent_commit: u64,
    last_step_tick: u64,
}

impl MemberChanges {
    pub(super) fn new(members: &Members, image_index: u64) -> MemberChanges {
        let pods = pods(members).collect();
        MemberChanges {
            placement: None,
            pods,
            introduced: BTreeMap::new(),
            recent_commit: image_index,
            last_step_tick: 0,
        }
    }

    pub(super) fn pod_of(&self, member: MemberId) -> Option<&Arc<str>> {
        self.pods.get(&member)
    }

    /// A replica that leads again must not add members that another leader has replaced meanwhile.
    pub(super) fn forget_introductions(&mut self) {
        self.introduced.clear();
    }

    pub(super) fn placement(&self) -> Option<&Placement> {
        self.placement.as_deref()
    }

    pub(super) fn preferred_leader(&self) -> Option<&str> {
        self.placement.as_ref()?.preferred_leader.as_deref()
    }
}

impl<S: Storage> Replica<S> {
    pub fn set_placement(&mut self, placement: Option<Arc<Placement>>) {
        // Nothing commits without the only voter, so it must have all members that the operator has seen.
        let latest = self.latest_members();
        // A placement from before a forced recovery can have a higher version.
        let current = placement.as_ref().filter(|it| latest.generation() <= it.generation);
        let confirmed = current.map(|placement| placement.confirmed_version);
        let is_outdated = latest.is_only_voter(self.member()) && Some(latest.version()) < confirmed;
        if is_outdated && !is_planted(Bug::TrustOldMembers) {
            self.failure = Some(ReplicaError::Outdated);
        }
        self.changes.placement = placement;
        self.delay_balance();
    }

    /// The newest members in the log, committed or not.
    #[must_use]
    pub fn latest_members(&self) -> Members {
        let unapplied = self.store().unapplied_members().next_back();
        unapplied.map_or_else(|| self.members().clone(), |(_, members)| members)
    }

    /// Returns the members that the leader should propose next. All its earlier proposals must have been applied.
    #[must_use]
    pub fn next_members(&self) -> Option<Members> {
        let MemberChanges { placement, introduced, .. } = &self.changes;
        let has_records = Offset::FIRST < self.store().applied.offset;
        let is_in_sync = |member| self.is_in_sync(member);
        let members = self.members();
        let next = members.next_step(placement.as_deref(), introduced, has_records, is_in_sync)?;
        // With two voters, the failure of either would stop the shard, although the third pod was only a little slower.
        let waits_for_all = !has_records
            && members.is_only_voter(self.member())
            && self.tick_count < self.changes.last_step_tick + ALL_LEARNERS_TICKS
            && !is_planted(Bug::PromoteFirstLearner);
        (!waits_for_all || !next.is_joint() || next.covers_wanted()).then_some(next)
    }

    /// Only the leader knows that.
    pub(super) fn is_in_sync(&self, member: MemberId) -> bool {
        let progress = self.node.raft.prs().get(member);
        let has_entries = progress.is_some_and(|it| self.changes.recent_commit <= it.matched);
        member == self.member() || has_entries && self.clocks.has_agreed_within(member, LAG_MAX)
    }

    pub(super) fn tick_changes(&mut self) {
        if self.tick_count.is_multiple_of(LAG_TICKS) {
            let recent_commit = &mut self.changes.recent_commit;
            *recent_commit = self.node.raft.raft_log.committed.max(*recent_commit);
        }
        if self.is_leader() {
            self.invite();
        }
    }

    pub(super) fn remember_sender(&mut self, sender: MemberId, pod: &str) {
        if self.changes.pods.contains_key(&sender) {
            return;
        }
        if KNOWN_MAX <= self.changes.pods.len() {
            let members = &self.node.store().members;
            let others = self.changes.pods.extract_if(.., |id, _| members.get(*id).is_none());
            others.for_each(|(id, _)| self.clocks.forget(id));
        }
        self.changes.pods.insert(sender, pod.into());
    }

    pub(super) fn on_introduction(&mut self, replica: MemberId, pod: &str) {
        if self.is_leader() && self.members().wanted().iter().any(|wanted| wanted == pod) {
            self.changes.introduced.insert(pod.to_owned(), replica);
        }
    }

    pub(super) fn apply_members(&mut self, members: Members) {
        if !members.is_valid() || members.version() != self.members().version() + 1 {
            self.failure = Some(ReplicaError::InvalidMembers(format!("{members:?}")));
            return;
        }
        for change in conf_changes(self.members(), &members) {
            if let Err(error) = self.node.apply_conf_change(&change) {
                self.failure = Some(ReplicaError::InvalidMembers(error.to_string()));
                return;
            }
        }
        self.node.mut_store().members = members;
    }

    /// Acts on the configuration that an entry or a reset has brought.
    pub(super) fn on_new_members(&mut self) {
        let members = &self.node.store().members;
        self.changes.pods.extend(pods(members));
        self.watches.clear_down();
        self.reserves.followers.retain(|member, _| members.get(*member).is_some());
        self.changes.last_step_tick = self.tick_count;
        self.changes.introduced.retain(|pod, _| members.wanted().contains(pod));
        self.changes.recent_commit = self.store().applied.index.max(self.store().image.index);
        if !self.is_leader() {
            return;
        }
        match self.members().get(self.member()) {
            Some(_) => self.invite(),
            None => self.resign(),
        }
    }

    fn invite(&mut self) {
        let members = self.members();
        let has_member = |pod: &String| members.list().iter().any(|member| member.pod == *pod);
        let missing = members.wanted().iter().filter(|pod| !has_member(pod));
        for pod in missing.map(|pod| pod.as_str().into()).collect::<Vec<Arc<str>>>() {
            let invitation = self.message(message::INVITATION, INVALID_ID);
            self.send_to(pod, &Message { term: self.node.raft.term, ..invitation });
        }
    }
}

fn pods(members: &Members) -> impl Iterator<Item = (MemberId, Arc<str>)> {
    members.list().iter().map(|member| (member.id, member.pod.as_str().into()))
}

//! The members of a group, as its log has them. Raft calls this the configuration.
//!
//! Each step is one entry, which the leader proposes after it has applied the previous one:
//!
//! 1. A replica on a wanted pod becomes a learner.
//! 2. Once learners have caught up, they become incoming, and the voters that they replace become outgoing. Decisions now
//!    need a majority of both the old and the new voters (joint consensus).
//! 3. Incoming members become voters, and outgoing members are removed.
//! 4. The same configuration is committed again, as *settled*. Replicas do not store the commit index, but they know that
//!    a configuration is committed if their log has a later one. So from now on, no restart needs the removed voters.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{MemberId, Placement};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    pub id: MemberId,
    /// A pod has two members while its lost replica is being replaced.
    pub pod: String,
    pub role: Role,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Gets the entries, but does not vote.
    Learner,
    /// Votes among the new voters only.
    Incoming,
    Voter,
    /// Votes among the old voters only.
    Outgoing,
}

impl Role {
    #[must_use]
    pub fn is_new_voter(self) -> bool {
        matches!(self, Role::Incoming | Role::Voter)
    }

    #[must_use]
    pub fn is_old_voter(self) -> bool {
        matches!(self, Role::Voter | Role::Outgoing)
    }
}

/// The default has no members. It is that of a new replica, before it has applied any.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Members {
    version: u64,
    /// The generation and the wanted pods of the newest placement that a leader has seen.
    generation: u64,
    wanted: Vec<String>,
    list: Vec<Member>,
    is_settled: bool,
}

impl Members {
    /// The first members of a group. They are committed once they are durable.
    #[must_use]
    pub fn founded_by(id: MemberId, pod: String) -> Members {
        let (wanted, list) = (vec![pod.clone()], vec![Member { id, pod, role: Role::Voter }]);
        Members { version: 1, generation: 0, wanted, list, is_settled: true }
    }

    /// Counts the steps, from 1 for the founder.
    #[must_use]
    pub fn version(&self) -> u64 {
        self.version
    }

    #[must_use]
    pub fn generation(&self) -> u64 {
        self.generation
    }

    #[must_use]
    pub fn wanted(&self) -> &[String] {
        &self.wanted
    }

    #[must_use]
    pub fn list(&self) -> &[Member] {
        &self.list
    }

    #[must_use]
    pub fn get(&self, id: MemberId) -> Option<&Member> {
        self.list.iter().find(|member| member.id == id)
    }

    #[must_use]
    pub fn is_joint(&self) -> bool {
        self.list.iter().any(|member| matches!(member.role, Role::Incoming | Role::Outgoing))
    }

    /// True when each wanted pod has a voter, there are no other members, and no step is left.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.is_settled && self.list.len() == self.wanted.len() && self.covers_wanted()
    }

    /// True when each wanted pod has a voter, or an incoming one.
    #[must_use]
    pub fn covers_wanted(&self) -> bool {
        self.wanted.iter().all(|pod| self.has_new_voter_on(pod))
    }

    /// True when a majority of the wanted pods have a settled voter, so that a new shard can take records.
    #[must_use]
    pub fn has_wanted_majority(&self) -> bool {
        let voting = self.wanted.iter().filter(|pod| self.has_new_voter_on(pod));
        self.is_settled && self.generation != 0 && self.wanted.len() / 2 < voting.count()
    }

    /// True when the members for which `agrees` holds can decide for the group.
    pub fn is_quorum(&self, agrees: impl Fn(MemberId) -> bool) -> bool {
        [Role::is_old_voter, Role::is_new_voter].into_iter().all(|votes| {
            let voters = self.list.iter().filter(|member| votes(member.role));
            voters.clone().count() / 2 < voters.filter(|member| agrees(member.id)).count()
        })
    }

    #[must_use]
    pub fn is_only_voter(&self, member: MemberId) -> bool {
        self.is_quorum(|id| id == member)
    }

    /// False for members that no leader proposes.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let is_distinct = |(at, member): (usize, &Member)| {
            member.id != 0 && self.list[..at].iter().all(|earlier| earlier.id != member.id)
        };
        self.list.iter().enumerate().all(is_distinct) && self.is_quorum(|_| true)
    }

    /// The placement that has led to these members, for a status that has lost it.
    #[must_use]
    pub fn placement(&self, log: u64) -> Placement {
        let unwanted = self.list.iter().map(|it| &it.pod).filter(|pod| !self.wanted.contains(pod));
        let mut placement = Placement {
            log: Some(log),
            generation: self.generation,
            wanted: self.wanted.clone(),
            leaving: unwanted.cloned().collect(),
            ..Placement::default()
        };
        placement.leaving.sort();
        placement.leaving.dedup();
        self.confirm(&mut placement);
        placement
    }

    /// Records in the placement that a replica of its log has applied these members.
    pub fn confirm(&self, placement: &mut Placement) {
        // The founder has its first members before its log is a replica, which would then count as outdated.
        if self.generation != 0 && !placement.is_before_recovery(self.generation) {
            placement.confirmed_version = placement.confirmed_version.max(self.version);
        }
        placement.is_complete |= self.generation == placement.generation && self.is_complete();
    }

    /// Returns the leader's next step, if one is possible.
    ///
    /// `introduced` has the replica that has last introduced itself on each pod. `is_caught_up` tells whether a member answers
    /// and has nearly all entries.
    pub fn next_step(
        &self,
        placement: Option<&Placement>,
        introduced: &BTreeMap<String, MemberId>,
        has_records: bool,
        is_caught_up: impl Fn(MemberId) -> bool,
    ) -> Option<Members> {
        let newer = placement.filter(|placement| self.generation < placement.generation);
        let is_known = |id: &MemberId| self.get(*id).is_some();
        if newer.is_none() && self.is_complete() && introduced.values().all(is_known) {
            return None;
        }
        let mut next = self.clone();
        if self.is_joint() {
            next.leave_joint();
        } else {
            if let Some(placement) = newer {
                (next.generation, next.wanted) = (placement.generation, placement.wanted.clone());
            }
            next.update_learners(introduced);
            if next == *self {
                next.enter_joint(has_records, is_caught_up);
            }
        }
        next.is_settled = !self.is_joint() && !next.is_joint();
        (next != *self).then(|| Members { version: self.version + 1, ..next })
    }

    /// The steps of a forced recovery, which leave the survivor on this pod as the only member. They are ordinary steps, so
    /// that later replicas can apply them, but no majority commits them.
    #[must_use]
    pub fn forced_steps(
        &self,
        survivor: MemberId,
        pod: &str,
        placement: &Placement,
    ) -> Vec<Members> {
        let mut steps: Vec<Members> = Vec::new();
        let mut step = |change: &dyn Fn(&mut Members)| {
            let last = steps.last().unwrap_or(self);
            let mut next = Members { version: last.version + 1, is_settled: false, ..last.clone() };
            change(&mut next);
            steps.push(next);
        };
        if self.is_joint() {
            step(&Members::leave_joint);
        }
        step(&|next| {
            next.list.retain(|member| member.role == Role::Voter);
            let others = next.list.iter_mut().filter(|member| member.id != survivor);
            others.for_each(|member| member.role = Role::Outgoing);
            if next.get(survivor).is_none() {
                next.list.push(Member { id: survivor, pod: pod.to_owned(), role: Role::Incoming });
            }
        });
        step(&Members::leave_joint);
        step(&|next| {
            (next.generation, next.wanted) = (placement.generation, placement.wanted.clone());
            next.is_settled = true;
        });
        steps
    }

    fn has_new_voter_on(&self, pod: &str) -> bool {
        self.list.iter().any(|member| member.pod == pod && member.role.is_new_voter())
    }

    fn update_learners(&mut self, introduced: &BTreeMap<String, MemberId>) {
        self.list.retain(|Member { id, pod, role }| {
            let is_replaced = introduced.get(pod).is_some_and(|introduced| introduced != id);
            *role != Role::Learner || self.wanted.contains(pod) && !is_replaced
        });
        for (pod, &id) in introduced {
            if self.wanted.contains(pod) && self.get(id).is_none() {
                self.list.push(Member { id, pod: pod.clone(), role: Role::Learner });
            }
        }
    }

    /// Changes nothing if the group could not go on afterwards.
    fn enter_joint(&mut self, has_records: bool, is_caught_up: impl Fn(MemberId) -> bool) {
        let before = self.list.clone();
        let mut promoted = Vec::new();
        for member in self.list.iter_mut().filter(|it| it.role == Role::Learner) {
            if is_caught_up(member.id) {
                member.role = Role::Incoming;
                promoted.push(member.pod.clone());
            }
        }
        // Unwanted voters stay until all wanted ones are there, so that a move never lowers the number of copies.
        let is_covered = self.covers_wanted();
        for member in self.list.iter_mut().filter(|it| it.role == Role::Voter) {
            if promoted.contains(&member.pod) || is_covered && !self.wanted.contains(&member.pod) {
                member.role = Role::Outgoing;
            }
        }
        // The loss of either of two voters stops a group. Only a new shard accepts that, to open while a pod is down.
        let count = |votes: fn(Role) -> bool| self.list.iter().filter(|it| votes(it.role)).count();
        let is_pair = (count(Role::is_old_voter), count(Role::is_new_voter)) == (1, 2);
        if !self.is_quorum(is_caught_up) || is_pair && has_records && !is_covered {
            self.list = before;
        }
    }

    fn leave_joint(&mut self) {
        self.list.retain(|member| member.role != Role::Outgoing);
        for member in self.list.iter_mut().filter(|member| member.role == Role::Incoming) {
            member.role = Role::Voter;
        }
    }
}

#[cfg(test)]
mod tests;

//! A forced recovery: most replicas are lost, and the one that the placement names goes on alone.
//!
//! The survivor commits its whole log and the removal of all other members, as if a leader had sent them. Other replicas can
//! have other committed entries, so they must never take part again. Terms tell them apart: the upper half of a term is the
//! generation of the placement that has ordered the last recovery.

use std::cmp::Ordering;

use membership::Members;
use planted::{Bug, is_planted};
use raft::INVALID_ID;
use storage::Storage;

use super::{Replica, ReplicaError};
use crate::message::MessageKind;

const GENERATION_SHIFT: u32 = 32;

/// A recovery that the placement asks of this replica.
pub struct ForcedRecovery {
    /// The members that the caller has to encode as commands.
    pub steps: Vec<Members>,
    generation: u64,
}

impl<S: Storage> Replica<S> {
    /// The term and the index of the last entry, committed or not.
    #[must_use]
    pub fn last_entry(&self) -> (u64, u64) {
        let log = &self.node.raft.raft_log;
        (log.last_term(), log.last_index())
    }

    /// False while the log has not reached the entry that adds this member, or the image of a reset.
    #[must_use]
    pub fn can_survive(&self) -> bool {
        let has_member = self.members().get(self.member()).is_some();
        has_member && self.store().image.index <= self.last_entry().1
    }

    /// Returns a recovery until the log has all its steps. `pod` is the name of this pod.
    #[must_use]
    pub fn due_recovery(&self, pod: &str) -> Option<ForcedRecovery> {
        let placement = self.changes.placement().filter(|it| it.survivor == Some(self.member()))?;
        let members = self.latest_members();
        // Commands that the image includes are skipped.
        let can_begin = self.store().image.index <= self.last_entry().1 && !self.is_suspended();
        (can_begin && placement.is_before_recovery(members.generation())).then(|| ForcedRecovery {
            steps: members.forced_steps(self.member(), pod, placement),
            generation: placement.generation,
        })
    }

    /// Appends these entries, which end with the steps of the recovery, and declares all entries committed.
    pub fn recover(&mut self, recovery: &ForcedRecovery, entries: Vec<shard_log::Entry>) {
        let term = (recovery.generation << GENERATION_SHIFT).max(self.node.raft.term + 1);
        let mut entries = self.to_raft(entries);
        for (entry, index) in entries.iter_mut().zip(self.last_entry().1 + 1..) {
            (entry.term, entry.index) = (term, index);
        }
        let raft = &mut self.node.raft;
        raft.become_follower(term, INVALID_ID);
        let last_index = raft.raft_log.append(&entries);
        raft.raft_log.commit_to(last_index);
    }

    /// Returns false if only one of the sender and this replica is from before a recovery. If that is this replica, a
    /// leader's message makes it fail.
    pub(super) fn admit_term(&mut self, kind: MessageKind, term: u64) -> bool {
        let own = self.node.raft.term >> GENERATION_SHIFT;
        match (term >> GENERATION_SHIFT).cmp(&own) {
            _ if kind == MessageKind::Clock || is_planted(Bug::IgnoreRecovery) => true,
            Ordering::Less => false,
            Ordering::Greater if self.last_entry().1 != 0 => {
                if kind.is_from_leader() {
                    self.failure = Some(ReplicaError::Outdated);
                }
                false
            }
            Ordering::Greater | Ordering::Equal => true,
        }
    }
}

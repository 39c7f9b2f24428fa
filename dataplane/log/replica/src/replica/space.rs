//! Keeps records out of the reserves of the disks, so that a group on full disks still votes, reads and stores checkpoints.
//!
//! A follower cannot refuse records, because later commands would wait behind them. So each follower reports its disk, and
//! the leader decides:
//!
//! | voters with space | the leader |
//! |---|---|
//! | a majority | sends no records to the others, and steps down if it is one of them |
//! | no majority | refuses new records. A full follower gets earlier ones only while a commit waits |

use std::collections::BTreeMap;
use std::mem;

use membership::MemberId;
use storage::Storage;

use super::Replica;

#[derive(Default)]
pub(super) struct Reserves {
    pub(super) is_own_reached: bool,
    /// For each follower that has answered a heartbeat of this leader, true if it has reached its reserve.
    pub(super) followers: BTreeMap<MemberId, bool>,
}

impl Reserves {
    pub(super) fn is_any_reached(&self) -> bool {
        self.is_own_reached || self.followers.values().any(|is_reached| *is_reached)
    }
}

impl<S: Storage> Replica<S> {
    /// Declares whether only the reserve of this replica's disk is free.
    pub fn set_reserve_reached(&mut self, is_reached: bool) {
        if mem::replace(&mut self.reserves.is_own_reached, is_reached) != is_reached
            && !self.is_leader()
        {
            self.wake_leader();
        }
    }

    /// True for a leader that has to refuse records, and for a follower that gets none.
    #[must_use]
    pub fn lacks_space(&self) -> bool {
        if !self.is_leader() {
            return self.reserves.is_own_reached || self.is_disk_full();
        }
        let takes_records = |member| !self.has_reached_reserve(member) && self.is_in_sync(member);
        self.reserves.is_any_reached() && !self.members().is_quorum(takes_records)
    }

    pub(super) fn has_reached_reserve(&self, member: MemberId) -> bool {
        match member == self.member() {
            true => self.reserves.is_own_reached,
            false => self.reserves.followers.get(&member) == Some(&true),
        }
    }

    pub(super) fn withholds_records_from(&self, follower: MemberId) -> bool {
        self.has_reached_reserve(follower)
            && !(self.fetches.is_commit_waiting() && self.lacks_space())
    }

    /// True when this leader is full, and the followers are known to have space without it.
    pub(super) fn should_make_way(&self) -> bool {
        let has_space = |member| {
            self.reserves.followers.get(&member) == Some(&false) && self.is_in_sync(member)
        };
        self.reserves.is_own_reached
            && self.members().is_quorum(has_space)
            && self.successor().is_some_and(|successor| successor.has_space)
    }
}

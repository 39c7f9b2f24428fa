//! The pods that should have a replica of a shard.

use crate::MemberId;

/// A shard that has never been replicated has no placement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// The id of the shard's log. Until it is known, no pod serves the shard. The pod with this log founds the group.
    pub log: Option<u64>,
    /// Increases with each change of `wanted` and each forced recovery, so that an outdated catalog cannot undo one.
    pub generation: u64,
    pub wanted: Vec<String>,
    /// The pods that are no longer wanted, and have not deleted their replicas yet.
    pub leaving: Vec<String>,
    /// True once the voters have been exactly those of this generation.
    pub is_complete: bool,
    /// A version of the members that is known to be committed. It reveals an old volume of the founder.
    pub confirmed_version: u64,
    /// The replica that goes on alone in this generation, because most others are lost.
    pub survivor: Option<MemberId>,
    /// After a restore from volumes, the only replica that may begin an election, or [`NO_CANDIDATE`](Self::NO_CANDIDATE).
    /// Volumes are copied at different times, so a majority can lack entries that another replica has committed.
    pub only_candidate: Option<MemberId>,
    /// The pod that should lead. Only catalogs have it here: the status of a resource has it as the pod of the shard.
    pub preferred_leader: Option<String>,
}

impl Placement {
    /// No member has this id.
    pub const NO_CANDIDATE: MemberId = 0;

    /// The placement of a shard whose log is on `pod` and has not been replicated.
    #[must_use]
    pub fn of_single(log: u64, pod: String) -> Placement {
        Placement { log: Some(log), wanted: vec![pod], ..Placement::default() }
    }

    /// Replaces the wanted pods.
    ///
    /// # Panics
    /// `pods` is empty.
    pub fn want(&mut self, mut pods: Vec<String>) {
        assert!(!pods.is_empty(), "a shard has at least one replica");
        pods.sort();
        pods.dedup();
        if pods != self.wanted {
            self.leaving = self.pods().filter(|pod| !pods.contains(pod)).cloned().collect();
            self.wanted = pods;
            self.generation += 1;
            (self.is_complete, self.survivor) = (false, None);
        }
    }

    /// Begins a forced recovery: the survivor closes the shard and becomes its only voter. Then it fills the wanted pods.
    pub fn recover_from(&mut self, survivor: MemberId) {
        self.generation += 1;
        (self.is_complete, self.survivor) = (false, Some(survivor));
        // The survivor may lack members that were confirmed. It has those of the founder.
        self.confirmed_version = 1;
    }

    /// True when members of this generation are from before a forced recovery.
    #[must_use]
    pub fn is_before_recovery(&self, generation: u64) -> bool {
        self.survivor.is_some() && generation < self.generation
    }

    /// All pods that may have a replica.
    pub fn pods(&self) -> impl Iterator<Item = &String> {
        self.wanted.iter().chain(&self.leaving)
    }

    #[must_use]
    pub fn wants(&self, pod: &str) -> bool {
        self.wanted.iter().any(|wanted| wanted == pod)
    }

    /// True when the group no longer needs the replica on this pod, unless a later generation wants it again.
    #[must_use]
    pub fn releases(&self, pod: &str) -> bool {
        self.is_complete && !self.wants(pod)
    }
}

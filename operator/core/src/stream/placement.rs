//! Assigns shards to pods and computes the number of pods.
//!
//! A shard stays on the pod that has its log. New shards go to the pods with the fewest open
//! shards, so added pods fill up with the next reshards. A pod can be removed when it stores no
//! readable shard.

use std::collections::BTreeMap;

use model::ShardState;
use resource_rules::{Topology, names};

/// The number of shards on each pod, by the pod's ordinal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ShardCounts {
    open: BTreeMap<u32, u32>,
    readable: BTreeMap<u32, u32>,
}

impl ShardCounts {
    pub(crate) fn add(&mut self, ordinal: u32, is_open: bool) {
        *self.readable.entry(ordinal).or_default() += 1;
        if is_open {
            *self.open.entry(ordinal).or_default() += 1;
        }
    }

    /// The number of pods for `open` shards with `per_pod` on each. It includes the last pod that
    /// stores a readable shard.
    #[must_use]
    pub(crate) fn pods(&self, open: u32, per_pod: u32) -> u32 {
        let last = self.readable.keys().next_back().map_or(0, |ordinal| ordinal + 1);
        pods_for(open, per_pod).max(last)
    }

    /// Adds an open shard to one of the first `pods` pods, the one with the fewest open shards.
    /// Returns its ordinal.
    pub(crate) fn place(&mut self, pods: u32) -> u32 {
        let fewest = |ordinal: &u32| self.open.get(ordinal).copied().unwrap_or_default();
        let ordinal = (0..pods.max(1)).min_by_key(fewest).unwrap_or_default();
        self.add(ordinal, true);
        ordinal
    }

    /// Counts the shards of a stream that are on pods of this StatefulSet.
    pub(crate) fn add_shards(&mut self, topology: &Topology, stateful_set: &str) {
        for shard in topology.shards.shards() {
            let pod = topology.pods.get(&shard.id);
            if let Some(ordinal) = pod.and_then(|pod| names::ordinal(stateful_set, pod)) {
                // A closing shard will be replaced by its children.
                let is_open = matches!(shard.state, ShardState::Pending | ShardState::Open);
                self.add(ordinal, is_open);
            }
        }
    }

    /// Assigns every shard that has no pod yet to one of the first `pods` pods of the StatefulSet, and
    /// drops the assignments of deleted shards.
    pub(crate) fn place_shards(&mut self, topology: &mut Topology, stateful_set: &str, pods: u32) {
        let Topology { shards, pods: assignments } = topology;
        assignments.retain(|id, _| shards.get(*id).is_some());
        for shard in shards.shards() {
            let pod = || names::pod(stateful_set, self.place(pods));
            assignments.entry(shard.id).or_insert_with(pod);
        }
    }
}

/// The number of pods for `open` shards with `per_pod` on each.
#[must_use]
pub(crate) fn pods_for(open: u32, per_pod: u32) -> u32 {
    open.div_ceil(per_pod.max(1)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn held(shards: &[(u32, bool)]) -> ShardCounts {
        let mut held = ShardCounts::default();
        shards.iter().for_each(|(ordinal, is_open)| held.add(*ordinal, *is_open));
        held
    }

    #[test]
    fn all_open_shards_have_a_pod() {
        assert_eq!(held(&[]).pods(0, 16), 1);
        assert_eq!(held(&[]).pods(33, 16), 3);
        assert_eq!(pods_for(3, 2), 2);
    }

    #[test]
    fn a_pod_with_readable_shards_is_kept() {
        assert_eq!(held(&[(0, true), (4, false)]).pods(0, 16), 5);
    }

    #[test]
    fn new_shards_go_to_the_pods_with_the_fewest() {
        let mut held = held(&[(0, true), (0, true), (1, true), (2, false)]);
        let placed: Vec<u32> = (0..5).map(|_| held.place(3)).collect();
        assert_eq!(placed, [2, 1, 2, 0, 1]);
    }
}

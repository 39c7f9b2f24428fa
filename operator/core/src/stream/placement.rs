//! Assigns shards to pods and computes the number of pods.
//!
//! A shard that is not replicated stays on the pod that has its log. New shards go to the pods with
//! the fewest open shards, so added pods fill up with the next reshards. A pod can be removed when
//! it stores no readable shard. Each replica counts as a shard.

use std::collections::{BTreeMap, BTreeSet};

use model::{Shard, ShardId, ShardState};
use resource_rules::status_size::ReplicaTarget;
use resource_rules::{Topology, names};

use super::{Domains, Observed};

/// The number of shards on each pod, by the pod's ordinal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ShardCounts {
    open: BTreeMap<u32, u32>,
    readable: BTreeMap<u32, u32>,
    /// The open shards that the pod should lead.
    led: BTreeMap<u32, u32>,
    /// The pods of shards that have been opened. Unlike a new pod, such a pod is down if it is not ready.
    in_service: BTreeSet<u32>,
}

/// A pod that could get a log of a shard.
pub(crate) struct Candidate<'a> {
    pub(crate) ordinal: u32,
    /// Unknown until the pod is ready.
    pub(crate) domains: Domains<'a>,
    pub(crate) has_log: bool,
    pub(crate) is_down: bool,
}

/// False for a closing shard, which will be replaced by its children.
pub(crate) fn is_open(shard: &Shard) -> bool {
    matches!(shard.state, ShardState::Pending | ShardState::Open)
}

impl ShardCounts {
    pub(crate) fn add(&mut self, ordinal: u32, is_open: bool) {
        *self.readable.entry(ordinal).or_default() += 1;
        if is_open {
            *self.open.entry(ordinal).or_default() += 1;
        }
    }

    pub(crate) fn remove(&mut self, ordinal: u32, is_open: bool) {
        self.readable.entry(ordinal).and_modify(|count| *count -= 1);
        self.open.entry(ordinal).and_modify(|count| *count -= u32::from(is_open));
    }

    /// The number of pods up to the last one that stores a readable shard.
    #[must_use]
    pub(crate) fn pods_in_use(&self) -> u32 {
        self.readable.keys().next_back().map_or(0, |ordinal| ordinal + 1)
    }

    /// Adds the logs of a shard to `count` of the candidates, and returns their ordinals. It prefers
    /// pods that are not down, then different nodes, then different zones, then pods that have the log,
    /// then those with the fewest shards.
    pub(crate) fn place(
        &mut self,
        candidates: &[Candidate<'_>],
        count: u32,
        is_open: bool,
    ) -> Vec<u32> {
        let mut chosen: Vec<&Candidate<'_>> = Vec::new();
        for _ in 0..count {
            let shards = if is_open { &self.open } else { &self.readable };
            let rank = |pod: &&Candidate<'_>| {
                let sharing = [0, 1].map(|level| {
                    let domain = pod.domains[level];
                    chosen
                        .iter()
                        .filter(|it| domain.is_some() && it.domains[level] == domain)
                        .count()
                });
                (
                    pod.is_down,
                    sharing,
                    !pod.has_log,
                    shards.get(&pod.ordinal).copied().unwrap_or_default(),
                )
            };
            let is_free = |pod: &&Candidate<'_>| chosen.iter().all(|it| it.ordinal != pod.ordinal);
            let best = candidates.iter().filter(is_free).min_by_key(rank);
            chosen.extend(best);
        }
        chosen.iter().for_each(|pod| self.add(pod.ordinal, is_open));
        chosen.iter().map(|pod| pod.ordinal).collect()
    }

    /// Counts the shards of a stream that are on pods of this StatefulSet.
    pub(crate) fn add_shards(&mut self, topology: &Topology, stateful_set: &str) {
        let ordinal = |pod: &String| names::ordinal(stateful_set, pod);
        for shard in topology.shards.shards() {
            let wanted = topology.wanted_pods(shard.id).iter().filter_map(ordinal);
            self.in_service.extend(wanted.clone().filter(|_| shard.state != ShardState::Pending));
            wanted.for_each(|ordinal| self.add(ordinal, is_open(shard)));
        }
        // A group needs its former replicas until the change is complete.
        let changing = topology.placements.values().filter(|it| !it.is_complete);
        let leaving = changing.flat_map(|it| &it.leaving).filter_map(ordinal);
        leaving.for_each(|ordinal| self.add(ordinal, false));
    }

    /// Counts the preferred leaders of a stream's open shards.
    pub(crate) fn add_leaders(&mut self, topology: &Topology, stateful_set: &str) {
        let open = topology.shards.shards().iter().filter(|shard| is_open(shard));
        let leader = |shard: &Shard| names::ordinal(stateful_set, topology.pods.get(&shard.id)?);
        open.filter_map(leader).for_each(|pod| *self.led.entry(pod).or_default() += 1);
    }

    /// Assigns every shard that has no pod yet to `replicas` of the first `pods` pods of the
    /// StatefulSet, and drops the assignments of deleted shards.
    pub(crate) fn place_shards(
        &mut self,
        topology: &mut Topology,
        &ReplicaTarget { replicas, stateful_set, pods }: &ReplicaTarget<'_>,
        observed: &Observed,
    ) {
        topology.drop_removed();
        let name = |ordinal| names::pod(stateful_set, ordinal);
        // A single log never moves. The reshard of such a stream waits for the pod anyway, which would then stay empty.
        let avoids_down = replicas != 1 || !observed.neighbours.is_empty();
        let candidate = |ordinal| Candidate {
            ordinal,
            domains: observed.domains(&name(ordinal)),
            has_log: false,
            is_down: avoids_down && self.is_down(ordinal, stateful_set, observed),
        };
        let candidates: Vec<_> = (0..pods).map(candidate).collect();
        for shard in topology.shards.shards() {
            if topology.pods.contains_key(&shard.id) {
                continue;
            }
            let chosen = self.place(&candidates, replicas, true);
            // This pod gets the first log, and so the first leadership.
            topology.pods.insert(shard.id, name(self.add_leader(chosen.iter().copied())));
            if replicas != 1 {
                topology
                    .placements
                    .entry(shard.id)
                    .or_default()
                    .want(chosen.into_iter().map(name).collect());
            }
        }
    }

    fn is_down(&self, ordinal: u32, stateful_set: &str, observed: &Observed) -> bool {
        self.in_service.contains(&ordinal)
            && !observed.pods_ready.contains(&names::pod(stateful_set, ordinal))
    }

    /// The new shards without a log whose pods have mostly gone down since their placement, if other pods could open them.
    pub(crate) fn stuck_shards(
        &self,
        topology: &Topology,
        target: &ReplicaTarget<'_>,
        observed: &Observed,
    ) -> Vec<ShardId> {
        let is_up = |ordinal: &u32| !self.is_down(*ordinal, target.stateful_set, observed);
        let can_open = target.replicas as usize / 2 < (0..target.pods).filter(is_up).count();
        let stuck = topology.placements.iter().filter(|(_, placement)| {
            let pods =
                placement.wanted.iter().filter_map(|pod| names::ordinal(target.stateful_set, pod));
            placement.log.is_none() && pods.filter(is_up).count() <= placement.wanted.len() / 2
        });
        stuck.filter(|_| can_open && target.replicas != 1).map(|(shard, _)| *shard).collect()
    }

    /// Prefers other leaders for the open shards of pods that lead more than their share.
    pub(crate) fn balance_leaders(&mut self, topology: &mut Topology, stateful_set: &str) {
        let ordinal = |pod: &String| names::ordinal(stateful_set, pod);
        for shard in topology.shards.shards().iter().filter(|shard| is_open(shard)) {
            let placement = topology.placements.get(&shard.id).filter(|it| it.is_complete);
            let current = topology.pods.get(&shard.id).and_then(ordinal);
            let (Some(placement), Some(current)) = (placement, current) else { continue };
            self.led.entry(current).and_modify(|count| *count -= 1);
            let pods = [current].into_iter().chain(placement.wanted.iter().filter_map(ordinal));
            topology.pods.insert(shard.id, names::pod(stateful_set, self.add_leader(pods)));
        }
    }

    /// Gives a leadership to the first of the pods that lead the fewest shards.
    fn add_leader(&mut self, pods: impl Iterator<Item = u32>) -> u32 {
        let leader = pods.min_by_key(|pod| self.led.get(pod).copied().unwrap_or_default());
        let leader = leader.expect("a shard has a pod");
        *self.led.entry(leader).or_default() += 1;
        leader
    }
}

/// What the streams of a set need.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Demand {
    /// The logs of all open shards.
    logs: u32,
    replicas_max: u32,
}

impl Demand {
    pub(crate) fn add(&mut self, open_shards: usize, replicas: u32) {
        let logs = u32::try_from(open_shards).unwrap_or(u32::MAX).saturating_mul(replicas);
        self.logs = self.logs.saturating_add(logs);
        self.replicas_max = self.replicas_max.max(replicas);
    }

    /// The number of pods with `per_pod` logs on each.
    pub(crate) fn pods(self, per_pod: u32) -> u32 {
        self.logs.div_ceil(per_pod.max(1)).max(self.replicas_max).max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn held(shards: &[(u32, bool)]) -> ShardCounts {
        let mut held = ShardCounts::default();
        shards.iter().for_each(|(ordinal, is_open)| held.add(*ordinal, *is_open));
        held
    }

    fn pods(streams: &[(usize, u32)], per_pod: u32) -> u32 {
        let mut demand = Demand::default();
        streams.iter().for_each(|(open, replicas)| demand.add(*open, *replicas));
        demand.pods(per_pod)
    }

    #[test]
    fn all_replicas_of_open_shards_have_a_pod() {
        assert_eq!(pods(&[], 16), 1);
        assert_eq!(pods(&[(33, 1)], 16), 3);
        assert_eq!(pods(&[(3, 1)], 2), 2);
        assert_eq!(pods(&[(1, 5), (2, 1)], 16), 5);
        assert_eq!(pods(&[(17, 3)], 16), 4);
    }

    #[test]
    fn a_pod_with_readable_shards_is_kept() {
        assert_eq!(held(&[(0, true), (4, false)]).pods_in_use(), 5);
    }

    #[test]
    fn new_shards_go_to_the_pods_with_the_fewest() {
        let mut held = held(&[(0, true), (0, true), (1, true), (2, false)]);
        let pods = [0, 1, 2].map(|ordinal| Candidate {
            ordinal,
            domains: [None; 2],
            has_log: false,
            is_down: false,
        });
        let placed: Vec<u32> = (0..5).flat_map(|_| held.place(&pods, 1, true)).collect();
        assert_eq!(placed, [2, 1, 2, 0, 1]);
    }
}

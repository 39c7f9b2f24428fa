//! Decides which pod of a set with replicas is replaced next: for a new template, or because its volume is gone. Also
//! decides which pods a drain may evict.
//!
//! The rolling update of Kubernetes would restart a pod while another one is down, and so stop their shards.

use std::collections::BTreeSet;

use model::{ShardId, ShardState};
use resource_rules::Topology;
use resources::{DeletionPolicy, Stream};

use super::{BUDGET, Observed, PodCheck};
use crate::lost_volumes::LostVolume;
use crate::manifests::{Evictions, Settings};
use crate::pod_states::Pods;

/// With fewer nodes or zones, one of them has most replicas of a shard.
const DOMAINS_MIN: usize = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodRestart {
    pub pod: String,
    /// The uid of the observed pod, because its successor has the same name.
    pub uid: String,
    pub kind: RestartKind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RestartKind {
    /// Within the disruption budget, which also counts the pods that a drain has just evicted.
    Evict,
    /// The pod does not run, or the budget blocks all evictions.
    Delete,
    /// Without waiting for the pod's node, which is dead.
    ForceDelete,
    /// Delete the pod's claim too, so that its successor gets an empty volume.
    ReplaceVolume { claim_uid: String },
}

/// True when any stream of the set has replicas, or should have them.
#[must_use]
pub fn has_replicas(stream: &Stream, neighbours: &[Stream]) -> bool {
    std::iter::once(stream).chain(neighbours).any(|member| {
        let shards = member.status.iter().flat_map(|status| &status.shards);
        let mut placements = shards.filter_map(|shard| shard.placement.as_ref());
        member.spec.replicas.is_some_and(|replicas| 1 < replicas)
            || placements.any(|it| 1 < it.pods.len() || !it.complete)
    })
}

/// A shard with a log, of any stream of the set.
struct CheckedShard<'a> {
    id: ShardId,
    pods: Vec<String>,
    /// True while its members change.
    is_changing: bool,
    check: Option<&'a PodCheck>,
}

/// Kubernetes counts ready pods, but a ready pod can have a replica that does not work.
pub(super) fn evictions(stream: &Stream, topology: &Topology, observed: &Observed) -> Evictions {
    if !has_replicas(stream, &observed.neighbours) {
        return Evictions::OneAtATime;
    }
    let (shards, _) = shards_of_set(topology, observed);
    let (mut impaired, mut is_checked, mut is_changing) = (BTreeSet::new(), true, false);
    for shard in shards.iter().filter(|shard| 1 < shard.pods.len()) {
        impaired.extend(shard.pods.iter().filter(|pod| !observed.pods_ready.contains(*pod)));
        is_changing |= shard.is_changing;
        match shard.check {
            Some(check) if check.failures.contains_key(&shard.id) => return Evictions::Blocked,
            Some(check) => impaired
                .extend(check.failed_replicas.get(&shard.id).into_iter().flat_map(|it| it.keys())),
            None => is_checked = false,
        }
    }
    let current = observed.children.get(BUDGET).map(Evictions::of).unwrap_or_default();
    // An earlier failure counts until a check has shown its end.
    match &current {
        Evictions::Only(pod) if !is_checked => drop(impaired.insert(pod)),
        Evictions::Blocked if !is_checked => return Evictions::Blocked,
        _ => {}
    }
    match Vec::from_iter(impaired)[..] {
        [] if !is_changing => Evictions::OneAtATime,
        [pod] => Evictions::Only(pod.clone()),
        _ => Evictions::Blocked,
    }
}

pub(super) fn next(
    stream: &Stream,
    topology: &Topology,
    evictions: &Evictions,
    observed: &Observed,
    settings: &Settings,
) -> Option<PodRestart> {
    let strategy = &observed.children.get("StatefulSet")?["spec"]["updateStrategy"]["type"];
    if strategy != "OnDelete"
        || observed.outdated_pods.is_empty() && observed.lost_volumes.is_empty()
    {
        return None;
    }
    let (shards, are_known) = shards_of_set(topology, observed);
    let replacement = next_replacement(stream, &shards, observed, settings).filter(|_| are_known);
    replacement.or_else(|| next_update(&shards, evictions, observed))
}

/// The flag is false if the set may have further shards.
fn shards_of_set<'a>(topology: &Topology, observed: &'a Observed) -> (Vec<CheckedShard<'a>>, bool) {
    let mut shards = checked_shards(topology, observed.check.as_ref());
    let mut are_known = !observed.is_partial;
    for other in observed.neighbours.iter().filter(|it| it.metadata.deletion_timestamp.is_none()) {
        let check = other.metadata.name.as_ref().and_then(|it| observed.neighbour_checks.get(it));
        match other.status.as_ref().map(Topology::of).transpose() {
            Ok(topology) => {
                shards.extend(topology.flatten().iter().flat_map(|it| checked_shards(it, check)))
            }
            Err(_) => are_known = false,
        }
    }
    (shards, are_known)
}

fn checked_shards<'a>(topology: &Topology, check: Option<&'a PodCheck>) -> Vec<CheckedShard<'a>> {
    let shards = topology.shards.shards().iter().filter(|it| it.state != ShardState::Pending);
    let checked = |id| CheckedShard {
        id,
        pods: topology.pods_of(id).cloned().collect(),
        is_changing: topology.placements.get(&id).is_some_and(|it| !it.is_complete),
        check,
    };
    shards.map(|shard| checked(shard.id)).collect()
}

/// A shard that works while the pod is down has all its records on other pods.
fn next_replacement(
    stream: &Stream,
    shards: &[CheckedShard<'_>],
    observed: &Observed,
    settings: &Settings,
) -> Option<PodRestart> {
    let delay = settings.lost_volume_delay?;
    let works =
        |shard: &CheckedShard<'_>| shard.check.is_some_and(|it| it.working.contains(&shard.id));
    let (pod, LostVolume { pod_uid, claim_uid, .. }) =
        observed.lost_volumes.iter().find(|(pod, volume)| {
            delay <= volume.lost_for
                && reason_to_keep(stream, volume, observed).is_none()
                && shards.iter().filter(|shard| shard.pods.contains(pod)).all(works)
        })?;
    let kind = RestartKind::ReplaceVolume { claim_uid: claim_uid.clone() };
    Some(PodRestart { pod: pod.clone(), uid: pod_uid.clone(), kind })
}

/// Why a pod does not get a new volume for its lost one. A new volume beside another replica would stay there for good.
pub(super) fn reason_to_keep(
    stream: &Stream,
    volume: &LostVolume,
    observed: &Observed,
) -> Option<&'static str> {
    let nodes: BTreeSet<_> = observed.nodes.values().chain(&volume.usable_nodes).collect();
    let zones: BTreeSet<_> = nodes.iter().filter_map(|node| observed.zones.get(*node)).collect();
    if stream.spec.storage.as_ref().and_then(|it| it.deletion_policy)
        == Some(DeletionPolicy::Retain)
    {
        Some("because storage.deletionPolicy is Retain")
    } else if nodes.len() < DOMAINS_MIN {
        Some("until a third node can take the pod")
    } else if zones.len() < DOMAINS_MIN && DOMAINS_MIN <= volume.known_zones {
        Some("until a third zone can take the pod")
    } else {
        None
    }
}

fn next_update(
    shards: &[CheckedShard<'_>],
    evictions: &Evictions,
    observed: &Observed,
) -> Option<PodRestart> {
    let Observed { outdated_pods: outdated, pods_ready: ready, obstacles, lost_volumes, .. } =
        observed;
    let restart = |kind| {
        move |(pod, uid): (&String, &String)| PodRestart {
            pod: pod.clone(),
            uid: uid.clone(),
            kind,
        }
    };
    let unready =
        (Pods::of(&observed.children, obstacles).wanted as usize).saturating_sub(ready.len());
    if unready != 0 {
        // The new template can be what a pod needs to run, unless it keeps the updated pods from running too.
        let is_explained =
            |pod: &&String| !ready.contains(*pod) && !lost_volumes.contains_key(*pod);
        let explained = outdated.keys().filter(is_explained).count() + lost_volumes.len();
        let broken = outdated.iter().find(|(pod, _)| obstacles.contains_key(*pod));
        return broken
            .filter(|_| unready <= explained || ready.is_empty())
            .map(restart(RestartKind::Delete));
    }
    let may_stop = |pod: &String| {
        shards.iter().filter(|shard| shard.pods.contains(pod)).all(|shard| {
            let failed = shard.check.map(|check| check.failed_replicas.get(&shard.id));
            failed.is_some_and(|failed| failed.iter().flat_map(|it| it.keys()).all(|it| it == pod))
        })
    };
    let mut candidates = outdated.iter().rev().filter(|(pod, _)| may_stop(pod));
    match evictions {
        Evictions::OneAtATime => candidates.next().map(restart(RestartKind::Evict)),
        Evictions::Only(only) => {
            candidates.find(|(pod, _)| *pod == only).map(restart(RestartKind::Evict))
        }
        // The new template can be what the replicas need.
        Evictions::Blocked => candidates.next().map(restart(RestartKind::Delete)),
    }
}

//! Decides which pod of a set with replicas is replaced next: for a new template, or because its volume is gone.
//!
//! The rolling update of Kubernetes would restart a pod while another one is down, and so stop their shards.

use model::{ShardId, ShardState};
use resource_rules::Topology;
use resources::Stream;

use super::{Observed, PodCheck};
use crate::lost_volumes::LostVolume;
use crate::manifests::Settings;
use crate::pod_states::Pods;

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
    /// The pod does not run.
    Delete,
    /// Delete the pod's claim too, so that its successor gets an empty volume.
    ReplaceVolume { claim_uid: String },
}

/// True when any stream of the set has replicas, or should have them.
pub(super) fn has_replicas(stream: &Stream, observed: &Observed) -> bool {
    std::iter::once(stream).chain(&observed.neighbours).any(|member| {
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
    check: Option<&'a PodCheck>,
}

pub(super) fn next(
    topology: &Topology,
    observed: &Observed,
    settings: &Settings,
) -> Option<PodRestart> {
    let strategy = &observed.children.get("StatefulSet")?["spec"]["updateStrategy"]["type"];
    if strategy != "OnDelete"
        || observed.outdated_pods.is_empty() && observed.lost_volumes.is_empty()
    {
        return None;
    }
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
    let replacement = next_replacement(&shards, observed, settings).filter(|_| are_known);
    replacement.or_else(|| next_update(&shards, observed))
}

fn checked_shards<'a>(topology: &Topology, check: Option<&'a PodCheck>) -> Vec<CheckedShard<'a>> {
    let shards = topology.shards.shards().iter().filter(|it| it.state != ShardState::Pending);
    let checked = |id| CheckedShard { id, pods: topology.pods_of(id).cloned().collect(), check };
    shards.map(|shard| checked(shard.id)).collect()
}

/// A shard that works while the pod is down has all its records on other pods.
fn next_replacement(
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
                && shards.iter().filter(|shard| shard.pods.contains(pod)).all(works)
        })?;
    let kind = RestartKind::ReplaceVolume { claim_uid: claim_uid.clone() };
    Some(PodRestart { pod: pod.clone(), uid: pod_uid.clone(), kind })
}

fn next_update(shards: &[CheckedShard<'_>], observed: &Observed) -> Option<PodRestart> {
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
    outdated.iter().rfind(|(pod, _)| may_stop(pod)).map(restart(RestartKind::Evict))
}

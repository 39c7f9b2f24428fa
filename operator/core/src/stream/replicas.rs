//! The replicas of a stream's shards. The operator only writes the wanted pods into the placements, and observes the result.
//!
//! ```text
//!  new shard      placement without a log ──► one pod creates a log ──┐
//!  single log     its pod reports the id ─────────────────────────────┼─► the leader changes the members ──► complete
//!  placement      other wanted pods ──────────────────────────────────┘
//! ```

use std::collections::BTreeMap;

use membership::{Member, Members, Placement};
use model::{Shard, ShardId, ShardState};
use resource_rules::status_size::ReplicaTarget;
use resource_rules::{Topology, names};
use wire::{LogInfo, ReplicaInfo, ReplicaState};

use super::placement::{Candidate, ShardCounts, is_open};
use super::requests::{PodLogs, PodReply, ShardAction, ShardRequest};
use super::{Domains, Observed};

/// The most shards of a stream whose replicas change at a time. Each new replica copies all records of its shard.
const CHANGES_MAX: usize = 16;

pub(super) type RunningReplica<'a> = (ReplicaInfo, Option<&'a Members>);

/// Records in the placements what the pods have reported about their logs.
pub(super) fn confirm(topology: &mut Topology, observed: &Observed) {
    for (shard, placement) in &mut topology.placements {
        let Some(logs) = logs(*shard, observed) else { continue };
        placement.log = placement.log.or(logs.values().flatten().next().map(|log| log.id));
        if let Some(members) = newest_members(placement, logs) {
            members.confirm(placement);
        }
        if placement.is_complete {
            placement.leaving.retain(|pod| logs.get(pod) != Some(&None));
            if topology.pods.get(shard).is_none_or(|pod| !placement.wants(pod)) {
                topology.pods.insert(*shard, placement.wanted[0].clone());
            }
        }
    }
}

fn logs(shard: ShardId, observed: &Observed) -> Option<&PodLogs> {
    match observed.replies.get(&shard)? {
        PodReply::Logs(logs) => Some(logs),
        _ => None,
    }
}

fn newest_members<'a>(placement: &Placement, logs: &'a PodLogs) -> Option<&'a Members> {
    let own = logs.values().flatten().filter(|log| Some(log.id) == placement.log);
    own.filter_map(|log| log.members.as_ref()).max_by_key(|it| (it.generation(), it.version()))
}

/// The members of a shard, if the last replies have them.
pub(super) fn members<'a>(
    topology: &Topology,
    shard: ShardId,
    observed: &'a Observed,
) -> Option<&'a Members> {
    newest_members(topology.placements.get(&shard)?, logs(shard, observed)?)
}

/// True when a new shard has enough voters to take records. Its founder has waited a while for those that are missing.
pub(super) fn can_open(topology: &Topology, id: ShardId, observed: &Observed) -> bool {
    let members = members(topology, id, observed).filter(|it| it.has_wanted_majority());
    let (Some(members), Some(logs)) = (members, logs(id, observed)) else { return false };
    let runs = |member: &Member| {
        let replica = logs.get(&member.pod).and_then(|log| log.as_ref()?.replica.running());
        observed.pods_ready.contains(&member.pod)
            && replica.is_some_and(|it| it.member == member.id)
    };
    members.is_complete() || members.is_quorum(|id| members.get(id).is_some_and(runs))
}

/// The new shards that can never open, because a volume was lost before enough other pods had voters.
pub(super) fn lost_before_opening(topology: &Topology, observed: &Observed) -> Vec<ShardId> {
    let is_lost = |shard: &ShardId| {
        let placement = topology.placements.get(shard).filter(|it| it.log.is_some())?;
        if placement.confirmed_version != 0 {
            let replicas = remaining(*shard, placement, observed)?;
            let members = members(topology, *shard, observed);
            return Some(members.is_none_or(|members| !has_quorum(members, &replicas)));
        }
        // Only the founder has a log so far.
        let logs = logs(*shard, observed)?;
        let is_intact =
            |log: &LogInfo| Some(log.id) == placement.log && log.replica != ReplicaState::Lost;
        let lacks_log = |pod| logs.get(pod).is_some_and(|log| !log.iter().any(is_intact));
        Some(placement.pods().all(lacks_log))
    };
    let mut pending = topology.shards.in_state(ShardState::Pending);
    pending.retain(|shard| is_lost(shard) == Some(true));
    pending
}

/// The running replicas of a shard, each with its members. `None` while some pod may have another replica that is intact.
pub(super) fn remaining<'a>(
    shard: ShardId,
    placement: &Placement,
    observed: &'a Observed,
) -> Option<Vec<RunningReplica<'a>>> {
    let (logs, mut replicas) = (logs(shard, observed)?, Vec::new());
    for pod in placement.pods() {
        match logs.get(pod)? {
            Some(log) if Some(log.id) != placement.log || log.replica == ReplicaState::Lost => {}
            Some(log) => replicas.push((log.replica.running()?, log.members.as_ref())),
            // A wanted pod with an empty volume creates a replica, so this one is still starting.
            None if placement.wants(pod) => return None,
            None => {}
        }
    }
    Some(replicas)
}

/// The replica that an election would prefer, with its members.
pub(super) fn newest<'a>(replicas: &[RunningReplica<'a>]) -> Option<(ReplicaInfo, &'a Members)> {
    let candidates = replicas.iter().filter(|(replica, _)| replica.can_survive);
    let (best, members) = *candidates.max_by_key(|(it, _)| (it.last_term, it.last_index))?;
    Some((best, members?))
}

/// True when these replicas can elect a leader.
pub(super) fn has_quorum(members: &Members, replicas: &[RunningReplica<'_>]) -> bool {
    members.is_quorum(|id| replicas.iter().any(|(replica, _)| replica.member == id))
}

/// Adds a request for each shard whose replicas are changing, unless it has another one.
pub(super) fn add_inspections(
    requests: &mut Vec<ShardRequest>,
    topology: &Topology,
    observed: &Observed,
) {
    let mut changing = topology.placements.clone();
    changing.retain(|_, it| it.log.is_some() && (!it.is_complete || !it.leaving.is_empty()));
    requests.iter().for_each(|request| drop(changing.remove(&request.shard)));
    for shard in changing.into_keys() {
        let pods = observed.ready_pods(topology, shard);
        if !pods.is_empty() {
            requests.push(ShardRequest { pods, shard, action: ShardAction::Inspect });
        }
    }
}

/// Forgets the released replicas on pods that are removed together with their volumes.
pub(super) fn forget_removed_pods(topology: &mut Topology, stateful_set: &str, pods: u32) {
    for placement in topology.placements.values_mut().filter(|it| it.is_complete) {
        placement.leaving.retain(|pod| names::ordinal(stateful_set, pod) < Some(pods));
    }
}

/// The node and the zone of each pod that is ready, by the ordinal of the pod.
type ReadyPods<'a> = BTreeMap<u32, Domains<'a>>;

/// Changes the wanted pods of shards that have another number of replicas, that keep an unneeded pod, or that can be on
/// more nodes or zones. Returns the requests for the ids of single logs, without which these cannot get a placement.
pub(super) fn change_placements(
    target: &ReplicaTarget<'_>,
    topology: &mut Topology,
    mut held: ShardCounts,
    observed: &Observed,
) -> Vec<ShardRequest> {
    let changing = topology.placements.values().filter(|it| !it.is_complete).count();
    let (mut room, mut requests) = (CHANGES_MAX.saturating_sub(changing), Vec::new());
    let ordinal =
        |pod: &String| Some((names::ordinal(target.stateful_set, pod)?, observed.domains(pod)));
    let ready: ReadyPods<'_> = observed.pods_ready.iter().filter_map(ordinal).collect();
    for shard in topology.shards.shards() {
        let is_changing = topology.placements.get(&shard.id).is_some_and(|it| !it.is_complete);
        if room == 0 && !is_changing || !may_change(target, shard, topology, observed) {
            continue;
        }
        let current = topology.wanted_pods(shard.id).to_vec();
        let Some(chosen) = choose(target, shard, &current, &ready, &mut held) else { continue };
        let drops_pod = current.iter().any(|pod| !chosen.contains(pod));
        let is_same = !drops_pod && chosen.len() == current.len();
        // A majority completes a change, so the dropped replicas could be needed for the number of copies.
        if is_same || drops_pod && !observed.has_no_failure(shard.id, &chosen) {
            continue;
        }
        room -= usize::from(!is_changing);
        let known = topology.placements.remove(&shard.id);
        let Some(mut placement) = known.or_else(|| first_placement(shard.id, observed)) else {
            requests.push(ShardRequest {
                pods: current,
                shard: shard.id,
                action: ShardAction::Inspect,
            });
            continue;
        };
        // Otherwise the log has named other pods, and the next reconcile chooses again.
        if placement.wanted == current {
            placement.want(chosen);
        }
        topology.placements.insert(shard.id, placement);
    }
    requests
}

/// Lowers the number of replicas of shards without a log, which may be waiting for pods that cannot start.
pub(super) fn reduce_new_placements(target: &ReplicaTarget<'_>, topology: &mut Topology) {
    for (shard, placement) in &mut topology.placements {
        if placement.log.is_none() && (target.replicas as usize) < placement.wanted.len() {
            let pod = |at: u32| {
                names::pod(target.stateful_set, (shard.0 % target.pods + at) % target.pods)
            };
            placement.want((0..target.replicas).map(pod).collect());
            topology.pods.insert(*shard, pod(0));
        }
    }
}

fn may_change(
    target: &ReplicaTarget<'_>,
    shard: &Shard,
    topology: &Topology,
    observed: &Observed,
) -> bool {
    let Some(Placement { wanted, .. }) = topology.placements.get(&shard.id) else {
        let works =
            observed.has_majority(topology, shard.id) && observed.failure(shard.id).is_none();
        return target.replicas != 1 && works;
    };
    let is_unneeded = |pod: &String| Some(target.pods) <= names::ordinal(target.stateful_set, pod);
    wanted.len() != target.replicas as usize
        || is_open(shard) && wanted.iter().any(is_unneeded)
        || observed.most_in_a_domain(wanted).iter().any(|most| 1 < *most)
}

/// Returns `None` while too few pods are ready.
fn choose(
    target: &ReplicaTarget<'_>,
    shard: &Shard,
    current: &[String],
    ready: &ReadyPods<'_>,
    held: &mut ShardCounts,
) -> Option<Vec<String>> {
    let current: Vec<u32> =
        current.iter().filter_map(|pod| names::ordinal(target.stateful_set, pod)).collect();
    // New replicas wait for all pods. Otherwise, the first pods that start would get all of them.
    let may_add = ready.range(..target.pods).count() == target.pods as usize;
    // A closed shard is not copied to fewer pods, which may lack the space for it.
    let needs_copy =
        current.iter().filter(|it| **it < target.pods).count() < target.replicas as usize;
    let may_stay = !may_add || !is_open(shard) && needs_copy;
    let candidate = |(&ordinal, &domains)| Candidate {
        ordinal,
        domains,
        has_log: current.contains(&ordinal),
        is_down: false,
    };
    let is_allowed =
        |pod: &Candidate<'_>| may_add && pod.ordinal < target.pods || may_stay && pod.has_log;
    let candidates: Vec<_> = ready.iter().map(candidate).filter(is_allowed).collect();
    if candidates.len() < target.replicas as usize {
        return None;
    }
    current.iter().for_each(|ordinal| held.remove(*ordinal, is_open(shard)));
    let chosen = held.place(&candidates, target.replicas, is_open(shard));
    Some(chosen.into_iter().map(|ordinal| names::pod(target.stateful_set, ordinal)).collect())
}

/// The placement of a shard that has none in the status, once its pod has reported the log. The log has members if a version
/// without replication has written the status.
fn first_placement(shard: ShardId, observed: &Observed) -> Option<Placement> {
    let (pod, log) = logs(shard, observed)?.first_key_value()?;
    let log = log.as_ref()?;
    Some(match &log.members {
        Some(members) => members.placement(log.id),
        None => Placement::of_single(log.id, pod.clone()),
    })
}

/// The number of working replicas in the shard that has the fewest; `None` while that is unknown.
pub(super) fn fewest_working(topology: &Topology, observed: &Observed) -> Option<usize> {
    let working = |shard: ShardId| {
        let mut pods: Vec<&String> = match topology.placements.get(&shard) {
            Some(placement) if !placement.is_complete => {
                let list = members(topology, shard, observed)?.list().iter();
                list.filter(|it| it.role.is_old_voter()).map(|it| &it.pod).collect()
            }
            _ => topology.wanted_pods(shard).iter().collect(),
        };
        pods.retain(|pod| {
            observed.pods_ready.contains(*pod) && observed.replica_failure(shard, pod).is_none()
        });
        Some(if observed.failure(shard).is_some() { 0 } else { pods.len() })
    };
    let shards = topology.shards.shards().iter().filter(|it| it.state != ShardState::Pending);
    shards.map(|shard| working(shard.id)).min()?
}

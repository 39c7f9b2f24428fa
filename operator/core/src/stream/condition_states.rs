//! The conditions in a stream's status.

use std::collections::BTreeSet;

use model::{ShardId, ShardState};
use resource_rules::Topology;
use resources::conditions::{ConditionState, reasons, types};
use resources::{Stream, StreamDataKey};

use super::check::is_normal_while_joining;
use super::plan::Plan;
use super::{Observed, lost_shards, restarts, volume_size};
use crate::manifests::NodeSet;
use crate::pod_states::{Pods, low_memory};
use crate::status::{self, healthy, not_ready, state, unconfirmed};

/// The maximum number of failures in a message. With all of them, it could exceed the size limit of
/// the status.
const FAILURES_MAX: usize = 5;

/// The conditions of a stream with a valid spec.
pub(super) fn condition_states(
    stream: &Stream,
    plan: &Plan<'_>,
    set: &NodeSet,
    observed: &Observed,
    is_applying: bool,
    former: Option<&str>,
    data_keys: &[StreamDataKey],
) -> Vec<ConditionState> {
    let degraded = degraded(stream, plan, set, observed);
    let mut ready = ready(stream, plan, observed, former);
    let is_pod_missing = degraded.reason == reasons::PODS_MISSING;
    let mut progressing = progressing(plan, set, observed, is_applying, is_pod_missing);
    if let Some(why) = missing_data_key(plan, data_keys) {
        // Writes continue if the stream has an earlier data key.
        let has_pods = [reasons::SERVING, reasons::UNCONFIRMED, reasons::SHARDS_UNAVAILABLE];
        if has_pods.contains(&ready.reason) && data_keys.is_empty() {
            ready = not_ready(reasons::DATA_KEY_MISSING, format!("writes are refused: {why}"));
        }
        if !progressing.holds {
            progressing = state(types::PROGRESSING, true, reasons::DATA_KEY_MISSING, why);
        }
    }
    let mut states = vec![accepted(plan), ready, progressing, degraded];
    if let Some(advice) = format_advice(observed) {
        add_note(&mut states, state(types::DEGRADED, false, reasons::FORMAT_LEVEL_LOW, advice));
    }
    states
}

/// Adds a note to a stream that is not degraded. Other notes can last for good, and must not hide it.
pub(super) fn add_note(states: &mut [ConditionState], note: ConditionState) {
    match states.iter_mut().find(|it| it.condition == types::DEGRADED && !it.holds) {
        Some(state) if state.reason == reasons::HEALTHY => *state = note,
        Some(state) => state.message = format!("{}; {}", state.message, note.message),
        None => {}
    }
}

/// The reason why the master key in the spec is not in use yet, if it is not.
fn missing_data_key(plan: &Plan<'_>, data_keys: &[StreamDataKey]) -> Option<String> {
    let key_id = plan.valid.key_id.as_ref()?;
    let is_missing = !data_keys.iter().any(|key| key.key_id == *key_id);
    is_missing.then(|| {
        format!("no data key under master key {key_id} yet; if this lasts, see the gateways' logs")
    })
}

fn accepted(plan: &Plan<'_>) -> ConditionState {
    match &plan.no_room {
        Some(why) => state(types::ACCEPTED, false, reasons::STATUS_FULL, why.clone()),
        None => status::accepted(),
    }
}

/// True when every shard that takes records does so. New pods without shards do not count.
fn ready(
    stream: &Stream,
    plan: &Plan<'_>,
    observed: &Observed,
    former: Option<&str>,
) -> ConditionState {
    if let Some(objects) = former {
        return not_ready(reasons::FORMER_PODS, format!("waiting for the deletion of {objects}"));
    }
    if let Some(outage) = outage(stream, &plan.topology, observed).filter(|_| !plan.is_restoring) {
        return outage;
    }
    if plan.phase == "CREATING" {
        return not_ready(reasons::SHARDS_NOT_OPEN, join_first(&plan.failures));
    }
    if observed.check.is_none() {
        return unconfirmed();
    }
    let shards = writable(&plan.topology);
    let pods = pods_of(&plan.topology, &shards, observed).message();
    state(types::READY, true, reasons::SERVING, format!("{} shards; {pods}", shards.len()))
}

/// The state of Ready if the stream is known to refuse records.
pub(super) fn outage(
    stream: &Stream,
    topology: &Topology,
    observed: &Observed,
) -> Option<ConditionState> {
    let shards = writable(topology);
    if !shards.iter().all(|shard| observed.has_majority(topology, *shard)) {
        let pods = pods_of(topology, &shards, observed);
        return Some(not_ready(reasons::PODS_NOT_READY, pods.message()));
    }
    let has_failed = shards.iter().any(|shard| observed.failure(*shard).is_some());
    let failures = failures(stream, topology, observed).filter(|_| has_failed)?;
    Some(not_ready(reasons::SHARDS_UNAVAILABLE, failures))
}

/// The shards that have failed, with one cause and what to do.
fn failures(stream: &Stream, topology: &Topology, observed: &Observed) -> Option<String> {
    let shards = topology.pods.iter();
    let failed: Vec<_> =
        shards.filter_map(|(id, pod)| Some((*id, pod, observed.failure(*id)?))).collect();
    let (id, pod, failure) = failed.first()?;
    let place = match topology.placements.get(id) {
        Some(placement) => format!("pods {}", placement.wanted.join(", ")),
        None => format!("pod {pod}"),
    };
    let (count, all, why) = (failed.len(), topology.pods.len(), failure.why());
    let message = format!("{count} of {all} shards are unavailable; {id} on {place}: {why}");
    let ids = failed.iter().map(|(id, ..)| *id);
    let lost: Vec<_> = ids.filter(|id| lost_shards::is_lost(*id, topology, observed)).collect();
    Some(match lost.is_empty() {
        true => message,
        false => format!("{message}. {}", lost_shards::advice(stream, topology, &lost)),
    })
}

fn progressing(
    plan: &Plan<'_>,
    set: &NodeSet,
    observed: &Observed,
    is_applying: bool,
    is_pod_missing: bool,
) -> ConditionState {
    let is_resharding = plan.topology.shards.is_changing() || plan.phase == "UPDATING";
    if is_resharding && plan.phase != "CREATING" {
        let (open, wanted) = (plan.topology.shards.owners().len(), plan.desired.starting().len());
        let mut why = join_first(&plan.failures);
        if why.is_empty() {
            why = format!("{open} open shards, {wanted} wanted");
        }
        if !plan.pending.unready_pods.is_empty() {
            let pods = plan.pending.unready_pods.iter();
            let pods = pods.map(|pod| observed.obstacles.get(pod).unwrap_or(pod).clone());
            why = format!("{why}; not ready: {}", join_first(&pods.collect::<Vec<_>>()));
        }
        return state(types::PROGRESSING, true, reasons::RESHARDING, why);
    }
    let pods = all_pods(set, observed);
    let shards = plan.topology.shards.shards();
    let has_replicas = |shard: &&model::Shard| {
        plan.topology.wanted_pods(shard.id).len() == plan.valid.replicas as usize
            && plan.topology.placements.get(&shard.id).is_none_or(|it| it.is_complete)
    };
    let (done, all) = (shards.iter().filter(has_replicas).count(), shards.len());
    if done < all && plan.phase != "CREATING" {
        let why = format!("{done} of {all} shards have their replicas; {}", pods.message());
        return state(types::PROGRESSING, true, reasons::REPLICATING, why);
    }
    let is_starting = plan.phase == "CREATING" || pods.ready < pods.wanted && !is_pod_missing;
    if is_applying || !observed.is_rolled_out || is_starting {
        return state(types::PROGRESSING, true, reasons::ROLLING_OUT, pods.message());
    }
    state(types::PROGRESSING, false, reasons::UP_TO_DATE, String::new())
}

/// True when records of the stream cannot be read, or when a pod cannot start or has too little memory.
fn degraded(
    stream: &Stream,
    plan: &Plan<'_>,
    set: &NodeSet,
    observed: &Observed,
) -> ConditionState {
    let topology = &plan.topology;
    let readable = shards_in(topology, |state| state != ShardState::Pending);
    let (readable, all) = (pods_of(topology, &readable, observed), all_pods(set, observed));
    if readable.ready < readable.wanted {
        let kept = kept_volume(stream, observed).filter(|_| set.has_replicas);
        return status::degraded(
            reasons::PODS_MISSING,
            readable.message() + &kept.unwrap_or_default(),
        );
    }
    let too_small = volume_size::too_small(stream, observed);
    let bucket = observed.check.as_ref().and_then(|check| check.bucket_problem.clone());
    // Users of a full disk need to see why it is full, and why a larger size has no effect.
    let with_size = |message: String| {
        let causes = bucket.iter().chain(too_small.as_ref().map(|it| &it.message));
        causes.fold(message, |message, cause| format!("{message}; {cause}"))
    };
    if let Some(failures) = failures(stream, topology, observed) {
        return status::degraded(reasons::SHARDS_UNAVAILABLE, with_size(failures));
    }
    if let Some(failed) = failed_replicas(topology, observed) {
        return status::degraded(reasons::REPLICAS_MISSING, with_size(failed));
    }
    if all.obstacle.is_some() {
        return status::degraded(reasons::PODS_MISSING, all.message());
    }
    if let Some(problem) = bucket {
        return status::degraded(reasons::BUCKET_FAILS, problem);
    }
    let note = observed.check.as_ref().and_then(|check| check.io_uring_refused.first()).map(|pod| {
        let message = format!(
            "the seccomp profile or the kernel of pod {pod} denies io_uring, so writes are slower but as \
             durable; set seccomp.installer.enabled in the values of the chart"
        );
        state(types::DEGRADED, false, reasons::IO_URING_REFUSED, message)
    });
    let note =
        shared_domains(topology, observed).or(volume_size::too_large(stream, observed)).or(note);
    too_small.or(low_memory(set.role, &set.settings)).or(note).unwrap_or_else(healthy)
}

/// The savings are rounded, because each change of the status goes to all pods and gateways.
fn format_advice(observed: &Observed) -> Option<String> {
    let sizes = observed.check.as_ref()?.sizes;
    let percent = 10 * sizes.reclaimable_bytes.checked_div(sizes.disk_bytes / 10)?;
    (0 < percent).then(|| {
        format!(
            "format level 2 would free about {percent} % of the stream's disk space; set formatLevel=2 in the values of \
             the chart, which cannot be undone"
        )
    })
}

/// The end of a message, if a lost volume is not replaced.
fn kept_volume(stream: &Stream, observed: &Observed) -> Option<String> {
    observed.lost_volumes.iter().find_map(|(pod, volume)| {
        let why = restarts::reason_to_keep(stream, volume, observed)?;
        Some(format!("; pod {pod} keeps its lost volume {why}. For an empty volume now, delete its claim and then the pod"))
    })
}

/// The number of replicas that have failed, with one cause.
fn failed_replicas(topology: &Topology, observed: &Observed) -> Option<String> {
    let placements = topology.placements.iter();
    let replicas = placements.flat_map(|(id, it)| it.wanted.iter().map(move |pod| (*id, it, pod)));
    let all = replicas.clone().count();
    let mut failed = replicas.filter_map(|(id, placement, pod)| {
        let why = observed.replica_failure(id, pod)?;
        (placement.is_complete || !is_normal_while_joining(why)).then_some((id, pod, why))
    });
    let (id, pod, why) = failed.next()?;
    Some(format!("{} of {all} replicas do not work; {id} on pod {pod}: {why}", 1 + failed.count()))
}

/// A note if a node has a majority of a shard's replicas, or a zone although the cluster has enough zones.
fn shared_domains(topology: &Topology, observed: &Observed) -> Option<ConditionState> {
    let note = |level: usize, reason, domain: &str, advice: &str| {
        let wanted = topology.placements.values().map(|it| &it.wanted).filter(|it| 1 < it.len());
        let count = wanted.filter(|it| it.len() / 2 < observed.most_in_a_domain(it)[level]).count();
        let message = format!(
            "{count} shards have most of their replicas {domain}, which is a single point of failure; {advice}, and delete a pod \
             together with its volume claim so that the pod is rescheduled"
        );
        (0 < count).then(|| state(types::DEGRADED, false, reason, message))
    };
    let has_zones = 3 <= observed.zones.values().collect::<BTreeSet<_>>().len();
    let zone =
        || note(1, reasons::REPLICAS_SHARE_ZONE, "in one zone", "add capacity in the other zones");
    note(0, reasons::REPLICAS_SHARE_NODE, "on one node", "add nodes")
        .or_else(|| has_zones.then(zone)?)
}

/// The shards that take records. For a new stream, those that will take them.
fn writable(topology: &Topology) -> Vec<ShardId> {
    let is_new = topology.shards.owners().len() == 0;
    shards_in(topology, |state| is_new || matches!(state, ShardState::Open | ShardState::Closing))
}

fn shards_in(topology: &Topology, is_relevant: impl Fn(ShardState) -> bool) -> Vec<ShardId> {
    let shards = topology.shards.shards().iter().filter(|shard| is_relevant(shard.state));
    shards.map(|shard| shard.id).collect()
}

fn pods_of<'a>(topology: &Topology, shards: &[ShardId], observed: &'a Observed) -> Pods<'a> {
    let pods: BTreeSet<&String> = shards.iter().flat_map(|id| topology.wanted_pods(*id)).collect();
    let ready = pods.iter().filter(|pod| observed.pods_ready.contains(**pod)).count();
    let obstacle = pods.iter().find_map(|pod| observed.obstacles.get(*pod));
    Pods { ready: count(ready), wanted: count(pods.len()), obstacle }
}

fn all_pods<'a>(set: &NodeSet, observed: &'a Observed) -> Pods<'a> {
    let obstacle = observed.obstacles.values().next();
    Pods { ready: count(observed.pods_ready.len()), wanted: set.pods, obstacle }
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

/// Joins the first texts and adds the number of the others.
fn join_first(all: &[String]) -> String {
    let first = all.iter().take(FAILURES_MAX).map(String::as_str).collect::<Vec<_>>().join("; ");
    match all.len().saturating_sub(FAILURES_MAX) {
        0 => first,
        more => format!("{first}; and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lists_of_failures_are_shortened() {
        let all = |count: usize| (0..count).map(|number| number.to_string()).collect::<Vec<_>>();
        assert_eq!(join_first(&all(0)), "");
        assert_eq!(join_first(&all(5)), "0; 1; 2; 3; 4");
        assert_eq!(join_first(&all(5000)), "0; 1; 2; 3; 4; and 4995 more");
    }
}

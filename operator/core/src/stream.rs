//! Decides how to bring a Stream to its desired state, and what its status reports: a pure function
//! of the observed state.
//!
//! ```text
//!  spec ──validate──► ValidStream ─┬─► NodeSet ──manifests──► apply objects that are missing or differ
//!                                  └─► wanted shards ──model::plan──► status.shards ──► requests to pods
//! ```
//!
//! The operator first writes a change of shards into the status, by compare-and-swap. Then it sends
//! requests to the pods, and their replies lead to the next change. So a new operator can continue
//! from the status alone, whenever the previous one stopped.

mod check;
mod condition_states;
mod lost_shards;
mod placement;
mod plan;
mod recovery;
mod removal;
mod replica_count;
mod replicas;
mod requests;
mod restarts;
mod shard_count;
mod volume_restore;
mod volume_size;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use model::{ShardId, ShardLoad, ShardState, UnixMillis};
use resource_rules::identity::Identified;
use resource_rules::tiered_storage::require_bucket;
use resource_rules::{Topology, names, secret_names, validate};
use resources::conditions::{ConditionState, reasons, types};
use resources::{DeletionPolicy, Stream, StreamSpec, StreamStatus};

use crate::changes::{ObjectChange, differing};
use crate::labels::{PodRole, autoscaler_selector};
use crate::lost_volumes::LostVolume;
use crate::manifests::{NodeSet, Settings, manifests, scheduling};
use crate::obstacles::Obstacles;
use crate::pod_owners::{Children, foreign_object, is_owned_by, owner};
use crate::status::{invalid, report, report_refusal, state};
pub use check::{PodCheck, ShardFailure};
use condition_states::{add_note, condition_states, outage};
use plan::{Plan, continue_reshard};
pub use removal::Removal;
use removal::{delete, former_objects};
pub use replica_count::needs_nodes;
pub use requests::{
    FormerStreams, PodAnswer, PodLogs, PodReply, ShardAction, ShardRequest, failure_reason,
};
pub use restarts::{PodRestart, RestartKind, has_replicas};
pub use shard_count::{SHARDS_FIELDS, SpecEdit, is_owner};
pub use volume_size::BoundClaim;

const BUDGET: &str = "PodDisruptionBudget";
/// The interval between checks of a stream without changes, which remove expired shards.
const EXPIRY_PAUSE: Duration = Duration::from_secs(60);
/// The pause before the next check while a change is in progress. The controller extends it, because
/// replies of pods trigger a check.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// The observed state of a stream in the cluster.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    /// The existing objects for the stream's StatefulSet, by kind.
    pub children: Children,
    /// The objects with the same names that lack the operator's labels, including the Secret.
    pub unlabelled: Children,
    /// Why pods of the set do not run.
    pub obstacles: Obstacles,
    /// The names of the set's pods that are ready.
    pub pods_ready: BTreeSet<String>,
    /// The IP address of each pod by its ordinal, or an empty string.
    pub pod_addresses: Vec<String>,
    /// The node of each pod that is ready.
    pub nodes: BTreeMap<String, String>,
    /// The zone of each node of the cluster that has one.
    pub zones: BTreeMap<String, String>,
    /// The nodes of the cluster, if the stream [`needs_nodes`].
    pub cluster_nodes: Vec<serde_json::Value>,
    /// True when all pods of the set have its newest template.
    pub is_rolled_out: bool,
    /// The uid of each pod that has an older template, and is not being deleted.
    pub outdated_pods: BTreeMap<String, String>,
    /// The pods that wait for a volume which no node can reach.
    pub lost_volumes: BTreeMap<String, LostVolume>,
    /// The claims of the set's volumes. They can exist without the set.
    pub claims: VolumeClaims,
    pub bound_claims: Vec<BoundClaim>,
    /// The other streams of the same pool.
    pub neighbours: Vec<Stream>,
    /// True when this version cannot parse some streams, so that the pool may have more of them.
    pub is_partial: bool,
    /// True when the volumes of the pool keep the logs of deleted streams.
    pub has_kept_logs: bool,
    /// An older stream in the namespace with the same name in the AWS API.
    pub namesake: Option<String>,
    /// The replies of the pods to the last requests.
    pub replies: BTreeMap<ShardId, PodReply>,
    /// The last known load of each shard, for streams in mode OnDemand.
    pub loads: BTreeMap<ShardId, ShardLoad>,
    /// The last check of the pods that are ready; `None` if they have changed since.
    pub check: Option<PodCheck>,
    /// The same for the other streams of the pool, by their names. Only pools with replicas need them.
    pub neighbour_checks: BTreeMap<String, PodCheck>,
    /// A recent jump of the operator's clock, which does not make closed shards expire yet.
    pub clock_jump: Duration,
}

impl Observed {
    /// An object of somebody else with a name that the stream needs, as an error message.
    #[must_use]
    pub fn foreign_object(&self, stream: &Stream) -> Option<String> {
        let members = std::iter::once(stream).chain(&self.neighbours);
        let members: Vec<_> = members.map(|member| &member.metadata).collect();
        foreign_object(&self.unlabelled, &names::stateful_set(stream), &members)
    }

    fn failure(&self, shard: ShardId) -> Option<&ShardFailure> {
        self.check.as_ref()?.failures.get(&shard)
    }

    fn replica_failure(&self, shard: ShardId, pod: &str) -> Option<&String> {
        self.check.as_ref()?.failed_replicas.get(&shard)?.get(pod)
    }

    /// True when the pods have been checked, the shard works, and its replicas on these pods do.
    fn has_no_failure(&self, shard: ShardId, pods: &[String]) -> bool {
        let work = pods.iter().all(|pod| self.replica_failure(shard, pod).is_none());
        self.check.is_some() && self.failure(shard).is_none() && work
    }

    /// The ready pods that may have a log of the shard.
    fn ready_pods(&self, topology: &Topology, shard: ShardId) -> Vec<String> {
        topology.pods_of(shard).filter(|pod| self.pods_ready.contains(*pod)).cloned().collect()
    }

    /// True when most of the shard's wanted pods are ready.
    fn has_majority(&self, topology: &Topology, shard: ShardId) -> bool {
        let wanted = topology.wanted_pods(shard);
        wanted.len() / 2 < wanted.iter().filter(|pod| self.pods_ready.contains(*pod)).count()
    }

    /// The failure domains of a pod that is ready: its node and its zone.
    fn domains(&self, pod: &str) -> Domains<'_> {
        let node = self.nodes.get(pod);
        [node, node.and_then(|node| self.zones.get(node))]
    }

    /// The largest number of these pods on one node, and in one zone.
    fn most_in_a_domain(&self, pods: &[String]) -> [usize; 2] {
        std::array::from_fn(|level| {
            let domains = || pods.iter().filter_map(|pod| self.domains(pod)[level]);
            let count = |domain| domains().filter(|other| *other == domain).count();
            domains().map(count).max().unwrap_or_default()
        })
    }
}

/// A node and a zone, as far as they are known.
type Domains<'a> = [Option<&'a String>; 2];

/// The volume claims of a set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VolumeClaims {
    /// The number of all claims.
    pub all: usize,
    /// The number of deleted claims that still exist, because a pod uses them.
    pub deleting: usize,
    /// The number of pods up to the last one with a claim that is not deleted.
    pub pods: u32,
}

/// The next changes for a stream.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Decision {
    /// Objects to apply, in this order.
    pub changes: Vec<ObjectChange>,
    /// Requests to pods. The operator sends them together, after it has stored the status.
    pub requests: Vec<ShardRequest>,
    /// The shards whose load the operator measures at intervals, with their pods.
    pub measured_shards: Vec<(ShardId, String)>,
    /// The other shards with a log, with those of their pods that are ready. The operator checks them at intervals.
    pub checked_shards: Vec<(ShardId, Vec<String>)>,
    /// The new status. The operator stores it only if the stream has not changed since it was read.
    pub status: StreamStatus,
    /// A change of the spec. The operator writes it together with the finalizer, or when there is
    /// nothing else to change.
    pub edit: Option<SpecEdit>,
    /// A new value of the annotation with the identity. The operator writes it like `edit`.
    pub identity: Option<String>,
    /// The text of a warning event.
    pub warning: Option<String>,
    pub finalizer: Finalizer,
    /// True to store the [way back](crate::deleted) of the deleted stream, before anything is removed.
    pub keeps: bool,
    /// Objects to delete.
    pub removal: Option<Removal>,
    pub restart: Option<PodRestart>,
    /// The time until the next check, unless a change triggers one before.
    pub next: Option<Duration>,
}

/// The change of the finalizer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Finalizer {
    /// No change.
    #[default]
    Keep,
    /// Add the finalizer before any object is created.
    Add,
    /// Remove the finalizer, because the deletion is complete.
    Remove,
}

/// Decides on the next changes for a stream.
#[must_use]
pub fn decide(
    stream: &Stream,
    settings: &Settings,
    observed: &Observed,
    now: UnixMillis,
) -> Decision {
    let mut status = stream.status.clone().unwrap_or_default();
    let before = status.clone();
    status.pod_addresses.clone_from(&observed.pod_addresses);
    let topology = Topology::of(&status);
    if stream.metadata.deletion_timestamp.is_some() {
        // With an inconsistent status, the pods of the shards are unknown: the deletion does not
        // wait for their logs.
        return delete(stream, status, topology.ok().flatten(), observed, settings, now);
    }
    let is_outdated = shard_count::is_outdated(stream);
    let without_count = is_outdated.then(|| {
        let spec = StreamSpec { shard_count: None, ..stream.spec.clone() };
        Stream { spec, ..stream.clone() }
    });
    let stream = without_count.as_ref().unwrap_or(stream);
    let topology = match topology {
        Ok(topology) => topology,
        Err(error) => {
            return refuse(
                stream,
                status,
                invalid(error.to_string()),
                None,
                observed,
                settings,
                now,
            );
        }
    };
    let valid = match validate(stream) {
        Ok(valid) => valid,
        Err(errors) => {
            let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
            return refuse(
                stream,
                status,
                invalid(errors.join("; ")),
                topology,
                observed,
                settings,
                now,
            );
        }
    };
    if let Some(other) = &observed.namesake {
        let why = format!(
            "spec.streamName: Stream {other} has the name {} in the AWS API already; delete one of them",
            valid.name
        );
        return refuse(stream, status, invalid(why), topology, observed, settings, now);
    }
    let bucket = require_bucket(
        stream.spec.tiered_storage.as_ref(),
        valid.restore_from.is_some(),
        settings.tiered_storage.as_ref(),
    );
    let bucket_error = bucket.err().map(|error| error.to_string());
    if let Some(why) = scheduling::spec_error(stream.spec.pods.as_ref()).or(bucket_error) {
        return refuse(stream, status, invalid(why), topology, observed, settings, now);
    }
    if let Some(why) = observed.foreign_object(stream) {
        let refusal = state(types::ACCEPTED, false, reasons::REFUSED, why);
        // No watch reports the deletion of that object.
        let refused = refuse(stream, status, refusal, topology, observed, settings, now);
        return Decision { next: Some(RETRY_PAUSE), ..refused };
    }
    let finalizers = stream.metadata.finalizers.iter().flatten();
    if !finalizers.into_iter().any(|name| name == names::FINALIZER) {
        // The next check continues with the finalizer in place.
        let edit = shard_count::for_new_stream(stream, &valid);
        return Decision {
            status,
            edit,
            identity: missing_identity(stream),
            finalizer: Finalizer::Add,
            ..Decision::default()
        };
    }

    if let Some(count) = replica_count::missing(stream, topology.as_ref(), observed, settings) {
        let (status, edit) = (before, Some(SpecEdit::Replicas(count)));
        return Decision { status, edit, next: Some(RETRY_PAUSE), ..Decision::default() };
    }

    let former = former_objects(stream, observed);
    // Existing pods belong to the former StatefulSet with this name.
    let without_pods =
        former.as_ref().map(|_| Observed { pods_ready: [].into(), ..observed.clone() });
    let observed = without_pods.as_ref().unwrap_or(observed);
    let set_name = names::stateful_set(stream);
    let mut plan = Plan::new(stream, &valid, &status, topology, observed, &set_name, settings);
    plan.advance(stream, &status, observed, now);
    let set = node_set(stream, &plan.topology, plan.pods(), observed, settings);
    let mut changes = missing(&set, settings, observed);
    changes.retain(|change| former.is_none() || change.kind != "StatefulSet");
    changes
        .extend(volume_size::expansions(stream, observed).into_iter().filter(|_| former.is_none()));

    let all_ready = set.pods as usize <= observed.pods_ready.len();
    status.stateful_set = Some(set_name.clone());
    let has_shard_per_pod = !valid.pool && valid.shards_per_pod == 1 && valid.replicas == 1;
    status.selector = Some(autoscaler_selector(&set_name, has_shard_per_pod));
    plan.write_to(&mut status);
    if let Some(working) = replicas::fewest_working(&plan.topology, observed) {
        let wanted = valid.replicas as usize;
        status.working_replicas = Some(format!("{}/{wanted}", working.min(wanted)));
    }
    let (is_applying, data_keys) = (changes.iter().any(|it| it.kind != BUDGET), &status.data_keys);
    let mut states =
        condition_states(stream, &plan, &set, observed, is_applying, former.as_deref(), data_keys);
    if let Some(note) = replica_count::note(stream, settings) {
        add_note(&mut states, note);
    }
    finish_status(stream, &mut status, &states, now);
    let measured_shards = plan.measured_shards();
    let is_status_current = status == before;
    let edit = match is_outdated {
        true => Some(shard_count::release(stream)),
        false => shard_count::missing(stream, &plan),
    };
    let finished = lost_shards::finished_annotation(stream, &plan.topology, observed);
    // A restore has yet to read it.
    let finished = finished.filter(|_| plan.phase != "CREATING");
    let edit = edit.or(finished.map(SpecEdit::RemoveAnnotation));
    let checked_shards = checked_shards(&plan.topology, observed);
    let restart = restarts::next(stream, &plan.topology, &set.evictions, observed, settings)
        .filter(|_| former.is_none());
    let requests = plan.pending.requests;
    let settled = requests.is_empty()
        && is_status_current
        && changes.is_empty()
        && all_ready
        && restart.is_none();
    Decision {
        changes,
        requests,
        measured_shards,
        checked_shards,
        status,
        finalizer: Finalizer::Keep,
        edit: edit.filter(|_| is_status_current),
        // Its absence marks a copy from an earlier version.
        identity: missing_identity(stream).filter(|_| !before.shards.is_empty()),
        warning: plan.warning,
        keeps: false,
        removal: None,
        restart,
        next: Some(if settled { EXPIRY_PAUSE } else { RETRY_PAUSE }),
    }
}

/// The owner of a hidden stream writes its identity.
fn missing_identity(stream: &Stream) -> Option<String> {
    stream.missing_identity().filter(|_| !stream.has_owner_resource())
}

fn checked_shards(topology: &Topology, observed: &Observed) -> Vec<(ShardId, Vec<String>)> {
    let shards = topology.shards.shards().iter().filter(|shard| shard.state != ShardState::Pending);
    let placed = shards.map(|shard| (shard.id, observed.ready_pods(topology, shard.id)));
    placed.filter(|(_, pods)| !pods.is_empty()).collect()
}

fn node_set(
    stream: &Stream,
    topology: &Topology,
    pods: u32,
    observed: &Observed,
    settings: &Settings,
) -> NodeSet {
    let (storage, is_pooled) =
        (stream.spec.storage.clone().unwrap_or_default(), stream.spec.pool.is_some());
    let members = std::iter::once(stream).chain(&observed.neighbours);
    let has_egress = settings.has_bucket(members.clone());
    let tiers = Vec::from_iter(members.filter_map(|it| it.spec.tiered_storage.as_ref()));
    NodeSet {
        role: PodRole::Stream,
        name: names::stateful_set(stream),
        namespace: stream.metadata.namespace.clone().unwrap_or_default(),
        owners: owners(stream, observed),
        pods,
        evictions: restarts::evictions(stream, topology, observed),
        has_replicas: has_replicas(stream, &observed.neighbours),
        has_egress,
        class_name: if is_pooled { None } else { storage.class_name },
        volume_size: match (is_pooled, storage.size) {
            (true, _) => settings.pool_volume_size.clone(),
            (false, size) => size.unwrap_or_else(|| volume_size::DEFAULT_SIZE.to_owned()),
        },
        volume_owner: None,
        secrets: secret_names(&tiers),
        config_maps: BTreeSet::new(),
        retains_volumes: storage.deletion_policy == Some(DeletionPolicy::Retain),
        settings: stream.spec.pods.clone().unwrap_or_default(),
    }
}

/// The owners of all objects for a stream's set: the stream, or all streams of its pool. So
/// Kubernetes deletes the objects of a pool together with its last stream.
#[must_use]
pub fn owners(stream: &Stream, observed: &Observed) -> Vec<OwnerReference> {
    let set = observed.children.get("StatefulSet");
    // A stream that is deleted with `--cascade=orphan` must not become an owner again.
    let neighbours = observed.neighbours.iter().map(|other| &other.metadata).filter(|other| {
        other.deletion_timestamp.is_none() || set.is_some_and(|set| is_owned_by(set, other))
    });
    let members = std::iter::once(&stream.metadata).chain(neighbours);
    let mut owners: Vec<_> =
        members.map(|member| owner("Stream", member, stream.spec.pool.is_none())).collect();
    owners.sort_by(|left, right| left.uid.cmp(&right.uid));
    owners
}

/// Objects that are missing or differ from the wanted ones, in the order in which they are applied.
fn missing(set: &NodeSet, settings: &Settings, observed: &Observed) -> Vec<ObjectChange> {
    differing(manifests(set, settings).objects(), &observed.children)
}

fn finish_status(
    stream: &Stream,
    status: &mut StreamStatus,
    states: &[ConditionState],
    now: UnixMillis,
) {
    let generation = stream.metadata.generation.unwrap_or_default();
    status.observed_generation = Some(generation);
    status.conditions = report(&status.conditions, states, generation, now);
}

/// Reports the errors of a stream without changing anything that runs. A reshard in progress is
/// completed, because records wait for it, and so is a change of replicas. The disruption budget
/// keeps following the replicas.
fn refuse(
    stream: &Stream,
    mut status: StreamStatus,
    refusal: ConditionState,
    mut topology: Option<Topology>,
    observed: &Observed,
    settings: &Settings,
    now: UnixMillis,
) -> Decision {
    let mut decision = Decision::default();
    if let Some(topology) = &mut topology {
        replicas::confirm(topology, observed);
        if topology.shards.is_changing() {
            let abandoned = lost_shards::abandoned(stream, topology, observed, settings).removed;
            decision.requests = continue_reshard(topology, &abandoned, observed).requests;
            decision.next = Some(RETRY_PAUSE);
        }
        replicas::add_inspections(&mut decision.requests, topology, observed);
        topology.write_to(&mut status);
        if observed.children.contains_key(BUDGET) {
            let set = node_set(stream, topology, 0, observed, settings);
            decision.changes = missing(&set, settings, observed);
            decision.changes.retain(|change| change.kind == BUDGET);
        }
    }
    let outage = topology.as_ref().and_then(|topology| outage(stream, topology, observed));
    decision.checked_shards = topology.iter().flat_map(|it| checked_shards(it, observed)).collect();
    let (before, generation) = (&status.conditions, stream.metadata.generation.unwrap_or_default());
    status.conditions = report_refusal((before, before), refusal, outage, generation, now);
    status.observed_generation = Some(generation);
    Decision { status, ..decision }
}

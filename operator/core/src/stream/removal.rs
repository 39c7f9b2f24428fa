//! The deletion of a stream, and the objects of a deleted stream for which a new one must wait.
//!
//! ```text
//!  own pods, or last stream of a pool    StatefulSet, and with it its pods ──► volume claims ──► finalizer
//!  other streams stay in the pool        the stream's logs on its pods ─────────────────────────► finalizer
//! ```
//!
//! A stream with a [way back](crate::deleted) leaves its logs and its objects: the volumes outlive their claims, and a pool keeps its
//! claims. Otherwise, the pods first delete or complete the objects of tiered storage, because only they have the credentials. With `--cascade=orphan`, only the finalizer is removed.
//!
//! The order matters, because a deleted claim exists until the last pod that uses it is gone. If a
//! new stream took over the StatefulSet too early, its pods would write to volumes that are about
//! to disappear.

use model::{Shard, ShardId, ShardState, UnixMillis};
use resource_rules::deletion::kept_until;
use resource_rules::tiered_storage::TierSettings;
use resource_rules::{Topology, names};
use resources::conditions::{ConditionState, reasons, types};
use resources::{DeletionPolicy, Stream, StreamStatus};
use serde_json::{Value, json};

use super::{
    Decision, Finalizer, Observed, PodReply, RETRY_PAUSE, ShardAction, ShardRequest, finish_status,
};
use crate::deleted::needs_way_back;
use crate::manifests::Settings;
use crate::pod_owners::{is_orphaning, is_owned_by};

/// Objects to delete. The operator looks them up in the API server, because its local copies may be
/// old.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Removal {
    /// A StatefulSet. It exists until its pods are gone.
    StatefulSet {
        name: String,
        /// The uid of the observed StatefulSet, because a new one may have the same name by now.
        uid: Option<String>,
    },
    /// The volume claims of a StatefulSet that is gone, by its name.
    VolumeClaims(String),
}

/// The next step of a deletion.
enum RemainingWork {
    Nothing,
    /// The objects in the bucket. There are no requests while no pod is ready.
    Objects(Vec<ShardRequest>),
    Requests(Vec<ShardRequest>),
    Removal(Removal),
    /// Wait until these objects are deleted.
    Wait(String),
}

pub(super) fn delete(
    stream: &Stream,
    mut status: StreamStatus,
    topology: Option<Topology>,
    observed: &Observed,
    settings: &Settings,
    now: UnixMillis,
) -> Decision {
    if needs_way_back(&json!(stream), settings) && !is_orphaned(stream, observed) {
        return Decision { status, keeps: true, ..Decision::default() };
    }
    let objects =
        topology.as_ref().and_then(|it| remaining_objects(stream, it, observed, settings));
    let remaining = objects.map_or_else(
        || remaining_work(stream, topology, observed, settings),
        RemainingWork::Objects,
    );
    status.phase = Some("DELETING".to_owned());
    let message = match &remaining {
        RemainingWork::Wait(objects) => format!("waiting for the deletion of {objects}"),
        RemainingWork::Objects(_) if kept_until(&stream.metadata).is_some() => format!(
            "waiting until the pods have uploaded the last records for Retain; their logs have the errors. To leave the bucket as it is, \
            set spec.tieredStorage.enabled to false. Pods of Leat 0.2 need the annotation {}=true",
            names::ERASE
        ),
        RemainingWork::Objects(_) => {
            "waiting until the pods have deleted the objects in the bucket, or have uploaded the last records for Retain; \
            their logs have the errors. To leave the bucket as it is, set spec.tieredStorage.deletionPolicy to Retain, and enabled to false"
                .to_owned()
        }
        RemainingWork::Requests(requests) => {
            format!("waiting for the deletion of the logs of {} shards", requests.len())
        }
        RemainingWork::Removal(_) | RemainingWork::Nothing => String::new(),
    };
    let state = ConditionState {
        condition: types::READY,
        holds: false,
        reason: reasons::DELETING,
        message,
    };
    finish_status(stream, &mut status, &[state], now);
    let mut decision = Decision { status, next: Some(RETRY_PAUSE), ..Decision::default() };
    match remaining {
        RemainingWork::Nothing => decision.finalizer = Finalizer::Remove,
        RemainingWork::Objects(requests) | RemainingWork::Requests(requests) => {
            decision.requests = requests
        }
        RemainingWork::Removal(removal) => decision.removal = Some(removal),
        RemainingWork::Wait(_) => {}
    }
    decision
}

/// Returns the requests to delete the stream's objects, or to complete those that are retained, unless that is done.
fn remaining_objects(
    stream: &Stream,
    topology: &Topology,
    observed: &Observed,
    settings: &Settings,
) -> Option<Vec<ShardRequest>> {
    let tier = TierSettings::of(stream, settings.tiered_storage.as_ref())?;
    let has_pods = observed.children.get("StatefulSet").is_some_and(|set| !is_being_deleted(set));
    let had_records = topology.shards.shards().iter().any(|it| it.state != ShardState::Pending);
    // Retained volumes keep their logs, which a request would remove. Their pods upload when they stop.
    let retains_volumes = stream.spec.storage.as_ref().and_then(|it| it.deletion_policy)
        == Some(DeletionPolicy::Retain);
    let is_kept = kept_until(&stream.metadata).is_some();
    let is_final = retains_volumes
        || if tier.retains_objects { tier.upload_interval.is_none() } else { is_kept };
    if is_final || !has_pods || !had_records || is_released(stream, observed) {
        return None;
    }
    let (action, done) = match is_kept {
        true => (ShardAction::Upload, PodReply::Uploaded),
        // Each pod deletes all objects of the stream, after it has stopped its uploads.
        false => (ShardAction::Remove, PodReply::Removed),
    };
    let request = |shard: &ShardId| {
        let pods = observed.ready_pods(topology, *shard);
        (!pods.is_empty()).then_some(ShardRequest { pods, shard: *shard, action })
    };
    let requests: Vec<_> = topology.pods.keys().filter_map(request).collect();
    let is_done = |it: &ShardRequest| observed.replies.get(&it.shard) == Some(&done);
    // But only the pods of a shard can upload its records.
    let lacks_pod = |it: &Shard| it.state != ShardState::Pending && request(&it.id).is_none();
    let waits = requests.is_empty()
        || tier.retains_objects && topology.shards.shards().iter().any(lacks_pod);
    (waits || !requests.iter().all(is_done)).then_some(requests)
}

fn remaining_work(
    stream: &Stream,
    topology: Option<Topology>,
    observed: &Observed,
    settings: &Settings,
) -> RemainingWork {
    if is_released(stream, observed) {
        return RemainingWork::Nothing;
    }
    let storage = stream.spec.storage.as_ref();
    let retains = storage.and_then(|s| s.deletion_policy) == Some(DeletionPolicy::Retain);
    // If all streams of a pool are deleted, as with their namespace, there may be no pods left to
    // send requests to.
    let is_staying = |other: &Stream| other.metadata.deletion_timestamp.is_none();
    let has_neighbours = observed.neighbours.iter().any(is_staying) || observed.is_partial;
    let is_kept = |it: &Stream| kept_until(&it.metadata).is_some();
    let will_be_kept = |it: &Stream| is_kept(it) || needs_way_back(&json!(it), settings);
    // The volumes of a pool stay while they have the logs of another stream, even a deleted one.
    let is_shared = stream.spec.pool.is_some()
        && (has_neighbours
            || observed.has_kept_logs
            || observed.neighbours.iter().any(will_be_kept));
    let name = names::stateful_set(stream);
    match observed.children.get("StatefulSet") {
        Some(set) if is_being_deleted(set) => {
            RemainingWork::Wait(format!("StatefulSet {name} and its pods"))
        }
        Some(_) if is_shared && (has_neighbours || !is_kept(stream)) => {
            let Some(topology) = topology.filter(|_| !retains && !is_kept(stream)) else {
                return RemainingWork::Nothing;
            };
            let has_log = |shard: &ShardId| observed.replies.get(shard) != Some(&PodReply::Removed);
            let request = |shard| {
                let pods = topology.pods_of(shard).cloned().collect();
                ShardRequest { pods, shard, action: ShardAction::Remove }
            };
            // Each round of replies replaces the previous one, so all shards are asked again.
            match topology.pods.keys().any(has_log) {
                true => {
                    RemainingWork::Requests(topology.pods.keys().copied().map(request).collect())
                }
                false => RemainingWork::Nothing,
            }
        }
        Some(set) => {
            let uid = set["metadata"]["uid"].as_str().map(str::to_owned);
            RemainingWork::Removal(Removal::StatefulSet { name, uid })
        }
        None if retains || is_shared || stream.spec.pool.is_some() && is_kept(stream) => {
            RemainingWork::Nothing
        }
        None if observed.claims.deleting < observed.claims.all => {
            RemainingWork::Removal(Removal::VolumeClaims(name))
        }
        None if 0 < observed.claims.all => {
            RemainingWork::Wait(format!("{} volume claims of {name}", observed.claims.all))
        }
        None => RemainingWork::Nothing,
    }
}

/// True if the stream is deleted without its objects. Kubernetes may have finished its part before the operator looks.
///
/// A deletion in the foreground releases the objects of a pool in the same way, so a stream in a pool never counts as orphaned.
fn is_orphaned(stream: &Stream, observed: &Observed) -> bool {
    stream.spec.pool.is_none() && is_released(stream, observed)
}

/// True if the stream no longer owns its objects.
fn is_released(stream: &Stream, observed: &Observed) -> bool {
    let is_released = |child: &Value| !is_owned_by(child, &stream.metadata);
    let (set, mut others) = (observed.children.get("StatefulSet"), observed.children.values());
    is_orphaning(&stream.metadata) || set.or_else(|| others.next()).is_some_and(is_released)
}

/// The objects of a deleted stream or pool with the same name. The pods of this stream are created
/// when these objects are gone.
pub(super) fn former_objects(stream: &Stream, observed: &Observed) -> Option<String> {
    let name = names::stateful_set(stream);
    match observed.children.get("StatefulSet") {
        Some(set) if is_being_deleted(set) => Some(format!("StatefulSet {name} and its pods")),
        // Deleted claims of a live set are from a scale-down. Kubernetes handles them if the pods
        // come back.
        Some(_) => None,
        None if 0 < observed.claims.deleting => {
            Some(format!("{} volume claims of {name}", observed.claims.deleting))
        }
        None => None,
    }
}

fn is_being_deleted(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

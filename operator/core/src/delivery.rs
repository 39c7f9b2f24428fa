//! Decides how to bring a DeliveryStream to its desired state, and what its status reports: a pure
//! function of the observed state.
//!
//! ```text
//!  DirectPut ──► a Stream of its own, which stores the records of producers until they are delivered
//!  pods      ──► a StatefulSet in role `delivery`, whose pods read the DeliveryStreams that are assigned to them
//! ```
//!
//! Pods read the destination from the resource itself, so a change of it restarts no pod.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, OwnerReference};
use model::UnixMillis;
use resource_rules::delivery::{SourceSettings, destination_version, destination_version_hash};
use resource_rules::{names, secret_names, validate_delivery_stream};
use resources::conditions::{ConditionState, reasons, types};
use resources::delivery_stream::{DeliveryPod, DeliveryStreamStatus};
use resources::pods::PodSettings;
use resources::{DeliveryStream, Stream};
use serde_json::{Map, Value, json};

use crate::labels::PodRole;
use crate::manifests::{NodeSet, Settings, manifests, scheduling};
use crate::obstacles::Obstacles;
use crate::pod_owners::{Children, foreign_object, foreign_stream, owner};
use crate::pod_states::{Pods, is_current, stream_outage};
use crate::status::{
    accepted, degraded, invalid, not_ready, report, report_refusal, state, time, unconfirmed,
};
use crate::stream::{ObjectChange, differing};

/// The pause before the next check of a delivery stream that is not in its desired state. A change
/// of its objects triggers a check at once.
const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// The interval between checks of a delivery stream in its desired state, which renew certificates.
const LOOK_PAUSE: Duration = Duration::from_secs(60);
/// The maximum length of an error in a condition.
const FAILURE_CHARS_MAX: usize = 500;

/// The observed state of a delivery stream in the cluster.
#[derive(Clone, Debug, Default)]
pub struct DeliveryObserved {
    /// The existing objects with the names of the StatefulSet's objects, by kind, including its
    /// Secret.
    pub children: Children,
    /// Why pods of the StatefulSet do not run.
    pub obstacles: Obstacles,
    /// The source Stream: the one in the spec, or the one that stores the records of producers.
    pub source: Option<Stream>,
    /// All delivery streams of the same pods, including this one.
    pub members: Vec<DeliveryStream>,
    /// An older delivery stream in the namespace with the same name in the AWS API.
    pub namesake: Option<String>,
}

/// The next changes for a delivery stream.
#[derive(Clone, Debug, PartialEq)]
pub struct DeliveryDecision {
    /// Objects to apply, in this order.
    pub changes: Vec<ObjectChange>,
    /// The owners of all objects for the pods, also of their Secret. Empty when the Secret must not
    /// be written.
    pub owners: Vec<OwnerReference>,
    /// The new status.
    pub status: DeliveryStreamStatus,
    /// The time until the next check, unless a change triggers one before.
    pub next: Duration,
}

/// The delivery streams that run on the same pods as this one.
pub fn delivery_members<'a>(
    stream: &DeliveryStream,
    all: impl Iterator<Item = &'a DeliveryStream>,
) -> Vec<DeliveryStream> {
    let set = names::delivery_set(stream);
    let mut members: Vec<DeliveryStream> = all
        .filter(|other| other.metadata.namespace == stream.metadata.namespace)
        .filter(|other| names::delivery_set(other) == set)
        .filter(|other| other.metadata.uid != stream.metadata.uid)
        .filter(|other| other.metadata.deletion_timestamp.is_none())
        .cloned()
        .collect();
    members.push(stream.clone());
    members.sort_by(|left, right| left.metadata.uid.cmp(&right.metadata.uid));
    members
}

/// The name of an older delivery stream in the namespace with the same name in the AWS API, which
/// keeps that name.
pub fn delivery_namesake<'a>(
    stream: &DeliveryStream,
    all: impl Iterator<Item = &'a DeliveryStream>,
) -> Option<String> {
    let age = |stream: &DeliveryStream| {
        let created = stream.metadata.creation_timestamp.as_ref().map(|time| time.0);
        (created, stream.metadata.uid.clone())
    };
    let mut older = all
        .filter(|other| other.metadata.namespace == stream.metadata.namespace)
        .filter(|other| other.delivery_stream_name() == stream.delivery_stream_name())
        .filter(|other| age(other) < age(stream));
    older.next()?.metadata.name.clone()
}

/// True when the delivery stream reads a Stream that it does not own. Its checkpoints there must be
/// deleted before the resource is.
#[must_use]
pub fn has_named_source(stream: &DeliveryStream) -> bool {
    named_source(stream).is_some()
}

/// Decides on the next changes for a delivery stream. A deleted one needs none: Kubernetes deletes
/// the objects that it owns.
#[must_use]
pub fn decide_delivery(
    stream: &DeliveryStream,
    settings: &Settings,
    observed: &DeliveryObserved,
    now: UnixMillis,
) -> DeliveryDecision {
    let mut status = stream.status.clone().unwrap_or_default();
    let generation = stream.metadata.generation.unwrap_or_default();
    status.observed_generation = Some(generation);
    let spec_errors = spec_errors(stream);
    let is_invalid = spec_errors.is_some();
    let pods = Pods::of(&observed.children, &observed.obstacles);
    if let Some(refusal) = spec_errors.map(invalid).or_else(|| name_conflict(stream, observed)) {
        let before = &status.conditions;
        status.conditions =
            report_refusal((before, before), refusal, pods.outage(), generation, now);
        // A conflict with another object may be resolved soon.
        let next = if is_invalid { LOOK_PAUSE } else { RETRY_PAUSE };
        return DeliveryDecision { changes: Vec::new(), owners: Vec::new(), status, next };
    }
    let set = node_set(stream, observed);
    let pods = Pods { wanted: set.pods, ..pods };
    let owners = set.owners.clone();
    let mut changes = source_change(stream, observed).into_iter().collect::<Vec<_>>();
    changes.extend(differing(manifests(&set, settings).objects(), &observed.children));

    let version = destination_version(stream);
    if status.destination_version.is_some_and(|before| before != version) {
        status.destination_changed = Some(time(now));
    }
    status.destination_version = Some(version);
    status.destination_digest = Some(destination_version_hash(&stream.spec));
    status.destination = stream.spec.destination.names().first().map(|name| (*name).to_owned());
    status.pods.retain(|pod| names::ordinal(&set.name, &pod.pod).is_some_and(|at| at < set.pods));
    status.stateful_set = Some(set.name.clone());
    let has_source = observed.source.as_ref().is_some_and(is_in_service);
    // A delivery stream with a named source is in service at once: nothing is created for it, and
    // its source may come and go.
    if has_source || has_named_source(stream) {
        status.phase = Some("ACTIVE".to_owned());
    } else {
        status.phase.get_or_insert_with(|| "CREATING".to_owned());
    }
    let error = last_error(&status.pods, generation);
    let states = [
        accepted(),
        ready(stream, observed, &status.pods, pods, error.clone()),
        pods.progressing(!changes.is_empty()),
        match error {
            Some(error) => degraded(reasons::DESTINATION_FAILS, error),
            None => pods.health(set.role, &set.settings),
        },
    ];
    status.conditions = report(&status.conditions, &states, generation, now);
    let is_settled = changes.is_empty() && has_source && pods.ready == pods.wanted;
    let next = if is_settled { LOOK_PAUSE } else { RETRY_PAUSE };
    DeliveryDecision { changes, owners, status, next }
}

fn spec_errors(stream: &DeliveryStream) -> Option<String> {
    let Err(errors) = validate_delivery_stream(stream) else {
        return scheduling::spec_error(stream.spec.pods.as_ref());
    };
    let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
    Some(errors.join("; "))
}

/// The state of Accepted if another resource or object has a name that the delivery stream needs.
fn name_conflict(stream: &DeliveryStream, observed: &DeliveryObserved) -> Option<ConditionState> {
    if let Some(other) = &observed.namesake {
        let name = stream.delivery_stream_name();
        return Some(invalid(format!(
            "spec.deliveryStreamName: DeliveryStream {other} has the name {name} in the AWS API already; delete one of them"
        )));
    }
    let members: Vec<_> = observed.members.iter().map(|member| &member.metadata).collect();
    if let Some(why) = foreign_object(&observed.children, &names::delivery_set(stream), &members) {
        return Some(invalid(why));
    }
    let source = observed.source.as_ref().filter(|_| named_source(stream).is_none())?;
    foreign_stream(source, "DeliveryStream", &stream.metadata)
}

/// The name of the source Stream in the spec; `None` for DirectPut.
fn named_source(stream: &DeliveryStream) -> Option<&str> {
    let source = stream.spec.source.as_ref()?.stream.as_ref()?;
    Some(&source.name)
}

fn is_in_service(source: &Stream) -> bool {
    let phase = source.status.as_ref().and_then(|status| status.phase.as_deref());
    matches!(phase, Some("ACTIVE" | "UPDATING")) && source.metadata.deletion_timestamp.is_none()
}

fn node_set(stream: &DeliveryStream, observed: &DeliveryObserved) -> NodeSet {
    let is_own = stream.spec.pool.is_none();
    let members = &observed.members;
    let pods = members.iter().map(|member| member.spec.replicas.unwrap_or(1)).max();
    // All members of a pool must lead to the same settings, so the first member with settings
    // counts.
    let settings = members.iter().find_map(|member| member.spec.pods.clone());
    NodeSet {
        role: PodRole::Delivery,
        name: names::delivery_set(stream),
        namespace: stream.metadata.namespace.clone().unwrap_or_default(),
        owners: members
            .iter()
            .map(|member| owner("DeliveryStream", &member.metadata, is_own))
            .collect(),
        pods: pods.unwrap_or(1),
        class_name: None,
        volume_size: String::new(),
        retains_volumes: false,
        volume_owner: None,
        secrets: members.iter().flat_map(|member| secret_names(&member.spec)).collect(),
        config_maps: BTreeSet::new(),
        settings: settings.unwrap_or_default(),
    }
}

/// The change of the Stream that stores the records of producers, if there is one and it differs.
fn source_change(stream: &DeliveryStream, observed: &DeliveryObserved) -> Option<ObjectChange> {
    let SourceSettings::DirectPut { shard_count, retention_hours } =
        SourceSettings::of(&stream.spec)
    else {
        return None;
    };
    let mut spec = Map::new();
    spec.insert("shardCount".to_owned(), json!(shard_count));
    spec.insert("retentionPeriodHours".to_owned(), json!(retention_hours));
    if let Some(encryption) = &stream.spec.encryption {
        spec.insert("encryption".to_owned(), json!(encryption));
    }
    if let Some(pool) = &stream.spec.pool {
        spec.insert("pool".to_owned(), json!(pool));
    }
    if let Some(storage) = &stream.spec.storage {
        spec.insert("storage".to_owned(), json!(storage));
    }
    // The other settings could move existing pods away from their volumes.
    let PodSettings { image_pull_secrets, priority_class_name, .. } =
        stream.spec.pods.clone().unwrap_or_default();
    let pods = PodSettings { image_pull_secrets, priority_class_name, ..PodSettings::default() };
    if pods != PodSettings::default() && stream.spec.pool.is_none() {
        spec.insert("pods".to_owned(), json!(pods));
    }
    let name = names::source_stream(stream.metadata.name.as_deref().unwrap_or_default());
    let object = json!({
        "apiVersion": resources::API_VERSION,
        "kind": "Stream",
        "metadata": {
            "name": name,
            "namespace": stream.metadata.namespace,
            "ownerReferences": [owner("DeliveryStream", &stream.metadata, true)],
        },
        "spec": spec,
    });
    let existing = observed.source.as_ref().map(|source| ("Stream", json!(source)));
    differing(vec![("Stream", object)], &existing.into_iter().collect()).pop()
}

/// The first error that a pod reports for this generation.
fn last_error(progress: &[DeliveryPod], generation: i64) -> Option<String> {
    let mut current = progress.iter().filter(|pod| is_current(pod.observed_generation, generation));
    let (pod, error) = current.find_map(|pod| Some((&pod.pod, pod.last_error.as_ref()?)))?;
    Some(format!("{pod}: {}", error.chars().take(FAILURE_CHARS_MAX).collect::<String>()))
}

/// True when the source is ready, and a pod delivers without an error.
fn ready(
    stream: &DeliveryStream,
    observed: &DeliveryObserved,
    progress: &[DeliveryPod],
    pods: Pods<'_>,
    error: Option<String>,
) -> ConditionState {
    let source = observed.source.as_ref();
    if let Some(outage) = source.and_then(|it| stream_outage(it, reasons::SOURCE_NOT_READY)) {
        return outage;
    }
    if !source.is_some_and(is_in_service) {
        let own = || names::source_stream(stream.metadata.name.as_deref().unwrap_or_default());
        let name = named_source(stream).map_or_else(own, str::to_owned);
        let how = if source.is_some() { "is not in service yet" } else { "does not exist" };
        return not_ready(reasons::SOURCE_NOT_READY, format!("Stream {name} {how}"));
    }
    let generation = stream.metadata.generation.unwrap_or_default();
    let is_confirmed = progress.iter().any(|pod| is_current(pod.observed_generation, generation));
    pods.outage().unwrap_or_else(|| match error {
        Some(error) => not_ready(reasons::DESTINATION_FAILS, error),
        None if is_confirmed => state(types::READY, true, reasons::DELIVERING, pods.message()),
        None => unconfirmed(),
    })
}

/// The operator's part of a status as a merge patch; `None` when the status is current. The pods
/// write their own entries; the patch contains `pods` only to remove entries of pods that no longer
/// exist.
#[must_use]
pub fn status_patch(stream: &DeliveryStream, status: &DeliveryStreamStatus) -> Option<Value> {
    let before = stream.status.clone().unwrap_or_default();
    if before == *status {
        return None;
    }
    let mut written = json!(status);
    if before.pods == status.pods {
        written.as_object_mut()?.remove("pods");
    } else {
        written["pods"] = json!(status.pods);
    }
    Some(json!({
        "metadata": {"resourceVersion": stream.metadata.resource_version},
        "status": written,
    }))
}

/// The conditions in the status of a delivery stream.
#[must_use]
pub fn delivery_conditions(stream: &DeliveryStream) -> &[Condition] {
    stream.status.as_ref().map_or(&[], |status| &status.conditions)
}

#[cfg(test)]
mod tests;

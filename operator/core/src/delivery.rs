//! Decides how to bring a DeliveryStream to its desired state, and what its status reports: a pure
//! function of the observed state.
//!
//! ```text
//!  DirectPut ──► a Stream of its own, which stores the records of producers until they are delivered
//!  pods      ──► a StatefulSet in role `delivery`, whose pods read the DeliveryStreams that are assigned to them
//! ```

pub(crate) mod drain;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use model::UnixMillis;
use resource_rules::delivery::{destination_version, destination_version_hash};
use resource_rules::{deletion, names, source_stream_spec};
use resources::conditions::{ConditionState, reasons, types};
use resources::delivery_stream::{DeliveryPod, DeliveryStreamStatus};
use resources::pods::PodSettings;
use resources::{DeliveryStream, Stream};
use serde_json::{Value, json};

use crate::changes::{ObjectChange, differing};
use crate::labels::PodRole;
use crate::manifests::{Settings, manifests};
use crate::pod_owners::foreign_stream;
use crate::pod_states::{Pods, is_current, storage_too_small, stream_outage};
use crate::status::{
    accepted, degraded, invalid, not_ready, report, report_refusal, state, time, unconfirmed,
};
use crate::workload::{
    LOOK_PAUSE, RETRY_PAUSE, Workload, WorkloadDecision, WorkloadObserved, hidden_stream_change,
    name_conflict, spec_errors,
};

/// The maximum length of an error in a condition.
const FAILURE_CHARS_MAX: usize = 500;

impl Workload for DeliveryStream {
    const ROLE: PodRole = PodRole::Delivery;

    fn stateful_set(&self) -> String {
        names::delivery_set(self)
    }

    fn pool(&self) -> Option<&String> {
        self.spec.pool.as_ref()
    }

    fn pod_settings(&self) -> Option<&PodSettings> {
        self.spec.pods.as_ref()
    }

    fn has_ended(&self) -> bool {
        self.metadata.deletion_timestamp.is_some() && !deletion::drains(self)
    }

    fn name_field(&self) -> Option<(&'static str, &str)> {
        Some(("spec.deliveryStreamName", self.delivery_stream_name()))
    }

    fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    fn conditions_of(status: &mut DeliveryStreamStatus) -> &mut Vec<Condition> {
        &mut status.conditions
    }

    fn decide(
        &self,
        settings: &Settings,
        observed: &WorkloadObserved<Self>,
        now: UnixMillis,
    ) -> WorkloadDecision<DeliveryStreamStatus> {
        let mut status = self.status.clone().unwrap_or_default();
        let generation = self.metadata.generation.unwrap_or_default();
        status.observed_generation = Some(generation);
        let spec_errors = spec_errors(self, settings);
        let is_invalid = spec_errors.is_some();
        let pods = Pods::of(&observed.children, &observed.obstacles);
        if let Some(refusal) = spec_errors.map(invalid).or_else(|| conflict(self, observed)) {
            let before = &status.conditions;
            status.conditions =
                report_refusal((before, before), refusal, pods.outage(), generation, now);
            // A conflict with another object may be resolved soon.
            let next = if is_invalid { LOOK_PAUSE } else { RETRY_PAUSE };
            return WorkloadDecision::only_status(status, next);
        }
        let replicas = observed.members.iter().map(|member| member.spec.replicas.unwrap_or(1));
        let set = observed.node_set(self, replicas.max().unwrap_or(1));
        let pods = Pods { wanted: set.pods, ..pods };
        let owners = set.owners.clone();
        let mut changes = source_change(self, observed).into_iter().collect::<Vec<_>>();
        changes.extend(differing(manifests(&set, settings).objects(), &observed.children));

        let version = destination_version(self);
        if status.destination_version.is_some_and(|before| before != version) {
            status.destination_changed = Some(time(now));
        }
        status.destination_version = Some(version);
        status.destination_digest = Some(destination_version_hash(&self.spec));
        status.destination = self.spec.destination.names().first().map(|name| (*name).to_owned());
        status
            .pods
            .retain(|pod| names::ordinal(&set.name, &pod.pod).is_some_and(|at| at < set.pods));
        status.stateful_set = Some(set.name.clone());
        let has_source = observed.stream.as_ref().is_some_and(is_in_service);
        // A delivery stream with a named source is in service at once: nothing is created for it, and
        // its source may come and go.
        if has_source || has_named_source(self) {
            status.phase = Some("ACTIVE".to_owned());
        } else {
            status.phase.get_or_insert_with(|| "CREATING".to_owned());
        }
        let error = last_error(&status.pods, generation);
        let storage = observed.stream.as_ref().filter(|_| !has_named_source(self));
        let states = [
            accepted(),
            ready(self, observed, &status.pods, pods, error.clone()),
            pods.progressing(!changes.is_empty()),
            match error {
                Some(error) => degraded(reasons::DESTINATION_FAILS, error),
                None => storage
                    .and_then(storage_too_small)
                    .unwrap_or_else(|| pods.health(set.role, &set.settings)),
            },
        ];
        status.conditions = report(&status.conditions, &states, generation, now);
        let is_settled = changes.is_empty() && has_source && pods.ready == pods.wanted;
        let next = if is_settled { LOOK_PAUSE } else { RETRY_PAUSE };
        WorkloadDecision { changes, owners, status, next }
    }

    /// It contains `pods` only to remove entries of pods that no longer exist.
    fn operator_part(&self, status: &DeliveryStreamStatus) -> Value {
        let mut written = json!(DeliveryStreamStatus { pods: Vec::new(), ..status.clone() });
        if self.status.as_ref().is_some_and(|before| before.pods != status.pods) {
            written["pods"] = json!(status.pods);
        }
        written
    }
}

/// True when the delivery stream reads a Stream that it does not own. Its checkpoints there must be
/// deleted before the resource is.
#[must_use]
pub fn has_named_source(stream: &DeliveryStream) -> bool {
    named_source(stream).is_some()
}

/// The state of Accepted if another resource or object has a name that the delivery stream needs.
fn conflict(
    stream: &DeliveryStream,
    observed: &WorkloadObserved<DeliveryStream>,
) -> Option<ConditionState> {
    let namesake = name_conflict(stream, observed.namesake.as_deref());
    if let Some(why) = namesake.or_else(|| observed.foreign_object(stream)) {
        return Some(invalid(why));
    }
    let source = observed.stream.as_ref().filter(|_| named_source(stream).is_none())?;
    foreign_stream(source, "DeliveryStream", stream)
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

/// The change of the Stream that stores the records of producers, if there is one and it differs.
fn source_change(
    stream: &DeliveryStream,
    observed: &WorkloadObserved<DeliveryStream>,
) -> Option<ObjectChange> {
    let name = names::source_stream(stream.metadata.name.as_deref().unwrap_or_default());
    hidden_stream_change(
        stream,
        observed.stream.as_ref(),
        Stream::new(&name, source_stream_spec(&stream.spec)?),
    )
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
    observed: &WorkloadObserved<DeliveryStream>,
    progress: &[DeliveryPod],
    pods: Pods<'_>,
    error: Option<String>,
) -> ConditionState {
    let source = observed.stream.as_ref();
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

#[cfg(test)]
mod tests;

//! Labels of the objects that the operator creates.

use std::collections::BTreeMap;

use resource_rules::names::FIELD_MANAGER;

/// The task of the pods of a StatefulSet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PodRole {
    /// Store shards.
    Stream,
    /// Deliver records to destinations.
    Delivery,
    /// Run SQL applications.
    Analytics,
    /// Fetch the media of cameras, and run the detectors of video streams.
    Video,
}

impl PodRole {
    /// The name of the role, which is also the subcommand of `leat`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            PodRole::Stream => "stream",
            PodRole::Delivery => "delivery",
            PodRole::Analytics => "analytics",
            PodRole::Video => "video",
        }
    }

    /// The lowest memory limit within which the budgets of the role fit.
    pub(crate) fn memory_mib_min(self) -> u32 {
        match self {
            PodRole::Stream | PodRole::Delivery | PodRole::Analytics => 128,
            PodRole::Video => 256,
        }
    }

    /// True for pods with a persistent volume.
    #[must_use]
    pub fn has_volume(self) -> bool {
        matches!(self, PodRole::Stream | PodRole::Analytics)
    }
}

/// The labels of all objects that belong to a StatefulSet. The labels of a volume claim can never
/// change, so they contain no version and no value that a user can edit.
#[must_use]
pub fn labels(role: PodRole, stateful_set: &str) -> BTreeMap<String, String> {
    component_labels(role.name(), stateful_set)
}

/// The labels of the objects of one component of an instance.
pub(crate) fn component_labels(component: &str, instance: &str) -> BTreeMap<String, String> {
    let label = |name: &str, value: &str| (format!("app.kubernetes.io/{name}"), value.to_owned());
    [
        label("name", "leat"),
        label("component", component),
        label("instance", instance),
        label("managed-by", FIELD_MANAGER),
    ]
    .into()
}

/// The subset of [`labels`] that selects the pods of one StatefulSet.
#[must_use]
pub fn selector(role: PodRole, stateful_set: &str) -> BTreeMap<String, String> {
    component_selector(role.name(), stateful_set)
}

pub(crate) fn component_selector(component: &str, instance: &str) -> BTreeMap<String, String> {
    let mut labels = component_labels(component, instance);
    labels.remove("app.kubernetes.io/managed-by");
    labels
}

/// The selector in the scale subresource of a Stream, whose replicas are shards.
///
/// For metrics of pods, such as CPU usage, a HorizontalPodAutoscaler multiplies the usage by the number of pods that
/// this selector finds. The result is a number of shards only if each pod has one. For all other streams, the selector
/// finds no pod: the autoscaler then reports an error instead of merging shards under load. Metrics with an average
/// value per replica do not use the selector.
#[must_use]
pub fn autoscaler_selector(stateful_set: &str, has_shard_per_pod: bool) -> String {
    match has_shard_per_pod {
        true => selector_text(stateful_set),
        false => format!("leat.dev/one-shard-per-pod={stateful_set}"),
    }
}

/// The selector for pods that store shards, in the format of API queries.
#[must_use]
pub fn selector_text(stateful_set: &str) -> String {
    let labels = selector(PodRole::Stream, stateful_set);
    labels.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(",")
}

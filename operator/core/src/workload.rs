//! What delivery streams, SQL applications and video streams have in common: pods that read the resource itself, so that a
//! change of it restarts no pod. The resources of a pool share these pods.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, OwnerReference};
use kube_core::object::{HasSpec, HasStatus};
use kube_core::{Resource, ResourceExt};
use model::UnixMillis;
use resource_rules::identity::{Identified, annotation, identity_of};
use resource_rules::{Admission, names, secret_names};
use resources::Stream;
use resources::pods::PodSettings;
use serde::Serialize;
use serde_json::{Value, json};

use crate::changes::{ObjectChange, differing};
use crate::labels::PodRole;
use crate::manifests::{Evictions, NodeSet, Settings, scheduling};
use crate::obstacles::Obstacles;
use crate::pod_owners::{Children, foreign_object, owner};

/// The pause before the next check of a resource that is not in its desired state. A change of its objects triggers a check at
/// once.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// The interval between checks of a resource in its desired state, which renew certificates.
pub(crate) const LOOK_PAUSE: Duration = Duration::from_secs(60);

/// A kind of resource that runs in the pods of a StatefulSet.
pub trait Workload:
    Resource<DynamicType = ()>
    + HasSpec<Spec: Serialize>
    + HasStatus<Status: PartialEq>
    + Admission
    + Identified
    + Clone
{
    const ROLE: PodRole;

    /// The name of the StatefulSet: the resource's own, or that of its pool.
    fn stateful_set(&self) -> String;

    fn pool(&self) -> Option<&String>;

    fn pod_settings(&self) -> Option<&PodSettings>;

    fn needs_pods(&self) -> bool {
        true
    }

    /// True if the resource is deleted, and has no more work for its pods.
    fn has_ended(&self) -> bool {
        self.meta().deletion_timestamp.is_some()
    }

    /// The field of the spec that can set the name in the AWS API, and that name.
    fn name_field(&self) -> Option<(&'static str, &str)> {
        None
    }

    fn conditions(&self) -> &[Condition];

    fn conditions_of(status: &mut Self::Status) -> &mut Vec<Condition>;

    /// Decides on the next changes. A deleted resource needs none: Kubernetes deletes the objects that it owns.
    fn decide(
        &self,
        settings: &Settings,
        observed: &WorkloadObserved<Self>,
        now: UnixMillis,
    ) -> WorkloadDecision<Self::Status>;

    /// The operator's part of a new status, for a merge patch. The pods write the other part.
    fn operator_part(&self, status: &Self::Status) -> Value;

    /// The merge patch for a new status; `None` when the status is current.
    fn status_patch(&self, status: &Self::Status) -> Option<Value> {
        let metadata = json!({"resourceVersion": self.resource_version()});
        (self.status() != Some(status))
            .then(|| json!({"metadata": metadata, "status": self.operator_part(status)}))
    }

    /// The resources that need the same pods as this one.
    fn members<'a>(&'a self, all: impl Iterator<Item = &'a Self>) -> Vec<Self> {
        let (own, set) = (self.meta(), self.stateful_set());
        let others = all.filter(|other| {
            let metadata = other.meta();
            metadata.namespace == own.namespace
                && metadata.uid != own.uid
                && !other.has_ended()
                && other.stateful_set() == set
        });
        let mut members: Vec<Self> =
            others.chain([self]).filter(|it| it.needs_pods()).cloned().collect();
        members.sort_by_key(ResourceExt::uid);
        members
    }

    /// The name of an older resource in the namespace with the same name in the AWS API, which keeps that name.
    fn namesake<'a>(&'a self, all: impl Iterator<Item = &'a Self>) -> Option<String> {
        let name = self.name_field()?;
        older_in_namespace(self, all.filter(|other| other.name_field() == Some(name)))
    }
}

/// The observed state of a resource in the cluster.
#[derive(Clone, Debug)]
pub struct WorkloadObserved<K> {
    /// The existing objects with the names of the StatefulSet's objects, by kind, including its Secret.
    pub children: Children,
    /// Why pods of the StatefulSet do not run.
    pub obstacles: Obstacles,
    /// See [`Workload::members`].
    pub members: Vec<K>,
    /// See [`Workload::namesake`].
    pub namesake: Option<String>,
    /// The Stream that a delivery stream reads, or that stores the fragments of a video stream.
    pub stream: Option<Stream>,
}

impl<K> Default for WorkloadObserved<K> {
    fn default() -> WorkloadObserved<K> {
        let (children, obstacles) = Default::default();
        WorkloadObserved { children, obstacles, members: Vec::new(), namesake: None, stream: None }
    }
}

/// The next changes for a resource.
#[derive(Clone, Debug, PartialEq)]
pub struct WorkloadDecision<Status> {
    /// Objects to apply, in this order.
    pub changes: Vec<ObjectChange>,
    /// The owners of the Secret of the pods. Empty when the Secret must not be written.
    pub owners: Vec<OwnerReference>,
    pub status: Status,
    /// The time until the next check, unless a change triggers one before.
    pub next: Duration,
}

impl<Status> WorkloadDecision<Status> {
    pub(crate) fn only_status(status: Status, next: Duration) -> WorkloadDecision<Status> {
        WorkloadDecision { changes: Vec::new(), owners: Vec::new(), status, next }
    }
}

impl<K: Workload> WorkloadObserved<K> {
    /// An object of somebody else with a name that the pods need, as an error message.
    pub(crate) fn foreign_object(&self, resource: &K) -> Option<String> {
        let members: Vec<_> = self.members.iter().map(Resource::meta).collect();
        foreign_object(&self.children, &resource.stateful_set(), &members)
    }

    /// The StatefulSet of all members, without volumes.
    pub(crate) fn node_set(&self, resource: &K, pods: u32) -> NodeSet {
        let (members, is_own) = (&self.members, resource.pool().is_none());
        // When no member needs pods any more, their objects stay.
        let owners = if members.is_empty() { std::slice::from_ref(resource) } else { members };
        NodeSet {
            role: K::ROLE,
            name: resource.stateful_set(),
            namespace: resource.namespace().unwrap_or_default(),
            owners: owners.iter().map(|it| owner(&K::kind(&()), it.meta(), is_own)).collect(),
            pods,
            has_replicas: false,
            has_egress: true,
            evictions: Evictions::OneAtATime,
            class_name: None,
            volume_size: String::new(),
            retains_volumes: false,
            volume_owner: None,
            secrets: members.iter().flat_map(|member| secret_names(member.spec())).collect(),
            config_maps: BTreeSet::new(),
            // All members of a pool must lead to the same settings, so the first member with settings counts.
            settings: members.iter().find_map(K::pod_settings).cloned().unwrap_or_default(),
        }
    }
}

/// The change of the hidden stream that stores the records of a resource, if it is missing or differs.
pub(crate) fn hidden_stream_change<K: Resource<DynamicType = ()> + Identified>(
    resource: &K,
    existing: Option<&Stream>,
    mut wanted: Stream,
) -> Option<ObjectChange> {
    wanted.metadata.namespace = resource.namespace();
    wanted.metadata.owner_references = Some(vec![owner(&K::kind(&()), resource.meta(), true)]);
    let identity = identity_of(&wanted.metadata, resource.first_uid());
    wanted.annotations_mut().insert(names::IDENTITY.to_owned(), identity);
    for name in [names::RESTORE_VOLUMES, names::ERASE] {
        let inherited =
            annotation(resource.meta(), name).map(|text| (name.to_owned(), text.to_owned()));
        wanted.annotations_mut().extend(inherited);
    }
    let existing = existing.iter().map(|stream| ("Stream", json!(stream))).collect();
    differing(vec![("Stream", json!(wanted))], &existing).pop()
}

/// The name of one of the `others` that is in the same namespace and older.
pub(crate) fn older_in_namespace<'a, K: Resource + 'a>(
    resource: &K,
    mut others: impl Iterator<Item = &'a K>,
) -> Option<String> {
    let age = |it: &K| (it.creation_timestamp().map(|time| time.0), it.uid());
    let older = others.find(|other| {
        other.meta().namespace == resource.meta().namespace && age(other) < age(resource)
    });
    older.map(ResourceExt::name_any)
}

/// The errors of a spec: those of its validation, or else that of its settings for pods.
pub(crate) fn spec_errors(resource: &impl Workload, settings: &Settings) -> Option<String> {
    match resource.admit(&settings.installation(&resource.namespace().unwrap_or_default())) {
        Ok(()) => scheduling::spec_error(resource.pod_settings()),
        Err(errors) => Some(errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")),
    }
}

/// The error for a resource with a [namesake](Workload::namesake).
pub(crate) fn name_conflict<K: Workload>(resource: &K, namesake: Option<&str>) -> Option<String> {
    let (kind, other, (field, name)) = (K::kind(&()), namesake?, resource.name_field()?);
    Some(format!(
        "{field}: {kind} {other} has the name {name} in the AWS API already; delete one of them"
    ))
}

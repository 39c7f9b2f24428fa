//! The Kubernetes objects for a StatefulSet of stream or delivery pods. Rendering cannot fail,
//! because `validate` has refused all invalid specs.

mod access;
mod disruption_budget;
mod erase_job;
mod flink_storage;
mod network;
pub(crate) mod scheduling;
mod stateful_set;

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::Resource;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Service, ServiceAccount};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use model::FormatLevel;
use node_config::{ADMIN_PORT, WIRE_PORT};
use resource_rules::Installation;
use resource_rules::bindings::{Bindings, ClusterBindings};
use resource_rules::tiered_storage::TierSettings;
use resources::Stream;
use resources::pods::PodSettings;
use resources::tiered_storage::TieredStorage;
use serde::Serialize;
use serde_json::Value;

use crate::labels::{self, PodRole};
pub use disruption_budget::Evictions;
pub use erase_job::{erase_job, erase_job_account};
pub use flink_storage::FlinkStorage;
pub use scheduling::scheduling_error;

/// The operator's settings for all objects that it creates.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Settings {
    /// The default image of the pods.
    pub image: String,
    /// The `imagePullPolicy` of the pods.
    pub image_pull_policy: String,
    /// The pull secrets and the scheduling of pods whose resource has none.
    pub pod_defaults: PodSettings,
    /// The replicas of new streams that name none. `None` for three if three nodes can run them.
    pub default_replicas: Option<u32>,
    /// The level to which stream pods raise their volumes.
    pub format_level: FormatLevel,
    /// The seccomp profile of pods with logs whose resource names none.
    pub log_seccomp_profile: Option<String>,
    /// True if pods name no user and no group, as OpenShift requires.
    pub cluster_assigns_user_ids: bool,
    /// The namespace of the operator and the gateway.
    pub namespace: String,
    /// The number of open shards on each pod of a pool.
    pub pool_shards_per_pod: u32,
    /// The size of the volumes of a pool's pods, as in "10Gi".
    pub pool_volume_size: String,
    /// The time after which a pod with replicas gets a new volume if no node can reach its own. `None` for never.
    pub lost_volume_delay: Option<Duration>,
    /// The time for which the data of deleted resources stays.
    pub keep_deleted: Duration,
    /// The region in ARNs.
    pub region: String,
    /// The URL of the AWS API, for the programs of users.
    pub endpoint: String,
    /// The CA certificate of the endpoint, in PEM, if systems do not know it.
    pub endpoint_ca: Option<String>,
    /// The image of Flink's pods, with VERSION in place of Flink's version.
    pub flink_image: String,
    /// Where applications on Flink store their state if their spec names no bucket.
    pub flink_storage: Option<FlinkStorage>,
    pub bindings: ClusterBindings,
    /// The default for streams that name no bucket.
    pub tiered_storage: Option<TieredStorage>,
    /// The environment variables with the proxy and the certificate authorities for connections to destinations.
    pub egress: Vec<(String, String)>,
}

impl Settings {
    pub(crate) fn installation(&self, namespace: &str) -> Installation {
        let bindings = self.bindings.of_namespace(namespace).into();
        let tiered_storage = self.tiered_storage.clone();
        Installation { lacks_flink_bucket: self.flink_storage.is_none(), bindings, tiered_storage }
    }

    /// True if one of these streams has tiered storage.
    pub fn has_bucket<'a>(&self, mut streams: impl Iterator<Item = &'a Stream>) -> bool {
        streams.any(|stream| TierSettings::of(stream, self.tiered_storage.as_ref()).is_some())
    }

    /// The default of tiered storage, if the pods of the set can use its bucket.
    fn default_tier_of(&self, set: &NodeSet) -> Option<&TieredStorage> {
        let uses_bucket = set.has_egress && set.role != PodRole::Delivery;
        self.tiered_storage.as_ref().filter(|_| uses_bucket)
    }

    fn bindings_of(&self, set: &NodeSet) -> Bindings {
        match set.has_egress {
            true => self.bindings.of_namespace(&set.namespace),
            false => Bindings::default(),
        }
    }
}

/// A StatefulSet of pods with one role, for a single resource or for all resources of a pool.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeSet {
    pub role: PodRole,
    /// The name of the StatefulSet and of all other objects for it, except the Secret.
    pub name: String,
    pub namespace: String,
    /// The resources with which Kubernetes deletes the objects.
    pub owners: Vec<OwnerReference>,
    /// The number of pods.
    pub pods: u32,
    /// True if the pods have replicas of shards. The operator then restarts them for a new template.
    pub has_replicas: bool,
    /// False for stream pods without tiered storage. They connect to no other server, so they get no bindings.
    pub has_egress: bool,
    pub evictions: Evictions,
    /// The StorageClass of the volumes; the cluster's default when `None`.
    pub class_name: Option<String>,
    /// The size of each volume, as in "10Gi".
    pub volume_size: String,
    /// True to keep the volumes of pods that are removed.
    pub retains_volumes: bool,
    /// The resource with which Kubernetes deletes the volumes. `None` if the operator deletes them, or nobody.
    pub volume_owner: Option<OwnerReference>,
    /// The names of the Secrets that the pods may read.
    pub secrets: BTreeSet<String>,
    /// The names of the ConfigMaps that the pods may read.
    pub config_maps: BTreeSet<String>,
    /// The pod settings in the spec of the resource.
    pub settings: PodSettings,
}

/// All objects for a [`NodeSet`], in the order in which they are applied.
#[derive(Clone, Debug, PartialEq)]
pub struct Manifests {
    /// The identity of the pods for the API server.
    pub service_account: ServiceAccount,
    /// The rights of the pods in the API server.
    pub role: Role,
    pub role_binding: RoleBinding,
    /// The configuration file of the pods.
    pub config_map: ConfigMap,
    /// Gives the pods their DNS names.
    pub service: Service,
    /// Limits the clients that can connect to the pods.
    pub network_policy: NetworkPolicy,
    /// Limits how many pods can be evicted at the same time.
    pub disruption_budget: PodDisruptionBudget,
    /// Applied last, so that the pods find all other objects.
    pub stateful_set: StatefulSet,
}

/// Renders all objects for a StatefulSet.
#[must_use]
pub fn manifests(set: &NodeSet, settings: &Settings) -> Manifests {
    Manifests {
        service_account: access::service_account(set, settings),
        role: access::role(set, settings),
        role_binding: access::role_binding(set),
        config_map: access::config_map(set),
        service: network::service(set),
        network_policy: network::network_policy(set, settings),
        disruption_budget: disruption_budget::disruption_budget(set),
        stateful_set: stateful_set::stateful_set(set, settings),
    }
}

/// The name of the Secret with the certificate and the master keys of a StatefulSet's pods.
#[must_use]
pub fn secret_name(stateful_set: &str) -> String {
    format!("{stateful_set}-node")
}

impl Manifests {
    /// The objects with their kinds, in the order in which they are applied.
    #[must_use]
    pub fn objects(&self) -> Vec<(&'static str, Value)> {
        vec![
            object(&self.service_account),
            object(&self.role),
            object(&self.role_binding),
            object(&self.config_map),
            object(&self.service),
            object(&self.network_policy),
            object(&self.disruption_budget),
            object(&self.stateful_set),
        ]
    }
}

fn object<K: Resource + Serialize>(object: &K) -> (&'static str, Value) {
    (K::KIND, serde_json::to_value(object).expect("an object has a JSON form"))
}

/// The ports that pods listen on.
fn ports(role: PodRole) -> impl Iterator<Item = (&'static str, u16)> {
    let wire = (role == PodRole::Stream).then_some(("wire", WIRE_PORT));
    wire.into_iter().chain([("admin", ADMIN_PORT)])
}

fn metadata(set: &NodeSet) -> ObjectMeta {
    ObjectMeta {
        name: Some(set.name.clone()),
        namespace: Some(set.namespace.clone()),
        labels: Some(labels::labels(set.role, &set.name)),
        owner_references: Some(set.owners.clone()),
        ..ObjectMeta::default()
    }
}

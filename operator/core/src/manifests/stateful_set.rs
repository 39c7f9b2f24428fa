//! The StatefulSet of a set's pods.
//!
//! The selector, service name, pod management policy and volume claim templates of a StatefulSet
//! cannot change, so they contain no value that a user can edit. The exception is the size of volumes, which
//! the operator changes in their claims.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{
    RollingUpdateStatefulSetStrategy, StatefulSet, StatefulSetPersistentVolumeClaimRetentionPolicy,
    StatefulSetSpec, StatefulSetUpdateStrategy,
};
use k8s_openapi::api::core::v1::{
    Capabilities, ConfigMapVolumeSource, Container, ContainerPort, EmptyDirVolumeSource, EnvVar,
    EnvVarSource, HTTPGetAction, ObjectFieldSelector, PersistentVolumeClaim,
    PersistentVolumeClaimSpec, PodSecurityContext, PodSpec, PodTemplateSpec, Probe,
    ResourceRequirements, SeccompProfile, SecretVolumeSource, SecurityContext, Volume, VolumeMount,
    VolumeResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use model::FormatLevel;
use node_config::{ADMIN_PORT, FILE};
use resource_rules::bindings::{self, Bindings};
use resource_rules::tiered_storage;
use serde_json::json;

use super::scheduling::placed_pod;
use super::{NodeSet, Settings, metadata, secret_name};
use crate::labels::{self, PodRole};

pub(super) const DATA_DIR: &str = "/data";
pub(super) const SECRET_DIR: &str = "/etc/leat/node-secret";
const CONFIG_DIR: &str = "/etc/leat/node";
/// The user id in the container images.
const USER: i64 = 65532;
/// Longer than the process needs to finish requests in progress.
const GRACE_SECONDS: i64 = 30;
/// The allocator returns free memory to the kernel after this time. With its default of a second, a busy pod has page faults
/// for the same buffers again and again. The chart sets the same for gateways.
const PURGE_DELAY_MILLISECONDS: u32 = 10_000;

pub(super) fn stateful_set(set: &NodeSet, settings: &Settings) -> StatefulSet {
    let when_scaled = if set.retains_volumes { "Retain" } else { "Delete" };
    StatefulSet {
        metadata: metadata(set),
        spec: Some(StatefulSetSpec {
            replicas: Some(i32::try_from(set.pods).unwrap_or(i32::MAX)),
            service_name: Some(set.name.clone()),
            pod_management_policy: Some("Parallel".to_owned()),
            selector: selector(set),
            persistent_volume_claim_retention_policy: set.role.has_volume().then(|| {
                StatefulSetPersistentVolumeClaimRetentionPolicy {
                    // Deleting a set by mistake loses no data, because the operator creates it
                    // again. It deletes the volumes with their stream.
                    when_deleted: Some("Retain".to_owned()),
                    // The operator removes only pods without shards.
                    when_scaled: Some(when_scaled.to_owned()),
                }
            }),
            update_strategy: Some(StatefulSetUpdateStrategy {
                type_: Some(if set.has_replicas { "OnDelete" } else { "RollingUpdate" }.to_owned()),
                rolling_update: (!set.has_replicas).then(RollingUpdateStatefulSetStrategy::default),
            }),
            volume_claim_templates: set.role.has_volume().then(|| vec![volume_claim(set)]),
            template: PodTemplateSpec {
                metadata: Some(pod_metadata(set, settings)),
                spec: Some(pod(set, settings)),
            },
            ..StatefulSetSpec::default()
        }),
        ..StatefulSet::default()
    }
}

pub(super) fn pod_metadata(set: &NodeSet, settings: &Settings) -> ObjectMeta {
    let mut labels = settings.bindings_of(set).pod_labels;
    labels.extend(set.settings.labels.clone().unwrap_or_default());
    labels.extend(labels::labels(set.role, &set.name));
    let annotations = set.settings.annotations.clone();
    ObjectMeta { labels: Some(labels), annotations, ..ObjectMeta::default() }
}

fn selector(set: &NodeSet) -> LabelSelector {
    let match_labels = Some(labels::selector(set.role, &set.name));
    LabelSelector { match_labels, ..LabelSelector::default() }
}

fn volume_claim(set: &NodeSet) -> PersistentVolumeClaim {
    let size = Quantity(set.volume_size.clone());
    PersistentVolumeClaim {
        metadata: ObjectMeta {
            name: Some("data".to_owned()),
            labels: Some(labels::selector(set.role, &set.name)),
            owner_references: set.volume_owner.clone().map(|owner| vec![owner]),
            ..ObjectMeta::default()
        },
        spec: Some(PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".to_owned()]),
            storage_class_name: set.class_name.clone(),
            resources: Some(VolumeResourceRequirements {
                requests: Some([("storage".to_owned(), size)].into()),
                ..VolumeResourceRequirements::default()
            }),
            ..PersistentVolumeClaimSpec::default()
        }),
        ..PersistentVolumeClaim::default()
    }
}

pub(super) fn pod(set: &NodeSet, settings: &Settings) -> PodSpec {
    let placed = placed_pod(&set.settings, settings, labels::selector(set.role, &set.name), USER);
    PodSpec {
        service_account_name: Some(set.name.clone()),
        termination_grace_period_seconds: Some(GRACE_SECONDS),
        security_context: Some(PodSecurityContext {
            // Changing the group of all segment files at every start would be slow.
            fs_group_change_policy: Some("OnRootMismatch".to_owned()),
            seccomp_profile: Some(seccomp(set, settings)),
            ..placed.security_context.clone().unwrap_or_default()
        }),
        containers: vec![container(set, settings)],
        volumes: Some(volumes(set)),
        ..placed
    }
}

fn volumes(set: &NodeSet) -> Vec<Volume> {
    let mut volumes = vec![
        Volume {
            name: "config".to_owned(),
            config_map: Some(ConfigMapVolumeSource {
                name: set.name.clone(),
                ..ConfigMapVolumeSource::default()
            }),
            ..Volume::default()
        },
        Volume {
            name: "secret".to_owned(),
            secret: Some(SecretVolumeSource {
                secret_name: Some(secret_name(&set.name)),
                default_mode: Some(0o440),
                ..SecretVolumeSource::default()
            }),
            ..Volume::default()
        },
    ];
    if !set.role.has_volume() {
        // Only a copy of the catalog, for a start while the API server is unavailable.
        volumes.push(Volume {
            name: "data".to_owned(),
            empty_dir: Some(EmptyDirVolumeSource::default()),
            ..Volume::default()
        });
    }
    volumes
}

/// The default profile of the container runtime may deny io_uring. Then the pod reports that, and
/// the status of the stream has a note.
fn seccomp(set: &NodeSet, settings: &Settings) -> SeccompProfile {
    let profile = |type_: &str, file: Option<&str>| SeccompProfile {
        type_: type_.to_owned(),
        localhost_profile: file.map(str::to_owned),
    };
    let for_logs = settings.log_seccomp_profile.as_deref().filter(|_| set.role == PodRole::Stream);
    match set.settings.seccomp_profile.as_deref().or(for_logs) {
        None | Some("RuntimeDefault") => profile("RuntimeDefault", None),
        Some("Unconfined") => profile("Unconfined", None),
        Some(file) => profile("Localhost", Some(file.trim_start_matches("Localhost/"))),
    }
}

fn container(set: &NodeSet, settings: &Settings) -> Container {
    let mount = |name: &str, path: &str, read_only: bool| VolumeMount {
        name: name.to_owned(),
        mount_path: path.to_owned(),
        // The API server drops `false`, which would always look like a difference.
        read_only: read_only.then_some(true),
        ..VolumeMount::default()
    };
    let port = |name: &str, port: u16| ContainerPort {
        name: Some(name.to_owned()),
        container_port: i32::from(port),
        ..ContainerPort::default()
    };
    Container {
        name: "leat".to_owned(),
        image: Some(set.settings.image.clone().unwrap_or_else(|| settings.image.clone())),
        image_pull_policy: Some(settings.image_pull_policy.clone()),
        args: Some(args(set, settings)),
        env: Some(environment(set, settings)),
        ports: Some(super::ports(set.role).map(|(name, number)| port(name, number)).collect()),
        resources: Some(set.settings.resources.clone().unwrap_or_else(resources)),
        volume_mounts: Some(vec![
            mount("data", DATA_DIR, false),
            mount("config", CONFIG_DIR, true),
            mount("secret", SECRET_DIR, true),
        ]),
        // The status of the resource quotes the last error.
        termination_message_policy: Some("FallbackToLogsOnError".to_owned()),
        startup_probe: Some(probe("/livez", 2, 60)),
        liveness_probe: Some(probe("/livez", 10, 6)),
        readiness_probe: Some(probe("/readyz", 2, 2)),
        security_context: Some(SecurityContext {
            allow_privilege_escalation: Some(false),
            read_only_root_filesystem: Some(true),
            capabilities: Some(Capabilities {
                drop: Some(vec!["ALL".to_owned()]),
                ..Capabilities::default()
            }),
            ..SecurityContext::default()
        }),
        ..Container::default()
    }
}

fn args(set: &NodeSet, settings: &Settings) -> Vec<String> {
    let config = format!("{CONFIG_DIR}/{FILE}");
    let mut args = vec![set.role.name().to_owned(), "--config".to_owned(), config];
    if set.role != PodRole::Stream {
        args.push(format!("--region={}", settings.region));
    }
    args
}

/// The requests are enough for an idle pod. There is no CPU limit, because a throttled log thread
/// delays acknowledgements.
fn resources() -> ResourceRequirements {
    let quantities = |pairs: &[(&str, &str)]| {
        let quantity =
            |(name, value): &(&str, &str)| ((*name).to_owned(), Quantity((*value).to_owned()));
        pairs.iter().map(quantity).collect::<BTreeMap<_, _>>()
    };
    ResourceRequirements {
        requests: Some(quantities(&[("cpu", "50m"), ("memory", "128Mi")])),
        limits: Some(quantities(&[("memory", "1Gi")])),
        ..ResourceRequirements::default()
    }
}

fn environment(set: &NodeSet, settings: &Settings) -> Vec<EnvVar> {
    let mut values = if set.has_egress { settings.egress.clone() } else { Vec::new() };
    if set.role == PodRole::Stream {
        values.push(("MIMALLOC_PURGE_DELAY".to_owned(), PURGE_DELAY_MILLISECONDS.to_string()));
    }
    let default = settings.default_tier_of(set);
    values.extend(default.map(|it| (tiered_storage::VARIABLE.to_owned(), json!(it).to_string())));
    if set.role == PodRole::Stream && FormatLevel::First < settings.format_level {
        values.push((FormatLevel::VARIABLE.to_owned(), settings.format_level.to_string()));
    }
    // Not in the ConfigMap, which programs on Apache Flink may change.
    let own = Some(settings.bindings_of(set)).filter(|it| *it != Bindings::default());
    values.extend(own.map(|it| (bindings::VARIABLE.to_owned(), json!([it]).to_string())));
    let values = values.into_iter().map(|(name, value)| EnvVar {
        name,
        value: Some(value),
        value_from: None,
    });
    let names =
        [of_pod("POD_NAME", "metadata.name"), of_pod("POD_NAMESPACE", "metadata.namespace")];
    names.into_iter().chain(values).collect()
}

fn of_pod(name: &str, field_path: &str) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value_from: Some(EnvVarSource {
            field_ref: Some(ObjectFieldSelector {
                field_path: field_path.to_owned(),
                ..ObjectFieldSelector::default()
            }),
            ..EnvVarSource::default()
        }),
        ..EnvVar::default()
    }
}

fn probe(path: &str, period_seconds: i32, failure_threshold: i32) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some(path.to_owned()),
            port: IntOrString::Int(i32::from(ADMIN_PORT)),
            ..HTTPGetAction::default()
        }),
        period_seconds: Some(period_seconds),
        failure_threshold: Some(failure_threshold),
        timeout_seconds: Some(2),
        ..Probe::default()
    }
}

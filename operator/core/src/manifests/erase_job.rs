//! The Job that deletes the objects of a resource that is gone. Its pod has the identity and the settings of the resource's pods.

use std::collections::BTreeSet;

use k8s_openapi::api::batch::v1::{Job, JobSpec};
use k8s_openapi::api::core::v1::{Container, PodSpec, PodTemplateSpec, ServiceAccount};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use resources::pods::PodSettings;
use serde::Deserialize;
use serde_json::Value;

use super::stateful_set::{SECRET_DIR, pod, pod_metadata};
use super::{Evictions, NodeSet, Settings, access};
use crate::labels::{PodRole, component_labels};

/// The pod retries until the bucket works, or until this time is over.
const DEADLINE_SECONDS: i64 = 24 * 3600;

/// `namespace` is that of the resource, or Leat's own if that is gone. The pod mounts the Secret [`super::secret_name`].
#[must_use]
pub fn erase_job(resource: &Value, name: &str, namespace: &str, settings: &Settings) -> Job {
    let set = node_set(resource, name, namespace, settings);
    let mut pod = pod(&set, settings);
    let mut container = pod.containers.remove(0);
    pod.volumes.iter_mut().for_each(|all| all.retain(|it| it.name == "secret"));
    container.volume_mounts.iter_mut().for_each(|all| all.retain(|it| it.name == "secret"));
    let container = Container {
        args: Some(vec!["erase-objects".to_owned(), SECRET_DIR.to_owned()]),
        ports: None,
        startup_probe: None,
        liveness_probe: None,
        readiness_probe: None,
        ..container
    };
    let pod = PodSpec {
        containers: vec![container],
        restart_policy: Some("OnFailure".to_owned()),
        automount_service_account_token: Some(false),
        ..pod
    };
    let mut of_pod = pod_metadata(&set, settings);
    of_pod.labels.get_or_insert_default().extend(component_labels("erase", name));
    Job {
        metadata: metadata(name, namespace),
        spec: Some(JobSpec {
            active_deadline_seconds: Some(DEADLINE_SECONDS),
            template: PodTemplateSpec { metadata: Some(of_pod), spec: Some(pod) },
            ..JobSpec::default()
        }),
        status: None,
    }
}

/// The service account of the pod of [`erase_job`].
#[must_use]
pub fn erase_job_account(
    resource: &Value,
    name: &str,
    namespace: &str,
    settings: &Settings,
) -> ServiceAccount {
    let mut account =
        access::service_account(&node_set(resource, name, namespace, settings), settings);
    account.metadata =
        ObjectMeta { annotations: account.metadata.annotations, ..metadata(name, namespace) };
    account
}

fn metadata(name: &str, namespace: &str) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.to_owned()),
        namespace: Some(namespace.to_owned()),
        labels: Some(component_labels("erase", name)),
        ..ObjectMeta::default()
    }
}

fn node_set(resource: &Value, name: &str, namespace: &str, settings: &Settings) -> NodeSet {
    let home = resource["metadata"]["namespace"].as_str().unwrap_or_default();
    // The settings of a user must not decide about a pod in another namespace.
    let own = PodSettings::deserialize(&resource["spec"]["pods"])
        .ok()
        .filter(|_| home == namespace)
        .unwrap_or_default();
    NodeSet {
        role: PodRole::Stream,
        name: name.to_owned(),
        // It decides on the bindings.
        namespace: home.to_owned(),
        owners: Vec::new(),
        pods: 1,
        has_replicas: false,
        has_egress: true,
        evictions: Evictions::OneAtATime,
        class_name: None,
        volume_size: String::new(),
        retains_volumes: false,
        volume_owner: None,
        secrets: BTreeSet::new(),
        config_maps: BTreeSet::new(),
        // The resource's image may be too old for the command.
        settings: PodSettings {
            image: Some(settings.image.clone()),
            seccomp_profile: Some("RuntimeDefault".to_owned()),
            ..own
        },
    }
}

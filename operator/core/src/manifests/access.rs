//! The identity, the rights and the configuration of a StatefulSet's pods.

use k8s_openapi::api::core::v1::{ConfigMap, ServiceAccount};
use k8s_openapi::api::rbac::v1::{PolicyRule, Role, RoleBinding, RoleRef, Subject};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use node_config::{FILE, FORMAT, Memory, NodeConfig};

use super::stateful_set::{DATA_DIR, SECRET_DIR};
use super::{NodeSet, Settings, metadata};
use crate::labels::PodRole;

pub(super) fn service_account(set: &NodeSet, settings: &Settings) -> ServiceAccount {
    let mut annotations = settings.bindings_of(set).service_account_annotations;
    annotations.extend(set.settings.service_account_annotations.clone().unwrap_or_default());
    let annotations = Some(annotations).filter(|all| !all.is_empty());
    ServiceAccount {
        metadata: ObjectMeta { annotations, ..metadata(set) },
        ..ServiceAccount::default()
    }
}

/// Pods can read Streams, the resources that they carry out, and the Secrets and ConfigMaps that these
/// refer to. All but stream pods write their progress into the status.
pub(super) fn role(set: &NodeSet, settings: &Settings) -> Role {
    let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();
    let rule = |resources: &[&str], verbs: &[&str]| PolicyRule {
        api_groups: Some(words(&["leat.dev"])),
        resources: Some(words(resources)),
        verbs: words(verbs),
        ..PolicyRule::default()
    };
    let look = ["get", "list", "watch"];
    let mut rules = Vec::new();
    match set.role {
        PodRole::Stream => rules.push(rule(&["streams"], &look)),
        PodRole::Delivery => {
            rules.push(rule(&["streams", "deliverystreams"], &look));
            rules.push(rule(&["deliverystreams/status"], &["patch"]));
        }
        PodRole::Analytics => {
            rules.push(rule(&["streams", "deliverystreams", "analyticsapps"], &look));
            rules.push(rule(&["analyticsapps/status"], &["patch"]));
        }
        PodRole::Video => {
            rules.push(rule(&["streams", "videostreams", "facecollections"], &look));
            rules.push(rule(&["videostreams/status"], &["patch"]));
            // Alerts are events of the video stream.
            rules.push(PolicyRule {
                api_groups: Some(words(&["events.k8s.io"])),
                resources: Some(words(&["events"])),
                verbs: words(&["create", "patch"]),
                ..PolicyRule::default()
            });
        }
    }
    // A resource in Leat's own namespace could otherwise send the Secrets of bindings to any address.
    let mut secrets = set.secrets.clone();
    secrets.extend(resource_rules::secret_names(&settings.default_tier_of(set)));
    secrets
        .retain(|name| set.namespace != settings.namespace || !settings.bindings.uses_secret(name));
    for (kind, names) in [("secrets", &secrets), ("configmaps", &set.config_maps)] {
        if !names.is_empty() {
            rules.push(PolicyRule {
                api_groups: Some(words(&[""])),
                resources: Some(words(&[kind])),
                resource_names: Some(names.iter().cloned().collect()),
                verbs: words(&["get"]),
                ..PolicyRule::default()
            });
        }
    }
    Role { metadata: metadata(set), rules: Some(rules) }
}

pub(super) fn role_binding(set: &NodeSet) -> RoleBinding {
    RoleBinding {
        metadata: metadata(set),
        role_ref: RoleRef {
            api_group: "rbac.authorization.k8s.io".to_owned(),
            kind: "Role".to_owned(),
            name: set.name.clone(),
        },
        subjects: Some(vec![Subject {
            kind: "ServiceAccount".to_owned(),
            name: set.name.clone(),
            namespace: Some(set.namespace.clone()),
            ..Subject::default()
        }]),
    }
}

pub(super) fn config_map(set: &NodeSet) -> ConfigMap {
    let config = NodeConfig {
        format: FORMAT,
        stateful_set: set.name.clone(),
        data_dir: DATA_DIR.to_owned(),
        tls_dir: SECRET_DIR.to_owned(),
        encryption_key_file: format!("{SECRET_DIR}/encryption.keys"),
        memory: Memory { tail: 64, reads: 64 },
    };
    ConfigMap {
        metadata: metadata(set),
        data: Some([(FILE.to_owned(), config.render())].into()),
        ..ConfigMap::default()
    }
}

//! The Service and the NetworkPolicy of a StatefulSet's pods.

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::api::networking::v1::{
    NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort,
    NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use node_config::{ADMIN_PORT, WIRE_PORT};

use super::{NodeSet, Settings, metadata};
use crate::labels::{self, PodRole};

/// Headless, so that every pod has its own DNS name. Names of unready pods are published too,
/// because another pod cannot answer for a shard, and replicas catch up before their pod is ready.
pub(super) fn service(set: &NodeSet) -> Service {
    let port = |name: &str, port: u16| ServicePort {
        name: Some(name.to_owned()),
        port: i32::from(port),
        ..ServicePort::default()
    };
    Service {
        metadata: metadata(set),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".to_owned()),
            publish_not_ready_addresses: Some(true),
            selector: Some(labels::selector(set.role, &set.name)),
            ports: Some(super::ports(set.role).map(|(name, number)| port(name, number)).collect()),
            ..ServiceSpec::default()
        }),
        ..Service::default()
    }
}

/// The port for records is open only to the operator, the gateway, the set's own pods, and the delivery,
/// analytics and video pods in the same namespace, which also need a certificate. The port for metrics is open to all.
/// Only stream pods store records; the others have only the latter port.
pub(super) fn network_policy(set: &NodeSet, settings: &Settings) -> NetworkPolicy {
    let port = |port: u16| {
        Some(vec![NetworkPolicyPort {
            port: Some(IntOrString::Int(i32::from(port))),
            ..NetworkPolicyPort::default()
        }])
    };
    let operator_and_gateway = NetworkPolicyPeer {
        namespace_selector: Some(matching("kubernetes.io/metadata.name", &settings.namespace)),
        pod_selector: Some(matching("app.kubernetes.io/name", "leat")),
        ..NetworkPolicyPeer::default()
    };
    let readers = [PodRole::Delivery, PodRole::Analytics, PodRole::Video].map(|role| {
        let mut pods = matching("app.kubernetes.io/component", role.name());
        let leat = ("app.kubernetes.io/name".to_owned(), "leat".to_owned());
        pods.match_labels.get_or_insert_default().extend([leat]);
        NetworkPolicyPeer { pod_selector: Some(pods), ..NetworkPolicyPeer::default() }
    });
    let replicas =
        NetworkPolicyPeer { pod_selector: Some(pods(set)), ..NetworkPolicyPeer::default() };
    let from = Some([operator_and_gateway].into_iter().chain(readers).chain([replicas]).collect());
    let records = NetworkPolicyIngressRule { from, ports: port(WIRE_PORT) };
    let metrics = NetworkPolicyIngressRule { from: None, ports: port(ADMIN_PORT) };
    let ingress = match set.role {
        PodRole::Stream => vec![records, metrics],
        PodRole::Delivery | PodRole::Analytics | PodRole::Video => vec![metrics],
    };
    NetworkPolicy {
        metadata: metadata(set),
        spec: Some(NetworkPolicySpec {
            pod_selector: Some(pods(set)),
            policy_types: Some(vec!["Ingress".to_owned()]),
            ingress: Some(ingress),
            ..NetworkPolicySpec::default()
        }),
    }
}

fn pods(set: &NodeSet) -> LabelSelector {
    let match_labels = Some(labels::selector(set.role, &set.name));
    LabelSelector { match_labels, ..LabelSelector::default() }
}

fn matching(label: &str, value: &str) -> LabelSelector {
    let match_labels = Some([(label.to_owned(), value.to_owned())].into());
    LabelSelector { match_labels, ..LabelSelector::default() }
}

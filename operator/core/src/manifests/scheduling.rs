//! The settings that decide where and as whom pods run, for all kinds of pods.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    Affinity, LocalObjectReference, PodAffinityTerm, PodAntiAffinity, PodSecurityContext, PodSpec,
    TopologySpreadConstraint, WeightedPodAffinityTerm,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use resources::pods::PodSettings;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::Settings;
use crate::difference::first_difference;

/// A pod without containers. `selector` finds it and the other pods of its StatefulSet.
pub(crate) fn placed_pod(
    own: &PodSettings,
    settings: &Settings,
    selector: BTreeMap<String, String>,
    user: i64,
) -> PodSpec {
    let selector = LabelSelector { match_labels: Some(selector), ..LabelSelector::default() };
    let defaults = &settings.pod_defaults;
    let secrets = own.image_pull_secrets.as_ref().or(defaults.image_pull_secrets.as_ref());
    let secrets = secrets.map(|all| {
        all.iter().map(|secret| LocalObjectReference { name: secret.name.clone() }).collect()
    });
    let affinity = own.affinity.as_ref().or(defaults.affinity.as_ref());
    let mut affinity: Affinity = affinity.and_then(|it| parse(it).ok()).unwrap_or_default();
    affinity.pod_anti_affinity.get_or_insert_with(|| on_different_nodes(&selector));
    let spread = own.topology_spread_constraints.as_ref();
    let spread = spread.or(defaults.topology_spread_constraints.as_ref());
    let spread = spread.and_then(|all| parse::<Vec<TopologySpreadConstraint>>(&json!(all)).ok());
    let mut spread = spread.unwrap_or_else(|| vec![in_different_zones()]);
    for constraint in &mut spread {
        constraint.label_selector.get_or_insert_with(|| selector.clone());
    }
    let user = (!settings.cluster_assigns_user_ids).then_some(user);
    PodSpec {
        image_pull_secrets: secrets,
        priority_class_name: own
            .priority_class_name
            .clone()
            .or(defaults.priority_class_name.clone()),
        node_selector: own.node_selector.clone().or(defaults.node_selector.clone()),
        tolerations: own.tolerations.clone().or(defaults.tolerations.clone()),
        affinity: Some(affinity),
        topology_spread_constraints: Some(spread),
        security_context: Some(PodSecurityContext {
            run_as_non_root: Some(true),
            run_as_user: user,
            run_as_group: user,
            fs_group: user,
            ..PodSecurityContext::default()
        }),
        ..PodSpec::default()
    }
}

/// The error in the settings that have no schema, with the path of the field below `pods`.
#[must_use]
pub fn scheduling_error(pods: &PodSettings) -> Option<String> {
    let affinity = pods.affinity.as_ref().and_then(|it| parse::<Affinity>(it).err());
    let spread = pods.topology_spread_constraints.as_ref();
    let spread = spread.and_then(|all| parse::<Vec<TopologySpreadConstraint>>(&json!(all)).err());
    let spread = spread.map(|error| format!("topologySpreadConstraints{error}"));
    affinity.map(|error| format!("affinity{error}")).or(spread)
}

/// The error in `spec.pods` of a resource.
pub(crate) fn spec_error(pods: Option<&PodSettings>) -> Option<String> {
    Some(format!("spec.pods.{}", scheduling_error(pods?)?))
}

fn parse<T: DeserializeOwned + Serialize>(value: &Value) -> Result<T, String> {
    let parsed = T::deserialize(value).map_err(|error| format!(": {error}"))?;
    // The types of Kubernetes skip fields that they do not know.
    match first_difference(value, &json!(parsed)) {
        Some(path) => Err(format!("{path}: a Pod has no such field; correct its name")),
        None => Ok(parsed),
    }
}

fn on_different_nodes(selector: &LabelSelector) -> PodAntiAffinity {
    let term = PodAffinityTerm {
        label_selector: Some(selector.clone()),
        topology_key: "kubernetes.io/hostname".to_owned(),
        ..PodAffinityTerm::default()
    };
    let preferred = WeightedPodAffinityTerm { weight: 100, pod_affinity_term: term };
    PodAntiAffinity {
        preferred_during_scheduling_ignored_during_execution: Some(vec![preferred]),
        ..PodAntiAffinity::default()
    }
}

fn in_different_zones() -> TopologySpreadConstraint {
    TopologySpreadConstraint {
        max_skew: 1,
        topology_key: "topology.kubernetes.io/zone".to_owned(),
        when_unsatisfiable: "ScheduleAnyway".to_owned(),
        ..TopologySpreadConstraint::default()
    }
}

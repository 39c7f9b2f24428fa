//! The PodDisruptionBudget of a StatefulSet's pods.

use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use serde_json::Value;

use super::{NodeSet, metadata};
use crate::labels;

/// The pods that a drain may evict.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Evictions {
    /// The shards of an evicted pod are unavailable, or lack one of their replicas.
    #[default]
    OneAtATime,
    /// The replicas of this pod do not work anyway, and the shards need all others.
    Only(String),
    Blocked,
}

impl Evictions {
    /// Reads an existing budget.
    pub(crate) fn of(budget: &Value) -> Evictions {
        match budget.pointer("/spec/selector/matchExpressions/0/values/0").and_then(Value::as_str) {
            Some(pod) => Evictions::Only(pod.to_owned()),
            None if budget["spec"]["maxUnavailable"] == 0 => Evictions::Blocked,
            None => Evictions::OneAtATime,
        }
    }
}

pub(super) fn disruption_budget(set: &NodeSet) -> PodDisruptionBudget {
    let match_expressions = match &set.evictions {
        Evictions::Only(pod) => Some(vec![LabelSelectorRequirement {
            key: "statefulset.kubernetes.io/pod-name".to_owned(),
            operator: "NotIn".to_owned(),
            values: Some(vec![pod.clone()]),
        }]),
        Evictions::OneAtATime | Evictions::Blocked => None,
    };
    let match_labels = Some(labels::selector(set.role, &set.name));
    PodDisruptionBudget {
        metadata: metadata(set),
        spec: Some(PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(
                (set.evictions == Evictions::OneAtATime).into(),
            )),
            selector: Some(LabelSelector { match_labels, match_expressions }),
            ..PodDisruptionBudgetSpec::default()
        }),
        ..PodDisruptionBudget::default()
    }
}

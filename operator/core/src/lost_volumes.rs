//! Finds out whether a pod waits for a volume that no node of the cluster can reach any more.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::Value;

use crate::obstacles::{items, text, unscheduled};

const TERMS: &str = "/spec/nodeAffinity/required/nodeSelectorTerms";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostVolume {
    /// The time since the operator first found it lost.
    pub lost_for: Duration,
    pub pod_uid: String,
    pub claim_uid: String,
    /// The nodes that could take the pod with a new volume.
    pub usable_nodes: BTreeSet<String>,
    /// The number of zones that the cluster is known to have had.
    pub known_zones: usize,
}

/// `nodes` has the labels of all nodes. One that is cordoned or down can return, so it counts.
#[must_use]
pub fn is_volume_lost(pod: &Value, volume: &Value, nodes: &[&BTreeMap<String, String>]) -> bool {
    let terms = volume.pointer(TERMS);
    let is_unreachable =
        |terms| !nodes.iter().any(|labels| items(terms).any(|term| may_match(term, labels)));
    unscheduled(pod).is_some() && !nodes.is_empty() && terms.is_some_and(is_unreachable)
}

/// The zones that a volume is bound to. Storage drivers have their own prefixes for this label.
pub fn volume_zones(volume: &Value) -> impl Iterator<Item = &str> {
    let terms = volume.pointer(TERMS).into_iter().flat_map(items);
    let expressions = terms.flat_map(|term| items(&term["matchExpressions"]));
    expressions
        .filter(|it| text(&it["key"]).ends_with("/zone"))
        .flat_map(|it| items(&it["values"]))
        .map(text)
}

/// Provisioners use the operator `In`. All other requirements count as met.
fn may_match(term: &Value, labels: &BTreeMap<String, String>) -> bool {
    items(&term["matchExpressions"]).filter(|it| it["operator"] == "In").all(|expression| {
        let label = labels.get(text(&expression["key"]));
        label.is_some_and(|label| items(&expression["values"]).any(|value| value == label))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_volume_is_lost_only_if_no_node_can_have_it() {
        let pod = |is_scheduled| json!({"status": {"conditions": [{"type": "PodScheduled", "status": is_scheduled}]}});
        let volume = |operator, zone| {
            let term = json!({"matchExpressions": [{"key": "zone", "operator": operator, "values": [zone]}]});
            json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}})
        };
        let node = [("zone".to_owned(), "a".to_owned())].into();
        assert!(is_volume_lost(&pod("False"), &volume("In", "b"), &[&node]));
        assert!(!is_volume_lost(&pod("False"), &volume("In", "a"), &[&node]));
        assert!(!is_volume_lost(&pod("True"), &volume("In", "b"), &[&node]));
        assert!(!is_volume_lost(&pod("False"), &volume("NotIn", "b"), &[&node]));
        assert!(!is_volume_lost(&pod("False"), &json!({"spec": {}}), &[&node]));
        assert!(!is_volume_lost(&pod("False"), &volume("In", "b"), &[]), "the nodes are unknown");
    }
}

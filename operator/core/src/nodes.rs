//! The nodes of the cluster: which can take a pod, and which pods have to leave a dead one.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use model::UnixMillis;
use serde_json::Value;

use crate::obstacles::{items, text};

/// The time for which a pod without a volume stays on a node that is not ready. A kubelet restarts faster.
const DEAD_NODE_DELAY: Duration = Duration::from_secs(20);

fn ready_condition(node: &Value) -> Option<&Value> {
    items(&node["status"]["conditions"]).find(|condition| condition["type"] == "Ready")
}

/// True if the node is ready, and neither its taints nor the node selector keep the pods of a StatefulSet away.
#[must_use]
pub fn can_take_pod(node: &Value, set: &Value) -> bool {
    let pod = &set["spec"]["template"]["spec"];
    let is_tolerated = |taint: &Value| {
        taint["effect"] == "PreferNoSchedule"
            || items(&pod["tolerations"]).any(|it| tolerates(it, taint))
    };
    let mut selector = pod["nodeSelector"].as_object().into_iter().flatten();
    ready_condition(node).is_some_and(|ready| ready["status"] == "True")
        && items(&node["spec"]["taints"]).all(is_tolerated)
        && selector.all(|(label, value)| node["metadata"]["labels"][label] == *value)
}

fn tolerates(toleration: &Value, taint: &Value) -> bool {
    let is_equal = |field: &str| text(&toleration[field]) == text(&taint[field]);
    let matches = |field: &str| text(&toleration[field]).is_empty() || is_equal(field);
    matches("key") && matches("effect") && (toleration["operator"] == "Exists" || is_equal("value"))
}

/// True if a pod of this StatefulSet has to be deleted by force. Kubernetes would wait for the dead node to confirm the
/// pod's end. The pod may still run there, so its work must be under leases.
#[must_use]
pub fn is_stranded(
    pod: &Value,
    set: &Value,
    nodes: &BTreeMap<String, Value>,
    now: UnixMillis,
) -> bool {
    let dead_since = || {
        let ready = ready_condition(nodes.get(text(&pod["spec"]["nodeName"]))?)?;
        let since: Timestamp = text(&ready["lastTransitionTime"]).parse().ok()?;
        (ready["status"] != "True").then_some(UnixMillis(since.as_millisecond().try_into().ok()?))
    };
    items(&set["spec"]["volumeClaimTemplates"]).next().is_none()
        && dead_since().is_some_and(|since| DEAD_NODE_DELAY <= now.since(since))
        && nodes.values().any(|node| can_take_pod(node, set))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn node(ready: &str) -> Value {
        let ready =
            json!({"type": "Ready", "status": ready, "lastTransitionTime": "1970-01-01T00:00:00Z"});
        json!({"metadata": {"labels": {"disk": "ssd"}}, "status": {"conditions": [ready]}})
    }

    #[test]
    fn taints_and_selectors_keep_pods_away() {
        let mut tainted = node("True");
        tainted["spec"] =
            json!({"taints": [{"key": "for", "value": "leat", "effect": "NoSchedule"}]});
        for (node, pod, fits) in [
            (&node("Unknown"), json!({}), false),
            (&node("True"), json!({"nodeSelector": {"disk": "ssd"}}), true),
            (&node("True"), json!({"nodeSelector": {"disk": "hdd"}}), false),
            (&tainted, json!({}), false),
            (&tainted, json!({"tolerations": [{"key": "for", "value": "others"}]}), false),
            (&tainted, json!({"tolerations": [{"key": "for", "value": "leat"}]}), true),
            (&tainted, json!({"tolerations": [{"operator": "Exists"}]}), true),
        ] {
            assert_eq!(
                can_take_pod(node, &json!({"spec": {"template": {"spec": pod}}})),
                fits,
                "{pod}"
            );
        }
    }

    #[test]
    fn only_a_pod_without_a_volume_leaves_a_dead_node_for_a_ready_one() {
        let leaves = |own, other, claims: Value, seconds: u64| {
            let nodes = [("own".to_owned(), node(own)), ("other".to_owned(), node(other))].into();
            let set = json!({"spec": {"volumeClaimTemplates": claims}});
            is_stranded(
                &json!({"spec": {"nodeName": "own"}}),
                &set,
                &nodes,
                UnixMillis(seconds * 1000),
            )
        };
        assert!(leaves("Unknown", "True", Value::Null, 20));
        assert!(!leaves("Unknown", "True", Value::Null, 19));
        assert!(!leaves("Unknown", "True", json!([{}]), 20));
        assert!(!leaves("Unknown", "Unknown", Value::Null, 20));
        assert!(!leaves("True", "True", Value::Null, 20));
    }
}

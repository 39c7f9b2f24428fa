//! Conditions of resources that the operator does not reconcile: it cannot parse them, they are deleted, or it is uninstalled.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use model::UnixMillis;
use resources::conditions::{self, ConditionState, reasons, types};
use serde_json::{Value, json};

use crate::status::{not_ready, stalled, state, time};

/// The merge patch for a resource that this version cannot parse, as when a newer version added fields.
#[must_use]
pub fn unreadable(object: &Value, error: &str, now: UnixMillis) -> Option<Value> {
    let message =
        format!("this version of the operator cannot parse the resource and ignores it: {error}");
    let mut states = vec![state(types::ACCEPTED, false, reasons::UNREADABLE, message)];
    states.extend(stalled(&states));
    patch(object, &states, now)
}

/// The merge patch for a resource that outlives the installation.
#[must_use]
pub fn uninstalled(object: &Value, now: UnixMillis) -> Option<Value> {
    let message =
        "Leat is uninstalled, so clients have no endpoint. Reinstall Leat to restore access";
    patch(object, &[not_ready(reasons::UNINSTALLED, message.to_owned())], now)
}

/// The merge patch for a resource whose deletion waits.
#[must_use]
pub fn deleting(object: &Value, why: String, now: UnixMillis) -> Option<Value> {
    patch(object, &[not_ready(reasons::DELETING, why)], now)
}

/// `None` when the status has these states already. Its other parts stay as they are, except Reconciling.
fn patch(object: &Value, states: &[ConditionState], now: UnixMillis) -> Option<Value> {
    let current = object["status"]["conditions"].as_array().map_or(&[][..], Vec::as_slice);
    let is_ours = |condition: &Value| {
        condition["type"] == types::RECONCILING
            || states.iter().any(|state| condition["type"] == state.condition)
    };
    let (ours, others): (Vec<Value>, Vec<Value>) = current.iter().cloned().partition(is_ours);
    let before: Vec<Condition> =
        ours.iter().filter_map(|ours| serde_json::from_value(ours.clone()).ok()).collect();
    let generation = object["metadata"]["generation"].as_i64().unwrap_or_default();
    let after = conditions::update(&before, states, generation, &time(now));
    let all: Vec<Value> = after.iter().map(|condition| json!(condition)).chain(others).collect();
    (before != after).then(|| {
        json!({
            "metadata": {"resourceVersion": object["metadata"]["resourceVersion"]},
            "status": {"observedGeneration": generation, "conditions": all},
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_is_reported_once_and_other_conditions_stay() {
        let ready = json!({"type": "Ready", "status": "True", "newer": {"than": "we"}});
        let mut object = json!({
            "metadata": {"generation": 3, "resourceVersion": "7"},
            "spec": {"newer": 1},
            "status": {
                "phase": "ACTIVE",
                "conditions": [ready, {"type": "Accepted", "status": "True"}],
            },
        });
        let now = UnixMillis(1_700_000_000_000);
        let patch = unreadable(&object, "unknown field `newer`", now).unwrap();
        let accepted = json!({
            "type": "Accepted",
            "status": "False",
            "reason": "Unreadable",
            "message": "this version of the operator cannot parse the resource and ignores it: unknown \
                        field `newer`",
            "observedGeneration": 3,
            "lastTransitionTime": "2023-11-14T22:13:20Z",
        });
        let mut stalled = accepted.clone();
        (stalled["type"], stalled["status"]) = ("Stalled".into(), "True".into());
        let wanted = json!({
            "metadata": {"resourceVersion": "7"},
            "status": {"observedGeneration": 3, "conditions": [accepted, stalled, ready]},
        });
        assert_eq!(patch, wanted);
        object["status"]["conditions"] = patch["status"]["conditions"].clone();
        let later = UnixMillis(now.0 + 60_000);
        assert_eq!(unreadable(&object, "unknown field `newer`", later), None);
        let other = unreadable(&object, "unknown field `newest`", later).unwrap();
        let accepted = &other["status"]["conditions"][0];
        assert_eq!(accepted["lastTransitionTime"], "2023-11-14T22:13:20Z");
        assert!(unreadable(&json!({}), "x", now).is_some());
    }
}

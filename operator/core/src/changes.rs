//! The objects that the operator must apply.

use std::collections::BTreeMap;

use resource_rules::names;
use serde_json::Value;

use crate::difference::first_difference;

/// An object to create or change.
#[derive(Clone, Debug, PartialEq)]
pub struct ObjectChange {
    pub kind: &'static str,
    /// The object as it is applied.
    pub object: Value,
    /// The reason for the change, for users.
    pub reason: String,
}

/// The annotation with the hash of an object as it was applied.
const APPLIED: &str = "leat.dev/applied";

pub(crate) fn digest(object: &Value) -> String {
    names::hash(&object.to_string())
}

/// The changes for objects that are missing or differ from the wanted ones.
pub(crate) fn differing(
    wanted: Vec<(&'static str, Value)>,
    existing: &BTreeMap<&'static str, Value>,
) -> Vec<ObjectChange> {
    const CLAIMS: &str = "/spec/volumeClaimTemplates";
    let differs = |(kind, mut object): (&'static str, Value)| {
        // `first_difference` does not find fields that were removed from the wanted object, but
        // then the hash differs.
        let digest = digest(&object);
        object["metadata"]["annotations"][APPLIED] = digest.into();
        let name = object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        let reason = match existing.get(kind) {
            None => format!("{kind} {name} is created"),
            Some(live) => {
                // The API server refuses changes of claim templates, as after a new volume size for
                // pools: existing sets keep theirs.
                if let (Some(wanted), Some(live)) =
                    (object.pointer_mut(CLAIMS), live.pointer(CLAIMS))
                {
                    wanted.clone_from(live);
                }
                let path = first_difference(&object, live)?;
                format!("{kind} {name} differs at {path}")
            }
        };
        Some(ObjectChange { kind, object, reason })
    };
    wanted.into_iter().filter_map(differs).collect()
}

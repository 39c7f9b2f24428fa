//! The objects that a resource refers to.

use std::collections::BTreeSet;

use resources::pods::SecretRef;
use serde::Serialize;
use serde_json::{Value, json};

/// The entries of Secrets in the spec of a resource. Fields that refer to one end with `Ref`.
#[must_use]
pub fn secret_entries(spec: &impl Serialize) -> Vec<SecretRef> {
    references(spec, |field| field.ends_with("Ref"))
        .map(|(name, key)| SecretRef::new(name, key))
        .collect()
}

/// The names of all Secrets in the spec of a resource.
#[must_use]
pub fn secret_names(spec: &impl Serialize) -> BTreeSet<String> {
    secret_entries(spec).into_iter().map(|entry| entry.name).collect()
}

/// True for the labels of Leat's own Secrets. They contain access keys and the cluster's keys, which must never be sent to a
/// destination.
#[must_use]
pub fn is_reserved_secret(labels: &std::collections::BTreeMap<String, String>) -> bool {
    labels.contains_key("leat.dev/access-key")
        || labels
            .get("app.kubernetes.io/managed-by")
            .is_some_and(|by| by == crate::names::FIELD_MANAGER)
}

/// The names of all ConfigMaps in the spec of a resource.
#[must_use]
pub fn config_map_names(spec: &impl Serialize) -> BTreeSet<String> {
    references(spec, |field| field == "configMap").map(|(name, _)| name).collect()
}

/// The name and the key in each of these fields.
fn references(
    spec: &impl Serialize,
    is_reference: fn(&str) -> bool,
) -> impl Iterator<Item = (String, String)> {
    let mut found = Vec::new();
    collect(&json!(spec), is_reference, &mut found);
    found.into_iter()
}

fn collect(value: &Value, is_reference: fn(&str) -> bool, found: &mut Vec<(String, String)>) {
    match value {
        Value::Object(fields) => {
            for (field, value) in fields {
                match value.get("name").and_then(Value::as_str) {
                    Some(name) if is_reference(field) => {
                        let key = value["key"].as_str().unwrap_or_default();
                        found.push((name.to_owned(), key.to_owned()));
                    }
                    _ => collect(value, is_reference, found),
                }
            }
        }
        Value::Array(values) => values.iter().for_each(|value| collect(value, is_reference, found)),
        _ => {}
    }
}

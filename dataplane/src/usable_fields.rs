//! The fields of resources that work where this server runs.

use serde_json::{Value, json};

/// Fields that have no effect in a single process, and are reported in the log. Most are for pods and their volumes.
pub(crate) const POD_FIELDS: [&str; 10] = [
    "/checkpointing/s3",
    "/deliveryStreamName",
    "/pods",
    "/pool",
    "/replicas",
    "/shardsPerPod",
    "/source/directPut/replicas",
    "/storage/className",
    "/storage/size",
    "/storage/deletionPolicy",
];

/// The exception from [`POD_FIELDS`]: the policy of a stream also applies to the objects of its tiered storage.
pub(crate) fn works_in_standalone(kind: &str, path: &str) -> bool {
    kind.eq_ignore_ascii_case("Stream") && path == "/storage/deletionPolicy"
}

/// Fields that this version refuses everywhere.
const UNIMPLEMENTED_FIELDS: [&str; 4] =
    ["/destination/kafka", "/sql/inputs/processing/vrl", "/processing/transform/vrl", "/tracks"];

/// The schema of a kind's spec, without the fields that have no effect or are refused.
pub(crate) fn usable_schema(kind: &str, is_standalone: bool) -> Option<Value> {
    let mut schema = json!(resource_rules::spec_schema(kind)?);
    let is_unusable = |path: &str| match is_standalone {
        _ if UNIMPLEMENTED_FIELDS.contains(&path) => true,
        true => POD_FIELDS.contains(&path) && !works_in_standalone(kind, path) || path == "/flink",
        false => path.ends_with("/directory"),
    };
    remove_fields(&mut schema, "", &is_unusable);
    if is_standalone && let Some(runtimes) = schema.pointer_mut("/properties/runtime/enum") {
        *runtimes = json!(["SQL"]);
    }
    Some(schema)
}

/// Returns false if the schema has lost all its fields.
fn remove_fields(schema: &mut Value, path: &str, is_unusable: &dyn Fn(&str) -> bool) -> bool {
    if let Some(items) = schema.get_mut("items") {
        return remove_fields(items, path, is_unusable);
    }
    let fields = schema.get_mut("properties").and_then(Value::as_object_mut);
    let Some(fields) = fields.filter(|fields| !fields.is_empty()) else { return true };
    fields.retain(|name, field| {
        let path = format!("{path}/{name}");
        !is_unusable(&path) && remove_fields(field, &path, is_unusable)
    });
    !fields.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_has_only_the_fields_that_work() {
        let has = |path: &str| {
            let pointer = path.replace('/', "/properties/");
            [true, false]
                .map(|it| usable_schema("DeliveryStream", it).unwrap().pointer(&pointer).is_some())
        };
        assert_eq!(has("/destination/s3"), [true, true]);
        assert_eq!(has("/destination/directory"), [true, false]);
        assert_eq!(has("/storage"), [false, true]);
        assert_eq!(has("/destination/kafka"), [false, false]);
    }
}

//! Checks that the generated definitions are those in `crds/` and that an API server accepts them.

use std::path::Path;

use serde_json::{Map, Value};

use super::*;

#[test]
fn generated_definitions_are_those_in_crds() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    for (name, yaml) in crds() {
        // The files are in the chart, which Helm packs. `crds/` has links.
        let (file, target) = (root.join("crds").join(&name), format!("../charts/leat/crds/{name}"));
        if std::env::var_os("UPDATE_EXPECT").is_some() {
            if !file.is_symlink() {
                std::os::unix::fs::symlink(&target, &file).unwrap();
            }
            std::fs::write(&file, &yaml).unwrap();
        }
        let stored = std::fs::read_to_string(root.join("crds").join(target)).unwrap_or_default();
        assert!(stored == yaml, "{} is stale: run with UPDATE_EXPECT=1", file.display());
    }
}

/// Calls `look` with the path and the schema of each node of all definitions. Fails with all errors
/// that it returns.
fn check(look: impl Fn(&str, &Map<String, Value>) -> Option<String>) {
    let mut broken = Vec::new();
    for definition in definitions() {
        let definition = serde_json::to_value(&definition).unwrap();
        let kind = definition["spec"]["names"]["kind"].as_str().unwrap();
        let schema = &definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
        visit(kind, schema, &mut |path, node| {
            broken.extend(look(path, node).map(|what| format!("{path}: {what}")));
        });
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

fn visit(path: &str, node: &Value, look: &mut impl FnMut(&str, &Map<String, Value>)) {
    let node = node.as_object().unwrap_or_else(|| panic!("{path} is no schema: {node}"));
    look(path, node);
    for (name, inner) in node.get("properties").and_then(Value::as_object).into_iter().flatten() {
        visit(&format!("{path}.{name}"), inner, look);
    }
    node.get("items").into_iter().for_each(|inner| visit(&format!("{path}[]"), inner, look));
    let entries = node.get("additionalProperties").filter(|inner| inner.is_object());
    entries.into_iter().for_each(|inner| visit(&format!("{path}{{}}"), inner, look));
}

#[test]
fn nullable_fields_are_optional() {
    check(|_, node| {
        let required = node.get("required")?.as_array()?;
        let is_nullable = |name: &&Value| {
            let path = format!("/properties/{}/nullable", name.as_str().unwrap_or_default());
            Value::from(node.clone()).pointer(&path) == Some(&Value::Bool(true))
        };
        required.iter().find(is_nullable).map(|name| format!("requires {name}, an option"))
    });
}

#[test]
fn schemas_are_structural() {
    check(|path, node| {
        let is_typed = node.contains_key("type")
            || node.contains_key("x-kubernetes-int-or-string")
            || node.contains_key("x-kubernetes-preserve-unknown-fields");
        let entries = node.get("additionalProperties");
        if !is_typed {
            Some("has no type".to_owned())
        } else if entries.is_some_and(|entries| !entries.is_object()) {
            Some("has additionalProperties that are no schema".to_owned())
        } else if entries.is_some() && node.contains_key("properties") {
            Some("has properties and additionalProperties".to_owned())
        } else if path.ends_with("[]") && node.contains_key("nullable") {
            Some("is an item that may be null".to_owned())
        } else {
            // Keywords that a structural schema allows only in part or not at all.
            let mut keys = vec!["$ref", "definitions", "anyOf", "oneOf", "allOf", "not"];
            // Defaults are in the code, so that a new version can choose better ones.
            if path.contains(".spec") {
                keys.push("default");
            }
            keys.iter().find(|key| node.contains_key(**key)).map(|key| format!("has {key}"))
        }
    });
}

#[test]
fn all_fields_are_explained() {
    check(|path, node| {
        // The description of a list covers its items; Kubernetes describes the metadata of a
        // resource.
        let is_field = path.contains(".spec.") && !path.ends_with(['[', ']', '{', '}']);
        let is_explained =
            node.get("description").is_some_and(|text| !text.as_str().unwrap().is_empty());
        (is_field && !is_explained).then(|| "has no description".to_owned())
    });
}

/// An API server multiplies the cost of a validation rule by the number of times that it may run.
#[test]
fn lists_under_validation_rules_have_a_maximum_length() {
    check(|path, node| {
        // The lists in `pods` are defined by Kubernetes and have no rules. The rules of Stream only
        // check for presence, which costs the same for any length.
        let is_ours =
            path.contains(".spec.") && !path.contains(".pods.") && !path.starts_with("Stream.");
        let is_list = node.get("type").is_some_and(|kind| kind == "array");
        (is_ours && is_list && !node.contains_key("maxItems")).then(|| "has no maxItems".to_owned())
    });
}

#[test]
fn validation_rules_refer_to_existing_fields_and_have_a_message() {
    check(|_, node| {
        let rules = node.get("x-kubernetes-validations")?.as_array().unwrap();
        rules.iter().find_map(|rule| {
            let text = rule["rule"].as_str().unwrap();
            let is_name = |c: char| c.is_ascii_alphanumeric();
            let named = text.replace("oldSelf.", "self.");
            let fields = named.split("self.").skip(1);
            let mut fields = fields.map(|rest| rest.split(|c| !is_name(c)).next().unwrap());
            let unknown =
                fields.find(|field| !node["properties"].as_object().unwrap().contains_key(*field));
            let message = rule["message"].as_str().unwrap_or_default();
            unknown
                .map(|field| format!("a rule names {field}, which it has not"))
                .or(message.is_empty().then(|| format!("no message for {text}")))
        })
    });
}

#[test]
fn a_resource_that_the_operator_has_not_seen_has_an_old_generation_in_its_status() {
    check(|path, node| {
        let is_status = path.split_once('.').is_some_and(|(_, field)| field == "status");
        let is_old = node.get("default").is_some_and(|status| status["observedGeneration"] == 0)
            && node["properties"].get("observedGeneration").is_some();
        let is_reconciled = !path.to_lowercase().starts_with("facecollection");
        (is_status && is_reconciled != is_old)
            .then(|| "has the wrong default for observedGeneration".to_owned())
    });
}

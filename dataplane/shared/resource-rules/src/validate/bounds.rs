//! Checks single values against the schema of a resource: sizes, ranges and patterns.
//!
//! An API server applies the schema too, but manifest files are not always sent to one. With the
//! schema as the source, each bound is defined once. Types, enumerations and required fields need
//! no check, because parsing a resource ensures them. The modules beside this one repeat the CEL
//! rules, except those for immutable fields, which need the previous version of the resource.

use std::sync::OnceLock;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    JSONSchemaProps, JSONSchemaPropsOrArray, JSONSchemaPropsOrBool,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube_core::Resource;
use kube_core::object::HasSpec;
use regex_lite::Regex;
use resources::KINDS;
use serde::Serialize;
use serde_json::Value;

use super::{Refusals, SpecError};

/// The schema of the spec of a kind, as in its CustomResourceDefinition.
#[must_use]
pub fn spec_schema(kind: &str) -> Option<&'static JSONSchemaProps> {
    // The first request waits only for the schema of its own kind.
    static SCHEMAS: [OnceLock<Option<JSONSchemaProps>>; KINDS.len()] =
        [const { OnceLock::new() }; _];
    let ((_, definition), schema) =
        KINDS.iter().zip(&SCHEMAS).find(|((name, _), _)| *name == kind)?;
    let build = || {
        let root = definition().spec.versions.remove(0).schema?.open_api_v3_schema?;
        root.properties?.remove("spec")
    };
    schema.get_or_init(build).as_ref()
}

/// Adds an error for every value of `spec` that violates the schema of its kind.
pub(super) fn check<K>(spec: &K::Spec, refusals: &mut Refusals)
where
    K: Resource<DynamicType = ()> + HasSpec<Spec: Serialize>,
{
    let spec = serde_json::to_value(spec).expect("a spec has a JSON form");
    check_value(
        spec_schema(&K::kind(&())).expect("each kind has a schema"),
        &spec,
        "spec",
        refusals,
    );
}

/// The same for one field of a spec, whose errors begin with `path`.
pub(super) fn check_field(
    kind: &str,
    field: &str,
    value: &impl Serialize,
    path: &str,
    refusals: &mut Refusals,
) {
    let schema =
        &spec_schema(kind).and_then(|it| it.properties.as_ref()).expect("a spec has fields")[field];
    check_value(schema, &serde_json::json!(value), path, refusals);
}

/// Validates a resource that has no rules besides its schema.
///
/// # Errors
/// All errors in the name and the spec.
pub fn validate_by_schema<K>(resource: &K) -> Result<(), Vec<SpecError>>
where
    K: Resource<DynamicType = ()> + HasSpec<Spec: Serialize>,
{
    let mut refusals = Refusals::default();
    refusals.stream_name("metadata.name", resource.meta().name.as_deref().unwrap_or_default());
    check::<K>(resource.spec(), &mut refusals);
    refusals.into_result()
}

fn check_value(schema: &JSONSchemaProps, value: &Value, path: &str, refusals: &mut Refusals) {
    match value {
        // Fields that are not set are omitted, so this is the JSON of NaN or of an infinity.
        Value::Null if schema.type_.as_deref() == Some("number") => {
            refusals.refuse(path.to_owned(), "is not a finite number; set one");
        }
        Value::Null | Value::Bool(_) => {}
        Value::Number(number) => {
            let number = number.as_f64().unwrap_or_default();
            let is_within = schema.minimum.is_none_or(|min| min <= number)
                && schema.maximum.is_none_or(|max| number <= max);
            if !is_within {
                let what = format!("{number}; set {}", range(schema.minimum, schema.maximum));
                refusals.refuse(path.to_owned(), what);
            }
        }
        Value::String(text) => check_text(schema, text, path, refusals),
        Value::Array(items) => {
            check_count(items.len(), "items", schema.min_items, schema.max_items, path, refusals);
            if let Some(JSONSchemaPropsOrArray::Schema(inner)) = &schema.items {
                for (at, item) in items.iter().enumerate() {
                    check_value(inner, item, &format!("{path}[{at}]"), refusals);
                }
            }
        }
        Value::Object(fields) => {
            check_count(fields.len(), "entries", None, schema.max_properties, path, refusals);
            for (name, value) in fields {
                let property = schema.properties.as_ref().and_then(|all| all.get(name));
                let inner = property.or(match &schema.additional_properties {
                    Some(JSONSchemaPropsOrBool::Schema(inner)) => Some(inner),
                    _ => None,
                });
                if let Some(inner) = inner {
                    check_value(inner, value, &format!("{path}.{name}"), refusals);
                }
            }
        }
    }
}

fn check_text(schema: &JSONSchemaProps, text: &str, path: &str, refusals: &mut Refusals) {
    let length = text.chars().count();
    let (min, max) = (schema.min_length, schema.max_length);
    let before = refusals.count();
    check_count(length, "characters", min, max, path, refusals);
    // A text with a wrong length needs no second error.
    if refusals.count() != before {
        return;
    }
    if let Some(pattern) = &schema.pattern {
        let matches = Regex::new(pattern).expect("a test compiles all patterns").is_match(text);
        if !matches {
            refusals.refuse(path.to_owned(), format!("{text:?}; write it as {pattern}"));
        }
    }
    if schema.format.as_deref() == Some("date-time")
        && serde_json::from_value::<Time>(Value::from(text)).is_err()
    {
        let what = format!("{text:?}; write a time as 2026-11-24T08:00:00Z");
        refusals.refuse(path.to_owned(), what);
    }
}

fn check_count(
    count: usize,
    unit: &str,
    min: Option<i64>,
    max: Option<i64>,
    path: &str,
    refusals: &mut Refusals,
) {
    let count = i64::try_from(count).unwrap_or(i64::MAX);
    if min.is_some_and(|min| count < min) || max.is_some_and(|max| max < count) {
        refusals.refuse(path.to_owned(), format!("{count} {unit}; use {}", range(min, max)));
    }
}

fn range(min: Option<impl ToString>, max: Option<impl ToString>) -> String {
    match (min.map(|min| min.to_string()), max.map(|max| max.to_string())) {
        (Some(min), Some(max)) => format!("{min} to {max}"),
        (Some(min), None) => format!("at least {min}"),
        (None, Some(max)) => format!("at most {max}"),
        (None, None) => unreachable!("a value without bounds is valid"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compiles all patterns and returns their number.
    fn check_patterns(schema: &JSONSchemaProps) -> usize {
        let own = schema.pattern.iter().map(|pattern| Regex::new(pattern).unwrap());
        let inner = schema.properties.iter().flatten().map(|(_, inner)| inner);
        let items = schema.items.iter().filter_map(|items| match items {
            JSONSchemaPropsOrArray::Schema(inner) => Some(&**inner),
            JSONSchemaPropsOrArray::Schemas(_) => None,
        });
        own.count() + inner.chain(items).map(check_patterns).sum::<usize>()
    }

    #[test]
    fn a_value_outside_its_range_is_refused() {
        let check = |seconds| {
            let spec = resources::SignalingChannelSpec { message_ttl_seconds: Some(seconds) };
            validate_by_schema(&resources::SignalingChannel::new("door", spec))
        };
        assert_eq!(check(5), Ok(()));
        assert_eq!(check(4).unwrap_err()[0].to_string(), "spec.messageTtlSeconds: 4; set 5 to 120");
    }

    #[test]
    fn all_patterns_compile() {
        let count: usize =
            KINDS.iter().filter_map(|(kind, _)| spec_schema(kind)).map(check_patterns).sum();
        assert!(20 < count, "only {count} patterns were found");
    }
}

//! Checks that every default in the output of `kubectl explain` is the one that is applied: a
//! missing field and a field with its documented default must have the same result, in every
//! resource with this field.

use std::collections::BTreeSet;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    JSONSchemaProps, JSONSchemaPropsOrArray,
};
use resource_rules::{Manifest, parse_manifests, validate, validate_delivery_stream};
use resources::{DeliveryStream, Stream};
use serde_json::{Value, json};

const SPECS: [&str; 2] =
    [include_str!("settings_hashes/specs.yaml"), include_str!("defaults/more.yaml")];

/// Fields without an effect on deliveries. Elasticsearch does not accept signed requests, Kafka is
/// not supported yet, only the operator uses `replicas`, and the other fields have a single value
/// or are accepted for compatibility with AWS.
const WITHOUT_EFFECT: &[&str] = &[
    "destination.elasticsearch.credentials.aws.serverless",
    "destination.kafka.compression",
    "destination.kafka.sasl.mechanism",
    "destination.kafka.tls.insecureSkipVerify",
    "formatConversion.output.orc.blockSizeMiB",
    "formatConversion.output.orc.bloomFilterFalsePositiveProbability",
    "formatConversion.output.orc.enablePadding",
    "formatConversion.output.orc.paddingTolerance",
    "formatConversion.output.parquet.maxPaddingBytes",
    "processing.decompression.format",
    "processing.metadataExtraction.engine",
    "replicas",
];

/// Fields whose documented default and missing value differ slightly.
const EXCEPTIONS: &[&str] = &[
    // The field has a jq program, but the description names its assumed result.
    "destination.iceberg.routing.operation",
    // A manifest without these fields keeps what the AWS API has set.
    "recordDistributionStrategy",
    "retentionPeriodHours",
];

/// A possible field of an object in a spec.
struct Field<'a> {
    /// The JSON pointer to the object.
    object: String,
    name: &'a str,
    /// The path from the spec, without indexes.
    path: String,
    schema: &'a JSONSchemaProps,
}

fn spec_schema(kind: &str) -> JSONSchemaProps {
    let definitions = resources::definitions().into_iter();
    let mut definitions = definitions.filter(|it| it.spec.names.kind == kind);
    let schema = definitions.next().unwrap().spec.versions.remove(0).schema.unwrap();
    schema.open_api_v3_schema.unwrap().properties.unwrap().remove("spec").unwrap()
}

/// Collects the possible fields of all objects in `value`, whether they are set or not.
fn fields<'a>(
    schema: &'a JSONSchemaProps,
    value: &Value,
    object: &str,
    path: &str,
    found: &mut Vec<Field<'a>>,
) {
    if let (Some(items), Some(JSONSchemaPropsOrArray::Schema(inner))) =
        (value.as_array(), &schema.items)
    {
        for (at, item) in items.iter().enumerate() {
            fields(inner, item, &format!("{object}/{at}"), path, found);
        }
    }
    if !value.is_object() {
        return;
    }
    for (name, schema) in schema.properties.iter().flatten() {
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        if let Some(inner) = value.get(name) {
            fields(schema, inner, &format!("{object}/{name}"), &path, found);
        }
        found.push(Field { object: object.to_owned(), name, path, schema });
    }
}

/// The default in a description, as in "OneDay when not set" or "5 when not set, 3600 for
/// redshift". `None` if the description explains it in words.
fn documented_default(schema: &JSONSchemaProps, spec: &Value) -> Option<Value> {
    let description = schema.description.as_deref()?.replace('\n', " ");
    let (before, after) = description.split_once(" when not set")?;
    let first = before.rsplit(". ").next()?;
    let after = after.split("At most").next()?;
    let is_for = |name: &str| match name.trim_end_matches(['.', ',', ';']) {
        "snowflake" if after.contains("with formatConversion") => {
            spec["destination"].get("snowflake").is_some() || spec.get("formatConversion").is_some()
        }
        name => spec["destination"].get(name).is_some(),
    };
    let words: Vec<&str> = after.split_whitespace().collect();
    let special = words.windows(3).find(|words| words[1] == "for" && is_for(words[2]));
    let word = special.map_or(first, |words| words[0]);
    if word.contains(' ') {
        return None;
    }
    match schema.type_.as_deref()? {
        "integer" | "number" | "boolean" => serde_json::from_str(word).ok(),
        "string" if schema.enum_.is_some() => Some(Value::from(word)),
        "string" => match word {
            "None" | "Nothing" | "Off" | "Nobody" => None,
            word if word.ends_with("'s") => None,
            "Empty" => Some(Value::from("")),
            word => Some(Value::from(word)),
        },
        _ => None,
    }
}

/// A valid value other than the default.
fn other_value(schema: &JSONSchemaProps, default: &Value) -> Option<Value> {
    let values = schema.enum_.iter().flatten().map(|it| it.0.clone());
    let mut values = values.filter(|value| value != default && !value.is_null());
    match default {
        Value::Bool(value) => Some(Value::from(!value)),
        Value::Number(number) => {
            let number = number.as_f64()?;
            let step = if schema.type_.as_deref() == Some("integer") { 1.0 } else { 0.01 };
            let is_max = schema.maximum.is_some_and(|max| max < number + step);
            let other = if is_max { number - step } else { number + step };
            if step < 1.0 { Some(json!(other)) } else { Some(json!(other as i64)) }
        }
        // This text is valid as a name, a prefix and a version.
        Value::String(_) if schema.enum_.is_none() => Some(Value::from("7")),
        _ => values.next(),
    }
}

fn with(spec: &Value, field: &Field<'_>, value: Option<Value>) -> Value {
    let mut spec = spec.clone();
    let object = spec.pointer_mut(&field.object).unwrap().as_object_mut().unwrap();
    match value {
        Some(value) => object.insert(field.name.to_owned(), value),
        None => object.remove(field.name),
    };
    spec
}

/// The paths of fields with a documented default.
#[derive(Default)]
struct Documented {
    all: BTreeSet<String>,
    /// The paths of fields whose value has an effect.
    effective: BTreeSet<String>,
}

/// Compares the results of specs that differ in one field.
fn check<T: PartialEq + std::fmt::Debug>(
    schema: &JSONSchemaProps,
    spec: &Value,
    parse: impl Fn(Value) -> T,
    documented: &mut Documented,
) {
    let mut found = Vec::new();
    fields(schema, spec, "", "", &mut found);
    for field in &found {
        let Some(default) = documented_default(field.schema, spec) else { continue };
        let is_refused =
            field.path == "retryDurationSeconds" && spec["destination"]["function"].is_object();
        if is_refused || EXCEPTIONS.contains(&field.path.as_str()) {
            continue;
        }
        let without = parse(with(spec, field, None));
        let explicit = parse(with(spec, field, Some(default.clone())));
        assert_eq!(without, explicit, "{} is {default} when not set", field.path);
        if let Some(other) = other_value(field.schema, &default)
            && parse(with(spec, field, Some(other))) != without
        {
            documented.effective.insert(field.path.clone());
        }
        documented.all.insert(field.path.clone());
    }
}

#[test]
fn documented_defaults_of_delivery_streams_are_applied() {
    let schema = spec_schema("DeliveryStream");
    let mut documented = Documented::default();
    for manifest in SPECS.iter().flat_map(|yaml| parse_manifests(yaml).unwrap()) {
        let Manifest::DeliveryStream(stream) = &manifest else { panic!("{manifest:?}") };
        let parse = |spec| {
            let stream = DeliveryStream::new("clicks", serde_json::from_value(spec).unwrap());
            validate_delivery_stream(&stream)
        };
        check(&schema, &json!(stream.spec), parse, &mut documented);
    }
    // Every documented default must occur in at least one spec.
    let mut all = BTreeSet::new();
    collect_documented(&schema, "", &mut all);
    let unseen: Vec<&String> = all.difference(&documented.all).collect();
    assert!(unseen.is_empty(), "add a spec with {unseen:#?}");
    let ineffective: Vec<&String> = all.difference(&documented.effective).collect();
    assert_eq!(ineffective, WITHOUT_EFFECT);
}

/// Collects the paths of all fields with a default in their description.
fn collect_documented(schema: &JSONSchemaProps, path: &str, all: &mut BTreeSet<String>) {
    if let Some(JSONSchemaPropsOrArray::Schema(inner)) = &schema.items {
        collect_documented(inner, path, all);
    }
    for (name, schema) in schema.properties.iter().flatten() {
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        collect_documented(schema, &path, all);
        let is_exception = EXCEPTIONS.contains(&path.as_str());
        if !is_exception && documented_default(schema, &Value::Null).is_some() {
            all.insert(path);
        }
    }
}

#[test]
fn documented_defaults_of_streams_are_applied() {
    let schema = spec_schema("Stream");
    let spec = json!({"mode": "OnDemand", "storage": {}});
    let mut documented = Documented::default();
    let parse = |spec| validate(&Stream::new("clicks", serde_json::from_value(spec).unwrap()));
    check(&schema, &spec, parse, &mut documented);
    assert!(documented.effective.contains("maxRecordSizeKiB"), "{:?}", documented.effective);
}

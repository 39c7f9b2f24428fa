//! Turns a spec into the text of a manifest, with a comment for each decision that the user has to make.

use std::collections::{BTreeMap, BTreeSet};

use resource_rules::{names, parse_manifests};
use serde_json::{Value, json};

use super::super::get::ResourceKind;
use super::super::output::printable;
use crate::secret_values::{self, HIDDEN};

/// The master key that every installation has.
pub(super) const DEFAULT_KEY: &str = "alias/aws/kinesis";

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Platform {
    Standalone,
    Kubernetes,
}

pub(super) struct Exported {
    pub(super) spec: Value,
    pub(super) decisions: Vec<String>,
}

impl Exported {
    /// Returns the YAML document, and the number of its comments.
    pub(super) fn render(
        self,
        kind: ResourceKind,
        name: &str,
        platform: Platform,
    ) -> anyhow::Result<(String, usize)> {
        let Exported { mut spec, mut decisions } = self;
        let hidden = secret_values::hide_all(&mut spec);
        decisions.extend(
            hidden.iter().map(|path| format!("{path}: replace {HIDDEN}, or refer to a Secret.")),
        );
        decisions.extend(describe_references(&spec));
        let metadata = name_resource(kind, name, platform, &mut spec);
        let yaml = format!(
            "apiVersion: leat.dev/v1alpha1\nkind: {}\n{}",
            kind.resource_kind(),
            serde_yaml::to_string(&json!({"metadata": metadata, "spec": spec}))?
        );
        decisions
            .extend(describe_errors(&yaml).iter().map(|it| format!("Leat refuses this: {it}")));
        let comments: String = decisions.iter().map(|decision| comment(decision)).collect();
        Ok((format!("---\n{comments}{yaml}"), decisions.len()))
    }
}

/// The text can come from the endpoint, and must not end the comment.
pub(super) fn comment(text: &str) -> String {
    let lines = text.split(['\n', '\u{2028}', '\u{2029}']);
    lines.map(|line| format!("# {}\n", printable(line.as_bytes()))).collect()
}

/// Returns the metadata. If Kubernetes does not allow the name, the resource gets another one, and keeps its name in the API.
fn name_resource(kind: ResourceKind, name: &str, platform: Platform, spec: &mut Value) -> Value {
    let field = match kind {
        ResourceKind::Streams => "streamName",
        ResourceKind::Deliveries => "deliveryStreamName",
        ResourceKind::Applications => "applicationName",
        ResourceKind::Cameras => "",
    };
    spec.as_object_mut().map(|fields| fields.remove(field));
    let allowed = names::resource_name(name);
    if platform == Platform::Standalone || allowed == name {
        return json!({"name": name});
    }
    if field.is_empty() {
        let members = json!({"StreamName": name}).to_string();
        return json!({"name": allowed, "annotations": {names::AWS_ONLY: members}});
    }
    spec[field] = name.into();
    json!({"name": allowed})
}

/// Names the Secrets, ConfigMaps and master keys that the spec needs.
fn describe_references(spec: &Value) -> Vec<String> {
    let mut needed: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
    let mut open = vec![("", spec)];
    while let Some((field, value)) = open.pop() {
        let kind = match field {
            "configMap" => Some("ConfigMap"),
            _ => field.ends_with("Ref").then_some("Secret"),
        };
        if let (Some(kind), Some(name), Some(key)) =
            (kind, value["name"].as_str(), value["key"].as_str())
        {
            needed.entry((kind, name)).or_default().insert(key);
        }
        open.extend(value.as_object().into_iter().flatten().map(|(name, it)| (name.as_str(), it)));
        open.extend(value.as_array().into_iter().flatten().map(|it| (field, it)));
    }
    let objects = needed.into_iter().map(|((kind, name), keys)| {
        format!("Create the {kind} {name} with: {}.", Vec::from_iter(keys).join(", "))
    });
    let key = spec["encryption"]["keyId"].as_str().filter(|key| *key != DEFAULT_KEY);
    let key = key.map(|key| {
        format!(
            "spec.encryption.keyId: add the master key {key} to the key file, or use {DEFAULT_KEY}."
        )
    });
    objects.chain(key).collect()
}

fn describe_errors(yaml: &str) -> Vec<String> {
    let manifests = match parse_manifests(yaml) {
        Ok(manifests) => manifests,
        Err(errors) => return errors.iter().map(ToString::to_string).collect(),
    };
    let check_code = |manifest: &resource_rules::Manifest| match manifest {
        resource_rules::Manifest::AnalyticsApp(app) if app.spec.sql.is_some() => {
            analytics_runner::check_spec(&app.spec, None, model::Clock::now(&model::SystemClock))
        }
        _ => Ok(()),
    };
    let errors =
        manifests.iter().filter_map(|it| it.validate().and_then(|()| check_code(it)).err());
    errors.flatten().map(|error| error.to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(kind: ResourceKind, name: &str, spec: Value, decision: &str) -> String {
        let exported = Exported { spec, decisions: vec![decision.to_owned()] };
        exported.render(kind, name, Platform::Kubernetes).unwrap().0
    }

    #[test]
    fn texts_of_the_endpoint_stay_comments_and_values() {
        let attack = "x\n---\nkind: Secret\r\u{85}a: b\u{2028}c: d";
        let text = render(ResourceKind::Streams, "a", json!({"tags": {"k": attack}}), attack);
        assert_eq!(parse_manifests(&text).unwrap().len(), 1, "{text}");
        assert!(
            text.lines()
                .skip(1)
                .take_while(|it| !it.starts_with("apiVersion"))
                .all(|it| it.starts_with("# "))
        );
    }

    #[test]
    fn a_name_that_kubernetes_refuses_stays_the_name_in_the_api() {
        let stream = render(ResourceKind::Streams, "My_Clicks", json!({}), "");
        assert!(
            stream.contains("name: my-clicks-") && stream.contains("streamName: My_Clicks"),
            "{stream}"
        );
        let video = render(ResourceKind::Cameras, "My_Door", json!({}), "");
        let [resource_rules::Manifest::VideoStream(video)] = &parse_manifests(&video).unwrap()[..]
        else {
            panic!("{video}")
        };
        assert_eq!(resource_catalog::CatalogResource::aws_name(&**video), "My_Door");
    }
}

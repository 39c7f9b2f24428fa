//! The rights of a program: which streams its access key covers.

use std::collections::BTreeSet;

use resources::analytics_app::FlinkApp;
use serde_json::{Value, json};

/// A stream or a delivery stream in the namespace of an application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedStream {
    pub is_delivery_stream: bool,
    /// The name in the AWS API.
    pub name: String,
    /// The name of the resource.
    pub resource: String,
}

/// The rules of the program's Role for the streams that it may use. `streams` are those of the namespace.
pub(super) fn rules(flink: &FlinkApp, streams: &[NamedStream]) -> Vec<Value> {
    let rule = |resource: &str, verbs: Value| json!({"apiGroups": ["leat.dev"], "resources": [resource], "verbs": verbs});
    let of_streams = [
        rule("streams/records", json!(["get", "create"])),
        rule("streams/consumers", json!(["get", "list", "create", "delete"])),
    ];
    let of_deliveries = [rule("deliverystreams/records", json!(["create"]))];
    if flink.streams.is_none() {
        let kinds = ["streams", "deliverystreams"].map(|kind| rule(kind, json!(["get", "list"])));
        return kinds.into_iter().chain(of_streams).chain(of_deliveries).collect();
    }
    let used = used_names(flink);
    let mut rules = Vec::new();
    for (is_delivery_stream, kind, more) in
        [(false, "streams", &of_streams[..]), (true, "deliverystreams", &of_deliveries[..])]
    {
        let ours = streams.iter().filter(|it| it.is_delivery_stream == is_delivery_stream);
        let ours = ours.filter(|it| used.contains(&it.name)).map(|it| &it.resource);
        let ours: BTreeSet<&String> = ours.collect();
        // A rule without names would allow all.
        if !ours.is_empty() {
            let all = std::iter::once(rule(kind, json!(["get"]))).chain(more.iter().cloned());
            rules.extend(all.map(|mut rule| {
                rule["resourceNames"] = json!(ours);
                rule
            }));
        }
    }
    rules
}

fn used_names(flink: &FlinkApp) -> BTreeSet<String> {
    texts(flink).map(|text| name(text).to_owned()).collect()
}

/// All texts in the settings of a program that can be the name or the ARN of a stream.
pub(super) fn texts(flink: &FlinkApp) -> impl Iterator<Item = &str> {
    let properties = flink.property_groups.iter().flatten().flat_map(|(_, group)| group.values());
    let args = flink.args.iter().flatten().flat_map(|arg| arg.split('='));
    // Also the parts between texts in quotes, because a comment can have an apostrophe.
    let literals = flink.sql.iter().flat_map(|sql| sql.split('\''));
    let named = flink.streams.iter().flatten();
    properties.chain(named).map(String::as_str).chain(args).chain(literals)
}

/// The name in the ARN of a stream, a delivery stream or a consumer. Other texts are returned as they are.
fn name(text: &str) -> &str {
    match text.strip_prefix("arn:").and_then(|arn| arn.split_once("stream/")) {
        Some((_, name)) => name.split('/').next().unwrap_or_default(),
        None => text,
    }
}

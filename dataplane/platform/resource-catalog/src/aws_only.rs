//! Members of the AWS API that a resource has no field for. An annotation of the resource stores them, as JSON.

use std::collections::BTreeMap;

use kube_core::{Resource, ResourceExt};
use resource_rules::names::AWS_ONLY;
use serde_json::json;

const TAGS: &str = "Tags";
/// The number of updates through the AWS API that have not changed the spec.
const UPDATES: &str = "Updates";
/// The number of changes of the spec that do not count as updates.
const UNCOUNTED: &str = "UncountedChanges";

pub(crate) fn read(resource: &impl Resource) -> BTreeMap<String, String> {
    let members = resource.annotations().get(AWS_ONLY).map(|text| serde_json::from_str(text));
    members.and_then(Result::ok).unwrap_or_default()
}

pub(crate) fn write(resource: &mut impl Resource, members: &BTreeMap<String, String>) {
    let annotations = resource.annotations_mut();
    match members.is_empty() {
        true => annotations.remove(AWS_ONLY),
        false => annotations.insert(AWS_ONLY.to_owned(), json!(members).to_string()),
    };
}

/// Sets or removes one member.
pub(crate) fn set(resource: &mut impl Resource, member: &str, value: Option<String>) {
    let mut members = read(resource);
    match value {
        Some(value) => members.insert(member.to_owned(), value),
        None => members.remove(member),
    };
    write(resource, &members);
}

pub(crate) fn tags(resource: &impl Resource) -> BTreeMap<String, String> {
    read(resource).get(TAGS).and_then(|tags| serde_json::from_str(tags).ok()).unwrap_or_default()
}

pub(crate) fn set_tags(resource: &mut impl Resource, tags: &BTreeMap<String, String>) {
    set(resource, TAGS, (!tags.is_empty()).then(|| json!(tags).to_string()));
}

/// A version that rises with each update, but not with tags or the status.
pub(crate) fn revision(resource: &impl Resource) -> u64 {
    let generation = resource.meta().generation.map_or(1, i64::unsigned_abs);
    generation.saturating_add(count(resource, UPDATES)).saturating_sub(count(resource, UNCOUNTED))
}

/// Raises the [`revision`] if it is below `wanted`. Only for an update that leaves the spec as it is: for the others, the API
/// server raises the generation.
pub(crate) fn raise_revision(resource: &mut impl Resource, wanted: u64) {
    if revision(resource) < wanted {
        increment(resource, UPDATES);
    }
}

/// For a change of the spec: makes up for the next generation, unless the [`revision`] is to rise.
pub(crate) fn limit_revision(resource: &mut impl Resource, wanted: u64) {
    if wanted <= revision(resource) {
        increment(resource, UNCOUNTED);
    }
}

fn increment(resource: &mut impl Resource, member: &str) {
    set(resource, member, Some(count(resource, member).saturating_add(1).to_string()));
}

fn count(resource: &impl Resource, member: &str) -> u64 {
    read(resource).get(member).and_then(|count| count.parse().ok()).unwrap_or(0)
}

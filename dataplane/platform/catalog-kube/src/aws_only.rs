//! Members of requests that only AWS has a use for. An annotation of the resource stores them, as JSON.

use std::collections::BTreeMap;

use kube::{Resource, ResourceExt};
use resource_rules::names::AWS_ONLY;
use serde_json::json;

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

/// The number of updates through the AWS API that have not changed the spec.
const UPDATES: &str = "Updates";

/// A version that rises with each update, but not with tags or the status.
pub(crate) fn revision(resource: &impl Resource) -> u64 {
    resource.meta().generation.map_or(1, i64::unsigned_abs).saturating_add(updates(resource))
}

/// Raises the [`revision`] for an update that leaves the spec as it is.
pub(crate) fn count_update(resource: &mut impl Resource) {
    let mut members = read(resource);
    members.insert(UPDATES.to_owned(), updates(resource).saturating_add(1).to_string());
    write(resource, &members);
}

fn updates(resource: &impl Resource) -> u64 {
    read(resource).get(UPDATES).and_then(|count| count.parse().ok()).unwrap_or(0)
}

//! Which objects belong to a resource.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use resource_rules::identity::{Identified, annotated_uid};
use resource_rules::names::FIELD_MANAGER;
use resources::Stream;
use resources::conditions::{ConditionState, reasons, types};
use serde_json::Value;

use crate::status::state;

/// The existing objects of a StatefulSet, by kind, including its Secret.
pub type Children = BTreeMap<&'static str, Value>;

/// The reference to a resource for which an object exists.
pub(crate) fn owner(kind: &str, metadata: &ObjectMeta, is_controller: bool) -> OwnerReference {
    OwnerReference {
        api_version: resources::API_VERSION.to_owned(),
        kind: kind.to_owned(),
        name: metadata.name.clone().unwrap_or_default(),
        uid: metadata.uid.clone().unwrap_or_default(),
        controller: Some(is_controller),
        block_owner_deletion: Some(is_controller),
    }
}

#[must_use]
pub fn is_owned_by(object: &Value, owner: &ObjectMeta) -> bool {
    let mut owners = object["metadata"]["ownerReferences"].as_array().into_iter().flatten();
    owners.any(|reference| owner.uid.as_deref().is_some_and(|uid| reference["uid"] == uid))
}

/// True for an object that the operator has created for the instance `set`, or that has one of these owners.
#[must_use]
pub fn is_ours(object: &Value, set: &str, owners: &[&ObjectMeta]) -> bool {
    let label = |name: &str| &object["metadata"]["labels"][format!("app.kubernetes.io/{name}")];
    label("managed-by") == FIELD_MANAGER && label("instance") == set
        || owners.iter().any(|owner| is_owned_by(object, owner))
}

/// An existing object with a name that the operator needs, but that is not its own, as an error message.
pub(crate) fn foreign_object<'a>(
    children: impl IntoIterator<Item = (&'a &'static str, &'a Value)>,
    set: &str,
    owners: &[&ObjectMeta],
) -> Option<String> {
    let (kind, child) = children.into_iter().find(|(_, child)| !is_ours(child, set, owners))?;
    let name = child["metadata"]["name"].as_str().unwrap_or("?");
    Some(format!(
        "{kind} {name} already exists and does not belong to this resource: delete it, or choose another name"
    ))
}

/// The state of Accepted for a resource of this kind, if the Stream that should store its records is not its own.
pub(crate) fn foreign_stream(
    storage: &Stream,
    kind: &str,
    resource: &impl Identified,
) -> Option<ConditionState> {
    let owners = storage.metadata.owner_references.as_deref().unwrap_or_default();
    // A restore from a backup removes the owners.
    let is_restored =
        owners.is_empty() && annotated_uid(&storage.metadata) == Some(resource.first_uid());
    let resource = resource.meta();
    if is_restored || owners.iter().any(|owner| Some(&owner.uid) == resource.uid.as_ref()) {
        return None;
    }
    let name = storage.metadata.name.as_deref().unwrap_or_default();
    let is_former =
        |it: &OwnerReference| it.kind == kind && Some(&it.name) == resource.name.as_ref();
    let (reason, message) = match owners.iter().any(is_former) {
        true => (reasons::FORMER_PODS, format!("waiting for the deletion of Stream {name}")),
        false => (
            reasons::INVALID,
            format!(
                "Stream {name} already exists and does not belong to this {kind}: delete it, or choose another name"
            ),
        ),
    };
    Some(state(types::ACCEPTED, false, reason, message))
}

/// True while a resource is deleted with `--cascade=orphan`, until Kubernetes has removed it from the owners of its objects.
#[must_use]
pub fn is_orphaning(resource: &ObjectMeta) -> bool {
    resource.finalizers.iter().flatten().any(|finalizer| finalizer == "orphan")
}

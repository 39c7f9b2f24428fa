//! Reconciles a [`Workload`]: observes it, decides on changes, applies them, and reports the status.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::try_join_all;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Secret;
use kube::core::DeserializeGuard;
use kube::runtime::controller::{Action, Controller};
use kube::runtime::reflector::Store;
use kube::runtime::watcher;
use kube::{Api, ResourceExt};
use model::{Clock, SystemClock};
use operator_core::{Workload, WorkloadDecision, WorkloadObserved};
use resources::Stream;
use resources::pods::SecretRef;
use serde_json::json;

use super::shared::{ControllerParts, Kind, Reconciled};
use crate::events;
use crate::execute::{self, ExecuteError};
use crate::metrics::Outcome;
use crate::observe::child_names;
use crate::trust::NodeSecrets;

/// A controller that also watches the StatefulSets of these components.
pub(super) fn controller<K: Kind>(
    parts: &ControllerParts,
    components: &str,
) -> Controller<DeserializeGuard<K>> {
    let labels =
        format!("app.kubernetes.io/name=leat,app.kubernetes.io/component in ({components})");
    let sets: Api<StatefulSet> = Api::all(parts.client.clone());
    parts.controller().owns(sets, watcher::Config::default().labels(&labels))
}

/// What the other resources of its kind mean for a resource.
pub(super) fn observe_others<K: Kind + Workload>(
    resource: &K,
    all: &Store<DeserializeGuard<K>>,
) -> WorkloadObserved<K> {
    let all = all.state();
    let readable = all.iter().filter_map(|guarded| guarded.0.as_ref().ok());
    let (members, namesake) = (resource.members(readable.clone()), resource.namesake(readable));
    WorkloadObserved { members, namesake, ..WorkloadObserved::default() }
}

/// Reconciles a resource that is not being deleted. `stream` is the Stream that it depends on.
pub(super) async fn reconcile<K: Kind + Workload>(
    parts: &ControllerParts,
    resource: &K,
    all: &Store<DeserializeGuard<K>>,
    stream: Option<Stream>,
) -> Reconciled {
    let identified = Box::pin(parts.identify(resource)).await?.map(Box::new);
    let resource = identified.as_deref().unwrap_or(resource);
    let (namespace, set) = (&resource.namespace().unwrap_or_default(), resource.stateful_set());
    let lookups = child_names(&set).map(|(kind, name)| async move {
        let object = parts.child(namespace, kind, &name).await?;
        Ok::<_, ExecuteError>(object.map(|object| (kind, object)))
    });
    let children = try_join_all(lookups).await?.into_iter().flatten().collect();
    let mut observed = WorkloadObserved { children, stream, ..observe_others(resource, all) };
    observed.obstacles = parts.caches.obstacles(observed.children.get("StatefulSet"));

    let now = SystemClock.now();
    let WorkloadDecision { mut changes, owners, mut status, next } =
        resource.decide(&parts.settings, &observed, now);
    if !owners.is_empty() {
        let (material, live) = (parts.trust.material(), observed.children.get("Secret"));
        let bound = bound_secrets(parts, namespace).await.map_err(ExecuteError::BoundSecrets)?;
        let secrets = NodeSecrets { key_file: None, bound: Some(bound) };
        // The Secret is applied first, so that the pods find it when they start.
        changes.splice(
            ..0,
            material.node_secret((K::ROLE, secrets), &set, namespace, owners, live, now)?,
        );
    }
    let before = resource.conditions();
    parts.apply(K::LABEL, &mut changes, (before, K::conditions_of(&mut status)), now).await?;
    let mut notes: Vec<_> = events::of_changes(&changes).into_iter().collect();
    notes.extend(events::of_conditions(before, K::conditions_of(&mut status)));
    let patch = resource.status_patch(&status);
    parts.patch_status(resource, patch.as_ref()).await?;
    for restart in parts.caches.stranded_pods(observed.children.get("StatefulSet"), now) {
        if execute::restart(&parts.client, namespace, &restart).await? {
            parts.count_write(K::LABEL);
            notes.push(events::of_restart(&restart));
        }
    }
    events::publish(&parts.recorder, resource, notes).await;
    let is_changed = patch.is_some() || !changes.is_empty();
    Ok((Action::requeue(next), if is_changed { Outcome::Changed } else { Outcome::Unchanged }))
}

/// The entries of the administrator's Secrets that a namespace was given. Its pods report those that are missing.
pub(super) async fn bound_secrets(
    parts: &ControllerParts,
    namespace: &str,
) -> kube::Result<ByteString> {
    let api: Api<Secret> = Api::namespaced(parts.client.clone(), &parts.settings.namespace);
    let wanted = parts.settings.bindings.of_namespace(namespace).secret_entries();
    let mut found = BTreeMap::new();
    for name in BTreeSet::from_iter(wanted.iter().map(|entry| &entry.name)) {
        let mut entries =
            api.get_opt(name).await?.and_then(|secret| secret.data).unwrap_or_default();
        entries.retain(|key, _| wanted.contains(&SecretRef::new(name, key)));
        found.insert(name, entries);
    }
    Ok(ByteString(json!(found).to_string().into_bytes()))
}

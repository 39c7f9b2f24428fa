//! Writes to the API server: server-side apply for objects, compare-and-swap for a stream's status and spec.

use std::fmt::Debug;
use std::time::Duration;

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams,
    Preconditions,
};
use kube::core::{DeserializeGuard, Status};
use kube::runtime::events::Recorder;
use kube::{Client, Resource, ResourceExt};
use model::UnixMillis;
use operator_core::{
    ObjectChange, PodRestart, Removal, RestartKind, SpecEdit, first_difference, labels, unreadable,
};
use resource_rules::names;
use resources::{Stream, StreamStatus};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::events::{self, Note};
use crate::observe::{api_of, claim_name};
use crate::pki::PkiError;

/// The client repeats a refused eviction for minutes, but the decision for it does not hold that long.
const RESTART_MAX: Duration = Duration::from_secs(3);

#[derive(Debug, thiserror::Error)]
pub(crate) enum ExecuteError {
    #[error("apply {kind} {name}")]
    Apply { kind: &'static str, name: String, source: kube::Error },
    #[error("change the finalizers")]
    Finalizers(#[source] kube::Error),
    #[error("write the spec")]
    Spec(#[source] kube::Error),
    #[error("write the status")]
    Status(#[source] kube::Error),
    #[error("delete pods and volumes")]
    Remove(#[source] kube::Error),
    #[error("list streams")]
    List(#[source] kube::Error),
    #[error("keep, restore or erase a deleted resource")]
    Trash(#[source] kube::Error),
    #[error("read the Secrets of the bindings")]
    BoundSecrets(#[source] kube::Error),
    #[error("issue the certificate of the pods")]
    Certificate(#[from] PkiError),
    #[error("no response from the API server within the time limit of a reconcile")]
    TooLong,
}

impl ExecuteError {
    fn status(&self) -> Option<&Status> {
        match self {
            ExecuteError::Apply { source: error, .. }
            | ExecuteError::Finalizers(error)
            | ExecuteError::Spec(error)
            | ExecuteError::Status(error)
            | ExecuteError::Remove(error)
            | ExecuteError::Trash(error)
            | ExecuteError::List(error) => match error {
                kube::Error::Api(status) => Some(status),
                _ => None,
            },
            ExecuteError::BoundSecrets(_)
            | ExecuteError::Certificate(_)
            | ExecuteError::TooLong => None,
        }
    }

    fn is_of_stream(&self) -> bool {
        use ExecuteError::{Finalizers, Spec, Status};
        matches!(self, Finalizers(_) | Spec(_) | Status(_))
    }

    /// The resource was changed since it was read: reconcile again.
    pub(crate) fn is_conflict(&self) -> bool {
        let is_own = self.is_of_stream() || matches!(self, ExecuteError::Trash(_));
        is_own && self.status().is_some_and(Status::is_conflict)
    }

    pub(crate) fn is_gone(&self) -> bool {
        let is_own = self.is_of_stream();
        is_own && self.status().is_some_and(Status::is_not_found)
    }

    /// The reason for which the API server refuses the object. Retries do not help: a user must
    /// change something.
    pub(crate) fn refusal(&self) -> Option<String> {
        let status = self.status().filter(|status| status.is_invalid() || status.is_forbidden())?;
        Some(format!("{self}: {}", status.message))
    }
}

pub(crate) async fn apply(client: &Client, change: &ObjectChange) -> Result<(), ExecuteError> {
    let text = |path: &str| change.object.pointer(path).and_then(Value::as_str).unwrap_or_default();
    let (namespace, name) = (text("/metadata/namespace"), text("/metadata/name"));
    let Some(api) = api_of(client, namespace, change.kind) else {
        return Ok(());
    };
    let params = PatchParams::apply(names::FIELD_MANAGER).force();
    let applied = api.patch(name, &params, &Patch::Apply(&change.object)).await;
    let failed = |source| ExecuteError::Apply { kind: change.kind, name: name.to_owned(), source };
    applied.map(drop).map_err(failed)
}

/// True when a change removes pods, and perhaps their volumes.
pub(crate) fn is_scale_down(change: &ObjectChange, live: Option<&Value>) -> bool {
    change.kind == "StatefulSet"
        && live.is_some_and(|live| replicas(&change.object) < replicas(live))
}

/// The same change with the current number of pods; `None` when it would change nothing else.
pub(crate) fn without_scale_down(
    mut change: ObjectChange,
    live: Option<&Value>,
) -> Option<ObjectChange> {
    let live = live?;
    change.object["spec"]["replicas"] = live.pointer("/spec/replicas")?.clone();
    first_difference(&change.object, live)?;
    Some(change)
}

fn replicas(set: &Value) -> u64 {
    set.pointer("/spec/replicas").and_then(Value::as_u64).unwrap_or(1)
}

pub(crate) fn has_finalizer(resource: &impl Resource) -> bool {
    resource.finalizers().iter().any(|name| name == names::FINALIZER)
}

/// Adds or removes the finalizer, and changes the spec and the identity of a stream in the same request; `None` when there is nothing to change.
pub(crate) async fn set_finalizer<K: Resource + Clone + Debug + DeserializeOwned>(
    api: &Api<K>,
    resource: &K,
    wanted: bool,
    (edit, identity): (Option<&SpecEdit>, Option<&str>),
) -> Result<Option<K>, ExecuteError> {
    if has_finalizer(resource) == wanted {
        return Ok(None);
    }
    let mut finalizers: Vec<&str> = resource.finalizers().iter().map(String::as_str).collect();
    finalizers.retain(|finalizer| *finalizer != names::FINALIZER);
    if wanted {
        finalizers.push(names::FINALIZER);
    }
    let mut patch = json!({"metadata": {
        "resourceVersion": resource.resource_version(),
        "finalizers": finalizers,
    }});
    if let Some(identity) = identity {
        patch["metadata"]["annotations"] = json!({names::IDENTITY: identity});
    }
    let mut params = params();
    if let Some(edit) = edit {
        add_edit(&mut patch, edit);
        params = params_for_shards();
    }
    let patched = api.patch(&resource.name_any(), &params, &Patch::Merge(&patch)).await;
    patched.map(Some).map_err(ExecuteError::Finalizers)
}

/// Writes the annotation with the identity, unless the resource was changed since it was read.
pub(crate) async fn set_identity<K: Resource + Clone + Debug + DeserializeOwned>(
    api: &Api<K>,
    resource: &K,
    identity: &str,
) -> Result<K, ExecuteError> {
    annotate(api, resource, json!({names::IDENTITY: identity})).await.map_err(ExecuteError::Spec)
}

/// Changes annotations, unless the object was changed since it was read. `null` removes one.
pub(crate) async fn annotate<K: Resource + Clone + Debug + DeserializeOwned>(
    api: &Api<K>,
    object: &K,
    annotations: Value,
) -> kube::Result<K> {
    let patch = json!({"metadata": {"resourceVersion": object.resource_version(), "annotations": annotations}});
    api.patch(&object.name_any(), &params(), &Patch::Merge(patch)).await
}

/// Deletes an object. Succeeds when there is none.
pub(crate) async fn remove(
    client: &Client,
    stream: &Stream,
    removal: &Removal,
) -> Result<(), ExecuteError> {
    let namespace = stream.namespace().unwrap_or_default();
    match removal {
        Removal::StatefulSet { name, uid } => {
            let sets: Api<StatefulSet> = Api::namespaced(client.clone(), &namespace);
            let meant = Preconditions { uid: uid.clone(), ..Preconditions::default() };
            // In the foreground: it exists until its pods are gone.
            let params = DeleteParams { preconditions: Some(meant), ..DeleteParams::foreground() };
            unless_gone(sets.delete(name, &params).await)
        }
        Removal::VolumeClaims(set) => {
            let claims: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &namespace);
            let ours = ListParams::default().labels(&labels::selector_text(set));
            for claim in claims.list_metadata(&ours).await.map_err(ExecuteError::Remove)? {
                let name = claim.name_any();
                unless_gone(claims.delete(&name, &DeleteParams::default()).await)?;
            }
            Ok(())
        }
    }
}

/// Returns false if the pod is another one by now, or if the disruption budget has no room.
pub(crate) async fn restart(
    client: &Client,
    namespace: &str,
    PodRestart { pod, uid, kind }: &PodRestart,
) -> Result<bool, ExecuteError> {
    let only = |uid: &String| {
        let meant = Preconditions { uid: Some(uid.clone()), ..Preconditions::default() };
        DeleteParams { preconditions: Some(meant), ..DeleteParams::default() }
    };
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let restart = async {
        if let RestartKind::ReplaceVolume { claim_uid } = kind {
            let claims: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), namespace);
            claims.delete(&claim_name(pod), &only(claim_uid)).await?;
        }
        if *kind != RestartKind::Evict {
            let grace_period_seconds = (*kind == RestartKind::ForceDelete).then_some(0);
            return pods
                .delete(pod, &DeleteParams { grace_period_seconds, ..only(uid) })
                .await
                .map(drop);
        }
        let eviction = json!({
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod},
            "deleteOptions": only(uid),
        });
        pods.create_subresource::<_, Value>("eviction", pod, &post_params(), &eviction)
            .await
            .map(drop)
    };
    match tokio::time::timeout(RESTART_MAX, restart).await {
        Err(_) => Ok(false),
        Ok(Err(kube::Error::Api(status))) if matches!(status.code, 404 | 409 | 429) => Ok(false),
        Ok(restarted) => restarted.map(|()| true).map_err(ExecuteError::Remove),
    }
}

pub(crate) fn unless_gone<T>(deleted: kube::Result<T>) -> Result<(), ExecuteError> {
    match deleted {
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(()),
        deleted => deleted.map(drop).map_err(ExecuteError::Remove),
    }
}

/// Stores a status if it differs, unless the stream was changed since it was read.
pub(crate) async fn set_status(
    client: &Client,
    stream: &Stream,
    status: StreamStatus,
) -> Result<Option<Stream>, ExecuteError> {
    if stream.status.as_ref() == Some(&status) {
        return Ok(None);
    }
    let updated = Stream { status: Some(status), ..stream.clone() };
    let written = streams(client, stream)
        .replace_status(&stream.name_any(), &post_params(), &updated)
        .await
        .map_err(ExecuteError::Status)?;
    Ok(Some(written))
}

/// Changes the shard fields of a spec, unless the stream was changed since it was read.
pub(crate) async fn edit_spec(
    client: &Client,
    stream: &Stream,
    edit: &SpecEdit,
) -> Result<Stream, ExecuteError> {
    let mut patch = json!({"metadata": {"resourceVersion": stream.resource_version()}});
    add_edit(&mut patch, edit);
    let (streams, name) = (streams(client, stream), stream.name_any());
    streams
        .patch(&name, &params_for_shards(), &Patch::Merge(&patch))
        .await
        .map_err(ExecuteError::Spec)
}

fn add_edit(patch: &mut Value, edit: &SpecEdit) {
    patch["spec"] = match edit {
        SpecEdit::RemoveAnnotation(name) => {
            patch["metadata"]["annotations"] = json!({*name: null});
            json!({})
        }
        SpecEdit::Write { shard_count, shard_boundaries: None } => {
            json!({"shardCount": shard_count})
        }
        SpecEdit::Write { shard_count, shard_boundaries } => {
            json!({"shardCount": shard_count, "shardBoundaries": shard_boundaries})
        }
        SpecEdit::Replicas(count) => json!({"replicas": count}),
        SpecEdit::Release { shard_boundaries: false } => json!({"shardCount": null}),
        SpecEdit::Release { shard_boundaries: true } => {
            json!({"shardCount": null, "shardBoundaries": null})
        }
    };
}

/// A separate field manager, so that the API server records who wrote the number of shards.
fn params_for_shards() -> PatchParams {
    let field_manager = Some(names::SHARDS_MANAGER.to_owned());
    PatchParams { field_manager, ..PatchParams::default() }
}

/// Reports in the status and in an event that this version cannot parse a resource. Returns false
/// when the status reports it already.
pub(crate) async fn report_unreadable<K>(
    client: &Client,
    recorder: &Recorder,
    guarded: &DeserializeGuard<K>,
    error: &str,
    now: UnixMillis,
) -> Result<bool, ExecuteError>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
{
    let (namespace, name) = (guarded.namespace().unwrap_or_default(), guarded.name_any());
    let resource = ApiResource::erase::<K>(&());
    let api: Api<DynamicObject> = Api::namespaced_with(client.clone(), &namespace, &resource);
    let object = api.get(&name).await.map_err(ExecuteError::Status)?;
    let Some(patch) = unreadable(&json!(object), error, now) else { return Ok(false) };
    let patched = api.patch_status(&name, &params(), &Patch::Merge(&patch)).await;
    patched.map_err(ExecuteError::Status)?;
    let note = Note::invalid(format!("unreadable: {error}"));
    events::publish(recorder, guarded, vec![note]).await;
    Ok(true)
}

pub(crate) fn params() -> PatchParams {
    PatchParams { field_manager: Some(names::FIELD_MANAGER.to_owned()), ..PatchParams::default() }
}

pub(crate) fn post_params() -> PostParams {
    PostParams { field_manager: params().field_manager, ..PostParams::default() }
}

fn streams(client: &Client, stream: &Stream) -> Api<Stream> {
    Api::namespaced(client.clone(), &stream.namespace().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scale_down_is_removed_from_a_change() {
        let change = |replicas: u64, image: &str| ObjectChange {
            kind: "StatefulSet",
            object: json!({"spec": {"replicas": replicas, "image": image}}),
            reason: String::new(),
        };
        let live = json!({"spec": {"replicas": 3, "image": "a", "default": 1}});
        assert!(is_scale_down(&change(2, "a"), Some(&live)));
        assert!(!is_scale_down(&change(3, "a"), Some(&live)));
        assert!(!is_scale_down(&change(2, "a"), None));
        assert_eq!(without_scale_down(change(2, "a"), Some(&live)), None);
        assert_eq!(without_scale_down(change(2, "b"), Some(&live)), Some(change(3, "b")));
    }
}

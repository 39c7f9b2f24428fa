//! The controller of the [deleted resources](operator_core::deleted) whose data is kept: it restores them on request, and erases them
//! on request or when their time is over.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use kube::api::{DynamicObject, ListParams, Patch};
use kube::runtime::controller::{Action, Controller};
use kube::runtime::watcher;
use model::{Clock, SystemClock, UnixMillis};
use operator_core::deleted::{Deleted, Request, has_data};
use operator_core::{PodReply, ShardAction, ShardRequest, StorageTask};
use resource_rules::identity::{annotated_uid, annotation};
use resource_rules::tiered_storage::{TierSettings, has_state_to_erase};
use resource_rules::{Topology, names};
use resources::{AnalyticsApp, AnalyticsSnapshot, DeletionPolicy, DeliveryStream, Stream};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use super::volume_claim::is_ending;
use super::{analytics_snapshot, delivery_stream, erase_objects, video_stream};
use crate::execute::{self, ExecuteError};
use crate::metrics::{Outcome, ReconciledKind};
use crate::observe::{DELETED_IN, claim_name};
use crate::pod_requests::{self, StreamLocation};
use crate::trash::take::folder_in_bucket;
use crate::trash::volumes::{Claims, Kept};
use crate::trash::{Entry, set_of};

const WAIT_PAUSE: Duration = Duration::from_secs(2);
/// The pause for a request that has waited for longer than this.
const LONG_PAUSE: Duration = Duration::from_mins(1);
/// The time in which the pod of a deleted application or video stream may still upload.
const LAST_UPLOAD_MAX: Duration = Duration::from_secs(40);
const LOOK_PAUSE: Duration = Duration::from_hours(1);
/// The time limit for deleting checkpoints, and the files of a snapshot.
const CLEAN_UP_MAX: Duration = Duration::from_hours(24);

impl Kind for Secret {
    const LABEL: ReconciledKind = ReconciledKind::Deleted;
}

/// The reason to wait, or `None` when a step is done.
type Waits = kube::Result<Option<String>>;

struct DeletedResources;

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let secrets = kube::Api::namespaced(parts.client.clone(), &parts.settings.namespace);
    let controller = Controller::new(secrets, watcher::Config::default().labels(DELETED_IN));
    parts.run(controller, DeletedResources).await;
}

impl Reconciler for DeletedResources {
    type Resource = Secret;
    const USES_CACHES: bool = false;

    async fn reconcile(&self, parts: &ControllerParts, secret: &Secret) -> Reconciled {
        let Some(entry) = Entry::of(secret.clone()) else {
            return Ok((Action::await_change(), Outcome::Unreadable));
        };
        let pause = Box::pin(advance(parts, entry)).await.map_err(ExecuteError::Trash)?;
        Ok((pause.map_or_else(Action::await_change, Action::requeue), Outcome::Unchanged))
    }
}

/// Takes the next step. Returns the time until the one after it.
async fn advance(parts: &ControllerParts, mut entry: Entry) -> kube::Result<Option<Duration>> {
    let (trash, now) = (&parts.trash, SystemClock.now());
    let expires = UnixMillis(entry.state.expires_ms);
    let waits = match (entry.state.request, entry.state.restored_as.is_some()) {
        (Some(Request::Erase), _) => erase(parts, &entry, now.since(expires)).await?,
        (_, true) => finish_restore(parts, &mut entry).await?,
        (Some(Request::Restore), false) => Some(create(parts, &entry).await?),
        (None, false) => {
            let left = match entry.state.is_restored {
                true if is_folder_unused(parts, &entry.state).await? => Duration::ZERO,
                true => LOOK_PAUSE,
                false => expires.since(now),
            };
            if !left.is_zero() {
                return Ok(Some(left.min(LOOK_PAUSE)));
            }
            return trash
                .update(&mut entry, |it| {
                    (it.expires_ms, it.request) = (now.0, Some(Request::Erase))
                })
                .await
                .map(|()| None);
        }
    };
    let Deleted { kind, namespace, name, request, .. } = &entry.state;
    match waits {
        // The restore has failed, or has left objects.
        _ if request.is_none() => Ok(None),
        None => {
            tracing::info!(
                kind,
                namespace,
                name,
                ?request,
                "finished the request for a deleted resource"
            );
            trash.forget(&entry).await.map(|()| None)
        }
        why => {
            trash.update(&mut entry, |it| it.note = why).await?;
            Ok(Some(if LONG_PAUSE < now.since(expires) { LONG_PAUSE } else { WAIT_PAUSE }))
        }
    }
}

/// True once all shards have expired that a stream has taken from this deleted one.
async fn is_folder_unused(parts: &ControllerParts, deleted: &Deleted) -> kube::Result<bool> {
    let live = parts.trash.namesake(deleted).await?.and_then(|it| parse::<Stream>(&json!(it)).ok());
    let is_unused = |live: &Stream| {
        let (origin, topology) =
            (deleted.origin_in(live)?, Topology::of(live.status.as_ref()?).ok()??);
        let tier = TierSettings::of(live, parts.settings.tiered_storage.as_ref())?;
        // A table imports its folder later, and its shard never expires.
        Some(
            !tier.retains_objects
                && !live.stores_table()
                && topology.shards.shards().iter().all(|it| origin.next_shard <= it.id.0),
        )
    };
    Ok(live.as_ref().and_then(is_unused) == Some(true))
}

fn parse<K: DeserializeOwned>(resource: &Value) -> kube::Result<K> {
    K::deserialize(resource).map_err(kube::Error::SerdeError)
}

/// Creates the resource again. Its controller then gives it the data. Returns what the restore waits for.
async fn create(parts: &ControllerParts, entry: &Entry) -> kube::Result<String> {
    let (trash, deleted @ Deleted { kind, namespace, name, .. }) = (&parts.trash, &entry.state);
    if is_ending(parts, namespace).await? {
        return Ok(format!("the namespace is missing: kubectl create namespace {namespace}"));
    }
    match trash.namesake(deleted).await? {
        Some(live) if live.metadata.deletion_timestamp.is_some() => {
            return Ok("waiting for the end of the deletion".to_owned());
        }
        Some(live) if has_data(&json!(live)) => {
            let kind = kind.to_lowercase();
            return Ok(format!(
                "a new resource has the name; its data is kept too if you run: kubectl delete -n {namespace} {kind}/{name}"
            ));
        }
        Some(live) if kind == "FaceCollection" => {
            // Its controller looks at it only after a change.
            execute::annotate(
                &trash.resources(kind, namespace),
                &live,
                json!({names::IDENTITY: deleted.identity()}),
            )
            .await?;
            return Ok("waiting for the new resource".to_owned());
        }
        None if !deleted.is_hidden => {}
        _ => return Ok("waiting for the new resource".to_owned()),
    }
    let (stored, claims) = (entry.resource()?, trash.claims(deleted).await?);
    let mut manifest = deleted.manifest(&stored);
    if matches!(&claims, Claims::Free(kept) if kept.is_empty())
        && let Some(folder) = folder_in_bucket(deleted, &stored, &parts.settings)
    {
        manifest["spec"]["restoreFrom"] = folder.into();
    }
    if !matches!(claims, Claims::Free(_)) {
        return Ok(trash.bind(claims).await?.err().unwrap_or_default());
    }
    let api = trash.resources(kind, namespace);
    match api.create(&execute::post_params(), &parse::<DynamicObject>(&manifest)?).await {
        Err(kube::Error::Api(status)) if status.code == 404 => {
            return Ok(format!("the definition of {kind} is missing: run helm upgrade"));
        }
        Err(kube::Error::Api(status)) => return Ok(status.message.clone()),
        created => drop(created?),
    }
    // Otherwise the operator would own all fields, and the next server-side apply would conflict with it.
    let managers = json!({"metadata": {"managedFields": stored["metadata"]["managedFields"]}});
    api.patch(name, &execute::params(), &Patch::Merge(managers)).await?;
    Ok("waiting for the new resource".to_owned())
}

/// Waits until the new resource has the data. If it does not get it, the request ends, and the data stays.
async fn finish_restore(parts: &ControllerParts, entry: &mut Entry) -> Waits {
    let (trash, id) = (&parts.trash, entry.state.id());
    let live = trash.namesake(&entry.state).await?;
    let live = live.filter(|it| {
        it.uid() == entry.state.restored_as && it.metadata.deletion_timestamp.is_none()
    });
    let Some(live) = live else {
        return fail(parts, entry, "the new resource was deleted during the restore").await;
    };
    let (resource, status) = (json!(live), &live.data["status"]);
    let is_stream = entry.state.kind == "Stream";
    if !has_data(&resource) || is_stream && status["phase"] == "CREATING" {
        if let Claims::Taken(why) = trash.claims(&entry.state).await? {
            return Ok(Some(why));
        }
        let conditions = status["conditions"].as_array().into_iter().flatten();
        let mut failing = conditions.filter(|it| {
            it["status"] == "False" && (it["type"] == "Accepted" || it["type"] == "Ready")
        });
        return Ok(Some(
            failing
                .find_map(|it| it["message"].as_str())
                .unwrap_or("waiting for the new resource")
                .to_owned(),
        ));
    }
    if is_stream {
        // Neither may bring back this old state after a later loss.
        let mut patch = json!({"metadata": {"resourceVersion": live.resource_version()}});
        if annotation(&live.metadata, names::RESTORE_VOLUMES) == Some(&id) {
            patch["metadata"]["annotations"] = json!({names::RESTORE_VOLUMES: null});
        }
        let is_origin = |folder: &Value| folder.as_str().is_some_and(|it| it.ends_with(&id));
        if is_origin(&live.data["spec"]["restoreFrom"]) {
            patch["spec"] = json!({"restoreFrom": null});
        }
        trash
            .resources("Stream", &entry.state.namespace)
            .patch(&entry.state.name, &execute::params(), &Patch::Merge(patch))
            .await?;
        let has_origin =
            status["origins"].as_array().into_iter().flatten().any(|it| is_origin(&it["folder"]));
        if !has_origin && entry.resource()?["status"]["phase"] != "CREATING" {
            return fail(parts, entry, "the new stream has begun without the records").await;
        }
    }
    let age = SystemClock.now().since(UnixMillis(entry.state.deleted_ms));
    if entry.state.kind == "AnalyticsApp"
        && !live.data["spec"]["pool"].is_null()
        && parts.settings.keep_deleted < age
    {
        return fail(
            parts,
            entry,
            "the application is back, but its state on the volume of the pool may have expired",
        )
        .await;
    }
    let kept = trash.kept(&entry.state).await?;
    // With its own policy, a volume without a claim would be deleted.
    if let Some(unbound) = kept.iter().find(|it| !it.is_bound() && !it.is_replaced()) {
        return Ok(Some(format!(
            "waiting until the volume {} is bound",
            unbound.volume.name_any()
        )));
    }
    for kept in &kept {
        if kept.is_bound() || shared_with(parts, &entry.state, vec![kept]).await?.is_none() {
            trash.release(&kept.volume).await?;
        }
    }
    if is_stream && has_objects_to_erase(parts, &parse(&entry.resource()?)?) {
        let only_objects = |it: &mut Deleted| {
            (it.is_restored, it.claims) = (true, Vec::new());
            (it.request, it.restored_as, it.note) = (None, None, None);
        };
        trash.update(entry, only_objects).await?;
    }
    Ok(None)
}

/// Ends a restore. The user gets the whole time again.
async fn fail(parts: &ControllerParts, entry: &mut Entry, why: &str) -> Waits {
    let end = |it: &mut Deleted| {
        (it.request, it.restored_as, it.note) = (None, None, Some(why.to_owned()));
        it.expires_ms =
            it.expires_ms.max(SystemClock.now().saturating_add(parts.settings.keep_deleted).0);
    };
    parts.trash.update(entry, end).await.map(|()| None)
}

fn has_objects_to_erase(parts: &ControllerParts, stream: &Stream) -> bool {
    TierSettings::of(stream, parts.settings.tiered_storage.as_ref())
        .is_some_and(|it| !it.retains_objects)
}

/// `overdue` is the time since the expiry, or since the request.
async fn erase(parts: &ControllerParts, entry: &Entry, overdue: Duration) -> Waits {
    let (deleted, stored) = (&entry.state, entry.resource()?);
    let live = parts.trash.namesake(deleted).await?;
    if live.as_ref().is_some_and(|it| it.uid().as_ref() == Some(&deleted.uid)) {
        return Ok(Some("waiting for the end of the deletion".to_owned()));
    }
    let has_copy = live.is_some_and(|it| annotated_uid(&it.metadata) == Some(&deleted.first_uid));
    let failure = match deleted.kind.as_str() {
        "Stream" => return erase_stream(parts, deleted, &parse(&stored)?).await,
        "AnalyticsApp" | "VideoStream" => {
            let waits = release_volumes(parts, deleted, &parts.trash.kept(deleted).await?).await?;
            let default = parts.settings.tiered_storage.as_ref();
            let has_objects = match deleted.kind == "VideoStream" {
                true => video_stream::has_objects_to_erase(parts, &parse(&stored)?),
                false => has_state_to_erase(&parse::<AnalyticsApp>(&stored)?.spec, default),
            };
            if has_copy || !has_objects {
                erase_objects::cancel(parts, deleted).await?;
                return Ok(waits);
            }
            if SystemClock.now().since(UnixMillis(deleted.deleted_ms)) < LAST_UPLOAD_MAX {
                return Ok(Some("waiting until the pod has stopped".to_owned()));
            }
            return Ok(erase_objects::run(parts, deleted, &stored, waits.is_none())
                .await?
                .or(waits));
        }
        "DeliveryStream" if !has_copy => {
            let stream: DeliveryStream = parse(&stored)?;
            let consumers = Vec::from_iter(delivery_stream::own_consumer(&stream));
            delivery_stream::forget(&stream, &consumers, parts).await.err()
        }
        "AnalyticsSnapshot" if !has_copy => {
            let snapshot: AnalyticsSnapshot = parse(&stored)?;
            if analytics_snapshot::has_lost_key(parts, &snapshot).await? {
                return Ok(None);
            }
            let directory = snapshot.status.and_then(|it| it.directory);
            let Some(task) = directory.map(StorageTask::Delete) else { return Ok(None) };
            let ended = analytics_snapshot::run_task(parts, &deleted.namespace, &task).await;
            ended.err().map(|it| format!("{task}: {}", it.message))
        }
        _ => None,
    };
    if let Some(why) = failure.as_ref().filter(|_| CLEAN_UP_MAX < overdue) {
        tracing::error!(
            namespace = deleted.namespace,
            name = deleted.name,
            "the data of a deleted {} stays: {why}",
            deleted.kind
        );
        return Ok(None);
    }
    Ok(failure)
}

async fn erase_stream(parts: &ControllerParts, deleted: &Deleted, stream: &Stream) -> Waits {
    let (trash, kept) = (&parts.trash, parts.trash.kept(deleted).await?);
    if !deleted.is_restored {
        trash.erase_origins(stream, &parts.settings).await?;
    }
    if stream.spec.storage.as_ref().and_then(|it| it.deletion_policy)
        == Some(DeletionPolicy::Retain)
    {
        let volumes = Vec::from_iter(deleted.volumes());
        tracing::info!(
            namespace = deleted.namespace,
            name = deleted.name,
            ?volumes,
            "the volumes of a Stream with Retain stay"
        );
        return Ok(None);
    }
    let claimed = Vec::from_iter(kept.iter().filter_map(Kept::claim));
    let mut waits = None;
    if !claimed.is_empty() {
        if let Some(set) = trash.stateful_set(deleted).await? {
            // The pods may still upload the records.
            let pods = (0..set.spec.and_then(|it| it.replicas).unwrap_or(0).unsigned_abs())
                .map(|ordinal| names::pod(&names::stateful_set(stream), ordinal))
                .filter(|pod| claimed.iter().any(|it| it.name_any() == claim_name(pod)));
            if let Some(why) = remove_logs(parts, stream, &pods.collect()).await {
                return Ok(Some(why));
            }
        } else if stream.spec.pool.is_some() {
            waits = delete_claims_of_pool(parts, deleted, &kept).await?;
        }
    }
    let waits = waits.or(release_volumes(parts, deleted, &kept).await?);
    match has_objects_to_erase(parts, stream) {
        true => {
            Ok(erase_objects::run(parts, deleted, &json!(stream), waits.is_none()).await?.or(waits))
        }
        false => Ok(waits),
    }
}

/// Removes the logs of a stream from those of its pods that still have their volumes. Returns the first failure.
async fn remove_logs(
    parts: &ControllerParts,
    stream: &Stream,
    pods: &BTreeSet<String>,
) -> Option<String> {
    let mut stream = stream.clone();
    let status = stream.status.as_mut()?;
    status.pod_addresses.clear();
    let topology = Topology::of(status).ok()??;
    let request = |shard: &_| ShardRequest {
        pods: topology.pods_of(*shard).filter(|pod| pods.contains(*pod)).cloned().collect(),
        shard: *shard,
        action: ShardAction::Remove,
    };
    let (requests, tls) =
        (topology.pods.keys().map(request).collect(), parts.trust.material().tls());
    let replies =
        pod_requests::send_requests(requests, &StreamLocation::of(&stream)?, tls, &parts.metrics)
            .await;
    replies.into_values().find_map(|reply| match reply {
        PodReply::Failed(why) => Some(format!("removing the logs: {why}")),
        _ => None,
    })
}

/// Deletes the claims of a pool without pods, unless another stream needs them.
async fn delete_claims_of_pool(parts: &ControllerParts, deleted: &Deleted, kept: &[Kept]) -> Waits {
    let streams = match parts
        .trash
        .resources("Stream", &deleted.namespace)
        .list(&ListParams::default())
        .await
    {
        Err(kube::Error::Api(status)) if status.code == 404 => Vec::new(),
        all => all?.items,
    };
    let is_member = |it: &DynamicObject| {
        let stream = parse::<Stream>(&json!(it));
        stream.is_err() || stream.is_ok_and(|it| Some(&names::stateful_set(&it)) == set_of(deleted))
    };
    if streams.iter().any(is_member) {
        return Ok(Some("waiting for the pods of the pool".to_owned()));
    }
    let waits = shared_with(parts, deleted, kept.iter().collect()).await?;
    if waits.is_none() {
        for claim in Vec::from_iter(kept.iter().filter_map(Kept::claim)) {
            parts.trash.delete_claim(claim).await?;
        }
    }
    Ok(waits)
}

/// Lets Kubernetes delete the volumes that have no claim, unless another deleted resource has data on them.
async fn release_volumes(parts: &ControllerParts, deleted: &Deleted, kept: &[Kept]) -> Waits {
    let is_leaving =
        |it: &&Kept| it.claim().is_none_or(|claim| claim.metadata.deletion_timestamp.is_some());
    let waits = shared_with(parts, deleted, kept.iter().filter(is_leaving).collect()).await?;
    if waits.is_none() {
        for Kept { volume, .. } in kept {
            parts.trash.release(volume).await?;
        }
    }
    Ok(waits)
}

async fn shared_with(parts: &ControllerParts, deleted: &Deleted, volumes: Vec<&Kept>) -> Waits {
    let Some(set) = set_of(deleted) else { return Ok(None) };
    let mut all = parts.trash.of_set(&deleted.namespace, set).await?;
    all.retain(|it| it.state.uid != deleted.uid);
    let other = volumes
        .iter()
        .find_map(|kept| all.iter().find(|it| it.state.keeps(&kept.volume.name_any())));
    Ok(other.map(|Entry { state, .. }| {
        format!(
            "the volumes also have the data of {}/{}: erase or restore it too",
            state.kind.to_lowercase(),
            state.name
        )
    }))
}

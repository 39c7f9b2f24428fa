//! The controller of DeliveryStreams: it observes a delivery stream, decides on changes, applies
//! them, and reports the status.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Patch, Preconditions};
use kube::core::DeserializeGuard;
use kube::runtime::controller::{Action, Config, Controller, Error};
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher;
use model::{Clock, SystemClock, UnixMillis};
use operator_core::labels::PodRole;
use operator_core::{
    DeliveryDecision, DeliveryObserved, decide_delivery, delivery_conditions, delivery_members,
    delivery_namesake, has_named_source, is_orphaning, status_patch,
};
use resource_rules::{names, stream_uid, uid};
use resources::{DeliveryStream, Stream, StreamShardState};
use serde_json::json;
use wire::LEASE;

use super::shared::{ControllerParts, PodSet, after_error};
use crate::events;
use crate::execute::{self, ExecuteError};
use crate::metrics::{Outcome, ReconciledKind};
use crate::pod_requests::{self, StreamLocation};

const CONCURRENCY: u16 = 8;
/// Changes within this time cause one reconcile. By then, the local copies have them too.
const DEBOUNCE: Duration = Duration::from_millis(50);
/// The pause between two attempts to finish a deletion.
const FORGET_PAUSE: Duration = Duration::from_secs(2);
/// The time limit for deleting the checkpoints in the source's shards. After it, the finalizer is
/// removed anyway.
const FORGET_MAX: Duration = Duration::from_secs(300);

const KIND: ReconciledKind = ReconciledKind::DeliveryStream;

type Guarded = DeserializeGuard<DeliveryStream>;

struct Context {
    parts: ControllerParts,
    all: Store<Guarded>,
}

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let client = parts.client.clone();
    let api: Api<Guarded> = Api::all(client.clone());
    let controller = Controller::new(api, watcher::Config::default());
    let all = controller.store();
    let (streams, sets) = (Api::<DeserializeGuard<Stream>>::all(client.clone()), Api::all(client));
    let readers = all.clone();
    let context = Arc::new(Context { parts, all });
    let ours = watcher::Config::default()
        .labels("app.kubernetes.io/name=leat,app.kubernetes.io/component=delivery");
    controller
        .with_config(Config::default().concurrency(CONCURRENCY).debounce(DEBOUNCE))
        .watches(streams, watcher::Config::default(), move |stream| of_source(&readers, &stream))
        .owns(sets as Api<StatefulSet>, ours)
        .run(
            |stream, context: Arc<Context>| async move {
                context.parts.caches.filled().await;
                let reconcile = async |stream: &DeliveryStream| reconcile(stream, &context).await;
                context.parts.reconcile(KIND, &stream, reconcile).await
            },
            |stream, error, _| after_error(KIND, &*stream, error),
            context,
        )
        .for_each(|result| async {
            if let Err(Error::QueueError(error)) = result {
                tracing::warn!(%error, "the watch of DeliveryStreams failed, restarting it");
            }
        })
        .await;
}

/// The delivery streams that read a Stream.
fn of_source(all: &Store<Guarded>, source: &DeserializeGuard<Stream>) -> Vec<ObjectRef<Guarded>> {
    let Ok(source) = &source.0 else { return Vec::new() };
    let reads = |stream: &Guarded| {
        let Ok(stream) = &stream.0 else { return false };
        stream.namespace() == source.namespace() && is_source(source, stream)
    };
    let readers = all.state().into_iter().filter(|stream| reads(stream));
    readers.map(|stream| ObjectRef::from_obj(&*stream)).collect()
}

fn is_source(source: &Stream, stream: &DeliveryStream) -> bool {
    match stream.spec.source.as_ref().and_then(|source| source.stream.as_ref()) {
        Some(named) => source.stream_name() == named.name,
        None => source.name_any() == names::source_stream(&stream.name_any()),
    }
}

/// If two Streams have the same name in the AWS API, the older one counts.
fn find_source(stream: &DeliveryStream, ctx: &Context) -> Option<Stream> {
    let all = ctx.parts.caches.streams.state();
    let readable = all.iter().filter_map(|source| source.0.as_ref().ok());
    let sources = readable
        .filter(|source| source.namespace() == stream.namespace() && is_source(source, stream));
    sources.reduce(|one, two| if names::is_older_namesake(one, two) { two } else { one }).cloned()
}

async fn reconcile(
    stream: &DeliveryStream,
    ctx: &Context,
) -> Result<(Action, Outcome), ExecuteError> {
    if stream.metadata.deletion_timestamp.is_some() {
        return finish_deletion(stream, ctx).await;
    }
    if has_named_source(stream) && !has_finalizer(stream) {
        set_finalizer(stream, true, ctx).await?;
        // The next reconcile continues with the finalizer in place.
        return Ok((Action::requeue(Duration::ZERO), Outcome::Changed));
    }
    let now = SystemClock.now();
    let observed = observe(stream, ctx).await?;
    let parts = &ctx.parts;
    let DeliveryDecision { mut changes, owners, mut status, next } =
        decide_delivery(stream, &parts.settings, &observed, now);
    let (name, namespace) = (names::delivery_set(stream), stream.namespace().unwrap_or_default());
    let set = PodSet { role: PodRole::Delivery, name: &name, namespace: &namespace, owners };
    let secret = observed.children.get("Secret");
    parts.add_secret(set, secret, &mut changes, now)?;
    parts
        .apply(KIND, &mut changes, (delivery_conditions(stream), &mut status.conditions), now)
        .await?;
    let mut notes: Vec<_> = events::of_changes(&changes).into_iter().collect();
    notes.extend(events::of_conditions(delivery_conditions(stream), &status.conditions));
    let patch = status_patch(stream, &status);
    let is_changed = patch.is_some() || !changes.is_empty();
    parts.patch_status(KIND, stream, patch.as_ref()).await?;
    events::publish(&parts.recorder, stream, notes).await;
    let outcome = if is_changed { Outcome::Changed } else { Outcome::Unchanged };
    Ok((Action::requeue(next), outcome))
}

/// Finishes a deletion: when the pods are gone, the checkpoints in the source's shards are deleted.
async fn finish_deletion(
    stream: &DeliveryStream,
    ctx: &Context,
) -> Result<(Action, Outcome), ExecuteError> {
    if !has_finalizer(stream) {
        return Ok((Action::await_change(), Outcome::Unchanged));
    }
    if is_orphaning(&stream.metadata) {
        set_finalizer(stream, false, ctx).await?;
        return Ok((Action::await_change(), Outcome::Changed));
    }
    let deleted =
        stream.metadata.deletion_timestamp.as_ref().map_or(0, |time| time.0.as_millisecond());
    let now = SystemClock.now();
    let waited = now.since(UnixMillis(u64::try_from(deleted).unwrap_or_default()));
    let namespace = stream.namespace().unwrap_or_default();
    let again = Ok((Action::requeue(FORGET_PAUSE), Outcome::Unchanged));
    if stream.spec.pool.is_some() {
        if waited < LEASE {
            return again;
        }
    } else {
        let sets: Api<StatefulSet> = Api::namespaced(ctx.parts.client.clone(), &namespace);
        let set = sets.get_opt(&names::delivery_set(stream)).await.map_err(ExecuteError::Remove)?;
        // A set of this name with another owner does not count.
        let set = set.filter(|set| {
            set.owner_references().iter().any(|owner| Some(&owner.uid) == stream.uid().as_ref())
        });
        if let Some(set) = set {
            let meant = Preconditions { uid: set.uid(), ..Preconditions::default() };
            // In the foreground: the set exists until its pods are gone.
            let params = DeleteParams { preconditions: Some(meant), ..DeleteParams::foreground() };
            let deleted = sets.delete(&set.name_any(), &params).await;
            deleted.map_err(ExecuteError::Remove)?;
            return again;
        }
    }
    if waited < FORGET_MAX {
        if let Err(why) = forget(stream, ctx).await {
            tracing::info!(
                name = stream.name_any(),
                namespace,
                why,
                "cannot delete the checkpoints of a deleted DeliveryStream yet, will retry"
            );
            return again;
        }
    } else {
        let name = stream.name_any();
        tracing::warn!(
            name,
            namespace,
            "could not delete the checkpoints of a deleted DeliveryStream within 5 minutes, its source Stream keeps them"
        );
    }
    set_finalizer(stream, false, ctx).await?;
    Ok((Action::await_change(), Outcome::Changed))
}

/// Deletes the delivery stream's checkpoints in the shards of its source, if that exists.
async fn forget(stream: &DeliveryStream, ctx: &Context) -> Result<(), String> {
    let namespace = stream.namespace().unwrap_or_default();
    let source = find_source(stream, ctx);
    let source = source.filter(|source| source.metadata.deletion_timestamp.is_none());
    let Some(source) = source else { return Ok(()) };
    let (Some(of), Some(uid)) = (stream_uid(&source), uid(&stream.metadata)) else {
        return Ok(());
    };
    let stateful_set = names::stateful_set(&source);
    let shards = source.status.map(|status| status.shards).unwrap_or_default();
    let existing = shards.into_iter().filter(|shard| shard.state != StreamShardState::Pending);
    let shard_pods =
        existing.filter_map(|shard| Some((shard.shard_id.parse().ok()?, shard.pod))).collect();
    let shards = StreamLocation { stream: of, stateful_set, namespace };
    pod_requests::forget_consumer(
        shard_pods,
        &shards,
        &names::delivery_consumer(uid),
        ctx.parts.trust.material().tls(),
    )
    .await
}

fn has_finalizer(stream: &DeliveryStream) -> bool {
    stream.finalizers().iter().any(|name| name == names::FINALIZER)
}

async fn set_finalizer(
    stream: &DeliveryStream,
    wanted: bool,
    ctx: &Context,
) -> Result<(), ExecuteError> {
    let mut finalizers: Vec<&str> = stream.finalizers().iter().map(String::as_str).collect();
    finalizers.retain(|name| *name != names::FINALIZER);
    if wanted {
        finalizers.push(names::FINALIZER);
    }
    let patch = json!({"metadata": {
        "resourceVersion": stream.resource_version(),
        "finalizers": finalizers,
    }});
    let api: Api<DeliveryStream> =
        Api::namespaced(ctx.parts.client.clone(), &stream.namespace().unwrap_or_default());
    let (params, patch) = (execute::params(), Patch::Merge(&patch));
    let patched = api.patch(&stream.name_any(), &params, &patch).await;
    patched.map_err(ExecuteError::Finalizers)?;
    ctx.parts.count_write(KIND);
    Ok(())
}

async fn observe(stream: &DeliveryStream, ctx: &Context) -> Result<DeliveryObserved, ExecuteError> {
    let namespace = stream.namespace().unwrap_or_default();
    let children = ctx.parts.children(&namespace, &names::delivery_set(stream)).await?;
    let source = find_source(stream, ctx);
    let all = ctx.all.state();
    let readable = all.iter().filter_map(|guarded| guarded.0.as_ref().ok());
    let members = delivery_members(stream, readable.clone());
    let namesake = delivery_namesake(stream, readable);
    let obstacles = ctx.parts.caches.obstacles(children.get("StatefulSet"));
    Ok(DeliveryObserved { children, obstacles, source, members, namesake })
}

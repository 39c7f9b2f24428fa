//! The controller of DeliveryStreams.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Preconditions};
use kube::core::DeserializeGuard;
use kube::runtime::controller::Action;
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher;
use model::{Clock, ShardState, SystemClock, UnixMillis};
use operator_core::{Drain, deleting, drain, has_named_source, is_orphaning};
use resource_rules::deletion::{erases, kept_until};
use resource_rules::identity::Identified;
use resource_rules::{Topology, names};
use resources::{DeliveryStream, Stream};
use serde_json::json;
use wire::LEASE;

use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use super::workload;
use crate::events::{self, Note};
use crate::execute::{ExecuteError, has_finalizer};
use crate::metrics::{Outcome, ReconciledKind};
use crate::pod_requests::{self, StreamLocation};

/// The pause between two attempts to finish a deletion.
const FORGET_PAUSE: Duration = Duration::from_secs(2);
/// The time limit for deleting the checkpoints in the source's shards. After it, the finalizer is
/// removed anyway.
const FORGET_MAX: Duration = Duration::from_secs(300);

impl Kind for DeliveryStream {
    const LABEL: ReconciledKind = ReconciledKind::DeliveryStream;
}

type Guarded = DeserializeGuard<DeliveryStream>;

struct DeliveryStreams(Store<Guarded>);

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let controller = workload::controller(&parts, "delivery");
    let (all, readers) = (controller.store(), controller.store());
    let (streams, config) = (Api::all(parts.client.clone()), watcher::Config::default());
    let controller =
        controller.watches(streams, config, move |stream| of_source(&readers, &stream));
    parts.run(controller, DeliveryStreams(all)).await;
}

impl Reconciler for DeliveryStreams {
    type Resource = DeliveryStream;

    async fn reconcile(&self, parts: &ControllerParts, stream: &DeliveryStream) -> Reconciled {
        if stream.metadata.deletion_timestamp.is_some() {
            return finish_deletion(stream, parts).await;
        }
        // Without a way back, it still delivers its last records, or deletes its checkpoints.
        if let Some(ended) =
            parts.begin(stream, has_named_source(stream) || !erases(&stream.metadata)).await?
        {
            return Ok(ended);
        }
        workload::reconcile(parts, stream, &self.0, find_source(stream, parts)).await
    }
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
fn find_source(stream: &DeliveryStream, parts: &ControllerParts) -> Option<Stream> {
    let all = parts.caches.streams.state();
    let readable = all.iter().filter_map(|source| source.0.as_ref().ok());
    let sources = readable
        .filter(|source| source.namespace() == stream.namespace() && is_source(source, stream));
    sources.reduce(|one, two| if names::is_older_namesake(one, two) { two } else { one }).cloned()
}

/// Finishes a deletion. The records of producers are delivered first. Checkpoints in the shards of a named source are deleted when
/// the pods are gone.
async fn finish_deletion(stream: &DeliveryStream, parts: &ControllerParts) -> Reconciled {
    if !has_finalizer(stream) {
        return Ok((Action::await_change(), Outcome::Unchanged));
    }
    let (namespace, now) = (stream.namespace().unwrap_or_default(), SystemClock.now());
    let again = Ok((Action::requeue(FORGET_PAUSE), Outcome::Unchanged));
    let mut note = None;
    if !is_orphaning(&stream.metadata) && kept_until(&stream.metadata).is_none() {
        let set = parts.child(&namespace, "StatefulSet", &names::delivery_set(stream)).await?;
        match drain(stream, find_source(stream, parts).as_ref(), set.as_ref(), now) {
            Drain::Done => {}
            Drain::Wait(why) => {
                parts.patch_status(stream, deleting(&json!(stream), why, now).as_ref()).await?;
                return again;
            }
            Drain::GiveUp(why) => {
                tracing::warn!(
                    name = stream.name_any(),
                    namespace,
                    "a DeliveryStream is deleted, but {why}"
                );
                events::publish(
                    &parts.recorder,
                    stream,
                    vec![Note::warning("RecordsUndelivered", why.clone())],
                )
                .await;
                note = Some(why);
            }
        }
    }
    if let Some(ended) = parts.begin_deletion(stream, note).await? {
        return Ok(ended);
    }
    if !has_named_source(stream) {
        return parts.set_finalizer(stream, false).await;
    }
    let deleted =
        stream.metadata.deletion_timestamp.as_ref().map_or(0, |time| time.0.as_millisecond());
    let waited = now.since(UnixMillis(u64::try_from(deleted).unwrap_or_default()));
    if stream.spec.pool.is_some() {
        if waited < LEASE {
            return again;
        }
    } else {
        let sets: Api<StatefulSet> = Api::namespaced(parts.client.clone(), &namespace);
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
        // Otherwise, a new delivery stream with this name would continue where this one stood before a restore.
        let mut consumers = vec![model::restored_consumer(stream.delivery_stream_name())];
        consumers.extend(own_consumer(stream).filter(|_| kept_until(&stream.metadata).is_none()));
        if let Err(why) = forget(stream, &consumers, parts).await {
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
    parts.set_finalizer(stream, false).await
}

/// The name of the delivery stream's checkpoints in a Stream that it does not own.
pub(super) fn own_consumer(stream: &DeliveryStream) -> Option<String> {
    stream.first_id().filter(|_| has_named_source(stream)).map(names::delivery_consumer)
}

/// Deletes checkpoints in the shards of the delivery stream's source, if that exists.
pub(super) async fn forget(
    stream: &DeliveryStream,
    consumers: &[String],
    parts: &ControllerParts,
) -> Result<(), String> {
    let source = find_source(stream, parts);
    let source = source.filter(|source| source.metadata.deletion_timestamp.is_none());
    let Some(source) = source else { return Ok(()) };
    let Some(shards) = StreamLocation::of(&source) else {
        return Ok(());
    };
    let topology = source.status.as_ref().map(Topology::of).transpose();
    let Some(topology) = topology.map_err(|error| error.to_string())?.flatten() else {
        return Ok(());
    };
    let existing = topology.shards.shards().iter().filter(|it| it.state != ShardState::Pending);
    let shard_pods: Vec<_> =
        existing.map(|it| (it.id, topology.pods_of(it.id).cloned().collect())).collect();
    for consumer in consumers {
        let tls = parts.trust.material().tls();
        pod_requests::forget_consumer(shard_pods.clone(), &shards, consumer, tls).await?;
    }
    Ok(())
}

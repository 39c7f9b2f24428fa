//! The controller of VideoStreams.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use kube::api::Api;
use kube::core::DeserializeGuard;
use kube::runtime::controller::{Action, Config, Controller, Error};
use kube::runtime::reflector::Store;
use kube::runtime::watcher;
use model::{Clock, SystemClock};
use operator_core::labels::PodRole;
use operator_core::{VideoObserved, decide_video, video_members, video_status_patch};
use resource_rules::names;
use resources::{Stream, VideoStream};

use super::shared::{ControllerParts, PodSet, after_error};
use crate::events;
use crate::execute::ExecuteError;
use crate::metrics::{Outcome, ReconciledKind};

const CONCURRENCY: u16 = 8;
/// Changes within this time cause one reconcile. By then, the local copies have them too.
const DEBOUNCE: Duration = Duration::from_millis(50);
const KIND: ReconciledKind = ReconciledKind::VideoStream;

type Guarded = DeserializeGuard<VideoStream>;

struct Context {
    parts: ControllerParts,
    all: Store<Guarded>,
}

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let api: Api<Guarded> = Api::all(parts.client.clone());
    let media: Api<DeserializeGuard<Stream>> = Api::all(parts.client.clone());
    let sets: Api<StatefulSet> = Api::all(parts.client.clone());
    let controller = Controller::new(api, watcher::Config::default());
    let context = Arc::new(Context { all: controller.store(), parts });
    let ours = watcher::Config::default()
        .labels("app.kubernetes.io/name=leat,app.kubernetes.io/component=video");
    controller
        .with_config(Config::default().concurrency(CONCURRENCY).debounce(DEBOUNCE))
        .owns(media, watcher::Config::default())
        .owns(sets, ours)
        .run(
            |stream, context: Arc<Context>| async move {
                context.parts.caches.filled().await;
                let reconcile = async |stream: &VideoStream| reconcile(stream, &context).await;
                context.parts.reconcile(KIND, &stream, reconcile).await
            },
            |stream, error, _| after_error(KIND, &*stream, error),
            context,
        )
        .for_each(|result| async {
            if let Err(Error::QueueError(error)) = result {
                tracing::warn!(%error, "the watch of VideoStreams failed, restarting it");
            }
        })
        .await;
}

async fn reconcile(
    stream: &VideoStream,
    context: &Context,
) -> Result<(Action, Outcome), ExecuteError> {
    if stream.metadata.deletion_timestamp.is_some() {
        return Ok((Action::await_change(), Outcome::Unchanged));
    }
    let (now, parts) = (SystemClock.now(), &context.parts);
    let namespace = stream.namespace().unwrap_or_default();
    let (media, set) = (names::media_stream(&stream.name_any()), names::video_set(stream));
    let media = parts.caches.streams.find(|found| {
        let found = found.0.as_ref();
        found.is_ok_and(|it| it.namespace().as_ref() == Some(&namespace) && it.name_any() == media)
    });
    let all = context.all.state();
    let children = parts.children(&namespace, &set).await?;
    let observed = VideoObserved {
        media: media.and_then(|media| media.0.as_ref().ok().cloned()),
        obstacles: parts.caches.obstacles(children.get("StatefulSet")),
        children,
        members: video_members(stream, all.iter().filter_map(|guarded| guarded.0.as_ref().ok())),
    };
    let mut decided = decide_video(stream, &parts.settings, &observed, now);
    let needs_secret = !observed.members.is_empty();
    let pods = PodSet {
        role: PodRole::Video,
        name: &set,
        namespace: &namespace,
        owners: if needs_secret { decided.owners } else { Vec::new() },
    };
    let secret = observed.children.get("Secret");
    parts.add_secret(pods, secret, &mut decided.changes, now)?;
    let before = stream.status.as_ref().map_or(&[][..], |status| &status.conditions);
    parts.apply(KIND, &mut decided.changes, (before, &mut decided.status.conditions), now).await?;
    let patch = video_status_patch(stream, &decided.status);
    parts.patch_status(KIND, stream, patch.as_ref()).await?;
    let mut notes: Vec<_> = events::of_changes(&decided.changes).into_iter().collect();
    notes.extend(events::of_conditions(before, &decided.status.conditions));
    events::publish(&parts.recorder, stream, notes).await;
    let is_changed = patch.is_some() || !decided.changes.is_empty();
    let outcome = if is_changed { Outcome::Changed } else { Outcome::Unchanged };
    Ok((Action::requeue(decided.next), outcome))
}

//! The controller of VideoStreams.

use kube::core::DeserializeGuard;
use kube::runtime::reflector::{ObjectRef, Store};
use kube::runtime::watcher;
use kube::{Api, ResourceExt};
use resource_rules::{names, warm_storage};
use resources::{Stream, VideoStream};

use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use super::workload;
use crate::metrics::ReconciledKind;

impl Kind for VideoStream {
    const LABEL: ReconciledKind = ReconciledKind::VideoStream;
}

struct VideoStreams(Store<DeserializeGuard<VideoStream>>);

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let media: Api<DeserializeGuard<Stream>> = Api::all(parts.client.clone());
    let controller = workload::controller(&parts, "video").owns(media, watcher::Config::default());
    let all = controller.store();
    parts.run(controller, VideoStreams(all)).await;
}

pub(super) fn has_objects_to_erase(parts: &ControllerParts, stream: &VideoStream) -> bool {
    let (own, default) = (&stream.spec.warm_storage, parts.settings.tiered_storage.as_ref());
    own.as_ref().is_some_and(|own| warm_storage::erases_objects(own, default))
}

impl Reconciler for VideoStreams {
    type Resource = VideoStream;

    async fn reconcile(&self, parts: &ControllerParts, stream: &VideoStream) -> Reconciled {
        if let Some(ended) = parts.guard(stream, has_objects_to_erase(parts, stream)).await? {
            return Ok(ended);
        }
        let media = ObjectRef::new(&names::media_stream(&stream.name_any()));
        let media =
            parts.caches.streams.get(&media.within(&stream.namespace().unwrap_or_default()));
        let media = media.and_then(|media| media.0.as_ref().ok().cloned());
        workload::reconcile(parts, stream, &self.0, media).await
    }
}

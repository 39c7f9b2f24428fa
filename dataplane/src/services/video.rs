//! Kinesis Video Streams of a namespace.

use std::path::Path;
use std::sync::{Arc, LazyLock};

use catalog_kube::{HiddenStreams, ResourceCache, Streams};
use encryption::MasterKeys;
use model_pool::Models;
use resource_catalog::{SessionKey, VideoCatalog, VideoStream};
use video_store::{Buckets, ImageTurns, VideoStore, VideoStoreOptions};

use crate::budgets::Budgets;
use crate::services::Shared;

/// The limit of the container applies to all namespaces together.
static IMAGE_TURNS: LazyLock<ImageTurns> = LazyLock::new(|| Budgets::of_pod().image_turns());

/// The fragments of the video streams of a namespace.
pub(crate) fn of_namespace(
    shared: &Shared,
    (streams, videos): (&Arc<Streams>, &Arc<ResourceCache<resources::VideoStream>>),
    namespace: &str,
    catalog: Arc<VideoCatalog>,
    buckets: Arc<Buckets>,
) -> VideoStore {
    VideoStore::new(VideoStoreOptions {
        catalog,
        media: Arc::new(HiddenStreams::of_videos(streams, videos, namespace)),
        shards: shared.shards.clone(),
        buckets,
        clock: Arc::clone(&shared.clock),
        random: rand::random,
        image_turns: IMAGE_TURNS.clone(),
        metrics: shared.video_metrics.clone(),
    })
}

/// The key is derived from the master keys, because many users may read the resource.
pub(crate) fn session_key(keys: &MasterKeys, namespace: &str, stream: &VideoStream) -> SessionKey {
    let purpose = format!("video sessions of {namespace}/{:016x}", stream.uid.0);
    let secret = keys.derive(purpose.as_bytes());
    let mut parts = [0; 4];
    for (part, bytes) in parts.iter_mut().zip(secret.as_chunks().0) {
        *part = u64::from_le_bytes(*bytes);
    }
    SessionKey(parts)
}

/// The models of a pod. An image that users build from Leat's has their files in `/models`.
pub(crate) fn models(data_dir: &Path) -> Models {
    Models::new(data_dir, Path::new("/models"), crate::budgets::available_bytes() as u64)
}

//! Kinesis Video Streams of a namespace.

use std::sync::{Arc, LazyLock};

use aws_service::{Authorizer, Identity};
use catalog_kube::{MediaStreams, Streams, VideoNamespace, VideoStreams};
use resource_catalog::SessionKey;
use resource_rules::names::account_id;
use video_api::{Buckets, VideoMemory, VideoOptions, VideoService};

use crate::budgets::Budgets;
use crate::services::Shared;

/// The limit of the container applies to all namespaces together.
static MEMORY: LazyLock<VideoMemory> = LazyLock::new(|| Budgets::of_pod().video_memory());

/// Creates the service for the video streams of a namespace. `url` is the one that GetDataEndpoint returns.
pub(crate) fn of_namespace(
    shared: &Shared,
    (streams, videos): (&Arc<Streams>, &Arc<VideoStreams>),
    namespace: &str,
    url: &str,
    buckets: Arc<dyn Buckets>,
    authorizer: Option<Arc<dyn Authorizer>>,
) -> VideoService {
    let (keys, session_keys) = (Arc::clone(&shared.keys), Arc::clone(&shared.keys));
    let (of, url) = (namespace.to_owned(), url.to_owned());
    let media = MediaStreams::new(Arc::clone(streams), Arc::clone(videos), namespace);
    VideoService::new(VideoOptions {
        catalog: Arc::new(VideoNamespace::new(Arc::clone(videos), namespace)),
        media: Arc::new(media),
        shards: shared.shards.clone(),
        buckets,
        clock: Arc::clone(&shared.clock),
        identity: Identity { region: shared.region.clone(), account: account_id(namespace) },
        random: rand::random,
        memory: MEMORY.clone(),
        endpoint: Arc::new(move || url.clone()),
        session_key: Arc::new(move |stream| {
            let purpose = format!("video sessions of {of}/{:016x}", stream.uid.0);
            let secret = session_keys.derive(purpose.as_bytes());
            let mut parts = [0; 4];
            for (part, bytes) in parts.iter_mut().zip(secret.as_chunks().0) {
                *part = u64::from_le_bytes(*bytes);
            }
            SessionKey(parts)
        }),
        has_key: Arc::new(move |id: &str| keys.contains(id)),
        authorizer,
    })
}

//! Copies fragments to the bucket of warm storage, and deletes the copies when they have expired.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connectors::{ObjectMetadata, Store, object_path};
use futures_util::{StreamExt, TryStreamExt};
use resource_catalog::VideoStream;
use resource_rules::delivery::{Bucket, S3Bucket};
use resources::analytics_app::S3Location;
use video_store::{ObjectKeys, StoredFragment};

use crate::context::Context;

/// The pause between two searches for expired copies.
const EXPIRY_PAUSE: Duration = Duration::from_secs(600);
const RETRY_PAUSE: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(crate) struct WarmStorage {
    bucket: Arc<dyn Store>,
    keys: ObjectKeys,
}

impl WarmStorage {
    pub(crate) fn new(
        context: &Context,
        stream: &VideoStream,
        location: &S3Location,
    ) -> WarmStorage {
        let bucket = context.environment.stores.open(&Bucket::S3(S3Bucket::from(location)));
        WarmStorage { bucket, keys: ObjectKeys::new(location, stream) }
    }

    /// Tries once to copy a fragment. The error is a message for people.
    pub(crate) async fn copy(&self, fragment: &StoredFragment) -> Result<(), String> {
        let key = self.keys.of_fragment(&fragment.number);
        let put = self.bucket.put(
            &key,
            Bytes::copy_from_slice(&fragment.bytes),
            ObjectMetadata::default(),
        );
        put.await.map_err(|error| error.to_string())
    }

    /// Runs until it is dropped.
    pub(crate) async fn expire(self, context: Arc<Context>, stream: Arc<VideoStream>) {
        loop {
            // A new video stream has no storage yet, and other errors of its storage are reported by the copying.
            let Ok(expired) = context.video.expired_before(&stream).await else {
                tokio::time::sleep(RETRY_PAUSE).await;
                continue;
            };
            if let Err(error) = self.delete_before(expired.0).await {
                tracing::warn!(video_stream = %stream.name, "deleting expired fragments in warm storage failed, will retry: {error}");
            }
            tokio::time::sleep(EXPIRY_PAUSE).await;
        }
    }

    async fn delete_before(&self, time_ms: u64) -> Result<(), String> {
        let objects = self.bucket.objects().await.map_err(|error| error.to_string())?;
        let fragments =
            objects.list(Some(&object_path(&self.keys.prefix))).try_filter_map(|object| async {
                let arrival_ms = object.location.filename().and_then(ObjectKeys::arrival_ms);
                Ok(arrival_ms.map(|arrival_ms| (arrival_ms, object.location)))
            });
        // S3 lists keys in their order, which is that of their times.
        let expired = fragments
            .try_take_while(move |(arrival_ms, _)| std::future::ready(Ok(*arrival_ms < time_ms)));
        let deleted = objects.delete_stream(expired.map_ok(|(_, key)| key).boxed());
        deleted.try_for_each(|_| async { Ok(()) }).await.map_err(|error| error.to_string())
    }
}

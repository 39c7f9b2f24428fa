//! Deletes the copies in the bucket of warm storage when they have expired.

use std::sync::Arc;
use std::time::Duration;

use resource_catalog::VideoStream;
use video_store::WarmBucket;

use crate::context::Context;

/// The pause between two searches for expired copies.
const EXPIRY_PAUSE: Duration = Duration::from_secs(600);
const RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Runs until it is dropped.
pub(crate) async fn expire(bucket: WarmBucket, context: Arc<Context>, stream: Arc<VideoStream>) {
    while let Err(error) = bucket.mark_as_shared().await {
        tracing::warn!(video_stream = %stream.name, "marking the folder in warm storage failed, will retry: {error}");
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    loop {
        // A new video stream has no storage yet, and other errors of its storage are reported by the copying.
        let Ok(expired) = context.video.expired_before(&stream).await else {
            tokio::time::sleep(RETRY_PAUSE).await;
            continue;
        };
        if let Err(error) = bucket.delete_before(expired).await {
            tracing::warn!(video_stream = %stream.name, "deleting expired fragments in warm storage failed, will retry: {error}");
        }
        tokio::time::sleep(EXPIRY_PAUSE).await;
    }
}

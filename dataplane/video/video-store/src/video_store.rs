//! Finds the storage of each video stream of an account.

use std::sync::Arc;
use std::time::Duration;

use catalog::{Entries, Phase, Stream};
use model::{Clock, UnixMillis};
use resource_catalog::{VideoCatalog, VideoStream};
use shard::Shards;
use tokio::sync::mpsc;

use crate::buckets::Buckets;
use crate::image_turns::ImageTurns;
use crate::metrics::Metrics;
use crate::store::{FragmentStore, INDEX_SHARD, MEDIA_SHARD};
use crate::stream_state::StreamStates;
use crate::warm_bucket::{WarmBucket, WarmFolder};

/// The longest wait until a new video stream accepts media.
const CREATE_WAIT_MAX: Duration = Duration::from_secs(10);

/// The parts of a [`VideoStore`].
pub struct VideoStoreOptions {
    /// The video streams of the account.
    pub catalog: Arc<VideoCatalog>,
    /// The hidden streams that store fragments, by [`VideoStream::media_stream`]. Another task creates and removes them.
    pub media: Arc<dyn Entries<Stream>>,
    pub shards: Shards,
    /// For warm storage.
    pub buckets: Arc<Buckets>,
    pub clock: Arc<dyn Clock>,
    pub random: fn() -> u64,
    pub image_turns: ImageTurns,
    pub metrics: Metrics,
}

/// The fragments of all video streams of an account. Cheap to clone.
#[derive(Clone)]
pub struct VideoStore {
    pub options: Arc<VideoStoreOptions>,
    pub(crate) states: Arc<StreamStates>,
    erasures: Option<mpsc::Sender<WarmFolder>>,
}

/// The hidden stream of a video stream does not accept media at the moment.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("The stream is being created or deleted; try again.")]
pub struct NotReady;

impl VideoStore {
    #[must_use]
    pub fn new(options: VideoStoreOptions) -> VideoStore {
        let states = Arc::default();
        VideoStore { options: Arc::new(options), states, erasures: None }
    }

    /// Reports the folders of deleted video streams, where no operator erases them.
    #[must_use]
    pub fn with_erasures(self, erasures: mpsc::Sender<WarmFolder>) -> VideoStore {
        VideoStore { erasures: Some(erasures), ..self }
    }

    #[must_use]
    pub fn metrics(&self) -> &Metrics {
        &self.options.metrics
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.options.clock.now()
    }

    /// The fragments of a video stream.
    ///
    /// # Errors
    /// See [`NotReady`].
    pub fn fragments(&self, stream: &VideoStream) -> Result<FragmentStore, NotReady> {
        let hidden = self.options.media.get(&stream.media_stream());
        let hidden = hidden.filter(|it| matches!(it.phase, Phase::Active | Phase::Updating));
        let hidden = hidden.ok_or(NotReady)?;
        let handle = |shard| self.options.shards.find(hidden.uid, shard).ok_or(NotReady);
        let state = self.states.get(stream.uid);
        Ok(FragmentStore {
            media: handle(MEDIA_SHARD)?,
            index: handle(INDEX_SHARD)?,
            bucket: WarmBucket::of(stream, &self.options.buckets),
            time_blocks: Arc::clone(&state.time_blocks),
        })
    }

    /// Waits until a video stream accepts media, but at most ten seconds.
    pub async fn wait_until_ready(&self, stream: &VideoStream) {
        let mut changes = self.options.media.changes();
        let ready =
            async { while self.fragments(stream).is_err() && changes.changed().await.is_ok() {} };
        // The next call finds out if the stream is ready.
        let _ = tokio::time::timeout(CREATE_WAIT_MAX, ready).await;
    }

    /// Drops what this process remembers about a deleted video stream.
    pub async fn forget(&self, stream: &VideoStream) {
        self.states.remove(stream.uid);
        if let Some((erasures, folder)) = self.erasures.as_ref().zip(WarmFolder::of(stream)) {
            // The receiver outlives all requests.
            let _ = erasures.send(folder).await;
        }
    }
}

//! The service, which every operation receives.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Authorizer, Changes, Identity};
use catalog::{ChangeError, Entries, Phase, Stream};
use model::{Clock, StreamName, UnixMillis};
use resource_catalog::{SessionKey, VideoCatalog, VideoStream};
use shard::Shards;
use tokio::sync::{Semaphore, watch};

use crate::bucket::{Buckets, WarmBucket};
use crate::errors::{VIDEO_STREAM, not_ready};
use crate::memory::VideoMemory;
use crate::signaling::SignalingOptions;
use crate::signaling::state::Signaling;
use crate::store::{FragmentStore, INDEX_SHARD, MEDIA_SHARD};
use crate::stream_state::StreamStates;

/// The longest time that CreateStream waits until the stream accepts media. Producers send it at once.
const CREATE_WAIT_MAX: Duration = Duration::from_secs(10);
/// The limit for PutMedia requests at a time. Each needs about a MiB.
const PRODUCERS_MAX: usize = 1_000;

/// The parts of a [`VideoService`].
pub struct VideoOptions {
    /// The video streams of the account.
    pub catalog: Arc<VideoCatalog>,
    /// The hidden streams that store fragments, by [`VideoStream::media_stream`]. Another task creates and removes them.
    pub media: Arc<dyn Entries<Stream>>,
    pub shards: Shards,
    /// For warm storage.
    pub buckets: Arc<dyn Buckets>,
    pub clock: Arc<dyn Clock>,
    /// The owner of the video streams.
    pub identity: Identity,
    pub random: fn() -> u64,
    pub memory: VideoMemory,
    /// The URL of this service, without a slash at the end.
    pub endpoint: Arc<dyn Fn() -> String + Send + Sync>,
    /// The key that signs the session tokens of a video stream.
    pub session_key: Arc<dyn Fn(&VideoStream) -> SessionKey + Send + Sync>,
    /// True if a master key exists.
    pub has_key: Arc<dyn Fn(&str) -> bool + Send + Sync>,
    /// Checks the permissions of the account's users. `None` permits everything.
    pub authorizer: Option<Arc<dyn Authorizer>>,
}

/// Kinesis Video Streams with the streams of one account. Cheap to clone.
#[derive(Clone)]
pub struct VideoService {
    pub(crate) options: Arc<VideoOptions>,
    pub(crate) states: Arc<StreamStates>,
    changes: Arc<Changes>,
    pub(crate) producers: Arc<Semaphore>,
    stopping: Arc<watch::Sender<bool>>,
    signaling: Option<Arc<Signaling>>,
}

impl VideoService {
    #[must_use]
    pub fn new(options: VideoOptions) -> VideoService {
        VideoService {
            states: Arc::new(StreamStates::new(options.memory.clone())),
            options: Arc::new(options),
            changes: Arc::new(Changes::new(VIDEO_STREAM)),
            producers: Arc::new(Semaphore::new(PRODUCERS_MAX)),
            stopping: Arc::new(watch::Sender::new(false)),
            signaling: None,
        }
    }

    /// Adds signaling channels.
    #[must_use]
    pub fn with_signaling(self, options: SignalingOptions) -> VideoService {
        VideoService { signaling: Some(Arc::new(Signaling::new(options))), ..self }
    }

    /// The signaling channels, if this process has them.
    pub(crate) fn signaling(&self) -> Result<&Arc<Signaling>, ApiError> {
        let message = "This version has signaling channels only in leat standalone.";
        let missing = || ApiError::new(ErrorCode::UnsupportedOperationException, message);
        self.signaling.as_ref().ok_or_else(missing)
    }

    /// Reads resources that other processes have just created. Returns true if there were any.
    pub(crate) async fn read_new_resources(&self) -> Result<bool, ChangeError> {
        let has_streams = self.options.catalog.refresh().await?;
        match &self.signaling {
            Some(signaling) => Ok(signaling.options.channels.refresh().await? || has_streams),
            None => Ok(has_streams),
        }
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.options.clock.now()
    }

    pub(crate) fn session_key(&self, stream: &VideoStream) -> SessionKey {
        (self.options.session_key)(stream)
    }

    /// The owner of the video streams.
    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.options.identity
    }

    /// Changes the settings of a video stream, which raises its version in the API.
    pub(crate) async fn change(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut VideoStream) -> Result<bool, ApiError>,
    ) -> Result<Arc<VideoStream>, ApiError> {
        let decide = |stream: &mut VideoStream| {
            let is_changed = decide(stream)?;
            stream.revision += u64::from(is_changed);
            Ok(is_changed)
        };
        self.change_tags(name, decide).await
    }

    /// Leaves the version alone, because tools change tags between reading the version and using it.
    pub(crate) async fn change_tags(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut VideoStream) -> Result<bool, ApiError>,
    ) -> Result<Arc<VideoStream>, ApiError> {
        self.changes.change(&*self.options.catalog, self.identity(), name, decide).await
    }

    /// The fragments of a video stream.
    pub(crate) fn store(&self, stream: &VideoStream) -> Result<FragmentStore, ApiError> {
        let hidden = self.options.media.get(&stream.media_stream());
        let hidden = hidden.filter(|it| matches!(it.phase, Phase::Active | Phase::Updating));
        let hidden = hidden.ok_or_else(not_ready)?;
        let handle = |shard| self.options.shards.find(hidden.uid, shard).ok_or_else(not_ready);
        let bucket = WarmBucket::of(stream, &self.options.buckets);
        let (media, index) = (handle(MEDIA_SHARD)?, handle(INDEX_SHARD)?);
        Ok(FragmentStore {
            media,
            index,
            bucket,
            memory: self.states.get(stream.uid).memory.clone(),
        })
    }

    /// Waits until a video stream accepts media, but at most ten seconds.
    pub(crate) async fn wait_until_ready(&self, stream: &VideoStream) {
        let mut changes = self.options.media.changes();
        let ready = async {
            while self.store(stream).is_err() {
                if changes.changed().await.is_err() {
                    return;
                }
            }
        };
        // The next request finds out if the stream is ready.
        let _ = tokio::time::timeout(CREATE_WAIT_MAX, ready).await;
    }

    /// Completes when the process stops.
    pub fn stopped(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut stopping = self.stopping.subscribe();
        async move {
            let _ = stopping.wait_for(|is_stopping| *is_stopping).await;
        }
    }

    pub(crate) fn end_responses(&self) {
        self.stopping.send_replace(true);
    }
}

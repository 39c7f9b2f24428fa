//! The service, which every operation receives.

use std::sync::Arc;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Authorizer, Changes, Identity};
use catalog::ChangeError;
use model::{StreamName, UnixMillis};
use resource_catalog::{SessionKey, VideoCatalog, VideoStream};
use tokio::sync::watch;
use video_store::{FragmentStore, VideoStore};

use crate::errors::{VIDEO_STREAM, not_ready};
use crate::images::NextPage;
use crate::signaling::SignalingOptions;
use crate::signaling::state::Signaling;

/// The parts of a [`VideoService`].
pub struct VideoOptions {
    pub store: VideoStore,
    /// The owner of the video streams.
    pub identity: Identity,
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
    changes: Arc<Changes>,
    pub(crate) next_page: NextPage,
    stopping: Arc<watch::Sender<bool>>,
    signaling: Option<Arc<Signaling>>,
}

impl VideoService {
    #[must_use]
    pub fn new(options: VideoOptions) -> VideoService {
        VideoService {
            options: Arc::new(options),
            changes: Arc::new(Changes::new(VIDEO_STREAM)),
            next_page: NextPage::default(),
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
        let has_streams = self.catalog().refresh().await?;
        match &self.signaling {
            Some(signaling) => Ok(signaling.options.channels.refresh().await? || has_streams),
            None => Ok(has_streams),
        }
    }

    #[must_use]
    pub fn catalog(&self) -> &Arc<VideoCatalog> {
        &self.options.store.options.catalog
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.options.store.options.clock.now()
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
        self.change_without_version(name, decide).await
    }

    /// For tags and stream processors, which tools change between reading the version and using it.
    ///
    /// # Errors
    /// See [`Changes::change`].
    pub async fn change_without_version(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut VideoStream) -> Result<bool, ApiError>,
    ) -> Result<Arc<VideoStream>, ApiError> {
        self.changes.change(&**self.catalog(), self.identity(), name, decide).await
    }

    /// The fragments of a video stream.
    pub(crate) fn store(&self, stream: &VideoStream) -> Result<FragmentStore, ApiError> {
        self.options.store.fragments(stream).map_err(not_ready)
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

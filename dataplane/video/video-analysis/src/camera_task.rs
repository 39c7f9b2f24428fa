//! The task of one camera. It fetches the media, stores it like that of a producer, and connects again whenever the connection
//! ends.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use camera::{Camera, CameraError, CameraEvent, CameraSettings, Credentials, Omission, Transport};
use connectors::{MissingSecret, Secrets};
use model::{Clock, SystemClock, UnixMillis};
use resource_catalog::VideoStream;
use resources::pods::SecretRef;
use resources::video_stream::{Rtsp, RtspTransport};
use tokio::sync::{Semaphore, mpsc, watch};
use video_store::{CameraLease, RecordingStep, VideoStore};

/// The pause after a failed connection. It doubles up to the maximum until media arrives.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// The wait for a response. Relays that start their source on demand need half a minute. It doubles after each timeout.
const RESPONSE_WAIT_MIN: Duration = Duration::from_secs(40);
const RESPONSE_WAIT_MAX: Duration = Duration::from_secs(160);
/// A fragment that cannot be stored is lost after this number of attempts. The pauses between them are as long as [`PAUSE_MIN`].
const STORE_ATTEMPTS: u32 = 10;
/// The fragments that can wait for the storage, while the task goes on reading the camera. With UDP, unread media is lost.
const QUEUED_FRAGMENTS_MAX: usize = 16;
const QUEUED_BYTES_MAX: usize = 32 << 20;
/// The media is stored in pieces of this size.
const PIECE_BYTES: usize = 256 << 10;
const FRAGMENT_SECONDS: u32 = 2;
/// Players start a few fragments behind the camera, so longer ones delay them.
const KEY_FRAME_DISTANCE_MAX: Duration = Duration::from_secs(10);

/// The state of a camera.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CameraStatus {
    /// `None` while no media arrives.
    pub(crate) connected_since: Option<UnixMillis>,
    /// The reason why the last connection ended.
    pub(crate) last_error: Option<String>,
    pub(crate) key_frame_distance: Option<Duration>,
    /// What the recording lacks since the last connection began.
    pub(crate) omissions: BTreeSet<Omission>,
}

#[derive(Clone, Default)]
pub(crate) struct SharedStatus(Arc<Mutex<CameraStatus>>);

impl SharedStatus {
    pub(crate) fn lock(&self) -> MutexGuard<'_, CameraStatus> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) struct CameraTask {
    pub(crate) writer: FragmentWriter,
    pub(crate) secrets: Arc<dyn Secrets>,
    pub(crate) settings: Rtsp,
    pub(crate) status: SharedStatus,
    pub(crate) stopped: watch::Receiver<bool>,
}

pub(crate) struct FragmentWriter {
    pub(crate) lease: CameraLease,
    pub(crate) videos: VideoStore,
    pub(crate) stream: Arc<VideoStream>,
}

/// Why no more media of a camera is stored.
#[derive(Debug, thiserror::Error)]
enum RecordError {
    #[error(transparent)]
    Camera(#[from] CameraError),
    #[error(transparent)]
    Secret(#[from] MissingSecret),
    #[error("the entry {} of Secret {} is not a text", .0.key, .0.name)]
    NotText(SecretRef),
    #[error("a fragment could not be stored and is lost: {0}")]
    Storage(String),
    /// The recording logs the reason.
    #[error("a fragment was refused and is lost")]
    Refused,
    #[error("another process records it, or did so in the last seconds")]
    Leased,
}

impl CameraTask {
    pub(crate) async fn run(mut self) {
        let (mut pause, mut response_wait) = (PAUSE_MIN, RESPONSE_WAIT_MIN);
        let mut logged = None;
        while let Err(error) = self.record(response_wait).await {
            match &error {
                RecordError::Leased => pause = PAUSE_MIN,
                RecordError::Camera(error) if error.is_timeout() => {
                    response_wait = RESPONSE_WAIT_MAX.min(2 * response_wait);
                }
                _ => {}
            }
            let error = error.to_string();
            let had_media = {
                let mut status = self.status.lock();
                status.last_error = Some(error.clone());
                status.connected_since.take().is_some()
            };
            if had_media {
                (pause, response_wait, logged) = (PAUSE_MIN, RESPONSE_WAIT_MIN, None);
            }
            if logged.as_ref() != Some(&error) {
                tracing::warn!(video_stream = %self.writer.stream.name, "no media from the camera, reconnecting: {error}");
                logged = Some(error);
            }
            tokio::select! {
                () = wait_for_stop(&mut self.stopped) => return,
                () = tokio::time::sleep(pause) => {}
            }
            pause = PAUSE_MAX.min(2 * pause);
        }
    }

    /// Stores the media of one connection. Returns `Ok` when the task is stopped.
    async fn record(&mut self, response_wait: Duration) -> Result<(), RecordError> {
        let settings = self.camera_settings(response_wait)?;
        // Cameras allow few connections. A fault of the storage matters only once there is a fragment.
        if let Err(error @ RecordError::Leased) = self.writer.acquire_lease().await {
            return Err(error);
        }
        let camera = tokio::select! {
            () = wait_for_stop(&mut self.stopped) => return Ok(()),
            camera = Camera::connect(&settings) => camera?,
        };
        self.store_media(camera).await
    }

    async fn store_media(&mut self, mut camera: Camera) -> Result<(), RecordError> {
        let CameraTask { writer, status, stopped, .. } = self;
        let (stream, status) = (&Arc::clone(&writer.stream), &*status);
        let free_bytes = &Semaphore::new(QUEUED_BYTES_MAX);
        let (queue, mut queued) = mpsc::channel(QUEUED_FRAGMENTS_MAX);
        let receive = async move {
            let enqueue = async |fragment: Vec<u8>, key_frame_distance| {
                let room = free_bytes.acquire_many(fragment.len().min(QUEUED_BYTES_MAX) as u32);
                // The receiver ends only together with this future.
                let _ = queue.send((fragment, key_frame_distance, room.await)).await;
            };
            let ended = loop {
                let event = tokio::select! {
                    () = wait_for_stop(stopped) => break Ok(()),
                    event = camera.next_event() => event,
                };
                status.lock().report_omissions(stream, camera.omissions());
                match event {
                    Ok(CameraEvent::Fragment(it)) => enqueue(it, camera.key_frame_distance()).await,
                    Ok(CameraEvent::Omission) => {}
                    Err(error) => break Err(error.into()),
                }
            };
            let key_frame_distance = camera.key_frame_distance();
            for rest in camera.finish() {
                enqueue(rest, key_frame_distance).await;
            }
            // An error would cancel the storing of the queued fragments.
            Ok::<_, RecordError>(ended)
        };
        let store = async {
            while let Some((fragment, key_frame_distance, _room)) = queued.recv().await {
                writer.store(&fragment).await?;
                status.lock().report_media(stream, key_frame_distance);
            }
            Ok(())
        };
        tokio::try_join!(receive, store)?.0
    }

    fn camera_settings(&self, response_wait: Duration) -> Result<CameraSettings, RecordError> {
        let rtsp = &self.settings;
        let secret = |of: &SecretRef| {
            let text = String::from_utf8(self.secrets.get(of)?);
            text.map_err(|_| RecordError::NotText(of.clone()))
        };
        let credentials = rtsp.credentials.as_ref().map(|from| {
            let (username, password) = (secret(&from.username_ref)?, secret(&from.password_ref)?);
            Ok::<_, RecordError>(Credentials { username, password })
        });
        let seconds = rtsp.fragment_seconds.unwrap_or(FRAGMENT_SECONDS);
        Ok(CameraSettings {
            url: rtsp.url.clone(),
            credentials: credentials.transpose()?,
            transport: match rtsp.transport {
                Some(RtspTransport::Udp) => Transport::Udp,
                Some(RtspTransport::Tcp) | None => Transport::Tcp,
            },
            fragment_length: Duration::from_secs(seconds.into()),
            has_audio: rtsp.video_only != Some(true),
            response_wait,
            clock: Arc::new(SystemClock),
        })
    }
}

impl FragmentWriter {
    async fn acquire_lease(&mut self) -> Result<(), RecordError> {
        let is_held =
            self.lease.acquire(&self.videos, &self.stream).await.map_err(storage_error)?;
        is_held.then_some(()).ok_or(RecordError::Leased)
    }

    /// Stores a fragment. It tries again for a while, because shards can be away for a moment.
    async fn store(&mut self, fragment: &[u8]) -> Result<(), RecordError> {
        let mut attempt = 1;
        loop {
            match self.try_store(fragment).await {
                Err(RecordError::Storage(_)) if attempt < STORE_ATTEMPTS => {}
                stored => return stored,
            }
            attempt += 1;
            tokio::time::sleep(PAUSE_MIN).await;
        }
    }

    async fn try_store(&mut self, fragment: &[u8]) -> Result<(), RecordError> {
        self.videos.wait_until_ready(&self.stream).await;
        self.acquire_lease().await?;
        let recording = self.videos.record(Arc::clone(&self.stream), 0).await;
        let mut recording = recording.map_err(storage_error)?;
        for piece in fragment.chunks(PIECE_BYTES).map(Some).chain([None]) {
            match piece {
                Some(piece) => recording.push(piece),
                None => recording.finish(),
            }
            while let Some(step) = recording.next_step().await.map_err(storage_error)? {
                if let RecordingStep::Refused { .. } = step {
                    return Err(RecordError::Refused);
                }
            }
        }
        Ok(())
    }
}

impl CameraStatus {
    /// Records that a fragment is stored.
    fn report_media(&mut self, stream: &VideoStream, key_frame_distance: Option<Duration>) {
        if self.connected_since.is_none() {
            tracing::info!(video_stream = %stream.name, "storing the media of the camera");
            self.connected_since = Some(SystemClock.now());
        }
        let is_long = |distance: Option<Duration>| Some(KEY_FRAME_DISTANCE_MAX) < distance;
        if is_long(key_frame_distance) && !is_long(self.key_frame_distance) {
            tracing::warn!(
                video_stream = %stream.name,
                "the camera sends a key frame only every {} seconds, which delays players: set its key frame interval to 1 or 2 seconds",
                key_frame_distance.unwrap_or_default().as_secs()
            );
        }
        self.key_frame_distance = key_frame_distance;
    }

    fn report_omissions(&mut self, stream: &VideoStream, omissions: &BTreeSet<Omission>) {
        for omission in omissions.difference(&self.omissions) {
            tracing::warn!(video_stream = %stream.name, "the recording of the camera is not complete: {omission}");
        }
        self.omissions.clone_from(omissions);
    }
}

fn storage_error(error: impl std::error::Error) -> RecordError {
    RecordError::Storage(error.to_string())
}

/// Completes when the camera has to stop.
async fn wait_for_stop(stopped: &mut watch::Receiver<bool>) {
    // An error means that the owner of the task has gone.
    let _ = stopped.wait_for(|is_stopped| *is_stopped).await;
}

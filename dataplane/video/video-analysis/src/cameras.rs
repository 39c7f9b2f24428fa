//! The cameras of video streams. Each has a task that fetches its media, stores it like that of a producer, and connects again
//! whenever the connection ends.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use camera::{Camera, CameraError, CameraSettings, Credentials, Omission, Transport};
use connectors::{MissingSecret, Secrets};
use futures_util::future::join_all;
use model::{Clock, StreamUid, SystemClock, UnixMillis};
use resource_catalog::VideoStream;
use resources::pods::SecretRef;
use resources::video_stream::{Rtsp, RtspTransport};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use video_store::{CameraLease, RecordingStep, VideoStore};

/// The pause after a failed connection. It doubles up to the maximum until media arrives.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// The time for a stopped camera to store its last frames.
const STOP_MAX: Duration = Duration::from_secs(1);
/// A fragment that cannot be stored is lost after this number of attempts. The pauses between them are as long as [`PAUSE_MIN`].
const STORE_ATTEMPTS: u32 = 10;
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

/// The cameras that this process fetches media from.
pub(crate) struct Cameras {
    videos: VideoStore,
    secrets: Arc<dyn Secrets>,
    /// The id of this process in leases.
    holder: u64,
    running: HashMap<StreamUid, RunningCamera>,
}

struct RunningCamera {
    settings: Rtsp,
    status: SharedStatus,
    stop: watch::Sender<bool>,
    task: JoinHandle<()>,
}

#[derive(Clone, Default)]
struct SharedStatus(Arc<Mutex<CameraStatus>>);

impl SharedStatus {
    fn lock(&self) -> MutexGuard<'_, CameraStatus> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Cameras {
    /// `videos` stores the media. Secrets are read for each connection.
    pub(crate) fn new(videos: VideoStore, secrets: Arc<dyn Secrets>, holder: u64) -> Cameras {
        Cameras { videos, secrets, holder, running: HashMap::new() }
    }

    /// Starts, changes and stops cameras, so that those of these video streams run.
    pub(crate) async fn reconcile(&mut self, streams: &[Arc<VideoStream>]) {
        let wanted = streams.iter().filter_map(|stream| {
            let ingest = stream.spec.ingest.as_ref()?;
            Some((stream.uid, (stream, &ingest.rtsp)))
        });
        let wanted: HashMap<StreamUid, (&Arc<VideoStream>, &Rtsp)> = wanted.collect();
        let is_ended = |uid: &StreamUid, it: &mut RunningCamera| {
            wanted.get(uid).map(|it| it.1) != Some(&it.settings)
        };
        let ended: Vec<_> = self.running.extract_if(is_ended).collect();
        join_all(ended.into_iter().map(|(_, running)| running.stop())).await;
        for (uid, (stream, settings)) in wanted {
            if !self.running.contains_key(&uid) {
                self.running.insert(uid, self.start(stream, settings));
            }
        }
    }

    fn start(&self, stream: &Arc<VideoStream>, settings: &Rtsp) -> RunningCamera {
        let (stop, stopped) = watch::channel(false);
        let status = SharedStatus::default();
        let recorder = Recorder {
            lease: CameraLease::new(self.holder),
            videos: self.videos.clone(),
            secrets: Arc::clone(&self.secrets),
            stream: Arc::clone(stream),
            settings: settings.clone(),
            status: status.clone(),
            stopped,
        };
        RunningCamera {
            settings: settings.clone(),
            status,
            stop,
            task: tokio::spawn(recorder.run()),
        }
    }

    /// The state of the camera of a video stream; `None` if it has no camera.
    pub(crate) fn status(&self, stream: StreamUid) -> Option<CameraStatus> {
        self.running.get(&stream).map(|running| running.status.lock().clone())
    }

    pub(crate) async fn stop(&mut self) {
        join_all(self.running.drain().map(|(_, running)| running.stop())).await;
    }
}

impl RunningCamera {
    async fn stop(mut self) {
        self.stop.send_replace(true);
        if tokio::time::timeout(STOP_MAX, &mut self.task).await.is_err() {
            self.task.abort();
        }
    }
}

/// The task of a camera.
struct Recorder {
    lease: CameraLease,
    videos: VideoStore,
    secrets: Arc<dyn Secrets>,
    stream: Arc<VideoStream>,
    settings: Rtsp,
    status: SharedStatus,
    stopped: watch::Receiver<bool>,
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

impl Recorder {
    async fn run(mut self) {
        let mut pause = PAUSE_MIN;
        let mut logged = None;
        while let Err(error) = self.record().await {
            if let RecordError::Leased = error {
                pause = PAUSE_MIN;
            }
            let error = error.to_string();
            let had_media = {
                let mut status = self.status.lock();
                status.last_error = Some(error.clone());
                status.connected_since.take().is_some()
            };
            if had_media {
                (pause, logged) = (PAUSE_MIN, None);
            }
            if logged.as_ref() != Some(&error) {
                tracing::warn!(video_stream = %self.stream.name, "no media from the camera, reconnecting: {error}");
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
    async fn record(&mut self) -> Result<(), RecordError> {
        let settings = self.camera_settings()?;
        // Cameras allow few connections. A fault of the storage matters only once there is a fragment.
        if let Err(error @ RecordError::Leased) = self.acquire_lease().await {
            return Err(error);
        }
        let mut camera = tokio::select! {
            () = wait_for_stop(&mut self.stopped) => return Ok(()),
            camera = Camera::connect(&settings) => camera?,
        };
        let ended = loop {
            let next = tokio::select! {
                () = wait_for_stop(&mut self.stopped) => break Ok(()),
                next = camera.next_fragment() => next,
            };
            match next {
                Ok(fragment) => self.store(&fragment).await?,
                Err(error) => break Err(error.into()),
            }
            self.report(&camera);
        };
        for rest in camera.finish() {
            self.store(&rest).await?;
        }
        ended
    }

    async fn acquire_lease(&mut self) -> Result<(), RecordError> {
        let is_held =
            self.lease.acquire(&self.videos, &self.stream).await.map_err(storage_error)?;
        is_held.then_some(()).ok_or(RecordError::Leased)
    }

    fn camera_settings(&self) -> Result<CameraSettings, RecordError> {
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
            clock: Arc::new(SystemClock),
        })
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

    /// Records that media arrives.
    fn report(&self, camera: &Camera) {
        let key_frame_distance = camera.key_frame_distance();
        let mut status = self.status.lock();
        let name = &self.stream.name;
        if status.connected_since.is_none() {
            tracing::info!(video_stream = %name, "storing the media of the camera");
            status.connected_since = Some(SystemClock.now());
        }
        let is_long = |distance: Option<Duration>| Some(KEY_FRAME_DISTANCE_MAX) < distance;
        if is_long(key_frame_distance) && !is_long(status.key_frame_distance) {
            tracing::warn!(
                video_stream = %name,
                "the camera sends a key frame only every {} seconds, which delays players: set its key frame interval to 1 or 2 seconds",
                key_frame_distance.unwrap_or_default().as_secs()
            );
        }
        status.key_frame_distance = key_frame_distance;
        for omission in camera.omissions().difference(&status.omissions) {
            tracing::warn!(video_stream = %name, "the recording of the camera is not complete: {omission}");
        }
        status.omissions.clone_from(camera.omissions());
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

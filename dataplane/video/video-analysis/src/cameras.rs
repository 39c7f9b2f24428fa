//! The cameras of video streams. Each has a task that records it.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use connectors::Secrets;
use futures_util::future::join_all;
use model::StreamUid;
use resource_catalog::VideoStream;
use resources::video_stream::Rtsp;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use video_store::{CameraLease, VideoStore};

use crate::camera_task::{CameraStatus, CameraTask, FragmentWriter, SharedStatus};

/// The time for a stopped camera to store its last frames.
const STOP_MAX: Duration = Duration::from_secs(1);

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
        let task = CameraTask {
            writer: FragmentWriter {
                lease: CameraLease::new(self.holder),
                videos: self.videos.clone(),
                stream: Arc::clone(stream),
            },
            secrets: Arc::clone(&self.secrets),
            settings: settings.clone(),
            status: status.clone(),
            stopped,
        };
        RunningCamera { settings: settings.clone(), status, stop, task: tokio::spawn(task.run()) }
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

//! The cameras and the analyses of video streams that run in this process.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use futures_util::future::join_all;
use model::{StreamUid, UnixMillis};
use resource_catalog::VideoStream;
use resources::video_stream::{VideoAnalysisProgress, VideoStreamSpec};
use video_store::Metrics;

use crate::analysis::{Analysis, forget_removed, is_analysed};
use crate::cameras::Cameras;
use crate::context::Context;
use crate::status::Status;

pub struct VideoTasks {
    context: Arc<Context>,
    cameras: Cameras,
    analyses: HashMap<StreamUid, (Arc<VideoStream>, Analysis)>,
    /// The video streams that have no positions of removed detectors.
    cleaned: HashSet<StreamUid>,
    /// The video streams that can have gauges.
    measured: Vec<Arc<VideoStream>>,
}

/// True if both specs lead to the same analysis.
fn is_same(before: &VideoStreamSpec, now: &VideoStreamSpec) -> bool {
    let is_recorded = |spec: &VideoStreamSpec| 0 < spec.retention_hours.unwrap_or(0);
    before.detectors == now.detectors
        && before.alerts == now.alerts
        // Alerts have links and pictures by these settings.
        && (now.alerts.is_none() || (is_recorded(before), &before.encryption) == (is_recorded(now), &now.encryption))
        && before.notifications == now.notifications
        && before.image_generation == now.image_generation
        && before.warm_storage == now.warm_storage
        && (now.warm_storage.is_none() || before.retention_hours == now.retention_hours)
}

impl VideoTasks {
    pub fn new(context: Context) -> VideoTasks {
        let secrets = Arc::clone(&context.environment.secrets);
        let cameras = Cameras::new(context.video.clone(), secrets, context.holder);
        VideoTasks {
            context: Arc::new(context),
            cameras,
            analyses: HashMap::new(),
            cleaned: HashSet::new(),
            measured: Vec::new(),
        }
    }

    /// Starts, changes and stops tasks to match the catalog, which has only these video streams.
    pub async fn reconcile(&mut self, catalog: &[Arc<VideoStream>]) {
        self.cameras.reconcile(catalog).await;
        let wanted: HashMap<StreamUid, &Arc<VideoStream>> =
            catalog.iter().map(|stream| (stream.uid, stream)).collect();
        let is_ended = |uid: &StreamUid, stream: &VideoStream| {
            wanted.get(uid).is_none_or(|now| !is_same(&stream.spec, &now.spec))
        };
        let ended = self.analyses.iter().filter(|(uid, (stream, _))| is_ended(uid, stream));
        let ended: Vec<StreamUid> = ended.map(|(uid, _)| *uid).collect();
        let stopped = ended.iter().filter_map(|uid| {
            let (_, analysis) = self.analyses.remove(uid)?;
            Some(analysis.stop(wanted.get(uid).map(|now| &now.spec)))
        });
        join_all(stopped).await;
        for (uid, stream) in wanted {
            if !self.cleaned.contains(&uid) && forget_removed(&self.context, stream).await {
                self.cleaned.insert(uid);
            }
            if !self.analyses.contains_key(&uid) && is_analysed(&stream.spec) {
                let analysis = Analysis::start(&self.context, stream);
                self.analyses.insert(uid, (Arc::clone(stream), analysis));
            }
        }
        self.update_metrics(catalog);
    }

    /// The state of a video stream's tasks, without the fields about pods. `None` until the first attempt to connect to
    /// its camera has ended.
    pub fn progress(&self, stream: StreamUid) -> Option<VideoAnalysisProgress> {
        let analysis = self.analyses.get(&stream).map(|(_, analysis)| analysis.status());
        let Status {
            waiting_since,
            fragments,
            detections,
            skipped_pictures,
            processors,
            mut error,
        } = analysis.unwrap_or_default();
        let camera = self.cameras.status(stream);
        if let Some(camera) = camera.as_ref().filter(|it| it.connected_since.is_none()) {
            error = Some(format!("no media from the camera: {}", camera.last_error.as_ref()?));
        }
        let omissions = camera.unwrap_or_default().omissions;
        Some(VideoAnalysisProgress {
            behind_seconds: self.seconds_since(waiting_since),
            fragments,
            detections,
            skipped_pictures,
            running_processors: processors,
            last_error: error,
            left_out: omissions.iter().map(ToString::to_string).collect(),
            ..VideoAnalysisProgress::default()
        })
    }

    fn seconds_since(&self, time: Option<UnixMillis>) -> u64 {
        time.map_or(0, |time| self.context.environment.clock.now().since(time).as_secs())
    }

    /// Sets the gauges of these video streams, and removes those of all others.
    pub fn update_metrics(&mut self, catalog: &[Arc<VideoStream>]) {
        let Metrics { camera_connected, behind, .. } = self.context.video.metrics();
        let current: HashSet<StreamUid> = catalog.iter().map(|stream| stream.uid).collect();
        let before = std::mem::replace(&mut self.measured, catalog.to_vec());
        for gone in before.iter().filter(|stream| !current.contains(&stream.uid)) {
            camera_connected.set(gone, None);
            behind.set(gone, None);
        }
        for stream in catalog {
            let camera = self.cameras.status(stream.uid);
            camera_connected.set(stream, camera.map(|it| it.connected_since.is_some().into()));
            let status = self.analyses.get(&stream.uid).map(|(_, analysis)| analysis.status());
            behind.set(stream, status.map(|it| self.seconds_since(it.waiting_since).cast_signed()));
        }
    }

    pub async fn stop(&mut self) {
        join_all(self.analyses.drain().map(|(_, (_, analysis))| analysis.stop(None))).await;
        self.cameras.stop().await;
    }
}

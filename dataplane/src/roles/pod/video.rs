//! The pod that runs the cameras and detectors of video streams. It stores nothing.

use std::path::Path;
use std::sync::Arc;

use catalog_kube::{Cached, Namespace, ResourceCache};
use encryption::MasterKeys;
use kube::Resource;
use kube::runtime::events::{Event, EventType, Recorder, Reporter};
use resource_rules::names;
use resources::video_stream::VideoAnalysisProgress;
use resources::{FaceCollection, VideoStream};
use serde_json::{Value, json};
use video_analysis::{Announce, VideoTasks};

use super::{Pod, Worker, entries, shortened};
use crate::args::DeliveryArgs;
use crate::services::video;

/// Runs until the process receives a stop signal.
pub(crate) async fn run(args: DeliveryArgs) -> anyhow::Result<()> {
    let config = args.pod.read_config()?;
    let key_file = Path::new(&config.tls_dir).join(node_config::FACE_KEYS_FILE);
    let pod = Pod::start(args, config).await?;
    let (videos, collections) = (pod.watch().await?, pod.watch::<FaceCollection>().await?);
    let buckets = crate::tiers::warm_buckets(pod.stores(), pod.args.pod.default_tier());
    let tasks = VideoTasks::new(video_analysis::Context {
        video: video::of_namespace(
            &pod.shared,
            (&pod.streams, &videos),
            pod.namespace(),
            Arc::new(Namespace::new(&videos, pod.namespace())),
            buckets,
        ),
        environment: pod.context.environment(),
        region: pod.context.region.clone(),
        account: pod.context.account.clone(),
        holder: rand::random(),
        announce: events(&pod, Arc::clone(&videos)),
        models: Arc::new(video::models(&pod.data_dir)),
        collections: Arc::new(Namespace::new(&collections, pod.namespace())),
        // The operator can add the file after the start.
        face_keys: Box::new(move || {
            let text = std::fs::read_to_string(&key_file).map_err(|error| error.to_string());
            let keys =
                text.and_then(|text| MasterKeys::parse(&text).map_err(|error| error.to_string()));
            keys.map_err(|why| format!("{}: {why}", key_file.display()))
        }),
        console_url: None,
    });
    pod.run(&videos, tasks).await
}

impl Worker for VideoTasks {
    type Resource = VideoStream;
    type Progress = VideoAnalysisProgress;
    const WORK: &str = "running cameras and detectors";

    fn stateful_set(resource: &VideoStream) -> Option<String> {
        Some(names::video_set(resource))
    }

    async fn reconcile(&mut self, assigned: &[Cached<VideoStream>]) {
        VideoTasks::reconcile(self, &entries(assigned)).await;
    }

    fn progress(&self, pod: &str, assigned: &Cached<VideoStream>) -> Option<VideoAnalysisProgress> {
        let progress = VideoTasks::progress(self, assigned.value.uid)?;
        Some(VideoAnalysisProgress {
            pod: pod.to_owned(),
            observed_generation: assigned.resource.metadata.generation,
            last_error: shortened(progress.last_error),
            ..progress
        })
    }

    fn state(it: &VideoAnalysisProgress) -> Value {
        json!([
            it.observed_generation,
            it.last_error,
            it.left_out,
            it.running_processors,
            0 < it.skipped_pictures
        ])
    }

    fn to_status(progress: &VideoAnalysisProgress) -> Value {
        json!({ "analysis": progress })
    }

    async fn stop(&mut self) {
        VideoTasks::stop(self).await;
    }
}

/// Reports alerts as Kubernetes events of their video stream.
fn events(pod: &Pod, videos: Arc<ResourceCache<VideoStream>>) -> Announce {
    let instance = Some(pod.args.pod.pod.clone());
    let recorder =
        Recorder::new(pod.client.clone(), Reporter { controller: "leat-video".into(), instance });
    let namespace = pod.namespace().to_owned();
    Arc::new(move |stream, alert, message| {
        let Some(resource) = videos.resource(&namespace, &stream.name) else { return };
        let about = resource.object_ref(&());
        let event = Event {
            type_: EventType::Warning,
            reason: "Alert".into(),
            note: Some(message.to_owned()),
            action: alert.to_owned(),
            secondary: None,
        };
        let recorder = recorder.clone();
        tokio::spawn(async move {
            if let Err(error) = recorder.publish(&event, &about).await {
                tracing::warn!(
                    alert = event.action,
                    "creating the Kubernetes event of an alert failed: {error}"
                );
            }
        });
    })
}

//! Starts and stops the analysis of a video stream.

use std::sync::{Arc, Mutex};

use resource_catalog::VideoStream;
use resources::video_stream::{Detector, VideoStreamSpec};
use tokio::sync::watch;
use tokio::task::JoinSet;
use video_store::WarmBucket;
use vision::Alerts;

use crate::context::Context;
use crate::detectors::{Detectors, Shared};
use crate::follow::{MODEL_PREFIX, Part, Work};
use crate::images::{self, Images};
use crate::receivers::Receivers;
use crate::status::{Status, StatusReport};
use crate::tagged::{self, Tagged};
use crate::warm_storage;

/// The consumer for notifications and images.
const TAGGED: &str = "tagged-fragments";
/// The consumer for all detectors of motion. They need the same pictures.
const MOTION: &str = "motion";
/// The consumer for all detectors of sound.
const AUDIO: &str = "audio";
const WARM_STORAGE: &str = "warm-storage";

/// True if fragments of the video stream must be analysed.
#[must_use]
pub(crate) fn is_analysed(spec: &VideoStreamSpec) -> bool {
    !parts(spec).is_empty()
}

/// The parts of an analysis, each with its consumer and its detectors. Each model has a part of its own.
fn parts(spec: &VideoStreamSpec) -> Vec<(String, Vec<&Detector>)> {
    let detectors = spec.detectors.as_deref().unwrap_or_default();
    let select = |is_of_kind: fn(&&Detector) -> bool| {
        detectors
            .iter()
            .filter(|it| it.enabled != Some(false))
            .filter(is_of_kind)
            .collect::<Vec<_>>()
    };
    let mut parts = vec![
        (MOTION.to_owned(), select(|it| it.motion.is_some())),
        (AUDIO.to_owned(), select(|it| it.audio.is_some())),
    ];
    parts.retain(|(_, detectors)| !detectors.is_empty());
    let models = select(|it| it.has_object_model() || it.faces.is_some()).into_iter();
    parts.extend(models.map(|model| (format!("{MODEL_PREFIX}{}", model.name), vec![model])));
    if spec.warm_storage.is_some() {
        parts.push((WARM_STORAGE.to_owned(), Vec::new()));
    }
    if tagged::is_wanted(spec) {
        parts.push((TAGGED.to_owned(), Vec::new()));
    }
    parts
}

/// Deletes the positions of parts that were removed while this process did not run, so that they begin with new fragments
/// if they are wanted again. Returns false if the storage did not respond.
pub(crate) async fn forget_removed(context: &Context, stream: &VideoStream) -> bool {
    let kept = parts(&stream.spec);
    let paused = stream.spec.detectors.iter().flatten().filter(|it| it.enabled == Some(false));
    let paused: Vec<_> = paused.map(|it| format!("{MODEL_PREFIX}{}", it.name)).collect();
    for part in
        [MOTION, AUDIO, TAGGED, WARM_STORAGE].into_iter().chain(paused.iter().map(String::as_str))
    {
        let is_kept = kept.iter().any(|(name, _)| name == part);
        if !is_kept && context.video.forget_consumer(stream, part).await.is_err() {
            return false;
        }
    }
    true
}

/// The running analysis of a video stream.
pub(crate) struct Analysis {
    context: Arc<Context>,
    stream: Arc<VideoStream>,
    tasks: JoinSet<()>,
    reports: Vec<Arc<StatusReport>>,
    is_stopped: watch::Sender<bool>,
}

impl Analysis {
    /// Starts the analysis. It continues where it was before a restart.
    #[must_use]
    pub(crate) fn start(context: &Arc<Context>, stream: &Arc<VideoStream>) -> Analysis {
        let (name, spec) = (stream.name.as_str(), &stream.spec);
        if let Some(warning) = resource_rules::missing_identities(spec) {
            tracing::warn!(video_stream = name, "{warning}");
        }
        let Context { region, account, .. } = &**context;
        let arn = format!("arn:aws:kinesisvideo:{region}:{account}:{}", stream.arn_resource());
        let alerts = Alerts::new(spec, context.console_url.as_deref());
        let alerts = Arc::new(Mutex::new(alerts));
        let mut analysis = Analysis {
            context: Arc::clone(context),
            stream: Arc::clone(stream),
            tasks: JoinSet::new(),
            reports: Vec::new(),
            is_stopped: watch::Sender::new(false),
        };
        for (part, detectors) in parts(spec) {
            let status = Arc::new(StatusReport::default());
            analysis.reports.push(Arc::clone(&status));
            let shared = Shared { context, stream, arn: &arn, alerts: &alerts };
            let work = if part == TAGGED {
                let images = tagged::image_generation(spec);
                let bucket = images.and_then(|it| images::open(&context.environment, it));
                Work::Tagged(Arc::new(Mutex::new(tagged(context, stream, &arn))), bucket)
            } else if part == WARM_STORAGE
                && let Some(bucket) = WarmBucket::of(stream, &context.video.options.buckets)
            {
                analysis.tasks.spawn(warm_storage::expire(
                    bucket.clone(),
                    Arc::clone(context),
                    Arc::clone(stream),
                ));
                Work::Copy(bucket)
            } else {
                match Detectors::new(&shared, &detectors) {
                    Ok(detectors) => Work::Detectors(Arc::new(Mutex::new(detectors))),
                    Err(error) => {
                        status.set_error(name, &part, error.to_string());
                        continue;
                    }
                }
            };
            let part = Part {
                context: Arc::clone(context),
                stream: Arc::clone(stream),
                name: part,
                work,
                is_processor: detectors.iter().any(|it| it.stream_processor.is_some()),
                status,
                is_stopped: analysis.is_stopped.subscribe(),
            };
            analysis.tasks.spawn(part.run());
        }
        analysis
    }

    /// The state of the part that is furthest behind.
    #[must_use]
    pub(crate) fn status(&self) -> Status {
        self.reports.iter().map(|report| report.get()).fold(Status::default(), Status::merge)
    }

    /// Stops the analysis. `next` has the settings with which it continues, if it does. Parts that are no longer wanted lose
    /// their positions, so that they begin with new fragments if they are wanted again.
    pub(crate) async fn stop(mut self, next: Option<&VideoStreamSpec>) {
        self.is_stopped.send_replace(true);
        self.tasks.shutdown().await;
        let kept = next.map(parts).unwrap_or_default();
        for (part, _) in parts(&self.stream.spec) {
            if next.is_some() && !kept.iter().any(|(name, _)| *name == part) {
                let forgotten = self.context.video.forget_consumer(&self.stream, &part).await;
                if let Err(error) = forgotten {
                    tracing::warn!(video_stream = %self.stream.name, part, "deleting the position of a removed detector failed: {error}");
                }
            }
        }
    }
}

fn tagged(context: &Context, stream: &VideoStream, arn: &str) -> Tagged {
    let (environment, spec) = (&context.environment, &stream.spec);
    let notifications = tagged::notifications(spec);
    let images = tagged::image_generation(spec);
    let account = &context.account;
    Tagged {
        arn: arn.to_owned(),
        receivers: notifications.map(|it| {
            Receivers::new(
                environment,
                stream.name.as_str(),
                it.stream.as_ref(),
                it.webhook.as_ref(),
            )
        }),
        images: images.map(|it| Images::new(account, stream.name.as_str(), it)),
    }
}

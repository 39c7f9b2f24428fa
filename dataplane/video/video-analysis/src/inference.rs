//! Analyses the pictures of a detector with its [`Finders`]. It waits until they work, and skips pictures if they are slow.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::UnixMillis;
use pictures::Shown;
use resource_catalog::VideoStream;
use resources::video_stream::Detector;
use vision::{DetectedObject, MotionGate, OnnxModel, SeenFace, has_people};

use crate::context::Context;
use crate::finders::Finders;
use crate::skipping::Skipping;
use crate::status::Waiting;

/// The pause after a failure doubles within these limits, because loading a model is costly.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// After this many failures, a picture is skipped.
const ATTEMPTS_MAX: usize = 2;
/// The log has at most one line about skipped pictures in this time.
const WARNING_PAUSE: Duration = Duration::from_secs(60);

pub(crate) struct Inference {
    context: Arc<Context>,
    stream: Arc<VideoStream>,
    settings: Detector,
    /// `None` until a picture was analysed, and after each failure.
    ready: Option<Finders>,
    skipping: Skipping,
    warned: Option<Instant>,
    /// The faces in the last analysed picture.
    pub(crate) faces: Vec<SeenFace>,
}

impl Inference {
    /// `None` if the detector needs none.
    pub(crate) fn new(
        context: &Arc<Context>,
        stream: &Arc<VideoStream>,
        settings: &Detector,
    ) -> Option<Inference> {
        let is_needed = settings.model.is_some()
            || settings.detect_labels.is_some()
            || settings.faces.is_some();
        is_needed.then(|| Inference {
            context: Arc::clone(context),
            stream: Arc::clone(stream),
            settings: settings.clone(),
            ready: None,
            skipping: Skipping::default(),
            warned: None,
            faces: Vec::new(),
        })
    }

    /// Returns when the models are ready, or the analysis is stopped.
    pub(crate) fn prepare(&mut self, waiting: &Waiting<'_>) {
        let mut pause = PAUSE_MIN;
        while self.ready.is_none() {
            match waiting.run(Finders::start(&self.context, &self.settings)) {
                None => return,
                Some(Ok(ready)) => {
                    ready.local().inspect(|model| self.warn_of_silent_alerts(model, waiting));
                    self.ready = Some(ready);
                    waiting.clear_error();
                }
                Some(Err(why)) => {
                    waiting.set_error(format!("waiting for the model: {why}"));
                    waiting.run(wait_for_change(&self.context, pause));
                    pause = PAUSE_MAX.min(2 * pause);
                }
            }
        }
    }

    /// The labels of a model are not known when its resource is validated.
    fn warn_of_silent_alerts(&self, model: &OnnxModel, waiting: &Waiting<'_>) {
        let spec = &self.stream.spec;
        for alert in spec.alerts.iter().flatten() {
            let is_named =
                |it: &&Detector| alert.detectors.as_ref().is_none_or(|all| all.contains(&it.name));
            let mut detectors = spec.detectors.iter().flatten().filter(is_named);
            if detectors.all(|it| it.model == self.settings.model)
                && let Some(class) = alert.classes.iter().flatten().find(|it| !model.reports(it))
            {
                tracing::warn!(
                    video_stream = waiting.video_stream,
                    alert = alert.name,
                    "the alert never fires for the class {class:?}, because its detector does not report it; \
                     correct the alert's classes, or model.classes"
                );
            }
        }
    }

    /// Returns the objects in a picture, or `None` if it is skipped. Its fragment was complete at `arrived`.
    pub(crate) fn find(
        &mut self,
        gate: &mut MotionGate,
        shown: &Shown,
        arrived: UnixMillis,
        waiting: &Waiting<'_>,
    ) -> Option<Vec<DetectedObject>> {
        if let Some(objects) = gate.known(shown.time_ms, &shown.picture) {
            self.context.video.metrics().still_pictures.of(&self.stream).inc();
            return Some(objects);
        }
        self.analyse(shown, &[], arrived, waiting)
            .inspect(|objects| gate.analysed(shown.time_ms, objects))
    }

    /// Adds the votes of faces to the objects that a model server has found.
    pub(crate) fn add_votes(
        &mut self,
        served: Vec<DetectedObject>,
        shown: &Shown,
        arrived: UnixMillis,
        waiting: &Waiting<'_>,
    ) -> Vec<DetectedObject> {
        has_people(&served)
            .then(|| self.analyse(shown, &served, arrived, waiting))
            .flatten()
            .unwrap_or(served)
    }

    fn analyse(
        &mut self,
        Shown { time_ms, picture }: &Shown,
        served: &[DetectedObject],
        arrived: UnixMillis,
        waiting: &Waiting<'_>,
    ) -> Option<Vec<DetectedObject>> {
        if self.skipping.skips(*time_ms, self.context.environment.clock.now().since(arrived)) {
            let why = format!(
                "it needs {} ms for a picture; use a smaller model, more model.threads, or a longer \
                 sampling.intervalMilliseconds",
                self.skipping.last_duration().as_millis()
            );
            self.skip(&why, waiting);
            return None;
        }
        let mut failure = String::new();
        for _ in 0..ATTEMPTS_MAX {
            self.prepare(waiting);
            let started = Instant::now();
            match waiting.run(self.ready.as_mut()?.find(
                (&self.context, &self.settings),
                picture,
                served,
            ))? {
                Ok((objects, faces)) => {
                    let (metrics, took) = (self.context.video.metrics(), started.elapsed());
                    metrics.analysed_pictures.of(&self.stream).inc();
                    metrics.model_seconds.of(&self.stream).inc_by(took.as_secs_f64());
                    self.skipping.analysed(*time_ms, took);
                    self.faces = faces;
                    return Some(objects);
                }
                Err(why) => {
                    waiting.set_error(why.clone());
                    (self.ready, failure) = (None, why);
                }
            }
        }
        self.skip(&failure, waiting);
        waiting.pause(PAUSE_MIN);
        None
    }

    fn skip(&mut self, why: &str, waiting: &Waiting<'_>) {
        self.context.video.metrics().skipped_pictures.of(&self.stream).inc();
        waiting.status.update(|status| status.skipped_pictures += 1);
        if self.warned.is_none_or(|at| WARNING_PAUSE <= at.elapsed()) {
            self.warned = Some(Instant::now());
            tracing::warn!(
                video_stream = waiting.video_stream,
                part = waiting.part,
                "the model skips pictures: {why}"
            );
        }
    }
}

/// A new or corrected face collection ends the pause.
async fn wait_for_change(context: &Context, pause: Duration) {
    let mut changes = context.collections.changes();
    changes.mark_unchanged();
    tokio::time::sleep(PAUSE_MIN).await;
    let _ = tokio::time::timeout(pause.saturating_sub(PAUSE_MIN), changes.changed()).await;
}

//! Finds objects with an ONNX model that this process runs.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::UnixMillis;
use pictures::{Colours, Picture, Shown};
use resource_catalog::VideoStream;
use resources::video_stream::{Detector, ModelDetector};
use vision::{DetectedObject, MotionGate, OnnxModel};

use crate::context::Context;
use crate::models::SharedModel;
use crate::skipping::Skipping;
use crate::status::Waiting;

/// The pause after a failure doubles within these limits, because loading a model is costly.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// After this many failures, a picture is skipped.
const ATTEMPTS_MAX: usize = 2;
/// The log has at most one line about skipped pictures in this time.
const WARNING_PAUSE: Duration = Duration::from_secs(60);

pub(crate) struct LocalModel {
    context: Arc<Context>,
    stream: Arc<VideoStream>,
    settings: ModelDetector,
    /// `None` until the model has analysed a picture, and after each failure.
    ready: Option<Ready>,
    skipping: Skipping,
    warned: Option<Instant>,
}

struct Ready {
    shared: Arc<SharedModel>,
    model: OnnxModel,
}

impl Ready {
    /// The error is a message for people.
    fn find(&self, picture: &Picture) -> Result<Vec<DetectedObject>, String> {
        let (placement, inputs) = self.model.inputs(picture).map_err(|error| error.to_string())?;
        let outputs = self.shared.with_process(|it| it.run(&inputs, self.model.output_names()))?;
        self.model.objects(&placement, &outputs).map_err(|error| error.to_string())
    }
}

impl LocalModel {
    pub(crate) fn new(
        context: &Arc<Context>,
        stream: &Arc<VideoStream>,
        settings: &ModelDetector,
    ) -> LocalModel {
        LocalModel {
            context: Arc::clone(context),
            stream: Arc::clone(stream),
            settings: settings.clone(),
            ready: None,
            skipping: Skipping::default(),
            warned: None,
        }
    }

    /// Returns when the model is ready, or the analysis is stopped.
    pub(crate) fn prepare(&mut self, waiting: &Waiting<'_>) {
        let mut pause = PAUSE_MIN;
        while self.ready.is_none() {
            let Some(found) = waiting.run(self.context.models.find(&self.settings)) else { return };
            match found.and_then(|shared| self.try_out(shared)) {
                Ok(ready) => {
                    self.warn_of_silent_alerts(&ready.model, waiting);
                    self.ready = Some(ready);
                    waiting.clear_error();
                }
                Err(why) => {
                    waiting.set_error(format!("waiting for the model: {why}"));
                    waiting.pause(pause);
                    pause = PAUSE_MAX.min(2 * pause);
                }
            }
        }
    }

    /// A mistake in the settings shows at once, and not only when something moves.
    fn try_out(&self, shared: Arc<SharedModel>) -> Result<Ready, String> {
        let signature = shared.with_process(|process| Ok(process.signature().clone()))?;
        let model = OnnxModel::new(&self.settings, signature, shared.description()?);
        let ready = Ready { shared, model: model.map_err(|error| error.to_string())? };
        let (y, none) = (vec![128; 32 * 18], vec![128; 16 * 9]);
        ready.find(&Picture {
            width: 32,
            height: 18,
            y,
            u: none.clone(),
            v: none,
            colours: Colours::default(),
        })?;
        Ok(ready)
    }

    /// The labels of a model are not known when its resource is validated.
    fn warn_of_silent_alerts(&self, model: &OnnxModel, waiting: &Waiting<'_>) {
        let spec = &self.stream.spec;
        for alert in spec.alerts.iter().flatten() {
            let is_named =
                |it: &&Detector| alert.detectors.as_ref().is_none_or(|all| all.contains(&it.name));
            let mut detectors = spec.detectors.iter().flatten().filter(is_named);
            if detectors.all(|it| it.model.as_ref() == Some(&self.settings))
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
        Shown { time_ms, picture }: &Shown,
        arrived: UnixMillis,
        waiting: &Waiting<'_>,
    ) -> Option<Vec<DetectedObject>> {
        if let Some(objects) = gate.known(*time_ms, picture) {
            self.context.video.metrics().still_pictures.of(&self.stream).inc();
            return Some(objects);
        }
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
            match self.ready.as_ref().filter(|_| !waiting.is_stopped())?.find(picture) {
                Ok(objects) => {
                    let (metrics, took) = (self.context.video.metrics(), started.elapsed());
                    metrics.analysed_pictures.of(&self.stream).inc();
                    metrics.model_seconds.of(&self.stream).inc_by(took.as_secs_f64());
                    self.skipping.analysed(*time_ms, took);
                    gate.analysed(*time_ms, &objects);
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

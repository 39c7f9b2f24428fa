//! Runs detectors on the pictures or the sound of fragments.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use connectors::Environment;
use media::Fragment;
use pictures::{Accuracy, DecodeError, Footage, Picture, Shown, VideoFragment};
use resources::video_stream::{Detector, VideoStreamSpec};
use sound::LevelMeter;
use tokio::runtime::Handle;
use video_store::StoredFragment;
use vision::{Alerts, DetectedObject, Detection, DueAlert, Event, InvalidDetector, Method, Source};

use crate::decoding::Decoding;
use crate::model_server::{FindError, ModelServer};
use crate::receivers::{Message, Receivers};
use crate::sampling::{Sampler, interval_ms};
use crate::status::StatusReport;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// After this many attempts, a picture is left out if the model server is there and does not analyse it.
const REFUSALS_MAX: u32 = 10;
/// Limits the memory of a batch: four pictures of 4K reach it.
const BATCH_PIXELS_MAX: usize = 30_000_000;

/// The detectors that read fragments together.
pub(crate) struct Detectors {
    reporter: Reporter,
    part: String,
    samplers: Vec<Sampler>,
    detectors: Vec<RunningDetector>,
    /// The video from the last key frame on.
    footage: Footage,
    decoding: Decoding,
    status: Arc<StatusReport>,
    /// Why the last fragment was not analysed, so that each reason is logged once.
    skipped: Option<String>,
}

/// Turns what detectors see into records and alerts.
struct Reporter {
    name: String,
    arn: String,
    /// All detectors of the video stream share the alerts.
    alerts: Arc<Mutex<Alerts>>,
    alert_receivers: Vec<Receivers>,
}

struct RunningDetector {
    settings: Detector,
    detection: Detection,
    server: Option<ModelServer>,
    /// The pictures that wait for the model server, with their times.
    batch: Vec<(i64, Picture)>,
    meter: LevelMeter,
    receivers: Receivers,
}

/// The results of a fragment.
#[derive(Default)]
pub(crate) struct Found {
    pub(crate) messages: Vec<Message>,
    pub(crate) alerts: Vec<DueAlert>,
}

/// What all detectors of a video stream share.
pub(crate) struct Shared<'a> {
    pub(crate) environment: &'a Environment,
    pub(crate) name: &'a str,
    pub(crate) arn: &'a str,
    pub(crate) spec: &'a VideoStreamSpec,
    pub(crate) alerts: &'a Arc<Mutex<Alerts>>,
    pub(crate) status: &'a Arc<StatusReport>,
}

impl Detectors {
    pub(crate) fn new(
        shared: &Shared<'_>,
        part: &str,
        settings: &[&Detector],
    ) -> Result<Detectors, InvalidDetector> {
        let (environment, spec) = (shared.environment, shared.spec);
        let notifications = spec.notifications.as_ref();
        let run = |settings: &&Detector| {
            let detection = Detection::new(settings)?;
            let server = match (&detection.method, &settings.open_inference) {
                (Method::Model(endpoint), Some(model)) => {
                    Some(ModelServer::new(environment, model, (**endpoint).clone()))
                }
                _ => None,
            };
            let default = || notifications.and_then(|it| it.stream.as_ref());
            let stream = settings.stream.as_ref().or_else(default);
            let webhook = notifications.and_then(|it| it.webhook.as_ref());
            let receivers = Receivers::new(environment, stream, webhook);
            let meter = LevelMeter::new(interval_ms(settings.sampling.as_ref()));
            Ok(RunningDetector {
                settings: (*settings).clone(),
                detection,
                server,
                batch: Vec::new(),
                meter,
                receivers,
            })
        };
        let alerts = spec.alerts.iter().flatten();
        Ok(Detectors {
            part: part.to_owned(),
            samplers: settings.iter().map(|it| Sampler::new(it.sampling.as_ref())).collect(),
            detectors: settings.iter().map(run).collect::<Result<_, _>>()?,
            footage: Footage::default(),
            decoding: Decoding::default(),
            reporter: Reporter {
                name: shared.name.to_owned(),
                arn: shared.arn.to_owned(),
                alerts: Arc::clone(shared.alerts),
                alert_receivers: alerts
                    .map(|it| Receivers::new(environment, it.stream.as_ref(), it.webhook.as_ref()))
                    .collect(),
            },
            status: Arc::clone(shared.status),
            skipped: None,
        })
    }

    /// Analyses a fragment. It blocks the thread while it decodes, and while a model server does not respond.
    pub(crate) fn analyse(
        &mut self,
        fragment: &StoredFragment,
        runtime: &Handle,
        is_stopped: &AtomicBool,
    ) -> Found {
        let mut found = Found::default();
        let is_audio = self.detectors.iter().any(|it| it.settings.audio.is_some());
        let analysed = match is_audio {
            true => self.analyse_sound(fragment, &mut found),
            false => self.analyse_pictures(fragment, (runtime, is_stopped), &mut found),
        };
        self.note_skipped(fragment, analysed.err());
        found
    }

    /// Frees the memory of the decoder, while no fragments arrive.
    pub(crate) fn end_decoder(&mut self) {
        self.decoding = Decoding::default();
    }

    /// The error is a message for people.
    fn analyse_pictures(
        &mut self,
        fragment: &StoredFragment,
        (runtime, is_stopped): (&Handle, &AtomicBool),
        found: &mut Found,
    ) -> Result<(), String> {
        let start_ms = i64::try_from(fragment.producer_ms).unwrap_or(i64::MAX);
        match VideoFragment::parse(fragment.bytes.clone(), start_ms) {
            Ok(video) => self.footage.advance(video),
            Err(DecodeError::NoVideo) => return Ok(()),
            Err(error) => return Err(error.to_string()),
        }
        let decodable = self.footage.newest_times();
        if decodable.is_empty() {
            return Err(DecodeError::NoKeyFrame.to_string());
        }
        let mut selected: HashMap<i64, Vec<usize>> = HashMap::new();
        for (time_ms, is_key) in decodable {
            for (at, sampler) in self.samplers.iter_mut().enumerate() {
                if sampler.take(time_ms, is_key) {
                    selected.entry(time_ms).or_default().push(at);
                }
            }
        }
        let times = selected.keys().copied().collect();
        let (reporter, part) = (&self.reporter, &self.part);
        let wait = Waiting { runtime, is_stopped, status: &self.status };
        let mut follow = |detector: &mut RunningDetector, time_ms: i64, objects| {
            let events = detector.detection.follow(time_ms, objects);
            let source = reporter.source(fragment, time_ms.saturating_sub(start_ms));
            reporter.report(&source, detector, &events, found);
        };
        let each = |shown: Shown| {
            for at in selected.remove(&shown.time_ms).unwrap_or_default() {
                let detector = &mut self.detectors[at];
                if let Method::Motion(motion) = &mut detector.detection.method {
                    let objects = motion.find(shown.time_ms, &shown.picture);
                    follow(detector, shown.time_ms, objects);
                } else if detector.add_to_batch(&shown) {
                    for (time_ms, objects) in detector.analyse_batch(&reporter.name, part, &wait) {
                        follow(detector, time_ms, objects);
                    }
                }
            }
        };
        let decoded = self.decoding.run(&self.footage, |decoder| {
            decoder.pictures(&self.footage, times, Accuracy::Approximate, each)
        });
        for detector in self.detectors.iter_mut().filter(|it| !it.batch.is_empty()) {
            for (time_ms, objects) in detector.analyse_batch(&reporter.name, part, &wait) {
                follow(detector, time_ms, objects);
            }
        }
        decoded.map_err(|error| error.to_string())
    }

    fn analyse_sound(
        &mut self,
        fragment: &StoredFragment,
        found: &mut Found,
    ) -> Result<(), String> {
        let parsed = Fragment::parse(&fragment.bytes).map_err(|error| error.to_string())?;
        let decoded = decoder_process::sound(&parsed, &fragment.bytes, |offset_ms, power| {
            let source = self.reporter.source(fragment, offset_ms);
            let time_ms = source.producer_ms.saturating_add(offset_ms);
            for detector in &mut self.detectors {
                let Some(level) = detector.meter.add(time_ms, power) else { continue };
                let Method::Audio(audio) = &mut detector.detection.method else { continue };
                let events = audio.follow(time_ms, level.duration_ms, level.decibels);
                if audio.reports_levels() {
                    let record = detector.detection.level_record(&source, level.decibels);
                    found.messages.push(Message { receivers: detector.receivers.clone(), record });
                }
                self.reporter.report(&source, detector, &events, found);
            }
        });
        decoded.map_err(|error| error.to_string())
    }

    fn note_skipped(&mut self, fragment: &StoredFragment, why: Option<String>) {
        if let Some(why) = &why
            && self.skipped.as_ref() != Some(why)
        {
            tracing::warn!(
                video_stream = self.reporter.name,
                fragment = fragment.number,
                "a fragment cannot be analysed: {why}"
            );
        }
        self.skipped = why;
    }
}

impl Reporter {
    fn source<'a>(&'a self, fragment: &'a StoredFragment, offset_ms: i64) -> Source<'a> {
        Source {
            video_stream: &self.name,
            arn: &self.arn,
            fragment_number: &fragment.number,
            producer_ms: i64::try_from(fragment.producer_ms).unwrap_or(i64::MAX),
            server_ms: i64::try_from(fragment.server_ms).unwrap_or(i64::MAX),
            offset_ms,
        }
    }

    fn report(
        &self,
        source: &Source,
        detector: &RunningDetector,
        events: &[Event],
        found: &mut Found,
    ) {
        for record in events.iter().filter_map(|event| detector.detection.record(source, event)) {
            found.messages.push(Message { receivers: detector.receivers.clone(), record });
        }
        let mut alerts = self.alerts.lock().unwrap_or_else(PoisonError::into_inner);
        for alert in alerts.check(source, &detector.settings.name, detector.detection.objects()) {
            let receivers = self.alert_receivers.get(alert.index).cloned().unwrap_or_default();
            found.messages.push(Message { receivers, record: alert.record.clone() });
            found.alerts.push(alert);
        }
    }
}

/// What a detector needs to wait for its model server.
struct Waiting<'a> {
    runtime: &'a Handle,
    is_stopped: &'a AtomicBool,
    status: &'a StatusReport,
}

impl RunningDetector {
    /// Returns true if the batch is full.
    fn add_to_batch(&mut self, shown: &Shown) -> bool {
        self.batch.push((shown.time_ms, shown.picture.clone()));
        let pixels: usize = self.batch.iter().map(|(_, it)| it.width * it.height).sum();
        BATCH_PIXELS_MAX <= pixels
            || self.server.as_ref().is_none_or(|it| it.batch_size() <= self.batch.len())
    }

    /// Returns the time and the objects of each picture. There are none if the analysis is stopped.
    fn analyse_batch(
        &mut self,
        video_stream: &str,
        part: &str,
        waiting: &Waiting<'_>,
    ) -> Vec<(i64, Vec<DetectedObject>)> {
        let (times, pictures): (Vec<_>, Vec<_>) = self.batch.drain(..).unzip();
        let Some(server) = &mut self.server else { return Vec::new() };
        let mut refusals = 0;
        while !waiting.is_stopped.load(Ordering::Relaxed) {
            match waiting.runtime.block_on(server.find(&pictures)) {
                Ok(objects) => {
                    waiting.status.clear_error();
                    return times.into_iter().zip(objects).collect();
                }
                Err(FindError::Refused(why)) if REFUSALS_MAX <= refusals => {
                    tracing::warn!(
                        video_stream,
                        part,
                        "a picture is skipped, because the model server does not analyse it: {why}"
                    );
                    break;
                }
                Err(error) => {
                    refusals += u32::from(matches!(error, FindError::Refused(_)));
                    let error = format!("waiting for the model server: {error}");
                    waiting.status.set_error(video_stream, part, error);
                    std::thread::sleep(RETRY_PAUSE);
                }
            }
        }
        Vec::new()
    }
}

//! Runs detectors on the pictures or the sound of fragments.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use media::Fragment;
use model::UnixMillis;
use pictures::{Accuracy, DecodeError, Footage, Picture, Shown, VideoFragment};
use resource_catalog::VideoStream;
use resources::video_stream::Detector;
use sound::LevelMeter;
use video_store::StoredFragment;
use vision::{Alerts, Detection, DueAlert, Event, InvalidDetector, Method, Seen, Source};

use crate::context::Context;
use crate::decoding::Decoding;
use crate::inference::Inference;
use crate::model_server::ModelServer;
use crate::receivers::{Message, Receivers};
use crate::sampling::{Sampler, interval_ms};
use crate::status::Waiting;

/// The detectors that read fragments together.
pub(crate) struct Detectors {
    reporter: Reporter,
    samplers: Vec<Sampler>,
    detectors: Vec<RunningDetector>,
    /// The video from the last key frame on.
    footage: Footage,
    decoding: Decoding,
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
    inference: Option<Inference>,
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
    pub(crate) context: &'a Arc<Context>,
    pub(crate) stream: &'a Arc<VideoStream>,
    pub(crate) arn: &'a str,
    pub(crate) alerts: &'a Arc<Mutex<Alerts>>,
}

impl Detectors {
    pub(crate) fn new(
        shared: &Shared<'_>,
        settings: &[&Detector],
    ) -> Result<Detectors, InvalidDetector> {
        let (environment, spec) = (&shared.context.environment, &shared.stream.spec);
        let (name, notifications) = (shared.stream.name.as_str(), spec.notifications.as_ref());
        let run = |settings: &&Detector| {
            let detection = Detection::new(settings)?;
            let default = || notifications.and_then(|it| it.stream.as_ref());
            let stream = settings.stream.as_ref().or_else(default);
            let webhook = notifications.and_then(|it| it.webhook.as_ref());
            let receivers = Receivers::new(environment, name, stream, webhook);
            let meter = LevelMeter::new(interval_ms(settings.sampling.as_ref()));
            Ok(RunningDetector {
                settings: (*settings).clone(),
                detection,
                server: settings
                    .open_inference
                    .as_ref()
                    .map(|it| ModelServer::new(environment, it)),
                inference: Inference::new(shared.context, shared.stream, settings),
                meter,
                receivers,
            })
        };
        let alerts = spec.alerts.iter().flatten();
        Ok(Detectors {
            samplers: settings.iter().map(|it| Sampler::new(it.sampling.as_ref())).collect(),
            detectors: settings.iter().map(run).collect::<Result<_, _>>()?,
            footage: Footage::default(),
            decoding: Decoding::default(),
            reporter: Reporter {
                name: name.to_owned(),
                arn: shared.arn.to_owned(),
                alerts: Arc::clone(shared.alerts),
                alert_receivers: alerts
                    .map(|it| {
                        Receivers::new(environment, name, it.stream.as_ref(), it.webhook.as_ref())
                    })
                    .collect(),
            },
            skipped: None,
        })
    }

    /// Loads the models. It blocks the thread until they are ready.
    pub(crate) fn prepare(&mut self, waiting: &Waiting<'_>) {
        self.detectors
            .iter_mut()
            .flat_map(|it| &mut it.inference)
            .for_each(|it| it.prepare(waiting));
        let processors =
            self.detectors.iter().map(|it| &it.settings).filter(|it| it.stream_processor.is_some());
        waiting
            .status
            .update(|status| status.processors = processors.map(|it| it.name.clone()).collect());
    }

    /// Analyses a fragment. It blocks the thread while it decodes, and while it waits for a model.
    pub(crate) fn analyse(&mut self, fragment: &StoredFragment, waiting: &Waiting<'_>) -> Found {
        let mut found = Found::default();
        let is_audio = self.detectors.iter().any(|it| it.settings.audio.is_some());
        let analysed = match is_audio {
            true => self.analyse_sound(fragment, &mut found),
            false => self.analyse_pictures(fragment, waiting, &mut found),
        };
        self.note_skipped(fragment, analysed.err());
        found
    }

    /// Gives the people in the last fragment of a video their results.
    pub(crate) fn end_people(&mut self, last: &StoredFragment) -> Found {
        let mut found = Found::default();
        let source = self.reporter.source(last, last.length_ms.cast_signed());
        for detector in self.detectors.iter_mut().filter(|it| it.settings.faces.is_some()) {
            let events = detector.detection.end_people();
            self.reporter.report(&source, detector, &events, None, &mut found);
        }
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
        waiting: &Waiting<'_>,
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
        let (reporter, arrived) =
            (&self.reporter, UnixMillis(fragment.server_ms + fragment.length_ms));
        let mut follow = |detector: &mut RunningDetector, shown: &Shown, mut objects| {
            if let (Some(_), Some(inference)) = (&detector.server, &mut detector.inference) {
                objects = inference.add_votes(objects, shown, arrived, waiting);
            }
            let events = detector.detection.follow(shown.time_ms, objects);
            let source = reporter.source(fragment, shown.time_ms.saturating_sub(start_ms));
            reporter.report(&source, detector, &events, Some(&shown.picture), found);
        };
        let each = |shown: Shown| {
            for at in selected.remove(&shown.time_ms).unwrap_or_default() {
                let detector = &mut self.detectors[at];
                let objects = match (&mut detector.detection.method, &mut detector.inference) {
                    (Method::Motion(motion), _) => Some(motion.find(shown.time_ms, &shown.picture)),
                    (Method::Gated(gate), Some(inference)) => {
                        inference.find(gate, &shown, arrived, waiting)
                    }
                    _ => None,
                };
                objects.into_iter().for_each(|objects| follow(detector, &shown, objects));
                let batch = detector.server.as_mut().map(|server| server.add(&shown, waiting));
                batch
                    .into_iter()
                    .flatten()
                    .for_each(|(shown, objects)| follow(detector, &shown, objects));
            }
        };
        let decoded = self.decoding.run(&self.footage, |decoder| {
            decoder.pictures(&self.footage, times, Accuracy::Approximate, each)
        });
        for detector in &mut self.detectors {
            let batch = detector.server.as_mut().map(|server| server.analyse_batch(waiting));
            batch
                .into_iter()
                .flatten()
                .for_each(|(shown, objects)| follow(detector, &shown, objects));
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
                self.reporter.report(&source, detector, &events, None, found);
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
        picture: Option<&Picture>,
        found: &mut Found,
    ) {
        let of_picture = detector
            .inference
            .as_ref()
            .filter(|_| picture.is_some())
            .and_then(|it| detector.detection.picture_record(source, &it.faces));
        for record in events
            .iter()
            .filter_map(|event| detector.detection.record(source, event))
            .chain(of_picture)
        {
            found.messages.push(Message { receivers: detector.receivers.clone(), record });
        }
        let mut alerts = self.alerts.lock().unwrap_or_else(PoisonError::into_inner);
        let objects = detector.detection.objects();
        for alert in alerts.check(source, Seen { detector: &detector.settings, objects, picture }) {
            let receivers = self.alert_receivers.get(alert.index).cloned().unwrap_or_default();
            found.messages.push(Message { receivers, record: alert.record.clone() });
            found.alerts.push(alert);
        }
    }
}

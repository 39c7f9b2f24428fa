//! One detector of a video stream.

use resources::video_stream::{Detector, MotionDetector, RecordFormat};

use crate::audio::Audio;
use crate::event::{Event, Events};
use crate::faces::SeenFace;
use crate::gate::MotionGate;
use crate::geometry::{BoundingBox, Polygon};
use crate::motion::Motion;
use crate::object::{DetectedObject, TrackedObject};
use crate::record::{Source, event_record, level_record};
use crate::rekognition::{object_record, picture_record};
use crate::track::Tracker;

/// A detector of a video stream, with what it knows from earlier pictures.
#[derive(Debug)]
pub struct Detection {
    pub method: Method,
    name: String,
    format: RecordFormat,
    identities: Option<Vec<String>>,
    follows_faces: bool,
    /// Areas without objects. Motion detection excludes their pixels itself.
    excluded: Vec<Polygon>,
    tracker: Tracker,
    events: Events,
    objects: Vec<TrackedObject>,
    /// The time of the last picture, and the time that has passed since the first one.
    time_ms: Option<i64>,
    now_ms: i64,
}

/// How a detector finds objects.
#[derive(Debug)]
pub enum Method {
    /// Call [`Motion::find`] for each picture.
    Motion(Motion),
    /// Connect to the model, and call [`Model::request`](crate::Model::request) and [`Model::read`](crate::Model::read) for
    /// each picture.
    Model,
    /// Call [`MotionGate::known`] for each picture, and run a model if it knows no objects.
    Gated(Box<MotionGate>),
    /// Call [`Audio::follow`] for each level of the sound.
    Audio(Box<Audio>),
}

/// The detector cannot run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidDetector {
    #[error("motion, model, openInference, detectLabels, faces and audio are not set; set one")]
    NoMethod,
    #[error(
        "openInference.url: gRPC is not supported; use the server's HTTP port, as in http://triton:8000"
    )]
    Grpc,
}

impl Detection {
    /// # Errors
    /// See [`InvalidDetector`].
    pub fn new(detector: &Detector) -> Result<Detection, InvalidDetector> {
        let zones = detector.zones.as_deref().unwrap_or_default();
        let (excluded, included): (Vec<_>, Vec<_>) =
            zones.iter().partition(|zone| zone.exclude == Some(true));
        let excluded: Vec<Polygon> = excluded.into_iter().map(Polygon::from).collect();
        let lines = detector.lines.as_deref().unwrap_or_default();
        let cooldown_seconds = detector.cooldown_seconds.unwrap_or(0);
        let gated = |motion: &Option<MotionDetector>, always| {
            (
                Method::Gated(Box::new(MotionGate::new(motion.as_ref(), always, excluded.clone()))),
                excluded.clone(),
            )
        };
        let (method, excluded) = match detector {
            Detector { motion: Some(motion), .. } => {
                (Method::Motion(Motion::new(motion, excluded)), Vec::new())
            }
            Detector { model: Some(model), .. } => gated(&model.motion, model.always),
            Detector { detect_labels: Some(labels), .. } => gated(&labels.motion, labels.always),
            Detector { open_inference: Some(model), .. } => match model.url.starts_with("grpc") {
                true => return Err(InvalidDetector::Grpc),
                false => (Method::Model, excluded),
            },
            Detector { faces: Some(faces), .. } => gated(&faces.motion, faces.always),
            Detector { audio, .. } => {
                let audio = audio.as_ref().ok_or(InvalidDetector::NoMethod)?;
                (Method::Audio(Box::new(Audio::new(audio, cooldown_seconds))), Vec::new())
            }
        };
        Ok(Detection {
            tracker: Tracker::new(matches!(method, Method::Motion(_))),
            method,
            name: detector.name.clone(),
            format: detector.record_format.unwrap_or(RecordFormat::Leat),
            identities: detector.identities.clone(),
            follows_faces: detector.follows_faces(),
            excluded,
            events: Events::new(
                included.into_iter(),
                lines,
                cooldown_seconds,
                detector.faces.is_some(),
            ),
            objects: Vec::new(),
            time_ms: None,
            now_ms: 0,
        })
    }

    /// Follows the objects of a picture, and returns what happened since the previous one. Call it for each analysed picture,
    /// also without objects. `time_ms` is in milliseconds since 1970, by any clock.
    pub fn follow(&mut self, time_ms: i64, mut objects: Vec<DetectedObject>) -> Vec<Event> {
        // The clock of a producer can be set back.
        let elapsed_ms = self.time_ms.map_or(0, |before| time_ms.saturating_sub(before).max(0));
        self.time_ms = Some(time_ms);
        self.now_ms = self.now_ms.saturating_add(elapsed_ms);
        objects.retain(|it| !self.is_excluded(&it.bounds));
        let ended = self.tracker.follow(time_ms, elapsed_ms, objects);
        let (events, objects) = self.events.find(self.now_ms, &self.tracker.tracks, &ended);
        self.objects = objects;
        if let Method::Gated(gate) = &mut self.method
            && self.tracker.tracks.iter().any(|track| self.events.is_undecided(track))
        {
            gate.open();
        }
        events
    }

    /// Ends the tracks that get a result of the search for faces. Call it when the video has stopped, or else a stranger in its
    /// last pictures would cause no alert.
    pub fn end_people(&mut self) -> Vec<Event> {
        let ended = self.tracker.tracks.extract_if(.., |track| self.events.has_face(track));
        let ended: Vec<_> = ended.filter(|track| track.is_confirmed).collect();
        let (events, objects) = self.events.find(self.now_ms, &self.tracker.tracks, &ended);
        self.objects = objects;
        events
    }

    fn is_excluded(&self, bounds: &BoundingBox) -> bool {
        self.excluded.iter().any(|zone| zone.contains(bounds.foot()))
    }

    /// The objects that are there, also outside the zones of the detector.
    #[must_use]
    pub fn objects(&self) -> &[TrackedObject] {
        match &self.method {
            Method::Audio(audio) => audio.objects(),
            _ => &self.objects,
        }
    }

    /// Writes the record of a level of sound as JSON.
    #[must_use]
    pub fn level_record(&self, source: &Source, decibels: f64) -> Vec<u8> {
        level_record(source, &self.name, decibels)
    }

    /// Writes the record of an event as JSON, in the format that the detector sets. `None` when the format has no such event.
    #[must_use]
    pub fn record(&self, source: &Source, event: &Event) -> Option<Vec<u8>> {
        match self.format {
            RecordFormat::Leat => Some(event_record(source, &self.name, event)),
            RecordFormat::Rekognition if self.follows_faces => None,
            RecordFormat::Rekognition => object_record(source, event, self.identities.as_deref()),
        }
    }

    /// Writes the record of the faces in a picture as JSON. `None` when the format has records for events instead.
    #[must_use]
    pub fn picture_record(&self, source: &Source, faces: &[SeenFace]) -> Option<Vec<u8>> {
        let is_reported = |face: &&SeenFace| {
            self.events.is_analysed(face.bounds.foot()) && !self.is_excluded(&face.bounds)
        };
        (self.follows_faces && self.format == RecordFormat::Rekognition)
            .then(|| picture_record(source, faces.iter().filter(is_reported)))
    }
}

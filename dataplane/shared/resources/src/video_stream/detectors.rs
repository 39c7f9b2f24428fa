//! Detectors that analyse the pictures or the sound of a video stream.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::faces::{FaceSearch, LabelDetector, StreamProcessor};
use super::models::{ModelDetector, OpenInferenceDetector};
use super::motion::MotionDetector;
use crate::pods::StreamRef;

/// Analyses pictures or sound, and writes a record for each detection to a Stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "[has(self.motion), has(self.audio), has(self.model), has(self.openInference), \
            has(self.detectLabels), has(self.faces) && !has(self.model) && \
            !has(self.openInference) && !has(self.detectLabels)].exists_one(set, set)",
        "message": "set exactly one of motion, model, openInference, detectLabels and audio, or faces"
    },
    {
        "rule": "!has(self.recordFormat) || self.recordFormat != 'Rekognition' || \
            has(self.openInference) || has(self.model) || has(self.detectLabels) || has(self.faces)",
        "message": "recordFormat Rekognition is for models: motion has no confidence"
    }
]))]
pub struct Detector {
    /// The name of the detector. Its detections contain this name.
    #[schemars(length(min = 1, max = 63), extend("pattern" = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,

    /// True to run the detector. After a pause, it begins as a new one does. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// Built-in motion detection: finds objects that move in front of a fixed camera.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub motion: Option<MotionDetector>,

    /// An ONNX model that Leat runs itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub model: Option<ModelDetector>,

    /// A model on a server with version 2 of the Open Inference Protocol.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_inference: Option<OpenInferenceDetector>,

    /// Objects that Amazon Rekognition finds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detect_labels: Option<LabelDetector>,

    /// Tells known people from strangers. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub faces: Option<FaceSearch>,

    /// Built-in detection of loud sound and of silence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audio: Option<AudioDetector>,

    /// The selection of pictures to analyse, or the time over which the level of sound is measured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sampling: Option<Sampling>,

    /// The areas to analyse. The whole picture when not set.
    #[schemars(length(min = 1, max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zones: Option<Vec<Zone>>,

    /// Lines in the picture. A detection is written when an object crosses one of them.
    #[schemars(length(min = 1, max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lines: Option<Vec<Line>>,

    /// The pause after a detection, before the next one of the same class in the same zone, in
    /// seconds. 0 when not set.
    #[schemars(range(min = 0, max = 3600))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cooldown_seconds: Option<u32>,

    /// The Stream for the detections. notifications.stream when not set. A detector with an alert
    /// needs none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamRef>,

    /// The format of the records. Leat when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_format: Option<RecordFormat>,

    /// For recordFormat Rekognition without faces: the classes that stand for known people. MatchedFaces
    /// is empty for all other classes. When not set, every object is reported as a match, also a stranger.
    #[schemars(length(max = 2000), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identities: Option<Vec<String>>,

    /// The stream processor that this detector is in the AWS API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream_processor: Option<StreamProcessor>,
}

impl Detector {
    /// The class of the objects that have faces, in any case.
    pub const PERSON: &str = "person";
    /// The class of the objects of a detector that follows faces.
    pub const FACE: &str = "face";

    /// True if the objects of the detector are faces.
    #[must_use]
    pub fn follows_faces(&self) -> bool {
        self.faces.is_some() && !self.has_object_model()
    }

    /// True if a model finds objects other than faces.
    #[must_use]
    pub fn has_object_model(&self) -> bool {
        self.model.is_some() || self.open_inference.is_some() || self.detect_labels.is_some()
    }
}

/// The format of the records. Leat: one JSON object for each detection. Rekognition: the format in
/// which Amazon Rekognition writes the results of a face search to a Kinesis stream. Leat when not
/// set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RecordFormat {
    /// One JSON object for each detection.
    Leat,
    /// The format of Amazon Rekognition's face search.
    Rekognition,
}

/// Finds loud sound and silence. Levels are in decibels relative to full scale, from -100 to 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AudioDetector {
    /// The level from which sound is loud. -20 when not set.
    #[schemars(range(min = -100, max = 0))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub loud_decibels: Option<i32>,

    /// The level below which there is silence. -60 when not set.
    #[schemars(range(min = -100, max = 0))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub silence_decibels: Option<i32>,

    /// The time after which silence is reported, in seconds. 5 when not set.
    #[schemars(range(min = 0, max = 86400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub silence_seconds: Option<u32>,

    /// True to write a record for each measured level. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub report_levels: Option<bool>,
}

impl AudioDetector {
    /// The levels of silence and of loud sound.
    #[must_use]
    pub fn decibels(&self) -> (i32, i32) {
        (self.silence_decibels.unwrap_or(-60), self.loud_decibels.unwrap_or(-20))
    }
}

/// The selection of pictures that a detector analyses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!(has(self.intervalMilliseconds) && has(self.keyFramesOnly) && self.keyFramesOnly)",
    "message": "set intervalMilliseconds or keyFramesOnly, not both"
}]))]
pub struct Sampling {
    /// The time between pictures, in milliseconds. With 0, all pictures are analysed. 500 when not
    /// set.
    #[schemars(range(min = 0, max = 3600000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval_milliseconds: Option<u32>,

    /// True to analyse key frames only, which needs the least CPU. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_frames_only: Option<bool>,
}

/// An area of the picture.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Zone {
    /// The name of the zone. Detections in the zone contain this name.
    #[schemars(length(min = 1, max = 63))]
    pub name: String,

    /// The corners of the zone, in order.
    #[schemars(length(min = 3, max = 32))]
    pub polygon: Vec<Point>,

    /// True to exclude the zone instead of analysing it. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exclude: Option<bool>,
}

/// A point of the picture.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Point {
    /// The distance from the left edge, in percent of the width.
    #[schemars(range(min = 0, max = 100))]
    pub x_percent: u32,

    /// The distance from the upper edge, in percent of the height.
    #[schemars(range(min = 0, max = 100))]
    pub y_percent: u32,
}

/// A line in the picture.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "self.start.xPercent != self.end.xPercent || self.start.yPercent != self.end.yPercent",
    "message": "a line needs a length: set different points for start and end"
}]))]
pub struct Line {
    /// The name of the line. Detections of objects that cross the line contain this name.
    #[schemars(length(min = 1, max = 63))]
    pub name: String,

    /// The start of the line. Left and right of the line are as seen from here.
    pub start: Point,

    /// The end of the line.
    pub end: Point,
}

//! Detectors that analyse the pictures or the sound of a video stream.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pods::{ClientTls, SecretRef, StreamRef};

/// Analyses pictures or sound, and writes a record for each detection to a Stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "[has(self.motion), has(self.openInference), has(self.audio)].exists_one(set, set)",
        "message": "set exactly one of motion, openInference and audio"
    },
    {
        "rule": "!has(self.recordFormat) || self.recordFormat != 'Rekognition' || \
            has(self.openInference)",
        "message": "recordFormat Rekognition is for openInference: motion has no confidence"
    }
]))]
pub struct Detector {
    /// The name of the detector. Its detections contain this name.
    #[schemars(length(min = 1, max = 63), extend("pattern" = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,

    /// Built-in motion detection: finds objects that move in front of a fixed camera.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub motion: Option<MotionDetector>,

    /// A model on a server with version 2 of the Open Inference Protocol.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_inference: Option<OpenInferenceDetector>,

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

    /// The Stream for the detections. notifications.stream when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamRef>,

    /// The format of the records. Leat when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_format: Option<RecordFormat>,

    /// For recordFormat Rekognition: the classes that stand for known people. MatchedFaces is empty
    /// for all other classes. When not set, every object is reported as a match, also a stranger.
    #[schemars(length(max = 2000), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identities: Option<Vec<String>>,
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

/// Finds objects that move in front of a fixed camera.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.areaPercentMin) || !has(self.areaPercentMax) || \
        self.areaPercentMin <= self.areaPercentMax",
    "message": "areaPercentMin is more than areaPercentMax: lower areaPercentMin"
}]))]
pub struct MotionDetector {
    /// The sensitivity to changes of a pixel, 1 to 100: with 100, the smallest changes count. 50
    /// when not set.
    #[schemars(range(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sensitivity_percent: Option<u32>,

    /// The area that the smallest object covers, in percent of the picture without masks. A person
    /// covers about half of the bounding box. 0.1 when not set.
    #[schemars(range(min = 0, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub area_percent_min: Option<f64>,

    /// The maximum part of the area that can change, in percent. A larger change is a change of
    /// light, not motion. 90 when not set.
    #[schemars(range(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub area_percent_max: Option<f64>,
}

impl MotionDetector {
    /// The smallest and the largest area, in percent.
    #[must_use]
    pub fn area_percents(&self) -> (f64, f64) {
        (self.area_percent_min.unwrap_or(0.1), self.area_percent_max.unwrap_or(90.0))
    }
}

/// A model on a server with version 2 of the Open Inference Protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OpenInferenceDetector {
    /// The URL of the server, as in http://triton:8000 or grpc://triton:8001.
    #[schemars(length(max = 1000), extend("pattern" = "^(https?|grpcs?)://"))]
    pub url: String,

    /// The name of the model.
    #[schemars(length(min = 1, max = 255))]
    pub model: String,

    /// The version of the model. The server's choice when not set.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub model_version: Option<String>,

    /// The Secret entry with the bearer token for the requests. None when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_ref: Option<SecretRef>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,

    /// The time limit for a response, in milliseconds. 1000 when not set.
    #[schemars(range(min = 10, max = 60000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_milliseconds: Option<u32>,

    /// The largest number of pictures in a request. They are all of one fragment. 1 when not set.
    #[schemars(range(min = 1, max = 16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch_size: Option<u32>,

    /// The format in which the model receives a picture. The format in the model's metadata when
    /// not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<ModelInput>,

    /// The format of the model's response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<ModelOutput>,

    /// The names of the model's classes, in the order of the model. Numbers when not set.
    #[schemars(length(min = 1, max = 2000), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<Vec<String>>,

    /// The classes to report, by name. All classes when not set.
    #[schemars(length(min = 1, max = 2000), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub classes: Option<Vec<String>>,

    /// The minimum confidence of a detection, in percent. 50 when not set.
    #[schemars(range(min = 0, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub confidence_percent_min: Option<u32>,

    /// The maximum overlap of two boxes of a class, in percent. With more, the box with the lower
    /// confidence is dropped. 45 when not set.
    #[schemars(range(min = 0, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overlap_percent_max: Option<u32>,
}

/// The format in which the model receives a picture.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ModelInput {
    /// The name of the input tensor. The model's only input when not set.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,

    /// The width, in pixels.
    #[schemars(range(min = 1, max = 4096))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub width_pixels: Option<u32>,

    /// The height, in pixels.
    #[schemars(range(min = 1, max = 4096))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub height_pixels: Option<u32>,

    /// The order of the tensor's dimensions. NCHW when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub layout: Option<TensorLayout>,

    /// The type of the tensor's elements: UINT8 has values from 0 to 255, FP16 and FP32 from 0 to
    /// 1 unless values is set. FP32 when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_type: Option<TensorType>,

    /// How the picture is fitted to the size of the tensor. Letterbox when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fit: Option<Fit>,

    /// The values of FP16 and FP32. ZeroToOne when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub values: Option<TensorValues>,

    /// The order of the colours. RGB when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub channels: Option<ChannelOrder>,
}

/// The values of FP16 and FP32. ZeroToOne: from 0 to 1. ZeroTo255: from 0 to 255. MinusOneToOne:
/// from -1 to 1. ImageNet: with the mean and the standard deviation of ImageNet, as for DETR.
/// ZeroToOne when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TensorValues {
    /// From 0 to 1.
    ZeroToOne,
    /// From 0 to 255.
    ZeroTo255,
    /// From -1 to 1.
    MinusOneToOne,
    /// With the mean and the standard deviation of ImageNet.
    ImageNet,
}

/// The order of the colours. RGB: red, green, blue. BGR: blue, green, red. RGB when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum ChannelOrder {
    /// Red, green, blue.
    Rgb,
    /// Blue, green, red.
    Bgr,
}

/// The order of the tensor's dimensions. NCHW: channels, then rows. NHWC: rows, then channels. NCHW
/// when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum TensorLayout {
    /// Channels, then rows.
    Nchw,
    /// Rows, then channels.
    Nhwc,
}

/// The type of the tensor's elements: UINT8 has values from 0 to 255, FP16 and FP32 from 0 to 1
/// unless values is set. FP32 when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum TensorType {
    /// Bytes from 0 to 255.
    Uint8,
    /// Floats of 16 bits.
    Fp16,
    /// Floats of 32 bits.
    Fp32,
}

/// How the picture is fitted to the size of the tensor. Letterbox: keeps the aspect ratio and adds
/// bars. Stretch: changes the aspect ratio. Letterbox when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Fit {
    /// Keeps the aspect ratio and adds bars.
    Letterbox,
    /// Changes the aspect ratio.
    Stretch,
}

/// The format of the model's response.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ModelOutput {
    /// The layout of the output tensors. Yolo when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format: Option<ModelOutputFormat>,

    /// The name of the tensor with the boxes, or with the whole output. The model's first output
    /// when not set; pred_boxes for Detr.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub boxes_name: Option<String>,

    /// The name of the tensor with the scores, for BoxesScoresClasses and Detr. logits for Detr
    /// when not set.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scores_name: Option<String>,

    /// The name of the tensor with the classes, for BoxesScoresClasses.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub classes_name: Option<String>,

    /// The order of the numbers of a corner, for BoxesScoresClasses and Rows. XY when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub corner_order: Option<CornerOrder>,
}

/// The order of the numbers of a corner. XY: the distance from the left edge first. YX: the
/// distance from the upper edge first, as in TensorFlow's detection_boxes. XY when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum CornerOrder {
    /// The distance from the left edge first.
    Xy,
    /// The distance from the upper edge first.
    Yx,
}

/// The layout of the output tensors. Yolo: one tensor with the centre, the size and a score for
/// each class, for each candidate. BoxesScoresClasses: three tensors with corners from 0 to 1,
/// scores, and classes. Classification: one tensor with scores for the whole picture. Rows: one
/// tensor with two corners, the score and the class, for each object. Detr: the tensors pred_boxes
/// and logits of Hugging Face's DETR. Yolo when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ModelOutputFormat {
    /// One tensor with the centre, the size and a score for each class, for each candidate.
    Yolo,
    /// Three tensors with corners from 0 to 1, scores, and classes.
    BoxesScoresClasses,
    /// One tensor with scores for the whole picture.
    Classification,
    /// One tensor with two corners, the score and the class, for each object.
    Rows,
    /// The tensors pred_boxes and logits of Hugging Face's DETR.
    Detr,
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

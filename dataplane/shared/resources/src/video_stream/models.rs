//! The models of detectors.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::motion::MotionDetector;
use crate::pods::{ClientTls, SecretRef};

/// An ONNX model that Leat runs itself. Without path and huggingFace, it is D-FINE nano, which
/// knows the 80 classes of COCO, such as person, car and dog.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!(has(self.path) && has(self.huggingFace))",
    "message": "set path or huggingFace, not both"
}]))]
pub struct ModelDetector {
    /// The ONNX file. A relative path begins in the --files-dir of leat standalone, or in the
    /// directory /models of the pod's image.
    #[schemars(length(min = 1, max = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,

    /// A model on Hugging Face. Leat downloads it once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hugging_face: Option<HuggingFaceModel>,

    /// The family of a model whose files do not describe it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preset: Option<ModelPreset>,

    /// The classes to report, by name. All classes when not set.
    #[schemars(length(min = 1, max = 2000), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub classes: Option<Vec<String>>,

    /// The minimum confidence of a detection, in percent. 50 when not set.
    #[schemars(range(min = 0, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub confidence_percent_min: Option<u32>,

    /// The maximum overlap of two boxes of a class, in percent. With more, the box with the lower
    /// confidence is dropped. When not set: 100 for the formats Detr and Rows, and 45 for others.
    #[schemars(range(min = 0, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overlap_percent_max: Option<u32>,

    /// The motion that makes the model analyse a picture. The defaults of its fields when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub motion: Option<MotionDetector>,

    /// True to analyse all sampled pictures, also without motion. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub always: Option<bool>,

    /// The number of threads that analyse a picture. Half of the processors when not set, at most 4.
    #[schemars(range(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub threads: Option<u32>,

    /// The format in which the model receives a picture. For a field that is not set, the model's
    /// files and the preset come before the field's default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<ModelInput>,

    /// The format of the model's output. Here, a format that is not set follows from the names and
    /// shapes of the tensors.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub output: Option<ModelOutput>,

    /// The names of the model's classes, in the order of the model. Those of the model's files or
    /// of the preset when not set.
    #[schemars(length(min = 1, max = 2000), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<Vec<String>>,
}

/// An ONNX model on Hugging Face.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct HuggingFaceModel {
    /// The owner and the name, as in onnx-community/dfine_s_coco-ONNX.
    #[schemars(length(max = 200), extend("pattern" = "^[A-Za-z0-9][-_.A-Za-z0-9]*/[A-Za-z0-9][-_.A-Za-z0-9]*$"))]
    pub repository: String,

    /// The commit, tag or branch. main when not set.
    #[schemars(length(max = 200), extend("pattern" = "^[A-Za-z0-9][-_./A-Za-z0-9]*$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,

    /// The ONNX file in the repository. When not set: onnx/model.onnx, model.onnx, or the only
    /// ONNX file.
    #[schemars(length(min = 1, max = 500))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,

    /// The URL of a mirror. The variable HF_ENDPOINT when not set, or else Hugging Face itself.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
}

/// The family of a model. Yolo: YOLOv5 and later. Yolox: YOLOX, with values from 0 to 255 in the
/// order BGR. Both have the 80 labels of COCO.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ModelPreset {
    /// YOLOv5 and later.
    Yolo,
    /// YOLOX.
    Yolox,
}

/// A model on a server with version 2 of the Open Inference Protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OpenInferenceDetector {
    /// The URL of the server, as in http://triton:8000. gRPC is not supported.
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

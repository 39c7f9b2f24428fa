//! Speaks to models over HTTP, with version 2 of the Open Inference Protocol.
//!
//! KServe, NVIDIA Triton, MLServer and OpenVINO Model Server serve it. The caller sends the requests:
//!
//! | request | what for |
//! |---|---|
//! | `GET v2`, `GET v2/models/M` | [`Endpoint::describe`] reads the format of the model's inputs and outputs |
//! | `POST v2/models/M/infer` | [`Model::request`] writes the body, [`read_tensors`](super::read_tensors) reads the response |

use std::fmt::Write as _;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use pictures::Picture;
use resources::video_stream::OpenInferenceDetector;
use serde_json::{Value, json};

use super::error::InferenceError;
use super::input::{Input, Placement};
use super::metadata::{ModelMetadata, ServerMetadata, parse};
use super::objects::Selection;
use super::onnx::Signature;
use super::output::Output;
use super::tensor::Tensor;
use crate::object::DetectedObject;

/// The field of the detector that has the settings.
const FIELD: &str = "openInference";

/// The limit for the body of a response. That of a large YOLO model has about 10 MB as JSON.
pub const RESPONSE_BYTES_MAX: usize = 64 << 20;

/// The characters of a name that a path can contain as they are.
pub(crate) const IN_PATH: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// A model that has not been connected to. All paths are relative to the `url` of the settings.
#[derive(Clone, Debug)]
pub struct Endpoint {
    settings: OpenInferenceDetector,
}

impl Endpoint {
    /// The path of the server's metadata.
    pub const SERVER_PATH: &str = "v2";

    #[must_use]
    pub fn new(settings: &OpenInferenceDetector) -> Endpoint {
        Endpoint { settings: settings.clone() }
    }

    /// The largest number of pictures in a request.
    #[must_use]
    pub fn batch_size(&self) -> usize {
        self.settings.batch_size.unwrap_or(1) as usize
    }

    /// The path of the model's metadata.
    #[must_use]
    pub fn model_path(&self) -> String {
        let encoded = |text: &str| utf8_percent_encode(text, IN_PATH).to_string();
        let mut path = format!("v2/models/{}", encoded(&self.settings.model));
        if let Some(version) = &self.settings.model_version {
            let _ = write!(path, "/versions/{}", encoded(version));
        }
        path
    }

    /// Reads the metadata of server and model. `server` is empty when the server returned none: then it gets JSON, which all
    /// servers understand.
    ///
    /// # Errors
    /// The metadata cannot be read.
    pub fn describe(&self, server: &[u8], model: &[u8]) -> Result<ServedModel, InferenceError> {
        let server: ServerMetadata = parse(server).unwrap_or_default();
        let ModelMetadata { inputs, outputs } = parse(model)?;
        Ok(ServedModel {
            path: format!("{}/infer", self.model_path()),
            signature: Signature { inputs, outputs, names: None },
            is_binary: server.extensions.iter().any(|it| it == "binary_tensor_data"),
        })
    }

    /// Prepares a model that finds objects.
    ///
    /// # Errors
    /// The settings do not fit the model.
    pub fn connect(&self, served: ServedModel) -> Result<Model, InferenceError> {
        let (settings, model) = (&self.settings, &served.signature);
        let input =
            Input::new(settings.input.as_ref(), self.batch_size(), &model.inputs, served.is_binary);
        let selection = Selection::new(
            settings.labels.clone(),
            settings.classes.clone(),
            settings.confidence_percent_min,
            settings.overlap_percent_max,
        );
        let output = settings.output.clone().unwrap_or_default();
        let output = Output::new(output, selection, &model.outputs);
        Ok(Model {
            input: input.map_err(|error| error.within(FIELD))?,
            output: output.map_err(|error| error.within(FIELD))?,
            served,
        })
    }
}

/// What a server says about a model.
#[derive(Clone, Debug)]
pub struct ServedModel {
    path: String,
    pub signature: Signature,
    /// True if tensors follow the JSON object as bytes.
    pub is_binary: bool,
}

/// A model that is ready to analyse pictures.
#[derive(Clone, Debug)]
pub struct Model {
    served: ServedModel,
    input: Input,
    output: Output,
}

/// A request to analyse pictures.
#[derive(Clone, Debug)]
pub struct InferRequest {
    pub path: String,
    /// The value of the header `Inference-Header-Content-Length`. Without one, the header must not be sent.
    pub json_length: Option<usize>,
    pub body: Vec<u8>,
    /// Where each picture is in its part of the tensor. [`Model::read`] needs it.
    pub placements: Vec<Placement>,
}

impl ServedModel {
    pub(super) fn request<'a>(
        &self,
        input: &Input,
        (placements, pixels): (Vec<Placement>, &[u8]),
        outputs: impl Iterator<Item = &'a String>,
    ) -> InferRequest {
        let output = |name: &String| match self.is_binary {
            true => json!({"name": name, "parameters": {"binary_data": true}}),
            false => json!({"name": name}),
        };
        let outputs: Vec<Value> = outputs.map(output).collect();
        // A server returns all outputs when none is named.
        let outputs = match outputs.is_empty() {
            true => String::new(),
            false => format!(",\"outputs\":{}", Value::from(outputs)),
        };
        let (data, tensor) = if self.is_binary {
            let tensor = input.to_bytes(pixels);
            (format!("\"parameters\":{{\"binary_data_size\":{}}}", tensor.len()), tensor)
        } else {
            (format!("\"data\":{}", input.to_json(pixels)), Vec::new())
        };
        let input = input.describe(placements.len(), &data);
        let mut body = format!("{{\"inputs\":[{input}]{outputs}}}").into_bytes();
        let json_length = self.is_binary.then_some(body.len());
        body.extend(tensor);
        InferRequest { path: self.path.clone(), json_length, body, placements }
    }
}

impl Model {
    /// Writes the request to analyse pictures.
    #[must_use]
    pub fn request(&self, pictures: &[Picture]) -> InferRequest {
        let (placements, pixels): (Vec<_>, Vec<_>) =
            pictures.iter().map(|it| self.input.place(it)).unzip();
        self.served.request(&self.input, (placements, &pixels.concat()), self.output.names())
    }

    /// Reads the objects of each picture in the tensors of a response.
    ///
    /// # Errors
    /// The response does not have the format in the settings.
    pub fn read(
        &self,
        placements: &[Placement],
        tensors: &[Tensor],
    ) -> Result<Vec<Vec<DetectedObject>>, InferenceError> {
        let objects = |(at, placement)| {
            if placements.len() == 1 {
                return self.output.objects(placement, tensors);
            }
            let own = tensors.iter().map(|tensor| tensor.of_picture(at, placements.len()));
            self.output.objects(placement, &own.collect::<Result<Vec<_>, _>>()?)
        };
        let objects: Result<_, InferenceError> =
            placements.iter().enumerate().map(objects).collect();
        objects.map_err(|error| error.within(FIELD))
    }
}

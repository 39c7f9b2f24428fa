//! Turns pictures into the input of a model, and its output into objects.
//!
//! [`Endpoint`] is for a model on a server, and [`OnnxModel`] for one that Leat runs itself.

mod description;
mod error;
mod face_models;
mod grid;
mod input;
mod metadata;
mod objects;
mod onnx;
mod output;
mod server;
mod tensor;

pub use description::Description;
pub use error::InferenceError;
pub use face_models::{FaceDetector, FaceRecognizer, ModelJob};
pub use input::Placement;
pub use metadata::TensorMetadata;
pub use onnx::{InputTensor, OnnxModel, Signature};
pub(crate) use server::IN_PATH;
pub use server::{Endpoint, InferRequest, Model, RESPONSE_BYTES_MAX, ServedModel};
pub use tensor::{Tensor, read_tensors};

#[cfg(test)]
mod tests;

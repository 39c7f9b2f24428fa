//! The metadata of servers and models.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};

use super::error::InferenceError;

#[derive(Debug, Default, Deserialize)]
pub(super) struct ServerMetadata {
    #[serde(default, deserialize_with = "or_default")]
    pub(super) extensions: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub(super) struct ModelMetadata {
    #[serde(default, deserialize_with = "or_default")]
    pub(super) inputs: Vec<TensorMetadata>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) outputs: Vec<TensorMetadata>,
}

/// An input or an output of a model.
#[derive(Clone, Debug, Deserialize)]
pub struct TensorMetadata {
    pub name: String,
    /// As in the Open Inference Protocol: `FP32`, `UINT8` and so on.
    #[serde(default, deserialize_with = "or_default")]
    pub datatype: String,
    /// -1 is any size.
    #[serde(default, deserialize_with = "or_default")]
    pub shape: Vec<i64>,
}

#[derive(Deserialize)]
struct ErrorMessage {
    error: String,
}

/// KServe writes `null` for members that other servers leave out.
pub(super) fn or_default<'de, T: Default + Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<T, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// Reads a response with JSON. All servers report errors in the same form.
pub(super) fn parse<T: DeserializeOwned>(json: &[u8]) -> Result<T, InferenceError> {
    if let Ok(ErrorMessage { error }) = serde_json::from_slice(json) {
        return Err(InferenceError::Server(error));
    }
    serde_json::from_slice(json).map_err(InferenceError::response)
}

/// Lists names for an error message.
pub(super) fn names(tensors: &[TensorMetadata]) -> String {
    tensors.iter().map(|tensor| tensor.name.as_str()).collect::<Vec<_>>().join(", ")
}

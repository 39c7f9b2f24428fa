//! Errors of inference.

/// A model cannot be used, or it did not analyse a picture.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InferenceError {
    /// The message of the server.
    #[error("the inference server reports: {0}")]
    Server(String),
    #[error("the response of the inference server cannot be read: {0}")]
    Response(String),
    /// The field, as in `openInference.input`, and how to correct it.
    #[error("{field}: {what}")]
    Settings { field: &'static str, what: String },
}

impl InferenceError {
    pub(super) fn response(what: impl ToString) -> InferenceError {
        InferenceError::Response(what.to_string())
    }

    pub(super) fn settings(field: &'static str, what: impl Into<String>) -> InferenceError {
        InferenceError::Settings { field, what: what.into() }
    }
}

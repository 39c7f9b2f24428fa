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
    Settings { field: String, what: String },
}

impl InferenceError {
    pub(super) fn response(what: impl ToString) -> InferenceError {
        InferenceError::Response(what.to_string())
    }

    /// `field` is within the settings of the model. See [`InferenceError::within`].
    pub(super) fn settings(field: &str, what: impl Into<String>) -> InferenceError {
        InferenceError::Settings { field: field.to_owned(), what: what.into() }
    }

    /// Adds the detector's field that has the settings of the model.
    pub(super) fn within(mut self, parent: &str) -> InferenceError {
        if let InferenceError::Settings { field, .. } = &mut self {
            *field = format!("{parent}.{field}");
        }
        self
    }
}

//! The errors of calls.

use http::StatusCode;

#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The request was not sent.
    #[error("cannot connect to {endpoint}: {why}")]
    Connect { endpoint: String, why: String },
    /// The operation may have been executed.
    #[error("no response from {endpoint}: {why}")]
    NoResponse { endpoint: String, why: String },
    /// The request was not sent.
    #[error("no access key: {0}")]
    Credentials(String),
    #[error("{code}: {message}")]
    Refused { status: StatusCode, code: String, message: String },
    /// A request that cannot be sent, or a response that cannot be read.
    #[error("{0}")]
    Invalid(String),
}

impl CallError {
    /// True for the AWS error with this name.
    #[must_use]
    pub fn is(&self, name: &str) -> bool {
        matches!(self, CallError::Refused { code, .. } if code == name)
    }

    pub(crate) fn is_throttling(&self) -> bool {
        let names = ["ProvisionedThroughputExceeded", "LimitExceeded", "Throttling"];
        matches!(self, CallError::Refused { status, code, .. }
            if *status == StatusCode::TOO_MANY_REQUESTS || names.iter().any(|it| code.contains(it)))
    }

    pub(crate) fn is_outcome_unknown(&self) -> bool {
        match self {
            CallError::NoResponse { .. } => true,
            CallError::Refused { status, .. } => status.is_server_error(),
            CallError::Connect { .. } | CallError::Credentials(_) | CallError::Invalid(_) => false,
        }
    }

    /// True if the same call may succeed later.
    pub(crate) fn is_temporary(&self) -> bool {
        matches!(self, CallError::Connect { .. } | CallError::Credentials(_))
            || self.is_outcome_unknown()
            || self.is_throttling()
    }
}

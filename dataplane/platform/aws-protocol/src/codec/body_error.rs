//! Errors of the deserializers.

use std::fmt;

use serde::de;

/// The largest depth of a body.
pub(super) const DEPTH_MAX: usize = 128;

/// Why a body cannot be decoded.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum BodyError {
    /// The body does not have its encoding, is incomplete or nested too deeply.
    Malformed,
    TooManyValues,
    /// A member is invalid, with serde's message.
    Data(String),
}

impl fmt::Display for BodyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            BodyError::Malformed => "malformed",
            BodyError::TooManyValues => "too many values",
            BodyError::Data(message) => message,
        })
    }
}

impl std::error::Error for BodyError {}

impl de::Error for BodyError {
    fn custom<T: fmt::Display>(message: T) -> BodyError {
        BodyError::Data(message.to_string())
    }
}

//! Authentication errors, with AWS's codes and texts.

/// Why authentication failed. Each variant is one AWS error code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    /// The request has no signature.
    #[error("Missing Authentication Token")]
    MissingAuthenticationToken,
    /// Parts of the signature are missing or malformed.
    #[error("{0}")]
    IncompleteSignature(String),
    /// The signature does not match the request, or its time is too far from the current time.
    #[error("{0}")]
    InvalidSignature(String),
    /// The access key is unknown, or its session token is wrong.
    #[error("The security token included in the request is invalid.")]
    UnrecognizedClient,
    /// A presigned request or a temporary key has expired.
    #[error("The security token included in the request is expired")]
    ExpiredToken,
}

impl AuthError {
    #[must_use]
    pub fn code(&self) -> &'static str {
        match self {
            AuthError::MissingAuthenticationToken => "MissingAuthenticationTokenException",
            AuthError::IncompleteSignature(_) => "IncompleteSignatureException",
            AuthError::InvalidSignature(_) => "InvalidSignatureException",
            AuthError::UnrecognizedClient => "UnrecognizedClientException",
            AuthError::ExpiredToken => "ExpiredTokenException",
        }
    }
}

//! Errors that only this service returns, with AWS's texts.

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{ResourceKind, internal};
use resource_catalog::{DeliveryPhase, DeliveryStream};
use resource_rules::SpecError;

use crate::intake::PutError;

pub(crate) use aws_service::invalid_argument;

/// The name of a delivery stream in error messages.
pub(crate) const FIREHOSE: ResourceKind = aws_service::ResourceType::DELIVERY_STREAM.kind;

/// An error message lists at most this many faults of a spec.
const SPEC_ERRORS_MAX: usize = 10;

pub(crate) fn limit_exceeded(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::LimitExceededException, message)
}

/// For specs that break a rule of the resource. The texts name the fields of the resource.
pub(crate) fn invalid_spec(errors: &[SpecError]) -> ApiError {
    let described: Vec<String> =
        errors.iter().take(SPEC_ERRORS_MAX).map(SpecError::to_string).collect();
    invalid_argument(described.join("; "))
}

pub(crate) fn version_mismatch(stream: &DeliveryStream, given: &str) -> ApiError {
    ApiError::new(
        ErrorCode::ConcurrentModificationException,
        format!(
            "Cannot update firehose: {} since the current version id: {} and specified version id: {given} do not match",
            stream.name, stream.destination_version
        ),
    )
}

/// AWS returns the same error when KMS does not have the key.
pub(crate) fn key_not_found(key: &str) -> ApiError {
    ApiError::new(
        ErrorCode::InvalidKmsResourceException,
        format!(
            "Key {key} does not exist: it is not in the key file, which is named by --encryption-key-file."
        ),
    )
}

pub(crate) fn put_error(error: PutError) -> ApiError {
    match error {
        PutError::Unavailable(what) => ApiError::new(ErrorCode::ServiceUnavailableException, what),
        PutError::Key(what) => ApiError::new(ErrorCode::InvalidKmsResourceException, what),
        PutError::Failed(what) => internal(&what),
    }
}

/// AWS's `DeliveryStreamStatus`.
pub(crate) fn status(phase: DeliveryPhase) -> &'static str {
    match phase {
        DeliveryPhase::Creating => "CREATING",
        DeliveryPhase::Active => "ACTIVE",
        DeliveryPhase::Deleting => "DELETING",
    }
}

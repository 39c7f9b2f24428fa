//! Errors that only this service returns.

use aws_protocol::{ApiError, ErrorCode};
use aws_service::ResourceKind;
use resource_catalog::Application;
use resource_rules::SpecError;

/// The name of an application in error messages.
pub(crate) const APPLICATION: ResourceKind = ResourceKind("Application");
pub(crate) const SNAPSHOT: ResourceKind = ResourceKind("Snapshot");

/// An error message lists at most this many faults of a spec.
const SPEC_ERRORS_MAX: usize = 10;

/// For applications that break a rule of the resource, or whose code is wrong. The texts name the fields of the resource.
pub(crate) fn invalid_application(errors: &[SpecError]) -> ApiError {
    let is_code = errors.iter().all(|error| error.field == "spec.sql.code");
    let code = match is_code {
        true => ErrorCode::CodeValidationException,
        false => ErrorCode::InvalidArgumentException,
    };
    let described = errors.iter().take(SPEC_ERRORS_MAX).map(SpecError::to_string);
    ApiError::new(code, described.collect::<Vec<_>>().join("; "))
}

pub(crate) fn unsupported(what: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::UnsupportedOperationException, what)
}

pub(crate) fn version_mismatch(application: &Application) -> ApiError {
    ApiError::new(
        ErrorCode::ConcurrentModificationException,
        format!(
            "Application {} was changed: its current version id is {}.",
            application.name, application.application_version
        ),
    )
}

/// For a part of an application that a request names and that does not exist.
pub(crate) fn part_not_found(kind: &str, id: &str) -> ApiError {
    ApiError::new(
        ErrorCode::InvalidArgumentException,
        format!("The application has no {kind} with the id {id}."),
    )
}

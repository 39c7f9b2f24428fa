//! Rekognition's errors.

use aws_protocol::{ApiError, ErrorCode};
use face_search::FacesError;
use resource_catalog::FaceCollection;

pub(crate) fn invalid(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidParameterException, message)
}

/// Refuses the first member that is set, and says what to do instead.
pub(crate) fn unsupported(members: &[(&str, bool, &str)]) -> Result<(), ApiError> {
    let set = members.iter().find(|(_, is_set, _)| *is_set);
    set.map_or(Ok(()), |(member, _, fix)| {
        Err(invalid(format!("Leat does not support {member}; {fix}.")))
    })
}

/// The collection does not work until somebody repairs it. Clients take InvalidParameterException for "no face", and would
/// hide the message of a server's error behind their retries.
pub(crate) fn unusable(collection: &FaceCollection, why: impl std::fmt::Display) -> ApiError {
    ApiError::new(
        ErrorCode::ResourceNotReadyException,
        format!("Collection {}: {why}", collection.name),
    )
}

pub(crate) fn faces_error(collection: &FaceCollection, error: &FacesError) -> ApiError {
    let unusable = unusable(collection, error);
    match error {
        FacesError::Full => ApiError { code: ErrorCode::ServiceQuotaExceededException, ..unusable },
        _ => unusable,
    }
}

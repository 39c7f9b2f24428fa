//! The errors of AWS services.

use http::StatusCode;

/// An AWS error code. Clients decide by it how to react, for example whether to retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ErrorCode {
    AccessDenied,
    AccessDeniedException,
    ClientLimitExceededException,
    CodeValidationException,
    ConcurrentModificationException,
    ConditionalCheckFailedException,
    DryRunOperationException,
    ExpiredIteratorException,
    ExpiredNextTokenException,
    ExpiredTokenException,
    IdpCommunicationError,
    ImageTooLargeException,
    IncompleteSignatureException,
    InternalFailure,
    InternalFailureException,
    InvalidApplicationConfigurationException,
    InvalidArgumentException,
    InvalidCodecPrivateDataException,
    InvalidIdentityToken,
    InvalidImageFormatException,
    InvalidKmsResourceException,
    InvalidMediaFrameException,
    InvalidParameterValue,
    InvalidParameterException,
    InvalidParameterValueException,
    InvalidSignatureException,
    InvalidSourceException,
    KmsNotFoundException,
    LimitExceededException,
    MissingAuthenticationTokenException,
    MissingCodecPrivateDataException,
    NoDataRetentionException,
    StreamEdgeConfigurationNotFoundException,
    ProvisionedThroughputExceededException,
    RequestEntityTooLarge,
    ResourceAlreadyExistsException,
    ResourceConflictException,
    ResourceInUseException,
    ResourceNotFoundException,
    ResourceNotReadyException,
    SerializationException,
    ServiceUnavailable,
    ServiceQuotaExceededException,
    ServiceUnavailableException,
    TagsPerResourceExceededLimitException,
    TooManyTagsException,
    UnableToDetectSchemaException,
    UnknownOperationException,
    UnrecognizedClientException,
    UnsupportedOperationException,
    UnsupportedStreamMediaTypeException,
    ValidationError,
    ValidationException,
    VersionMismatchException,
}

impl ErrorCode {
    /// The name in responses.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.row().0
    }

    /// The HTTP status of responses with this error.
    #[must_use]
    pub fn status(self) -> StatusCode {
        self.row().1
    }

    fn row(self) -> (&'static str, StatusCode) {
        use ErrorCode as E;
        const BAD: StatusCode = StatusCode::BAD_REQUEST;
        match self {
            E::AccessDenied => ("AccessDenied", StatusCode::FORBIDDEN),
            E::AccessDeniedException => ("AccessDeniedException", BAD),
            E::ClientLimitExceededException => ("ClientLimitExceededException", BAD),
            E::CodeValidationException => ("CodeValidationException", BAD),
            E::ConcurrentModificationException => ("ConcurrentModificationException", BAD),
            E::ConditionalCheckFailedException => ("ConditionalCheckFailedException", BAD),
            E::DryRunOperationException => ("DryRunOperationException", BAD),
            E::ExpiredIteratorException => ("ExpiredIteratorException", BAD),
            E::ExpiredNextTokenException => ("ExpiredNextTokenException", BAD),
            E::ExpiredTokenException => ("ExpiredTokenException", BAD),
            E::IdpCommunicationError => ("IDPCommunicationError", BAD),
            E::ImageTooLargeException => ("ImageTooLargeException", BAD),
            E::IncompleteSignatureException => ("IncompleteSignatureException", BAD),
            E::InternalFailure => ("InternalFailure", StatusCode::INTERNAL_SERVER_ERROR),
            // The name of the same error in event streams.
            E::InternalFailureException => {
                ("InternalFailureException", StatusCode::INTERNAL_SERVER_ERROR)
            }
            E::InvalidApplicationConfigurationException => {
                ("InvalidApplicationConfigurationException", BAD)
            }
            E::InvalidArgumentException => ("InvalidArgumentException", BAD),
            E::InvalidCodecPrivateDataException => ("InvalidCodecPrivateDataException", BAD),
            E::InvalidIdentityToken => ("InvalidIdentityToken", BAD),
            E::InvalidImageFormatException => ("InvalidImageFormatException", BAD),
            E::InvalidKmsResourceException => ("InvalidKMSResourceException", BAD),
            E::InvalidMediaFrameException => ("InvalidMediaFrameException", BAD),
            E::InvalidParameterValue => ("InvalidParameterValue", BAD),
            E::InvalidParameterException => ("InvalidParameterException", BAD),
            E::InvalidParameterValueException => ("InvalidParameterValueException", BAD),
            E::InvalidSignatureException => ("InvalidSignatureException", BAD),
            E::InvalidSourceException => ("InvalidSourceException", BAD),
            E::KmsNotFoundException => ("KMSNotFoundException", BAD),
            E::LimitExceededException => ("LimitExceededException", BAD),
            E::MissingAuthenticationTokenException => ("MissingAuthenticationTokenException", BAD),
            E::MissingCodecPrivateDataException => ("MissingCodecPrivateDataException", BAD),
            E::NoDataRetentionException => ("NoDataRetentionException", BAD),
            E::StreamEdgeConfigurationNotFoundException => {
                ("StreamEdgeConfigurationNotFoundException", StatusCode::NOT_FOUND)
            }
            E::ProvisionedThroughputExceededException => {
                ("ProvisionedThroughputExceededException", BAD)
            }
            E::RequestEntityTooLarge => ("RequestEntityTooLarge", StatusCode::PAYLOAD_TOO_LARGE),
            E::ResourceAlreadyExistsException => ("ResourceAlreadyExistsException", BAD),
            E::ResourceConflictException => ("ResourceConflictException", StatusCode::CONFLICT),
            E::ResourceInUseException => ("ResourceInUseException", BAD),
            E::ResourceNotFoundException => ("ResourceNotFoundException", BAD),
            E::ResourceNotReadyException => ("ResourceNotReadyException", BAD),
            E::SerializationException => ("SerializationException", BAD),
            E::ServiceUnavailable => ("ServiceUnavailable", StatusCode::SERVICE_UNAVAILABLE),
            // The name of the same error in services whose model defines it.
            E::ServiceQuotaExceededException => ("ServiceQuotaExceededException", BAD),
            E::ServiceUnavailableException => {
                ("ServiceUnavailableException", StatusCode::SERVICE_UNAVAILABLE)
            }
            E::TagsPerResourceExceededLimitException => {
                ("TagsPerResourceExceededLimitException", BAD)
            }
            E::TooManyTagsException => ("TooManyTagsException", BAD),
            E::UnableToDetectSchemaException => ("UnableToDetectSchemaException", BAD),
            E::UnknownOperationException => ("UnknownOperationException", BAD),
            E::UnrecognizedClientException => ("UnrecognizedClientException", BAD),
            E::UnsupportedOperationException => ("UnsupportedOperationException", BAD),
            E::UnsupportedStreamMediaTypeException => ("UnsupportedStreamMediaTypeException", BAD),
            E::ValidationError => ("ValidationError", BAD),
            E::ValidationException => ("ValidationException", BAD),
            E::VersionMismatchException => ("VersionMismatchException", BAD),
        }
    }
}

/// An error for the client, with AWS's code and text.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {message}", code.name())]
pub struct ApiError {
    pub code: ErrorCode,
    pub message: String,
    /// The JSON of the member `Item` of DynamoDB's `ConditionalCheckFailedException`.
    pub item: Option<Box<[u8]>>,
}

impl ApiError {
    pub fn new(code: ErrorCode, message: impl Into<String>) -> ApiError {
        ApiError { code, message: message.into(), item: None }
    }
}

impl From<auth::AuthError> for ApiError {
    fn from(error: auth::AuthError) -> ApiError {
        use auth::AuthError as A;
        let code = match &error {
            A::MissingAuthenticationToken => ErrorCode::MissingAuthenticationTokenException,
            A::IncompleteSignature(_) => ErrorCode::IncompleteSignatureException,
            A::InvalidSignature(_) => ErrorCode::InvalidSignatureException,
            A::UnrecognizedClient => ErrorCode::UnrecognizedClientException,
            A::ExpiredToken => ErrorCode::ExpiredTokenException,
        };
        ApiError::new(code, error.to_string())
    }
}

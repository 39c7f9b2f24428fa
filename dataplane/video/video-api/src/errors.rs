//! Errors that only this service returns.

use aws_protocol::{ApiError, ErrorCode};
use aws_service::ResourceKind;
use media::{CodecError, FrameError};
use video_store::NotReady;

/// The name of a video stream in error messages.
pub(crate) const VIDEO_STREAM: ResourceKind = ResourceKind("Video stream");

/// The media of a stream cannot be read at the moment.
pub(crate) fn read_error(error: &impl std::error::Error) -> ApiError {
    tracing::warn!(%error, "reading fragments of a video stream failed");
    ApiError::new(
        ErrorCode::ServiceUnavailable,
        "The stream cannot be read at the moment; try again.",
    )
}

pub(crate) fn not_ready(error: NotReady) -> ApiError {
    ApiError::new(ErrorCode::ServiceUnavailable, error.to_string())
}

pub(crate) fn no_retention() -> ApiError {
    let message = "The stream has a data retention of 0 hours, so only GetMedia can read it. Increase the retention with UpdateDataRetention.";
    ApiError::new(ErrorCode::NoDataRetentionException, message)
}

pub(crate) fn codec_error(track: u64, error: CodecError) -> ApiError {
    let code = match error {
        CodecError::Unsupported => ErrorCode::UnsupportedStreamMediaTypeException,
        CodecError::MissingPrivateData => ErrorCode::MissingCodecPrivateDataException,
        CodecError::InvalidPrivateData => ErrorCode::InvalidCodecPrivateDataException,
    };
    ApiError::new(code, format!("Track {track} cannot be played: {error}."))
}

pub(crate) fn frame_error(error: FrameError) -> ApiError {
    ApiError::new(ErrorCode::InvalidMediaFrameException, format!("{error}."))
}

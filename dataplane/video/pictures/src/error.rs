//! The reasons why pictures are missing.

use media::{CodecError, FrameError};

/// The limit for the pixels of a picture: 4096 × 2304.
pub const PIXELS_MAX: u64 = 4096 * 2304;

/// Some pictures cannot be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error(transparent)]
    Fragment(#[from] FrameError),
    #[error("the fragment has no video")]
    NoVideo,
    #[error("the video track cannot be decoded: {0}")]
    Codec(#[from] CodecError),
    #[error("the pictures have more than {PIXELS_MAX} pixels, or their size is damaged")]
    TooLarge,
    #[error("the key frame of the pictures is missing, or too far before them")]
    NoKeyFrame,
    #[error("the video cannot be decoded: {0}")]
    Damaged(String),
}

impl DecodeError {
    pub(crate) fn damaged(why: impl ToString) -> DecodeError {
        DecodeError::Damaged(why.to_string())
    }
}

/// The picture is too large for its format.
#[derive(Debug, thiserror::Error)]
#[error("write the picture: {0}")]
pub struct EncodeError(String);

impl EncodeError {
    pub(crate) fn new(why: impl std::fmt::Display) -> EncodeError {
        EncodeError(why.to_string())
    }
}

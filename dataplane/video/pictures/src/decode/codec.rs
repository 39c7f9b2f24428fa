//! What the decoders of both standards have in common.

use crate::error::DecodeError;
use crate::picture::Picture;

/// How closely decoded pictures must follow the standard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Accuracy {
    Exact,
    /// Faster for H.264. Its rare uncompressed blocks can be slightly smoothed.
    Approximate,
}

/// A frame for a decoder.
pub(super) struct CodedFrame<'a> {
    pub(super) time_ms: i64,
    pub(super) units: Vec<&'a [u8]>,
    pub(super) is_selected: bool,
    /// True if it is shown before the frame at which decoding started. It cannot be decoded, and no later one needs it.
    pub(super) is_leading: bool,
}

/// Receives selected pictures with their times.
pub(super) type Emit<'a> = &'a mut dyn FnMut(i64, Picture);

pub(super) trait Codec {
    /// After an error, only [`flush`](Codec::flush) may follow.
    fn push(&mut self, frame: &CodedFrame<'_>, emit: Emit<'_>) -> Result<(), DecodeError>;

    /// Emits the pictures that the decoder still has. More frames can follow.
    fn flush(&mut self, _: Emit<'_>) {}
}

//! Decodes AAC and G.711.

use std::panic::{AssertUnwindSafe, catch_unwind};

use media::{Codec, CodecError, Fragment, TrackKind};
use rusty_aac::AacDecoder;

use crate::level::Power;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("it has no audio track")]
    NoAudio,
    #[error("its audio track cannot be decoded: {0}")]
    Codec(#[from] CodecError),
    #[error("its sound is damaged: {0}")]
    Damaged(String),
}

/// Calls `each` for the frames of the first audio track, with their times after the start of the fragment. The
/// decoder has unsafe code, so a server calls this function only through the crate `decoder-process`.
///
/// # Errors
/// See [`DecodeError`]. The frames before a damaged one are reported.
pub fn decode(
    fragment: &Fragment,
    bytes: &[u8],
    mut each: impl FnMut(i64, Power),
) -> Result<(), DecodeError> {
    let track = fragment.tracks.iter().find(|track| track.kind == TrackKind::Audio);
    let track = track.ok_or(DecodeError::NoAudio)?;
    let frames = fragment.frames_of(track.number).map(|it| (it.time_ms, &bytes[it.bytes.clone()]));
    if let Codec::G711 { is_mu_law } = Codec::of(track)? {
        let expand = if is_mu_law { expand_mu_law } else { expand_a_law };
        let sample = |byte: &u8| f32::from(expand(*byte)) / 32_768.0;
        frames.for_each(|(time_ms, frame)| each(time_ms, Power::of(frame.iter().map(sample))));
        return Ok(());
    }
    let mut decoder = guard(|| AacDecoder::with_config_bytes(&track.codec_private))?;
    for (time_ms, frame) in frames {
        each(time_ms, Power::of(guard(|| decoder.decode(frame, None))?.samples.into_iter()));
    }
    Ok(())
}

/// Producers can send any bytes to the decoder.
fn guard<T>(call: impl FnOnce() -> rusty_aac::Result<T>) -> Result<T, DecodeError> {
    match catch_unwind(AssertUnwindSafe(call)) {
        Ok(result) => result.map_err(|error| DecodeError::Damaged(error.to_string())),
        Err(_) => Err(DecodeError::Damaged("the decoder has failed".to_owned())),
    }
}

/// The magnitude of a sample. Levels need no sign.
fn expand_mu_law(byte: u8) -> u16 {
    let (exponent, mantissa) = (!byte >> 4 & 7, u16::from(!byte & 0xF));
    ((8 * mantissa + 132) << exponent) - 132
}

fn expand_a_law(byte: u8) -> u16 {
    let byte = byte ^ 0x55;
    match (byte >> 4 & 7, u16::from(byte & 0xF)) {
        (0, mantissa) => 16 * mantissa + 8,
        (exponent, mantissa) => (16 * mantissa + 264) << (exponent - 1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn g_711_has_the_range_of_the_standard() {
        assert_eq!([0xFF, 0x7F, 0x80, 0x00].map(expand_mu_law), [0, 0, 32_124, 32_124]);
        assert_eq!([0xD5, 0x55, 0xAA, 0x2A].map(expand_a_law), [8, 8, 32_256, 32_256]);
    }
}

//! The codecs that players can read, and their headers.

use crate::nal::Standard;
use crate::tracks::{Track, TrackKind};

/// The codec of a track, with what players must know of it.
#[derive(Clone, Debug, PartialEq)]
pub enum Codec {
    /// The text is that of RFC 6381, such as `avc1.42c00c`.
    H264(String),
    H265(String),
    Aac {
        name: String,
    },
    /// `is_mu_law` is false for A-law.
    G711 {
        is_mu_law: bool,
    },
}

/// The reason why players cannot read a track.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    #[error("its codec is not H.264, H.265, AAC or G.711")]
    Unsupported,
    #[error("the producer sent no codec private data")]
    MissingPrivateData,
    #[error("its codec private data is not valid")]
    InvalidPrivateData,
}

impl Codec {
    /// Finds the codec of a track.
    ///
    /// # Errors
    /// See [`CodecError`].
    pub fn of(track: &Track) -> Result<Codec, CodecError> {
        type Parse = fn(&[u8]) -> Option<Codec>;
        let parse: Parse = match (track.kind, Standard::of(track), track.codec_id.as_str()) {
            (TrackKind::Video, Some(Standard::H264), _) => parse_avc,
            (TrackKind::Video, Some(Standard::H265), _) => parse_hevc,
            (TrackKind::Audio, _, "A_AAC") => parse_aac,
            (TrackKind::Audio, _, "A_MS/ACM") => parse_g711,
            _ => return Err(CodecError::Unsupported),
        };
        if track.codec_private.is_empty() {
            return Err(CodecError::MissingPrivateData);
        }
        parse(&track.codec_private).ok_or(CodecError::InvalidPrivateData)
    }

    /// The name of the codec in playlists. Browsers have none for G.711.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Codec::H264(name) | Codec::H265(name) | Codec::Aac { name } => name,
            Codec::G711 { .. } => "",
        }
    }

    #[must_use]
    pub fn is_video(&self) -> bool {
        matches!(self, Codec::H264(_) | Codec::H265(_))
    }
}

/// An AVCDecoderConfigurationRecord begins with its version, the profile, its constraints and the level.
fn parse_avc(record: &[u8]) -> Option<Codec> {
    let &[1, profile, constraints, level, _, _, ..] = record else { return None };
    let has_parameters = 7 <= record.len() && 0 < record[5] & 0x1F;
    has_parameters.then(|| Codec::H264(format!("avc1.{profile:02x}{constraints:02x}{level:02x}")))
}

fn parse_hevc(record: &[u8]) -> Option<Codec> {
    if record.len() < 23 || record[0] != 1 {
        return None;
    }
    let space = ["", "A", "B", "C"][usize::from(record[1] >> 6)];
    let tier = if record[1] & 0x20 == 0 { 'L' } else { 'H' };
    let profile = record[1] & 0x1F;
    // The first profile is the lowest bit in the name, and the highest in the record.
    let compatible =
        u32::from_be_bytes([record[2], record[3], record[4], record[5]]).reverse_bits();
    let mut name = format!("hvc1.{space}{profile}.{compatible:X}.{tier}{}", record[12]);
    let constraints = &record[6..12];
    let used = constraints.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    for byte in &constraints[..used] {
        name.push_str(&format!(".{byte:X}"));
    }
    Some(Codec::H265(name))
}

/// An AudioSpecificConfig begins with the object type: 5 bits, and 6 more for types from 32 on.
fn parse_aac(config: &[u8]) -> Option<Codec> {
    let &[first, second, ..] = config else { return None };
    let object_type = match first >> 3 {
        31 => 32 + ((first & 7) << 3 | second >> 5),
        object_type => object_type,
    };
    let is_valid = object_type != 0 && config.len() <= 64;
    is_valid.then(|| Codec::Aac { name: format!("mp4a.40.{object_type}") })
}

/// A WAVEFORMATEX begins with the format.
fn parse_g711(format: &[u8]) -> Option<Codec> {
    match format {
        [6, 0, ..] if 16 <= format.len() => Some(Codec::G711 { is_mu_law: false }),
        [7, 0, ..] if 16 <= format.len() => Some(Codec::G711 { is_mu_law: true }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(id: &str, kind: TrackKind, private: &[u8], want: Result<&str, CodecError>) {
        let codec_private = private.to_vec();
        let track = Track { codec_id: id.to_owned(), kind, codec_private, ..Track::default() };
        let codec = Codec::of(&track);
        assert_eq!(codec.as_ref().map(Codec::name).map_err(|error| *error), want);
    }

    #[test]
    fn codec_names_are_those_of_rfc_6381() {
        let avc = [1, 0x42, 0xC0, 0x0C, 0xFF, 0xE1, 0];
        check("V_MPEG4/ISO/AVC", TrackKind::Video, &avc, Ok("avc1.42c00c"));
        let mut hevc = [0; 23];
        hevc[..13].copy_from_slice(&[1, 1, 0x60, 0, 0, 0, 0x90, 0, 0, 0, 0, 0, 60]);
        check("V_MPEGH/ISO/HEVC", TrackKind::Video, &hevc, Ok("hvc1.1.6.L60.90"));
        check("A_AAC", TrackKind::Audio, &[0x12, 0x10], Ok("mp4a.40.2"));
        let missing = Err(CodecError::MissingPrivateData);
        check("A_AAC", TrackKind::Audio, &[], missing);
        check("A_AAC", TrackKind::Audio, &[0], Err(CodecError::InvalidPrivateData));
        check("A_OPUS", TrackKind::Audio, &[1], Err(CodecError::Unsupported));
    }
}

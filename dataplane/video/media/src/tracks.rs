//! The tracks of a document.

use crate::ebml::{Elements, NotEbml, float, text, unsigned};
use crate::ids;

/// A track with the members that players need.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Track {
    /// The number in the frames.
    pub number: u64,
    pub kind: TrackKind,
    /// As defined by Matroska, such as `V_MPEG4/ISO/AVC`.
    pub codec_id: String,
    /// The header of the codec. Empty if the producer sent none.
    pub codec_private: Vec<u8>,
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// In Hz.
    pub sample_rate: f64,
    pub channels: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TrackKind {
    Video,
    Audio,
    /// Subtitles and others.
    #[default]
    Other,
}

/// Parses the value of a Tracks element.
pub(crate) fn parse(tracks: &[u8]) -> Result<Vec<Track>, NotEbml> {
    let mut parsed = Vec::new();
    for element in Elements(tracks) {
        let (id, entry) = element?;
        if id == ids::TRACK_ENTRY {
            parsed.push(parse_entry(entry)?);
        }
    }
    Ok(parsed)
}

fn parse_entry(entry: &[u8]) -> Result<Track, NotEbml> {
    let mut track = Track { channels: 1, ..Track::default() };
    for element in Elements(entry) {
        let (id, value) = element?;
        match id {
            ids::TRACK_NUMBER => track.number = unsigned(value)?,
            ids::TRACK_TYPE => {
                track.kind = match unsigned(value)? {
                    1 => TrackKind::Video,
                    2 => TrackKind::Audio,
                    _ => TrackKind::Other,
                }
            }
            ids::CODEC_ID => track.codec_id = text(value),
            ids::CODEC_PRIVATE => track.codec_private = value.to_vec(),
            ids::VIDEO | ids::AUDIO => {
                for setting in Elements(value) {
                    let (id, value) = setting?;
                    let small = || unsigned(value).map(|it| u32::try_from(it).unwrap_or(u32::MAX));
                    match id {
                        ids::PIXEL_WIDTH => track.width = small()?,
                        ids::PIXEL_HEIGHT => track.height = small()?,
                        ids::SAMPLING_FREQUENCY => track.sample_rate = float(value)?,
                        ids::CHANNELS => track.channels = small()?,
                        _ => {}
                    }
                }
            }
            _ => {}
        }
    }
    Ok(track)
}

/// A hash of everything that a player must know before it decodes the tracks. It is stored, so it must not change.
pub(crate) fn hash(tracks: &[Track]) -> u64 {
    // FNV-1a
    let mut hash = 0xCBF2_9CE4_8422_2325_u64;
    let mut add = |bytes: &[u8]| {
        for byte in (bytes.len() as u64).to_le_bytes().iter().chain(bytes) {
            hash = (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01B3);
        }
    };
    for track in tracks {
        add(&track.number.to_le_bytes());
        add(track.codec_id.as_bytes());
        add(&track.codec_private);
        add(&track.width.to_le_bytes());
        add(&track.height.to_le_bytes());
        add(&track.sample_rate.to_le_bytes());
        add(&track.channels.to_le_bytes());
    }
    hash
}

//! Rewrites frames as decoders read them: Matroska has the length of each NAL unit before it, decoders need start codes.

use crate::nal::Standard;
use crate::tracks::Track;

const START: [u8; 4] = [0, 0, 0, 1];

/// The header of a track, for its decoder.
pub struct CodecHeader {
    /// The number of bytes before each NAL unit of a frame.
    length_bytes: usize,
    pub units: Vec<Vec<u8>>,
}

impl CodecHeader {
    #[must_use]
    pub fn of(standard: Standard, track: &Track) -> CodecHeader {
        match standard {
            Standard::H264 => CodecHeader::of_h264(track),
            Standard::H265 => CodecHeader::of_h265(track),
        }
    }

    /// Reads an AVCDecoderConfigurationRecord. Without one, the frames must have the parameter sets.
    pub(crate) fn of_h264(track: &Track) -> CodecHeader {
        let record = &track.codec_private;
        let mut header = CodecHeader { length_bytes: 4, units: Vec::new() };
        let (Some(length), Some(sequences)) = (record.get(4), record.get(5)) else { return header };
        header.length_bytes = usize::from(length & 3) + 1;
        let rest = header.take(&record[6..], usize::from(sequences & 0x1F));
        if let Some((pictures, sets)) = rest.split_first() {
            header.take(sets, usize::from(*pictures));
        }
        header
    }

    /// Reads an HEVCDecoderConfigurationRecord.
    pub(crate) fn of_h265(track: &Track) -> CodecHeader {
        let record = &track.codec_private;
        let mut header = CodecHeader { length_bytes: 4, units: Vec::new() };
        let (Some(length), Some(arrays)) = (record.get(21), record.get(22)) else { return header };
        header.length_bytes = usize::from(length & 3) + 1;
        let mut rest = &record[23..];
        for _ in 0..*arrays {
            let Some(&[_, high, low, ..]) = rest.first_chunk::<3>().map(|it| &it[..]) else {
                break;
            };
            rest = header.take(&rest[3..], usize::from(u16::from_be_bytes([high, low])));
        }
        header
    }

    /// Adds units, each after its length in two bytes. Returns what follows them.
    fn take<'a>(&mut self, mut rest: &'a [u8], count: usize) -> &'a [u8] {
        for _ in 0..count {
            let Some((length, after)) = rest.split_first_chunk::<2>() else { return &[] };
            let length = usize::from(u16::from_be_bytes(*length));
            let Some((unit, after)) = after.split_at_checked(length) else { return &[] };
            self.units.push(unit.to_vec());
            rest = after;
        }
        rest
    }

    /// The NAL units of a frame.
    pub fn units_of<'a>(&self, frame: &'a [u8]) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        let length_bytes = self.length_bytes;
        let mut rest = frame;
        std::iter::from_fn(move || {
            let (length, after) = rest.split_at_checked(length_bytes)?;
            let length = length.iter().fold(0, |length, byte| length << 8 | usize::from(*byte));
            let (unit, after) = after.split_at_checked(length)?;
            rest = after;
            Some(unit)
        })
    }
}

/// Joins NAL units with start codes.
pub(crate) fn join<'a>(units: impl Iterator<Item = &'a [u8]>) -> Vec<u8> {
    units.flat_map(|unit| START.iter().chain(unit)).copied().collect()
}

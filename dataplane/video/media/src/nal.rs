//! The NAL units of H.264 and H.265: their kinds, and the first fields of slices.

use crate::bits::{Bits, unescape};
use crate::tracks::Track;

/// The fields that are read here are within this many bytes of a unit.
const FIRST_BYTES: usize = 32;

/// The standard of a video track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standard {
    H264,
    H265,
}

/// The kinds of NAL units. Parameter sets are in the order in which a decoder needs them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnitKind {
    VideoParameters,
    SequenceParameters,
    PictureParameters,
    /// A part of a picture.
    Slice,
    Other,
}

impl UnitKind {
    #[must_use]
    pub fn is_parameter_set(self) -> bool {
        self < UnitKind::Slice
    }
}

impl Standard {
    /// `None` for other codecs.
    #[must_use]
    pub fn of(track: &Track) -> Option<Standard> {
        match track.codec_id.as_str() {
            "V_MPEG4/ISO/AVC" | "V_MPEG/ISO/AVC" => Some(Standard::H264),
            "V_MPEGH/ISO/HEVC" | "V_MPEG/ISO/HEVC" => Some(Standard::H265),
            _ => None,
        }
    }

    /// The size of the header of a unit.
    #[must_use]
    pub fn header_bytes(self) -> usize {
        match self {
            Standard::H264 => 1,
            Standard::H265 => 2,
        }
    }

    /// The `nal_unit_type`. `None` if the unit is shorter than its header.
    #[must_use]
    pub fn unit_type(self, unit: &[u8]) -> Option<u8> {
        match (self, unit) {
            (Standard::H264, [first, ..]) => Some(first & 0x1F),
            (Standard::H265, [first, _, ..]) => Some(first >> 1 & 0x3F),
            _ => None,
        }
    }

    #[must_use]
    pub fn kind(self, unit: &[u8]) -> UnitKind {
        match (self, self.unit_type(unit)) {
            (Standard::H264, Some(1 | 2 | 5)) | (Standard::H265, Some(0..=31)) => UnitKind::Slice,
            (Standard::H265, Some(32)) => UnitKind::VideoParameters,
            (Standard::H264, Some(7)) | (Standard::H265, Some(33)) => UnitKind::SequenceParameters,
            (Standard::H264, Some(8)) | (Standard::H265, Some(34)) => UnitKind::PictureParameters,
            _ => UnitKind::Other,
        }
    }

    /// True for the first slice of a picture.
    #[must_use]
    pub fn begins_picture(self, unit: &[u8]) -> bool {
        let is_first = unit.get(self.header_bytes()).is_some_and(|byte| byte & 0x80 != 0);
        is_first && self.kind(unit) == UnitKind::Slice
    }

    /// True for a slice at which the standard lets decoding start: IDR, and for H.265 also CRA and BLA.
    #[must_use]
    pub fn is_random_access(self, unit: &[u8]) -> bool {
        matches!(
            (self, self.unit_type(unit)),
            (Standard::H264, Some(5)) | (Standard::H265, Some(16..=23))
        )
    }

    /// True if a picture with these units refers to no other picture. For H.265, only those with random access count.
    pub fn is_intra<'a>(self, units: impl Iterator<Item = &'a [u8]>) -> bool {
        let is_intra = |unit: &[u8]| match self {
            Standard::H264 => {
                let start = self.start_of(unit);
                let mut bits = Bits::new(&start);
                bits.golomb();
                matches!(bits.golomb(), Some(2 | 7))
            }
            Standard::H265 => self.is_random_access(unit),
        };
        let mut slices = units.filter(|unit| self.kind(unit) == UnitKind::Slice).peekable();
        slices.peek().is_some() && slices.all(is_intra)
    }

    /// True for an SEI unit that marks its picture as a recovery point (H.264, D.2.8; H.265, D.3.8).
    #[must_use]
    pub fn is_recovery_point(self, unit: &[u8]) -> bool {
        const RECOVERY_POINT: usize = 6;
        /// Types and sizes are sums of bytes, of which all but the last are 255.
        fn number(bytes: &[u8]) -> Option<(usize, &[u8])> {
            let last = bytes.iter().position(|byte| *byte != 0xFF)?;
            Some((last * 0xFF + usize::from(bytes[last]), &bytes[last + 1..]))
        }
        let kind = (self, self.unit_type(unit));
        if !matches!(kind, (Standard::H264, Some(6)) | (Standard::H265, Some(39))) {
            return false;
        }
        let messages = unescape(&unit[self.header_bytes()..]);
        let mut rest = &messages[..];
        let mut types = std::iter::from_fn(|| {
            let (kind, after) = number(rest)?;
            let (size, after) = number(after)?;
            rest = after.get(size..)?;
            Some(kind)
        });
        types.any(|kind| kind == RECOVERY_POINT)
    }

    /// The id of a video or picture parameter set. That of a sequence is in [`Sequence`](crate::Sequence).
    #[must_use]
    pub fn parameter_set_id(self, unit: &[u8]) -> Option<u32> {
        let start = self.start_of(unit);
        let mut bits = Bits::new(&start);
        match self.kind(unit) {
            UnitKind::VideoParameters => Some(bits.number(4)),
            UnitKind::PictureParameters => bits.golomb().filter(|id| *id < 256),
            _ => None,
        }
    }

    fn start_of(self, unit: &[u8]) -> Vec<u8> {
        unescape(unit[..unit.len().min(FIRST_BYTES)].get(self.header_bytes()..).unwrap_or_default())
    }
}

/// The `frame_num` of a slice of H.264, which has this many bits.
#[must_use]
pub fn frame_number(slice: &[u8], length: usize) -> Option<u32> {
    let start = Standard::H264.start_of(slice);
    let mut bits = Bits::new(&start);
    // The first macroblock, the type of the slice, and its parameter set.
    for _ in 0..3 {
        bits.golomb()?;
    }
    Some(bits.number(length))
}

#[cfg(test)]
mod tests {
    use super::Standard::{H264, H265};

    #[test]
    fn a_picture_is_intra_if_all_its_slices_are() {
        let (intra, predicted, sei): (&[u8], &[u8], &[u8]) =
            (&[0x41, 0b1000_1000], &[0x41, 0b1001_1000], &[6, 5, 0]);
        assert!(H264.is_intra([sei, intra].into_iter()));
        assert!(!H264.is_intra([intra, predicted].into_iter()));
        assert!(!H264.is_intra([sei].into_iter()));
        assert!(!H264.is_random_access(intra) && H264.is_random_access(&[0x65]));
        assert!(H265.is_intra([&[21 << 1, 1][..]].into_iter()));
        assert!(!H265.is_intra([&[1 << 1, 1][..]].into_iter()));
    }

    #[test]
    fn a_recovery_point_is_found_after_other_messages() {
        let unit = [6, 5, 2, 6, 6, 6, 1, 0xC4, 0x80];
        assert!(H264.is_recovery_point(&unit));
        for cut in 0..8 {
            assert!(!H264.is_recovery_point(&unit[..cut]), "{cut}");
        }
    }
}

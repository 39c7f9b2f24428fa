//! The sequence parameter sets of H.264 and H.265.

use crate::bits::{Bits, unescape};
use crate::nal::Standard;

/// Both standards allow no more pictures that others refer to.
const REFERENCES_MAX: u32 = 16;
/// No level allows longer sides.
const SIDE_MAX: u32 = 1 << 16;

/// The first fields of a sequence parameter set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sequence {
    pub id: u32,
    /// Of the part that is shown.
    pub width: u32,
    pub height: u32,
    /// With the edges that are not shown.
    pub coded_pixels: u64,
    /// 0 for grey, then 4:2:0, 4:2:2 and 4:4:4.
    pub chroma_format: u8,
    /// The bits beyond eight, for brightness and for colours.
    pub extra_bits: [u8; 2],
    /// For H.264 whose frames are numbered without gaps, the length of their numbers.
    pub frame_number_bits: Option<usize>,
}

impl Sequence {
    /// Reads a NAL unit. `None` if it is damaged.
    #[must_use]
    pub fn parse(standard: Standard, unit: &[u8]) -> Option<Sequence> {
        let plain = unescape(unit.get(standard.header_bytes()..)?);
        let sequence = match standard {
            Standard::H264 => parse_h264(&mut Bits::new(&plain)),
            Standard::H265 => parse_h265(&mut Bits::new(&plain)),
        };
        sequence.filter(|sequence| sequence.id < 32)
    }

    /// Sets the sizes, and reads the edges that are cut. Their rows count `fields` times.
    fn read_edges(&mut self, bits: &mut Bits<'_>, coded: (u32, u32), fields: u32) -> Option<()> {
        let mut edges = [0; 4];
        if bits.bit() {
            for edge in &mut edges {
                *edge = side(bits)?;
            }
        }
        let (columns, rows) = match self.chroma_format {
            1 => (2, 2),
            2 => (2, 1),
            _ => (1, 1),
        };
        self.coded_pixels = u64::from(coded.0) * u64::from(coded.1);
        self.width = coded.0.checked_sub((edges[0] + edges[1]) * columns)?;
        self.height = coded.1.checked_sub((edges[2] + edges[3]) * rows * fields)?;
        (0 < self.width && 0 < self.height).then_some(())
    }
}

fn side(bits: &mut Bits<'_>) -> Option<u32> {
    bits.golomb().filter(|side| *side < SIDE_MAX)
}

fn at_most(bits: &mut Bits<'_>, most: u8) -> Option<u8> {
    u8::try_from(bits.golomb()?).ok().filter(|number| *number <= most)
}

fn parse_h264(bits: &mut Bits<'_>) -> Option<Sequence> {
    let profile = bits.number(8);
    bits.skip(16);
    let mut sequence = Sequence { id: bits.golomb()?, chroma_format: 1, ..Sequence::default() };
    if matches!(profile, 100 | 110 | 122 | 244 | 44 | 83 | 86 | 118 | 128 | 138 | 139 | 134 | 135) {
        sequence.chroma_format = at_most(bits, 3)?;
        bits.skip(usize::from(sequence.chroma_format == 3));
        sequence.extra_bits = [at_most(bits, 6)?, at_most(bits, 6)?];
        bits.skip(1);
        if bits.bit() {
            for list in 0..if sequence.chroma_format == 3 { 12 } else { 8 } {
                if bits.bit() {
                    skip_scaling_list(bits, if list < 6 { 16 } else { 64 })?;
                }
            }
        }
    }
    let frame_number_bits = usize::from(at_most(bits, 12)?) + 4;
    match bits.golomb()? {
        0 => {
            bits.golomb()?;
        }
        1 => {
            bits.skip(1);
            bits.golomb()?;
            bits.golomb()?;
            for _ in 0..at_most(bits, 255)? {
                bits.golomb()?;
            }
        }
        _ => {}
    }
    bits.golomb().filter(|references| *references <= REFERENCES_MAX)?;
    let allows_gaps = bits.bit();
    sequence.frame_number_bits = (!allows_gaps).then_some(frame_number_bits);
    let (columns, rows) = (side(bits)? + 1, side(bits)? + 1);
    let fields = if bits.bit() { 1 } else { 2 };
    // A flag for interlaced video, and one for all.
    bits.skip(fields as usize);
    sequence.read_edges(bits, (columns * 16, rows * 16 * fields), fields)?;
    Some(sequence)
}

fn skip_scaling_list(bits: &mut Bits<'_>, length: usize) -> Option<()> {
    let (mut last, mut next) = (8, 8);
    for _ in 0..length {
        if next != 0 {
            next = (last + bits.signed_golomb()?).rem_euclid(256);
        }
        last = if next == 0 { last } else { next };
    }
    Some(())
}

fn parse_h265(bits: &mut Bits<'_>) -> Option<Sequence> {
    bits.skip(4);
    let layers = bits.number(3);
    bits.skip(1);
    // The general profile and level.
    bits.skip(96);
    let present: Vec<(bool, bool)> = (0..layers).map(|_| (bits.bit(), bits.bit())).collect();
    if 0 < layers {
        bits.skip(2 * (8 - layers as usize));
    }
    for (has_profile, has_level) in present {
        bits.skip(if has_profile { 88 } else { 0 } + if has_level { 8 } else { 0 });
    }
    let (id, chroma_format) = (bits.golomb()?, at_most(bits, 3)?);
    let mut sequence = Sequence { id, chroma_format, ..Sequence::default() };
    bits.skip(usize::from(chroma_format == 3));
    let coded = (side(bits)?, side(bits)?);
    sequence.read_edges(bits, coded, 1)?;
    sequence.extra_bits = [at_most(bits, 8)?, at_most(bits, 8)?];
    Some(sequence)
}

#[cfg(test)]
mod tests {
    use super::*;

    // Written by x264 and x265 for 1280 × 720, with B-frames and the 8 × 8 transform.
    const H264: &str = "6764001facd9405005bb011000000300100000030320f1831960";
    const H265: &str =
        "42010101600000030090000003000003005da00280802d165959a4932bc05a020000030002000003003210";

    fn bytes(hex: &str) -> Vec<u8> {
        (0..hex.len() / 2).map(|at| u8::from_str_radix(&hex[2 * at..][..2], 16).unwrap()).collect()
    }

    fn size(standard: Standard, unit: &[u8]) -> Option<(u32, u32)> {
        Sequence::parse(standard, unit).map(|it| (it.width, it.height))
    }

    #[test]
    fn sizes_are_read_from_headers() {
        assert_eq!(size(Standard::H264, &bytes(H264)), Some((1280, 720)));
        assert_eq!(size(Standard::H265, &bytes(H265)), Some((1280, 720)));
        // 1,088 rows are coded.
        let cut = bytes("6742c028da01e0089f961000000300100000030320f1832a");
        assert_eq!(size(Standard::H264, &cut), Some((1920, 1080)));
    }

    #[test]
    fn headers_without_a_size_are_refused() {
        assert_eq!(size(Standard::H264, &[0x67]).or(size(Standard::H265, &[0x42, 1])), None);
        // A baseline set whose width is written with 31 bits.
        let huge = [0x67, 66, 0, 30, 0b1111_1100, 0, 0, 0, 0b0000_0100, 0, 0, 0, 0xFF, 0xFF];
        assert_eq!(size(Standard::H264, &huge), None);
    }
}

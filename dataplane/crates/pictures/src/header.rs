//! The sizes in the headers of video codecs, which decoders trust.

use crate::bits::{Bits, unescape};

/// The limit for the pixels of a picture: 4096 × 2304.
pub const PIXELS_MAX: u64 = 4096 * 2304;
/// Both standards allow no more pictures that others refer to.
const REFERENCES_MAX: u32 = 16;

/// True if the sequence parameter set of H.264 is within the limits.
pub(crate) fn is_small_h264(unit: &[u8]) -> bool {
    let plain = unescape(unit.get(1..).unwrap_or_default());
    size_h264(&plain).is_some_and(|(width, height)| width * height <= PIXELS_MAX)
}

fn size_h264(set: &[u8]) -> Option<(u64, u64)> {
    let mut bits = Bits::new(set);
    let profile = bits.number(8);
    bits.skip(16);
    bits.golomb()?;
    if matches!(profile, 100 | 110 | 122 | 244 | 44 | 83 | 86 | 118 | 128 | 138 | 139 | 134 | 135) {
        let chroma = bits.golomb()?;
        bits.skip(usize::from(chroma == 3));
        bits.golomb()?;
        bits.golomb()?;
        bits.skip(1);
        if bits.bit() {
            for list in 0..if chroma == 3 { 12 } else { 8 } {
                if bits.bit() {
                    skip_scaling_list(&mut bits, if list < 6 { 16 } else { 64 })?;
                }
            }
        }
    }
    bits.golomb()?;
    match bits.golomb()? {
        0 => {
            bits.golomb()?;
        }
        1 => {
            bits.skip(1);
            bits.golomb()?;
            bits.golomb()?;
            let count = bits.golomb().filter(|count| *count < 256)?;
            for _ in 0..count {
                bits.golomb()?;
            }
        }
        _ => {}
    }
    let references = bits.golomb()?;
    bits.skip(1);
    let (width, height) = (u64::from(bits.golomb()?) + 1, u64::from(bits.golomb()?) + 1);
    let is_interlaced = !bits.bit();
    let height = if is_interlaced { height * 2 } else { height };
    (references <= REFERENCES_MAX).then_some((width * 16, height * 16))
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

/// True if the sequence parameter set of H.265 is within the limits.
pub(crate) fn is_small_h265(unit: &[u8]) -> bool {
    let plain = unescape(unit.get(2..).unwrap_or_default());
    size_h265(&plain).is_some_and(|(width, height)| width * height <= PIXELS_MAX)
}

fn size_h265(set: &[u8]) -> Option<(u64, u64)> {
    let mut bits = Bits::new(set);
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
    bits.golomb()?;
    if bits.golomb()? == 3 {
        bits.skip(1);
    }
    Some((u64::from(bits.golomb()?), u64::from(bits.golomb()?)))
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

    #[test]
    fn sizes_are_read_from_headers() {
        assert_eq!(size_h264(&unescape(&bytes(H264)[1..])), Some((1280, 720)));
        assert_eq!(size_h265(&unescape(&bytes(H265)[2..])), Some((1280, 720)));
    }

    #[test]
    fn headers_without_a_size_are_refused() {
        assert!(!is_small_h264(&[0x67]) && !is_small_h265(&[0x42, 1]));
        // A baseline set whose width is written with 31 bits.
        let huge = [0x67, 66, 0, 30, 0b1111_1100, 0, 0, 0, 0b0000_0100, 0, 0, 0, 0xFF, 0xFF];
        assert!(!is_small_h264(&huge));
    }
}

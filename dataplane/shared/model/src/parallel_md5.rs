//! MD5 (RFC 1321) of several short texts at once.
//!
//! A step of MD5 needs the result of the step before it, so one text at a time leaves most of the processor idle. Here
//! each step works on many texts, and the compiler uses vector instructions for it.
//!
//! With records of 100 bytes, PutRecords is 9 % faster than with `md-5` alone; with 1 KiB, the server needs 8 % less
//! processor time. These are medians of seven runs of `leat bench` in turn.

/// The number of texts.
pub(crate) const LANES: usize = 32;
/// The longest text. Longer ones do not fit one block with MD5's padding.
pub(crate) const TEXT_BYTES_MAX: usize = BLOCK_BYTES - 9;

const BLOCK_BYTES: usize = 64;
const START: [u32; 4] = [0x6745_2301, 0xefcd_ab89, 0x98ba_dcfe, 0x1032_5476];

/// A word of each text's state or block.
type Words = [u32; LANES];

/// Returns the digests of the texts, or `None` if one is too long.
pub(crate) fn digests(texts: &[&[u8]; LANES]) -> Option<[[u8; 16]; LANES]> {
    let mut block = [[0; LANES]; BLOCK_BYTES / 4];
    for (lane, text) in texts.iter().enumerate() {
        if TEXT_BYTES_MAX < text.len() {
            return None;
        }
        let (whole_words, rest) = text.as_chunks();
        for (words, bytes) in block.iter_mut().zip(whole_words) {
            words[lane] = u32::from_le_bytes(*bytes);
        }
        // The padding: a set bit, zeros, and the length in bits.
        block[whole_words.len()][lane] =
            rest.iter().rfold(0x80, |word, byte| (word << 8) | u32::from(*byte));
        block[14][lane] = 8 * text.len() as u32;
    }
    let mut state = START.map(|word| [word; LANES]);
    round::<7, 12, 17, 22>(&mut state, &block, (0, 1), &SINES[0], |b, c, d| (b & c) | (!b & d));
    round::<5, 9, 14, 20>(&mut state, &block, (1, 5), &SINES[1], |b, c, d| (b & d) | (c & !d));
    round::<4, 11, 16, 23>(&mut state, &block, (5, 3), &SINES[2], |b, c, d| b ^ c ^ d);
    round::<6, 10, 15, 21>(&mut state, &block, (0, 7), &SINES[3], |b, c, d| c ^ (b | !d));
    let mut digests = [[0; 16]; LANES];
    for (lane, digest) in digests.iter_mut().enumerate() {
        for ((bytes, words), start) in digest.as_chunks_mut().0.iter_mut().zip(&state).zip(START) {
            *bytes = words[lane].wrapping_add(start).to_le_bytes();
        }
    }
    Some(digests)
}

/// Runs 16 steps. They use the words of the block from `first` on, each `stride` after the one before it.
#[inline(always)]
fn round<const S0: u32, const S1: u32, const S2: u32, const S3: u32>(
    state: &mut [Words; 4],
    block: &[Words; 16],
    (first, stride): (usize, usize),
    sines: &[u32; 16],
    mix: impl Fn(u32, u32, u32) -> u32 + Copy,
) {
    for (at, sines) in sines.as_chunks().0.iter().enumerate() {
        let words = [0, 1, 2, 3].map(|step| &block[(first + stride * (4 * at + step)) % 16]);
        four_steps::<S0, S1, S2, S3>(state, words, *sines, mix);
    }
}

/// Not inlined, because the compiler would then unroll the loop instead of using vector instructions.
#[inline(never)]
fn four_steps<const S0: u32, const S1: u32, const S2: u32, const S3: u32>(
    state: &mut [Words; 4],
    words: [&Words; 4],
    sines: [u32; 4],
    mix: impl Fn(u32, u32, u32) -> u32,
) {
    let [a, b, c, d] = state;
    for lane in 0..LANES {
        let step = |at: usize, shift: u32, [a, b, c, d]: [u32; 4]| {
            let sum = a.wrapping_add(words[at][lane]).wrapping_add(sines[at]);
            sum.wrapping_add(mix(b, c, d)).rotate_left(shift).wrapping_add(b)
        };
        a[lane] = step(0, S0, [a[lane], b[lane], c[lane], d[lane]]);
        d[lane] = step(1, S1, [d[lane], a[lane], b[lane], c[lane]]);
        c[lane] = step(2, S2, [c[lane], d[lane], a[lane], b[lane]]);
        b[lane] = step(3, S3, [b[lane], c[lane], d[lane], a[lane]]);
    }
}

/// The whole part of 2^32 times the sine of 1 to 64.
const SINES: [[u32; 16]; 4] = [
    [
        0xd76a_a478,
        0xe8c7_b756,
        0x2420_70db,
        0xc1bd_ceee,
        0xf57c_0faf,
        0x4787_c62a,
        0xa830_4613,
        0xfd46_9501,
        0x6980_98d8,
        0x8b44_f7af,
        0xffff_5bb1,
        0x895c_d7be,
        0x6b90_1122,
        0xfd98_7193,
        0xa679_438e,
        0x49b4_0821,
    ],
    [
        0xf61e_2562,
        0xc040_b340,
        0x265e_5a51,
        0xe9b6_c7aa,
        0xd62f_105d,
        0x0244_1453,
        0xd8a1_e681,
        0xe7d3_fbc8,
        0x21e1_cde6,
        0xc337_07d6,
        0xf4d5_0d87,
        0x455a_14ed,
        0xa9e3_e905,
        0xfcef_a3f8,
        0x676f_02d9,
        0x8d2a_4c8a,
    ],
    [
        0xfffa_3942,
        0x8771_f681,
        0x6d9d_6122,
        0xfde5_380c,
        0xa4be_ea44,
        0x4bde_cfa9,
        0xf6bb_4b60,
        0xbebf_bc70,
        0x289b_7ec6,
        0xeaa1_27fa,
        0xd4ef_3085,
        0x0488_1d05,
        0xd9d4_d039,
        0xe6db_99e5,
        0x1fa2_7cf8,
        0xc4ac_5665,
    ],
    [
        0xf429_2244,
        0x432a_ff97,
        0xab94_23a7,
        0xfc93_a039,
        0x655b_59c3,
        0x8f0c_cc92,
        0xffef_f47d,
        0x8584_5dd1,
        0x6fa8_7e4f,
        0xfe2c_e6e0,
        0xa301_4314,
        0x4e08_11a1,
        0xf753_7e82,
        0xbd3a_f235,
        0x2ad7_d2bb,
        0xeb86_d391,
    ],
];

#[cfg(test)]
mod tests {
    use md5::{Digest, Md5};
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn digests_are_those_of_the_library(
            texts in proptest::array::uniform32(proptest::collection::vec(any::<u8>(), 0..56)),
        ) {
            let want = texts.each_ref().map(|text| Md5::digest(text).into());
            let mut texts = texts.each_ref().map(Vec::as_slice);
            prop_assert_eq!(digests(&texts), Some(want));
            texts[5] = &[0; TEXT_BYTES_MAX + 1];
            prop_assert_eq!(digests(&texts), None);
        }
    }
}

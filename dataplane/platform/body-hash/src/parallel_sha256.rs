//! SHA-256 (FIPS 180-4) of several messages at once. Each step works on all of them, in the lanes of vector registers.

use std::{array, iter};

use bytes::Bytes;
use multiversion::multiversion;

/// The largest number of messages. Fewer take the same time, and with 16 lanes they would take twice as long.
pub(crate) const LANES: usize = 8;

const BLOCK_BYTES: usize = 64;
const START: [u32; 8] = fractions_of_roots(2);
const ROUND_CONSTANTS: [u32; 64] = fractions_of_roots(3);

/// A word of each message's state or block.
type Words = [u32; LANES];

/// True if the processor has AVX-512, but no instructions for SHA-256.
pub(crate) fn is_faster() -> bool {
    cfg_select! {
        target_arch = "x86_64" => { is_x86_feature_detected!("avx512vl") && !is_x86_feature_detected!("sha") }
        _ => { false }
    }
}

pub(crate) fn length_of(chunks: &[Bytes]) -> usize {
    chunks.iter().map(Bytes::len).sum()
}

/// Each message consists of chunks.
pub(crate) fn digests(messages: &[&[Bytes]]) -> Vec<[u8; 32]> {
    assert!(messages.len() <= LANES);
    let paddings: Vec<Bytes> = messages.iter().map(|chunks| padding(length_of(chunks))).collect();
    let padded =
        iter::zip(messages, &paddings).map(|(chunks, padding)| chunks.iter().chain([padding]));
    let mut readers: Vec<_> = padded.map(|chunks| BlockReader { chunk: &[], chunks }).collect();

    let mut digests = vec![None; messages.len()];
    let (mut state, mut block) = (START.map(|word| [word; LANES]), [[0; LANES]; 16]);
    let mut unfinished = messages.len();
    while 0 < unfinished {
        for (lane, (reader, digest)) in (0..LANES).zip(iter::zip(&mut readers, &mut digests)) {
            if !reader.read_block(&mut block, lane) && digest.is_none() {
                *digest = Some(array::from_fn(|at| state[at / 4][lane].to_be_bytes()[at % 4]));
                unfinished -= 1;
            }
        }
        compress(&mut state, &block);
    }
    digests.into_iter().flatten().collect()
}

/// A set bit, zeros, and the length in bits, up to the end of a block.
fn padding(length: usize) -> Bytes {
    let mut bytes = vec![0; (length + 1 + 8).next_multiple_of(BLOCK_BYTES) - length - 8];
    bytes[0] = 0x80;
    bytes.extend((8 * length as u64).to_be_bytes());
    bytes.into()
}

struct BlockReader<'a, Chunks> {
    /// The rest of the current chunk.
    chunk: &'a [u8],
    chunks: Chunks,
}

impl<'a, Chunks: Iterator<Item = &'a Bytes>> BlockReader<'a, Chunks> {
    /// Copies the next block into a lane. Returns false at the end.
    fn read_block(&mut self, block: &mut [Words; 16], lane: usize) -> bool {
        let mut copy = |bytes: &[u8; BLOCK_BYTES]| {
            for (words, word) in iter::zip(&mut *block, bytes.as_chunks().0) {
                words[lane] = u32::from_ne_bytes(*word);
            }
        };
        if let Some((bytes, rest)) = self.chunk.split_first_chunk() {
            copy(bytes);
            self.chunk = rest;
            return true;
        }
        self.join_block().inspect(copy).is_some()
    }

    /// Reads a block that crosses the end of a chunk.
    fn join_block(&mut self) -> Option<[u8; BLOCK_BYTES]> {
        let mut bytes = [0; BLOCK_BYTES];
        for byte in &mut bytes {
            while self.chunk.is_empty() {
                self.chunk = self.chunks.next()?;
            }
            *byte = *self.chunk.split_off_first()?;
        }
        Some(bytes)
    }
}

/// The compiler uses vector instructions only for a loop without inner loops. So the rounds are written out.
#[multiversion(targets("x86_64+avx512f+avx512bw+avx512vl"))]
fn compress(state: &mut [Words; 8], block: &[Words; 16]) {
    for lane in 0..LANES {
        let mut variables: [u32; 8] = array::from_fn(|at| state[at][lane]);
        let mut schedule: [u32; 16] = array::from_fn(|at| u32::from_be(block[at][lane]));
        macro_rules! rounds {
            ($($first:literal)*) => {$(
                variables = round(variables, &mut schedule, $first);
                variables = round(variables, &mut schedule, $first + 1);
                variables = round(variables, &mut schedule, $first + 2);
                variables = round(variables, &mut schedule, $first + 3);
            )*};
        }
        rounds!(0 4 8 12 16 20 24 28 32 36 40 44 48 52 56 60);
        for (words, variable) in iter::zip(&mut *state, variables) {
            words[lane] = words[lane].wrapping_add(variable);
        }
    }
}

/// `schedule` has the last 16 words of the message schedule.
#[inline(always)]
fn round([a, b, c, d, e, f, g, h]: [u32; 8], schedule: &mut [u32; 16], number: usize) -> [u32; 8] {
    if 16 <= number {
        let (early, late) = (schedule[(number - 15) % 16], schedule[(number - 2) % 16]);
        schedule[number % 16] = schedule[number % 16]
            .wrapping_add(early.rotate_right(7) ^ early.rotate_right(18) ^ (early >> 3))
            .wrapping_add(schedule[(number - 7) % 16])
            .wrapping_add(late.rotate_right(17) ^ late.rotate_right(19) ^ (late >> 10));
    }
    let first = h
        .wrapping_add(ROUND_CONSTANTS[number])
        .wrapping_add(schedule[number % 16])
        .wrapping_add(e.rotate_right(6) ^ e.rotate_right(11) ^ e.rotate_right(25))
        .wrapping_add((e & f) ^ (!e & g));
    let second = (a.rotate_right(2) ^ a.rotate_right(13) ^ a.rotate_right(22))
        .wrapping_add((a & b) | (c & (a | b)));
    [first.wrapping_add(second), a, b, c, d.wrapping_add(first), e, f, g]
}

/// The first 32 bits after the point of the square or cube roots of the first primes.
const fn fractions_of_roots<const COUNT: usize>(degree: u32) -> [u32; COUNT] {
    let (mut fractions, mut count, mut number) = ([0; COUNT], 0, 2_u128);
    while count < COUNT {
        let mut divisor = 2;
        while number % divisor != 0 {
            divisor += 1;
        }
        if divisor == number {
            let (mut root, mut bit) = (0_u128, 1 << 36);
            while bit != 0 {
                if (root | bit).pow(degree) <= number << (32 * degree) {
                    root |= bit;
                }
                bit >>= 1;
            }
            fractions[count] = root as u32;
            count += 1;
        }
        number += 1;
    }
    fractions
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use sha2::{Digest, Sha256};

    use super::*;

    fn check(messages: &[Vec<Bytes>]) {
        let want: Vec<[u8; 32]> =
            messages.iter().map(|it| Sha256::digest(it.concat()).into()).collect();
        assert_eq!(digests(&messages.iter().map(Vec::as_slice).collect::<Vec<_>>()), want);
    }

    #[test]
    fn each_length_of_the_padding_is_right() {
        let messages: Vec<_> =
            (0..=3 * BLOCK_BYTES).map(|length| vec![vec![7; length].into()]).collect();
        messages.chunks(LANES).for_each(check);
    }

    proptest! {
        #[test]
        fn digests_are_those_of_the_library(
            messages in vec(vec(vec(any::<u8>(), 0..200).prop_map(Bytes::from), 0..4), 0..=LANES),
        ) {
            check(&messages);
        }
    }
}

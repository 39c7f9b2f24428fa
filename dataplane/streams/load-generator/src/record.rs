//! Records that consist of a number and a pattern computed from the number. Reading them back proves that the stream
//! has each record exactly once and undamaged.

use anyhow::{Context, bail};

/// Overwrites `bytes` with the record of this number. The words of the pattern are a constant step apart, which vector
/// instructions can compute: the client often shares its processors with the server.
pub(crate) fn fill_record(number: u64, bytes: &mut [u8]) {
    let step =
        number.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407) | 1;
    let mut word = number;
    let (words, rest) = bytes.as_chunks_mut();
    for bytes in words {
        *bytes = word.to_le_bytes();
        word = word.wrapping_add(step);
    }
    rest.copy_from_slice(&word.to_le_bytes()[..rest.len()]);
}

fn record(number: u64, size: usize) -> Vec<u8> {
    let mut bytes = vec![0; size];
    fill_record(number, &mut bytes);
    bytes
}

/// The number of a record. Fails if the record is damaged, or was not written by `leat bench`.
pub(crate) fn number_of(bytes: &[u8]) -> anyhow::Result<u64> {
    let number = bytes.first_chunk::<8>().map(|first| u64::from_le_bytes(*first));
    let number = number.context("a record was not written by leat bench")?;
    if record(number, bytes.len()) != bytes {
        bail!("record {number} is damaged");
    }
    Ok(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_have_their_number_and_damage_is_detected() {
        for size in [16, 17, 1024] {
            let whole = record(77, size);
            assert_eq!(whole.len(), size);
            assert_eq!(number_of(&whole).unwrap(), 77);
            let mut damaged = whole;
            damaged[size - 1] ^= 1;
            assert!(number_of(&damaged).is_err());
        }
        assert!(number_of(b"short").is_err());
    }
}

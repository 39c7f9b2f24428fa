//! Reads the fields of a codec's configuration.

/// The number in `count` bits from bit `start` on.
pub(crate) fn bits(bytes: &[u8], start: usize, count: usize) -> Option<usize> {
    let bit = |at: usize| Some(usize::from(bytes.get(at / 8)? >> (7 - at % 8) & 1));
    (start..start + count).try_fold(0, |number, at| Some(number << 1 | bit(at)?))
}

pub(crate) fn from_hex(text: &str) -> Option<Vec<u8>> {
    let byte = |at| u8::from_str_radix(text.get(at..at + 2)?, 16).ok();
    (0..text.len()).step_by(2).map(byte).collect()
}

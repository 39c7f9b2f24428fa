//! The ids of the results of SQL applications. An id is the partition key of its record.

use twox_hash::XxHash64;

const PREFIX: &str = "row-";

/// The id of a result: `row-`, a hash of `data`, and `number`, which no other result of the application has.
#[must_use]
pub fn result_id(number: u64, data: &[u8]) -> String {
    let hash = XxHash64::oneshot(0, data);
    let mut id = Vec::with_capacity(PREFIX.len() + 32);
    id.extend_from_slice(PREFIX.as_bytes());
    for part in [hash >> 32, hash, number >> 32, number] {
        id.extend_from_slice(&hex_digits(part as u32));
    }
    String::from_utf8(id).expect("it is ASCII")
}

/// Computes the eight digits side by side in one word, because an application needs an id for each result.
fn hex_digits(number: u32) -> [u8; 8] {
    const ONES: u64 = u64::from_be_bytes([1; 8]);
    let mut digits = u64::from(number);
    digits = (digits | (digits << 16)) & 0x0000_ffff_0000_ffff;
    digits = (digits | (digits << 8)) & 0x00ff_00ff_00ff_00ff;
    digits = (digits | (digits << 4)) & (0x0f * ONES);
    let letters = ((digits + 6 * ONES) >> 4) & ONES;
    (digits + u64::from(b'0') * ONES + u64::from(b'a' - b'0' - 10) * letters).to_be_bytes()
}

/// Returns the partition key if it is the id of this data. Other records can share a partition key, so their key is no id.
pub fn as_result_id<'a>(partition_key: &'a [u8], data: &[u8]) -> Option<&'a str> {
    let key = str::from_utf8(partition_key).ok()?;
    let number = u64::from_str_radix(key.strip_prefix(PREFIX)?.get(16..)?, 16).ok()?;
    (key == result_id(number, data)).then_some(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_keep_their_form() {
        assert_eq!(result_id(0x1f2, b""), "row-ef46db3751d8e99900000000000001f2");
        assert!(result_id(0x0123_4567_89ab_cdef, b"").ends_with("0123456789abcdef"));
    }
}

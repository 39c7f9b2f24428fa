//! The ids of the results of SQL applications. An id is the partition key of its record.

use twox_hash::XxHash64;

const PREFIX: &str = "row-";
const DIGITS: &[u8; 16] = b"0123456789abcdef";

/// The id of a result: `row-`, a hash of `data`, and `number`, which no other result of the application has.
#[must_use]
pub fn result_id(number: u64, data: &[u8]) -> String {
    let bytes = (u128::from(XxHash64::oneshot(0, data)) << 64 | u128::from(number)).to_be_bytes();
    let digits = bytes.map(|byte| [byte >> 4, byte & 15].map(|it| DIGITS[usize::from(it)]));
    String::from_utf8([PREFIX.as_bytes(), digits.as_flattened()].concat()).expect("it is ASCII")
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
    }
}

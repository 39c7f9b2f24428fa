//! The ids of the results of SQL applications. An id is the partition key of its record.

use twox_hash::XxHash64;

const PREFIX: &str = "row-";

/// The id of a result: `row-`, a hash of `data`, and `number`, which no other result of the application has.
#[must_use]
pub fn result_id(number: u64, data: &[u8]) -> String {
    let mut id = String::with_capacity(PREFIX.len() + 32);
    id.push_str(PREFIX);
    for part in [XxHash64::oneshot(0, data), number] {
        let digit = |at: u32| b"0123456789abcdef"[(part >> (4 * at)) as usize & 15];
        id.extend((0..16).rev().map(|at| char::from(digit(at))));
    }
    id
}

/// Returns the partition key if it is the id of this data. Other records can share a partition key, so their key is no id.
pub(crate) fn as_result_id<'a>(partition_key: &'a [u8], data: &[u8]) -> Option<&'a str> {
    let key = str::from_utf8(partition_key).ok()?;
    let number = u64::from_str_radix(key.strip_prefix(PREFIX)?.get(16..)?, 16).ok()?;
    (key == result_id(number, data)).then_some(key)
}

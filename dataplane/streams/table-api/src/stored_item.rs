//! Items as the store has them.

use serde::Serialize;
use table_items::Item;

/// Equal values have equal bytes, so the bytes of an item can be searched for a value.
pub(crate) fn encode(item_or_value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(item_or_value).expect("the keys of all maps are strings")
}

pub(crate) fn decode(stored: &[u8]) -> Item {
    serde_json::from_slice(stored)
        .expect("the log has checksums, and a new format needs a new kind of record")
}

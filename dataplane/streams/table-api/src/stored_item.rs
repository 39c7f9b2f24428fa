//! Items as the store has them.

use serde::Serialize;
use table_items::Item;

pub(crate) fn encode(item: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(item).expect("the keys of all maps are strings")
}

pub(crate) fn decode(stored: &[u8]) -> Item {
    serde_json::from_slice(stored)
        .expect("the log has checksums, and a new format needs a new kind of record")
}

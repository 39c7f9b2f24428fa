//! The records in the log of a table, in the format of `postcard`. A new format needs a new variant at the end.

use serde::{Deserialize, Serialize};
use shard_log::RecordBuffer;

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum TableRecord<'a> {
    Changes {
        /// A random number, by which the writer recognises its record.
        id: u64,
        /// The writer knew all records before this offset.
        base: u64,
        /// At most one for each key.
        #[serde(borrow)]
        changes: Vec<KeyChange<'a>>,
    },
    /// Some of the items that the records before the offset `base` result in.
    SnapshotPart {
        base: u64,
        #[serde(borrow)]
        items: Vec<SnapshotItem<'a>>,
    },
    /// Follows the last part of a snapshot.
    SnapshotEnd { base: u64, absent_version: u64 },
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyChange<'a> {
    #[serde(with = "serde_bytes")]
    pub(crate) key: &'a [u8],
    /// `None` deletes the item.
    #[serde(borrow, with = "serde_bytes")]
    pub(crate) value: Option<&'a [u8]>,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SnapshotItem<'a> {
    #[serde(with = "serde_bytes")]
    pub(crate) key: &'a [u8],
    #[serde(with = "serde_bytes")]
    pub(crate) value: &'a [u8],
    pub(crate) version: u64,
}

impl TableRecord<'_> {
    pub(crate) fn encode(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("all lists have a known length")
    }

    pub(crate) fn to_buffer(&self) -> RecordBuffer {
        let data = self.encode();
        let mut buffer = RecordBuffer::with_capacity(RecordBuffer::encoded_bytes("", data.len()));
        buffer.push("", &data);
        buffer
    }
}

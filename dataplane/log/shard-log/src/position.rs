//! A point between two entries, which is the same on all replicas.

use model::{Offset, UnixMillis};

use crate::format::BatchHeader;

/// The state of a log after an entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    pub index: u64,
    pub term: u64,
    /// The offset of the next record.
    pub offset: Offset,
    pub timestamp: UnixMillis,
}

impl Position {
    #[must_use]
    pub fn after(header: &BatchHeader) -> Position {
        let BatchHeader { index, term, timestamp, .. } = *header;
        Position { index, term, offset: header.end_offset(), timestamp }
    }
}

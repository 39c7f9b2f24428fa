//! The head with which a new log begins.

use crate::format::{BatchHeader, BatchKind, LogId};
use crate::position::Position;

/// The content of a new log's first head. Only replicas and restored shards have any.
#[derive(Clone, Debug, Default)]
pub struct FirstHead {
    pub hard_state: Vec<u8>,
    pub image: Vec<u8>,
    /// The log begins as if the entries up to here were trimmed. The image includes their commands.
    pub base: Position,
}

impl FirstHead {
    pub(super) fn header(&self, log_id: LogId, segment: u64) -> BatchHeader {
        let Position { index, term, offset, timestamp } = self.base;
        BatchHeader {
            checksum: 0,
            length: 0,
            record_count: 0,
            kind: BatchKind::Head,
            receipt_bytes: 0,
            previous_checksum: 0,
            log_id,
            segment,
            base_offset: offset,
            index,
            term,
            timestamp,
            durable_end: 0,
        }
    }
}

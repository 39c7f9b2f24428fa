//! Describes the files of an open log, so that another process can copy the log as it is now.

use std::path::PathBuf;

use storage::Storage;

use crate::append::Writer;
use crate::error::LogAppendError;
use crate::segment;
use crate::witness::{self, Witness};

/// The described bytes stay as they are, until the log is trimmed, packed or deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSnapshot {
    /// Each segment, with the number of bytes to copy from its start.
    pub segments: Vec<(PathBuf, u64)>,
    /// The file of the witness, with its content for the copy.
    pub witness: (PathBuf, Vec<u8>),
}

impl<S: Storage> Writer<S> {
    /// Describes the durable part of the log. The copy needs no journal.
    ///
    /// # Errors
    /// As [`append`](Self::append), if there are entries that only the journal has.
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn snapshot(&mut self) -> Result<LogSnapshot, LogAppendError> {
        if !self.attachment.buffer().is_empty() {
            self.write_back().await?;
        }
        let (state, directory) = (self.state(), &self.shared.directory);
        let active = state.active();
        let last_segment_bytes = self.durable_position;
        let segments = state.segments.iter().map(|it| {
            let bytes =
                if it.number == active.number { last_segment_bytes } else { it.end_position };
            (segment::path(directory, it.number), bytes)
        });
        let witness = Witness::new(self.shared.log_id, state.oldest(), active, &state.durable);
        let witness = Witness { last_segment_bytes, ..witness }.encode().to_vec();
        Ok(LogSnapshot {
            segments: segments.collect(),
            witness: (witness::path(directory), witness),
        })
    }
}

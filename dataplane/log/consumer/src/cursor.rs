//! Reads one shard in order.

use std::time::Duration;

use model::Offset;
use shard::{ReadError, ReadReply, ReadRequest, ShardHandle};

/// The next record to read in a shard. It is only in memory.
#[derive(Clone, Debug)]
pub struct ShardCursor {
    handle: ShardHandle,
    next: Offset,
    expired: u64,
}

impl ShardCursor {
    pub(crate) fn new(handle: ShardHandle, next: Offset) -> ShardCursor {
        ShardCursor { handle, next, expired: 0 }
    }

    /// The offset of the next record.
    #[must_use]
    pub fn next(&self) -> Offset {
        self.next
    }

    /// Reads the next records. If there are none, waits for them for at most `wait`.
    ///
    /// # Errors
    /// See [`ReadError`]. The next call reads the same records.
    ///
    /// # Cancel safety
    /// After the future is dropped, the next call reads the same records.
    pub async fn read(
        &mut self,
        bytes_max: usize,
        records_max: usize,
        wait: Duration,
    ) -> Result<ReadReply, ReadError> {
        let request = ReadRequest { from: self.next, bytes_max, records_max, wait, charged: false };
        let reply = self.handle.read(request).await?;
        // If records have expired, the reply begins after them.
        self.expired += reply.from().0.saturating_sub(self.next.0);
        self.next = self.next.max(reply.from());
        if let Some((last, _)) = reply.records().last() {
            self.next = Offset(last.offset.0 + 1);
        }
        Ok(reply)
    }

    /// Returns the number of records that expired before they were read, and resets it.
    pub fn take_expired(&mut self) -> u64 {
        std::mem::take(&mut self.expired)
    }

    /// True when the shard is closed and all of its records were read.
    #[must_use]
    pub fn is_at_end(&self) -> bool {
        let progress = self.handle.progress();
        progress.machine.closed_at().is_some() && progress.commit_end <= self.next
    }

    /// The number of records that are not read yet.
    #[must_use]
    pub fn backlog(&self) -> u64 {
        self.handle.progress().commit_end.0.saturating_sub(self.next.0)
    }
}

//! What the writer does when no entries arrive.

use std::time::Duration;

use storage::Storage;

use crate::append::Writer;
use crate::error::LogAppendError;

const IDLE_BEFORE_MARK: Duration = Duration::from_secs(5);
/// The journal has its own mark. Detaching at each short pause would cost more flushes than the journal saves.
const IDLE_BEFORE_WRITE_BACK: Duration = Duration::from_secs(30);
/// A log is sealed only if its newest files are this many times larger than the smallest segment. Otherwise each pause of a
/// slow shard would leave a tiny segment.
const SEALED_SIZE_FACTOR: u64 = 16;

impl<S: Storage> Writer<S> {
    /// The time without writes after which [`do_idle_work`](Self::do_idle_work) is due, if there is any work.
    #[must_use]
    pub fn idle_work_delay(&self) -> Option<Duration> {
        if !self.attachment.buffer().is_empty() {
            return Some(IDLE_BEFORE_WRITE_BACK);
        }
        if !self.is_marked() {
            return Some(IDLE_BEFORE_MARK);
        }
        self.options.idle_before_seal.filter(|_| self.has_large_unsealed_files())
    }

    /// Writes a durable mark. If there is one, seals the active segment, so that it can be packed.
    ///
    /// # Errors
    /// As [`mark_durable`](Self::mark_durable). Sealing on a full disk has no effect, and is no error.
    ///
    /// # Cancel safety
    /// Dropping the future fences the log.
    pub async fn do_idle_work(&mut self) -> Result<(), LogAppendError> {
        if !self.is_marked() {
            return self.mark_durable().await;
        }
        match self.seal().await {
            Err(LogAppendError::NextSegment(_)) => Ok(()),
            sealed => sealed,
        }
    }

    fn has_large_unsealed_files(&self) -> bool {
        let bytes = self.state().active().size_bytes + self.shared.unused.bytes();
        self.options.segment_bytes_min * SEALED_SIZE_FACTOR <= bytes
    }

    /// Continues in a segment of the smallest size.
    pub(crate) async fn seal(&mut self) -> Result<(), LogAppendError> {
        self.write_back().await?;
        self.preparer.discard().await.map_err(LogAppendError::NextSegment)?;
        let previous = self.state().active().as_previous();
        let end = self.state().written();
        let now = end.timestamp.saturating_add(self.options.idle_before_seal.unwrap_or_default());
        self.shared.receipts.with(|table| table.expire(now));
        self.continue_at(Some(previous), end).await?;
        self.update_receipt_files();
        self.update_witness().await;
        Ok(())
    }
}

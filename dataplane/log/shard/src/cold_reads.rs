//! Reads of the records that have left the disk, and are in the bucket.
//!
//! A read that waits for the bucket holds neither a slot of the shard nor memory, so it delays no other read. Its errors do not
//! fail the shard.

use std::rc::Rc;
use std::sync::Arc;

use model::{Offset, UnixMillis};
use shard_log::ReadRequest;
use storage::Storage;
use tier::{ColdRead, Folder, Manifest, TierError};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::{ReadError, Unavailable};
use crate::shared::{ReservedBatches, SharedShard, reserve};
use crate::tier_state::NO_BUCKET;

/// The reads of one shard that may wait for the bucket.
const COLD_READS_MAX: usize = 48;
/// A read decodes whole bundles, and the last one can exceed its limit.
const EXCESS_BYTES: usize = 1 << 20;

/// The place of a running read: among the local ones, or among those that wait for the bucket.
pub(crate) enum ReadSlot {
    Local { _permit: OwnedSemaphorePermit },
    Cold { _counted: Rc<()> },
}

impl ReadSlot {
    pub(crate) fn new(permit: OwnedSemaphorePermit) -> ReadSlot {
        ReadSlot::Local { _permit: permit }
    }
}

impl<S: Storage> SharedShard<S> {
    /// Reads records before `local_start`, and moves the start of the request to the first one. Returns `None` if they have all
    /// expired.
    pub(crate) async fn cold_batches(
        &self,
        request: &mut ReadRequest,
        local_start: Offset,
        memory: &Arc<Semaphore>,
        slot: &mut ReadSlot,
    ) -> Result<Option<ReservedBatches>, ReadError> {
        let found = self.begin_cold_read(request.from, slot).await?;
        let Some((folder, read)) = found.filter(|(_, read)| read.from() < local_start) else {
            return Ok(None);
        };
        request.from = read.from();
        let reservation = reserve(memory, request.bytes_max.saturating_add(EXCESS_BYTES)).await;
        let finish = read.finish(ReadRequest { end: local_start, ..*request });
        let batches = folder.tiering().spawn(finish).await;
        Ok(Some((batches.map_err(|error| self.cold_read_failed(&folder, &error))?, reservation)))
    }

    pub(crate) async fn prefetch(
        &self,
        from: Offset,
        slot: &mut ReadSlot,
    ) -> Result<(), ReadError> {
        if from < self.reader()?.start_offset() {
            self.begin_cold_read(from, slot).await?;
        }
        Ok(())
    }

    async fn begin_cold_read(
        &self,
        from: Offset,
        slot: &mut ReadSlot,
    ) -> Result<Option<(Folder, ColdRead)>, ReadError> {
        let horizon = self.horizon();
        let begin = |folder: Folder, manifest| folder.begin_read(manifest, from, horizon);
        self.ask_bucket(from, horizon, slot, begin).await
    }

    /// Returns the first record in the bucket with this timestamp or a later one.
    pub(crate) async fn cold_offset_at(
        &self,
        timestamp: UnixMillis,
        slot: &mut ReadSlot,
    ) -> Result<Option<Offset>, ReadError> {
        let find = |folder: Folder, manifest| folder.offset_at(manifest, timestamp);
        Ok(self.ask_bucket(Offset::FIRST, timestamp, slot, find).await?.map(|(_, offset)| offset))
    }

    /// Runs `ask` if the bucket has a record at or after `from` that is not older than `timestamp`.
    async fn ask_bucket<T: Send + 'static, F>(
        &self,
        from: Offset,
        timestamp: UnixMillis,
        slot: &mut ReadSlot,
        ask: impl Fn(Folder, Arc<Manifest>) -> F,
    ) -> Result<Option<(Folder, T)>, ReadError>
    where
        F: Future<Output = Result<Option<T>, TierError>> + Send + 'static,
    {
        loop {
            // Only the manifest of a leader covers all that its log has trimmed.
            self.reader()?;
            let manifest = self.manifest();
            if !manifest.reaches(from, timestamp) {
                return Ok(None);
            }
            let folder = self.options.borrow().tier.as_ref().map(|tier| tier.folder.clone());
            let folder = folder.ok_or_else(|| Unavailable::Bucket(NO_BUCKET.into()))?;
            *slot = ReadSlot::Cold { _counted: Rc::clone(&self.tier.cold_reads) };
            if COLD_READS_MAX + 1 < Rc::strong_count(&self.tier.cold_reads) {
                return Err(Unavailable::Bucket(
                    format!("too many reads wait for {folder}").into(),
                )
                .into());
            }
            let start = manifest.start();
            match folder.tiering().spawn(ask(folder.clone(), manifest)).await {
                Ok(found) => return Ok(found.map(|found| (folder, found))),
                Err(error) => {
                    // This leader or a later one may have deleted the object, because it has expired meanwhile.
                    self.confirm_leadership().await?;
                    if start == self.manifest().start() {
                        return Err(self.cold_read_failed(&folder, &error));
                    }
                }
            }
        }
    }

    fn cold_read_failed(&self, folder: &Folder, error: &TierError) -> ReadError {
        let reason: Arc<str> = error.to_string().into();
        folder.tiering().metrics.read_errors.inc();
        self.tier.problems.borrow_mut().report_failed_read(&reason);
        Unavailable::Bucket(reason).into()
    }
}

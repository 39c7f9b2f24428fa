//! Keeps the read-ahead of a shard between two reads, within the memory budget for reads.
//!
//! A shard has one read-ahead. If several consumers read its old records in turns, none of them continues it, and the
//! disk reads only what they request.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use shard_log::{READ_AHEAD_BYTES_MAX, ReadAhead};
use storage::Storage;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;

/// A consumer that catches up reads again within this time.
const KEEP_MAX: Duration = Duration::from_secs(2);
/// The part of the budget that must stay free, so that no read has to wait for a read-ahead to expire.
const FREE_BYTES_MIN: usize = 16 << 20;

pub(crate) struct ReadAheadSlot<S: Storage>(Rc<RefCell<Option<KeptReadAhead<S>>>>);

struct KeptReadAhead<S: Storage> {
    ahead: ReadAhead<S>,
    expiry: JoinHandle<()>,
    _memory: OwnedSemaphorePermit,
}

impl<S: Storage> ReadAheadSlot<S> {
    pub(crate) fn new() -> Self {
        ReadAheadSlot(Rc::default())
    }

    pub(crate) fn take(&self) -> Option<ReadAhead<S>> {
        let kept = self.0.take()?;
        kept.expiry.abort();
        Some(kept.ahead)
    }

    /// Keeps `ahead` for a short time if the budget, whose permits are KiB, has room for it.
    pub(crate) fn keep(&self, ahead: ReadAhead<S>, memory: Arc<Semaphore>) {
        const KIB: u32 = (READ_AHEAD_BYTES_MAX / 1024) as u32;
        drop(self.take());
        if memory.available_permits() < KIB as usize + FREE_BYTES_MIN / 1024 {
            return;
        }
        let Ok(_memory) = memory.try_acquire_many_owned(KIB) else { return };
        let slot = Rc::clone(&self.0);
        let expiry = tokio::task::spawn_local(async move {
            tokio::time::sleep(KEEP_MAX).await;
            slot.take();
        });
        self.0.replace(Some(KeptReadAhead { ahead, expiry, _memory }));
    }
}

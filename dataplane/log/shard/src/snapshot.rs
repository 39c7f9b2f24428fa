//! Snapshots of all logs of a process at one moment, for backups. A write waits only for the write-back of its own log.
//!
//! A snapshot begins when a counter is raised. Each actor reads the counter before each commit, and describes its log before the
//! first commit that begins later. A commit that depends on another one, like a checkpoint on the records that were delivered to
//! another shard, begins after that one has ended. So a snapshot with the checkpoint also has those records.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use tokio::sync::{Mutex, MutexGuard, OwnedMutexGuard};

#[derive(Debug, Default)]
pub(crate) struct Snapshots {
    number: AtomicU64,
    /// Locked while a segment is packed, and while the files are held.
    packing: Arc<Mutex<()>>,
    are_files_held: AtomicBool,
}

/// No log is trimmed or packed until this value is dropped.
#[derive(Debug)]
pub struct FileHold {
    snapshots: Arc<Snapshots>,
    _packing: OwnedMutexGuard<()>,
}

impl Snapshots {
    /// Waits for the pack that is being built, and for an earlier hold.
    pub(crate) async fn hold_files(self: &Arc<Self>) -> FileHold {
        let packing = Arc::clone(&self.packing).lock_owned().await;
        self.are_files_held.store(true, Ordering::SeqCst);
        FileHold { snapshots: Arc::clone(self), _packing: packing }
    }

    pub(crate) fn are_files_held(&self) -> bool {
        self.are_files_held.load(Ordering::SeqCst)
    }

    pub(crate) async fn permit_packing(&self) -> MutexGuard<'_, ()> {
        self.packing.lock().await
    }

    /// The number of the last snapshot that has begun.
    pub(crate) fn number(&self) -> u64 {
        self.number.load(Ordering::SeqCst)
    }
}

impl FileHold {
    pub(crate) fn begin_snapshot(&mut self) {
        self.snapshots.number.fetch_add(1, Ordering::SeqCst);
    }
}

impl Drop for FileHold {
    fn drop(&mut self) {
        self.snapshots.are_files_held.store(false, Ordering::SeqCst);
    }
}

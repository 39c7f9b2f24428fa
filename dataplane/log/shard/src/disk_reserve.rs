//! The last part of the disk, which takes no records. Checkpoints, votes and trimming need space too, and consumers of a
//! full disk could not go on without them.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use planted::{Bug, is_planted};
use storage::{DiskSpace, Storage};
use tokio::sync::{Notify, watch};

const RESERVE_PERCENT: u64 = 5;
const RESERVE_BYTES_MAX: u64 = 512 << 20;
/// With less free space, packing takes precedence.
const LOW_PERCENT: u64 = 25;
const LOW_BYTES_MAX: u64 = 16 << 30;
/// With little space, a shard keeps uploaded records in at most this part of what is left.
const LOCAL_DIVISOR: u64 = 64;
const CHECK_PAUSE: Duration = Duration::from_millis(50);
/// Close to the reserve, the writes of a longer pause could take all of a small one.
const NEAR_BYTES: u64 = 64 << 20;
const NEAR_CHECK_PAUSE: Duration = Duration::from_millis(2);

#[derive(Default)]
pub(crate) struct DiskReserve {
    is_reached: watch::Sender<bool>,
    is_space_low: AtomicBool,
    /// The free space above the reserve, at the last check.
    usable_bytes: AtomicU64,
    written: Notify,
}

impl DiskReserve {
    /// The value is true while only the reserve is free. Receivers also wake when space becomes low.
    pub(crate) fn subscribe(&self) -> watch::Receiver<bool> {
        self.is_reached.subscribe()
    }

    /// True if little space was free at the last check.
    pub(crate) fn is_space_low(&self) -> bool {
        self.is_space_low.load(Ordering::Relaxed)
    }

    /// The size beyond which the uploaded records of a shard have to leave the disk, if space is low.
    pub(crate) fn local_bytes_max(&self) -> Option<u64> {
        self.is_space_low().then(|| self.usable_bytes.load(Ordering::Relaxed) / LOCAL_DIVISOR)
    }

    /// Requests a check of the free space. An idle process makes none.
    pub(crate) fn report_write(&self) {
        self.written.notify_one();
    }

    /// Checks the file system with this directory. Never ends.
    pub(crate) async fn monitor(self: Arc<Self>, storage: impl Storage, directory: PathBuf) {
        loop {
            let was_reached = *self.is_reached.borrow();
            let space = storage.space(&directory).await.filter(|_| !is_planted(Bug::NoDiskReserve));
            let is_low = space.is_some_and(|it| {
                it.free_bytes < LOW_BYTES_MAX.min(it.total_bytes / 100 * LOW_PERCENT)
            });
            let usable = space.map(|it| it.free_bytes.saturating_sub(free_bytes_min(it, true)));
            self.usable_bytes.store(usable.unwrap_or(u64::MAX), Ordering::Relaxed);
            if !self.is_space_low.swap(is_low, Ordering::Relaxed) && is_low {
                self.is_reached.send_modify(|_| {});
            }
            let reached = space.filter(|it| it.free_bytes < free_bytes_min(*it, was_reached));
            if reached.is_some() != was_reached {
                self.is_reached.send_replace(reached.is_some());
                let directory = directory.display();
                match reached {
                    Some(space) => tracing::error!(
                        %directory,
                        "the disk is full, its shards take no records until {} MiB are free; reads and checkpoints continue",
                        free_bytes_min(space, true).div_ceil(1 << 20)
                    ),
                    None => tracing::info!(%directory, "the disk has space for records again"),
                }
            }
            let is_near = reached.is_none() && usable.is_some_and(|bytes| bytes < NEAR_BYTES);
            tokio::time::sleep(if is_near { NEAR_CHECK_PAUSE } else { CHECK_PAUSE }).await;
            if reached.is_none() {
                self.written.notified().await;
            }
        }
    }
}

/// Records resume only well above the reserve, so that leaders do not change with each expired segment.
fn free_bytes_min(space: DiskSpace, was_reached: bool) -> u64 {
    let reserve = (space.total_bytes / 100 * RESERVE_PERCENT).min(RESERVE_BYTES_MAX);
    if was_reached { reserve + reserve / 4 } else { reserve }
}

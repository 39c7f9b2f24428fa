//! The downloads of a process, running and complete, within one memory budget.
//!
//! A download continues when its reader gives up, so that a retry makes progress even with a slow bucket. Read-ahead only
//! replaces downloads that no reader is expected to need.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use tokio::time::{Instant, timeout_at};

use crate::bucket::TierError;
use crate::folder::Folder;
use crate::metrics::Operation;
use crate::table;

/// A reader waits at most this long, because it holds memory that readers of other records need.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(5);
/// A reader that catches up comes back within this time.
const NEEDED_FOR: Duration = Duration::from_secs(10);
/// The size with which small downloads count. It bounds their number.
const COUNTED_BYTES_MIN: u64 = 16 << 10;

/// A range of an object or a page.
#[derive(Clone, Debug)]
pub(crate) struct Part {
    pub(crate) name: String,
    pub(crate) range: Range<u64>,
    /// The position from which on the part is a table, and the checksum of this table.
    pub(crate) table: Option<(u64, u32)>,
}

#[derive(Clone)]
struct Download {
    result: Shared<BoxFuture<'static, Result<Bytes, TierError>>>,
    started: Instant,
}

impl Download {
    /// Returns `None` while the download runs.
    fn result(&self) -> Option<Result<Bytes, TierError>> {
        self.result.clone().now_or_never()
    }
}

pub(crate) struct Cache {
    bytes_max: u64,
    state: Mutex<CacheState>,
}

#[derive(Default)]
struct CacheState {
    /// By key and position.
    entries: BTreeMap<(String, u64), CacheEntry>,
    bytes: u64,
}

struct CacheEntry {
    download: Download,
    bytes: u64,
    needed_until: Instant,
}

impl Cache {
    pub(crate) fn new(bytes_max: u64) -> Cache {
        Cache { bytes_max, state: Mutex::default() }
    }

    fn lock(&self) -> MutexGuard<'_, CacheState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CacheState {
    fn remove(&mut self, key: &(String, u64)) {
        self.bytes -= self.entries.remove(key).map_or(0, |entry| entry.bytes);
    }

    /// Removes entries that are needed until `time` at most. Returns true once at most `bytes_max` remain.
    fn shrink(&mut self, bytes_max: u64, time: Instant) -> bool {
        while bytes_max < self.bytes {
            let first = self.entries.iter().min_by_key(|(_, entry)| entry.needed_until);
            let Some((key, _)) = first.filter(|(_, entry)| entry.needed_until <= time) else {
                return false;
            };
            self.remove(&key.clone());
        }
        true
    }
}

impl Folder {
    /// Returns a part, from the cache if possible.
    pub(crate) async fn fetch(&self, part: &Part, deadline: Instant) -> Result<Bytes, TierError> {
        let Download { result, started } = self.download(part, true).expect("it is needed now");
        // Later readers do not wait for a download that is overdue.
        match timeout_at(deadline.min(started + WAIT_MAX), result).await {
            Ok(result) => result.inspect_err(|_| self.forget(part)),
            Err(_) => {
                let why = format!("no response within {} s", WAIT_MAX.as_secs());
                Err(self.failed(Operation::Get, &part.name, &why))
            }
        }
    }

    /// Returns a part if it has arrived. Starts its download if the cache has room.
    pub(crate) fn fetch_ahead(&self, part: &Part) -> Option<Bytes> {
        self.download(part, false)?.result()?.ok()
    }

    /// Lets read-ahead replace a part that its reader has finished.
    pub(crate) fn release(&self, part: &Part) {
        if let Some(entry) = self.tiering().cache.lock().entries.get_mut(&self.cache_key(part)) {
            entry.needed_until = Instant::now();
        }
    }

    /// Makes the next reader download the part again.
    pub(crate) fn forget(&self, part: &Part) {
        self.tiering().cache.lock().remove(&self.cache_key(part));
    }

    fn cache_key(&self, part: &Part) -> (String, u64) {
        (self.key(&part.name), part.range.start)
    }

    fn download(&self, part: &Part, is_needed_now: bool) -> Option<Download> {
        let (cache, key, now) = (&self.tiering().cache, self.cache_key(part), Instant::now());
        let (mut state, needed_until) = (cache.lock(), now + NEEDED_FOR);
        if let Some(entry) = state.entries.get_mut(&key) {
            let has_failed = entry.download.result().is_some_and(|result| result.is_err());
            if !(has_failed && is_needed_now) {
                entry.needed_until = needed_until;
                return Some(entry.download.clone());
            }
            state.remove(&key);
        }
        let bytes = (part.range.end - part.range.start).max(COUNTED_BYTES_MIN);
        if is_needed_now {
            state.shrink(cache.bytes_max.saturating_sub(bytes), needed_until);
        } else if !state.shrink((cache.bytes_max / 4 * 3).checked_sub(bytes)?, now) {
            return None;
        }
        let result = self.tiering().spawn(self.clone().get_verified(part.clone()));
        let download = Download { result: result.boxed().shared(), started: now };
        state.bytes += bytes;
        state.entries.insert(key, CacheEntry { download: download.clone(), bytes, needed_until });
        Some(download)
    }

    pub(crate) async fn get_verified(self, part: Part) -> Result<Bytes, TierError> {
        let bytes = self.get(&part.name, part.range.clone()).await?;
        let is_intact = part.table.is_none_or(|(position, checksum)| {
            table::checksum(&part.slice(&bytes, position..part.range.end)) == checksum
        });
        is_intact.then_some(bytes).ok_or_else(|| self.damaged(&part.name))
    }
}

impl Part {
    /// Returns a range of the object from the `bytes` of this part.
    pub(crate) fn slice(&self, bytes: &Bytes, range: Range<u64>) -> Bytes {
        let within = |position: u64| (position - self.range.start) as usize;
        bytes.slice(within(range.start)..within(range.end))
    }
}

//! The downloads of a process, running and complete, within one memory budget.
//!
//! Read-ahead only replaces downloads that no reader is expected to need, and leaves a quarter of the budget to others.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use tokio::time::Instant;

use crate::bucket::TierError;

/// A reader that catches up comes back within this time.
const NEEDED_FOR: Duration = Duration::from_secs(10);
/// The size with which small downloads count. It bounds their number.
const COUNTED_BYTES_MIN: u64 = 16 << 10;

/// The key of an object, and a position in it.
pub(crate) type CacheKey = (String, u64);
type Running = BoxFuture<'static, Result<Bytes, TierError>>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    Now,
    Ahead,
}

#[derive(Clone)]
pub(crate) struct Download {
    pub(crate) future: Shared<Running>,
    pub(crate) started: Instant,
}

impl Download {
    /// Returns `None` while the download runs.
    pub(crate) fn result(&self) -> Option<Result<Bytes, TierError>> {
        self.future.clone().now_or_never()
    }
}

pub(crate) struct Cache {
    bytes_max: u64,
    state: Mutex<CacheState>,
}

#[derive(Default)]
struct CacheState {
    entries: BTreeMap<CacheKey, CacheEntry>,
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

    /// Returns a download, and starts it if necessary. `None` if there is no room for read-ahead.
    pub(crate) fn get_or_start(
        &self,
        key: CacheKey,
        bytes: u64,
        need: Need,
        start: impl FnOnce() -> Running,
    ) -> Option<Download> {
        let (mut state, now) = (self.lock(), Instant::now());
        let (bytes, needed_until) = (bytes.max(COUNTED_BYTES_MIN), now + NEEDED_FOR);
        if let Some(entry) = state.entries.get_mut(&key) {
            let has_failed = entry.download.result().is_some_and(|result| result.is_err());
            if !has_failed || need == Need::Ahead {
                entry.needed_until = needed_until;
                return Some(entry.download.clone());
            }
            state.remove(&key);
        }
        if need == Need::Now {
            state.shrink(self.bytes_max.saturating_sub(bytes), needed_until);
        } else if !state.shrink((self.bytes_max / 4 * 3).checked_sub(bytes)?, now) {
            return None;
        }
        let download = Download { future: start().shared(), started: now };
        state.bytes += bytes;
        state.entries.insert(key, CacheEntry { download: download.clone(), bytes, needed_until });
        Some(download)
    }

    /// Lets read-ahead replace a download that its reader has finished.
    pub(crate) fn release(&self, key: &CacheKey) {
        if let Some(entry) = self.lock().entries.get_mut(key) {
            entry.needed_until = Instant::now();
        }
    }

    pub(crate) fn remove(&self, key: &CacheKey) {
        self.lock().remove(key);
    }

    fn lock(&self) -> MutexGuard<'_, CacheState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CacheState {
    fn remove(&mut self, key: &CacheKey) {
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

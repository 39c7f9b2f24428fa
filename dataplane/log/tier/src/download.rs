//! Downloads and verifies parts of objects and pages.
//!
//! A download continues when its reader gives up, so that a retry makes progress even with a slow bucket.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use tokio::time::{Instant, timeout_at};

use crate::bucket::TierError;
use crate::cache::{CacheKey, Download, Need};
use crate::folder::Folder;
use crate::metrics::Operation;
use crate::table;

/// A reader waits at most this long, which is half the time limit of a call between pods.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(5);

/// A range of an object or a page.
#[derive(Clone, Debug)]
pub(crate) struct Part {
    pub(crate) name: String,
    pub(crate) range: Range<u64>,
    /// The position from which on the part is a table, and the checksum of this table.
    pub(crate) table: Option<(u64, u32)>,
}

impl Part {
    /// Returns a range of the object from the `bytes` of this part.
    pub(crate) fn slice(&self, bytes: &Bytes, range: Range<u64>) -> Bytes {
        let within = |position: u64| (position - self.range.start) as usize;
        bytes.slice(within(range.start)..within(range.end))
    }
}

impl Folder {
    /// Returns a part, from the cache if possible.
    pub(crate) async fn fetch(&self, part: &Part, deadline: Instant) -> Result<Bytes, TierError> {
        let Download { future, started } = self.download(part, Need::Now).expect("it makes room");
        // Later readers do not wait for a download that is overdue.
        timeout_at(deadline.min(started + WAIT_MAX), future).await.unwrap_or_else(|_| {
            let why = format!("no response within {} s", WAIT_MAX.as_secs());
            Err(self.failed(Operation::Get, &part.name, &why))
        })
    }

    /// Returns a part if it has arrived. Starts its download if the cache has room.
    pub(crate) fn fetch_ahead(&self, part: &Part) -> Option<Bytes> {
        self.download(part, Need::Ahead)?.result()?.ok()
    }

    /// Lets read-ahead replace a part that its reader has finished.
    pub(crate) fn release(&self, part: &Part) {
        self.tiering().cache.release(&self.cache_key(part));
    }

    /// Makes the next reader download the part again.
    pub(crate) fn forget(&self, part: &Part) {
        self.tiering().cache.remove(&self.cache_key(part));
    }

    fn cache_key(&self, part: &Part) -> CacheKey {
        (self.key(&part.name), part.range.start)
    }

    fn download(&self, part: &Part, need: Need) -> Option<Download> {
        let (tiering, bytes) = (self.tiering(), part.range.end - part.range.start);
        let start = || tiering.spawn(self.clone().get_verified(part.clone())).boxed();
        tiering.cache.get_or_start(self.cache_key(part), bytes, need, start)
    }

    pub(crate) async fn get_verified(self, part: Part) -> Result<Bytes, TierError> {
        let bytes = self.get(&part.name, part.range.clone()).await?;
        let is_intact = part.table.is_none_or(|(position, checksum)| {
            table::checksum(&part.slice(&bytes, position..part.range.end)) == checksum
        });
        is_intact.then_some(bytes).ok_or_else(|| self.damaged(&part.name))
    }
}

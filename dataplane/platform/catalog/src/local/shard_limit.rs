//! Refuses streams and reshards for which the process has too few open files.
//!
//! Without files, the shards that exist already could not start their next segments.

use std::sync::{Arc, Weak};

use tokio::sync::{Mutex, MutexGuard};

use super::Store;
use crate::stream::Stream;
use crate::{ChangeError, Entries};

/// A shard keeps two files open, and more while its old records are read. The rest is for connections.
const FILES_PER_SHARD: usize = 4;

type Stores = Vec<Weak<Store<Stream>>>;

/// The limit that all catalogs of a process share.
pub struct ShardLimit {
    open_files_max: usize,
    stores: Mutex<Stores>,
}

impl ShardLimit {
    #[must_use]
    pub fn new(open_files_max: usize) -> Arc<ShardLimit> {
        Arc::new(ShardLimit { open_files_max, stores: Mutex::default() })
    }

    pub(super) async fn include(&self, store: &Arc<Store<Stream>>) {
        self.stores.lock().await.push(Arc::downgrade(store));
    }

    /// Checks the shards that a change adds. Other such changes wait until the result is dropped.
    pub(super) async fn admit(
        &self,
        before: Option<&Stream>,
        after: &Stream,
    ) -> Result<Option<MutexGuard<'_, Stores>>, ChangeError> {
        if before.is_some_and(|it| it.desired == after.desired) {
            return Ok(None);
        }
        let added = shards_with_logs(after).saturating_sub(before.map_or(0, shards_with_logs));
        let stores = self.stores.lock().await;
        let streams =
            stores.iter().filter_map(Weak::upgrade).flat_map(|it| it.list(None, usize::MAX));
        let existing: usize = streams.map(|it| shards_with_logs(&it)).sum();
        let (files, needed) = (self.open_files_max, (existing + added) * FILES_PER_SHARD);
        if 0 < added && files < needed {
            return Err(ChangeError::TooManyShards(format!(
                "the server has {existing} shards, including closed ones, and {added} more need a limit of {needed} open \
                 files; raise it from {files} with `ulimit -Hn` or LimitNOFILE=, and restart the server"
            )));
        }
        Ok(Some(stores))
    }
}

/// Includes the shards that a reshard has yet to begin. A split adds two, and a merge one.
fn shards_with_logs(stream: &Stream) -> usize {
    let (existing, desired) = (stream.shards.shards().len(), stream.desired.starting());
    let Some(current) = stream.shards.boundaries() else { return existing.max(desired.len()) };
    let kept = desired.iter().filter(|key| current.starting().binary_search(key).is_ok()).count();
    existing + 2 * (desired.len() - kept) + (current.starting().len() - kept)
}

//! The high-water marks that shards have inherited from their ancestors.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use model::{HashKeyRange, ProducerId, RecordNumber, ShardId, StreamUid};

/// A full cache begins anew.
const ENTRIES_MAX: usize = 1 << 15;

/// A mark, with the hash keys of the shard that has it.
pub(crate) type InheritedMark = (HashKeyRange, RecordNumber);

type Key = (StreamUid, ShardId, ProducerId);

/// Clones share their content.
#[derive(Clone, Default)]
pub(crate) struct MarkCache(Arc<Mutex<BTreeMap<Key, Vec<InheritedMark>>>>);

impl MarkCache {
    pub(crate) fn get(&self, key: Key) -> Option<Vec<InheritedMark>> {
        self.lock().get(&key).cloned()
    }

    pub(crate) fn insert(&self, key: Key, marks: Vec<InheritedMark>) {
        let mut entries = self.lock();
        if ENTRIES_MAX <= entries.len() {
            entries.clear();
        }
        entries.insert(key, marks);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Key, Vec<InheritedMark>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

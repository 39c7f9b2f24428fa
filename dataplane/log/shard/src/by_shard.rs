//! Handles of the shards in this process and in other pods.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use model::{ShardId, StreamUid};

use crate::handle::ShardHandle;

/// Identifies a shard among all streams.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShardKey {
    pub stream: StreamUid,
    pub shard: ShardId,
}

/// The handles of shards. The code that starts and stops shards updates them.
pub type Shards = ByShard<ShardHandle>;

/// A map from shards to values. Clones share it.
#[derive(Clone)]
pub struct ByShard<T>(Arc<RwLock<HashMap<ShardKey, T>>>);

impl<T> Default for ByShard<T> {
    fn default() -> ByShard<T> {
        ByShard(Arc::default())
    }
}

impl<T: Clone> ByShard<T> {
    /// The value of a shard.
    #[must_use]
    pub fn get(&self, key: ShardKey) -> Option<T> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(&key).cloned()
    }

    /// The value of a shard of a stream.
    #[must_use]
    pub fn find(&self, stream: StreamUid, shard: ShardId) -> Option<T> {
        self.get(ShardKey { stream, shard })
    }

    /// Sets the value of a shard.
    pub fn insert(&self, key: ShardKey, value: T) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).insert(key, value);
    }

    /// Removes a shard.
    pub fn remove(&self, key: ShardKey) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).remove(&key);
    }
}

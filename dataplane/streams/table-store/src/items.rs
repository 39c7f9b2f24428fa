//! The items of a table in memory.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use crate::index::{Index, Indexes};
use crate::record::{KeyChange, SnapshotItem};

/// The limit of [`StoredItems::bytes`]. Concurrent writes of several processes can exceed it slightly.
pub const TABLE_BYTES_MAX: usize = 16 << 20;
/// The memory of an item besides its key and its value.
const ITEM_OVERHEAD_BYTES: usize = 100;

/// The *version* of a key is the offset after the record that changed it last.
#[derive(Clone, Default)]
pub struct StoredItems {
    entries: BTreeMap<Box<[u8]>, VersionedValue>,
    /// The version of all keys without an item. Each deletion raises it, so deleted keys need no memory.
    pub(crate) absent_version: u64,
    bytes: usize,
    pub(crate) indexes: Indexes,
}

#[derive(Clone)]
struct VersionedValue {
    value: Box<[u8]>,
    version: u64,
}

pub(crate) fn item_bytes(key: &[u8], value: Option<&[u8]>) -> usize {
    value.map_or(0, |value| ITEM_OVERHEAD_BYTES + key.len() + value.len())
}

impl StoredItems {
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<&[u8]> {
        Some(&self.entries.get(key)?.value)
    }

    /// All keys and values, in the order of the keys.
    pub fn all(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.range((Bound::Unbounded, Bound::Unbounded))
    }

    pub fn range(
        &self,
        keys: (Bound<&[u8]>, Bound<&[u8]>),
    ) -> impl DoubleEndedIterator<Item = (&[u8], &[u8])> + use<'_> {
        self.entries.range::<[u8], _>(keys).map(|(key, entry)| (&**key, &*entry.value))
    }

    /// The items for which `key_of` returns a key, in the order of these keys. Equal definitions must have equal keys.
    pub fn index(
        &self,
        definition: String,
        key_of: impl Fn(&[u8]) -> Option<Vec<u8>> + Send + Sync + 'static,
    ) -> Arc<Index> {
        self.indexes.get_or_build(definition, Arc::new(key_of), self.all())
    }

    #[must_use]
    pub fn count(&self) -> usize {
        self.entries.len()
    }

    #[must_use]
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn is_unchanged_since(&self, key: &[u8], base: u64) -> bool {
        self.entries.get(key).map_or(self.absent_version, |entry| entry.version) <= base
    }

    /// Applies the record at `offset`, and returns the keys whose changes are rejected. All versions of Leat must agree on them.
    pub(crate) fn apply(
        &mut self,
        offset: u64,
        base: u64,
        changes: &[KeyChange<'_>],
    ) -> Vec<Vec<u8>> {
        // A base after the record is from a log that has since been restored to an earlier state.
        let is_valid =
            |change: &&KeyChange<'_>| base <= offset && self.is_unchanged_since(change.key, base);
        let (valid, rejected): (Vec<_>, Vec<_>) = changes.iter().partition(is_valid);
        valid.into_iter().for_each(|change| self.set(change.key, change.value, offset + 1));
        rejected.into_iter().map(|change| change.key.to_vec()).collect()
    }

    pub(crate) fn set(&mut self, key: &[u8], value: Option<&[u8]>, version: u64) {
        let old = match value {
            Some(value) => {
                self.entries.insert(key.into(), VersionedValue { value: value.into(), version })
            }
            None => {
                self.absent_version = version;
                self.entries.remove(key)
            }
        };
        let old = old.as_ref().map(|old| &*old.value);
        self.bytes = self.bytes + item_bytes(key, value) - item_bytes(key, old);
        self.indexes.change(key, old, value);
    }

    pub(crate) fn snapshot(&self) -> impl Iterator<Item = SnapshotItem<'_>> {
        self.entries.iter().map(|(key, entry)| SnapshotItem {
            key,
            value: &entry.value,
            version: entry.version,
        })
    }
}

//! The part of keyed state that is in memory: a hash table in partitions, which threads can change at the same time.

use std::hash::{BuildHasher, Hasher};
use std::sync::LazyLock;

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::entry_value::EntryValue;
use super::key::Key;
use super::storage::StateResult;

pub(super) const PARTITIONS: usize = 16;

/// The value of a key.
pub(crate) trait StateValue:
    Clone + Serialize + DeserializeOwned + Send + Sync + 'static
{
    /// The approximate size of the memory that the value owns. It is calculated for each change.
    fn heap_bytes(&self) -> usize {
        0
    }
}

impl StateValue for () {}
impl StateValue for bool {}
impl StateValue for u64 {}

impl StateValue for Key {
    fn heap_bytes(&self) -> usize {
        Key::heap_bytes(self)
    }
}

impl<V: StateValue> StateValue for Vec<V> {
    fn heap_bytes(&self) -> usize {
        self.iter().map(|value| size_of::<V>() + value.heap_bytes()).sum()
    }
}

pub(super) struct Table<V>(pub(super) [TablePartition<V>; PARTITIONS]);

/// Aligned to cache lines, so that threads do not share one.
#[repr(align(64))]
pub(super) struct TablePartition<V> {
    entries: HashTable<Entry<V>>,
    heap_bytes: usize,
    /// The number of stored values that the entries replace, and of entries that only remove one.
    obsolete: usize,
}

#[derive(Clone)]
pub(super) struct Entry<V> {
    pub(super) key: Key,
    /// `None` if a stored value was removed.
    pub(super) value: Option<V>,
    older: OlderEntries,
}

/// The entries of a key outside of the table.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OlderEntries {
    Absent,
    /// The value in the table includes them.
    Loaded,
    /// They were not looked up, so the value in the table is partial.
    Unknown,
}

impl<V> Entry<V> {
    pub(super) fn entry_value(&self) -> EntryValue<&V> {
        match (&self.value, self.older) {
            (None, _) => EntryValue::Removed,
            (Some(value), OlderEntries::Unknown) => EntryValue::Partial(value),
            (Some(value), _) => EntryValue::Whole(value),
        }
    }

    fn obsolete(&self) -> usize {
        usize::from(self.older == OlderEntries::Loaded) * (1 + usize::from(self.value.is_none()))
    }
}

pub(super) fn hash(key: &[u8]) -> u64 {
    static SEED: LazyLock<RandomState> = LazyLock::new(RandomState::default);
    let mut hasher = SEED.build_hasher();
    hasher.write(key);
    hasher.finish()
}

/// The hash tables use the lowest and the highest bits.
pub(super) fn partition_of(hash: u64) -> usize {
    (hash >> 40) as usize % PARTITIONS
}

impl<V> Default for Table<V> {
    fn default() -> Table<V> {
        Table(std::array::from_fn(|_| TablePartition {
            entries: HashTable::new(),
            heap_bytes: 0,
            obsolete: 0,
        }))
    }
}

impl<V: StateValue> Table<V> {
    pub(super) fn len(&self) -> usize {
        self.0.iter().map(|partition| partition.entries.len()).sum()
    }

    /// The number of entries that a merge of this table with all runs would drop.
    pub(super) fn obsolete(&self) -> usize {
        self.0.iter().map(|partition| partition.obsolete).sum()
    }

    pub(super) fn memory_bytes(&self) -> usize {
        // A hash table that has just grown is less than half full, and the allocator does not release the old one at once.
        3 * self.len() * size_of::<Entry<V>>()
            + self.0.iter().map(|it| it.heap_bytes).sum::<usize>()
    }

    pub(super) fn find(&self, hash: u64, key: &[u8]) -> Option<&Entry<V>> {
        self.0[partition_of(hash)].entries.find(hash, |entry| *entry.key == *key)
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = &Entry<V>> {
        self.0.iter().flat_map(|partition| &partition.entries)
    }
}

impl<V: StateValue> TablePartition<V> {
    /// Changes, adds or removes the value of a key. `load` returns it if it is not here.
    pub(super) fn update<R>(
        &mut self,
        hash: u64,
        key: &[u8],
        load: impl FnOnce() -> StateResult<(Option<V>, OlderEntries)>,
        change: impl FnOnce(&mut Option<V>) -> R,
    ) -> StateResult<R> {
        let bytes = |value: &Option<V>| value.as_ref().map_or(0, V::heap_bytes);
        if let Ok(mut found) = self.entries.find_entry(hash, |entry| *entry.key == *key) {
            let entry = found.get_mut();
            self.heap_bytes -= bytes(&entry.value);
            self.obsolete -= entry.obsolete();
            let result = change(&mut entry.value);
            self.obsolete += entry.obsolete();
            self.heap_bytes += bytes(&entry.value);
            if entry.value.is_none() && entry.older != OlderEntries::Loaded {
                self.heap_bytes -= found.remove().0.key.heap_bytes();
            }
            return Ok(result);
        }
        let (mut value, older) = load()?;
        let result = change(&mut value);
        if value.is_some() || older == OlderEntries::Loaded {
            let key = Key::from(key);
            self.heap_bytes += key.heap_bytes() + bytes(&value);
            let entry = Entry { key, value, older };
            self.obsolete += entry.obsolete();
            self.entries.insert_unique(hash, entry, |entry| self::hash(&entry.key));
        }
        Ok(result)
    }
}

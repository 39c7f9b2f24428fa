//! Finds the entries of a table that may have a request's key.
//!
//! Each append searches the index and adds to it, mostly outside the processor's cache. So it is a hash table with small items.

use std::hash::{BuildHasher, RandomState};

use hashbrown::HashTable;
use model::RequestKey;

/// The memory of a receipt. An item takes 9 bytes, and a table in which they are replaced is between 22 and 44 % full.
pub(super) const RECEIPT_BYTES: usize = 28;

/// Counts the entries of a table, and wraps around.
pub(super) type EntryNumber = u32;

#[derive(Debug, Default)]
pub(super) struct Index {
    items: HashTable<Item>,
    /// Clients could otherwise choose keys that collide.
    hasher: RandomState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Item {
    key_hash: u32,
    entry: EntryNumber,
}

impl Item {
    /// The table uses the highest and the lowest bits.
    fn table_hash(&self) -> u64 {
        u64::from(self.key_hash) << 32 | u64::from(self.key_hash)
    }
}

impl Index {
    pub(super) fn insert(&mut self, key: RequestKey, entry: EntryNumber) {
        let item = self.item(key, entry);
        self.items.insert_unique(item.table_hash(), item, Item::table_hash);
    }

    pub(super) fn remove(&mut self, key: RequestKey, entry: EntryNumber) {
        let item = self.item(key, entry);
        if let Ok(found) = self.items.find_entry(item.table_hash(), |it| *it == item) {
            found.remove();
        }
    }

    /// Returns the entries in any order, possibly repeated, and rarely also those of another key.
    pub(super) fn find(&self, key: RequestKey) -> impl Iterator<Item = EntryNumber> {
        let wanted = self.item(key, 0);
        let items = self.items.iter_hash(wanted.table_hash());
        items.filter(move |it| it.key_hash == wanted.key_hash).map(|it| it.entry)
    }

    /// Frees memory if most of it is unused.
    pub(super) fn shrink(&mut self) {
        if 2 * RECEIPT_BYTES * self.items.len() < self.items.allocation_size() {
            self.items.shrink_to(self.items.len() * 3 / 2, Item::table_hash);
        }
    }

    fn item(&self, key: RequestKey, entry: EntryNumber) -> Item {
        Item { key_hash: self.hasher.hash_one(key.0) as u32, entry }
    }
}

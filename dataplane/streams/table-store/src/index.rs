//! The secondary indexes of a table in memory. Each is built by its first read, and then follows the changes.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A table has at most this many. The oldest one is dropped beyond that, because it may have been deleted from the table.
const INDEXES_MAX: usize = 20;
/// The memory of an entry besides its keys.
const ENTRY_OVERHEAD_BYTES: usize = 100;

/// The key of an item in an index, and its key in the table.
pub type IndexEntry = (Vec<u8>, Vec<u8>);
type KeyOfValue = dyn Fn(&[u8]) -> Option<Vec<u8>> + Send + Sync;

#[derive(Clone)]
pub struct Index {
    definition: String,
    key_of: Arc<KeyOfValue>,
    entries: BTreeSet<IndexEntry>,
    bytes: usize,
}

impl Index {
    pub fn range(
        &self,
        bounds: (Bound<IndexEntry>, Bound<IndexEntry>),
    ) -> impl DoubleEndedIterator<Item = &IndexEntry> {
        self.entries.range(bounds)
    }

    fn change(&mut self, key: &[u8], old: Option<&[u8]>, new: Option<&[u8]>) {
        let [old, new] = [old, new].map(|value| (self.key_of)(value?));
        if old == new {
            return;
        }
        let size = |index_key: &[u8]| ENTRY_OVERHEAD_BYTES + index_key.len() + key.len();
        if let Some(old) = old {
            self.bytes -= size(&old);
            self.entries.remove(&(old, key.to_vec()));
        }
        if let Some(new) = new {
            self.bytes += size(&new);
            self.entries.insert((new, key.to_vec()));
        }
    }
}

/// The indexes that have been read, the oldest first.
#[derive(Default)]
pub(crate) struct Indexes(Mutex<Vec<Arc<Index>>>);

impl Clone for Indexes {
    fn clone(&self) -> Indexes {
        Indexes(Mutex::new(self.all().clone()))
    }
}

impl Indexes {
    pub(crate) fn get_or_build<'a>(
        &self,
        definition: String,
        key_of: Arc<KeyOfValue>,
        items: impl Iterator<Item = (&'a [u8], &'a [u8])>,
    ) -> Arc<Index> {
        let mut all = self.all();
        if let Some(found) = all.iter().find(|it| it.definition == definition) {
            return Arc::clone(found);
        }
        let mut index = Index { definition, key_of, entries: BTreeSet::new(), bytes: 0 };
        items.for_each(|(key, value)| index.change(key, None, Some(value)));
        if all.len() == INDEXES_MAX {
            all.remove(0);
        }
        Arc::clone(all.push_mut(Arc::new(index)))
    }

    pub(crate) fn change(&mut self, key: &[u8], old: Option<&[u8]>, new: Option<&[u8]>) {
        self.all().iter_mut().for_each(|index| Arc::make_mut(index).change(key, old, new));
    }

    pub(crate) fn clear(&self) {
        self.all().clear();
    }

    pub(crate) fn bytes(&self) -> usize {
        self.all().iter().map(|index| index.bytes).sum()
    }

    fn all(&self) -> MutexGuard<'_, Vec<Arc<Index>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::StoredItems;

    /// Items whose value is a multiple of 4 are not in the index.
    fn read(items: &StoredItems, definition: &str) -> (Vec<IndexEntry>, usize) {
        let index =
            items.index(definition.to_owned(), |value| (value[0] % 4 != 0).then(|| value.to_vec()));
        (index.range((Bound::Unbounded, Bound::Unbounded)).cloned().collect(), index.bytes)
    }

    #[test]
    fn an_index_that_has_followed_changes_equals_a_new_one() {
        let mut items = StoredItems::default();
        for step in 0..200_u8 {
            items.set(&[step % 7], (step % 5 != 0).then_some(&[step % 3 + step / 50]), 0);
            let mut fresh = items.clone();
            fresh.indexes = Indexes::default();
            assert_eq!(read(&items, "owners"), read(&fresh, "owners"));
        }
        assert_eq!(read(&items, "owners").0.len(), 3);
        (0..2 * INDEXES_MAX).for_each(|number| drop(read(&items, &number.to_string())));
        assert_eq!(items.indexes.all().len(), INDEXES_MAX);
    }
}

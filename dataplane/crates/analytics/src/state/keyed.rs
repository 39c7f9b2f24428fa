//! Values by key, as a log-structured merge tree: the values that changed last are in a table, and the others in runs.
//!
//! A change first loads the value. The results therefore do not depend on when state was spilled, not even in the last
//! digit of a floating-point sum.

use std::sync::Arc;

use rayon::prelude::*;

use super::checkpoint::{Checkpoint, Loader, StatePart};
use super::key::sorted_positions;
use super::run::{Merged, Run, RunWriter, filter_hash, merge};
use super::storage::{Appender, StateError, StateResult, WriteOnce};
use super::table::{Entry, PARTITIONS, StateValue, Table, TablePartition, hash, partition_of};

/// Waking other threads takes longer than fewer rows, and than any rows of a table that fits into a processor's cache.
const PARALLEL_ROWS_MIN: usize = 1_024;
const PARALLEL_KEYS_MIN: usize = 100_000;

pub(crate) struct KeyedState<V> {
    table: Box<Table<V>>,
    older: OlderValues<V>,
    appender: Appender,
}

/// The values that have not changed since the last checkpoint or spill.
struct OlderValues<V> {
    /// Newer than the runs.
    flush: Option<Arc<Flush<V>>>,
    /// The oldest comes first. Each has more than twice the entries of the next one.
    runs: Vec<Arc<Run>>,
}

/// A table that is being written. Together with the newest runs, it becomes a new run.
struct Flush<V> {
    table: Box<Table<V>>,
    runs: Vec<Arc<Run>>,
    /// The number of runs that stay as they are.
    kept: usize,
    appender: Appender,
    result: WriteOnce<Arc<Run>>,
}

impl<V: StateValue> KeyedState<V> {
    pub(crate) fn new(appender: Appender) -> KeyedState<V> {
        KeyedState {
            table: Box::default(),
            older: OlderValues { flush: None, runs: Vec::new() },
            appender,
        }
    }

    pub(crate) fn get(&self, key: &[u8]) -> StateResult<Option<V>> {
        let hash = hash(key);
        match self.table.find(hash, key) {
            Some(entry) => Ok(entry.value.clone()),
            None => self.older.get(hash, key),
        }
    }

    /// Changes, adds or removes the value of a key.
    pub(crate) fn update<R>(
        &mut self,
        key: &[u8],
        change: impl FnOnce(&mut Option<V>) -> R,
    ) -> StateResult<R> {
        let hash = hash(key);
        self.table.0[partition_of(hash)].update(hash, key, || self.older.get(hash, key), change)
    }

    /// Calls `change` for each row and the value of its key, on several threads. Rows of the same key keep their order.
    pub(crate) fn update_all<'k>(
        &mut self,
        rows: impl ExactSizeIterator<Item = usize>,
        key: impl Fn(usize) -> &'k [u8] + Sync,
        change: impl Fn(usize, &mut Option<V>) + Sync,
    ) -> StateResult {
        if rows.len() < PARALLEL_ROWS_MIN || self.entries() < PARALLEL_KEYS_MIN {
            return rows
                .into_iter()
                .try_for_each(|row| self.update(key(row), |value| change(row, value)));
        }
        let capacity = 2 * rows.len() / PARTITIONS;
        let mut parts: [Vec<(u64, usize)>; PARTITIONS] =
            std::array::from_fn(|_| Vec::with_capacity(capacity));
        for row in rows {
            let hash = hash(key(row));
            parts[partition_of(hash)].push((hash, row));
        }
        let older = &self.older;
        let update = |(partition, rows): (&mut TablePartition<V>, Vec<(u64, usize)>)| {
            rows.into_iter().try_for_each(|(hash, row)| {
                let key = key(row);
                partition.update(hash, key, || older.get(hash, key), |value| change(row, value))
            })
        };
        self.table.0.par_iter_mut().zip(parts).try_for_each(update)
    }

    /// The number of entries in the table and in the runs. A key can have several.
    fn entries(&self) -> usize {
        self.table.len() + self.older.runs.iter().map(|run| run.entries).sum::<usize>()
    }

    /// Removes all values, and returns them.
    pub(crate) fn take(&mut self) -> KeyedState<V> {
        std::mem::replace(self, KeyedState::new(self.appender.clone()))
    }

    /// Calls `each` for all values, in the order of their keys.
    pub(crate) fn for_each(&self, mut each: impl FnMut(&[u8], &V) -> StateResult) -> StateResult {
        let frozen = self.older.flush.iter().flat_map(|flush| flush.table.entries());
        let frozen = frozen.filter(|entry| self.table.find(hash(&entry.key), &entry.key).is_none());
        merge(
            sorted(self.table.entries().chain(frozen)),
            &self.older.runs,
            |key, value| match value {
                Merged::Memory(Some(value)) => each(key, value),
                Merged::Stored(Some(bytes)) => each(key, &postcard::from_bytes(bytes)?),
                Merged::Memory(None) | Merged::Stored(None) => Ok(()),
            },
        )
    }

    /// Sets the table aside to be written, and goes on with an empty one.
    fn freeze(&mut self) -> StateResult {
        self.older.finish_flush()?;
        let mut entries = self.table.len();
        if entries == 0 {
            return Ok(());
        }
        let mut kept = self.older.runs.len();
        while 0 < kept && self.older.runs[kept - 1].entries <= 2 * entries {
            kept -= 1;
            entries += self.older.runs[kept].entries;
        }
        self.older.flush = Some(Arc::new(Flush {
            table: std::mem::take(&mut self.table),
            runs: self.older.runs[kept..].to_vec(),
            kept,
            appender: self.appender.clone(),
            result: WriteOnce::new(None),
        }));
        Ok(())
    }
}

fn sorted<'a, V: 'a>(
    entries: impl Iterator<Item = &'a Entry<V>>,
) -> impl Iterator<Item = (&'a [u8], Option<&'a V>)> {
    let entries: Vec<&Entry<V>> = entries.collect();
    let order = sorted_positions(entries.len(), |at| &entries[at].key);
    order.into_iter().map(move |at| (&*entries[at].key, entries[at].value.as_ref()))
}

impl<V: StateValue> OlderValues<V> {
    fn get(&self, hash: u64, key: &[u8]) -> StateResult<Option<V>> {
        if let Some(entry) = self.flush.as_ref().and_then(|flush| flush.table.find(hash, key)) {
            return Ok(entry.value.clone());
        }
        if self.runs.is_empty() {
            return Ok(None);
        }
        let hash = filter_hash(key);
        for run in self.runs.iter().rev() {
            if let Some(entry) = run.find(key, hash)? {
                return Ok(entry.value().map(postcard::from_bytes).transpose()?);
            }
        }
        Ok(None)
    }

    /// Replaces the frozen table by its run. Writes that first, or waits for the thread that does.
    fn finish_flush(&mut self) -> StateResult {
        if let Some(flush) = &self.flush {
            let run = flush.write()?;
            self.runs.truncate(flush.kept);
            self.runs.push(run);
            self.flush = None;
        }
        Ok(())
    }
}

impl<V: StateValue> Flush<V> {
    fn write(&self) -> StateResult<Arc<Run>> {
        self.result.get_or_write(|| self.write_run().map(Arc::new)).cloned()
    }

    fn write_run(&self) -> StateResult<Run> {
        let entries_max = self.table.len() + self.runs.iter().map(|run| run.entries).sum::<usize>();
        let mut writer = RunWriter::new(&self.appender, entries_max);
        let mut bytes = Vec::new();
        merge(sorted(self.table.entries()), &self.runs, |key, value| match value {
            Merged::Memory(Some(value)) => {
                bytes.clear();
                bytes = postcard::to_extend(value, std::mem::take(&mut bytes))?;
                writer.add(key, Some(&bytes))
            }
            Merged::Stored(Some(bytes)) => writer.add(key, Some(bytes)),
            // No older run has a value to hide.
            Merged::Memory(None) | Merged::Stored(None) if self.kept == 0 => Ok(()),
            Merged::Memory(None) | Merged::Stored(None) => writer.add(key, None),
        })?;
        writer.finish()
    }
}

impl<V: StateValue> StatePart for KeyedState<V> {
    fn memory_bytes(&mut self) -> usize {
        if self.older.flush.as_ref().is_some_and(|flush| flush.result.get().is_some()) {
            self.older.finish_flush().expect("the run is written");
        }
        let frozen = self.older.flush.as_ref().map_or(0, |flush| flush.table.memory_bytes());
        let runs: usize = self.older.runs.iter().map(|run| run.memory_bytes).sum();
        self.table.memory_bytes() + frozen + runs
    }

    fn spill(&mut self) -> StateResult {
        // A very large value would be loaded and spilled again for each batch.
        let bytes_max = self.appender.storage().memory_bytes_max / 2;
        if self
            .table
            .entries()
            .flat_map(|entry| &entry.value)
            .any(|value| bytes_max < value.heap_bytes())
        {
            return Err(StateError::TooLarge("the state of a single key"));
        }
        self.freeze()?;
        self.older.finish_flush()
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        self.freeze()?;
        let (flush, mut runs) = (self.older.flush.clone(), self.older.runs.clone());
        checkpoint.later(move |written| {
            if let Some(flush) = flush {
                runs.truncate(flush.kept);
                runs.push(flush.write()?);
            }
            written.value(&runs.len())?;
            runs.iter().try_for_each(|run| run.save(written))
        });
        Ok(())
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        let runs = (0..loader.value::<usize>()?).map(|_| Run::restore(loader).map(Arc::new));
        self.older.runs = runs.collect::<StateResult<_>>()?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;
    use crate::state::key::Key;
    use crate::state::storage::StateStorage;

    #[derive(Clone, Debug)]
    enum Action {
        Append(u8),
        Remove(u8),
        Spill,
        /// Takes a checkpoint, which is written later.
        Save,
        /// Returns to the last checkpoint.
        Restore,
    }

    fn key(number: u8) -> Vec<u8> {
        [
            vec![0; usize::from(number % 3) * 20],
            vec![number; usize::from(number % 2)],
            vec![number / 2],
        ]
        .concat()
    }

    fn contents(state: &KeyedState<Key>) -> Vec<(Vec<u8>, Vec<u8>)> {
        let mut found = Vec::new();
        let each = |key: &[u8], value: &Key| {
            found.push((key.to_vec(), value.to_vec()));
            Ok(())
        };
        state.for_each(each).unwrap();
        found
    }

    proptest! {
        #[test]
        fn state_behaves_like_a_map(actions in proptest::collection::vec(prop_oneof![
            12 => (0_u8..40).prop_map(Action::Append),
            4 => (0_u8..40).prop_map(Action::Remove),
            2 => Just(Action::Spill),
            2 => Just(Action::Save),
            1 => Just(Action::Restore),
        ], 0..150)) {
            let storage = StateStorage::in_memory();
            let mut state: KeyedState<Key> = KeyedState::new(storage.appender());
            let (mut want, mut saved) = (BTreeMap::<Vec<u8>, Vec<u8>>::new(), None);
            for action in actions {
                match action {
                    Action::Append(number) => {
                        let value = want.entry(key(number)).or_default();
                        prop_assert_eq!(&*state.get(&key(number)).unwrap().unwrap_or_default(), &value[..]);
                        // Few values fill a block.
                        value.extend([number; 500]);
                        state.update(&key(number), |old| *old = Some(value[..].into())).unwrap();
                    }
                    Action::Remove(number) => {
                        let removed = state.update(&key(number), Option::take).unwrap();
                        prop_assert_eq!(removed.map(|value| value.to_vec()), want.remove(&key(number)));
                    }
                    Action::Spill => state.spill().unwrap(),
                    Action::Save => {
                        let mut checkpoint = Checkpoint::default();
                        state.save(&mut checkpoint).unwrap();
                        saved = Some((checkpoint, want.clone()));
                    }
                    Action::Restore => {
                        let Some((checkpoint, then)) = saved.take() else { continue };
                        let bytes = checkpoint.write().unwrap().bytes;
                        (state, want) = (KeyedState::new(storage.appender()), then);
                        state.restore(&mut Loader::new(&bytes, &*storage.files)).unwrap();
                    }
                }
            }
            prop_assert_eq!(contents(&state), want.into_iter().collect::<Vec<_>>());
        }
    }

    #[test]
    fn a_checkpoint_writes_only_what_changed() {
        let storage = StateStorage::in_memory();
        let mut state: KeyedState<u64> = KeyedState::new(storage.appender());
        let keys: Vec<[u8; 8]> = (0..120_000_u64).map(u64::to_be_bytes).collect();
        let mut end_after_changes = |count: usize| {
            state
                .update_all(0..count, |row| &keys[row], |_, value| *value.get_or_insert(0) += 1)
                .unwrap();
            let mut checkpoint = Checkpoint::default();
            state.save(&mut checkpoint).unwrap();
            checkpoint.write().unwrap();
            state.appender.append(&mut Vec::new()).unwrap().offset
        };
        let (all, few) = (end_after_changes(keys.len()), end_after_changes(2_000));
        assert!(1_200_000 < all && few - all < 30_000, "{all} {few}");
        assert_eq!((state.get(&keys[1_999]), state.get(&keys[2_000])), (Ok(Some(2)), Ok(Some(1))));
    }

    #[test]
    fn a_damaged_block_is_an_error() {
        let storage = StateStorage::in_memory();
        let mut state: KeyedState<u64> = KeyedState::new(storage.appender());
        state.update(b"key", |value| *value = Some(1)).unwrap();
        state.spill().unwrap();
        storage.files.open(0).unwrap().write_at(6, &[2]).unwrap();
        assert!(matches!(state.get(b"key"), Err(StateError::Damaged(_))));
    }
}

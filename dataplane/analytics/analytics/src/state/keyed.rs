//! Values by key, as a log-structured merge tree: the values that changed last are in a table, and the others in runs.
//!
//! A change first loads the value. The results therefore do not depend on when state was spilled, not even in the last
//! digit of a floating-point sum. Values that can be merged exactly need no such read.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::sync::Arc;

use rayon::prelude::*;
use smallvec::SmallVec;

use super::checkpoint::{Checkpoint, Loader, StatePart};
use super::compaction::{FAN_IN_WITH_LOOKUPS, FAN_IN_WITHOUT_LOOKUPS, kept_runs};
use super::entry_value::{EntryValue, LazyValue, MergeOperator, combine};
use super::key::sorted_positions;
use super::merge::merge;
use super::run::{Cursor, Run, RunWriter, filter_hash};
use super::storage::{Appender, StateError, StateResult, WriteOnce};
use super::table::{
    Entry, OlderEntries, PARTITIONS, StateValue, Table, TablePartition, hash, partition_of,
};

/// Waking other threads takes longer than fewer rows, and than any rows of a table that fits into a processor's cache.
const PARALLEL_ROWS_MIN: usize = 1_024;
const PARALLEL_KEYS_MIN: usize = 100_000;
/// With a merge operator, one of this many keys is loaded nevertheless, to estimate what a compaction would drop.
const SAMPLED_KEYS: usize = 1_024;
/// The number of sorted entries that are fetched in one loop, so that the processor waits for their cache misses together.
const FETCHED_ENTRIES: usize = 32;

pub(crate) struct KeyedState<V> {
    table: Box<Table<V>>,
    older: OlderValues<V>,
    appender: Appender,
}

/// The values that have not changed since the last checkpoint or spill.
struct OlderValues<V> {
    /// Newer than the runs.
    flush: Option<Arc<Flush<V>>>,
    /// The oldest comes first.
    runs: Vec<Arc<Run>>,
    /// An estimate of the number of entries that a compaction would drop.
    obsolete: usize,
    operator: Option<MergeOperator<V>>,
}

/// A table that is being written. Together with the newest runs, it becomes a new run.
struct Flush<V> {
    table: Box<Table<V>>,
    runs: Vec<Arc<Run>>,
    /// The number of runs that stay as they are.
    kept: usize,
    operator: Option<MergeOperator<V>>,
    appender: Appender,
    result: WriteOnce<Arc<Run>>,
}

impl<V: StateValue> KeyedState<V> {
    pub(crate) fn new(appender: Appender) -> KeyedState<V> {
        KeyedState::with_operator(appender, None)
    }

    /// With an operator, changes can only add to values. They and [`get`](Self::get) may see only what was added since the
    /// last spill or checkpoint, and [`for_each`](Self::for_each) returns the whole values.
    pub(crate) fn with_operator(
        appender: Appender,
        operator: Option<MergeOperator<V>>,
    ) -> KeyedState<V> {
        KeyedState {
            table: Box::default(),
            older: OlderValues { flush: None, runs: Vec::new(), obsolete: 0, operator },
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
        self.table.0[partition_of(hash)].update(hash, key, || self.older.load(hash, key), change)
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
                partition.update(hash, key, || older.load(hash, key), |value| change(row, value))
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
        let empty = KeyedState::with_operator(self.appender.clone(), self.older.operator.clone());
        std::mem::replace(self, empty)
    }

    /// Calls `each` for all values, in the order of their keys.
    pub(crate) fn for_each(self, mut each: impl FnMut(&[u8], &V) -> StateResult) -> StateResult {
        let OlderValues { flush, runs, operator, .. } = &self.older;
        // The frozen table is not written for this, so a window can end although the disk is full.
        let frozen = flush.as_ref().map(|flush| &*flush.table);
        for_each_combined(&self.table, frozen, runs, operator.as_ref(), |key, found| {
            found.value().map_or(Ok(()), |value| each(key, &*value.decode()?))
        })
    }

    /// Sets the table aside to be written, and goes on with an empty one.
    fn freeze(&mut self) -> StateResult {
        self.older.finish_flush()?;
        if self.table.len() == 0 {
            return Ok(());
        }
        let (sampled, fan_in) = match self.older.operator {
            Some(_) => (SAMPLED_KEYS, FAN_IN_WITHOUT_LOOKUPS),
            None => (1, FAN_IN_WITH_LOOKUPS),
        };
        self.older.obsolete += self.table.obsolete() * sampled;
        let sizes: Vec<usize> = self.older.runs.iter().map(|run| run.entries).collect();
        let kept = kept_runs(&sizes, self.table.len(), self.older.obsolete, fan_in);
        self.older.flush = Some(Arc::new(Flush {
            table: std::mem::take(&mut self.table),
            runs: self.older.runs[kept..].to_vec(),
            kept,
            operator: self.older.operator.clone(),
            appender: self.appender.clone(),
            result: WriteOnce::new(None),
        }));
        Ok(())
    }
}

/// Calls `each` for the keys of a table, an older table and runs in their order, with all their entries combined.
fn for_each_combined<V: StateValue>(
    table: &Table<V>,
    frozen: Option<&Table<V>>,
    runs: &[Arc<Run>],
    operator: Option<&MergeOperator<V>>,
    mut each: impl FnMut(&[u8], EntryValue<LazyValue<'_, V>>) -> StateResult,
) -> StateResult {
    let only_frozen = frozen.into_iter().flat_map(Table::entries);
    let only_frozen =
        only_frozen.filter(|entry| table.find(hash(&entry.key), &entry.key).is_none());
    let entries: Vec<&Entry<V>> = table.entries().chain(only_frozen).collect();
    let order = sorted_positions(entries.len(), |at| &entries[at].key);
    let sorted = order.chunks(FETCHED_ENTRIES).flat_map(|chunk| {
        let fetched = chunk.iter().map(|at| (&*entries[*at].key, entries[*at]));
        fetched.collect::<SmallVec<_, FETCHED_ENTRIES>>()
    });
    merge(sorted, runs, |key, entry, stored| {
        let stored = stored.map(|found| found.map(LazyValue::Encoded));
        let older = frozen.zip(entry).and_then(|(frozen, entry)| {
            frozen.find(hash(key), key).filter(|older| !std::ptr::eq(*older, entry))
        });
        each(key, combine(entry.into_iter().chain(older).map(in_memory).chain(stored), operator)?)
    })
}

/// The hash is mixed again: with some seeds, single bits of it are nearly the same for consecutive keys.
fn is_sampled(hash: u64) -> bool {
    (hash ^ (hash >> 32)).wrapping_mul(0x9e37_79b9_7f4a_7c15) < u64::MAX / SAMPLED_KEYS as u64
}

fn in_memory<V: StateValue>(entry: &Entry<V>) -> EntryValue<LazyValue<'_, V>> {
    entry.entry_value().map(|value| LazyValue::Decoded(Cow::Borrowed(value)))
}

impl<V: StateValue> OlderValues<V> {
    /// The value for a change of a key that is not in the table.
    #[inline]
    fn load(&self, hash: u64, key: &[u8]) -> StateResult<(Option<V>, OlderEntries)> {
        if self.operator.is_some() && !is_sampled(hash) {
            return Ok((None, OlderEntries::Unknown));
        }
        let value = self.get(hash, key)?;
        let older = if value.is_some() { OlderEntries::Loaded } else { OlderEntries::Absent };
        Ok((value, older))
    }

    fn get(&self, hash: u64, key: &[u8]) -> StateResult<Option<V>> {
        let frozen = self.flush.as_ref().and_then(|flush| flush.table.find(hash, key));
        let mut needs_older =
            frozen.is_none_or(|it| matches!(it.entry_value(), EntryValue::Partial(_)));
        let mut stored: SmallVec<Cursor<'_>, 1> = SmallVec::new();
        let (mut runs, hash) = (self.runs.iter().rev(), LazyCell::new(|| filter_hash(key)));
        while needs_older && let Some(run) = runs.next() {
            if let Some(entry) = run.find(key, *hash)? {
                needs_older = matches!(entry.value(), EntryValue::Partial(_));
                stored.push(entry);
            }
        }
        let stored = stored.iter().map(|entry| entry.value().map(LazyValue::Encoded));
        let combined =
            combine(frozen.map(in_memory).into_iter().chain(stored), self.operator.as_ref())?;
        combined.value().map(|value| Ok(value.decode()?.into_owned())).transpose()
    }

    /// Replaces the frozen table by its run. Writes that first, or waits for the thread that does.
    fn finish_flush(&mut self) -> StateResult {
        if let Some(flush) = &self.flush {
            let run = flush.write()?;
            let dropped = flush.entries() - run.entries;
            self.obsolete = if flush.kept == 0 { 0 } else { self.obsolete.saturating_sub(dropped) };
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

    fn entries(&self) -> usize {
        self.table.len() + self.runs.iter().map(|run| run.entries).sum::<usize>()
    }

    fn write_run(&self) -> StateResult<Run> {
        let mut writer = RunWriter::new(&self.appender, self.entries());
        let mut buffer = Vec::new();
        for_each_combined(&self.table, None, &self.runs, self.operator.as_ref(), |key, found| {
            let bytes = match &found {
                // No older run has a value to hide.
                EntryValue::Removed if self.kept == 0 => return Ok(()),
                EntryValue::Removed => &[],
                EntryValue::Whole(value) | EntryValue::Partial(value) => {
                    value.encode(&mut buffer)?
                }
            };
            writer.add(key, found.as_ref().map(|_| bytes))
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
        // Only entries outside the largest run can be duplicates. The estimate is half of them, which alone starts no compaction.
        let sizes = self.older.runs.iter().map(|run| run.entries);
        self.older.obsolete = (sizes.clone().sum::<usize>() - sizes.max().unwrap_or(0)) / 2;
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

    fn contents(state: KeyedState<Key>) -> Vec<(Vec<u8>, Vec<u8>)> {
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
        ], 0..150), has_operator: bool) {
            let storage = StateStorage::in_memory();
            let append = |value: &mut Key, later: &Key| *value = [&**value, later].concat()[..].into();
            let operator = has_operator.then(|| Arc::new(append) as MergeOperator<Key>);
            let mut state = KeyedState::with_operator(storage.appender(), operator);
            let (mut want, mut saved) = (BTreeMap::<Vec<u8>, Vec<u8>>::new(), None);
            for action in actions {
                match action {
                    Action::Append(number) => {
                        let value = want.entry(key(number)).or_default();
                        prop_assert!(has_operator || *state.get(&key(number)).unwrap().unwrap_or_default() == value[..]);
                        // Few values fill a block.
                        let added = [(value.len() / 500) as u8; 500];
                        value.extend(added);
                        state.update(&key(number), |old| append(old.get_or_insert_default(), &added[..].into())).unwrap();
                    }
                    Action::Remove(_) if has_operator => {}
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
                        state.take();
                        want = then;
                        state.restore(&mut Loader::new(&bytes, crate::STATE_FORMAT, &*storage.files)).unwrap();
                    }
                }
            }
            prop_assert_eq!(contents(state), want.into_iter().collect::<Vec<_>>());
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
    fn replaced_and_removed_values_leave_the_runs() {
        let mut state: KeyedState<u64> = KeyedState::new(StateStorage::in_memory().appender());
        for value in (0..10).map(Some).chain([None]) {
            (0..100).for_each(|key| state.update(&[key], |old| *old = value).unwrap());
            state.spill().unwrap();
            assert!(state.entries() <= 200 * value.iter().count(), "{value:?}");
        }
    }

    #[test]
    fn partial_values_are_merged_before_they_take_much_space() {
        let operator: MergeOperator<u64> = Arc::new(|sum, later| *sum += later);
        let mut state =
            KeyedState::with_operator(StateStorage::in_memory().appender(), Some(operator));
        // With fewer keys, the random sample would now and then be too small.
        let keys: Vec<[u8; 4]> = (0..160_000_u32).map(u32::to_be_bytes).collect();
        for _ in 0..12 {
            state
                .update_all(0..keys.len(), |row| &keys[row], |_, sum| *sum.get_or_insert(0) += 1)
                .unwrap();
            state.spill().unwrap();
            assert!(state.entries() < 10 * keys.len());
        }
        let mut sums = Vec::new();
        let collect = |_: &[u8], sum: &u64| {
            sums.push(*sum);
            Ok(())
        };
        state.for_each(collect).unwrap();
        assert_eq!(sums, vec![12; keys.len()]);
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

//! Keyed state whose values are dropped some time after their last change.

use super::checkpoint::{Checkpoint, Loader, StatePart};
use super::keyed::KeyedState;
use super::storage::{StateResult, StateStorage};
use super::table::StateValue;

/// Values are in two generations, and the older one is dropped as a whole. That needs no search and no timers, and at most
/// twice the space.
pub(crate) struct ExpiringState<V> {
    /// The current generation and the one before.
    generations: [KeyedState<V>; 2],
    /// The latest change in each generation. `None` if it is empty.
    changed: [Option<i64>; 2],
}

impl<V: StateValue> ExpiringState<V> {
    pub(crate) fn new(storage: &StateStorage) -> ExpiringState<V> {
        let appender = storage.appender();
        ExpiringState {
            generations: [KeyedState::new(appender.clone()), KeyedState::new(appender)],
            changed: [None; 2],
        }
    }

    /// The value can have expired.
    pub(crate) fn get(&self, key: &[u8]) -> StateResult<Option<V>> {
        match self.generations[0].get(key)? {
            None if self.changed[1].is_some() => self.generations[1].get(key),
            value => Ok(value),
        }
    }

    /// Changes or adds the value of a key at the time `now`. `change` must leave a value.
    pub(crate) fn update<R>(
        &mut self,
        key: &[u8],
        now: i64,
        change: impl FnOnce(&mut Option<V>) -> R,
    ) -> StateResult<R> {
        self.changed[0] = self.changed[0].max(Some(now));
        let [current, previous] = &mut self.generations;
        current.update(key, |value| {
            if value.is_none() && self.changed[1].is_some() {
                *value = previous.get(key)?;
            }
            Ok(change(value))
        })?
    }

    /// Allows to drop the values whose last change was before `start`.
    pub(crate) fn expire(&mut self, start: i64) {
        if self.changed != [None; 2] && self.changed[1] < Some(start) {
            self.generations[1] = self.generations[0].take();
            self.changed = [None, self.changed[0]];
        }
    }
}

impl<V: StateValue> StatePart for ExpiringState<V> {
    fn memory_bytes(&mut self) -> usize {
        self.generations.iter_mut().map(StatePart::memory_bytes).sum()
    }

    fn spill(&mut self) -> StateResult {
        self.generations.iter_mut().try_for_each(StatePart::spill)
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        checkpoint.value(&self.changed)?;
        self.generations.iter_mut().try_for_each(|generation| generation.save(checkpoint))
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        self.changed = loader.value()?;
        self.generations.iter_mut().try_for_each(|generation| generation.restore(loader))
    }
}

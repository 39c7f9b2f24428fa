//! Keyed state with a time to live, as `table.exec.state.ttl` of Flink SQL sets it.

use serde::{Deserialize, Serialize};

use super::checkpoint::StatePart;
use super::expiring::ExpiringState;
use super::storage::{StateResult, StateStorage};
use super::table::StateValue;

/// A value is absent from the exact moment of its expiry, so results do not depend on when its space is freed.
pub(crate) struct TtlState<V> {
    values: ExpiringState<TimedValue<V>>,
    /// `None` keeps values forever.
    ttl_millis: Option<i64>,
}

#[derive(Clone, Serialize, Deserialize)]
struct TimedValue<V> {
    changed: i64,
    value: V,
}

impl<V: StateValue> StateValue for TimedValue<V> {
    fn heap_bytes(&self) -> usize {
        self.value.heap_bytes()
    }
}

impl<V: StateValue> TtlState<V> {
    pub(crate) fn new(ttl_millis: Option<i64>, storage: &StateStorage) -> TtlState<V> {
        TtlState { values: ExpiringState::new(storage), ttl_millis }
    }

    /// Changes the value of a key, which begins as `new`. The time to live starts again.
    pub(crate) fn update<R>(
        &mut self,
        key: &[u8],
        now: i64,
        new: impl FnOnce() -> V,
        change: impl FnOnce(&mut V) -> R,
    ) -> StateResult<R> {
        let ttl = self.ttl_millis;
        self.values.update(key, now, |stored| {
            stored.take_if(|it| ttl.is_some_and(|ttl| it.changed.saturating_add(ttl) <= now));
            let stored = stored.get_or_insert_with(|| TimedValue { changed: now, value: new() });
            stored.changed = now;
            change(&mut stored.value)
        })
    }

    /// Frees the space of values that have expired before `now`.
    pub(crate) fn expire(&mut self, now: i64) {
        if let Some(ttl) = self.ttl_millis {
            self.values.expire(now.saturating_sub(ttl));
        }
    }

    pub(crate) fn part(&mut self) -> &mut dyn StatePart {
        &mut self.values
    }
}

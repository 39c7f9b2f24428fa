//! `DISTINCT` in the aggregates of windows. A value is stored once, with the windows that have it, and not in each window.

use smallvec::SmallVec;

use super::keys::{EncodedKeys, Keys};
use crate::aggregate::Values;
use crate::expression::{Expression, Fault};
use crate::rows::Rows;
use crate::state::{
    Checkpoint, ExpiringState, Loader, StatePart, StateResult, StateStorage, StateValue,
};

/// The ends of the first and the last one of consecutive windows.
pub(super) type WindowRange = (i64, i64);

impl StateValue for WindowRange {}

#[derive(Clone, Debug)]
pub(crate) struct DistinctSettings {
    /// The keys that tell groups apart whose windows have the same end.
    pub(crate) keys: Vec<Expression>,
    /// The time between the ends of two windows, or 0 if it is not known.
    pub(crate) step: i64,
}

pub(super) struct DistinctValues {
    keys: Keys,
    step: i64,
    /// The windows in ascending order, by the keys, the number of the call, and the value.
    windows: ExpiringState<Vec<WindowRange>>,
}

/// For each call and each row of a batch, the windows in which the row is the first one with its value.
pub(super) struct FirstOccurrences(Vec<Vec<SmallVec<WindowRange, 1>>>);

impl DistinctValues {
    pub(super) fn new(settings: &DistinctSettings, storage: &StateStorage) -> DistinctValues {
        let (keys, windows) = (Keys::new(&settings.keys), ExpiringState::new(storage));
        DistinctValues { keys, step: settings.step, windows }
    }

    pub(super) fn keys(&self, rows: &Rows) -> Result<EncodedKeys, Fault> {
        self.keys.encode(rows)
    }

    /// Adds the values of rows to the windows that `windows_of` returns for each.
    pub(super) fn add(
        &mut self,
        (rows, keys, arguments): (&Rows, &EncodedKeys, &[Values]),
        windows_of: impl Fn(usize) -> Option<WindowRange>,
    ) -> StateResult<FirstOccurrences> {
        let (mut firsts, mut key) = (vec![Vec::new(); arguments.len()], Vec::new());
        for ((firsts, values), call) in firsts.iter_mut().zip(arguments).zip(0_u32..) {
            let Values::Distinct(array, encoded) = values else { continue };
            firsts.resize(rows.len(), SmallVec::new());
            for row in (0..rows.len()).filter(|row| array.is_valid(*row)) {
                let Some(added) = windows_of(row) else { continue };
                key.clear();
                for part in [keys.key(row), &call.to_be_bytes(), encoded.row(row).data()] {
                    key.extend_from_slice(part);
                }
                firsts[row] = self.windows.update(&key, added.1, |known| {
                    let known = known.get_or_insert_with(|| Vec::with_capacity(1));
                    known.retain(|(_, last)| rows.times.value(row) < *last);
                    insert(known, added, self.step)
                })?;
            }
        }
        Ok(FirstOccurrences(firsts))
    }

    /// Allows to drop the values that are only in windows which end until `bound`.
    pub(super) fn expire(&mut self, bound: i64) {
        self.windows.expire(bound.saturating_add(1));
    }
}

/// Adds windows to sorted ones, and returns those that are new.
fn insert(
    known: &mut Vec<WindowRange>,
    (first, last): WindowRange,
    step: i64,
) -> SmallVec<WindowRange, 1> {
    let start = known.partition_point(|known| known.1.saturating_add(step) < first);
    let end = known.partition_point(|known| known.0.saturating_sub(step) <= last);
    let (mut new, mut next, mut joined) = (SmallVec::new(), first, (first, last));
    for known in known.drain(start..end) {
        new.extend((next < known.0).then(|| (next, last.min(known.0 - 1))));
        next = next.max(known.1.saturating_add(1));
        joined = (joined.0.min(known.0), joined.1.max(known.1));
    }
    new.extend((next <= last).then_some((next, last)));
    known.insert(start, joined);
    new
}

impl FirstOccurrences {
    /// True if the call has `DISTINCT`, and an earlier row of the window with this end had the same value.
    pub(super) fn is_repeated(&self, call: usize, row: usize, end: i64) -> bool {
        let has_end = |(first, last): &WindowRange| (*first..=*last).contains(&end);
        self.0[call].get(row).is_some_and(|firsts| !firsts.iter().any(has_end))
    }
}

impl StatePart for DistinctValues {
    fn memory_bytes(&mut self) -> usize {
        self.windows.memory_bytes()
    }

    fn spill(&mut self) -> StateResult {
        self.windows.spill()
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        self.windows.save(checkpoint)
    }

    /// In earlier formats, each group has its own values. It keeps them until its window ends.
    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        if 3 <= loader.format { self.windows.restore(loader) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn ranges_behave_like_a_set(added in proptest::collection::vec((0_i64..30, 0_i64..5), 1..20)) {
            let (mut known, mut ends) = (Vec::new(), BTreeSet::new());
            for (first, more) in added {
                let new = FirstOccurrences(vec![vec![insert(&mut known, (7 * first, 7 * (first + more)), 7)]]);
                for end in (first..=first + more).map(|number| 7 * number) {
                    prop_assert_eq!(new.is_repeated(0, 0, end), !ends.insert(end));
                }
                prop_assert!(known.is_sorted_by(|one, next| one.1 + 7 < next.0), "{known:?}");
            }
        }
    }
}

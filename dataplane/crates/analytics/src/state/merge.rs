//! Reads a table and runs together, in the order of their keys.

use std::sync::Arc;

use super::run::{Cursor, Run, StoredValue};
use super::storage::StateResult;

/// A cursor that is not at its end, and the number of runs that are newer than its own.
type AgedCursor<'a> = (Box<Cursor<'a>>, usize);

/// Calls `each` for all keys in their order, with the entry in memory and the stored ones, newest first.
/// `memory` is sorted, and the oldest of `runs` comes first.
pub(super) fn merge<'a, T>(
    memory: impl Iterator<Item = (&'a [u8], T)>,
    runs: &[Arc<Run>],
    mut each: impl FnMut(&[u8], Option<T>, &mut dyn Iterator<Item = StoredValue<'_>>) -> StateResult,
) -> StateResult {
    // The cursor with the first key is the last one. Of equal keys, that is the one of the newest run.
    let mut cursors = Vec::new();
    for (age, run) in runs.iter().rev().enumerate() {
        insert_sorted(&mut cursors, (Box::new(run.cursor()?), age));
    }
    let (mut memory, mut equal) = (memory.peekable(), Vec::new());
    while let Some(mut newest) = cursors.pop() {
        let key = newest.0.key().expect("cursors at their end are dropped");
        while let Some((key, value)) = memory.next_if(|(other, _)| *other < key) {
            each(key, Some(value), &mut std::iter::empty())?;
        }
        while let Some(older) = cursors.pop_if(|(older, _)| older.key() == Some(key)) {
            equal.push(older);
        }
        let in_memory = memory.next_if(|(other, _)| *other == key).map(|(_, value)| value);
        each(key, in_memory, &mut [&newest].into_iter().chain(&equal).map(|(it, _)| it.value()))?;
        newest.0.advance()?;
        insert_sorted(&mut cursors, newest);
        while let Some(mut older) = equal.pop() {
            older.0.advance()?;
            insert_sorted(&mut cursors, older);
        }
    }
    memory.try_for_each(|(key, value)| each(key, Some(value), &mut std::iter::empty()))
}

/// Drops a cursor that is at its end.
fn insert_sorted<'a>(cursors: &mut Vec<AgedCursor<'a>>, new: AgedCursor<'a>) {
    if let key @ Some(_) = new.0.key() {
        let at = cursors.partition_point(|(other, age)| (key, new.1) < (other.key(), *age));
        cursors.insert(at, new);
    }
}

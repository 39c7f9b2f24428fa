//! Reads a table and runs together, in the order of their keys.

use std::sync::Arc;

use super::key::prefix;
use super::run::{Cursor, Run, StoredValue};
use super::storage::StateResult;

/// A cursor that is not at its end.
struct RunCursor<'a> {
    cursor: Box<Cursor<'a>>,
    /// The [`prefix`] of its key, which decides most comparisons.
    prefix: u128,
    /// The number of newer runs.
    age: usize,
}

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
        insert_sorted(&mut cursors, Box::new(run.cursor()?), age);
    }
    let mut memory = memory.map(|(key, value)| ((prefix(key), key), value)).peekable();
    let mut equal = Vec::new();
    while let Some(mut newest) = cursors.pop() {
        let key = newest.key();
        while let Some(((_, key), value)) = memory.next_if(|(other, _)| *other < key) {
            each(key, Some(value), &mut std::iter::empty())?;
        }
        while let Some(older) = cursors.pop_if(|older| older.key() == key) {
            equal.push(older);
        }
        let in_memory = memory.next_if(|(other, _)| *other == key).map(|(_, value)| value);
        let mut stored = std::iter::once(&newest).chain(&equal).map(|it| it.cursor.value());
        each(key.1, in_memory, &mut stored)?;
        loop {
            newest.cursor.advance()?;
            insert_sorted(&mut cursors, newest.cursor, newest.age);
            let Some(older) = equal.pop() else { break };
            newest = older;
        }
    }
    memory.try_for_each(|((_, key), value)| each(key, Some(value), &mut std::iter::empty()))
}

impl RunCursor<'_> {
    fn key(&self) -> (u128, &[u8]) {
        (self.prefix, self.cursor.key().expect("cursors at their end are dropped"))
    }
}

/// Drops a cursor that is at its end.
fn insert_sorted<'a>(cursors: &mut Vec<RunCursor<'a>>, cursor: Box<Cursor<'a>>, age: usize) {
    let Some(prefix) = cursor.key().map(prefix) else { return };
    let new = RunCursor { cursor, prefix, age };
    let at = cursors.partition_point(|other| match prefix == other.prefix {
        true => (new.key(), age) < (other.key(), other.age),
        false => prefix < other.prefix,
    });
    cursors.insert(at, new);
}

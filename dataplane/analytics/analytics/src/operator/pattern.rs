//! `MATCH_RECOGNIZE`: finds sequences of rows that fit a pattern. Returns a row with the captures of each match.
//!
//! Each row can begin a match, and all partial matches of a partition advance together. A complete match waits while one
//! that began earlier is still partial, because `AFTER MATCH SKIP` of the earlier one can discard it.

mod automaton;
mod capture;

use std::collections::BTreeMap;

use arrow_array::UInt32Array;
use arrow_cmp::make_comparator;
use arrow_schema::SortOptions;
use serde::{Deserialize, Serialize};

use super::keys::Keys;
use super::{Growth, Operator, Output, ValidParts};
use crate::expression::Expression;
use crate::rows::{BATCH, Rows, Scalar, array};
use crate::sql::flink::{AfterMatch, Quantifier};
use crate::state::{
    KeyedState, StateError, StatePart, StateResult, StateStorage, StateValue, Timers,
};
use automaton::{Automaton, CurrentRow, PartialMatch};
pub(crate) use capture::{Capture, CaptureFunction};

/// The limit for one partition. Each row is compared with all of them.
const PARTIAL_MATCHES_MAX: usize = 10_000;

#[derive(Clone, Debug)]
pub(crate) struct RowPattern {
    pub(crate) partition: Vec<Expression>,
    /// The columns that order rows of the same time.
    pub(crate) order: Vec<(usize, SortOptions)>,
    pub(crate) variables: Vec<Variable>,
    pub(crate) captures: Vec<Capture>,
    /// The number of captures that a match returns. Only conditions read the later ones.
    pub(crate) returned: usize,
    /// The last row of a match is less than this many milliseconds after the first.
    pub(crate) within: Option<i64>,
    pub(crate) after_match: AfterMatch<usize>,
}

#[derive(Clone, Debug)]
pub(crate) struct Variable {
    pub(crate) quantifier: Quantifier,
    /// Its columns are the captures. `None` accepts each row.
    pub(crate) condition: Option<Expression>,
}

pub(crate) struct Matcher {
    keys: Keys,
    /// Only those with partial matches.
    partitions: KeyedState<PartitionMatches>,
    /// Each partition has a timer that is not after the time at which its oldest partial match expires.
    deadlines: Timers,
    search: Search,
}

/// Finds the matches in a partition.
struct Search {
    pattern: RowPattern,
    automaton: Automaton,
    /// The times and captures of the matches that are not returned yet.
    results: Vec<(i64, Vec<Scalar>)>,
    results_bytes: usize,
    /// The limit for the partial matches of a partition. Each can have a copy of a long text.
    partial_bytes_max: usize,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct PartitionMatches {
    /// The number of the next row.
    rows: u64,
    /// In the order of their first rows.
    partial: Vec<PartialMatch>,
    /// The first complete match that began at each row.
    complete: BTreeMap<u64, PartialMatch>,
    complete_bytes: usize,
}

impl Matcher {
    pub(crate) fn new(pattern: &RowPattern, storage: &StateStorage) -> Matcher {
        Matcher {
            keys: Keys::new(&pattern.partition),
            partitions: KeyedState::new(storage.appender()),
            deadlines: Timers::new(storage),
            search: Search {
                pattern: pattern.clone(),
                automaton: Automaton::new(pattern),
                results: Vec::new(),
                results_bytes: 0,
                partial_bytes_max: storage.memory_bytes_max / 2,
            },
        }
    }

    /// Changes a partition, and keeps it if it has partial matches. It gets a timer if it is new, or if `has_fired`.
    fn update<R>(
        &mut self,
        key: &[u8],
        has_fired: bool,
        change: impl FnOnce(&mut Search, &mut PartitionMatches) -> R,
    ) -> StateResult<R> {
        self.partitions.update(key, |value| {
            let needs_timer = has_fired || value.is_none();
            let partition = value.get_or_insert_default();
            let result = change(&mut self.search, partition);
            match partition.partial.first().map(|oldest| self.search.deadline(oldest)) {
                None => *value = None,
                Some(Some(deadline)) if needs_timer => self.deadlines.add(deadline, key),
                Some(_) => {}
            }
            result
        })
    }

    /// Discards the partial matches that no row from `now` on can continue.
    fn expire(&mut self, now: i64, out: &mut dyn Output) -> StateResult {
        while let Some((deadline, key)) = self.deadlines.pop(now)? {
            self.update(&key, true, |search, partition| {
                partition.partial.retain(|partial| Some(deadline) < search.deadline(partial));
                search.release(partition, deadline, out);
            })?;
            self.search.flush_if_full(out)?;
        }
        Ok(())
    }
}

impl Search {
    /// Orders the rows of each time. The operator before this one returns them in the same batch.
    fn sorted(&self, rows: Rows) -> Rows {
        if self.pattern.order.is_empty() {
            return rows;
        }
        let comparators = self.pattern.order.iter().map(|(at, options)| {
            make_comparator(&rows.columns[*at], &rows.columns[*at], *options)
                .expect("all types can be compared")
        });
        let comparators: Vec<_> = comparators.collect();
        let mut order: Vec<usize> = (0..rows.len()).collect();
        order.sort_by(|&left, &right| {
            let by_time = rows.times.value(left).cmp(&rows.times.value(right));
            comparators
                .iter()
                .fold(by_time, |order, by_column| order.then_with(|| by_column(left, right)))
        });
        rows.take(&UInt32Array::from_iter_values(order.into_iter().map(|row| row as u32)))
    }

    /// Returns the size of the partial matches that include the row.
    fn add_row(
        &mut self,
        partition: &mut PartitionMatches,
        row: CurrentRow<'_>,
        out: &mut dyn Output,
    ) -> StateResult<usize> {
        let new = PartialMatch::empty(partition.rows, row.time);
        let (mut found, mut extended, mut bytes) = (Vec::new(), Ok(()), 0);
        for partial in partition.partial.iter().chain([&new]) {
            let known = found.len();
            // A fault ends its partial match. An earlier row can be the cause, and would fail all later ones.
            extended = extended.and(self.automaton.extend(partial, row, &mut found));
            bytes += found[known..].iter().map(PartialMatch::bytes).sum::<usize>();
            if self.partial_bytes_max < bytes {
                return Err(StateError::TooLarge("the state of a single key"));
            }
        }
        if let Err(fault) = extended {
            out.fail(row.time, fault);
        }
        partition.advance(found, &self.automaton);
        if PARTIAL_MATCHES_MAX < partition.partial.len() {
            return Err(StateError::TooManyMatches(PARTIAL_MATCHES_MAX));
        }
        self.release(partition, row.time, out);
        Ok(bytes)
    }

    /// Turns the complete matches that no earlier match can discard into results.
    fn release(&mut self, partition: &mut PartitionMatches, now: i64, out: &mut dyn Output) {
        while let Some((start, complete)) = partition.complete.first_key_value()
            && partition.partial.first().is_none_or(|partial| *start <= partial.start)
        {
            match self.automaton.results(complete, self.pattern.returned) {
                Ok(values) => {
                    self.results_bytes += values.iter().map(Scalar::heap_bytes).sum::<usize>();
                    self.results.push((now, values));
                }
                Err(fault) => out.fail(now, fault),
            }
            let next = match self.pattern.after_match {
                AfterMatch::PastLastRow => complete.end_of(usize::MAX),
                AfterMatch::NextRow => 0,
                AfterMatch::First(variable) => complete.end_of(variable),
                AfterMatch::Last(variable) => complete.end_of(variable + 1).saturating_sub(1),
            };
            partition.discard_before(next.max(start + 1));
        }
    }

    fn deadline(&self, partial: &PartialMatch) -> Option<i64> {
        self.pattern.within.map(|within| partial.start_time.saturating_add(within))
    }

    fn flush_if_full(&mut self, out: &mut dyn Output) -> StateResult {
        let is_full = BATCH.rows <= self.results.len() || BATCH.bytes <= self.results_bytes;
        if is_full { self.flush(out) } else { Ok(()) }
    }

    fn flush(&mut self, out: &mut dyn Output) -> StateResult {
        if self.results.is_empty() {
            return Ok(());
        }
        self.results_bytes = 0;
        let mut results = std::mem::take(&mut self.results);
        let times = results.iter().map(|(time, _)| *time).collect();
        let columns = self.pattern.captures[..self.pattern.returned].iter().enumerate().map(
            |(at, capture)| {
                array(
                    capture.kind(),
                    results
                        .iter_mut()
                        .map(|(_, values)| std::mem::replace(&mut values[at], Scalar::Null)),
                )
            },
        );
        out.push(Rows { times, columns: columns.collect() })
    }
}

impl PartitionMatches {
    /// Replaces the partial matches by those that include the next row.
    fn advance(&mut self, mut found: Vec<PartialMatch>, automaton: &Automaton) {
        self.rows += 1;
        for complete in found.extract_if(.., |partial| automaton.is_complete(partial)) {
            self.complete.entry(complete.start).or_insert_with(|| {
                self.complete_bytes += complete.bytes();
                complete
            });
        }
        self.partial = found;
    }

    fn discard_before(&mut self, row: u64) {
        self.partial.retain(|partial| row <= partial.start);
        while let Some(first) = self.complete.first_entry().filter(|first| *first.key() < row) {
            self.complete_bytes -= first.remove().bytes();
        }
    }
}

impl StateValue for PartitionMatches {
    fn heap_bytes(&self) -> usize {
        self.complete_bytes + self.partial.iter().map(PartialMatch::bytes).sum::<usize>()
    }
}

impl Operator for Matcher {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let (rows, mut growth) = (self.search.sorted(rows), Growth::default());
        let mut parts = ValidParts::new(rows);
        while let Some((rows, (keys, batch))) = parts
            .next(out, |rows| Ok((self.keys.encode(rows)?, self.search.automaton.evaluate(rows)?)))
        {
            for (index, time) in rows.times.values().iter().copied().enumerate() {
                self.expire(time, out)?;
                let row = CurrentRow { batch: &batch, index, time };
                let bytes = self.update(keys.key(index), false, |search, partition| {
                    search.add_row(partition, row, out)
                })??;
                self.search.flush_if_full(out)?;
                growth.add(bytes, || self.state(), out)?;
            }
        }
        self.search.flush(out)
    }

    fn advance(&mut self, _: usize, bound: i64, out: &mut dyn Output) -> StateResult<i64> {
        self.expire(bound, out)?;
        self.search.flush(out).map(|()| bound)
    }

    fn due(&self, _: i64) -> Option<i64> {
        self.deadlines.first_time()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.partitions, &mut self.deadlines]
    }
}

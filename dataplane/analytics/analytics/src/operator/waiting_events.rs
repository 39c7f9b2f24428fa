//! Rows that wait until all earlier ones are there. Rows of the same time keep the order in which they arrived.

use std::collections::BTreeMap;
use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{Int64Array, UInt32Array};

use super::Output;
use crate::rows::{BATCH, Rows};
use crate::state::{
    Appender, Checkpoint, Loader, STORED_BATCH, StateError, StatePart, StateResult, StateStorage,
    Stored,
};

/// Fewer rows are collected before they become a batch.
const BATCH_ROWS_MIN: usize = 256;

/// The time of a row, and its number in the order of arrival. While a row waits, the number is its last column.
type SortKey = (i64, i64);

pub(super) struct WaitingEvents {
    /// Sorted batches by their first rows, each with the memory that it keeps. They can overlap.
    batches: BTreeMap<SortKey, (Stored<Rows>, usize)>,
    memory_bytes: usize,
    /// The rows that came after those of the batches, and their earliest time.
    recent: Vec<Rows>,
    recent_start: i64,
    next_number: i64,
    /// True to pass on rows of the same time in one batch.
    keeps_peers: bool,
    appender: Appender,
}

fn sort_keys(rows: &Rows) -> impl Fn(usize) -> SortKey {
    let numbers = rows.columns[rows.columns.len() - 1].as_primitive::<Int64Type>().values();
    |row| (rows.times.value(row), numbers[row])
}

/// The number of sorted rows that come before `end`.
fn count_before(rows: &Rows, end: SortKey) -> usize {
    let peers =
        rows.count_before(end.0)..rows.times.values().partition_point(|time| *time <= end.0);
    let numbers = rows.columns[rows.columns.len() - 1].as_primitive::<Int64Type>().values();
    peers.start + numbers[peers].partition_point(|number| *number < end.1)
}

/// Joins batches, and sorts their rows.
fn sorted(batches: &[Rows]) -> Rows {
    let rows = Rows::concat(batches);
    let key = sort_keys(&rows);
    if (0..rows.len()).is_sorted_by_key(&key) {
        return rows.clone();
    }
    let mut order: Vec<u32> = (0..).take(rows.len()).collect();
    order.sort_by_key(|row| key(*row as usize));
    rows.take(&UInt32Array::from(order))
}

impl WaitingEvents {
    pub(super) fn new(keeps_peers: bool, storage: &StateStorage) -> WaitingEvents {
        WaitingEvents {
            batches: BTreeMap::new(),
            memory_bytes: 0,
            recent: Vec::new(),
            recent_start: i64::MAX,
            next_number: 0,
            keeps_peers,
            appender: storage.appender(),
        }
    }

    pub(super) fn add(&mut self, mut rows: Rows) {
        let Some(start) = rows.times.values().iter().min() else { return };
        self.recent_start = self.recent_start.min(*start);
        let numbers = self.next_number..self.next_number + rows.len() as i64;
        self.next_number = numbers.end;
        rows.columns.push(Arc::new(Int64Array::from_iter_values(numbers)));
        self.recent.push(rows);
        let (count, bytes) =
            self.recent.iter().fold((0, 0), |sum, rows| (sum.0 + rows.len(), sum.1 + rows.bytes()));
        if BATCH_ROWS_MIN <= count || BATCH.bytes <= 2 * bytes {
            self.sort_recent();
        }
    }

    fn sort_recent(&mut self) {
        if !self.recent.is_empty() {
            let rows = sorted(&std::mem::take(&mut self.recent));
            self.insert(rows, 0);
            self.recent_start = i64::MAX;
        }
    }

    /// A slice of a batch keeps the memory of the whole, which is `kept_bytes`.
    fn insert(&mut self, rows: Rows, kept_bytes: usize) {
        let first = sort_keys(&rows)(0);
        let rows = Stored::new(rows);
        let bytes = rows.memory_bytes().max(kept_bytes);
        self.memory_bytes += bytes;
        self.batches.insert(first, (rows, bytes));
    }

    /// The lowest limit that passes on a row.
    pub(super) fn due(&self) -> Option<i64> {
        let sorted = self.batches.keys().next().map_or(i64::MAX, |(start, _)| *start);
        sorted.min(self.recent_start).checked_add(1)
    }

    /// Passes on the rows before `limit`, in the order of their times.
    pub(super) fn emit_before(&mut self, limit: i64, out: &mut dyn Output) -> StateResult {
        if self.recent_start < limit {
            self.sort_recent();
        }
        while self.batches.keys().next().is_some_and(|(start, _)| *start < limit) {
            let mut rows = self.take_next(limit)?;
            rows.columns.pop();
            match self.keeps_peers {
                true => out.push(rows)?,
                false => rows.chunks(BATCH).try_for_each(|rows| out.push(rows))?,
            }
        }
        Ok(())
    }

    /// Removes about one batch of the earliest rows.
    fn take_next(&mut self, limit: i64) -> StateResult<Rows> {
        let (mut taken, mut taken_bytes, mut end) = (Vec::new(), 0, (i64::MIN, 0));
        while end < (limit, 0)
            && let Some((_, (rows, bytes))) = self.batches.pop_first()
        {
            self.memory_bytes -= bytes;
            let rows = rows.load()?;
            taken_bytes += rows.bytes();
            taken.push((Arc::clone(&rows), bytes.max(rows.bytes())));
            if self.keeps_peers && self.appender.storage().memory_bytes_max / 2 < taken_bytes {
                return Err(StateError::TooLarge("the batch with all rows of one time"));
            }
            // No other batch has a row before `end`.
            end = self.batches.keys().next().map_or((limit, 0), |first| (limit, 0).min(*first));
            end.1 = if self.keeps_peers { 0 } else { end.1 };
            // Counting after each batch would take quadratic time.
            if taken.len().is_power_of_two() {
                let ready = taken.iter().map(|(rows, _)| rows.slice(0, count_before(rows, end)));
                let (count, bytes) =
                    ready.fold((0, 0), |sum, rows| (sum.0 + rows.len(), sum.1 + rows.bytes()));
                if BATCH.rows <= 4 * count || BATCH.bytes <= 4 * bytes {
                    break;
                }
            }
        }
        let mut ready = Vec::new();
        for (rows, bytes) in taken {
            let count = count_before(&rows, end);
            ready.push(rows.slice(0, count));
            if count < rows.len() {
                self.insert(rows.slice(count, rows.len() - count), bytes);
            }
        }
        Ok(sorted(&ready))
    }
}

impl StatePart for WaitingEvents {
    fn memory_bytes(&mut self) -> usize {
        self.memory_bytes
    }

    /// Writes the batches as small ones that do not overlap, so that reading the earliest rows loads only few of them.
    fn spill(&mut self) -> StateResult {
        self.sort_recent();
        let in_memory =
            self.batches.extract_if(.., |_, (_, bytes)| 0 < *bytes).map(|(_, batch)| batch);
        let mut in_memory = in_memory.collect::<Vec<_>>().into_iter();
        while 0 < in_memory.len() {
            let (mut group, mut group_bytes) = (Vec::new(), 0);
            while group_bytes <= self.appender.storage().temporary_bytes_max() / 2
                && let Some((rows, bytes)) = in_memory.next()
            {
                group.push(Rows::clone(&*rows.load()?));
                group_bytes += bytes;
            }
            for rows in sorted(&group).chunks(STORED_BATCH) {
                let first = sort_keys(&rows)(0);
                let mut rows = Stored::new(rows);
                rows.spill(&self.appender)?;
                self.batches.insert(first, (rows, 0));
            }
        }
        self.memory_bytes = 0;
        Ok(())
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        self.sort_recent();
        checkpoint.value(&(self.next_number, self.batches.keys().collect::<Vec<_>>()))?;
        self.batches.values().for_each(|(rows, _)| rows.save(&self.appender, checkpoint));
        Ok(())
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        let firsts: Vec<SortKey>;
        (self.next_number, firsts) = loader.value()?;
        let batches = firsts.into_iter().map(|first| Ok((first, (Stored::restore(loader)?, 0))));
        self.batches = batches.collect::<StateResult<_>>()?;
        Ok(())
    }
}

//! Rows in the order in which they were added. Each has a number, from 0.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::checkpoint::{Checkpoint, Loader, StatePart};
use super::storage::{Appender, StateResult};
use super::stored::{Encode, Stored};
use crate::rows::{BatchSize, Rows};

/// Smaller batches are joined. To read one spilled row, its whole batch is read.
pub(crate) const STORED_BATCH: BatchSize = BatchSize { rows: 1_024, bytes: 128 << 10 };
/// The memory for spilled batches that were read again.
const CACHE_BYTES_MAX: usize = 4 << 20;

pub(crate) struct RowQueue {
    /// The batches with the numbers of their first rows.
    batches: VecDeque<(u64, Stored<Rows>)>,
    /// The numbers of the first row that was not removed, and of the next new one.
    start: u64,
    end: u64,
    memory_bytes: usize,
    /// The batches before this row are spilled.
    spilled_end: u64,
    cache: BTreeMap<u64, Arc<Rows>>,
    cache_bytes: usize,
    appender: Appender,
}

impl RowQueue {
    pub(crate) fn new(appender: Appender) -> RowQueue {
        RowQueue {
            batches: VecDeque::new(),
            start: 0,
            end: 0,
            memory_bytes: 0,
            spilled_end: 0,
            cache: BTreeMap::new(),
            cache_bytes: 0,
            appender,
        }
    }

    pub(crate) fn start(&self) -> u64 {
        self.start
    }

    pub(crate) fn end(&self) -> u64 {
        self.end
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.start == self.end
    }

    /// Removes all rows, and returns them.
    pub(crate) fn take(&mut self) -> RowQueue {
        std::mem::replace(self, RowQueue::new(self.appender.clone()))
    }

    pub(crate) fn push(&mut self, mut rows: Rows) {
        if rows.is_empty() {
            return;
        }
        let mut first = self.end;
        self.end += rows.len() as u64;
        // Only batches of about the same size are joined, so that a row is copied few times.
        while let Some((number, last)) = self.batches.back()
            && let Some(earlier) = last.in_memory()
            && earlier.len() <= rows.len()
            && earlier.len() + rows.len() <= STORED_BATCH.rows
            && earlier.bytes() + rows.bytes() <= STORED_BATCH.bytes
        {
            (first, rows) = (*number, Rows::concat(&[earlier.clone(), rows]));
            self.memory_bytes -= last.memory_bytes();
            self.batches.pop_back();
        }
        let rows = Stored::new(rows);
        self.memory_bytes += rows.memory_bytes();
        self.batches.push_back((first, rows));
    }

    /// Adds rows that will be read one by one.
    pub(crate) fn push_in_small_batches(&mut self, rows: &Rows) {
        rows.chunks(STORED_BATCH).for_each(|rows| self.push(rows));
    }

    /// Adds rows that are needed only during this step. Spills if they are many.
    pub(crate) fn push_temporary(&mut self, rows: Rows) -> StateResult {
        self.push(rows);
        if self.appender.storage().temporary_bytes_max() < self.memory_bytes {
            self.spill()
        } else {
            Ok(())
        }
    }

    /// The batch with a row, and the position of the row in it.
    pub(crate) fn batch_of(&mut self, number: u64) -> StateResult<(Arc<Rows>, usize)> {
        let (first, stored) =
            &self.batches[self.batches.partition_point(|(first, _)| *first <= number) - 1];
        let row = (number - first) as usize;
        if stored.in_memory().is_some() {
            return Ok((stored.load()?, row));
        }
        if let Some(rows) = self.cache.get(first) {
            return Ok((Arc::clone(rows), row));
        }
        let rows = stored.load()?;
        if CACHE_BYTES_MAX < self.cache_bytes {
            (self.cache, self.cache_bytes) = (BTreeMap::new(), 0);
        }
        self.cache_bytes += rows.memory_bytes();
        self.cache.insert(*first, Arc::clone(&rows));
        Ok((rows, row))
    }

    /// The rows from a number to the end of their batch. `None` at the end of the queue.
    pub(crate) fn rows_from(&mut self, number: u64) -> StateResult<Option<Rows>> {
        if self.end <= number {
            return Ok(None);
        }
        let (rows, row) = self.batch_of(number)?;
        Ok(Some(rows.slice(row, rows.len() - row)))
    }

    /// Calls `each` for all batches.
    pub(crate) fn for_each(&mut self, mut each: impl FnMut(Rows) -> StateResult) -> StateResult {
        let mut number = self.start;
        while let Some(rows) = self.rows_from(number)? {
            number += rows.len() as u64;
            each(rows)?;
        }
        Ok(())
    }

    /// The first rows, in one batch.
    pub(crate) fn front(&mut self) -> StateResult<Option<Rows>> {
        self.rows_from(self.start)
    }

    /// The lowest limit for which [`pop_before`](Self::pop_before) can return a row. It reads no file to find out.
    pub(crate) fn due(&self) -> Option<i64> {
        let (first, stored) = self.batches.front()?;
        let rows = stored.in_memory().or_else(|| self.cache.get(first).map(|rows| &**rows));
        let time = rows.map(|rows| rows.times.value((self.start - first) as usize));
        Some(time.map_or(i64::MIN, |time| time.saturating_add(1)))
    }

    /// Removes and returns the rows of the first batch that are before `limit`.
    pub(crate) fn pop_before(&mut self, limit: i64) -> StateResult<Option<Rows>> {
        let Some(rows) = self.front()? else { return Ok(None) };
        let count = rows.count_before(limit);
        self.remove_before(self.start + count as u64);
        Ok((0 < count).then(|| rows.slice(0, count)))
    }

    pub(crate) fn remove_before(&mut self, number: u64) {
        self.start = self.start.max(number);
        while self.batches.get(1).map_or(self.end, |(next, _)| *next) <= self.start
            && let Some((first, removed)) = self.batches.pop_front()
        {
            self.memory_bytes -= removed.memory_bytes();
            self.cache_bytes -= self.cache.remove(&first).map_or(0, |rows| rows.memory_bytes());
        }
    }
}

impl StatePart for RowQueue {
    fn memory_bytes(&mut self) -> usize {
        const BATCH_BYTES: usize = 128;
        self.memory_bytes + self.batches.len() * BATCH_BYTES
    }

    fn spill(&mut self) -> StateResult {
        let first = self.batches.partition_point(|(first, _)| *first < self.spilled_end);
        self.batches.range_mut(first..).try_for_each(|(_, rows)| rows.spill(&self.appender))?;
        (self.memory_bytes, self.spilled_end) = (0, self.end);
        Ok(())
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        let firsts: Vec<u64> = self.batches.iter().map(|(first, _)| *first).collect();
        checkpoint.value(&(self.start, self.end, firsts))?;
        self.batches.iter().for_each(|(_, rows)| rows.save(&self.appender, checkpoint));
        Ok(())
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        let firsts: Vec<u64>;
        (self.start, self.end, firsts) = loader.value()?;
        let batches = firsts.into_iter().map(|first| Ok((first, Stored::restore(loader)?)));
        (self.batches, self.spilled_end) = (batches.collect::<StateResult<_>>()?, self.end);
        Ok(())
    }
}

//! Rows that wait until all earlier ones are there.

use std::collections::BTreeMap;

use super::Output;
use crate::rows::{BATCH, Rows};
use crate::state::{Appender, Checkpoint, Loader, StatePart, StateResult, StateStorage, Stored};

/// Fewer rows are collected before they become a batch.
const BATCH_ROWS_MIN: usize = 256;

pub(super) struct WaitingEvents {
    /// Sorted batches. The key is the first time, and the number of the batch.
    batches: BTreeMap<(i64, u64), Stored<Rows>>,
    count: u64,
    /// The rows that came after those of the batches, and their earliest time.
    recent: Vec<Rows>,
    recent_start: i64,
    /// The size of the batches.
    memory_bytes: usize,
    /// True to return rows of the same time in one batch.
    keeps_peers: bool,
    appender: Appender,
}

impl WaitingEvents {
    pub(super) fn new(keeps_peers: bool, storage: &StateStorage) -> WaitingEvents {
        WaitingEvents {
            batches: BTreeMap::new(),
            count: 0,
            recent: Vec::new(),
            recent_start: i64::MAX,
            memory_bytes: 0,
            keeps_peers,
            appender: storage.appender(),
        }
    }

    pub(super) fn add(&mut self, rows: Rows) {
        let Some(start) = rows.times.values().iter().min() else { return };
        self.recent_start = self.recent_start.min(*start);
        self.recent.push(rows);
        let (count, bytes) =
            self.recent.iter().fold((0, 0), |sum, rows| (sum.0 + rows.len(), sum.1 + rows.bytes()));
        if BATCH_ROWS_MIN <= count || BATCH.bytes <= 2 * bytes {
            self.sort_recent();
        }
    }

    fn sort_recent(&mut self) {
        if !self.recent.is_empty() {
            let rows = Rows::concat(&std::mem::take(&mut self.recent)).sorted_by_time();
            self.insert(self.count, rows);
            (self.count, self.recent_start) = (self.count + 1, i64::MAX);
        }
    }

    fn insert(&mut self, number: u64, rows: Rows) {
        let (start, rows) = (rows.times.value(0), Stored::new(rows));
        self.memory_bytes += rows.memory_bytes();
        self.batches.insert((start, number), rows);
    }

    /// Removes and returns the rows before `limit`, in the order of their times.
    pub(super) fn emit_before(&mut self, limit: i64, out: &mut dyn Output) -> StateResult {
        if self.recent_start < limit {
            self.sort_recent();
        }
        while let Some(start) = self.start().filter(|start| *start < limit) {
            out.push(self.take_next(start, limit)?)?;
        }
        Ok(())
    }

    fn start(&self) -> Option<i64> {
        self.batches.keys().next().map(|(start, _)| *start)
    }

    /// Removes about one batch of the earliest rows, which are at `start`.
    fn take_next(&mut self, start: i64, limit: i64) -> StateResult<Rows> {
        let (mut taken, mut end) = (Vec::new(), start);
        while end < limit
            && let Some(((_, number), rows)) = self.batches.pop_first()
        {
            self.memory_bytes -= rows.memory_bytes();
            taken.push((number, rows.load()?));
            // The other batches have no earlier row. Theirs of the first time arrived after these.
            end = self.start().unwrap_or(limit).min(limit);
            if end == start && self.keeps_peers || !taken.len().is_power_of_two() {
                continue;
            }
            let ready =
                taken.iter().map(|(_, rows)| rows.slice(0, rows.count_before(end.max(start + 1))));
            let (count, bytes) =
                ready.fold((0, 0), |sum, rows| (sum.0 + rows.len(), sum.1 + rows.bytes()));
            if BATCH.rows <= 2 * count || BATCH.bytes <= 2 * bytes {
                break;
            }
        }
        // Rows of the same time keep the order in which they arrived.
        taken.sort_unstable_by_key(|(number, _)| *number);
        let mut ready = Vec::new();
        for (number, rows) in taken {
            let count = rows.count_before(end.max(start + 1));
            ready.push(rows.slice(0, count));
            if count < rows.len() {
                self.insert(number, rows.slice(count, rows.len() - count));
            }
        }
        Ok(Rows::concat(&ready).sorted_by_time())
    }
}

impl StatePart for WaitingEvents {
    fn memory_bytes(&mut self) -> usize {
        self.memory_bytes
    }

    fn spill(&mut self) -> StateResult {
        self.sort_recent();
        self.batches.values_mut().try_for_each(|rows| rows.spill(&self.appender))?;
        self.memory_bytes = 0;
        Ok(())
    }

    fn save(&mut self, checkpoint: &mut Checkpoint) -> StateResult {
        self.sort_recent();
        checkpoint.value(&(self.count, self.batches.keys().collect::<Vec<_>>()))?;
        self.batches.values().for_each(|rows| rows.save(&self.appender, checkpoint));
        Ok(())
    }

    fn restore(&mut self, loader: &mut Loader<'_>) -> StateResult {
        let keys: Vec<(i64, u64)>;
        (self.count, keys) = loader.value()?;
        let batches = keys.into_iter().map(|key| Ok((key, Stored::restore(loader)?)));
        self.batches = batches.collect::<StateResult<_>>()?;
        Ok(())
    }
}

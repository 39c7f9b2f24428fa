//! Decides which records of a shard go to the function next, and how far the shard is finished.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Instant;

use model::{DeliveryRecord, Offset, Origin, UnixMillis};
use resource_rules::delivery::BatchRules;

use crate::event::{Mapping, RECORDS_BYTES_MAX};
use crate::lane::{Lane, Now, QueuedRecord};
use crate::response::CallResult;
use crate::task::Task;

/// The records of one shard that are read and not finished. Each partition key belongs to one lane, and the lanes run
/// concurrently.
pub struct Schedule {
    mapping: Mapping,
    lanes: Vec<Lane>,
    read_end: Offset,
    /// The offset after the last record that was part of a task.
    started_end: Offset,
    /// All records that have arrived before this time are read.
    watermark: UnixMillis,
    /// True when no more records will be added.
    is_draining: bool,
}

impl Schedule {
    #[must_use]
    pub fn new(mapping: Mapping, rules: BatchRules, start: Offset) -> Schedule {
        let lanes = (0..rules.parallelization_factor as usize)
            .map(|number| Lane::new(number, rules))
            .collect();
        Schedule {
            mapping,
            lanes,
            read_end: start,
            started_end: start,
            watermark: UnixMillis(0),
            is_draining: false,
        }
    }

    /// Adds the records before `read_end` that have passed the filters.
    pub fn add(
        &mut self,
        records: Vec<DeliveryRecord>,
        read_end: Offset,
        watermark: UnixMillis,
        read_at: Instant,
    ) {
        for record in records {
            let hash =
                BuildHasherDefault::<DefaultHasher>::default().hash_one(&record.partition_key);
            let (lane, bytes) =
                (hash as usize % self.lanes.len(), self.mapping.record_bytes(&record));
            self.lanes[lane].push(QueuedRecord { record, bytes, read_at });
        }
        (self.read_end, self.watermark) = (read_end, watermark);
    }

    /// The shard has ended, and so does its tumbling window.
    pub fn close(&mut self) {
        (self.is_draining, self.watermark) = (true, UnixMillis(u64::MAX));
    }

    /// Keeps only the records with which all lanes reach the same position, so that the next start repeats none. An open
    /// tumbling window is repeated, because its state is only in memory.
    pub fn stop(&mut self) {
        let dropped = self.lanes.iter_mut().filter_map(|lane| lane.truncate(self.started_end));
        self.read_end = dropped.min().unwrap_or(self.read_end);
        (self.is_draining, self.watermark) = (true, UnixMillis(0));
    }

    /// `bytes_max` is the memory for this shard.
    #[must_use]
    pub fn needs_records(&self, bytes_max: usize) -> bool {
        !self.is_draining
            && !self.is_full(bytes_max)
            && !self.lanes.iter().all(Lane::has_full_batch)
    }

    fn is_full(&self, bytes_max: usize) -> bool {
        let useful = 2 * RECORDS_BYTES_MAX * self.lanes.len();
        bytes_max.min(useful) <= self.lanes.iter().map(Lane::bytes).sum()
    }

    /// The tasks that can begin now. Their lanes are busy until [`end_call`](Self::end_call) or
    /// [`end_discard`](Self::end_discard).
    pub fn start_tasks(&mut self, now: Now, bytes_max: usize) -> Vec<Task> {
        let may_wait = !self.is_draining && !self.is_full(bytes_max);
        let tasks = Vec::from_iter(
            self.lanes.iter_mut().filter_map(|lane| lane.start_task(now, self.watermark, may_wait)),
        );
        let ends =
            tasks.iter().filter_map(|task| Some(task.records.last()?.origin.offset.advance(1)));
        self.started_end = ends.fold(self.started_end, Offset::max);
        tasks
    }

    /// `random` is uniform in 0..1.
    pub fn end_call(&mut self, lane: usize, result: CallResult, now: Instant, random: f64) {
        self.lanes[lane].end_call(result, now, random);
    }

    pub fn end_discard(&mut self, lane: usize) {
        self.lanes[lane].end_discard();
    }

    /// The number of failed calls in a row and the last error, if the lane waits for a retry.
    #[must_use]
    pub fn failure(&self, lane: usize) -> Option<(u32, &str)> {
        self.lanes[lane].failure()
    }

    /// The time at which the next pause or batching window ends.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        self.lanes.iter().filter_map(Lane::deadline).min()
    }

    /// The first record that is not finished.
    #[must_use]
    pub fn oldest(&self) -> Option<Origin> {
        self.lanes.iter().filter_map(Lane::oldest).min()
    }

    /// All records before this offset are processed, discarded or filtered out.
    #[must_use]
    pub fn position(&self) -> Offset {
        self.oldest().map_or(self.read_end, |origin| origin.offset)
    }
}

#[cfg(test)]
mod tests;

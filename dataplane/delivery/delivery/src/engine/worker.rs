//! Delivers one shard, window by window.
//!
//! ```text
//!  read ─► process ─► fill objects and batches
//!                         │ one is full                         │ the interval is over, or memory is short
//!                         ▼                                     ▼
//!          store the current end                  store the end of the window
//!          deliver what is full                   deliver the rest
//!                                                 store the end as the new position
//! ```
//!
//! The names of a window's objects and batches are derived from its start. If a crash interrupts the delivery,
//! the window is delivered again from the same start to the same end, and replaces the earlier objects. For
//! that, the end is stored durably before any record is delivered. All objects of a window except the last end
//! at a fixed size, so they are the same in each run.
//!
//! The version of the delivery stream is part of the names. A window that was begun before an edit keeps its
//! version. If the edit changes the content or the boundaries of objects, the repeated window has other names
//! nevertheless, so that a late upload cannot replace other records. Some records of this window may then be
//! there twice.
//!
//! A restored or repaired shard can have fewer records than a window that it delivered before. So its *history* is part of
//! the names too, and the shorter window replaces nothing.

use std::sync::Arc;
use std::time::Duration;

use connectors::text::one_line;
use consumer::{ReaderError, ShardReader};
use model::{DeliveryRecord, Offset, Origin, SequenceNumber, Shard, ShardId, UnixMillis};
use shard::Unavailable;
use shard::{OwnedRecord, ReadError};
use tokio::sync::watch;
use tokio::time::Instant;

use super::pipeline::Pipeline;
use super::retry;
use super::status::ShardStatus;
use super::stop::{Stop, stop_requested};
use super::window::{Window, WindowError};

pub(super) const READ_BYTES_MAX: usize = 1 << 20;
const READ_RECORDS_MAX: usize = 10_000;
/// The longest time that a read waits for records while earlier ones are not delivered.
pub(super) const READ_WAIT: Duration = Duration::from_secs(1);
/// The same while there are none.
pub(super) const IDLE_READ_WAIT: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) enum WorkerEnd {
    /// The shard is closed and completely delivered.
    Finished,
    /// The delivery stream was stopped.
    Stopped,
    /// Another process reads the shard.
    Held,
    /// The shard could not be read. The next worker starts at the last stored position.
    Failed(String),
    /// Records could not be fetched, decrypted, processed or packed, which is likely to happen to the next worker too.
    FailedWindow(String),
}

impl From<ReadError> for WorkerEnd {
    fn from(error: ReadError) -> WorkerEnd {
        match error {
            ReadError::NoKey(_) | ReadError::Unavailable(Unavailable::Bucket(_)) => {
                WorkerEnd::FailedWindow(error.to_string())
            }
            _ => WorkerEnd::Failed(error.to_string()),
        }
    }
}

impl From<ReaderError> for WorkerEnd {
    fn from(error: ReaderError) -> WorkerEnd {
        match error {
            ReaderError::Held => WorkerEnd::Held,
            ReaderError::Read(error) => error.into(),
            ReaderError::Checkpoint(_) => WorkerEnd::Failed(error.to_string()),
        }
    }
}

impl From<WindowError> for WorkerEnd {
    fn from(error: WindowError) -> WorkerEnd {
        WorkerEnd::FailedWindow(one_line(&error))
    }
}

/// Delivers a shard until the shard ends, the delivery stops or an error occurs.
pub(crate) async fn run(
    pipeline: Arc<Pipeline>,
    shard: Shard,
    history: u128,
    reader: ShardReader,
    stopped: watch::Receiver<Stop>,
) -> WorkerEnd {
    let status = pipeline.shard_status(shard.id);
    let _status_guard = StatusGuard { pipeline: Arc::clone(&pipeline), shard: shard.id };
    let mut worker = Worker { pipeline, status, shard, history, reader, stopped };
    worker.report_backlog(None);
    if let Err(ended) = worker.wait_for_columns().await {
        return ended;
    }
    loop {
        if let Err(ended) = worker.deliver_window().await {
            return ended;
        }
    }
}

/// Removes the status of a shard when its worker ends for any reason.
pub(super) struct StatusGuard {
    pub(super) pipeline: Arc<Pipeline>,
    pub(super) shard: ShardId,
}

impl Drop for StatusGuard {
    fn drop(&mut self) {
        self.pipeline.status.forget(self.shard);
    }
}

struct Worker {
    pipeline: Arc<Pipeline>,
    status: Arc<ShardStatus>,
    shard: Shard,
    /// 0 for a shard that was never restored or repaired.
    history: u128,
    reader: ShardReader,
    stopped: watch::Receiver<Stop>,
}

/// The conditions that end the current window.
struct WindowEnd {
    /// The end that was stored before a restart. The repeated window has to end at the same offset.
    fixed: Option<Offset>,
    /// The end that is stored now. No record behind it was delivered.
    stored: Option<Offset>,
    /// The version of the delivery stream that began the window.
    version: u64,
    /// The time when the window has to end. Set when its first record is read.
    deadline: Option<Instant>,
}

impl Worker {
    /// Waits until the columns are known, so that no record is read before.
    async fn wait_for_columns(&mut self) -> Result<(), WorkerEnd> {
        let Some(columns) = self.pipeline.output.columns() else { return Ok(()) };
        tokio::select! {
            _ = retry::converter(&self.pipeline.context, &self.status, columns) => Ok(()),
            () = stop_requested(&mut self.stopped) => Err(WorkerEnd::Stopped),
        }
    }

    /// Returns `Err` whenever the worker ends, also at the regular end of its shard.
    async fn deliver_window(&mut self) -> Result<(), WorkerEnd> {
        let start = self.reader.cursor.next();
        let (stored, version) = (self.reader.window_end(), self.reader.window_version());
        let mut until = WindowEnd { fixed: stored, stored, version, deadline: None };
        let mut id = self.pipeline.window_id(version, self.shard.id, start);
        id.settings_hash ^= self.history;
        let mut window = Window::new(&self.pipeline, Arc::clone(&self.status), id);
        let ended = self.gather(&mut window, &mut until).await?;
        let end = self.reader.cursor.next();
        let is_finished = matches!(ended, Some(WorkerEnd::Finished));
        // A restored shard can end before its stored window does. Its objects have new names.
        if until.stored.is_some_and(|stored| end < stored) && !is_finished {
            // A shorter window would not replace all objects that were delivered before the restart.
            return Err(ended.unwrap_or(WorkerEnd::Stopped));
        }
        if start < end || is_finished {
            if until.stored != Some(end) {
                self.reader.extend_window(end, version).await?;
            }
            window.finish().await?;
            self.reader.finish_window(end).await?;
            self.pipeline.status.record_finished_window(self.shard.id);
        }
        self.report_backlog(None);
        ended.map_or(Ok(()), Err)
    }

    /// Reads records into the window until it ends. Returns a reason if the worker ends with it.
    async fn gather(
        &mut self,
        window: &mut Window,
        until: &mut WindowEnd,
    ) -> Result<Option<WorkerEnd>, WorkerEnd> {
        loop {
            let Some(records_max) = self.records_left(until) else { return Ok(None) };
            let bytes_max = self.pipeline.context.memory.allowance().min(READ_BYTES_MAX);
            let now = Instant::now();
            let left = until.deadline.map(|deadline| deadline.saturating_duration_since(now));
            let wait = left.map_or(IDLE_READ_WAIT, |left| left.min(READ_WAIT));
            let mut reply = tokio::select! {
                reply = self.reader.cursor.read(bytes_max, records_max, wait) => reply?,
                () = stop_requested(&mut self.stopped) => return Ok(Some(WorkerEnd::Stopped)),
            };
            let taken = window.add_unprocessed(reply.records().map(|(record, _)| record.data))?;
            reply.keep(reply.from().advance(taken as u64)..self.reader.cursor.next());
            let records: Vec<DeliveryRecord> =
                reply.owned_records().map(|record| delivery_record(&self.shard, record)).collect();
            drop(reply);
            self.pipeline.report_expired(self.shard.id, self.reader.cursor.take_expired());
            let is_empty = taken == 0 && records.is_empty();
            if is_empty && self.reader.cursor.is_at_end() {
                return Ok(Some(WorkerEnd::Finished));
            }
            if !is_empty {
                let interval = self.pipeline.interval;
                until.deadline.get_or_insert_with(|| Instant::now() + interval);
                let end = self.reader.cursor.next();
                if until.stored < Some(end) && window.may_deliver(&records) {
                    self.reader.extend_window(end, until.version).await?;
                    until.stored = Some(end);
                }
                // Adding records can wait for the destination.
                let first = records.first().map(|record| record.origin.arrival);
                self.report_backlog(window.oldest().or(first));
                window.add_records(records).await?;
            }
            window.call_if_due().await?;
            let is_drained = is_empty && self.pipeline.status.is_draining();
            let is_late = until.deadline.is_some_and(|it| is_drained || it <= Instant::now());
            if until.fixed.is_none() && (is_late || window.is_over()) {
                return Ok(None);
            }
        }
    }

    fn report_backlog(&self, oldest: Option<UnixMillis>) {
        self.status.set_position(self.reader.shard(), self.reader.cursor.next());
        self.status.set_oldest(oldest);
        self.pipeline.update_freshness();
    }

    /// The number of records that may be read now; `None` at the end of the window.
    fn records_left(&self, until: &WindowEnd) -> Option<usize> {
        let Some(end) = until.fixed else { return Some(READ_RECORDS_MAX) };
        let left = end.0.saturating_sub(self.reader.cursor.next().0);
        let left = usize::try_from(left).unwrap_or(usize::MAX).min(READ_RECORDS_MAX);
        (0 < left).then_some(left)
    }
}

pub(super) fn delivery_record(shard: &Shard, record: OwnedRecord) -> DeliveryRecord {
    let OwnedRecord { offset, partition_key, data, timestamp } = record;
    let (shard, created) = (shard.id, shard.created);
    let sequence_number = SequenceNumber::of_record(shard, created, offset, timestamp);
    let origin = Origin { shard, offset, sub: 0, sequence_number, arrival: timestamp };
    DeliveryRecord { data, partition_key, origin }
}

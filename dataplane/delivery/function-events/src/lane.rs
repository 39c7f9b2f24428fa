//! Records that go to the function in order, one call at a time: their batches, retries and tumbling window.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::{Duration, Instant};

use model::{DeliveryRecord, Offset, Origin, UnixMillis};
use resource_rules::delivery::BatchRules;

use crate::event::RECORDS_BYTES_MAX;
use crate::response::CallResult;
use crate::task::{CallError, Discard, RecordSpan, STATE_BYTES_MAX, Task, TumblingWindow};

/// Pauses double. That makes 8 calls in the first minute, as in a recording of Lambda.
const PAUSE_FIRST: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// The largest random part that is taken off a pause.
const JITTER: f64 = 0.25;

#[derive(Clone, Copy, Debug)]
pub struct Now {
    /// For the age of records.
    pub time: UnixMillis,
    /// For pauses.
    pub instant: Instant,
}

pub(crate) struct QueuedRecord {
    pub(crate) record: DeliveryRecord,
    pub(crate) bytes: usize,
    pub(crate) read_at: Instant,
}

pub(crate) struct Lane {
    number: usize,
    rules: BatchRules,
    state: LaneState,
    window: Option<TumblingWindow>,
    /// The current batch, or the parts into which it was split.
    batches: VecDeque<Batch>,
    batch_bytes: usize,
    /// The records after these batches.
    queue: VecDeque<QueuedRecord>,
    queue_bytes: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum LaneState {
    Idle,
    Busy,
    PausedUntil(Instant),
}

#[derive(Default)]
struct Batch {
    /// Empty for the final call of the window.
    records: Vec<DeliveryRecord>,
    /// The failed calls that count towards the limit of retries.
    attempts: u32,
    /// The pauses since a record was processed.
    pauses: u32,
    has_lost_connection: bool,
    error: Option<CallError>,
}

impl Batch {
    fn is_exhausted(&self, rules: &BatchRules) -> bool {
        rules.retry_attempts_max.is_some_and(|retries| retries < self.attempts)
    }
}

impl Lane {
    pub(crate) fn new(number: usize, mut rules: BatchRules) -> Lane {
        // Records must not become too old while they wait for others.
        rules.batching_window =
            rules.batching_window.min(rules.record_age_max.unwrap_or(Duration::MAX) / 2);
        let (batches, queue) = Default::default();
        Lane {
            number,
            rules,
            state: LaneState::Idle,
            window: None,
            batches,
            batch_bytes: 0,
            queue,
            queue_bytes: 0,
        }
    }

    pub(crate) fn push(&mut self, queued: QueuedRecord) {
        self.queue_bytes += queued.bytes;
        self.queue.push_back(queued);
    }

    /// Drops the queued records from `end` on. Returns the offset of the first of them.
    pub(crate) fn truncate(&mut self, end: Offset) -> Option<Offset> {
        let dropped =
            self.queue.split_off(self.queue.partition_point(|it| it.record.origin.offset < end));
        self.queue_bytes -= dropped.iter().map(|it| it.bytes).sum::<usize>();
        dropped.front().map(|it| it.record.origin.offset)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.queue_bytes + if self.batches.is_empty() { 0 } else { self.batch_bytes }
    }

    pub(crate) fn has_full_batch(&self) -> bool {
        self.rules.batch_size as usize <= self.queue.len()
            || self.batch_bytes_max() <= self.queue_bytes
    }

    pub(crate) fn oldest(&self) -> Option<Origin> {
        let in_window = self.window.as_ref().and_then(|window| Some(window.span?.first));
        let in_batch = || Some(self.batches.front()?.records.first()?.origin);
        in_window.or_else(in_batch).or_else(|| Some(self.queue.front()?.record.origin))
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        match self.state {
            LaneState::Idle => Some(self.queue.front()?.read_at + self.rules.batching_window),
            LaneState::Busy => None,
            LaneState::PausedUntil(end) => Some(end),
        }
    }

    pub(crate) fn failure(&self) -> Option<(u32, &str)> {
        let batch =
            self.batches.front().filter(|_| matches!(self.state, LaneState::PausedUntil(_)))?;
        Some((batch.pauses, &batch.error.as_ref()?.message))
    }

    pub(crate) fn start_task(
        &mut self,
        now: Now,
        watermark: UnixMillis,
        may_wait: bool,
    ) -> Option<Task> {
        let is_due = self.deadline().is_some_and(|deadline| deadline <= now.instant);
        if self.state != LaneState::Idle && !is_due {
            return None;
        }
        if self.batches.is_empty() {
            let records = self.next_batch(watermark, may_wait && !is_due)?;
            self.batches.push_back(Batch { records, ..Batch::default() });
        }
        let is_exhausted = self.batches[0].is_exhausted(&self.rules);
        let is_too_old = !is_exhausted && self.separate_old_records(now.time);
        let Batch { records, attempts, error, .. } = &self.batches[0];
        let span = RecordSpan::of(records).or_else(|| self.window.as_ref()?.span);
        let discard = span.filter(|_| is_exhausted || is_too_old).map(|span| Discard {
            span,
            is_too_old,
            attempts: *attempts,
            error: error.clone(),
        });
        self.state = LaneState::Busy;
        Some(Task {
            lane: self.number,
            records: records.clone(),
            discard,
            window: self.window.clone(),
        })
    }

    fn next_batch(&mut self, watermark: UnixMillis, may_wait: bool) -> Option<Vec<DeliveryRecord>> {
        let next_arrival = self.queue.front().map(|it| it.record.origin.arrival);
        // A window whose records were all discarded needs no final call.
        self.window.take_if(|window| window.span.is_none());
        self.batch_bytes = 0;
        if let Some(window) = &self.window
            && (window.is_full() || window.arrivals.end <= next_arrival.unwrap_or(watermark))
        {
            return Some(Vec::new());
        }
        let arrivals = self.window_of(next_arrival?);
        let is_after_window = |time| arrivals.as_ref().is_some_and(|arrivals| arrivals.end <= time);
        if may_wait && !self.has_full_batch() && !is_after_window(watermark) {
            return None;
        }
        let mut count = 0;
        for QueuedRecord { record, bytes, .. } in
            self.queue.iter().take(self.rules.batch_size as usize)
        {
            let fits = self.batch_bytes + bytes <= self.batch_bytes_max()
                && !is_after_window(record.origin.arrival);
            if !fits && 0 < count {
                break;
            }
            count += 1;
            self.batch_bytes += bytes;
        }
        self.queue_bytes -= self.batch_bytes;
        self.window = self.window.take().or_else(|| arrivals.map(TumblingWindow::new));
        Some(self.queue.drain(..count).map(|it| it.record).collect())
    }

    fn batch_bytes_max(&self) -> usize {
        RECORDS_BYTES_MAX - self.rules.tumbling_window.map_or(0, |_| STATE_BYTES_MAX)
    }

    fn window_of(&self, arrival: UnixMillis) -> Option<Range<UnixMillis>> {
        let length = self.rules.tumbling_window?.as_secs() * 1_000;
        let start = arrival.0 - arrival.0 % length;
        Some(UnixMillis(start)..UnixMillis(start + length))
    }

    /// Returns true if the first batch now consists of records that are too old.
    fn separate_old_records(&mut self, now: UnixMillis) -> bool {
        let is_old =
            |arrival| self.rules.record_age_max.is_some_and(|age| age < now.since(arrival));
        let Batch { records, error, .. } = &self.batches[0];
        if let Some(window) = &self.window {
            // A window is repeated after a restart, so it ages as a whole. Its state always gets one final call.
            return is_old(window.arrivals.end) && (error.is_some() || !records.is_empty());
        }
        let old = records.partition_point(|record| is_old(record.origin.arrival));
        if (1..records.len()).contains(&old) {
            self.split(old);
        }
        0 < old
    }

    fn split(&mut self, at: usize) {
        let first = &mut self.batches[0];
        let second =
            Batch { records: first.records.split_off(at), error: first.error.clone(), ..*first };
        self.batches.insert(1, second);
    }

    pub(crate) fn end_discard(&mut self) {
        self.state = LaneState::Idle;
        self.finish_batch();
    }

    fn finish_batch(&mut self) {
        if self.batches.pop_front().is_some_and(|batch| batch.records.is_empty()) {
            self.window = None;
        }
    }

    pub(crate) fn end_call(&mut self, result: CallResult, now: Instant, random: f64) {
        self.state = LaneState::Idle;
        let batch = &mut self.batches[0];
        let size = batch.records.len();
        let is_handled =
            matches!(result, CallResult::Processed { .. } | CallResult::InvalidResponse(_));
        let splits = self.rules.bisects || matches!(result, CallResult::TooLarge(_));
        let (message, has_run) = match result {
            CallResult::Processed { count, state } => {
                if let (Some(window), Some(span), Some(state)) =
                    (&mut self.window, RecordSpan::of(&batch.records[..count]), state)
                {
                    window.add(span, state);
                }
                let Some(failed) = batch.records.get(count) else { return self.finish_batch() };
                let message = format!(
                    "the function reported a failure of record {}",
                    failed.origin.sequence_number
                );
                batch.records.drain(..count);
                (message, true)
            }
            CallResult::InvalidResponse(message)
            | CallResult::Failed(message)
            | CallResult::TooLarge(message) => (message, true),
            // A server can close an idle connection while a request is on its way, so the first loss does not count.
            CallResult::LostConnection(message) => {
                (message, std::mem::replace(&mut batch.has_lost_connection, true))
            }
            CallResult::Unreachable(message) => (message, false),
        };
        batch.error = Some(CallError { message, is_handled });
        let has_advanced = batch.records.len() < size;
        if has_advanced {
            batch.pauses = 0;
        }
        // A split is no attempt. A partial response has split the batch already.
        if has_run && splits && 1 < size {
            if !has_advanced {
                self.split(size / 2);
            }
            return;
        }
        batch.attempts += u32::from(has_run);
        if !batch.is_exhausted(&self.rules) {
            let pause =
                PAUSE_FIRST.saturating_mul(2_u32.saturating_pow(batch.pauses)).min(PAUSE_MAX);
            batch.pauses += 1;
            self.state = LaneState::PausedUntil(now + pause.mul_f64(1.0 - JITTER * random));
        }
    }
}

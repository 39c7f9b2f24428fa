//! The state of running deliveries, for metrics, resource conditions and logs.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use model::{Offset, SequenceNumber, ShardId, StreamName, UnixMillis};
use resources::delivery_stream::Refusals;
use shard::ShardHandle;
use tokio::sync::Notify;
use tokio::time::Instant;

/// The time after which an old failure is no longer reported if there was nothing to deliver.
const FAILURE_MAX: Duration = Duration::from_secs(600);
/// Waiting for stragglers may take one part in this many of the elapsed time.
const STRAGGLERS_SHARE: u32 = 10;
/// The number of reasons for refusals that are kept. Destinations can invent their codes.
const REASONS_MAX: usize = 8;

/// The state of each delivery stream that runs in this process. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Statuses(Arc<Mutex<BTreeMap<StreamName, Arc<Status>>>>);

impl Statuses {
    /// The state of one delivery stream.
    #[must_use]
    pub fn of(&self, name: &StreamName) -> Arc<Status> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(all.entry(name.clone()).or_default())
    }

    /// Removes the state of a delivery stream that was deleted.
    pub fn forget(&self, name: &StreamName) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(name);
    }
}

/// The state of one delivery stream.
#[derive(Debug, Default)]
pub struct Status {
    shards: Mutex<BTreeMap<ShardId, Arc<ShardStatus>>>,
    /// Why the last window of a shard failed as a whole. The failure outlives the worker, which starts again.
    failed_windows: Mutex<BTreeMap<ShardId, (DeliveryFailure, Instant)>>,
    /// The latest reason is first.
    refusals: Mutex<Vec<Refusals>>,
    check: Mutex<CheckState>,
    mirror_failure: Mutex<Option<DeliveryFailure>>,
    copies: OnceLock<Arc<Status>>,
    is_draining: AtomicBool,
    /// Notified when a shard gets an [oldest](Self::oldest) record.
    pub(crate) records_held: Arc<Notify>,
}

/// The result of the [checks](super::checks) of the servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum CheckState {
    Pending,
    Failed(DeliveryFailure),
    #[default]
    Passed,
}

/// The state of the delivery of one shard.
#[derive(Debug)]
pub(crate) struct ShardStatus {
    delivery_stream: String,
    shard: ShardId,
    state: Mutex<State>,
    records_held: Arc<Notify>,
}

#[derive(Clone, Debug, Default)]
struct State {
    /// The arrival time of the oldest record that was read and is not delivered.
    oldest: Option<UnixMillis>,
    /// The shard and the next record to read. The backlog grows while the worker waits for its destination.
    position: Option<(ShardHandle, Offset)>,
    /// The destination's last failure and when it was recorded. A success removes it.
    failure: Option<(DeliveryFailure, Instant)>,
    /// True when records went to the backup since the last success.
    has_used_backup: bool,
    /// The current failures of retried tasks, by task number.
    tasks: BTreeMap<u64, DeliveryFailure>,
    last_task: u64,
    /// The start of the time in which the destination has accepted no record.
    outage_began: Option<Instant>,
    /// The time that was spent on stragglers without success, and when it was recorded.
    straggler_time: Option<(Duration, Instant)>,
}

/// An upload or a look-up that is retried until it succeeds.
pub(crate) struct RetriedTask<'a> {
    status: &'a ShardStatus,
    number: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeliveryFailure {
    /// The time of the last attempt.
    pub at: UnixMillis,
    /// The number of failed attempts in a row.
    pub attempts: u32,
    /// The error of the last attempt.
    pub message: String,
}

impl Status {
    pub(crate) fn shard(&self, delivery_stream: &str, shard: ShardId) -> Arc<ShardStatus> {
        let new = || ShardStatus {
            delivery_stream: delivery_stream.to_owned(),
            shard,
            state: Mutex::default(),
            records_held: Arc::clone(&self.records_held),
        };
        let mut shards = self.shards.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(shards.entry(shard).or_insert_with(|| Arc::new(new())))
    }

    /// Removes the state of a shard that is no longer read.
    pub(crate) fn forget(&self, shard: ShardId) {
        self.shards.lock().unwrap_or_else(PoisonError::into_inner).remove(&shard);
    }

    /// The arrival time of the oldest record that was read and is not delivered; `None` when there is none.
    #[must_use]
    pub fn oldest(&self) -> Option<UnixMillis> {
        self.all().filter_map(|state| state.oldest).min()
    }

    /// The number of records that are not read yet.
    #[must_use]
    pub fn backlog(&self) -> u64 {
        let unread = |(shard, next): (ShardHandle, Offset)| {
            shard.progress().commit_end.0.saturating_sub(next.0)
        };
        self.all().filter_map(|state| state.position).map(unread).sum()
    }

    /// Lets each window end as soon as its shard has no more records.
    pub fn drain(&self) {
        self.is_draining.store(true, Ordering::Relaxed);
        self.copies.get().inspect(|copies| copies.drain());
    }

    pub(crate) fn is_draining(&self) -> bool {
        self.is_draining.load(Ordering::Relaxed)
    }

    /// The number of shards that this process reads.
    #[must_use]
    pub fn shards(&self) -> usize {
        self.all().count()
    }

    /// The last failure of a shard that has undelivered records, or whose last failure is recent; `None` when there is
    /// none.
    #[must_use]
    pub fn failure(&self) -> Option<DeliveryFailure> {
        let of_destination = self.all().find_map(|state| {
            let State { oldest, failure, tasks, .. } = state;
            let is_current = |at: Instant| oldest.is_some() || at.elapsed() < FAILURE_MAX;
            let failure = failure.filter(|(_, at)| is_current(*at));
            failure.map(|(failure, _)| failure).or_else(|| tasks.into_values().next())
        });
        let of_window = || {
            let windows = self.failed_windows.lock().unwrap_or_else(PoisonError::into_inner);
            let recent = windows.values().find(|(_, at)| at.elapsed() < FAILURE_MAX);
            recent.map(|(failure, _)| failure.clone())
        };
        let of_check = || match &*self.check() {
            CheckState::Failed(failure) => Some(failure.clone()),
            CheckState::Pending | CheckState::Passed => None,
        };
        let of_copies = || self.copies.get()?.failure();
        of_destination
            .or_else(of_window)
            .or_else(of_copies)
            .or_else(|| self.mirror_failure())
            .or_else(of_check)
    }

    pub(crate) fn mirror_failure(&self) -> Option<DeliveryFailure> {
        self.mirror_failure.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn set_mirror_failure(&self, failure: Option<DeliveryFailure>) {
        *self.mirror_failure.lock().unwrap_or_else(PoisonError::into_inner) = failure;
    }

    /// True until the first check of the servers has ended.
    #[must_use]
    pub fn is_checking(&self) -> bool {
        *self.check() == CheckState::Pending
    }

    pub(crate) fn set_check(&self, state: CheckState) {
        *self.check() = state;
    }

    fn check(&self) -> MutexGuard<'_, CheckState> {
        self.check.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The state of the pipeline that copies all records to the backup.
    pub(crate) fn of_copies(&self) -> Arc<Status> {
        Arc::clone(self.copies.get_or_init(Arc::default))
    }

    /// Why records went to the backup, the latest reason first.
    #[must_use]
    pub fn refusals(&self) -> Vec<Refusals> {
        self.refusals.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// `last` is the sequence number of the last record.
    pub(crate) fn record_refusal(
        &self,
        code: &str,
        records: u64,
        last: Option<SequenceNumber>,
        at: UnixMillis,
    ) {
        let mut all = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        let before = all.iter().position(|it| it.code == code).map(|at| all.remove(at));
        let refusals = Refusals {
            code: code.to_owned(),
            records: records + before.map_or(0, |before| before.records),
            last_ms: at.0,
            last_sequence_number: last.map(|number| number.to_string()),
        };
        all.insert(0, refusals);
        all.truncate(REASONS_MAX);
    }

    pub(crate) fn record_failed_window(&self, shard: ShardId, at: UnixMillis, message: &str) {
        let mut windows = self.failed_windows.lock().unwrap_or_else(PoisonError::into_inner);
        let attempts = windows.get(&shard).map_or(0, |(failure, _)| failure.attempts) + 1;
        let failure = DeliveryFailure { at, attempts, message: message.to_owned() };
        windows.insert(shard, (failure, Instant::now()));
    }

    pub(crate) fn record_finished_window(&self, shard: ShardId) {
        self.failed_windows.lock().unwrap_or_else(PoisonError::into_inner).remove(&shard);
    }

    fn all(&self) -> impl Iterator<Item = State> {
        let shards = self.shards.lock().unwrap_or_else(PoisonError::into_inner);
        shards.values().map(|shard| shard.lock().clone()).collect::<Vec<_>>().into_iter()
    }
}

impl ShardStatus {
    /// Sets the next record to read.
    pub(crate) fn set_position(&self, shard: &ShardHandle, next: Offset) {
        self.lock().position = Some((shard.clone(), next));
    }

    /// Sets the arrival time of the oldest record that was read and is not delivered.
    pub(crate) fn set_oldest(&self, oldest: Option<UnixMillis>) {
        if std::mem::replace(&mut self.lock().oldest, oldest).is_none() && oldest.is_some() {
            self.records_held.notify_one();
        }
    }

    /// Ends the outage. Called when the destination has accepted a record.
    pub(crate) fn end_outage(&self) {
        self.lock().outage_began = None;
    }

    /// The time in which the destination has accepted no record. The first call starts the outage.
    pub(crate) fn outage(&self) -> Duration {
        self.lock().outage_began.get_or_insert_with(Instant::now).elapsed()
    }

    /// The part of the time for stragglers that is spent.
    ///
    /// A straggler is a record that the destination does not accept now, although it accepts others of the
    /// batch. The spent time decreases slowly. Otherwise one such record in each batch would delay all others by
    /// the whole time for retries.
    pub(crate) fn straggler_time(&self) -> Duration {
        let spent = self.lock().straggler_time;
        spent.map_or(Duration::ZERO, |(spent, at)| {
            spent.saturating_sub(at.elapsed() / STRAGGLERS_SHARE)
        })
    }

    pub(crate) fn set_straggler_time(&self, spent: Option<Duration>) {
        self.lock().straggler_time = spent.map(|spent| (spent, Instant::now()));
    }

    /// Records that the destination did not accept everything. If `gives_up` is true, the rest goes to the
    /// backup; otherwise there will be another attempt. The 1st, 2nd, 4th, 8th ... failure in a row is logged,
    /// and the first one after which records go to the backup.
    pub(crate) fn record_failure(&self, at: UnixMillis, message: &str, gives_up: bool) {
        let mut state = self.lock();
        let attempts = state.failure.as_ref().map_or(0, |(failure, _)| failure.attempts) + 1;
        if attempts.is_power_of_two() || (gives_up && !state.has_used_backup) {
            let (stream, shard) = (&self.delivery_stream, self.shard);
            let next = if gives_up { "writing the records to the backup" } else { "retrying" };
            tracing::warn!(delivery_stream = %stream, %shard, attempts, "delivery failed, {next}: {message}");
        }
        state.has_used_backup |= gives_up;
        let failure = DeliveryFailure { at, attempts, message: message.to_owned() };
        state.failure = Some((failure, Instant::now()));
    }

    /// Records that the destination accepted everything.
    pub(crate) fn record_success(&self) {
        let mut state = self.lock();
        state.has_used_backup = false;
        if let Some((failure, _)) = state.failure.take() {
            self.log_recovery(&failure);
        }
    }

    pub(crate) fn begin_task(&self) -> RetriedTask<'_> {
        let mut state = self.lock();
        state.last_task += 1;
        RetriedTask { status: self, number: state.last_task }
    }

    fn log_recovery(&self, failure: &DeliveryFailure) {
        let (stream, shard, attempts) = (&self.delivery_stream, self.shard, failure.attempts);
        tracing::info!(delivery_stream = %stream, %shard, "delivery recovered after {attempts} failed attempts");
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl RetriedTask<'_> {
    /// Records a failed attempt. The 1st, 2nd, 4th, 8th ... failure in a row is logged.
    pub(crate) fn record_failure(&self, at: UnixMillis, attempts: u32, message: &str) {
        if attempts.is_power_of_two() {
            let (stream, shard) = (&self.status.delivery_stream, self.status.shard);
            tracing::warn!(delivery_stream = %stream, %shard, attempts, "delivery failed, retrying: {message}");
        }
        let failure = DeliveryFailure { at, attempts, message: message.to_owned() };
        self.status.lock().tasks.insert(self.number, failure);
    }

    /// Ends the task with success.
    pub(crate) fn finish(self) {
        let failure = self.status.lock().tasks.remove(&self.number);
        if let Some(failure) = failure {
            self.status.log_recovery(&failure);
        }
    }
}

impl Drop for RetriedTask<'_> {
    /// Removes the failure of a task that was cancelled.
    fn drop(&mut self) {
        self.status.lock().tasks.remove(&self.number);
    }
}

//! Calls a function with the records of one shard.
//!
//! Reads, calls and checkpoints run concurrently, so no record waits for a checkpoint. After a crash, the function gets
//! the records since the last checkpoint again.

mod discard;
mod pages;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use consumer::{ReaderError, ShardCursor, ShardReader};
use function_events::{CallResult, Now, Schedule, Task};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use model::{Offset, Shard};
use shard::ShardHandle;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::memory::MemoryHolder;
use super::pipeline::Pipeline;
use super::status::{RetriedTask, ShardStatus};
use super::stop::{Stop, stop_requested};
use super::trigger::Trigger;
use super::worker::{StatusGuard, WorkerEnd};

/// Each checkpoint is a durable write in the shard, for which producers may have to wait.
const CHECKPOINT_PAUSE: Duration = Duration::from_millis(200);
/// How long a call waits for its permit during a stop. A later call might still run when the process ends.
const STOP_WAIT_MAX: Duration = Duration::from_secs(2);

/// Runs until the shard ends, the delivery stops or an error occurs.
pub(super) async fn run(
    pipeline: &Arc<Pipeline>,
    trigger: &Arc<Trigger>,
    shard: Shard,
    reader: ShardReader,
    stopped: watch::Receiver<Stop>,
) -> WorkerEnd {
    let status = pipeline.shard_status(shard.id);
    let _status_guard = StatusGuard { pipeline: Arc::clone(pipeline), shard: shard.id };
    let (cursor, rules) = (reader.cursor.clone(), trigger.settings.rules);
    let (position, positions) = watch::channel(cursor.next());
    let worker = TriggerWorker {
        pipeline,
        trigger,
        status: &status,
        shard: &shard,
        handle: reader.shard().clone(),
        schedule: Schedule::new(trigger.mapping.clone(), rules, cursor.next()),
        retries: (0..rules.parallelization_factor).map(|_| None).collect(),
        memory: None,
        position,
    };
    let calls = async { Ok(worker.run(cursor, stopped).await) };
    match tokio::try_join!(calls, store_positions(pipeline, &status, reader, positions)) {
        Ok((ended, ())) => ended,
        Err(error) => error.into(),
    }
}

/// Returns when the last position is stored.
async fn store_positions(
    pipeline: &Pipeline,
    status: &ShardStatus,
    mut reader: ShardReader,
    mut positions: watch::Receiver<Offset>,
) -> Result<(), ReaderError> {
    loop {
        let retried = status.begin_task();
        for attempts in 1.. {
            let is_last = positions.has_changed().is_err();
            let position = *positions.borrow_and_update();
            let stored = reader.finish_window(position).await;
            if is_last || stored == Err(ReaderError::Held) {
                return stored;
            }
            sleep(CHECKPOINT_PAUSE).await;
            let Err(error) = stored else { break };
            retried.record_failure(
                pipeline.context.clock.now(),
                attempts,
                &format!("cannot store the position: {error}"),
            );
        }
        retried.finish();
        if positions.changed().await.is_err() {
            return Ok(());
        }
    }
}

struct TriggerWorker<'a> {
    pipeline: &'a Pipeline,
    trigger: &'a Arc<Trigger>,
    status: &'a ShardStatus,
    shard: &'a Shard,
    handle: ShardHandle,
    schedule: Schedule,
    /// The reported failure of each lane.
    retries: Vec<Option<RetriedTask<'a>>>,
    memory: Option<MemoryHolder>,
    position: watch::Sender<Offset>,
}

enum TaskEnd {
    Called(CallResult),
    Discarded,
    Cancelled,
}

impl<'a> TriggerWorker<'a> {
    async fn run(mut self, cursor: ShardCursor, mut stopped: watch::Receiver<Stop>) -> WorkerEnd {
        let context = &self.pipeline.context;
        let mut pages = pin!(pages::read_all(self.pipeline, self.trigger, self.shard, cursor));
        let mut tasks = FuturesUnordered::new();
        let (mut is_reading, mut is_closed) = (false, false);
        // Calls in progress end first. Otherwise the next worker would send their records at the same time.
        let mut ending = None;
        loop {
            // A clock that jumps ahead must not discard records.
            let now =
                Now { time: context.clock.retention_time(), instant: Instant::now().into_std() };
            let bytes_max = context.memory.allowance();
            tasks.extend(
                self.schedule
                    .start_tasks(now, bytes_max)
                    .into_iter()
                    .map(|task| self.carry_out(task, stopped.clone())),
            );
            self.report_progress();
            match ending {
                Some(ended) if tasks.is_empty() => return ended,
                None if is_closed && self.schedule.oldest().is_none() => {
                    return WorkerEnd::Finished;
                }
                _ => {}
            }
            is_reading |= self.schedule.needs_records(bytes_max);
            let deadline = self.schedule.deadline();
            tokio::select! {
                page = pages.next(), if is_reading => {
                    is_reading = false;
                    match page {
                        _ if ending.is_some() => {}
                        Some(Ok(page)) => page.add_to(&mut self.schedule),
                        Some(Err(failure)) => ending = Some(failure),
                        None => {
                            is_closed = true;
                            self.schedule.close();
                        }
                    }
                }
                Some((task, end)) = tasks.next() => self.end_task(&task, end),
                () = sleep_until(deadline.unwrap_or(now.instant).into()), if deadline.is_some() => {}
                () = stop_requested(&mut stopped), if ending.is_none() => ending = Some(WorkerEnd::Stopped),
            }
            if ending.is_some() {
                self.schedule.stop();
            }
        }
    }

    fn carry_out(
        &self,
        task: Task,
        mut stopped: watch::Receiver<Stop>,
    ) -> impl Future<Output = (Task, TaskEnd)> + use<'a> {
        let TriggerWorker { pipeline, trigger, status, shard, .. } = *self;
        async move {
            if let Some(reason) = &task.discard {
                discard::run(pipeline, trigger, status, &task, reason).await;
                return (task, TaskEnd::Discarded);
            }
            let end = tokio::select! {
                permit = trigger.function.permit() => TaskEnd::Called(trigger.call(permit, shard.id, &task).await),
                () = stop_requested(&mut stopped).then(|()| sleep(STOP_WAIT_MAX)) => TaskEnd::Cancelled,
            };
            (task, end)
        }
    }

    fn end_task(&mut self, task: &Task, end: TaskEnd) {
        let Pipeline { context, metrics, .. } = self.pipeline;
        let retried = &mut self.retries[task.lane];
        let result = match end {
            TaskEnd::Called(result) => result,
            TaskEnd::Discarded => {
                *retried = None;
                return self.schedule.end_discard(task.lane);
            }
            // The lane stays busy until the worker ends.
            TaskEnd::Cancelled => return,
        };
        if let CallResult::Processed { count, .. } = result {
            metrics.delivery.records.inc_by(count as u64);
            metrics
                .delivery
                .bytes
                .inc_by(task.records[..count].iter().map(|it| it.data.len() as u64).sum());
            if count == task.records.len() {
                metrics.delivery.success.inc();
                retried.take().into_iter().for_each(RetriedTask::finish);
                self.status.record_success();
            }
        }
        self.schedule.end_call(task.lane, result, Instant::now().into_std(), (context.random)());
        if let Some((attempts, message)) = self.schedule.failure(task.lane) {
            retried.get_or_insert_with(|| self.status.begin_task()).record_failure(
                context.clock.now(),
                attempts,
                message,
            );
        }
    }

    fn report_progress(&mut self) {
        let (position, oldest) = (self.schedule.position(), self.schedule.oldest());
        self.position.send_if_modified(|known| std::mem::replace(known, position) != position);
        self.status.set_position(&self.handle, position);
        self.status.set_oldest(oldest.map(|origin| origin.arrival));
        self.memory = oldest
            .map(|_| self.memory.take().unwrap_or_else(|| self.pipeline.context.memory.hold()));
    }
}

//! Reads the inputs of an application, and divides their rows into steps. It runs as a task of its own, ahead of the engine.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{select_all, try_join_all};
use model::UnixMillis;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::task::AbortHandle;
use tokio::time::Instant;

use crate::app::App;
use crate::context::Context;
use crate::convert::{InputRows, convert};
use crate::decoder::RecordDecoder;
use crate::input::InputProcessor;
use crate::progress::Position;
use crate::source::{InputReader, SourceError};
use crate::status::StatusReport;

/// The pause after an input could not be read.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The number of steps that can wait for the engine.
const STEPS_AHEAD: usize = 2;

/// The rows of all records that arrived before `bound`, and that no earlier step has.
pub(crate) struct InputStep {
    pub(crate) bound: UnixMillis,
    /// Other threads convert the records. An error means that this ended with a panic.
    pub(crate) rows: Vec<oneshot::Receiver<InputRows>>,
    pub(crate) records: usize,
    /// The next records, by the name prefix of the input.
    pub(crate) positions: BTreeMap<String, Position>,
    /// False if another run could get other rows, or these in another order.
    pub(crate) is_repeatable: bool,
}

pub(crate) enum InputEvent {
    Step(InputStep),
    /// An input cannot be read now, and will be read again.
    Unavailable(SourceError),
    /// The application cannot go on. The text is a message for people.
    Failed(String),
}

pub(crate) struct StepReader {
    pub(crate) context: Arc<Context>,
    pub(crate) application: String,
    pub(crate) status: Arc<StatusReport>,
    pub(crate) app: Arc<App>,
    pub(crate) readers: Vec<InputReader>,
    pub(crate) processors: Vec<InputProcessor>,
    /// All records before this time are in steps.
    pub(crate) reached: UnixMillis,
    /// The results until this time were delivered before a restart. A step ends there.
    pub(crate) delivered: UnixMillis,
    /// True after a restart, until it is known whether the records to read again still exist.
    pub(crate) reads_again: bool,
    pub(crate) last_step: Instant,
    /// For the next step.
    pub(crate) is_repeatable: bool,
}

/// The task of a [`StepReader`], which ends when this is dropped.
pub(crate) struct InputEvents {
    events: mpsc::Receiver<InputEvent>,
    /// An event that was received, and is left for [`next`](Self::next).
    pending: Option<InputEvent>,
    requests: Arc<Notify>,
    task: AbortHandle,
}

impl InputEvents {
    /// Asks for a step even if there are no records.
    pub(crate) fn step_requests(&self) -> Arc<Notify> {
        Arc::clone(&self.requests)
    }

    /// Waits until [`next`](Self::next) has an event.
    pub(crate) async fn ready(&mut self) {
        self.pending = Some(self.next().await);
    }

    pub(crate) async fn next(&mut self) -> InputEvent {
        if let Some(event) = self.pending.take() {
            return event;
        }
        self.events.recv().await.unwrap_or_else(|| {
            InputEvent::Failed("reading the inputs ended with a panic".to_owned())
        })
    }

    /// The next step, if it is repeatable and already waiting.
    pub(crate) fn take_waiting_step(&mut self) -> Option<InputStep> {
        match self.pending.take().or_else(|| self.events.try_recv().ok())? {
            InputEvent::Step(step) if step.is_repeatable => Some(step),
            other => {
                self.pending = Some(other);
                None
            }
        }
    }

    /// Adds [the waiting step](Self::take_waiting_step) to the one before it.
    pub(crate) fn merge_waiting_step(&mut self, step: &mut InputStep) {
        if let Some(later) = self.take_waiting_step() {
            step.rows.extend(later.rows);
            step.records += later.records;
            (step.bound, step.positions) = (later.bound, later.positions);
        }
    }
}

impl Drop for InputEvents {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl StepReader {
    pub(crate) fn start(mut self) -> InputEvents {
        let (sender, events) = mpsc::channel(STEPS_AHEAD);
        let requests = Arc::new(Notify::new());
        let requested = Arc::clone(&requests);
        let task = tokio::spawn(async move {
            while let Ok(permit) = sender.reserve().await {
                let bound = match self.read().await {
                    Ok(bound) if self.reached < self.delivered => bound.min(self.delivered),
                    Ok(bound) => bound,
                    Err(error) => {
                        permit.send(InputEvent::Unavailable(error));
                        tokio::time::sleep(RETRY_PAUSE).await;
                        continue;
                    }
                };
                let mut records = 0;
                if self.reached < bound {
                    match self.take_step(bound).await {
                        Ok(step) => {
                            records = step.records;
                            permit.send(InputEvent::Step(step));
                        }
                        Err(error) => return permit.send(InputEvent::Failed(error)),
                    }
                }
                if records == 0 {
                    self.wait(&requested).await;
                }
            }
        });
        InputEvents { events, pending: None, requests, task: task.abort_handle() }
    }

    /// Reads records. Returns the time before which the records of all inputs are there.
    async fn read(&mut self) -> Result<UnixMillis, SourceError> {
        let mut now = self.context.environment.clock.now();
        if now < self.reached {
            // The clock was set back, and time goes on nevertheless.
            now = self.reached.saturating_add(self.last_step.elapsed());
        }
        if self.reached < self.delivered {
            now = now.max(self.delivered);
        }
        let reads = self.readers.iter_mut().map(|reader| reader.read(now));
        let bounds = try_join_all(reads).await?;
        if std::mem::take(&mut self.reads_again) && self.readers.iter().any(|it| it.is_incomplete) {
            self.is_repeatable = false;
            tracing::warn!(
                application = self.application,
                "records on which an SQL application depends have expired or may be lost: its next results can differ"
            );
        }
        let expired = self.readers.iter_mut().map(InputReader::take_expired).sum::<u64>();
        if 0 < expired {
            self.status.metrics.expired.inc_by(expired);
            tracing::error!(
                application = self.application,
                "{expired} records expired before an SQL application had read them"
            );
        }
        let inputs = self.app.inputs.iter().zip(&self.readers);
        let decompressed =
            inputs.filter(|(it, _)| matches!(it.decoder, Some(RecordDecoder::Query)));
        let limits = decompressed.filter_map(|(_, reader)| reader.bound_of_compressed());
        let bound = bounds.into_iter().chain(limits).min().unwrap_or(now);
        // After a clock was set back, records can be older than the last step. They would keep their shard from reading more.
        let has_old_records =
            self.readers.iter().filter_map(InputReader::earliest).any(|time| time < self.reached);
        self.is_repeatable &= expired == 0
            && !has_old_records
            && !self.readers.iter().any(InputReader::has_clock_behind);
        Ok(if has_old_records { bound.max(UnixMillis(self.reached.0 + 1)) } else { bound })
    }

    async fn wait(&self, requested: &Notify) {
        // A record of the current millisecond can be processed in the next one.
        let has_records = self.readers.iter().any(|reader| reader.earliest().is_some());
        tokio::select! {
            _ = select_all(self.readers.iter().map(|reader| Box::pin(reader.wait()))) => {}
            () = tokio::time::sleep(Duration::from_millis(1)), if has_records => {}
            () = requested.notified() => {}
        }
    }

    async fn take_step(&mut self, bound: UnixMillis) -> Result<InputStep, String> {
        let taken: Vec<_> =
            self.readers.iter_mut().map(|reader| reader.take_before(bound)).collect();
        let records = taken.iter().flatten().map(|run| run.records.len()).sum();
        let inputs =
            try_join_all(self.processors.iter().zip(taken).map(|(input, runs)| input.run(runs)))
                .await?;
        let (app, reached) = (Arc::clone(&self.app), self.reached);
        let (sender, rows) = oneshot::channel();
        // The next records are read meanwhile. A panic must not reach the pool, which would end the process.
        rayon::spawn(move || {
            if let Ok(rows) = catch_unwind(AssertUnwindSafe(|| convert(&app, inputs, reached))) {
                let _ = sender.send(rows);
            }
        });
        let positions = self.app.inputs.iter().zip(&self.readers);
        let positions = positions
            .filter_map(|(input, reader)| Some((input.name_prefix.clone(), reader.position()?)));
        (self.reached, self.last_step) = (bound, Instant::now());
        let is_repeatable = std::mem::replace(&mut self.is_repeatable, true);
        Ok(InputStep {
            bound,
            rows: vec![rows],
            records,
            positions: positions.collect(),
            is_repeatable,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(bound: u64) -> InputStep {
        let positions =
            [(bound.to_string(), Position { stream: 0, shards: BTreeMap::new() })].into();
        InputStep {
            bound: UnixMillis(bound),
            rows: vec![oneshot::channel().1],
            records: 3,
            is_repeatable: true,
            positions,
        }
    }

    #[tokio::test]
    async fn only_a_waiting_step_is_merged_and_no_event_is_lost() {
        let (sender, events) = mpsc::channel(3);
        let mut inputs = InputEvents {
            events,
            pending: None,
            requests: Arc::default(),
            task: tokio::spawn(async {}).abort_handle(),
        };
        let mut merged = step(1);
        inputs.merge_waiting_step(&mut merged);
        for event in [
            InputEvent::Step(step(2)),
            InputEvent::Failed("why".to_owned()),
            InputEvent::Step(step(3)),
        ] {
            assert!(sender.try_send(event).is_ok());
        }
        inputs.merge_waiting_step(&mut merged);
        inputs.merge_waiting_step(&mut merged);
        assert!(inputs.take_waiting_step().is_none());
        assert_eq!((merged.bound, merged.records, merged.rows.len()), (UnixMillis(2), 6, 2));
        assert_eq!(merged.positions, step(2).positions);
        assert!(matches!(inputs.next().await, InputEvent::Failed(_)));
        assert!(matches!(
            inputs.next().await,
            InputEvent::Step(InputStep { bound: UnixMillis(3), .. })
        ));
        assert!(
            sender
                .try_send(InputEvent::Step(InputStep { is_repeatable: false, ..step(4) }))
                .is_ok()
        );
        assert!(inputs.take_waiting_step().is_none());
        assert!(matches!(
            inputs.next().await,
            InputEvent::Step(InputStep { bound: UnixMillis(4), .. })
        ));
    }
}

//! Writes a replica's log, one operation at a time, while the replica goes on with messages and ticks.
//!
//! Changes that arrive during an operation are merged, and saved together. On a full disk, saving is repeated until it
//! succeeds, and trimming runs in between.

use std::future::pending;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use planted::{Bug, is_planted};
use raft::eraftpb::{Entry, Message};
use shard_log::{LogAppendError, Trim, TruncateError, Writer};
use storage::Storage;
use tokio::time::Instant;

use crate::entry;
use crate::hard_state::HardState;
use crate::reset::{Image, Reset};

/// A follower whose changes wait this long for the disk takes no further entries.
pub(crate) const SLOW_MIN: Duration = Duration::from_secs(1);
/// A replica whose changes wait this long stops to lead and to answer.
const STALL_MIN: Duration = Duration::from_secs(10);
const DISK_FULL_PAUSE: Duration = Duration::from_secs(1);

/// Changes of the log, in the order of their fields.
pub(crate) struct LogChanges {
    pub(crate) hard_state: Option<HardState>,
    pub(crate) reset: Option<Reset>,
    /// They replace all entries from their first index on.
    pub(crate) entries: Vec<Entry>,
    /// The messages that may be sent once the changes are durable.
    pub(crate) messages: Vec<Message>,
    /// The number of the library's last `Ready` that is included.
    pub(crate) ready: u64,
    pub(crate) since: Instant,
}

impl LogChanges {
    pub(crate) fn needs_disk(&self) -> bool {
        self.hard_state.is_some() || self.reset.is_some() || !self.entries.is_empty()
    }

    fn merge(&mut self, later: LogChanges) {
        self.hard_state = later.hard_state.or(self.hard_state);
        if later.reset.is_some() {
            self.reset = later.reset;
            self.entries.clear();
        }
        if let Some(first) = later.entries.first() {
            self.entries.retain(|entry| entry.index < first.index);
        }
        self.entries.extend(later.entries);
        self.messages.extend(later.messages);
        self.ready = later.ready;
    }
}

/// The result of an operation, with the changes if it saved any.
type Outcome = (Option<LogChanges>, Result<(), TruncateError>);

pub(crate) struct Disk<S: Storage> {
    /// `None` during an operation, which owns it.
    writer: Option<Writer<S>>,
    operation: Option<LocalBoxFuture<'static, (Writer<S>, Outcome)>>,
    /// The `since` of the changes that the operation saves.
    saving_since: Option<Instant>,
    unsaved: Option<LogChanges>,
    /// The time of the next attempt, while the disk is full.
    retry_at: Option<Instant>,
    is_writing: bool,
    /// The end of the last write. From its start, a slow disk would seem idle after each one.
    last_write: Instant,
    pub(crate) trim: Option<Trim>,
    pub(crate) tail_bytes_max: Option<usize>,
    /// True when the writer lacks the latest image.
    pub(crate) has_new_image: bool,
}

impl<S: Storage> Disk<S> {
    pub(crate) fn new(writer: Writer<S>) -> Disk<S> {
        Disk {
            writer: Some(writer),
            operation: None,
            saving_since: None,
            unsaved: None,
            retry_at: None,
            is_writing: false,
            last_write: Instant::now(),
            trim: None,
            tail_bytes_max: None,
            has_new_image: false,
        }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.operation.is_none() && self.unsaved.is_none()
    }

    pub(crate) fn has_changes(&self) -> bool {
        self.saving_since.is_some() || self.unsaved.is_some()
    }

    /// The time from which [`start`](Self::start) does the idle work of the log, if there is any.
    pub(crate) fn idle_work_due(&self) -> Option<Instant> {
        let writer = self.writer.as_ref().filter(|_| self.unsaved.is_none())?;
        Some(self.last_write + writer.idle_work_delay()?)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.retry_at.is_some()
    }

    pub(crate) fn is_slow(&self) -> bool {
        SLOW_MIN < self.waited()
    }

    pub(crate) fn is_stalled(&self) -> bool {
        let is_wrong = is_planted(Bug::ResignWithSlowDisk) && self.is_slow();
        self.is_full() || STALL_MIN < self.waited() || is_wrong
    }

    /// The age of the oldest change that is not durable.
    fn waited(&self) -> Duration {
        let since = self.saving_since.or(self.unsaved.as_ref().map(|changes| changes.since));
        since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    pub(crate) fn push(&mut self, changes: LogChanges) {
        match &mut self.unsaved {
            Some(unsaved) => unsaved.merge(changes),
            None => self.unsaved = Some(changes),
        }
    }

    /// Passes the state machine's progress to the writer, unless an operation has it.
    pub(crate) fn set_applied(&mut self, applied_index: u64, image: &Image) {
        let Some(writer) = &mut self.writer else { return };
        if std::mem::take(&mut self.has_new_image) {
            writer.set_image(image.index, image.bytes.to_vec());
        }
        let is_wrong = is_planted(Bug::ImageAtWrittenIndex);
        writer.confirm_image(if is_wrong { writer.written_index() } else { image.index });
        writer.set_trim_limit(applied_index);
    }

    /// Starts the next operation, if one is due and none is running.
    pub(crate) fn start(&mut self) {
        let idle_work_due = self.idle_work_due();
        let Some(mut writer) = self.writer.take() else { return };
        if let Some(bytes_max) = self.tail_bytes_max.take() {
            writer.set_tail_bytes_max(bytes_max);
        }
        let now = Instant::now();
        let is_paused = self.retry_at.is_some_and(|at| now < at);
        if let Some(limits) = self.trim.take() {
            self.operation = Some(Box::pin(async move {
                trim(&mut writer, limits).await;
                (writer, (None, Ok(())))
            }));
        } else if let Some(mut changes) = self.unsaved.take_if(|_| !is_paused) {
            self.saving_since = Some(changes.since);
            self.is_writing = changes.needs_disk();
            self.operation = Some(Box::pin(async move {
                let saved = save(&mut writer, &mut changes).await;
                (writer, (Some(changes), saved))
            }));
        } else if idle_work_due.is_some_and(|due| due <= now) {
            self.is_writing = true;
            self.operation = Some(Box::pin(async move {
                let done = writer.do_idle_work().await;
                (writer, (None, done.map_err(TruncateError::Append)))
            }));
        } else {
            self.writer = Some(writer);
        }
    }

    /// Waits for the end of the operation, and returns the changes that have become durable. After an error, the log has
    /// to be opened again.
    ///
    /// # Cancel safety
    /// The operation continues with the next call.
    pub(crate) async fn finish(&mut self) -> Result<Option<LogChanges>, TruncateError> {
        let Some(operation) = &mut self.operation else { return pending().await };
        let (writer, outcome) = operation.await;
        (self.writer, self.operation, self.saving_since) = (Some(writer), None, None);
        if std::mem::take(&mut self.is_writing) {
            self.last_write = Instant::now();
        }
        match outcome {
            (None, Ok(())) => Ok(None),
            (saved, Ok(())) => {
                self.retry_at = None;
                Ok(saved)
            }
            (
                rest,
                Err(TruncateError::Append(
                    LogAppendError::NextSegment(_) | LogAppendError::NoSpace(_),
                )),
            ) => {
                if let Some(rest) = rest {
                    self.retry_at = Some(Instant::now() + DISK_FULL_PAUSE);
                    let later = self.unsaved.replace(rest);
                    later.into_iter().for_each(|later| self.push(later));
                }
                Ok(None)
            }
            (_, Err(error)) => Err(error),
        }
    }

    /// Waits for the end of the operation. Changes that have not been saved are dropped.
    pub(crate) async fn into_writer(self) -> Writer<S> {
        match self.operation {
            Some(operation) => operation.await.0,
            None => self.writer.expect("no operation has the writer"),
        }
    }
}

/// Makes the changes durable. After an error, `changes` has those that remain.
async fn save<S: Storage>(
    writer: &mut Writer<S>,
    changes: &mut LogChanges,
) -> Result<(), TruncateError> {
    // A replica must not forget the term in which it has removed entries.
    if let Some(hard_state) = changes.hard_state {
        writer.append_hard_state(&hard_state.encode()).await?;
        changes.hard_state = None;
    }
    if let Some(Reset { base, image }) = &changes.reset {
        writer.reset(*base, image.index, image.bytes.to_vec()).await?;
        changes.reset = None;
    }
    let Some(first) = changes.entries.first() else { return Ok(()) };
    writer.truncate_suffix(first.index - 1).await?;
    assert_eq!(writer.written_index() + 1, first.index, "the log numbers entries as Raft does");
    if is_planted(Bug::AcknowledgeBeforeSync) {
        for entry in changes.entries.drain(..) {
            writer.append(entry::to_log(&entry)).await?;
        }
    }
    let mut appended = Vec::new();
    let result =
        writer.append_durable(changes.entries.iter().map(entry::to_log), &mut appended).await;
    changes.entries.drain(..appended.len());
    Ok(result?)
}

async fn trim<S: Storage>(writer: &mut Writer<S>, limits: Trim) {
    if let Err(error) = writer.trim(limits).await {
        tracing::warn!(
            log = writer.log_id().0,
            error = format!("{error}: {}", error.source),
            "cannot delete an expired segment of a replica, will retry"
        );
    }
}

//! The task that writes the journal. Each flush takes all requests that wait.
//!
//! The journal stays small without the help of the logs: it copies the slots that still begin in its oldest segment, and then
//! trims that segment. Busy logs have written back by then.
//!
//! Segments keep the entries that no slot needs, and so do recycled files. An *erasure* therefore begins a segment in a new file,
//! and removes the earlier ones in the same way.

use std::collections::VecDeque;
use std::error::Error;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use model::UnixMillis;
use planted::{Bug, is_planted};
use storage::Storage;
use tokio::sync::mpsc::{self, UnboundedReceiver};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

use super::files::Files;
use super::record::Record;
use super::slots::Slots;
use super::{Journal, JournalOptions, JournalStatistics, Query, Request, Shared};
use crate::append::{Entry, EntryKind};
use crate::error::LogAppendError;
use crate::format::Payload;
use crate::recover::Opened;

/// A flush takes no further requests from this size on.
const FLUSH_BYTES_TARGET: usize = 1 << 20;
/// Copies delay the commits of their flush.
const COPY_BYTES_TARGET: usize = 256 << 10;
/// The journal may have this many times the size of its slots. With less, it would copy those of busy logs too.
const SIZE_FACTOR: u64 = 3;
/// Until the mark, damage to the last flush looks like a torn write.
const IDLE_BEFORE_MARK: Duration = Duration::from_secs(1);
/// A slow disk waits for this many times its last flush instead, because commits have to wait for a mark.
const FLUSHES_BEFORE_MARK: u32 = 20;
/// The logs of a deleted stream share one erasure.
const ERASURE_AFTER_DELETION: Duration = Duration::from_secs(2);
/// For records that expire, and for deletions whose erasure was ended by a crash.
const ERASURE_AFTER_WRITE: Duration = Duration::from_mins(30);
const ERASURE_AFTER_FAILURE: Duration = Duration::from_mins(1);
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The task of a [`Journal`] before it runs.
pub struct JournalTask {
    shared: Arc<Shared>,
    requests: UnboundedReceiver<Request>,
}

struct Running<S: Storage> {
    shared: Arc<Shared>,
    files: Files<S>,
    /// `None` after a failure.
    log: Option<Opened<S>>,
    /// The durable state. `None` until the files have been read.
    slots: Option<Slots>,
    durable_index: u64,
    /// The active segment when the size was last within its limit.
    checked_segment: u64,
    /// While it is set, the slots that need this entry or an earlier one are being copied.
    copy_until: Option<u64>,
    /// The time of the next erasure. `None` if nothing has been written since the last one.
    erase_at: Option<Instant>,
    /// The segment that the current erasure has begun.
    erase_before: Option<u64>,
    /// The reason, and the time of the next attempt.
    failure: Option<(String, Instant)>,
}

#[derive(Default)]
struct Flush {
    records: Vec<Record>,
    bytes: Vec<u8>,
    replies: Vec<oneshot::Sender<()>>,
}

impl Flush {
    fn push(&mut self, record: Record) {
        record.encode(&mut self.bytes);
        self.records.push(record);
    }
}

impl Journal {
    /// Returns the handle, and the task that has to run on a log thread.
    #[must_use]
    pub fn new(options: JournalOptions) -> (Journal, JournalTask) {
        #[expect(clippy::disallowed_methods, reason = "each log waits for its commit")]
        let (requests, received) = mpsc::unbounded_channel();
        let next_token = AtomicU64::new(options.seed);
        let shared =
            Arc::new(Shared { options, next_token, statistics: JournalStatistics::default() });
        (
            Journal { requests, shared: Arc::clone(&shared) },
            JournalTask { shared, requests: received },
        )
    }
}

impl JournalTask {
    /// Serves requests until the journal is closed, or all its handles are dropped.
    pub async fn run<S: Storage>(self, storage: S) {
        let JournalTask { shared, mut requests } = self;
        let files = Files::new(storage, shared.options.clone());
        let mut journal = Running {
            shared,
            files,
            log: None,
            slots: None,
            durable_index: 0,
            checked_segment: 0,
            copy_until: None,
            erase_at: None,
            erase_before: None,
            failure: None,
        };
        let (mut queue, mut mark_after) = (VecDeque::new(), Duration::MAX);
        let closed = loop {
            let until_erasure = journal.erase_when_due().await;
            if queue.is_empty() && journal.copy_until.is_none() {
                match timeout(mark_after.min(until_erasure), requests.recv()).await {
                    Ok(Some(request)) => queue.push_back(request),
                    Ok(None) => break None,
                    Err(_) => {
                        journal.mark().await;
                        mark_after = Duration::MAX;
                        continue;
                    }
                }
            }
            queue.extend(std::iter::from_fn(|| requests.try_recv().ok()));
            journal.load().await;
            match queue.pop_front_if(|request| matches!(request, Request::Query(_))) {
                Some(Request::Query(Query::Close(reply))) => break Some(reply),
                Some(Request::Query(Query::Find { token, name, reply })) => {
                    let _ = reply.send(journal.slots().map(|slots| slots.find(token, &name)));
                }
                Some(Request::Query(Query::Erase)) => {
                    journal.hasten_erasure(ERASURE_AFTER_DELETION)
                }
                _ => {
                    let started = Instant::now();
                    journal.flush(&mut queue).await;
                    mark_after = IDLE_BEFORE_MARK.max(started.elapsed() * FLUSHES_BEFORE_MARK);
                }
            }
        };
        journal.hasten_erasure(Duration::ZERO);
        journal.erase_when_due().await;
        while journal.copy_until.is_some() {
            journal.flush(&mut VecDeque::new()).await;
        }
        journal.mark().await;
        if let Some(log) = journal.log.take() {
            log.writer.abandon().await;
        }
        if let Some(reply) = closed {
            let _ = reply.send(());
        }
    }
}

impl<S: Storage> Running<S> {
    /// Reads or creates the files, unless that has been done.
    async fn load(&mut self) {
        if self.slots.is_some() || self.is_paused() {
            return;
        }
        match Box::pin(self.files.load()).await {
            Ok((log, slots)) => {
                self.durable_index = log.as_ref().map_or(0, |log| log.writer.durable_index());
                if log.as_ref().is_some_and(|log| log.reader.base().index < self.durable_index) {
                    self.plan_erasure();
                }
                (self.log, self.slots, self.failure) = (log, Some(slots), None);
                self.reopen().await;
                self.publish_sizes();
            }
            Err(error) => self.fail(&error),
        }
    }

    async fn reopen(&mut self) {
        if self.log.is_none() {
            match Box::pin(self.files.reopen(self.durable_index)).await {
                Ok(log) => self.log = Some(log),
                Err(error) => self.fail(&error),
            }
        }
    }

    fn slots(&self) -> io::Result<&Slots> {
        let reason = || self.failure.as_ref().map(|(reason, _)| reason.clone()).unwrap_or_default();
        self.slots.as_ref().ok_or_else(|| io::Error::other(reason()))
    }

    /// Takes requests from the front of the queue, and makes them durable together.
    async fn flush(&mut self, queue: &mut VecDeque<Request>) {
        let Flush { records, bytes, replies } = self.gather(queue);
        let is_durable = !records.is_empty() && self.write(&bytes).await;
        if let Some(slots) = &mut self.slots {
            // No log needs a released slot, so a full journal may trim it without a record.
            let applied =
                records.into_iter().filter(|it| is_durable || matches!(it, Record::Release(_)));
            applied.for_each(|record| slots.apply(record, self.durable_index));
        }
        let statistics = &self.shared.statistics;
        let counter = if is_durable { &statistics.commits } else { &statistics.refused_commits };
        counter.fetch_add(replies.len() as u64, Ordering::Relaxed);
        statistics.flushes.fetch_add(u64::from(is_durable), Ordering::Relaxed);
        if is_durable {
            replies.into_iter().for_each(|reply| reply.send(()).unwrap_or_default());
            let segment = self.log.as_ref().map(|log| log.writer.state().active().number);
            if segment != Some(self.checked_segment) {
                self.shrink().await;
            }
        } else {
            self.copy_until = None;
        }
        self.publish_sizes();
    }

    fn gather(&self, queue: &mut VecDeque<Request>) -> Flush {
        let (mut flush, unread) = (Flush::default(), Slots::default());
        let slots = self.slots.as_ref().unwrap_or(&unread);
        let mut copies = self.copy_until.into_iter().flat_map(|index| slots.copies(index));
        while flush.bytes.len() < COPY_BYTES_TARGET
            && let Some(copy) = copies.next()
        {
            flush.push(copy);
        }
        while flush.bytes.len() < FLUSH_BYTES_TARGET {
            match queue.pop_front_if(|request| !matches!(request, Request::Query(_))) {
                Some(Request::Write { token, name, file_end, entries, reply }) => {
                    flush.push(slots.record_for(token, name, file_end, entries));
                    flush.replies.extend(reply);
                }
                Some(Request::Release(token)) => flush.push(Record::Release(token)),
                Some(Request::Query(_)) | None => break,
            }
        }
        flush
    }

    /// Returns true if the records are durable.
    async fn write(&mut self, records: &[u8]) -> bool {
        if self.slots.is_none() || self.is_paused() {
            return false;
        }
        self.reopen().await;
        let Some(Opened { writer, .. }) = &mut self.log else { return false };
        writer.confirm_image(self.durable_index);
        let payload = Payload::concat(&[records]);
        let entry =
            Entry { kind: EntryKind::Records(1), term: 1, timestamp: UnixMillis(0), payload };
        let written = match is_planted(Bug::AcknowledgeBeforeJournal) {
            true => writer.append(entry).await.map(drop),
            false => writer.append_durable([entry], &mut Vec::new()).await,
        };
        let is_durable = self.check(written).await;
        if is_durable {
            self.durable_index += 1;
            self.plan_erasure();
            if self.failure.take().is_some() {
                tracing::info!(directory = %self.files.directory.display(), "the journal works again");
            }
        }
        is_durable
    }

    fn plan_erasure(&mut self) {
        self.erase_at.get_or_insert_with(|| Instant::now() + ERASURE_AFTER_WRITE);
    }

    fn hasten_erasure(&mut self, delay: Duration) {
        self.erase_at = self.erase_at.map(|at| at.min(Instant::now() + delay));
    }

    /// Begins an erasure if it is due, and returns the time until the next one.
    async fn erase_when_due(&mut self) -> Duration {
        if self.erase_at.take_if(|at| *at <= Instant::now()).is_some() {
            Box::pin(self.begin_erasure()).await;
        }
        self.erase_at.map_or(Duration::MAX, |at| at.saturating_duration_since(Instant::now()))
    }

    async fn begin_erasure(&mut self) {
        self.reopen().await;
        if let Some(Opened { writer, .. }) = &mut self.log {
            writer.confirm_image(self.durable_index);
            let sealed = writer.seal().await;
            let active = writer.state().active().number;
            if self.check(sealed).await {
                self.erase_before = Some(active);
                self.shrink().await;
                return self.publish_sizes();
            }
        }
        self.erase_at = Some(Instant::now() + ERASURE_AFTER_FAILURE);
    }

    /// Trims the journal, and chooses the slots to copy if that is not enough. Right after a new segment has begun, the next
    /// one can have the trimmed file.
    async fn shrink(&mut self) {
        let (Some(Opened { writer, .. }), Some(slots)) = (&mut self.log, &self.slots) else {
            return;
        };
        let bytes_max = slots.bytes() as u64 * SIZE_FACTOR;
        let needed = slots.first_index().filter(|_| !is_planted(Bug::TrimJournalEarly));
        writer.set_trim_limit(needed.map_or(u64::MAX, |index| index - 1));
        let trimmed = match self.erase_before {
            Some(segment) => writer.erase_before(segment).await,
            None => writer.trim_to_size(bytes_max, None).await.map(drop),
        };
        let state = writer.state();
        self.erase_before.take_if(|segment| trimmed.is_ok() && *segment <= state.oldest().number);
        let is_too_large = self.erase_before.is_some() || bytes_max < state.size_bytes();
        let must_trim = 1 < state.segments.len() && is_too_large;
        let oldest_end = state.oldest().end.index;
        self.copy_until =
            (must_trim && needed.is_some_and(|index| index <= oldest_end)).then_some(oldest_end);
        self.checked_segment = if self.copy_until.is_some() { 0 } else { state.active().number };
        if let Err(error) = trimmed {
            tracing::warn!(directory = %self.files.directory.display(), error = describe(&error), "trimming the journal failed, will retry");
        }
    }

    async fn mark(&mut self) {
        self.shrink().await;
        if let Some(log) = &mut self.log {
            let marked = log.writer.mark_durable().await;
            self.check(marked).await;
        }
        self.publish_sizes();
    }

    /// Returns true after a success.
    async fn check(&mut self, result: Result<(), LogAppendError>) -> bool {
        let Err(error) = result else { return true };
        self.fail(&error);
        match self.log.take_if(|_| matches!(error, LogAppendError::Fenced { .. })) {
            Some(log) => log.writer.abandon().await,
            None => self.shrink().await,
        }
        false
    }

    fn is_paused(&self) -> bool {
        self.failure.as_ref().is_some_and(|(_, next_attempt)| Instant::now() < *next_attempt)
    }

    fn fail(&mut self, error: &dyn Error) {
        let reason = describe(error);
        if self.failure.is_none() {
            tracing::warn!(
                directory = %self.files.directory.display(),
                reason,
                "the journal failed; until it works again, each shard flushes its own writes, which is slower"
            );
        }
        self.failure = Some((reason, Instant::now() + RETRY_PAUSE));
    }

    fn publish_sizes(&self) {
        let statistics = &self.shared.statistics;
        let logs = self.slots.as_ref().map_or(0, Slots::len);
        statistics.attached_logs.store(logs as u64, Ordering::Relaxed);
        if let Some(log) = &self.log {
            statistics.disk_bytes.store(log.reader.sizes().disk_bytes, Ordering::Relaxed);
        }
    }
}

fn describe(error: &dyn Error) -> String {
    let chain = std::iter::successors(Some(error), |error| (*error).source());
    Vec::from_iter(chain.map(ToString::to_string)).join(": ")
}

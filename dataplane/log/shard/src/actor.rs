//! The actor of one shard. It is the only task that writes the shard's log.
//!
//! The actor takes all messages out of the mailbox, merges the appends into a few entries, commits them together
//! and replies (group commit). Meanwhile the next messages collect in the mailbox.
//!
//! When the log fails, the actor refuses writes with the reason, and reopens the log with back-off. After an
//! error, it never writes before the log has been reopened.
//!
//! While the open log is a replica, `group.rs` serves the mailbox instead.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use encryption::Sealer;
use model::Offset;
use shard_log::{FirstHead, LostRecords, OpenMode, Opened, Reader, Writer};
use storage::Storage;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::error::{AppendError, OpenError, Unavailable, chain};
use crate::handle::{ShardOptions, Write};
use crate::leases::{Claim, Lease, Leases};
use crate::machine::{RETENTION_HOLD, Settings, StateMachine};
use crate::metrics::{Cause, UnwritableGuard};
use crate::reads::SharedShard;
use crate::replication::Replication;
use crate::throttle::Throttle;

#[cfg(feature = "replication")]
mod group;
mod round;

const MESSAGES_MAX: usize = 4_096;
/// After this time without appends, a durable mark is written to the log.
const IDLE_BEFORE_MARK: Duration = Duration::from_secs(5);
/// The time for which appends are refused after the disk was full.
const DISK_FULL_PAUSE: Duration = Duration::from_secs(1);
/// The first pause between attempts to reopen a failed log. The pause doubles each time.
const REOPEN_PAUSE_MIN: Duration = Duration::from_millis(500);
const REOPEN_PAUSE_MAX: Duration = Duration::from_secs(30);
/// The pause after a trim that removed nothing.
const TRIM_PAUSE_MIN: Duration = Duration::from_secs(1);

/// The location of a shard's log, and the options for opening it.
pub(crate) struct LogLocation<S> {
    pub(crate) storage: S,
    pub(crate) directory: PathBuf,
    /// `Create` until the log has been open once.
    pub(crate) mode: OpenMode,
    pub(crate) creates_replica: bool,
    pub(crate) replication: Option<Arc<Replication>>,
    pub(crate) log_options: shard_log::Options,
}

pub(crate) struct Actor<S: Storage> {
    location: LogLocation<S>,
    state: Rc<SharedShard<S>>,
    mailbox: mpsc::Receiver<Write>,
    /// The options from the catalog. Those in `state` also have the newer settings of a replica's log.
    configured: ShardOptions,
    /// `None` while the log is not open, and while a replica has it.
    writer: Option<Writer<S>>,
    /// A replica whose log has just been opened.
    group: Option<Box<group::Group<S>>>,
    /// True once the log has been open, if it is not a replica.
    is_unreplicated: bool,
    machine: StateMachine,
    /// The last entry that a replica's progress includes.
    published_index: u64,
    leases: Leases,
    /// Encrypts records, if the stream is encrypted. `Err` contains the number of the data key if this key is
    /// missing.
    sealer: Result<Option<Sealer>, u32>,
    failure: Option<Failure>,
    disk_full: Option<DiskFull>,
    last_append: Instant,
    next_trim: Instant,
}

/// A failure of the log, which has to be reopened.
struct Failure {
    reason: Arc<str>,
    /// The last entry that is known to be durable. Later entries are dropped when the log is reopened. `None`
    /// when the log has not been open in this process.
    durable_index: Option<u64>,
    /// After a failed read: the record that must be readable before writes are accepted again.
    unreadable: Option<Offset>,
    next_attempt: Instant,
    pause: Duration,
    _counted: UnwritableGuard,
}

struct DiskFull {
    /// True if there was no space for a new segment.
    needs_segment: bool,
    next_attempt: Instant,
    _counted: UnwritableGuard,
}

impl<S: Storage> Actor<S> {
    /// Opens the log. If that fails, the actor refuses all requests with the reason and retries.
    pub(crate) async fn open(
        location: LogLocation<S>,
        state: Rc<SharedShard<S>>,
        mailbox: mpsc::Receiver<Write>,
    ) -> Actor<S> {
        let now = Instant::now();
        let configured = state.options.borrow().clone();
        let mut actor = Actor {
            location,
            state,
            mailbox,
            configured,
            writer: None,
            group: None,
            is_unreplicated: false,
            machine: StateMachine::default(),
            published_index: 0,
            leases: Leases::new(now),
            sealer: Ok(None),
            failure: None,
            disk_full: None,
            last_append: now,
            next_trim: now,
        };
        if let Err(error) = actor.open_log(None, None).await {
            actor.fail(Cause::LogFailed, chain(&error).into(), None, None);
        }
        actor
    }

    /// Serves the mailbox until a `Stop` message arrives or the last handle is dropped.
    pub(crate) async fn run(mut self) {
        let mut queue = VecDeque::new();
        let mut received = Vec::new();
        let stopped = loop {
            if let Some(group) = self.group.take() {
                match Box::pin(self.replicate(group, &mut queue)).await {
                    ControlFlow::Break(reply) => break reply,
                    ControlFlow::Continue(()) => continue,
                }
            }
            if let Some(reply) = self.serve(&mut queue).await {
                break Some(reply);
            }
            let wake = self.next_wake();
            let state = Rc::clone(&self.state);
            tokio::select! {
                count = self.mailbox.recv_many(&mut received, MESSAGES_MAX) => {
                    if count == 0 {
                        break None;
                    }
                    queue.extend(received.drain(..));
                }
                () = tokio::time::sleep_until(wake) => self.maintain().await,
                () = state.read_failure.reported.notified() => self.on_read_failure().await,
            }
        };
        self.stop(stopped).await;
    }

    /// Processes the queue. If it contains a `Stop` message, returns the sender for the reply.
    async fn serve(&mut self, queue: &mut VecDeque<Write>) -> Option<oneshot::Sender<()>> {
        while !queue.is_empty() {
            match queue.front() {
                Some(Write::Append { .. } | Write::Command { .. }) => self.round(queue).await,
                _ => match queue.pop_front()? {
                    Write::Configure(options) => self.configure(options),
                    Write::TailBytesMax(bytes_max) => {
                        self.location.log_options.tail_bytes_max = bytes_max;
                        if let Some(writer) = &mut self.writer {
                            writer.set_tail_bytes_max(bytes_max);
                        }
                    }
                    Write::Stop { reply } => return Some(reply),
                    Write::Claim { lease, vacant_for, reply } => {
                        let _ = reply.send(self.claim(&lease, vacant_for));
                    }
                    Write::SetMembers { reply, .. } => {
                        let single = || Unavailable::Failed("the shard is not replicated".into());
                        let _ = reply.send(Err(self.unavailable().unwrap_or_else(single).into()));
                    }
                    Write::Release { lease } => self.leases.release(&lease, Instant::now()),
                    Write::Checkpoint { name, reply } => {
                        let _ = reply.send(self.checkpoint(&name));
                    }
                    Write::Append { .. } | Write::Command { .. } => unreachable!("matched above"),
                },
            }
        }
        None
    }

    fn claim(&mut self, lease: &Lease, vacant_for: Duration) -> Result<Claim, AppendError> {
        // The leases of a replicated shard are its leader's.
        match self.unavailable().filter(|_| !self.is_unreplicated) {
            Some(unavailable) => Err(unavailable.into()),
            None => Ok(self.leases.claim(lease, vacant_for, Instant::now())),
        }
    }

    fn checkpoint(&self, name: &str) -> Result<Option<Offset>, AppendError> {
        // The checkpoints are unknown while the log is not open.
        match &self.failure {
            Some(failure) => Err(Unavailable::Failed(Arc::clone(&failure.reason)).into()),
            None => Ok(self.machine.checkpoint(name)),
        }
    }

    fn configure(&mut self, options: ShardOptions) {
        if let Some(settings) = self.machine.settings().filter(|it| options.version < it.version)
            && (Settings { version: settings.version, ..options.settings() }) != settings
        {
            tracing::warn!(
                directory = %self.location.directory.display(),
                "a replica ignores the settings of its pod's catalog, because its log has a newer version of them"
            );
        }
        self.configured = options;
        self.apply_options();
    }

    fn apply_options(&mut self) {
        let options = self.configured.with_newer(self.machine.settings());
        let before = self.state.options.replace(options.clone());
        if before.throughput != options.throughput {
            let throttle = Throttle::new(options.throughput, self.state.clock.now());
            self.state.throttle.replace(throttle);
        }
        self.sealer = Sealer::new(&options.keyring);
        let unavailable = self.state.progress.borrow().unavailable.clone();
        self.publish(unavailable);
        self.next_trim = Instant::now();
    }

    async fn stop(mut self, reply: Option<oneshot::Sender<()>>) {
        self.mailbox.close();
        self.state.reader.replace(None);
        self.publish(Some(Unavailable::Stopped));
        if let Some(writer) = self.writer.take()
            && let Err(error) = writer.close().await
        {
            tracing::warn!(
                directory = %self.location.directory.display(),
                error = chain(&error),
                "closed a shard's log without its durable mark, the next start scans its tail"
            );
        }
        if let Some(reply) = reply {
            let _ = reply.send(());
        }
    }

    /// Opens the log, drops entries after `durable_index`, and checks that `unreadable` can be read.
    async fn open_log(
        &mut self,
        durable_index: Option<u64>,
        unreadable: Option<Offset>,
    ) -> Result<(), ReopenError> {
        let mut opened = self.recover().await?;
        if let Some(index) = durable_index.filter(|index| *index < opened.recovered.last_index) {
            // A reset may have taken effect although it failed.
            opened.writer.truncate_suffix(index.max(opened.reader.base().index)).await?;
            opened.writer.abandon().await;
            opened = self.recover().await?;
        }
        let Opened { mut writer, reader, recovered } = opened;
        if let Some(offset) = unreadable {
            read_one(&reader, offset).await?;
        }
        if recovered.hard_state.is_empty() {
            self.machine = StateMachine::recover(&recovered).map_err(ReopenError::StateMachine)?;
            writer.set_image(writer.durable_index(), self.machine.image());
            self.state.reader.replace(Some(reader));
            (self.writer, self.is_unreplicated) = (Some(writer), true);
        } else {
            self.open_replica(Opened { writer, reader, recovered }).await?;
        }
        self.location.mode = OpenMode::Existing;
        // Batches are counted from zero after each opening, so a new batch key is needed.
        self.apply_options();
        self.publish(self.group.is_some().then_some(Unavailable::NotLeader));
        Ok(())
    }

    /// Opens the files of the log, and reports what has been lost.
    async fn recover(&self) -> Result<Opened<S>, ReopenError> {
        let LogLocation { storage, directory, mode, log_options, .. } = &self.location;
        let first_head = match self.location.creates_replica {
            true => self.first_head_of_replica()?,
            false => FirstHead::default(),
        };
        let (storage, options) = (storage.clone(), log_options.clone());
        let opened = shard_log::open_with(storage, directory, *mode, options, first_head).await?;
        let recovered = &opened.recovered;
        if let Some(cut) = &recovered.cut {
            self.state.metrics.tail_cuts.inc();
            tracing::info!(
                directory = %directory.display(),
                segment = cut.segment,
                position = cut.position,
                "removed an incomplete write from the end of a shard's log, it was never acknowledged"
            );
        }
        if let Some(LostRecords { path, offsets }) = &recovered.lost {
            let count = offsets.end.0 - offsets.start.0;
            self.state.metrics.lost_records.inc_by(count);
            tracing::warn!(
                "{}: the oldest segment is missing, so a shard continues without the {count} records at offsets \
                 {} to {}; to get them back, restore the missing segments and restart Leat",
                path.display(),
                offsets.start,
                offsets.end.0 - 1
            );
        }
        Ok(opened)
    }

    /// Stops using the log after a write, a sync or a read has failed.
    fn fail(
        &mut self,
        cause: Cause,
        reason: Arc<str>,
        durable_index: Option<u64>,
        unreadable: Option<Offset>,
    ) {
        tracing::error!(
            directory = %self.location.directory.display(),
            reason = &*reason,
            "a shard's log failed, writes are refused until it has been reopened"
        );
        self.disk_full = None;
        self.failure = Some(Failure {
            reason: Arc::clone(&reason),
            durable_index,
            unreadable,
            next_attempt: Instant::now() + REOPEN_PAUSE_MIN,
            pause: REOPEN_PAUSE_MIN,
            _counted: UnwritableGuard::new(&self.state.metrics, cause),
        });
        self.publish(Some(Unavailable::Failed(reason)));
    }

    async fn on_read_failure(&mut self) {
        let at = self.state.read_failure.at.take();
        let reason = self.state.read_failure.reason.take();
        let (Some(at), Some(reason), None) = (at, reason, &self.failure) else {
            return;
        };
        let durable_index = self.writer.as_ref().map(Writer::durable_index);
        self.fail(Cause::ReadFailed, reason, durable_index, Some(at));
    }

    async fn reopen(&mut self) {
        let Some(failure) = &self.failure else { return };
        let (durable_index, unreadable) = (failure.durable_index, failure.unreadable);
        if let Some(writer) = self.writer.take() {
            writer.abandon().await;
        }
        match self.open_log(durable_index, unreadable).await {
            Ok(()) => {
                self.failure = None;
                self.publish(self.group.is_some().then_some(Unavailable::NotLeader));
                self.state.metrics.reopened.inc();
                tracing::info!(
                    directory = %self.location.directory.display(),
                    "reopened a shard's log, writes are accepted again"
                );
            }
            Err(error) => {
                let reason: Arc<str> = chain(&error).into();
                self.publish(Some(Unavailable::Failed(Arc::clone(&reason))));
                if let Some(failure) = &mut self.failure {
                    failure.reason = reason;
                    failure.pause = (failure.pause * 2).min(REOPEN_PAUSE_MAX);
                    failure.next_attempt = Instant::now() + failure.pause;
                }
            }
        }
    }

    /// Returns the time of the next maintenance: reopening, marking or trimming the log.
    fn next_wake(&self) -> Instant {
        if let Some(failure) = &self.failure {
            return failure.next_attempt;
        }
        let far = Instant::now() + Duration::from_secs(24 * 3600);
        let mark = match &self.writer {
            Some(writer) if !writer.is_marked() => self.last_append + IDLE_BEFORE_MARK,
            _ => far,
        };
        mark.min(self.trim_due().unwrap_or(far))
    }

    /// Returns the time at which the oldest sealed segment can be deleted, because of its age or the size of the
    /// log.
    fn trim_due(&self) -> Option<Instant> {
        let reader = self.state.reader.borrow();
        let reader = reader.as_ref()?;
        let oldest = reader.oldest_sealed_timestamp()?;
        let bytes_max = self.state.options.borrow().retention.bytes_max;
        let is_too_large = bytes_max.is_some_and(|bytes_max| bytes_max < reader.size_bytes());
        let left = match is_too_large {
            true => Duration::ZERO,
            false => oldest.since(self.state.horizon()),
        };
        Some((Instant::now() + left).max(self.next_trim))
    }

    async fn maintain(&mut self) {
        if self.failure.is_some() {
            return self.reopen().await;
        }
        self.trim().await;
        let idle = IDLE_BEFORE_MARK <= self.last_append.elapsed();
        if let Some(writer) = &mut self.writer
            && idle
            && !writer.is_marked()
        {
            let marked = writer.mark_durable().await;
            self.last_append = Instant::now();
            // `check_result` handles the failure.
            // A mark is small: it can fit into the segment although there is no space for the next one.
            if self.check_result(marked).is_ok()
                && self.disk_full.take_if(|full| !full.needs_segment).is_some()
            {
                self.publish(None);
            }
        }
    }

    /// Deletes the segments that exceed the retention by age or by size.
    async fn trim(&mut self) {
        let Some(writer) = &mut self.writer else { return };
        let size_before = writer.size_bytes();
        let mut trimmed = writer.trim_before(self.state.horizon()).await;
        let bytes_max = self.state.options.borrow().retention.bytes_max;
        if let (Ok(_), Some(bytes_max)) = (&trimmed, bytes_max) {
            trimmed = writer.trim_to_size(bytes_max, self.machine.checkpoint(RETENTION_HOLD)).await;
        }
        if let Err(error) = trimmed {
            self.state.metrics.expired_segments_errors.inc();
            tracing::warn!(
                directory = %self.location.directory.display(),
                error = chain(&error),
                "cannot delete an expired segment, will retry"
            );
        }
        if writer.size_bytes() == size_before {
            self.next_trim = Instant::now() + TRIM_PAUSE_MIN;
        }
    }

    /// Handles the result of a call to the log. An error means that the log has failed or that the disk is full.
    fn check_result<T>(
        &mut self,
        result: Result<T, shard_log::LogAppendError>,
    ) -> Result<T, Unavailable> {
        let error = match result {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };
        match &error {
            shard_log::LogAppendError::NextSegment(_) | shard_log::LogAppendError::NoSpace(_) => {
                if self.disk_full.is_none() {
                    tracing::error!(
                        directory = %self.location.directory.display(),
                        error = chain(&error),
                        "the disk is full, a shard refuses writes until there is space"
                    );
                }
                self.disk_full = Some(DiskFull {
                    needs_segment: matches!(error, shard_log::LogAppendError::NextSegment(_)),
                    next_attempt: Instant::now() + DISK_FULL_PAUSE,
                    _counted: UnwritableGuard::new(&self.state.metrics, Cause::DiskFull),
                });
                self.publish(Some(Unavailable::DiskFull));
                Err(Unavailable::DiskFull)
            }
            shard_log::LogAppendError::Fenced { .. } => {
                let reason: Arc<str> = chain(&error).into();
                let durable_index = self.writer.as_ref().map(Writer::durable_index);
                self.fail(Cause::LogFailed, Arc::clone(&reason), durable_index, None);
                Err(Unavailable::Failed(reason))
            }
        }
    }

    /// Returns the reason why writes are refused now, if they are.
    fn unavailable(&self) -> Option<Unavailable> {
        if let Some(failure) = &self.failure {
            return Some(Unavailable::Failed(Arc::clone(&failure.reason)));
        }
        let full = self.disk_full.as_ref()?;
        (Instant::now() < full.next_attempt).then_some(Unavailable::DiskFull)
    }

    /// Publishes the progress to all handles. A replica publishes its records and its state machine by itself.
    fn publish(&self, unavailable: Option<Unavailable>) {
        let reader = self.state.reader.borrow();
        self.state.progress.send_modify(|progress| {
            if let (Some(reader), Some(_), None) = (&*reader, &self.writer, &self.failure) {
                progress.commit_end = reader.durable_end();
                progress.tip_timestamp = reader.last_timestamp();
                progress.machine.clone_from(&self.machine);
            }
            progress.unavailable = unavailable;
            progress.missing_key = self.sealer.as_ref().err().copied();
        });
    }
}

#[derive(Debug, thiserror::Error)]
enum ReopenError {
    #[error(transparent)]
    Open(#[from] OpenError),
    #[error("removing unacknowledged entries failed")]
    Truncate(#[from] shard_log::TruncateError),
    #[error("the record that could not be read is still unreadable")]
    Read(#[from] shard_log::ReadError),
    #[error("the shard's state was written by another version")]
    StateMachine(#[source] serde_json::Error),
    #[error("the log is a replica, and this process does not replicate")]
    NoReplication,
    #[error("{0}")]
    Replica(String),
}

#[cfg(not(feature = "replication"))]
mod group {
    use super::*;

    pub(super) struct Group<S>(std::convert::Infallible, S);

    impl<S: Storage> Actor<S> {
        pub(super) fn first_head_of_replica(&self) -> Result<FirstHead, ReopenError> {
            Err(ReopenError::NoReplication)
        }

        pub(super) async fn open_replica(&mut self, _: Opened<S>) -> Result<(), ReopenError> {
            Err(ReopenError::NoReplication)
        }

        pub(super) async fn replicate(
            &mut self,
            group: Box<Group<S>>,
            _: &mut VecDeque<Write>,
        ) -> ControlFlow<Option<oneshot::Sender<()>>> {
            match group.0 {}
        }
    }
}

async fn read_one<S: Storage>(
    reader: &Reader<S>,
    offset: Offset,
) -> Result<(), shard_log::ReadError> {
    let request = shard_log::ReadRequest {
        from: offset,
        end: reader.durable_end(),
        bytes_max: 1 << 20,
        records_max: usize::MAX,
    };
    match reader.read(&request).await {
        Err(shard_log::ReadError::Trimmed { .. }) => Ok(()),
        read => read.map(drop),
    }
}

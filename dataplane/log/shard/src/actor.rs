//! The actor of one shard. It is the only task that writes the shard's log.
//!
//! The actor takes all messages out of the mailbox, merges the appends into a few entries, commits them together
//! and replies (group commit). Meanwhile the next messages collect in the mailbox.
//!
//! When the log fails, the actor refuses writes with the reason, and reopens the log with back-off. After an
//! error, it never writes before the log has been reopened.
//!
//! While the open log is a replica, `group.rs` serves the mailbox instead. `placement.rs` creates and deletes replicas.

use std::collections::VecDeque;
use std::mem;
use std::ops::ControlFlow;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::time::Duration;

use encryption::Sealer;
use planted::{Bug, is_planted};
use shard_log::{LogSnapshot, Reader, Trim, Writer};
use storage::Storage;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use crate::error::{AppendError, Unavailable, chain};
use crate::handle::Write;
use crate::leases::{Claim, Lease, Leases};
use crate::machine::{RETENTION_HOLD, StateMachine};
use crate::metrics::{Cause, UnwritableGuard};
use crate::options::ShardOptions;
use crate::shared::SharedShard;
use crate::throttle::Throttle;
use crate::uploader::Uploader;

#[cfg(feature = "replication")]
mod group;
mod lost;
mod open;
mod placement;
mod round;

use lost::LostReplica;
pub(crate) use open::LogLocation;
use open::{Failure, ReopenError};

const MESSAGES_MAX: usize = 4_096;
/// The time for which appends are refused after the disk was full.
const DISK_FULL_PAUSE: Duration = Duration::from_secs(1);
/// The pause after a trim that removed nothing.
const TRIM_PAUSE_MIN: Duration = Duration::from_secs(1);

pub(crate) struct Actor<S: Storage> {
    location: LogLocation<S>,
    state: Rc<SharedShard<S>>,
    mailbox: mpsc::Receiver<Write>,
    /// The options from the catalog. Those in `state` also have the newer settings of a replica's log.
    configured: ShardOptions,
    /// `None` while the log is not open, and while a replica has it.
    writer: Option<Writer<S>>,
    /// The last entry that was durable when the log was closed. Later entries are dropped when it is opened again.
    durable_index: Option<u64>,
    /// The answer to all requests while the placement gives this pod no log to run.
    standby: Option<Unavailable>,
    /// True until the actor has acted on the placement in `configured`.
    is_placement_new: bool,
    lost: Option<LostReplica>,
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
    is_reserve_reached: watch::Receiver<bool>,
    /// Set while the shard takes only commands, to keep the reserve of a disk.
    lacks_space: Option<Rc<UnwritableGuard>>,
    /// Counts the shard once, whichever way it has noticed a full disk.
    counted_as_full: Weak<UnwritableGuard>,
    last_append: Instant,
    next_trim: Instant,
    uploader: Option<Uploader>,
    /// The last snapshot that the actor has noticed, and the log at that moment.
    snapshot: (u64, Option<LogSnapshot>),
}

struct DiskFull {
    /// True if there was no space for a new segment.
    needs_segment: bool,
    next_attempt: Instant,
    _counted: Rc<UnwritableGuard>,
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
            is_reserve_reached: state.disk_reserve.subscribe(),
            snapshot: (0, None),
            location,
            state,
            mailbox,
            configured,
            writer: None,
            durable_index: None,
            standby: None,
            is_placement_new: false,
            lost: None,
            group: None,
            is_unreplicated: false,
            machine: StateMachine::default(),
            published_index: 0,
            leases: Leases::new(now),
            sealer: Ok(None),
            failure: None,
            disk_full: None,
            lacks_space: None,
            counted_as_full: Weak::new(),
            last_append: now,
            next_trim: now,
            uploader: None,
        };
        actor.reopen().await;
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
            let is_reserve_reached = *self.is_reserve_reached.borrow();
            self.set_lacks_space(
                is_reserve_reached && self.writer.is_some() && self.failure.is_none(),
            );
            if let Some(reply) = self.serve(&mut queue).await {
                break Some(reply);
            }
            if mem::take(&mut self.is_placement_new) && !self.is_founder() {
                self.reopen().await;
                continue;
            }
            if self.founding_due().is_some_and(|due| due <= Instant::now()) {
                Box::pin(self.found_group()).await;
                continue;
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
                Ok(()) = self.is_reserve_reached.changed() => {}
                () = state.read_failure.reported.notified() => self.on_read_failure(),
                () = lost::until_replaceable(&mut self.lost) => Box::pin(self.replace_lost()).await,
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
                    Write::Snapshot(reply) => {
                        self.notice_snapshot().await;
                        let _ = self.snapshot.1.take().map(|log| reply.send(log));
                    }
                    Write::Stop { reply } => return Some(reply),
                    Write::Claim { lease, vacant_for, reply } => {
                        let _ = reply.send(self.claim(&lease, vacant_for));
                    }
                    Write::Release { lease } => self.leases.release(&lease, Instant::now()),
                    Write::Checkpoint { name, reply } => {
                        let _ = reply.send(self.open_machine().map(|it| it.checkpoint(&name)));
                    }
                    Write::Time(reply) => {
                        let _ =
                            reply.send(self.open_machine().map(|_| Some(self.state.clock.now())));
                    }
                    Write::SourcePosition(reply) => {
                        let _ =
                            reply.send(self.open_machine().map(|it| it.source_position().into()));
                    }
                    Write::Append { .. } | Write::Command { .. } => unreachable!("matched above"),
                },
            }
        }
        None
    }

    /// Describes the log if a snapshot has begun since the last call.
    async fn notice_snapshot(&mut self) {
        let number = self.state.snapshots.number();
        if self.snapshot.0 == number {
            return;
        }
        self.snapshot = (number, None);
        if let Some(writer) = self.writer.as_mut().filter(|_| self.state.snapshots.are_files_held())
        {
            let described = Box::pin(writer.snapshot()).await;
            self.snapshot.1 = self.check_result(described).ok();
        }
    }

    fn claim(&mut self, lease: &Lease, vacant_for: Duration) -> Result<Claim, AppendError> {
        // The leases of a replicated shard are its leader's.
        match self.unavailable().filter(|_| !self.is_unreplicated) {
            Some(unavailable) => Err(unavailable.into()),
            None => Ok(self.leases.claim(lease, vacant_for, Instant::now())),
        }
    }

    /// The state is unknown while the log is not open.
    fn open_machine(&self) -> Result<&StateMachine, AppendError> {
        match self.unavailable() {
            None | Some(Unavailable::DiskFull) => Ok(&self.machine),
            Some(unavailable) => Err(unavailable.into()),
        }
    }

    fn configure(&mut self, options: ShardOptions) {
        if let Some(settings) = self.machine.settings().filter(|it| options.version < it.version)
            && !options.has_settings(settings)
        {
            tracing::warn!(
                directory = %self.location.directory.display(),
                "a replica neither shortens its retention nor stops encrypting, because its log has newer settings than its pod's \
                 catalog; a restore of etcd needs --bump-revision"
            );
        }
        self.is_placement_new |= options.placement != self.configured.placement;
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
        if self.uploader.as_ref().map(Uploader::options) != options.tier.as_ref() {
            self.uploader = options.tier.map(|tier| Uploader::start(&self.state, tier));
        }
        self.sealer = Sealer::new(&options.keyring);
        let unavailable = self.state.progress.borrow().unavailable.clone();
        self.publish(unavailable);
        self.next_trim = Instant::now();
    }

    async fn stop(mut self, reply: Option<oneshot::Sender<()>>) {
        self.mailbox.close();
        self.uploader = None;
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

    /// Returns the time of the next maintenance: reopening, marking, sealing or trimming the log.
    fn next_wake(&self) -> Instant {
        if let Some(failure) = &self.failure {
            return failure.next_attempt;
        }
        let far = Instant::now() + Duration::from_secs(24 * 3600);
        let trim = self.state.reader.borrow().as_ref().and_then(|reader| self.trim_due(reader));
        [trim, self.founding_due(), self.idle_work_due()]
            .into_iter()
            .flatten()
            .fold(far, Instant::min)
    }

    fn idle_work_due(&self) -> Option<Instant> {
        Some(self.last_append + self.writer.as_ref()?.idle_work_delay()?)
    }

    /// Returns the time at which the oldest sealed segment can be deleted.
    fn trim_due(&self, reader: &Reader<S>) -> Option<Instant> {
        Some(
            (Instant::now() + reader.time_until_trim(&self.trim_limits())?)
                .max(self.earliest_trim()),
        )
    }

    fn earliest_trim(&self) -> Instant {
        if self.state.tier.allows_more.get() { Instant::now() } else { self.next_trim }
    }

    fn trim_limits(&self) -> Trim {
        Trim {
            horizon: self.state.horizon(),
            bytes_max: self.state.options.borrow().retention.bytes_max,
            hold: self.machine.checkpoint(RETENTION_HOLD),
            local: self.state.local_limits(&self.machine),
        }
    }

    /// Narrows the limits to the records that the bucket was just seen to have. If that can hold a trim back, asks for a check.
    fn verified(&self, mut limits: Trim, reader: &Reader<S>) -> Trim {
        let is_due = reader.time_until_trim(&limits) == Some(Duration::ZERO);
        let tier = &self.state.tier;
        tier.allows_more.set(false);
        if let Some(local) = limits.local.as_mut().filter(|_| !is_planted(Bug::TrimBeforeCommit)) {
            local.uploaded_end = local.uploaded_end.min(tier.verified_end());
        }
        if let (Some(end), Some(manifest)) = (reader.oldest_sealed_end(), self.machine.manifest())
            && is_due
            && limits.local.is_some_and(|it| it.uploaded_end < manifest.end())
        {
            tier.unverified.send_replace((reader.start_offset()..end, Arc::clone(manifest)));
        }
        limits
    }

    async fn maintain(&mut self) {
        if self.failure.is_some() {
            return self.reopen().await;
        }
        self.trim().await;
        if self.idle_work_due().is_some_and(|due| due <= Instant::now())
            && let Some(writer) = &mut self.writer
        {
            let done = writer.do_idle_work().await;
            self.last_append = Instant::now();
            // `check_result` handles the failure.
            // A mark is small: it can fit into the segment although there is no space for the next one.
            if self.check_result(done).is_ok()
                && self.disk_full.take_if(|full| !full.needs_segment).is_some()
            {
                self.publish(None);
            }
        }
    }

    async fn trim(&mut self) {
        let reader = self.state.reader.borrow().clone();
        let Some(limits) = reader.map(|it| self.verified(self.trim_limits(), &it)) else { return };
        let Some(writer) = &mut self.writer else { return };
        let size_before = writer.size_bytes();
        if !self.state.snapshots.are_files_held()
            && let Err(error) = writer.trim(limits).await
        {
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
                    _counted: self.count_as_full(),
                });
                self.publish(Some(Unavailable::DiskFull));
                Err(Unavailable::DiskFull)
            }
            shard_log::LogAppendError::Fenced { .. } => {
                let reason: Arc<str> = chain(&error).into();
                self.fail(Cause::LogFailed, Arc::clone(&reason), None);
                Err(Unavailable::Failed(reason))
            }
        }
    }

    fn count_written(&self, bytes: usize) {
        if let Some(packing) = &self.location.packing {
            packing.count_written(bytes);
        }
    }

    fn set_lacks_space(&mut self, lacks_space: bool) {
        if lacks_space != self.lacks_space.is_some() {
            self.lacks_space = lacks_space.then(|| self.count_as_full());
            self.state.progress.send_modify(|progress| progress.lacks_space = lacks_space);
        }
    }

    fn count_as_full(&mut self) -> Rc<UnwritableGuard> {
        let count = || Rc::new(UnwritableGuard::new(&self.state.metrics, Cause::DiskFull));
        let guard = self.counted_as_full.upgrade().unwrap_or_else(count);
        self.counted_as_full = Rc::downgrade(&guard);
        guard
    }

    /// Returns the reason why writes are refused now, if they are.
    fn unavailable(&self) -> Option<Unavailable> {
        if let Some(failure) = &self.failure {
            return Some(Unavailable::Failed(Arc::clone(&failure.reason)));
        }
        let full = self.disk_full.as_ref().filter(|full| Instant::now() < full.next_attempt);
        self.standby.clone().or(full.map(|_| Unavailable::DiskFull))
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

#[cfg(not(feature = "replication"))]
mod group {
    use super::*;

    pub(super) struct Group<S>(std::convert::Infallible, S);

    pub(super) fn first_hard_state(_: membership::MemberId) -> Vec<u8> {
        unreachable!("the process has no `Replication`")
    }

    pub(super) fn leader_term(_: &[u8]) -> Option<u64> {
        None
    }

    impl<S: Storage> Actor<S> {
        pub(super) fn start_replica(&mut self, _: shard_log::Opened<S>) -> Result<(), ReopenError> {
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

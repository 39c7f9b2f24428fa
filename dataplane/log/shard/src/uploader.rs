//! Uploads the committed records of a shard, and deletes its expired objects. It works only while this process leads the shard.
//!
//! ```text
//!  upload:    read the log ─► store an object ─► commit it to the manifest
//!  trim:      each replica checks that the bucket has the objects ─► it trims its log
//!  deletion:  commit the new start of the manifest ─► delete the objects before it
//!  root:      the manifest or the checkpoints change ─► store a copy, for a restore
//! ```
//!
//! Each step can be repeated, also by a former leader. A failure never fails the shard: the records stay on disk. Only the
//! check before a trim also runs on followers.

use std::cell::{Cell, RefMut};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use model::Offset;
use planted::{Bug, is_planted};
use shard_log::{LocalLimits, READ_AHEAD_BYTES_MAX, ReadRequest, Reader};
use storage::Storage;
use tier::{Change, ObjectBuilder, RootWriter, TierError};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use crate::abort::or_abort;
use crate::error::{AppendError, Unavailable, chain};
use crate::handle::Write;
use crate::machine::{Command, StateMachine};
use crate::options::TierOptions;
use crate::shared::SharedShard;
use crate::tier_state::{Activity, Flush, Problems};

mod safeguards;

/// The time between two checks of the records that wait.
const BACKLOG_PAUSE: Duration = Duration::from_secs(1);
/// The longest time between two searches for expired objects.
const EXPIRY_PAUSE_MAX: Duration = Duration::from_secs(10 * 60);
/// The shortest time between two roots, unless the upload interval is shorter.
const ROOT_PAUSE: Duration = Duration::from_secs(60);
/// The pause after a failure doubles between these limits.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(250);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(15);
/// Uploads are late if they have been due for this time without catching up.
const LATE_AFTER: Duration = Duration::from_secs(5 * 60);
/// One read of the log. Small batches keep their padding in memory, so their number counts too.
const READ_BYTES_MAX: usize = 1 << 20;
const READ_RECORDS_MAX: usize = 2_048;

/// Dropping it stops the work at any point.
pub(crate) struct Uploader {
    options: TierOptions,
    task: JoinHandle<()>,
}

impl Uploader {
    pub(crate) fn start<S: Storage>(shard: &Rc<SharedShard<S>>, options: TierOptions) -> Uploader {
        let worker = Worker {
            shard: Rc::clone(shard),
            options: options.clone(),
            is_compared: Cell::new(false),
        };
        // The bucket may be another one now.
        shard.tier.verified.take();
        let task = tokio::task::spawn_local(or_abort(async move {
            tokio::join!(
                worker.upload_all(),
                worker.expire_all(),
                worker.store_roots(),
                worker.verify_all(),
                worker.pin_all()
            );
        }));
        Uploader { options, task }
    }

    pub(crate) fn options(&self) -> &TierOptions {
        &self.options
    }
}

impl Drop for Uploader {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[derive(Debug, thiserror::Error)]
enum StepError {
    #[error(transparent)]
    Tier(#[from] TierError),
    #[error("cannot read the records to upload: {0}")]
    Log(String),
    #[error("uploads begin when pod {0} runs this version of Leat")]
    OldPod(String),
    #[error("the disk has no room to commit a change of the bucket; free a few MiB on it")]
    DiskFull,
    #[error(
        "{0} has the records up to offset {1}, but this log has not uploaded them: it went back in time, or a copy of it runs. \
         To continue in a new folder, restore this disk as a backup"
    )]
    OtherHistory(String, Offset),
    /// The state of the shard has changed, or the shard reports its own failure.
    #[error("the step was interrupted")]
    Interrupted,
}

struct Worker<S: Storage> {
    shard: Rc<SharedShard<S>>,
    options: TierOptions,
    /// True once the root in the bucket is known to be of this log.
    is_compared: Cell<bool>,
}

impl<S: Storage> Drop for Worker<S> {
    fn drop(&mut self) {
        self.shard.tier.problems.take();
        self.shard.tier.fail_flushes(&Unavailable::Bucket("the settings have changed".into()));
    }
}

impl<S: Storage> Worker<S> {
    async fn upload_all(&self) {
        let Some(interval) = self.options.upload_interval else { return };
        let (mut pause, mut due_since) = (RETRY_PAUSE_MIN, None);
        loop {
            let step = async {
                if self.until_upload_is_due(interval).await? {
                    due_since = None;
                }
                let is_late = LATE_AFTER < due_since.get_or_insert_with(Instant::now).elapsed();
                self.set_late(is_late);
                self.upload_one().await
            };
            let result = step.await;
            self.finish_step(Activity::Upload, result, &mut pause).await;
        }
    }

    async fn store_roots(&self) {
        let Some(interval) = self.options.upload_interval else { return };
        let folder = self.options.root_folder();
        let (mut writer, mut pause) = (RootWriter::new(folder), RETRY_PAUSE_MIN);
        let (mut stored, mut millis) = (None, 0);
        loop {
            let (root, flushes) = self.until_root_is_due(stored.as_ref(), interval).await;
            let mut result = self.compare_root().await;
            if result.is_ok() {
                millis = self.shard.clock.now().0.max(millis + 1);
                let end = root.manifest().map_or(0, |it| it.highest_end().0);
                let (version, content) = ((end, millis), root.image().into());
                let write = async move { (writer.write(version, content).await, writer) };
                let written;
                (written, writer) = folder.tiering().spawn(write).await;
                result = written.map_err(Into::into);
            }
            match result {
                Ok(()) => flushes.into_iter().for_each(|flush| drop(flush.reply.send(Ok(())))),
                Err(_) => self.shard.tier.flushes.borrow_mut().extend(flushes),
            }
            if self.finish_step(Activity::Root, result, &mut pause).await {
                stored = Some(root);
                if !self.is_flushing() {
                    self.pause(interval.min(ROOT_PAUSE)).await;
                }
            }
        }
    }

    /// Returns the root, and the flushes that it completes. Checkpoints change all the time, so they wait for the interval.
    /// The first root is due at once, so that a restore can tell an empty shard from a missing folder.
    async fn until_root_is_due(
        &self,
        stored: Option<&StateMachine>,
        interval: Duration,
    ) -> (StateMachine, Vec<Flush>) {
        let mut checkpoints_due = Instant::now() + interval;
        loop {
            let uploaded_end = self.backlog(&self.until_leading().await).start;
            {
                let machine = &self.shard.progress.borrow().machine;
                let mut flushes = self.shard.tier.flushes.borrow_mut();
                let flushes = Vec::from_iter(flushes.extract_if(.., |it| it.end <= uploaded_end));
                let is_outdated = |stored: &StateMachine| {
                    checkpoints_due <= Instant::now() && machine.checkpoints != stored.checkpoints
                        || machine.manifest != stored.manifest
                        || machine.closed_at != stored.closed_at
                };
                if !flushes.is_empty() || stored.is_none_or(is_outdated) {
                    return (machine.root(), flushes);
                }
            }
            if checkpoints_due <= Instant::now() {
                checkpoints_due = Instant::now() + interval;
            }
            self.pause(BACKLOG_PAUSE).await;
        }
    }

    async fn expire_all(&self) {
        if self.options.restored.is_some() {
            return;
        }
        let interval = self.options.upload_interval.unwrap_or(Duration::MAX).min(EXPIRY_PAUSE_MAX);
        let (mut pause, mut deleted_end) = (RETRY_PAUSE_MIN, Offset::FIRST);
        loop {
            self.until_leading().await;
            let result = self.expire(&mut deleted_end).await;
            if self.finish_step(Activity::Deletion, result, &mut pause).await {
                sleep(interval).await;
            }
        }
    }

    fn is_flushing(&self) -> bool {
        !self.shard.tier.flushes.borrow().is_empty()
    }

    /// Sleeps, unless a flush is requested meanwhile, or makes progress.
    async fn pause(&self, time: Duration) {
        let _ = timeout(time, self.shard.tier.flush_requested.notified()).await;
    }

    /// Reports the result, and pauses after a failure. Returns true after a success.
    async fn finish_step(
        &self,
        activity: Activity,
        result: Result<(), StepError>,
        pause: &mut Duration,
    ) -> bool {
        let folder = &self.options.folder;
        match result {
            Ok(()) => {
                self.problems().report_success(activity, folder);
                *pause = RETRY_PAUSE_MIN;
                return true;
            }
            Err(StepError::Interrupted) => {}
            Err(error) => {
                if matches!(activity, Activity::Upload | Activity::Root) {
                    self.shard.tier.fail_flushes(&Unavailable::Bucket(error.to_string().into()));
                }
                self.problems().report_failure(activity, folder, error.to_string());
            }
        }
        self.pause(*pause).await;
        *pause = (*pause * 2).min(RETRY_PAUSE_MAX);
        false
    }

    fn problems(&self) -> RefMut<'_, Problems> {
        self.shard.tier.problems.borrow_mut()
    }

    fn set_late(&self, is_late: bool) {
        self.problems().set_late(is_late, &self.options.folder);
    }

    async fn until_leading(&self) -> Reader<S> {
        let mut progress = self.shard.progress.subscribe();
        loop {
            if let Ok(reader) = self.shard.reader() {
                return reader;
            }
            self.shard.tier.problems.take();
            self.shard.tier.fail_flushes(&Unavailable::NotLeader);
            // The worker has the sender.
            let _ = progress.changed().await;
        }
    }

    /// Returns the committed records that the bucket lacks.
    fn backlog(&self, reader: &Reader<S>) -> Range<Offset> {
        let progress = self.shard.progress.borrow();
        progress.machine.uploaded_end().max(reader.start_offset())..progress.commit_end
    }

    /// Returns true if it had to wait, which means that the uploads had caught up.
    async fn until_upload_is_due(&self, interval: Duration) -> Result<bool, StepError> {
        let mut progress = self.shard.progress.subscribe();
        // The first record that waits, and the time of its upload.
        let mut oldest: Option<(Offset, Instant)> = None;
        let mut has_waited = false;
        loop {
            let reader = self.until_leading().await;
            let backlog = self.backlog(&reader);
            if backlog.is_empty() {
                self.problems().report_success(Activity::Upload, &self.options.folder);
                self.set_late(false);
                let _ = progress.changed().await;
                has_waited = true;
                continue;
            }
            let due = match oldest.filter(|(first, _)| *first == backlog.start) {
                Some((_, due)) => due,
                None => {
                    Instant::now() + interval.saturating_sub(self.age_of(&reader, &backlog).await?)
                }
            };
            oldest = Some((backlog.start, due));
            if due <= Instant::now() || self.is_urgent(&reader, backlog.start) {
                return Ok(has_waited);
            }
            self.set_late(false);
            tokio::select! {
                biased;
                () = self.pause(BACKLOG_PAUSE.min(due - Instant::now())) => {}
                _ = reader.next_change() => {}
            }
            has_waited = true;
        }
    }

    async fn age_of(
        &self,
        reader: &Reader<S>,
        backlog: &Range<Offset>,
    ) -> Result<Duration, StepError> {
        let (from, end) = (backlog.start, backlog.end);
        let first = reader.read(&ReadRequest { from, end, bytes_max: 1, records_max: 1 }).await;
        let first = first.map_err(|error| self.log_failed(from, &error))?;
        let arrival = first.first().map(|batch| batch.header().timestamp);
        Ok(arrival.map_or(Duration::ZERO, |it| self.shard.clock.now().since(it)))
    }

    /// True if the records from `from` on must not wait for the interval.
    fn is_urgent(&self, reader: &Reader<S>, from: Offset) -> bool {
        let machine = &self.shard.progress.borrow().machine;
        let is_too_large = |limits: LocalLimits| limits.bytes_max < reader.size_bytes();
        let blocks_trim = reader.oldest_sealed_end().is_some_and(|end| from < end)
            && self.shard.local_limits(machine).is_some_and(is_too_large);
        let backlog_bytes_max = self.options.folder.tiering().limits.backlog_bytes;
        blocks_trim
            || self.is_flushing()
            || machine.closed_at().is_some()
            || backlog_bytes_max <= reader.payload_bytes_from(from)
    }

    /// A replica of an earlier version would fail at the first change of the manifest.
    fn check_versions(&self) -> Result<(), StepError> {
        let machine = &self.shard.progress.borrow().machine;
        if machine.manifest().is_some() {
            return Ok(());
        }
        let old = self.shard.tier.pod_older_than(wire::TIER_VERSION, machine);
        old.map_or(Ok(()), |pod| Err(StepError::OldPod(pod.clone())))
    }

    async fn upload_one(&self) -> Result<(), StepError> {
        self.check_versions()?;
        self.compare_root().await?;
        let (folder, reader) = (&self.options.folder, self.reader()?);
        let tiering = folder.tiering();
        let backlog = self.backlog(&reader);
        let payload_bytes = usize::try_from(reader.payload_bytes_from(backlog.start));
        let object_bytes = tiering.limits.object_bytes;
        let bytes = payload_bytes.unwrap_or(usize::MAX).saturating_mul(2);
        let reserve = folder.clone().reserve_upload(bytes.min(object_bytes + READ_AHEAD_BYTES_MAX));
        let _memory = tiering.spawn(reserve).await?;

        // The wait may have been long.
        let (reader, manifest) = (self.reader()?, self.shard.manifest());
        let records = self.backlog(&reader).start..backlog.end;
        let (object, end) = self.build(&reader, records).await?;
        let folder = folder.clone();
        let change = tiering.spawn(async move { folder.upload(&manifest, object).await }).await?;
        self.shard.tier.stored_end.set(end);
        self.commit(change.ok_or(StepError::Interrupted)?).await?;
        if self.is_flushing() {
            self.shard.tier.flush_requested.notify_waiters();
        }
        Ok(())
    }

    /// Returns an object with the first of these records, and the offset after them.
    async fn build(
        &self,
        reader: &Reader<S>,
        records: Range<Offset>,
    ) -> Result<(ObjectBuilder, Offset), StepError> {
        let tiering = self.options.folder.tiering();
        let mut object = ObjectBuilder::new(tiering.limits.object_bytes);
        let (mut from, end, mut ahead) = (records.start, records.end, None);
        let bytes_max = READ_BYTES_MAX.min(tiering.limits.object_bytes);
        while from < end && !object.is_full() {
            let request = ReadRequest { from, end, bytes_max, records_max: READ_RECORDS_MAX };
            let batches = reader.read_sequentially(&request, &mut ahead).await;
            let batches = batches.map_err(|error| self.log_failed(from, &error))?;
            // The log may have been reset since this replica led.
            let is_next = batches.first().is_some_and(|it| it.header().base_offset == from);
            let last = batches.last().filter(|_| is_next).ok_or(StepError::Interrupted)?;
            from = last.header().end_offset();
            let add = async move {
                object.add(batches);
                object
            };
            object = tiering.spawn(add).await;
        }
        Ok((object, from))
    }

    fn log_failed(&self, from: Offset, error: &shard_log::ReadError) -> StepError {
        if matches!(error, shard_log::ReadError::Trimmed { .. }) || self.reader().is_err() {
            return StepError::Interrupted;
        }
        // Another replica can take over. A single log would only stop its writes.
        if self.shard.confirmations.are_needed.get() {
            self.shard.failed(from, error);
        }
        StepError::Log(chain(error))
    }

    /// `deleted_end` is the start of the manifest at the last complete deletion.
    async fn expire(&self, deleted_end: &mut Offset) -> Result<(), StepError> {
        let (folder, manifest, horizon) =
            (self.options.folder.clone(), self.shard.manifest(), self.shard.horizon());
        let tiering = self.options.folder.tiering();
        let delete_up_to = |end| {
            let (folder, now) = (self.options.folder.clone(), self.shard.clock.retention_time());
            tiering.spawn(async move { folder.delete_up_to(end, now).await })
        };
        let find = async move { folder.find_expired(&manifest, horizon).await };
        if let Some(change) = tiering.spawn(find).await? {
            self.compare_root().await?;
            if let (Change::Expire { start, .. }, true) =
                (&change, is_planted(Bug::DeleteBeforeManifest))
            {
                delete_up_to(Offset(*start)).await?;
            }
            self.commit(change).await?;
        }
        let start = self.shard.manifest().start();
        if *deleted_end != start {
            self.compare_root().await?;
            if delete_up_to(start).await? {
                *deleted_end = start;
            }
        }
        Ok(())
    }

    fn reader(&self) -> Result<Reader<S>, StepError> {
        self.shard.reader().map_err(|_| StepError::Interrupted)
    }

    async fn commit(&self, change: Change) -> Result<(), StepError> {
        let (reply, committed) = oneshot::channel();
        let write = Write::Command { command: Command::Manifest(change), lease: None, reply };
        let mailbox = self.shard.tier.mailbox.upgrade().ok_or(StepError::Interrupted)?;
        mailbox.send(write).await.map_err(|_| StepError::Interrupted)?;
        match committed.await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(AppendError::Unavailable(Unavailable::DiskFull))) => Err(StepError::DiskFull),
            _ => Err(StepError::Interrupted),
        }
    }
}

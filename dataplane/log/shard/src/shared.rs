//! The state that the tasks of a shard share: the actor, the reads, packing and uploads.

use std::cell::{Cell, RefCell};
use std::sync::Arc;

use encryption::Opener;
use model::{Clock, Offset, TierStatus, UnixMillis};
use planted::{Bug, is_planted};
use shard_log::{Batch, LocalLimits, Reader};
use storage::Storage;
use tier::Manifest;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, oneshot, watch};

use crate::disk_reserve::DiskReserve;
use crate::error::{ReadError, Unavailable};
use crate::handle::Progress;
use crate::machine::StateMachine;
use crate::metrics::Metrics;
use crate::options::ShardOptions;
use crate::read_ahead::ReadAheadSlot;
use crate::snapshot::Snapshots;
use crate::throttle::Throttle;
use crate::tier_state::{Flush, NO_BUCKET, TierState};

/// Batches with their part of the memory budget.
pub(crate) type ReservedBatches = (Vec<Batch>, Option<OwnedSemaphorePermit>);

/// All tasks of a shard run on one thread.
pub(crate) struct SharedShard<S: Storage> {
    /// `None` while the log is not open, and while a replica does not lead.
    pub(crate) reader: RefCell<Option<Reader<S>>>,
    pub(crate) throttle: RefCell<Throttle>,
    pub(crate) options: RefCell<ShardOptions>,
    pub(crate) opener: RefCell<Opener>,
    pub(crate) progress: watch::Sender<Progress>,
    pub(crate) read_ahead: ReadAheadSlot<S>,
    pub(crate) read_failure: ReadFailure,
    pub(crate) confirmations: Confirmations,
    pub(crate) disk_reserve: Arc<DiskReserve>,
    pub(crate) snapshots: Arc<Snapshots>,
    /// True while a segment waits for its turn to be packed, or is being packed.
    pub(crate) is_pack_due: Cell<bool>,
    pub(crate) tier: TierState,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) metrics: Metrics,
}

/// Reports a failed read to the actor.
#[derive(Default)]
pub(crate) struct ReadFailure {
    pub(crate) reported: Notify,
    pub(crate) at: Cell<Option<Offset>>,
    pub(crate) reason: RefCell<Option<Arc<str>>>,
}

/// The reads that wait until the actor has confirmed its leadership.
#[derive(Default)]
pub(crate) struct Confirmations {
    pub(crate) are_needed: Cell<bool>,
    pub(crate) requested: Notify,
    pub(crate) waiting: RefCell<Vec<oneshot::Sender<()>>>,
}

impl<S: Storage> SharedShard<S> {
    /// Returns the time before which records have expired.
    pub(crate) fn horizon(&self) -> UnixMillis {
        self.clock.retention_time().saturating_sub(self.options.borrow().retention.age)
    }

    pub(crate) async fn confirm_leadership(&self) -> Result<(), ReadError> {
        if !self.confirmations.are_needed.get() {
            return Ok(());
        }
        self.reader()?;
        let (sender, confirmed) = oneshot::channel();
        self.confirmations.waiting.borrow_mut().push(sender);
        self.confirmations.requested.notify_one();
        confirmed.await.map_err(|_| Unavailable::NotLeader.into())
    }

    pub(crate) fn reader(&self) -> Result<Reader<S>, ReadError> {
        match &*self.reader.borrow() {
            Some(reader) => Ok(reader.clone()),
            None => {
                let why = self.progress.borrow().unavailable.clone();
                Err(ReadError::Unavailable(why.unwrap_or(Unavailable::Stopped)))
            }
        }
    }

    /// Reports the failure to the actor, which refuses writes until the same offset can be read again.
    pub(crate) fn failed(&self, from: Offset, error: &shard_log::ReadError) -> ReadError {
        let reason: Arc<str> = crate::error::chain(error).into();
        self.metrics.read_errors.inc();
        self.read_failure.at.set(Some(from));
        self.read_failure.reason.replace(Some(Arc::clone(&reason)));
        self.read_failure.reported.notify_one();
        ReadError::Unavailable(Unavailable::Failed(reason))
    }

    pub(crate) fn manifest(&self) -> Arc<Manifest> {
        self.progress.borrow().machine.manifest().cloned().unwrap_or_default()
    }

    pub(crate) fn tier_status(&self) -> TierStatus {
        let manifest = self.manifest();
        let lacks_bucket =
            self.options.borrow().tier.is_none() && manifest.reaches(Offset::FIRST, self.horizon());
        let problem = self.tier.problems.borrow().first();
        let problem = lacks_bucket.then(|| NO_BUCKET.to_owned()).or(problem);
        TierStatus { bucket_bytes: manifest.bytes(), problem }
    }

    pub(crate) fn request_flush(&self, reply: oneshot::Sender<Result<(), ReadError>>) {
        let uploads =
            self.options.borrow().tier.as_ref().is_some_and(|it| it.upload_interval.is_some());
        match uploads.then(|| self.reader()).transpose() {
            Ok(Some(_)) => {
                let mut flushes = self.tier.flushes.borrow_mut();
                flushes.retain(|flush| !flush.reply.is_closed());
                flushes.push(Flush { end: self.progress.borrow().commit_end, reply });
                self.tier.flush_requested.notify_waiters();
            }
            done => drop(reply.send(done.map(drop))),
        }
    }

    /// `machine` must have only committed commands.
    pub(crate) fn local_limits(&self, machine: &StateMachine) -> Option<LocalLimits> {
        let local = self.options.borrow().tier.as_ref()?.local;
        let sizes = local.bytes_max.into_iter().chain(self.disk_reserve.local_bytes_max());
        let stored_end = is_planted(Bug::TrimBeforeCommit).then(|| self.tier.stored_end.get());
        Some(LocalLimits {
            horizon: self.clock.now().saturating_sub(local.age),
            bytes_max: sizes.min().unwrap_or(u64::MAX),
            uploaded_end: machine.uploaded_end().max(stored_end.unwrap_or_default()),
        })
    }
}

/// Waits for memory for a read from a disk or a bucket. Reads from the in-memory tail need none.
pub(crate) async fn reserve(memory: &Arc<Semaphore>, bytes: usize) -> Option<OwnedSemaphorePermit> {
    if bytes == 0 {
        return None;
    }
    let kib = u32::try_from(bytes.div_ceil(1024)).unwrap_or(u32::MAX);
    // The engine's memory budget is larger than any single read.
    Arc::clone(memory).acquire_many_owned(kib).await.ok()
}

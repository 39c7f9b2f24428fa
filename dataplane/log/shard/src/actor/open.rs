//! Opens the actor's log, and opens it again after a failure. A log with a hard state is a replica.

use std::error::Error;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use model::Offset;
use planted::{Bug, is_planted};
use shard_log::{FirstHead, LostRecords, OpenMode, Opened, Packer, Reader};
use storage::Storage;
use tokio::time::Instant;

use super::Actor;
use crate::abort::or_abort;
use crate::error::{OpenError, Unavailable, chain};
use crate::machine::StateMachine;
use crate::metrics::{Cause, UnwritableGuard};
use crate::packing::Packing;
use crate::replication::Replication;

/// The first pause between attempts to reopen a failed log. The pause doubles each time.
const REOPEN_PAUSE_MIN: Duration = Duration::from_millis(500);
const REOPEN_PAUSE_MAX: Duration = Duration::from_secs(30);

/// The location of a shard's log, and the options for opening it.
pub(crate) struct LogLocation<S> {
    pub(crate) storage: S,
    pub(crate) directory: PathBuf,
    /// `Create` until the log has been open once.
    pub(crate) mode: OpenMode,
    pub(crate) first_head: FirstHead,
    pub(crate) replication: Option<Arc<Replication>>,
    pub(crate) packing: Option<Arc<Packing>>,
    pub(crate) log_options: shard_log::Options,
}

/// A failure of the log, which has to be reopened.
pub(super) struct Failure {
    pub(super) reason: Arc<str>,
    /// After a failed read: the record that must be readable before writes are accepted again.
    unreadable: Option<Offset>,
    pub(super) next_attempt: Instant,
    pause: Duration,
    counted: UnwritableGuard,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum ReopenError {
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
    /// The log is intact, but must not take part in its group.
    #[error("{0}")]
    Lost(String),
    #[error("deleting the replica failed")]
    Discard(#[source] std::io::Error),
}

impl ReopenError {
    fn metric_cause(&self) -> Cause {
        let mut sources = std::iter::successors(self.source(), |error| (*error).source());
        let is_full = sources.any(|error| error.downcast_ref().is_some_and(shard_log::is_full));
        if is_full { Cause::DiskFull } else { Cause::LogFailed }
    }
}

impl<S: Storage> Actor<S> {
    /// Closes the log if it is open, and opens it. If that fails, the actor refuses all requests with the reason.
    pub(super) async fn reopen(&mut self) {
        self.close_log().await;
        let opened = match self.configured.placement.clone() {
            Some(placement) => Box::pin(self.open_placed(&placement)).await,
            None => self.recover(None).await.and_then(|opened| self.install(opened)),
        };
        // Batches are counted from zero after each opening, so a new batch key is needed.
        self.apply_options();
        match (opened, &mut self.failure) {
            (Ok(()), failure) => {
                if failure.take().is_some() {
                    self.state.metrics.reopened.inc();
                    tracing::info!(
                        directory = %self.location.directory.display(),
                        "reopened a shard's log, writes are accepted again"
                    );
                }
                let is_replica = self.group.is_some();
                self.publish(self.standby.clone().or(is_replica.then_some(Unavailable::NotLeader)));
            }
            (Err(error), None) => self.fail(error.metric_cause(), chain(&error).into(), None),
            (Err(error), Some(failure)) => {
                let reason: Arc<str> = chain(&error).into();
                failure.reason = Arc::clone(&reason);
                if failure.unreadable.is_none() {
                    failure.counted =
                        UnwritableGuard::new(&self.state.metrics, error.metric_cause());
                }
                failure.pause = (failure.pause * 2).min(REOPEN_PAUSE_MAX);
                failure.next_attempt = Instant::now() + failure.pause;
                self.publish(Some(Unavailable::Failed(reason)));
            }
        }
    }

    /// Stops using the log after a write, a sync or a read has failed.
    pub(super) fn fail(&mut self, cause: Cause, reason: Arc<str>, unreadable: Option<Offset>) {
        tracing::error!(
            directory = %self.location.directory.display(),
            reason = &*reason,
            "a shard's log failed, writes are refused until it has been reopened"
        );
        self.disk_full = None;
        self.failure = Some(Failure {
            reason: Arc::clone(&reason),
            unreadable,
            next_attempt: Instant::now() + REOPEN_PAUSE_MIN,
            pause: REOPEN_PAUSE_MIN,
            counted: UnwritableGuard::new(&self.state.metrics, cause),
        });
        self.publish(Some(Unavailable::Failed(reason)));
    }

    pub(super) fn on_read_failure(&mut self) {
        let at = self.state.read_failure.at.take();
        let reason = self.state.read_failure.reason.take();
        if let (Some(at), Some(reason), None) = (at, reason, &self.failure) {
            self.fail(Cause::ReadFailed, reason, Some(at));
        }
    }

    pub(super) async fn close_log(&mut self) {
        (self.disk_full, self.standby) = (None, None);
        if let Some(writer) = self.writer.take() {
            self.durable_index = Some(writer.durable_index());
            writer.abandon().await;
        }
    }

    /// Begins to use an open log, by itself or as a replica.
    pub(super) fn install(&mut self, opened: Opened<S>) -> Result<(), ReopenError> {
        if let Some(packing) = self.location.packing.clone() {
            let packer = Packer::new(&opened.reader, packing.mode);
            tokio::task::spawn_local(or_abort(packing.run(packer, Rc::clone(&self.state))));
        }
        let sizes = self.state.metrics.sizes.clone();
        tokio::task::spawn_local(or_abort(sizes.follow(opened.reader.clone())));
        if !opened.recovered.hard_state.is_empty() {
            self.is_unreplicated = false;
            self.state.reader.replace(None);
            return self.start_replica(opened);
        }
        let Opened { mut writer, reader, recovered } = opened;
        self.machine = StateMachine::recover(&recovered).map_err(ReopenError::StateMachine)?;
        writer.set_image(writer.durable_index(), self.machine.image());
        self.state.reader.replace(Some(reader));
        (self.writer, self.is_unreplicated) = (Some(writer), true);
        Ok(())
    }

    /// Opens the log, or creates the `new` one. Drops the entries that were not seen durable, and checks that the cause of a
    /// failed read is gone.
    pub(super) async fn recover(
        &mut self,
        new: Option<(OpenMode, FirstHead)>,
    ) -> Result<Opened<S>, ReopenError> {
        let (mode, first_head) =
            new.unwrap_or_else(|| (self.location.mode, self.location.first_head.clone()));
        let mut opened = self.open_files(mode, first_head).await?;
        (self.location.mode, self.location.first_head) = (OpenMode::Existing, FirstHead::default());
        if is_planted(Bug::TruncateAtStart) {
            self.durable_index.get_or_insert(opened.recovered.applied.index);
        }
        if let Some(index) = self.durable_index.filter(|it| *it < opened.recovered.last_index) {
            // A reset may have taken effect although it failed.
            opened.writer.truncate_suffix(index.max(opened.reader.base().index)).await?;
            opened.writer.abandon().await;
            opened = self.open_files(OpenMode::Existing, FirstHead::default()).await?;
        }
        if let Some(offset) = self.failure.as_ref().and_then(|failure| failure.unreadable) {
            read_one(&opened.reader, offset).await?;
        }
        let log = opened.writer.log_id();
        self.state.progress.send_modify(|progress| {
            (progress.log, progress.replica) = (Some(log), wire::ReplicaState::Stopped);
        });
        Ok(opened)
    }

    /// Opens the files of the log, and reports what has been lost.
    async fn open_files(&self, mode: OpenMode, head: FirstHead) -> Result<Opened<S>, OpenError> {
        let LogLocation { storage, directory, log_options, .. } = &self.location;
        let (storage, options) = (storage.clone(), log_options.clone());
        let opened = shard_log::open_with(storage, directory, mode, options, head).await?;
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

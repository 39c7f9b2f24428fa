//! Brings the running shards to the state that the catalog describes.
//!
//! Each step is stored before the next, so that the next start continues after a crash: announce the
//! children, open their logs, close the parents' logs, open the children to records. A step that fails
//! (as on a full disk) is retried.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::{ChangeError, Entries, LocalCatalog, Phase, Stream};
use futures_util::future::join_all;
use model::{Clock, LogState, LogStates, ReshardStep, ShardId, ShardMap, ShardState, StreamUid};
use shard::{ShardKey, Unavailable};
use shard_log::{LogId, OpenMode};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::manager::ShardManager;
use crate::restore::RestoreErrors;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
const BUCKET_RETRY_PAUSE: Duration = Duration::from_secs(3);
/// The interval between two searches for shards whose records have all expired.
const EXPIRY_PAUSE: Duration = Duration::from_secs(60);
/// A stream whose steps take longer than this does not hold up the start any further.
const FIRST_PASS_WAIT_MAX: Duration = Duration::from_secs(5);

pub struct Reconciler {
    steps: Steps,
    /// The steps that run in the background, because they wait for a bucket.
    background: HashMap<StreamUid, JoinHandle<()>>,
}

#[derive(Clone)]
struct Steps {
    catalog: Arc<LocalCatalog>,
    manager: Arc<ShardManager>,
    clock: Arc<dyn Clock>,
    restore_errors: RestoreErrors,
}

#[derive(Debug, thiserror::Error)]
enum StreamStepError {
    #[error("shard {0} is not open: {1}")]
    Shard(ShardId, Unavailable),
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error("remove the records of a shard")]
    Remove(#[source] std::io::Error),
    #[error(transparent)]
    Restore(anyhow::Error),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReconcileStep {
    Done,
    Again,
    /// The step waits for work in the background.
    Later,
}

impl Reconciler {
    pub fn new(
        catalog: Arc<LocalCatalog>,
        manager: ShardManager,
        clock: Arc<dyn Clock>,
        restore_errors: RestoreErrors,
    ) -> Reconciler {
        let steps = Steps { catalog, manager: Arc::new(manager), clock, restore_errors };
        Reconciler { steps, background: HashMap::new() }
    }

    /// Opens the existing shards and finishes what is under way, then follows the catalog in the background.
    ///
    /// After a repair or in a backup, shards get children first. Until they have them, the stream refuses every change.
    pub async fn start(mut self) -> JoinHandle<()> {
        let streams = self.steps.catalog.list(None, usize::MAX);
        join_all(streams.iter().map(|stream| self.steps.open_existing(stream))).await;
        let (first_pass, has_passed) = oneshot::channel();
        let task = tokio::spawn(async move { self.run(first_pass).await });
        let _ = tokio::time::timeout(FIRST_PASS_WAIT_MAX, has_passed).await;
        task
    }

    async fn run(&mut self, first_pass: oneshot::Sender<()>) {
        let mut changes = self.steps.catalog.changes();
        changes.mark_unchanged();
        let mut failed = self.reconcile_all().await;
        let _ = first_pass.send(());
        let mut expiry = tokio::time::interval(EXPIRY_PAUSE);
        loop {
            let retry = tokio::time::sleep(RETRY_PAUSE);
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                _ = expiry.tick() => self.steps.remove_expired().await,
                () = retry, if failed => {}
            }
            changes.mark_unchanged();
            failed = self.reconcile_all().await;
        }
    }

    /// Carries out all steps that are possible now. Returns true when one has to be retried.
    async fn reconcile_all(&mut self) -> bool {
        let mut failed = false;
        let catalog = Arc::clone(&self.steps.catalog);
        let streams = catalog.list(None, usize::MAX);
        self.background.retain(|uid, _| streams.iter().any(|it| it.uid == *uid));
        for stream in streams {
            let mut stream = Some(stream);
            while let Some(current) = stream.take() {
                match self.step(&current).await {
                    Ok(ReconcileStep::Done) => {}
                    Ok(ReconcileStep::Later) => failed = true,
                    Ok(ReconcileStep::Again) => stream = catalog.get(&current.name),
                    // The stream was changed meanwhile: read it again.
                    Err(StreamStepError::Change(ChangeError::Conflict(_))) => {
                        stream = catalog.get(&current.name);
                    }
                    Err(error) => {
                        failed = true;
                        let error = anyhow::Error::from(error);
                        tracing::warn!(stream = %current.name, "reconciling a stream failed, will retry: {error:#}");
                    }
                }
            }
        }
        failed
    }

    async fn step(&mut self, stream: &Arc<Stream>) -> Result<ReconcileStep, StreamStepError> {
        if self.background.get(&stream.uid).is_some_and(|task| !task.is_finished()) {
            return Ok(ReconcileStep::Later);
        }
        if self.background.remove(&stream.uid).is_some() {
            return Ok(ReconcileStep::Again);
        }
        let (steps, is_deleted) = (self.steps.clone(), stream.phase == Phase::Deleting);
        let task = if is_deleted && steps.manager.uploads_before_deletion(stream) {
            tokio::spawn(steps.upload_and_delete(Arc::clone(stream)))
        } else if !is_deleted
            && (stream.awaits_restore() || !stream.shards.being_restored().is_empty())
        {
            tokio::spawn(steps.restore(Arc::clone(stream)))
        } else {
            return steps.step(stream).await;
        };
        self.background.insert(stream.uid, task);
        Ok(ReconcileStep::Later)
    }
}

impl Steps {
    async fn open_existing(&self, stream: &Stream) {
        // The logs of a deleted stream may be gone.
        let is_needed =
            stream.phase != Phase::Deleting || self.manager.uploads_before_deletion(stream);
        let existing = stream.shards.shards().iter().filter(|_| is_needed);
        let existing = existing.filter(|shard| shard.state != ShardState::Pending);
        let opened = existing.map(|shard| self.manager.open(stream, shard, OpenMode::Existing));
        for (shard, handle) in join_all(opened).await {
            if let Some(why) = handle.progress().unavailable {
                tracing::error!(stream = %stream.name, %shard, %why, "cannot open a shard, it is retried and its requests fail until then");
            }
        }
        self.manager.mark_configured(stream);
    }

    /// Finds the shards of a restore, and then creates their logs.
    async fn restore(self, mut stream: Arc<Stream>) {
        let steps = async {
            if stream.awaits_restore() {
                let plan = self.manager.plan_restore(&stream, self.clock.now()).await?;
                stream = self.catalog.replace(plan.apply_to(&stream, self.manager.keys())?).await?;
            }
            self.step(&stream).await?;
            let (from, shards) =
                (stream.origins.last().map(|it| &*it.folder), stream.shards.being_restored().len());
            // A table is restored once its items are imported.
            if stream.settings.table.is_none() {
                tracing::info!(stream = %stream.name, from, shards, "restored a stream");
            }
            anyhow::Ok(())
        };
        if let Err(error) = steps.await {
            let why = format!("{error:#}");
            if self.restore_errors.set(&stream, &why) {
                tracing::warn!(stream = %stream.name, "restoring a stream failed, will retry: {why}");
            }
            tokio::time::sleep(BUCKET_RETRY_PAUSE).await;
        }
    }

    async fn upload_and_delete(self, stream: Arc<Stream>) {
        let steps = async {
            self.manager.configure(&stream).await;
            let shards = Vec::from_iter(stream.shards.shards().iter().map(|shard| shard.id));
            self.manager.upload_before_deletion(&stream, &shards).await?;
            anyhow::Ok(self.delete(&stream).await?)
        };
        if let Err(error) = steps.await {
            tracing::warn!(stream = %stream.name, "{error:#}");
            tokio::time::sleep(BUCKET_RETRY_PAUSE).await;
        }
    }

    async fn step(&self, stream: &Stream) -> Result<ReconcileStep, StreamStepError> {
        let closed = self.closed_by_repair(stream);
        match stream.phase {
            Phase::Deleting => return self.delete(stream).await,
            _ if !closed.is_empty() => {
                let mut changed = Stream { phase: Phase::Updating, ..stream.clone() };
                // The KCL takes an only child for that of a merge, and would wait for its other parent.
                closed
                    .into_iter()
                    .for_each(|id| changed.shards.begin_halving(id, self.clock.now()));
                self.catalog.replace(changed).await?;
                return Ok(ReconcileStep::Again);
            }
            Phase::Creating | Phase::Updating => {}
            Phase::Active => {
                self.manager.configure(stream).await;
                self.manager.delete_objects(stream);
                self.manager.store_root(stream);
                return Ok(ReconcileStep::Done);
            }
        }
        self.manager.configure(stream).await;
        let mut changed = stream.clone();
        if stream.shards.is_changing() {
            let Some(shards) = self.carry_out(stream).await? else {
                // The other shards go on meanwhile, and a restore needs to know them.
                self.manager.store_root(stream);
                return Ok(ReconcileStep::Later);
            };
            changed.shards = shards;
        } else {
            let wave = model::plan(&stream.shards, &stream.desired);
            let now = self.clock.now();
            wave.iter().for_each(|reshard| changed.shards.begin(reshard, now));
            if wave.is_empty() {
                changed.phase = Phase::Active;
            }
        }
        self.catalog.replace(changed).await?;
        Ok(ReconcileStep::Again)
    }

    /// The shards that still need children, because `leat repair` has closed their logs.
    fn closed_by_repair(&self, stream: &Stream) -> Vec<ShardId> {
        let mut open = stream.shards.in_state(ShardState::Open);
        open.retain(|shard| {
            let handle = self.manager.get(ShardKey { stream: stream.uid, shard: *shard });
            handle.is_some_and(|it| it.is_rebuilt_and_closed())
        });
        open
    }

    /// Carries out the current reshard or creation as far as possible, and returns the resulting shard map. `None` if only
    /// shards are left whose logs have failed, which report that themselves.
    async fn carry_out(&self, stream: &Stream) -> Result<Option<ShardMap>, StreamStepError> {
        let has_failed = |shard: &ShardId| {
            let handle = self.manager.get(ShardKey { stream: stream.uid, shard: *shard });
            handle
                .is_some_and(|it| matches!(it.progress().unavailable, Some(Unavailable::Failed(_))))
        };
        let failed = stream.shards.in_state(ShardState::Closing).into_iter().filter(has_failed);
        let mut logs = LogStates::from_iter(failed.map(|shard| (shard, LogState::Failed)));
        let mut failure = None;
        loop {
            match stream.shards.next_step(&logs) {
                ReshardStep::OpenChildren(children) => {
                    self.open_new(stream, &children).await?;
                    logs.extend(children.into_iter().map(|child| (child, LogState::Open)));
                }
                ReshardStep::CloseParents(parents) => {
                    failure.take().map_or(Ok(()), Err)?;
                    let closed = parents.into_iter().map(|parent| self.close(stream.uid, parent));
                    for closed in join_all(closed).await {
                        match closed {
                            Ok(state) => logs.extend([state]),
                            Err(error) => failure = Some(error),
                        }
                    }
                }
                ReshardStep::Finish(shards) => return Ok(Some(shards)),
                ReshardStep::Blocked(_) => return Ok(None),
            }
        }
    }

    async fn open_new(&self, stream: &Stream, shards: &[ShardId]) -> Result<(), StreamStepError> {
        let shards = shards.iter().filter_map(|id| stream.shards.get(*id));
        let mut opened = Vec::new();
        for shard in shards {
            let head = self
                .manager
                .first_head(stream, shard.id)
                .await
                .map_err(StreamStepError::Restore)?;
            opened.push(self.manager.open_with(
                stream,
                shard,
                OpenMode::Create(LogId(rand::random())),
                head,
            ));
        }
        for (shard, handle) in join_all(opened).await {
            if let Some(why) = handle.progress().unavailable {
                return Err(StreamStepError::Shard(shard, why));
            }
        }
        Ok(())
    }

    async fn close(
        &self,
        stream: StreamUid,
        shard: ShardId,
    ) -> Result<(ShardId, LogState), StreamStepError> {
        let stopped = || StreamStepError::Shard(shard, Unavailable::Stopped);
        let handle = self.manager.get(ShardKey { stream, shard }).ok_or_else(stopped)?;
        let closed = handle.close(self.clock.now()).await;
        let (end, at) = closed.map_err(|why| StreamStepError::Shard(shard, why))?;
        Ok((shard, LogState::Closed { end, at }))
    }

    async fn delete(&self, stream: &Stream) -> Result<ReconcileStep, StreamStepError> {
        self.manager.remove_stream(stream).await.map_err(StreamStepError::Remove)?;
        if !self.manager.delete_objects(stream) {
            return Ok(ReconcileStep::Later);
        }
        self.catalog.remove(stream.name.clone(), stream.version).await?;
        self.manager.forget(stream.uid);
        tracing::info!(stream = %stream.name, "deleted a stream");
        Ok(ReconcileStep::Done)
    }

    /// Removes closed shards whose records have all expired. Their logs go first, so that a crash leaves no log
    /// without its entry in the catalog.
    async fn remove_expired(&self) {
        for stream in self.catalog.list(None, usize::MAX) {
            let hours = u64::from(stream.settings.retention_hours);
            let horizon = self.clock.retention_time().saturating_sub(Duration::from_hours(hours));
            let mut changed = (*stream).clone();
            let expired = changed.shards.forget_closed_before(horizon);
            if expired.is_empty() || stream.phase == Phase::Deleting {
                continue;
            }
            let removed = async {
                self.manager.remove(stream.uid, &expired).await.map_err(StreamStepError::Remove)?;
                self.catalog.replace(changed).await?;
                Ok::<(), StreamStepError>(())
            };
            if let Err(error) = removed.await {
                let error = anyhow::Error::from(error);
                tracing::warn!(stream = %stream.name, "deleting expired shards failed, will retry: {error:#}");
            }
        }
    }
}

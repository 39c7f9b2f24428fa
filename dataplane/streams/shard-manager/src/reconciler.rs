//! Brings the running shards to the state that the catalog describes.
//!
//! Each step is stored before the next, so that the next start continues after a crash: announce the
//! children, open their logs, close the parents' logs, open the children to records. A step that fails
//! (as on a full disk) is retried.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::{ChangeError, Entries, LocalCatalog, Mode, Phase, Stream};
use futures_util::future::join_all;
use model::{Clock, LogState, LogStates, ReshardStep, ShardId, ShardMap, ShardState, StreamUid};
use shard::{ShardKey, Unavailable};
use shard_log::{LogId, OpenMode};
use tokio::task::JoinHandle;

use crate::manager::ShardManager;
use crate::restore::RestoreErrors;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
const RESTORE_RETRY_PAUSE: Duration = Duration::from_secs(3);
/// The interval between two searches for shards whose records have all expired.
const EXPIRY_PAUSE: Duration = Duration::from_secs(60);

pub struct Reconciler {
    steps: Steps,
    /// The steps of restores, which run in the background because they wait for a bucket.
    restores: HashMap<StreamUid, JoinHandle<()>>,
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
        Reconciler { steps, restores: HashMap::new() }
    }

    /// Opens the existing shards, then follows the catalog in the background.
    pub async fn start(mut self) -> JoinHandle<()> {
        let streams = self.steps.catalog.list(None, usize::MAX);
        join_all(streams.iter().map(|stream| self.steps.open_existing(stream))).await;
        tokio::spawn(async move { self.run().await })
    }

    async fn run(&mut self) {
        let mut changes = self.steps.catalog.changes();
        let mut expiry = tokio::time::interval(EXPIRY_PAUSE);
        loop {
            changes.mark_unchanged();
            let failed = self.reconcile_all().await;
            let retry = tokio::time::sleep(RETRY_PAUSE);
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                _ = expiry.tick() => self.steps.remove_expired().await,
                () = retry, if failed => {}
            }
        }
    }

    /// Carries out all steps that are possible now. Returns true when one has to be retried.
    async fn reconcile_all(&mut self) -> bool {
        let mut failed = false;
        let catalog = Arc::clone(&self.steps.catalog);
        for stream in catalog.list(None, usize::MAX) {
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
        if self.restores.get(&stream.uid).is_some_and(|task| !task.is_finished()) {
            return Ok(ReconcileStep::Later);
        }
        if self.restores.remove(&stream.uid).is_some() {
            return Ok(ReconcileStep::Again);
        }
        let is_restored = stream.awaits_restore() || !stream.shards.being_restored().is_empty();
        if !is_restored || stream.phase == Phase::Deleting {
            return self.steps.step(stream).await;
        }
        self.restores
            .insert(stream.uid, tokio::spawn(self.steps.clone().restore(Arc::clone(stream))));
        Ok(ReconcileStep::Later)
    }
}

impl Steps {
    async fn open_existing(&self, stream: &Stream) {
        // The logs of a deleted stream may be gone.
        let existing = stream.shards.shards().iter().filter(|_| stream.phase != Phase::Deleting);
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
                let mut planned =
                    Stream { shards: plan.shards, origins: plan.origins, ..(*stream).clone() };
                if planned.settings.mode == Mode::OnDemand {
                    planned.desired = plan.boundaries;
                }
                stream = self.catalog.replace(planned).await?;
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
            tokio::time::sleep(RESTORE_RETRY_PAUSE).await;
        }
    }

    async fn step(&self, stream: &Stream) -> Result<ReconcileStep, StreamStepError> {
        match stream.phase {
            Phase::Deleting => return self.delete(stream).await,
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
            changed.shards = self.carry_out(stream).await?;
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

    /// Carries out the current reshard or creation, and returns the resulting shard map.
    async fn carry_out(&self, stream: &Stream) -> Result<ShardMap, StreamStepError> {
        let mut logs = LogStates::new();
        loop {
            match stream.shards.next_step(&logs) {
                ReshardStep::OpenChildren(children) => {
                    self.open_new(stream, &children).await?;
                    logs.extend(children.into_iter().map(|child| (child, LogState::Open)));
                }
                ReshardStep::CloseParents(parents) => {
                    let closed = parents.into_iter().map(|parent| self.close(stream.uid, parent));
                    for closed in join_all(closed).await {
                        logs.extend([closed?]);
                    }
                }
                ReshardStep::Finish(shards) => return Ok(shards),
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

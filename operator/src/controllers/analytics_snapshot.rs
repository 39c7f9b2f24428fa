//! The controller of AnalyticsSnapshots. Work on their files runs in the background, because it can take hours.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::{FutureExt, StreamExt};
use kube::ResourceExt;
use kube::api::{Api, ListParams, Patch};
use kube::core::DeserializeGuard;
use kube::runtime::controller::{Action, Config, Controller, Error};
use kube::runtime::watcher;
use model::{Clock, SystemClock};
use operator_core::{
    EndedTask, FlinkObserved, SnapshotObserved, SnapshotStep, StorageTask, TaskFailure,
    decide_snapshot, is_orphaning, snapshot_source, snapshot_trigger,
};
use resource_rules::names;
use resources::analytics_snapshot::SnapshotPhase;
use resources::{AnalyticsApp, AnalyticsSnapshot};
use serde_json::json;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use super::shared::{ControllerParts, after_error};
use crate::execute::{self, ExecuteError};
use crate::job_manager::Job;
use crate::metrics::{Outcome, ReconciledKind};
use crate::savepoints;

const CONCURRENCY: u16 = 8;
/// Limits the memory for copies.
const COPIES_MAX: usize = 4;
/// The interval between two looks at a task or a request.
const LOOK_PAUSE: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_secs(10);
const KIND: ReconciledKind = ReconciledKind::AnalyticsSnapshot;

struct Context {
    parts: ControllerParts,
    /// By the uids of their snapshots.
    tasks: Mutex<HashMap<String, RunningTask>>,
    permits: Arc<Semaphore>,
}

/// It is cancelled on drop.
struct RunningTask {
    task: StorageTask,
    handle: JoinHandle<Result<u64, TaskFailure>>,
}

impl Drop for RunningTask {
    fn drop(&mut self) {
        self.handle.abort();
    }
}

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let api: Api<DeserializeGuard<AnalyticsSnapshot>> = Api::all(parts.client.clone());
    let permits = Arc::new(Semaphore::new(COPIES_MAX));
    Controller::new(api, watcher::Config::default())
        .with_config(Config::default().concurrency(CONCURRENCY))
        .run(
            |snapshot, context: Arc<Context>| async move {
                let reconcile = async |it: &AnalyticsSnapshot| context.reconcile(it).await;
                context.parts.reconcile(KIND, &snapshot, reconcile).await
            },
            |snapshot, error, _| after_error(KIND, &*snapshot, error),
            Arc::new(Context { parts, tasks: Mutex::default(), permits }),
        )
        .for_each(|result| async {
            if let Err(Error::QueueError(error)) = result {
                tracing::warn!(%error, "the watch of AnalyticsSnapshots failed, restarting it");
            }
        })
        .await;
}

impl Context {
    async fn reconcile(
        &self,
        snapshot: &AnalyticsSnapshot,
    ) -> Result<(Action, Outcome), ExecuteError> {
        let is_deleted = snapshot.metadata.deletion_timestamp.is_some();
        if !snapshot.finalizers().iter().any(|it| it == names::FINALIZER) {
            if is_deleted {
                self.tasks().remove(&snapshot.uid().unwrap_or_default());
                return Ok((Action::await_change(), Outcome::Unchanged));
            }
            return self.set_finalizer(snapshot, true).await;
        }
        if is_deleted && is_orphaning(&snapshot.metadata) {
            return self.set_finalizer(snapshot, false).await;
        }
        let phase = snapshot.status.as_ref().map(|status| status.phase).unwrap_or_default();
        let applications = match is_deleted || phase == SnapshotPhase::Creating {
            true => self.applications(snapshot).await?,
            false => Vec::new(),
        };
        let job = snapshot_source(snapshot, &applications).and_then(Job::of);
        let flink = match &job {
            Some(job) => job.observe(Some(&snapshot_trigger(snapshot)), 0).await,
            None => FlinkObserved::default(),
        };
        let ended = self.take_ended(snapshot);
        let observed = SnapshotObserved { applications: &applications, flink, ended };
        let (status, step) =
            decide_snapshot(snapshot, &self.parts.settings, &observed, SystemClock.now());
        let mut stored = snapshot.clone();
        let mut outcome = Outcome::Unchanged;
        if stored.status.as_ref() != Some(&status) {
            stored.status = Some(status);
            let (api, name) = (self.api(snapshot), snapshot.name_any());
            let written = api.replace_status(&name, &execute::post_params(), &stored).await;
            stored = written.map_err(ExecuteError::Status)?;
            self.parts.count_write(KIND);
            outcome = Outcome::Changed;
        }
        if !matches!(step, SnapshotStep::Run(_)) {
            self.tasks().remove(&snapshot.uid().unwrap_or_default());
        }
        match step {
            SnapshotStep::Idle => return Ok((Action::await_change(), outcome)),
            SnapshotStep::Wait(pause) => return Ok((Action::requeue(pause), outcome)),
            SnapshotStep::Release => return self.set_finalizer(&stored, false).await,
            SnapshotStep::Run(task) => self.start(snapshot, task, Duration::ZERO),
            SnapshotStep::Retry(task) => self.start(snapshot, task, RETRY_PAUSE),
            SnapshotStep::Send(request) => {
                // The next reconcile sees whether Flink has received it.
                if let Some(job) = job
                    && let Err(error) = job.send(&request).await
                {
                    tracing::warn!(job.host, "a request to the JobManager failed: {error:#}");
                }
            }
        }
        Ok((Action::requeue(LOOK_PAUSE), outcome))
    }

    fn api(&self, snapshot: &AnalyticsSnapshot) -> Api<AnalyticsSnapshot> {
        Api::namespaced(self.parts.client.clone(), &snapshot.namespace().unwrap_or_default())
    }

    async fn applications(
        &self,
        snapshot: &AnalyticsSnapshot,
    ) -> Result<Vec<AnalyticsApp>, ExecuteError> {
        let api: Api<DeserializeGuard<AnalyticsApp>> =
            Api::namespaced(self.parts.client.clone(), &snapshot.namespace().unwrap_or_default());
        let all = api.list(&ListParams::default()).await.map_err(ExecuteError::List)?;
        Ok(all.items.into_iter().filter_map(|app| app.0.ok()).collect())
    }

    async fn set_finalizer(
        &self,
        snapshot: &AnalyticsSnapshot,
        is_wanted: bool,
    ) -> Result<(Action, Outcome), ExecuteError> {
        let others = snapshot.finalizers().iter().filter(|it| *it != names::FINALIZER);
        let finalizers: Vec<&str> =
            others.map(String::as_str).chain(is_wanted.then_some(names::FINALIZER)).collect();
        let metadata =
            json!({"resourceVersion": snapshot.resource_version(), "finalizers": finalizers});
        let (api, patch) = (self.api(snapshot), Patch::Merge(json!({"metadata": metadata})));
        let patched = api.patch(&snapshot.name_any(), &execute::params(), &patch).await;
        patched.map_err(ExecuteError::Finalizers)?;
        self.parts.count_write(KIND);
        Ok((Action::await_change(), Outcome::Changed))
    }

    fn tasks(&self) -> MutexGuard<'_, HashMap<String, RunningTask>> {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Removes the task of a snapshot if it has ended, and returns it with its result.
    fn take_ended(&self, snapshot: &AnalyticsSnapshot) -> Option<EndedTask> {
        let (mut tasks, uid) = (self.tasks(), snapshot.uid()?);
        let result = (&mut tasks.get_mut(&uid)?.handle).now_or_never()?;
        let task = tasks.remove(&uid)?.task.clone();
        Some((
            task,
            result.unwrap_or_else(|panic| {
                Err(TaskFailure { message: panic.to_string(), is_temporary: false })
            }),
        ))
    }

    /// Starts a task unless it runs, and cancels any other one of the snapshot.
    fn start(&self, snapshot: &AnalyticsSnapshot, task: StorageTask, pause: Duration) {
        let (mut tasks, uid) = (self.tasks(), snapshot.uid().unwrap_or_default());
        if tasks.get(&uid).is_some_and(|running| running.task == task) {
            return;
        }
        let Some(storage) = self.parts.settings.flink_storage.clone() else { return };
        let (name, namespace) = (snapshot.name_any(), snapshot.namespace());
        let (work, permits) = (task.clone(), Arc::clone(&self.permits));
        let handle = tokio::spawn(async move {
            tokio::time::sleep(pause).await;
            let _permit = match work {
                StorageTask::Copy { .. } => permits.acquire().await.ok(),
                StorageTask::Measure(_) | StorageTask::Delete(_) => None,
            };
            let result = savepoints::run(&work, &storage).await;
            match &result {
                Ok(bytes) => tracing::info!(name, namespace, bytes, "finished {work}"),
                Err(failure) => {
                    tracing::warn!(name, namespace, "{work} failed: {}", failure.message)
                }
            }
            result
        });
        tasks.insert(uid, RunningTask { task, handle });
    }
}

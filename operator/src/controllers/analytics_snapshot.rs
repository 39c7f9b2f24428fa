//! The controller of AnalyticsSnapshots. Work on their files runs in the background, because it can take hours.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::FutureExt;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use kube::core::DeserializeGuard;
use kube::runtime::controller::Action;
use model::{Clock, SystemClock};
use operator_core::{
    EndedTask, FlinkObserved, SnapshotObserved, SnapshotStep, StorageTask, TaskFailure,
    decide_snapshot, snapshot_source, snapshot_trigger,
};
use resource_rules::names;
use resources::analytics_snapshot::SnapshotPhase;
use resources::{AnalyticsApp, AnalyticsSnapshot};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use super::volume_claim::is_ending;
use crate::execute::{self, ExecuteError, has_finalizer};
use crate::flink_keys::bucket_key;
use crate::job_manager::Job;
use crate::metrics::{Outcome, ReconciledKind};
use crate::savepoints;

/// Limits the memory for copies.
const COPIES_MAX: usize = 4;
/// The interval between two looks at a task or a request.
const LOOK_PAUSE: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_secs(10);

impl Kind for AnalyticsSnapshot {
    const LABEL: ReconciledKind = ReconciledKind::AnalyticsSnapshot;
}

struct Snapshots {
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
    let (controller, permits) = (parts.controller(), Arc::new(Semaphore::new(COPIES_MAX)));
    parts.run(controller, Snapshots { tasks: Mutex::default(), permits }).await;
}

impl Reconciler for Snapshots {
    type Resource = AnalyticsSnapshot;

    async fn reconcile(&self, parts: &ControllerParts, snapshot: &AnalyticsSnapshot) -> Reconciled {
        let is_deleted = snapshot.metadata.deletion_timestamp.is_some();
        if is_deleted && !has_finalizer(snapshot) {
            self.tasks().remove(&snapshot.uid().unwrap_or_default());
            return Ok((Action::await_change(), Outcome::Unchanged));
        }
        let step = match is_deleted {
            true => parts.begin_deletion(snapshot, None).await?,
            false => parts.begin(snapshot, true).await?,
        };
        if let Some(ended) = step {
            return Ok(ended);
        }
        if is_deleted && has_lost_key(parts, snapshot).await.map_err(ExecuteError::List)? {
            self.tasks().remove(&snapshot.uid().unwrap_or_default());
            return parts.set_finalizer(snapshot, false).await;
        }
        let phase = snapshot.status.as_ref().map(|status| status.phase).unwrap_or_default();
        let applications = match is_deleted || phase == SnapshotPhase::Creating {
            true => applications(parts, snapshot).await?,
            false => Vec::new(),
        };
        let mut job = None;
        if let Some(app) = snapshot_source(snapshot, &applications) {
            let namespace = app.namespace().unwrap_or_default();
            let secret = parts.child(&namespace, "Secret", &names::flink_set(app)).await?;
            job = Job::of(app, secret.as_ref());
        }
        let flink = match &job {
            Some(job) => job.observe(Some(&snapshot_trigger(snapshot)), 0).await,
            None => FlinkObserved::default(),
        };
        let ended = self.take_ended(snapshot);
        let observed = SnapshotObserved { applications: &applications, flink, ended };
        let (status, step) =
            decide_snapshot(snapshot, &parts.settings, &observed, SystemClock.now());
        let mut stored = snapshot.clone();
        let mut outcome = Outcome::Unchanged;
        if stored.status.as_ref() != Some(&status) {
            stored.status = Some(status);
            let (api, name) = (parts.api(snapshot), snapshot.name_any());
            let written = api.replace_status(&name, &execute::post_params(), &stored).await;
            stored = written.map_err(ExecuteError::Status)?;
            parts.count_write(AnalyticsSnapshot::LABEL);
            outcome = Outcome::Changed;
        }
        if !matches!(step, SnapshotStep::Run(_)) {
            self.tasks().remove(&snapshot.uid().unwrap_or_default());
        }
        match step {
            SnapshotStep::Idle => return Ok((Action::await_change(), outcome)),
            SnapshotStep::Wait(pause) => return Ok((Action::requeue(pause), outcome)),
            SnapshotStep::Release => return parts.set_finalizer(&stored, false).await,
            SnapshotStep::Run(task) => self.start(parts, snapshot, task, Duration::ZERO),
            SnapshotStep::Retry(task) => self.start(parts, snapshot, task, RETRY_PAUSE),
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
}

async fn applications(
    parts: &ControllerParts,
    snapshot: &AnalyticsSnapshot,
) -> Result<Vec<AnalyticsApp>, ExecuteError> {
    let api: Api<DeserializeGuard<AnalyticsApp>> =
        Api::namespaced(parts.client.clone(), &snapshot.namespace().unwrap_or_default());
    let all = api.list(&ListParams::default()).await.map_err(ExecuteError::List)?;
    Ok(all.items.into_iter().filter_map(|app| app.0.ok()).collect())
}

/// Runs a task with the key of the namespace. Returns the size of the files that were copied or measured.
pub(super) async fn run_task(
    parts: &ControllerParts,
    namespace: &str,
    task: &StorageTask,
) -> Result<u64, TaskFailure> {
    let later = |message: String| TaskFailure { message, is_temporary: true };
    let Some(storage) = &parts.settings.flink_storage else { return Ok(0) };
    let key = bucket_key(&parts.client, storage, namespace).await;
    let key = key.map_err(|error| later(error.to_string()))?;
    if key.is_none() && storage.secret_name.is_some() {
        return Err(later(storage.missing_key()));
    }
    savepoints::run(task, &storage.location, key).await
}

/// True if the key was deleted with the namespace. Nobody can create it again, and the namespace must not wait forever.
pub(super) async fn has_lost_key(
    parts: &ControllerParts,
    snapshot: &AnalyticsSnapshot,
) -> kube::Result<bool> {
    let storage = parts.settings.flink_storage.as_ref().filter(|it| it.secret_name.is_some());
    let (Some(storage), Some(namespace)) = (storage, snapshot.namespace()) else {
        return Ok(false);
    };
    let is_lost = is_ending(parts, &namespace).await?
        && bucket_key(&parts.client, storage, &namespace).await?.is_none();
    let directory = snapshot.status.as_ref().and_then(|it| it.directory.as_ref());
    if let Some(directory) = directory.filter(|_| is_lost) {
        tracing::warn!(
            namespace,
            "{directory} stays, because the key was deleted with the namespace"
        );
    }
    Ok(is_lost)
}

impl Snapshots {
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
    fn start(
        &self,
        parts: &ControllerParts,
        snapshot: &AnalyticsSnapshot,
        task: StorageTask,
        pause: Duration,
    ) {
        let (mut tasks, uid) = (self.tasks(), snapshot.uid().unwrap_or_default());
        if tasks.get(&uid).is_some_and(|running| running.task == task) {
            return;
        }
        let (name, namespace) = (snapshot.name_any(), snapshot.namespace().unwrap_or_default());
        let parts = parts.clone();
        let (work, permits) = (task.clone(), Arc::clone(&self.permits));
        let handle = tokio::spawn(async move {
            tokio::time::sleep(pause).await;
            let _permit = match work {
                StorageTask::Copy { .. } => permits.acquire().await.ok(),
                StorageTask::Measure(_) | StorageTask::Delete(_) => None,
            };
            let result = run_task(&parts, &namespace, &work).await;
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

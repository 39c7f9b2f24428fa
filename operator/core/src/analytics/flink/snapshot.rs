//! Decides on the next step of an AnalyticsSnapshot.
//!
//! ```text
//!  application ─► Flink writes a savepoint ─► measure ─┐
//!  importFrom  ─► copy ────────────────────────────────┴─► READY ─► copy for each export ─► delete
//! ```
//!
//! A directory is in the status before files are written to it, so that a deletion finds them. Each step can be repeated.

use std::time::Duration;

use model::UnixMillis;
use resource_rules::{deletion, names, pending_restore, validate_analytics_snapshot};
use resources::analytics_app::{
    AppState, ApplicationStatus, FlinkRun, FlinkStatus, PendingSnapshot, Runtime,
};
use resources::analytics_snapshot::{
    BucketDirectory, ExportStatus, SnapshotApplication, SnapshotExport, SnapshotPhase,
};
use resources::conditions::{reasons, types};
use resources::{AnalyticsApp, AnalyticsSnapshot, AnalyticsSnapshotStatus};

use super::lifecycle::{FlinkObserved, JobRequest, SnapshotProgress};
use super::run::RunSettings;
use super::time::{seconds_since, text};
use super::{LOOK_PAUSE, STEP_PAUSE};
use crate::manifests::{FlinkStorage, Settings};
use crate::status::{report, state};

const NO_STORAGE: &str = "the operator has no bucket: set flink.storage in the values of the chart";
const WRITING: &str = "Flink is writing the savepoint";
/// How long a snapshot waits for a job that does not run.
const JOB_WAIT_SECONDS_MAX: i64 = 600;
/// How long a copy is tried again while the server does not work.
const RETRY_SECONDS_MAX: i64 = 6 * 3600;

/// Work on the files of a snapshot, which can take long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StorageTask {
    Copy { from: BucketDirectory, to: BucketDirectory },
    Measure(BucketDirectory),
    Delete(BucketDirectory),
}

/// Why a task has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskFailure {
    pub message: String,
    /// True if another attempt can succeed, as after a lost connection.
    pub is_temporary: bool,
}

/// A task that has ended, with the size of its files.
pub type EndedTask = (StorageTask, Result<u64, TaskFailure>);

impl std::fmt::Display for StorageTask {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            StorageTask::Copy { from, to } => write!(f, "copying {from} to {to}"),
            StorageTask::Measure(directory) => write!(f, "listing {directory}"),
            StorageTask::Delete(directory) => write!(f, "deleting {directory}"),
        }
    }
}

/// What the next step of a snapshot depends on.
#[derive(Clone, Debug, Default)]
pub struct SnapshotObserved<'a> {
    /// The applications of the namespace.
    pub applications: &'a [AnalyticsApp],
    /// The job of [`snapshot_source`], and the savepoint with the [`snapshot_trigger`].
    pub flink: FlinkObserved,
    pub ended: Option<EndedTask>,
}

/// The next step of a snapshot.
#[derive(Clone, Debug, PartialEq)]
pub enum SnapshotStep {
    /// Sends a request to the JobManager of the application.
    Send(JobRequest),
    /// Starts a task, unless it runs.
    Run(StorageTask),
    /// Starts a task that has failed again, after a pause.
    Retry(StorageTask),
    /// Looks again after this time.
    Wait(Duration),
    /// Removes the finalizer.
    Release,
    /// Nothing is left to do until the resource changes.
    Idle,
}

/// The new status of a snapshot, and the step to take when that is stored.
#[must_use]
pub fn decide_snapshot(
    snapshot: &AnalyticsSnapshot,
    settings: &Settings,
    observed: &SnapshotObserved<'_>,
    now: UnixMillis,
) -> (AnalyticsSnapshotStatus, SnapshotStep) {
    let status = snapshot.status.clone().unwrap_or_default();
    let mut decider = Decider { snapshot, observed, now, status };
    let step = decider.step(settings.flink_storage.as_ref());
    let mut status = decider.status;
    let reason = match status.phase {
        SnapshotPhase::Creating => reasons::CREATING,
        SnapshotPhase::Ready => reasons::STORED,
        SnapshotPhase::Failed => reasons::FAILED,
        SnapshotPhase::Deleting => reasons::DELETING,
    };
    let message = status.message.clone().unwrap_or_default();
    let states = [state(types::READY, status.phase == SnapshotPhase::Ready, reason, message)];
    let generation = snapshot.metadata.generation.unwrap_or_default();
    status.conditions = report(&status.conditions, &states, generation, now);
    status.observed_generation = Some(generation);
    (status, step)
}

/// The application whose savepoint a snapshot waits for.
#[must_use]
pub fn snapshot_source<'a>(
    snapshot: &AnalyticsSnapshot,
    applications: &'a [AnalyticsApp],
) -> Option<&'a AnalyticsApp> {
    let status = snapshot.status.clone().unwrap_or_default();
    let waits = status.ended.is_none() && status.location.is_none();
    let name = snapshot.spec.application.as_deref().filter(|_| waits)?;
    applications.iter().find(|app| app.application_name() == name)
}

/// The id of the request for the savepoint, with which it can be repeated.
#[must_use]
pub fn snapshot_trigger(snapshot: &AnalyticsSnapshot) -> String {
    uid_hash(snapshot).repeat(4)
}

fn uid_hash(snapshot: &AnalyticsSnapshot) -> String {
    names::hash(snapshot.metadata.uid.as_deref().unwrap_or_default())
}

struct Decider<'a> {
    snapshot: &'a AnalyticsSnapshot,
    observed: &'a SnapshotObserved<'a>,
    now: UnixMillis,
    status: AnalyticsSnapshotStatus,
}

impl Decider<'_> {
    fn step(&mut self, storage: Option<&FlinkStorage>) -> SnapshotStep {
        if self.snapshot.metadata.deletion_timestamp.is_some() {
            self.status.phase = SnapshotPhase::Deleting;
        }
        match (self.status.phase, storage) {
            (SnapshotPhase::Creating, None) => self.end(Err(NO_STORAGE.to_owned())),
            (SnapshotPhase::Creating, Some(storage)) => {
                match validate_analytics_snapshot(self.snapshot) {
                    Ok(()) => self.create(storage),
                    Err(errors) => self.end(Err(errors[0].to_string())),
                }
            }
            (SnapshotPhase::Ready, None) => {
                self.status.message = Some(NO_STORAGE.to_owned());
                SnapshotStep::Idle
            }
            (SnapshotPhase::Ready, Some(storage)) => {
                self.export(storage).unwrap_or(SnapshotStep::Idle)
            }
            (SnapshotPhase::Failed, _) => SnapshotStep::Idle,
            // Nobody can delete the files, and the namespace must not wait forever.
            (SnapshotPhase::Deleting, None) => SnapshotStep::Release,
            (SnapshotPhase::Deleting, Some(storage)) => {
                self.export(storage).unwrap_or_else(|| self.delete())
            }
        }
    }

    /// The result of a task, or the step that leads to one. Temporary failures are no result until `RETRY_SECONDS_MAX` after `since`.
    fn result_of(
        &mut self,
        task: StorageTask,
        since: Option<&String>,
    ) -> Result<Result<u64, String>, SnapshotStep> {
        let doing = task.to_string();
        let is_late = RETRY_SECONDS_MAX < seconds_since(since, self.now);
        match self.observed.ended.as_ref().filter(|(ended, _)| *ended == task) {
            Some((_, Err(failure))) if failure.is_temporary && !is_late => {
                self.status.message = Some(format!("{doing}; retrying after: {}", failure.message));
                Err(SnapshotStep::Retry(task))
            }
            Some((_, result)) => {
                self.status.message = None;
                Ok(result.clone().map_err(|failure| format!("{doing}: {}", failure.message)))
            }
            None => {
                // The reason of a retry stays.
                self.status.message.take_if(|message| !message.starts_with(&doing));
                self.status.message.get_or_insert(doing);
                Err(SnapshotStep::Run(task))
            }
        }
    }

    fn namespace(&self) -> &str {
        self.snapshot.metadata.namespace.as_deref().unwrap_or_default()
    }

    fn created(&self) -> Option<String> {
        self.snapshot.metadata.creation_timestamp.as_ref().map(|time| time.0.to_string())
    }

    /// A name that no directory of another snapshot has.
    fn directory_name(&self) -> String {
        let name = self.snapshot.metadata.name.as_deref().unwrap_or_default();
        format!("{name}-{}", uid_hash(self.snapshot))
    }

    fn create(&mut self, storage: &FlinkStorage) -> SnapshotStep {
        let own =
            storage.directory(self.namespace()).join("snapshots").join(&self.directory_name());
        let directory = self.status.directory.get_or_insert(own).clone();
        let (task, since) = match (self.snapshot.spec.import_from.clone(), self.savepoint()) {
            (Some(from), _) if let Some(why) = storage.refusal(self.namespace(), &from) => {
                return self.end(Err(why));
            }
            (Some(from), _) => (StorageTask::Copy { from, to: directory.clone() }, self.created()),
            // A complete savepoint is not given up.
            (None, Some(savepoint)) => (StorageTask::Measure(savepoint), None),
            (None, None) => {
                return self.take(storage, &directory).unwrap_or_else(|why| self.end(Err(why)));
            }
        };
        let result = match self.result_of(task, since.as_ref()) {
            Ok(result) => result,
            Err(step) => return step,
        };
        let location = self.status.location.take().unwrap_or_else(|| directory.to_string());
        self.status.location = result.is_ok().then_some(location);
        self.end(result)
    }

    fn savepoint(&self) -> Option<BucketDirectory> {
        self.status.location.as_deref().and_then(BucketDirectory::of_url)
    }

    /// Lets Flink write a savepoint into the directory.
    fn take(
        &mut self,
        storage: &FlinkStorage,
        directory: &BucketDirectory,
    ) -> Result<SnapshotStep, String> {
        let name = self.snapshot.spec.application.as_deref().unwrap_or_default();
        let app = snapshot_source(self.snapshot, self.observed.applications);
        let app = app.ok_or_else(|| format!("spec.application: there is no application {name}"))?;
        if app.spec.runtime != Runtime::Flink {
            return Err(format!("{name} does not run on Apache Flink: set its snapshots.take"));
        }
        let FlinkObserved { job, snapshot: progress, .. } = &self.observed.flink;
        let run = super::run(app);
        match (progress, run) {
            (SnapshotProgress::Failed(why), _) => Err(why.clone()),
            (SnapshotProgress::InProgress, _) => Ok(self.wait(WRITING, STEP_PAUSE)),
            (SnapshotProgress::Completed(location), Some(run)) => {
                // The program could name any directory, which exports would then copy.
                let name = location.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
                self.status.location = Some(directory.join(name).to_string());
                self.status.application = Some(application(app, run));
                Ok(SnapshotStep::Wait(Duration::ZERO))
            }
            _ if app.spec.state == Some(AppState::Stopped) => Err(format!("{name} is stopped")),
            (_, Some(run)) if !can_write_to(storage, run) => Err(format!(
                "{name} has no bucket at the S3 endpoint of the operator: remove its \
                 checkpointing.s3, or set its snapshots.take"
            )),
            (_, Some(_)) if job.as_ref().is_some_and(|job| job.is_running()) => {
                let trigger = snapshot_trigger(self.snapshot);
                let snapshot = PendingSnapshot { trigger, ..PendingSnapshot::default() };
                let directory = Some(format!("s3a://{}/{}", directory.bucket, directory.prefix));
                Ok(SnapshotStep::Send(JobRequest::TakeSnapshot { snapshot, directory }))
            }
            _ if job.as_ref().is_some_and(|job| job.has_ended()) && is_settled(app) => {
                Err(format!("the job of {name} has ended"))
            }
            _ if JOB_WAIT_SECONDS_MAX < seconds_since(self.created().as_ref(), self.now) => Err(
                format!("the job of {name} does not run; see the conditions of the application"),
            ),
            _ => Ok(self.wait(format!("waiting until {name} runs"), STEP_PAUSE)),
        }
    }

    fn wait(&mut self, why: impl Into<String>, pause: Duration) -> SnapshotStep {
        self.status.message = Some(why.into());
        SnapshotStep::Wait(pause)
    }

    /// Ends the creation, with the size of the files or the reason of its failure.
    fn end(&mut self, result: Result<u64, String>) -> SnapshotStep {
        let status = &mut self.status;
        status.phase = if result.is_ok() { SnapshotPhase::Ready } else { SnapshotPhase::Failed };
        status.ended = Some(text(self.now));
        (status.size_bytes, status.message) = (result.clone().ok(), result.err());
        SnapshotStep::Wait(Duration::ZERO)
    }

    /// Makes the exports one after the other. `None` when all have ended.
    fn export(&mut self, storage: &FlinkStorage) -> Option<SnapshotStep> {
        let from = self.savepoint().filter(|_| self.status.size_bytes.is_some())?;
        let begin = |export: &SnapshotExport| {
            let directory = export.to.join(&format!("{}-{}", self.directory_name(), export.name));
            // After a change of its directory, an export begins again.
            let begun = self.status.exports.iter().find(|begun| begun.directory == directory);
            begun.cloned().unwrap_or_else(|| ExportStatus {
                name: export.name.clone(),
                directory,
                started: text(self.now),
                ..ExportStatus::default()
            })
        };
        self.status.exports = self.snapshot.spec.exports.iter().flatten().map(begin).collect();
        let Some(at) = self.status.exports.iter().position(|export| export.ended.is_none()) else {
            self.status.message.take_if(|_| self.status.phase == SnapshotPhase::Ready);
            return None;
        };
        let ExportStatus { directory: to, started, .. } = self.status.exports[at].clone();
        let result = match storage.refusal(self.namespace(), &to) {
            Some(why) => Err(why),
            None => match self.result_of(StorageTask::Copy { from, to }, Some(&started)) {
                Ok(result) => result,
                Err(step) => return Some(step),
            },
        };
        let export = &mut self.status.exports[at];
        (export.ended, export.error) = (Some(text(self.now)), result.err());
        Some(SnapshotStep::Wait(Duration::ZERO))
    }

    fn delete(&mut self) -> SnapshotStep {
        let Some(directory) = self.status.directory.clone() else { return SnapshotStep::Release };
        if let Some(why) = self.reason_to_keep() {
            return self.wait(why, LOOK_PAUSE);
        }
        if deletion::kept_until(&self.snapshot.metadata).is_some() {
            return SnapshotStep::Release;
        }
        let task = StorageTask::Delete(directory);
        match self.result_of(task.clone(), None) {
            Ok(Ok(_)) => SnapshotStep::Release,
            // Somebody can grant the missing permission.
            Ok(Err(why)) => {
                self.status.message = Some(why);
                SnapshotStep::Retry(task)
            }
            Err(step) => step,
        }
    }

    /// Why the files must not be deleted yet.
    fn reason_to_keep(&self) -> Option<String> {
        if self.observed.flink.snapshot == SnapshotProgress::InProgress {
            return Some(WRITING.to_owned());
        }
        if let Some(failed) = self.status.exports.iter().find(|export| export.error.is_some()) {
            return Some(format!(
                "the export {} has failed: correct the export, or remove it from spec.exports to delete the snapshot anyway",
                failed.name
            ));
        }
        let savepoint = self.savepoint()?;
        let user = self.observed.applications.iter().find(|app| starts_from(app, &savepoint))?;
        Some(format!(
            "{} starts from the snapshot: wait for its first checkpoint, or stop the application",
            user.application_name()
        ))
    }
}

/// True if an application is about to start from a savepoint, or would do so again after a failure.
fn starts_from(app: &AnalyticsApp, savepoint: &BucketDirectory) -> bool {
    let is_it = |url: Option<&String>| {
        url.and_then(|url| BucketDirectory::of_url(url)).is_some_and(|it| it == *savepoint)
    };
    let flink = app.status.as_ref().and_then(|status| status.flink.as_ref());
    let restore = pending_restore(&app.spec, flink.and_then(FlinkStatus::last_working_run));
    let is_next = app.spec.state != Some(AppState::Stopped)
        && is_it(restore.and_then(|restore| restore.snapshot_name.as_ref()));
    let run = super::run(app);
    is_next || run.is_some_and(|run| run.checkpoint.is_none() && is_it(run.state.as_ref()))
}

/// True if no other run of an application is about to begin.
fn is_settled(app: &AnalyticsApp) -> bool {
    matches!(
        app.status.as_ref().and_then(|status| status.application_status()),
        Some(ApplicationStatus::Running | ApplicationStatus::Ready)
    )
}

fn can_write_to(storage: &FlinkStorage, run: &FlinkRun) -> bool {
    let s3 = RunSettings::of_run(run).checkpointing.s3;
    s3.is_some_and(|s3| s3.endpoint == storage.location.endpoint)
}

fn application(app: &AnalyticsApp, run: &FlinkRun) -> SnapshotApplication {
    let created = app.metadata.creation_timestamp.as_ref().map(|time| time.0);
    SnapshotApplication {
        created: created.unwrap_or_default().to_string(),
        version: run.application_version,
        flink_version: RunSettings::of_run(run).flink.version,
    }
}

#[cfg(test)]
mod tests;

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
use resource_rules::names;
use resources::analytics_app::{AppState, FlinkRun, PendingSnapshot, Runtime};
use resources::analytics_snapshot::{
    BucketDirectory, ExportStatus, SnapshotApplication, SnapshotPhase,
};
use resources::conditions::{self, reasons, types};
use resources::{AnalyticsApp, AnalyticsSnapshot, AnalyticsSnapshotStatus};

use super::lifecycle::{FlinkObserved, JobRequest, SnapshotProgress};
use super::run::RunSettings;
use super::time::text;
use super::{LOOK_PAUSE, STEP_PAUSE};
use crate::decide::time as condition_time;
use crate::manifests::{FlinkStorage, Settings};
use crate::pod_owners::state;

const NO_STORAGE: &str = "the operator has no bucket: set flink.storage in the values of the chart";

/// Work on the files of a snapshot, which can take long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StorageTask {
    Copy { from: BucketDirectory, to: BucketDirectory },
    Measure(BucketDirectory),
    Delete(BucketDirectory),
}

/// What the next step of a snapshot depends on.
#[derive(Clone, Debug, Default)]
pub struct SnapshotObserved<'a> {
    /// The applications of the namespace.
    pub applications: &'a [AnalyticsApp],
    /// The job of [`snapshot_source`], and the savepoint with the [`snapshot_trigger`].
    pub flink: FlinkObserved,
    /// A task that has ended, with the size of the files or the reason of its failure.
    pub ended: Option<(StorageTask, Result<u64, String>)>,
}

/// The next step of a snapshot.
#[derive(Clone, Debug, PartialEq)]
pub enum SnapshotStep {
    /// Sends a request to the JobManager of the application.
    Send(JobRequest),
    /// Starts a task, unless it runs.
    Run(StorageTask),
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
    status.conditions =
        conditions::update(&status.conditions, &states, generation, &condition_time(now));
    (status, step)
}

/// The application whose savepoint a snapshot waits for.
#[must_use]
pub fn snapshot_source<'a>(
    snapshot: &AnalyticsSnapshot,
    applications: &'a [AnalyticsApp],
) -> Option<&'a AnalyticsApp> {
    let status = snapshot.status.clone().unwrap_or_default();
    let waits = status.phase == SnapshotPhase::Creating && status.location.is_none();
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
            (SnapshotPhase::Creating, Some(storage)) => self.create(storage),
            (SnapshotPhase::Ready, _) => self.export().unwrap_or(SnapshotStep::Idle),
            (SnapshotPhase::Failed, _) => SnapshotStep::Idle,
            // Nobody can delete the files, and the namespace must not wait forever.
            (SnapshotPhase::Deleting, None) => SnapshotStep::Release,
            (SnapshotPhase::Deleting, Some(_)) => self.export().unwrap_or_else(|| self.delete()),
        }
    }

    /// The result of this task, if it has ended.
    fn result_of(&self, task: &StorageTask) -> Option<Result<u64, String>> {
        let (ended, result) = self.observed.ended.as_ref()?;
        (ended == task).then(|| result.clone())
    }

    /// A name that no directory of another snapshot has.
    fn directory_name(&self) -> String {
        let name = self.snapshot.metadata.name.as_deref().unwrap_or_default();
        format!("{name}-{}", uid_hash(self.snapshot))
    }

    fn create(&mut self, storage: &FlinkStorage) -> SnapshotStep {
        let bucket = storage.location.bucket.clone();
        let root =
            BucketDirectory { bucket, prefix: storage.location.prefix.clone().unwrap_or_default() };
        let namespace = self.snapshot.metadata.namespace.as_deref().unwrap_or_default();
        let own = root.join("snapshots").join(namespace).join(&self.directory_name());
        let directory = self.status.directory.get_or_insert(own).clone();
        if let Some(from) = self.snapshot.spec.import_from.clone() {
            let task = StorageTask::Copy { from, to: directory.clone() };
            let Some(result) = self.result_of(&task) else { return SnapshotStep::Run(task) };
            self.status.location = result.is_ok().then(|| directory.to_string());
            return self.end(result);
        }
        let Some(savepoint) = self.savepoint() else {
            return self.take(storage, &directory).unwrap_or_else(|why| self.end(Err(why)));
        };
        let task = StorageTask::Measure(savepoint);
        match self.result_of(&task) {
            None => SnapshotStep::Run(task),
            Some(Ok(bytes)) => self.end(Ok(bytes)),
            // The savepoint is complete, and must not be given up.
            Some(Err(why)) => self.wait(why, LOOK_PAUSE),
        }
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
            (SnapshotProgress::InProgress, _) => Ok(self.wait("Flink writes it", STEP_PAUSE)),
            (SnapshotProgress::Completed(location), Some(run)) => {
                // The program could name any directory, which exports would then copy.
                let name = location.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
                self.status.location = Some(directory.join(name).to_string());
                self.status.application = Some(application(app, run));
                Ok(self.wait("its size is being measured", Duration::ZERO))
            }
            _ if app.spec.state == Some(AppState::Stopped) => Err(format!("{name} is stopped")),
            (_, Some(run)) if !can_write_to(storage, run) => Err(format!(
                "{name} has no bucket on the server of the operator's bucket: remove its \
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
    fn export(&mut self) -> Option<SnapshotStep> {
        let from = self.savepoint().filter(|_| self.status.size_bytes.is_some())?;
        let wanted = self.snapshot.spec.exports.as_deref().unwrap_or_default();
        self.status.exports.retain(|begun| wanted.iter().any(|it| it.name == begun.name));
        for export in wanted {
            if !self.status.exports.iter().any(|begun| begun.name == export.name) {
                self.status.exports.push(ExportStatus {
                    name: export.name.clone(),
                    directory: export.to.join(&format!(
                        "{}-{}",
                        self.directory_name(),
                        export.name
                    )),
                    started: text(self.now),
                    ..ExportStatus::default()
                });
            }
        }
        let at = self.status.exports.iter().position(|export| export.ended.is_none())?;
        let task = StorageTask::Copy { from, to: self.status.exports[at].directory.clone() };
        let Some(result) = self.result_of(&task) else { return Some(SnapshotStep::Run(task)) };
        let export = &mut self.status.exports[at];
        (export.ended, export.error) = (Some(text(self.now)), result.err());
        Some(SnapshotStep::Wait(Duration::ZERO))
    }

    fn delete(&mut self) -> SnapshotStep {
        let Some(directory) = self.status.directory.clone() else { return SnapshotStep::Release };
        // Until its first checkpoint, a job starts from the savepoint again after each failure.
        let needs_it = |run: &FlinkRun| {
            run.checkpoint.is_none() && run.state.is_some() && run.state == self.status.location
        };
        let mut all = self.observed.applications.iter();
        if let Some(user) = all.find(|app| super::run(app).is_some_and(needs_it)) {
            let name = user.application_name();
            let why = format!("{name} has started from it, and has no checkpoint yet");
            return self.wait(why, LOOK_PAUSE);
        }
        let task = StorageTask::Delete(directory);
        match self.result_of(&task) {
            None => SnapshotStep::Run(task),
            Some(Ok(_)) => SnapshotStep::Release,
            Some(Err(why)) => self.wait(why, LOOK_PAUSE),
        }
    }
}

/// True if no other run of an application is about to begin.
fn is_settled(app: &AnalyticsApp) -> bool {
    app.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("RUNNING")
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

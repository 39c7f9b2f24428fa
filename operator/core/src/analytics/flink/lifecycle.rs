//! Decides how an application of Flink gets from its current run to the wanted one.
//!
//! ```text
//!  run ─► a snapshot stops the job ─► no run: the pods are removed ─► next run, from the snapshot
//! ```
//!
//! Each step is stored in the status before it is carried out, and can be repeated: an operator that starts in between reads
//! the status and continues.

mod failures;
mod next_run;
mod retention;

use model::UnixMillis;
use resources::AnalyticsApp;
use resources::analytics_app::{
    AppState, ApplicationStatus, ChosenParallelism, FlinkRun, FlinkSnapshot, FlinkStatus,
    PendingSnapshot, Snapshots,
};

use super::access::NamedStream;
use super::autoscaling;
use super::run::{ANY, RunSettings, is_of_pattern, newest_state, snapshot_directory};
use super::time::{seconds_since, text};
use crate::manifests::Settings;

/// The time after which the newest state in the bucket is used if the JobManager does not answer.
const UNREACHABLE_SECONDS_MAX: i64 = 300;

/// The state of an application's pods and of its job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FlinkObserved {
    /// The number of pods that exist.
    pub pods: u32,
    /// The most restarts that a container of these pods has had.
    pub restarts: u32,
    /// `None` if the JobManager does not answer.
    pub job: Option<JobObserved>,
    /// The progress of the pending snapshot in the status.
    pub snapshot: SnapshotProgress,
    /// A new choice of [`choose_parallelism`](super::choose_parallelism).
    pub parallelism: Option<ChosenParallelism>,
    /// The streams of the namespace, if the spec names those that the program may use.
    pub streams: Vec<NamedStream>,
}

/// What Flink reports about a job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobObserved {
    /// As in `RUNNING`. Empty if there is no job yet.
    pub state: String,
    pub is_every_task_running: bool,
    /// The directory of the newest completed checkpoint.
    pub checkpoint: Option<String>,
    /// The directory of the snapshot or checkpoint from which the job has started.
    pub restored: Option<String>,
    /// The cause of the last failure.
    pub failure: Option<String>,
    /// The number of failures, as far as Flink remembers them.
    pub failures: u32,
}

/// How far Flink is with a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum SnapshotProgress {
    /// Flink does not know the request.
    #[default]
    Unknown,
    InProgress,
    /// With the directory of the snapshot.
    Completed(String),
    /// With the reason.
    Failed(String),
}

/// A request to the JobManager. It has the same effect if it is repeated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JobRequest {
    TakeSnapshot {
        snapshot: PendingSnapshot,
        /// Where Flink creates the directory of the snapshot.
        directory: Option<String>,
    },
    /// Deletes the files of a snapshot.
    DeleteSnapshot(String),
}

/// The next step of an application.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Transition {
    pub(super) flink: FlinkStatus,
    /// AWS's `ApplicationStatus`.
    pub(super) phase: ApplicationStatus,
    /// The operator sends it after it has stored the status.
    pub(super) request: Option<JobRequest>,
}

/// The desired state of an application.
struct DesiredState<'a> {
    app: &'a AnalyticsApp,
    settings: RunSettings,
    digest: String,
    /// The chart's image of Flink, with VERSION in place of the version.
    image: &'a str,
    is_stopped: bool,
    now: UnixMillis,
}

impl JobObserved {
    /// In place of a state that a JobManager has forgotten: the job has failed or finished.
    pub const ENDED: &str = "ENDED";
    /// Flink deletes the checkpoints of a job in this state.
    pub(super) const FINISHED: &str = "FINISHED";

    /// True if all tasks of the job run.
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.state == "RUNNING" && self.is_every_task_running
    }

    /// True if Flink does not start the job again by itself.
    pub(super) fn has_ended(&self) -> bool {
        matches!(self.state.as_str(), "FAILED" | "CANCELED" | Self::FINISHED | Self::ENDED)
    }
}

pub(super) fn advance(
    app: &AnalyticsApp,
    settings: &Settings,
    mut flink: FlinkStatus,
    observed: &FlinkObserved,
    obstacle: Option<&String>,
    now: UnixMillis,
) -> Transition {
    let image = &settings.flink_image;
    let settings = autoscaling::scaled(RunSettings::of(app, settings), app, &flink);
    let digest = settings.digest();
    let is_stopped = app.spec.state == Some(AppState::Stopped);
    let wanted = DesiredState { app, settings, digest, image, is_stopped, now };
    match flink.run.take() {
        Some(run) => continue_run(&wanted, run, flink, observed, obstacle),
        None => begin_run(&wanted, flink, observed),
    }
}

/// Starts the next run when the pods of the last one are gone.
fn begin_run(
    wanted: &DesiredState<'_>,
    mut flink: FlinkStatus,
    observed: &FlinkObserved,
) -> Transition {
    flink.job_state = None;
    if wanted.is_stopped && observed.pods == 0 {
        flink.last_failure = None;
    }
    let phase = match (wanted.is_stopped, observed.pods) {
        (true, 0) => ApplicationStatus::Ready,
        (true, _) => wanted.stopping(),
        (false, _) => wanted.starting(&flink),
    };
    if !wanted.is_stopped && observed.pods == 0 {
        flink.run = next_run::start(wanted, &mut flink);
    }
    Transition { flink, phase, request: None }
}

fn continue_run(
    wanted: &DesiredState<'_>,
    mut run: FlinkRun,
    mut flink: FlinkStatus,
    observed: &FlinkObserved,
    obstacle: Option<&String>,
) -> Transition {
    let job = observed.job.clone().unwrap_or_default();
    flink.job_state = Some(job.state.clone()).filter(|state| !state.is_empty());
    note_progress(&mut run, observed.job.as_ref(), wanted.now);
    note_origin(&run, &job, &mut flink);
    let has_wanted_settings = RunSettings::of_run(&run).digest() == wanted.digest;
    if run.has_worked && has_wanted_settings {
        flink.failed_digest = None;
    }
    let is_current = has_wanted_settings || flink.failed_digest.as_ref() == Some(&wanted.digest);
    let must_end = wanted.is_stopped || !is_current;
    if run.has_worked && flink.failed_digest.is_none() && (must_end || run.end_state.is_none()) {
        flink.last_failure = None;
    }
    if !must_end && flink.pending_snapshot.is_none() {
        failures::note_end(&mut run, &job, &mut flink);
    }

    let mut phase = match (wanted.is_stopped, is_current) {
        (true, _) => wanted.stopping(),
        (false, false) => wanted.changing(&run, &flink),
        (false, true) if run.end_state.is_some() => ApplicationStatus::Ready,
        (false, true) if run.has_worked || job.is_running() => ApplicationStatus::Running,
        (false, true) => wanted.starting(&flink),
    };
    if must_end && wanted.skips_snapshot(&run) {
        flink.pending_snapshot = None;
    }
    let mut request = None;
    flink.run = if let Some(pending) = flink.pending_snapshot.take() {
        if observed.snapshot == SnapshotProgress::Unknown && observed.job.is_some() {
            let directory = snapshot_directory(wanted.app, &run);
            request = Some(JobRequest::TakeSnapshot { snapshot: pending.clone(), directory });
        }
        follow_snapshot(wanted, pending, run, &mut flink, observed)
    } else if must_end {
        match next_run::state(wanted, &flink, Some(&run)) {
            // The application goes on, because it could not start again.
            Err(why) if !wanted.is_stopped && run.has_worked => {
                flink.last_failure = Some(why);
                if !wanted.rolls_back(&RunSettings::of_run(&run)) {
                    flink.failed_digest = Some(wanted.digest.clone());
                }
                Some(run)
            }
            _ => end(wanted, run, &mut flink, observed),
        }
    } else if run.has_worked {
        if job.is_running() {
            request = retention::keep_snapshots(wanted, &run, &mut flink);
        }
        Some(run)
    } else if let Some(why) = failures::of_start(&run, observed, obstacle, wanted.now) {
        failures::give_up(wanted, run, &mut flink, &job, why)
    } else {
        Some(run)
    };
    if flink.run.is_none() {
        flink.was_stopped = wanted.is_stopped;
        if !wanted.is_stopped {
            phase = if is_current { wanted.starting(&flink) } else { phase };
        }
    }
    Transition { flink, phase, request }
}

impl DesiredState<'_> {
    fn stopping(&self) -> ApplicationStatus {
        if self.snapshots().skip == Some(true) {
            ApplicationStatus::ForceStopping
        } else {
            ApplicationStatus::Stopping
        }
    }

    /// The phase until a new run works.
    fn starting(&self, flink: &FlinkStatus) -> ApplicationStatus {
        match &flink.previous_run {
            _ if flink.failed_digest.as_ref() == Some(&self.digest) => {
                ApplicationStatus::RollingBack
            }
            Some(previous) if !flink.was_stopped => self.changing(previous, flink),
            _ => ApplicationStatus::Starting,
        }
    }

    /// The phase of a change from the settings of `run`.
    fn changing(&self, run: &FlinkRun, flink: &FlinkStatus) -> ApplicationStatus {
        let before = RunSettings::of_run(run);
        if self.rolls_back(&before) {
            ApplicationStatus::RollingBack
        } else if run.end_state.is_some() {
            ApplicationStatus::Starting
        } else if autoscaling::chosen(self.app, flink).is_some()
            && autoscaling::differ_only_in_parallelism(&before, &self.settings)
        {
            ApplicationStatus::Autoscaling
        } else {
            ApplicationStatus::Updating
        }
    }

    fn snapshots(&self) -> Snapshots {
        self.app.spec.snapshots.clone().unwrap_or_default()
    }

    fn rolls_back(&self, from: &RunSettings) -> bool {
        self.settings.roll_back.is_some() && self.settings.roll_back != from.roll_back
    }

    /// True if a run must end at once, at its newest checkpoint.
    fn skips_snapshot(&self, run: &FlinkRun) -> bool {
        self.snapshots().skip == Some(true)
            || !self.is_stopped && self.rolls_back(&RunSettings::of_run(run))
    }
}

/// Stores in a run what the JobManager reports.
fn note_progress(run: &mut FlinkRun, job: Option<&JobObserved>, now: UnixMillis) {
    let Some(job) = job else {
        run.unreachable_since.get_or_insert_with(|| text(now));
        return;
    };
    run.unreachable_since = None;
    if job.checkpoint.is_some() {
        run.checkpoint.clone_from(&job.checkpoint);
    }
    let has_state = run.checkpoint.is_some() || !RunSettings::of_run(run).takes_checkpoints();
    run.has_worked |= job.is_running() && has_state;
}

/// Stores the directory of the snapshot from which a run has started, if its pods have found it.
fn note_origin(run: &FlinkRun, job: &JobObserved, flink: &mut FlinkStatus) {
    let (Some(state), Some(restored)) = (&run.state, &job.restored) else { return };
    if state.contains(ANY) && is_of_pattern(state, restored) {
        let found = flink.snapshots.iter_mut().filter(|snapshot| snapshot.location == *state);
        found.for_each(|snapshot| snapshot.location.clone_from(restored));
    }
}

/// Ends a run: with a snapshot if the job can take one, else at its newest checkpoint. Returns the run until it has ended.
fn end(
    wanted: &DesiredState<'_>,
    run: FlinkRun,
    flink: &mut FlinkStatus,
    observed: &FlinkObserved,
) -> Option<FlinkRun> {
    if !run.has_worked {
        // The next run starts where this one did.
        return None;
    }
    if run.end_state.as_deref() == Some(JobObserved::FINISHED) {
        flink.previous_run = Some(run);
        return None;
    }
    let skips_snapshot = wanted.skips_snapshot(&run) || run.end_state.is_some();
    let takes_snapshot = !skips_snapshot
        && wanted.snapshots().enabled != Some(false)
        && snapshot_directory(wanted.app, &run).is_some();
    let unreachable_seconds = seconds_since(run.unreachable_since.as_ref(), wanted.now);
    match &observed.job {
        Some(job) if job.is_running() && takes_snapshot => {
            flink.pending_snapshot = Some(pending(&run, text(wanted.now), true, wanted.now));
            return Some(run);
        }
        // Kubernetes starts the JobManager again.
        None if !skips_snapshot && unreachable_seconds < UNREACHABLE_SECONDS_MAX => {
            return Some(run);
        }
        _ => {}
    }
    end_at_newest_state(wanted.app, run, text(wanted.now), false, flink, wanted.now);
    None
}

/// The status with which a deleted application comes back: that of a stop without a snapshot, so it continues from its newest
/// state. `None` if it has never run on Flink.
#[must_use]
pub fn flink_status_after_deletion(app: &AnalyticsApp, now: UnixMillis) -> Option<FlinkStatus> {
    let FlinkStatus { runs, run, previous_run, pending_snapshot, snapshots, .. } =
        app.status.as_ref()?.flink.clone()?;
    let mut flink =
        FlinkStatus { runs, previous_run, snapshots, was_stopped: true, ..FlinkStatus::default() };
    match run.filter(|run| run.has_worked) {
        Some(run) if run.end_state.as_deref() == Some(JobObserved::FINISHED) => {
            flink.previous_run = Some(run);
        }
        Some(run) => {
            end_at_newest_state(app, run, text(now), pending_snapshot.is_some(), &mut flink, now)
        }
        None => {}
    }
    Some(flink)
}

/// Ends a run at the newest state in the bucket. If the program stores its checkpoints elsewhere, and no snapshot was begun,
/// it is the last checkpoint that Flink reported.
fn end_at_newest_state(
    app: &AnalyticsApp,
    run: FlinkRun,
    name: String,
    has_snapshot: bool,
    flink: &mut FlinkStatus,
    now: UnixMillis,
) {
    let newest = run.checkpoint.clone().map(|reported| {
        let newest = newest_state(app, &run);
        let newest = newest.filter(|newest| has_snapshot || is_of_pattern(newest, &reported));
        newest.unwrap_or(reported)
    });
    flink.snapshots.extend(newest.map(|newest| snapshot(&run, name, newest, now)));
    flink.previous_run = Some(run);
}

/// Waits for a snapshot. Returns the run, unless the snapshot has stopped the job.
fn follow_snapshot(
    wanted: &DesiredState<'_>,
    pending: PendingSnapshot,
    run: FlinkRun,
    flink: &mut FlinkStatus,
    observed: &FlinkObserved,
) -> Option<FlinkRun> {
    let has_ended = observed.job.as_ref().is_some_and(JobObserved::has_ended);
    let is_lost = observed.job.is_none()
        && UNREACHABLE_SECONDS_MAX <= seconds_since(run.unreachable_since.as_ref(), wanted.now);
    match &observed.snapshot {
        SnapshotProgress::Completed(location) => {
            flink.snapshots.push(snapshot(&run, pending.name, location.clone(), wanted.now));
            if pending.stops_job {
                flink.previous_run = Some(run);
                return None;
            }
        }
        // The job goes on, and the next step decides again.
        SnapshotProgress::Failed(why) => {
            flink.last_failure = Some(format!("snapshot {}: {why}", pending.name));
        }
        // A JobManager that has started again since the snapshot does not know it, but the bucket has it.
        SnapshotProgress::Unknown if pending.stops_job && (has_ended || is_lost) => {
            end_at_newest_state(wanted.app, run, pending.name, true, flink, wanted.now);
            return None;
        }
        SnapshotProgress::Unknown if has_ended => {
            flink.last_failure = Some(format!("snapshot {}: the job has ended", pending.name));
        }
        SnapshotProgress::Unknown | SnapshotProgress::InProgress => {
            flink.pending_snapshot = Some(pending);
        }
    }
    Some(run)
}

fn pending(run: &FlinkRun, name: String, stops_job: bool, now: UnixMillis) -> PendingSnapshot {
    let trigger = format!("{:016x}{:016x}", run.number, now.0);
    PendingSnapshot { name, trigger, stops_job }
}

fn snapshot(run: &FlinkRun, name: String, location: String, now: UnixMillis) -> FlinkSnapshot {
    let application_version = run.application_version;
    FlinkSnapshot { name, location, created: text(now), application_version }
}

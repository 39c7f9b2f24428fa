//! Decides how to bring an AnalyticsApp of runtime Flink to its desired state, and what its status reports: a pure function of
//! the observed state.
//!
//! ```text
//!  lifecycle   which run the application should have, and the snapshots between runs: written to the status first
//!  autoscaling the parallelism of the next run
//!  history     the operations and versions for the AWS API
//!  access      which streams the program may use
//!  aws_names   which of AWS's host names lead to Leat
//!  manifests   the objects of the run in the status
//!  files       Flink's configuration, and what its pods download
//!  snapshot    the steps of an AnalyticsSnapshot
//! ```
//!
//! Flink runs in standalone application mode: a JobManager and its TaskManagers, in two StatefulSets that the operator creates.
//! So the program of a user has no right to create pods.

mod access;
mod autoscaling;
mod aws_names;
mod files;
mod history;
mod lifecycle;
mod manifests;
mod run;
mod snapshot;
#[cfg(test)]
mod tests;
mod time;

use std::time::Duration;

use k8s_openapi::api::core::v1::ResourceRequirements;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use model::UnixMillis;
use resource_rules::names;
use resources::AnalyticsApp;
use resources::analytics_app::{
    AnalyticsAppStatus, AppState, ApplicationStatus, FlinkRun, FlinkStatus,
};
use resources::conditions::{ConditionState, reasons, types};
use serde_json::Value;

pub use access::NamedStream;
pub use autoscaling::{FlinkLoad, LoadHistory, autoscales, choose_parallelism};
pub use lifecycle::{
    FlinkObserved, JobObserved, JobRequest, SnapshotProgress, flink_status_after_deletion,
};
pub use run::RunSettings;
pub use snapshot::{
    EndedTask, SnapshotObserved, SnapshotStep, StorageTask, TaskFailure, decide_snapshot,
    snapshot_source, snapshot_trigger,
};

use crate::analytics::sql::{note_version, refusal, refused};
use crate::changes::{ObjectChange, differing};
use crate::difference::quantity;
use crate::manifests::{FlinkStorage, Settings};
use crate::obstacles::Obstacles;
use crate::pod_owners::{Children, foreign_object, is_ours};
use crate::status::{accepted, not_ready, report, state};

const JOB_MANAGER_MEMORY: &str = "1600m";
const KPU_MEMORY: &str = "4Gi";
/// The interval between two steps of a change.
const STEP_PAUSE: Duration = Duration::from_secs(1);
/// The interval between two looks at a job that runs.
const LOOK_PAUSE: Duration = Duration::from_secs(10);

/// The objects of an application that exist.
#[derive(Clone, Debug, Default)]
pub struct FlinkChildren {
    /// All but the StatefulSets, by kind.
    pub shared: Children,
    pub job_manager: Option<Value>,
    pub task_manager: Option<Value>,
    /// The StatefulSet in which the application ran with runtime SQL, unless other applications use it.
    pub sql_set: Option<Value>,
    /// Why pods of the JobManager and the TaskManagers do not run.
    pub obstacles: Obstacles,
}

impl FlinkChildren {
    /// An object of somebody else with a name that the application needs, as an error message.
    fn foreign(&self, app: &AnalyticsApp) -> Option<String> {
        let sets = self.job_manager.iter().chain(&self.task_manager);
        let all = self.shared.iter().chain(sets.map(|set| (&"StatefulSet", set)));
        foreign_object(all, &names::flink_set(app), &[&app.metadata])
    }
}

/// The keys that the pods of an application get.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProgramKeys {
    /// The id and the secret of its access key for Leat.
    pub access: (String, String),
    /// The certificate that its ports demand and its key, in PEM.
    pub tls: (String, String),
    /// The id and the secret of the namespace's key for the chart's bucket.
    pub bucket: Option<(String, String)>,
}

/// The next changes for an application.
#[derive(Clone, Debug, PartialEq)]
pub struct FlinkDecision {
    /// Objects to apply, in this order.
    pub changes: Vec<ObjectChange>,
    /// The names of StatefulSets to delete with their pods.
    pub removals: Vec<String>,
    /// The new status. Only when it is stored may the request be sent.
    pub status: AnalyticsAppStatus,
    pub request: Option<JobRequest>,
    /// The time until the next check, unless a change triggers one before.
    pub next: Duration,
}

/// A run with everything that its objects depend on.
struct Cluster<'a> {
    app: &'a AnalyticsApp,
    name: String,
    namespace: &'a str,
    uid: &'a str,
    number: u32,
    run: RunSettings,
    /// The state from which the run starts.
    state: Option<&'a str>,
    allows_non_restored_state: bool,
    /// True if the job has ended by itself.
    has_ended: bool,
    keys: &'a ProgramKeys,
    settings: &'a Settings,
    /// Those of the namespace, if the access key covers only some.
    streams: &'a [NamedStream],
}

/// Decides on the next changes.
#[must_use]
pub fn decide_flink(
    app: &AnalyticsApp,
    namesake: Option<&str>,
    keys: &ProgramKeys,
    settings: &Settings,
    children: &FlinkChildren,
    observed: &FlinkObserved,
    now: UnixMillis,
) -> FlinkDecision {
    let mut status = app.status.clone().unwrap_or_default();
    status.observed_generation = app.metadata.generation;
    let no_key = settings
        .flink_storage
        .as_ref()
        .filter(|it| it.secret_name.is_some() && keys.bucket.is_none());
    let no_key = no_key.map(FlinkStorage::missing_key);
    // New pods could not start, so those that work go on. A stop without a snapshot needs no key.
    let is_forced = app.spec.state == Some(AppState::Stopped)
        && app.spec.snapshots.as_ref().is_some_and(|it| it.skip == Some(true));
    let would_end_run = run(app).filter(|run| run.has_worked && !is_forced).is_some_and(|run| {
        [RunSettings::of_run(run), RunSettings::of(app, settings)]
            .iter()
            .any(|it| it.needs_key_of_namespace(app))
    });
    let why = refusal(app, settings, namesake).or_else(|| children.foreign(app));
    if let Some(why) = why.or_else(|| no_key.clone().filter(|_| would_end_run)) {
        let is_down =
            run(app).is_some() && !observed.job.as_ref().is_some_and(JobObserved::is_running);
        let outage =
            is_down.then(|| not_ready(reasons::PODS_NOT_READY, "the job does not run".to_owned()));
        refused(&mut status, why, outage, now);
        let (changes, removals) = (Vec::new(), Vec::new());
        return FlinkDecision { changes, removals, status, request: None, next: LOOK_PAUSE };
    }
    let version_before = status.application_version;
    note_version(app, &mut status, now);
    let cluster = cluster(app, keys, settings, &observed.streams);
    let sets = [&children.job_manager, &children.task_manager];
    let name = |set: &Value| Some(set["metadata"]["name"].as_str()?.to_owned());
    let (changes, mut removals) = match &cluster {
        Some(cluster) => {
            let mut changes = differing(manifests::shared(cluster), &children.shared);
            let wanted = [manifests::job_manager(cluster), manifests::task_manager(cluster)];
            for (wanted, live) in wanted.into_iter().zip(sets) {
                let live = live.iter().map(|live| ("StatefulSet", live.clone())).collect();
                changes.extend(differing(vec![("StatefulSet", wanted)], &live));
            }
            (changes, Vec::new())
        }
        None => (Vec::new(), sets.into_iter().flatten().filter_map(name).collect()),
    };
    // Its volume stays, so that the application can return to that runtime.
    let is_own = |set: &&Value| name(set).is_some_and(|it| is_ours(set, &it, &[&app.metadata]));
    let sql_set = children.sql_set.as_ref().filter(is_own);
    removals.extend(sql_set.and_then(name));
    status.stateful_set.take_if(|_| sql_set.is_none());
    let mut flink = status.flink.take().unwrap_or_default();
    if let Some(chosen) = &observed.parallelism {
        flink.autoscaling = Some(chosen.clone());
    }
    let no_key = no_key.filter(|_| cluster.is_some_and(|it| it.needs_key_of_namespace()));
    let obstacle = no_key.as_ref().or(children.obstacles.values().next());
    let mut step = lifecycle::advance(app, settings, flink, observed, obstacle, now);
    let version = status.application_version.unwrap_or_default();
    history::note_version(app, &mut step.flink, version, now);
    let change = history::Change {
        phase_before: status.application_status(),
        phase: step.phase,
        version_before,
        version,
    };
    history::note_operations(app, &mut step.flink, &change, now);
    let snapshot = step.flink.snapshots.last();
    status.last_snapshot_name = snapshot.map(|snapshot| snapshot.name.clone());
    status.last_snapshot_time = snapshot.map(|snapshot| snapshot.created.clone());
    status.phase = Some(step.phase.to_string());
    let states = condition_states(&step.flink, step.phase, observed, obstacle);
    let generation = app.metadata.generation.unwrap_or_default();
    status.conditions = report(&status.conditions, &states, generation, now);
    let is_settled = changes.is_empty()
        && step.flink.pending_snapshot.is_none()
        && (matches!(step.phase, ApplicationStatus::Ready | ApplicationStatus::Running));
    status.flink = Some(step.flink);
    let next = if is_settled { LOOK_PAUSE } else { STEP_PAUSE };
    FlinkDecision { changes, removals, status, request: step.request, next }
}

fn cluster<'a>(
    app: &'a AnalyticsApp,
    keys: &'a ProgramKeys,
    settings: &'a Settings,
    streams: &'a [NamedStream],
) -> Option<Cluster<'a>> {
    let run = run(app)?;
    Some(Cluster {
        app,
        name: names::flink_set(app),
        namespace: app.metadata.namespace.as_deref().unwrap_or_default(),
        uid: app.metadata.uid.as_deref().unwrap_or_default(),
        number: run.number,
        run: RunSettings::of_run(run),
        state: run.state.as_deref(),
        allows_non_restored_state: run.allows_non_restored_state,
        has_ended: run.end_state.is_some(),
        keys,
        settings,
        streams,
    })
}

/// The id of the job of the current run.
#[must_use]
pub fn flink_job_id(app: &AnalyticsApp) -> Option<String> {
    Some(run::job_id(app.metadata.uid.as_deref()?, run(app)?.number))
}

/// The ConfigMap in which Flink stores the checkpoints of the current job, if the job has taken any. Flink deletes it when the
/// job has ended.
#[must_use]
pub fn flink_job_record(app: &AnalyticsApp) -> Option<String> {
    let run = run(app).filter(|run| run.checkpoint.is_some())?;
    RunSettings::of_run(run).directory(app)?;
    flink_config_maps(app).pop()
}

/// The ConfigMaps in which Flink stores the leader and the checkpoints of the current run.
#[must_use]
pub fn flink_config_maps(app: &AnalyticsApp) -> Vec<String> {
    let uid = app.metadata.uid.as_deref().unwrap_or_default();
    run(app).map_or_else(Vec::new, |run| files::config_maps(uid, run.number).into())
}

/// The run in the status, which is the one that has pods.
fn run(app: &AnalyticsApp) -> Option<&FlinkRun> {
    app.status.as_ref()?.flink.as_ref()?.run.as_ref()
}

impl Cluster<'_> {
    fn needs_key_of_namespace(&self) -> bool {
        self.run.needs_key_of_namespace(self.app)
            || self.run.has_key_of_namespace(self.app) && self.state.is_some()
    }

    /// The key for the chart's bucket that the pods get.
    fn bucket_key(&self) -> Option<&(String, String)> {
        self.keys.bucket.as_ref().filter(|_| self.run.has_key_of_namespace(self.app))
    }

    /// The CPU and memory of a TaskManager.
    fn resources(&self) -> ResourceRequirements {
        let own = self.run.pods.resources.clone().unwrap_or_default();
        let size = |amount: &Quantity| quantity(&amount.0).unwrap_or_default();
        // The defaults are those of a KPU on AWS, but Kubernetes refuses a request above its limit.
        let requests = own.requests.unwrap_or_else(|| {
            let request = |(name, default): (&str, &str)| {
                let limit = own.limits.as_ref().and_then(|limits| limits.get(name)).cloned();
                let default = Quantity(default.to_owned());
                (name.to_owned(), limit.filter(|it| size(it) < size(&default)).unwrap_or(default))
            };
            [("cpu", "1"), ("memory", KPU_MEMORY)].map(request).into()
        });
        let mut limits = own.limits.unwrap_or_default();
        // Flink divides this size among its kinds of memory.
        limits.entry("memory".to_owned()).or_insert_with(|| {
            let default = Quantity(KPU_MEMORY.to_owned());
            let larger = requests.get("memory").filter(|it| size(&default) < size(it));
            larger.cloned().unwrap_or(default)
        });
        ResourceRequirements {
            requests: Some(requests),
            limits: Some(limits),
            ..ResourceRequirements::default()
        }
    }
}

fn condition_states(
    flink: &FlinkStatus,
    phase: ApplicationStatus,
    observed: &FlinkObserved,
    obstacle: Option<&String>,
) -> Vec<ConditionState> {
    let job = observed.job.clone().unwrap_or_default();
    let is_running = job.state == "RUNNING" && job.is_every_task_running;
    let doing = match (&flink.pending_snapshot, &flink.run, &observed.job) {
        (Some(snapshot), ..) => format!("taking the snapshot {}", snapshot.name),
        (None, Some(_), _) if let Some(obstacle) = obstacle => obstacle.clone(),
        (None, Some(_), None) => "the JobManager does not answer yet".to_owned(),
        (None, Some(_), Some(_)) if job.state == "RUNNING" && !is_running => {
            "the tasks of the job are starting".to_owned()
        }
        (None, Some(_), Some(_)) if !is_running => format!("the job is {}", job.state),
        (None, None, _) if observed.pods != 0 => "removing the pods of the last run".to_owned(),
        _ => String::new(),
    };
    let end_state = flink.run.as_ref().and_then(|run| run.end_state.as_deref());
    let why = flink.last_failure.clone();
    let ready = match (phase, end_state) {
        (ApplicationStatus::Ready, None) => {
            not_ready(reasons::STOPPED, "state is Stopped".to_owned())
        }
        (ApplicationStatus::Ready, Some(JobObserved::FINISHED)) => {
            not_ready(reasons::STOPPED, "the job has finished".to_owned())
        }
        (ApplicationStatus::Ready, Some(end)) => {
            not_ready(reasons::FAILED, format!("the job is {end}: {}", why.unwrap_or_default()))
        }
        (ApplicationStatus::Starting, _)
            if flink.run.is_none()
                && observed.pods == 0
                && let Some(why) = why =>
        {
            not_ready(reasons::FAILED, why)
        }
        _ if is_running => state(types::READY, true, reasons::RUNNING, String::new()),
        _ => state(types::READY, false, reasons::PODS_NOT_READY, doing.clone()),
    };
    let progressing = match phase {
        ApplicationStatus::Ready | ApplicationStatus::Running => {
            state(types::PROGRESSING, false, reasons::UP_TO_DATE, String::new())
        }
        _ => state(types::PROGRESSING, true, reasons::ROLLING_OUT, doing),
    };
    let degraded = match (&flink.failed_digest, &flink.last_failure, job.failure) {
        (Some(_), why, _) => {
            let why = why.clone().unwrap_or_default();
            let message = format!(
                "the job could not start with the new settings, and was rolled back. Correct the spec: {why}"
            );
            state(types::DEGRADED, true, reasons::ROLLED_BACK, message)
        }
        (None, Some(why), _) => {
            state(types::DEGRADED, true, reasons::APPLICATION_WAITS, why.clone())
        }
        (None, None, Some(why)) if !is_running && end_state.is_none() => {
            state(types::DEGRADED, true, reasons::APPLICATION_WAITS, why)
        }
        _ if let Some(obstacle) = obstacle => {
            state(types::DEGRADED, true, reasons::PODS_MISSING, obstacle.clone())
        }
        _ => state(types::DEGRADED, false, reasons::HEALTHY, String::new()),
    };
    vec![accepted(), ready, progressing, degraded]
}

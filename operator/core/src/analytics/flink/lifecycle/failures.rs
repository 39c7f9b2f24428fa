//! Notices runs that cannot start, and jobs that end by themselves.

use model::UnixMillis;
use resources::analytics_app::{FlinkRun, FlinkStatus};

use super::{DesiredState, FlinkObserved, JobObserved, UNREACHABLE_SECONDS_MAX};
use crate::analytics::flink::autoscaling;
use crate::analytics::flink::run::RunSettings;
use crate::analytics::flink::time::{seconds_since, text};

/// The time for the start of a job. The cluster may have no room for its pods, and the application must not wait for that.
const START_SECONDS_MAX: i64 = 600;
/// The attempts of a container, or of the job, before the first checkpoint.
const ATTEMPTS_MAX: u32 = 3;

/// Stores the end of a job that has worked, because a JobManager that starts again forgets it.
pub(super) fn note_end(run: &mut FlinkRun, job: &JobObserved, flink: &mut FlinkStatus) {
    let has_finished = job.state == JobObserved::FINISHED;
    if !job.has_ended() {
        // Without a bucket, a JobManager that starts again repeats the job.
        run.end_state.take_if(|_| !job.state.is_empty());
    } else if run.end_state.is_none() && (run.has_worked || has_finished) {
        (run.has_worked, run.end_state) = (true, Some(job.state.clone()));
        if !has_finished {
            let why = job.failure.as_deref().unwrap_or("see the log of the JobManager");
            flink.last_failure = Some(why.to_owned());
        }
    }
}

/// Why a run that has not worked yet counts as failed. `None` while it may only need time.
pub(super) fn of_start(
    run: &FlinkRun,
    observed: &FlinkObserved,
    obstacle: Option<&String>,
    now: UnixMillis,
) -> Option<String> {
    let job = observed.job.clone().unwrap_or_default();
    let has_crashed = obstacle.is_some() && ATTEMPTS_MAX <= observed.restarts + 1;
    // Tasks can take long to read large state, and a JobManager can miss a request.
    let needs_time = match &run.unreachable_since {
        Some(since) => seconds_since(Some(since), now) < UNREACHABLE_SECONDS_MAX,
        None => job.state == "RUNNING" && job.failure.is_none() && obstacle.is_none(),
    };
    let is_late = START_SECONDS_MAX < seconds_since(Some(&run.started), now) && !needs_time;
    let has_failed = job.has_ended() || has_crashed || ATTEMPTS_MAX <= job.failures || is_late;
    if job.is_running() || !has_failed {
        return None;
    }
    Some(obstacle.cloned().or(job.failure).unwrap_or_else(|| match &*job.state {
        _ if observed.job.is_none() => "the JobManager does not answer".to_owned(),
        "" => "the program has not started a job".to_owned(),
        state => format!("the job is {state}"),
    }))
}

/// Ends a run that has failed, so that the next one has the previous settings. Returns the run if there are no others.
pub(super) fn give_up(
    wanted: &DesiredState<'_>,
    run: FlinkRun,
    flink: &mut FlinkStatus,
    job: &JobObserved,
    why: String,
) -> Option<FlinkRun> {
    let before = flink.previous_run.as_ref().map(RunSettings::of_run);
    let settings = RunSettings::of_run(&run);
    let newest = flink.snapshots.last().map(|snapshot| &snapshot.location);
    let is_unchanged = |before: &RunSettings| {
        let same_restore = RunSettings { restore: before.restore.clone(), ..settings.clone() };
        same_restore.digest() == before.digest() && run.state.as_ref() == newest
    };
    let is_rollback = flink.failed_digest.is_some();
    // Kubernetes or Flink tries again by itself, unless the job has ended.
    let before = before.filter(|before| job.has_ended() || !is_rollback && !is_unchanged(before));
    let Some(before) = before else {
        if !is_rollback {
            flink.last_failure = Some(why);
        }
        return Some(run);
    };
    flink.last_failure = Some(why);
    let is_scaled = autoscaling::chosen(wanted.app, flink).is_some()
        && autoscaling::differ_only_in_parallelism(&before, &settings)
        && before.parallelism() != settings.parallelism();
    if is_scaled && let Some(chosen) = &mut flink.autoscaling {
        chosen.failed = Some(chosen.parallelism);
        chosen.parallelism = before.parallelism();
        chosen.changed = text(wanted.now);
    } else {
        flink.failed_digest = Some(wanted.digest.clone());
    }
    None
}

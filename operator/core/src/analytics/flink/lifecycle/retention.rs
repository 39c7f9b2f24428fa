//! Takes and deletes snapshots while a job runs.

use resources::analytics_app::{FlinkRun, FlinkSnapshot, FlinkStatus};

use super::{DesiredState, JobRequest, pending};
use crate::analytics::flink::run::{ANY, snapshot_directory};
use crate::analytics::flink::time::{seconds_since, text};

/// The default of `snapshots.countMax`.
const UNNAMED_MAX: u32 = 10;

/// Takes the snapshots that the spec asks for, and deletes the oldest unnamed ones above the limit.
pub(super) fn keep_snapshots(
    wanted: &DesiredState<'_>,
    run: &FlinkRun,
    flink: &mut FlinkStatus,
) -> Option<JobRequest> {
    snapshot_directory(wanted.app, run)?;
    let settings = wanted.snapshots();
    let unwanted = settings.delete.unwrap_or_default();
    let exists = |name: &String| flink.snapshots.iter().any(|it| it.name == *name);
    let mut asked = settings.take.filter(|name| !exists(name) && !unwanted.contains(name));
    let named = flink.snapshots.iter().filter(|it| it.is_named()).count();
    if asked.take_if(|_| FlinkSnapshot::NAMED_MAX <= named).is_some() {
        let why = format!("spec.snapshots.take: there are {named} named snapshots; delete some");
        flink.last_failure = Some(why);
    }
    let newest = flink.snapshots.last().map_or(&run.started, |snapshot| &snapshot.created);
    let age = seconds_since(Some(newest), wanted.now);
    let is_due = settings.interval_seconds.is_some_and(|interval| i64::from(interval) <= age);
    if let Some(name) = asked.or_else(|| is_due.then(|| text(wanted.now))) {
        flink.pending_snapshot = Some(pending(run, name, false, wanted.now));
        return None;
    }
    let has_too_many =
        (settings.count_max.unwrap_or(UNNAMED_MAX) as usize) < flink.snapshots.len() - named;
    let at = flink.snapshots.iter().position(|it| unwanted.contains(&it.name));
    let at = at.or_else(|| flink.snapshots.iter().position(|it| has_too_many && !it.is_named()))?;
    let location = flink.snapshots.remove(at).location;
    // Flink can delete only a directory whose name is known.
    (!location.contains(ANY)).then_some(JobRequest::DeleteSnapshot(location))
}

//! The settings of the next run, and the state from which it starts.

use resource_rules::{application_version, pending_restore};
use resources::analytics_app::{FlinkRun, FlinkStatus, RestoreType};
use serde_json::json;

use super::DesiredState;
use crate::analytics::flink::autoscaling::differ_only_in_parallelism;
use crate::analytics::flink::run::RunSettings;
use crate::analytics::flink::time::text;

/// Older versions read no `config.yaml`.
const VERSION_MIN: [u32; 2] = [1, 19];
/// What Flink reports in place of the directory of a checkpoint in the memory of the JobManager.
const IN_MEMORY: &str = "<checkpoint-not-externally-addressable>";

/// The next run. `None` if it is known that the run cannot start.
pub(super) fn start(wanted: &DesiredState<'_>, flink: &mut FlinkStatus) -> Option<FlinkRun> {
    let has_failed = flink.failed_digest.as_ref() == Some(&wanted.digest);
    let returns_to = flink.previous_run.as_ref().filter(|_| has_failed).cloned();
    let state = match returns_to {
        Some(_) => Ok(newest(flink)),
        None => state(wanted, flink, flink.previous_run.as_ref()),
    };
    let state = match state.and_then(readable) {
        Ok(state) => state,
        Err(why) => {
            flink.last_failure = Some(why);
            return None;
        }
    };
    if returns_to.is_none() {
        flink.failed_digest = None;
        flink.last_failure = None;
    }
    flink.runs += 1;
    let restore = wanted.settings.restore.clone().unwrap_or_default();
    let mut settings = wanted.settings.clone();
    // Autoscaling must not try defaults of a new version, because a failure would be blamed on the parallelism.
    let before =
        flink.previous_run.as_ref().filter(|_| !flink.was_stopped).map(RunSettings::of_run);
    if let Some(before) = before.filter(|it| differ_only_in_parallelism(it, &settings)) {
        (settings.folder, settings.aws_names) = (before.folder, before.aws_names);
    }
    let run = FlinkRun {
        number: flink.runs,
        application_version: application_version(wanted.app),
        digest: wanted.digest.clone(),
        settings: json!(settings),
        state,
        allows_non_restored_state: restore.allow_non_restored_state == Some(true),
        started: text(wanted.now),
        ..FlinkRun::default()
    };
    Some(match returns_to {
        None => run,
        Some(FlinkRun { application_version, digest, mut settings, .. }) => {
            // Later changes must not return to this snapshot again.
            if let Some(name) = &wanted.settings.roll_back {
                settings["rollBack"] = json!(name);
            }
            FlinkRun { application_version, digest, settings, ..run }
        }
    })
}

/// The state from which the run after `previous` starts; `None` for empty state. Fails if the state does not exist, or if the
/// wanted version of Flink cannot start.
pub(super) fn state(
    wanted: &DesiredState<'_>,
    flink: &FlinkStatus,
    previous: Option<&FlinkRun>,
) -> Result<Option<String>, String> {
    let before = previous.map(RunSettings::of_run);
    check_version(wanted, before.as_ref())?;
    let find = |name: &str| {
        let found = flink.snapshots.iter().find(|snapshot| snapshot.name == name);
        found.map(|snapshot| snapshot.location.clone())
    };
    if before.is_some_and(|before| wanted.rolls_back(&before)) {
        let name = wanted.settings.roll_back.clone().unwrap_or_default();
        let missing = || format!("spec.snapshots.rollBack: there is no snapshot {name}");
        return find(&name).map(Some).ok_or_else(missing);
    }
    let restore = pending_restore(&wanted.app.spec, previous).cloned().unwrap_or_default();
    match restore.type_ {
        None | Some(RestoreType::RestoreFromLatestSnapshot) => Ok(newest(flink)),
        Some(RestoreType::SkipRestoreFromSnapshot) => Ok(None),
        Some(RestoreType::RestoreFromCustomSnapshot) => {
            let name = restore.snapshot_name.unwrap_or_default();
            // A URL is the directory of a savepoint that another Flink wrote.
            let found = find(&name).or_else(|| name.contains("://").then(|| name.clone()));
            let field = "spec.snapshots.restore.snapshotName";
            found.map(Some).ok_or_else(|| format!("{field}: there is no snapshot {name}"))
        }
    }
}

fn newest(flink: &FlinkStatus) -> Option<String> {
    flink.snapshots.last().map(|snapshot| snapshot.location.clone())
}

fn readable(state: Option<String>) -> Result<Option<String>, String> {
    if state.as_deref() != Some(IN_MEMORY) {
        return Ok(state);
    }
    Err("the last run has kept its checkpoints in memory, so they are lost: set spec.snapshots.restore to an \
         older snapshot, or to SKIP_RESTORE_FROM_SNAPSHOT".to_owned())
}

/// A version matters only if it chooses the image. One that has worked is the tag of an image with a newer Flink.
fn check_version(wanted: &DesiredState<'_>, before: Option<&RunSettings>) -> Result<(), String> {
    let Some(version) = &wanted.settings.flink.version else { return Ok(()) };
    let chooses_image = wanted.settings.pods.image.is_none() && wanted.image.contains("VERSION");
    let has_worked = before.is_some_and(|before| before.flink.version.as_ref() == Some(version));
    let numbers = version.split('.').map(|number| number.parse().unwrap_or(u32::MAX));
    if chooses_image && !has_worked && numbers.lt(VERSION_MIN) {
        return Err(format!(
            "spec.flink.version: {version} cannot start, because Leat needs Flink 1.19 or later; try the \
             program with 1.20, which is FLINK-1_20 in the AWS API"
        ));
    }
    Ok(())
}

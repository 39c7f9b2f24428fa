//! The history of an application in its status: operations as `ListApplicationOperations` returns them, and versions.

use std::collections::BTreeMap;

use model::UnixMillis;
use resource_rules::{names, versioned_spec};
use resources::AnalyticsApp;
use resources::analytics_app::{ApplicationStatus, FlinkOperation, FlinkStatus, FlinkVersion};
use serde_json::json;

use super::time::text;

/// The API server refuses objects larger than about 1.5 MB, so both lists are limited.
const OPERATIONS_MAX: usize = 50;
const VERSIONS_MAX: usize = 50;
const VERSIONS_BYTES_MAX: usize = 200_000;
/// As in the AWS API.
const ERROR_CHARS_MAX: usize = 512;

const IN_PROGRESS: &str = "IN_PROGRESS";
const SUCCESSFUL: &str = "SUCCESSFUL";
const START: &str = "StartApplication";
const UPDATE: &str = "UpdateApplication";
const ROLLBACK: &str = "RollbackApplication";

/// The phases and versions before and after a step.
pub(super) struct Change {
    pub(super) phase_before: Option<ApplicationStatus>,
    pub(super) phase: ApplicationStatus,
    pub(super) version_before: Option<u64>,
    pub(super) version: u64,
}

/// Stores the current version, and removes the oldest ones above the limits.
pub(super) fn note_version(
    app: &AnalyticsApp,
    flink: &mut FlinkStatus,
    version: u64,
    now: UnixMillis,
) {
    if flink.versions.last().is_some_and(|last| last.version == version) {
        return;
    }
    let settings = json!(versioned_spec(&app.spec));
    flink.versions.push(FlinkVersion { version, created: text(now), settings });
    let sizes = flink.versions.iter().rev().map(|version| version.settings.to_string().len());
    let mut bytes = 0;
    let kept = sizes.take(VERSIONS_MAX).take_while(|size| {
        bytes += size;
        bytes <= VERSIONS_BYTES_MAX
    });
    let kept = kept.count();
    flink.versions.drain(..flink.versions.len() - kept);
}

/// Begins and ends operations, as the phase of the application changes.
pub(super) fn note_operations(
    app: &AnalyticsApp,
    flink: &mut FlinkStatus,
    change: &Change,
    now: UnixMillis,
) {
    let is_settled = match change.phase {
        ApplicationStatus::Ready => true,
        ApplicationStatus::Running => flink.run.as_ref().is_some_and(|run| run.has_worked),
        _ => false,
    };
    let next = operation(change.phase);
    let versions = change.version_before.filter(|before| *before != change.version);
    // A correction after a failure can leave the phase as it is.
    let is_retry =
        versions.is_some() && flink.operations.last().is_some_and(|it| it.status == "FAILED");
    let is_begun = next.is_some() && (is_retry || change.phase_before.and_then(operation) != next);
    let error = flink.last_failure.clone();
    let error = error.map(|error| error.chars().take(ERROR_CHARS_MAX).collect::<String>());
    let id = requested_id(app).filter(|id| !flink.operations.iter().any(|it| it.id == *id));
    let uid = app.metadata.uid.as_deref().unwrap_or_default();
    let id = id.unwrap_or_else(|| format!("{}{:016x}", names::hash(uid), now.0));

    let current = flink.operations.last_mut().filter(|it| it.status == IN_PROGRESS);
    let mut is_part = false;
    if let Some(current) = current {
        // The pods of a change start after those before have ended.
        is_part = next == Some(START) && current.operation != "StopApplication"
            || next == Some(&*current.operation);
        let has_failed = change.phase == ApplicationStatus::Starting && error.is_some();
        // The previous run has gone on, because the new one could not have started.
        let is_refused =
            flink.failed_digest.is_some() && [START, UPDATE].contains(&&*current.operation);
        let status = match next {
            _ if is_settled && is_refused => Some("FAILED"),
            _ if is_settled => Some(SUCCESSFUL),
            _ if has_failed => Some("FAILED"),
            Some(ROLLBACK) if !is_part && error.is_some() => {
                current.rollback_id = Some(id.clone());
                Some("FAILED")
            }
            Some(_) if is_begun && !is_part => Some("CANCELLED"),
            _ => None,
        };
        if let Some(status) = status {
            status.clone_into(&mut current.status);
            current.ended = Some(text(now));
            current.error = error.filter(|_| status == "FAILED");
        }
    }
    let mut begin = |operation: &str, status: &str| {
        let is_change = [UPDATE, ROLLBACK].contains(&operation);
        let run = flink.run.as_ref().or(flink.previous_run.as_ref());
        let run = run.map(|run| run.application_version);
        let (from, to) = match (operation, &flink.failed_digest) {
            // The operator returns to earlier settings by itself.
            (ROLLBACK, Some(_)) => (Some(change.version), run),
            _ => (versions.or(run), Some(change.version)),
        };
        flink.operations.push(FlinkOperation {
            id: id.clone(),
            operation: operation.to_owned(),
            status: status.to_owned(),
            started: text(now),
            ended: (status != IN_PROGRESS).then(|| text(now)),
            from_version: from.filter(|_| is_change),
            to_version: to.filter(|_| is_change),
            ..FlinkOperation::default()
        });
    };
    if let Some(operation) = next.filter(|_| is_begun && !is_part) {
        begin(operation, IN_PROGRESS);
    } else if next.is_none() && versions.is_some() {
        // A change that needs no other run is complete at once.
        begin(UPDATE, SUCCESSFUL);
    }
    let excess = flink.operations.len().saturating_sub(OPERATIONS_MAX);
    flink.operations.drain(..excess);
}

/// The name of the operation during which an application has this phase.
fn operation(phase: ApplicationStatus) -> Option<&'static str> {
    match phase {
        ApplicationStatus::Starting => Some(START),
        ApplicationStatus::Stopping | ApplicationStatus::ForceStopping => Some("StopApplication"),
        ApplicationStatus::Updating => Some(UPDATE),
        ApplicationStatus::RollingBack => Some(ROLLBACK),
        ApplicationStatus::Autoscaling => Some("AutoScaling"),
        _ => None,
    }
}

/// The OperationId that the AWS API has returned for the last change of the resource.
fn requested_id(app: &AnalyticsApp) -> Option<String> {
    let members = app.metadata.annotations.as_ref()?.get(names::AWS_ONLY)?;
    let mut members: BTreeMap<String, String> = serde_json::from_str(members).ok()?;
    serde_json::from_str(&members.remove("OperationId")?).ok()
}

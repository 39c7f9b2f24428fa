//! The snapshots of an application, which several operations share.

use aws_protocol::{ApiError, ErrorCode, Timestamp};
use resource_catalog::Application;
use resources::analytics_app::{FlinkSnapshot, SqlSnapshot};
use serde_json::{Value, json};

use super::operations::timestamp;
use crate::flink;
use crate::service::AnalyticsService;

/// A snapshot as the API describes it.
pub(super) struct Snapshot {
    pub(super) name: String,
    pub(super) detail: Value,
}

impl Snapshot {
    pub(super) fn is_creating(&self) -> bool {
        self.detail["SnapshotStatus"] == "CREATING"
    }

    pub(super) fn check_ready(&self) -> Result<(), ApiError> {
        match self.detail["SnapshotStatus"].as_str().unwrap_or_default() {
            "READY" => Ok(()),
            status => Err(ApiError::new(
                ErrorCode::ResourceInUseException,
                format!("Snapshot {} is {status}.", self.name),
            )),
        }
    }
}

/// All snapshots, oldest first, with the one that is being taken.
pub(super) fn all(service: &AnalyticsService, application: &Application) -> Vec<Snapshot> {
    let state = service.flink_state(application);
    let of_flink = |FlinkSnapshot { name, created, application_version, .. }| SqlSnapshot {
        name,
        created,
        application_version,
    };
    let (stored, runtime) = match &application.spec.flink_program() {
        Some(flink) => (state.snapshots.into_iter().map(of_flink).collect(), flink::runtime(flink)),
        None => ((service.options.snapshots)(application), "SQL-1_0".to_owned()),
    };
    let settings = application.spec.snapshots.clone().unwrap_or_default();
    let deleted = settings.delete.unwrap_or_default();
    let describe = |name: &str, status: &str, version: u64, created: Timestamp| Snapshot {
        name: name.to_owned(),
        detail: json!({
            "SnapshotName": name,
            "SnapshotStatus": status,
            "ApplicationVersionId": version,
            "SnapshotCreationTimestamp": created,
            "RuntimeEnvironment": runtime,
        }),
    };
    let mut snapshots: Vec<Snapshot> = stored
        .iter()
        .map(|it| {
            let status = if deleted.contains(&it.name) { "DELETING" } else { "READY" };
            describe(&it.name, status, it.application_version, timestamp(&it.created))
        })
        .collect();
    let pending = state.pending_snapshot.map(|pending| pending.name);
    for name in pending.into_iter().chain(settings.take.filter(|name| !deleted.contains(name))) {
        if !snapshots.iter().any(|snapshot| snapshot.name == name) {
            let version = application.application_version;
            snapshots.push(describe(&name, "CREATING", version, Timestamp(service.now())));
        }
    }
    snapshots
}

/// The snapshot with this name.
pub(super) fn find(
    service: &AnalyticsService,
    application: &Application,
    name: &str,
) -> Result<Snapshot, ApiError> {
    let found = all(service, application).into_iter().find(|snapshot| snapshot.name == name);
    found.ok_or_else(|| {
        let message = format!("Application {} has no snapshot {name}.", application.name);
        ApiError::new(ErrorCode::ResourceNotFoundException, message)
    })
}

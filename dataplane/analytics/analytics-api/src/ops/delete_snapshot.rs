//! DeleteSnapshot. The operator deletes the files in the background.

use std::sync::Arc;

use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, invalid_argument};
use catalog::Stored;
use resource_catalog::EnhancedSnapshot;
use resources::analytics_snapshot::SnapshotPhase;
use serde::Deserialize;
use serde_json::Value;

use crate::enhanced_snapshot::description::created;
use crate::enhanced_snapshot::operation::SnapshotOperation;
use crate::enhanced_snapshot::target::{SnapshotTarget, snapshot_name, snapshot_target};
use crate::enhanced_snapshot::{check_phase, status};
use crate::errors::SNAPSHOT;
use crate::service::AnalyticsService;
use crate::target::Call;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Request {
    snapshot_name: Option<String>,
    snapshot_creation_timestamp: Option<Timestamp>,
}

pub(crate) const PERMISSION: Permission = Permission::new("delete");

pub(crate) fn check(call: &Call<'_>) -> Result<(SnapshotTarget, Timestamp), ApiError> {
    let request: Request = call.decode()?;
    let target = snapshot_target(call, snapshot_name(request.snapshot_name.as_ref())?)?;
    let missing = || invalid_argument("SnapshotCreationTimestamp is required.");
    Ok((target, request.snapshot_creation_timestamp.ok_or_else(missing)?))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    snapshot: Arc<EnhancedSnapshot>,
    expected: Timestamp,
) -> Result<Body<Value>, ApiError> {
    if expected != created(&snapshot) {
        return Err(invalid_argument(format!(
            "SnapshotCreationTimestamp does not match snapshot {}; use the value from DescribeSnapshot.",
            snapshot.name
        )));
    }
    // The operator keeps a snapshot whose export has failed. A caller who asks after the failure does without it.
    let mut failed = status(&snapshot).exports;
    failed.retain(|export| export.error.is_some());
    if failed.is_empty() {
        check_phase(&snapshot, &[SnapshotPhase::Ready, SnapshotPhase::Failed])?;
    }
    let forget = |snapshot: &mut EnhancedSnapshot| {
        if let Some(exports) = &mut snapshot.resource.spec.exports {
            exports.retain(|export| failed.iter().all(|failed| failed.name != export.name));
        }
        Ok(())
    };
    let snapshot = service.change_snapshot(&snapshot.name, forget).await?;
    match service.snapshot_catalog()?.remove(snapshot.name.clone(), snapshot.version()).await {
        // An earlier request has begun the deletion.
        Err(_) if status(&snapshot).phase == SnapshotPhase::Deleting => {}
        removed => removed.map_err(|error| SNAPSHOT.not_changed(&error, service.identity()))?,
    }
    let deletion = SnapshotOperation::deletion(&snapshot, Timestamp(service.now()));
    Ok(Body(deletion.response(service.identity(), &snapshot, "DELETING")))
}

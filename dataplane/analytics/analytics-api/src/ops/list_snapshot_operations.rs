//! ListSnapshotOperations. It returns pages, newest operations first.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{OneOf, Within, shapes};
use aws_service::{Body, Permission};
use resource_catalog::EnhancedSnapshot;
use serde_json::Value;

use super::check_request;
use super::pages::{filter, page};
use crate::enhanced_snapshot::SNAPSHOT_NAME;
use crate::enhanced_snapshot::operation::SnapshotOperation;
use crate::enhanced_snapshot::target::{SnapshotTarget, snapshot_name, snapshot_target};
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::TOKEN;

shapes! {
    Request {
        SnapshotName: String, Always, SNAPSHOT_NAME;
        SnapshotOperation: String, Never,
            OneOf(&["CreateSnapshot", "DeleteSnapshot", "ImportSnapshot", "ExportSnapshot", "SystemCreateSnapshot"]);
        SnapshotOperationStatus: String, Never, OneOf(&["IN_PROGRESS", "SUCCESSFUL", "FAILED", "CANCELLED"]);
        Limit: i64, Never, Within(1..=50);
        /// The id of the last operation of the page before.
        NextToken: String, Never, TOKEN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(SnapshotTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((snapshot_target(call, snapshot_name(request.SnapshotName.as_ref())?)?, request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    snapshot: Arc<EnhancedSnapshot>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let all = SnapshotOperation::all(&snapshot, service.now());
    let all = all.iter().rev().map(|it| (it.id.clone(), it.summary())).collect();
    let filters = [
        ("SnapshotOperation", request.SnapshotOperation),
        ("SnapshotOperationStatus", request.SnapshotOperationStatus),
    ];
    let found = filter(all, &filters)?;
    Ok(Body(page("SnapshotOperationInfoList", found, request.Limit, request.NextToken.as_ref())))
}

//! DescribeSnapshotOperation.

use std::sync::Arc;

use aws_protocol::shapes::shapes;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::EnhancedSnapshot;
use serde_json::{Value, json};

use super::check_request;
use crate::enhanced_snapshot::SNAPSHOT_NAME;
use crate::enhanced_snapshot::operation::SnapshotOperation;
use crate::enhanced_snapshot::target::{SnapshotTarget, snapshot_name, snapshot_target};
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::OPERATION;

shapes! {
    Request {
        SnapshotName: String, Always, SNAPSHOT_NAME;
        SnapshotOperationId: String, Always, OPERATION;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(SnapshotTarget, String), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = snapshot_target(call, snapshot_name(request.SnapshotName.as_ref())?)?;
    Ok((target, request.SnapshotOperationId.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    snapshot: Arc<EnhancedSnapshot>,
    id: String,
) -> Result<Body<Value>, ApiError> {
    let describe = |snapshot: &EnhancedSnapshot| {
        let all = SnapshotOperation::all(snapshot, service.now());
        Some(all.iter().find(|it| it.id == id)?.details(service.identity(), snapshot))
    };
    let mut details = describe(&snapshot);
    // Another gateway may just have begun it.
    if details.is_none() && service.snapshot_catalog()?.refresh().await.is_ok() {
        details = service.snapshot_catalog()?.get(&snapshot.name).and_then(|it| describe(&it));
    }
    let details = details.ok_or_else(|| {
        let message = format!("Snapshot {} has no operation {id}.", snapshot.name);
        ApiError::new(ErrorCode::ResourceNotFoundException, message)
    })?;
    Ok(Body(json!({"SnapshotOperationInfoDetails": details})))
}

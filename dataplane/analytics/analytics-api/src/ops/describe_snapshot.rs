//! DescribeSnapshot.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::EnhancedSnapshot;
use serde_json::{Value, json};

use super::check_request;
use crate::enhanced_snapshot::target::{SnapshotTarget, snapshot_name, snapshot_target};
use crate::enhanced_snapshot::{SNAPSHOT_NAME, description};
use crate::service::AnalyticsService;
use crate::target::Call;

shapes! {
    Request {
        SnapshotName: String, Always, SNAPSHOT_NAME;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(SnapshotTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((snapshot_target(call, snapshot_name(request.SnapshotName.as_ref())?)?, ()))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    snapshot: Arc<EnhancedSnapshot>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"SnapshotInfoDetails": description::details(service.identity(), &snapshot)})))
}

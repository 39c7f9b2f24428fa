//! The snapshots that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{ResourceTarget, ResourceType, invalid_argument};
use model::StreamName;
use resource_catalog::EnhancedSnapshot;

use crate::errors::SNAPSHOT;
use crate::target::Call;

pub(crate) type SnapshotTarget = ResourceTarget<Arc<EnhancedSnapshot>>;

pub(crate) const SNAPSHOTS: ResourceType =
    ResourceType::new(SNAPSHOT.0, "analyticssnapshots", "kinesisanalytics", "snapshot");

/// Parses the name of a request whose constraints were checked.
pub(crate) fn snapshot_name(name: Option<&String>) -> Result<StreamName, ApiError> {
    let name = name.and_then(|name| name.parse().ok());
    name.ok_or_else(|| invalid_argument("SnapshotName is required."))
}

/// The existing snapshot that a request names.
pub(crate) fn snapshot_target(
    call: &Call<'_>,
    name: StreamName,
) -> Result<SnapshotTarget, ApiError> {
    let snapshot = call.service.snapshot_catalog()?.get(&name);
    Ok(SNAPSHOTS.existing(name, snapshot))
}

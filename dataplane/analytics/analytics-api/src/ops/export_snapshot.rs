//! ExportSnapshot. The operator copies the files in the background.

use std::sync::Arc;

use aws_protocol::shapes::{Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{AdditionalPermission, Body, Permission};
use resource_catalog::EnhancedSnapshot;
use resources::analytics_snapshot::{BucketDirectory, SnapshotExport, SnapshotPhase};
use serde_json::{Value, json};

use super::check_request;
use crate::enhanced_snapshot::operation::SnapshotOperation;
use crate::enhanced_snapshot::target::{SnapshotTarget, snapshot_name, snapshot_target};
use crate::enhanced_snapshot::{Encryption, Location, S3, SNAPSHOT_NAME, check_phase};
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::ARN;

/// As in the resource. The oldest exports are forgotten.
const EXPORTS_MAX: usize = 50;

shapes! {
    Request {
        SnapshotName: String, Always, SNAPSHOT_NAME;
        ExportDestinationConfiguration: Destination, Always, Nested;
    }

    Destination {
        DestinationType: String, Always, S3;
        ExportRoleArn: String, Always, ARN;
        DestinationEncryptionConfiguration: Encryption, Never, Nested;
        DestinationS3PrefixLocation: Location, Always, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(SnapshotTarget, BucketDirectory), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let destination = request.ExportDestinationConfiguration.unwrap_or_default();
    Encryption::check_destination(destination.DestinationEncryptionConfiguration.as_ref())?;
    let to = Location::directory(destination.DestinationS3PrefixLocation.as_ref())?;
    let target = snapshot_target(call, snapshot_name(request.SnapshotName.as_ref())?)?;
    // The state can have values from the records of any stream.
    Ok((target.requiring([AdditionalPermission::read_stream(None)]), to))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    snapshot: Arc<EnhancedSnapshot>,
    to: BucketDirectory,
) -> Result<Body<Value>, ApiError> {
    let export = SnapshotExport { name: format!("{:016x}", (service.options.random)()), to };
    let add = |snapshot: &mut EnhancedSnapshot| {
        check_phase(snapshot, &[SnapshotPhase::Ready])?;
        let operations = SnapshotOperation::all(snapshot, service.now());
        if let Some(other) = operations.iter().find(|it| it.is_in_progress()) {
            let message = format!("The export {} of this snapshot is in progress.", other.id);
            return Err(ApiError::new(ErrorCode::LimitExceededException, message));
        }
        let exports = snapshot.resource.spec.exports.get_or_insert_default();
        exports.push(export.clone());
        exports.drain(..exports.len().saturating_sub(EXPORTS_MAX));
        Ok(())
    };
    service.change_snapshot(&snapshot.name, add).await?;
    Ok(Body(json!({"SnapshotOperationId": export.name, "SnapshotOperationStatus": "IN_PROGRESS"})))
}

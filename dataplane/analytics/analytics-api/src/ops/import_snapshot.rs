//! ImportSnapshot. The operator copies the files in the background.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, Nested, OneOf, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use model::StreamName;
use resources::AnalyticsSnapshotSpec;
use serde_json::Value;

use super::{check_request, tags};
use crate::enhanced_snapshot::operation::SnapshotOperation;
use crate::enhanced_snapshot::target::{SNAPSHOTS, snapshot_name};
use crate::enhanced_snapshot::{self, Encryption, Location, S3, SNAPSHOT_NAME};
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::{ARN, DESCRIPTION};

shapes! {
    Request {
        SnapshotName: String, Always, SNAPSHOT_NAME;
        ImportSourceConfiguration: Source, Always, Nested;
        DestinationEncryptionConfiguration: Encryption, Never, Nested;
        SnapshotDescription: String, Never, DESCRIPTION;
        SnapshotFormat: String, Never, OneOf(&["CANONICAL"]);
        Tags: Vec<tags::Tag>, Never, Counted(1..=tags::REQUEST_MAX, Nested);
    }

    Source {
        SourceType: String, Always, S3;
        ImportRoleArn: String, Always, ARN;
        SourceS3PrefixLocation: Location, Always, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<StreamName>, AnalyticsSnapshotSpec), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Encryption::check_destination(request.DestinationEncryptionConfiguration.as_ref())?;
    let tags = tags::to_map(request.Tags.as_deref().unwrap_or_default());
    tags::check_count(&tags)?;
    let source = request.ImportSourceConfiguration.unwrap_or_default().SourceS3PrefixLocation;
    let spec = AnalyticsSnapshotSpec {
        import_from: Some(Location::directory(source.as_ref())?),
        description: request.SnapshotDescription,
        tags,
        ..AnalyticsSnapshotSpec::default()
    };
    let name = snapshot_name(request.SnapshotName.as_ref())?;
    Ok((SNAPSHOTS.creating(name), spec))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    name: StreamName,
    spec: AnalyticsSnapshotSpec,
) -> Result<Body<Value>, ApiError> {
    let created = enhanced_snapshot::create(service, name, spec).await?;
    Ok(Body(SnapshotOperation::creation(&created).response(
        service.identity(),
        &created,
        "CREATING",
    )))
}

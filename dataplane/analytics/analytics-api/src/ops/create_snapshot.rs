//! CreateSnapshot. The operator takes the snapshot in the background.

use aws_protocol::shapes::{Counted, Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{AdditionalPermission, Body, Permission, ResourceTarget, invalid_argument};
use model::StreamName;
use resources::AnalyticsSnapshotSpec;
use resources::analytics_app::ApplicationStatus;
use serde_json::Value;

use super::{check_request, operations, tags};
use crate::enhanced_snapshot::operation::SnapshotOperation;
use crate::enhanced_snapshot::target::{SNAPSHOTS, snapshot_name};
use crate::enhanced_snapshot::{self, SNAPSHOT_NAME};
use crate::service::AnalyticsService;
use crate::target::{APPLICATIONS, Call, parse_name};
use crate::texts::{DESCRIPTION, NAME};

shapes! {
    Request {
        ApplicationName: String, Always, NAME;
        SnapshotName: String, Always, SNAPSHOT_NAME;
        SnapshotDescription: String, Never, DESCRIPTION;
        Tags: Vec<tags::Tag>, Never, Counted(1..=tags::REQUEST_MAX, Nested);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<StreamName>, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    call.service.snapshot_catalog()?;
    let name = snapshot_name(request.SnapshotName.as_ref())?;
    let application = Some(parse_name(request.ApplicationName.as_ref())?);
    // As for CreateApplicationSnapshot.
    let update = application.map(|name| AdditionalPermission {
        action: "kinesisanalytics:CreateSnapshot",
        permission: Permission::new("update"),
        resource_type: APPLICATIONS,
        name: Some(name),
    });
    Ok((SNAPSHOTS.creating(name).requiring(update), request))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    name: StreamName,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let source = parse_name(request.ApplicationName.as_ref())?;
    // The service model has no ResourceNotFoundException for this operation.
    let missing =
        || invalid_argument(format!("ApplicationName: there is no application {source}."));
    let application = service.options.catalog.get(&source).ok_or_else(missing)?;
    operations::require_flink(&application)?;
    let status = (service.options.status)(&application);
    if status != ApplicationStatus::Running {
        let message = format!("Application {source} is {status}, and must be RUNNING.");
        return Err(ApiError::new(ErrorCode::InvalidApplicationConfigurationException, message));
    }
    let tags = tags::to_map(request.Tags.as_deref().unwrap_or_default());
    tags::check_count(&tags)?;
    let spec = AnalyticsSnapshotSpec {
        application: request.ApplicationName,
        description: request.SnapshotDescription,
        tags,
        ..AnalyticsSnapshotSpec::default()
    };
    let created = enhanced_snapshot::create(service, name, spec).await?;
    Ok(Body(SnapshotOperation::creation(&created).response(
        service.identity(),
        &created,
        "CREATING",
    )))
}

//! The operations. Each has its own file with its shapes, checks and implementation.

mod add_application_cloud_watch_logging_option;
mod add_application_input;
mod add_application_input_processing_configuration;
mod add_application_output;
mod add_application_reference_data_source;
mod add_application_vpc_configuration;
mod create_application;
mod create_application_presigned_url;
mod create_application_snapshot;
mod create_snapshot;
mod delete_application;
mod delete_application_cloud_watch_logging_option;
mod delete_application_input_processing_configuration;
mod delete_application_output;
mod delete_application_reference_data_source;
mod delete_application_snapshot;
mod delete_application_vpc_configuration;
mod delete_snapshot;
mod describe_application;
mod describe_application_operation;
mod describe_application_snapshot;
mod describe_application_version;
mod describe_snapshot;
mod describe_snapshot_operation;
mod discover_input_schema;
mod export_snapshot;
mod import_snapshot;
mod list_application_operations;
mod list_application_snapshots;
mod list_application_versions;
mod list_applications;
mod list_snapshot_operations;
mod list_snapshots;
mod list_tags_for_resource;
mod rollback_application;
mod start_application;
mod stop_application;
mod tag_resource;
mod untag_resource;
mod update_application;
mod update_application_maintenance_configuration;

mod operations;
mod pages;
mod snapshots;
mod tagged;
mod tags;

use aws_protocol::shapes::{Checks, Shape};
use aws_protocol::{ApiError, Declaration};
use aws_service::{
    Authorizer, Identity, Refresh, Request, RunningOperation, Service, invalid_argument, operations,
};
use resource_catalog::Application;
use serde_json::{Value, json};

pub(crate) use self::operations::timestamp;
use crate::errors::unsupported;
use crate::service::{AnalyticsService, ExpectedVersion};
use crate::target::arn;
pub(crate) use create_application::Request as CreateRequest;

operations! {
    AnalyticsService signed "kinesisanalytics"
    AddApplicationCloudWatchLoggingOption => add_application_cloud_watch_logging_option,
    AddApplicationInput => add_application_input,
    AddApplicationInputProcessingConfiguration => add_application_input_processing_configuration,
    AddApplicationOutput => add_application_output,
    AddApplicationReferenceDataSource => add_application_reference_data_source,
    AddApplicationVpcConfiguration => add_application_vpc_configuration,
    CreateApplication => create_application,
    CreateApplicationPresignedUrl => create_application_presigned_url,
    CreateApplicationSnapshot => create_application_snapshot,
    CreateSnapshot => create_snapshot,
    DeleteApplication => delete_application,
    DeleteApplicationCloudWatchLoggingOption => delete_application_cloud_watch_logging_option,
    DeleteApplicationInputProcessingConfiguration => delete_application_input_processing_configuration,
    DeleteApplicationOutput => delete_application_output,
    DeleteApplicationReferenceDataSource => delete_application_reference_data_source,
    DeleteApplicationSnapshot => delete_application_snapshot,
    DeleteApplicationVpcConfiguration => delete_application_vpc_configuration,
    DeleteSnapshot => delete_snapshot,
    DescribeApplication => describe_application,
    DescribeApplicationOperation => describe_application_operation,
    DescribeApplicationSnapshot => describe_application_snapshot,
    DescribeApplicationVersion => describe_application_version,
    DescribeSnapshot => describe_snapshot,
    DescribeSnapshotOperation => describe_snapshot_operation,
    DiscoverInputSchema => discover_input_schema,
    ExportSnapshot => export_snapshot,
    ImportSnapshot => import_snapshot,
    ListApplicationOperations => list_application_operations,
    ListApplicationSnapshots => list_application_snapshots,
    ListApplicationVersions => list_application_versions,
    ListApplications => list_applications,
    ListSnapshotOperations => list_snapshot_operations,
    ListSnapshots => list_snapshots,
    ListTagsForResource => list_tags_for_resource,
    RollbackApplication => rollback_application,
    StartApplication => start_application,
    StopApplication => stop_application,
    TagResource => tag_resource,
    UntagResource => untag_resource,
    UpdateApplication => update_application,
    UpdateApplicationMaintenanceConfiguration => update_application_maintenance_configuration,
}

impl Service for AnalyticsService {
    fn declaration(&self) -> &'static Declaration {
        self.options.declaration
    }

    fn identity(&self) -> &Identity {
        &self.options.identity
    }

    fn authorizer(&self) -> Option<&dyn Authorizer> {
        self.options.authorizer.as_deref()
    }

    fn start<'a>(&'a self, request: Request<'a>) -> Option<RunningOperation<'a>> {
        start(self, request)
    }

    fn refresh(&self) -> Refresh<'_> {
        Box::pin(async {
            let has_changes = self.options.catalog.refresh().await?;
            match &self.options.enhanced_snapshots {
                Some(snapshots) => Ok(snapshots.refresh().await? || has_changes),
                None => Ok(has_changes),
            }
        })
    }

    fn unknown_operation(&self, operation: &str) -> ApiError {
        unsupported(format!("{operation} is not supported by this version."))
    }
}

/// Checks the model's constraints on a request.
fn check_request(request: &impl Shape) -> Result<(), ApiError> {
    let mut checks = Checks::of_configuration();
    request.check(&mut checks, "");
    checks.finish()
}

/// The version that a request expects, as a number or a token. Version 2 of the API needs one of them.
fn expected_version(
    version: Option<i64>,
    token: Option<&String>,
) -> Result<ExpectedVersion, ApiError> {
    let token = token.map(|token| token.parse().unwrap_or(0));
    match version.and_then(|version| u64::try_from(version).ok()).or(token) {
        Some(version) => Ok(ExpectedVersion(Some(version))),
        None => {
            Err(invalid_argument("CurrentApplicationVersionId or ConditionalToken is required."))
        }
    }
}

/// The response of an operation that changed an application, with the member that it changed.
fn changed(
    service: &AnalyticsService,
    application: &Application,
    member: &str,
    of: Value,
) -> Value {
    let mut output = json!({
        "ApplicationARN": arn(service.identity(), &application.name),
        "ApplicationVersionId": application.application_version,
    });
    if !member.is_empty() {
        output[member] = of;
    }
    output
}

//! The resources that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Identity, ResourceTarget, ResourceType, invalid_argument};
use model::StreamName;
use resource_catalog::Application;

use crate::errors::APPLICATION;
use crate::service::AnalyticsService;
use crate::uses;

pub(crate) type Call<'a> = aws_service::Call<'a, AnalyticsService>;

pub(crate) type ApplicationTarget = ResourceTarget<Arc<Application>>;

pub const APPLICATIONS: ResourceType =
    ResourceType::new(APPLICATION.0, "analyticsapps", "kinesisanalytics", "application");

pub(crate) fn arn(identity: &Identity, name: &StreamName) -> String {
    APPLICATIONS.arn(identity, name)
}

/// Parses the name of a request whose constraints were checked.
pub(crate) fn parse_name(name: Option<&String>) -> Result<StreamName, ApiError> {
    let name = name.and_then(|name| name.parse().ok());
    name.ok_or_else(|| invalid_argument("ApplicationName is required."))
}

/// The existing application that a request names.
pub(crate) fn application_target(call: &Call<'_>, name: StreamName) -> ApplicationTarget {
    let application = call.service.options.catalog.get(&name);
    APPLICATIONS.existing(name, application.filter(|application| !application.is_deleting))
}

/// For a change of what the application does with records. It requires the permission to use the streams that the
/// application uses: otherwise the caller could read and write them through the application.
pub(crate) fn reprogrammed(target: ApplicationTarget) -> ApplicationTarget {
    let uses = uses_of(&target);
    target.requiring(uses)
}

/// For an operation that shows the logs of the application, which can have records of the streams that it reads.
pub(crate) fn inspected(target: ApplicationTarget) -> ApplicationTarget {
    let uses = uses_of(&target);
    target.requiring(uses.into_iter().filter(|it| it.permission.verb == "get"))
}

fn uses_of(target: &ApplicationTarget) -> Vec<AdditionalPermission> {
    target.resource().iter().flat_map(|application| uses::of(&application.spec)).collect()
}

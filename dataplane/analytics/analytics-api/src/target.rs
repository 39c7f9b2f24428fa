//! The resources that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Identity, ResourceType, Target, invalid_argument};
use model::StreamName;
use resource_catalog::Application;

use crate::errors::APPLICATION;
use crate::service::AnalyticsService;
use crate::uses;

pub(crate) type Call<'a> = aws_service::Call<'a, AnalyticsService>;

pub(crate) const RBAC_RESOURCE: &str = "analyticsapps";
pub(crate) const APPLICATION_TYPE: ResourceType =
    ResourceType { rbac: RBAC_RESOURCE, service: "kinesisanalytics", prefix: "application" };

pub(crate) fn arn(identity: &Identity, name: &StreamName) -> String {
    identity.arn("kinesisanalytics", format_args!("application/{name}"))
}

/// Parses the name of a request whose constraints were checked.
pub(crate) fn parse_name(name: Option<&String>) -> Result<StreamName, ApiError> {
    let name = name.and_then(|name| name.parse().ok());
    name.ok_or_else(|| invalid_argument("ApplicationName is required."))
}

/// For operations that do not name an application.
pub(crate) struct AllApplications {
    /// The streams that the operation reads.
    pub(crate) uses: Vec<AdditionalPermission>,
}

impl Target for AllApplications {
    type Found = ();

    fn arn(&self, _: &Identity) -> String {
        "*".to_owned()
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        None
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.uses.clone()
    }

    fn found(self, _: &Identity) -> Result<(), ApiError> {
        Ok(())
    }
}

/// The existing application that a request names.
pub(crate) struct ApplicationTarget {
    name: StreamName,
    application: Option<Arc<Application>>,
    uses: Vec<AdditionalPermission>,
}

impl ApplicationTarget {
    pub(crate) fn new(call: &Call<'_>, name: StreamName) -> ApplicationTarget {
        let application = call.service.options.catalog.get(&name);
        ApplicationTarget { name, application, uses: Vec::new() }
    }

    /// For a change of what the application does with records. It requires the permission to use the streams that the
    /// application uses, and those that the change adds: otherwise the caller could read and write them through the
    /// application.
    pub(crate) fn reprogrammed(mut self, added: Vec<AdditionalPermission>) -> ApplicationTarget {
        self.uses.extend(self.application.iter().flat_map(|it| uses::of(&it.spec)).chain(added));
        self
    }

    /// For an operation that shows the logs of the application, which can have records of the streams that it reads.
    pub(crate) fn inspected(self) -> ApplicationTarget {
        let mut target = self.reprogrammed(Vec::new());
        target.uses.retain(|it| it.permission.verb == "get");
        target
    }
}

impl Target for ApplicationTarget {
    type Found = Arc<Application>;

    fn arn(&self, identity: &Identity) -> String {
        arn(identity, &self.name)
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.uses.clone()
    }

    fn found(self, identity: &Identity) -> Result<Arc<Application>, ApiError> {
        let application = self.application.filter(|application| !application.is_deleting);
        application.ok_or_else(|| APPLICATION.not_found(&self.name, identity))
    }
}

/// An application to create.
pub(crate) struct NewApplication {
    pub(crate) name: StreamName,
    pub(crate) uses: Vec<AdditionalPermission>,
}

impl Target for NewApplication {
    type Found = StreamName;

    fn arn(&self, identity: &Identity) -> String {
        arn(identity, &self.name)
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.uses.clone()
    }

    fn found(self, _: &Identity) -> Result<StreamName, ApiError> {
        Ok(self.name)
    }
}

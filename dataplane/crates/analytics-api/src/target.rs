//! The resources that operations use, for authorization.

use std::sync::Arc;

use application_catalog::Application;
use aws_protocol::ApiError;
use aws_service::{AdditionalPermission, Identity, Permission, Target, invalid_argument};
use model::StreamName;

use crate::errors::APPLICATION;
use crate::service::AnalyticsService;

pub(crate) type Call<'a> = aws_service::Call<'a, AnalyticsService>;

pub(crate) const RBAC_RESOURCE: &str = "analyticsapps";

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
    pub(crate) uses: Vec<Use>,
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

    fn additional_permissions(&self, identity: &Identity) -> Vec<AdditionalPermission> {
        self.uses.iter().map(|it| it.permission(identity)).collect()
    }

    fn found(self, _: &Identity) -> Result<(), ApiError> {
        Ok(())
    }
}

/// The existing application that a request names.
pub(crate) struct ApplicationTarget {
    name: StreamName,
    application: Option<Arc<Application>>,
    uses: Vec<Use>,
}

impl ApplicationTarget {
    pub(crate) fn new(call: &Call<'_>, name: StreamName) -> ApplicationTarget {
        ApplicationTarget::using(call, name, Vec::new())
    }

    /// For a change that lets the application use these streams. It requires the permission to use them: otherwise the
    /// caller could read and write them through the application.
    pub(crate) fn using(call: &Call<'_>, name: StreamName, uses: Vec<Use>) -> ApplicationTarget {
        let application = call.service.options.catalog.get(&name);
        ApplicationTarget { name, application, uses }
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

    fn additional_permissions(&self, identity: &Identity) -> Vec<AdditionalPermission> {
        self.uses.iter().map(|it| it.permission(identity)).collect()
    }

    fn found(self, identity: &Identity) -> Result<Arc<Application>, ApiError> {
        let application = self.application.filter(|application| !application.is_deleting);
        application.ok_or_else(|| APPLICATION.not_found(&self.name, identity))
    }
}

/// An application to create.
pub(crate) struct NewApplication {
    pub(crate) name: StreamName,
    pub(crate) uses: Vec<Use>,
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

    fn additional_permissions(&self, identity: &Identity) -> Vec<AdditionalPermission> {
        self.uses.iter().map(|it| it.permission(identity)).collect()
    }

    fn found(self, _: &Identity) -> Result<StreamName, ApiError> {
        Ok(self.name)
    }
}

/// A stream that an application reads or writes.
pub(crate) struct Use {
    action: &'static str,
    verb: &'static str,
    rbac_resource: &'static str,
    name: StreamName,
}

impl Use {
    pub(crate) fn read_stream(name: &str) -> Result<Use, ApiError> {
        Use::new("kinesis:GetRecords", "get", "streams", name)
    }

    pub(crate) fn read_delivery_stream(name: &str) -> Result<Use, ApiError> {
        Use::new("firehose:Get*", "get", "deliverystreams", name)
    }

    pub(crate) fn write_stream(name: &str) -> Result<Use, ApiError> {
        Use::new("kinesis:PutRecords", "create", "streams", name)
    }

    pub(crate) fn write_delivery_stream(name: &str) -> Result<Use, ApiError> {
        Use::new("firehose:PutRecordBatch", "create", "deliverystreams", name)
    }

    fn new(
        action: &'static str,
        verb: &'static str,
        rbac_resource: &'static str,
        name: &str,
    ) -> Result<Use, ApiError> {
        let wrong = |_| invalid_argument(format!("{name:?} is not the name of a stream."));
        Ok(Use { action, verb, rbac_resource, name: name.parse().map_err(wrong)? })
    }

    fn permission(&self, identity: &Identity) -> AdditionalPermission {
        let name = &self.name;
        let arn = match self.rbac_resource {
            "streams" => identity.arn("kinesis", format_args!("stream/{name}")),
            _ => identity.arn("firehose", format_args!("deliverystream/{name}")),
        };
        AdditionalPermission {
            action: self.action,
            permission: Permission::new(self.verb).on("records"),
            arn,
            rbac_resource: self.rbac_resource,
            name: name.clone(),
        }
    }
}

//! Permissions for operations.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use auth::{Caller, Policy};
use aws_protocol::ApiError;
use model::StreamName;

use crate::errors::ResourceKind;
use crate::identity::Identity;

/// The permission that an operation requires on its resource, in terms of Kubernetes RBAC.
#[derive(Clone, Copy, Debug)]
pub struct Permission {
    /// Such as `get`.
    pub verb: &'static str,
    /// Such as `records` in `streams/records`.
    pub subresource: Option<&'static str>,
    /// True if a resource policy can allow the operation to other accounts. As on AWS, these can use a resource but not
    /// change it.
    pub is_open_to_other_accounts: bool,
    /// True if a Deny in the resource policy does not apply to users of the owner's account. Otherwise a wrong Deny
    /// could never be removed, because Leat has no root user.
    pub overrules_policy: bool,
}

impl Permission {
    /// The permission for this verb on the resource itself.
    #[must_use]
    pub const fn new(verb: &'static str) -> Permission {
        Permission {
            verb,
            subresource: None,
            is_open_to_other_accounts: false,
            overrules_policy: false,
        }
    }

    /// Changes the permission to a subresource.
    #[must_use]
    pub const fn on(self, subresource: &'static str) -> Permission {
        Permission { subresource: Some(subresource), ..self }
    }

    /// Lets resource policies give the permission to other accounts.
    #[must_use]
    pub const fn open_to_other_accounts(self) -> Permission {
        Permission { is_open_to_other_accounts: true, ..self }
    }

    /// Exempts users of the owner's account from a Deny in the resource policy.
    #[must_use]
    pub const fn overruling_policy(self) -> Permission {
        Permission { overrules_policy: true, ..self }
    }
}

/// The resource that an operation uses. It may not exist.
pub trait Target: Send + Sync {
    /// The type in which the operation receives the resource.
    type Found: Send;

    /// The ARN, which is needed for resource policies and error messages.
    fn arn(&self, identity: &Identity) -> String;

    /// The resource type in RBAC, such as `streams`.
    fn rbac_resource(&self) -> &'static str;

    /// The name of the resource. `None` means all resources of the type.
    fn name(&self) -> Option<&StreamName>;

    /// The resource policy, if there is one.
    fn policy(&self) -> Option<&Policy> {
        None
    }

    /// The permissions on other resources that the operation uses.
    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        Vec::new()
    }

    /// Returns the resource. It is called only after the permission check, so that callers without the permission do
    /// not learn if a resource exists.
    ///
    /// # Errors
    /// The resource does not exist.
    fn found(self, identity: &Identity) -> Result<Self::Found, ApiError>;
}

/// A permission on another resource, or on all of a type. An operation needs it if it gives its caller a way to the
/// data there: a new delivery stream, for example, can send the records of its source anywhere.
#[derive(Clone, Debug)]
pub struct AdditionalPermission {
    /// The name of the action in policies, such as `kinesis:GetRecords`.
    pub action: &'static str,
    pub permission: Permission,
    pub resource_type: ResourceType,
    /// `None` means all resources of the type.
    pub name: Option<StreamName>,
}

/// The names of a type of resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResourceType {
    /// In RBAC, such as `streams`.
    pub rbac: &'static str,
    /// In ARNs, such as `kinesis`.
    pub service: &'static str,
    /// In ARNs, before the name, such as `stream`.
    pub prefix: &'static str,
    /// True if ARNs end with the time of creation, so that a later resource of the same name has another ARN.
    pub has_time_in_arn: bool,
    pub kind: ResourceKind,
}

impl ResourceType {
    pub const STREAM: ResourceType = ResourceType::new("Stream", "streams", "kinesis", "stream");
    pub const DELIVERY_STREAM: ResourceType =
        ResourceType::new("Firehose", "deliverystreams", "firehose", "deliverystream");

    /// See the fields.
    #[must_use]
    pub const fn new(
        kind: &'static str,
        rbac: &'static str,
        service: &'static str,
        prefix: &'static str,
    ) -> ResourceType {
        ResourceType { rbac, service, prefix, has_time_in_arn: false, kind: ResourceKind(kind) }
    }

    /// The ARN with this text after the prefix.
    #[must_use]
    pub fn arn(self, identity: &Identity, name: impl std::fmt::Display) -> String {
        identity.arn(self.service, format_args!("{}/{name}", self.prefix))
    }
}

impl AdditionalPermission {
    #[must_use]
    pub fn read_stream(name: Option<StreamName>) -> AdditionalPermission {
        AdditionalPermission::on_records("kinesis:GetRecords", "get", ResourceType::STREAM, name)
    }

    #[must_use]
    pub fn write_stream(name: Option<StreamName>) -> AdditionalPermission {
        AdditionalPermission::on_records("kinesis:PutRecords", "create", ResourceType::STREAM, name)
    }

    #[must_use]
    pub fn read_delivery_stream(name: Option<StreamName>) -> AdditionalPermission {
        AdditionalPermission::on_records(
            "firehose:Get*",
            "get",
            ResourceType::DELIVERY_STREAM,
            name,
        )
    }

    #[must_use]
    pub fn write_delivery_stream(name: Option<StreamName>) -> AdditionalPermission {
        let action = "firehose:PutRecordBatch";
        AdditionalPermission::on_records(action, "create", ResourceType::DELIVERY_STREAM, name)
    }

    fn on_records(
        action: &'static str,
        verb: &'static str,
        resource_type: ResourceType,
        name: Option<StreamName>,
    ) -> AdditionalPermission {
        let permission = Permission::new(verb).on("records");
        AdditionalPermission { action, permission, resource_type, name }
    }

    /// The ARN of the resource, for error messages.
    pub(crate) fn arn(&self, identity: &Identity) -> String {
        self.resource_type.arn(identity, self.name.as_ref().map_or("*", StreamName::as_str))
    }
}

/// A request to an [`Authorizer`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AccessRequest {
    /// The name of the user in the account.
    pub user: String,
    /// `None` outside of Kubernetes.
    pub cluster_user: Option<Arc<auth::ClusterUser>>,
    /// Such as `get`.
    pub verb: &'static str,
    /// Such as `streams`.
    pub resource: &'static str,
    /// Such as `records` in `streams/records`.
    pub subresource: Option<&'static str>,
    /// `None` means all resources of the type.
    pub name: Option<StreamName>,
}

/// True if access is allowed. `None` if the check failed.
pub type Decision<'a> = Pin<Box<dyn Future<Output = Option<bool>> + Send + 'a>>;

/// Checks the permissions of the users of an account.
pub trait Authorizer: Send + Sync {
    /// The cached decision, if there is one. It never waits.
    fn cached_decision(&self, request: &AccessRequest) -> Option<bool>;

    /// Waits for the decision.
    fn decide(&self, request: AccessRequest) -> Decision<'_>;

    /// The ARN of a resource whose policy denies this permission to the caller.
    fn denying_resource(&self, _: &Caller, _: &AdditionalPermission) -> Option<String> {
        None
    }
}

//! The target of an operation, for all resources without a policy of their own.

use aws_protocol::ApiError;
use model::{StreamName, UnixMillis};

use crate::identity::Identity;
use crate::permission::{AdditionalPermission, ResourceType, Target};

/// All resources of a type, a new one, or an existing one. The operation receives a `T`.
pub struct ResourceTarget<T> {
    resource_type: ResourceType,
    name: Option<StreamName>,
    created: Option<UnixMillis>,
    found: Option<T>,
    additional: Vec<AdditionalPermission>,
}

impl ResourceType {
    /// For operations that do not name a resource.
    #[must_use]
    pub fn all(self) -> ResourceTarget<()> {
        ResourceTarget {
            resource_type: self,
            name: None,
            created: None,
            found: Some(()),
            additional: Vec::new(),
        }
    }

    /// A resource to create.
    #[must_use]
    pub fn creating(self, name: StreamName) -> ResourceTarget<StreamName> {
        self.existing(name.clone(), Some(name))
    }

    /// The resource that a request names, and its entry if there is one.
    pub fn existing<T>(self, name: StreamName, found: Option<T>) -> ResourceTarget<T> {
        ResourceTarget {
            resource_type: self,
            name: Some(name),
            created: None,
            found,
            additional: Vec::new(),
        }
    }
}

impl<T> ResourceTarget<T> {
    /// The resource, for checks before the authorization. Errors must not reveal it.
    pub fn resource(&self) -> Option<&T> {
        self.found.as_ref()
    }

    /// For ARNs that end with the time of creation. The resource counts only if it has the `requested` time.
    #[must_use]
    pub fn created(
        mut self,
        time_of: impl Fn(&T) -> UnixMillis,
        requested: Option<UnixMillis>,
    ) -> Self {
        self.found = self.found.filter(|found| requested.is_none_or(|time| time == time_of(found)));
        self.created = self.found.as_ref().map(time_of);
        self
    }

    /// Requires permissions on other resources, too.
    #[must_use]
    pub fn requiring(
        mut self,
        permissions: impl IntoIterator<Item = AdditionalPermission>,
    ) -> Self {
        self.additional.extend(permissions);
        self
    }

    /// Converts what the operation receives.
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> ResourceTarget<U> {
        let ResourceTarget { resource_type, name, created, found, additional } = self;
        ResourceTarget { resource_type, name, created, found: found.map(convert), additional }
    }
}

impl<T: Send + Sync> Target for ResourceTarget<T> {
    type Found = T;

    fn arn(&self, identity: &Identity) -> String {
        let of = self.resource_type;
        match (&self.name, self.created) {
            (None, _) => "*".to_owned(),
            (Some(name), Some(created)) => of.arn(identity, format_args!("{name}/{created}")),
            (Some(name), None) if of.has_time_in_arn => of.arn(identity, format_args!("{name}/*")),
            (Some(name), None) => of.arn(identity, name),
        }
    }

    fn rbac_resource(&self) -> &'static str {
        self.resource_type.rbac
    }

    fn name(&self) -> Option<&StreamName> {
        self.name.as_ref()
    }

    fn additional_permissions(&self) -> Vec<AdditionalPermission> {
        self.additional.clone()
    }

    fn found(self, identity: &Identity) -> Result<T, ApiError> {
        self.found.ok_or_else(|| {
            let name = self.name.expect("only a named resource can be missing");
            self.resource_type.kind.not_found(&name, identity)
        })
    }
}

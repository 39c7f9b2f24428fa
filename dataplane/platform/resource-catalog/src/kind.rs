//! What a kind of resource implements to have a catalog.

use std::collections::BTreeMap;
use std::fmt::Debug;

use catalog::Stored;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube_core::object::HasSpec;
use kube_core::{Resource, ResourceExt};
use model::{StreamName, StreamUid, UnixMillis};
use resource_rules::{Admission, names};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::aws_only;

/// The fields that entries of all kinds have.
pub struct Header {
    pub name: StreamName,
    pub uid: StreamUid,
    pub version: u64,
    pub created: UnixMillis,
}

/// A changed resource, in two parts that are stored one after the other.
pub struct ResourceEdit<K> {
    /// The resource with its new status. It is stored first, because the spec may refer to it.
    pub status: Option<K>,
    /// The resource with its new spec or metadata.
    pub rest: Option<K>,
}

/// A custom resource that the AWS API reads and writes as an entry of a catalog.
pub trait CatalogResource:
    Resource<DynamicType = (), Scope = NamespaceResourceScope>
    + HasSpec<Spec: PartialEq + Serialize>
    + Admission
    + Clone
    + Debug
    + Serialize
    + DeserializeOwned
    + Send
    + Sync
    + 'static
{
    type Entry: Stored + Clone;

    /// The name of the directory with the entries of a single process, and of the copy of the resources in a pod.
    const STORE: &'static str;
    /// The member of the AWS API with the name. The default methods keep it in an annotation.
    const NAME_MEMBER: &'static str = "Name";

    /// Converts the resource.
    ///
    /// # Errors
    /// The reason why the resource is invalid and cannot be served.
    fn to_entry(&self, header: Header) -> Result<Self::Entry, String>;

    /// A resource named `name` with the spec of an entry.
    fn with_spec_of(name: &str, entry: &Self::Entry) -> Self;

    /// Changes the spec and the annotations so that they describe `entry`.
    fn write(&mut self, entry: &Self::Entry);

    /// The id of the entry.
    fn id(&self) -> Option<u64> {
        resource_rules::uid(self.meta())
    }

    /// The name in the AWS API.
    fn aws_name(&self) -> String {
        aws_only::read(self).remove(Self::NAME_MEMBER).unwrap_or_else(|| self.name_any())
    }

    /// Keeps a name that Kubernetes does not allow as the name of a resource.
    fn set_aws_name(&mut self, name: String) {
        aws_only::set(self, Self::NAME_MEMBER, Some(name));
    }

    /// True for an entry that is being deleted or has been deleted.
    fn is_deleting(_: &Self::Entry) -> bool {
        false
    }

    /// Marks an entry as being deleted.
    fn set_deleting(_: &mut Self::Entry) {}

    /// True if the operator has work to do after a deletion that erases the data.
    fn is_erased_by_operator(&self, _: &resource_rules::Installation) -> bool {
        false
    }

    /// True if the AWS API does not show the resource. Kinds with a state for their deletion remain visible during it.
    fn is_hidden(&self) -> bool {
        self.meta().deletion_timestamp.is_some()
    }

    /// Removes the credentials of a request from an entry. Returns them with the name of the Secret for them.
    fn take_secrets(_: &mut Self::Entry) -> Option<(String, BTreeMap<String, String>)> {
        None
    }

    /// The changes that turn this resource, which describes `current`, into one that describes `wanted`.
    fn edit(&self, _current: &Self::Entry, wanted: &Self::Entry) -> ResourceEdit<Self> {
        let mut changed = self.clone();
        changed.write(wanted);
        let is_changed =
            changed.spec() != self.spec() || changed.annotations() != self.annotations();
        ResourceEdit { status: None, rest: is_changed.then_some(changed) }
    }

    /// The entry for a resource of the API server.
    ///
    /// # Errors
    /// See [`to_entry`](Self::to_entry).
    fn to_catalog(&self) -> Result<Self::Entry, String> {
        let metadata = self.meta();
        self.to_entry(Header {
            name: self.aws_name().parse().map_err(|error| format!("name: {error}"))?,
            uid: StreamUid(self.id().ok_or("metadata.uid is no UUID")?),
            // Every known API server uses a number. The version is compared here, and returned unchanged.
            version: self.resource_version().and_then(|it| it.parse().ok()).unwrap_or_default(),
            created: metadata.creation_timestamp.as_ref().map(millis).unwrap_or_default(),
        })
    }

    /// The resource for a new entry in `namespace`.
    fn new_in(namespace: &str, entry: &Self::Entry) -> Self {
        let aws_name = entry.name().as_str();
        let name = names::resource_name(aws_name);
        let mut resource = Self::with_spec_of(&name, entry);
        resource.meta_mut().namespace = Some(namespace.to_owned());
        resource.write(entry);
        if name != aws_name {
            resource.set_aws_name(aws_name.to_owned());
        }
        resource
    }
}

/// A resource that a single process takes from manifest files. Only its name and its spec count there.
pub trait LocalResource: CatalogResource<Entry: PartialEq> {
    /// The name of the entry.
    fn local_name(&self) -> String {
        self.name_any()
    }

    /// A new entry with the spec of this resource.
    fn new_entry(&self, header: Header) -> Self::Entry;

    /// Applies the spec to an entry. Each kind decides whether an omitted field keeps its value or returns to its default.
    ///
    /// # Errors
    /// The spec changes a field that is fixed.
    fn configure(&self, entry: &mut Self::Entry, now: UnixMillis) -> Result<(), String>;
}

pub(crate) fn millis(time: &Time) -> UnixMillis {
    UnixMillis(u64::try_from(time.0.as_millisecond()).unwrap_or_default())
}

#[cfg(test)]
mod tests;

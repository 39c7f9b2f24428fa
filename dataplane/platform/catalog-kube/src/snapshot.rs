//! The enhanced snapshots of the cluster.

use resource_catalog::EnhancedSnapshot;
use resource_rules::names;
use resources::AnalyticsSnapshot;

use crate::cache::{CatalogResource, ResourceEdit};

impl CatalogResource for AnalyticsSnapshot {
    type Value = EnhancedSnapshot;

    fn to_catalog(&self) -> Result<EnhancedSnapshot, String> {
        self.clone().try_into()
    }

    fn new_in(namespace: &str, value: &EnhancedSnapshot) -> AnalyticsSnapshot {
        let name = names::resource_name(value.name.as_str());
        let mut resource = AnalyticsSnapshot::new(&name, value.resource.spec.clone());
        resource.spec.snapshot_name = Some(value.name.to_string()).filter(|given| *given != name);
        resource.metadata.namespace = Some(namespace.to_owned());
        resource
    }

    fn edit(&self, _: &EnhancedSnapshot, wanted: &EnhancedSnapshot) -> ResourceEdit<Self> {
        let spec = wanted.resource.spec.clone();
        let rest = (self.spec != spec).then(|| AnalyticsSnapshot { spec, ..self.clone() });
        ResourceEdit { status: None, rest }
    }

    fn is_deleting(value: &EnhancedSnapshot) -> bool {
        value.resource.metadata.deletion_timestamp.is_some()
    }

    /// A snapshot without a finalizer has no files, and is gone at once.
    fn into_deleting(value: EnhancedSnapshot) -> EnhancedSnapshot {
        value
    }

    fn is_internal(&self) -> bool {
        false
    }
}

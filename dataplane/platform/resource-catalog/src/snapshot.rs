//! Enhanced snapshots in a catalog. They exist only on Kubernetes, so an entry is the resource itself.

use catalog::{Entries, Stored};
use model::StreamName;
use resources::AnalyticsSnapshot;

use crate::kind::{CatalogResource, Header};

/// A savepoint of Apache Flink that belongs to no application.
#[derive(Clone, Debug)]
pub struct EnhancedSnapshot {
    /// The name in the AWS API.
    pub name: StreamName,
    pub resource: AnalyticsSnapshot,
}

/// A catalog of enhanced snapshots, by name.
pub type SnapshotCatalog = dyn Entries<EnhancedSnapshot>;

impl TryFrom<AnalyticsSnapshot> for EnhancedSnapshot {
    type Error = String;

    fn try_from(resource: AnalyticsSnapshot) -> Result<EnhancedSnapshot, String> {
        let name = resource.snapshot_name().parse().map_err(|error| format!("name: {error}"))?;
        Ok(EnhancedSnapshot { name, resource })
    }
}

impl Stored for EnhancedSnapshot {
    fn name(&self) -> &StreamName {
        &self.name
    }

    fn version(&self) -> u64 {
        let version = self.resource.metadata.resource_version.as_deref();
        version.and_then(|version| version.parse().ok()).unwrap_or_default()
    }

    fn set_version(&mut self, version: u64) {
        self.resource.metadata.resource_version = Some(version.to_string());
    }

    fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(&self.resource).expect("a resource has a JSON form")
    }

    fn decode(bytes: &[u8]) -> Result<EnhancedSnapshot, String> {
        serde_json::from_slice::<AnalyticsSnapshot>(bytes).map_err(|it| it.to_string())?.try_into()
    }
}

impl CatalogResource for AnalyticsSnapshot {
    type Entry = EnhancedSnapshot;
    const STORE: &'static str = "snapshots";

    fn is_erased_by_operator(&self, _: &resource_rules::Installation) -> bool {
        true
    }

    fn to_entry(&self, header: Header) -> Result<EnhancedSnapshot, String> {
        Ok(EnhancedSnapshot { name: header.name, resource: self.clone() })
    }

    fn with_spec_of(name: &str, entry: &EnhancedSnapshot) -> AnalyticsSnapshot {
        AnalyticsSnapshot::new(name, entry.resource.spec.clone())
    }

    fn write(&mut self, entry: &EnhancedSnapshot) {
        self.spec.clone_from(&entry.resource.spec);
    }

    fn aws_name(&self) -> String {
        self.snapshot_name().to_owned()
    }

    fn set_aws_name(&mut self, name: String) {
        self.spec.snapshot_name = Some(name);
    }

    fn is_deleting(entry: &EnhancedSnapshot) -> bool {
        entry.resource.metadata.deletion_timestamp.is_some()
    }

    fn is_hidden(&self) -> bool {
        false
    }
}

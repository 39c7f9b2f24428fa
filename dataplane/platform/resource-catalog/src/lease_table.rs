//! Lease tables in a catalog.

use std::collections::BTreeMap;

use catalog::Entries;
use model::{StreamName, StreamUid, UnixMillis};
use resources::LeaseTableSpec;
use serde::{Deserialize, Serialize};

use crate::aws_only;
use crate::file::stored;
use crate::kind::{CatalogResource, Header, LocalResource};

/// The definition of a lease table. A hidden stream has its items.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeaseTable {
    pub name: StreamName,
    pub uid: StreamUid,
    /// Increases with each stored change.
    pub version: u64,
    #[serde(rename = "created_ms")]
    pub created: UnixMillis,
    pub spec: LeaseTableSpec,
    /// The members about AWS's prices, as JSON. DescribeTable returns them.
    pub aws_only: BTreeMap<String, String>,
}

/// A catalog of lease tables, by name.
pub type TableCatalog = dyn Entries<LeaseTable>;

stored!(LeaseTable);

impl CatalogResource for resources::LeaseTable {
    type Entry = LeaseTable;

    const STORE: &'static str = "lease-tables";

    fn to_entry(&self, header: Header) -> Result<LeaseTable, String> {
        Ok(LeaseTable { aws_only: aws_only::read(self), ..self.new_entry(header) })
    }

    fn with_spec_of(name: &str, entry: &LeaseTable) -> Self {
        Self::new(name, entry.spec.clone())
    }

    fn write(&mut self, entry: &LeaseTable) {
        self.spec.clone_from(&entry.spec);
        aws_only::write(self, &entry.aws_only);
    }

    fn aws_name(&self) -> String {
        self.table_name().to_owned()
    }

    fn set_aws_name(&mut self, name: String) {
        self.spec.table_name = Some(name);
    }
}

impl LocalResource for resources::LeaseTable {
    fn local_name(&self) -> String {
        self.aws_name()
    }

    fn new_entry(&self, Header { name, uid, version, created }: Header) -> LeaseTable {
        LeaseTable {
            name,
            uid,
            version,
            created,
            spec: self.spec.clone(),
            aws_only: BTreeMap::new(),
        }
    }

    /// Clients add indexes, a time to live and tags by themselves. So these keep their values when the manifest omits them.
    fn configure(&self, entry: &mut LeaseTable, _: UnixMillis) -> Result<(), String> {
        let (old, mut new) = (entry.spec.clone(), self.spec.clone());
        if (&old.partition_key, &old.sort_key) != (&new.partition_key, &new.sort_key) {
            return Err(
                "partitionKey and sortKey cannot be changed: create another LeaseTable".to_owned()
            );
        }
        if new.restore_from.is_some() && old.restore_from.is_none() {
            return Err(
                "spec.restoreFrom: is only for a new table; delete this one first".to_owned()
            );
        }
        if new.indexes.is_empty() {
            new.indexes = old.indexes;
        }
        if new.tags.is_empty() {
            new.tags = old.tags;
        }
        new.time_to_live_attribute = new.time_to_live_attribute.or(old.time_to_live_attribute);
        entry.spec = new;
        Ok(())
    }
}

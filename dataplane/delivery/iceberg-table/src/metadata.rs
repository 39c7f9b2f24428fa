//! The metadata of a table, as catalogs return it.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value as Json;

use crate::schema::{Schema, SchemaError};
use crate::transform::PartitionSpec;

/// The version of the format that this crate writes.
const FORMAT_VERSION: i64 = 2;
/// The branch that commits are added to.
const BRANCH: &str = "main";

/// The part of a table's metadata that commits need.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct TableMetadata {
    format_version: i64,
    /// The id of the table. An earlier table with the same name has another id.
    pub table_uuid: String,
    /// The folder of the table's files, as in `s3://bucket/prefix`.
    pub location: String,
    #[serde(default)]
    pub(crate) last_sequence_number: i64,
    #[serde(default)]
    pub(crate) last_updated_ms: i64,
    #[serde(default)]
    pub(crate) last_column_id: i32,
    #[serde(default)]
    schemas: Vec<Json>,
    #[serde(default)]
    pub(crate) current_schema_id: i64,
    #[serde(default)]
    pub(crate) partition_specs: Vec<Json>,
    #[serde(default)]
    default_spec_id: i64,
    #[serde(default)]
    properties: BTreeMap<String, String>,
    #[serde(default)]
    snapshots: Vec<Snapshot>,
    #[serde(default)]
    refs: BTreeMap<String, Ref>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Snapshot {
    pub snapshot_id: i64,
    /// The path of the manifest list.
    #[serde(default)]
    pub manifest_list: String,
    /// Information from the writer of the snapshot.
    #[serde(default)]
    pub summary: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Ref {
    snapshot_id: i64,
}

/// Why rows cannot be written to the table.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TableError {
    #[error(
        "it is of version {0} of the format; this version appends to tables of version {FORMAT_VERSION}"
    )]
    Version(i64),
    #[error(transparent)]
    Schema(#[from] SchemaError),
    /// The partition spec is not supported.
    #[error("{0}")]
    Partition(String),
    #[error("its metadata refers to a {0} that it does not contain")]
    Missing(&'static str),
}

impl TableMetadata {
    /// The current schema.
    ///
    /// # Errors
    /// The schema is not supported.
    pub fn schema(&self) -> Result<Schema, TableError> {
        if self.format_version != FORMAT_VERSION {
            return Err(TableError::Version(self.format_version));
        }
        self.described()
    }

    /// The current schema of a table with any version of the format, for callers that do not write to the table.
    ///
    /// # Errors
    /// The schema is not supported.
    pub fn described(&self) -> Result<Schema, TableError> {
        self.schema_of(self.current_schema_id)?.ok_or(TableError::Missing("schema"))
    }

    /// The schema with this id; `None` when the table no longer has this schema.
    ///
    /// # Errors
    /// The schema is not supported.
    pub fn schema_of(&self, id: i64) -> Result<Option<Schema>, TableError> {
        let has_id = |json: &&Json| json.get("schema-id").and_then(Json::as_i64) == Some(id);
        let json = self.schemas.iter().find(has_id).cloned();
        Ok(json.map(Schema::parse).transpose()?)
    }

    /// The current partition spec.
    ///
    /// # Errors
    /// The partition spec is not supported.
    pub fn partition_spec(&self, schema: &Schema) -> Result<PartitionSpec, TableError> {
        let id = self.default_spec_id;
        let has_id = |json: &&Json| json.get("spec-id").and_then(Json::as_i64) == Some(id);
        let json = self.partition_specs.iter().find(has_id);
        let json = json.ok_or(TableError::Missing("partition spec"))?;
        PartitionSpec::parse(json, schema).map_err(TableError::Partition)
    }

    /// A partition spec without fields, if the table has one. Delete files with this spec apply to all
    /// partitions.
    #[must_use]
    pub fn unpartitioned_spec(&self) -> Option<PartitionSpec> {
        let is_unpartitioned =
            |json: &&Json| json["fields"].as_array().is_some_and(|fields| fields.is_empty());
        let json = self.partition_specs.iter().find(is_unpartitioned)?;
        let id = i32::try_from(json["spec-id"].as_i64()?).ok()?;
        Some(PartitionSpec { id, fields: Vec::new(), json: json["fields"].clone() })
    }

    /// The latest snapshot of the main branch; `None` for an empty table.
    ///
    /// # Errors
    /// The metadata does not contain the snapshot.
    pub fn current(&self) -> Result<Option<&Snapshot>, TableError> {
        let Some(Ref { snapshot_id }) = self.refs.get(BRANCH) else { return Ok(None) };
        let is_it = |snapshot: &&Snapshot| snapshot.snapshot_id == *snapshot_id;
        let found = self.snapshots.iter().find(is_it);
        let found = found.filter(|snapshot| !snapshot.manifest_list.is_empty());
        found.map(Some).ok_or(TableError::Missing("snapshot, or a list of its manifests,"))
    }

    #[must_use]
    pub fn property(&self, name: &str) -> Option<&str> {
        self.properties.get(name).map(String::as_str)
    }

    /// The folder for data files.
    #[must_use]
    pub fn data_location(&self) -> String {
        self.below("write.data.path", "data")
    }

    /// The folder for manifests and manifest lists.
    #[must_use]
    pub fn metadata_location(&self) -> String {
        self.below("write.metadata.path", "metadata")
    }

    fn below(&self, property: &str, folder: &str) -> String {
        let set = self.property(property).map(|path| path.trim_end_matches('/').to_owned());
        set.unwrap_or_else(|| format!("{}/{folder}", self.location.trim_end_matches('/')))
    }
}

//! `LeaseTable`: a small table for the leases and checkpoints of consumers.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Encryption, schemas};

/// A small table in which consumers, such as the KCL, keep their leases and checkpoints. Clients use the
/// protocol of DynamoDB.
#[derive(CustomResource, JsonSchema, Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "LeaseTable",
    namespaced,
    category = "leat",
    shortname = "ltable",
    doc = "A table for the leases and checkpoints of consumers.",
    status = "LeaseTableStatus",
    printcolumn = r#"{"name": "Ready", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].status"}"#,
    printcolumn = r#"{"name": "Reason", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].reason"}"#,
    printcolumn = r#"{"name": "Key", "type": "string", "jsonPath": ".spec.partitionKey.name"}"#,
    printcolumn = r#"{"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}"#,
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "self.partitionKey == oldSelf.partitionKey && has(self.sortKey) == has(oldSelf.sortKey) && \
            (!has(self.sortKey) || self.sortKey == oldSelf.sortKey)",
        "message": "partitionKey and sortKey cannot be changed: create another LeaseTable"
    },
    {
        "rule": "has(self.pool) == has(oldSelf.pool) && (!has(self.pool) || self.pool == oldSelf.pool)",
        "message": "pool cannot be changed, because stored data would stay behind: create another LeaseTable"
    },
    {
        "rule": "has(self.tableName) == has(oldSelf.tableName) && \
            (!has(self.tableName) || self.tableName == oldSelf.tableName)",
        "message": "tableName cannot be changed: create another LeaseTable"
    },
    {
        "rule": "!has(self.restoreFrom) || has(oldSelf.restoreFrom)",
        "message": "restoreFrom is only for a new table: delete this LeaseTable first"
    }
]))]
pub struct LeaseTableSpec {
    /// The name in the AWS API. The name of the resource when not set. Cannot be changed.
    #[schemars(length(min = 3, max = 128), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub table_name: Option<String>,

    /// The attribute that identifies an item. The KCL uses leaseKey, a String. Cannot be changed.
    pub partition_key: KeyAttribute,

    /// The attribute that orders the items with the same partition key. Cannot be changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort_key: Option<KeyAttribute>,

    /// The global secondary indexes. KCL 3 adds its index by itself.
    #[schemars(length(max = 20))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub indexes: Vec<TableIndex>,

    /// The attribute with the time after which Leat deletes an item, in seconds since 1970. No item expires when not set.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_to_live_attribute: Option<String>,

    /// Whether DeleteTable is refused. It does not stop kubectl delete. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deletion_protection: Option<bool>,

    /// Encrypts new items on disk. They are not encrypted when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,

    /// The number of pods that store each item: 1, 3 or 5. The default is that of a Stream.
    #[schemars(range(min = 1, max = 5))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,

    /// The pool whose pods store the table, which Streams can share. lease-tables when not set. Cannot be changed.
    #[schemars(length(min = 1, max = 40), extend("pattern" = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,

    /// Begins with the items that an earlier table has copied to the default bucket: the name of this table in the AWS API,
    /// or of its folder, NAME-ID. Only for a new table; can be removed.
    #[schemars(length(min = 3, max = 145), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restore_from: Option<String>,

    /// The tags in the AWS API.
    #[schemars(extend("maxProperties" = 50))]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
}

/// An attribute that is part of a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeyAttribute {
    /// The name of the attribute.
    #[schemars(length(min = 1, max = 255))]
    pub name: String,

    /// The type of the attribute: String, Number or Binary.
    #[serde(rename = "type")]
    pub key_type: KeyType,
}

/// The type of a key. The names are words, because kubectl reads DynamoDB's N as false.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[expect(missing_docs, reason = "the names say it all")]
pub enum KeyType {
    #[default]
    String,
    Number,
    Binary,
}

/// A global secondary index: the items that have its keys, in the order of these keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TableIndex {
    /// The name of the index.
    #[schemars(length(min = 3, max = 255), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    pub name: String,

    /// The attribute by which queries find items.
    pub partition_key: KeyAttribute,

    /// The attribute that orders the items with the same partition key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort_key: Option<KeyAttribute>,

    /// The attributes that the index has besides the keys. All attributes when not set.
    #[schemars(length(max = 20))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<Vec<String>>,
}

/// The observed state of a lease table.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LeaseTableStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The conditions Accepted, Ready, Progressing and Degraded.
    #[schemars(schema_with = "schemas::conditions")]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// What the stream of a table must know of it for the copy in a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TableSchema {
    /// The name in the AWS API.
    pub name: String,
    /// As in the spec.
    pub partition_key: KeyAttribute,
    /// As in the spec.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort_key: Option<KeyAttribute>,
}

impl TableSchema {
    /// The keys, as a manifest has them.
    #[must_use]
    pub fn describe_keys(&self) -> String {
        let describe =
            |key: &KeyAttribute| format!("{{name: {:?}, type: {:?}}}", key.name, key.key_type);
        let sort = self
            .sort_key
            .as_ref()
            .map_or("no sortKey".to_owned(), |key| format!("sortKey {}", describe(key)));
        format!("partitionKey {} and {sort}", describe(&self.partition_key))
    }
}

impl LeaseTable {
    /// The name in the AWS API.
    #[must_use]
    pub fn table_name(&self) -> &str {
        self.spec.table_name.as_deref().or(self.metadata.name.as_deref()).unwrap_or_default()
    }
}

impl LeaseTableSpec {
    /// The schema of the table with this name in the AWS API.
    #[must_use]
    pub fn schema(&self, name: &str) -> TableSchema {
        TableSchema {
            name: name.to_owned(),
            partition_key: self.partition_key.clone(),
            sort_key: self.sort_key.clone(),
        }
    }

    /// The keys of the table and of its indexes.
    pub fn key_attributes(&self) -> impl Iterator<Item = &KeyAttribute> {
        let of_indexes = self.indexes.iter().map(|index| (&index.partition_key, &index.sort_key));
        let pairs = [(&self.partition_key, &self.sort_key)].into_iter().chain(of_indexes);
        pairs.flat_map(|(partition, sort)| [partition].into_iter().chain(sort))
    }
}

impl KeyType {
    /// The name in the AWS API.
    #[must_use]
    pub fn letter(self) -> &'static str {
        match self {
            KeyType::String => "S",
            KeyType::Number => "N",
            KeyType::Binary => "B",
        }
    }
}

//! `AnalyticsSnapshot`: a savepoint of Apache Flink that belongs to no application.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::schemas;

/// A savepoint of Apache Flink in the operator's bucket. It is taken from an application or
/// imported, and its files are deleted with this resource.
#[derive(
    CustomResource, JsonSchema, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize,
)]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "AnalyticsSnapshot",
    namespaced,
    category = "leat",
    shortname = "asnap",
    doc = "An enhanced snapshot of Managed Service for Apache Flink.",
    status = "AnalyticsSnapshotStatus",
    printcolumn = r#"{"name": "Application", "type": "string",
        "jsonPath": ".spec.application"}"#,
    printcolumn = r#"{"name": "Phase", "type": "string",
        "jsonPath": ".status.phase"}"#,
    printcolumn = r#"{"name": "Bytes", "type": "integer",
        "jsonPath": ".status.sizeBytes"}"#,
    printcolumn = r#"{"name": "Age", "type": "date",
        "jsonPath": ".metadata.creationTimestamp"}"#,
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "has(self.application) != has(self.importFrom)",
        "message": "set exactly one of application and importFrom"
    },
    {
        "rule": "has(self.application) == has(oldSelf.application) && \
            (!has(self.application) || self.application == oldSelf.application) && \
            (!has(self.importFrom) || !has(oldSelf.importFrom) || \
            self.importFrom == oldSelf.importFrom)",
        "message": "application and importFrom cannot be changed: create another AnalyticsSnapshot"
    },
    {
        "rule": "has(self.snapshotName) == has(oldSelf.snapshotName) && \
            (!has(self.snapshotName) || self.snapshotName == oldSelf.snapshotName)",
        "message": "snapshotName cannot be changed: create another AnalyticsSnapshot"
    }
]))]
pub struct AnalyticsSnapshotSpec {
    /// The name of the snapshot in the AWS API. The name of this resource when not set. Cannot be
    /// changed.
    #[schemars(length(min = 1, max = 100), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_name: Option<String>,

    /// The running application whose state is saved, by its name in the AWS API. Cannot be changed.
    #[schemars(length(min = 1, max = 128))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application: Option<String>,

    /// The directory of a savepoint to copy, at the S3 endpoint of the operator. Cannot be
    /// changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import_from: Option<BucketDirectory>,

    /// Copies of the snapshot to make. Each is made once, or again if its `to` changes. They are not
    /// deleted with the snapshot.
    #[schemars(
        length(max = 50),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exports: Option<Vec<SnapshotExport>>,

    /// Any text about the snapshot.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,

    /// The snapshot's tags in the AWS API.
    #[schemars(extend("maxProperties" = 50))]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
}

/// A directory in a bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct BucketDirectory {
    /// The bucket.
    #[schemars(length(min = 3, max = 63), extend("pattern" = "^[a-z0-9][a-z0-9.-]*$"))]
    pub bucket: String,

    /// The start of the object keys, as in exports/fraud.
    #[schemars(length(min = 1, max = 2048))]
    pub prefix: String,
}

/// A copy of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SnapshotExport {
    /// The name of the export, which is its SnapshotOperationId in the AWS API.
    #[schemars(length(min = 1, max = 64), extend("pattern" = "^[a-zA-Z0-9_-]+$"))]
    pub name: String,

    /// The directory in which the copy gets a directory of its own, at the S3 endpoint of the
    /// operator.
    pub to: BucketDirectory,
}

/// The observed state of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AnalyticsSnapshotStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// How far the snapshot is, as SnapshotStatus in the AWS API.
    #[serde(default)]
    pub phase: SnapshotPhase,

    /// The directory that is deleted with this resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<BucketDirectory>,

    /// The URL of the savepoint. An application starts from it if it is in
    /// spec.snapshots.restore.snapshotName.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,

    /// The size of all its files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<u64>,

    /// The application from which the snapshot was taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application: Option<SnapshotApplication>,

    /// When the snapshot became ready or failed, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<String>,

    /// Why the snapshot has failed, or what it waits for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,

    /// The exports of the spec that have begun.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exports: Vec<ExportStatus>,

    /// The condition Ready.
    #[schemars(schema_with = "schemas::conditions")]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// How far a snapshot is, as SnapshotStatus in the AWS API.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum SnapshotPhase {
    /// Its files are being written.
    #[default]
    Creating,
    /// Applications can start from it.
    Ready,
    /// It could not be taken or imported.
    Failed,
    /// Its files are being deleted.
    Deleting,
}

/// An application at the time of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SnapshotApplication {
    /// When the application was created, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub created: String,

    /// The version of the application in the AWS API.
    pub version: u64,

    /// The version of Flink, if the application names one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flink_version: Option<String>,
}

/// The observed state of an export.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportStatus {
    /// The name of the export in the spec.
    pub name: String,

    /// The directory of the copy.
    pub directory: BucketDirectory,

    /// When the export began, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub started: String,

    /// When the copy was complete or failed, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<String>,

    /// Why the export failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl AnalyticsSnapshot {
    /// The name of the snapshot in the AWS API.
    #[must_use]
    pub fn snapshot_name(&self) -> &str {
        self.spec.snapshot_name.as_deref().or(self.metadata.name.as_deref()).unwrap_or_default()
    }
}

impl BucketDirectory {
    /// Parses `SCHEME://BUCKET/PREFIX`.
    #[must_use]
    pub fn of_url(url: &str) -> Option<BucketDirectory> {
        let (bucket, prefix) = url.split_once("://")?.1.split_once('/')?;
        let prefix = prefix.trim_end_matches('/');
        Some(BucketDirectory { bucket: bucket.to_owned(), prefix: prefix.to_owned() })
    }

    /// A directory in this one.
    #[must_use]
    pub fn join(&self, name: &str) -> BucketDirectory {
        let prefix = format!("{}/{name}", self.prefix.trim_matches('/'));
        let prefix = prefix.trim_start_matches('/').to_owned();
        BucketDirectory { bucket: self.bucket.clone(), prefix }
    }
}

impl std::fmt::Display for BucketDirectory {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "s3://{}/{}", self.bucket, self.prefix)
    }
}

//! `AnalyticsApp`: an application of Kinesis Data Analytics or of Managed Service for Apache Flink.

mod flink;
mod flink_status;
mod sql;
mod status;

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use flink::*;
pub use flink_status::*;
pub use sql::*;
pub use status::ApplicationStatus;

use crate::pods::{AwsCredentials, PodSettings, VolumeSettings};
use crate::schemas;

/// An analytics application: SQL over streams in one pod of Leat, or any program on Apache Flink.
#[derive(CustomResource, JsonSchema, Clone, Debug, PartialEq, Serialize, Deserialize)]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "AnalyticsApp",
    namespaced,
    category = "leat",
    shortname = "aapp",
    doc = "A Kinesis Data Analytics application.",
    status = "AnalyticsAppStatus",
    printcolumn = r#"{"name": "Runtime", "type": "string",
        "jsonPath": ".spec.runtime"}"#,
    printcolumn = r#"{"name": "Ready", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].status"}"#,
    printcolumn = r#"{"name": "Reason", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].reason"}"#,
    printcolumn = r#"{"name": "Snapshot", "type": "date",
        "jsonPath": ".status.lastSnapshotTime"}"#,
    printcolumn = r#"{"name": "Age", "type": "date",
        "jsonPath": ".metadata.creationTimestamp"}"#,
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "self.runtime == oldSelf.runtime || has(self.sql) && has(oldSelf.sql)",
        "message": "runtime can be changed only while sql is set: create another AnalyticsApp"
    },
    {
        "rule": "self.runtime == 'Flink' || has(self.sql) && !has(self.flink)",
        "message": "with runtime SQL, set sql and not flink"
    },
    {
        "rule": "self.runtime == 'SQL' || [has(self.sql), has(self.flink) && has(self.flink.jar), \
            has(self.flink) && has(self.flink.sql)].exists_one(set, set)",
        "message": "with runtime Flink, set exactly one of flink.jar, flink.sql and sql"
    },
    {
        "rule": "self.runtime == 'SQL' || !has(self.sql) || \
            has(self.sql.dialect) && self.sql.dialect == 'Flink'",
        "message": "Apache Flink does not support the dialect Kinesis: rewrite sql.code, \
            and set sql.dialect to Flink"
    },
    {
        "rule": "self.runtime == 'SQL' || !has(self.sql) || \
            (!has(self.sql.outputs) || size(self.sql.outputs) == 0) && \
            (!has(self.sql.referenceDataSources) || size(self.sql.referenceDataSources) == 0)",
        "message": "Apache Flink does not support sql.outputs and sql.referenceDataSources: \
            use tables with a connector instead"
    },
    {
        "rule": "has(self.storage) == has(oldSelf.storage) && \
            (!has(self.storage) || self.storage == oldSelf.storage)",
        "message": "storage cannot be changed: create another AnalyticsApp"
    },
    {
        "rule": "has(self.pool) == has(oldSelf.pool) && \
            (!has(self.pool) || self.pool == oldSelf.pool)",
        "message": "pool cannot be changed, because stored data would stay behind: \
            create another AnalyticsApp"
    },
    {
        "rule": "has(self.applicationName) == has(oldSelf.applicationName) && \
            (!has(self.applicationName) || self.applicationName == oldSelf.applicationName)",
        "message": "applicationName cannot be changed: create another AnalyticsApp"
    },
    {
        "rule": "has(self.sql) || !has(self.pool)",
        "message": "pool is for runtime SQL: remove pool"
    },
    {
        "rule": "has(self.sql) || !has(self.storage)",
        "message": "storage is for runtime SQL: set checkpointing.s3 instead"
    }
]))]
pub struct AnalyticsAppSpec {
    /// The name of the application in the AWS API: 1 to 128 of the characters a-z, A-Z, 0-9, '_',
    /// '.' and '-'. The name of this resource when not set. Cannot be changed.
    #[schemars(length(min = 1, max = 128))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application_name: Option<String>,

    /// The engine that runs the application. An application whose sql has the dialect Flink can
    /// move to the other engine, without its state.
    pub runtime: Runtime,

    /// The desired state of the application. Running when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<AppState>,

    /// Any time, as in 2026-12-24T08:00:00Z. When it is set or changed, the application begins anew
    /// at the startingPosition of its inputs, for runtime SQL.
    #[schemars(length(max = 64), extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reset_time: Option<String>,

    /// The application, for runtime SQL. Runtime Flink runs its code if the dialect is Flink.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sql: Option<SqlApp>,

    /// The application, for runtime Flink.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flink: Option<FlinkApp>,

    /// Checkpoints: stored state from which the application continues after a restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checkpointing: Option<Checkpointing>,

    /// Snapshots: stored state from which a new version of the application can continue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshots: Option<Snapshots>,

    /// The pool of the application, for runtime SQL: all applications with the same pool share a
    /// StatefulSet. The application has its own when not set. Cannot be changed.
    #[schemars(
        length(min = 1, max = 40),
        extend("pattern" = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,

    /// Settings of the pods. With runtime Flink, resources are those of one KPU: 1 CPU and 4 GiB
    /// when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<PodSettings>,

    /// The persistent volume, for runtime SQL. Cannot be changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage: Option<VolumeSettings>,

    /// The application's tags in the AWS API.
    #[schemars(extend("maxProperties" = 50))]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
}

/// The engine that runs an application. SQL: Leat's SQL engine in one pod, with the dialect of
/// SQL-1_0 or of Flink SQL. Flink: Apache Flink, in as many pods as the parallelism needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Runtime {
    /// Leat's SQL engine in one pod, with the dialect of SQL-1_0 or of Flink SQL.
    #[serde(rename = "SQL")]
    Sql,
    /// Apache Flink, in as many pods as the parallelism needs.
    Flink,
}

/// The desired state of an application. Stopped: the application does not run; its checkpoints and
/// snapshots are kept. Running when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum AppState {
    /// The application runs.
    Running,
    /// The application does not run. Its checkpoints and snapshots are kept.
    Stopped,
}

/// Stored state from which the application continues after a restart.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.enabled) || self.enabled || \
        !(has(self.intervalSeconds) || has(self.minPauseSeconds))",
    "message": "enabled is false: remove intervalSeconds and minPauseSeconds"
}]))]
pub struct Checkpointing {
    /// True to take checkpoints. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// The time between the starts of two checkpoints, in seconds. 60 when not set.
    #[schemars(range(min = 1, max = 86400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval_seconds: Option<u32>,

    /// The minimum time between the end of a checkpoint and the start of the next one, in seconds.
    /// 5 when not set.
    #[schemars(range(min = 0, max = 86400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_pause_seconds: Option<u32>,

    /// The bucket that stores the checkpoints. Checkpoints of runtime Flink need it, unless the chart has
    /// flink.storage. With runtime SQL, it gets a copy of the checkpoint and the snapshots, for the loss of the volume.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Location>,
}

/// Stored state from which a new version of the application can continue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Snapshots {
    /// True to take a snapshot before each change and each stop, for runtime Flink. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// The name of a snapshot to take now. Nothing happens if a snapshot has this name already.
    #[schemars(length(min = 1, max = 256), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub take: Option<String>,

    /// The names of snapshots to delete. Names without a snapshot are ignored.
    #[schemars(length(max = 1000), inner(length(max = 256)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delete: Option<Vec<String>>,

    /// The interval between additional snapshots, in seconds. Never when not set.
    #[schemars(range(min = 60, max = 2592000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval_seconds: Option<u32>,

    /// The number of snapshots to keep. The oldest is deleted first. Snapshots
    /// that take has named do not count, and stay. 10 when not set.
    #[schemars(range(min = 1, max = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count_max: Option<u32>,

    /// The state with which the application starts. It is restored once, and again whenever type,
    /// snapshotName or requestTime changes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restore: Option<Restore>,

    /// True to stop or change the application now, without a snapshot: it continues from its newest
    /// checkpoint. For applications that cannot take snapshots any more. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skip: Option<bool>,

    /// The name of a snapshot to which the application returns now, for runtime Flink. Together with
    /// the settings of that time, it undoes a change. Each name has this effect once.
    #[schemars(length(min = 1, max = 256))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub roll_back: Option<String>,
}

/// The state with which an application starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "(has(self.type) && self.type == 'RESTORE_FROM_CUSTOM_SNAPSHOT') == \
        has(self.snapshotName)",
    "message": "set snapshotName with type RESTORE_FROM_CUSTOM_SNAPSHOT, and only with it"
}]))]
pub struct Restore {
    /// The snapshot to restore. RESTORE_FROM_LATEST_SNAPSHOT when not set.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    pub type_: Option<RestoreType>,

    /// The name of the snapshot, for RESTORE_FROM_CUSTOM_SNAPSHOT. With runtime Flink, also the URL of
    /// a savepoint, such as status.location of an AnalyticsSnapshot.
    #[schemars(length(min = 1, max = 2048))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_name: Option<String>,

    /// Any time, as in 2026-12-24T08:00:00Z. Change it to repeat the restore, or to start a job of
    /// Flink that has ended.
    #[schemars(length(max = 64), extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request_time: Option<String>,

    /// True to skip state in the snapshot that the application no longer uses, instead of refusing
    /// to start. With runtime SQL, a change of the code makes all state unused. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_non_restored_state: Option<bool>,
}

/// The snapshot to restore. SKIP_RESTORE_FROM_SNAPSHOT: start with empty state.
/// RESTORE_FROM_LATEST_SNAPSHOT: the newest one, if there is any. RESTORE_FROM_CUSTOM_SNAPSHOT:
/// snapshotName. RESTORE_FROM_LATEST_SNAPSHOT when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum RestoreType {
    /// No snapshot: the application starts with empty state.
    SkipRestoreFromSnapshot,
    /// The newest snapshot, or empty state if there is no snapshot.
    RestoreFromLatestSnapshot,
    /// The snapshot in `snapshotName`.
    RestoreFromCustomSnapshot,
}

/// A bucket and a key prefix in Amazon S3 or in another server with the S3 API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct S3Location {
    /// The bucket.
    #[schemars(length(min = 3, max = 63))]
    pub bucket: String,

    /// The start of object keys. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,

    /// The region that requests are signed for. us-east-1 when not set.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,

    /// The URL of the server, for servers other than AWS, as in http://minio:9000. AWS's when not
    /// set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key for requests to the bucket. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,
}

/// A directory and the start of paths in it. Only for leat standalone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.path)",
    "message": "directory is for leat standalone: on Kubernetes, use a bucket"
}]))]
pub struct DirectoryLocation {
    /// The directory. A relative path begins at --files-dir.
    #[schemars(length(min = 1, max = 1024))]
    pub path: String,

    /// The start of the paths of files. Empty when not set.
    #[schemars(length(max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,
}

/// The observed state of an application.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AnalyticsAppStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// After a restore from a backup: the uid that the resource had at first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored_uid: Option<String>,

    /// STARTING, RUNNING, STOPPING, FORCE_STOPPING, READY (stopped), UPDATING, AUTOSCALING,
    /// ROLLING_BACK or DELETING, as ApplicationStatus in the AWS API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,

    /// The ApplicationVersionId in the AWS API. It starts at 1 and increases with each change of the
    /// application.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application_version: Option<u64>,

    /// The hash of the settings that applicationVersion covers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application_digest: Option<String>,

    /// The time at which applicationVersion last changed.
    #[schemars(schema_with = "schemas::time")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub application_changed: Option<Time>,

    /// The StatefulSet whose pod runs the application, for runtime SQL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stateful_set: Option<String>,

    /// The progress of the application, for runtime SQL. The pod writes it itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<AppProgress>,

    /// The state of the application, for runtime Flink.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flink: Option<FlinkStatus>,

    /// The name of the newest snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_snapshot_name: Option<String>,

    /// The time of the newest snapshot, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_snapshot_time: Option<String>,

    /// The conditions Accepted, Ready, Progressing and Degraded.
    #[schemars(schema_with = "schemas::conditions")]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// The progress of an application of runtime SQL.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AppProgress {
    /// The pod that runs the application.
    pub pod: String,

    /// The generation of the spec that the pod carries out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The version of the application that the pod carries out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub application_version: Option<u64>,

    /// True while the application runs.
    #[serde(default)]
    pub is_running: bool,

    /// True until the application has read its state and its tables.
    #[serde(default)]
    pub is_starting: bool,

    /// True if the SQL does not compile. lastError says why.
    #[serde(default)]
    pub is_code_invalid: bool,

    /// The time until which all results were delivered, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivered_until: Option<String>,

    /// spec.resetTime when deliveredUntil was reported. While the two are equal, an application that
    /// has lost its volume does not begin anew.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reset_time: Option<String>,

    /// The age of the oldest record that the application has not processed, in seconds.
    #[serde(default)]
    pub behind_seconds: u64,

    /// The number of records that were read since the pod started.
    #[serde(default)]
    pub records: u64,

    /// The number of rows that were delivered since the pod started.
    #[serde(default)]
    pub rows: u64,

    /// The number of records and rows with errors since the pod started.
    #[serde(default)]
    pub refused: u64,

    /// Why the last of these records or rows was refused, without the texts of the record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_refusal: Option<String>,

    /// When the last record or row was refused, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_refusal_time: Option<String>,

    /// The number of rows that came too late for their window since the pod started.
    #[serde(default)]
    pub late: u64,

    /// Why the application does not go on. Not set while it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_error: Option<String>,

    /// Why the bucket lacks the newest state. The application continues.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bucket_error: Option<String>,

    /// The time before which no further row is expected, RFC 3339. With tables that have an event
    /// time, it is that of the slowest one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub watermark: Option<String>,

    /// When the newest checkpoint was taken, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_checkpoint_time: Option<String>,

    /// The snapshots, oldest first.
    #[serde(default)]
    pub snapshots: Vec<SqlSnapshot>,
}

/// A snapshot of an application of runtime SQL.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SqlSnapshot {
    /// The name of the snapshot.
    pub name: String,

    /// When the snapshot was taken, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub created: String,

    /// The version of the application in the AWS API that wrote it.
    pub application_version: u64,
}

impl SqlSnapshot {
    /// The start of the names that no user has given.
    pub const PERIODIC_PREFIX: &str = "periodic-";
}

impl AnalyticsAppSpec {
    /// The program for Apache Flink, whose code can be that of `sql`. `None` with runtime SQL.
    #[must_use]
    pub fn flink_program(&self) -> Option<FlinkApp> {
        (self.runtime == Runtime::Flink).then(|| {
            let flink = self.flink.clone().unwrap_or_default();
            FlinkApp { sql: self.sql.as_ref().map(|sql| sql.code.clone()).or(flink.sql), ..flink }
        })
    }
}

impl AnalyticsApp {
    /// The name of the application in the AWS API.
    #[must_use]
    pub fn application_name(&self) -> &str {
        let name = self.spec.application_name.as_deref().or(self.metadata.name.as_deref());
        name.unwrap_or_default()
    }
}

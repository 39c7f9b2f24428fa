//! The observed state of an application of runtime Flink.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::schemas;

/// The observed state of an application of runtime Flink.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FlinkStatus {
    /// The number of runs so far. A run is one start of Flink, from a snapshot or with empty state.
    #[serde(default)]
    pub runs: u32,

    /// The current run. Not set while the application is stopped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<FlinkRun>,

    /// The last run before it that worked. The application returns to its settings if the current
    /// run cannot start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub previous_run: Option<FlinkRun>,

    /// The snapshot that is being taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pending_snapshot: Option<PendingSnapshot>,

    /// True if the last run ended because the application was stopped, and not for a change.
    #[serde(default)]
    pub was_stopped: bool,

    /// The hash of the settings that could not start, after a return to the previous ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed_digest: Option<String>,

    /// Why the last run or snapshot failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<String>,

    /// The snapshots, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub snapshots: Vec<FlinkSnapshot>,

    /// The state of the job as Flink reports it, as in RUNNING.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job_state: Option<String>,

    /// The parallelism that autoscaling has chosen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub autoscaling: Option<ChosenParallelism>,

    /// The last starts, stops and changes of the application, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<FlinkOperation>,

    /// The last versions of the application, oldest first, as far as there is room for them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<FlinkVersion>,
}

impl FlinkStatus {
    /// The last run that has worked.
    #[must_use]
    pub fn last_working_run(&self) -> Option<&FlinkRun> {
        self.run.as_ref().filter(|run| run.has_worked).or(self.previous_run.as_ref())
    }
}

/// One start of Flink.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FlinkRun {
    /// The number of the run, from 1.
    pub number: u32,

    /// The version of the application in the AWS API.
    pub application_version: u64,

    /// The hash of the settings.
    pub digest: String,

    /// The fields flink, checkpointing and pods of the spec with which the run was started.
    #[schemars(schema_with = "schemas::any_object")]
    pub settings: Value,

    /// The state from which the run started, as in the location of a snapshot. Not set for empty
    /// state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,

    /// True if state that the application no longer uses is skipped.
    #[serde(default)]
    pub allows_non_restored_state: bool,

    /// When the run started, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub started: String,

    /// True since all tasks have run and a checkpoint was completed.
    #[serde(default)]
    pub has_worked: bool,

    /// The newest checkpoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checkpoint: Option<String>,

    /// The state in which the job has ended by itself, as in FINISHED. The run stays until the
    /// application is stopped or changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end_state: Option<String>,

    /// Since when the JobManager has not answered, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreachable_since: Option<String>,
}

/// A snapshot that is being taken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PendingSnapshot {
    /// The name of the snapshot.
    pub name: String,

    /// The id of the request to Flink, with which it can be repeated.
    pub trigger: String,

    /// True if the job stops with the snapshot.
    #[serde(default)]
    pub stops_job: bool,
}

/// A snapshot: a savepoint of Flink, from which a run can start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FlinkSnapshot {
    /// The name of the snapshot.
    pub name: String,

    /// The directory of the snapshot in the bucket. One with * is the newest of several directories;
    /// the next run finds it.
    pub location: String,

    /// When the snapshot was taken, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub created: String,

    /// The version of the application in the AWS API that wrote it.
    pub application_version: u64,
}

impl FlinkSnapshot {
    /// The limit on named snapshots of an application. Kubernetes limits the size of the status.
    pub const NAMED_MAX: usize = 1000;

    /// True if a user has named the snapshot. The names of the others are times, and no user's name has a colon.
    #[must_use]
    pub fn is_named(&self) -> bool {
        !self.name.contains(':')
    }
}

/// The parallelism that autoscaling has chosen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChosenParallelism {
    /// The number of parallel tasks of each Flink operator.
    pub parallelism: u32,

    /// The parallelism in the spec at that time. When it changes, the application starts from there.
    pub configured: u32,

    /// When it was chosen, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub changed: String,

    /// The records per second that a task can process, measured while the tasks were too slow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub records_per_task: Option<u64>,

    /// A higher parallelism with which the application could not start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed: Option<u32>,
}

/// A start, a stop or a change of an application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FlinkOperation {
    /// The OperationId in the AWS API.
    pub id: String,

    /// StartApplication, StopApplication, UpdateApplication, RollbackApplication or AutoScaling.
    pub operation: String,

    /// IN_PROGRESS, SUCCESSFUL, FAILED or CANCELLED, as OperationStatus in the AWS API.
    pub status: String,

    /// When the operation began, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub started: String,

    /// When the operation ended, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<String>,

    /// The version of the application before the operation, if the operation changed it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from_version: Option<u64>,

    /// The version of the application after the operation, if the operation changed it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to_version: Option<u64>,

    /// Why the operation failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,

    /// The id of the operation that returned to the version before.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollback_id: Option<String>,
}

/// A version of an application in the AWS API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FlinkVersion {
    /// The ApplicationVersionId.
    pub version: u64,

    /// When the operator first saw the version, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub created: String,

    /// The fields of the spec that make the version.
    #[schemars(schema_with = "schemas::any_object")]
    pub settings: Value,
}

//! Applications of Apache Flink.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pods::{ClientTls, SecretRef};

/// A program on Apache Flink.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "has(self.jar) || !(has(self.entryClass) || has(self.args))",
        "message": "entryClass and args are for a jar: remove them"
    },
    {
        "rule": "!has(self.autoscaling) || !has(self.autoscaling.parallelismMax) || \
            (has(self.parallelism) ? self.parallelism : 1) <= self.autoscaling.parallelismMax",
        "message": "autoscaling.parallelismMax is less than parallelism: raise parallelismMax"
    }
]))]
pub struct FlinkApp {
    /// The version of Flink, which is the start of the image's tag. 1.20 when not set.
    #[schemars(length(max = 16), extend("pattern" = "^[12]\\.[0-9]+(\\.[0-9]+)?$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,

    /// The program as a JAR file. A program in Python is a zip file, whose main file is the property
    /// python in the group kinesis.analytics.flink.run.options.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jar: Option<FlinkJar>,

    /// More JAR files on the class path of all pods, such as connectors for SQL. When not set, a program
    /// in SQL has the connectors kinesis and firehose.
    #[schemars(length(max = 20))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub libraries: Option<Vec<FlinkJar>>,

    /// The program as Flink SQL statements.
    #[schemars(length(min = 1, max = 102400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sql: Option<String>,

    /// The class to run. The main class in the JAR's manifest when not set.
    #[schemars(length(min = 1, max = 512), extend("pattern" = "^[A-Za-z_$][A-Za-z0-9_$.]*$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entry_class: Option<String>,

    /// The program's arguments.
    #[schemars(length(max = 100), inner(length(max = 4096)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub args: Option<Vec<String>>,

    /// Properties that the program reads at run time, by property group.
    #[schemars(extend("maxProperties" = 50))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub property_groups: Option<BTreeMap<String, BTreeMap<String, String>>>,

    /// The names of the streams and delivery streams that the program uses, besides those that
    /// propertyGroups, args and sql name. When set, also to an empty list, the program's access key
    /// covers no others. When not set, it covers all in the namespace.
    #[schemars(length(max = 200), inner(length(min = 1, max = 128)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub streams: Option<Vec<String>>,

    /// Flink configuration options, as in Flink's configuration file.
    #[schemars(extend("maxProperties" = 200))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub configuration: Option<BTreeMap<String, String>>,

    /// True to lead AWS's host names for Kinesis and Firehose to Leat within the application's pods.
    /// Set it to false for a program that uses streams on AWS. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aws_names: Option<bool>,

    /// The number of parallel tasks of each Flink operator. 1 when not set.
    #[schemars(range(min = 1, max = 4096))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallelism: Option<u32>,

    /// The number of parallel tasks in each pod. 1 when not set.
    #[schemars(range(min = 1, max = 8))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallelism_per_kpu: Option<u32>,

    /// Adapts the parallelism to the load of Kinesis streams. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub autoscaling: Option<Autoscaling>,

    /// The log level. INFO when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_level: Option<LogLevel>,

    /// Has no effect. Leat only stores the value, and returns it in AWS's API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metrics_level: Option<MetricsLevel>,
}

/// The location of the JAR file. Set exactly one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.url), has(self.persistentVolumeClaim)].exists_one(set, set)",
    "message": "set exactly one of url and persistentVolumeClaim"
}]))]
pub struct FlinkJar {
    /// An http, https or s3 URL. Pods download the file when they start.
    #[schemars(length(max = 2048), extend("pattern" = "^(https?|s3)://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,

    /// The Secret entry with the bearer token for the download. None when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_ref: Option<SecretRef>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,

    /// A file on a volume that many pods can mount.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub persistent_volume_claim: Option<ClaimFile>,

    /// The SHA-256 of the file, hexadecimal. Pods refuse a file with a different hash. Not checked
    /// when not set.
    #[schemars(length(max = 64), extend("pattern" = "^[0-9a-f]{64}$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sha256: Option<String>,
}

/// A file on a volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ClaimFile {
    /// The name of the PersistentVolumeClaim, in the same namespace.
    #[schemars(length(min = 1, max = 253))]
    pub claim_name: String,

    /// The path of the file on the volume, as in jobs/clicks.jar.
    #[schemars(length(min = 1, max = 1024), extend("pattern" = "^[^/]"))]
    pub path: String,
}

/// Adapts the parallelism to the load.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Autoscaling {
    /// True to adapt the parallelism, which starts at the configured one and does not fall below it.
    /// false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// The maximum parallelism. It is also at most the number of open shards that the application
    /// reads. 32 when not set.
    #[schemars(range(min = 1, max = 4096))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallelism_max: Option<u32>,
}

/// The log level. INFO when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum LogLevel {
    /// Errors that need an action by a person.
    Error,
    /// Also unexpected events.
    Warn,
    /// Also normal events.
    Info,
    /// All log messages.
    Debug,
}

/// Has no effect. Leat only stores the value, and returns it in AWS's API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum MetricsLevel {
    /// Metrics for the application.
    Application,
    /// Also metrics for each task.
    Task,
    /// Also metrics for each Flink operator.
    Operator,
    /// Also metrics for each parallel instance of an operator.
    Parallelism,
}

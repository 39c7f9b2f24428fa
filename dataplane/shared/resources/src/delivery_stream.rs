//! `DeliveryStream`: a Firehose delivery stream.

mod conversion;
mod destination;
mod endpoints;
mod function;
mod objects;
mod processing;
mod tables;

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use conversion::*;
pub use destination::*;
pub use endpoints::*;
pub use function::*;
pub use objects::*;
pub use processing::*;
pub use tables::*;

use crate::Encryption;
use crate::pods::{AwsCredentials, ClientTls, PodSettings, VolumeSettings};
use crate::schemas;

/// A Firehose delivery stream: it delivers records from producers or from a Stream to one
/// destination.
#[derive(CustomResource, JsonSchema, Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "DeliveryStream",
    namespaced,
    category = "leat",
    shortname = "dstream",
    doc = "A Firehose delivery stream.",
    status = "DeliveryStreamStatus",
    printcolumn = r#"{"name": "Ready", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].status"}"#,
    printcolumn = r#"{"name": "Reason", "type": "string",
        "jsonPath": ".status.conditions[?(@.type=='Ready')].reason"}"#,
    printcolumn = r#"{"name": "Stream", "type": "string",
        "jsonPath": ".spec.source.stream.name"}"#,
    printcolumn = r#"{"name": "Destination", "type": "string",
        "jsonPath": ".status.destination"}"#,
    printcolumn = r#"{"name": "Age", "type": "date",
        "jsonPath": ".metadata.creationTimestamp"}"#,
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "(has(self.source) && has(self.source.stream)) == \
            (has(oldSelf.source) && has(oldSelf.source.stream))",
        "message": "the kind of source cannot be changed: create another DeliveryStream"
    },
    {
        "rule": "(has(self.storage) && has(self.storage.className) ? self.storage.className : '') == \
            (has(oldSelf.storage) && has(oldSelf.storage.className) ? oldSelf.storage.className : '')",
        "message": "storage.className cannot be changed: create another DeliveryStream"
    },
    {
        "rule": "has(self.pool) == has(oldSelf.pool) && \
            (!has(self.pool) || self.pool == oldSelf.pool)",
        "message": "pool cannot be changed, because stored data would stay behind: \
            create another DeliveryStream"
    },
    {
        "rule": "has(self.deliveryStreamName) == has(oldSelf.deliveryStreamName) && \
            (!has(self.deliveryStreamName) || \
            self.deliveryStreamName == oldSelf.deliveryStreamName)",
        "message": "deliveryStreamName cannot be changed: create another DeliveryStream"
    },
    {
        "rule": "!has(self.encryption) || !has(self.source) || !has(self.source.stream)",
        "message": "encryption is for directPut: set it on the source Stream instead"
    },
    {
        "rule": "!has(self.dynamicPartitioning) || !has(self.dynamicPartitioning.enabled) || \
            !self.dynamicPartitioning.enabled || has(self.destination.s3) || \
            has(self.destination.gcs) || has(self.destination.azureBlob) || \
            has(self.destination.directory)",
        "message": "dynamicPartitioning needs destination s3, gcs or azureBlob: remove it"
    },
    {
        "rule": "!has(self.formatConversion) || has(self.destination.s3) || \
            has(self.destination.gcs) || has(self.destination.azureBlob) || \
            has(self.destination.directory)",
        "message": "formatConversion needs destination s3, gcs or azureBlob: remove it"
    },
    {
        "rule": "!has(self.destination.iceberg) || has(self.destination.iceberg.tables) || \
            has(self.destination.iceberg.routing) || (has(self.processing) && has(self.processing.transform))",
        "message": "destination.iceberg: set tables, or routing to find them in the records"
    },
    {
        "rule": "!has(self.compaction) || has(self.destination.s3) || \
            has(self.destination.gcs) || has(self.destination.azureBlob) || \
            has(self.destination.directory) || \
            has(self.destination.iceberg)",
        "message": "compaction needs destination s3, gcs, azureBlob or iceberg: remove it"
    },
    {
        "rule": "(has(self.backup) && has(self.backup.s3)) || has(self.destination.s3) || \
            has(self.destination.gcs) || has(self.destination.azureBlob) || \
            has(self.destination.directory) || \
            has(self.destination.stream) || has(self.destination.function) || \
            has(self.destination.kafka)",
        "message": "this destination can reject records permanently: set backup.s3 to keep them"
    }
]))]
pub struct DeliveryStreamSpec {
    /// The name of the delivery stream in the AWS API: 1 to 64 of the characters a-z, A-Z, 0-9,
    /// '_', '.' and '-'. The name of this resource when not set. Cannot be changed.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivery_stream_name: Option<String>,

    /// The source of records. Producers (directPut) when not set. directPut cannot be changed to
    /// stream, nor stream to directPut.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<Source>,

    /// How records are processed before delivery.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub processing: Option<Processing>,

    /// The destination. Set exactly one.
    pub destination: Destination,

    /// The size and age at which a batch is delivered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub buffering: Option<Buffering>,

    /// How long delivery of a batch is retried, in seconds. After that, its records count as
    /// refused. 300 when not set, 3600 for redshift. Object stores, stream and kafka are retried
    /// without a limit.
    #[schemars(range(min = 0, max = 7200))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry_duration_seconds: Option<u32>,

    /// The bucket for records that could not be delivered, or for copies of all records. Required
    /// for destinations other than s3, gcs, azureBlob, directory, stream, function and kafka.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backup: Option<Backup>,

    /// Sorts records into objects by keys in their content. Only for s3, gcs, azureBlob and directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dynamic_partitioning: Option<DynamicPartitioning>,

    /// Converts JSON records to Parquet or ORC. Only for s3, gcs, azureBlob and directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format_conversion: Option<FormatConversion>,

    /// Merges small objects into larger ones after delivery. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compaction: Option<Compaction>,

    /// Encrypts the records of directPut on disk. Without this field, they are not encrypted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,

    /// The delivery stream's tags in the AWS API.
    #[schemars(extend("maxProperties" = 50))]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,

    /// The pool of the delivery stream: all delivery streams with the same pool share pods. The
    /// delivery stream has its own pods when not set. Cannot be changed.
    #[schemars(
        length(min = 1, max = 40),
        extend("pattern" = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,

    /// The number of pods that deliver records. 1 when not set.
    #[schemars(range(min = 1, max = 256))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,

    /// Settings of the pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<PodSettings>,

    /// The persistent volumes that store the records of directPut. Only their size can be raised later.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage: Option<VolumeSettings>,
}

/// The source of records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!(has(self.directPut) && has(self.stream))",
    "message": "set directPut or stream, not both"
}, {
    "rule": "!(has(self.mirror) && has(self.stream))",
    "message": "set mirror or stream, not both"
}]))]
pub struct Source {
    /// Producers send the records with PutRecord and PutRecordBatch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub direct_put: Option<DirectPut>,

    /// The records come from a Stream in the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamSource>,

    /// Copies records from a stream on AWS or at another endpoint. They are stored like those of
    /// directPut, whose producers can send records as well. Can be added and removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mirror: Option<MirrorSource>,
}

/// A stream on AWS or at another endpoint of Kinesis.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "(has(self.startingPosition) && self.startingPosition == 'AT_TIMESTAMP') == \
        has(self.startingTimestamp)",
    "message": "set startingTimestamp with startingPosition AT_TIMESTAMP, and only with it"
}]))]
pub struct MirrorSource {
    /// The name of the stream.
    #[schemars(length(min = 1, max = 128))]
    pub stream_name: String,

    /// The AWS region.
    #[schemars(length(min = 1, max = 64), extend("pattern" = "^[a-z0-9-]+$"))]
    pub region: String,

    /// The URL of the Kinesis API, for servers other than AWS. AWS's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,

    /// The position at which the first run starts. LATEST when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub starting_position: Option<StartingPosition>,

    /// The time for startingPosition AT_TIMESTAMP, in RFC 3339, as in 2026-11-24T08:00:00Z.
    #[schemars(length(max = 64), extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub starting_timestamp: Option<String>,
}

/// How records of producers are stored until they are delivered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DirectPut {
    /// The number of shards that store the records. 1 when not set.
    #[schemars(range(min = 1, max = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard_count: Option<u32>,

    /// How long undelivered records are kept, in hours. 24 when not set.
    #[schemars(range(min = 24, max = 8760))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention_period_hours: Option<u32>,

    /// The number of pods that store each record until it is delivered: 1, 3 or 5. The default is that of a Stream.
    #[schemars(range(min = 1, max = 5))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,

    /// The expected throughput of the producers, in MiB/s. DescribeDeliveryStream returns it; it
    /// has no other effect.
    #[schemars(range(min = 1, max = 100))]
    #[serde(rename = "throughputHintMiB", skip_serializing_if = "Option::is_none")]
    pub throughput_hint_mib: Option<u32>,
}

/// A Stream whose records are delivered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "self.name == oldSelf.name",
        "message": "the source stream cannot be changed: create another DeliveryStream"
    },
    {
        "rule": "(has(self.startingPosition) && self.startingPosition == 'AT_TIMESTAMP') == \
            has(self.startingTimestamp)",
        "message": "set startingTimestamp with startingPosition AT_TIMESTAMP, and only with it"
    }
]))]
pub struct StreamSource {
    /// The name of the Stream. Cannot be changed.
    #[schemars(length(min = 1, max = 128))]
    pub name: String,

    /// The position at which reading starts in shards never read before. LATEST when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub starting_position: Option<StartingPosition>,

    /// The time for startingPosition AT_TIMESTAMP, in RFC 3339, as in 2026-11-24T08:00:00Z.
    #[schemars(length(max = 64), extend("format" = "date-time"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub starting_timestamp: Option<String>,
}

/// The position at which reading starts in shards that this delivery stream has not read before.
/// LATEST: records that arrive after its creation. TRIM_HORIZON: the oldest record. AT_TIMESTAMP:
/// the first record at or after startingTimestamp. LATEST when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum StartingPosition {
    /// Records that arrive after the creation of the delivery stream.
    #[default]
    Latest,
    /// The oldest record.
    TrimHorizon,
    /// The first record at or after `startingTimestamp`.
    AtTimestamp,
}

/// The size and age at which a batch is delivered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Buffering {
    /// The size of a batch before compression, in MiB. 5 when not set; 128 for snowflake and with
    /// formatConversion. At most 100 for elasticsearch and opensearch, 64 for httpEndpoint, 5 for
    /// splunk.
    #[schemars(range(min = 1, max = 128))]
    #[serde(rename = "sizeMiB", skip_serializing_if = "Option::is_none")]
    pub size_mib: Option<u32>,

    /// How long a batch waits for more records, in seconds; 0 delivers records immediately. 300
    /// when not set; 60 for splunk, which allows no more; 0 for snowflake.
    #[schemars(range(min = 0, max = 900))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval_seconds: Option<u32>,
}

/// The bucket for records that could not be delivered, or for copies of all records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "has(self.s3) || (has(self.mode) && self.mode == 'Disabled')",
    "message": "set s3, or mode Disabled"
}]))]
pub struct Backup {
    /// The records that the bucket receives. FailedOnly when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mode: Option<BackupMode>,

    /// The bucket. Keys of failed records start with errorOutputPrefix, keys of copies start with
    /// prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Destination>,

    /// A directory instead of the bucket. Only for leat standalone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<DirectoryDestination>,

    /// The size and the age at which an object with copies is written, for mode AllRecords. Those of
    /// the destination when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub buffering: Option<BackupBuffering>,
}

/// When an object with copies is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct BackupBuffering {
    /// The size of an object before compression, in MiB.
    #[schemars(range(min = 1, max = 128))]
    #[serde(rename = "sizeMiB")]
    pub size_mib: u32,

    /// How long an object waits for more records, in seconds.
    #[schemars(range(min = 0, max = 900))]
    pub interval_seconds: u32,
}

impl Backup {
    /// The name and the object settings of the bucket or the directory.
    #[must_use]
    pub fn objects(&self) -> Option<(&'static str, Objects<'_>)> {
        let s3 = self.s3.as_ref().map(|it| ("s3", it.objects()));
        s3.or(self.directory.as_ref().map(|it| ("directory", it.objects())))
    }
}

/// The records that the backup bucket receives. Disabled: none. FailedOnly: records that could not
/// be processed or that the destination refused. AllRecords: also copies of all records, as
/// received. FailedOnly when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum BackupMode {
    /// No records.
    Disabled,
    /// Records that could not be processed or that the destination refused.
    #[default]
    FailedOnly,
    /// Also copies of all records, as received, before processing.
    AllRecords,
}

/// Sorts records into objects by keys in their content.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DynamicPartitioning {
    /// True to partition records. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// DescribeDeliveryStream returns this value; it has no other effect. Writes of objects are
    /// retried without a limit.
    #[schemars(range(min = 0, max = 7200))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry_duration_seconds: Option<u32>,

    /// The maximum number of partitions that are open at the same time. Records of further
    /// partitions go to errorOutputPrefix. 500 when not set.
    #[schemars(range(min = 1, max = 5000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub active_partitions_max: Option<u32>,
}

/// Merges small objects into larger ones after delivery.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Compaction {
    /// True to merge small objects. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// The target size of merged objects, in MiB. 512 when not set.
    #[schemars(range(min = 16, max = 4096))]
    #[serde(rename = "targetSizeMiB", skip_serializing_if = "Option::is_none")]
    pub target_size_mib: Option<u32>,

    /// The interval between two searches for small objects, in seconds. 3600 when not set.
    #[schemars(range(min = 60, max = 86400))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval_seconds: Option<u32>,

    /// The minimum age of an object that is merged, in seconds, so that compaction does not touch a
    /// prefix that is still being written. 900 when not set.
    #[schemars(range(min = 0, max = 604800))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub age_seconds_min: Option<u32>,
}

/// The observed state of a delivery stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeliveryStreamStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// After a restore from a backup: the uid that the resource had at first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored_uid: Option<String>,

    /// CREATING, CREATING_FAILED, ACTIVE, DELETING or DELETING_FAILED, as DeliveryStreamStatus in
    /// the AWS API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,

    /// The type of the destination, as in s3.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destination: Option<String>,

    /// The VersionId in the AWS API. It starts at 1 and increases with each change of the delivery
    /// settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destination_version: Option<u64>,

    /// The hash of the settings that destinationVersion covers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destination_digest: Option<String>,

    /// The time at which destinationVersion last changed.
    #[schemars(schema_with = "schemas::time")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination_changed: Option<Time>,

    /// The StatefulSet whose pods deliver the records.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stateful_set: Option<String>,

    /// The progress of each pod. The pods write these entries themselves.
    #[schemars(extend(
        "x-kubernetes-list-type" = "map",
        "x-kubernetes-list-map-keys" = ["pod"]
    ))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<DeliveryPod>,

    /// The conditions Accepted, Ready, Progressing and Degraded.
    #[schemars(schema_with = "schemas::conditions")]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// The progress of one pod.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeliveryPod {
    /// The name of the pod.
    pub pod: String,

    /// The generation of the spec that the pod carries out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The number of shards that the pod reads.
    #[serde(default)]
    pub shards: u32,

    /// The number of records that the pod has not read yet.
    #[serde(default)]
    pub backlog: u64,

    /// The number of records in all shards that are not delivered. Only set during a deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub undelivered: Option<u64>,

    /// The age of the oldest record that the pod has read and not delivered, in seconds, at the
    /// time of its last report. 0 when there is none.
    #[serde(default)]
    pub freshness_seconds: u64,

    /// The last error of the destination or the backup bucket. Not set while deliveries succeed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_error: Option<String>,

    /// Why records went to the backup since the pod started: the 8 latest reasons, newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refusals: Vec<Refusals>,
}

/// The records that were not delivered for one reason. Only the backup has the messages, because
/// they can quote records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Refusals {
    /// The errorCode of the documents in the backup.
    pub code: String,

    /// The number of records.
    pub records: u64,

    /// When the last record was refused, in Unix milliseconds.
    pub last_ms: u64,

    /// The sequence number of the last record in the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_sequence_number: Option<String>,
}

impl DeliveryStream {
    /// The name of the delivery stream in the AWS API.
    #[must_use]
    pub fn delivery_stream_name(&self) -> &str {
        let name = self.spec.delivery_stream_name.as_deref().or(self.metadata.name.as_deref());
        name.unwrap_or_default()
    }
}

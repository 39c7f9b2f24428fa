//! `Stream`: a Kinesis data stream.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::deletion_policy::DeletionPolicy;
use crate::pods::PodSettings;
use crate::schemas;
use crate::tiered_storage::TieredStorage;

/// A Kinesis data stream: records in shards, in order within each shard, kept for a retention
/// period.
#[derive(CustomResource, JsonSchema, Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[expect(clippy::duplicated_attributes, reason = "several columns are of the same type")]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "Stream",
    namespaced,
    category = "leat",
    shortname = "kds",
    status = "StreamStatus",
    derive = "PartialEq",
    scale(
        spec_replicas_path = ".spec.shardCount",
        status_replicas_path = ".status.openShardCount",
        label_selector_path = ".status.selector"
    ),
    printcolumn(name = "Shards", json_path = ".status.openShardCount", type_ = "integer"),
    printcolumn(name = "Phase", json_path = ".status.phase", type_ = "string"),
    printcolumn(
        name = "Ready",
        json_path = ".status.conditions[?(@.type==\"Ready\")].status",
        type_ = "string"
    ),
    printcolumn(
        name = "Reason",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason",
        type_ = "string",
        priority = 1
    ),
    printcolumn(name = "Replicas", json_path = ".status.workingReplicas", type_ = "string"),
    printcolumn(name = "Pool", json_path = ".spec.pool", type_ = "string", priority = 1),
    printcolumn(name = "Age", json_path = ".metadata.creationTimestamp", type_ = "date"),
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "!has(self.minShards) || !has(self.maxShards) || self.minShards <= self.maxShards",
        "message": "minShards is more than maxShards: lower one or raise the other"
    },
    {
        "rule": "!has(self.minShards) && !has(self.maxShards) || has(self.mode) && self.mode == 'OnDemand'",
        "message": "minShards and maxShards are for mode OnDemand: set mode to OnDemand, or set shardCount instead"
    },
    {
        "rule": "!has(self.shardBoundaries) || self.shardBoundaries[0] == '0'",
        "message": "shardBoundaries must begin with \"0\", the lowest hash key"
    },
    {
        "rule": "!has(self.shardBoundaries) || self.shardBoundaries.all(key, '000000000000000000000000000000000000000'.substring(size(key)) + key <= '340282366920938463463374607431768211455')",
        "message": "shardBoundaries must be hash keys: below 2^128"
    },
    {
        "rule": "has(self.streamName) == has(oldSelf.streamName) && (!has(self.streamName) || self.streamName == oldSelf.streamName)",
        "message": "streamName cannot be changed: create another Stream"
    },
    {
        "rule": "!has(self.restoreFrom) || has(oldSelf.restoreFrom)",
        "message": "restoreFrom is only for a new stream: create another Stream"
    },
    {
        "rule": "has(self.pool) == has(oldSelf.pool) && (!has(self.pool) || self.pool == oldSelf.pool)",
        "message": "a stream cannot be moved into or out of a pool, because its records would stay behind: create another Stream"
    },
    {
        "rule": "(has(self.storage) && has(self.storage.className)) == (has(oldSelf.storage) && has(oldSelf.storage.className)) && (!has(self.storage) || !has(self.storage.className) || self.storage.className == oldSelf.storage.className)",
        "message": "storage.className cannot be changed, because volumes cannot: create another Stream"
    },
    {
        "rule": "!has(self.tieredStorage) || has(self.tieredStorage.enabled) && !self.tieredStorage.enabled || !has(self.storage) || !has(self.storage.retentionBytesPerShard)",
        "message": "storage.retentionBytesPerShard deletes records: with tieredStorage, set its localBytesPerShard instead"
    },
    {
        "rule": "!has(self.tieredStorage) || !has(self.tieredStorage.deletionPolicy) || self.tieredStorage.deletionPolicy == 'Retain' || !has(self.storage) || !has(self.storage.deletionPolicy) || self.storage.deletionPolicy == 'Delete'",
        "message": "retained volumes need their objects: remove tieredStorage.deletionPolicy, or set storage.deletionPolicy to Delete"
    },
    {
        "rule": "!has(self.pool) || (!has(self.pods) && !has(self.shardsPerPod))",
        "message": "pods and shardsPerPod belong to the pool: remove them, or remove pool"
    },
    {
        "rule": "!has(self.pool) || !has(self.storage) || (!has(self.storage.className) && !has(self.storage.size) && !has(self.storage.deletionPolicy))",
        "message": "storage.className, size and deletionPolicy belong to the pool: remove them, or remove pool"
    }
]))]
pub struct StreamSpec {
    /// The name of the stream in the AWS API: 1 to 128 of the characters a-z, A-Z, 0-9, '_', '.'
    /// and '-'. The name of this resource when not set. Cannot be changed.
    #[schemars(length(min = 1, max = 128))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream_name: Option<String>,

    /// How the number of shards is set. Provisioned when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mode: Option<Mode>,

    /// The minimum number of shards in mode OnDemand. 1 when not set.
    #[schemars(range(min = 1, max = 2500))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_shards: Option<u32>,

    /// The maximum number of shards in mode OnDemand. 2500 when not set.
    #[schemars(range(min = 1, max = 2500))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_shards: Option<u32>,

    /// The number of shards. They cover equal parts of the hash key range, unless shardBoundaries
    /// has this number of entries. 1 when neither is set. `kubectl scale` and autoscalers change
    /// this field. They need a value, so the operator writes one into an empty field, as field
    /// manager leat-operator-shards, and also writes shardBoundaries if the shards are of unequal
    /// width. Such a value does not override shardBoundaries or mode OnDemand: the operator updates
    /// or removes it.
    #[schemars(range(min = 1, max = 2500))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard_count: Option<u32>,

    /// The first hash key of each shard, for shards of unequal width: decimal numbers in increasing
    /// order, the first one "0". SplitShard and MergeShards change this field. Ignored while
    /// shardCount is a different number.
    #[schemars(
        length(min = 1, max = 2500),
        inner(length(max = 39), regex(pattern = "^(0|[1-9][0-9]{0,38})$"))
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard_boundaries: Option<Vec<String>>,

    /// How long records are kept, in hours: 24 to 8760, except in the storage of a video stream. 24
    /// when not set; leat standalone then keeps the value of an existing stream.
    #[schemars(range(min = 1, max = 87600))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention_period_hours: Option<u32>,

    /// The maximum size of a record's data, in KiB. 1024 when not set.
    #[schemars(range(min = 1024, max = 10240))]
    #[serde(rename = "maxRecordSizeKiB", skip_serializing_if = "Option::is_none")]
    pub max_record_size_kib: Option<u32>,

    /// The number of pods that store each record: 1, 3 or 5. A record is acknowledged once a majority of them has it.
    /// Can be changed while the stream is in use. When not set, a new stream gets 3 if three nodes can run them, and 1
    /// otherwise. An existing stream keeps its number.
    #[schemars(range(min = 1, max = 5))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<u32>,

    /// The throughput limits of each shard. Unlimited when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limits: Option<Limits>,

    /// The throughput for which a stream in mode OnDemand should always have enough shards, in
    /// MiB/s.
    #[schemars(range(min = 1, max = 10000))]
    #[serde(rename = "warmThroughputMiBps", skip_serializing_if = "Option::is_none")]
    pub warm_throughput_mibps: Option<u32>,

    /// How records are assigned to shards. UserPartitionKey when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_distribution_strategy: Option<DistributionStrategy>,

    /// Whether the retry of an AWS SDK gets the sequence numbers of its first attempt, instead of
    /// storing the records again. true when not set. Set it to false if different calls can have the
    /// same header amz-sdk-invocation-id and the same body, as when a test replays a request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deduplicate_retries: Option<bool>,

    /// Encrypts new records on disk. Without this field, records are not encrypted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption: Option<Encryption>,

    /// CloudWatch metrics to measure for each shard as well.
    #[schemars(length(max = 7))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shard_level_metrics: Vec<ShardLevelMetric>,

    /// The stream's tags in the AWS API.
    #[schemars(extend("maxProperties" = 50))]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,

    /// The stream's resource policy in the AWS API, as JSON. It grants access in addition to the
    /// rights that callers have in Kubernetes.
    #[schemars(length(max = 20480))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource_policy: Option<String>,

    /// The pool of the stream: all streams with the same pool share pods. The stream has its own
    /// pods when not set. Cannot be changed.
    #[schemars(length(min = 1, max = 40), regex(pattern = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,

    /// The number of open shards on a pod before another pod is added. Each replica counts as a
    /// shard. 16 when not set.
    #[schemars(range(min = 1, max = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shards_per_pod: Option<u32>,

    /// How records are stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage: Option<Storage>,

    /// Keeps older records in a bucket. The default of the installation when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tiered_storage: Option<TieredStorage>,

    /// Begins with the records that an earlier stream has uploaded to the same bucket and prefix:
    /// the name of this stream, or of its folder, NAME-ID. Only for a new stream; can be removed.
    #[schemars(length(min = 1, max = 145), extend("pattern" = "^[a-zA-Z0-9_.-]+$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restore_from: Option<String>,

    /// Settings of the stream's pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods: Option<PodSettings>,
}

/// How the number of shards is set. Provisioned: by shardCount or shardBoundaries. OnDemand: by the
/// load, between minShards and maxShards. Provisioned when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Mode {
    /// By shardCount or shardBoundaries.
    Provisioned,
    /// By the load, between minShards and maxShards.
    OnDemand,
}

/// The throughput limits of each shard. AWS: writes up to 1 MiB/s and 1,000 records/s, reads up to
/// 2 MiB/s and 5 calls/s, as one AWS shard. Unlimited when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Limits {
    /// As fast as disk and CPU allow.
    Unlimited,
    /// Writes up to 1 MiB/s and 1,000 records/s, reads up to 2 MiB/s and 5 calls/s, as one AWS
    /// shard.
    #[serde(rename = "AWS")]
    Aws,
}

/// How records are assigned to shards. UserPartitionKey: by the partition key that the producer
/// sets. Auto: evenly over all shards, whatever the partition key is. UserPartitionKey when not
/// set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DistributionStrategy {
    /// By the partition key that the producer sets.
    UserPartitionKey,
    /// Evenly over all shards.
    Auto,
}

/// How records are encrypted on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Encryption {
    /// The id of the master key in the Secret of master keys. StartStreamEncryption calls it KeyId.
    #[schemars(length(min = 1, max = 2048))]
    pub key_id: String,
}

/// A metric of each shard, by its CloudWatch name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[expect(missing_docs, reason = "the names are CloudWatch's and documented there")]
pub enum ShardLevelMetric {
    IncomingBytes,
    IncomingRecords,
    OutgoingBytes,
    OutgoingRecords,
    WriteProvisionedThroughputExceeded,
    ReadProvisionedThroughputExceeded,
    IteratorAgeMilliseconds,
}

/// How records are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Storage {
    /// The maximum size of a shard on disk, in bytes. While a shard is larger, its oldest records
    /// are removed before their retention period ends. Unlimited when not set.
    #[schemars(range(min = 1048576))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention_bytes_per_shard: Option<u64>,

    /// The StorageClass of the pods' volumes. The cluster's default when not set. Cannot be
    /// changed.
    #[schemars(length(min = 1, max = 253))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub class_name: Option<String>,

    /// The size of each pod's volume, as in "100Gi". "10Gi" when not set. A larger size expands the
    /// volumes, if their StorageClass allows that. Volumes never shrink.
    #[schemars(length(min = 1, max = 20), regex(pattern = "^[1-9][0-9]*(Mi|Gi|Ti|M|G|T)$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size: Option<String>,

    /// How the volumes, and the objects of tiered storage, are handled when the stream is deleted.
    /// Delete when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deletion_policy: Option<DeletionPolicy>,
}

/// The observed state of a stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StreamStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// CREATING, ACTIVE, UPDATING or DELETING, as StreamStatus in the AWS API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,
    /// The number of shards that take records.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_shard_count: Option<u32>,
    /// The number of replicas that work in the shard with the fewest, and the wanted number, as in
    /// "2/3". A replica works if its pod is ready, and it leads its shard or follows a leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub working_replicas: Option<String>,
    /// The label selector for autoscalers. It finds the pods if shardsPerPod and replicas are 1;
    /// otherwise it finds none, because CPU usage does not determine a number of shards then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,
    /// The StatefulSet whose pods hold the shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stateful_set: Option<String>,
    /// The IP address of each pod of the StatefulSet, by its ordinal, or an empty string. With
    /// these addresses, a failover needs no DNS.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pod_addresses: Vec<String>,
    /// The first hash key of each shard that the stream should have. The operator splits and merges
    /// shards until they match.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub desired_boundaries: Vec<String>,
    /// The number that the next new shard gets.
    #[serde(default)]
    pub next_shard: u32,
    /// All shards whose records can be read, and those that are being created.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shards: Vec<StreamShard>,
    /// The registered consumers, which receive records by SubscribeToShard.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub consumers: Vec<StreamConsumer>,
    /// The data keys of the stream. Each has two entries: encrypted under a master key, and under the key that is
    /// derived from this master key for the namespace.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub data_keys: Vec<StreamDataKey>,
    /// The earlier streams whose shards were restored, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<StreamOrigin>,
    /// The conditions Accepted, Ready, Progressing and Degraded.
    #[schemars(schema_with = "schemas::conditions")]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// One shard of a stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StreamShard {
    /// The id of the shard in the AWS API.
    pub shard_id: String,
    /// The first hash key of the shard, decimal.
    pub starting_hash_key: String,
    /// The last hash key of the shard, decimal.
    pub ending_hash_key: String,
    /// The state of the shard.
    pub state: StreamShardState,
    /// The pod that stores the shard, or the preferred leader among those that do.
    pub pod: String,
    /// The pods of a shard that is replicated, or has been.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub placement: Option<StreamShardPlacement>,
    /// The creation time of the shard, in milliseconds since 1970.
    pub created_ms: u64,
    /// The parent of a shard from a split, or the lower of the two parents of a merged shard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parent_shard_id: Option<String>,
    /// The upper of the two parents of a merged shard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub adjacent_parent_shard_id: Option<String>,
    /// The time at which the shard was closed, in milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closed_ms: Option<u64>,
    /// The offset after the last record of a closed shard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end_offset: Option<u64>,
}

/// The pods that should have a replica of a shard. The shard's leader changes the replicas until
/// they match.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StreamShardPlacement {
    /// The id that the logs of all replicas have, in hexadecimal digits. A new shard has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_id: Option<String>,
    /// The number of changes of the wanted pods, and of forced recoveries.
    pub generation: u64,
    /// The ordinals of the wanted pods.
    pub pods: Vec<u32>,
    /// The ordinals of the pods that are no longer wanted, and may still have a replica.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub leaving: Vec<u32>,
    /// True once exactly the wanted pods have had a replica that votes.
    pub complete: bool,
    /// The newest version of the shard's members that the operator has seen.
    pub confirmed_version: u64,
    /// After a forced recovery: the id of the remaining replica, in hexadecimal digits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub survivor: Option<String>,
    /// During a restore from volumes: the id of the only replica that may become the leader, or 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub only_candidate: Option<String>,
}

/// The state of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum StreamShardState {
    /// Listed in the status, but its pod may not have created it yet.
    Pending,
    /// Takes records.
    Open,
    /// Takes records until its children exist.
    Closing,
    /// Takes no records. Its records can be read until they expire.
    Closed,
}

/// A registered consumer of a stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StreamConsumer {
    /// The name of the consumer in the AWS API.
    pub name: String,
    /// The time of the registration, in milliseconds since 1970.
    pub created_ms: u64,
    /// The tags of the consumer in the AWS API.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, String>,
    /// The resource policy of the consumer, as JSON.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource_policy: Option<String>,
}

/// A data key: it encrypts records of the stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StreamDataKey {
    /// The number of the key in the stream, from 1.
    pub number: u32,
    /// The master key under which this key is encrypted.
    pub key_id: String,
    /// The encrypted key, in base64.
    pub wrapped: String,
}

/// An earlier stream whose shards were restored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct StreamOrigin {
    /// The folder with its objects, NAME-ID, after the prefix of the bucket.
    pub folder: String,
    /// Its shards have lower numbers than this.
    pub next_shard: u32,
    /// Its data keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub data_keys: Vec<StreamDataKey>,
    /// If its logs were found on the volumes: the version of its last settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version_on_volumes: Option<u64>,
    /// Its creation time in the AWS API, which the restored stream keeps, in Unix milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub created_ms: Option<u64>,
}

impl StreamOrigin {
    /// The origin of a stream that takes over the logs of `former`.
    #[must_use]
    pub fn on_volumes(former: &Stream, id: u64) -> StreamOrigin {
        let status = former.status.clone().unwrap_or_default();
        let version = former.metadata.resource_version.as_ref().and_then(|it| it.parse().ok());
        let version =
            StreamOrigin::version_base(&status.origins).saturating_add(version.unwrap_or(0));
        let created = former.created().and_then(|it| u64::try_from(it.0.as_millisecond()).ok());
        StreamOrigin {
            created_ms: status.origins.last().and_then(|it| it.created_ms).or(created),
            folder: format!("{}-{id:016x}", former.stream_name()),
            next_shard: status.next_shard,
            data_keys: status.data_keys,
            version_on_volumes: Some(version),
        }
    }

    /// Replicas keep the settings with the highest version, and versions begin anew in another cluster. So the settings of
    /// a restored stream count on from this version.
    #[must_use]
    pub fn version_base(origins: &[StreamOrigin]) -> u64 {
        origins.last().and_then(|origin| origin.version_on_volumes).unwrap_or(0)
    }

    fn parse(folder: &str) -> Option<(&str, u64)> {
        let (name, id) = folder.rsplit_once('-').filter(|(_, id)| id.len() == 16)?;
        Some((name, u64::from_str_radix(id, 16).ok()?))
    }

    /// The name of the stream that has a folder.
    #[must_use]
    pub fn stream_of(folder: &str) -> Option<&str> {
        Some(StreamOrigin::parse(folder)?.0)
    }

    /// The id of the earlier stream.
    #[must_use]
    pub fn uid(&self) -> Option<u64> {
        Some(StreamOrigin::parse(&self.folder)?.1)
    }
}

impl Stream {
    /// The name of the stream in the AWS API.
    #[must_use]
    pub fn stream_name(&self) -> &str {
        let name = self.spec.stream_name.as_deref().or(self.metadata.name.as_deref());
        name.unwrap_or_default()
    }

    /// True for the storage of another resource.
    #[must_use]
    pub fn has_owner_resource(&self) -> bool {
        let mut owners = self.metadata.owner_references.iter().flatten();
        owners.any(|owner| matches!(&*owner.kind, "DeliveryStream" | "LeaseTable" | "VideoStream"))
    }

    /// True for the storage of video streams and lease tables, which do not follow a shard to its children.
    #[must_use]
    pub fn has_fixed_shards(&self) -> bool {
        self.stores_video() || self.stores_table()
    }

    /// True for the hidden stream of a LeaseTable.
    #[must_use]
    pub fn stores_table(&self) -> bool {
        self.metadata.owner_references.iter().flatten().any(|owner| owner.kind == "LeaseTable")
    }

    /// True for the hidden stream of a VideoStream.
    #[must_use]
    pub fn stores_video(&self) -> bool {
        self.metadata.owner_references.iter().flatten().any(|owner| owner.kind == "VideoStream")
    }

    /// The creation time that the API server recorded.
    #[must_use]
    pub fn created(&self) -> Option<&Time> {
        self.metadata.creation_timestamp.as_ref()
    }
}

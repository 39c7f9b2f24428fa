//! The catalog's description of a stream.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use auth::Policy;
use membership::Placement;
use model::{
    Boundaries, ConsumerName, ScaleLimits, Shard, ShardId, ShardMap, StreamName, StreamUid,
    UnixMillis,
};
use resources::lease_table::TableSchema;
use resources::tiered_storage::TieredStorage;
use resources::{StreamConsumer, StreamDataKey, StreamOrigin};

/// A stream: its desired and its actual state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stream {
    /// Unique in the catalog.
    pub name: StreamName,
    pub uid: StreamUid,
    /// Increases with every stored change.
    pub version: u64,
    pub created: UnixMillis,
    pub phase: Phase,
    pub settings: Settings,
    pub tags: BTreeMap<String, String>,
    pub policy: Option<Arc<Policy>>,
    /// The consumers registered for enhanced fan-out.
    pub consumers: BTreeMap<ConsumerName, Consumer>,
    /// The keys its records have been encrypted with, in the order they came into use.
    pub data_keys: Vec<DataKey>,
    /// The earlier streams whose shards were restored, the oldest first.
    pub origins: Vec<StreamOrigin>,
    /// The boundaries that the shards should have. While they differ from those of `shards`, a reshard is due.
    pub desired: Boundaries,
    pub shards: ShardMap,
    /// The placements of the replicated shards. Only a cluster has any.
    pub placements: BTreeMap<ShardId, Arc<Placement>>,
}

/// AWS's StreamStatus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Creating,
    Active,
    /// In service, with a reshard in progress.
    Updating,
    Deleting,
}

/// The settings of a stream, except for its shards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub retention_hours: u32,
    /// The maximum size of a record's data.
    pub record_kib_max: u32,
    pub limits: RecordLimits,
    /// While a shard is larger than this, its oldest records are deleted.
    pub retention_bytes_per_shard: Option<u64>,
    /// The stream's own fields, without the default of the installation.
    pub tiered_storage: Option<Arc<TieredStorage>>,
    pub restore_from: Option<String>,
    /// The shards that come back from the bucket although records are missing. A single process does not store this.
    pub abandoned_shards: Vec<ShardId>,
    /// Replaces the uid in the name of the bucket's folder, for a lease table in a copy of a data directory.
    pub folder_id: Option<u64>,
    /// True if `storage.deletionPolicy` is `Retain`.
    pub retains_data: bool,
    /// True on Kubernetes for the storage of another resource, whose records are not uploaded.
    pub is_hidden: bool,
    /// For the storage of a lease table. A single process sets it only if there is a default bucket.
    pub table: Option<Arc<TableSchema>>,
    pub mode: Mode,
    /// For mode OnDemand.
    pub shard_limits: ScaleLimits,
    pub distribution: Distribution,
    /// False if the retry of an SDK counts as a new request.
    pub deduplicates_retries: bool,
    /// The throughput that an on-demand stream has shards for before any load arrives, in MiB/s.
    pub warm_mib_per_second: Option<u32>,
    /// The enhanced metrics, which are measured for each shard.
    pub shard_metrics: BTreeSet<ShardMetric>,
    /// The data key that new records are encrypted with, by its number. With [`DataKey::NOT_CREATED`], an earlier data
    /// key of the stream encrypts them. Without any, the stream refuses writes.
    pub encryption: Option<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Provisioned,
    OnDemand,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Distribution {
    /// The producer decides, by the partition key.
    UserPartitionKey,
    /// Leat decides, by the load of the shards.
    Auto,
}

/// A metric of each shard, by its CloudWatch name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ShardMetric {
    IncomingBytes,
    IncomingRecords,
    OutgoingBytes,
    OutgoingRecords,
    WriteProvisionedThroughputExceeded,
    ReadProvisionedThroughputExceeded,
    IteratorAgeMilliseconds,
}

impl ShardMetric {
    pub const NAMES: [(&'static str, ShardMetric); 7] = [
        ("IncomingBytes", ShardMetric::IncomingBytes),
        ("IncomingRecords", ShardMetric::IncomingRecords),
        ("OutgoingBytes", ShardMetric::OutgoingBytes),
        ("OutgoingRecords", ShardMetric::OutgoingRecords),
        ("WriteProvisionedThroughputExceeded", ShardMetric::WriteProvisionedThroughputExceeded),
        ("ReadProvisionedThroughputExceeded", ShardMetric::ReadProvisionedThroughputExceeded),
        ("IteratorAgeMilliseconds", ShardMetric::IteratorAgeMilliseconds),
    ];

    #[must_use]
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize].0
    }
}

/// A consumer registered for enhanced fan-out: the service pushes records to it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Consumer {
    pub created: UnixMillis,
    pub tags: BTreeMap<String, String>,
    pub policy: Option<Arc<Policy>>,
}

impl Consumer {
    #[must_use]
    pub fn to_resource(&self, name: &ConsumerName) -> StreamConsumer {
        StreamConsumer {
            name: name.to_string(),
            created_ms: self.created.0,
            tags: self.tags.clone(),
            resource_policy: self.policy.as_ref().map(|policy| policy.text().to_owned()),
        }
    }
}

/// A key that records are encrypted with, itself encrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataKey {
    /// Its number in the stream, from 1; batches name it by this.
    pub number: u32,
    /// The master key it is encrypted with, as StartStreamEncryption named it.
    pub key_id: String,
    /// The key, encrypted with the master key.
    pub wrapped: Vec<u8>,
}

impl DataKey {
    /// The number in [`Settings::encryption`] while the data key does not exist. It occurs only on Kubernetes, where a
    /// manifest names the master key, and a gateway then creates the data key.
    pub const NOT_CREATED: u32 = 0;
}

impl From<&DataKey> for StreamDataKey {
    fn from(key: &DataKey) -> StreamDataKey {
        let wrapped = base64_simd::STANDARD.encode_to_string(&key.wrapped);
        StreamDataKey { number: key.number, key_id: key.key_id.clone(), wrapped }
    }
}

impl TryFrom<&StreamDataKey> for DataKey {
    type Error = String;

    fn try_from(key: &StreamDataKey) -> Result<DataKey, String> {
        let wrapped = base64_simd::STANDARD.decode_to_vec(&key.wrapped);
        let wrapped =
            wrapped.map_err(|_| format!("status.dataKeys: {} is not valid base64", key.number))?;
        Ok(DataKey { number: key.number, key_id: key.key_id.clone(), wrapped })
    }
}

/// The settings of the account.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// Increases with every stored change.
    pub version: u64,
    /// The latest commitment of on-demand Advantage mode, which may have ended.
    pub commitment: Option<Commitment>,
}

/// A commitment to a minimum throughput (AWS's MinimumThroughputBillingCommitment).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Commitment {
    pub started: UnixMillis,
    /// The time at which the commitment ended or will end; `None` if its end was not requested.
    pub ended: Option<UnixMillis>,
}

/// The throughput limits of the shards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordLimits {
    Unlimited,
    Aws,
}

impl Stream {
    /// The encryption context of the stream's data keys.
    #[must_use]
    pub fn key_context(&self) -> [u8; 8] {
        self.uid.0.to_le_bytes()
    }

    /// True until the shards of `restore_from` have replaced the first pending ones, which must get no logs.
    #[must_use]
    pub fn awaits_restore(&self) -> bool {
        self.settings.restore_from.is_some()
            && self.origins.is_empty()
            && self.shards.owners().len() == 0
    }

    /// True if positions in the stream with this uid are valid here: it is this stream, or was restored into it.
    #[must_use]
    pub fn continues(&self, uid: u64) -> bool {
        self.uid.0 == uid || self.origins.iter().any(|origin| origin.uid() == Some(uid))
    }

    /// The earlier stream that wrote the records of a restored shard.
    #[must_use]
    pub fn origin_of(&self, shard: ShardId) -> Option<&StreamOrigin> {
        self.origins.iter().find(|origin| shard.0 < origin.next_shard)
    }

    /// The master key for new records.
    #[must_use]
    pub fn master_key(&self) -> Option<&str> {
        let key = self.data_keys.iter().find(|key| Some(key.number) == self.settings.encryption);
        key.map(|key| key.key_id.as_str())
    }

    /// The first shard after the last restore. Its id tells this history of the stream from all others.
    #[must_use]
    pub fn first_own_shard(&self) -> Option<&Shard> {
        let next_shard = self.origins.last()?.next_shard;
        self.shards.shards().iter().find(|shard| next_shard <= shard.id.0)
    }

    /// The origin of a stream that continues this one.
    #[must_use]
    pub fn to_origin(&self, folder: String) -> StreamOrigin {
        StreamOrigin {
            folder,
            next_shard: self.shards.next_id(),
            data_keys: self.data_keys.iter().map(StreamDataKey::from).collect(),
            version_on_volumes: None,
            created_ms: Some(self.created.0),
        }
    }

    /// A stream in phase `CREATING`, without tags, policy, consumers or data keys.
    #[must_use]
    pub fn new(
        name: StreamName,
        uid: StreamUid,
        created: UnixMillis,
        desired: Boundaries,
        settings: Settings,
    ) -> Stream {
        Stream {
            name,
            uid,
            version: 0,
            created,
            phase: Phase::Creating,
            settings,
            tags: BTreeMap::new(),
            policy: None,
            consumers: BTreeMap::new(),
            data_keys: Vec::new(),
            origins: Vec::new(),
            placements: BTreeMap::new(),
            shards: ShardMap::new(&desired, created),
            desired,
        }
    }
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            retention_hours: model::limits::RETENTION_HOURS_MIN,
            record_kib_max: model::limits::RECORD_KIB_DEFAULT,
            limits: RecordLimits::Unlimited,
            retention_bytes_per_shard: None,
            tiered_storage: None,
            restore_from: None,
            abandoned_shards: Vec::new(),
            folder_id: None,
            retains_data: false,
            is_hidden: false,
            table: None,
            mode: Mode::Provisioned,
            shard_limits: ScaleLimits::default(),
            distribution: Distribution::UserPartitionKey,
            deduplicates_retries: true,
            warm_mib_per_second: None,
            shard_metrics: BTreeSet::new(),
            encryption: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_found_by_their_number() {
        for (name, metric) in ShardMetric::NAMES {
            assert_eq!(metric.name(), name);
            assert_eq!(format!("{metric:?}"), name);
        }
    }
}

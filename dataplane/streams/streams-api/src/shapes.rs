//! Shapes of the service model that several operations return.

use aws_protocol::{Blob, Timestamp};
use catalog::Stream;
use model::{SequenceNumber, Shard as ModelShard, ShardState, UnixMillis};
use serde::Serialize;

use crate::errors::phase_name;
use crate::mode::mode_name;
use crate::monitoring;
use crate::service::StreamsService;

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct HashKeyRange {
    starting_hash_key: String,
    ending_hash_key: String,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
struct SequenceNumberRange {
    starting_sequence_number: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    ending_sequence_number: Option<String>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Shard {
    shard_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    parent_shard_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    adjacent_parent_shard_id: Option<String>,
    hash_key_range: HashKeyRange,
    sequence_number_range: SequenceNumberRange,
}

impl HashKeyRange {
    fn of(range: model::HashKeyRange) -> HashKeyRange {
        HashKeyRange {
            starting_hash_key: range.starting().to_string(),
            ending_hash_key: range.ending().to_string(),
        }
    }
}

impl Shard {
    pub(crate) fn of(shard: &ModelShard) -> Shard {
        let ending = match shard.state {
            ShardState::Closed { at, .. } => {
                Some(SequenceNumber::ending(shard.id, shard.created, at).to_string())
            }
            ShardState::Pending | ShardState::Open | ShardState::Closing => None,
        };
        Shard {
            shard_id: shard.id.to_string(),
            parent_shard_id: shard.parent.map(|id| id.to_string()),
            adjacent_parent_shard_id: shard.adjacent_parent.map(|id| id.to_string()),
            hash_key_range: HashKeyRange::of(shard.range),
            sequence_number_range: SequenceNumberRange {
                starting_sequence_number: SequenceNumber::starting(shard.id, shard.created)
                    .to_string(),
                ending_sequence_number: ending,
            },
        }
    }
}

/// The shards that are visible to clients, sorted by id. Pending shards, and closed shards whose records have all
/// expired, are hidden.
pub(crate) fn listed_shards(stream: &Stream, now: UnixMillis) -> impl Iterator<Item = &ModelShard> {
    let horizon = horizon(stream, now);
    stream.shards.shards().iter().filter(move |shard| match shard.state {
        ShardState::Pending => false,
        ShardState::Open | ShardState::Closing => true,
        ShardState::Closed { at, .. } => horizon <= at,
    })
}

/// The trim horizon: records that arrived earlier have expired.
pub(crate) fn horizon(stream: &Stream, now: UnixMillis) -> UnixMillis {
    let hours = u64::from(stream.settings.retention_hours);
    now.saturating_sub(std::time::Duration::from_secs(hours * 3600))
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ChildShard {
    shard_id: String,
    parent_shards: Vec<String>,
    hash_key_range: HashKeyRange,
}

impl ChildShard {
    pub(crate) fn of(shard: &ModelShard) -> ChildShard {
        let parents = [shard.parent, shard.adjacent_parent].into_iter().flatten();
        ChildShard {
            shard_id: shard.id.to_string(),
            parent_shards: parents.map(|id| id.to_string()).collect(),
            hash_key_range: HashKeyRange::of(shard.range),
        }
    }
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Record<'a> {
    pub(crate) sequence_number: String,
    pub(crate) approximate_arrival_timestamp: Timestamp,
    pub(crate) data: Blob<'a>,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub(crate) partition_key: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) encryption_type: Option<&'static str>,
}

impl<'a> Record<'a> {
    pub(crate) fn of(
        shard: &ModelShard,
        record: &shard_log::Record<'a>,
        timestamp: model::UnixMillis,
    ) -> Record<'a> {
        let number = SequenceNumber::of_record(shard.id, shard.created, record.offset, timestamp);
        Record {
            sequence_number: number.to_string(),
            approximate_arrival_timestamp: Timestamp(timestamp),
            data: Blob::from(record.data),
            partition_key: record.partition_key,
            encryption_type: record_encryption(record.is_encrypted),
        }
    }
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct StreamModeDetails {
    stream_mode: &'static str,
}

impl StreamModeDetails {
    pub(crate) fn of(stream: &Stream) -> StreamModeDetails {
        StreamModeDetails { stream_mode: mode_name(&stream.settings) }
    }
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct EnhancedMetrics {
    shard_level_metrics: Vec<&'static str>,
}

impl EnhancedMetrics {
    pub(crate) fn of(stream: &Stream) -> [EnhancedMetrics; 1] {
        [EnhancedMetrics { shard_level_metrics: monitoring::names(&stream.settings.shard_metrics) }]
    }
}

/// The encryption of new records. `KeyId` is missing while no data key of the master key exists.
#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Encryption {
    encryption_type: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_id: Option<String>,
}

impl Encryption {
    pub(crate) fn of(stream: &Stream) -> Encryption {
        let number = stream.settings.encryption;
        let key = stream.data_keys.iter().find(|key| Some(key.number) == number);
        Encryption {
            encryption_type: record_encryption(number.is_some()).unwrap_or("NONE"),
            key_id: key.map(|key| key.key_id.clone()),
        }
    }
}

/// AWS's `EncryptionType` of a record. Unencrypted records have none.
pub(crate) fn record_encryption(is_encrypted: bool) -> Option<&'static str> {
    is_encrypted.then_some("KMS")
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct StreamSummary {
    stream_name: String,
    #[serde(rename = "StreamARN")]
    stream_arn: String,
    stream_status: &'static str,
    stream_mode_details: StreamModeDetails,
    stream_creation_timestamp: Timestamp,
}

impl StreamSummary {
    pub(crate) fn of(service: &StreamsService, stream: &Stream) -> StreamSummary {
        StreamSummary {
            stream_name: stream.name.to_string(),
            stream_arn: service.arn(&stream.name),
            stream_status: phase_name(stream.phase),
            stream_mode_details: StreamModeDetails::of(stream),
            stream_creation_timestamp: Timestamp(stream.created),
        }
    }
}

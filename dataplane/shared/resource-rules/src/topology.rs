//! The shards of a stream in the status of its resource, and the pods that store them.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use model::{
    Boundaries, HashKey, HashKeyRange, Offset, Shard, ShardId, ShardMap, ShardState, UnixMillis,
};
use resources::{Stream, StreamShard, StreamShardState, StreamStatus};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topology {
    pub shards: ShardMap,
    /// The pod that stores each shard.
    pub pods: BTreeMap<ShardId, String>,
}

/// The status is inconsistent, which no operator writes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("status.shards: {0}; restore the status, the logs of the shards are intact")]
pub struct TopologyError(String);

impl Topology {
    /// Reads the topology from a status; `None` if it has no shards yet.
    ///
    /// # Errors
    /// The status is inconsistent.
    pub fn of(status: &StreamStatus) -> Result<Option<Topology>, TopologyError> {
        if status.shards.is_empty() {
            return Ok(None);
        }
        let shards = status.shards.iter().map(decode).collect::<Result<Vec<_>, _>>();
        let shards = shards.map_err(TopologyError)?;
        let pods = shards.iter().zip(&status.shards).map(|(shard, s)| (shard.id, s.pod.clone()));
        let pods = pods.collect();
        let shards = ShardMap::from_parts(shards, status.next_shard)
            .map_err(|error| TopologyError(error.to_string()))?;
        Ok(Some(Topology { shards, pods }))
    }

    /// Writes the topology into a status.
    pub fn write_to(&self, status: &mut StreamStatus) {
        let pod = |id| self.pods.get(&id).cloned().unwrap_or_default();
        let shards = self.shards.shards().iter();
        status.shards = shards.map(|shard| encode(shard, pod(shard.id))).collect();
        status.next_shard = self.shards.next_id();
        let open = u32::try_from(self.shards.owners().len());
        status.open_shard_count = Some(open.unwrap_or(u32::MAX));
    }
}

/// The id of a stream in the protocol between pods: the first half of the uid from Kubernetes.
/// `None` if the resource has no uid yet.
#[must_use]
pub fn stream_uid(stream: &Stream) -> Option<u64> {
    uid(&stream.metadata)
}

/// The same id for any resource.
#[must_use]
pub fn uid(metadata: &ObjectMeta) -> Option<u64> {
    let uid = metadata.uid.as_deref()?;
    let digits: String = uid.chars().filter(|c| *c != '-').take(16).collect();
    let is_hex = digits.len() == 16 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_hex.then(|| u64::from_str_radix(&digits, 16).ok()).flatten()
}

/// Boundaries in the format of a status.
#[must_use]
pub fn encode_boundaries(boundaries: &Boundaries) -> Vec<String> {
    boundaries.starting().iter().map(HashKey::to_string).collect()
}

/// Parses boundaries from a spec or a status.
///
/// # Errors
/// The boundaries are invalid.
pub fn decode_boundaries(texts: &[String]) -> Result<Boundaries, String> {
    let keys = texts.iter().map(|text| hash_key(text)).collect::<Result<Vec<_>, _>>()?;
    Boundaries::new(keys).map_err(|error| error.to_string())
}

fn encode(shard: &Shard, pod: String) -> StreamShard {
    let (state, closed_ms, end_offset) = match shard.state {
        ShardState::Pending => (StreamShardState::Pending, None, None),
        ShardState::Open => (StreamShardState::Open, None, None),
        ShardState::Closing => (StreamShardState::Closing, None, None),
        ShardState::Closed { at, end } => (StreamShardState::Closed, Some(at.0), Some(end.0)),
    };
    StreamShard {
        shard_id: shard.id.to_string(),
        starting_hash_key: shard.range.starting().to_string(),
        ending_hash_key: shard.range.ending().to_string(),
        state,
        pod,
        created_ms: shard.created.0,
        parent_shard_id: shard.parent.map(|id| id.to_string()),
        adjacent_parent_shard_id: shard.adjacent_parent.map(|id| id.to_string()),
        closed_ms,
        end_offset,
    }
}

fn decode(shard: &StreamShard) -> Result<Shard, String> {
    let id = |text: &String| text.parse::<ShardId>().map_err(|error| format!("{text}: {error}"));
    let name = &shard.shard_id;
    let range =
        HashKeyRange::new(hash_key(&shard.starting_hash_key)?, hash_key(&shard.ending_hash_key)?);
    Ok(Shard {
        id: id(name)?,
        range: range
            .ok_or_else(|| format!("{name}: startingHashKey is greater than endingHashKey"))?,
        parent: shard.parent_shard_id.as_ref().map(id).transpose()?,
        adjacent_parent: shard.adjacent_parent_shard_id.as_ref().map(id).transpose()?,
        created: UnixMillis(shard.created_ms),
        state: match (shard.state, shard.closed_ms, shard.end_offset) {
            (StreamShardState::Pending, ..) => ShardState::Pending,
            (StreamShardState::Open, ..) => ShardState::Open,
            (StreamShardState::Closing, ..) => ShardState::Closing,
            (StreamShardState::Closed, Some(at), Some(end)) => {
                ShardState::Closed { at: UnixMillis(at), end: Offset(end) }
            }
            (StreamShardState::Closed, ..) => {
                return Err(format!("{name} is Closed without closedMs and endOffset"));
            }
        },
    })
}

fn hash_key(text: &str) -> Result<HashKey, String> {
    text.parse().map_err(|error: model::ParseHashKeyError| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_of_a_stream_is_the_first_half_of_its_uid() {
        let id = |uid: Option<&str>| {
            let mut stream = Stream::new("clicks", resources::StreamSpec::default());
            stream.metadata.uid = uid.map(str::to_owned);
            stream_uid(&stream)
        };
        let uid = "6f9619ff-8b86-d011-b42d-00cf4fc964ff";
        assert_eq!(id(Some(uid)), Some(0x6f96_19ff_8b86_d011));
        for none in [None, Some(""), Some("6f9619ff-8b86"), Some("+f9619ff-8b86-d011-b42d")] {
            assert_eq!(id(none), None, "{none:?}");
        }
    }
}

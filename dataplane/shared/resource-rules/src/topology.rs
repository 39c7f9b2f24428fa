//! The shards of a stream in the status of its resource, and the pods that store them.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use membership::Placement;
use model::{
    Boundaries, HashKey, HashKeyRange, Offset, Shard, ShardId, ShardMap, ShardState, UnixMillis,
};
use resources::{Stream, StreamShard, StreamShardPlacement, StreamShardState, StreamStatus};

use crate::names;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topology {
    pub shards: ShardMap,
    /// The pod that stores each shard. For a shard with a placement, it is the preferred leader among the placement's pods.
    pub pods: BTreeMap<ShardId, String>,
    /// The placements of the shards that are replicated, or have been.
    pub placements: BTreeMap<ShardId, Placement>,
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
        let (mut pods, mut placements) = (BTreeMap::new(), BTreeMap::new());
        for (shard, stored) in shards.iter().zip(&status.shards) {
            pods.insert(shard.id, stored.pod.clone());
            if let Some(placement) = &stored.placement {
                let placement = decode_placement(placement, &stored.pod);
                let named = |error| TopologyError(format!("{}: {error}", shard.id));
                placements.insert(shard.id, placement.map_err(named)?);
            }
        }
        let shards = ShardMap::from_parts(shards, status.next_shard)
            .map_err(|error| TopologyError(error.to_string()))?;
        Ok(Some(Topology { shards, pods, placements }))
    }

    /// A topology whose shards have no pods yet.
    #[must_use]
    pub fn new(shards: ShardMap) -> Topology {
        Topology { shards, pods: BTreeMap::new(), placements: BTreeMap::new() }
    }

    /// All pods that may have a log of the shard, beginning with the one in `pods`.
    pub fn pods_of(&self, shard: ShardId) -> impl Iterator<Item = &String> {
        let first = self.pods.get(&shard);
        let placed = self.placements.get(&shard).into_iter().flat_map(Placement::pods);
        first.into_iter().chain(placed.filter(move |pod| Some(*pod) != first))
    }

    /// The pods that should have a log of the shard.
    #[must_use]
    pub fn wanted_pods(&self, shard: ShardId) -> &[String] {
        match self.placements.get(&shard) {
            Some(placement) => &placement.wanted,
            None => self.pods.get(&shard).map(std::slice::from_ref).unwrap_or_default(),
        }
    }

    /// Drops the pods and placements of shards that no longer exist.
    pub fn drop_removed(&mut self) {
        self.pods.retain(|id, _| self.shards.get(*id).is_some());
        self.placements.retain(|id, _| self.shards.get(*id).is_some());
    }

    /// Writes the topology into a status.
    pub fn write_to(&self, status: &mut StreamStatus) {
        let encode = |shard: &Shard| {
            let pod = self.pods.get(&shard.id).cloned().unwrap_or_default();
            let placement = self.placements.get(&shard.id).map(|it| encode_placement(it, &pod));
            encode(shard, pod, placement)
        };
        status.shards = self.shards.shards().iter().map(encode).collect();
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
    id_of(metadata.uid.as_deref()?)
}

pub(crate) fn id_of(uid: &str) -> Option<u64> {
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

/// The StatefulSet of a pod.
fn stateful_set_of(pod: &str) -> &str {
    pod.rsplit_once('-').map_or(pod, |(stateful_set, _)| stateful_set)
}

/// Ordinals take less room than names. `pod` is any pod of their StatefulSet.
fn encode_placement(placement: &Placement, pod: &str) -> StreamShardPlacement {
    let ordinal = |name: &String| names::ordinal(stateful_set_of(pod), name);
    let id = |id: u64| format!("{id:016x}");
    StreamShardPlacement {
        log_id: placement.log.map(id),
        generation: placement.generation,
        pods: placement.wanted.iter().filter_map(ordinal).collect(),
        leaving: placement.leaving.iter().filter_map(ordinal).collect(),
        complete: placement.is_complete,
        confirmed_version: placement.confirmed_version,
        survivor: placement.survivor.map(id),
        only_candidate: placement.only_candidate.map(id),
    }
}

fn decode_placement(stored: &StreamShardPlacement, pod: &str) -> Result<Placement, &'static str> {
    if stored.pods.is_empty() {
        return Err("placement.pods is empty");
    }
    let name = |ordinal: &u32| names::pod(stateful_set_of(pod), *ordinal);
    let id = |id: &Option<String>| id.as_deref().map(|id| u64::from_str_radix(id, 16)).transpose();
    Ok(Placement {
        log: id(&stored.log_id).map_err(|_| "placement.logId is not a hexadecimal number")?,
        generation: stored.generation,
        wanted: stored.pods.iter().map(name).collect(),
        leaving: stored.leaving.iter().map(name).collect(),
        is_complete: stored.complete,
        confirmed_version: stored.confirmed_version,
        survivor: id(&stored.survivor)
            .map_err(|_| "placement.survivor is not a hexadecimal number")?,
        only_candidate: id(&stored.only_candidate)
            .map_err(|_| "placement.onlyCandidate is not a hexadecimal number")?,
        preferred_leader: None,
    })
}

fn encode(shard: &Shard, pod: String, placement: Option<StreamShardPlacement>) -> StreamShard {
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
        placement,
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
    fn a_placement_is_stored_with_ordinals() {
        let pod = |ordinal| names::pod("clicks-stream", ordinal);
        let mut topology =
            Topology::new(ShardMap::new(&Boundaries::uniform(1).unwrap(), UnixMillis(0)));
        let mut placement = Placement::of_single(u64::MAX - 1, pod(4));
        placement.want([2, 10, 0].map(pod).into());
        topology.pods.insert(ShardId(0), pod(4));
        topology.placements.insert(ShardId(0), placement);
        assert!(topology.pods_of(ShardId(0)).eq(&[4, 0, 10, 2].map(pod)));

        let mut status = StreamStatus::default();
        topology.write_to(&mut status);
        assert_eq!(
            serde_json::to_string(&status.shards[0].placement).unwrap(),
            r#"{"logId":"fffffffffffffffe","generation":1,"pods":[0,10,2],"leaving":[4],"complete":false,"confirmedVersion":0}"#
        );
        assert_eq!(Topology::of(&status), Ok(Some(topology)));
        status.shards[0].placement.as_mut().unwrap().pods.clear();
        let error = Topology::of(&status).unwrap_err().to_string();
        assert!(error.contains("shardId-000000000000: placement.pods is empty"), "{error}");
    }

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

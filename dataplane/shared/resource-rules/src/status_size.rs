//! Checks before a reshard that the status of the stream has room for the result: the new shards,
//! and the closed ones, which stay until their records expire. The same goes for the placements of
//! replicated shards.
//!
//! Without this check, a reshard could begin and then not be recorded to its end, and records would
//! wait forever.

use membership::Placement;
use model::{Boundaries, Offset, ShardMap, ShardState, UnixMillis};
use resources::{Stream, StreamStatus};
use serde::Serialize;

use crate::names;
use crate::topology::{Topology, encode_boundaries};

/// The maximum size of a stream as JSON, in bytes. etcd accepts objects of 1.5 MiB. The rest is
/// reserved for managed fields and for additions during a reshard, such as consumers, data keys and
/// tags.
const STREAM_BYTES_MAX: usize = 1280 << 10;
/// The size that is reserved for the growth of conditions.
const CONDITIONS_BYTES: usize = 16 << 10;
/// No pod has an ordinal with more digits.
const ORDINAL_MAX: u32 = 99_999;
/// More changes than the replicas of a shard are expected to have.
const COUNT_MAX: u64 = 999;

/// The replicas that each shard should have.
pub struct ReplicaTarget<'a> {
    pub replicas: u32,
    pub stateful_set: &'a str,
    /// The number of pods that the open shards need.
    pub pods: u32,
}

/// The size of the stream after the reshard to `desired`, which is its maximum during the reshard.
/// Unknown values, such as the end offsets of shards, count with their maximum length.
fn bytes_when_done(
    stream: &Stream,
    status: &StreamStatus,
    topology: &Topology,
    desired: &Boundaries,
    target: &ReplicaTarget<'_>,
) -> usize {
    let mut done = topology.clone();
    loop {
        let wave = model::plan(&done.shards, desired);
        if wave.is_empty() {
            break;
        }
        wave.iter().for_each(|reshard| done.shards.begin(reshard, UnixMillis(u64::MAX / 2)));
        let closing = done.shards.shards().iter().filter(|s| s.state == ShardState::Closing);
        let end = |shard: &model::Shard| (shard.id, Offset(u64::MAX), UnixMillis(u64::MAX));
        let closed: Vec<_> = closing.map(end).collect();
        done.shards.finish(&closed);
    }
    let pod = names::pod(target.stateful_set, ORDINAL_MAX);
    let placement = Placement {
        log: Some(0),
        generation: COUNT_MAX,
        wanted: vec![pod.clone(); target.replicas as usize],
        confirmed_version: COUNT_MAX,
        ..Placement::default()
    };
    for shard in done.shards.shards() {
        done.pods.entry(shard.id).or_insert_with(|| pod.clone());
        if target.replicas != 1 {
            done.placements.entry(shard.id).or_insert_with(|| placement.clone());
        }
    }
    let mut pod_addresses = status.pod_addresses.clone();
    let longest = pod_addresses.iter().max_by_key(|it| it.len()).cloned().unwrap_or_default();
    pod_addresses.resize(pod_addresses.len().max(target.pods as usize), longest);
    let mut after = StreamStatus {
        desired_boundaries: encode_boundaries(desired),
        pod_addresses,
        ..status.clone()
    };
    done.write_to(&mut after);
    size(&after) + size(&stream.metadata) + size(&stream.spec) + CONDITIONS_BYTES
}

fn size(part: &impl Serialize) -> usize {
    serde_json::to_vec(part).expect("a part of a resource has a JSON form").len()
}

/// The reason why the reshard to `desired` cannot begin, and what to do; `None` when the status has
/// room.
#[must_use]
pub fn no_room(
    stream: &Stream,
    status: &StreamStatus,
    topology: &Topology,
    desired: &Boundaries,
    target: &ReplicaTarget<'_>,
) -> Option<String> {
    let bytes = bytes_when_done(stream, status, topology, desired, target);
    if bytes <= STREAM_BYTES_MAX {
        return None;
    }
    let mut fresh = topology.clone();
    fresh.shards.forget_closed_before(UnixMillis(u64::MAX));
    let fits_later = bytes_when_done(stream, status, &fresh, desired, target) <= STREAM_BYTES_MAX;
    let advice = match fits_later {
        true => {
            "The reshard starts when enough closed shards have expired (retentionPeriodHours). To start now"
        }
        false => "The reshard can never start",
    };
    let (open, wanted) = (topology.shards.owners().len(), desired.starting().len());
    let (bytes, max) = (bytes.div_ceil(1024), STREAM_BYTES_MAX / 1024);
    Some(format!(
        "a reshard from {open} to {wanted} shards needs {bytes} KiB in the resource, with the shards \
         that it closes; the limit is {max} KiB. {advice}: split or merge fewer shards at a time \
         (shardBoundaries, SplitShard, MergeShards), or use several Streams"
    ))
}

/// The reason why a stream cannot begin with these restored shards; `None` when the status has room.
#[must_use]
pub fn no_room_for_restore(
    stream: &Stream,
    status: &StreamStatus,
    shards: &ShardMap,
    target: &ReplicaTarget<'_>,
) -> Option<String> {
    let end = |shard: &model::Shard| (shard.id, Offset(u64::MAX), UnixMillis(u64::MAX));
    let mut done = Topology::new(shards.clone());
    done.shards.finish(&Vec::from_iter(shards.being_restored().iter().map(end)));
    let bytes = bytes_when_done(stream, status, &done, &done.shards.boundaries()?, target);
    (STREAM_BYTES_MAX < bytes).then(|| {
        let (count, max) = (shards.shards().len(), STREAM_BYTES_MAX / 1024);
        format!("the restore needs {count} shards, which exceed the resource's {max} KiB; use fewer replicas, or leat standalone")
    })
}

/// The reason why the shards that are not replicated cannot become so; `None` when the status has room.
#[must_use]
pub fn no_room_for_replicas(
    stream: &Stream,
    status: &StreamStatus,
    topology: &Topology,
    target: &ReplicaTarget<'_>,
) -> Option<String> {
    if target.replicas == 1 || topology.placements.len() == topology.pods.len() {
        return None;
    }
    let bytes = bytes_when_done(stream, status, topology, &topology.shards.boundaries()?, target);
    let (shards, max) = (topology.pods.len(), STREAM_BYTES_MAX / 1024);
    (STREAM_BYTES_MAX < bytes).then(|| {
        format!(
            "replicas of {shards} shards, with the closed ones, need {} KiB in the resource; the limit is \
             {max} KiB. The replicas are added when enough closed shards have expired (retentionPeriodHours)",
            bytes.div_ceil(1024)
        )
    })
}

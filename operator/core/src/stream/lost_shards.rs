//! Shards whose logs are lost, as with their volume.
//!
//! Only a user can tell a lost volume from one that will return, so nothing happens until an annotation names the shards.
//! Open ones are replaced by new shards, and all are then removed like expired ones.

use std::collections::BTreeSet;

use model::ShardId;
use resource_rules::{Topology, names};
use resources::Stream;

use super::{Observed, ShardFailure};

/// The most shards that the command in a message names.
const NAMED_MAX: usize = 200;

/// The shards in the annotation. The shards of a video stream have fixed numbers, so they cannot be replaced.
fn annotated(stream: &Stream) -> Option<Vec<ShardId>> {
    let numbers = stream.metadata.annotations.as_ref()?.get(names::ABANDON_SHARDS)?;
    let numbers = numbers.split(',').filter(|_| !stores_video(stream));
    Some(numbers.filter_map(|number| number.trim().parse().ok().map(ShardId)).collect())
}

fn stores_video(stream: &Stream) -> bool {
    stream.metadata.owner_references.iter().flatten().any(|owner| owner.kind == "VideoStream")
}

/// True when the shard's log has failed. A replica on a pod that is not ready may still have the records.
pub(super) fn is_lost(shard: ShardId, topology: &Topology, observed: &Observed) -> bool {
    matches!(observed.failure(shard), Some(ShardFailure::Log(_)))
        && topology.pods_of(shard).all(|pod| observed.pods_ready.contains(pod))
}

/// The shards that are given up: those in the annotation whose log has failed, and those whose replacement has begun.
pub(super) fn abandoned(
    stream: &Stream,
    topology: &Topology,
    observed: &Observed,
) -> BTreeSet<ShardId> {
    let named = annotated(stream).into_iter().flatten();
    let failed = named.filter(|id| is_lost(*id, topology, observed));
    let shards = &topology.shards;
    failed.filter(|id| shards.get(*id).is_some()).chain(shards.being_replaced()).collect()
}

/// True when all shards in the annotation are gone or work. It is removed then, so that it cannot apply to a later failure.
pub(super) fn is_annotation_done(
    stream: &Stream,
    topology: &Topology,
    observed: &Observed,
) -> bool {
    let is_done = |id: &ShardId| {
        let is_checked = observed.check.is_some() && observed.has_majority(topology, *id);
        !topology.pods.contains_key(id) || is_checked && observed.failure(*id).is_none()
    };
    annotated(stream).is_some_and(|named| named.iter().all(is_done))
}

/// What a user can do about these shards, whose logs have failed.
pub(super) fn advice(stream: &Stream, shards: &[ShardId]) -> String {
    let name = stream.metadata.name.as_deref().unwrap_or_default();
    let namespace = stream.metadata.namespace.as_deref().unwrap_or_default();
    let numbers: Vec<String> = shards.iter().take(NAMED_MAX).map(|id| id.0.to_string()).collect();
    let (annotation, numbers) = (names::ABANDON_SHARDS, numbers.join(","));
    let command = match stores_video(stream) {
        true => format!("delete stream {name} -n {namespace}"),
        false => {
            format!("annotate stream {name} -n {namespace} --overwrite {annotation}={numbers}")
        }
    };
    format!("Restore the volume. If it is gone for good, give up its records: kubectl {command}")
}

//! Shards whose logs are lost, as with their volume.
//!
//! Only a user can tell a lost volume from one that will return, so nothing happens until an annotation names the shards.
//! Abandoned shards are replaced by new ones if they are open, and then removed like expired ones. With a bucket, they stay
//! instead, with the uploaded records. Shards with a remaining replica can be recovered instead (`recovery.rs`).

use std::collections::BTreeSet;

use model::ShardId;
use resource_rules::identity::annotated_shards;
use resource_rules::tiered_storage::TierSettings;
use resource_rules::{Topology, names};
use resources::Stream;

use super::{Observed, ShardFailure};
use crate::manifests::Settings;

/// The most shards that the command in a message names.
const NAMED_MAX: usize = 200;

/// True when the shard's log has failed. A replica on a pod that is not ready may still have the records.
pub(super) fn is_lost(shard: ShardId, topology: &Topology, observed: &Observed) -> bool {
    matches!(observed.failure(shard), Some(ShardFailure::Log(_)))
        && topology.pods_of(shard).all(|pod| observed.pods_ready.contains(pod))
}

pub(super) fn has_survivor(shard: ShardId, topology: &Topology) -> bool {
    topology.placements.get(&shard).is_some_and(|placement| placement.survivor.is_some())
}

/// The shards in an annotation whose logs have failed.
pub(super) fn annotated_and_lost(
    stream: &Stream,
    annotation: &str,
    topology: &Topology,
    observed: &Observed,
) -> BTreeSet<ShardId> {
    let named = annotated_shards(stream, annotation).into_iter().flatten();
    named
        .filter(|id| topology.shards.get(*id).is_some() && is_lost(*id, topology, observed))
        .collect()
}

/// The shards whose logs are given up.
#[derive(Default)]
pub(super) struct Abandoned {
    /// They leave the stream.
    pub(super) removed: BTreeSet<ShardId>,
    /// Their pods create them again from the bucket, closed.
    pub(super) in_bucket: BTreeSet<ShardId>,
}

/// The shards in the annotation, and those whose replacement has begun without a survivor.
pub(super) fn abandoned(
    stream: &Stream,
    topology: &Topology,
    observed: &Observed,
    settings: &Settings,
) -> Abandoned {
    let has_bucket = TierSettings::of(stream, settings.tiered_storage.as_ref()).is_some();
    let is_in_bucket = |id: &ShardId| has_bucket && !topology.placements.contains_key(id);
    let named = annotated_and_lost(stream, names::ABANDON_SHARDS, topology, observed);
    let (in_bucket, mut removed): (_, BTreeSet<_>) = named.into_iter().partition(is_in_bucket);
    removed.extend(topology.shards.being_replaced().filter(|id| !has_survivor(*id, topology)));
    Abandoned { removed, in_bucket }
}

/// An annotation whose shards are all gone or work. It is removed, so that it cannot apply to a later failure.
pub(super) fn finished_annotation(
    stream: &Stream,
    topology: &Topology,
    observed: &Observed,
) -> Option<&'static str> {
    let is_done = |id: &ShardId| {
        let is_checked = observed.check.is_some() && observed.has_majority(topology, *id);
        !topology.pods.contains_key(id) || is_checked && observed.failure(*id).is_none()
    };
    [names::ABANDON_SHARDS, names::RECOVER_SHARDS].into_iter().find(|annotation| {
        annotated_shards(stream, annotation).is_some_and(|named| named.iter().all(is_done))
    })
}

fn kubectl_arguments(stream: &Stream) -> String {
    let name = stream.metadata.name.as_deref().unwrap_or_default();
    format!("stream {name} -n {}", stream.metadata.namespace.as_deref().unwrap_or_default())
}

/// The command that names these shards in an annotation.
pub(super) fn command(stream: &Stream, annotation: &str, shards: &[ShardId]) -> String {
    let numbers: Vec<String> = shards.iter().take(NAMED_MAX).map(|id| id.0.to_string()).collect();
    format!(
        "kubectl annotate {} --overwrite {annotation}={}",
        kubectl_arguments(stream),
        numbers.join(",")
    )
}

/// What a user can do about these shards, whose logs have failed.
pub(super) fn advice(stream: &Stream, topology: &Topology, shards: &[ShardId]) -> String {
    let annotate = |annotation| command(stream, annotation, shards);
    let give_up = "Restore the volume. If it is permanently lost, accept the loss of its records";
    if stream.has_fixed_shards() {
        let stream = kubectl_arguments(stream);
        format!(
            "{give_up}: kubectl annotate {stream} {}=true && kubectl delete {stream}",
            names::ERASE
        )
    } else if shards.iter().all(|shard| topology.wanted_pods(*shard).len() == 1) {
        format!("{give_up}, except those in a bucket: {}", annotate(names::ABANDON_SHARDS))
    } else {
        format!(
            "Restore the volumes. If they are permanently lost, accept the loss of the records that no remaining replica has: {}",
            annotate(names::RECOVER_SHARDS)
        )
    }
}

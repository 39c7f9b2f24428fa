//! The forced recovery of a shard that has lost most of its replicas.
//!
//! ```text
//!  annotation ──► all pods report their logs ──► the placement names the survivor ──► the shard is split
//! ```
//!
//! The survivor closes the shard by itself, and fills the other pods.

use membership::Placement;
use resource_rules::{Topology, names};
use resources::Stream;
use wire::ReplicaInfo;

use super::replicas::{self, RunningReplica};
use super::{Observed, ShardAction, ShardRequest, lost_shards};

/// Names the survivors of the annotated shards. Returns the requests for the logs of these shards.
pub(super) fn choose_survivors(
    stream: &Stream,
    topology: &mut Topology,
    observed: &Observed,
) -> Vec<ShardRequest> {
    let mut shards =
        lost_shards::annotated_and_lost(stream, names::RECOVER_SHARDS, topology, observed);
    shards.retain(|shard| topology.placements.contains_key(shard));
    for shard in &shards {
        if let Some(placement) = topology.placements.get_mut(shard)
            && let Some(remaining) = replicas::remaining(*shard, placement, observed)
            && let Some(survivor) = new_survivor(placement, &remaining)
        {
            placement.recover_from(survivor.member);
            topology.shards.shorten(*shard, survivor.end);
        }
    }
    let request = |shard| {
        let pods = topology.pods_of(shard).cloned().collect();
        ShardRequest { pods, shard, action: ShardAction::Inspect }
    };
    shards.into_iter().map(request).collect()
}

/// The member that an election would prefer, unless a majority is left, or this member has been named already.
fn new_survivor(placement: &Placement, remaining: &[RunningReplica<'_>]) -> Option<ReplicaInfo> {
    let (best, members) = replicas::newest(remaining)?;
    let is_named = placement.survivor == Some(best.member)
        && placement.is_before_recovery(members.generation());
    (!is_named && !replicas::has_quorum(members, remaining)).then_some(best)
}

/// True when a shard is open by the status, although its survivor closes it.
pub(super) fn needs_replacement(topology: &Topology) -> bool {
    topology.shards.owners().any(|shard| lost_shards::has_survivor(shard.id, topology))
}

//! Plans the reshards that lead from the current to the desired shards, in waves of splits and merges.
//!
//! The operator and the standalone server both use the function [`plan`], for shard boundaries changed in a resource,
//! for SplitShard and for UpdateShardCount.

use std::collections::BTreeSet;

use crate::{Boundaries, HashKey, HashKeyRange, Reshard, ShardId, ShardMap};

/// The next wave of reshards from `current` towards `desired`. The reshards of a wave can run concurrently. Empty if
/// nothing is left to do, and while a wave is in progress.
///
/// All splits come before any merge, so that the capacity does not drop in between. The number of waves is logarithmic
/// in the number of boundaries.
#[must_use]
pub fn plan(current: &ShardMap, desired: &Boundaries) -> Vec<Reshard> {
    if current.is_changing() {
        return Vec::new();
    }
    let splits: Vec<Reshard> =
        current.owners().filter_map(|shard| split(shard.id, shard.range, desired)).collect();
    if splits.is_empty() { merges(current, desired) } else { splits }
}

/// Splits a shard at the median of the desired boundaries inside its range; `None` if there are none.
fn split(parent: ShardId, range: HashKeyRange, desired: &Boundaries) -> Option<Reshard> {
    let first = desired.starting().partition_point(|key| *key <= range.starting());
    let end = desired.starting().partition_point(|key| *key <= range.ending());
    let missing = &desired.starting()[first..end];
    missing.get(missing.len() / 2).map(|at| Reshard::Split { parent, at: *at })
}

/// Merges each shard that does not start at a desired boundary into its lower neighbour. Each shard takes part in at
/// most one merge.
fn merges(current: &ShardMap, desired: &Boundaries) -> Vec<Reshard> {
    let desired: BTreeSet<HashKey> = desired.starting().iter().copied().collect();
    let mut merges = Vec::new();
    let mut owners = current.owners().peekable();
    while let Some(lower) = owners.next() {
        let is_surplus = |upper: &&crate::Shard| !desired.contains(&upper.range.starting());
        if let Some(upper) = owners.next_if(is_surplus) {
            merges.push(Reshard::Merge { lower: lower.id, upper: upper.id });
        }
    }
    merges
}

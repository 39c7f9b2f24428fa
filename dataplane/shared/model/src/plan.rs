//! Plans the reshards that lead from the current to the desired shards, in waves of splits and merges.
//!
//! The operator and the standalone server both use the function [`plan`], for shard boundaries changed in a resource,
//! for SplitShard and for UpdateShardCount.

use std::collections::BTreeSet;

use crate::limits::SHARDS_MAX;
use crate::{HashKey, HashKeyRange, ShardId, ShardMap};

/// The starting hash keys of all shards. They increase, and the first is 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Boundaries(Vec<HashKey>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BoundariesError {
    #[error("a stream has 1 to {SHARDS_MAX} shards, not {0}")]
    Count(usize),
    #[error("the first boundary is 0, not {0}")]
    First(HashKey),
    #[error("boundaries increase, but {0} does not")]
    Order(HashKey),
}

impl Boundaries {
    /// # Errors
    /// The keys are not increasing from 0, or too many.
    pub fn new(starting: Vec<HashKey>) -> Result<Boundaries, BoundariesError> {
        match starting.first() {
            Some(_) if SHARDS_MAX as usize * 2 < starting.len() => {
                return Err(BoundariesError::Count(starting.len()));
            }
            None => return Err(BoundariesError::Count(0)),
            Some(first) if *first != HashKey::MIN => return Err(BoundariesError::First(*first)),
            Some(_) => {}
        }
        match starting.windows(2).find(|pair| pair[1] <= pair[0]) {
            Some(pair) => Err(BoundariesError::Order(pair[1])),
            None => Ok(Boundaries(starting)),
        }
    }

    /// `count` ranges of equal size, except for rounding. The boundaries of `count` ranges are also boundaries of
    /// twice as many ranges, so doubling the shard count splits each shard once and merges none.
    ///
    /// # Errors
    /// `Count`.
    pub fn uniform(count: u32) -> Result<Boundaries, BoundariesError> {
        if !(1..=SHARDS_MAX).contains(&count) {
            return Err(BoundariesError::Count(count as usize));
        }
        let count = u128::from(count);
        // 2^128 = width * count + rest, computed without 2^128. For one shard the width wraps to 0, and is not used.
        let width = (u128::MAX / count).wrapping_add((u128::MAX % count + 1) / count);
        let rest = (u128::MAX % count + 1) % count;
        let start = |number: u128| HashKey(number.wrapping_mul(width) + number * rest / count);
        Ok(Boundaries((0..count).map(start).collect()))
    }

    #[must_use]
    pub fn starting(&self) -> &[HashKey] {
        &self.0
    }

    /// The range of each shard.
    pub fn ranges(&self) -> impl Iterator<Item = HashKeyRange> {
        let ends = self.0.iter().skip(1).map(|next| HashKey(next.0 - 1));
        let ends = ends.chain(std::iter::once(HashKey::MAX));
        let range = |(starting, ending): (&HashKey, HashKey)| {
            HashKeyRange::new(*starting, ending).expect("boundaries increase")
        };
        self.0.iter().zip(ends).map(range)
    }

    /// These boundaries and `key`.
    #[must_use]
    pub fn with(&self, key: HashKey) -> Boundaries {
        let mut starting = self.0.clone();
        if let Err(at) = starting.binary_search(&key) {
            starting.insert(at, key);
        }
        Boundaries(starting)
    }

    /// These boundaries without `key`. 0 is never removed.
    #[must_use]
    pub fn without(&self, key: HashKey) -> Boundaries {
        let keep = |starting: &&HashKey| **starting != key || **starting == HashKey::MIN;
        Boundaries(self.0.iter().filter(keep).copied().collect())
    }
}

/// One split or merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reshard {
    /// `parent` becomes two shards, the upper one starting at `at`.
    Split {
        parent: ShardId,
        at: HashKey,
    },
    Merge {
        lower: ShardId,
        upper: ShardId,
    },
}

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
    let first = desired.0.partition_point(|key| *key <= range.starting());
    let end = desired.0.partition_point(|key| *key <= range.ending());
    let missing = &desired.0[first..end];
    missing.get(missing.len() / 2).map(|at| Reshard::Split { parent, at: *at })
}

/// Merges each shard that does not start at a desired boundary into its lower neighbour. Each shard takes part in at
/// most one merge.
fn merges(current: &ShardMap, desired: &Boundaries) -> Vec<Reshard> {
    let desired: BTreeSet<HashKey> = desired.0.iter().copied().collect();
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

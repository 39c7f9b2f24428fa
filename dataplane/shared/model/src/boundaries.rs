//! The division of the hash keys into shards.

use crate::limits::SHARDS_MAX;
use crate::{HashKey, HashKeyRange};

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

//! Gives each record the hash key that determines its shard.

use std::sync::atomic::Ordering;

use aws_protocol::ApiError;
use aws_service::invalid_argument;
use catalog::{Distribution, Stream};
use model::{Attempt, HashKey};

use crate::service::StreamsService;

/// 2^128 divided by the golden ratio. Any number of its multiples is distributed evenly over the hash ring.
const GOLDEN_RATIO: u128 = 0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835;

/// The members of a request that determine the hash key of a record.
#[derive(Clone, Copy)]
pub(crate) struct HashKeySource<'a> {
    /// The hash of the partition key.
    pub(crate) partition_key: Option<HashKey>,
    pub(crate) explicit_hash_key: Option<&'a str>,
    /// For automatic distribution: one of the [`repeatable_hash_keys`].
    pub(crate) repeatable: Option<HashKey>,
}

/// Hash keys for records whose producer chooses none, spread evenly over the hash ring. They are the same in all attempts of a
/// request, whatever shards the stream has by then.
pub fn repeatable_hash_keys(attempt: Attempt, count: usize) -> impl Iterator<Item = HashKey> {
    let step = u128::MAX / count.max(1) as u128;
    (0..count as u128).map(move |position| HashKey(attempt.key.0.wrapping_add(step * position)))
}

impl StreamsService {
    /// The hash key of a record. If the partition key is missing and the stream requires one, it calls `missing` and
    /// returns an arbitrary hash key.
    pub(crate) fn hash_key(
        &self,
        stream: &Stream,
        source: HashKeySource<'_>,
        missing: impl FnOnce(),
    ) -> Result<HashKey, ApiError> {
        match (stream.settings.distribution, source.explicit_hash_key, source.partition_key) {
            (Distribution::Auto, ..) => Ok(source.repeatable.unwrap_or_else(|| self.next_hash_key(stream))),
            (Distribution::UserPartitionKey, _, None) => {
                missing();
                Ok(HashKey::MIN)
            }
            (Distribution::UserPartitionKey, None, Some(hash_key)) => Ok(hash_key),
            (Distribution::UserPartitionKey, Some(text), Some(_)) => text.parse().map_err(|_| {
                invalid_argument(format!(
                    "Invalid ExplicitHashKey. ExplicitHashKey must be in the range: [0, 2^128-1]. Specified value was {text}"
                ))
            }),
        }
    }

    /// The hash key for a record of a stream with automatic distribution. The shards take turns, so that all receive
    /// the same number of records. Within a shard, the hash keys are distributed evenly, so that a split by load
    /// divides the shard in the middle.
    fn next_hash_key(&self, stream: &Stream) -> HashKey {
        let turn = self.turns.fetch_add(1, Ordering::Relaxed);
        let mut owners = stream.shards.owners();
        let at = turn % owners.len().max(1);
        let Some(range) = owners.nth(at).map(|shard| shard.range) else {
            return HashKey::MIN;
        };
        let width = range.ending().0 - range.starting().0;
        let step = (turn as u128).wrapping_mul(GOLDEN_RATIO);
        HashKey(range.starting().0 + width.checked_add(1).map_or(step, |width| step % width))
    }
}

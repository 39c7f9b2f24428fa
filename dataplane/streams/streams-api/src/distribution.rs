//! Gives each record the hash key that determines its shard.

use std::sync::atomic::Ordering;

use aws_protocol::ApiError;
use aws_service::invalid_argument;
use catalog::{Distribution, Stream};
use model::{Attempt, HashKey, RecordNumber, RequestKey};

use crate::service::StreamsService;

/// 2^128 divided by the golden ratio. Any number of its multiples is distributed evenly over the hash ring.
const GOLDEN_RATIO: u128 = 0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835;

/// The members of a request that determine the hash key of a record.
#[derive(Clone, Copy)]
pub(crate) struct HashKeySource<'a> {
    /// The hash of the partition key.
    pub(crate) partition_key: Option<HashKey>,
    pub(crate) explicit_hash_key: Option<&'a str>,
    pub(crate) turn: Turn<'a>,
}

/// What selects the shard of a record with automatic distribution.
#[derive(Clone, Copy)]
pub(crate) enum Turn<'a> {
    /// The number of earlier records in this process.
    Next,
    /// The record's position in its request. All attempts reach the same shards, unless a reshard comes between them.
    InRequest(RequestKey, usize),
    /// The record has the same hash key in each request, as high-water marks demand.
    Numbered(&'a RecordNumber),
}

impl Turn<'_> {
    pub(crate) fn of(attempt: Option<Attempt>, position: usize) -> Turn<'static> {
        attempt.map_or(Turn::Next, |attempt| Turn::InRequest(attempt.key, position))
    }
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
            (Distribution::Auto, ..) => Ok(self.automatic_hash_key(stream, source.turn)),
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
    fn automatic_hash_key(&self, stream: &Stream, turn: Turn<'_>) -> HashKey {
        let turn = match turn {
            Turn::Next => self.turns.fetch_add(1, Ordering::Relaxed),
            Turn::InRequest(key, position) => (key.0 as usize >> 1) + position,
            Turn::Numbered(it) => {
                return HashKey(RequestKey::of(&[&it.producer.0, &it.serial.0]).0);
            }
        };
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

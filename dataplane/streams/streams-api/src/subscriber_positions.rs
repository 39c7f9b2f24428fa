//! How far each fan-out consumer has read each shard. A position outlasts its subscription, but is only in memory.

use std::cmp::max_by_key;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use catalog::Stream;
use model::{ConsumerName, ShardId, StreamUid, UnixMillis};
use serde::{Deserialize, Serialize};

/// Further positions stay unknown.
const POSITIONS_MAX: usize = 100_000;

/// A registered consumer, and a shard of its stream. Gateways exchange keys and positions as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SubscriberKey {
    stream: StreamUid,
    consumer: ConsumerName,
    registered_seconds: u64,
    shard: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubscriberPosition {
    /// The offset of the first record that has not been sent.
    pub next: u64,
    pub client: IpAddr,
    pub updated: UnixMillis,
}

/// Clones share the positions.
#[derive(Clone, Default)]
pub struct SubscriberPositions(Arc<Mutex<HashMap<SubscriberKey, SubscriberPosition>>>);

impl SubscriberKey {
    /// `None` if the stream lacks the consumer or the shard.
    #[must_use]
    pub fn new(stream: &Stream, consumer: &ConsumerName, shard: ShardId) -> Option<SubscriberKey> {
        Some(SubscriberKey {
            stream: stream.uid,
            consumer: consumer.clone(),
            registered_seconds: stream.consumers.get(consumer)?.created.as_seconds(),
            shard: stream.shards.get(shard)?.id.0,
        })
    }
}

impl SubscriberPositions {
    #[must_use]
    pub fn get(&self, key: &SubscriberKey) -> Option<SubscriberPosition> {
        self.lock().get(key).copied()
    }

    #[must_use]
    pub fn all(&self) -> Vec<(SubscriberKey, SubscriberPosition)> {
        self.lock().iter().map(|(key, position)| (key.clone(), *position)).collect()
    }

    /// Stores the position of a subscription in this process. It replaces any other, even if the clock has gone back.
    pub(crate) fn set(&self, key: SubscriberKey, position: SubscriberPosition) {
        self.store(key, position, |known| {
            let has_gone_back = position.next < known.next;
            let updated =
                position.updated.max(UnixMillis(known.updated.0 + u64::from(has_gone_back)));
            SubscriberPosition { updated, ..position }
        });
    }

    /// Stores the position from another gateway, unless a newer one is known.
    pub fn merge(&self, key: SubscriberKey, position: SubscriberPosition) {
        self.store(key, position, |known| max_by_key(position, known, |it| (it.updated, it.next)));
    }

    fn store(
        &self,
        key: SubscriberKey,
        first: SubscriberPosition,
        replace: impl FnOnce(SubscriberPosition) -> SubscriberPosition,
    ) {
        let mut all = self.lock();
        if let Some(known) = all.get_mut(&key) {
            *known = replace(*known);
        } else if all.len() < POSITIONS_MAX {
            all.insert(key, first);
        }
    }

    /// Removes the positions of all consumers and shards that are not in these streams.
    pub fn retain(&self, streams: impl IntoIterator<Item = Arc<Stream>>) {
        let streams: HashMap<_, _> =
            streams.into_iter().map(|stream| (stream.uid, stream)).collect();
        let current = |key: &SubscriberKey| {
            SubscriberKey::new(streams.get(&key.stream)?, &key.consumer, ShardId(key.shard))
        };
        self.lock().retain(|key, _| current(key).as_ref() == Some(key));
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<SubscriberKey, SubscriberPosition>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_position_counts_also_if_the_consumer_or_the_clock_goes_back() {
        let key = SubscriberKey {
            stream: StreamUid(1),
            consumer: "billing".parse().unwrap(),
            registered_seconds: 1,
            shard: 0,
        };
        let at = |next, time| SubscriberPosition {
            next,
            client: [127, 0, 0, 1].into(),
            updated: UnixMillis(time),
        };
        let positions = SubscriberPositions::default();
        positions.merge(key.clone(), at(90, 2_000));
        positions.set(key.clone(), at(5, 1_000));
        positions.merge(key.clone(), at(90, 2_000));
        assert_eq!(positions.get(&key), Some(at(5, 2_001)));
        positions.retain([]);
        assert_eq!(positions.all(), []);
    }
}

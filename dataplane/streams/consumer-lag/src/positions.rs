//! The positions of a consumer in the shards of one stream.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::{Offset, Shard, ShardId, ShardState, UnixMillis};
use streams_api::SubscriberPosition;

pub(crate) const OTHER_STREAM: &str = "the checkpoint is from another stream";
/// A subscriber has skipped the rest of a shard if it has read only descendants for this time.
const SKIP_TIME: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReadPosition {
    /// At the oldest record that has not expired.
    Oldest,
    /// The record with this offset is the next one.
    Before(Offset),
    Finished,
    /// With the reason.
    Unknown(&'static str),
}

/// The position and the worker of each shard.
pub(crate) type ReadPositions = BTreeMap<ShardId, (ReadPosition, Option<String>)>;

pub(crate) fn parents(shard: &Shard) -> impl Iterator<Item = ShardId> {
    shard.parent.into_iter().chain(shard.adjacent_parent)
}

pub(crate) fn ends_before(shard: &Shard, next: Offset) -> bool {
    matches!(shard.state, ShardState::Closed { end, .. } if end <= next)
}

pub(crate) fn of_subscriber(
    shards: &[Shard],
    find: impl Fn(ShardId) -> Option<SubscriberPosition>,
) -> ReadPositions {
    let (mut positions, mut descendants_read) =
        (ReadPositions::new(), BTreeMap::<_, UnixMillis>::new());
    for shard in shards.iter().rev() {
        let (own, below) = (find(shard.id), descendants_read.remove(&shard.id).unwrap_or_default());
        let last_read = own.map_or(below, |own| own.updated.max(below));
        for parent in parents(shard) {
            descendants_read
                .entry(parent)
                .and_modify(|time| *time = last_read.max(*time))
                .or_insert(last_read);
        }
        if let Some(own) = own {
            let is_skipped = SKIP_TIME < last_read.since(own.updated);
            let position = if is_skipped {
                ReadPosition::Finished
            } else {
                ReadPosition::Before(Offset(own.next))
            };
            positions.insert(shard.id, (position, Some(own.client.to_string())));
        }
    }
    positions
}

/// Returns the shards that the consumer still has to read. Consumers read parents before their children, so the ancestors of
/// a known shard are finished, and its descendants are unread. `shards` has parents before their children.
pub(crate) fn unfinished(shards: &[Shard], mut known: ReadPositions) -> ReadPositions {
    let mut ancestors = BTreeSet::new();
    for shard in shards.iter().rev() {
        if known.contains_key(&shard.id) || ancestors.contains(&shard.id) {
            ancestors.extend(parents(shard));
        }
    }
    let mut reached: BTreeSet<_> = known.keys().copied().collect();
    let mut unfinished = ReadPositions::new();
    for shard in shards.iter().filter(|shard| shard.state != ShardState::Pending) {
        let follows = parents(shard).any(|parent| reached.contains(&parent));
        let (position, worker) = known.remove(&shard.id).unzip();
        let position = match position {
            Some(ReadPosition::Finished) if shard.state == ShardState::Open => {
                ReadPosition::Unknown(OTHER_STREAM)
            }
            Some(ReadPosition::Finished) => continue,
            Some(ReadPosition::Before(next)) if ends_before(shard, next) => continue,
            None if ancestors.contains(&shard.id) => continue,
            // All records of a child are meant for the consumer, so those that expire are a loss.
            None | Some(ReadPosition::Oldest) if follows => ReadPosition::Before(Offset::FIRST),
            Some(position) => position,
            None if reached.is_empty() && shard.state != ShardState::Open => continue,
            None => ReadPosition::Unknown("no position is known"),
        };
        if follows {
            reached.insert(shard.id);
        }
        unfinished.insert(shard.id, (position, worker.flatten()));
    }
    unfinished
}

#[cfg(test)]
mod tests {
    use model::HashKeyRange;

    use super::ReadPosition::{Before, Finished, Oldest, Unknown};
    use super::*;

    /// Shard 0 was split into 1 and 2, which were merged into 3. Each closed shard has ten records.
    fn shards() -> [Shard; 4] {
        let shard = |(id, parent, adjacent): (u32, Option<u32>, Option<u32>)| Shard {
            id: ShardId(id),
            range: HashKeyRange::RING,
            parent: parent.map(ShardId),
            adjacent_parent: adjacent.map(ShardId),
            created: UnixMillis(0),
            state: if id == 3 {
                ShardState::Open
            } else {
                ShardState::Closed { at: UnixMillis(0), end: Offset(10) }
            },
        };
        [(0, None, None), (1, Some(0), None), (2, Some(0), None), (3, Some(1), Some(2))].map(shard)
    }

    fn unfinished_of(known: &[(u32, ReadPosition)]) -> Vec<(u32, ReadPosition)> {
        let known = known.iter().map(|(id, position)| (ShardId(*id), (*position, None))).collect();
        unfinished(&shards(), known)
            .into_iter()
            .map(|(id, (position, _))| (id.0, position))
            .collect()
    }

    #[test]
    fn descendants_are_unread_and_ancestors_are_finished() {
        let (first, middle) = (Before(Offset::FIRST), Before(Offset(4)));
        assert_eq!(
            unfinished_of(&[(0, middle)]),
            [(0, middle), (1, first), (2, first), (3, first)]
        );
        assert_eq!(
            unfinished_of(&[(0, Finished), (1, Before(Offset(10)))]),
            [(2, first), (3, first)]
        );
        assert_eq!(unfinished_of(&[(0, Finished), (3, middle)]), [(3, middle)]);
        assert_eq!(unfinished_of(&[(1, Oldest), (3, Oldest)]), [(1, Oldest), (3, first)]);
    }

    #[test]
    fn a_doubt_is_not_taken_for_the_end_of_a_shard() {
        let unknown = Unknown("no position is known");
        assert_eq!(unfinished_of(&[]), [(3, unknown)]);
        assert_eq!(unfinished_of(&[(1, Finished)]), [(2, unknown), (3, Before(Offset::FIRST))]);
        assert_eq!(unfinished_of(&[(3, Finished)]), [(3, Unknown(OTHER_STREAM))]);
    }

    #[test]
    fn a_subscriber_can_skip_the_rest_of_an_ancestor() {
        let at = |time| SubscriberPosition {
            next: 4,
            client: [127, 0, 0, 1].into(),
            updated: UnixMillis(time),
        };
        for (time, wanted) in [(60_000, Before(Offset(4))), (60_001, Finished)] {
            let times = [Some(0), None, None, Some(time)];
            assert_eq!(
                of_subscriber(&shards(), |id| times[id.0 as usize].map(at))[&ShardId(0)].0,
                wanted
            );
        }
    }
}

//! The steps of a reshard in progress: open the children's logs, close the parents' logs, finish.
//!
//! A parent is closed only after its children are open, because once it is closed, writes wait for the children.
//! Each split and merge finishes by itself, so a damaged shard holds up no other.
//! Every step can be repeated. After a crash, a new process therefore starts with an empty [`LogStates`], asks for the
//! next step and continues.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Offset, ShardId, ShardMap, ShardState, UnixMillis};

/// The state of a shard's log, as reported by the process that serves the shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogState {
    /// The log accepts records.
    Open,
    /// The log accepts no more records.
    Closed {
        /// The offset after the last record.
        end: Offset,
        at: UnixMillis,
    },
    /// The log does not open, so it cannot be closed.
    Failed,
}

/// The known states. The state of a missing shard has not been reported yet.
pub type LogStates = BTreeMap<ShardId, LogState>;

/// The next step of a reshard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReshardStep {
    /// Create and open the logs of these children.
    OpenChildren(Vec<ShardId>),
    /// Close the logs of these parents.
    CloseParents(Vec<ShardId>),
    /// Store this map, in which the children own the hash keys of their parents.
    Finish(ShardMap),
    /// Only reshards with a failed parent are left, such as this one. Their other parents stay open.
    Blocked(ShardId),
}

impl ShardMap {
    /// The next step of the reshard, or of the stream's creation, that is in progress.
    #[must_use]
    pub fn next_step(&self, logs: &LogStates) -> ReshardStep {
        let restored = Vec::from_iter(self.being_restored().iter().map(|shard| shard.id));
        let parents_of = |child: ShardId| {
            let parents = self
                .get(child)
                .map(|it| [it.parent, it.adjacent_parent])
                .into_iter()
                .flatten()
                .flatten();
            parents.filter(|id| self.get(*id).is_some_and(|it| it.state == ShardState::Closing))
        };
        let has_failed = |id: &ShardId| logs.get(id) == Some(&LogState::Failed);
        let (pending, blocked): (Vec<_>, Vec<_>) = self
            .in_state(ShardState::Pending)
            .into_iter()
            .partition(|id| !parents_of(*id).any(|it| has_failed(&it)));
        if pending.is_empty()
            && let Some(failed) = blocked.into_iter().flat_map(parents_of).find(has_failed)
        {
            return ReshardStep::Blocked(failed);
        }
        let children = &pending[restored.len()..];
        if children.iter().any(|child| logs.get(child) != Some(&LogState::Open))
            || !restored.iter().all(|shard| logs.contains_key(shard))
        {
            return ReshardStep::OpenChildren(pending);
        }
        // The restored shards can only be closed together, because no shard owns their hash keys.
        let reshards = match restored.is_empty() {
            true => {
                BTreeSet::from_iter(children.iter().map(|child| Vec::from_iter(parents_of(*child))))
            }
            false => BTreeSet::from([restored]),
        };
        let end_of = |parent: &ShardId| match logs.get(parent)? {
            LogState::Closed { end, at } => Some((*parent, *end, *at)),
            LogState::Open | LogState::Failed => None,
        };
        let done = Vec::from_iter(
            reshards
                .iter()
                .filter_map(|parents| parents.iter().map(end_of).collect::<Option<Vec<_>>>()),
        );
        if done.is_empty() && !reshards.is_empty() {
            return ReshardStep::CloseParents(reshards.into_iter().flatten().collect());
        }
        let mut finished = self.clone();
        finished.finish(&done.concat());
        ReshardStep::Finish(finished)
    }

    /// The shards in this state, by id.
    #[must_use]
    pub fn in_state(&self, state: ShardState) -> Vec<ShardId> {
        self.shards().iter().filter(|shard| shard.state == state).map(|shard| shard.id).collect()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::{Boundaries, plan};

    const NOW: UnixMillis = UnixMillis(1_700_000_000_000);

    /// The logs on disk, and a process that carries out steps and may crash after any part of one.
    struct Process {
        on_disk: LogStates,
        known: LogStates,
        /// The number of shards that the process handles before each crash.
        until_crash: std::vec::IntoIter<usize>,
        left: usize,
    }

    impl Process {
        fn new(crashes: Vec<usize>) -> Process {
            let mut until_crash = crashes.into_iter();
            let left = until_crash.next().unwrap_or(usize::MAX);
            Process { on_disk: LogStates::new(), known: LogStates::new(), until_crash, left }
        }

        /// Brings these logs into a state, one by one. After a crash the process knows no states.
        fn carry_out(&mut self, shards: &[ShardId], state: LogState) {
            for shard in shards {
                if self.left == 0 {
                    self.left = self.until_crash.next().unwrap_or(usize::MAX);
                    self.known.clear();
                    return;
                }
                self.left -= 1;
                let log = self.on_disk.entry(*shard).or_insert(state);
                // Closing a log again changes neither its end nor its closing time.
                if *log == LogState::Open {
                    *log = state;
                }
                self.known.insert(*shard, *log);
            }
        }

        fn finish(&mut self, mut map: ShardMap) -> ShardMap {
            loop {
                match map.next_step(&self.known) {
                    ReshardStep::OpenChildren(children) => {
                        assert_eq!(children, map.in_state(ShardState::Pending));
                        self.carry_out(&children, LogState::Open);
                    }
                    ReshardStep::CloseParents(parents) => {
                        let children = map.in_state(ShardState::Pending);
                        let children = &children[map.being_restored().len()..];
                        let is_open = |child| self.on_disk.get(child) == Some(&LogState::Open);
                        assert!(
                            children.iter().all(is_open),
                            "closed before its children are open"
                        );
                        self.carry_out(&parents, LogState::Closed { end: Offset(9), at: NOW });
                    }
                    ReshardStep::Finish(finished) => {
                        map = finished;
                        self.known.clear();
                        if !map.is_changing() {
                            return map;
                        }
                    }
                    ReshardStep::Blocked(_) => unreachable!("no log fails"),
                }
            }
        }
    }

    proptest! {
        #[test]
        fn a_crash_after_any_step_is_continued(
            from in 1..20_u32,
            to in 1..20_u32,
            crashes in prop::collection::vec(0..20_usize, 0..10),
        ) {
            let desired = Boundaries::uniform(to).unwrap();
            let mut process = Process::new(crashes);
            let new = ShardMap::new(&Boundaries::uniform(from).unwrap(), NOW);
            let mut map = process.finish(new);
            loop {
                let wave = plan(&map, &desired);
                if wave.is_empty() {
                    break;
                }
                wave.iter().for_each(|reshard| map.begin(reshard, NOW));
                map = process.finish(map);
                for shard in map.shards() {
                    let is_open = process.on_disk[&shard.id] == LogState::Open;
                    prop_assert_eq!(shard.state == ShardState::Open, is_open);
                }
            }
            prop_assert_eq!(map.boundaries(), Some(desired));
        }

        #[test]
        fn a_restore_closes_all_earlier_shards_also_those_of_an_unfinished_reshard(
            from in 1..20_u32,
            to in 1..20_u32,
            crashes in prop::collection::vec(0..20_usize, 0..10),
        ) {
            let new = ShardMap::new(&Boundaries::uniform(from).unwrap(), NOW);
            prop_assert!(new.being_restored().is_empty());
            let mut earlier = Process::new(Vec::new()).finish(new);
            let wave = plan(&earlier, &Boundaries::uniform(to).unwrap());
            wave.iter().for_each(|reshard| earlier.begin(reshard, NOW));
            let (restored, boundaries) = earlier.clone().restored(NOW).unwrap();
            prop_assert_eq!(restored.being_restored().len(), earlier.shards().len());
            let map = Process::new(crashes).finish(restored);
            prop_assert_eq!(map.owners().len(), 2 * boundaries.starting().len());
            prop_assert!(map.boundaries().is_some());
            for shard in earlier.shards() {
                let closed = ShardState::Closed { end: Offset(9), at: NOW };
                prop_assert_eq!(map.get(shard.id), Some(&crate::Shard { state: closed, ..shard.clone() }));
            }
        }
    }

    fn resharding(from: u32, to: u32) -> ShardMap {
        let uniform = |count| Boundaries::uniform(count).unwrap();
        let mut map = Process::new(Vec::new()).finish(ShardMap::new(&uniform(from), NOW));
        plan(&map, &uniform(to)).iter().for_each(|reshard| map.begin(reshard, NOW));
        map
    }

    fn ids(numbers: impl IntoIterator<Item = u32>) -> Vec<ShardId> {
        numbers.into_iter().map(ShardId).collect()
    }

    #[test]
    fn each_split_finishes_when_its_own_parent_is_closed() {
        let (map, mut logs) = (resharding(2, 4), LogStates::new());
        assert_eq!(map.next_step(&logs), ReshardStep::OpenChildren(ids(2..6)));
        logs.extend((2..6).map(|child| (ShardId(child), LogState::Open)));
        assert_eq!(map.next_step(&logs), ReshardStep::CloseParents(ids(0..2)));
        logs.insert(ShardId(0), LogState::Closed { end: Offset(9), at: NOW });
        logs.insert(ShardId(1), LogState::Open);
        let ReshardStep::Finish(map) = map.next_step(&logs) else { panic!("one is closed") };
        assert_eq!(Vec::from_iter(map.owners().map(|it| it.id)), ids([2, 3, 1]));
        assert_eq!(map.next_step(&logs), ReshardStep::CloseParents(ids([1])));
        logs.insert(ShardId(1), LogState::Closed { end: Offset(3), at: NOW });
        let ReshardStep::Finish(finished) = map.next_step(&logs) else { panic!("all are closed") };
        assert_eq!(finished.boundaries(), Boundaries::uniform(4).ok());
        let closed = |id| finished.get(ShardId(id)).map(|shard| shard.state);
        assert_eq!(closed(1), Some(ShardState::Closed { at: NOW, end: Offset(3) }));
    }

    #[test]
    fn the_neighbour_of_a_failed_shard_stays_open_and_other_merges_finish() {
        let (map, mut logs) = (resharding(4, 2), LogStates::from([(ShardId(0), LogState::Failed)]));
        assert_eq!(map.next_step(&logs), ReshardStep::OpenChildren(ids([5])));
        logs.insert(ShardId(5), LogState::Open);
        assert_eq!(map.next_step(&logs), ReshardStep::CloseParents(ids([2, 3])));
        logs.extend(
            ids([2, 3]).into_iter().map(|id| (id, LogState::Closed { end: Offset(9), at: NOW })),
        );
        let ReshardStep::Finish(map) = map.next_step(&logs) else { panic!("both are closed") };
        assert_eq!(Vec::from_iter(map.owners().map(|it| it.id)), ids([0, 1, 5]));
        assert_eq!(map.next_step(&logs), ReshardStep::Blocked(ShardId(0)));
    }

    #[test]
    fn two_forks_of_one_map_share_no_new_id() {
        let map = resharding(3, 2);
        let new_ids = |after_ms| {
            let forked = map.clone().forked(UnixMillis(NOW.0 + after_ms)).unwrap();
            assert_eq!(forked.in_state(ShardState::Open), []);
            BTreeSet::from_iter(forked.in_state(ShardState::Pending))
        };
        let (first, second) = (new_ids(0), new_ids(60_000));
        assert!(first.is_disjoint(&second));
        assert!(first.iter().chain(&second).all(|id| map.next_id() + 1_000 <= id.0));
    }
}

//! The steps of a reshard in progress: open the children's logs, close the parents' logs, finish.
//!
//! A parent is closed only after its children are open, because once it is closed, writes wait for the children.
//! Every step can be repeated. After a crash, a new process therefore starts with an empty [`LogStates`], asks for the
//! next step and continues.

use std::collections::BTreeMap;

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
}

impl ShardMap {
    /// The next step of the reshard, or of the stream's creation, that is in progress.
    #[must_use]
    pub fn next_step(&self, logs: &LogStates) -> ReshardStep {
        let mut parents = Vec::from_iter(self.being_restored().iter().map(|shard| shard.id));
        let pending = self.in_state(ShardState::Pending);
        let (restored, children) = pending.split_at(parents.len());
        if children.iter().any(|child| logs.get(child) != Some(&LogState::Open))
            || !restored.iter().all(|shard| logs.contains_key(shard))
        {
            return ReshardStep::OpenChildren(pending);
        }
        parents.extend(self.in_state(ShardState::Closing));
        let closed = parents.iter().filter_map(|parent| match logs.get(parent)? {
            LogState::Closed { end, at } => Some((*parent, *end, *at)),
            LogState::Open => None,
        });
        let closed: Vec<_> = closed.collect();
        if closed.len() < parents.len() {
            return ReshardStep::CloseParents(parents);
        }
        let mut finished = self.clone();
        finished.finish(&closed);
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
                        assert!(!map.is_changing());
                        self.known.clear();
                        return map;
                    }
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

    #[test]
    fn a_reshard_finishes_only_when_all_parents_are_closed() {
        let uniform = |count| Boundaries::uniform(count).unwrap();
        let mut process = Process::new(Vec::new());
        let mut map = process.finish(ShardMap::new(&uniform(2), NOW));
        plan(&map, &uniform(4)).iter().for_each(|reshard| map.begin(reshard, NOW));
        let [parents, children] = [vec![ShardId(0), ShardId(1)], (2..6).map(ShardId).collect()];
        let mut logs = LogStates::new();
        assert_eq!(map.next_step(&logs), ReshardStep::OpenChildren(children));
        logs.extend((2..6).map(|child| (ShardId(child), LogState::Open)));
        assert_eq!(map.next_step(&logs), ReshardStep::CloseParents(parents.clone()));
        logs.insert(ShardId(0), LogState::Closed { end: Offset(9), at: NOW });
        logs.insert(ShardId(1), LogState::Open);
        assert_eq!(map.next_step(&logs), ReshardStep::CloseParents(parents));
        logs.insert(ShardId(1), LogState::Closed { end: Offset(3), at: NOW });
        let ReshardStep::Finish(finished) = map.next_step(&logs) else { panic!("all are closed") };
        assert_eq!(finished.boundaries(), Some(uniform(4)));
        let closed = |id| finished.get(ShardId(id)).map(|shard| shard.state);
        assert_eq!(closed(1), Some(ShardState::Closed { at: NOW, end: Offset(3) }));
    }
}

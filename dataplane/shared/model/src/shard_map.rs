//! The shards of one stream: their hash key ranges, parents and states.
//!
//! A reshard changes the map in two steps. Each new map is stored before the next step:
//!
//! ```text
//!            begin                     finish
//!  parent    Open ──────► Closing ───────────────► Closed
//!  child                  Pending ───────────────► Open
//!                         (the parent's log is closed, so its end is final)
//! ```
//!
//! At any time, exactly one open or closing shard owns each hash key. While a stream is created, none does: all shards are
//! pending, also those that a restore then closes.

use crate::{Boundaries, HashKey, HashKeyRange, Offset, ShardId, UnixMillis};

/// The fewest ids that a restore leaves out. Consumers may know shards that came after the restored state.
const RESTORE_ID_GAP_MIN: u32 = 1_000;
/// The time adds up to this number, so that two restores of one state get different ids too. Tables and leases name shards
/// only by their ids.
const RESTORE_ID_GAP_SPREAD: u64 = 4_000_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shard {
    /// Ids are never reused.
    pub id: ShardId,
    pub range: HashKeyRange,
    /// The shard that was split, or the lower of two merged shards.
    pub parent: Option<ShardId>,
    /// The upper of two merged shards.
    pub adjacent_parent: Option<ShardId>,
    /// At least a second after the parents were created.
    pub created: UnixMillis,
    pub state: ShardState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShardState {
    /// A child of a reshard that has begun. Its log may not exist yet.
    Pending,
    Open,
    /// Accepts records until its log is closed.
    Closing,
    /// Can be read until its records expire.
    Closed {
        at: UnixMillis,
        /// The offset after the last record.
        end: Offset,
    },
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

/// All shards of one stream, except expired ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardMap {
    /// Sorted by id.
    shards: Vec<Shard>,
    next_id: u32,
    /// The open and closing shards as indices into `shards`, by starting hash key. Derived from `shards`.
    owners: Vec<usize>,
}

/// The parts of a stored shard map contradict each other.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShardMapError {
    #[error("shard ids are not increasing below the next one, {next_id}")]
    Ids { next_id: u32 },
    #[error("not exactly one shard owns the hash keys around {0}")]
    Ring(HashKey),
}

impl ShardMap {
    /// The map of a new stream: one pending shard for each range.
    #[must_use]
    pub fn new(boundaries: &Boundaries, created: UnixMillis) -> ShardMap {
        let mut map = ShardMap { shards: Vec::new(), next_id: 0, owners: Vec::new() };
        for range in boundaries.ranges() {
            map.add(range, None, None, created);
        }
        map
    }

    /// The map of a stream that takes over these shards, and the boundaries that they had. Each open shard gets two
    /// children: the KCL takes an only child for that of a merge, and would wait for its other parent.
    #[must_use]
    pub fn restored(mut self, now: UnixMillis) -> Option<(ShardMap, Boundaries)> {
        let mut parents = self.in_state(ShardState::Closing);
        parents.extend(self.being_restored().iter().map(|shard| shard.id));
        self.finish(&Vec::from_iter(parents.into_iter().map(|id| (id, Offset::FIRST, now))));
        let boundaries = self.boundaries()?;
        Some((self.forked(now)?.pending(), boundaries))
    }

    /// The map of a stream that continues from a copy of its logs: all open shards begin to close, and their children get ids
    /// that no other copy has. `None` if no ids are left.
    #[must_use]
    pub fn forked(mut self, now: UnixMillis) -> Option<ShardMap> {
        let gap = RESTORE_ID_GAP_MIN + (now.0 % RESTORE_ID_GAP_SPREAD) as u32;
        self.next_id = self.next_id.checked_add(gap).filter(|id| *id < u32::MAX / 8 * 7)?;
        self.in_state(ShardState::Pending).into_iter().for_each(|id| self.renumber_pending(id));
        self.in_state(ShardState::Open).into_iter().for_each(|id| self.begin_halving(id, now));
        Some(self)
    }

    /// The same shards, whose logs all have to be opened first.
    #[must_use]
    pub fn pending(mut self) -> ShardMap {
        self.shards.iter_mut().for_each(|shard| shard.state = ShardState::Pending);
        self.index_owners();
        self
    }

    /// The pending shards of a [restored](Self::restored) map that are closed once their logs exist.
    #[must_use]
    pub fn being_restored(&self) -> &[Shard] {
        // The newest shards cover the ring, which has 2^128 keys.
        let mut keys = 0_u128;
        let completes_ring = |shard: &Shard| {
            keys = keys
                .wrapping_add(shard.range.ending().0 - shard.range.starting().0)
                .wrapping_add(1);
            keys == 0
        };
        match self.owners.is_empty() {
            true => &self.shards[..self.shards.iter().rposition(completes_ring).unwrap_or(0)],
            false => &[],
        }
    }

    /// Builds a map from its stored parts.
    ///
    /// # Errors
    /// The parts contradict each other.
    pub fn from_parts(shards: Vec<Shard>, next_id: u32) -> Result<ShardMap, ShardMapError> {
        let increasing = shards.windows(2).all(|pair| pair[0].id < pair[1].id);
        let below_next = shards.last().is_none_or(|last| last.id.0 < next_id);
        if !increasing || !below_next {
            return Err(ShardMapError::Ids { next_id });
        }
        let mut map = ShardMap { shards, next_id, owners: Vec::new() };
        map.index_owners();
        map.check_ring()?;
        Ok(map)
    }

    #[must_use]
    pub fn next_id(&self) -> u32 {
        self.next_id
    }

    /// All shards, sorted by id.
    #[must_use]
    pub fn shards(&self) -> &[Shard] {
        &self.shards
    }

    #[must_use]
    pub fn get(&self, id: ShardId) -> Option<&Shard> {
        let at = self.shards.binary_search_by_key(&id, |shard| shard.id).ok()?;
        self.shards.get(at)
    }

    /// The open and closing shards, by starting hash key.
    pub fn owners(&self) -> impl ExactSizeIterator<Item = &Shard> {
        self.owners.iter().map(|at| &self.shards[*at])
    }

    /// The shard that accepts records for `key`. `None` while a new stream's shards are pending.
    #[must_use]
    #[inline]
    pub fn route(&self, key: HashKey) -> Option<&Shard> {
        let behind = self.owners.partition_point(|at| self.shards[*at].range.starting() <= key);
        let owner = self.owners.get(behind.checked_sub(1)?)?;
        Some(&self.shards[*owner])
    }

    /// The boundaries of the open and closing shards; `None` while a new stream's shards are pending.
    #[must_use]
    pub fn boundaries(&self) -> Option<Boundaries> {
        Boundaries::new(self.owners().map(|shard| shard.range.starting()).collect()).ok()
    }

    pub fn children(&self, id: ShardId) -> impl Iterator<Item = &Shard> {
        let is_child =
            move |shard: &&Shard| shard.parent == Some(id) || shard.adjacent_parent == Some(id);
        self.shards.iter().filter(is_child)
    }

    /// True while a reshard, or the creation of the stream, is in progress.
    #[must_use]
    pub fn is_changing(&self) -> bool {
        self.shards
            .iter()
            .any(|shard| matches!(shard.state, ShardState::Pending | ShardState::Closing))
    }

    /// Adds a reshard's children as pending, and marks its parents as closing.
    ///
    /// # Panics
    /// The reshard was not planned for this map by [`plan`](crate::plan()).
    pub fn begin(&mut self, reshard: &Reshard, now: UnixMillis) {
        match *reshard {
            Reshard::Split { parent, at } => {
                let (range, created) = self.start_closing(parent);
                let (lower, upper) = range.split(at).expect("a planned split is inside the range");
                let created = after(created, now);
                self.add(lower, Some(parent), None, created);
                self.add(upper, Some(parent), None, created);
            }
            Reshard::Merge { lower, upper } => {
                let (lower_range, lower_created) = self.start_closing(lower);
                let (upper_range, upper_created) = self.start_closing(upper);
                let range =
                    lower_range.merge(upper_range).expect("a planned merge is of neighbours");
                let created = after(lower_created.max(upper_created), now);
                self.add(range, Some(lower), Some(upper), created);
            }
        }
        self.index_owners();
    }

    /// Marks these parents as closed, and opens each pending shard whose parents are all closed. A new stream's shards
    /// have no parents.
    pub fn finish(&mut self, closed: &[(ShardId, Offset, UnixMillis)]) {
        for (id, end, at) in closed {
            if let Some(parent) = self.shards.iter_mut().find(|shard| shard.id == *id)
                && matches!(parent.state, ShardState::Closing | ShardState::Pending)
            {
                parent.state = ShardState::Closed { at: *at, end: *end };
            }
        }
        let is_closed = |id: Option<ShardId>| {
            let parent = id.and_then(|id| self.get(id));
            parent.is_none_or(|parent| matches!(parent.state, ShardState::Closed { .. }))
        };
        let ready: Vec<usize> = (0..self.shards.len())
            .filter(|at| {
                let shard = &self.shards[*at];
                let parents_closed = is_closed(shard.parent) && is_closed(shard.adjacent_parent);
                shard.state == ShardState::Pending && parents_closed
            })
            .collect();
        for at in ready {
            self.shards[at].state = ShardState::Open;
        }
        self.index_owners();
    }

    /// Removes shards that were closed before `horizon`, and returns their ids. All their records have expired.
    pub fn forget_closed_before(&mut self, horizon: UnixMillis) -> Vec<ShardId> {
        let expired =
            |shard: &Shard| matches!(shard.state, ShardState::Closed { at, .. } if at < horizon);
        let forgotten = self.shards.iter().filter(|shard| expired(shard)).map(|s| s.id).collect();
        self.shards.retain(|shard| !expired(shard));
        self.index_owners();
        forgotten
    }

    /// Begins to replace an open shard, whose log is lost, by a child with the same hash keys. A new log for the same
    /// shard would repeat sequence numbers.
    ///
    /// # Panics
    /// The shard is not open.
    pub fn begin_replacement(&mut self, id: ShardId, now: UnixMillis) {
        let (range, created) = self.start_closing(id);
        self.add(range, Some(id), None, after(created, now));
        self.index_owners();
    }

    /// Begins to split an open shard in the middle. A shard with a single hash key is replaced instead.
    ///
    /// # Panics
    /// The shard is not open.
    pub fn begin_halving(&mut self, parent: ShardId, now: UnixMillis) {
        let range = self.get(parent).expect("the shard is open").range;
        match range.starting() < range.ending() {
            true => {
                let at = HashKey(range.starting().0.midpoint(range.ending().0) + 1);
                self.begin(&Reshard::Split { parent, at }, now);
            }
            false => self.begin_replacement(parent, now),
        }
    }

    /// The shards whose replacement has begun and not finished.
    pub fn being_replaced(&self) -> impl Iterator<Item = ShardId> {
        let pending = self.shards.iter().filter(|shard| shard.state == ShardState::Pending);
        let parents = pending.filter_map(|child| Some((self.get(child.parent?)?, child)));
        let parents = parents.filter(|(parent, _)| parent.state == ShardState::Closing);
        parents.filter(|(parent, child)| parent.range == child.range).map(|(parent, _)| parent.id)
    }

    /// Gives a pending shard a new id, so that it gets new logs. It has no records yet.
    pub fn renumber_pending(&mut self, id: ShardId) {
        let is_it = |shard: &Shard| shard.id == id && shard.state == ShardState::Pending;
        let Some(at) = self.shards.iter().position(is_it) else { return };
        let Shard { range, parent, adjacent_parent, created, .. } = self.shards.remove(at);
        self.add(range, parent, adjacent_parent, created);
        self.index_owners();
    }

    /// Moves the end of a closed shard whose last records are lost.
    pub fn shorten(&mut self, id: ShardId, remaining_end: Offset) {
        let shard = self.shards.iter_mut().find(|shard| shard.id == id);
        if let Some(Shard { state: ShardState::Closed { end, .. }, .. }) = shard {
            *end = remaining_end.min(*end);
        }
    }

    /// Removes a closed shard whose log is lost. Its replacement becomes the child of its parents.
    pub fn forget_lost(&mut self, id: ShardId) {
        let is_closed = |shard: &&Shard| matches!(shard.state, ShardState::Closed { .. });
        let Some(lost) = self.get(id).filter(is_closed).cloned() else { return };
        self.shards.retain(|shard| shard.id != id);
        let is_replacement = |it: &&mut Shard| it.parent == Some(id) && it.range == lost.range;
        if let Some(replacement) = self.shards.iter_mut().find(is_replacement) {
            (replacement.parent, replacement.adjacent_parent) = (lost.parent, lost.adjacent_parent);
        }
        self.index_owners();
    }

    fn add(
        &mut self,
        range: HashKeyRange,
        parent: Option<ShardId>,
        adjacent_parent: Option<ShardId>,
        created: UnixMillis,
    ) {
        let id = ShardId(self.next_id);
        self.next_id += 1;
        let state = ShardState::Pending;
        self.shards.push(Shard { id, range, parent, adjacent_parent, created, state });
    }

    fn start_closing(&mut self, id: ShardId) -> (HashKeyRange, UnixMillis) {
        let shard = self.shards.iter_mut().find(|shard| shard.id == id);
        let shard = shard.expect("a planned reshard is of shards in the map");
        assert!(shard.state == ShardState::Open, "a planned reshard is of open shards");
        shard.state = ShardState::Closing;
        (shard.range, shard.created)
    }

    fn index_owners(&mut self) {
        let owns = |shard: &Shard| matches!(shard.state, ShardState::Open | ShardState::Closing);
        self.owners = (0..self.shards.len()).filter(|at| owns(&self.shards[*at])).collect();
        let shards = &self.shards;
        self.owners.sort_by_key(|at| shards[*at].range.starting());
    }

    /// Checks that exactly one shard owns each hash key, or that all shards of a new stream are pending.
    fn check_ring(&self) -> Result<(), ShardMapError> {
        let mut covered: Option<HashKeyRange> = None;
        for shard in self.owners() {
            let next = match covered {
                None => Some(shard.range).filter(|range| range.starting() == HashKey::MIN),
                Some(covered) => covered.merge(shard.range),
            };
            covered = Some(next.ok_or(ShardMapError::Ring(shard.range.starting()))?);
        }
        match covered {
            None | Some(HashKeyRange::RING) => Ok(()),
            Some(covered) => Err(ShardMapError::Ring(covered.ending())),
        }
    }
}

/// A child's creation time: now, but at least in the second after its parents' creation, because sequence numbers of
/// a child must be larger than those of its parents.
fn after(parents_created: UnixMillis, now: UnixMillis) -> UnixMillis {
    now.max(UnixMillis((parents_created.as_seconds() + 1) * 1_000))
}

#[cfg(test)]
mod tests;

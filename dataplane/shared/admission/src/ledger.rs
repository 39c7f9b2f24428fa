//! Decides who gets memory, and who loses it. It has no clock, and never waits.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::client::{Client, Parties};

/// The largest claim of each lane, and the lane's part of the budget in eighths.
const LANES: [(usize, usize); 3] = [(512 << 10, 1), (4 << 20, 1), (usize::MAX, 6)];
/// A transfer has stalled if it makes no progress for this time, and is slow if it takes longer.
pub(crate) const PATIENCE: Duration = Duration::from_secs(4);
/// Progress is to move this part of the memory that the transfer holds. So a byte now and then keeps no megabytes.
const PROGRESS_DIVISOR: usize = 128;

pub(crate) type ClaimId = u64;

pub(crate) struct Ledger {
    lanes: [Lane; LANES.len()],
    entries: BTreeMap<ClaimId, Entry>,
    /// The bytes that each namespace, caller and connection holds.
    held_by: HashMap<u64, usize>,
    next_id: ClaimId,
}

struct Lane {
    capacity: usize,
    used: usize,
    waiting: BTreeSet<ClaimId>,
}

struct Entry {
    client: Arc<Client>,
    parties: Parties,
    expected: usize,
    held: usize,
    /// The lane for its size, until it holds memory. Then the lane that has this memory.
    lane: usize,
    /// The size to which the claim waits to grow.
    wanted: Option<(usize, oneshot::Sender<()>)>,
    /// False for bytes that existed before their claim.
    has_grown: bool,
    transfer: Option<Transfer>,
}

pub(crate) enum Growth {
    Done,
    /// The receiver fails if the claim is evicted.
    Waits(oneshot::Receiver<()>),
    Refused,
}

/// The state of a claim whose memory is freed at the pace of its client.
struct Transfer {
    began: Instant,
    progressed: Instant,
    /// The bytes since the last progress.
    moved: usize,
    /// Set while the server keeps the client waiting. That time does not count against the client.
    paused: Option<Instant>,
}

/// Why a client has lost its memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Eviction {
    Stalled,
    OverShare,
}

impl Ledger {
    pub(crate) fn new(bytes: usize) -> Ledger {
        let lane = |(_, eighths)| Lane {
            capacity: bytes / 8 * eighths,
            used: 0,
            waiting: BTreeSet::new(),
        };
        let (entries, held_by) = Default::default();
        Ledger { lanes: LANES.map(lane), entries, held_by, next_id: 0 }
    }

    /// Adds a claim that holds nothing yet.
    pub(crate) fn open(&mut self, client: &Arc<Client>, expected: usize) -> ClaimId {
        let entry = Entry {
            client: Arc::clone(client),
            parties: client.parties(),
            expected,
            held: 0,
            lane: LANES.partition_point(|(largest, _)| *largest < expected),
            wanted: None,
            has_grown: false,
            transfer: None,
        };
        self.next_id += 1;
        self.entries.insert(self.next_id, entry);
        self.next_id
    }

    pub(crate) fn close(&mut self, id: ClaimId) {
        self.remove(id);
        self.admit_waiting();
    }

    pub(crate) fn grow(&mut self, id: ClaimId, bytes: usize, now: Instant) -> Growth {
        let Some(entry) = self.entries.get_mut(&id) else { return Growth::Refused };
        entry.has_grown = true;
        let entry = &self.entries[&id];
        if let Some(lane) = self.find_lane(entry, self.awaited_lanes()) {
            let has_moved = 0 < entry.held && lane != entry.lane;
            self.hold(id, lane, bytes);
            if has_moved {
                self.admit_waiting();
            }
            return Growth::Done;
        }
        // The uploads on a connection of HTTP/2 share its window. The unread bytes of one that waits would stop the others.
        let connection = entry.parties[2];
        let mut others = self.entries.iter().filter(|(other, _)| **other != id);
        if 0 < self.held_beside(entry)[2]
            && others.any(|(_, it)| it.parties[2] == connection && it.is_upload())
        {
            return Growth::Refused;
        }
        let (lane, (sender, receiver)) = (entry.lane, oneshot::channel());
        let entry = self.entry(id);
        entry.wanted = Some((bytes, sender));
        entry.transfer.iter_mut().for_each(|transfer| transfer.paused = Some(now));
        self.lanes[lane].waiting.insert(id);
        // It may be entitled to go before those that wait already.
        self.admit_waiting();
        Growth::Waits(receiver)
    }

    /// Counts the expected size of a claim if it fits. It does not queue, because the bytes exist.
    pub(crate) fn take(&mut self, id: ClaimId) -> bool {
        self.hold_expected(id, [false; _])
    }

    /// Counts the expected size of a claim if it fits, and passes no claim that waits.
    pub(crate) fn try_reserve(&mut self, id: ClaimId) -> bool {
        self.hold_expected(id, self.awaited_lanes())
    }

    fn hold_expected(&mut self, id: ClaimId, closed: [bool; LANES.len()]) -> bool {
        let entry = &self.entries[&id];
        let (lane, bytes) = (self.find_lane(entry, closed), entry.expected);
        lane.map(|lane| self.hold(id, lane, bytes)).is_some()
    }

    /// Counts the true size of a claim in its lane, even if that is more than the claim has got.
    pub(crate) fn settle(&mut self, id: ClaimId, bytes: usize) {
        let Some(entry) = self.remove(id) else { return };
        let lane = entry.lane;
        self.entries.insert(id, Entry { expected: bytes, held: 0, has_grown: false, ..entry });
        self.hold(id, lane, bytes);
        self.admit_waiting();
    }

    pub(crate) fn overdraw(&mut self, id: ClaimId) {
        let Entry { lane, expected, .. } = self.entries[&id];
        self.hold(id, lane, expected);
    }

    /// The size for a claim that can do with any size. Such claims leave a third of each lane to the others, and each takes a
    /// third of the rest. So they become smaller as their number grows, and stay about equal.
    pub(crate) fn offer(&self) -> usize {
        let of_lane = |(lane, (largest, _)): (&Lane, (usize, usize))| match lane.used {
            _ if !lane.waiting.is_empty() => 0,
            0 => largest.min(lane.capacity * 2 / 3),
            used => largest.min((lane.capacity * 2 / 3).saturating_sub(used) / 3),
        };
        self.lanes.iter().zip(LANES).map(of_lane).max().unwrap_or(0)
    }

    /// Records that the client of a claim has sent or taken bytes. From the first call on, the claim can be evicted.
    pub(crate) fn moved(&mut self, id: ClaimId, bytes: usize, now: Instant) {
        let Some(entry) = self.entries.get_mut(&id) else { return };
        let new = Transfer { began: now, progressed: now, moved: 0, paused: None };
        let transfer = entry.transfer.get_or_insert(new);
        transfer.moved += bytes;
        if entry.held / PROGRESS_DIVISOR <= transfer.moved {
            (transfer.progressed, transfer.moved) = (now, 0);
        }
    }

    /// Records that the server has kept the client of a claim waiting until now.
    pub(crate) fn resumed(&mut self, id: ClaimId, now: Instant) {
        if let Some(transfer) = self.entries.get_mut(&id).and_then(|it| it.transfer.as_mut()) {
            transfer.began += now - transfer.paused.take().unwrap_or(now);
            transfer.progressed = now;
        }
    }

    /// Records that a claim no longer depends on its client.
    pub(crate) fn arrived(&mut self, id: ClaimId) {
        if let Some(entry) = self.entries.get_mut(&id) {
            entry.transfer = None;
        }
    }

    /// Evicts clients for the first claim that waits in each lane.
    pub(crate) fn evict_for_waiting(&mut self, now: Instant) -> Vec<(Arc<Client>, Eviction)> {
        let mut evicted = Vec::new();
        for lane in 0..LANES.len() {
            while let Some(first) = self.first_in(lane) {
                let for_first = self.evict_for(first, now);
                if for_first.is_empty() {
                    break;
                }
                evicted.extend(for_first);
                self.admit_waiting();
            }
        }
        evicted
    }

    /// Evicts clients until a claim fits, or nobody is left who may be evicted for it.
    pub(crate) fn evict_for(&mut self, id: ClaimId, now: Instant) -> Vec<(Arc<Client>, Eviction)> {
        let mut evicted = Vec::new();
        while let Some(needy) = self.entries.get(&id)
            && self.find_lane(needy, self.awaited_larger_lanes(needy)).is_none()
        {
            let lanes = Vec::from_iter(self.lanes_for(needy, self.awaited_larger_lanes(needy)));
            let holders = self.entries.values().filter(|it| lanes.contains(&it.lane));
            let holders = holders.filter_map(|it| Some((self.eviction(it, needy, now)?, it)));
            let Some((why, holder)) = holders.min_by_key(|(why, it)| (*why, Reverse(it.held)))
            else {
                break;
            };
            let client = Arc::clone(&holder.client);
            self.evict(holder.parties);
            evicted.push((client, why));
        }
        evicted
    }

    /// Evicts stalled clients until the [`offer`](Ledger::offer) reaches `bytes`.
    pub(crate) fn evict_for_offer(
        &mut self,
        bytes: usize,
        now: Instant,
    ) -> Vec<(Arc<Client>, Eviction)> {
        let mut evicted = Vec::new();
        let lanes = self.awaited_lanes().into_iter().zip(LANES);
        let is_useful = lanes.map(|(is_awaited, (largest, _))| !is_awaited && bytes <= largest);
        let is_useful = Vec::from_iter(is_useful);
        let is_in_the_way = |it: &&Entry| is_useful[it.lane] && it.has_stalled(now);
        while self.offer() < bytes
            && let Some(holder) =
                self.entries.values().filter(is_in_the_way).max_by_key(|it| it.held)
        {
            evicted.push((Arc::clone(&holder.client), Eviction::Stalled));
            self.evict(holder.parties);
            self.admit_waiting();
        }
        evicted
    }

    /// A client of the caller that holds most, with the bytes of that caller.
    pub(crate) fn largest_caller(&self) -> Option<(Arc<Client>, usize)> {
        let callers = self.entries.values().map(|it| (it, self.held_by(it.parties[1])));
        callers.max_by_key(|(_, bytes)| *bytes).map(|(it, bytes)| (Arc::clone(&it.client), bytes))
    }

    pub(crate) fn used(&self) -> usize {
        self.lanes.iter().map(|lane| lane.used).sum()
    }

    fn entry(&mut self, id: ClaimId) -> &mut Entry {
        self.entries.get_mut(&id).expect("the caller has just found it")
    }

    fn held_by(&self, party: u64) -> usize {
        self.held_by.get(&party).copied().unwrap_or(0)
    }

    /// What the parties of a claim hold beside it.
    fn held_beside(&self, entry: &Entry) -> [usize; 3] {
        entry.parties.map(|party| self.held_by(party) - entry.held)
    }

    pub(crate) fn awaited_lanes(&self) -> [bool; LANES.len()] {
        self.lanes.each_ref().map(|lane| !lane.waiting.is_empty())
    }

    fn awaited_larger_lanes(&self, entry: &Entry) -> [bool; LANES.len()] {
        let mut awaited = self.awaited_lanes();
        awaited[entry.lane] = false;
        awaited
    }

    /// A claim that has begun goes on even in a closed lane, because those that wait there may need it to finish. It can also
    /// move to a larger lane, because more claims can begin in a lane than can finish there.
    fn lanes_for(&self, entry: &Entry, closed: [bool; LANES.len()]) -> impl Iterator<Item = usize> {
        let (own, has_begun) = (entry.lane, 0 < entry.held);
        (own..self.lanes.len()).filter(move |at| has_begun && *at == own || !closed[*at])
    }

    /// The first lane with room for the whole expected size. A claim that is larger than its lane runs alone in it.
    fn find_lane(&self, entry: &Entry, closed: [bool; LANES.len()]) -> Option<usize> {
        self.lanes_for(entry, closed).find(|at| {
            let others = self.lanes[*at].used - if *at == entry.lane { entry.held } else { 0 };
            others == 0 || others + entry.expected <= self.lanes[*at].capacity
        })
    }

    fn hold(&mut self, id: ClaimId, lane: usize, bytes: usize) {
        let entry = self.entry(id);
        let Entry { lane: earlier, held, parties, .. } = *entry;
        let added = bytes.saturating_sub(held);
        (entry.lane, entry.held) = (lane, held + added);
        self.lanes[earlier].used -= held;
        self.lanes[lane].used += held + added;
        for party in parties {
            *self.held_by.entry(party).or_default() += added;
        }
    }

    fn remove(&mut self, id: ClaimId) -> Option<Entry> {
        let entry = self.entries.remove(&id)?;
        self.lanes[entry.lane].used -= entry.held;
        self.lanes[entry.lane].waiting.remove(&id);
        for party in entry.parties {
            match self.held_by(party) - entry.held {
                0 => self.held_by.remove(&party),
                rest => self.held_by.insert(party, rest),
            };
        }
        Some(entry)
    }

    fn place_in_queue(&self, id: ClaimId) -> ([usize; 3], ClaimId) {
        (self.held_beside(&self.entries[&id]), id)
    }

    fn first_in(&self, lane: usize) -> Option<ClaimId> {
        self.lanes[lane].waiting.iter().copied().min_by_key(|id| self.place_in_queue(*id))
    }

    /// A claim that does not fit closes its lane to those behind it, or smaller ones could pass it for ever.
    fn admit_waiting(&mut self) {
        let mut queue = Vec::from_iter(self.lanes.iter().flat_map(|it| &it.waiting).copied());
        queue.sort_by_cached_key(|id| self.place_in_queue(*id));
        let mut closed = [false; _];
        for id in queue {
            let entry = &self.entries[&id];
            let own = entry.lane;
            let Some(lane) = self.find_lane(entry, closed) else {
                closed[own] = true;
                continue;
            };
            self.lanes[own].waiting.remove(&id);
            let (bytes, sender) = self.entry(id).wanted.take().expect("it is in a queue");
            self.hold(id, lane, bytes);
            // If the claim no longer waits, it is about to be closed.
            let _ = sender.send(());
        }
    }

    fn eviction(&self, holder: &Entry, needy: &Entry, now: Instant) -> Option<Eviction> {
        if holder.has_stalled(now) {
            return Some(Eviction::Stalled);
        }
        let is_slow = holder.running_transfer()?.began + PATIENCE <= now;
        let level = (0..3).find(|at| holder.parties[*at] != needy.parties[*at])?;
        // The party of the holder keeps at least as much as the other gets, so they do not evict each other in turns.
        let keeps_more =
            self.held_beside(needy)[level] + needy.expected <= self.held_beside(holder)[level];
        (is_slow && keeps_more).then_some(Eviction::OverShare)
    }

    /// Removes the transfers of a connection. Their memory counts as free at once, because closing it takes no time.
    fn evict(&mut self, [.., connection]: Parties) {
        let is_evicted = |it: &Entry| it.parties[2] == connection && it.transfer.is_some();
        let ids = self.entries.iter().filter(|(_, it)| is_evicted(it)).map(|(id, _)| *id);
        Vec::from_iter(ids).into_iter().for_each(|id| drop(self.remove(id)));
    }
}

impl Entry {
    fn is_upload(&self) -> bool {
        self.has_grown && self.transfer.is_some()
    }

    /// The transfer, if it holds memory and only its client can delay it.
    fn running_transfer(&self) -> Option<&Transfer> {
        self.transfer.as_ref().filter(|it| it.paused.is_none() && 0 < self.held)
    }

    fn has_stalled(&self, now: Instant) -> bool {
        self.running_transfer().is_some_and(|it| it.progressed + PATIENCE <= now)
    }
}

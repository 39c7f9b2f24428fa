//! Reads old entries for followers that are behind, within the pod's rate limit.
//!
//! The limit does not apply while a commit waits. It is also raised by the rate of new entries, because otherwise the
//! follower of a fast shard would never catch up.
//!
//! Entries from packs take many times more space until the follower has packed them again. So a follower can ask for a
//! pause, which also ends when a commit waits.

use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{LocalBoxFuture, OptionFuture};
use futures_util::stream::FuturesUnordered;
use membership::MemberId;
use planted::{Bug, is_planted};
use shard_log::{Batch, ReadError};
use storage::Storage;
use tokio::time::Instant;

use super::{MESSAGE_BYTES_MAX, Replica};
use crate::entry;

/// A commit waits if the commit index has not moved for this number of ticks, although there are later entries.
const WAITING_TICKS: u64 = 2;
const CREDIT_BYTES_MAX: isize = 16 << 20;
/// After this time without fetches, no follower is behind.
const CREDIT_LIFETIME: Duration = Duration::from_secs(1);

/// The entries from an index on, which were read for the leader of a term.
pub(super) struct Fetched {
    index: u64,
    term: u64,
    batches: Result<Vec<Batch>, ReadError>,
    is_limited: bool,
}

#[derive(Default)]
pub(super) struct Fetches {
    running: FuturesUnordered<LocalBoxFuture<'static, Fetched>>,
    /// The first indexes of `running`.
    indexes: BTreeSet<u64>,
    last_end: Option<Instant>,
    /// The bytes that may be read beyond the limit. A fetch can overdraw them.
    credit_bytes: isize,
    /// The commit index at the last tick, and the number of ticks for which it has been waiting.
    commit: (u64, u64),
    pub(super) is_own_paused: bool,
    /// From the last reply of each follower to a heartbeat.
    pub(super) paused_followers: BTreeMap<MemberId, bool>,
}

impl Fetches {
    pub(super) async fn next(&mut self) -> Fetched {
        match self.running.next().await {
            Some(fetched) => fetched,
            None => pending().await,
        }
    }

    pub(super) fn add_credit(&mut self, bytes: usize) {
        let is_behind = !self.indexes.is_empty()
            || self.last_end.is_some_and(|end| end.elapsed() < CREDIT_LIFETIME);
        self.credit_bytes = if is_behind {
            CREDIT_BYTES_MAX.min(self.credit_bytes.saturating_add_unsigned(bytes))
        } else {
            0
        };
    }

    pub(super) fn is_commit_waiting(&self) -> bool {
        WAITING_TICKS <= self.commit.1
    }

    pub(super) fn tick(&mut self, committed: u64, last_index: u64) {
        let (before, ticks) = self.commit;
        let is_waiting = before == committed && committed < last_index;
        self.commit = (committed, if is_waiting { ticks + 1 } else { 0 });
        if self.commit.1 == WAITING_TICKS {
            // They may be waiting for their turn. The library asks again after the next heartbeat.
            self.running.clear();
            self.indexes.clear();
        }
    }
}

impl<S: Storage> Replica<S> {
    /// Declares whether the leader should hold back the old entries that this replica lacks.
    pub fn set_catch_up_paused(&mut self, is_paused: bool) {
        self.fetches.is_own_paused = is_paused && !is_planted(Bug::OutrunPacking);
    }

    pub(super) fn start_fetches(&mut self) {
        let term = self.node.raft.term;
        let is_limited = self.fetches.credit_bytes <= 0 && !self.fetches.is_commit_waiting();
        for index in self.store().missed.take() {
            if self.receivers_of(index).is_empty() || !self.fetches.indexes.insert(index) {
                continue;
            }
            let (reader, pod) = (self.store().reader.clone(), Arc::clone(&self.pod));
            self.fetches.running.push(Box::pin(async move {
                let turn = OptionFuture::from(is_limited.then(|| pod.catch_up.turn())).await;
                let _slot = pod.fetch_slots.acquire().await;
                let batches = reader.entries(index, MESSAGE_BYTES_MAX).await;
                if let (Some(mut turn), Ok(batches)) = (turn, &batches) {
                    turn.count(payload_bytes(batches));
                }
                Fetched { index, term, batches, is_limited }
            }));
        }
    }

    pub(super) fn on_fetched(&mut self, Fetched { index, term, batches, is_limited }: Fetched) {
        self.fetches.indexes.remove(&index);
        self.fetches.last_end = Some(Instant::now());
        // Only a leader's entries are never replaced.
        if !self.is_leader() || self.node.raft.term != term {
            return;
        }
        let batches = match batches {
            Ok(batches) if batches.is_empty() => return,
            Ok(batches) => batches,
            Err(ReadError::Trimmed { .. }) => return,
            Err(error) => {
                let segment = self.store().reader.segment_of_entry(index).unwrap_or_default();
                return self.on_failed_read(&error.to_string(), segment);
            }
        };
        if !is_limited && 0 < self.fetches.credit_bytes {
            let credit = &mut self.fetches.credit_bytes;
            *credit = credit.saturating_sub_unsigned(payload_bytes(&batches));
        }
        let reader = self.store().reader.clone();
        let entry = |batch: &Batch| {
            let entry = entry::from_batch(batch.header(), batch.payload().clone());
            entry::with_receipts(entry, reader.receipts_of(batch.header()).as_deref())
        };
        self.node.mut_store().fetched = batches.iter().map(entry).collect();
        for member in self.receivers_of(index) {
            self.node.raft.send_append(member);
        }
        self.node.mut_store().fetched.clear();
    }

    /// The followers that need the entries from `index` on, and can take them now. For the others, the library asks again
    /// after their next reply.
    fn receivers_of(&self, index: u64) -> Vec<MemberId> {
        let can_take = |member: &MemberId| {
            let is_congested =
                self.changes.pod_of(*member).is_some_and(|pod| (self.is_congested)(pod));
            let is_paused = self.fetches.paused_followers.get(member) == Some(&true);
            !self.withholds_records_from(*member)
                && (!is_congested && !is_paused || self.fetches.is_commit_waiting())
        };
        let raft = &self.node.raft;
        let waiting =
            raft.prs().iter().filter(|(member, it)| **member != raft.id && it.next_idx == index);
        waiting.map(|(member, _)| *member).filter(can_take).collect()
    }
}

fn payload_bytes(batches: &[Batch]) -> usize {
    batches.iter().map(|batch| batch.payload().len()).sum()
}

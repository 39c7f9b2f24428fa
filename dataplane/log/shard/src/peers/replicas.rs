//! Sends calls to the leader of a replicated shard.
//!
//! Each replica reports the leader with its progress, and the report with the highest term counts. A call is repeated,
//! until its deadline, while it has certainly had no effect. `resends.rs` decides on an append that may have been stored.

use std::collections::BTreeMap;
use std::mem;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use peer::{Peer, PeerError};
use planted::{Bug, is_planted};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use wire::{Call, Leader, Refusal, Reply};

use super::convert::{BUCKET, NOT_STORED};
use crate::commit::TERM;
use crate::error::Unavailable;
use crate::handle::Progress;

/// The pause before a call is sent to the same replica again.
const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// The time for which a call waits for the leader's report that it serves. Calls before it would only delay a failover.
const SERVING_WAIT_MAX: Duration = Duration::from_millis(250);
/// The pause after a failure of the leader's log, which mostly leads to another leader.
const FAILURE_PAUSE: Duration = Duration::from_millis(500);
/// With one full disk, a leader lacks space until the other replicas are in sync, as in a new shard.
const SPACE_WAIT_MAX: Duration = Duration::from_secs(3);

/// A pod's name, and the connection to it.
pub(super) type Pod = (String, Peer);

#[derive(Debug, Default)]
pub(super) struct Replicas {
    leader: watch::Sender<Option<KnownLeader>>,
    /// The last report of each pod that is connected.
    reports: Mutex<BTreeMap<String, Progress>>,
}

#[derive(Clone, Debug)]
struct KnownLeader {
    term: u64,
    pod: String,
    peer: Peer,
    is_serving: bool,
    /// Since when it serves, but refuses records.
    lacks_space: Option<Instant>,
}

impl Replicas {
    fn reports(&self) -> MutexGuard<'_, BTreeMap<String, Progress>> {
        self.reports.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn forget_report(&self, pod: &str) {
        self.reports().remove(pod);
    }

    /// Merges the report of one of the pods into the shard's progress, which goes back only after a forced recovery or a
    /// restore. Returns true if the progress has changed.
    pub(super) fn merge(
        &self,
        pods: &[Pod],
        from: &str,
        report: Progress,
        merged: &mut Progress,
    ) -> bool {
        let (before, mut reports) = (merged.clone(), self.reports());
        reports.insert(from.to_owned(), report.clone());
        reports.retain(|name, _| pods.iter().any(|(pod, _)| pod == name));
        self.advance(pods, from, report, merged);
        if is_restored(&reports, pods.len(), merged) && !is_planted(Bug::IgnoreRestore) {
            *merged = Progress::default();
            self.leader.send_replace(None);
            reports
                .iter()
                .for_each(|(pod, report)| self.advance(pods, pod, report.clone(), merged));
        }
        *merged != before
    }

    fn advance(&self, pods: &[Pod], from: &str, report: Progress, merged: &mut Progress) {
        // A pod that accepts writes without naming a leader has not founded the group yet.
        let founder =
            || report.unavailable.is_none().then(|| Leader { term: TERM, pod: from.to_owned() });
        if let Some(leader) = report.leader.clone().or_else(founder)
            && self.leader.borrow().as_ref().is_none_or(|known| known.term < leader.term)
            && let Some((pod, peer)) = pods.iter().find(|(pod, _)| *pod == leader.pod).cloned()
        {
            let known =
                KnownLeader { term: leader.term, pod, peer, is_serving: false, lacks_space: None };
            self.leader.send_replace(Some(known));
            (merged.leader, merged.unavailable) = (Some(leader), None);
        }
        let is_leader = self.leader.borrow().as_ref().is_some_and(|known| known.pod == from);
        // A replica from before a forced recovery can have more records, so only the leader corrects the end.
        let is_newer = match is_closed(merged) {
            true => is_closed(&report) && is_leader && report.unavailable.is_none(),
            false => is_closed(&report) || ends(merged) < ends(&report),
        };
        if is_leader {
            let is_serving = report.unavailable != Some(Unavailable::NotLeader);
            self.leader.send_if_modified(|known| {
                let Some(known) = known else { return false };
                let lacks_space = report.unavailable.is_some() && is_serving_leader(from, &report);
                known.lacks_space =
                    lacks_space.then(|| known.lacks_space.unwrap_or_else(Instant::now));
                mem::replace(&mut known.is_serving, is_serving) != is_serving
            });
            merged.unavailable =
                report.unavailable.clone().filter(|why| *why != Unavailable::NotLeader);
        }
        if is_newer {
            (merged.commit_end, merged.tip_timestamp) = (report.commit_end, report.tip_timestamp);
            merged.machine = report.machine;
        }
    }

    /// The connection to the leader, if the leader takes records.
    pub(super) fn writable_leader(&self) -> Option<Peer> {
        let leader = self.leader.borrow();
        let leader = leader.as_ref().filter(|it| it.is_serving && it.lacks_space.is_none())?;
        Some(leader.peer.clone())
    }

    /// Completes when another pod than `peer` leads.
    pub(super) async fn until_replaced(&self, peer: &Peer) {
        let is_other = |now: &Option<KnownLeader>| now.as_ref().is_some_and(|it| it.peer != *peer);
        let _ = self.leader.subscribe().wait_for(is_other).await;
    }

    pub(super) async fn call(
        &self,
        call: Call,
        last_attempt: Instant,
        deadline: Instant,
    ) -> Result<Reply, PeerError> {
        let mut leader = self.leader.subscribe();
        let mut answer = Ok(Reply::Refused(Refusal::NotLeader));
        while Instant::now() < last_attempt {
            let serving = leader.wait_for(|known| known.as_ref().is_some_and(|it| it.is_serving));
            let _ = timeout_at(last_attempt.min(Instant::now() + SERVING_WAIT_MAX), serving).await;
            let known = leader.borrow_and_update().clone();
            if let Some(KnownLeader { peer, lacks_space, .. }) = known {
                let replaced = self.until_replaced(&peer);
                answer = peer.call_until_replaced(call.clone(), deadline, replaced).await;
                // Writes that waited longer for space would take the slots of reads.
                let is_full = lacks_space.is_some_and(|since| SPACE_WAIT_MAX < since.elapsed())
                    && answer == Ok(Reply::Refused(Refusal::DiskFull));
                if is_full || !can_repeat(&call, &answer) {
                    break;
                }
            }
            let has_failed = matches!(answer, Ok(Reply::Refused(Refusal::Failed(_))));
            let pause = if has_failed { FAILURE_PAUSE } else { RETRY_PAUSE };
            let _ = tokio::time::timeout(pause, leader.changed()).await;
        }
        answer
    }
}

fn ends(progress: &Progress) -> [model::Offset; 2] {
    [progress.commit_end, progress.machine.uploaded_end()]
}

fn is_closed(progress: &Progress) -> bool {
    progress.machine.closed_at().is_some()
}

fn is_serving_leader(pod: &str, report: &Progress) -> bool {
    matches!(report.unavailable, None | Some(Unavailable::DiskFull))
        && report.leader.as_ref().is_some_and(|leader| leader.pod == pod)
}

/// True when a majority follows a leader, although no pod confirms what was known before: the volumes are from a backup.
fn is_restored(reports: &BTreeMap<String, Progress>, pod_count: usize, known: &Progress) -> bool {
    let is_confirmed = reports.values().any(|it| it.leader == known.leader)
        && reports.values().any(|it| known.commit_end <= it.commit_end)
        && (!is_closed(known) || reports.values().any(is_closed));
    let leads_majority = |(pod, report): (&String, &Progress)| {
        let followers = reports.values().filter(|it| it.leader == report.leader);
        is_serving_leader(pod, report) && pod_count / 2 < followers.count()
    };
    !is_confirmed && reports.iter().any(leads_majority)
}

/// True when the call has failed without an effect, and another attempt can succeed.
pub(super) fn can_repeat(call: &Call, answer: &Result<Reply, PeerError>) -> bool {
    let has_no_effect = matches!(
        call,
        Call::Read(_)
            | Call::OffsetAt { .. }
            | Call::StartOffset(_)
            | Call::GetSizes(_)
            | Call::GetTierStatus(_)
            | Call::Prefetch { .. }
            | Call::Checkpoint { .. }
            | Call::GetTime(_)
            | Call::SourcePosition(_)
    );
    match answer {
        Ok(Reply::Refused(Refusal::NotLeader | Refusal::NotHere | Refusal::DiskFull))
        | Err(PeerError::Unreachable(_)) => true,
        // Another leader would use the same bucket.
        Ok(Reply::Refused(Refusal::Failed(why))) if why.starts_with(BUCKET) => false,
        Ok(Reply::Refused(Refusal::Failed(why))) => has_no_effect || why.starts_with(NOT_STORED),
        Ok(_) => false,
        Err(PeerError::Lost(_) | PeerError::TimedOut(_)) => has_no_effect,
    }
}

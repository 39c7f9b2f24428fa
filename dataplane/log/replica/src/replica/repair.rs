//! Replaces a replica that has found damage in its log while it runs.
//!
//! Its other records still count as a copy, so it keeps its vote until the group is seen to work without it:
//!
//! 1. A leader passes the leadership on.
//! 2. The heartbeats tell a follower whether all other members are in sync. While they do, it stops answering.
//! 3. After three seconds of such heartbeats, it fails with `Damaged`, and the caller replaces it with an empty replica.
//!
//! If two damaged followers stop answering, each is missing for the other. Both then answer again, and retry later.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use membership::MemberId;
use model::Offset;
use planted::{Bug, is_planted};
use shard_log::{ReadError, Reader};
use storage::Storage;
use tokio::time::Instant;

use super::{Replica, ReplicaError};
use crate::message::{HeartbeatExtras, MessageKind};
use crate::pod::Pod;
use crate::scrub::find_damage;

/// For this time after a failed read, a replica lets others be elected first.
const FAILURE_MEMORY: Duration = Duration::from_secs(600);
const ABSENCE_MIN: Duration = Duration::from_secs(3);
/// An absent replica answers again after this time without a heartbeat, in time for an election.
const HEARTBEAT_GAP_MAX: Duration = Duration::from_millis(400);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(20);

pub(super) struct Repair {
    stage: Stage,
    read_failed: Option<Instant>,
    /// The followers that have reported themselves as suspect.
    pub(super) suspects: BTreeSet<MemberId>,
}

enum Stage {
    Scrubbing(LocalBoxFuture<'static, ReadError>),
    Damaged { next_attempt: Instant },
    Absent { since: Instant, last_heartbeat: Instant },
}

impl Repair {
    pub(super) fn new<S: Storage>(reader: Reader<S>, pod: &Arc<Pod>) -> Repair {
        let scrub = find_damage(reader, Arc::clone(pod), None);
        Repair {
            stage: Stage::Scrubbing(Box::pin(scrub)),
            read_failed: None,
            suspects: BTreeSet::new(),
        }
    }

    pub(super) fn is_needed(&self) -> bool {
        !matches!(self.stage, Stage::Scrubbing(_))
    }

    pub(super) fn is_absent(&self) -> bool {
        matches!(self.stage, Stage::Absent { .. })
    }

    /// True when the replica should lead only if no other can.
    pub(super) fn is_suspect(&self) -> bool {
        self.is_needed() || self.read_failed.is_some_and(|at| at.elapsed() < FAILURE_MEMORY)
    }

    /// Waits until the scrub finds damage. [`Replica::on_damage`] must follow.
    pub(super) async fn damage(&mut self) -> ReadError {
        match &mut self.stage {
            Stage::Scrubbing(scrub) => scrub.await,
            _ => pending().await,
        }
    }
}

impl<S: Storage> Replica<S> {
    /// Passes the leadership on, if another replica can take it, and checks whether the log is damaged.
    pub fn report_failed_read(&mut self, reason: &str, from: Offset) {
        self.on_failed_read(reason, self.store().reader.segment_of_record(from));
    }

    pub(super) fn on_failed_read(&mut self, reason: &str, segment: u64) {
        if !self.repair.is_suspect() {
            tracing::error!(
                log = self.log.0,
                reason,
                "cannot read the log of a replica, which leads only if no other can"
            );
            let (reader, pod) = (self.store().reader.clone(), Arc::clone(&self.pod));
            let scrub = find_damage(reader, pod, Some(segment));
            self.repair.stage = Stage::Scrubbing(Box::pin(scrub));
        }
        self.repair.read_failed = Some(Instant::now());
        // Even a damaged successor can have these records.
        if self.is_leader() && self.successor().is_some_and(|it| it.is_active) {
            self.step_down("its log cannot be read");
        }
    }

    pub(super) fn on_damage(&mut self, damage: &ReadError) {
        let reason = match damage {
            ReadError::Corrupt(it) => {
                format!("{}, byte {}: {}", it.path.display(), it.position, it.what)
            }
            ReadError::Io(error) => error.to_string(),
            ReadError::Trimmed { .. } => unreachable!("that is no damage"),
        };
        tracing::error!(
            log = self.log.0,
            reason,
            "the log of a replica is damaged, and will be replaced while all other replicas are in sync"
        );
        self.repair.stage = Stage::Damaged { next_attempt: Instant::now() };
        if !self.is_leader() {
            self.wake_leader();
        }
    }

    pub(super) fn set_suspect(&mut self, follower: MemberId, is_suspect: bool) {
        let members = &self.node.store().members;
        self.repair.suspects.retain(|id| *id != follower && members.get(*id).is_some());
        self.repair.suspects.extend(is_suspect.then_some(follower));
    }

    pub(super) fn tick_repair(&mut self) {
        match self.repair.stage {
            Stage::Damaged { next_attempt }
                if next_attempt <= Instant::now() && self.is_leader() =>
            {
                self.retry_repair();
                if self.successor().is_some_and(|it| it.is_active && it.is_intact) {
                    self.step_down("its log is damaged");
                }
            }
            Stage::Absent { last_heartbeat, .. }
                if HEARTBEAT_GAP_MAX < last_heartbeat.elapsed() =>
            {
                self.retry_repair();
            }
            _ => {}
        }
    }

    /// Returns true if a damaged replica ignores this message.
    pub(super) fn stays_absent(&mut self, kind: MessageKind, extras: HeartbeatExtras) -> bool {
        let now = Instant::now();
        let may_be_absent = kind == MessageKind::Heartbeat
            && extras.term == self.node.raft.term
            && (extras.are_others_in_sync || is_planted(Bug::RepairAtAnyTime));
        match self.repair.stage {
            Stage::Damaged { next_attempt } if may_be_absent && next_attempt <= now => {
                self.repair.stage = Stage::Absent { since: now, last_heartbeat: now };
            }
            Stage::Absent { since, last_heartbeat }
                if may_be_absent && now - last_heartbeat <= HEARTBEAT_GAP_MAX =>
            {
                self.repair.stage = Stage::Absent { since, last_heartbeat: now };
                if ABSENCE_MIN <= now - since || is_planted(Bug::RepairAtAnyTime) {
                    self.failure = Some(ReplicaError::Damaged);
                }
            }
            Stage::Absent { .. } if kind != MessageKind::Append => self.retry_repair(),
            _ => {}
        }
        self.repair.is_absent()
    }

    /// True when the leader and another member can be trusted to have all records, and no further member is missing.
    pub(super) fn are_others_in_sync(&self, receiver: MemberId) -> bool {
        let members = self.members();
        members.is_complete()
            && 3 <= members.list().len()
            && !self.repair.is_suspect()
            && members.list().iter().all(|it| it.id == receiver || self.is_in_sync(it.id))
    }

    fn retry_repair(&mut self) {
        let next_attempt = Instant::now() + self.pod.time_below(RETRY_PAUSE_MAX);
        self.repair.stage = Stage::Damaged { next_attempt };
    }
}

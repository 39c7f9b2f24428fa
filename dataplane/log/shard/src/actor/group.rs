//! The actor while its log is a replica of a replicated shard.
//!
//! ```text
//!  mailbox ─► leader: admit, propose ─► Replica ◄─► other replicas
//!                                          └─► committed entries ─► state machine ─► progress ─► replies
//! ```
//!
//! All replicas apply the committed entries, publish their progress and delete expired segments. Only the leader answers
//! requests (`leader.rs`). The actor never waits for the disk here, because it has to handle messages meanwhile.

use std::collections::VecDeque;
use std::iter::once;
use std::mem;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::OptionFuture;
use membership::MemberId;
use planted::{Bug, is_planted};
use replica::{
    FollowerFault, ForcedRecovery, HardState, MembersFormat, MessageSummary, Replica, ReplicaError,
    ReplicaEvent, ReplicaOptions,
};
use shard_log::{LogId, Opened, Reader, Trim};
use storage::Storage;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until};
use wire::{Leader, ReplicaInfo, ReplicaState};

use super::round::PendingEntry;
use super::{Actor, MESSAGES_MAX, ReopenError};
use crate::error::{Unavailable, chain};
use crate::handle::Write;
use crate::leases::Lease;
use crate::machine::{Command, RETENTION_HOLD, StateMachine};
use crate::metrics::Cause;
use crate::replication::{INBOX_MESSAGES_MAX, Inbox, Replication};

mod leader;
mod observer;

const TRIM_INTERVAL: Duration = Duration::from_secs(1);
/// An expired segment can stay until the next one begins, and must not wake its replica every second.
const SLEEPING_TRIM_INTERVAL: Duration = Duration::from_secs(60);
const MEMBERS_FORMAT: MembersFormat = MembersFormat {
    in_command: |command| match Command::decode(command) {
        Ok(Command::Members(members)) => Some(members),
        _ => None,
    },
    in_image: |image| StateMachine::from_image(image).ok()?.members().cloned(),
};

pub(super) struct Group<S: Storage> {
    replica: Replica<S>,
    reader: Reader<S>,
    log: LogId,
    replication: Arc<Replication>,
    inbox: Inbox,
    requests: leader::OpenRequests,
    observer: observer::ReplicaObserver,
    /// The earliest time at which a sleeping replica wakes to trim.
    next_sleeping_trim: Instant,
}

/// Why the actor stops its replica.
enum Exit {
    Stop(Option<oneshot::Sender<()>>),
    Failed(String),
    /// The group no longer needs this replica.
    Released,
    /// The group can do without this replica, until an empty one has caught up.
    Damaged,
}

pub(super) fn first_hard_state(member: MemberId) -> Vec<u8> {
    HardState::new(member).encode()
}

/// Returns the term of a message that only a leader sends.
pub(super) fn leader_term(message: &[u8]) -> Option<u64> {
    MessageSummary::of(message).filter(|it| it.kind.is_from_leader()).map(|it| it.term)
}

impl<S: Storage> Actor<S> {
    pub(super) fn start_replica(&mut self, opened: Opened<S>) -> Result<(), ReopenError> {
        let replication = self.replication()?;
        // The commands after the image are applied when a leader reports them as committed.
        let machine = match is_planted(Bug::ApplyUncommitted) {
            true => StateMachine::recover(&opened.recovered),
            false => StateMachine::from_image(&opened.recovered.image),
        };
        let machine = machine.map_err(ReopenError::StateMachine)?;
        let (links, versions) = (Arc::clone(&replication), Arc::clone(&replication));
        let options = ReplicaOptions {
            format: MEMBERS_FORMAT,
            clock: Arc::clone(&self.state.clock),
            pod: Arc::clone(&replication.shared),
            is_congested: Box::new(move |pod| links.transport.is_congested(pod)),
            refuses_receipts: Box::new(move |pod| {
                versions.transport.version(pod).is_some_and(|it| it < wire::RECEIPTS_VERSION)
            }),
        };
        let (reader, log) = (opened.reader.clone(), opened.writer.log_id());
        let replica = Replica::start(opened, options).map_err(|error| match error {
            ReplicaError::Outdated => ReopenError::Lost(chain(&error)),
            _ => ReopenError::Replica(chain(&error)),
        })?;
        if let Some(own) = replica.latest_members().get(replica.member())
            && own.pod != replication.pod
        {
            return Err(ReopenError::Lost(format!(
                "the log is a copy of the replica of {}",
                own.pod
            )));
        }
        (self.machine, self.is_placement_new) = (machine, true);
        self.state.confirmations.are_needed.set(true);
        let inbox = replication.open_inbox(log);
        let requests = leader::OpenRequests::default();
        let group = Group {
            replica,
            reader,
            log,
            replication,
            inbox,
            requests,
            observer: observer::ReplicaObserver::new(&self.state.metrics, &self.location.directory),
            next_sleeping_trim: Instant::now(),
        };
        self.group = Some(Box::new(group));
        Ok(())
    }

    /// Serves the mailbox until the actor has to stop, or its log has to be opened again.
    pub(super) async fn replicate(
        &mut self,
        mut group: Box<Group<S>>,
        queue: &mut VecDeque<Write>,
    ) -> ControlFlow<Option<oneshot::Sender<()>>> {
        let exit = self.run_replica(&mut group, queue).await;
        if let Exit::Stop(_) = exit {
            self.hand_over(&mut group);
        }
        self.state.reader.replace(None);
        self.state.progress.send_modify(|progress| progress.replica = ReplicaState::Stopped);
        self.abandon_requests(&mut group.requests);
        group.replication.close_inbox(group.log);
        self.writer = Some(group.replica.into_writer().await);
        match exit {
            Exit::Stop(reply) => return ControlFlow::Break(reply),
            Exit::Failed(reason) => self.fail(Cause::LogFailed, reason.into(), None),
            Exit::Released => {
                tracing::info!(
                    directory = %self.location.directory.display(),
                    "deleting a replica that its shard no longer needs"
                );
                self.discard_and_reopen().await;
            }
            Exit::Damaged => self.replace_lost().await,
        }
        ControlFlow::Continue(())
    }

    fn hand_over(&mut self, group: &mut Group<S>) {
        group.replica.hand_over();
        for event in group.replica.advance().into_iter().flatten() {
            // The state machine is not needed any more.
            let _ = self.handle(group, event);
        }
    }

    async fn run_replica(&mut self, group: &mut Group<S>, queue: &mut VecDeque<Write>) -> Exit {
        let state = Rc::clone(&self.state);
        let (mut writes, mut messages) = (Vec::new(), Vec::new());
        loop {
            if let Err(exit) = self.advance(group, queue) {
                return exit;
            }
            let has_room = queue.len() < MESSAGES_MAX;
            let trim_due = self.sleeping_trim_due(group);
            tokio::select! {
                count = self.mailbox.recv_many(&mut writes, MESSAGES_MAX), if has_room => {
                    if count == 0 {
                        return Exit::Stop(None);
                    }
                    queue.extend(writes.drain(..));
                }
                _ = group.inbox.recv_many(&mut messages, INBOX_MESSAGES_MAX) => {
                    // Most bytes of messages are entries for this follower.
                    self.count_written(messages.iter().map(|(_, message)| message.len()).sum());
                    messages.drain(..).for_each(|(pod, message)| group.replica.receive(&pod, message));
                }
                () = group.replica.wait() => {}
                Ok(()) = self.is_reserve_reached.changed() => {}
                Some(()) = OptionFuture::from(trim_due.map(sleep_until)) => {
                    group.next_sleeping_trim = Instant::now() + SLEEPING_TRIM_INTERVAL;
                }
                () = state.confirmations.requested.notified() => {}
                () = state.read_failure.reported.notified() => {
                    if let Some(reason) = state.read_failure.reason.take() {
                        let from = state.read_failure.at.get().unwrap_or_default();
                        group.replica.report_failed_read(&reason, from);
                    }
                }
            }
        }
    }

    /// Does all that needs no waiting.
    fn advance(&mut self, group: &mut Group<S>, queue: &mut VecDeque<Write>) -> Result<(), Exit> {
        self.request_trim(group);
        group.replica.set_reserve_reached(*self.is_reserve_reached.borrow());
        let is_space_low = self.state.disk_reserve.is_space_low();
        group.replica.set_catch_up_paused(is_space_low && self.state.is_pack_due.get());
        loop {
            if mem::take(&mut self.is_placement_new) {
                self.follow_placement(group)?;
            }
            let events = group.replica.advance().map_err(|error| match error {
                ReplicaError::Damaged => Exit::Damaged,
                _ => Exit::Failed(chain(&error)),
            })?;
            for event in events {
                self.handle(group, event)
                    .map_err(|error| Exit::Failed(chain(&ReopenError::StateMachine(error))))?;
            }
            self.publish_replica(group);
            self.answer_requests(group);
            if let Some(recovery) = group.replica.due_recovery(&group.replication.pod) {
                self.force_recovery(group, &recovery);
                continue;
            }
            if !self.serve_queue(group, queue)? && !self.is_placement_new {
                return Ok(());
            }
        }
    }

    fn follow_placement(&self, group: &mut Group<S>) -> Result<(), Exit> {
        let placement = self.configured.placement.clone();
        if let Some(placement) = placement.as_ref().filter(|it| it.releases(&group.replication.pod))
        {
            // A replica becomes a voter only after it has the generation that wants it.
            let is_wanted_again =
                placement.generation < group.replica.latest_members().generation();
            if !is_wanted_again || is_planted(Bug::TrustOldPlacement) {
                return Err(Exit::Released);
            }
        }
        group.replica.set_placement(placement);
        Ok(())
    }

    /// Closes the shard, because lost replicas may have given its next offsets to records.
    fn force_recovery(&mut self, group: &mut Group<S>, recovery: &ForcedRecovery) {
        tracing::warn!(
            directory = %self.location.directory.display(),
            "a forced recovery closes a shard at offset {}; records that only other replicas had are lost",
            group.reader.durable_end()
        );
        // No majority has checked this clock, and the shard expires by the time of its close.
        let close =
            Command::Close { at: self.state.clock.now().max(group.reader.last_timestamp()).0 };
        let steps = recovery.steps.iter().cloned().map(Command::Members);
        let mut entries: Vec<_> =
            once(close).chain(steps).map(PendingEntry::without_reply).collect();
        group.replica.recover(recovery, self.encode(&mut entries, group.log));
    }

    fn handle(
        &mut self,
        group: &mut Group<S>,
        event: ReplicaEvent,
    ) -> Result<(), serde_json::Error> {
        match event {
            ReplicaEvent::Send { pod, message } => {
                group.replication.transport.send(&pod, group.log, message);
            }
            ReplicaEvent::Committed { entry, term, command } => {
                let command = command.map(|command| Command::decode(&command)).transpose()?;
                let image = command.map(|command| self.apply(command));
                group.replica.set_applied(entry.index, image);
                self.state.disk_reserve.report_write();
                group.requests.on_committed(entry, term);
            }
            ReplicaEvent::Reset { image } => {
                self.machine = StateMachine::from_image(&image)?;
                self.apply_options();
                group.requests.fail_round("the shard's leader changed during the write");
            }
        }
        Ok(())
    }

    /// Returns the new image.
    fn apply(&mut self, command: Command) -> Vec<u8> {
        match &command {
            Command::Lease { consumer, holder: Some(holder) } => {
                let lease = Lease { consumer: consumer.clone(), holder: *holder };
                self.leases.grant(&lease, Instant::now());
            }
            Command::Lease { consumer, holder: None } => self.leases.forget(consumer),
            _ => {}
        }
        if matches!(command, Command::Manifest(_)) {
            self.next_trim = Instant::now();
        }
        let changes_options = matches!(command, Command::Settings(_));
        self.machine.apply(command);
        if changes_options {
            self.apply_options();
        }
        self.machine.image()
    }

    /// Publishes only what is committed, so the progress of any replica is true, though it may be out of date.
    fn publish_replica(&mut self, group: &mut Group<S>) {
        let replica = &group.replica;
        group.observer.observe(replica);
        self.set_lacks_space(replica.lacks_space());
        let (refusal, has_applied) = (group.refusal(), group.requests.take_has_applied());
        // A replica that has reopened its log applies entries again.
        let applied = group.replica.applied().filter(|it| self.published_index <= it.index);
        self.published_index = applied.map_or(self.published_index, |applied| applied.index);
        let leader = group.replica.leader();
        let fault = group.replica.follower_fault().map(|fault| match fault {
            FollowerFault::Behind => wire::FOLLOWER_BEHIND,
            FollowerFault::Damaged => wire::FOLLOWER_DAMAGED,
        });
        let (last_term, last_index) = replica.last_entry();
        let end = group.reader.durable_end();
        let (member, can_survive) = (replica.member(), replica.can_survive());
        let info = ReplicaInfo { member, last_term, last_index, end, can_survive };
        self.state.progress.send_if_modified(|progress| {
            let is_first = progress.replica.running().is_none();
            progress.replica = ReplicaState::Running(info);
            progress.has_caught_up = progress.has_caught_up || group.replica.is_caught_up();
            let known = progress.leader.as_ref().map(|leader| (leader.term, leader.pod.as_str()));
            // No task waits for the records of a follower.
            let is_changed = is_first
                || has_applied && (refusal.is_none() || progress.machine != self.machine)
                || known != leader
                || progress.unavailable != refusal
                || progress.follower_fault != fault;
            if known != leader {
                progress.leader = leader.map(|(term, pod)| Leader { term, pod: pod.to_owned() });
            }
            if is_changed || has_applied {
                (progress.unavailable, progress.follower_fault) = (refusal, fault);
                if let Some(applied) = applied {
                    (progress.commit_end, progress.tip_timestamp) =
                        (applied.offset, applied.timestamp);
                    progress.machine.clone_from(&self.machine);
                }
            }
            is_changed
        });
    }

    fn sleeping_trim_due(&self, group: &Group<S>) -> Option<Instant> {
        let due = group.replica.is_asleep().then(|| self.trim_due(&group.reader))??;
        Some(due.max(group.next_sleeping_trim))
    }

    /// Each replica trims by itself, because nothing commits on full disks. Commands that are not applied yet count too:
    /// after a restart, they can have newer settings, or hold records.
    fn request_trim(&mut self, group: &mut Group<S>) {
        let now = Instant::now();
        let must_wait = now < self.next_trim && !self.state.tier.allows_more.get();
        if must_wait || group.reader.oldest_sealed_timestamp().is_none() {
            return;
        }
        self.next_trim = now + TRIM_INTERVAL;
        let mut settings = self.machine.settings();
        let mut hold = self.machine.checkpoint(RETENTION_HOLD);
        for command in group.replica.unapplied_commands() {
            match Command::decode(command) {
                Ok(Command::Settings(newer)) => settings = Some(newer),
                Ok(Command::Checkpoint { consumer, next }) if consumer == RETENTION_HOLD => {
                    hold = hold.into_iter().chain([model::Offset(next)]).min();
                }
                _ => {}
            }
        }
        let options = self.configured.with_newer(settings);
        let horizon = self.state.clock.retention_time().saturating_sub(options.retention.age);
        let (bytes_max, local) =
            (options.retention.bytes_max, self.state.local_limits(&self.machine));
        let limits = self.verified(Trim { horizon, bytes_max, hold, local }, &group.reader);
        if group.reader.time_until_trim(&limits) == Some(Duration::ZERO) {
            group.replica.trim(limits);
        }
    }
}

impl<S: Storage> Group<S> {
    /// The reason why this replica answers no requests.
    fn refusal(&self) -> Option<Unavailable> {
        match self.replica.serving_term() {
            Some(_) => None,
            None if self.replica.is_disk_full() => Some(Unavailable::DiskFull),
            None => Some(Unavailable::NotLeader),
        }
    }
}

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
use std::ops::ControlFlow;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use planted::{Bug, is_planted};
use replica::{HardState, Replica, ReplicaEvent, ReplicaOptions, Trim};
use shard_log::{FirstHead, LogId, Opened, Position, Reader};
use storage::Storage;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use wire::Leader;

use super::{Actor, MESSAGES_MAX, ReopenError};
use crate::error::{AppendError, Unavailable, chain};
use crate::handle::{ReplicaId, Write};
use crate::leases::Lease;
use crate::machine::{Command, Member, RETENTION_HOLD, StateMachine};
use crate::metrics::{Cause, UnwritableGuard};
use crate::replication::{INBOX_MESSAGES_MAX, Replication};

mod leader;

const TRIM_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Group<S: Storage> {
    replica: Replica<S>,
    reader: Reader<S>,
    log: LogId,
    replication: Arc<Replication>,
    inbox: mpsc::Receiver<Bytes>,
    requests: leader::OpenRequests,
    disk_full: Option<UnwritableGuard>,
}

/// Why the actor stops its replica.
enum Exit {
    Stop(Option<oneshot::Sender<()>>),
    Failed(String),
    /// The replica starts again with these members.
    SetMembers(Vec<Member>, oneshot::Sender<Result<(), AppendError>>),
}

impl<S: Storage> Actor<S> {
    pub(super) fn first_head_of_replica(&self) -> Result<FirstHead, ReopenError> {
        let replication = self.location.replication.as_ref().ok_or(ReopenError::NoReplication)?;
        let random = match is_planted(Bug::ReuseMemberId) {
            true => replication.pod.bytes().map(u64::from).sum(),
            false => (replication.random)(),
        };
        let image = StateMachine::of_group(Vec::new()).image();
        Ok(FirstHead { hard_state: HardState::new(random).encode(), image })
    }

    pub(super) async fn open_replica(&mut self, mut opened: Opened<S>) -> Result<(), ReopenError> {
        let replication = self.location.replication.clone().ok_or(ReopenError::NoReplication)?;
        if is_planted(Bug::TruncateAtStart) {
            opened.writer.truncate_suffix(opened.recovered.applied.index).await?;
            opened.recovered.entries.clear();
        }
        // The commands after the image are applied when a leader reports them as committed.
        let machine = match is_planted(Bug::ApplyUncommitted) {
            true => StateMachine::recover(&opened.recovered),
            false => StateMachine::from_image(&opened.recovered.image),
        };
        let machine = machine.map_err(ReopenError::StateMachine)?;
        let options = ReplicaOptions {
            members: machine.members().iter().map(|member| member.id).collect(),
            clock: Arc::clone(&self.state.clock),
            random: replication.random,
        };
        let (reader, log) = (opened.reader.clone(), opened.writer.log_id());
        let replica =
            Replica::start(opened, options).map_err(|error| ReopenError::Replica(chain(&error)))?;
        let own = machine.members().iter().find(|member| member.id == replica.member());
        if let Some(Member { pod, .. }) = own.filter(|own| own.pod != replication.pod) {
            return Err(ReopenError::Replica(format!("the log is a copy of the replica of {pod}")));
        }
        self.machine = machine;
        self.state.confirmations.are_needed.set(true);
        let id = ReplicaId { log, member: replica.member() };
        self.state.progress.send_modify(|progress| progress.replica = Some(id));
        let inbox = replication.open_inbox(log);
        let requests = leader::OpenRequests::default();
        let group = Group { replica, reader, log, replication, inbox, requests, disk_full: None };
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
        self.state.reader.replace(None);
        self.abandon_requests(&mut group.requests);
        group.replication.close_inbox(group.log);
        self.writer = Some(group.replica.into_writer().await);
        let reason = match exit {
            Exit::Stop(reply) => return ControlFlow::Break(reply),
            Exit::Failed(reason) => reason.into(),
            Exit::SetMembers(members, reply) => match self.set_members(members).await {
                Ok(()) => {
                    let _ = reply.send(Ok(()));
                    return ControlFlow::Continue(());
                }
                Err(error) => {
                    let reason: Arc<str> = chain(&error).into();
                    let _ = reply.send(Err(AppendError::Unknown(Arc::clone(&reason))));
                    reason
                }
            },
        };
        let durable_index = self.writer.as_ref().map(|writer| writer.durable_index());
        self.fail(Cause::LogFailed, reason, durable_index, None);
        ControlFlow::Continue(())
    }

    async fn set_members(&mut self, members: Vec<Member>) -> Result<(), ReopenError> {
        let mut writer = self.writer.take().expect("the replica has returned its log");
        let reset = writer.reset(Position::default(), 0, StateMachine::of_group(members).image());
        let reset = reset.await;
        writer.abandon().await;
        reset?;
        self.open_log(None, None).await
    }

    async fn run_replica(&mut self, group: &mut Group<S>, queue: &mut VecDeque<Write>) -> Exit {
        let state = Rc::clone(&self.state);
        let (mut writes, mut messages) = (Vec::new(), Vec::new());
        loop {
            if let Err(exit) = self.advance(group, queue) {
                return exit;
            }
            let has_room = queue.len() < MESSAGES_MAX;
            tokio::select! {
                count = self.mailbox.recv_many(&mut writes, MESSAGES_MAX), if has_room => {
                    if count == 0 {
                        return Exit::Stop(None);
                    }
                    queue.extend(writes.drain(..));
                }
                _ = group.inbox.recv_many(&mut messages, INBOX_MESSAGES_MAX) => {
                    messages.drain(..).for_each(|message| group.replica.receive(message));
                }
                () = group.replica.wait() => {}
                () = state.confirmations.requested.notified() => {}
                () = state.read_failure.reported.notified() => {
                    if let Some(reason) = state.read_failure.reason.take() {
                        group.replica.report_damage(&reason);
                    }
                }
            }
        }
    }

    /// Does all that needs no waiting.
    fn advance(&mut self, group: &mut Group<S>, queue: &mut VecDeque<Write>) -> Result<(), Exit> {
        self.request_trim(group);
        loop {
            let events = group.replica.advance().map_err(|error| Exit::Failed(chain(&error)))?;
            for event in events {
                self.handle(group, event)
                    .map_err(|error| Exit::Failed(chain(&ReopenError::StateMachine(error))))?;
            }
            self.publish_replica(group);
            self.answer_requests(group);
            if !self.serve_queue(group, queue)? {
                return Ok(());
            }
        }
    }

    fn handle(
        &mut self,
        group: &mut Group<S>,
        event: ReplicaEvent,
    ) -> Result<(), serde_json::Error> {
        match event {
            ReplicaEvent::Send { to, message } => {
                if let Some(pod) = self.pod_of(to) {
                    group.replication.transport.send(pod, group.log, message);
                }
            }
            ReplicaEvent::Committed { entry, term, command } => {
                let command = command.map(|command| Command::decode(&command)).transpose()?;
                let image = command.map(|command| self.apply(command));
                group.replica.set_applied(entry.index, image);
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
        let changes_options = matches!(command, Command::Settings(_));
        self.machine.apply(command);
        if changes_options {
            self.apply_options();
        }
        self.machine.image()
    }

    fn pod_of(&self, member: u64) -> Option<&str> {
        self.machine.members().iter().find(|it| it.id == member).map(|it| it.pod.as_str())
    }

    /// Publishes only what is committed, so the progress of any replica is true, though it may be out of date.
    fn publish_replica(&mut self, group: &mut Group<S>) {
        let replica = &group.replica;
        if replica.is_disk_full() != group.disk_full.is_some() {
            let guard = || {
                tracing::error!(
                    directory = %self.location.directory.display(),
                    "the disk is full, a replica does not answer until there is space"
                );
                UnwritableGuard::new(&self.state.metrics, Cause::DiskFull)
            };
            group.disk_full = replica.is_disk_full().then(guard);
        }
        let (refusal, has_applied) = (group.refusal(), group.requests.take_has_applied());
        // A replica that has reopened its log applies entries again.
        let applied = group.replica.applied().filter(|it| self.published_index <= it.index);
        self.published_index = applied.map_or(self.published_index, |applied| applied.index);
        let leader = group.replica.leader().and_then(|(term, id)| Some((term, self.pod_of(id)?)));
        self.state.progress.send_if_modified(|progress| {
            let known = progress.leader.as_ref().map(|leader| (leader.term, leader.pod.as_str()));
            let is_changed = has_applied || known != leader || progress.unavailable != refusal;
            if is_changed {
                progress.leader = leader.map(|(term, pod)| Leader { term, pod: pod.to_owned() });
                progress.unavailable = refusal;
                if let Some(applied) = applied {
                    (progress.commit_end, progress.tip_timestamp) =
                        (applied.offset, applied.timestamp);
                    progress.machine.clone_from(&self.machine);
                }
            }
            is_changed
        });
    }

    /// Each replica trims by itself, because nothing commits on full disks. Commands that are not applied yet count too:
    /// after a restart, they can have newer settings, or hold records.
    fn request_trim(&mut self, group: &mut Group<S>) {
        let now = Instant::now();
        let Some(oldest) = group.reader.oldest_sealed_timestamp().filter(|_| self.next_trim <= now)
        else {
            return;
        };
        self.next_trim = now + TRIM_INTERVAL;
        let mut options = self.state.options.borrow().clone();
        let mut hold = self.machine.checkpoint(RETENTION_HOLD);
        for command in group.replica.unapplied_commands() {
            match Command::decode(command) {
                Ok(Command::Settings(settings)) => options = options.with_newer(Some(settings)),
                Ok(Command::Checkpoint { consumer, next }) if consumer == RETENTION_HOLD => {
                    hold = hold.into_iter().chain([model::Offset(next)]).min();
                }
                _ => {}
            }
        }
        let horizon = self.state.clock.retention_time().saturating_sub(options.retention.age);
        let bytes_max = options.retention.bytes_max;
        if oldest < horizon || bytes_max.is_some_and(|max| max < group.reader.size_bytes()) {
            group.replica.trim(Trim { horizon, bytes_max, hold });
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

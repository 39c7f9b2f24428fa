//! Drives the library: passes it messages, ticks and proposals, and carries out what it decides.

use std::mem;
use std::sync::Arc;

use bytes::Bytes;
use membership::{MemberId, Members};
use model::{Clock, UnixMillis};
use planted::{Bug, is_planted};
use raft::eraftpb::{Entry, Message, MessageType};
use raft::{RawNode, StateRole};
use shard_log::{AppendedEntry, EntryKind, LogId, Opened, Position, TruncateError, Writer};
use storage::Storage;
use tokio::time::{Instant, Interval, MissedTickBehavior, sleep_until};

use crate::clocks::Clocks;
use crate::disk::{Disk, LogChanges};
use crate::entry::EntryHeader;
use crate::hard_state::HardState;
use crate::members::MembersFormat;
use crate::message::{self, HeartbeatExtras, MessageKind, Received};
use crate::pod::Pod;
use crate::pod_heartbeats::TICK;
use crate::reset::Reset;
use crate::store::Store;

mod balance;
mod catch_up;
mod changes;
mod election;
mod lag;
mod recovery;
mod repair;
mod send;
mod sleep;
mod space;

pub use lag::FollowerFault;
pub use recovery::ForcedRecovery;

/// The least number of ticks without a leader, after which a follower votes or begins an election.
const ELECTION_TICKS: usize = 7;
/// The size of the entries in one message, except for a single larger entry.
const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// The number of messages with entries that a follower has not acknowledged.
const UNACKNOWLEDGED_MAX: usize = 16;

pub struct ReplicaOptions {
    pub format: MembersFormat,
    pub clock: Arc<dyn Clock>,
    pub pod: Arc<Pod>,
    /// Tells whether so many entries wait for the link to a pod that old ones should not be added.
    pub is_congested: Box<dyn Fn(&str) -> bool>,
    /// Tells whether a pod runs a version that cannot decode receipts.
    pub refuses_receipts: Box<dyn Fn(&str) -> bool>,
}

/// What the caller has to do, in the order of the events.
#[derive(Debug)]
pub enum ReplicaEvent {
    Send {
        pod: Arc<str>,
        /// The receiver needs the concatenation of these parts.
        message: Vec<Bytes>,
    },
    /// The next entry is committed, and durable here. The caller applies its command, if there is one that the state
    /// machine does not include yet, and then calls [`Replica::set_applied`].
    Committed { entry: AppendedEntry, term: u64, command: Option<Bytes> },
    /// The caller replaces its state machine. Entries have been skipped, so the outcome of proposals is unknown.
    Reset { image: Bytes },
}

/// Why a replica cannot go on.
#[derive(Debug, thiserror::Error)]
pub enum ReplicaError {
    /// Opening the log again can help.
    #[error(transparent)]
    Log(#[from] TruncateError),
    #[error(
        "this replica is outdated, as after the restore of an old volume or a forced recovery, and must be replaced"
    )]
    Outdated,
    /// The group has worked without this replica, so the caller can delete its log.
    #[error("the log of this replica is damaged")]
    Damaged,
    #[error("the replica's state was written by another version")]
    UnknownHardState,
    #[error("the log has members that cannot follow the previous ones: {0}")]
    InvalidMembers(String),
}

/// After any call that changes it, the caller has to call [`advance`](Self::advance).
pub struct Replica<S: Storage> {
    node: RawNode<Store<S>>,
    log: LogId,
    disk: Disk<S>,
    clocks: Clocks,
    changes: changes::MemberChanges,
    pod: Arc<Pod>,
    ticks: Interval,
    tick_count: u64,
    was_asleep: bool,
    election_ticks: usize,
    /// The time since which the followers have committed entries that this leader is still writing.
    overtaken_since: Option<Instant>,
    fetches: catch_up::Fetches,
    watches: sleep::Watches,
    lag: lag::Lag,
    repair: repair::Repair,
    balance: balance::Balance,
    reserves: space::Reserves,
    is_congested: Box<dyn Fn(&str) -> bool>,
    refuses_receipts: Box<dyn Fn(&str) -> bool>,
    /// The context of the last confirmation of the leadership, and the commit index once a majority has answered.
    confirmation: (u64, Option<u64>),
    events: Vec<ReplicaEvent>,
    failure: Option<ReplicaError>,
}

impl<S: Storage> Replica<S> {
    /// Starts as a follower, which has applied the entries up to its image.
    ///
    /// # Errors
    /// `Outdated` and `UnknownHardState`.
    pub fn start(opened: Opened<S>, options: ReplicaOptions) -> Result<Replica<S>, ReplicaError> {
        let Opened { writer, reader, recovered } = opened;
        let hard_state =
            HardState::decode(&recovered.hard_state).ok_or(ReplicaError::UnknownHardState)?;
        if hard_state.is_lost {
            return Err(ReplicaError::Outdated);
        }
        let config = raft::Config {
            id: hard_state.member,
            applied: recovered.applied.index,
            heartbeat_tick: 1,
            election_tick: ELECTION_TICKS,
            max_election_tick: usize::MAX,
            pre_vote: true,
            check_quorum: !is_planted(Bug::LeadWithoutMajority),
            max_size_per_msg: MESSAGE_BYTES_MAX as u64,
            max_inflight_msgs: UNACKNOWLEDGED_MAX,
            // The next heartbeat or entry carries the commit index.
            skip_bcast_commit: true,
            ..raft::Config::default()
        };
        let pod = options.pod;
        let repair = repair::Repair::new(reader.clone(), &pod);
        let store = Store::new(reader, recovered, hard_state, options.format);
        let changes = changes::MemberChanges::new(&store.members, store.image.index);
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        // Replicas that tick at the same time would more often begin their elections at the same time.
        let mut ticks = tokio::time::interval_at(Instant::now() + pod.time_below(TICK), TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Ok(Replica {
            node: RawNode::new(&config, store, &logger).expect("the configuration is valid"),
            log: writer.log_id(),
            disk: Disk::new(writer),
            clocks: Clocks::new(options.clock),
            changes,
            ticks,
            tick_count: 0,
            was_asleep: false,
            election_ticks: ELECTION_TICKS,
            overtaken_since: None,
            fetches: catch_up::Fetches::default(),
            watches: sleep::Watches::default(),
            lag: lag::Lag::default(),
            repair,
            balance: balance::Balance::new(&pod),
            reserves: space::Reserves::default(),
            is_congested: options.is_congested,
            refuses_receipts: options.refuses_receipts,
            pod,
            confirmation: (0, None),
            events: Vec::new(),
            failure: None,
        })
    }

    #[must_use]
    pub fn member(&self) -> MemberId {
        self.node.raft.id
    }

    /// The term and the pod of its leader, as far as this replica knows.
    #[must_use]
    pub fn leader(&self) -> Option<(u64, &str)> {
        let raft = &self.node.raft;
        Some((raft.term, self.changes.pod_of(raft.leader_id)?))
    }

    /// Returns the term while this replica leads, and has applied all entries of earlier leaders.
    #[must_use]
    pub fn serving_term(&self) -> Option<u64> {
        let term = self.node.raft.term;
        let is_current = self.store().applied.term == term || is_planted(Bug::AnswerTooEarly);
        (self.is_leader() && is_current).then_some(term)
    }

    /// The position of the state machine. `None` after a reset, until the log has all entries that the image includes.
    #[must_use]
    pub fn applied(&self) -> Option<Position> {
        let Store { applied, image, .. } = self.store();
        (image.index <= applied.index).then_some(*applied)
    }

    /// The commands that may still be committed, or that are not known to be committed.
    pub fn unapplied_commands(&self) -> impl Iterator<Item = &Bytes> {
        self.store().unapplied().filter_map(|entry| self.command_of(entry))
    }

    #[must_use]
    pub fn is_disk_full(&self) -> bool {
        self.disk.is_full()
    }

    /// Proposes entries, and returns the index of the first. Their terms are ignored.
    ///
    /// # Panics
    /// There is no [`serving_term`](Self::serving_term).
    pub fn propose(&mut self, entries: Vec<shard_log::Entry>) -> u64 {
        assert!(self.is_leader(), "only the leader proposes");
        let first = self.node.raft.raft_log.last_index() + 1;
        let mut entries = self.to_raft(entries);
        let bytes: usize = entries.iter().map(|entry| entry.data.len()).sum();
        self.fetches.add_credit(bytes * (self.members().list().len() - 1));
        self.watches.clear_sleeping();
        // A message with a proposal would make the library parse the members.
        assert!(self.node.raft.append_entry(&mut entries), "uncommitted entries have no limit");
        self.node.raft.bcast_append();
        first
    }

    /// Asks the followers whether this replica still leads. Answers to earlier calls no longer count. The library's
    /// leases are no alternative, because they count ticks, which stop in a paused process.
    pub fn confirm_leadership(&mut self) {
        let context = self.confirmation.0 + u64::from(!is_planted(Bug::ReuseReadContext));
        self.confirmation = (context, None);
        if is_planted(Bug::AnswerTooEarly) && !self.node.raft.commit_to_current_term() {
            self.confirmation.1 = Some(0);
        }
        self.node.read_index(context.to_le_bytes().to_vec());
    }

    /// True when all entries are applied that any leader had committed before the last call of
    /// [`confirm_leadership`](Self::confirm_leadership).
    #[must_use]
    pub fn is_confirmed(&self) -> bool {
        self.confirmation.1.is_some_and(|index| index <= self.store().applied.index)
    }

    /// Declares that the state machine includes the entry `index`, with a new image if it has changed.
    pub fn set_applied(&mut self, index: u64, image: Option<Vec<u8>>) {
        let current = &mut self.node.mut_store().image;
        current.index = current.index.max(index);
        if let Some(image) = image {
            current.bytes = image.into();
            self.disk.has_new_image = true;
        }
    }

    /// Deletes the segments that are applied and beyond the limits.
    pub fn trim(&mut self, mut limits: shard_log::Trim) {
        if !self.clocks.is_trusted(self.members(), self.member()) {
            limits.horizon = UnixMillis(0);
        }
        self.disk.trim = Some(limits);
    }

    pub fn set_tail_bytes_max(&mut self, bytes_max: usize) {
        self.disk.tail_bytes_max = Some(bytes_max);
    }

    /// Handles a message from the replica on a pod, which need not be a known member: this replica may be behind.
    /// Invalid messages are dropped.
    pub fn receive(&mut self, pod: &str, bytes: Bytes) {
        let Some(received) = message::decode(bytes, &self.store().format) else {
            return tracing::warn!(log = self.log.0, "dropped an invalid message for a replica");
        };
        let Received { kind, log, clock, message } = received;
        if log != self.log || message.from == self.member() || !self.admit_term(kind, message.term)
        {
            return;
        }
        if message.to != self.member() {
            if kind.is_from_leader() {
                let introduction = self.message(message::INTRODUCTION, message.from);
                self.send_to(pod.into(), &Message { term: message.term, ..introduction });
            }
            return;
        }
        self.remember_sender(message.from, pod);
        self.clocks.record(message.from, clock, kind.is_from_leader());
        let (sender, extras) = (message.from, HeartbeatExtras::of(&message));
        self.watches.remove(sender);
        if kind == MessageKind::HeartbeatReply {
            self.set_suspect(sender, extras.is_suspect);
            if self.is_leader() && self.members().get(sender).is_some() {
                self.reserves.followers.insert(sender, extras.is_reserve_reached);
                self.fetches.paused_followers.insert(sender, extras.is_catch_up_paused);
            }
        }
        if self.stays_absent(kind, extras) {
            return;
        }
        let raft = &self.node.raft;
        let is_ignored = match kind {
            MessageKind::Clock | MessageKind::Invitation => true,
            MessageKind::LeadershipRequest => return self.on_leadership_request(sender, pod),
            MessageKind::Introduction => return self.on_introduction(message.from, pod),
            MessageKind::TimeoutNow => !self.may_campaign(),
            MessageKind::PreVote | MessageKind::Vote => !self.clocks.agrees_with(clock),
            MessageKind::AppendReply => {
                message.term == raft.term && raft.raft_log.last_index() < message.index
            }
            _ => kind.is_between_pods(),
        };
        // Heartbeats keep a leader in office while all disks are slow.
        let is_held_back = self.is_suspended() && kind != MessageKind::Heartbeat;
        if is_ignored || is_held_back || self.is_silent() {
            return;
        }
        if kind.is_from_leader() && self.lacks_acknowledged(&message) {
            self.failure = Some(ReplicaError::Outdated);
            return;
        }
        if kind.is_from_leader() {
            self.lag.announce(message.commit.max(extras.leader_commit), self.tick_count);
        }
        // The library refuses the replies of replicas that are no members.
        let _ = self.node.step(message);
        self.watch(sender, extras);
    }

    /// Waits for the next tick, the end of a disk operation, or a reason to wake.
    ///
    /// # Cancel safety
    /// Nothing is lost.
    pub async fn wait(&mut self) {
        let is_asleep = self.is_asleep();
        if mem::replace(&mut self.was_asleep, is_asleep) && !is_asleep {
            self.ticks.reset_after(self.pod.time_below(TICK));
        }
        let idle_work_due = self.disk.idle_work_due().filter(|_| is_asleep);
        let request_due = self.leadership_request_due();
        tokio::select! {
            finished = self.disk.finish() => match finished {
                Ok(Some(saved)) => self.on_saved(saved),
                Ok(None) => {}
                Err(error) => self.failure = Some(error.into()),
            },
            fetched = self.fetches.next() => self.on_fetched(fetched),
            _ = self.ticks.tick(), if !is_asleep => self.tick(),
            is_silent = self.watches.ended() => self.on_watch_ended(is_silent),
            damage = self.repair.damage() => self.on_damage(&damage),
            () = until(request_due) => self.request_leadership(),
            () = until(idle_work_due) => {}
        }
    }

    /// Carries out the library's decisions.
    ///
    /// # Errors
    /// See [`ReplicaError`]. Only [`into_writer`](Self::into_writer) may be called afterwards.
    pub fn advance(&mut self) -> Result<Vec<ReplicaEvent>, ReplicaError> {
        self.take_failure()?;
        self.check_leadership();
        while self.node.has_ready() || self.campaign_alone() {
            self.handle_ready();
        }
        self.take_failure()?;
        self.drop_old_watches();
        self.start_fetches();
        let store = self.node.store();
        // With the image of a reset, a restart would take the obsolete entries for committed.
        if !store.is_resetting {
            self.disk.set_applied(store.applied.index, &store.image);
        }
        self.disk.start();
        Ok(mem::take(&mut self.events))
    }

    /// Stops the replica, and returns its log.
    pub async fn into_writer(self) -> Writer<S> {
        if self.watches.has_sent_epoch {
            self.pod.heartbeats.change_epoch();
        }
        let hard_state = self.store().hard_state;
        // Their turns in the pod's rate limits end now.
        drop((self.fetches, self.repair));
        let mut writer = self.disk.into_writer().await;
        // After a failure here, the leader's next message reveals the loss again.
        if hard_state.is_lost {
            let _ = writer.append_hard_state(&hard_state.encode()).await;
        }
        writer
    }

    /// The entries have no terms and indexes yet.
    fn to_raft(&self, entries: Vec<shard_log::Entry>) -> Vec<Entry> {
        let convert = |shard_log::Entry { kind, timestamp, payload, .. }| {
            let header = EntryHeader { kind, timestamp, receipt_bytes: payload.receipt_bytes() };
            let mut entry = header.with_data(0, 0, payload.into_bytes());
            self.store().format.mark(&mut entry);
            entry
        };
        entries.into_iter().map(convert).collect()
    }

    fn take_failure(&mut self) -> Result<(), ReplicaError> {
        let Some(failure) = self.failure.take() else { return Ok(()) };
        self.node.mut_store().hard_state.is_lost = matches!(failure, ReplicaError::Outdated);
        Err(failure)
    }

    fn store(&self) -> &Store<S> {
        self.node.store()
    }

    /// The members that this replica has applied.
    #[must_use]
    pub fn members(&self) -> &Members {
        &self.store().members
    }

    fn is_leader(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }

    /// True while the replica gets no ticks, and no messages but heartbeats. Entries would pile up behind a slow disk,
    /// except for a leader, which proposes one round at a time.
    fn is_suspended(&self) -> bool {
        self.is_silent() || self.disk.is_slow() && !self.is_leader()
    }

    /// True while the replica gets no heartbeats either. The library cannot begin an election during a reset.
    fn is_silent(&self) -> bool {
        let is_resetting = self.store().is_resetting || self.node.snap().is_some();
        is_resetting || self.failure.is_some() || self.disk.is_stalled()
    }

    /// True when this replica does not have the last entry that it has acknowledged to the sender. Only a later leader
    /// could have replaced that entry.
    fn lacks_acknowledged(&self, message: &Message) -> bool {
        let (raft, index, term) = (&self.node.raft, message.reject_hint, message.commit_term);
        let is_checked = raft.term <= message.term && raft.raft_log.committed < index;
        // The term is 0 if the leader has trimmed the entry.
        let is_missing = raft.raft_log.last_index() < index
            || term != 0 && !raft.raft_log.match_term(index, term);
        is_checked && is_missing && !is_planted(Bug::IgnoreLostEntries)
    }

    fn handle_ready(&mut self) {
        let (mut ready, version) = (self.node.ready(), self.members().version());
        if ready.ss().is_some() {
            self.changes.forget_introductions();
            self.reserves.followers.clear();
            self.fetches.paused_followers.clear();
        }
        ready.take_messages().into_iter().for_each(|message| self.send(message));
        for state in ready.take_read_states() {
            if state.request_ctx == self.confirmation.0.to_le_bytes() {
                self.confirmation.1 = Some(state.index);
            }
        }
        ready.take_committed_entries().iter().for_each(|entry| self.commit(entry));
        let (is_leader, store) = (self.is_leader(), self.node.mut_store());
        let before = store.hard_state;
        if let Some(new) = ready.hs() {
            (store.hard_state.term, store.hard_state.vote) = (new.term, new.vote);
        }
        // The library would hold these replies back too, but they promise nothing about the disk.
        let mut messages = ready.take_persisted_messages();
        let heartbeat_replies: Vec<_> = messages
            .extract_if(.., |it| it.msg_type == MessageType::MsgHeartbeatResponse)
            .collect();
        let changes = LogChanges {
            hard_state: Some(store.hard_state).filter(|new| *new != before),
            reset: Reset::decode(ready.snapshot().data.clone()),
            entries: ready.take_entries(),
            messages,
            ready: ready.number(),
            since: Instant::now(),
        };
        if let Some(reset) = &changes.reset {
            store.reset(reset);
            self.events.push(ReplicaEvent::Reset { image: reset.image.bytes.clone() });
        }
        store.append(&changes.entries, is_leader);
        self.node.advance_append_async(ready);
        if self.members().version() != version {
            self.on_new_members();
        }
        match changes.needs_disk() || !self.disk.is_idle() {
            true => self.disk.push(changes),
            false => self.on_saved(changes),
        }
        self.report_applied();
        heartbeat_replies.into_iter().for_each(|reply| self.send(reply));
    }

    fn commit(&mut self, entry: &Entry) {
        let first = self.store().applied.offset;
        let command = self.command_of(entry).cloned();
        if let Some(members) = self.store().format.in_entry(entry).filter(|_| command.is_some()) {
            self.apply_members(members);
        }
        self.node.mut_store().apply(entry);
        let Position { index, term, offset, timestamp } = self.store().applied;
        let entry = AppendedEntry { offsets: first..offset, index, timestamp };
        self.events.push(ReplicaEvent::Committed { entry, term, command });
    }

    fn command_of<'a>(&self, entry: &'a Entry) -> Option<&'a Bytes> {
        let is_command =
            EntryHeader::of(entry).kind == EntryKind::Command && !entry.data.is_empty();
        (is_command && self.store().image.index < entry.index).then_some(&entry.data)
    }

    fn on_saved(&mut self, saved: LogChanges) {
        self.node.on_persist_ready(saved.ready);
        if self.store().applied.index <= self.node.raft.raft_log.persisted {
            self.node.mut_store().is_resetting = false;
        }
        self.report_applied();
        saved.messages.into_iter().for_each(|message| self.send(message));
    }

    fn report_applied(&mut self) {
        let Store { applied, is_resetting, .. } = *self.store();
        if !is_resetting {
            self.node.advance_apply_to(applied.index);
        }
    }
}

async fn until(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => std::future::pending().await,
    }
}

//! A handle for a shard on another node.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::mem;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use model::Offset;
use peer::{CALL_TIMEOUT, Peer, PeerError};
use shard_log::RecordBuffer;
use tokio::sync::{Notify, Semaphore, mpsc, watch};
use tokio::task::AbortHandle;
use tokio::time::{Duration, Instant};
use wire::{Call, Deduplication, Refusal, Reply, ShardRef};

use super::convert;
use super::replicas::{Pod, Replicas};
use crate::error::{AppendError, ReadError};
use crate::handle::{
    Channels, Committed, Progress, Read, ReadRequest, RemoteAppend, RemoteShard, ShardHandle, Write,
};
use crate::leases::{Claim, Lease};
use crate::machine::{Command, StateMachine};

mod append;

use append::Append;

const MAILBOX_MESSAGES_MAX: usize = 64;
/// The maximum number of requests for one shard whose time limit runs. Further requests wait in the mailbox.
const REQUESTS_MAX: usize = 4_096;
/// The maximum number of concurrent calls for one shard.
const CALLS_MAX: usize = 128;
/// The pause before a call is repeated, because the node is starting and has not opened the shard yet.
const ARRIVAL_PAUSE: Duration = Duration::from_millis(50);
/// A call with less time left is not sent, because its outcome would probably be unknown.
const REPLY_TIME_MIN: Duration = Duration::from_millis(500);
/// A read waits only for about one election, because it reserves memory for its reply, which other reads need.
const READ_WAIT_MAX: Duration = Duration::from_secs(2);
/// The pause after a lost connection, before the progress is requested again.
const FOLLOW_PAUSE: Duration = Duration::from_millis(200);

/// A handle for a shard of `peer`. It behaves like the handle of a local shard, with three differences:
///
/// - New settings are ignored, because the node reads them from the catalog.
/// - A request fails after [`CALL_TIMEOUT`]. Until then, an append that got no reply is sent again.
/// - The progress is the one that was received last. It is requested when it is read for the first time.
///
/// # Panics
/// When called outside of a tokio runtime.
#[must_use]
pub fn remote(peer: Peer, shard: ShardRef) -> ShardHandle {
    let target = watch::channel(Target::Pod((String::new(), peer))).1;
    routed(target, shard, || RandomState::new().hash_one(()))
}

/// Like [`remote`], for a shard that can move. Requests to replicas wait for a leader.
pub(super) fn routed(
    target: watch::Receiver<Target>,
    shard: ShardRef,
    random: fn() -> u64,
) -> ShardHandle {
    let (writes, write_mailbox) = mpsc::channel(MAILBOX_MESSAGES_MAX);
    let (reads, read_mailbox) = mpsc::channel(MAILBOX_MESSAGES_MAX);
    let (sender, progress) = watch::channel(Progress::default());
    let call_slots = Arc::new(Semaphore::new(CALLS_MAX));
    let (replicas, known_end, progress_requested) = Default::default();
    let proxy = Arc::new(Proxy {
        target,
        replicas,
        shard,
        call_slots,
        known_end,
        progress_requested,
        random,
    });
    tokio::spawn(Arc::clone(&proxy).follow_pods(sender));
    tokio::spawn(Arc::clone(&proxy).run(write_mailbox, read_mailbox));
    ShardHandle(Arc::new(Channels { writes, reads, progress, remote: Some(proxy) }))
}

#[derive(Debug)]
struct Proxy {
    target: watch::Receiver<Target>,
    replicas: Replicas,
    shard: ShardRef,
    call_slots: Arc<Semaphore>,
    /// The end of the shard in the last answer to an append.
    known_end: AtomicU64,
    /// Notified when the progress is read.
    progress_requested: Notify,
    random: fn() -> u64,
}

#[derive(Clone, Debug)]
pub(super) enum Target {
    /// The pod of a shard that has never been replicated.
    Pod(Pod),
    /// The pods that may have a replica.
    Replicas(Arc<[Pod]>),
}

impl RemoteShard for Proxy {
    fn begin_append(
        self: Arc<Self>,
        records: RecordBuffer,
        wanted: Deduplication,
    ) -> Box<dyn RemoteAppend> {
        Box::new(Append::begin(self, records, wanted))
    }

    fn request_progress(&self) {
        self.progress_requested.notify_one();
    }
}

impl Proxy {
    /// Receives the progress from the current pods while there is a handle. A subscription cannot be cancelled, so those of
    /// the pods that stay are kept.
    async fn follow_pods(self: Arc<Self>, progress: watch::Sender<Progress>) {
        let mut targets = self.target.clone();
        let (mut followed, mut is_requested) = (BTreeMap::<String, AbortHandle>::new(), false);
        loop {
            // Each commit would cost a message, but a producer needs only the leader.
            let call = if is_requested { Call::Follow } else { Call::FollowState }(self.shard);
            let pods = match &*targets.borrow_and_update() {
                Target::Pod(pod) => is_requested.then(|| pod.clone()).into_iter().collect(),
                Target::Replicas(pods) => Arc::clone(pods),
            };
            let gone = followed.extract_if(.., |name, _| pods.iter().all(|(pod, _)| pod != name));
            gone.for_each(|(_, task)| task.abort());
            for pod in pods.iter() {
                let follow = || {
                    tokio::spawn(Arc::clone(&self).follow(
                        pod.clone(),
                        call.clone(),
                        progress.clone(),
                    ))
                };
                followed.entry(pod.0.clone()).or_insert_with(|| follow().abort_handle());
            }
            tokio::select! {
                () = self.progress_requested.notified(), if !is_requested => {
                    is_requested = true;
                    mem::take(&mut followed).values().for_each(AbortHandle::abort);
                }
                Ok(()) = targets.changed() => {}
                () = progress.closed() => return followed.values().for_each(AbortHandle::abort),
            }
        }
    }

    async fn follow(
        self: Arc<Self>,
        (pod, peer): Pod,
        call: Call,
        progress: watch::Sender<Progress>,
    ) {
        let mut targets = self.target.clone();
        loop {
            if let Ok(mut reports) = peer.follow(call.clone()).await {
                let mut is_open = reports.changed().await.is_ok();
                while is_open {
                    let report = convert::progress_from_wire(reports.borrow_and_update().clone());
                    let target = targets.borrow_and_update().clone();
                    match target {
                        Target::Pod(_) => drop(progress.send_replace(report)),
                        Target::Replicas(pods) => {
                            progress.send_if_modified(|it| {
                                self.replicas.merge(&pods, &pod, report, it)
                            });
                        }
                    }
                    tokio::select! {
                        changed = reports.changed() => is_open = changed.is_ok(),
                        // The report may name a leader on a pod that was not known.
                        Ok(()) = targets.changed() => {}
                    }
                }
            }
            self.replicas.forget_report(&pod);
            tokio::time::sleep(FOLLOW_PAUSE).await;
        }
    }

    /// Forwards requests other than appends until the last handle is dropped.
    async fn run(
        self: Arc<Self>,
        mut writes: mpsc::Receiver<Write>,
        mut reads: mpsc::Receiver<Read>,
    ) {
        let slots = Arc::new(Semaphore::new(REQUESTS_MAX));
        loop {
            let slot = Arc::clone(&slots).acquire_owned().await.expect("never closed");
            let proxy = Arc::clone(&self);
            tokio::select! {
                write = writes.recv() => {
                    let Some(write) = write else { return };
                    tokio::spawn(async move {
                        proxy.write(write).await;
                        drop(slot);
                    });
                }
                read = reads.recv() => {
                    let Some(read) = read else { return };
                    tokio::spawn(async move {
                        proxy.read(read).await;
                        drop(slot);
                    });
                }
            }
        }
    }

    async fn call(&self, call: Call) -> Result<Reply, PeerError> {
        self.call_until(call, Instant::now() + CALL_TIMEOUT).await
    }

    /// Sends a call, and repeats it while the node has not opened the shard yet, or has begun to replicate it. Reads do not
    /// wait for a node that starts, for the reason given at [`Peer::call`].
    async fn call_until(&self, call: Call, deadline: Instant) -> Result<Reply, PeerError> {
        let is_read =
            matches!(call, Call::Read(_) | Call::Prefetch { .. } | Call::GetTailBytes { .. });
        let last_attempt = deadline - REPLY_TIME_MIN;
        let slot = tokio::time::timeout_at(last_attempt, self.call_slots.acquire()).await;
        let last_attempt =
            if is_read { last_attempt.min(Instant::now() + READ_WAIT_MAX) } else { last_attempt };
        loop {
            let target = self.target.borrow().clone();
            let answer = match target {
                Target::Pod((_, peer)) if slot.is_ok() => {
                    peer.call_until(call.clone(), deadline).await
                }
                Target::Pod((_, peer)) => return Err(peer.unreachable()),
                Target::Replicas(_) => {
                    return self.replicas.call(call, last_attempt, deadline).await;
                }
            };
            let has_time = Instant::now() < last_attempt;
            match answer {
                Ok(Reply::Refused(Refusal::NotHere)) if has_time && !is_read => {}
                Ok(Reply::Refused(Refusal::NotLeader)) if has_time => {}
                answer => return answer,
            }
            tokio::time::sleep(ARRIVAL_PAUSE).await;
        }
    }

    async fn write(&self, write: Write) {
        match write {
            Write::Append { .. } => unreachable!("`begin_append` gets it instead"),
            Write::Command { command, lease, reply } => {
                let _ = reply.send(self.command(command, lease).await);
            }
            Write::Claim { lease, vacant_for, reply } => {
                let vacant_for = u64::try_from(vacant_for.as_millis()).unwrap_or(u64::MAX);
                let Lease { consumer, holder } = lease;
                let call = Call::Claim { shard: self.shard, consumer, holder, vacant_for };
                let claim = match self.call(call).await {
                    Ok(Reply::Claimed { is_wanted }) => Ok(Claim::Granted { is_wanted }),
                    Ok(Reply::Refused(Refusal::NotHeld)) => Ok(Claim::Held),
                    other => Err(convert::append_error(other)),
                };
                let _ = reply.send(claim);
            }
            Write::Release { lease: Lease { consumer, holder } } => {
                let released = self.call(Call::Release { shard: self.shard, consumer, holder });
                // If this fails, the lease expires.
                let _ = released.await;
            }
            Write::Checkpoint { name, reply } => {
                let checkpoint = self.call(Call::Checkpoint { shard: self.shard, name });
                let _ = reply.send(match checkpoint.await {
                    Ok(Reply::Checkpoint(next)) => Ok(next),
                    other => Err(convert::append_error(other)),
                });
            }
            Write::Time(reply) => {
                let _ = reply.send(match self.call(Call::GetTime(self.shard)).await {
                    Ok(Reply::Time(time)) => Ok(Some(time)),
                    Ok(Reply::Checkpoint(_)) => Ok(None),
                    other => Err(convert::append_error(other)),
                });
            }
            Write::SourcePosition(reply) => {
                let _ = reply.send(match self.call(Call::SourcePosition(self.shard)).await {
                    Ok(Reply::SourcePosition(position)) => Ok(position),
                    other => Err(convert::append_error(other)),
                });
            }
            // The node reads these settings from the catalog.
            Write::Configure(_) | Write::TailBytesMax(_) => {}
            Write::Snapshot(_) => {}
            Write::Stop { reply } => drop(reply.send(())),
        }
    }

    async fn command(
        &self,
        command: Command,
        lease: Option<Lease>,
    ) -> Result<Committed, AppendError> {
        let shard = self.shard;
        let call = match command {
            Command::Close { at } => Call::Close { shard, at: model::UnixMillis(at) },
            Command::Checkpoint { consumer: name, next } => {
                let Lease { consumer, holder } = lease.ok_or(AppendError::NotHeld)?;
                let next = Offset(next);
                Call::SetCheckpoint { shard, consumer, holder, name, next }
            }
            Command::Forget { consumer } => Call::ForgetConsumer { shard, consumer },
            Command::SourcePosition(position) => {
                let holder = lease.ok_or(AppendError::NotHeld)?.holder;
                Call::SetSourcePosition { shard, holder, position }
            }
            Command::Lease { .. }
            | Command::Settings(_)
            | Command::Members(_)
            | Command::Manifest(_) => {
                unreachable!("only leaders create them")
            }
        };
        match self.call(call).await {
            Ok(Reply::Closed { end, at }) => {
                Ok(Committed { end, machine: StateMachine::closed(Some(at)) })
            }
            Ok(Reply::Done) => {
                Ok(Committed { end: Offset::default(), machine: StateMachine::default() })
            }
            other => Err(convert::append_error(other)),
        }
    }

    async fn read(&self, read: Read) {
        match read {
            Read::Records { request, reply } => {
                let call = Call::Read(self.request(&request));
                let answer = match self.call(call).await {
                    Ok(Reply::Records(records)) => Ok(convert::reply(records, &request)),
                    other => Err(convert::read_error(other)),
                };
                let _ = reply.send(answer);
            }
            Read::OffsetAt { timestamp, reply } => {
                let call = Call::OffsetAt { shard: self.shard, timestamp };
                let _ = reply.send(self.offset(call).await);
            }
            Read::Sizes { reply } => {
                let _ = reply.send(match self.call(Call::GetSizes(self.shard)).await {
                    Ok(Reply::Sizes(sizes)) => Ok(sizes),
                    other => Err(convert::read_error(other)),
                });
            }
            Read::TierStatus { reply } => {
                let _ = reply.send(match self.call(Call::GetTierStatus(self.shard)).await {
                    Ok(Reply::TierStatus(status)) => Ok(status),
                    other => Err(convert::read_error(other)),
                });
            }
            Read::TailBytes { from, reply } => {
                let _ = reply.send(
                    match self.call(Call::GetTailBytes { shard: self.shard, from }).await {
                        Ok(Reply::TailBytes(bytes)) => Ok(bytes.and_then(|it| it.try_into().ok())),
                        // The pod may run a version without this call. Any other failure shows in the read.
                        Ok(Reply::Refused(Refusal::Failed(_))) => Ok(None),
                        other => Err(convert::read_error(other)),
                    },
                );
            }
            Read::Prefetch { from, reply } => {
                let _ =
                    reply.send(match self.call(Call::Prefetch { shard: self.shard, from }).await {
                        Ok(Reply::Done) => Ok(()),
                        other => Err(convert::read_error(other)),
                    });
            }
            // The caller gets `Stopped`.
            Read::Flush { .. } => {}
            Read::Start { reply } => {
                let _ = reply.send(self.offset(Call::StartOffset(self.shard)).await);
            }
        }
    }

    fn request(&self, request: &ReadRequest) -> wire::Read {
        wire::Read {
            shard: self.shard,
            from: request.from,
            bytes_max: u32::try_from(request.bytes_max).unwrap_or(u32::MAX),
            records_max: u32::try_from(request.records_max).unwrap_or(u32::MAX),
            is_charged: request.charged,
        }
    }

    async fn offset(&self, call: Call) -> Result<Offset, ReadError> {
        match self.call(call).await {
            Ok(Reply::Offset(offset)) => Ok(offset),
            other => Err(convert::read_error(other)),
        }
    }
}

//! The server side of the protocol. Calls run concurrently, and replies are sent in the order in which they
//! complete.

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use admission::{Budget, Client};
use bytes::{Bytes, BytesMut};
use model::{Passed, ShardLoad};
use peer::{Connection, OpenConnection, Pending, WRITE_BYTES, invalid_data, next_frame};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;
use wire::{Call, FRAME_BYTES_MAX, LogInfo, Refusal, Reply, ShardRef};

use super::convert;
use crate::error::Unavailable;
use crate::handle::{Progress, ReadRequest, ShardHandle};
use crate::leases::{Claim, Lease};

mod appends;
mod progress;

use appends::Appends;
use progress::Reports;

/// The maximum number of concurrent calls of one connection, without appends and subscriptions to progress.
const CALLS_MAX: usize = 1024;
const FOLLOWED_MAX: usize = 20_000;
const REPLIES_MAX: usize = 1024;

/// The shards of this node, and their management.
pub trait Host: Send + Sync + 'static {
    fn shard(&self, shard: ShardRef) -> Option<ShardHandle>;

    /// Creates the shard's log if it does not exist, and runs the shard.
    fn open(&self, shard: ShardRef) -> Pending<'_, Result<(), Refusal>>;

    /// Returns the content of [`Reply::RestorePlan`].
    fn plan_restore(&self, _: ShardRef) -> Pending<'_, Result<Vec<u8>, Refusal>> {
        Box::pin(async { Err(Refusal::NotHere) })
    }

    /// Returns the content of [`Reply::FormerStreams`].
    fn former_streams(&self, _: ShardRef) -> Pending<'_, Result<Vec<u8>, Refusal>> {
        Box::pin(async { Err(Refusal::NotHere) })
    }

    /// See [`Call::Upload`].
    fn upload(&self, _: ShardRef) -> Pending<'_, Result<(), Refusal>> {
        Box::pin(async { Err(Refusal::NotHere) })
    }

    fn is_io_uring_refused(&self) -> bool;

    /// Counts the traffic that a gateway has forwarded to a shard.
    fn passed(&self, shard: ShardRef, passed: Passed);

    /// Returns the shard's load since the previous call, or `None` for the first call.
    fn load(&self, shard: ShardRef, quiet_for: Duration) -> Option<ShardLoad>;

    /// Deletes a shard's log. This succeeds when there is no log.
    fn remove(&self, shard: ShardRef) -> Pending<'_, Result<(), Refusal>>;
}

/// The options of all connections. Clones share the memory budgets.
#[derive(Clone)]
pub struct ServeOptions {
    host: Arc<dyn Host>,
    /// One permit for each KiB of large calls in progress. A connection waits with one call, and frees none at its own pace.
    call_memory: Arc<Semaphore>,
    kib_max: usize,
    /// For records, from their read until they are written.
    reply_memory: Budget,
    /// The name and the address of the caller.
    caller: (&'static str, IpAddr),
    /// True when callers may create, close and delete shards.
    may_manage: bool,
}

impl ServeOptions {
    /// Creates the options for serving the shards of `host`. Calls and replies may each use `bytes_max` of
    /// memory. A larger one runs alone.
    #[must_use]
    pub fn new(
        host: Arc<dyn Host>,
        bytes_max: usize,
        metrics: &admission::Metrics,
    ) -> ServeOptions {
        let kib_max = bytes_max.div_ceil(1024).max(1);
        ServeOptions {
            host,
            call_memory: Arc::new(Semaphore::new(kib_max)),
            kib_max,
            reply_memory: Budget::new("replies", bytes_max, metrics),
            caller: ("Leat", Ipv4Addr::LOCALHOST.into()),
            may_manage: true,
        }
    }

    /// Names the caller, for its share of the memory and for the log.
    #[must_use]
    pub fn for_caller(&self, name: &'static str, address: IpAddr) -> ServeOptions {
        ServeOptions { caller: (name, address), ..self.clone() }
    }

    /// Restricts the callers to reading, writing and storing checkpoints.
    #[must_use]
    pub fn for_readers(self) -> ServeOptions {
        ServeOptions { may_manage: false, ..self }
    }

    async fn reserve(&self, call_bytes: usize) -> OwnedSemaphorePermit {
        let kib = u32::try_from(call_bytes.div_ceil(1024).min(self.kib_max));
        let permits =
            Arc::clone(&self.call_memory).acquire_many_owned(kib.expect("frames are bounded"));
        permits.await.expect("the budget is never closed")
    }
}

/// A reply's frame, with its part of the memory budget.
type Outgoing = (Bytes, Option<admission::Claim>);

#[derive(Clone)]
struct Replies {
    frames: mpsc::Sender<Outgoing>,
    version: u16,
}

impl Replies {
    /// Returns false if the connection has ended.
    async fn send(&self, id: u64, reply: Reply, mut memory: Option<admission::Claim>) -> bool {
        let frame = reply.in_version(self.version).encode(id);
        memory.iter_mut().for_each(|claim| claim.settle(frame.len()));
        self.frames.send((frame, memory)).await.is_ok()
    }
}

/// Serves one connection until the caller closes it.
///
/// # Errors
/// The connection failed.
pub async fn serve(options: ServeOptions, connection: Box<dyn Connection>) -> io::Result<()> {
    let OpenConnection { connection, buffer, version } = OpenConnection::accept(connection).await?;
    let (mut input, output) = tokio::io::split(connection);
    let (frames, outgoing) = mpsc::channel(REPLIES_MAX);
    let replies = Replies { frames, version };
    let (appends, answer_appends) = Appends::new(replies.clone());
    let (calls, follows) = (JoinSet::new(), JoinSet::new());
    let (admitted, user) = (admission::Connection::new(options.caller.1), options.caller.0.into());
    let client =
        Arc::new(Client { namespace: String::new(), user, connection: Arc::clone(&admitted) });
    let mut served = Served { options, client, replies, appends, calls, follows };
    // Calls in progress are dropped with the connection, because their replies cannot be sent.
    tokio::select! {
        ended = served.take_calls(&mut input, buffer) => ended,
        () = answer_appends => Ok(()),
        ended = write_replies(output, outgoing) => ended,
        () = admitted.closing() => Err(io::Error::other("others need the memory of its replies")),
    }
}

struct Served {
    options: ServeOptions,
    client: Arc<Client>,
    replies: Replies,
    appends: Appends,
    calls: JoinSet<()>,
    follows: JoinSet<()>,
}

impl Served {
    async fn take_calls(
        &mut self,
        input: &mut (impl AsyncRead + Unpin),
        mut buffer: BytesMut,
    ) -> io::Result<()> {
        while let Some(frame) = next_frame(input, &mut buffer).await? {
            let id = frame.id;
            let call = frame.call().map_err(invalid_data)?;
            if let Call::Follow(shard) | Call::FollowState(shard) = call {
                while self.follows.try_join_next().is_some() {}
                if FOLLOWED_MAX <= self.follows.len() {
                    return Err(invalid_data("too many shards are followed"));
                }
                let includes_commits = matches!(call, Call::Follow(_));
                let reports = Reports { id, includes_commits, replies: self.replies.clone() };
                self.follows.spawn(reports.send(self.options.host.shard(shard)));
                continue;
            }
            let memory = self.options.reserve(call_bytes(&call)).await;
            if let Call::Append { shard, record_count, records, deduplication } = call {
                let shard = self.options.host.shard(shard);
                let begin = || appends::begin(shard, record_count, &records, deduplication);
                self.appends.add(id, memory, begin).await;
                continue;
            }
            while CALLS_MAX <= self.calls.len() {
                self.calls.join_next().await;
            }
            while self.calls.try_join_next().is_some() {}
            let (options, replies) = (self.options.clone(), self.replies.clone());
            let client = Arc::clone(&self.client);
            self.calls.spawn(async move {
                let (reply, allowed) = execute(&options, &client, call).await;
                drop(memory);
                replies.send(id, reply, allowed).await;
            });
        }
        Ok(())
    }
}

fn call_bytes(call: &Call) -> usize {
    match call {
        Call::Append { records, .. } => records.len(),
        Call::SetSourcePosition { position, .. } => position.len(),
        // Their number is limited, and they must not queue behind appends.
        _ => 0,
    }
}

/// Executes one call. The reply holds its part of the memory budget until it is written.
async fn execute(
    options: &ServeOptions,
    client: &Arc<Client>,
    call: Call,
) -> (Reply, Option<admission::Claim>) {
    let refused = |refusal| (Reply::Refused(refusal), None);
    let host = &options.host;
    let with = |shard: ShardRef| host.shard(shard).ok_or(Refusal::NotHere);
    let done = |result: Result<(), Refusal>| match result {
        Ok(()) => (Reply::Done, None),
        Err(refusal) => (Reply::Refused(refusal), None),
    };
    let manages = matches!(
        call,
        Call::Open(_)
            | Call::PlanRestore(_)
            | Call::ListFormerStreams(_)
            | Call::Close { .. }
            | Call::Remove(_)
            | Call::Upload(_)
            | Call::ForgetConsumer { .. }
            | Call::Passed { .. }
            | Call::Load { .. }
    );
    if manages && !options.may_manage {
        return refused(Refusal::Failed("this caller may only read and write records".into()));
    }
    match call {
        Call::Hello { .. }
        | Call::Append { .. }
        | Call::Follow(_)
        | Call::FollowState(_)
        | Call::Deliver { .. } => refused(Refusal::Failed("unexpected call".into())),
        Call::GetNodeInfo => {
            let is_io_uring_refused = host.is_io_uring_refused();
            (Reply::Node { is_io_uring_refused }, None)
        }
        Call::Passed { shard, passed } => {
            host.passed(shard, passed);
            (Reply::Done, None)
        }
        Call::Load { shard, quiet_for } => {
            (Reply::Load(host.load(shard, Duration::from_millis(quiet_for))), None)
        }
        Call::GetLogInfo(shard) => match with(shard).and_then(|handle| log_info(&handle)) {
            Err(refusal) => refused(refusal),
            Ok(info) => (Reply::Log(info), None),
        },
        Call::Open(shard) => done(host.open(shard).await),
        Call::PlanRestore(shard) => match host.plan_restore(shard).await {
            Ok(plan) => (Reply::RestorePlan(plan.into()), None),
            Err(refusal) => refused(refusal),
        },
        Call::ListFormerStreams(shard) => match host.former_streams(shard).await {
            Ok(streams) => (Reply::FormerStreams(streams.into()), None),
            Err(refusal) => refused(refusal),
        },
        Call::Remove(shard) => done(host.remove(shard).await),
        Call::Upload(shard) => done(host.upload(shard).await),
        Call::Read(read) => match with(read.shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => read_records(&options.reply_memory, client, &handle, &read).await,
        },
        Call::OffsetAt { shard, timestamp } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => (offset(handle.offset_at(timestamp).await), None),
        },
        Call::StartOffset(shard) => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => (offset(handle.start_offset().await), None),
        },
        Call::Prefetch { shard, from } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => done(handle.prefetch(from).await.map_err(convert::refusal_of_read)),
        },
        Call::GetTailBytes { shard, from } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => match handle.tail_bytes(from).await {
                Ok(bytes) => (Reply::TailBytes(bytes.map(|it| it as u64)), None),
                Err(error) => refused(convert::refusal_of_read(error)),
            },
        },
        Call::GetTierStatus(shard) => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => match handle.tier_status().await {
                Ok(status) => (Reply::TierStatus(status), None),
                Err(error) => refused(convert::refusal_of_read(error)),
            },
        },
        Call::GetSizes(shard) => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => match handle.sizes().await {
                Ok(sizes) => (Reply::Sizes(sizes), None),
                Err(error) => refused(convert::refusal_of_read(error)),
            },
        },
        Call::Claim { shard, consumer, holder, vacant_for } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => {
                let lease = Lease { consumer, holder };
                match handle.claim(&lease, Duration::from_millis(vacant_for)).await {
                    Ok(Claim::Granted { is_wanted }) => (Reply::Claimed { is_wanted }, None),
                    Ok(Claim::Held) => refused(Refusal::NotHeld),
                    Err(error) => refused(convert::refusal_of_append(error)),
                }
            }
        },
        Call::Release { shard, consumer, holder } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => {
                handle.release(&Lease { consumer, holder });
                (Reply::Done, None)
            }
        },
        Call::Checkpoint { shard, name } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => match handle.checkpoint(&name).await {
                Ok(next) => (Reply::Checkpoint(next), None),
                Err(error) => refused(convert::refusal_of_append(error)),
            },
        },
        Call::SetCheckpoint { shard, consumer, holder, name, next } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => {
                let set = handle.set_checkpoint(&Lease { consumer, holder }, &name, next).await;
                done(set.map_err(convert::refusal_of_append))
            }
        },
        Call::GetTime(shard) => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => match handle.time_after_writes().await {
                Ok(time) => (time.map_or(Reply::Checkpoint(None), Reply::Time), None),
                Err(error) => refused(convert::refusal_of_append(error)),
            },
        },
        Call::SourcePosition(shard) => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => match handle.source_position().await {
                Ok(position) => (Reply::SourcePosition(position), None),
                Err(error) => refused(convert::refusal_of_append(error)),
            },
        },
        Call::SetSourcePosition { shard, holder, position } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => {
                let set = handle.set_source_position(holder, position).await;
                done(set.map_err(convert::refusal_of_append))
            }
        },
        Call::ForgetConsumer { shard, consumer } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => {
                let forgotten = handle.forget_consumer(&consumer).await;
                done(forgotten.map_err(convert::refusal_of_append))
            }
        },
        Call::Close { shard, at } => match with(shard) {
            Err(refusal) => refused(refusal),
            Ok(handle) => match handle.close(at).await {
                Ok((end, at)) => (Reply::Closed { end, at }, None),
                Err(why) => refused(convert::refusal(why)),
            },
        },
    }
}

/// `NotHere` means that this node has no log of the shard.
fn log_info(handle: &ShardHandle) -> Result<LogInfo, Refusal> {
    let Progress { log, machine, unavailable, replica, .. } = handle.progress();
    let refusal = || convert::refusal(unavailable.unwrap_or(Unavailable::NotLeader));
    Ok(LogInfo { id: log.ok_or_else(refusal)?.0, members: machine.members().cloned(), replica })
}

async fn read_records(
    memory: &Budget,
    client: &Arc<Client>,
    handle: &ShardHandle,
    read: &wire::Read,
) -> (Reply, Option<admission::Claim>) {
    if let Err(error) = handle.prefetch(read.from).await {
        return (Reply::Refused(convert::refusal_of_read(error)), None);
    }
    // A reply may exceed its limit by one record, and batches are sent as a whole.
    let most = (read.bytes_max as usize).saturating_mul(2).clamp(1 << 20, FRAME_BYTES_MAX);
    let (allowed, bytes_max) = match handle.reserve_read(read.from, (most, 1), memory, client).await
    {
        Ok(reserved) => reserved,
        Err(error) => return (Reply::Refused(convert::refusal_of_read(error)), None),
    };
    let request = ReadRequest {
        from: read.from,
        bytes_max: bytes_max.min(read.bytes_max as usize),
        records_max: read.records_max as usize,
        wait: Duration::ZERO,
        charged: read.is_charged,
    };
    match handle.read(request).await {
        Ok(reply) => (Reply::Records(convert::records(&reply)), Some(allowed)),
        Err(error) => (Reply::Refused(convert::refusal_of_read(error)), None),
    }
}

fn offset(found: Result<model::Offset, crate::ReadError>) -> Reply {
    match found {
        Ok(offset) => Reply::Offset(offset),
        Err(error) => Reply::Refused(convert::refusal_of_read(error)),
    }
}

async fn write_replies(
    output: impl AsyncWrite + Unpin,
    mut outgoing: mpsc::Receiver<Outgoing>,
) -> io::Result<()> {
    // Most replies have only a few bytes, so the replies that are ready are written together. Records are
    // written alone.
    let mut output = BufWriter::with_capacity(WRITE_BYTES, output);
    let mut ready = Vec::new();
    while 0 < outgoing.recv_many(&mut ready, REPLIES_MAX).await {
        for (frame, allowed) in ready.drain(..) {
            let mut rest = &frame[..];
            // From here on, the caller must make progress to keep the memory.
            allowed.iter().for_each(|claim| claim.moved(0));
            while !rest.is_empty() {
                let written = output.write_buf(&mut rest).await?;
                allowed.iter().for_each(|claim| claim.moved(written));
                if written == 0 {
                    return Err(io::ErrorKind::WriteZero.into());
                }
            }
        }
        output.flush().await?;
    }
    Ok(())
}

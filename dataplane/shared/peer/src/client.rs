//! The client of the protocol: many calls in flight over one connection, which is reopened on demand.
//!
//! Each call ends by its deadline, and its error tells whether the node may have carried it out. A call that was sent
//! is never sent again. A call that was not sent waits for the next connection. A read does not wait if the last
//! attempt to connect failed: it reserves memory for its reply, which other reads need.

use std::collections::{BTreeMap, VecDeque};
use std::future::pending;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};
use wire::{Call, Progress, Reply};

use crate::connection::{Connect, WRITE_BYTES, next_reply};
use crate::greeting::OpenConnection;

mod pending_call;

pub use pending_call::PendingCall;

/// The size of the queue. One request can have a call for each of 500 shards.
const CALLS_MAX: usize = 4_096;
/// The time limit of a call, from its start to the reply. TCP's timeouts are not enough, because the kernel of a frozen
/// process still acknowledges data and keepalive probes.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// The time for the reply to a call that was sent before the node was replaced.
const REPLACED_WAIT_MAX: Duration = Duration::from_millis(500);
/// The shorter time for a node that has been silent for [`REPLACED_WAIT_MAX`] already. The reply may be in the socket.
const SILENT_WAIT_MAX: Duration = Duration::from_millis(50);
const SILENCE_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The first pause between attempts to connect. Each further pause is twice as long, up to [`RETRY_PAUSE_MAX`].
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(50);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PeerError {
    /// The node could not be reached in time. The call was not sent.
    #[error("{0} cannot be reached")]
    Unreachable(Arc<str>),
    /// The connection was lost. The node may have carried out the call.
    #[error("the connection to {0} was lost")]
    Lost(Arc<str>),
    /// The call was sent, and its deadline has passed. The node may still carry it out.
    #[error("{0} did not reply in time")]
    TimedOut(Arc<str>),
}

/// The client of one node. Clones share one connection, which closes when the last clone is dropped.
#[derive(Clone, Debug)]
pub struct Peer {
    name: Arc<str>,
    calls: mpsc::Sender<QueuedCall>,
    health: Arc<Health>,
}

/// Clients of the same address are equal.
impl PartialEq for Peer {
    fn eq(&self, other: &Peer) -> bool {
        self.name == other.name
    }
}

#[derive(Debug, Default)]
struct Health {
    /// True when the last attempt to connect failed, or the node has stopped replying.
    is_down: AtomicBool,
    last_reply: Mutex<Option<Instant>>,
}

impl Health {
    fn last_reply(&self) -> MutexGuard<'_, Option<Instant>> {
        self.last_reply.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note_reply(&self) {
        *self.last_reply() = Some(Instant::now());
    }

    /// How long a call waits after the node was replaced.
    fn replaced_wait(&self, started: Instant) -> Duration {
        let silence = self.last_reply().unwrap_or(started).max(started).elapsed();
        if REPLACED_WAIT_MAX < silence { SILENT_WAIT_MAX } else { REPLACED_WAIT_MAX }
    }
}

#[derive(Debug)]
struct QueuedCall {
    call: Call,
    reply_to: ReplyTo,
    deadline: Instant,
    /// Set by the first to take the call: the queue to send it, or the caller to withdraw it.
    is_taken: Arc<AtomicBool>,
}

impl QueuedCall {
    fn new(call: Call, reply_to: ReplyTo, deadline: Instant) -> QueuedCall {
        QueuedCall { call, reply_to, deadline, is_taken: Arc::default() }
    }
}

/// The receiver of a call's replies.
#[derive(Debug)]
enum ReplyTo {
    Once(oneshot::Sender<Result<Reply, PeerError>>),
    /// Receives the newest progress only.
    Follow(watch::Sender<Progress>),
}

impl ReplyTo {
    fn is_closed(&self) -> bool {
        match self {
            ReplyTo::Once(reply) => reply.is_closed(),
            ReplyTo::Follow(progress) => progress.is_closed(),
        }
    }
}

impl Peer {
    /// # Panics
    /// Outside of a tokio runtime.
    #[must_use]
    pub fn new(connect: impl Connect) -> Peer {
        let (calls, waiting) = mpsc::channel(CALLS_MAX);
        let name: Arc<str> = connect.to_string().into();
        let health = Arc::<Health>::default();
        let queue = Queue {
            name: Arc::clone(&name),
            waiting,
            unsent: VecDeque::new(),
            health: Arc::clone(&health),
        };
        tokio::spawn(queue.run(connect));
        Peer { name, calls, health }
    }

    /// Sends a call and waits for the reply, at most for [`CALL_TIMEOUT`].
    ///
    /// # Errors
    /// See [`PeerError`].
    ///
    /// # Cancel safety
    /// If the future is dropped, the node may still carry out the call.
    pub async fn call(&self, call: Call) -> Result<Reply, PeerError> {
        self.call_until(call, Instant::now() + CALL_TIMEOUT).await
    }

    /// Like [`call`](Self::call), for a call that has already used a part of its time.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn call_until(&self, call: Call, deadline: Instant) -> Result<Reply, PeerError> {
        self.call_until_replaced(call, deadline, pending()).await
    }

    /// Like [`call_until`](Self::call_until), but the call also ends when `replaced` completes, because another node has
    /// taken over. A call that was not sent ends at once. A call that was sent ends half a second later, or after 50 ms if
    /// the node has already been silent for half a second.
    ///
    /// # Errors
    /// See [`PeerError`].
    pub async fn call_until_replaced(
        &self,
        call: Call,
        deadline: Instant,
        replaced: impl Future<Output = ()>,
    ) -> Result<Reply, PeerError> {
        let fails_at_once =
            matches!(call, Call::Read(_)) && self.health.is_down.load(Ordering::Relaxed);
        let (queued, pending) = PendingCall::new(call, deadline);
        if fails_at_once {
            // The call makes the queue try to connect; its reply is not awaited.
            let _ = self.calls.try_send(queued);
            return Err(self.unreachable());
        }
        pending.queue_and_finish(self, Some(queued), replaced).await
    }

    /// Queues a call, unless the queue is full. Calls that are queued without a pause share one write to the node.
    #[must_use]
    pub fn try_begin(&self, call: Call, deadline: Instant) -> Option<PendingCall> {
        let (queued, pending) = PendingCall::new(call, deadline);
        self.calls.try_send(queued).is_ok().then_some(pending)
    }

    /// The error for a call that was not sent.
    #[must_use]
    pub fn unreachable(&self) -> PeerError {
        PeerError::Unreachable(Arc::clone(&self.name))
    }

    /// Sends a `Follow` or `FollowState`, and receives the progress until the connection is lost.
    ///
    /// # Errors
    /// `Unreachable`.
    pub async fn follow(&self, call: Call) -> Result<watch::Receiver<Progress>, PeerError> {
        let (sender, progress) = watch::channel(Progress::default());
        let deadline = Instant::now() + CALL_TIMEOUT;
        let queued = QueuedCall::new(call, ReplyTo::Follow(sender), deadline);
        match timeout_at(deadline, self.calls.send(queued)).await {
            Ok(Ok(())) => Ok(progress),
            _ => Err(self.unreachable()),
        }
    }
}

/// The task that sends the calls to one node.
struct Queue {
    name: Arc<str>,
    waiting: mpsc::Receiver<QueuedCall>,
    /// Calls that were received from the channel, but not sent yet.
    unsent: VecDeque<QueuedCall>,
    health: Arc<Health>,
}

impl Queue {
    async fn run(mut self, connect: impl Connect) {
        let mut pause = RETRY_PAUSE_MIN;
        // Connects only when there are calls to send.
        while self.fill().await {
            let connected = OpenConnection::connect(&connect).await;
            self.health.is_down.store(connected.is_err(), Ordering::Relaxed);
            match connected {
                Ok(connection) => {
                    let started = Instant::now();
                    let ended = self.run_connection(connection).await;
                    tracing::debug!(peer = %self.name, why = ?ended, "connection to a node ended");
                    if RETRY_PAUSE_MAX < started.elapsed() {
                        pause = RETRY_PAUSE_MIN;
                    }
                }
                Err(error) => {
                    tracing::debug!(peer = %self.name, %error, "connecting to a node failed")
                }
            }
            let now = Instant::now();
            self.unsent.retain(|queued| now < queued.deadline && !queued.reply_to.is_closed());
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(RETRY_PAUSE_MAX);
        }
    }

    /// Waits for calls to send. Returns false when the last [`Peer`] has been dropped.
    ///
    /// # Cancel safety
    /// Calls that were received from the channel stay in `unsent`.
    async fn fill(&mut self) -> bool {
        if self.unsent.is_empty() {
            let Some(queued) = self.waiting.recv().await else {
                return false;
            };
            self.unsent.push_back(queued);
        }
        while self.unsent.len() < CALLS_MAX
            && let Ok(queued) = self.waiting.try_recv()
        {
            self.unsent.push_back(queued);
        }
        true
    }

    /// Sends calls and delivers replies until the connection ends.
    async fn run_connection(&mut self, open: OpenConnection) -> io::Result<()> {
        let OpenConnection { connection, buffer, version } = open;
        // The node has answered the greeting.
        self.health.note_reply();
        let (mut input, output) = tokio::io::split(connection);
        let mut output = BufWriter::with_capacity(WRITE_BYTES, output);
        let pending = PendingCalls::new(Arc::clone(&self.name), Arc::clone(&self.health));
        // Sends and receives at the same time: a node whose replies are not read stops reading calls.
        tokio::select! {
            ended = self.send_calls(&mut output, &pending, version) => ended,
            ended = receive_replies(&mut input, buffer, &pending) => ended,
            () = pending.until_silent() => {
                tracing::warn!(
                    peer = %self.name,
                    "a pod has not replied for {} s, failing its calls and connecting again",
                    CALL_TIMEOUT.as_secs()
                );
                self.health.is_down.store(true, Ordering::Relaxed);
                Err(io::ErrorKind::TimedOut.into())
            }
        }
    }

    async fn send_calls(
        &mut self,
        output: &mut (impl AsyncWrite + Unpin),
        pending: &PendingCalls,
        version: u16,
    ) -> io::Result<()> {
        let mut id = 0;
        while self.fill().await {
            while let Some(queued) = self.unsent.pop_front() {
                // The caller may have dropped its future.
                if !queued.reply_to.is_closed() && !queued.is_taken.swap(true, Ordering::Relaxed) {
                    id += 1;
                    pending.lock().insert(id, queued.reply_to);
                    match queued.call.in_version(version, &self.name) {
                        Ok(call) => output.write_all_buf(&mut call.encode(id)).await?,
                        Err(refusal) => pending.deliver(id, Reply::Refused(refusal)),
                    }
                }
            }
            output.flush().await?;
        }
        Ok(())
    }
}

/// The calls that wait for replies. They fail with `Lost` when the connection ends.
struct PendingCalls {
    name: Arc<str>,
    calls: Mutex<BTreeMap<u64, ReplyTo>>,
    health: Arc<Health>,
}

impl PendingCalls {
    fn new(name: Arc<str>, health: Arc<Health>) -> PendingCalls {
        PendingCalls { name, calls: Mutex::default(), health }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, ReplyTo>> {
        self.calls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Completes when calls have waited for [`CALL_TIMEOUT`], and the node has replied to none.
    async fn until_silent(&self) {
        let mut silence = Duration::ZERO;
        while silence <= CALL_TIMEOUT {
            let last_reply = *self.health.last_reply();
            tokio::time::sleep(SILENCE_CHECK_INTERVAL).await;
            let is_silent = last_reply == *self.health.last_reply()
                && self.lock().values().any(|reply_to| matches!(reply_to, ReplyTo::Once(_)));
            silence = if is_silent { silence + SILENCE_CHECK_INTERVAL } else { Duration::ZERO };
        }
    }

    fn deliver(&self, id: u64, reply: Reply) {
        self.health.note_reply();
        let mut calls = self.lock();
        match (calls.remove(&id), reply) {
            (Some(ReplyTo::Follow(sender)), Reply::Progress(progress)) => {
                let is_followed = sender.send(progress).is_ok();
                is_followed.then(|| calls.insert(id, ReplyTo::Follow(sender)));
            }
            (Some(ReplyTo::Once(sender)), reply) => drop(sender.send(Ok(reply))),
            // Progress that no caller follows any more, or the end of a shard's progress.
            _ => {}
        }
    }
}

impl Drop for PendingCalls {
    fn drop(&mut self) {
        for reply_to in std::mem::take(&mut *self.lock()).into_values() {
            if let ReplyTo::Once(sender) = reply_to {
                let _ = sender.send(Err(PeerError::Lost(Arc::clone(&self.name))));
            }
        }
    }
}

async fn receive_replies(
    input: &mut (impl AsyncRead + Unpin),
    mut buffer: BytesMut,
    pending: &PendingCalls,
) -> io::Result<()> {
    loop {
        let (id, reply) = next_reply(input, &mut buffer).await?;
        pending.deliver(id, reply);
    }
}

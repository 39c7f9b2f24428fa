//! Sends calls that have no replies, in order, over a connection that is opened on demand.
//!
//! Calls are dropped while the queue is full and while the node cannot be reached, because the caller repeats what still
//! matters.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, AtomicUsize, Ordering};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, BufWriter};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};
use wire::Call;

use crate::connection::{Connect, WRITE_BYTES, invalid_data};
use crate::greeting::OpenConnection;

/// The pause after a failure. A node that returns must hear from its leaders before it begins elections.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
const WARNING_PAUSE: Duration = Duration::from_secs(60);

/// The memory for the queues of several links. A queue grows only to the size of the unused part, so nodes that read
/// nothing leave room for the others. An empty queue takes a call of any size.
pub struct LinkBudget {
    bytes_max: usize,
    used_bytes: AtomicUsize,
}

impl LinkBudget {
    #[must_use]
    pub fn new(bytes_max: usize) -> Arc<LinkBudget> {
        Arc::new(LinkBudget { bytes_max, used_bytes: AtomicUsize::new(0) })
    }

    fn unused_bytes(&self) -> usize {
        self.bytes_max.saturating_sub(self.used_bytes.load(Ordering::Relaxed))
    }
}

struct QueueMemory {
    budget: Arc<LinkBudget>,
    used_bytes: AtomicUsize,
}

/// A call's part of its queue's memory.
struct CallMemory {
    queue: Arc<QueueMemory>,
    bytes: usize,
}

impl CallMemory {
    fn reserve(queue: &Arc<QueueMemory>, bytes: usize) -> Option<CallMemory> {
        let queued = queue.used_bytes.load(Ordering::Relaxed);
        if queued != 0 && queue.budget.unused_bytes() < queued + bytes {
            return None;
        }
        queue.used_bytes.fetch_add(bytes, Ordering::Relaxed);
        queue.budget.used_bytes.fetch_add(bytes, Ordering::Relaxed);
        Some(CallMemory { queue: Arc::clone(queue), bytes })
    }
}

impl Drop for CallMemory {
    fn drop(&mut self) {
        self.queue.used_bytes.fetch_sub(self.bytes, Ordering::Relaxed);
        self.queue.budget.used_bytes.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

struct Queued {
    call: Call,
    linger: Duration,
    memory: CallMemory,
}

/// The connection closes when the link is dropped and its queue has been sent.
pub struct Link {
    calls: mpsc::Sender<Queued>,
    memory: Arc<QueueMemory>,
    /// 0 before the first connection.
    version: Arc<AtomicU16>,
}

impl Link {
    #[must_use]
    pub fn new(connect: impl Connect, budget: Arc<LinkBudget>, runtime: &Handle) -> Link {
        let (calls, queue) = mpsc::channel(budget.bytes_max.div_ceil(size_of::<Queued>()));
        let version = Arc::default();
        runtime.spawn(run(connect, queue, Arc::clone(&version)));
        let memory = Arc::new(QueueMemory { budget, used_bytes: AtomicUsize::new(0) });
        Link { calls, memory, version }
    }

    /// The version of the protocol on the last connection, if there has been one.
    #[must_use]
    pub fn version(&self) -> Option<u16> {
        Some(self.version.load(Ordering::Relaxed)).filter(|version| *version != 0)
    }

    /// Queues a call that takes `bytes` of memory, and may `linger` to be written together with later calls. Never waits.
    pub fn send(&self, call: Call, bytes: usize, linger: Duration) {
        if let Some(memory) = CallMemory::reserve(&self.memory, size_of::<Queued>() + bytes) {
            let _ = self.calls.try_send(Queued { call, linger, memory });
        }
    }

    /// True when the queue has half the size to which it can grow.
    #[must_use]
    pub fn is_congested(&self) -> bool {
        self.memory.budget.unused_bytes() < 3 * self.memory.used_bytes.load(Ordering::Relaxed)
    }
}

async fn run(connect: impl Connect, mut queue: mpsc::Receiver<Queued>, version: Arc<AtomicU16>) {
    let mut next_warning = Instant::now();
    while let Some(first) = queue.recv().await {
        if let Err(error) = send_all(&connect, first, &mut queue, &version).await {
            if next_warning <= Instant::now() {
                next_warning = Instant::now() + WARNING_PAUSE;
                tracing::warn!(peer = %connect, %error, "the link to the replicas of another pod failed, will reconnect");
            }
            tokio::time::sleep(RETRY_PAUSE).await;
            while queue.try_recv().is_ok() {}
        }
    }
}

async fn send_all(
    connect: &impl Connect,
    first: Queued,
    queue: &mut mpsc::Receiver<Queued>,
    last_version: &AtomicU16,
) -> io::Result<()> {
    let OpenConnection { connection, version, .. } = OpenConnection::connect(connect).await?;
    last_version.store(version, Ordering::Relaxed);
    let (mut input, output) = tokio::io::split(connection);
    let mut output = BufWriter::with_capacity(WRITE_BYTES, output);
    let send = async {
        let (mut next, mut flush_at) = (Some(first), None::<Instant>);
        while let Some(Queued { call, linger, memory }) = next {
            if version < call.version() {
                return Err(invalid_data("the node runs an older version of Leat"));
            }
            output.write_all_buf(&mut call.encode(0)).await?;
            drop((call, memory));
            let now = Instant::now();
            let due = *flush_at.insert(flush_at.map_or(now + linger, |at| at.min(now + linger)));
            if now < due
                && let Ok(later) = timeout_at(due, queue.recv()).await
            {
                next = later;
                continue;
            }
            if queue.is_empty() {
                output.flush().await?;
                flush_at = None;
            }
            next = queue.recv().await;
        }
        output.shutdown().await
    };
    // Without the read, the first call after the node's restart would be lost.
    tokio::select! {
        sent = send => sent,
        read = input.read_u8() => Err(read.map_or_else(|error| error, |_| invalid_data("an unexpected reply"))),
    }
}

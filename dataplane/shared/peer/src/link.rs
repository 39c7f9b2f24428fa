//! Sends calls that have no replies, in order, over a connection that is opened on demand.
//!
//! Calls are dropped while the queue is full and while the node cannot be reached, because the caller repeats what still
//! matters.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, BufWriter};
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::{Instant, timeout_at};
use wire::Call;

use crate::connection::{Connect, invalid_data};
use crate::greeting::OpenConnection;

/// Smaller calls that are ready at the same time are written together.
const WRITE_BYTES: usize = 1 << 14;
/// The pause after a failure. A node that returns must hear from its leaders before it begins elections.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

struct Queued {
    call: Call,
    linger: Duration,
    /// The call's part of the queue's memory.
    memory: OwnedSemaphorePermit,
}

/// The connection closes when the link is dropped and its queue has been sent.
pub struct Link {
    calls: mpsc::Sender<Queued>,
    memory: Arc<Semaphore>,
}

impl Link {
    #[must_use]
    pub fn new(connect: impl Connect, queue_bytes_max: usize, runtime: &Handle) -> Link {
        let (calls, queue) = mpsc::channel(queue_bytes_max.div_ceil(size_of::<Queued>()));
        runtime.spawn(run(connect, queue));
        Link { calls, memory: Arc::new(Semaphore::new(queue_bytes_max)) }
    }

    /// Queues a call that takes `bytes` of memory, and may `linger` to be written together with later calls. Never waits.
    pub fn send(&self, call: Call, bytes: usize, linger: Duration) {
        let bytes = u32::try_from(size_of::<Queued>() + bytes).unwrap_or(u32::MAX);
        if let Ok(memory) = Arc::clone(&self.memory).try_acquire_many_owned(bytes) {
            let _ = self.calls.try_send(Queued { call, linger, memory });
        }
    }
}

async fn run(connect: impl Connect, mut queue: mpsc::Receiver<Queued>) {
    while let Some(first) = queue.recv().await {
        if let Err(error) = send_all(&connect, first, &mut queue).await {
            tracing::debug!(peer = %connect, %error, "a link to a node failed");
            tokio::time::sleep(RETRY_PAUSE).await;
            while queue.try_recv().is_ok() {}
        }
    }
}

async fn send_all(
    connect: &impl Connect,
    first: Queued,
    queue: &mut mpsc::Receiver<Queued>,
) -> io::Result<()> {
    let OpenConnection { connection, version, .. } = OpenConnection::connect(connect).await?;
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

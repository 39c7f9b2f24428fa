//! The memory of requests and responses, in budgets that [`admission`] shares among clients, and that of connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use admission::{Budget, Claim, Client, ConnectionLimit, Metrics, Overloaded};
use aws_protocol::{ApiError, Declaration, ErrorCode};
use aws_service::PageMemory;
use bytes::Bytes;
use prometheus_client::registry::Registry;
use tokio::sync::Semaphore;

use super::response::ReplyBody;

/// With pages of this size, a consumer reads as fast as with larger ones.
const AMPLE_PAGE_BYTES: usize = 4 << 20;

/// The limit of open connections. They also get at most a third of the open files, because shards need the others.
const CONNECTIONS_MAX: usize = 10_000;
/// One connection for each such part of the budget gets a large read buffer.
const BYTES_PER_LARGE_BUFFER: usize = 4 << 20;

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct RequestMemory {
    /// For bodies from their first byte, and for responses until their last. Only this budget depends on the speed of clients.
    transfers: Budget,
    /// For the copies that the server makes of a body.
    processing: Budget,
    /// For the [`large_replies`](Declaration::large_replies) that are being read. Reads and writes wait for different things,
    /// so neither can take the memory of the other.
    reading: Budget,
    /// For those that are in the tail of a shard, while others queue. They take turns too, but have their memory already.
    reading_tail: Budget,
    pub(super) connections: ConnectionLimit,
    pub(super) large_buffers: Arc<Semaphore>,
}

impl RequestMemory {
    pub(crate) fn new(bytes_max: usize, registry: &mut Registry) -> RequestMemory {
        let metrics = Metrics::register(registry);
        let budget = |name, sixteenths| Budget::new(name, bytes_max / 16 * sixteenths, &metrics);
        let connections = CONNECTIONS_MAX.min(crate::host::open_files_max() / 3);
        RequestMemory {
            transfers: budget("transfers", 7),
            processing: budget("processing", 5),
            reading: budget("reading", 4),
            reading_tail: budget("reading_tail", 4),
            connections: ConnectionLimit::new(connections, &metrics),
            large_buffers: Arc::new(Semaphore::new(bytes_max / BYTES_PER_LARGE_BUFFER)),
        }
    }

    /// The claim for a body of at most this size.
    pub(super) fn begin_body(&self, client: &Arc<Client>, bytes_max: usize) -> Claim {
        self.transfers.begin(client, bytes_max)
    }

    /// Waits for the memory of the copies of a body: the decoded one, and that in the write buffer of the log. A body that
    /// `must_be_joined` or decompressed needs a third.
    pub(super) async fn reserve_copies(
        &self,
        client: &Arc<Client>,
        body_bytes: usize,
        must_be_joined: bool,
    ) -> Result<Claim, ApiError> {
        let bytes = body_bytes * (2 + usize::from(must_be_joined));
        self.processing.reserve(client, bytes).await.map_err(overloaded)
    }

    pub(super) fn for_pages<'a>(&'a self, client: &'a Arc<Client>) -> Pages<'a> {
        Pages { memory: self, client, is_in_tail: AtomicBool::new(false) }
    }

    /// Counts a response until its client has taken it.
    pub(super) fn hold_reply(
        &self,
        client: &Arc<Client>,
        reply: Bytes,
        request_bytes: usize,
    ) -> Result<ReplyBody, ApiError> {
        // A client must learn what has become of its write. The longest such response has an error for each of 500 records.
        let claim = if reply.len() <= (16 * request_bytes).clamp(16 << 10, 256 << 10) {
            self.transfers.overdraw(client, reply.len())
        } else {
            self.transfers.take(client, reply.len()).map_err(|_| {
                let message = "The request was carried out, but too many large responses wait for their clients.";
                ApiError::new(ErrorCode::ServiceUnavailable, message)
            })?
        };
        Ok(ReplyBody::Whole(reply, Some(Arc::new(claim))))
    }
}

/// The memory for the response to one call.
pub(super) struct Pages<'a> {
    memory: &'a RequestMemory,
    client: &'a Arc<Client>,
    is_in_tail: AtomicBool,
}

impl Pages<'_> {
    /// Waits for the memory in which an operation reads what it returns, if it needs any.
    pub(super) async fn reserve_reading(
        &self,
        service: &Declaration,
        operation: &str,
    ) -> Result<Option<Claim>, ApiError> {
        let mut large = service.large_replies.iter();
        let Some((_, bytes)) = large.find(|(name, _)| *name == operation) else { return Ok(None) };
        let budget = match self.is_in_tail.load(Ordering::Relaxed) {
            true => &self.memory.reading_tail,
            false => &self.memory.reading,
        };
        budget.reserve(self.client, *bytes).await.map(Some).map_err(overloaded)
    }
}

impl PageMemory for Pages<'_> {
    fn bytes_max(&self) -> usize {
        self.memory.transfers.offer(self.client)
    }

    fn page_is_full(&self) {
        self.memory.transfers.improve_offer(AMPLE_PAGE_BYTES);
    }

    fn has_queue(&self) -> bool {
        self.memory.reading.has_queue()
    }

    fn reads_from_memory(&self) {
        self.is_in_tail.store(true, Ordering::Relaxed);
    }
}

pub(super) fn overloaded(_: Overloaded) -> ApiError {
    let message = "Other requests are using the memory that this one needs. Try again.";
    ApiError::new(ErrorCode::ServiceUnavailable, message)
}

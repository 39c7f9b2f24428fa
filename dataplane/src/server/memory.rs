//! Limits the memory of requests and responses in progress, so that many large ones cannot exhaust the process.

use std::sync::Arc;

use aws_protocol::{ApiError, Declaration};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::body::{BODY_BYTES_MAX, Chunks};

/// A body can be in memory three times: as received, decoded, and in the write buffer of the log.
pub(super) const COPIES_OF_A_BODY: usize = 3;
/// Chunks can need twice their size, and a decoder may still join them.
const COPIES_OF_CHUNKS: usize = COPIES_OF_A_BODY + 2;
/// The largest body whose chunks are kept. It needs no more memory than the largest body that is joined.
pub(super) const CHUNKS_BYTES_MAX: usize = BODY_BYTES_MAX * COPIES_OF_A_BODY / COPIES_OF_CHUNKS;
/// The default for operations that declare no maximum size of their response: enough for a list of 1,000 shards.
const REPLY_BYTES_MAX: usize = 1 << 20;

/// A response of this size fits into the buffers of its connection.
const SMALL_REPLY_BYTES: usize = 16 << 10;

/// The memory of a server. Each permit is one KiB.
#[derive(Clone)]
pub(super) struct RequestMemory {
    requests: Arc<Semaphore>,
    /// For responses of read operations. Responses to writes use the memory of their requests, so that clients that do
    /// not read their responses never block writes.
    replies: Arc<Semaphore>,
    /// For services with [`Declaration::reserves_replies_late`], in addition to the two halves.
    late_replies: Arc<Semaphore>,
}

impl RequestMemory {
    /// Splits the memory equally between requests and responses. Each half has room for at least the largest one.
    pub(super) fn new(bytes_max: usize, services: &[&Declaration]) -> RequestMemory {
        let half = |least: usize| Arc::new(Semaphore::new((bytes_max / 2).max(least) / 1024));
        let large = services.iter().flat_map(|service| service.large_replies);
        let largest = large.map(|(_, bytes)| *bytes).max().unwrap_or(REPLY_BYTES_MAX);
        let late_replies =
            Arc::new(Semaphore::new((bytes_max / 16).max(4 * REPLY_BYTES_MAX) / 1024));
        RequestMemory {
            requests: half(BODY_BYTES_MAX * COPIES_OF_A_BODY),
            replies: half(largest),
            late_replies,
        }
    }

    /// Waits for the memory of a request with a body of this size.
    pub(super) async fn reserve_request(
        &self,
        body_bytes: usize,
        chunks: Chunks,
    ) -> OwnedSemaphorePermit {
        let copies = match chunks {
            Chunks::Join => COPIES_OF_A_BODY,
            Chunks::KeepLarge => COPIES_OF_CHUNKS,
        };
        reserve(&self.requests, body_bytes * copies).await
    }

    /// Waits for the memory of the largest response of a read operation. Returns `None` for other operations, whose
    /// responses are smaller than their requests.
    pub(super) async fn reserve_reply(
        &self,
        service: &Declaration,
        operation: &str,
    ) -> Option<OwnedSemaphorePermit> {
        Some(reserve(&self.replies, reply_bytes_max(service, operation)?).await)
    }

    /// Reserves memory for a finished response, if its service has not done so before. Waiting would not save any memory.
    pub(super) fn reserve_late_reply(
        &self,
        service: &Declaration,
        bytes: usize,
    ) -> Result<Option<OwnedSemaphorePermit>, ApiError> {
        if !service.reserves_replies_late || bytes <= SMALL_REPLY_BYTES {
            return Ok(None);
        }
        let message =
            "The request was carried out, but too many large responses wait for their clients.";
        try_reserve(&self.late_replies, bytes)
            .map(Some)
            .ok_or_else(|| ApiError::new(service.unavailable, message))
    }

    /// Reserves memory for a response of this size, if it is free.
    pub(super) fn try_reserve_reply(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        try_reserve(&self.replies, bytes)
    }
}

fn reply_bytes_max(service: &Declaration, operation: &str) -> Option<usize> {
    let mut large = service.large_replies.iter();
    if let Some((_, bytes)) = large.find(|(name, _)| *name == operation) {
        return Some(*bytes);
    }
    let is_read = ["Get", "List", "Describe"].iter().any(|prefix| operation.starts_with(prefix));
    (is_read && !service.reserves_replies_late).then_some(REPLY_BYTES_MAX)
}

fn try_reserve(memory: &Arc<Semaphore>, bytes: usize) -> Option<OwnedSemaphorePermit> {
    let kib = u32::try_from(bytes.div_ceil(1024)).unwrap_or(u32::MAX);
    Arc::clone(memory).try_acquire_many_owned(kib).ok()
}

async fn reserve(memory: &Arc<Semaphore>, bytes: usize) -> OwnedSemaphorePermit {
    let kib = u32::try_from(bytes.div_ceil(1024)).expect("bodies and replies are bounded");
    let reserved = Arc::clone(memory).acquire_many_owned(kib).await;
    reserved.expect("the budget is never closed")
}

//! The memory of requests and responses, in three budgets that [`admission`] shares among clients.

use std::sync::Arc;

use admission::{Budget, Claim, Client, Metrics, Overloaded};
use aws_protocol::{ApiError, Declaration, ErrorCode};
use aws_service::PageMemory;
use bytes::Bytes;
use prometheus_client::registry::Registry;

use super::response::ReplyBody;

/// With pages of this size, a consumer reads as fast as with larger ones.
const AMPLE_PAGE_BYTES: usize = 4 << 20;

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
}

impl RequestMemory {
    pub(crate) fn new(bytes_max: usize, registry: &mut Registry) -> RequestMemory {
        let metrics = Metrics::register(registry);
        let budget = |name, sixteenths| Budget::new(name, bytes_max / 16 * sixteenths, &metrics);
        RequestMemory {
            transfers: budget("transfers", 7),
            processing: budget("processing", 5),
            reading: budget("reading", 4),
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

    /// Waits for the memory in which an operation reads what it returns, if it needs any.
    pub(super) async fn reserve_reading(
        &self,
        client: &Arc<Client>,
        service: &Declaration,
        operation: &str,
    ) -> Result<Option<Claim>, ApiError> {
        let mut large = service.large_replies.iter();
        let Some((_, bytes)) = large.find(|(name, _)| *name == operation) else { return Ok(None) };
        self.reading.reserve(client, *bytes).await.map(Some).map_err(overloaded)
    }

    pub(super) fn for_pages<'a>(&'a self, client: &'a Client) -> impl PageMemory + 'a {
        Pages { transfers: &self.transfers, client }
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

struct Pages<'a> {
    transfers: &'a Budget,
    client: &'a Client,
}

impl PageMemory for Pages<'_> {
    fn bytes_max(&self) -> usize {
        self.transfers.offer(self.client)
    }

    fn page_is_full(&self) {
        self.transfers.improve_offer(AMPLE_PAGE_BYTES);
    }
}

pub(super) fn overloaded(_: Overloaded) -> ApiError {
    let message = "Other requests are using the memory that this one needs. Try again.";
    ApiError::new(ErrorCode::ServiceUnavailable, message)
}

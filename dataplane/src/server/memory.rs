//! The memory of requests and responses, in budgets that [`admission`] shares among clients, and that of connections.

use std::sync::Arc;

use admission::{Budget, Claim, Client, ConnectionLimit, Metrics};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Pieces, ReplyBudgets, ServerBudgets, overloaded};
use bytes::Bytes;
use prometheus_client::registry::Registry;
use tokio::sync::Semaphore;

use super::response::ReplyBody;
use crate::budgets::{Budgets, available_bytes};

/// The limit of open connections. They also get at most a third of the open files, because shards need the others.
const CONNECTIONS_MAX: usize = 10_000;
/// One connection for each such part of the process's memory. It takes an eighth of that while it is idle, and seldom a half.
const BYTES_PER_CONNECTION: usize = 256 << 10;
/// One connection for each such part of the budget gets a large read buffer.
const BYTES_PER_LARGE_BUFFER: usize = 4 << 20;

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct RequestMemory {
    /// For bodies from their first byte, and for responses until their last.
    transfers: Budget,
    /// For the copies that the server makes of a body.
    processing: Budget,
    /// Reads and writes wait for different things, so neither can take the memory of the other.
    pub(super) replies: ServerBudgets,
    /// For the parts of fragments that are arriving with PutMedia.
    pub(super) video_producers: Budget,
    /// For the messages that wait for the clients of signaling channels.
    pub(crate) signaling: Budget,
    pub(super) connections: ConnectionLimit,
    pub(super) large_buffers: Arc<Semaphore>,
}

impl RequestMemory {
    pub(crate) fn new(
        Budgets { requests, events, video, .. }: Budgets,
        registry: &mut Registry,
    ) -> RequestMemory {
        let metrics = Metrics::register(registry);
        let budget = |name, mib: usize, sixteenths| {
            Budget::new(name, (mib << 20) / 16 * sixteenths, &metrics)
        };
        let connections = CONNECTIONS_MAX.min(crate::host::open_files_max() / 3);
        let connections = connections.min(available_bytes() / BYTES_PER_CONNECTION);
        let (transfers, events) = (budget("transfers", requests, 7), budget("events", events, 16));
        let replies = ServerBudgets {
            pages: ReplyBudgets {
                reading: budget("reading", requests, 4),
                unsent: transfers.clone(),
            },
            // The memory in which an event is read becomes that in which it waits.
            events: ReplyBudgets { reading: events.clone(), unsent: events },
            video: ReplyBudgets {
                reading: budget("video_reading", video, 4),
                unsent: budget("video_unsent", video, 3),
            },
        };
        RequestMemory {
            transfers,
            processing: budget("processing", requests, 5),
            replies,
            video_producers: budget("video_producers", video, 8),
            signaling: budget("signaling", video, 1),
            connections: ConnectionLimit::new(connections, &metrics),
            large_buffers: Arc::new(Semaphore::new((requests << 20) / BYTES_PER_LARGE_BUFFER)),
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
        Ok(ReplyBody::Whole(Pieces::counted(reply, claim)))
    }
}

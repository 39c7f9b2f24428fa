//! Sends responses in pieces, which show whether their client reads.

use std::sync::Arc;

use admission::Claim;
use bytes::Bytes;
use futures_util::stream::{self, BoxStream, StreamExt};
use tokio::sync::{mpsc, watch};

use crate::memory::ReplyMemory;

const PIECE_BYTES: usize = 64 << 10;
/// The number of small parts that can wait for a client.
const PARTS_MAX: usize = 16;
/// No further part is made while this much waits for the client.
const UNSENT_BYTES_MAX: usize = 2 * PIECE_BYTES;

/// Bytes that wait for a client, as an iterator over their pieces.
pub struct Pieces {
    rest: Bytes,
    held: Option<Arc<Held>>,
}

/// It is dropped with the last piece.
struct Held {
    claim: Claim,
    /// The unsent bytes of a [`Sender`], and the part of them that this is.
    unsent: Option<(watch::Sender<usize>, usize)>,
}

/// The server drops a piece when it has written it, which can be long after it has dropped the response.
struct Piece {
    bytes: Bytes,
    held: Arc<Held>,
}

impl Pieces {
    /// The claim counts the bytes until the last piece is written. From now on, the client must make progress to keep it.
    #[must_use]
    pub fn counted(bytes: Bytes, claim: Claim) -> Pieces {
        Pieces::of_sender(bytes, claim, None)
    }

    fn of_sender(bytes: Bytes, mut claim: Claim, unsent: Option<watch::Sender<usize>>) -> Pieces {
        claim.settle(bytes.len());
        claim.moved(0);
        let unsent = unsent.inspect(|it| it.send_modify(|sum| *sum += bytes.len()));
        let held = Held { claim, unsent: unsent.zip(Some(bytes.len())) };
        Pieces { rest: bytes, held: Some(Arc::new(held)) }
    }

    #[must_use]
    pub fn rest(&self) -> &[u8] {
        &self.rest
    }
}

/// For a few bytes, which no budget counts.
impl From<Bytes> for Pieces {
    fn from(rest: Bytes) -> Pieces {
        Pieces { rest, held: None }
    }
}

impl Iterator for Pieces {
    type Item = Bytes;

    fn next(&mut self) -> Option<Bytes> {
        let bytes = self.rest.split_to(self.rest.len().min(PIECE_BYTES));
        let held = if self.rest.is_empty() { self.held.take() } else { self.held.clone() };
        match held {
            _ if bytes.is_empty() => None,
            Some(held) => Some(Bytes::from_owner(Piece { bytes, held })),
            None => Some(bytes),
        }
    }
}

impl AsRef<[u8]> for Piece {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Piece {
    fn drop(&mut self) {
        self.held.claim.moved(self.bytes.len());
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        if let Some((unsent, bytes)) = &self.unsent {
            unsent.send_modify(|sum| *sum -= bytes);
        }
    }
}

/// Makes a long response part by part, as fast as its client reads.
pub struct Sender {
    pub memory: ReplyMemory,
    parts: mpsc::Sender<Pieces>,
    unsent: watch::Sender<usize>,
}

impl Sender {
    /// Runs `send` as a task, which is cancelled when the client has gone. Returns the pieces that it sends.
    pub fn spawn<F: Future + Send + 'static>(
        memory: ReplyMemory,
        send: impl FnOnce(Sender) -> F,
    ) -> BoxStream<'static, Bytes> {
        let (parts, mut received) = mpsc::channel(PARTS_MAX);
        let client = parts.clone();
        let sending = send(Sender { memory, parts, unsent: watch::Sender::new(0) });
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = client.closed() => {}
                _ = sending => {}
            }
        });
        stream::poll_fn(move |context| received.poll_recv(context)).flat_map(stream::iter).boxed()
    }

    /// Waits until the client has taken enough for another part.
    pub async fn ready(&self) {
        // The sender is in `self`, and the task is cancelled if the client has gone.
        let _ = self.unsent.subscribe().wait_for(|unsent| *unsent < UNSENT_BYTES_MAX).await;
        let _ = self.parts.reserve().await;
    }

    /// Waits for the memory of a part, and adds it. Wait until the client is [`ready`](Sender::ready) before making a large one.
    pub async fn put(&self, bytes: Bytes) {
        let claim = self.memory.budgets.unsent.wait_for(&self.memory.client, bytes.len()).await;
        self.put_claimed(bytes, claim).await;
    }

    /// Adds a part that has its memory.
    pub async fn put_claimed(&self, bytes: Bytes, claim: Claim) {
        let _ = self.parts.send(Pieces::of_sender(bytes, claim, Some(self.unsent.clone()))).await;
    }
}

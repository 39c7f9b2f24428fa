//! Sends stored fragments as the documents of GetMedia.

use std::pin::Pin;
use std::time::Duration;

use aws_service::MediaReply;
use bytes::Bytes;
use futures_util::stream;
use media::document::{self, FragmentIdentity};
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::entry::FragmentEntry;
use crate::service::VideoService;
use crate::store::FragmentStore;

/// The pieces that wait for the client.
const PIECES_MAX: usize = 2;
const PIECE_BYTES_MAX: usize = 512 << 10;
/// A response ends if the client takes no piece of a fragment from warm storage for this long, which frees its memory.
const PIECE_WAIT_MAX: Duration = Duration::from_secs(60);
const CONTENT_TYPE: &str = "video/webm";

/// The receiving end of a response. Sending fails when the client has gone.
pub(crate) type Pieces = mpsc::Sender<Bytes>;

/// Why a fragment was not sent as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SendError {
    ClientGone,
    /// Its media does not exist any more. Nothing was sent.
    Missing,
    /// A part of the fragment has expired or cannot be read.
    Unreadable,
}

/// The position of a consumer after a fragment.
pub(crate) struct Position {
    pub(crate) millis_behind_now: u64,
}

/// A response whose pieces are sent by a task.
pub(crate) fn streamed(content_type: &'static str, length: Option<u64>) -> (Pieces, MediaReply) {
    let (pieces, receiver) = mpsc::channel(PIECES_MAX);
    let next = |mut receiver: mpsc::Receiver<Bytes>| async {
        let piece = receiver.recv().await?;
        Some((piece, receiver))
    };
    let pieces_received: Pin<Box<dyn stream::Stream<Item = Bytes> + Send>> =
        Box::pin(stream::unfold(receiver, next));
    (pieces, MediaReply { content_type, length, pieces: pieces_received })
}

/// The response of GetMedia.
pub(crate) fn documents() -> (Pieces, MediaReply) {
    streamed(CONTENT_TYPE, None)
}

/// Sends a fragment. The producer's bytes are unchanged.
pub(crate) async fn send_fragment(
    service: &VideoService,
    store: &FragmentStore,
    entry: &FragmentEntry,
    position: Option<Position>,
    pieces: &Pieces,
) -> Result<(), SendError> {
    let number = entry.number.to_string();
    let send = async |piece: Bytes| pieces.send(piece).await.map_err(|_| SendError::ClientGone);
    let send_media = async |start: usize, mut media: Bytes| {
        if start == 0 {
            send(media.split_to(entry.header_bytes.min(media.len()))).await?;
            let identity = FragmentIdentity {
                number: &number,
                server_ms: entry.server_ms,
                producer_ms: entry.producer_ms,
            };
            send(document::identity(identity).into()).await?;
        }
        send(media).await
    };
    let mut sent = 0;
    for offset in entry.offsets() {
        let Some(part) = store.read_media(offset).await.map_err(unreadable)? else { break };
        let start = sent;
        sent += part.len();
        send_media(start, part).await?;
    }
    if (sent as u64) < entry.bytes {
        let _memory = service.reserve_copy(entry.bytes).await;
        let copy = store.read_copy(entry, entry.bytes).await.map_err(unreadable)?;
        let copy =
            copy.ok_or(if sent == 0 { SendError::Missing } else { SendError::Unreadable })?;
        // Pieces that wait for the client must not keep the whole fragment in memory.
        for piece in copy[sent..].chunks(PIECE_BYTES_MAX) {
            let sending = send_media(sent, Bytes::copy_from_slice(piece));
            timeout(PIECE_WAIT_MAX, sending).await.unwrap_or(Err(SendError::ClientGone))?;
            sent += piece.len();
        }
    }
    if let Some(position) = position {
        send(document::position(position.millis_behind_now, &number).into()).await?;
    }
    Ok(())
}

fn unreadable(error: impl std::error::Error) -> SendError {
    tracing::warn!(%error, "a response with media ended early: a fragment cannot be read");
    SendError::Unreadable
}

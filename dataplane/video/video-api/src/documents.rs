//! Sends stored fragments as the documents of GetMedia.

use aws_service::Sender;
use bytes::Bytes;
use media::document::{self, FragmentIdentity};
use video_store::{FragmentEntry, FragmentStore};

use crate::send::{Converted, send_converted, wait_to_convert};

pub(crate) const CONTENT_TYPE: &str = "video/webm";

/// Why a fragment was not sent as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SendError {
    /// Its media does not exist any more. Nothing was sent.
    Missing,
    /// A part of the fragment has expired or cannot be read.
    Unreadable,
}

/// The position of a consumer after a fragment.
pub(crate) struct Position {
    pub(crate) millis_behind_now: u64,
}

/// Sends a fragment. The producer's bytes are unchanged.
pub(crate) async fn send_fragment(
    store: &FragmentStore,
    entry: &FragmentEntry,
    position: Option<Position>,
    sender: &Sender,
) -> Result<(), SendError> {
    let number = entry.number.to_string();
    let (server_ms, producer_ms) = (entry.server_ms, entry.producer_ms);
    let identity = document::identity(FragmentIdentity { number: &number, server_ms, producer_ms });
    // The identity follows the header, which is at the start of the media.
    let pieces_of = |start: usize, mut media: Bytes| match start {
        0 => {
            let header = media.split_to(entry.header_bytes.min(media.len()));
            vec![[&header, &identity[..]].concat().into(), media]
        }
        _ => vec![media],
    };
    let mut sent = 0;
    for offset in entry.offsets() {
        sender.ready().await;
        let Some(part) = store.read_media(offset).await.map_err(unreadable)? else { break };
        let start = sent;
        sent += part.len();
        for piece in pieces_of(start, part) {
            sender.put(piece).await;
        }
    }
    if (sent as u64) < entry.bytes {
        let read = |missing| async move {
            let memory = wait_to_convert(sender, entry).await;
            let copy = store.read_copy(entry).await.map_err(unreadable)?;
            let bytes = pieces_of(sent, copy.ok_or(missing)?.slice(sent..)).concat();
            Ok(Converted { bytes, memory })
        };
        let copy = read(if sent == 0 { SendError::Missing } else { SendError::Unreadable }).await?;
        send_converted(sender, copy, || read(SendError::Unreadable)).await?;
    }
    if let Some(position) = position {
        sender.put(document::position(position.millis_behind_now, &number).into()).await;
    }
    Ok(())
}

fn unreadable(error: impl std::error::Error) -> SendError {
    tracing::warn!(%error, "a response with media ended early: a fragment cannot be read");
    SendError::Unreadable
}

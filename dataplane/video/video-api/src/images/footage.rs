//! Reads the fragments that some pictures need: their own one, earlier ones up to a key frame, and the next one.

use aws_protocol::ApiError;
use aws_service::ReplyMemory;
use model::Offset;
use pictures::{Footage, VideoFragment};
use video_store::{FragmentEntry, FragmentStore, Indexed};

use crate::errors::read_error;
use crate::send::bytes_to_convert;

pub(super) fn start_ms(entry: &FragmentEntry) -> i64 {
    i64::try_from(entry.producer_ms).unwrap_or(i64::MAX)
}

/// `times_ms` are in ascending order, by the clock of the producer. `None` if the fragment has no video that can be read.
pub(super) async fn read(
    store: &FragmentStore,
    memory: &ReplyMemory,
    indexed: &Indexed,
    times_ms: &[i64],
) -> Result<Option<Footage>, ApiError> {
    let (Some(first), Some(last)) = (times_ms.first(), times_ms.last()) else { return Ok(None) };
    let Some(own) = fragment(store, memory, &indexed.entry).await? else { return Ok(None) };
    let mut footage = Footage::from(own);
    let mut earlier = (0..indexed.offset.0).rev();
    while footage.first_start_ms().is_none_or(|start| footage.shown_at(*first) < Some(start)) {
        let Some(offset) = earlier.next() else { break };
        if !fragment_at(store, memory, Offset(offset))
            .await?
            .is_some_and(|it| footage.push_front(it))
        {
            break;
        }
    }
    if footage.may_need_next(*last)
        && let Some(next) = fragment_at(store, memory, indexed.offset.advance(1)).await?
    {
        footage.push_back(next);
    }
    Ok(Some(footage))
}

async fn fragment_at(
    store: &FragmentStore,
    memory: &ReplyMemory,
    at: Offset,
) -> Result<Option<VideoFragment>, ApiError> {
    match store.entry_from(at).await.map_err(|error| read_error(&error))? {
        Some(found) if found.offset == at => fragment(store, memory, &found.entry).await,
        _ => Ok(None),
    }
}

async fn fragment(
    store: &FragmentStore,
    memory: &ReplyMemory,
    entry: &FragmentEntry,
) -> Result<Option<VideoFragment>, ApiError> {
    let _memory = memory.reserve(bytes_to_convert(entry)).await?;
    let bytes = store.read_fragment(entry).await.map_err(|error| read_error(&error))?;
    let video = bytes.map(|bytes| VideoFragment::parse(bytes, start_ms(entry))).transpose();
    Ok(video.unwrap_or_else(|error| {
        tracing::warn!(fragment = %entry.number, "making images of a fragment failed: {error}");
        None
    }))
}

//! GetMedia. It sends fragments as they arrive, until the client disconnects.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::shapes::{Anything, Nested, OneOf, shapes};
use aws_protocol::{ApiError, Timestamp};
use aws_service::{MediaReply, Permission, ReplyMemory, Sender, invalid_argument};
use model::Offset;
use resource_catalog::VideoStream;
use video_store::{FragmentStore, SelectorClock};

use super::{check_request, reference};
use crate::documents::{CONTENT_TYPE, Position, SendError, send_fragment};
use crate::send::respond;
use crate::service::VideoService;
use crate::start::Start;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME, TOKEN};

/// How long a consumer waits for a fragment before it checks again whether the stream still exists.
const WAIT: Duration = Duration::from_secs(5);

const START_TYPES: &[&str] = &[
    "FRAGMENT_NUMBER",
    "SERVER_TIMESTAMP",
    "PRODUCER_TIMESTAMP",
    "NOW",
    "EARLIEST",
    "CONTINUATION_TOKEN",
];

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        StartSelector: StartSelector, Always, Nested;
    }
    StartSelector {
        StartSelectorType: String, Always, OneOf(START_TYPES);
        AfterFragmentNumber: String, Never, TOKEN;
        StartTimestamp: Timestamp, Never, Anything;
        ContinuationToken: String, Never, TOKEN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("media");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, (Start, ReplyMemory)), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    let selector = request.StartSelector.unwrap_or_default();
    let at = |clock| {
        let time =
            selector.StartTimestamp.ok_or_else(|| invalid_argument("StartTimestamp is required."));
        time.map(|time| Start::At(clock, time.0.0))
    };
    let start = match selector.StartSelectorType.as_deref() {
        Some("EARLIEST") => Start::Oldest,
        Some("FRAGMENT_NUMBER") => {
            Start::after(selector.AfterFragmentNumber.as_ref(), "AfterFragmentNumber")?
        }
        Some("CONTINUATION_TOKEN") => {
            Start::after(selector.ContinuationToken.as_ref(), "ContinuationToken")?
        }
        Some("SERVER_TIMESTAMP") => at(SelectorClock::Server)?,
        Some("PRODUCER_TIMESTAMP") => at(SelectorClock::Producer)?,
        _ => Start::Newest,
    };
    Ok((target, (start, call.memory(|it| &it.video))))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    (start, memory): (Start, ReplyMemory),
) -> Result<MediaReply, ApiError> {
    let store = service.store(&stream)?;
    let from = start.find(&store).await?;
    let (own, stopped) = (service.clone(), service.stopped());
    Ok(respond(memory, CONTENT_TYPE, None, |sender| async move {
        tokio::select! {
            () = send_from(&own, &store, from, &sender) => {}
            () = stopped => {}
        }
    }))
}

/// Sends all fragments from an offset of the index on, then new ones.
async fn send_from(
    service: &VideoService,
    store: &FragmentStore,
    mut from: Offset,
    sender: &Sender,
) {
    loop {
        store.index.wait_beyond(from, WAIT).await;
        if store.index.progress().machine.closed_at().is_some() {
            return;
        }
        let next = match store.entry_from(from).await {
            Ok(Some(next)) => next,
            Ok(None) => {
                from = from.max(store.known_end());
                continue;
            }
            // The consumer continues later with its token.
            Err(error) => {
                tracing::warn!(%error, "GetMedia ended: the fragments of a video stream cannot be read");
                return;
            }
        };
        from = next.offset.advance(1);
        let is_newest = store.known_end() <= from;
        let behind = service.now().0.saturating_sub(next.entry.server_ms);
        let position = Position { millis_behind_now: if is_newest { 0 } else { behind } };
        match send_fragment(store, &next.entry, Some(position), sender).await {
            Ok(()) | Err(SendError::Missing) => {}
            // It expired while it was read. What was sent of it is incomplete, so the response ends.
            Err(SendError::Unreadable) => return,
        }
    }
}

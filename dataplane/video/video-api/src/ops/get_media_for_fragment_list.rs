//! GetMediaForFragmentList. It sends fragments in the order of the request.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};
use aws_service::{MediaReply, Permission, ReplyMemory, invalid_argument};
use media::document;
use resource_catalog::VideoStream;
use video_store::FragmentNumber;

use super::{check_request, reference};
use crate::documents::{CONTENT_TYPE, SendError, send_fragment};
use crate::errors::no_retention;
use crate::send::respond;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, FRAGMENT_NUMBER, NAME};

const NOT_FOUND: (&str, u32) = ("FRAGMENT_NOT_FOUND", 3000);

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        Fragments: Vec<String>, Always, Counted(1..=1000, &FRAGMENT_NUMBER);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("media");

pub(crate) fn check(
    call: &Call<'_>,
) -> Result<(VideoTarget, (Vec<String>, ReplyMemory)), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    Ok((target, (request.Fragments.unwrap_or_default(), call.memory(|it| &it.video))))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    (fragments, memory): (Vec<String>, ReplyMemory),
) -> Result<MediaReply, ApiError> {
    if stream.retention_hours() == 0 {
        return Err(no_retention());
    }
    let numbers = fragments.iter().map(|text| {
        let number = text.parse::<FragmentNumber>().ok();
        number.filter(|number| number.stream == stream.uid).ok_or_else(|| {
            invalid_argument(format!("Fragment numbers are invalid: {text} is not of this stream."))
        })
    });
    let numbers = numbers.collect::<Result<Vec<_>, _>>()?;
    let store = service.store(&stream)?;
    let stopped = service.stopped();
    Ok(respond(memory, CONTENT_TYPE, None, |sender| async move {
        let sending = async {
            for number in numbers {
                let found = store.find(number).await;
                let mut sent = match found {
                    Ok(Some(found)) => send_fragment(&store, &found.entry, None, &sender).await,
                    Ok(None) => Err(SendError::Missing),
                    Err(_) => Err(SendError::Unreadable),
                };
                if sent == Err(SendError::Missing) {
                    let (code, id) = NOT_FOUND;
                    let missing = document::error(&number.to_string(), code, id);
                    sender.put(missing.into()).await;
                    sent = Ok(());
                }
                if sent.is_err() {
                    return;
                }
            }
        };
        tokio::select! {
            () = sending => {}
            () = stopped => {}
        }
    }))
}

//! ListFragments. It returns fragments in the order in which they arrived.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, Within, shapes};
use aws_service::{Body, Permission, invalid_argument};
use model::Offset;
use resource_catalog::VideoStream;
use serde_json::{Value, json};
use video_store::{FragmentRange, SelectorClock};

use super::selector::FragmentSelector;
use super::{check_request, page_token, parse_page_token, reference};
use crate::errors::read_error;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME, TOKEN};

const PAGE_DEFAULT: usize = 1_000;

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        MaxResults: i64, Never, Within(1..=1_000);
        NextToken: String, Never, TOKEN;
        FragmentSelector: FragmentSelector, Never, Nested;
    }
}

/// The next page: the selector and the offset of the first entry. Pages need no selector in the request.
type Page = (SelectorClock, u64, u64, u64);

pub(crate) const PERMISSION: Permission = Permission::new("list").on("media");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    Ok((target, request))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    // AWS's model has no error for streams without retention.
    if stream.retention_hours() == 0 {
        return Ok(Body(json!({"Fragments": []})));
    }
    let store = service.store(&stream)?;
    let (range, from) = match parse_page_token::<Page>(request.NextToken.as_ref())? {
        Some((clock, start_ms, end_ms, from)) => {
            (FragmentRange { clock, start_ms, end_ms }, Offset(from))
        }
        None => {
            let all = FragmentRange { clock: SelectorClock::Server, start_ms: 0, end_ms: u64::MAX };
            let range = match &request.FragmentSelector {
                Some(selector) => selector
                    .range()?
                    .ok_or_else(|| invalid_argument("TimestampRange is required."))?,
                None => all,
            };
            let from = store.offset_before(range.clock, range.start_ms).await;
            (range, from.map_err(|error| read_error(&error))?)
        }
    };
    let count = request.MaxResults.and_then(|count| usize::try_from(count).ok());
    let selected = store.select(&range, from, count.unwrap_or(PAGE_DEFAULT)).await;
    let (fragments, next) = selected.map_err(|error| read_error(&error))?;
    let fragments = fragments.iter().map(|indexed| {
        let entry = &indexed.entry;
        json!({
            "FragmentNumber": entry.number,
            "FragmentSizeInBytes": entry.bytes,
            "ProducerTimestamp": entry.producer_ms as f64 / 1000.0,
            "ServerTimestamp": entry.server_ms as f64 / 1000.0,
            "FragmentLengthInMilliseconds": entry.length_ms,
        })
    });
    let mut output = json!({"Fragments": fragments.collect::<Vec<_>>()});
    if let Some(next) = next {
        let page: Page = (range.clock, range.start_ms, range.end_ms, next.0);
        output["NextToken"] = json!(page_token(&page));
    }
    Ok(Body(output))
}

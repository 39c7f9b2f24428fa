//! ListStreams. It returns pages of names and summaries, sorted by name.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Body, Permission, ResourceTarget, ResourceType};
use serde::{Deserialize, Serialize};

use super::paging::decode_token;
use crate::service::StreamsService;
use crate::shapes::StreamSummary;
use crate::stream_ref::check_name;
use crate::target::Call;
use crate::token;

const PAGE_DEFAULT: i64 = 100;
const PAGE_MAX: i64 = 10_000;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    limit: Option<i64>,
    exclusive_start_stream_name: Option<String>,
    next_token: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    stream_names: Vec<String>,
    has_more_streams: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_token: Option<String>,
    stream_summaries: Vec<StreamSummary>,
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, Request), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { limit, exclusive_start_stream_name, next_token } = &request;
    checks.range("limit", *limit, 1..=PAGE_MAX);
    let start = exclusive_start_stream_name.as_deref();
    check_name(&mut checks, "exclusiveStartStreamName", start);
    checks.length("nextToken", next_token.as_deref(), 1..=1_048_576);
    checks.finish()?;
    Ok((ResourceType::STREAM.all(), request))
}

pub(crate) async fn run(
    service: &StreamsService,
    _: (),
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let after = match request.next_token {
        None => request.exclusive_start_stream_name,
        Some(text) => {
            let [name] = decode_token(service, &text)?;
            Some(name)
        }
    };
    let limit = usize::try_from(request.limit.unwrap_or(PAGE_DEFAULT)).unwrap_or(usize::MAX);
    let mut streams = service.options.catalog.list(after.as_deref(), limit.saturating_add(1));
    let has_more_streams = limit < streams.len();
    streams.truncate(limit);
    let last = streams.last().filter(|_| has_more_streams);
    Ok(Body(Output {
        next_token: last.map(|last| token::encode_page(&[last.name.as_str()], service.now())),
        has_more_streams,
        stream_names: streams.iter().map(|stream| stream.name.to_string()).collect(),
        stream_summaries: streams.iter().map(|stream| StreamSummary::of(service, stream)).collect(),
    }))
}

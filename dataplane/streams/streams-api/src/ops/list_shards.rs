//! ListShards. It returns a page of the shards that match the filter.

use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, invalid_argument};
use catalog::Stream;
use model::limits::LIST_SHARDS_MAX;
use model::{ShardId, ShardState, StreamName, UnixMillis};
use serde::{Deserialize, Serialize};

use super::describe_stream::parse_shard_id;
use super::paging::{check_created, decode_token, invalid_token};
use crate::position::check_past;
use crate::service::StreamsService;
use crate::shapes::{Shard, horizon, listed_shards};
use crate::stream_ref::{StreamRef, check_name};
use crate::target::{Call, StreamTarget};
use crate::token;

const PAGE_MAX: i64 = 10_000;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    next_token: Option<String>,
    exclusive_start_shard_id: Option<String>,
    max_results: Option<i64>,
    stream_creation_timestamp: Option<Timestamp>,
    shard_filter: Option<Filter>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Filter {
    r#type: Option<String>,
    shard_id: Option<String>,
    timestamp: Option<Timestamp>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    shards: Vec<Shard>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_token: Option<String>,
}

/// A filter for shards by their state at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShardSelection {
    All,
    After(ShardId),
    /// Shards that are open now.
    AtLatest,
    /// Shards that were open at this time.
    At(UnixMillis),
    /// Shards that were open at this time or later.
    From(UnixMillis),
}

#[derive(Clone, Copy)]
enum FilterType {
    AfterShardId,
    AtTrimHorizon,
    FromTrimHorizon,
    AtLatest,
    AtTimestamp,
    FromTimestamp,
}

const FILTER_TYPES: [(&str, FilterType); 6] = [
    ("AFTER_SHARD_ID", FilterType::AfterShardId),
    ("AT_TRIM_HORIZON", FilterType::AtTrimHorizon),
    ("FROM_TRIM_HORIZON", FilterType::FromTrimHorizon),
    ("AT_LATEST", FilterType::AtLatest),
    ("AT_TIMESTAMP", FilterType::AtTimestamp),
    ("FROM_TIMESTAMP", FilterType::FromTimestamp),
];

impl ShardSelection {
    /// `horizon` is the arrival time of the oldest records that have not expired, or the creation of the first shards.
    fn includes(self, shard: &model::Shard, horizon: UnixMillis) -> bool {
        let closed_after = |then: UnixMillis| match shard.state {
            ShardState::Closed { at, .. } => then <= at,
            ShardState::Pending | ShardState::Open | ShardState::Closing => true,
        };
        match self {
            ShardSelection::All => true,
            ShardSelection::After(id) => id < shard.id,
            ShardSelection::AtLatest => !matches!(shard.state, ShardState::Closed { .. }),
            ShardSelection::At(then) => {
                shard.created <= then.max(horizon) && closed_after(then.max(horizon))
            }
            ShardSelection::From(then) => closed_after(then),
        }
    }
}

/// A valid request.
pub(crate) struct ListShards {
    request: Request,
    filter_type: Option<FilterType>,
    /// The filter and the last listed shard, from the request's NextToken.
    continued: Option<(ShardSelection, ShardId)>,
}

pub(crate) const PERMISSION: Permission = Permission::new("get").open_to_other_accounts();

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, ListShards), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let filter_type = request.shard_filter.as_ref().and_then(|filter| {
        let text = checks.required("shardFilter.type", filter.r#type.as_deref());
        checks.one_of("shardFilter.type", text, &FILTER_TYPES)
    });
    let Request { stream_name, stream_arn, next_token, max_results, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.range("maxResults", *max_results, 1..=PAGE_MAX);
    checks.length("nextToken", next_token.as_deref(), 1..=1_048_576);
    check_name(&mut checks, "exclusiveStartShardId", request.exclusive_start_shard_id.as_deref());
    checks.finish()?;

    let (name, continued) = match next_token {
        Some(token) => {
            let (name, continued) = continue_listing(call.service, &request, token)?;
            (name, Some(continued))
        }
        None if stream_name.is_none() && stream_arn.is_none() => {
            return Err(invalid_argument("Either NextToken or StreamName should be provided."));
        }
        None => (named.resolve_for(call)?, None),
    };
    Ok((StreamTarget::new(call, name), ListShards { request, filter_type, continued }))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    ListShards { request, filter_type, continued }: ListShards,
) -> Result<Body<Output>, ApiError> {
    let (selection, after) = match continued {
        Some((selection, after)) => (selection, Some(after)),
        None => {
            check_created(service, &stream, request.stream_creation_timestamp)?;
            (parse_filter(service, &stream, &request, filter_type)?, None)
        }
    };
    let start = request.exclusive_start_shard_id.as_deref();
    let after = after.max(start.map(parse_shard_id).transpose()?);

    let first_created = stream.shards.shards().iter().map(|shard| shard.created).min();
    let horizon = horizon(&stream, service.retention_time()).max(first_created.unwrap_or_default());
    let mut shards = listed_shards(&stream, service.retention_time())
        .filter(|shard| selection.includes(shard, horizon) && after < Some(shard.id));
    let limit = usize::try_from(request.max_results.unwrap_or(PAGE_MAX)).unwrap_or(usize::MAX);
    let page: Vec<&model::Shard> = shards.by_ref().take(limit.min(LIST_SHARDS_MAX)).collect();
    let next_token = shards.next().and(page.last()).map(|last| {
        let parts = [stream.name.as_str(), &last.id.to_string(), &selection.to_text()];
        token::encode_page(&parts, service.now())
    });
    Ok(Body(Output { shards: page.into_iter().map(Shard::of).collect(), next_token }))
}

/// Decodes a NextToken: the stream and the filter of the first request, and the last listed shard.
fn continue_listing(
    service: &StreamsService,
    request: &Request,
    text: &str,
) -> Result<(StreamName, (ShardSelection, ShardId)), ApiError> {
    // The stream's name and the filter can stay: paginators repeat the first request with the token.
    if request.exclusive_start_shard_id.is_some() || request.stream_creation_timestamp.is_some() {
        return Err(invalid_argument(
            "NextToken and StreamCreationTimestamp or ExclusiveStartShardId cannot be provided together.",
        ));
    }
    let [name, shard, selection] = decode_token(service, text)?;
    let name: StreamName = name.parse().map_err(|_| invalid_token())?;
    if request.stream_name.as_ref().is_some_and(|other| *other != *name.as_str()) {
        return Err(invalid_argument("NextToken does not match the provided StreamName."));
    }
    let shard = shard.parse().map_err(|_| invalid_token())?;
    let selection = ShardSelection::from_text(&selection).ok_or_else(invalid_token)?;
    Ok((name, (selection, shard)))
}

fn parse_filter(
    service: &StreamsService,
    stream: &Stream,
    request: &Request,
    filter_type: Option<FilterType>,
) -> Result<ShardSelection, ApiError> {
    let filter = request.shard_filter.as_ref();
    let timestamp = || {
        let at = filter.and_then(|filter| filter.timestamp).map(|at| at.0);
        let at =
            at.ok_or_else(|| invalid_argument("ShardFilter needs a Timestamp for this type."))?;
        check_past(at, service.now())
    };
    match filter_type {
        None | Some(FilterType::FromTrimHorizon) => Ok(ShardSelection::All),
        Some(FilterType::AtLatest) => Ok(ShardSelection::AtLatest),
        Some(FilterType::AtTrimHorizon) => {
            Ok(ShardSelection::At(horizon(stream, service.retention_time())))
        }
        Some(FilterType::AtTimestamp) => Ok(ShardSelection::At(timestamp()?)),
        Some(FilterType::FromTimestamp) => Ok(ShardSelection::From(timestamp()?)),
        Some(FilterType::AfterShardId) => {
            let id = filter.and_then(|filter| filter.shard_id.as_deref());
            let id =
                id.ok_or_else(|| invalid_argument("ShardFilter needs a ShardId for this type."))?;
            Ok(ShardSelection::After(parse_shard_id(id)?))
        }
    }
}

impl ShardSelection {
    fn to_text(self) -> String {
        match self {
            ShardSelection::All => "all".to_owned(),
            ShardSelection::After(id) => format!("after {id}"),
            ShardSelection::AtLatest => "latest".to_owned(),
            ShardSelection::At(then) => format!("at {then}"),
            ShardSelection::From(then) => format!("from {then}"),
        }
    }

    fn from_text(text: &str) -> Option<ShardSelection> {
        let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
        match word {
            "all" => Some(ShardSelection::All),
            "after" => rest.parse().ok().map(ShardSelection::After),
            "latest" => Some(ShardSelection::AtLatest),
            "at" => rest.parse().ok().map(|then| ShardSelection::At(UnixMillis(then))),
            "from" => rest.parse().ok().map(|then| ShardSelection::From(UnixMillis(then))),
            _ => None,
        }
    }
}

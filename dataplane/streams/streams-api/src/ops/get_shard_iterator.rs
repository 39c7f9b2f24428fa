//! GetShardIterator. It returns a position in a shard as a token that is valid for five minutes.

use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission};
use catalog::{Phase, Stream};
use model::ShardId;
use serde::{Deserialize, Serialize};

use crate::errors::{check_dry_run, no_such_shard};
use crate::position::{
    ParsedPosition, RequestedPosition, check_shard_id, find_shard, parse_shard_id, resolve_offset,
};
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};
use crate::token;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    shard_id: Option<String>,
    shard_iterator_type: Option<String>,
    starting_sequence_number: Option<String>,
    timestamp: Option<Timestamp>,
    dry_run: Option<bool>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    shard_iterator: String,
}

pub(crate) const PERMISSION: Permission =
    Permission::new("get").on("records").open_to_other_accounts();

impl Request {
    fn requested_position(&self) -> RequestedPosition<'_> {
        RequestedPosition {
            operation: "GetShardIterator",
            type_path: "shardIteratorType",
            type_text: self.shard_iterator_type.as_deref(),
            number_path: "startingSequenceNumber",
            number_text: self.starting_sequence_number.as_deref(),
            timestamp: self.timestamp.map(|at| at.0),
        }
    }
}

/// A valid request.
pub(crate) struct GetShardIterator {
    request: Request,
    shard: ShardId,
    checked: ParsedPosition,
}

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, GetShardIterator), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    check_shard_id(&mut checks, "shardId", request.shard_id.as_deref());
    let checked = request.requested_position().check(&mut checks);
    checks.finish()?;
    let name = named.resolve_for(call)?;
    let shard = parse_shard_id(request.shard_id.as_deref(), &name, call.service.identity())?;
    let target = StreamTarget::with_shard(call, name, shard);
    Ok((target, GetShardIterator { request, shard, checked }))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    GetShardIterator { request, shard, checked }: GetShardIterator,
) -> Result<Body<Output>, ApiError> {
    if !matches!(stream.phase, Phase::Active | Phase::Updating) {
        return Err(no_such_shard(shard, &stream.name, service.identity()));
    }
    let shard = find_shard(service, &stream, shard)?;
    let requested = request.requested_position();
    let position = requested.position(service, &stream, shard, checked)?;
    check_dry_run(requested.operation, request.dry_run)?;
    let handle = service.handle(&stream, shard)?;
    let offset = resolve_offset(&handle, shard, position).await?;
    let iterator = token::ShardIterator::new(&stream, shard.id, offset, service.now());
    Ok(Body(Output { shard_iterator: iterator.encode() }))
}

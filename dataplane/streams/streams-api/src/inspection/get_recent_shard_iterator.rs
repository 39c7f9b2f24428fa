//! GetRecentShardIterator. It returns an iterator for the newest records of a shard, which the AWS API cannot address.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Body;
use catalog::Stream;
use model::{Offset, ShardId, limits};
use serde::{Deserialize, Serialize};

pub(super) use crate::ops::get_shard_iterator::PERMISSION;
use crate::position::{Position, check_shard_id, find_shard, parse_shard_id, resolve_offset};
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};
use crate::token::ShardIterator;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    shard_id: Option<String>,
    records: Option<i64>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Output {
    shard_iterator: String,
}

pub(super) fn check(call: &Call<'_>) -> Result<(StreamTarget, (ShardId, u64)), ApiError> {
    let mut checks = Violations::new();
    let Request { stream_name, stream_arn, shard_id, records } = call.decode()?;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    check_shard_id(&mut checks, "shardId", shard_id.as_deref());
    let records = checks.required("records", records);
    checks.range("records", records.map(i128::from), 1..=limits::GET_RECORDS_MAX as i128);
    checks.finish()?;
    let name = named.resolve_for(call)?;
    let shard = parse_shard_id(shard_id.as_deref(), &name, call.service.identity())?;
    let records = records.unwrap_or_default().unsigned_abs();
    Ok((StreamTarget::with_shard(call, name, shard), (shard, records)))
}

pub(super) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (shard, records): (ShardId, u64),
) -> Result<Body<Output>, ApiError> {
    let stream = service.check_serving(stream)?;
    let shard = find_shard(service, &stream, shard)?;
    let handle = service.handle(&stream, shard)?;
    let end = resolve_offset(&handle, shard, Position::Latest).await?;
    // A read of expired records starts at the oldest one.
    let offset = Offset(end.0.saturating_sub(records));
    let iterator = ShardIterator::new(&stream, shard.id, offset, service.now());
    Ok(Body(Output { shard_iterator: iterator.encode() }))
}

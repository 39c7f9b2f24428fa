//! MergeShards.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Permission, invalid_argument};
use catalog::{Phase, Stream};
use model::ShardId;
use serde::Deserialize;

use super::reshard::open_shard;
use crate::mode::check_provisioned;
use crate::position::{check_shard_id, parse_shard_id};
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    shard_to_merge: Option<String>,
    adjacent_shard_to_merge: Option<String>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, (ShardId, ShardId)), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    check_shard_id(&mut checks, "shardToMerge", request.shard_to_merge.as_deref());
    let adjacent_id = request.adjacent_shard_to_merge.as_deref();
    check_shard_id(&mut checks, "adjacentShardToMerge", adjacent_id);
    checks.finish()?;
    let (name, identity) = (named.resolve()?, call.service.identity());
    let shard = parse_shard_id(request.shard_to_merge.as_deref(), &name, identity)?;
    let adjacent = parse_shard_id(adjacent_id, &name, identity)?;
    Ok((StreamTarget::new(call, name), (shard, adjacent)))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (shard_id, adjacent_id): (ShardId, ShardId),
) -> Result<(), ApiError> {
    let identity = service.identity();
    service.change_active(&stream.name, |stream| {
        check_provisioned(stream, "MergeShards")?;
        let shard = open_shard(stream, shard_id, identity)?;
        let adjacent = open_shard(stream, adjacent_id, identity)?;
        // As on AWS, the adjacent shard must be the upper one.
        if shard.range.merge(adjacent.range).is_none() {
            return Err(invalid_argument(format!(
                "Shards {shard_id} and {adjacent_id} in stream {} under account {} are not an adjacent pair of shards eligible for merging",
                stream.name, identity.account
            )));
        }
        stream.desired = stream.desired.without(adjacent.range.starting());
        stream.phase = Phase::Updating;
        Ok(true)
    })
    .await?;
    service.wait_until_applied(&stream.name).await;
    Ok(())
}

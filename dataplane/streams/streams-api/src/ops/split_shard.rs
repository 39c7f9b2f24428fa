//! SplitShard.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Permission, invalid_argument};
use catalog::{Phase, Stream};
use model::{HashKey, ShardId};
use serde::Deserialize;

use super::put_record::check_hash_key;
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
    shard_to_split: Option<String>,
    new_starting_hash_key: Option<String>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, (ShardId, String)), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    check_shard_id(&mut checks, "shardToSplit", request.shard_to_split.as_deref());
    let key = checks.required("newStartingHashKey", request.new_starting_hash_key.as_deref());
    check_hash_key(&mut checks, "newStartingHashKey", key);
    checks.finish()?;
    let name = named.resolve()?;
    let shard = parse_shard_id(request.shard_to_split.as_deref(), &name, call.service.identity())?;
    let key = request.new_starting_hash_key.unwrap_or_default();
    Ok((StreamTarget::new(call, name), (shard, key)))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (shard_id, key): (ShardId, String),
) -> Result<(), ApiError> {
    let identity = service.identity();
    service.change_active(&stream.name, |stream| {
        check_provisioned(stream, "SplitShard")?;
        let shard = open_shard(stream, shard_id, identity)?;
        // AWS also requires a distance of more than one from the start of the range.
        let (starting, ending) = (shard.range.starting(), shard.range.ending());
        let inside = key.parse().ok().filter(|key: &HashKey| {
            starting.0.saturating_add(1) < key.0 && *key < ending
        });
        let Some(key) = inside else {
            return Err(invalid_argument(format!(
                "NewStartingHashKey {key} used in SplitShard() on shard {shard_id} in stream {} under account {} is not both greater than one plus the shard's StartingHashKey {starting} and less than the shard's EndingHashKey {ending}.",
                stream.name, identity.account
            )));
        };
        stream.desired = stream.desired.with(key);
        stream.phase = Phase::Updating;
        Ok(true)
    })
    .await?;
    service.wait_until_applied(&stream.name).await;
    Ok(())
}

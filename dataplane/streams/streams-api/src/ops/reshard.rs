//! Shared by SplitShard and MergeShards. Both change the desired boundaries of the stream, and the reconciler reshards
//! it.

use aws_protocol::ApiError;
use aws_service::{Identity, invalid_argument};
use catalog::Stream;
use model::{Shard, ShardId, ShardState};

use crate::errors::shard_not_found;

/// Finds a shard by its id. Fails if it is not open.
pub(super) fn open_shard<'a>(
    stream: &'a Stream,
    id: ShardId,
    identity: &Identity,
) -> Result<&'a Shard, ApiError> {
    let shard = stream.shards.get(id);
    let shard = shard.ok_or_else(|| shard_not_found(&id.to_string(), &stream.name, identity))?;
    match shard.state {
        ShardState::Open => Ok(shard),
        _ => Err(invalid_argument(format!(
            "Shard {id} in stream {} under account {} has already been merged or split, and thus is not eligible for merging or splitting.",
            stream.name, identity.account
        ))),
    }
}

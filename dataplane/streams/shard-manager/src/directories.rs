//! The places of logs.
//!
//! ```text
//!  shards/UID/SHARD/*.segment      the records of a shard
//! ```

use std::path::{Path, PathBuf};

use model::StreamUid;
use shard::ShardKey;

/// The directory with the logs of a stream, below the `directory` of a [`ShardManager`](crate::ShardManager).
#[must_use]
pub fn stream_directory(directory: &Path, stream: StreamUid) -> PathBuf {
    directory.join(format!("{:016x}", stream.0))
}

#[must_use]
pub fn shard_directory(directory: &Path, key: ShardKey) -> PathBuf {
    stream_directory(directory, key.stream).join(format!("{:08}", key.shard.0))
}

//! The folders of streams and shards in a bucket.

use std::sync::Arc;

use model::ShardId;
use resources::StreamOrigin;
use tier::{Folder, SharedBucket, TierError};

/// The folders of all streams with the same bucket and prefix.
pub(crate) struct StreamFolders {
    pub(crate) bucket: Arc<SharedBucket>,
    pub(crate) prefix: String,
}

impl StreamFolders {
    /// `name` is as in `NAME-UID`.
    pub(crate) fn of(&self, name: &str) -> Folder {
        Folder::new(Arc::clone(&self.bucket), &format!("{}{name}", self.prefix))
    }

    /// The folders of a shard in the earlier streams that have run it, the newest first.
    pub(crate) fn of_shard(&self, origins: &[StreamOrigin], shard: ShardId) -> Vec<Folder> {
        let origins = origins.iter().rev().filter(|it| shard.0 < it.next_shard);
        origins.map(|it| shard_folder(&self.of(&it.folder), shard)).collect()
    }

    pub(crate) async fn names(&self) -> Result<Vec<String>, TierError> {
        let (path, start) = self.prefix.rsplit_once('/').unwrap_or(("", &self.prefix));
        let all = Folder::new(Arc::clone(&self.bucket), path).subfolders().await?;
        Ok(all.iter().filter_map(|name| name.strip_prefix(start).map(str::to_owned)).collect())
    }
}

pub(crate) fn shard_folder(stream: &Folder, shard: ShardId) -> Folder {
    stream.subfolder(&format!("{:08}", shard.0))
}

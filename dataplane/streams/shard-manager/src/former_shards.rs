//! Deletes the objects of the shards that have left a stream, or of a deleted stream.

use std::collections::BTreeSet;
use std::time::Duration;

use model::{Clock, ShardId, StreamUid};
use tier::Folder;

use crate::folders::shard_folder;
use crate::retry::retry;
use crate::uploaded_shard::UploadedShard;

/// The pause before objects that had to stay are looked at again.
const KEPT_PAUSE: Duration = Duration::from_secs(10 * 60);

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct FormerShards {
    pub(crate) stream: StreamUid,
    pub(crate) folder: Folder,
    /// The folders of the earlier streams, in which this one has pins.
    pub(crate) origins: Vec<Folder>,
    /// All other shards below `next_id` are gone. A catalog that lags does not know later ones.
    pub(crate) kept: BTreeSet<ShardId>,
    pub(crate) next_id: u32,
    /// `None` for a deleted stream.
    pub(crate) retention: Option<Duration>,
}

impl FormerShards {
    pub(crate) async fn delete_with_retries(&self, clock: &dyn Clock) {
        if self.retention.is_some() {
            let failure = "deleting the objects of expired shards failed, will retry";
            while !retry(failure, || self.delete(clock)).await {
                tokio::time::sleep(KEPT_PAUSE).await;
            }
            return;
        }
        let failure = "a stream stays DELETING until its objects are deleted, or its tieredStorage gets deletionPolicy Retain \
                       and enabled false";
        if !retry(failure, || self.delete(clock)).await {
            tracing::info!(
                "objects of a deleted stream stay in {}, until the restored streams that read them are done with them",
                self.folder
            );
        }
    }

    /// Returns false if objects have to stay.
    async fn delete(&self, clock: &dyn Clock) -> anyhow::Result<bool> {
        let (now, mut is_complete) = (clock.retention_time(), true);
        // Unlike a listing of objects, this one is empty for a bucket that does not exist.
        let names = self.folder.subfolders().await?;
        if self.retention.is_none() && !names.is_empty() {
            self.folder.delete_roots().await?;
        }
        for folder in self.folders_in(&self.folder, &names) {
            // A shard that was given up can have uploaded records that have not expired.
            if let Some(horizon) = self.retention.map(|it| now.saturating_sub(it)) {
                let uploaded =
                    UploadedShard::read(std::slice::from_ref(&folder), None, horizon).await?;
                if Some(horizon) <= uploaded.machine.manifest().and_then(|it| it.last_timestamp()) {
                    is_complete = false;
                    continue;
                }
            }
            is_complete &= folder.delete_shard(now).await?;
        }
        for origin in &self.origins {
            for folder in self.folders_in(origin, &origin.subfolders().await?) {
                folder.unpin(self.stream, now).await?;
            }
        }
        Ok(is_complete)
    }

    fn folders_in(&self, stream: &Folder, names: &[String]) -> Vec<Folder> {
        let shards = names.iter().filter_map(|name| name.parse().ok().map(ShardId));
        let former = shards.filter(|it| it.0 < self.next_id && !self.kept.contains(it));
        former.map(|shard| shard_folder(stream, shard)).collect()
    }
}

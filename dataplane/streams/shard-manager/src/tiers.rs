//! The buckets of the streams in this process, and the deletion of objects that no shard uses any more.
//!
//! ```text
//!  PREFIXNAME-UID/SHARD/      the objects of a shard
//! ```

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use catalog::{Phase, Stream};
use model::{ShardId, StreamUid};
use resource_rules::delivery::Bucket;
use resource_rules::tiered_storage::{StreamFields, TierSettings};
use resources::tiered_storage::TieredStorage;
use shard::{Retention, TierOptions};
use tier::{Folder, SharedBucket, TierError, Tiering};
use tokio::task::JoinHandle;

const RETRY_PAUSE_MIN: Duration = Duration::from_secs(1);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);

pub type OpenBucket = Box<dyn Fn(&Bucket) -> Box<dyn tier::Bucket> + Send + Sync>;

pub struct Tiers {
    tiering: Arc<Tiering>,
    default: Option<TieredStorage>,
    open: OpenBucket,
    buckets: Mutex<Vec<(Bucket, Weak<SharedBucket>)>>,
    deletions: Mutex<HashMap<StreamUid, Deletion>>,
}

/// The deletion of the objects of a stream's former shards. Dropping it stops the work.
struct Deletion {
    former: FormerShards,
    task: JoinHandle<()>,
}

#[derive(Clone, PartialEq, Eq)]
struct FormerShards {
    /// The folder of the stream.
    folder: Folder,
    /// All other shards below `next_id` are gone. A catalog that lags does not know later ones.
    kept: BTreeSet<ShardId>,
    next_id: u32,
}

impl Drop for Deletion {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Tiers {
    /// `default` is for the streams that name no bucket.
    #[must_use]
    pub fn new(tiering: Arc<Tiering>, default: Option<TieredStorage>, open: OpenBucket) -> Tiers {
        Tiers { tiering, default, open, buckets: Mutex::default(), deletions: Mutex::default() }
    }

    /// Returns the settings of a stream and its folder, or `None` if it has no bucket.
    fn resolve(&self, stream: &Stream) -> Option<(TierSettings, Folder)> {
        let fields = StreamFields {
            tiered_storage: stream.settings.tiered_storage.as_deref(),
            has_size_limit: stream.settings.retention_bytes_per_shard.is_some(),
            retains_data: stream.settings.retains_data,
        };
        let default = self.default.as_ref().filter(|_| !stream.settings.is_hidden);
        let settings = TierSettings::resolve(fields, default)?;
        let path = settings.location.folder(stream.name.as_str(), stream.uid.0);
        let folder = Folder::new(self.bucket(&settings.location.bucket), &path);
        Some((settings, folder))
    }

    /// Returns options with the folder of the whole stream.
    pub(crate) fn options(&self, stream: &Stream) -> Option<TierOptions> {
        let (TierSettings { upload_interval, local_age, local_bytes, .. }, folder) =
            self.resolve(stream)?;
        let local = Retention { age: local_age, bytes_max: local_bytes };
        Some(TierOptions { folder, upload_interval, local })
    }

    /// Deletes the objects of expired shards in the background, or all objects of a deleted stream. Returns true once there
    /// are none left to delete.
    pub(crate) fn delete_former_shards(&self, stream: &Stream) -> bool {
        let is_deleted = stream.phase == Phase::Deleting;
        let shards = stream.shards.shards().iter().map(|shard| shard.id);
        let (kept, next_id): (BTreeSet<_>, _) =
            (shards.filter(|_| !is_deleted).collect(), stream.shards.next_id());
        let resolved = (kept.len() < next_id as usize).then(|| self.resolve(stream)).flatten();
        let mut deletions = self.deletions.lock().unwrap_or_else(PoisonError::into_inner);
        let Some((_, folder)) = resolved.filter(|(it, _)| !(is_deleted && it.retains_objects))
        else {
            deletions.remove(&stream.uid);
            return true;
        };
        let former = FormerShards { folder, kept, next_id };
        if let Some(running) = deletions.get(&stream.uid).filter(|it| it.former == former) {
            return running.task.is_finished();
        }
        let task = tokio::spawn(former.clone().delete_with_retries(is_deleted));
        deletions.insert(stream.uid, Deletion { former, task });
        false
    }

    /// Forgets a stream that no longer exists.
    pub(crate) fn forget(&self, stream: StreamUid) {
        self.deletions.lock().unwrap_or_else(PoisonError::into_inner).remove(&stream);
    }

    fn bucket(&self, bucket: &Bucket) -> Arc<SharedBucket> {
        let mut buckets = self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        buckets.retain(|(_, shared)| 0 < shared.strong_count());
        let known = buckets.iter().filter(|(it, _)| it == bucket).find_map(|(_, it)| it.upgrade());
        known.unwrap_or_else(|| {
            let shared = SharedBucket::new((self.open)(bucket), Arc::clone(&self.tiering));
            buckets.push((bucket.clone(), Arc::downgrade(&shared)));
            shared
        })
    }
}

pub(crate) fn shard_folder(stream: &Folder, shard: ShardId) -> Folder {
    stream.subfolder(&format!("{:08}", shard.0))
}

impl FormerShards {
    async fn delete_with_retries(self, is_stream_deleted: bool) {
        let mut pause = RETRY_PAUSE_MIN;
        while let Err(error) = self.delete().await {
            match is_stream_deleted {
                true => tracing::warn!(
                    "a stream stays DELETING until its objects are deleted, or it gets tieredStorage.deletionPolicy Retain: {error}"
                ),
                false => tracing::warn!(
                    "deleting the objects of expired shards failed, will retry: {error}"
                ),
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(RETRY_PAUSE_MAX);
        }
    }

    async fn delete(&self) -> Result<(), TierError> {
        let names = self.folder.subfolders().await?;
        let shards = names.iter().filter_map(|name| name.parse().ok().map(ShardId));
        for shard in shards.filter(|it| it.0 < self.next_id && !self.kept.contains(it)) {
            shard_folder(&self.folder, shard).delete_all().await?;
        }
        Ok(())
    }
}

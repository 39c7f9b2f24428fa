//! The buckets of the streams in this process: their roots, and the deletion of objects that no shard uses any more.
//!
//! ```text
//!  PREFIXNAME-UID/root/                 the root of a stream
//!  PREFIXNAME-UID/SHARD/                the objects and the root of a shard
//!  PREFIXlease-tables/NAME-UID/root/    a lease table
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
use tier::{Folder, RootWriter, SharedBucket, TierError, Tiering};
use tokio::task::JoinHandle;

pub(crate) const RETRY_PAUSE_MIN: Duration = Duration::from_secs(1);
pub(crate) const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);
const TABLES_FOLDER: &str = "lease-tables/";

pub type OpenBucket = Box<dyn Fn(&Bucket) -> Box<dyn tier::Bucket> + Send + Sync>;

pub struct Tiers {
    tiering: Arc<Tiering>,
    default: Option<TieredStorage>,
    open: OpenBucket,
    buckets: Mutex<Vec<(Bucket, Weak<SharedBucket>)>>,
    deletions: Mutex<HashMap<StreamUid, Task<FormerShards>>>,
    roots: Mutex<HashMap<StreamUid, Task<Root>>>,
}

/// The folders of all streams with the same bucket and prefix.
pub(crate) struct StreamFolders {
    bucket: Arc<SharedBucket>,
    prefix: String,
}

/// The folder of a stream, and the content of its root.
type Root = (Folder, Vec<u8>);

/// Work in the background. Dropping it stops the work.
pub(crate) struct Task<T> {
    pub(crate) goal: T,
    pub(crate) task: JoinHandle<()>,
}

#[derive(Clone, PartialEq, Eq)]
struct FormerShards {
    /// The folder of the stream.
    folder: Folder,
    /// All other shards below `next_id` are gone. A catalog that lags does not know later ones.
    kept: BTreeSet<ShardId>,
    next_id: u32,
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Tiers {
    /// `default` is for the streams that name no bucket.
    #[must_use]
    pub fn new(tiering: Arc<Tiering>, default: Option<TieredStorage>, open: OpenBucket) -> Tiers {
        Tiers {
            tiering,
            default,
            open,
            buckets: Mutex::default(),
            deletions: Mutex::default(),
            roots: Mutex::default(),
        }
    }

    /// Returns the settings of a stream and its folder, or `None` if it has no bucket.
    pub(crate) fn resolve(&self, stream: &Stream) -> Option<(TierSettings, Folder)> {
        let table = stream.settings.table.as_ref();
        let fields = StreamFields {
            tiered_storage: stream.settings.tiered_storage.as_deref(),
            has_size_limit: stream.settings.retention_bytes_per_shard.is_some() && table.is_none(),
            retains_data: stream.settings.retains_data,
        };
        let default =
            self.default.as_ref().filter(|_| !stream.settings.is_hidden || table.is_some());
        let mut settings = TierSettings::resolve(fields, default)?;
        settings.location.prefix.extend(table.map(|_| TABLES_FOLDER));
        let name = table.map_or(stream.name.as_str(), |table| &table.name);
        let path = settings.location.folder(name, stream.uid.0);
        let folder = Folder::new(self.bucket(&settings.location.bucket), &path);
        Some((settings, folder))
    }

    pub(crate) fn folders(&self, stream: &Stream) -> Option<StreamFolders> {
        let location = self.resolve(stream)?.0.location;
        Some(StreamFolders { bucket: self.bucket(&location.bucket), prefix: location.prefix })
    }

    pub(crate) fn options(&self, stream: &Stream, shard: ShardId) -> Option<TierOptions> {
        let (TierSettings { upload_interval, local_age, local_bytes, .. }, folder) =
            self.resolve(stream).filter(|_| stream.settings.table.is_none())?;
        let (local, own) =
            (Retention { age: local_age, bytes_max: local_bytes }, shard_folder(&folder, shard));
        let (folder, restored_root) = match stream.origin_of(shard) {
            Some(origin) => {
                (shard_folder(&self.folders(stream)?.of(&origin.folder), shard), Some(own))
            }
            None => (own, None),
        };
        Some(TierOptions { folder, restored_root, upload_interval, local })
    }

    /// Stores the root of a stream in the background, unless it has not changed.
    pub(crate) fn store_root(&self, stream: &Stream, content: impl FnOnce() -> Vec<u8>) {
        let uploads = |(settings, _): &(TierSettings, _)| settings.upload_interval.is_some();
        let Some((_, folder)) = self.resolve(stream).filter(uploads) else { return };
        let mut roots = self.roots.lock().unwrap_or_else(PoisonError::into_inner);
        let goal = (folder, content());
        if roots.get(&stream.uid).is_some_and(|it| it.goal == goal) {
            return;
        }
        let version = (stream.shards.next_id().into(), stream.version);
        let (folder, content) = goal.clone();
        let write = move || {
            let (mut writer, content) = (RootWriter::new(&folder), content.clone());
            async move { writer.write(version, content.into()).await }
        };
        let task = tokio::spawn(retry("storing the root of a stream failed, will retry", write));
        roots.insert(stream.uid, Task { goal, task });
    }

    /// Deletes the objects of expired shards in the background, or all objects of a deleted stream. Returns true once there
    /// are none left to delete.
    pub(crate) fn delete_former_shards(&self, stream: &Stream) -> bool {
        let is_deleted = stream.phase == Phase::Deleting;
        let shards = stream.shards.shards().iter().map(|shard| shard.id);
        let (kept, next_id): (BTreeSet<_>, _) =
            (shards.filter(|_| !is_deleted).collect(), stream.shards.next_id());
        if is_deleted {
            self.roots.lock().unwrap_or_else(PoisonError::into_inner).remove(&stream.uid);
        }
        let resolved = (kept.len() < next_id as usize).then(|| self.resolve(stream)).flatten();
        let mut deletions = self.deletions.lock().unwrap_or_else(PoisonError::into_inner);
        let Some((_, folder)) = resolved.filter(|(it, _)| !(is_deleted && it.retains_objects))
        else {
            deletions.remove(&stream.uid);
            return true;
        };
        let former = FormerShards { folder, kept, next_id };
        if let Some(running) = deletions.get(&stream.uid).filter(|it| it.goal == former) {
            return running.task.is_finished();
        }
        let task = tokio::spawn(former.clone().delete_with_retries(is_deleted));
        deletions.insert(stream.uid, Task { goal: former, task });
        false
    }

    /// Forgets a stream that no longer exists.
    pub(crate) fn forget(&self, stream: StreamUid) {
        self.deletions.lock().unwrap_or_else(PoisonError::into_inner).remove(&stream);
        self.roots.lock().unwrap_or_else(PoisonError::into_inner).remove(&stream);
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

impl StreamFolders {
    /// `name` is as in `NAME-UID`.
    pub(crate) fn of(&self, name: &str) -> Folder {
        Folder::new(Arc::clone(&self.bucket), &format!("{}{name}", self.prefix))
    }

    pub(crate) async fn names(&self) -> Result<Vec<String>, TierError> {
        let (path, start) = self.prefix.rsplit_once('/').unwrap_or(("", &self.prefix));
        let all = Folder::new(Arc::clone(&self.bucket), path).subfolders().await?;
        Ok(all.iter().filter_map(|name| name.strip_prefix(start).map(str::to_owned)).collect())
    }
}

/// Repeats a step until it succeeds.
async fn retry<F: Future<Output = Result<(), TierError>>>(failure: &str, step: impl Fn() -> F) {
    let mut pause = RETRY_PAUSE_MIN;
    while let Err(error) = step().await {
        tracing::warn!("{failure}: {error}");
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(RETRY_PAUSE_MAX);
    }
}

pub(crate) fn shard_folder(stream: &Folder, shard: ShardId) -> Folder {
    stream.subfolder(&format!("{:08}", shard.0))
}

impl FormerShards {
    async fn delete_with_retries(self, is_stream_deleted: bool) {
        let failure = match is_stream_deleted {
            true => {
                "a stream stays DELETING until its objects are deleted, or it gets tieredStorage.deletionPolicy Retain"
            }
            false => "deleting the objects of expired shards failed, will retry",
        };
        retry(failure, || self.delete(is_stream_deleted)).await;
    }

    async fn delete(&self, is_stream_deleted: bool) -> Result<(), TierError> {
        if is_stream_deleted {
            self.folder.delete_roots().await?;
        }
        let names = self.folder.subfolders().await?;
        let shards = names.iter().filter_map(|name| name.parse().ok().map(ShardId));
        for shard in shards.filter(|it| it.0 < self.next_id && !self.kept.contains(it)) {
            shard_folder(&self.folder, shard).delete_all().await?;
        }
        Ok(())
    }
}

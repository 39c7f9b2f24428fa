//! The buckets of the streams in this process: their folders, their roots, and the work on them in the background.
//!
//! ```text
//!  PREFIXNAME-UID/root/                 the root of a stream
//!  PREFIXNAME-UID/SHARD/                the objects and the root of a shard
//!  PREFIXlease-tables/NAME-UID/root/    a lease table
//! ```

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use catalog::{DataKey, Phase, Stream};
use futures_util::future::join_all;
use model::{Clock, Offset, ShardId, StreamUid, UnixMillis};
use resource_rules::delivery::Bucket;
use resource_rules::tiered_storage::{StreamFields, TierSettings};
use resources::tiered_storage::TieredStorage;
use shard::{Retention, TierOptions};
use tier::{Folder, RootVersion, RootWriter, SharedBucket, Tiering};
use tokio::task::JoinHandle;

use crate::folders::{StreamFolders, shard_folder};
use crate::former_shards::FormerShards;
use crate::restore::describe;
use crate::retry::retry;
use crate::uploaded_shard::UploadedShard;

/// A bucket that does not answer must not prevent a stop.
const ROOT_FLUSH_MAX: Duration = Duration::from_secs(10);

const TABLES_FOLDER: &str = "lease-tables/";

pub type OpenBucket = Box<dyn Fn(&Bucket) -> Box<dyn tier::Bucket> + Send + Sync>;

pub struct Tiers {
    tiering: Arc<Tiering>,
    default: Option<TieredStorage>,
    open: OpenBucket,
    clock: Arc<dyn Clock>,
    buckets: Mutex<Vec<(Bucket, Weak<SharedBucket>)>>,
    deletions: Mutex<HashMap<StreamUid, Task<FormerShards>>>,
    roots: Mutex<HashMap<StreamUid, Task<Root>>>,
}

/// The folder of a stream, and the content of its root.
type Root = (Folder, Vec<u8>);

/// Work in the background. Dropping it stops the work.
pub(crate) struct Task<T> {
    pub(crate) goal: T,
    pub(crate) task: JoinHandle<()>,
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Tiers {
    /// `default` is for the streams that name no bucket.
    #[must_use]
    pub fn new(
        tiering: Arc<Tiering>,
        default: Option<TieredStorage>,
        open: OpenBucket,
        clock: Arc<dyn Clock>,
    ) -> Tiers {
        Tiers {
            tiering,
            default,
            open,
            clock,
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
        let path =
            settings.location.folder(name, stream.settings.folder_id.unwrap_or(stream.uid.0));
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
        let (folder, restored) = match stream.origin_of(shard) {
            Some(origin) => (
                shard_folder(&self.folders(stream)?.of(&origin.folder), shard),
                Some((stream.uid, own)),
            ),
            None => (own, None),
        };
        Some(TierOptions { folder, restored, upload_interval, local })
    }

    /// Returns what the bucket has of a shard, or `None` if the stream has no bucket for its records.
    ///
    /// # Errors
    /// The bucket has failed, or a later version of Leat has written the root.
    pub async fn uploaded_shard(
        &self,
        stream: &Stream,
        shard: ShardId,
    ) -> anyhow::Result<Option<UploadedShard>> {
        let (Some(options), Some(folders)) = (self.options(stream, shard), self.folders(stream))
        else {
            return Ok(None);
        };
        let mut all = vec![options.root_folder().clone()];
        all.extend(folders.of_shard(&stream.origins, shard));
        UploadedShard::read(&all, stream.shards.get(shard), self.horizon(stream)).await.map(Some)
    }

    /// Returns the offset up to which the bucket has all records of `uploaded` from `from` on.
    ///
    /// # Errors
    /// The bucket has failed.
    pub async fn intact_end(
        &self,
        stream: &Stream,
        shard: ShardId,
        uploaded: &UploadedShard,
        from: Offset,
    ) -> anyhow::Result<Offset> {
        let (Some(options), Some(manifest)) =
            (self.options(stream, shard), uploaded.machine.manifest())
        else {
            return Ok(from);
        };
        let found =
            options.folder.verify(manifest, from..manifest.end(), self.horizon(stream)).await?;
        Ok(uploaded
            .missing
            .iter()
            .filter(|it| from < it.end)
            .map(|it| it.start)
            .fold(found.end, Offset::min))
    }

    /// Returns true if the root of a shard has its records before `end`, or if the newest of them has expired.
    pub(crate) async fn has_uploaded(
        &self,
        stream: &Stream,
        shard: ShardId,
        (end, newest): (Offset, UnixMillis),
    ) -> anyhow::Result<bool> {
        let Some(options) = self.options(stream, shard) else { return Ok(false) };
        let (uploaded_end, _) = options.root_folder().root_version().await?.unwrap_or_default();
        Ok(end.0 <= uploaded_end || newest < self.horizon(stream))
    }

    /// The time before which the records of a stream have expired.
    pub(crate) fn horizon(&self, stream: &Stream) -> UnixMillis {
        self.clock.retention_time().saturating_sub(retention(stream))
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.clock.now()
    }

    /// True if a deletion of the stream leaves its objects, and has to upload the newest records first.
    pub(crate) fn uploads_before_deletion(&self, stream: &Stream) -> bool {
        let is_retained = self.resolve(stream).is_some_and(|(it, _)| it.retains_objects);
        is_retained && self.root(stream).is_some()
    }

    /// `None` if the stream stores no root of this kind.
    fn root(&self, stream: &Stream) -> Option<Root> {
        let (settings, folder) =
            self.resolve(stream).filter(|_| stream.settings.table.is_none())?;
        let has_records = stream.shards.boundaries().is_some();
        let data_key = stream.settings.encryption.and_then(|number| match number {
            DataKey::NOT_CREATED => Some(stream.data_keys.last()?.number),
            number => Some(number),
        });
        (settings.upload_interval.is_some() && has_records)
            .then(|| (folder, describe(stream, data_key)))
    }

    /// Stores the root of a stream in the background, unless it has not changed.
    pub(crate) fn store_root(&self, stream: &Stream) {
        let Some(goal) = self.root(stream) else { return };
        let mut roots = self.roots.lock().unwrap_or_else(PoisonError::into_inner);
        if roots.get(&stream.uid).is_some_and(|it| it.goal == goal) {
            return;
        }
        let (root, version) = (goal.clone(), root_version(stream));
        let write = move || write_root(root.clone(), version);
        let task = tokio::spawn(retry("storing the root of a stream failed, will retry", write));
        roots.insert(stream.uid, Task { goal, task });
    }

    pub(crate) async fn store_root_now(&self, stream: &Stream) -> anyhow::Result<()> {
        match self.root(stream) {
            Some(root) => write_root(root, root_version(stream)).await,
            None => Ok(()),
        }
    }

    /// Stores the outdated roots of these streams before a stop. A restore finds only the shards in such a root.
    pub async fn flush_roots(&self, streams: &[Arc<Stream>]) {
        let is_outdated = |stream: &&Arc<Stream>| {
            let roots = self.roots.lock().unwrap_or_else(PoisonError::into_inner);
            let stored = roots.get(&stream.uid).filter(|it| it.task.is_finished());
            stream.phase != Phase::Deleting
                && self.root(stream).as_ref() != stored.map(|it| &it.goal)
        };
        let store = async |stream: &Stream| {
            let stored = tokio::time::timeout(ROOT_FLUSH_MAX, self.store_root_now(stream)).await;
            if let Err(error) = stored.unwrap_or_else(|late| Err(late.into())) {
                tracing::warn!(stream = %stream.name, "stopping before the bucket has the list of shards: {error:#}");
            }
        };
        join_all(streams.iter().filter(is_outdated).map(|it| store(it))).await;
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
        let (origins, retention) = (self.origins(stream), (!is_deleted).then(|| retention(stream)));
        let former = FormerShards { stream: stream.uid, folder, origins, kept, next_id, retention };
        if let Some(running) = deletions.get(&stream.uid).filter(|it| it.goal == former) {
            return running.task.is_finished();
        }
        let (deleted, clock) = (former.clone(), Arc::clone(&self.clock));
        let task = tokio::spawn(async move { deleted.delete_with_retries(&*clock).await });
        deletions.insert(stream.uid, Task { goal: former, task });
        false
    }

    /// Deletes the objects of a stream that no longer exists. It needs no shards, and retries until it succeeds.
    pub async fn erase(&self, stream: &Stream) {
        let Some((_, folder)) = self.resolve(stream) else { return };
        let (origins, kept) = (self.origins(stream), BTreeSet::new());
        let all = FormerShards {
            stream: stream.uid,
            folder,
            origins,
            kept,
            next_id: u32::MAX,
            retention: None,
        };
        all.delete_with_retries(&*self.clock).await;
    }

    /// The folders of the earlier streams whose objects this one reads.
    fn origins(&self, stream: &Stream) -> Vec<Folder> {
        let Some(all) = self.folders(stream) else { return Vec::new() };
        let in_bucket = stream.origins.iter().filter(|origin| 0 < origin.next_shard);
        in_bucket.map(|it| all.of(&it.folder)).collect()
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

fn retention(stream: &Stream) -> Duration {
    Duration::from_hours(stream.settings.retention_hours.into())
}

fn root_version(stream: &Stream) -> RootVersion {
    (stream.shards.next_id().into(), stream.version)
}

async fn write_root((folder, content): Root, version: RootVersion) -> anyhow::Result<()> {
    Ok(RootWriter::new(&folder).write(version, content.into()).await?)
}

//! Opens, configures and removes the shards of this process.

use std::collections::{BTreeSet, HashMap};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context;
use catalog::{DataKey, Phase, RecordLimits, Settings, Stream};
use encryption::MasterKeys;
use futures_util::future::join_all;
use model::{Shard, ShardId, ShardState, StreamUid, UnixMillis};
use resource_rules::identity::FormerStream;
use resource_rules::stream_uid;
use resources::StreamOrigin;
use shard::{
    Engine, ReadError, Retention, ShardHandle, ShardKey, ShardOptions, Shards, Throughput,
    Unavailable,
};
use shard_log::{FirstHead, OpenMode};
use table_store::TableBackup;

use crate::directories::{shard_directory, stream_directory};
use crate::folders::StreamFolders;
use crate::former_streams;
use crate::keyring::{has_newest_key, keyring, keyring_of_restored};
use crate::restore::{self, RestorePlan};
use crate::restore_source::read_root;
use crate::table_backup::{self, TableBackups};
use crate::tiers::Tiers;
use crate::uploaded_shard::UploadedShard;

const NO_BUCKET: &str = "the stream has no bucket; set tieredStorage";

pub struct ShardManager {
    engine: Engine,
    shards: Shards,
    directory: PathBuf,
    keys: Arc<MasterKeys>,
    tiers: Option<Arc<Tiers>>,
    table_backups: TableBackups,
    configured: Mutex<HashMap<StreamUid, Configured>>,
}

/// What the running shards of a stream have been given.
#[derive(Clone)]
struct Configured {
    settings: Settings,
    data_keys: Vec<DataKey>,
    version: u64,
}

impl ShardManager {
    /// Manages shards that run on `engine` and store their logs below `directory`. Handles of open shards are in
    /// `shards`.
    pub fn new(
        engine: Engine,
        shards: Shards,
        directory: PathBuf,
        keys: Arc<MasterKeys>,
    ) -> ShardManager {
        ShardManager {
            engine,
            shards,
            directory,
            keys,
            tiers: None,
            table_backups: TableBackups::default(),
            configured: Mutex::default(),
        }
    }

    /// Without this call, no stream has tiered storage.
    #[must_use]
    pub fn with_tiers(self, tiers: impl Into<Arc<Tiers>>) -> ShardManager {
        ShardManager { tiers: Some(tiers.into()), ..self }
    }

    /// Deletes the objects of expired shards in the background, or all objects of a deleted stream. Returns true once there
    /// are none left to delete.
    pub fn delete_objects(&self, stream: &Stream) -> bool {
        if stream.phase == Phase::Deleting {
            self.table_backups.stop(stream.uid);
        }
        self.tiers.as_ref().is_none_or(|tiers| tiers.delete_former_shards(stream))
    }

    /// Keeps the root of a stream up to date, in the background.
    pub(crate) fn store_root(&self, stream: &Stream) {
        let Some(tiers) = &self.tiers else { return };
        match stream.settings.table {
            Some(_) => self.table_backups.start(stream, tiers, &self.shards, &self.keys),
            None => tiers.store_root(stream),
        }
    }

    pub(crate) async fn plan_restore(
        &self,
        stream: &Stream,
        now: UnixMillis,
    ) -> anyhow::Result<RestorePlan> {
        let plan = async {
            let folders = self.folders(stream)?;
            match stream.settings.table {
                Some(_) => table_backup::plan(stream, &folders, &self.keys, now).await,
                None => {
                    let horizon = self.tiers()?.horizon(stream);
                    restore::plan(stream, &folders, &self.keys, (now, horizon)).await
                }
            }
        };
        plan.await.context("spec.restoreFrom")
    }

    /// The content with which the log of a pending shard is created.
    pub(crate) async fn first_head(
        &self,
        stream: &Stream,
        shard: ShardId,
    ) -> anyhow::Result<FirstHead> {
        anyhow::ensure!(!stream.awaits_restore(), "the shards to restore are not known here yet");
        if table_backup::origin(stream).is_some() {
            return Ok(TableBackup::first_head());
        }
        let needs_bucket =
            |it: &&StreamOrigin| it.version_on_volumes.is_none() || self.has_bucket(stream);
        if stream.origin_of(shard).filter(needs_bucket).is_none() {
            return Ok(FirstHead::default());
        }
        let (all, horizon) = (self.folders(stream)?, self.tiers()?.horizon(stream));
        let folders = all.of_shard(&stream.origins, shard);
        // Only the source's root tells where it has closed a shard that it had restored itself.
        let source = match stream.origins.last().filter(|it| it.version_on_volumes.is_none()) {
            Some(origin) if 1 < folders.len() => read_root(&all.of(&origin.folder)).await?,
            _ => None,
        };
        let earlier = source.as_ref().and_then(|(it, _)| it.shards.get(shard));
        let mut machine = UploadedShard::read(&folders, earlier, horizon).await?.machine.restored();
        if stream.settings.abandoned_shards.contains(&shard)
            && let Some((folder, manifest)) = folders.last().zip(machine.manifest())
        {
            let rest = folder.without_missing_parts(manifest, horizon).await?;
            machine.set_manifest(rest);
        }
        Ok(machine.first_head(machine.uploaded_end()))
    }

    /// The content of a closed log that replaces a lost one, and has its uploaded records.
    pub(crate) async fn head_from_bucket(
        &self,
        stream: &Stream,
        shard: &Shard,
    ) -> anyhow::Result<FirstHead> {
        let tiers = self.tiers()?;
        let mut machine = tiers.uploaded_shard(stream, shard.id).await?.context(NO_BUCKET)?.machine;
        let (uploaded_end, now) = (machine.uploaded_end(), tiers.now());
        let (at, end) = match shard.state {
            ShardState::Closed { at, end } => (at, end.max(uploaded_end)),
            _ => (now, uploaded_end),
        };
        machine.close(at);
        machine.mark_rebuilt(now);
        tracing::warn!(
            stream = %stream.name, shard = %shard.id,
            "a shard comes back from its bucket; its records from offset {uploaded_end} on, if it had any, are lost"
        );
        Ok(machine.first_head(end))
    }

    pub(crate) fn uploads_before_deletion(&self, stream: &Stream) -> bool {
        self.tiers.as_ref().is_some_and(|tiers| tiers.uploads_before_deletion(stream))
    }

    /// Completes what the bucket has of these shards, if their stream is deleted with `Retain`.
    pub(crate) async fn upload_before_deletion(
        &self,
        stream: &Stream,
        shards: &[ShardId],
    ) -> anyhow::Result<()> {
        if !self.uploads_before_deletion(stream) {
            return Ok(());
        }
        let upload = async {
            if stream.shards.shards().last().is_some_and(|newest| shards.contains(&newest.id)) {
                self.tiers()?.store_root_now(stream).await?;
            }
            let flushes = shards.iter().map(|shard| self.flush_before_deletion(stream, *shard));
            join_all(flushes).await.into_iter().collect::<anyhow::Result<()>>()
        };
        upload.await.context("a stream with Retain stays DELETING until its records are uploaded, or its tieredStorage gets enabled false")
    }

    /// A log that does not open has nothing to upload. A follower waits for its leader, which needs a majority to commit an
    /// upload. It asks the bucket, because the other replicas may be removed already.
    async fn flush_before_deletion(&self, stream: &Stream, shard: ShardId) -> anyhow::Result<()> {
        let Some(handle) = self.get(ShardKey { stream: stream.uid, shard }) else { return Ok(()) };
        match handle.flush().await {
            Err(error @ ReadError::Unavailable(Unavailable::Bucket(_))) => Err(error.into()),
            Err(ReadError::Unavailable(Unavailable::NotLeader)) => {
                let progress = handle.progress();
                let tip = (progress.commit_end, progress.tip_timestamp);
                let is_done = self.tiers()?.has_uploaded(stream, shard, tip).await?;
                is_done.then_some(()).context("no leader has uploaded all records yet")
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn keys(&self) -> &MasterKeys {
        &self.keys
    }

    /// The shards of a stream that have a directory here.
    pub(crate) async fn stored_shards(&self, stream: StreamUid) -> io::Result<Vec<ShardId>> {
        match self.engine.list_directory(stream_directory(&self.directory, stream)).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            names => Ok(names?.iter().filter_map(|name| name.parse().ok().map(ShardId)).collect()),
        }
    }

    /// Removes the resource of a former stream, once its last log here is gone.
    pub(crate) fn forget_former_stream(&self, stream: StreamUid) -> io::Result<()> {
        former_streams::forget(&stream_directory(&self.directory, stream))
    }

    /// The streams with this resource name that have left logs here.
    pub(crate) fn former_streams(&self, name: &str) -> anyhow::Result<Vec<FormerStream>> {
        let describe = |(resource, logs): (resources::Stream, _)| {
            let origin =
                StreamOrigin::on_volumes(&resource, stream_uid(&resource).unwrap_or_default());
            let has_key = has_newest_key(&resource.stream_name().parse()?, &origin, &self.keys);
            Ok(FormerStream { resource, logs, has_key })
        };
        former_streams::list(&self.directory, name)?.into_iter().map(describe).collect()
    }

    /// Gives a stream the logs that it is restored from, unless it has them already. No shard may be opened before.
    pub(crate) async fn take_over_logs(&self, stream: &Stream) -> io::Result<()> {
        let on_volumes = stream.origins.iter().rev().filter(|it| it.version_on_volumes.is_some());
        for former in on_volumes.filter_map(StreamOrigin::uid).map(StreamUid) {
            if stream_directory(&self.directory, stream.uid).try_exists()? {
                break;
            }
            let logs = former_streams::logs(&stream_directory(&self.directory, former))?;
            if logs.is_empty() {
                continue;
            }
            // They still run after a deletion with `--cascade=orphan`.
            for key in logs.into_iter().map(|id| ShardKey { stream: former, shard: ShardId(id) }) {
                self.shards.remove(key);
                self.engine.stop(self.directory_of(key)).await;
            }
            self.forget(former);
            former_streams::rename(&self.directory, former, stream.uid)?;
            tracing::info!(stream = %stream.name, "took over the logs of the former stream {:016x}", former.0);
        }
        Ok(())
    }

    fn folders(&self, stream: &Stream) -> anyhow::Result<StreamFolders> {
        self.tiers()?.folders(stream).context(NO_BUCKET)
    }

    fn tiers(&self) -> anyhow::Result<&Tiers> {
        self.tiers.as_deref().context(NO_BUCKET)
    }

    pub(crate) fn has_bucket(&self, stream: &Stream) -> bool {
        self.tiers.as_ref().is_some_and(|tiers| tiers.folders(stream).is_some())
    }

    /// Forgets a stream that is no longer in the catalog.
    pub fn forget(&self, stream: StreamUid) {
        self.lock().remove(&stream);
        self.table_backups.stop(stream);
        self.tiers.iter().for_each(|tiers| tiers.forget(stream));
    }

    pub fn get(&self, key: ShardKey) -> Option<ShardHandle> {
        self.shards.get(key)
    }

    pub async fn open(
        &self,
        stream: &Stream,
        shard: &Shard,
        mode: OpenMode,
    ) -> (ShardId, ShardHandle) {
        self.open_with(stream, shard, mode, FirstHead::default()).await
    }

    /// Opens a shard. A new log gets the content of [`first_head`](Self::first_head).
    pub(crate) async fn open_with(
        &self,
        stream: &Stream,
        shard: &Shard,
        mode: OpenMode,
        first_head: FirstHead,
    ) -> (ShardId, ShardHandle) {
        let key = ShardKey { stream: stream.uid, shard: shard.id };
        let options = self.for_shard(self.shard_options(stream), stream, shard.id);
        let opened = self.engine.open_with(self.directory_of(key), mode, first_head, options).await;
        let handle = opened.unwrap_or_else(|_| ShardHandle::stopped());
        self.shards.insert(key, handle.clone());
        (shard.id, handle)
    }

    /// Sends changed settings to the running shards of a stream. Replicas get each new version: it can have a new
    /// placement, and their log can have settings that this pod has never seen, and that have been changed back since.
    pub async fn configure(&self, stream: &Stream) {
        let before = self.lock().get(&stream.uid).cloned();
        let is_changed = before
            .as_ref()
            .is_none_or(|it| it.settings != stream.settings || it.data_keys != stream.data_keys);
        if !is_changed && before.is_some_and(|it| it.version == stream.version) {
            return;
        }
        let mut options = None;
        for shard in stream.shards.shards() {
            let handle = self.shards.get(ShardKey { stream: stream.uid, shard: shard.id });
            if let Some(handle) =
                handle.filter(|_| is_changed || stream.placements.contains_key(&shard.id))
            {
                let options = options.get_or_insert_with(|| self.shard_options(stream));
                // A stopped shard gets its settings when it starts.
                let _ = handle.configure(self.for_shard(options.clone(), stream, shard.id)).await;
            }
        }
        self.mark_configured(stream);
    }

    /// Records that the shards of this stream have its current settings.
    pub fn mark_configured(&self, stream: &Stream) {
        let (settings, data_keys) = (stream.settings.clone(), stream.data_keys.clone());
        self.lock().insert(stream.uid, Configured { settings, data_keys, version: stream.version });
    }

    /// Stops shards and removes their records. Missing shards are ignored.
    ///
    /// # Errors
    /// The disk failed. The call can be repeated.
    pub async fn remove(&self, stream: StreamUid, shards: &[ShardId]) -> io::Result<()> {
        let removed = shards.iter().map(|shard| {
            let key = ShardKey { stream, shard: *shard };
            self.shards.remove(key);
            self.engine.delete(self.directory_of(key))
        });
        join_all(removed).await.into_iter().collect()
    }

    /// Removes all shards of a stream, and its directory.
    ///
    /// # Errors
    /// The disk failed. The call can be repeated.
    pub async fn remove_stream(&self, stream: &Stream) -> io::Result<()> {
        let shards = stream.shards.shards().iter().map(|shard| shard.id).collect::<Vec<_>>();
        let has_objects = |shard: &ShardId| {
            let handle = self.get(ShardKey { stream: stream.uid, shard: *shard });
            handle
                .is_some_and(|it| it.progress().machine.manifest().is_some_and(|it| !it.is_empty()))
        };
        if shards.iter().any(has_objects) && !self.has_bucket(stream) {
            let (name, uid) = (&stream.name, stream.uid.0);
            tracing::warn!(
                "a deleted stream no longer names its bucket, so its objects stay; delete the folder {name}-{uid:016x}"
            );
        }
        // A fork leaves the empty logs of an unfinished reshard behind.
        let all =
            BTreeSet::from_iter(shards.into_iter().chain(self.stored_shards(stream.uid).await?));
        self.remove(stream.uid, &Vec::from_iter(all)).await?;
        match std::fs::remove_dir(stream_directory(&self.directory, stream.uid)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, HashMap<StreamUid, Configured>> {
        self.configured.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn directory_of(&self, key: ShardKey) -> PathBuf {
        shard_directory(&self.directory, key)
    }

    fn shard_options(&self, stream: &Stream) -> ShardOptions {
        let settings = &stream.settings;
        ShardOptions {
            throughput: match settings.limits {
                RecordLimits::Unlimited => Throughput::Unlimited,
                RecordLimits::Aws => Throughput::Aws,
            },
            retention: Retention {
                age: Duration::from_secs(u64::from(settings.retention_hours) * 3600),
                bytes_max: settings.retention_bytes_per_shard,
            },
            keyring: Arc::new(keyring(stream, &self.keys)),
            version: StreamOrigin::version_base(&stream.origins).saturating_add(stream.version),
            placement: None,
            tier: None,
            is_superseded: false,
        }
    }

    /// Narrows the options of a stream to one of its shards.
    fn for_shard(
        &self,
        mut options: ShardOptions,
        stream: &Stream,
        shard: ShardId,
    ) -> ShardOptions {
        if stream.origin_of(shard).is_some() {
            options.keyring =
                Arc::new(keyring_of_restored(stream, shard, &options.keyring, &self.keys));
        }
        let tier = self.tiers.as_ref().and_then(|tiers| tiers.options(stream, shard));
        let is_closing = stream.shards.get(shard).is_some_and(|it| it.state == ShardState::Closing);
        let is_superseded = is_closing && stream.origin_of(shard).is_some();
        ShardOptions {
            placement: stream.placements.get(&shard).cloned(),
            tier,
            is_superseded,
            ..options
        }
    }
}

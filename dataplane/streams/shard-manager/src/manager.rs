//! Opens, configures and removes the shards of this process.
//!
//! ```text
//!  shards/UID/SHARD/*.segment      the records of a shard
//! ```

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use catalog::{DataKey, RecordLimits, Settings, Stream};
use encryption::{Keyring, MasterKeys};
use futures_util::future::join_all;
use model::{Shard, ShardId, StreamUid};
use shard::{Engine, Retention, ShardHandle, ShardKey, ShardOptions, Shards, Throughput};
use shard_log::OpenMode;

use crate::tiers::{Tiers, shard_folder};

pub struct ShardManager {
    engine: Engine,
    shards: Shards,
    directory: PathBuf,
    keys: Arc<MasterKeys>,
    tiers: Option<Tiers>,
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
        ShardManager { engine, shards, directory, keys, tiers: None, configured: Mutex::default() }
    }

    /// Without this call, no stream has tiered storage.
    #[must_use]
    pub fn with_tiers(self, tiers: Tiers) -> ShardManager {
        ShardManager { tiers: Some(tiers), ..self }
    }

    /// Deletes the objects of expired shards in the background, or all objects of a deleted stream. Returns true once there
    /// are none left to delete.
    pub fn delete_objects(&self, stream: &Stream) -> bool {
        self.tiers.as_ref().is_none_or(|tiers| tiers.delete_former_shards(stream))
    }

    pub(crate) fn has_bucket(&self, stream: &Stream) -> bool {
        self.tiers.as_ref().is_some_and(|tiers| tiers.options(stream).is_some())
    }

    /// Forgets a stream that is no longer in the catalog.
    pub fn forget(&self, stream: StreamUid) {
        self.lock().remove(&stream);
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
        let key = ShardKey { stream: stream.uid, shard: shard.id };
        let options = for_shard(self.shard_options(stream), stream, shard.id);
        let opened = self.engine.open(self.directory_of(key), mode, options).await;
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
                let _ = handle.configure(for_shard(options.clone(), stream, shard.id)).await;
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
        self.remove(stream.uid, &shards).await?;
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
            version: stream.version,
            placement: None,
            tier: self.tiers.as_ref().and_then(|tiers| tiers.options(stream)),
        }
    }
}

/// The directory with the logs of a stream, below the `directory` of a [`ShardManager`].
#[must_use]
pub fn stream_directory(directory: &Path, stream: StreamUid) -> PathBuf {
    directory.join(format!("{:016x}", stream.0))
}

#[must_use]
pub fn shard_directory(directory: &Path, key: ShardKey) -> PathBuf {
    stream_directory(directory, key.stream).join(format!("{:08}", key.shard.0))
}

/// Narrows the options of a stream to one of its shards.
fn for_shard(mut options: ShardOptions, stream: &Stream, shard: ShardId) -> ShardOptions {
    if let Some(tier) = &mut options.tier {
        tier.folder = shard_folder(&tier.folder, shard);
    }
    ShardOptions { placement: stream.placements.get(&shard).cloned(), ..options }
}

/// The data keys that the master keys can decrypt. Reads and writes that need another data key fail.
fn keyring(stream: &Stream, master_keys: &MasterKeys) -> Keyring {
    let context = stream.key_context();
    // On Kubernetes, a data key has two entries, and a key file decrypts one of them.
    let unwrap = |entries: &[DataKey]| {
        let number = entries.first()?.number;
        let attempts =
            entries.iter().map(|it| master_keys.unwrap(&it.key_id, &context, &it.wrapped));
        let unwrapped = attempts.reduce(Result::or)?.inspect_err(|error| {
            tracing::error!(stream = %stream.name, number, %error, "cannot decrypt a data key of a stream, records encrypted with it cannot be read");
        });
        Some((number, unwrapped.ok()?))
    };
    let keys = stream
        .data_keys
        .chunk_by(|one, next| one.number == next.number)
        .filter_map(unwrap)
        .collect();
    let mut keyring = Keyring { keys, current: stream.settings.encryption };
    // A change of the master key does not interrupt the writes to an encrypted stream.
    if keyring.current == Some(DataKey::NOT_CREATED)
        && let Some(newest) = keyring.keys.keys().next_back().copied()
    {
        keyring.current = Some(newest);
    }
    keyring
}

#[cfg(test)]
mod tests {
    use model::{Boundaries, UnixMillis};

    use super::*;

    fn clicks() -> Stream {
        let (name, shards) = ("clicks".parse().unwrap(), Boundaries::uniform(1).unwrap());
        Stream::new(name, StreamUid(7), UnixMillis(0), shards, Settings::default())
    }

    #[test]
    fn only_the_master_keys_and_the_keys_of_its_namespace_decrypt_a_data_key() {
        let master_keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        let mut stream = clicks();
        streams_api::set_master_key(&mut stream, &master_keys, "alias/aws/kinesis", Some("shop"))
            .unwrap();
        let in_pods_of = |namespace| keyring(&stream, &master_keys.of_namespace(namespace));
        assert_eq!(in_pods_of("shop"), keyring(&stream, &master_keys));
        assert_eq!((in_pods_of("shop").keys.len(), in_pods_of("bank").keys.len()), (1, 0));
    }

    #[test]
    fn an_earlier_data_key_encrypts_records_until_the_new_one_exists() {
        let master_keys = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        let mut stream = clicks();
        assert_eq!(keyring(&stream, &master_keys).current, None);
        stream.settings.encryption = Some(DataKey::NOT_CREATED);
        let missing = Some(DataKey::NOT_CREATED);
        assert_eq!(keyring(&stream, &master_keys).current, missing, "the shards refuse writes");
        streams_api::set_master_key(&mut stream, &master_keys, "alias/aws/kinesis", None).unwrap();
        assert_eq!(keyring(&stream, &master_keys).current, Some(1));

        stream.settings.encryption = Some(DataKey::NOT_CREATED);
        assert_eq!(keyring(&stream, &master_keys).current, Some(1));
        let others = MasterKeys::parse(&MasterKeys::new_file()).unwrap();
        assert_eq!(keyring(&stream, &others).current, missing, "the earlier key is lost");
    }
}

//! Copies a lease table to the bucket, and restores it from there.
//!
//! A table is small, and its one shard cannot be closed. So the bucket gets no records, but one root with the whole table:
//! the description of its stream, a zero byte, and the items. The current data key encrypts the items.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use catalog::Stream;
use encryption::{Keyring, MasterKeys, Opener, Sealer};
use model::{Clock, ShardMap, StreamUid, SystemClock, UnixMillis};
use resource_rules::tiered_storage::TierSettings;
use resources::StreamOrigin;
use shard::{ShardKey, Shards};
use table_store::{TableBackup, TableError};
use tier::{Folder, RootWriter};

use crate::folders::StreamFolders;
use crate::keyring::keyring;
use crate::restore::{self, RestorePlan};
use crate::restore_source;
use crate::retry::{RETRY_PAUSE_MAX, RETRY_PAUSE_MIN};
use crate::tiers::{Task, Tiers};

const ENCRYPTION_CONTEXT: &[u8] = b"lease table";
/// The interval at which a replica checks whether it has become the leader.
const FOLLOWER_PAUSE: Duration = Duration::from_secs(1);

/// The tasks for the tables of one process.
#[derive(Default)]
pub(crate) struct TableBackups {
    tasks: Mutex<HashMap<StreamUid, Task<BackupSettings>>>,
    /// Only one table is in memory at a time.
    turn: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Clone, PartialEq)]
struct BackupSettings {
    shard: ShardKey,
    description: Vec<u8>,
    keyring: Keyring,
    folder: Folder,
    /// `None` if the table is not copied.
    interval: Option<Duration>,
    /// The folder from which the table is restored.
    origin: Option<Folder>,
}

struct BackupTask {
    settings: BackupSettings,
    shards: Shards,
    keys: Arc<MasterKeys>,
    turn: Arc<tokio::sync::Mutex<()>>,
}

impl TableBackups {
    /// Starts the task for the stream of a table, unless it runs with the same settings.
    pub(crate) fn start(
        &self,
        stream: &Stream,
        tiers: &Tiers,
        shards: &Shards,
        keys: &Arc<MasterKeys>,
    ) {
        let Some(settings) = BackupSettings::of(stream, tiers, keys) else { return };
        let mut tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        if tasks.get(&stream.uid).is_none_or(|it| it.goal != settings || it.task.is_finished()) {
            let (goal, keys, turn) = (settings.clone(), Arc::clone(keys), Arc::clone(&self.turn));
            let task =
                tokio::spawn(BackupTask { settings, shards: shards.clone(), keys, turn }.run());
            tasks.insert(stream.uid, Task { goal, task });
        }
    }

    pub(crate) fn stop(&self, stream: StreamUid) {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner).remove(&stream);
    }
}

impl BackupTask {
    /// Imports the items if the table waits for them, and then copies them at each interval in which they have changed.
    /// Ends when the shard has left this process.
    async fn run(self) {
        let (mut copied, mut pause) = (None, RETRY_PAUSE_MIN);
        let mut writer = RootWriter::new(&self.settings.folder);
        while let Some(shard) = self.shards.get(self.settings.shard) {
            if shard.progress().unavailable.is_some() {
                tokio::time::sleep(FOLLOWER_PAUSE).await;
                continue;
            }
            match self.step(&TableBackup::new(shard), &mut writer, copied).await {
                Ok(version) => {
                    (copied, pause) = (Some(version), RETRY_PAUSE_MIN);
                    tokio::time::sleep(self.settings.interval.unwrap_or(Duration::MAX)).await;
                }
                Err(error) => {
                    self.settings.folder.tiering().metrics.table_errors.inc();
                    tracing::warn!(folder = %self.settings.folder, "copying a lease table to or from its bucket failed, will retry: {error:#}");
                    tokio::time::sleep(pause).await;
                    pause = (pause * 2).min(RETRY_PAUSE_MAX);
                }
            }
        }
    }

    /// Returns the version of the items that needs no further copy.
    async fn step(
        &self,
        backup: &TableBackup,
        writer: &mut RootWriter,
        copied: Option<u64>,
    ) -> anyhow::Result<u64> {
        let version = backup.version().await?;
        if copied == Some(version) {
            return Ok(version);
        }
        let _turn = self.turn.lock().await;
        // Offsets would not order the roots: they go back when a backup of the disk is restored.
        let time = SystemClock.now();
        let items = match (backup.export().await, &self.settings.origin) {
            (Err(TableError::Restoring), Some(origin)) => {
                let (_, items) = read(origin, &self.keys).await?;
                backup.import(&items).await?;
                tracing::info!(from = %origin, "restored a lease table");
                items
            }
            (exported, _) => exported?,
        };
        if self.settings.interval.is_some() {
            writer.write((time.0, version), self.settings.root(items)?.into()).await?;
        }
        Ok(version)
    }
}

impl BackupSettings {
    /// `None` if there is nothing to do.
    fn of(stream: &Stream, tiers: &Tiers, keys: &MasterKeys) -> Option<BackupSettings> {
        let (TierSettings { upload_interval: interval, .. }, folder) = tiers.resolve(stream)?;
        let origin = origin(stream).and_then(|it| Some(tiers.folders(stream)?.of(&it.folder)));
        if interval.is_none() && origin.is_none() {
            return None;
        }
        let shard = ShardKey { stream: stream.uid, shard: stream.shards.shards().first()?.id };
        let keyring = keyring(stream, keys);
        let description = restore::describe(stream, keyring.current);
        Some(BackupSettings { shard, description, keyring, folder, interval, origin })
    }

    fn root(&self, mut items: Vec<u8>) -> anyhow::Result<Vec<u8>> {
        let sealer =
            Sealer::new(&self.keyring).map_err(|_| anyhow!("its data key is not available"))?;
        if let Some(mut sealer) = sealer {
            items = sealer.seal(ENCRYPTION_CONTEXT, &[&items]);
        }
        Ok([&self.description[..], &[0], &items].concat())
    }
}

/// The earlier table from whose copy a stream is restored. Only such an origin has no shards.
pub(crate) fn origin(stream: &Stream) -> Option<&StreamOrigin> {
    stream.origins.last().filter(|it| it.version_on_volumes.is_none() && it.next_shard == 0)
}

/// Checks that the earlier table fits the new one, which begins with its own shard.
pub(crate) async fn plan(
    stream: &Stream,
    folders: &StreamFolders,
    keys: &MasterKeys,
    now: UnixMillis,
) -> anyhow::Result<RestorePlan> {
    let (folder, _) = restore_source::find(stream, folders).await?;
    let (earlier, _) = read(&folders.of(&folder), keys).await?;
    let schemas = earlier.settings.table.as_ref().zip(stream.settings.table.as_ref());
    let (had, has) = schemas.with_context(|| format!("{folder} has no lease table"))?;
    ensure!(
        (&had.partition_key, &had.sort_key) == (&has.partition_key, &has.sort_key),
        "{folder} has {}; create the table again with these keys",
        had.describe_keys()
    );
    ensure!(
        earlier.settings.encryption.is_none() || stream.settings.encryption.is_some(),
        "{folder} is encrypted; set encryption for this table too"
    );
    let origin = StreamOrigin {
        folder,
        next_shard: 0,
        data_keys: Vec::new(),
        version_on_volumes: None,
        created_ms: None,
    };
    let boundaries = stream.desired.clone();
    Ok(RestorePlan {
        shards: ShardMap::new(&boundaries, now),
        origins: vec![origin],
        boundaries,
        earlier: None,
    })
}

/// Returns the stream of a table, and its decrypted items.
async fn read(folder: &Folder, keys: &MasterKeys) -> anyhow::Result<(Stream, Vec<u8>)> {
    let root = restore_source::read_root(folder).await?;
    let (stream, items) = root.with_context(|| format!("{folder} has no root any more"))?;
    let Some(number) = stream.settings.encryption else { return Ok((stream, items.into())) };
    let opened = Opener::default().open(&keyring(&stream, keys), ENCRYPTION_CONTEXT, &items);
    let key = stream.data_keys.iter().find(|key| key.number == number);
    let items = opened.map_err(|_| restore::other_master_key(key))?;
    Ok((stream, items))
}

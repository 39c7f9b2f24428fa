//! Restores a stream from the roots that an earlier stream has left in a bucket.
//!
//! ```text
//!  the root of the stream ─► plan ─► the earlier shards, with new children ─► a log for each, from its own root
//! ```
//!
//! The earlier shards keep their ids and read the earlier objects. They are closed, so nothing changes these objects, and no
//! sequence number is given out twice.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, anyhow, bail, ensure};
use bytes::Bytes;
use catalog::{DataKey, Stored, Stream};
use encryption::MasterKeys;
use model::{Boundaries, ShardId, ShardMap, StreamUid, UnixMillis};
use resources::{StreamDataKey, StreamOrigin};
use shard::StateMachine;
use shard_log::FirstHead;
use tier::Folder;

use crate::keyring::has_newest_key;
use crate::tiers::{StreamFolders, shard_folder};

/// The most folders that an error names.
const NAMED_MAX: usize = 10;

/// The state with which a restored stream begins.
pub(crate) struct RestorePlan {
    pub(crate) shards: ShardMap,
    pub(crate) origins: Vec<StreamOrigin>,
    /// Those of the earlier stream's open shards.
    pub(crate) boundaries: Boundaries,
}

/// Why restores fail in a single process. Clones share the errors.
#[derive(Clone, Default)]
pub struct RestoreErrors(Arc<Mutex<HashMap<StreamUid, (u64, String)>>>);

impl RestoreErrors {
    /// The last error with this version of the stream.
    #[must_use]
    pub fn get(&self, stream: &Stream) -> Option<String> {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.get(&stream.uid)
            .filter(|(version, _)| *version == stream.version)
            .map(|it| it.1.clone())
    }

    /// Returns true if the error is new.
    pub(crate) fn set(&self, stream: &Stream, why: &str) -> bool {
        let (mut all, error) = (
            self.0.lock().unwrap_or_else(PoisonError::into_inner),
            (stream.version, why.to_owned()),
        );
        all.insert(stream.uid, error.clone()) != Some(error)
    }
}

/// The root of a stream: its entry in the format of a catalog file, without what a manifest or the API sets again.
/// `items_key` is the data key of the items that follow in the root of a lease table.
pub(crate) fn describe(stream: &Stream, items_key: Option<u32>) -> Vec<u8> {
    let Stream { name, uid, created, desired, .. } = stream.clone();
    let mut bare = Stream::new(name, uid, created, desired, catalog::Settings::default());
    bare.settings.retention_hours = stream.settings.retention_hours;
    bare.settings.table.clone_from(&stream.settings.table);
    bare.settings.encryption = items_key;
    bare.shards = stream.shards.clone();
    bare.data_keys.clone_from(&stream.data_keys);
    bare.origins.clone_from(&stream.origins);
    bare.encode()
}

pub(crate) async fn plan(
    stream: &Stream,
    folders: &StreamFolders,
    keys: &MasterKeys,
    now: UnixMillis,
) -> anyhow::Result<RestorePlan> {
    let (folder, earlier) = find(stream, folders).await?;
    let (kept, hours) = (earlier.settings.retention_hours, stream.settings.retention_hours);
    ensure!(
        kept <= hours,
        "{folder} kept its records for {kept} hours; set at least this retentionPeriodHours, which you can lower later"
    );
    let origin = StreamOrigin {
        folder,
        next_shard: earlier.shards.next_id(),
        data_keys: earlier.data_keys.iter().map(StreamDataKey::from).collect(),
        version_on_volumes: None,
    };
    ensure!(
        has_newest_key(&stream.name, &origin, keys),
        other_master_key(earlier.data_keys.last())
    );
    let oldest = earlier.shards.shards().first().map_or(0, |shard| shard.id.0);
    let origins = earlier.origins.into_iter().filter(|it| oldest < it.next_shard).chain([origin]);
    let origins = origins.map(|it| StreamOrigin { version_on_volumes: None, ..it });
    let (shards, boundaries) = earlier.shards.restored(now).context("the root has no shards")?;
    Ok(RestorePlan { shards, origins: origins.collect(), boundaries })
}

pub(crate) fn other_master_key(key: Option<&DataKey>) -> anyhow::Error {
    anyhow!(
        "the data is encrypted under another master key {}; install the earlier key file. On Kubernetes, also use the \
         earlier namespace",
        key.map_or("", |key| &key.key_id)
    )
}

/// Finds the folder and the stream that `restore_from` names.
pub(crate) async fn find(
    new: &Stream,
    folders: &StreamFolders,
) -> anyhow::Result<(String, Stream)> {
    let wanted = new.settings.restore_from.as_deref().context("it is not set")?;
    let kind = if new.settings.table.is_some() { "table" } else { "stream" };
    if let Some((stream, _)) = read_root(&folders.of(wanted)).await? {
        return Ok((wanted.to_owned(), stream));
    }
    let (names, mut found) = (folders.names().await?, Vec::new());
    for name in names.iter().filter(|it| StreamOrigin::stream_of(it) == Some(wanted)) {
        found.extend(read_root(&folders.of(name)).await?.map(|(stream, _)| (name.clone(), stream)));
    }
    found.sort_by_key(|(_, stream)| std::cmp::Reverse(stream.created));
    if 1 < found.len() {
        let names = Vec::from_iter(found.iter().take(NAMED_MAX).map(|(name, _)| &**name));
        bail!(
            "several {kind}s had the name {wanted}; name a folder, the newest first: {}",
            names.join(", ")
        );
    }
    found.pop().with_context(|| {
        let others = if names.is_empty() {
            "none".to_owned()
        } else {
            names[..names.len().min(NAMED_MAX)].join(", ")
        };
        format!(
            "no folder {} has the root of a {kind}; the first folders beside it: {others}",
            folders.of(&format!("{wanted}-ID"))
        )
    })
}

/// Returns the stream that a root describes, and what follows after a zero byte.
pub(crate) async fn read_root(folder: &Folder) -> anyhow::Result<Option<(Stream, Bytes)>> {
    let Some(root) = folder.read_root().await? else { return Ok(None) };
    let end = root.iter().position(|byte| *byte == 0).unwrap_or(root.len());
    let stream =
        Stream::decode(&root[..end]).map_err(|why| anyhow!("the root of {folder}: {why}"))?;
    Ok(Some((stream, root.slice(root.len().min(end + 1)..))))
}

/// The first content of the log of a restored shard. A shard without a root had uploaded nothing.
pub(crate) async fn first_head(
    stream: &Stream,
    shard: ShardId,
    folders: &StreamFolders,
) -> anyhow::Result<FirstHead> {
    // After several restores, the newest stream that ran the shard has the newest checkpoints.
    for origin in stream.origins.iter().rev().filter(|it| shard.0 < it.next_shard) {
        let folder = shard_folder(&folders.of(&origin.folder), shard);
        if let Some(root) = folder.read_root().await? {
            return StateMachine::restored(&root).with_context(|| format!("the root of {folder}"));
        }
    }
    Ok(FirstHead::default())
}

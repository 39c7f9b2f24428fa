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
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use catalog::{DataKey, Mode, Phase, Stored, Stream};
use encryption::MasterKeys;
use futures_util::{StreamExt, TryStreamExt, stream};
use model::{Boundaries, Offset, Shard, ShardId, ShardMap, ShardState, StreamUid, UnixMillis};
use resource_rules::names::ABANDON_SHARDS;
use resources::StreamOrigin;
use tier::{Folder, TierError};
use tokio::time::Instant;

use crate::folders::StreamFolders;
use crate::keyring::has_newest_key;
use crate::restore_source::{NAMED_MAX, READS_MAX, find};
use crate::uploaded_shard::UploadedShard;

/// The state with which a restored stream begins.
pub(crate) struct RestorePlan {
    pub(crate) shards: ShardMap,
    pub(crate) origins: Vec<StreamOrigin>,
    /// Those of the earlier stream's open shards.
    pub(crate) boundaries: Boundaries,
    /// The earlier stream, as far as its root describes it. `None` for a lease table.
    pub(crate) earlier: Option<Stream>,
}

impl RestorePlan {
    /// The master key that the earlier stream used last, unless the new stream has its own.
    pub(crate) fn inherited_key(&self, new: &Stream) -> Option<&str> {
        let earlier = self.earlier.as_ref().filter(|_| new.settings.encryption.is_none())?;
        // The first roots do not tell whether their data keys were still in use.
        let newest = earlier.data_keys.last().filter(|_| !is_complete(earlier));
        earlier.master_key().or(newest.map(|key| &*key.key_id))
    }

    /// Gives a stream of a single process the planned shards, and all of the earlier stream that its manifest does not set.
    pub(crate) fn apply_to(self, new: &Stream, keys: &MasterKeys) -> anyhow::Result<Stream> {
        let mut stream = new.clone();
        if let Some(key_id) = self.inherited_key(new) {
            streams_api::set_master_key(&mut stream, keys, key_id, None)?;
        }
        if stream.settings.mode == Mode::OnDemand {
            stream.desired = self.boundaries;
        }
        if let Some(Stream { created, mut tags, policy, mut consumers, .. }) = self.earlier {
            tags.append(&mut stream.tags);
            consumers.append(&mut stream.consumers);
            stream =
                Stream { created, tags, policy: stream.policy.or(policy), consumers, ..stream };
        }
        Ok(Stream { shards: self.shards, origins: self.origins, ..stream })
    }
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

/// The root of a stream: its entry in the format of a catalog file, without the settings that a manifest has. `data_key`
/// encrypts new records, or the items that follow in the root of a lease table.
pub(crate) fn describe(stream: &Stream, data_key: Option<u32>) -> Vec<u8> {
    let settings = catalog::Settings {
        retention_hours: stream.settings.retention_hours,
        table: stream.settings.table.clone(),
        encryption: data_key,
        ..catalog::Settings::default()
    };
    Stream { version: 0, phase: Phase::Active, settings, ..stream.clone() }.encode()
}

/// False for the roots of the first version with buckets. They lack encryption, tags, policy and consumers, and an empty shard
/// had no root.
fn is_complete(root: &Stream) -> bool {
    root.phase == Phase::Active
}

/// Records from before `horizon` have expired.
pub(crate) async fn plan(
    stream: &Stream,
    folders: &StreamFolders,
    keys: &MasterKeys,
    (now, horizon): (UnixMillis, UnixMillis),
) -> anyhow::Result<RestorePlan> {
    let (folder, earlier) = find(stream, folders).await?;
    let (kept, hours) = (earlier.settings.retention_hours, stream.settings.retention_hours);
    ensure!(
        kept <= hours,
        "{folder} kept its records for {kept} hours; set at least this retentionPeriodHours, which you can lower later"
    );
    let origin = earlier.to_origin(folder.clone());
    ensure!(
        has_newest_key(&stream.name, &origin, keys),
        other_master_key(earlier.data_keys.last())
    );
    let oldest = earlier.shards.shards().first().map_or(0, |shard| shard.id.0);
    let origins =
        earlier.origins.iter().filter(|it| oldest < it.next_shard).cloned().chain([origin]);
    let origins = Vec::from_iter(origins.map(|it| StreamOrigin { version_on_volumes: None, ..it }));

    let started = Instant::now();
    // Readers ask for each listed object after this time. An earlier stream that still runs deletes those that expire meanwhile.
    let reading_horizon = move || horizon.saturating_add(started.elapsed());
    // The earlier stream has deleted objects by its own retention.
    let horizon = horizon.saturating_add(Duration::from_hours((hours - kept).into()));
    let counts = |shard: &&Shard| match shard.state {
        ShardState::Pending => false,
        ShardState::Closed { at, .. } => horizon <= at,
        ShardState::Open | ShardState::Closing => true,
    };
    let is_complete = is_complete(&earlier);
    let checks = earlier.shards.shards().iter().filter(counts).map(|shard| {
        let (shard, folders) = (shard.clone(), folders.of_shard(&origins, shard.id));
        async move {
            let uploaded = UploadedShard::read(&folders, Some(&shard), horizon).await?;
            let what = match what_is_missing(&shard, &uploaded, is_complete) {
                None => missing_objects(&folders, &uploaded, reading_horizon).await?,
                what => what,
            };
            anyhow::Ok(what.map(|what| (shard.id, what)))
        }
    });
    let checked: Vec<_> =
        stream::iter(Vec::from_iter(checks)).buffered(READS_MAX).try_collect().await?;
    refuse_losses(stream, &folder, Vec::from_iter(checked.into_iter().flatten()))?;

    let (shards, boundaries) =
        earlier.shards.clone().restored(now).context("the root has no shards")?;
    Ok(RestorePlan { shards, origins, boundaries, earlier: Some(earlier) })
}

fn what_is_missing(shard: &Shard, uploaded: &UploadedShard, needs_root: bool) -> Option<String> {
    let uploaded_end = uploaded.machine.uploaded_end();
    if !uploaded.has_root && (needs_root || Offset::FIRST < uploaded_end) {
        return Some("its root is missing or damaged".to_owned());
    }
    let mut missing = uploaded.missing.clone();
    if let ShardState::Closed { end, .. } = shard.state {
        missing.push(uploaded_end..end);
    }
    let first = missing.iter().find(|it| !it.is_empty())?;
    Some(format!("the objects with the offsets {} to {} are missing", first.start, first.end.0 - 1))
}

/// Describes the objects that a root lists and the bucket lacks. They belong in the last of the folders.
async fn missing_objects(
    folders: &[Folder],
    uploaded: &UploadedShard,
    horizon: impl Fn() -> UnixMillis,
) -> Result<Option<String>, TierError> {
    let Some((folder, manifest)) = folders.last().zip(uploaded.machine.manifest()) else {
        return Ok(None);
    };
    let mut missing = folder.missing_parts(manifest, horizon()).await?;
    missing.retain(|it| horizon() <= it.last_timestamp);
    Ok(match &missing[..] {
        [] => None,
        [only] => Some(only.error.to_string()),
        [first, more @ ..] => Some(format!("{}, and {} more", first.error, more.len())),
    })
}

fn refuse_losses(
    stream: &Stream,
    folder: &str,
    losses: Vec<(ShardId, String)>,
) -> anyhow::Result<()> {
    let lines = losses.iter().take(NAMED_MAX).map(|(shard, what)| format!("{shard}: {what}"));
    let lines = Vec::from_iter(lines).join("; ");
    if losses.iter().any(|(shard, _)| !stream.settings.abandoned_shards.contains(shard)) {
        let numbers = Vec::from_iter(losses.iter().map(|(shard, _)| shard.0.to_string())).join(",");
        bail!(
            "{folder} is incomplete: {lines}. Restore these objects, or go on with what is there by the annotation \
             {ABANDON_SHARDS}: \"{numbers}\""
        );
    }
    if !losses.is_empty() {
        tracing::warn!(stream = %stream.name, "restoring an incomplete {folder}, as {ABANDON_SHARDS} allows: {lines}");
    }
    Ok(())
}

pub(crate) fn other_master_key(key: Option<&DataKey>) -> anyhow::Error {
    anyhow!(
        "the data is encrypted under another master key {}; install the earlier key file. On Kubernetes, also use the \
         earlier namespace",
        key.map_or("", |key| &key.key_id)
    )
}

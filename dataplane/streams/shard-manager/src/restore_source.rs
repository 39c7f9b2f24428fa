//! Finds the earlier stream that `restoreFrom` names.
//!
//! Each start from a backup or from restored volumes begins a new folder, so one name can have several. One of them is chosen
//! only if it has clearly replaced the others. A rehearsal on a backup must not be taken for the stream itself.

use std::cmp::Reverse;

use anyhow::{Context, anyhow, bail};
use bytes::Bytes;
use catalog::{Stored, Stream};
use futures_util::{StreamExt, TryStreamExt, stream};
use model::UnixMillis;
use resources::StreamOrigin;
use shard::StateMachine;
use tier::Folder;

use crate::folders::{StreamFolders, shard_folder};

/// The most folders or shards that an error names.
pub(crate) const NAMED_MAX: usize = 10;
/// The shards that are read at a time. On Kubernetes, a plan has ten seconds.
pub(crate) const READS_MAX: usize = 64;

/// A stream with the wanted name.
struct Candidate {
    folder: String,
    stream: Stream,
    /// The time of its newest root. A shard stores one at each start, upload and clean stop.
    last_seen: UnixMillis,
    newest_record: UnixMillis,
}

impl Candidate {
    async fn read_times(&mut self, folder: &Folder) -> anyhow::Result<()> {
        let shards = self.stream.shards.shards().iter().map(|it| shard_folder(folder, it.id));
        let reads = Vec::from_iter(shards.map(times_of_shard));
        let times: Vec<_> = stream::iter(reads).buffered(READS_MAX).try_collect().await?;
        self.last_seen = times.iter().map(|it| it.0).max().unwrap_or_default();
        self.newest_record = times.iter().map(|it| it.1).max().unwrap_or_default();
        Ok(())
    }

    /// The time at which this stream began on a copy of the other one's logs, if it did.
    fn forked_from(&self, other: &Candidate) -> Option<UnixMillis> {
        let mut in_place =
            self.stream.origins.iter().rev().take_while(|it| it.version_on_volumes.is_some());
        let origin = in_place.find(|it| it.folder == other.folder)?;
        Some(self.stream.shards.shards().iter().find(|it| origin.next_shard <= it.id.0)?.created)
    }

    /// True if this stream began after the original had ended and has records that are as new, or if it is the original and
    /// got records after the copy had ended.
    fn replaces(&self, other: &Candidate) -> bool {
        self.forked_from(other).is_some_and(|began| other.last_seen < began)
            && other.newest_record <= self.newest_record
            || other.forked_from(self).is_some() && other.last_seen < self.newest_record
    }
}

/// The time of the shard's root, and of its newest record.
async fn times_of_shard(folder: Folder) -> anyhow::Result<(UnixMillis, UnixMillis)> {
    let (_, stored) = folder.root_version().await?.unwrap_or_default();
    let machine = StateMachine::from_root(&folder.read_root().await?.unwrap_or_default())?;
    Ok((
        UnixMillis(stored),
        machine.manifest().and_then(|it| it.last_timestamp()).unwrap_or_default(),
    ))
}

/// Returns the name of the folder, and the stream in it.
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
        if let Some((stream, _)) = read_root(&folders.of(name)).await? {
            let (last_seen, newest_record) = Default::default();
            found.push(Candidate { folder: name.clone(), stream, last_seen, newest_record });
        }
    }
    if 1 < found.len() {
        for candidate in &mut found {
            candidate.read_times(&folders.of(&candidate.folder)).await?;
        }
    }
    // A restored stream has the creation time of the first one, but newer shards.
    found.sort_by_key(|it| {
        Reverse(it.stream.first_own_shard().map_or(it.stream.created, |shard| shard.created))
    });
    let current =
        Vec::from_iter(found.iter().filter(|it| !found.iter().any(|other| other.replaces(it))));
    if let [only] = current[..] {
        for other in found.iter().filter(|it| it.folder != only.folder) {
            tracing::warn!(
                "restoring {}, which got records last; {} is another history of {wanted}, which restoreFrom can name instead",
                only.folder,
                other.folder
            );
        }
        return Ok((only.folder.clone(), only.stream.clone()));
    }
    if !found.is_empty() {
        let names = Vec::from_iter(found.iter().take(NAMED_MAX).map(|it| &*it.folder));
        bail!(
            "several {kind}s had the name {wanted}; name a folder, the newest first: {}",
            names.join(", ")
        );
    }
    let others = if names.is_empty() {
        "none".to_owned()
    } else {
        names[..names.len().min(NAMED_MAX)].join(", ")
    };
    bail!(
        "no folder {} has the root of a {kind}; the first folders beside it: {others}",
        folders.of(&format!("{wanted}-ID"))
    )
}

/// Returns the stream that a root describes, and what follows after a zero byte.
pub(crate) async fn read_root(folder: &Folder) -> anyhow::Result<Option<(Stream, Bytes)>> {
    let Some(root) = folder.read_root().await? else { return Ok(None) };
    let end = root.iter().position(|byte| *byte == 0).unwrap_or(root.len());
    let stream =
        Stream::decode(&root[..end]).map_err(|why| anyhow!("the root of {folder}: {why}"))?;
    Ok(Some((stream, root.slice(root.len().min(end + 1)..))))
}

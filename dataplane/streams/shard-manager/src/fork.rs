//! Continues the streams in a copy of a data directory, such as a backup.
//!
//! The original may have gone on, or may still run. So the copy closes all shards, as any restore does, and its streams get
//! new ids. With them come new folders in the bucket, and new data keys.

use std::path::Path;

use anyhow::{Context, ensure};
use catalog::{Entries, LocalCatalog, Phase, Stream};
use encryption::MasterKeys;
use model::{StreamUid, UnixMillis};
use resources::StreamOrigin;

use crate::directories::stream_directory;
use crate::former_streams;
use crate::keyring::has_newest_key;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ForkedUid {
    New,
    /// For hidden streams, which have the id of their owner and no bucket.
    Same,
}

/// Forks all streams of a catalog, whose logs are below `directory` and do not run. The call can be repeated.
///
/// # Errors
/// The disk failed, or the master key of an encrypted stream is missing.
pub async fn fork_streams(
    catalog: &LocalCatalog,
    directory: &Path,
    uid: ForkedUid,
    keys: &MasterKeys,
    now: UnixMillis,
) -> anyhow::Result<()> {
    let failure = |stream: &Stream| {
        format!("continue stream {} in a copy of its data directory", stream.name)
    };
    let all = catalog.list(None, usize::MAX);
    let streams = all.iter().filter(|it| it.phase != Phase::Deleting);
    // Nothing changes unless all streams can go on, or each failed start would fork the others again.
    let planned =
        streams.map(|it| Ok((it, forked(it, uid, keys, now).with_context(|| failure(it))?)));
    for (stream, forked) in planned.collect::<anyhow::Result<Vec<_>>>()? {
        let fork = async {
            // An earlier attempt may have ended between its two steps.
            let in_place = stream.origins.last().filter(|it| it.version_on_volumes.is_some());
            move_logs(directory, in_place.and_then(StreamOrigin::uid), stream.uid)?;
            let forked = catalog.replace(forked).await?;
            move_logs(directory, Some(stream.uid.0), forked.uid)
        };
        fork.await.with_context(|| failure(stream))?;
    }
    Ok(())
}

/// Gives the streams of lease tables new folders. They keep their shards, because nobody has a position in them.
///
/// # Errors
/// The disk failed.
pub async fn fork_tables(catalog: &LocalCatalog) -> anyhow::Result<()> {
    for stream in catalog.list(None, usize::MAX) {
        let mut forked = (*stream).clone();
        forked.settings.folder_id = Some(rand::random());
        catalog.replace(forked).await?;
    }
    Ok(())
}

fn forked(
    stream: &Stream,
    uid: ForkedUid,
    keys: &MasterKeys,
    now: UnixMillis,
) -> anyhow::Result<Stream> {
    let mut forked = stream.clone();
    let mut origin = stream.to_origin(format!("{}-{:016x}", stream.name, stream.uid.0));
    origin.version_on_volumes = Some(0);
    if uid == ForkedUid::New {
        forked.uid = StreamUid(rand::random());
        forked.data_keys.clear();
        if let Some(key_id) = stream.master_key() {
            ensure!(
                has_newest_key(&stream.name, &origin, keys),
                "it is encrypted under another master key {key_id}; set --encryption-key-file to the earlier key file, or give the \
                 stream up by deleting its file in catalog/"
            );
            streams_api::set_master_key(&mut forked, keys, key_id, None)?;
        }
    } else {
        origin.data_keys.clear();
    }
    // A stream that is being created has no records of its own yet.
    if stream.shards.boundaries().is_some() {
        forked.shards = forked.shards.forked(now).context("no shard ids are left")?;
        forked.phase = Phase::Updating;
        let oldest = stream.shards.shards().first().map_or(0, |shard| shard.id.0);
        forked.origins.retain(|it| oldest < it.next_shard);
        forked.origins.push(origin);
    }
    Ok(forked)
}

fn move_logs(directory: &Path, former: Option<u64>, new: StreamUid) -> anyhow::Result<()> {
    let exists = |uid| stream_directory(directory, uid).try_exists();
    match former.map(StreamUid) {
        Some(former) if !exists(new)? && exists(former)? => {
            Ok(former_streams::rename(directory, former, new)?)
        }
        _ => Ok(()),
    }
}

//! Tells a copy of a data directory from the original, which may have gone on since, or may still run.
//!
//! The file `identity` has its own time of birth, which no tool copies. Each start creates it anew, so that an earlier state is
//! also noticed when it is copied over the original. `leat backup` does not rely on that time, because some file systems keep none.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::UNIX_EPOCH;

use anyhow::Context;
use catalog::LocalCatalog;
use encryption::MasterKeys;
use model::UnixMillis;
use resource_catalog::{VideoCatalog, VideoStream};
use shard_manager::{ForkedUid, fork_streams, fork_tables};
use storage::crashsafe;

pub(crate) const FILE_NAME: &str = "identity";
/// The content of the file in a backup.
pub(crate) const OF_BACKUP: &str = "backup\n";

/// Runs before any shard is opened. `sources` has the streams of DirectPut producers, and `tables` those of lease tables.
pub(super) async fn fork_if_copied(
    data_dir: &Path,
    [streams, sources, tables]: [&LocalCatalog; 3],
    videos: &VideoCatalog,
    keys: &MasterKeys,
    now: UnixMillis,
) -> anyhow::Result<()> {
    let file = data_dir.join(FILE_NAME);
    let is_copy = match fs::read(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => false,
        Err(error) => return Err(error).with_context(|| format!("read {}", file.display())),
        Ok(content) => content != birth_time(&file)?.as_bytes(),
    };
    if !is_copy {
        // A full disk must not prevent a start.
        if let Err(error) = write(&file) {
            tracing::warn!(%error, "writing {} failed, so a copy may be taken for the original", file.display());
        }
        return Ok(());
    }
    tracing::info!(
        "{} is a backup or a copy, so its shards are closed, and new records go to their children",
        data_dir.display()
    );
    let shards = data_dir.join("shards");
    fork_streams(streams, &shards, ForkedUid::New, keys, now).await?;
    fork_streams(sources, &shards, ForkedUid::Same, keys, now).await?;
    fork_tables(tables).await?;
    for video in videos.list(None, usize::MAX) {
        videos.replace(VideoStream { copy_id: Some(rand::random()), ..(*video).clone() }).await?;
    }
    write(&file).with_context(|| format!("write {}", file.display()))
}

fn write(file: &Path) -> io::Result<()> {
    let new = file.with_file_name(format!("{FILE_NAME}{}", crashsafe::TEMPORARY_SUFFIX));
    fs::write(&new, "")?;
    fs::write(&new, birth_time(&new)?)?;
    fs::File::open(&new)?.sync_all()?;
    fs::rename(&new, file)?;
    crashsafe::sync_dir(std::path::absolute(file)?.parent().unwrap_or(file))
}

fn birth_time(file: &Path) -> io::Result<String> {
    let born = fs::metadata(file)?.created().ok().and_then(|it| it.duration_since(UNIX_EPOCH).ok());
    Ok(format!("{}\n", born.unwrap_or_default().as_nanos()))
}

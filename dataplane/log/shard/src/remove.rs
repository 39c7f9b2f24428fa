//! Deletes the files of a log that is not open.

use std::io;
use std::path::Path;

use shard_log::Options;
use storage::Storage;

/// Succeeds if there is no log. After a crash, any of the files may be left.
pub(crate) async fn remove_log(
    storage: &impl Storage,
    options: &Options,
    directory: &Path,
) -> io::Result<()> {
    remove(storage, options, directory, false).await
}

/// Like [`remove_log`], but what a crash leaves never looks like a log without its last entries, with which a voter could
/// forget what it has acknowledged.
pub(crate) async fn discard_replica(
    storage: &impl Storage,
    options: &Options,
    directory: &Path,
) -> io::Result<()> {
    remove(storage, options, directory, true).await
}

async fn remove(
    storage: &impl Storage,
    options: &Options,
    directory: &Path,
    keeps_order: bool,
) -> io::Result<()> {
    remove_files(storage, directory, keeps_order).await?;
    if let Some(journal) = &options.journal {
        journal.forget(directory).await;
    }
    Ok(())
}

async fn remove_files(
    storage: &impl Storage,
    directory: &Path,
    keeps_order: bool,
) -> io::Result<()> {
    let mut entries = match storage.list(directory).await {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        listed => listed?,
    };
    // The oldest segment comes first, and the witness last.
    entries.sort_by(|left, right| left.name.cmp(&right.name));
    for entry in entries {
        storage.remove(&directory.join(&entry.name)).await?;
        if keeps_order {
            storage.sync_dir(directory).await?;
        }
    }
    storage.remove_dir(directory).await?;
    match directory.parent() {
        Some(parent) => storage.sync_dir(parent).await,
        None => Ok(()),
    }
}

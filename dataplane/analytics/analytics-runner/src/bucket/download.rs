//! Fills an empty volume from the bucket.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use tokio::task::block_in_place;
use twox_hash::XxHash64;

use super::{BucketError, Chunk, StateFolder, Uploaded};
use crate::checkpoint::ENGINE;
use crate::files::AppFiles;
use crate::state_files::{link, remove_directory};

const CONCURRENCY: usize = 4;

/// Does nothing while the application has its progress file, which is written last. Returns true if the application
/// continues from the bucket.
pub(crate) async fn download(
    folder: &StateFolder,
    files: &AppFiles,
    reset_time: Option<&String>,
    is_reset: bool,
) -> Result<bool, BucketError> {
    if !folder.has_run || files.progress.try_exists()? {
        return Ok(false);
    }
    let root = match folder.read_root().await {
        // Nobody has chosen this bucket for the application, so it must not prevent a reset.
        Err(error) if is_reset && folder.is_default => {
            tracing::warn!(%error, "an SQL application begins anew without the snapshots in the default bucket");
            None
        }
        root => root?,
    };
    let Some(root) = root else { return Ok(false) };
    // With the progress from before a reset, the application would carry out the reset again, and skip records.
    let is_current = root.progress.reset_time.as_ref() == reset_time;
    let snapshots = root.snapshots.iter().map(|it| (&files.snapshots, it));
    let checkpoint =
        root.checkpoint.iter().filter(|_| is_current).map(|it| (&files.checkpoints, it));
    let mut downloaded: HashMap<&[Chunk], PathBuf> = HashMap::new();
    for (directory, uploaded) in Vec::from_iter(snapshots.chain(checkpoint)) {
        if directory.list()?.iter().any(|it| it.manifest == uploaded.manifest) {
            continue;
        }
        block_in_place(|| {
            remove_directory(&files.work).and_then(|()| fs::create_dir_all(&files.work))
        })?;
        let names = uploaded.manifest.file_names();
        let chunks_of = |name: &String| uploaded.files.get(name).map_or(&[][..], Vec::as_slice);
        for name in &names {
            let path = files.work.join(name);
            match downloaded.get(chunks_of(name)) {
                Some(same) => link(same, &path)?,
                None => download_file(folder, uploaded, chunks_of(name), &path).await?,
            }
        }
        let stored = block_in_place(|| {
            directory.add(
                uploaded.manifest.clone(),
                &fs::read(files.work.join(ENGINE))?,
                &files.work,
            )
        })?;
        downloaded.extend(names.iter().map(|name| (chunks_of(name), stored.directory.join(name))));
    }
    if is_current {
        block_in_place(|| root.progress.save(&files.progress))?;
    }
    Ok(is_current)
}

async fn download_file(
    folder: &StateFolder,
    uploaded: &Uploaded,
    chunks: &[Chunk],
    path: &Path,
) -> Result<(), BucketError> {
    let (objects, mut file) = (folder.chunks(), File::create_new(path)?);
    let key =
        uploaded.key_id.as_ref().map(|id| folder.keys().map(|keys| (id, keys))).transpose()?;
    let reads = Vec::from_iter(chunks.iter().map(|it| objects.get(&it.name, 0..it.bytes.into())));
    let mut reads = stream::iter(reads).buffered(CONCURRENCY).zip(stream::iter(chunks));
    while let Some((stored, chunk)) = reads.next().await {
        block_in_place(|| {
            let stored = stored?;
            let content: Bytes = match &key {
                Some((id, keys)) => keys.open(id, chunk.name.as_bytes(), &stored)?.into(),
                None if chunk.checksum == Some(XxHash64::oneshot(0, &stored)) => stored,
                None => return Err(objects.damaged(&chunk.name).into()),
            };
            file.write_all(&content).map_err(BucketError::from)
        })?;
    }
    Ok(())
}

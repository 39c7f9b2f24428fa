//! Keeps the records of resources whose catalog file is missing.
//!
//! A running server deletes the hidden streams that have no owner. After a crash, the owner's file may be lost instead. So the
//! start moves the file of such a stream out of its catalog, to its records, and moves it back once the owner is restored.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use catalog::{Phase, Stream};
use model::StreamUid;
use storage::crashsafe;

use crate::kinds::Catalogs;
use crate::stored_catalogs::{self, ALL_STREAMS, DELIVERY_SOURCES, TABLE_STREAMS, VIDEO_MEDIA};

const ORPHAN_FILE: &str = "stream.json";

/// Runs before the catalogs of streams are opened. `is_complete` is true if the inventory has shown that no owner is lost.
pub(super) fn keep(data_dir: &Path, owners: &Catalogs, is_complete: bool) -> io::Result<()> {
    let all = usize::MAX;
    let owners: [(_, Vec<_>); 3] = [
        (
            DELIVERY_SOURCES,
            owners.delivery_streams.list(None, all).iter().map(|it| it.uid).collect(),
        ),
        (TABLE_STREAMS, owners.lease_tables.list(None, all).iter().map(|it| it.uid).collect()),
        (VIDEO_MEDIA, owners.video_streams.list(None, all).iter().map(|it| it.uid).collect()),
    ];
    for (catalog, owners) in owners {
        let catalog = data_dir.join(catalog);
        for (file, stream) in stored_catalogs::read::<Stream>(&catalog)? {
            let Ok(Stream { uid, phase, .. }) = stream else { continue };
            let is_orphan = !owners.contains(&uid) && phase != Phase::Deleting;
            if is_orphan && !is_complete && records_of(data_dir, uid).is_dir() {
                rename(&file, &records_of(data_dir, uid).join(ORPHAN_FILE))?;
            }
        }
        for records in owners.iter().map(|owner| records_of(data_dir, *owner)) {
            for stream in stored_catalogs::entries::<Stream>(&records)? {
                rename(&records.join(ORPHAN_FILE), &catalog.join(format!("{}.json", stream.name)))?;
            }
        }
    }
    describe(data_dir)?.iter().for_each(|orphan| tracing::warn!("{orphan}"));
    Ok(())
}

/// A line for each directory with records that no stream in a catalog has.
pub(crate) fn describe(data_dir: &Path) -> io::Result<Vec<String>> {
    let mut known = BTreeSet::new();
    for catalog in ALL_STREAMS {
        let streams = stored_catalogs::entries::<Stream>(&data_dir.join(catalog))?;
        known.extend(streams.iter().map(|stream| records_of(data_dir, stream.uid)));
    }
    let mut directories = stored_catalogs::list(&data_dir.join("shards"))?;
    let has_files = |it: &Path| fs::read_dir(it).is_ok_and(|mut files| files.next().is_some());
    directories.retain(|it| !known.contains(it) && has_files(it));
    let describe = |directory: &PathBuf| {
        let uid = u64::from_str_radix(directory.file_name()?.to_str()?, 16).ok()?;
        Some(format!(
            "{} has records, but the catalog file with the uid {uid} is missing; restore that file and restart Leat, \
             or delete the directory",
            directory.display()
        ))
    };
    Ok(directories.iter().filter_map(describe).collect())
}

fn records_of(data_dir: &Path, stream: StreamUid) -> PathBuf {
    shard_manager::stream_directory(&data_dir.join("shards"), stream)
}

fn rename(source: &Path, target: &Path) -> io::Result<()> {
    // `shards` can be another file system. A crash in between leaves both files, and the next start repeats the step.
    crashsafe::write_secret_file(target, &fs::read(source)?)?;
    crashsafe::remove_file(source)
}

//! The streams that have logs on the volume of a pod, but have left its catalog: after a restore of the volume, or after a
//! deletion that has kept it.
//!
//! ```text
//!  shards/UID/stream.json      the last version of the resource
//! ```

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::path::Path;

use model::StreamUid;
use resource_rules::stream_uid;
use resources::Stream;
use storage::crashsafe;

use crate::directories::stream_directory;

const FILE: &str = "stream.json";

/// Stores the resource of a stream that leaves the catalog, if it has logs below `directory`.
///
/// # Errors
/// The disk failed.
pub fn keep_former_stream(directory: &Path, resource: &Stream) -> io::Result<()> {
    let Some(uid) = stream_uid(resource) else { return Ok(()) };
    let directory = stream_directory(directory, StreamUid(uid));
    if logs(&directory)?.is_empty() {
        return Ok(());
    }
    crashsafe::write_file(&directory.join(FILE), &serde_json::to_vec(resource)?)
}

/// Removes the resource from the directory of a stream that has no logs.
pub(crate) fn forget(directory: &Path) -> io::Result<()> {
    let file = directory.join(FILE);
    if file.exists() && logs(directory)?.is_empty() {
        crashsafe::remove_file(&file)
    } else {
        Ok(())
    }
}

/// The former streams with this resource name, and the shards that have logs.
pub(crate) fn list(directory: &Path, name: &str) -> io::Result<Vec<(Stream, BTreeSet<u32>)>> {
    let mut streams = Vec::new();
    for entry in unless_missing(directory.read_dir())?.into_iter().flatten() {
        let own = entry?.path();
        let file = own.join(FILE);
        let Some(bytes) = unless_missing(std::fs::read(&file))? else { continue };
        let resource: Stream = serde_json::from_slice(&bytes)
            .map_err(|error| io::Error::other(format!("{}: {error}", file.display())))?;
        // A crash can leave the file in a directory that another stream has taken over.
        let uid = StreamUid(stream_uid(&resource).unwrap_or_default());
        if resource.metadata.name.as_deref() == Some(name)
            && stream_directory(directory, uid) == own
        {
            streams.push((resource, logs(&own)?));
        }
    }
    Ok(streams)
}

/// The shards that have files in the directory of a stream.
pub(crate) fn logs(directory: &Path) -> io::Result<BTreeSet<u32>> {
    let mut shards = BTreeSet::new();
    for entry in unless_missing(directory.read_dir())?.into_iter().flatten() {
        let entry = entry?;
        if let Some(shard) = entry.file_name().to_str().and_then(|name| name.parse().ok())
            && unless_missing(entry.path().read_dir())?
                .is_some_and(|mut files| files.next().is_some())
        {
            shards.insert(shard);
        }
    }
    Ok(shards)
}

/// Gives the logs of a former stream to a stream that has no directory yet.
pub(crate) fn rename(directory: &Path, former: StreamUid, new: StreamUid) -> io::Result<()> {
    let own = stream_directory(directory, new);
    std::fs::rename(stream_directory(directory, former), &own)?;
    crashsafe::sync_dir(directory)?;
    crashsafe::remove_file(&own.join(FILE))
}

fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(None)
        }
        result => result.map(Some),
    }
}

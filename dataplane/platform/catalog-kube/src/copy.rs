//! The copy of the catalog on disk, for a process that starts while the API server is unreachable.

use std::io;
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;
use storage::crashsafe;

/// Reads the copy; `None` if the file does not exist.
pub(crate) fn read<K: DeserializeOwned>(file: &Path) -> io::Result<Option<Vec<K>>> {
    match std::fs::read(file) {
        Ok(bytes) => serde_json::from_slice(&bytes).map(Some).map_err(io::Error::other),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Replaces the copy atomically.
pub(crate) fn write<'a, K: Serialize + 'a>(
    file: &Path,
    resources: impl Iterator<Item = &'a K>,
) -> io::Result<()> {
    let resources: Vec<&K> = resources.collect();
    let bytes = serde_json::to_vec(&resources).map_err(io::Error::other)?;
    crashsafe::write_file(file, &bytes)
}

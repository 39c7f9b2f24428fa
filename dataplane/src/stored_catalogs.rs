//! Reads the catalog files of a data directory without changing any.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use catalog::Stored;

/// The catalog of the streams that users create.
pub(crate) const STREAMS: &str = "catalog";
/// The catalogs of hidden streams. Each of these streams has the uid of its owner.
pub(crate) const DELIVERY_SOURCES: &str = "delivery-sources";
pub(crate) const TABLE_STREAMS: &str = "table-streams";
pub(crate) const VIDEO_MEDIA: &str = "video-media";
pub(crate) const ALL_STREAMS: [&str; 4] = [STREAMS, DELIVERY_SOURCES, TABLE_STREAMS, VIDEO_MEDIA];

/// The sorted paths in a directory. A missing directory has none.
pub(crate) fn list(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths: Vec<_> = match fs::read_dir(directory) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?.map(|entry| Ok(entry?.path())).collect::<io::Result<_>>()?,
    };
    paths.sort_unstable();
    Ok(paths)
}

/// Each file of a catalog, with its entry or the reason why it has none.
pub(crate) fn read<T: Stored>(directory: &Path) -> io::Result<Vec<(PathBuf, Result<T, String>)>> {
    let files = list(directory)?.into_iter().filter(|it| it.extension() == Some("json".as_ref()));
    let decode = |file: &Path| T::decode(&fs::read(file).map_err(|error| error.to_string())?);
    Ok(files.map(|file| (file.clone(), decode(&file))).collect())
}

/// The entries of the undamaged files.
pub(crate) fn entries<T: Stored>(directory: &Path) -> io::Result<Vec<T>> {
    Ok(read(directory)?.into_iter().filter_map(|(_, entry)| entry.ok()).collect())
}

/// A line for each damaged file.
pub(crate) fn verify<T: Stored>(directory: &Path) -> io::Result<Vec<String>> {
    let describe = |(file, entry): (PathBuf, Result<T, String>)| {
        Some(format!("{}: {}", file.display(), entry.err()?))
    };
    Ok(read(directory)?.into_iter().filter_map(describe).collect())
}

//! Writes a folder of downloads, all or nothing.

use std::cmp::Reverse;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use ring::digest::Digest;
use tempfile::TempDir;

const PREFIX: &str = ".incomplete-";
/// An incomplete folder of this age is from a process that was killed.
const ABANDONED: Duration = Duration::from_hours(24);

/// It is deleted if it is dropped before [`NewFolder::finish`].
pub(crate) struct NewFolder(TempDir);

impl NewFolder {
    pub(crate) fn create(parent: &Path) -> io::Result<NewFolder> {
        fs::create_dir_all(parent)?;
        for entry in fs::read_dir(parent)?.flatten() {
            let age =
                entry.metadata().and_then(|it| it.modified()).ok().and_then(|it| it.elapsed().ok());
            if entry.file_name().to_string_lossy().starts_with(PREFIX) && Some(ABANDONED) < age {
                // It only takes space.
                let _ = fs::remove_dir_all(entry.path());
            }
        }
        // The server can run as another user than the download.
        let mut builder = tempfile::Builder::new();
        builder.prefix(PREFIX).permissions(Permissions::from_mode(0o755));
        builder.tempdir_in(parent).map(NewFolder)
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    /// Replaces `target`.
    pub(crate) fn finish(self, target: &Path) -> io::Result<()> {
        for entry in fs::read_dir(self.path())? {
            File::open(entry?.path())?.sync_all()?;
        }
        File::open(self.path())?.sync_all()?;
        if target.exists() {
            // If the process is killed, no half of a folder must keep the name.
            let old = NewFolder::create(target.parent().unwrap_or(target))?;
            fs::rename(target, old.path())?;
        }
        fs::rename(self.path(), target)
    }
}

/// Deletes all downloads but the newest ones.
pub fn remove_oldest(downloads: &Path, kept: usize) {
    let mut folders: Vec<_> = fs::read_dir(downloads).into_iter().flatten().flatten().collect();
    folders.sort_by_cached_key(|it| Reverse(it.metadata().and_then(|it| it.modified()).ok()));
    for old in folders.iter().skip(kept) {
        // It only takes space.
        let _ = fs::remove_dir_all(old.path());
    }
}

pub(crate) fn hex(digest: Digest) -> String {
    digest.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

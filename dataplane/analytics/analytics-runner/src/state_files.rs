//! The files to which a running engine writes its state. Checkpoints keep them by hard links.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use analytics::{StateFile, StateFiles};

pub(crate) struct WorkingFiles {
    pub(crate) directory: PathBuf,
    next_number: AtomicU64,
}

struct WorkingFile {
    number: u64,
    file: File,
    path: PathBuf,
}

/// The name of a file with state, in all directories.
pub(crate) fn file_name(number: u64) -> String {
    format!("{number}.state")
}

/// Gives a file a second name. Copies it if the file system has no hard links.
pub(crate) fn link(from: &Path, to: &Path) -> io::Result<()> {
    fs::hard_link(from, to).or_else(|error| match error.kind() {
        ErrorKind::Unsupported | ErrorKind::PermissionDenied => fs::copy(from, to).map(drop),
        _ => Err(error),
    })
}

/// Succeeds if the directory does not exist.
pub(crate) fn remove_directory(directory: &Path) -> io::Result<()> {
    fs::remove_dir_all(directory)
        .or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

impl WorkingFiles {
    /// Removes the files of earlier runs from `parent`.
    pub(crate) fn create(parent: &Path) -> io::Result<WorkingFiles> {
        // The engine of the last run can still be at work, and removes its files by their names.
        static RUNS: AtomicU64 = AtomicU64::new(0);
        remove_directory(parent)?;
        let directory = parent.join(RUNS.fetch_add(1, Ordering::Relaxed).to_string());
        fs::create_dir_all(&directory)?;
        Ok(WorkingFiles { directory, next_number: AtomicU64::new(0) })
    }

    /// Adds the files of a checkpoint.
    pub(crate) fn adopt(&self, checkpoint: &Path, numbers: &[u64]) -> io::Result<()> {
        numbers.iter().try_for_each(|number| {
            self.next_number.fetch_max(number + 1, Ordering::Relaxed);
            link(&checkpoint.join(file_name(*number)), &self.directory.join(file_name(*number)))
        })
    }
}

impl StateFiles for WorkingFiles {
    fn create(&self) -> io::Result<Arc<dyn StateFile>> {
        let number = self.next_number.fetch_add(1, Ordering::Relaxed);
        let path = self.directory.join(file_name(number));
        Ok(Arc::new(WorkingFile { number, file: File::create_new(&path)?, path }))
    }

    fn open(&self, number: u64) -> io::Result<Arc<dyn StateFile>> {
        let path = self.directory.join(file_name(number));
        Ok(Arc::new(WorkingFile { number, file: File::open(&path)?, path }))
    }
}

impl StateFile for WorkingFile {
    fn number(&self) -> u64 {
        self.number
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all_at(bytes, offset)
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(bytes, offset)
    }
}

impl Drop for WorkingFile {
    fn drop(&mut self) {
        // If this fails, the next run removes the file.
        let _ = fs::remove_file(&self.path);
    }
}

//! The files of an application.
//!
//! ```text
//!  UID.json           the progress
//!  UID.kept           the time until which the files of a deleted application stay
//!  UID/checkpoints/   the newest checkpoint
//!  UID/snapshots/     checkpoints with names
//!  UID/work/          the state of the running engine
//! ```

use std::io;
use std::path::{Path, PathBuf};

use model::UnixMillis;
use resources::analytics_app::SqlSnapshot;
use storage::crashsafe;

use crate::checkpoint::{Checkpoints, StoredCheckpoint};
use crate::error::RunError;
use crate::progress::{SavedProgress, rfc_3339};
use crate::state_files::remove_directory;

#[derive(Clone, Debug)]
pub struct AppFiles {
    pub progress: PathBuf,
    pub(crate) checkpoints: Checkpoints,
    pub(crate) snapshots: Checkpoints,
    pub(crate) work: PathBuf,
}

impl AppFiles {
    /// `directory` has the files of all applications.
    #[must_use]
    pub fn new(directory: &Path, uid: u64) -> AppFiles {
        let own = directory.join(format!("{uid:016x}"));
        AppFiles {
            progress: own.with_extension("json"),
            checkpoints: Checkpoints(own.join("checkpoints")),
            snapshots: Checkpoints(own.join("snapshots")),
            work: own.join("work"),
        }
    }

    /// `None` for a new application.
    pub(crate) fn load_progress(&self) -> Result<Option<SavedProgress>, RunError> {
        SavedProgress::load(&self.progress).map_err(|error| self.progress_error(error))
    }

    pub(crate) fn save_progress(&self, progress: &SavedProgress) -> Result<(), RunError> {
        progress.save(&self.progress).map_err(|error| self.progress_error(error))
    }

    fn progress_error(&self, error: io::Error) -> RunError {
        RunError::Progress(self.progress.clone(), error)
    }

    /// Returns the files that are damaged or missing, each with the reason. The contents of state files are not read.
    #[must_use]
    pub fn verify(&self) -> Vec<(PathBuf, io::Error)> {
        let progress = SavedProgress::load(&self.progress).err();
        let mut damaged = Vec::from_iter(progress.map(|error| (self.progress.clone(), error)));
        damaged.extend(self.checkpoints.verify().into_iter().chain(self.snapshots.verify()));
        damaged
    }

    /// The snapshots, oldest first.
    ///
    /// # Errors
    /// As the operating system's.
    pub fn list_snapshots(&self) -> io::Result<Vec<SqlSnapshot>> {
        let describe = |StoredCheckpoint { manifest, .. }| SqlSnapshot {
            name: manifest.name.unwrap_or_default(),
            created: rfc_3339(manifest.created.0.cast_signed()).unwrap_or_default(),
            application_version: manifest.application_version,
        };
        Ok(self.snapshots.list()?.into_iter().map(describe).collect())
    }

    /// Ignores names without a snapshot.
    ///
    /// # Errors
    /// As the operating system's.
    pub fn delete_snapshots(&self, names: &[String]) -> io::Result<()> {
        let is_named = |it: &&StoredCheckpoint| {
            it.manifest.name.as_ref().is_some_and(|name| names.contains(name))
        };
        for snapshot in self.snapshots.list()?.iter().filter(is_named) {
            snapshot.remove()?;
            tracing::info!(
                snapshot = snapshot.manifest.name,
                "deleted a snapshot of an SQL application"
            );
        }
        Ok(())
    }

    /// Removes all files. The application must not run.
    ///
    /// # Errors
    /// As the operating system's.
    pub fn remove(&self) -> io::Result<()> {
        remove_directory(&self.progress.with_extension(""))?;
        crashsafe::remove_file(&self.progress)
    }

    /// Lets the files outlive their deleted application, which may be restored until this time.
    ///
    /// # Errors
    /// The disk failed.
    pub fn keep_until(&self, time: UnixMillis) -> io::Result<()> {
        if !self.progress.exists() {
            return Ok(());
        }
        crashsafe::write_file(&self.progress.with_extension(KEPT), time.0.to_string().as_bytes())
    }

    pub(crate) fn is_kept(&self) -> bool {
        self.progress.with_extension(KEPT).exists()
    }

    /// Removes the kept files whose time is over. Those of restored applications stay for good.
    ///
    /// # Errors
    /// The disk failed.
    pub fn remove_expired(
        directory: &Path,
        is_restored: impl Fn(u64) -> bool,
        now: UnixMillis,
    ) -> io::Result<()> {
        if !directory.exists() {
            return Ok(());
        }
        for entry in directory.read_dir()? {
            let file = entry?.path();
            let id = file.file_stem().and_then(|it| u64::from_str_radix(it.to_str()?, 16).ok());
            let Some(id) = id.filter(|_| file.extension().is_some_and(|it| it == KEPT)) else {
                continue;
            };
            if !is_restored(id) {
                if !std::fs::read_to_string(&file)?.parse().is_ok_and(|until: u64| until < now.0) {
                    continue;
                }
                AppFiles::new(directory, id).remove()?;
            }
            crashsafe::remove_file(&file)?;
        }
        Ok(())
    }
}

const KEPT: &str = "kept";

//! Checkpoints and snapshots on disk. Each is a directory with a number, which is complete when it has a manifest.
//!
//! ```text
//!  7/manifest.json    the positions in the inputs, and the list of the other files
//!  7/engine           the small parts of the state, and the locations of the others
//!  7/12.state         a hard link to a file of the engine
//! ```

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use model::UnixMillis;
use serde::{Deserialize, Serialize};
use storage::crashsafe;
use twox_hash::XxHash64;

use crate::progress::{Position, SavedProgress, millis};
use crate::state_files::{file_name, link, remove_directory};

const MANIFEST: &str = "manifest.json";
pub(crate) const ENGINE: &str = "engine";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// [`analytics::STATE_FORMAT`] of the version that wrote it.
    pub(crate) format: u32,
    /// The name of a snapshot.
    pub(crate) name: Option<String>,
    #[serde(rename = "created_ms", with = "millis")]
    pub(crate) created: UnixMillis,
    pub(crate) application_version: u64,
    /// The hash of the settings on which the state depends.
    pub(crate) state_hash: u64,
    /// The state has all records before this time.
    #[serde(rename = "reached_ms", with = "millis")]
    pub(crate) reached: UnixMillis,
    /// The next records, by the name prefix of the input.
    pub(crate) positions: BTreeMap<String, Position>,
    /// The results that were delivered. They are further than the state while records are read again.
    pub(crate) progress: SavedProgress,
    pub(crate) files: Vec<u64>,
    /// The master key of all files, if they are encrypted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) key_id: Option<String>,
    /// The checksum of the file `engine`.
    pub(crate) checksum: u64,
}

#[derive(Clone, Debug)]
pub(crate) struct StoredCheckpoint {
    pub(crate) directory: PathBuf,
    pub(crate) manifest: Manifest,
}

/// A directory with checkpoints.
#[derive(Clone, Debug)]
pub(crate) struct Checkpoints(pub(crate) PathBuf);

fn read_manifest(directory: &Path) -> io::Result<serde_json::Result<Manifest>> {
    fs::read(directory.join(MANIFEST)).map(|text| serde_json::from_slice(&text))
}

impl Manifest {
    /// The names of the other files in its directory.
    pub(crate) fn file_names(&self) -> Vec<String> {
        self.files.iter().copied().map(file_name).chain([ENGINE.to_owned()]).collect()
    }
}

impl StoredCheckpoint {
    /// Opens the files, so that a later checkpoint cannot take them away. Returns `None` if one has done so already.
    pub(crate) fn open_files(&self) -> io::Result<Option<Vec<(String, File)>>> {
        let open = |name: String| File::open(self.directory.join(&name)).map(|file| (name, file));
        let files: io::Result<Vec<_>> = self.manifest.file_names().into_iter().map(open).collect();
        // A later snapshot can get the same directory.
        match read_manifest(&self.directory) {
            Ok(Ok(manifest)) if manifest == self.manifest => files.map(Some),
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
            _ => Ok(None),
        }
    }

    pub(crate) fn read_engine(&self) -> io::Result<Vec<u8>> {
        let bytes = fs::read(self.directory.join(ENGINE))?;
        match XxHash64::oneshot(0, &bytes) == self.manifest.checksum {
            true => Ok(bytes),
            false => Err(io::Error::new(ErrorKind::InvalidData, "wrong checksum")),
        }
    }

    pub(crate) fn remove(&self) -> io::Result<()> {
        remove_checkpoint(&self.directory)
    }
}

/// Removes the manifest first, so that nobody takes the remaining files for a damaged checkpoint.
fn remove_checkpoint(directory: &Path) -> io::Result<()> {
    crashsafe::remove_file(&directory.join(MANIFEST))?;
    remove_directory(directory)
}

impl Checkpoints {
    /// The directories by their numbers, complete or not.
    fn directories(&self) -> io::Result<BTreeMap<u64, PathBuf>> {
        let entries = match fs::read_dir(&self.0) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(BTreeMap::new()),
            entries => entries?.collect::<io::Result<Vec<_>>>()?,
        };
        Ok(entries
            .iter()
            .filter_map(|it| Some((it.file_name().to_str()?.parse().ok()?, it.path())))
            .collect())
    }

    /// The complete checkpoints, the oldest first.
    pub(crate) fn list(&self) -> io::Result<Vec<StoredCheckpoint>> {
        let mut found = Vec::new();
        for directory in self.directories()?.into_values() {
            match read_manifest(&directory) {
                Ok(Ok(manifest)) => found.push(StoredCheckpoint { directory, manifest }),
                Ok(Err(error)) => {
                    tracing::warn!(directory = %directory.display(), "ignoring a damaged checkpoint: {error}")
                }
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        Ok(found)
    }

    /// Returns the first damaged or missing file of each complete checkpoint.
    pub(crate) fn verify(&self) -> Vec<(PathBuf, io::Error)> {
        let first_damaged = |directory: PathBuf| {
            let manifest = match read_manifest(&directory).and_then(|read| Ok(read?)) {
                Err(error) if error.kind() == ErrorKind::NotFound => return None,
                Err(error) => return Some((directory.join(MANIFEST), error)),
                Ok(manifest) => manifest,
            };
            let stored = StoredCheckpoint { directory, manifest };
            let engine = stored.read_engine().err().map(|it| (stored.directory.join(ENGINE), it));
            let mut files =
                stored.manifest.files.iter().map(|it| stored.directory.join(file_name(*it)));
            engine.or_else(|| files.find_map(|file| File::open(&file).err().map(|it| (file, it))))
        };
        match self.directories() {
            Ok(directories) => directories.into_values().filter_map(first_damaged).collect(),
            Err(error) => vec![(self.0.clone(), error)],
        }
    }

    /// Adds a checkpoint, whose files are in `source`. It is durable when this returns.
    pub(crate) fn add(
        &self,
        manifest: Manifest,
        engine: &[u8],
        source: &Path,
    ) -> io::Result<StoredCheckpoint> {
        let directories = self.directories()?;
        for incomplete in
            directories.values().filter(|it| matches!(it.join(MANIFEST).try_exists(), Ok(false)))
        {
            remove_directory(incomplete)?;
        }
        let directory =
            self.0.join(directories.keys().next_back().map_or(1, |last| last + 1).to_string());
        let manifest = Manifest { checksum: XxHash64::oneshot(0, engine), ..manifest };
        let write = || {
            crashsafe::create_dir_all(&directory)?;
            for name in manifest.files.iter().map(|number| file_name(*number)) {
                link(&source.join(&name), &directory.join(&name))?;
                File::open(directory.join(&name))?.sync_all()?;
            }
            crashsafe::write_file(&directory.join(ENGINE), engine)?;
            crashsafe::write_file(&directory.join(MANIFEST), &serde_json::to_vec(&manifest)?)
        };
        // Its links would keep the space of a full disk.
        write().inspect_err(|_| drop(remove_directory(&directory)))?;
        Ok(StoredCheckpoint { directory, manifest })
    }

    /// Removes all checkpoints but one.
    pub(crate) fn keep_only(&self, kept: Option<&StoredCheckpoint>) -> io::Result<()> {
        let others = self
            .directories()?
            .into_values()
            .filter(|it| kept.is_none_or(|kept| kept.directory != *it));
        others.into_iter().try_for_each(|directory| remove_checkpoint(&directory))
    }
}

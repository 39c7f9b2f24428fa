//! The inventory lists the catalog files and the files of SQL applications at a clean stop. The next start compares
//! it with the directory, because a missing or older file is valid by itself. Logs have their own witness.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use serde::{Deserialize, Serialize};
use storage::crashsafe;

use crate::kinds::Catalogs;

const FILE_NAME: &str = "inventory.json";
/// Larger files are compared by size only, so that a large state does not delay a start.
const CHECKSUM_BYTES_MAX: u64 = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Reaction {
    Warn,
    /// A start with this difference could delete records.
    Refuse,
}

/// The directories besides those of [`Catalogs`].
const DIRECTORIES: &[&str] = &[
    "analytics",
    "catalog",
    super::config_objects::DIRECTORY,
    "delivery-sources",
    "table-streams",
    "video-media",
];

/// The reactions to a missing file and to a changed one. An older file can have a shorter retention. Leat deletes the records
/// of delivery streams, lease tables and video streams that have no file.
fn reactions(file: &Path) -> (Reaction, Reaction) {
    match file.iter().next().and_then(|directory| directory.to_str()) {
        Some("catalog") => (Reaction::Warn, Reaction::Refuse),
        Some(
            "delivery-sources" | "delivery-streams" | "lease-tables" | "table-streams"
            | "video-media" | "video-streams",
        ) => (Reaction::Refuse, Reaction::Refuse),
        _ => (Reaction::Warn, Reaction::Warn),
    }
}

/// The files by their paths in the data directory.
type Inventory = BTreeMap<PathBuf, Fingerprint>;

#[derive(PartialEq, Eq, Serialize, Deserialize)]
struct Fingerprint {
    bytes: u64,
    crc32c: Option<u32>,
}

impl Fingerprint {
    fn of(file: &Path) -> io::Result<Fingerprint> {
        let bytes = fs::metadata(file)?.len();
        let content = (bytes <= CHECKSUM_BYTES_MAX).then(|| fs::read(file)).transpose()?;
        Ok(Fingerprint { bytes, crc32c: content.map(|content| crc_fast::crc32_iscsi(&content)) })
    }
}

/// Writes the inventory. No task may change the files any more.
pub(super) fn write(data_dir: &Path) -> io::Result<()> {
    let mut inventory = Inventory::new();
    let mut directories =
        Vec::from_iter(DIRECTORIES.iter().chain(Catalogs::DIRECTORIES).map(PathBuf::from));
    while let Some(directory) = directories.pop() {
        let entries = match fs::read_dir(data_dir.join(&directory)) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            entries => entries?,
        };
        for entry in entries {
            let entry = entry?;
            let path = directory.join(entry.file_name());
            if !entry.file_type()?.is_dir() {
                inventory.insert(path, Fingerprint::of(&entry.path())?);
            } else if entry.file_name() != "work" {
                // An application removes its working files when it starts.
                directories.push(path);
            }
        }
    }
    crashsafe::write_file(&data_dir.join(FILE_NAME), &serde_json::to_vec_pretty(&inventory)?)
}

/// Reports the files that differ from the inventory, and then removes the inventory, which is outdated from now on.
pub(super) fn check(data_dir: &Path) -> anyhow::Result<()> {
    let file = data_dir.join(FILE_NAME);
    let inventory = match fs::read(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        bytes => bytes.with_context(|| format!("read {}", file.display()))?,
    };
    let inventory: Inventory = serde_json::from_slice(&inventory).unwrap_or_else(|error| {
        tracing::warn!(%error, "{} is damaged, starting without its checks", file.display());
        Inventory::new()
    });
    let mut refusals = Vec::new();
    for (path, listed) in &inventory {
        let (if_missing, if_changed) = reactions(path);
        let path = data_dir.join(path);
        let (reaction, difference) = match Fingerprint::of(&path) {
            Ok(found) if found == *listed => continue,
            Ok(_) => (if_changed, "has changed"),
            Err(error) if error.kind() == ErrorKind::NotFound => (if_missing, "has vanished"),
            Err(error) => return Err(error).context(format!("read {}", path.display())),
        };
        let difference = format!("{} {difference} since Leat stopped", path.display());
        match reaction {
            Reaction::Warn => {
                tracing::warn!("{difference}; unless that is intended, restore the file")
            }
            Reaction::Refuse => refusals.push(difference),
        }
    }
    if !refusals.is_empty() {
        bail!(
            "{}: restore from a backup, or delete {} to start with the files as they are, which can delete records",
            refusals.join("; "),
            file.display()
        );
    }
    crashsafe::remove_file(&file).with_context(|| format!("remove {}", file.display()))
}

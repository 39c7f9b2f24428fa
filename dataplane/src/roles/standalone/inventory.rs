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
use crate::stored_catalogs::ALL_STREAMS;

pub(crate) const FILE_NAME: &str = "inventory.json";
/// Larger files are compared by size only, so that a large state does not delay a start.
const CHECKSUM_BYTES_MAX: u64 = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Reaction {
    Warn,
    /// A start with this difference could delete records.
    Refuse,
}

/// The directories with the definitions of resources.
pub(crate) fn catalog_directories() -> impl Iterator<Item = &'static str> {
    let others = Catalogs::DIRECTORIES.iter().copied();
    ALL_STREAMS.into_iter().chain(others).chain([super::config_objects::DIRECTORY])
}

/// The reactions to a missing file and to a changed one. An older file can have a shorter retention. Without their files,
/// manifests would create delivery streams, lease tables and video streams again, with no records.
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
        Vec::from_iter(catalog_directories().chain(["analytics"]).map(PathBuf::from));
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

/// Returns the files that differ from the inventory, or `None` if there is no valid inventory.
fn compare(data_dir: &Path) -> anyhow::Result<Option<Vec<(Reaction, String)>>> {
    let file = data_dir.join(FILE_NAME);
    let inventory = match fs::read(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        bytes => bytes.with_context(|| format!("read {}", file.display()))?,
    };
    let inventory = serde_json::from_slice::<Inventory>(&inventory).inspect_err(|error| {
        tracing::warn!(%error, "{} is damaged, going on without its checks", file.display());
    });
    let Ok(inventory) = inventory else { return Ok(None) };
    let mut differences = Vec::new();
    for (path, listed) in &inventory {
        let (if_missing, if_changed) = reactions(path);
        let path = data_dir.join(path);
        let (reaction, difference) = match Fingerprint::of(&path) {
            Ok(found) if found == *listed => continue,
            Ok(_) => (if_changed, "has changed"),
            Err(error) if error.kind() == ErrorKind::NotFound => (if_missing, "has vanished"),
            Err(error) => return Err(error).context(format!("read {}", path.display())),
        };
        differences.push((reaction, format!("{} {difference} since Leat stopped", path.display())));
    }
    Ok(Some(differences))
}

pub(crate) fn describe_differences(data_dir: &Path) -> anyhow::Result<Vec<String>> {
    Ok(compare(data_dir)?.into_iter().flatten().map(|(_, difference)| difference).collect())
}

/// Reports the files that differ from the inventory, and then removes the inventory, which is outdated from now on. Returns
/// false if there was none to compare.
pub(super) fn check(data_dir: &Path) -> anyhow::Result<bool> {
    let file = data_dir.join(FILE_NAME);
    let differences = compare(data_dir)?;
    let mut refusals = Vec::new();
    for (reaction, difference) in differences.iter().flatten() {
        match reaction {
            Reaction::Warn => {
                tracing::warn!("{difference}; unless that is intended, restore the file")
            }
            Reaction::Refuse => refusals.push(difference.as_str()),
        }
    }
    if !refusals.is_empty() {
        bail!(
            "{}: restore from a backup, or delete {} to start with the files as they are, which can delete records",
            refusals.join("; "),
            file.display()
        );
    }
    crashsafe::remove_file(&file).with_context(|| format!("remove {}", file.display()))?;
    Ok(differences.is_some())
}

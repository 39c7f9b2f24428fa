//! A small disk that a test can fill.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::ensure;

/// A file system in memory with a limited size. It is unmounted when dropped.
pub struct SmallDisk {
    at: PathBuf,
}

impl SmallDisk {
    /// Mounts an empty file system of this size.
    ///
    /// # Errors
    /// The mount failed; it needs root.
    pub fn mount(at: &Path, size_mib: u32) -> anyhow::Result<SmallDisk> {
        std::fs::create_dir_all(at)?;
        let size = format!("size={size_mib}m");
        let mount =
            Command::new("mount").args(["-t", "tmpfs", "-o", &size, "tmpfs"]).arg(at).status()?;
        ensure!(mount.success(), "mount {}", at.display());
        Ok(SmallDisk { at: at.to_owned() })
    }

    /// Where the disk is mounted.
    pub fn path(&self) -> &Path {
        &self.at
    }

    /// Writes until the disk is full.
    ///
    /// # Errors
    /// A write failed for another reason.
    pub fn fill(&self) -> std::io::Result<()> {
        let mut file = File::create(self.filler())?;
        let zeros = [0; 1 << 12];
        loop {
            match file.write_all(&zeros) {
                Err(error) if error.kind() == std::io::ErrorKind::StorageFull => return Ok(()),
                done => done?,
            }
        }
    }

    /// Frees the space that [`fill`](Self::fill) used.
    ///
    /// # Errors
    /// The disk was not filled.
    pub fn free(&self) -> std::io::Result<()> {
        std::fs::remove_file(self.filler())
    }

    fn filler(&self) -> PathBuf {
        self.at.join("filler")
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // Processes may still have files open there.
        let _ = Command::new("umount").arg("--lazy").arg(&self.at).status();
    }
}

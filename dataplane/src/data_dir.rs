//! The lock of a data directory, and its [`FormatLevel`].
//!
//! At level 1, `lock` is a file. From level 2 on it is a directory, which versions without levels fail to open, before they
//! touch any data. They would take newer formats for damage, and delete replicas. Versions with levels refuse a higher one.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, bail, ensure};
use model::FormatLevel;
use planted::{Bug, is_planted};
use rustix::fs::{FlockOperation, flock};
use storage::crashsafe;

const LOCK: &str = "lock";
const NEW_LOCK: &str = "lock.new";
const LEVEL_FILE: &str = "format-level";
const EXPLANATION: &str = "\
Do not remove this directory. It keeps earlier versions of Leat from opening data that they cannot read, and would delete.
";

/// Keeps other processes out of a data directory until it is dropped.
#[derive(Debug)]
pub(crate) struct DataDirLock {
    pub(crate) level: FormatLevel,
    /// After a raise, the file of level 1 stays locked too, because another process may have opened it.
    files: Vec<File>,
}

impl DataDirLock {
    /// Creates the directory if necessary.
    pub(crate) fn acquire(data_dir: &Path) -> anyhow::Result<DataDirLock> {
        crashsafe::create_dir_all(data_dir)
            .with_context(|| format!("create {}", data_dir.display()))?;
        let path = data_dir.join(LOCK);
        if !path.is_dir() {
            return Ok(DataDirLock {
                level: FormatLevel::First,
                files: vec![lock(&path, data_dir)?],
            });
        }
        let files = vec![lock(&path.join(LOCK), data_dir)?];
        // The process that raised the level may have been killed before its sync.
        for directory in [data_dir, &path] {
            crashsafe::sync_dir(directory)
                .with_context(|| format!("sync {}", directory.display()))?;
        }
        Ok(DataDirLock { level: read_level(&path.join(LEVEL_FILE))?, files })
    }

    /// Locks a directory that has data, and writes nothing. Returns `None` if another process has the lock.
    pub(crate) fn try_existing(data_dir: &Path) -> anyhow::Result<Option<DataDirLock>> {
        let shown = data_dir.display();
        ensure!(!is_new(data_dir), "{shown} has no data of Leat; set --data-dir");
        let path = data_dir.join(LOCK);
        let (level, path) = match path.is_dir() {
            true => (read_level(&path.join(LEVEL_FILE))?, path.join(LOCK)),
            false => (FormatLevel::First, path),
        };
        // NFS grants an exclusive lock only on a file that is open for writing. A backup can be read-only.
        let file = match File::options().write(true).open(&path).or_else(|_| File::open(&path)) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            opened => Some(opened.with_context(|| format!("open {}", path.display()))?),
        };
        let is_free = file.as_ref().map_or(Ok(true), |file| try_lock(file, &path))?;
        Ok(is_free.then(|| DataDirLock { level, files: Vec::from_iter(file) }))
    }

    /// Raises the level durably. After a crash, the directory has the old level or the new one.
    pub(crate) fn raise(&mut self, data_dir: &Path, level: FormatLevel) -> anyhow::Result<()> {
        if level < self.level {
            bail!(
                "--format-level {level}: {} has level {}, which cannot be lowered; remove the flag, or restore a backup",
                data_dir.display(),
                self.level
            );
        }
        if level == self.level || is_planted(Bug::FormatBeforeLock) {
            self.level = level;
            return Ok(());
        }
        let raised = match self.level {
            FormatLevel::First => self.replace_lock_file(data_dir, level),
            _ => write_level(&data_dir.join(LOCK), level),
        };
        raised.with_context(|| format!("raise the format level of {}", data_dir.display()))?;
        self.level = level;
        if !is_new(data_dir) {
            tracing::info!(
                "raised the format level of {} to {level}; earlier versions of Leat no longer open it",
                data_dir.display()
            );
        }
        Ok(())
    }

    fn replace_lock_file(&mut self, data_dir: &Path, level: FormatLevel) -> anyhow::Result<()> {
        let (new, path) = (data_dir.join(NEW_LOCK), data_dir.join(LOCK));
        crashsafe::create_dir_all(&new)?;
        self.files.push(lock(&new.join(LOCK), data_dir)?);
        crashsafe::write_file(&new.join("README"), EXPLANATION.as_bytes())?;
        write_level(&new, level)?;
        // If another process creates the file again in between, the renaming fails, and only that process runs.
        fs::remove_file(&path)?;
        fs::rename(&new, &path)?;
        Ok(crashsafe::sync_dir(data_dir)?)
    }
}

/// True if no version of Leat has served from this directory.
pub(crate) fn is_new(data_dir: &Path) -> bool {
    ["catalog", "shards"].iter().all(|name| matches!(data_dir.join(name).try_exists(), Ok(false)))
}

fn lock(path: &Path, data_dir: &Path) -> anyhow::Result<File> {
    let file = File::options().create(true).truncate(false).write(true).open(path);
    let file = file.with_context(|| format!("open {}", path.display()))?;
    ensure!(
        try_lock(&file, path)?,
        "{} is in use by another leat; stop that process or choose another --data-dir",
        data_dir.display()
    );
    Ok(file)
}

/// Returns false if another process has the lock.
fn try_lock(file: &File, path: &Path) -> anyhow::Result<bool> {
    let locked = match flock(file, FlockOperation::NonBlockingLockExclusive) {
        // The file is on NFS, and can only be read. A shared lock keeps servers out too.
        Err(rustix::io::Errno::BADF) => flock(file, FlockOperation::NonBlockingLockShared),
        locked => locked,
    };
    match locked {
        Err(rustix::io::Errno::WOULDBLOCK) => Ok(false),
        locked => locked.map(|()| true).with_context(|| format!("lock {}", path.display())),
    }
}

fn write_level(lock_dir: &Path, level: FormatLevel) -> anyhow::Result<()> {
    Ok(crashsafe::write_file(&lock_dir.join(LEVEL_FILE), format!("{level}\n").as_bytes())?)
}

fn read_level(path: &Path) -> anyhow::Result<FormatLevel> {
    let text = fs::read_to_string(path).with_context(|| format!("read {}", path.display()))?;
    match (text.trim().parse(), text.trim().parse::<u32>()) {
        (Ok(level), _) if FormatLevel::First < level => Ok(level),
        (Err(known), Ok(later @ 1..)) => bail!(
            "{}: the data has format level {later}, and {known}; run a later version of Leat",
            path.display()
        ),
        _ => bail!(
            "{}: the file has no valid format level; restore it from a backup",
            path.display()
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(data_dir: &Path) -> String {
        format!("{:#}", DataDirLock::acquire(data_dir).unwrap_err())
    }

    #[test]
    fn a_raised_level_stays_and_the_directory_is_locked_throughout() {
        let directory = tempfile::tempdir().unwrap();
        let data_dir = directory.path();
        // A crash during an earlier attempt left this.
        fs::create_dir(data_dir.join(NEW_LOCK)).unwrap();
        let mut lock = DataDirLock::acquire(data_dir).unwrap();
        for level in
            [FormatLevel::First, FormatLevel::Packs, FormatLevel::Packs, FormatLevel::Receipts]
        {
            lock.raise(data_dir, level).unwrap();
            assert!(refusal(data_dir).contains("is in use by another leat"));
            assert_eq!(data_dir.join(LOCK).is_dir(), FormatLevel::Packs <= level);
        }
        drop(lock);
        let mut lock = DataDirLock::acquire(data_dir).unwrap();
        assert_eq!(lock.level, FormatLevel::Receipts);
        let error = lock.raise(data_dir, FormatLevel::First).unwrap_err().to_string();
        assert!(error.contains("has level 3, which cannot be lowered"), "{error}");
    }

    #[test]
    fn a_later_or_invalid_level_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(LOCK).join(LEVEL_FILE);
        fs::create_dir(path.parent().unwrap()).unwrap();
        assert!(refusal(directory.path()).contains("lock/format-level: No such file"));
        for (content, want) in [
            (
                "5\n",
                "has format level 5, and this version has the format levels 1 to 4; run a later",
            ),
            ("", "no valid format level"),
            ("0", "no valid format level"),
            ("1", "no valid format level"),
        ] {
            fs::write(&path, content).unwrap();
            assert!(refusal(directory.path()).contains(want), "{content:?}");
        }
    }
}

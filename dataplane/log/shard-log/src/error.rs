//! Errors of a log. Each variant documents the state of the log after the error.

use std::io;
use std::path::PathBuf;

use model::Offset;

/// Damage to acknowledged records. The log was not changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: corrupt at byte {position}: {what}; restore this file from a backup, \
         or save the other records with `leat repair`", path.display())]
pub struct Corruption {
    pub path: PathBuf,
    pub position: u64,
    pub what: String,
}

/// Why a log could not be opened. Unless a variant documents a change, the files are unchanged.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("{}: no log found, but the catalog requires one; restore the directory", directory.display())]
    Missing { directory: PathBuf },
    /// Acknowledged data is damaged. Opening the log again does not help.
    #[error(transparent)]
    Corrupt(#[from] Corruption),
    /// The newest segment ends before the point that the witness has recorded.
    #[error(
        "{}: the newest segment {what}: the log ends at offset {found_end}, and had reached at least offset \
         {witnessed_end}; restore this file, or continue with the remaining records after `leat repair`",
        path.display()
    )]
    EndLost { path: PathBuf, what: String, found_end: Offset, witnessed_end: Offset },
    /// A replica without its oldest records would hide them from readers when it becomes the leader.
    #[error("{}: the oldest segment of a replica is missing; restore this file", path.display())]
    StartLost { path: PathBuf },
    #[error(
        "{}: the last records of the log may be in the journal {}, which is damaged, missing or too old; restore both \
         directories, or continue with the remaining records after `leat repair`",
        directory.display(), journal.display()
    )]
    JournalLost { directory: PathBuf, journal: PathBuf },
    /// An intact batch has an unknown format. This is no damage, so a replica must not be deleted.
    #[error("{}: a later version of Leat wrote the data at byte {position}; run that version again", path.display())]
    LaterFormat { path: PathBuf, position: u64 },
    /// An I/O error. Recovery may be incomplete, and continues when the log is opened again.
    #[error("{action} in {}", directory.display())]
    Io { action: &'static str, directory: PathBuf, source: io::Error },
}

#[derive(Debug, thiserror::Error)]
pub enum LogAppendError {
    /// The next segment could not be created, most likely because the disk is full. The entry was not written,
    /// and the same call succeeds once there is disk space.
    #[error("creating the next segment failed")]
    NextSegment(#[source] io::Error),
    /// The disk had no space for a write into an existing segment, which is possible on file systems that never
    /// overwrite blocks in place (btrfs, ZFS). The same call succeeds once there is disk space. The entries are not
    /// part of the log, unless the process ends before the next write: then recovery may find some of them complete.
    #[error("writing to the log failed")]
    NoSpace(#[source] io::Error),
    /// A write, a sync or the start of a segment has failed, now or earlier. The end of the log is unknown:
    /// drop the log and open it again.
    #[error("the log is fenced because an operation failed: {action}")]
    Fenced {
        /// The first operation that failed.
        action: &'static str,
        /// Present only in the first report of the failure.
        source: Option<io::Error>,
    },
}

/// Why a read failed. The log is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error("trimmed up to offset {start}")]
    Trimmed {
        /// The offset of the oldest record.
        start: Offset,
    },
    #[error("reading the log failed")]
    Io(#[source] io::Error),
    #[error(transparent)]
    Corrupt(#[from] Corruption),
}

/// Why packing failed. The log has the same entries as before, and remains usable.
#[derive(Debug, thiserror::Error)]
pub enum PackError {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error("{action}")]
    Io { action: &'static str, source: io::Error },
    #[error("the disk returned other data than was written, from byte {position} on")]
    Differs { position: u64 },
}

/// Why trimming failed. Segments that were removed remain removed, and the next trimming continues.
#[derive(Debug, thiserror::Error)]
#[error("{action}")]
pub struct TrimError {
    pub action: &'static str,
    pub source: io::Error,
}

//! Why an application must be started again.

use std::io::{self, ErrorKind};
use std::path::PathBuf;

use analytics::StateError;

use crate::app::{AppErrors, joined};
use crate::bucket::BucketError;
use crate::tables::TableError;

#[derive(Debug, thiserror::Error)]
pub(crate) enum RunError {
    #[error("{0}")]
    App(String),
    /// The SQL does not compile.
    #[error("{0}")]
    Code(String),
    /// The SQL joins a table that the application does not have.
    #[error("{0}")]
    MissingTable(String),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("cannot use the progress file {0}, which stores the application's position: {1}")]
    Progress(PathBuf, io::Error),
    #[error(
        "the application has delivered results until at least {delivered_until}, but its progress file {} is missing, as after \
         the loss of a volume. Restore the file, or begin anew at the startingPosition of the inputs: set \
         spec.resetTime to the current time, or call StopApplication and StartApplication with \
         SKIP_RESTORE_FROM_SNAPSHOT. NOW skips the records since then; TRIM_HORIZON repeats results",
        file.display()
    )]
    ProgressLost { file: PathBuf, delivered_until: String },
    #[error(
        "the volume has no progress, and the bucket cannot be read: {0}. To begin anew, remove any spec.checkpointing.s3, and set spec.resetTime"
    )]
    Download(#[from] BucketError),
    #[error(
        "the state needs the master key {0}, which the key file lacks or has with another value; install the earlier key file. On \
         Kubernetes, also use the earlier namespace"
    )]
    Key(String),
    #[error("spec.snapshots.restore: the snapshot {0} cannot be restored: {1}")]
    Snapshot(String, String),
    #[error(
        "the application has outgrown this pod or machine: {0}. Add memory or disk space, use shorter windows or fewer keys, or \
         switch to Apache Flink (runtime: Flink), which uses several machines"
    )]
    TooLarge(StateError),
    #[error(transparent)]
    State(StateError),
    #[error("the thread {0} ended with a panic, whose message is in the log")]
    Panic(&'static str),
}

impl From<AppErrors> for RunError {
    fn from(found: AppErrors) -> RunError {
        match found.is_missing_table {
            true => RunError::MissingTable(joined(&found.errors)),
            false => RunError::Code(joined(&found.errors)),
        }
    }
}

impl From<StateError> for RunError {
    fn from(error: StateError) -> RunError {
        match error {
            StateError::TooLarge(_)
            | StateError::File(ErrorKind::StorageFull | ErrorKind::QuotaExceeded, _) => {
                RunError::TooLarge(error)
            }
            error => RunError::State(error),
        }
    }
}

/// An error of the files with state.
impl From<io::Error> for RunError {
    fn from(error: io::Error) -> RunError {
        StateError::from(error).into()
    }
}

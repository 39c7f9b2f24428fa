//! The errors of a table.

use model::Offset;

/// After `Unknown` or `Unavailable`, a write may still take effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TableError {
    #[error("the table is full")]
    Full,
    #[error("the item takes more than 1 MiB as JSON")]
    ItemTooLarge,
    #[error("too many requests wait for the table")]
    Busy,
    #[error("the tables in use do not fit into the memory of the server; raise its memory limit")]
    NoMemory,
    #[error("{0}")]
    Unavailable(String),
    #[error("the write may have been stored: {0}")]
    Unknown(String),
    /// The shard has deleted records that a copy lacks, or its volume was restored. Loading the copy again resolves both.
    #[error("the log of the table does not continue at offset {0}")]
    Gap(Offset),
    #[error("the log of the table has lost its snapshot; restore its files, or delete the table")]
    SnapshotLost,
    #[error("the table is being restored from its bucket")]
    Restoring,
    #[error(
        "a later version of Leat has written the record at offset {0} of the table; upgrade Leat"
    )]
    Format(Offset),
}

impl TableError {
    pub(crate) fn unavailable(cause: impl ToString) -> TableError {
        TableError::Unavailable(cause.to_string())
    }
}

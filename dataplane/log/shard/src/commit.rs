//! Commits entries. A committed entry is permanent, and may be acknowledged.
//!
//! In a shard with one replica, an entry is committed when it is durable: when its O_DSYNC write has returned.

use shard_log::{AppendedEntry, Entry, LogAppendError, Writer};
use storage::Storage;

use crate::fault::acknowledges_before_sync;

/// The term of all entries of a shard with one replica, whose leader never changes.
pub(crate) const TERM: u64 = 1;

/// Commits entries in order. On return, `committed` contains the position of each committed entry.
///
/// # Errors
/// `NextSegment` and `NoSpace`: the disk is full. The entries in `committed` are committed, the others are not.
/// `Fenced`: `committed` is empty, and it is unknown which entries were written. The log has to be reopened.
pub(crate) async fn commit<S: Storage>(
    writer: &mut Writer<S>,
    entries: Vec<Entry>,
    committed: &mut Vec<AppendedEntry>,
) -> Result<(), LogAppendError> {
    let result = match acknowledges_before_sync() {
        false => writer.append_durable(entries, committed).await,
        true => append_without_sync(writer, entries, committed).await,
    };
    if let Err(LogAppendError::Fenced { .. }) = &result {
        committed.clear();
    }
    result
}

async fn append_without_sync<S: Storage>(
    writer: &mut Writer<S>,
    entries: Vec<Entry>,
    appended: &mut Vec<AppendedEntry>,
) -> Result<(), LogAppendError> {
    for entry in entries {
        appended.push(writer.append(entry).await?);
    }
    Ok(())
}

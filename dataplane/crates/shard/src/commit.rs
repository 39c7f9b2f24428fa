//! Commits entries. A committed entry is permanent, and may be acknowledged.
//!
//! Each shard has one replica, so an entry is committed when it is durable: when its O_DSYNC write, or the flush after
//! its write, has returned. Replication would change this file: the leader would then also wait until a majority of
//! followers has the entries.

use model::UnixMillis;
use shard_log::{AppendedEntry, Entry, EntryKind, LogAppendError, Writer};
use storage::Storage;

use crate::fault::acknowledges_before_sync;

/// The term of all entries. A shard has only one replica, so its leader never changes.
const TERM: u64 = 1;

pub(crate) struct Proposal<'a> {
    pub(crate) kind: EntryKind,
    pub(crate) timestamp: UnixMillis,
    pub(crate) parts: Vec<&'a [u8]>,
}

/// Commits entries in order. On return, `committed` contains the position of each committed entry.
///
/// # Errors
/// `NextSegment` and `NoSpace`: the disk is full. The entries in `committed` are committed, the others are not.
/// `Fenced`: `committed` is empty, and it is unknown which entries were written. The log has to be reopened.
pub(crate) async fn commit<S: Storage>(
    writer: &mut Writer<S>,
    entries: &[Proposal<'_>],
    committed: &mut Vec<AppendedEntry>,
) -> Result<(), LogAppendError> {
    let result = match entries {
        // Most commits have one entry, and need only one operation of the disk.
        [one] if !acknowledges_before_sync() => {
            let appended = writer.append_durable(entry(one)).await;
            appended.map(|appended| committed.push(appended))
        }
        several => commit_several(writer, several, committed).await,
    };
    if let Err(LogAppendError::Fenced { .. }) = &result {
        committed.clear();
    }
    result
}

/// Writes all entries for which there is room, then syncs once for all of them.
async fn commit_several<S: Storage>(
    writer: &mut Writer<S>,
    entries: &[Proposal<'_>],
    committed: &mut Vec<AppendedEntry>,
) -> Result<(), LogAppendError> {
    let mut full = Ok(());
    for proposal in entries {
        match writer.append(entry(proposal)).await {
            Ok(appended) => committed.push(appended),
            Err(error @ (LogAppendError::NextSegment(_) | LogAppendError::NoSpace(_))) => {
                full = Err(error);
                break;
            }
            Err(fenced) => return Err(fenced),
        }
    }
    if !acknowledges_before_sync() {
        writer.sync().await?;
    }
    full
}

fn entry<'a>(proposal: &'a Proposal<'a>) -> Entry<'a> {
    let Proposal { kind, timestamp, parts } = proposal;
    Entry { kind: *kind, term: TERM, timestamp: *timestamp, parts }
}

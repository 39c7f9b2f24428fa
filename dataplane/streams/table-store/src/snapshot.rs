//! Writes and reads snapshots. Changes and other snapshots can lie between the parts of one.

use std::ops::ControlFlow::{Break, Continue};

use crate::error::TableError;
use crate::items::StoredItems;
use crate::log::TableLog;
use crate::memory::BudgetShare;
use crate::record::TableRecord;

const PART_BYTES: usize = 512 << 10;
/// The first offset in the log of a restored table.
pub(crate) const RESTORED_START: u64 = 1;

/// Appends the items that the records before `base` result in, and releases these records.
pub(crate) async fn write(
    log: &TableLog,
    items: &StoredItems,
    base: u64,
) -> Result<(), TableError> {
    let mut rest = items.snapshot().peekable();
    while rest.peek().is_some() {
        let (mut part, mut bytes) = (Vec::new(), 0);
        while let Some(item) = rest.next_if(|_| bytes < PART_BYTES) {
            bytes += item.key.len() + item.value.len();
            part.push(item);
        }
        log.append(&TableRecord::SnapshotPart { base, items: part }).await?;
    }
    log.append(&TableRecord::SnapshotEnd { base, absent_version: items.absent_version }).await?;
    log.hold(base).await
}

/// Returns the items of a complete snapshot, and the offset at which the later changes begin.
pub(crate) async fn read(
    log: &TableLog,
    memory: &mut BudgetShare,
) -> Result<(StoredItems, u64), TableError> {
    let (mut restored, start) = (StoredItems::default(), log.held_start().await?);
    if start == 0 {
        return Ok((restored, 0));
    }
    let found = log.read(start..log.end().await?, |offset, record| match record {
        TableRecord::SnapshotEnd { base, absent_version } if start <= base => {
            Break((base..offset, absent_version))
        }
        _ => Continue(()),
    });
    let (offsets, absent_version) = match found.await? {
        Some(found) => found,
        None if log.start().await? == RESTORED_START => return Err(TableError::Restoring),
        None => return Err(TableError::SnapshotLost),
    };
    restored.absent_version = absent_version;
    let failure = log.read(offsets.clone(), |_, record| match record {
        TableRecord::SnapshotPart { base, items } if base == offsets.start => {
            items.iter().for_each(|item| restored.set(item.key, Some(item.value), item.version));
            memory.resize(restored.bytes()).map_or_else(Break, Continue)
        }
        _ => Continue(()),
    });
    match failure.await? {
        Some(error) => Err(error),
        None => Ok((restored, offsets.start)),
    }
}

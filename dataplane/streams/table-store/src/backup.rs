//! Exports the items of a table, and imports them into a new log.
//!
//! The log of a restored table is created without its first record, so it needs a snapshot. The import appends that snapshot.
//! Until then, all requests fail, and no client sees a part of the items.

use model::Offset;
use shard::{ShardHandle, StateMachine};
use shard_log::FirstHead;

use crate::copy::TableCopy;
use crate::error::TableError;
use crate::items::StoredItems;
use crate::log::TableLog;
use crate::memory::TableBudget;
use crate::record::TableRecord;
use crate::snapshot::{self, RESTORED_START};

pub struct TableBackup(TableLog);

impl TableBackup {
    #[must_use]
    pub fn new(shard: ShardHandle) -> TableBackup {
        TableBackup(TableLog(shard))
    }

    /// The first content of a log that waits for an import.
    #[must_use]
    pub fn first_head() -> FirstHead {
        StateMachine::default().first_head(Offset(RESTORED_START))
    }

    /// Increases with each change of the items.
    ///
    /// # Errors
    /// The shard is unavailable.
    pub async fn version(&self) -> Result<u64, TableError> {
        self.0.end().await
    }

    /// Returns all items, with all writes that were acknowledged before this call.
    ///
    /// # Errors
    /// See [`TableError`].
    pub async fn export(&self) -> Result<Vec<u8>, TableError> {
        let copy = TableCopy::load(&self.0, TableBudget::new(usize::MAX).share()).await?;
        Ok(TableRecord::SnapshotPart { base: 0, items: copy.items.snapshot().collect() }.encode())
    }

    /// Imports exported items after [`TableError::Restoring`]. A second import has no effect.
    ///
    /// # Errors
    /// See [`TableError`]. The call can be repeated.
    pub async fn import(&self, exported: &[u8]) -> Result<(), TableError> {
        let Ok(TableRecord::SnapshotPart { items, .. }) = postcard::from_bytes(exported) else {
            return Err(TableError::Format(Offset::FIRST));
        };
        let mut imported = StoredItems::default();
        items.iter().for_each(|item| imported.set(item.key, Some(item.value), 0));
        snapshot::write(&self.0, &imported, RESTORED_START).await
    }
}

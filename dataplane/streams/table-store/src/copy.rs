//! The copy of a table in one process, which follows the log.

use std::collections::BTreeSet;
use std::ops::ControlFlow::{Break, Continue};
use std::sync::Arc;

use model::Offset;

use crate::error::TableError;
use crate::items::{StoredItems, item_bytes};
use crate::log::TableLog;
use crate::memory::BudgetShare;
use crate::record::{KeyChange, TableRecord};
use crate::snapshot;

/// A snapshot is due when the changes since the last one have this size, and a multiple of the size of the table.
const CHANGE_BYTES_MIN: usize = 8 << 20;
const CHANGES_PER_SNAPSHOT: usize = 4;
/// The log pads each commit to this size.
const BLOCK_BYTES: usize = 4096;

pub(crate) struct TableCopy {
    /// Shared only while reads run on another thread.
    pub(crate) items: Arc<StoredItems>,
    /// The items include all records before this offset.
    pub(crate) next: u64,
    /// Set when the log rejects a change, of whichever process.
    pub(crate) has_seen_conflict: bool,
    change_bytes: usize,
    memory: BudgetShare,
}

impl TableCopy {
    pub(crate) async fn load(
        log: &TableLog,
        mut memory: BudgetShare,
    ) -> Result<TableCopy, TableError> {
        let (items, next) = snapshot::read(log, &mut memory).await?;
        let mut copy = TableCopy {
            items: Arc::new(items),
            next,
            has_seen_conflict: false,
            change_bytes: 0,
            memory,
        };
        copy.catch_up(log).await.map(|()| copy)
    }

    /// Applies all records that were acknowledged before this call.
    pub(crate) async fn catch_up(&mut self, log: &TableLog) -> Result<(), TableError> {
        let end = log.end().await?;
        self.apply_until(log, end, None).await.map(drop)
    }

    /// Appends changes that were decided on this copy, and catches up. Returns the keys whose changes are rejected.
    pub(crate) async fn commit(
        &mut self,
        log: &TableLog,
        id: u64,
        changes: Vec<KeyChange<'_>>,
    ) -> Result<BTreeSet<Vec<u8>>, TableError> {
        let record = TableRecord::Changes { id, base: self.next, changes };
        let offset = log.append(&record).await?;
        let earlier = self
            .apply_until(log, offset, Some(id))
            .await
            .map_err(|error| TableError::Unknown(error.to_string()))?;
        let rejected = self.apply(&record);
        Ok(earlier.unwrap_or(rejected).into_iter().collect())
    }

    pub(crate) async fn snapshot_if_due(&mut self, log: &TableLog) -> Result<(), TableError> {
        if self.change_bytes < CHANGE_BYTES_MIN.max(CHANGES_PER_SNAPSHOT * self.items.bytes()) {
            return Ok(());
        }
        self.change_bytes = 0;
        snapshot::write(log, &self.items, self.next).await
    }

    pub(crate) fn check_memory(&mut self) -> Result<(), TableError> {
        self.memory.resize(self.items.bytes())?;
        if !self.memory.keep_spare(self.items.indexes.bytes()) {
            self.items.indexes.clear();
        }
        Ok(())
    }

    /// If the changes with the id `own` are among the records, returns the keys that were rejected the first time.
    async fn apply_until(
        &mut self,
        log: &TableLog,
        end: u64,
        own: Option<u64>,
    ) -> Result<Option<Vec<Vec<u8>>>, TableError> {
        if end < self.next {
            return Err(TableError::Gap(Offset(self.next)));
        }
        let mut outcome = None;
        let failure = log.read(self.next..end, |offset, record| {
            self.next = offset;
            let rejected = self.apply(&record);
            if matches!(record, TableRecord::Changes { id, .. } if Some(id) == own) {
                outcome.get_or_insert(rejected);
            }
            self.check_memory().map_or_else(Break, Continue)
        });
        failure.await?.map_or(Ok(()), Err)?;
        self.next = end;
        Ok(outcome)
    }

    /// Applies the record at `next`, and returns the rejected keys.
    fn apply(&mut self, record: &TableRecord<'_>) -> Vec<Vec<u8>> {
        let offset = self.next;
        self.next += 1;
        let TableRecord::Changes { base, changes, .. } = record else {
            self.change_bytes = 0;
            return Vec::new();
        };
        let bytes: usize = changes
            .iter()
            .map(|change| item_bytes(change.key, Some(change.value.unwrap_or_default())))
            .sum();
        self.change_bytes += bytes.next_multiple_of(BLOCK_BYTES);
        let rejected = Arc::make_mut(&mut self.items).apply(offset, *base, changes);
        self.has_seen_conflict |= !rejected.is_empty();
        rejected
    }
}

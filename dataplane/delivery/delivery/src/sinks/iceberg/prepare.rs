//! Changes a table before records are written to it. The table may need more columns, or a partition spec for
//! delete files.
//!
//! Each change is derived from the loaded state of the table. If another writer has made the same change first,
//! no change is needed.

use bytes::Bytes;
use connectors::text::one_line;
use processing::TableOperation;
use serde_json::Value as Json;

use super::commit::COMMITS_MAX;
use super::evolve::growth;
use super::keys::Keys;
use super::{IcebergSink, TableBatch, TableDeliveryError};
use crate::catalogs::iceberg::LoadedTable;
use crate::destination::TableName;
use crate::quick_retry::pause;

impl IcebergSink {
    /// Changes the table until it has all columns and specs that these records need, and returns its state.
    pub(super) async fn prepare(
        &self,
        table_batch: &TableBatch<'_>,
        mut loaded: LoadedTable,
        undelivered: &[usize],
    ) -> Result<LoadedTable, TableDeliveryError> {
        let Some(mut request) = self.missing(table_batch, &loaded, undelivered).await? else {
            return Ok(loaded);
        };
        let commit_lock = self.commit_lock(table_batch.table);
        let _guard = commit_lock.lock().await;
        let chance = loaded.metadata.last_column_id().into();
        for changes in 1.. {
            let changed = self.catalog.commit(table_batch.table, &loaded, &request).await;
            let error = match changed {
                Ok(()) => None,
                Err(error) if error.is_outcome_unknown() => Some(error),
                Err(error) => return Err(error.into()),
            };
            if changes == COMMITS_MAX {
                return Err(error.map_or(TableDeliveryError::Unchanged, TableDeliveryError::Busy));
            }
            if let Some(error) = error {
                let TableName { database, table } = &**table_batch.table;
                let error = one_line(&error);
                tracing::debug!(%database, %table, "table change failed, loading the table again: {error}");
                tokio::time::sleep(pause(chance, changes)).await;
            }
            loaded = self.catalog.load(table_batch.table).await?;
            match self.missing(table_batch, &loaded, undelivered).await? {
                Some(next) => request = next,
                None => break,
            }
        }
        Ok(loaded)
    }

    /// Returns the next change that the table needs.
    async fn missing(
        &self,
        table_batch: &TableBatch<'_>,
        loaded: &LoadedTable,
        undelivered: &[usize],
    ) -> Result<Option<Json>, TableDeliveryError> {
        let table = &loaded.metadata;
        let (schema, last_id) = (table.schema()?, table.last_column_id());
        if self.evolves {
            let is_row = |index: &&usize| table_batch.operations[**index] != TableOperation::Delete;
            let data = |index: &usize| table_batch.batch.records[*index].data.clone();
            let rows: Vec<Bytes> = undelivered.iter().filter(is_row).map(data).collect();
            let old = schema.clone();
            let find = move || growth(&old, last_id, rows.iter().map(|data| &data[..]));
            let (growth, last_id) = tokio::task::spawn_blocking(find).await?;
            if !growth.is_empty() {
                return Ok(Some(growth.request(table, &schema, last_id)));
            }
        }
        let deletes = |index: &usize| table_batch.operations[*index] != TableOperation::Insert;
        let needs_spec = undelivered.iter().any(deletes)
            && table.unpartitioned_spec().is_none()
            && Keys::of(table, &schema, &self.rules(table_batch.table).unique_keys).is_ok();
        Ok(needs_spec.then(|| table.unpartitioned_request()))
    }
}

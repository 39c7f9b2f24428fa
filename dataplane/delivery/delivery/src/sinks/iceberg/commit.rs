//! Commits files to a table. If the result is unknown, the table is loaded again. If another writer committed
//! first, the commit is rebuilt.

use std::collections::BTreeMap;

use connectors::text::one_line;
use iceberg_table::{Delta, Files};
use model::Clock;
use model::guid::guid_of;
use serde_json::Value as Json;

use super::delivered::DeliveredRanges;
use super::files::TableWriter;
use super::table_store::TableStore;
use super::{TableBatch, TableDeliveryError};
use crate::catalogs::iceberg::{IcebergCatalog, LoadedTable};
use crate::destination::StreamIdentity;
use crate::quick_retry::pause;
use crate::sinks::position::RecordPosition;

/// After this number of attempts, the whole batch is retried.
pub(super) const COMMITS_MAX: u32 = 12;
/// The largest list of manifests that is read.
const LIST_BYTES_MAX: usize = 64 << 20;

/// Written files that wait for their commit.
pub(super) struct Commit<'a> {
    pub(super) table_batch: &'a TableBatch<'a>,
    /// The records in the files, by their indexes in the batch.
    pub(super) undelivered: &'a [usize],
    pub(super) writer: &'a TableWriter,
    pub(super) files: &'a [Files<'a>],
    pub(super) store: &'a TableStore,
}

/// The written manifests.
struct Manifests {
    /// Paths and lengths.
    written: Vec<(String, usize)>,
    /// The folder for lists of manifests.
    folder: String,
}

impl Commit<'_> {
    /// Commits the files. `loaded` is the state of the table before the files were written.
    pub(super) async fn commit(
        &self,
        catalog: &IcebergCatalog,
        identity: &StreamIdentity,
        clock: &dyn Clock,
        mut loaded: LoadedTable,
    ) -> Result<(), TableDeliveryError> {
        let table = self.table_batch.table;
        let uuid = loaded.metadata.table_uuid.clone();
        let (first, last) = self.range();
        // The snapshot id is derived from the added files, so a retried commit is detected as a duplicate.
        let (uid, routing_hash) = (identity.uid, self.table_batch.routing_hash);
        let id =
            guid_of(format!("{uuid}/{uid:016x}/{routing_hash:016x}/{first}/{last}").as_bytes());
        let snapshot_id = (id >> 65) as i64;
        let text = |name: &str, value: String| (name.to_owned(), value);
        let summary = BTreeMap::from([
            text("leat.delivery-stream", identity.name.clone()),
            text("leat.first-record", first.to_string()),
            text("leat.last-record", last.to_string()),
        ]);
        let (schema, properties) = (&self.writer.checker.schema, &BTreeMap::new());
        let (added, summary) = (self.files, &summary);
        let delta = Delta { schema, added, snapshot_id, summary, properties };
        let manifests = self.put_manifests(&delta, loaded.metadata.metadata_location()).await?;
        let mut commits = 0;
        loop {
            if loaded.metadata.table_uuid != uuid {
                return Err(TableDeliveryError::Replaced);
            }
            let delivered = self.table_batch.delivered(identity, &loaded)?;
            if self.is_committed(&delivered)? {
                return Ok(());
            }
            let since = self.table_batch.batch.since.as_ref().map(RecordPosition::from);
            let delivered = delivered.with((first, last), (schema.id, routing_hash), since).text();
            let properties = &BTreeMap::from([(self.table_batch.property(identity), delivered)]);
            let delta = Delta { properties, ..delta };
            let request = self.request(&delta, &loaded, &manifests, clock).await?;
            let error = match catalog.commit(table, &loaded, &request).await {
                Ok(()) => return Ok(()),
                Err(error) if error.is_outcome_unknown() => error,
                Err(error) => return Err(error.into()),
            };
            commits += 1;
            if commits == COMMITS_MAX {
                return Err(TableDeliveryError::Busy(error));
            }
            let (database, name) = (&table.database, &table.table);
            let error_text = one_line(&error);
            tracing::debug!(%database, table = %name, "commit failed, loading the table again: {error_text}");
            tokio::time::sleep(pause(snapshot_id, commits)).await;
            loaded = catalog.load(table).await?;
        }
    }

    fn range(&self) -> (RecordPosition, RecordPosition) {
        let position = |at: usize| self.table_batch.position(self.undelivered[at]);
        (position(0), position(self.undelivered.len() - 1))
    }

    /// True when an earlier attempt was committed, but its response was lost.
    fn is_committed(&self, delivered: &DeliveredRanges) -> Result<bool, TableDeliveryError> {
        let table_batch = self.table_batch;
        let schema_of = |index: usize| {
            delivered.schema_of(table_batch.position(index), table_batch.routing_hash)
        };
        let is_delivered = |index: &&usize| schema_of(**index).is_some();
        match self.undelivered.iter().filter(is_delivered).count() {
            0 => Ok(false),
            count if count == self.undelivered.len() => Ok(true),
            _ => Err(TableDeliveryError::Overtaken),
        }
    }

    async fn put_manifests(
        &self,
        delta: &Delta<'_>,
        folder: String,
    ) -> Result<Manifests, TableDeliveryError> {
        let mut written = Vec::new();
        for manifest in delta.manifests()? {
            let path = format!("{folder}/{:032x}-m{}.avro", guid_of(&manifest), written.len());
            let length = manifest.len();
            self.store.put(&path, manifest.into()).await?;
            written.push((path, length));
        }
        Ok(Manifests { written, folder })
    }

    /// Writes a list of manifests that extends the table's own, and builds the request for the catalog.
    async fn request(
        &self,
        delta: &Delta<'_>,
        loaded: &LoadedTable,
        Manifests { written, folder }: &Manifests,
        clock: &dyn Clock,
    ) -> Result<Json, TableDeliveryError> {
        let table = &loaded.metadata;
        let current = match table.current()? {
            Some(current) => Some(self.store.get(&current.manifest_list, LIST_BYTES_MAX).await?),
            None => None,
        };
        let list = delta.manifest_list(table, current.as_deref(), written)?;
        let (id, hash) = (delta.snapshot_id, guid_of(&list));
        let path = format!("{folder}/snap-{id}-{hash:032x}.avro");
        self.store.put(&path, list.into()).await?;
        let now = i64::try_from(clock.now().0).unwrap_or(i64::MAX);
        Ok(delta.request(table, &path, now)?)
    }
}

#[cfg(test)]
mod tests {
    use crate::catalogs::iceberg::CatalogError;

    #[test]
    fn only_refusals_have_a_known_outcome() {
        let text = || "x".to_owned();
        assert!(CatalogError::Failed(text(), None).is_outcome_unknown());
        assert!(CatalogError::Malformed(text()).is_outcome_unknown());
        assert!(CatalogError::Conflict(text()).is_outcome_unknown());
        assert!(!CatalogError::Refused(text(), None).is_outcome_unknown());
        assert!(!CatalogError::NotFound(text()).is_outcome_unknown());
    }
}

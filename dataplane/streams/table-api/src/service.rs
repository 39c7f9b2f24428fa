//! The lease tables of one account.

use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Authorizer, Changes, Identity, ResourceTarget};
use catalog::{Phase, Stream};
use model::{Clock, StreamName};
use resource_catalog::{CatalogResource, LeaseTable, TableCatalog};
use shard::ShardKey;
use table_store::{StoredItems, TableError};
use tokio::time::Instant;

use crate::errors::{TABLES, ensure, invalid, required, storage_error};
use crate::runtime::TableRuntime;

/// The time for which a request waits for the storage of a new table.
const CREATION_WAIT_MAX: Duration = Duration::from_secs(3);
const CREATION_POLL_PAUSE: Duration = Duration::from_millis(5);

pub(crate) type Call<'a> = aws_service::Call<'a, TableService>;
pub(crate) type TableTarget = ResourceTarget<Arc<LeaseTable>>;
/// Finds the hidden stream of a table. Another task creates and removes it.
pub type FindTableStream = Arc<dyn Fn(&LeaseTable) -> Option<Arc<Stream>> + Send + Sync>;

pub struct TableOptions {
    pub catalog: Arc<TableCatalog>,
    pub stream: FindTableStream,
    pub runtime: TableRuntime,
    pub clock: Arc<dyn Clock>,
    pub identity: Identity,
    /// True if a master key with this id exists.
    pub has_key: Arc<dyn Fn(&str) -> bool + Send + Sync>,
    pub authorizer: Arc<dyn Authorizer>,
}

pub struct TableService {
    pub(crate) options: TableOptions,
    changes: Changes,
}

impl TableService {
    #[must_use]
    pub fn new(options: TableOptions) -> TableService {
        TableService { options, changes: Changes::new(TABLES.kind) }
    }

    /// Parses the name or the ARN of a table.
    pub(crate) fn table_name(&self, name: Option<&str>) -> Result<StreamName, ApiError> {
        let mut name = required("TableName", name)?;
        if name.starts_with("arn:") {
            let prefix = TABLES.arn(&self.options.identity, "");
            name = name
                .strip_prefix(&prefix)
                .ok_or_else(|| invalid(format!("The ARN of a table must begin with {prefix}")))?;
        }
        let parsed = name.parse().ok().filter(|_| 3 <= name.len());
        parsed.ok_or_else(|| {
            invalid(
                "TableName must have 3 to 128 of the characters a-z, A-Z, 0-9, '_', '.' and '-'",
            )
        })
    }

    pub(crate) fn target(&self, name: Option<&str>) -> Result<TableTarget, ApiError> {
        // AWS allows longer names, and KCL 3 looks for tables with a suffix after the name of its application.
        if let Some(long) = name
            .filter(|name| (129..=255).contains(&name.len()) && model::has_name_characters(name))
        {
            return Err(ApiError::new(
                ErrorCode::ResourceNotFoundException,
                format!("Table {long} not found."),
            ));
        }
        let name = self.table_name(name)?;
        let found = self.options.catalog.get(&name);
        Ok(TABLES.existing(name, found))
    }

    /// Changes the newest version of a table's definition.
    pub(crate) async fn change(
        &self,
        table: &LeaseTable,
        edit: impl Fn(&mut LeaseTable) -> Result<(), ApiError>,
    ) -> Result<Arc<LeaseTable>, ApiError> {
        let decide =
            |table: &mut LeaseTable| edit(table).and_then(|()| self.validate(table)).map(|()| true);
        self.changes
            .change(&*self.options.catalog, &self.options.identity, &table.name, decide)
            .await
    }

    pub(crate) fn validate(&self, table: &LeaseTable) -> Result<(), ApiError> {
        if let Some(key) = table.spec.encryption.as_ref().map(|encryption| &encryption.key_id) {
            ensure(
                (self.options.has_key)(key),
                format_args!("KMSMasterKeyId: Leat has no master key {key}"),
            )?;
        }
        let resource = resources::LeaseTable::with_spec_of(table.name.as_str(), table);
        resource_rules::validate_lease_table(&resource)
            .map_err(|errors| invalid(format!("The table would be invalid: {}", errors[0])))
    }

    /// `None` while the storage is being created.
    pub(crate) fn active_shard(&self, table: &LeaseTable) -> Option<ShardKey> {
        let stream = (self.options.stream)(table)
            .filter(|stream| matches!(stream.phase, Phase::Active | Phase::Updating))?;
        Some(ShardKey { stream: stream.uid, shard: stream.shards.shards().first()?.id })
    }

    /// The shard for a request about items.
    pub(crate) async fn open(&self, table: &LeaseTable) -> Result<ShardKey, ApiError> {
        let deadline = Instant::now() + CREATION_WAIT_MAX;
        let shard = loop {
            match self.active_shard(table) {
                Some(shard) => break shard,
                None if Instant::now() < deadline => tokio::time::sleep(CREATION_POLL_PAUSE).await,
                None => {
                    return Err(storage_error(
                        table,
                        &TableError::Unavailable("the table is not ACTIVE yet".to_owned()),
                    ));
                }
            }
        };
        if let Some(attribute) = &table.spec.time_to_live_attribute {
            let TableOptions { runtime, clock, .. } = &self.options;
            runtime.expiry.sweep_if_due(&runtime.store, shard, attribute, clock.retention_time());
        }
        Ok(shard)
    }

    pub(crate) async fn read<T: Send + 'static>(
        &self,
        table: &LeaseTable,
        read: impl FnOnce(&StoredItems) -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let shard = self.open(table).await?;
        self.options
            .runtime
            .store
            .read(shard, read)
            .await
            .map_err(|error| storage_error(table, &error))
    }
}

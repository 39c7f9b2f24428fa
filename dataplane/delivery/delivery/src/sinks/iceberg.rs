//! The `iceberg` destination: rows in tables, through a catalog that implements Iceberg's REST protocol.
//!
//! ```text
//!  batch ─► tables ─► load the table ─► skip records that it contains ─► add missing columns ─► write files
//!                          ▲                                                                          │
//!                          └──── another writer committed first, or the response was lost ──────── commit
//! ```
//!
//! The records of a batch for one table are one commit. A property of the table lists the committed records
//! ([`delivered`]). The sink reads it before it writes anything, so a batch that is repeated after a crash or a
//! lost response adds only missing records. A commit is valid only for the state of the table that was read, so
//! two writers cannot commit the same records.
//!
//! Updates and deletes of a batch are reduced to added rows and deleted keys ([`resolve`]). Keys are written as
//! equality deletes, so the sink does not have to read any rows of the table.
//!
//! The sink deletes no files. Files of a failed commit belong to no table. The table's maintenance removes them,
//! as it does for other engines.

mod commit;
mod delivered;
mod evolve;
mod files;
mod infer;
mod keys;
mod prepare;
mod record;
mod resolve;
mod table_store;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use connectors::text::one_line;
use connectors::{Environment, StoreError};
use delivery_core::objects::{ErrorOutputType, Refusal, RefusedRecord, Template};
use futures_util::future::BoxFuture;
use futures_util::{StreamExt, TryStreamExt, stream};
use iceberg_table::{DataFile, ManifestError, TableError};
use model::{Clock, DeliveryRecord};
use processing::{Router, StartError, TableMetadata, TableOperation};
use resource_rules::delivery::{
    IcebergRoutingSettings, IcebergSettings, IcebergTableSettings, TableErrorPrefix,
};

use self::commit::Commit;
use self::delivered::DeliveredRanges;
use self::files::{
    RecordChecker, TableRules, TableWriter, TableWriterError, WriteError, WrittenFiles,
};
use self::infer::InferError;
use self::record::RecordChange;
use self::table_store::TableStores;
use crate::catalogs::iceberg::{CatalogError, IcebergCatalog, InvalidRegion, LoadedTable};
use crate::destination::{Batch, BatchOutcome, Failure, Sink, StreamIdentity, TableName};
use crate::setup_error::SetupError;
use crate::sinks::changelog::Change;
use crate::sinks::position::RecordPosition;

/// The largest number of tables in one batch.
const TABLES_MAX: usize = 100;
const RECORDS_MAX: usize = 1_000_000;
const PUTS_MAX: usize = 4;

pub(crate) struct IcebergSink {
    catalog: IcebergCatalog,
    stores: TableStores,
    tables: BTreeMap<Arc<TableName>, IcebergTableSettings>,
    /// The only configured table. It receives the records that select none.
    single: Option<Arc<TableName>>,
    /// The database of all configured tables, if they have the same one.
    database: Option<String>,
    router: Option<Arc<Router>>,
    creates: bool,
    evolves: bool,
    appends_only: bool,
    is_changelog: bool,
    identity: StreamIdentity,
    clock: Arc<dyn Clock>,
    /// A lock for each table. Concurrent commits to the same table would conflict, so this process makes one at
    /// a time.
    commits: Mutex<HashMap<Arc<TableName>, Arc<tokio::sync::Mutex<()>>>>,
}

/// Why records were not delivered to a table. They may be delivered later.
#[derive(Debug, thiserror::Error)]
enum TableDeliveryError {
    #[error(transparent)]
    Catalog(#[from] CatalogError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("cannot append to the table")]
    TableWriter(#[from] TableWriterError),
    #[error("cannot append to the table")]
    Table(#[from] TableError),
    #[error("reading or writing a manifest failed")]
    Manifest(#[from] ManifestError),
    #[error(transparent)]
    Write(#[from] WriteError),
    #[error("cannot create the table")]
    Infer(#[from] InferError),
    /// Another program has changed the property.
    #[error("the table's property {0} is invalid; remove it")]
    DeliveredRanges(String),
    #[error("{0}")]
    Location(String),
    #[error("the table was replaced by another table of the same name")]
    Replaced,
    #[error("the catalog accepted a change of the table, but did not apply it")]
    Unchanged,
    #[error("another process adds the same records to the table at the same time")]
    Overtaken,
    #[error("too many concurrent commits to the table")]
    Busy(#[source] CatalogError),
    /// The task is cancelled when the process ends.
    #[error("writing files was interrupted")]
    Thread(#[from] tokio::task::JoinError),
}

struct Route {
    table: Arc<TableName>,
    operation: TableOperation,
}

/// Replaces each change event by its row, and gives its route the operation.
fn rows_of_changes(batch: &Batch, routes: &mut [Result<Route, Failure>]) -> Batch {
    let mut rows = batch.clone();
    for (record, route) in rows.records.iter_mut().zip(routes) {
        let Ok(Route { table, operation }) = route else { continue };
        match Change::parse(&record.data) {
            Ok(Change { row, is_delete }) => {
                *operation =
                    if is_delete { TableOperation::Delete } else { TableOperation::Update };
                record.data = row;
            }
            Err(why) => *route = Err(Failure::new("Iceberg.MalformedData", why).of_table(table)),
        }
    }
    rows
}

/// The records of a batch for one table.
struct TableBatch<'a> {
    table: &'a Arc<TableName>,
    batch: &'a Batch,
    /// The hash of the settings that select the table of a record.
    routing_hash: u64,
    /// The operations of all records of the batch.
    operations: &'a [TableOperation],
    /// The indexes of the records in the batch. There is at least one.
    indexes: Vec<usize>,
}

impl IcebergSink {
    pub(crate) fn new(
        settings: &IcebergSettings,
        identity: &StreamIdentity,
        environment: &Environment,
    ) -> Result<IcebergSink, SetupError> {
        for (at, table) in settings.tables.iter().enumerate() {
            if let Some(TableErrorPrefix::Replacing(prefix)) = &table.error_prefix {
                Template::of_table_errors(prefix)
                    .map_err(|error| SetupError::TablePrefix(at, error))?;
            }
        }
        let tables = settings.tables.iter().map(|table| {
            let IcebergTableSettings { database, table: name, .. } = table;
            let name = TableName { database: database.clone(), table: name.clone() };
            (Arc::new(name), table.clone())
        });
        let tables: BTreeMap<_, _> = tables.collect();
        let single = tables.keys().next().filter(|_| tables.len() == 1).cloned();
        let mut databases = tables.keys().map(|of| of.database.clone());
        let database = databases.next().filter(|first| databases.all(|other| other == *first));
        let router = match &settings.routing {
            none if *none == IcebergRoutingSettings::default() => None,
            routing => Some(Arc::new(Router::new(routing)?)),
        };
        let (secrets, clock) = (Arc::clone(&environment.secrets), Arc::clone(&environment.clock));
        let delegates = settings.store.is_none();
        let catalog =
            IcebergCatalog::new(&settings.catalog, delegates, secrets, Arc::clone(&clock));
        Ok(IcebergSink {
            catalog: catalog.map_err(|InvalidRegion| SetupError::Wrong {
                field: "spec.destination.iceberg.catalog.glue.region",
                what: "is not a region",
            })?,
            stores: TableStores::new(settings.store.clone(), environment.clone()),
            database,
            tables,
            single,
            router,
            creates: settings.table_creation,
            evolves: settings.schema_evolution,
            appends_only: settings.append_only,
            is_changelog: settings.is_changelog,
            identity: identity.clone(),
            clock,
            commits: Mutex::default(),
        })
    }

    async fn check_servers(&self) -> Result<(), TableDeliveryError> {
        self.catalog.check().await?;
        let Some(table) = self.tables.keys().next() else { return Ok(()) };
        match self.catalog.load(table).await {
            // One of several tables may never get a record.
            Err(CatalogError::NotFound(_)) if self.creates || self.single.is_none() => Ok(()),
            loaded => Ok(self.stores.of(&loaded?)?.check().await?),
        }
    }

    async fn attempt(&self, batch: &Batch) -> BatchOutcome {
        let mut attempt = BatchOutcome::default();
        let mut routes = match self.route(batch).await {
            Ok(routes) => routes,
            Err(error) => {
                let failure = Failure::new("Iceberg.InternalError", &one_line(&error));
                return BatchOutcome::retry_all(batch.records.len(), &failure);
            }
        };
        let rows = self.is_changelog.then(|| rows_of_changes(batch, &mut routes));
        let batch = rows.as_ref().unwrap_or(batch);
        let mut by_table: BTreeMap<Arc<TableName>, Vec<usize>> = BTreeMap::new();
        let mut operations = vec![TableOperation::Insert; batch.records.len()];
        for (index, route) in routes.into_iter().enumerate() {
            match route {
                Ok(Route { table, operation })
                    if by_table.len() < TABLES_MAX || by_table.contains_key(&table) =>
                {
                    by_table.entry(table).or_default().push(index);
                    operations[index] = operation;
                }
                Ok(Route { table, .. }) => {
                    let what = format!("a batch has records for more than {TABLES_MAX} tables");
                    let failure = Failure::new("Iceberg.TooManyTables", &what);
                    attempt.refused.push((index, failure.of_table(&table)));
                }
                Err(failure) => attempt.refused.push((index, failure)),
            }
        }
        for (table, indexes) in &by_table {
            let (indexes_of, operations) = (indexes.clone(), &operations[..]);
            let routing_hash = self.identity.iceberg_snapshots;
            let table_batch =
                TableBatch { table, batch, routing_hash, operations, indexes: indexes_of };
            match self.deliver_to_table(&table_batch).await {
                Ok(refused) => attempt.refused.extend(refused),
                Err(error) => {
                    let failure = failure(&error).of_table(table);
                    attempt.retry.extend(indexes.iter().map(|index| (*index, failure.clone())));
                    attempt.pause = attempt.pause.max(error.pause());
                }
            }
        }
        attempt.retry.sort_by_key(|(index, _)| *index);
        attempt
    }

    /// Returns the table and the operation of each record.
    async fn route(&self, batch: &Batch) -> Result<Vec<Result<Route, Failure>>, StartError> {
        let chosen = |record: &DeliveryRecord| {
            let chosen = batch.tables.get(&(record.origin.offset, record.origin.sub));
            chosen.cloned().unwrap_or_default()
        };
        let routed = match &self.router {
            None => batch.records.iter().map(|record| Ok(chosen(record))).collect(),
            Some(router) => {
                let router = Arc::clone(router);
                let records = batch.records.iter().map(|record| (record.clone(), chosen(record)));
                let records: Vec<(DeliveryRecord, TableMetadata)> = records.collect();
                let route = move || {
                    router.route(records.iter().map(|(record, chosen)| (record, chosen.clone())))
                };
                let routed = tokio::task::spawn_blocking(route).await;
                routed.unwrap_or_else(|failure| std::panic::resume_unwind(failure.into_panic()))?
            }
        };
        let mut known: BTreeSet<Arc<TableName>> = self.tables.keys().cloned().collect();
        let route_of = |routed: Result<TableMetadata, String>| {
            let invalid = |what: &str| Failure::new("Iceberg.InvalidRoute", what);
            let routed = routed.map_err(|what| invalid(&what))?;
            let operation = routed.operation.unwrap_or(TableOperation::Insert);
            if self.appends_only && operation != TableOperation::Insert {
                return Err(invalid("appendOnly allows inserts only"));
            }
            let single = self.single.as_ref();
            let database = routed.database.or_else(|| self.database.clone());
            let table = routed.table.or_else(|| single.map(|of| of.table.clone()));
            let (Some(database), Some(table)) = (database, table) else {
                return Err(invalid(
                    "no database and table is selected for the record, and the configuration has no single one",
                ));
            };
            let name = TableName { database, table };
            let table = known.get(&name).cloned().unwrap_or_else(|| Arc::new(name));
            known.insert(Arc::clone(&table));
            Ok(Route { table, operation })
        };
        Ok(routed.into_iter().map(route_of).collect())
    }

    /// Delivers records to their table. Returns the refused records.
    async fn deliver_to_table(
        &self,
        table_batch: &TableBatch<'_>,
    ) -> Result<Vec<(usize, Failure)>, TableDeliveryError> {
        let loaded = self.load(table_batch).await?;
        let delivered = table_batch.delivered(&self.identity, &loaded)?;
        let mut refused = Vec::new();
        let (mut undelivered, mut repeated) = (Vec::new(), BTreeMap::<i32, Vec<usize>>::new());
        let rules = self.rules(table_batch.table);
        let changes = !self.appends_only && rules.has_keys(&loaded.metadata);
        for index in &table_batch.indexes {
            let position = table_batch.position(*index);
            match delivered.schema_of(position, table_batch.routing_hash) {
                Some(schema) => repeated.entry(schema).or_default().push(*index),
                // The record went to the backup before a crash, and later records were delivered.
                None if changes && delivered.is_overtaken(position) => {
                    let what = "the table already contains later changes";
                    let failure = Failure::new("Iceberg.Overtaken", what);
                    refused.push((*index, failure.of_table(table_batch.table)));
                }
                None => undelivered.push(*index),
            }
        }
        let of_table = |indexes: &[usize], found: Vec<(usize, Failure)>| {
            let of_table = |(at, failure): (usize, Failure)| {
                (indexes[at], failure.of_table(table_batch.table))
            };
            found.into_iter().map(of_table).collect::<Vec<_>>()
        };
        // These records are in the table, or were refused. The backup may lack the refused ones, so report them
        // again.
        for (schema, indexes) in repeated {
            let known = loaded.metadata.schema_of(schema.into())?;
            let schema = known.map_or_else(|| loaded.metadata.schema(), Ok)?;
            let checker = RecordChecker::of(&loaded.metadata, schema, &rules)?;
            refused.extend(of_table(&indexes, checker.refused(&table_batch.changes(&indexes))));
        }
        if !undelivered.is_empty() {
            let loaded = self.prepare(table_batch, loaded, &undelivered).await?;
            let found = self.add_records(table_batch, loaded, &undelivered, &rules).await?;
            refused.extend(of_table(&undelivered, found));
        }
        Ok(refused)
    }

    async fn load(&self, table_batch: &TableBatch<'_>) -> Result<LoadedTable, TableDeliveryError> {
        match self.catalog.load(table_batch.table).await {
            Err(CatalogError::NotFound(_)) if self.creates => {
                let datas = table_batch
                    .indexes
                    .iter()
                    .map(|index| &table_batch.batch.records[*index].data[..]);
                let by = self.tables.get(table_batch.table).map(|of| of.partition_by.as_slice());
                let (schema, spec) = infer::table(datas, by.unwrap_or_default())?;
                self.catalog.create(table_batch.table, &schema, spec.as_ref()).await?;
                Ok(self.catalog.load(table_batch.table).await?)
            }
            loaded => Ok(loaded?),
        }
    }

    /// Adds records that are not in the table, in one commit. Returns the refused records.
    async fn add_records(
        &self,
        table_batch: &TableBatch<'_>,
        loaded: LoadedTable,
        undelivered: &[usize],
        rules: &TableRules,
    ) -> Result<Vec<(usize, Failure)>, TableDeliveryError> {
        let writer = Arc::new(TableWriter::of(&loaded.metadata, rules)?);
        let store = self.stores.of(&loaded)?;
        let (written, writer) = self.write(table_batch, writer, undelivered).await?;
        let WrittenFiles { rows, deletes, refused } = written;
        if rows.is_empty() && deletes.is_empty() {
            return Ok(refused);
        }
        let both = rows.iter().chain(&deletes);
        let puts: Vec<_> = both.map(|(bytes, file)| store.put(&file.path, bytes.clone())).collect();
        stream::iter(puts).buffer_unordered(PUTS_MAX).try_collect::<()>().await?;
        let descriptions = |files: Vec<(Bytes, DataFile)>| {
            files.into_iter().map(|(_, file)| file).collect::<Vec<_>>()
        };
        let (rows, deletes) = (descriptions(rows), descriptions(deletes));
        let files = writer.files(&rows, &deletes)?;
        let adding =
            Commit { table_batch, undelivered, writer: &writer, files: &files, store: &store };
        let commit_lock = self.commit_lock(table_batch.table);
        let _guard = commit_lock.lock().await;
        adding.commit(&self.catalog, &self.identity, &*self.clock, loaded).await?;
        Ok(refused)
    }

    /// Writes files on a thread for blocking work.
    async fn write(
        &self,
        table_batch: &TableBatch<'_>,
        writer: Arc<TableWriter>,
        undelivered: &[usize],
    ) -> Result<(WrittenFiles, Arc<TableWriter>), TableDeliveryError> {
        let changes = table_batch.changes(undelivered);
        let shard = table_batch.batch.records.first().map(|record| record.origin.shard);
        let shard = shard.map(|shard| shard.to_string()).unwrap_or_default();
        let name = format!("{}-{shard}", self.identity.name);
        let write = move || (writer.write(&changes, &name), writer);
        let (written, writer) = tokio::task::spawn_blocking(write).await?;
        Ok((written?, writer))
    }

    fn rules(&self, table: &Arc<TableName>) -> TableRules {
        let keys = self.tables.get(table).map(|of| of.unique_keys.clone());
        TableRules { unique_keys: keys.unwrap_or_default(), evolves: self.evolves }
    }

    fn commit_lock(&self, table: &Arc<TableName>) -> Arc<tokio::sync::Mutex<()>> {
        let mut commits = self.commits.lock().unwrap_or_else(PoisonError::into_inner);
        if TABLES_MAX < commits.len() {
            // Remove the locks that no task uses.
            commits.retain(|_, commit_lock| 1 < Arc::strong_count(commit_lock));
        }
        Arc::clone(commits.entry(Arc::clone(table)).or_default())
    }
}

impl TableBatch<'_> {
    /// Returns the ranges of the shard's records that are in the table.
    fn delivered(
        &self,
        identity: &StreamIdentity,
        loaded: &LoadedTable,
    ) -> Result<DeliveredRanges, TableDeliveryError> {
        let name = self.property(identity);
        let delivered = DeliveredRanges::parse(loaded.metadata.property(&name));
        delivered.map_err(|_| TableDeliveryError::DeliveredRanges(name))
    }

    fn property(&self, identity: &StreamIdentity) -> String {
        DeliveredRanges::property(identity.uid, &self.batch.records[self.indexes[0]].origin)
    }

    fn position(&self, index: usize) -> RecordPosition {
        RecordPosition::from(&self.batch.records[index].origin)
    }

    fn changes(&self, indexes: &[usize]) -> Vec<RecordChange> {
        let change = |index: &usize| {
            let (record, operation) = (self.batch.records[*index].clone(), self.operations[*index]);
            RecordChange { record, operation }
        };
        indexes.iter().map(change).collect()
    }
}

impl TableDeliveryError {
    fn pause(&self) -> Option<Duration> {
        match self {
            TableDeliveryError::Catalog(
                CatalogError::Failed(_, pause) | CatalogError::Refused(_, pause),
            ) => *pause,
            _ => None,
        }
    }
}

fn failure(error: &TableDeliveryError) -> Failure {
    let code = match error {
        TableDeliveryError::Catalog(CatalogError::NotFound(_)) => "Iceberg.NoSuchTable",
        TableDeliveryError::Catalog(_) | TableDeliveryError::Unchanged => "Iceberg.CatalogError",
        TableDeliveryError::Store(_) => "Iceberg.StoreError",
        TableDeliveryError::Busy(_) | TableDeliveryError::Overtaken => "Iceberg.CommitConflict",
        TableDeliveryError::TableWriter(_)
        | TableDeliveryError::Table(_)
        | TableDeliveryError::Manifest(_)
        | TableDeliveryError::Infer(_)
        | TableDeliveryError::DeliveredRanges(_)
        | TableDeliveryError::Location(_)
        | TableDeliveryError::Replaced => "Iceberg.InvalidTable",
        TableDeliveryError::Write(WriteError::TooManyPartitions) => "Iceberg.TooManyPartitions",
        TableDeliveryError::Write(WriteError::File(_)) | TableDeliveryError::Thread(_) => {
            "Iceberg.InternalError"
        }
    };
    Failure::new(code, &one_line(error))
}

impl Sink for IcebergSink {
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        Box::pin(self.attempt(batch))
    }

    fn check(&self) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async { self.check_servers().await.map_err(|error| one_line(&error)) })
    }

    fn error_output_type(&self) -> ErrorOutputType {
        ErrorOutputType::IcebergFailed
    }

    fn document(&self, _: &DeliveryRecord, failure: &Failure, about: RefusedRecord<'_>) -> Vec<u8> {
        let table = failure.table.as_deref();
        let refusal = Refusal::Iceberg {
            database: table.map(|of| of.database.as_str()),
            table: table.map(|of| of.table.as_str()),
        };
        RefusedRecord { refusal, ..about }.line()
    }

    fn error_prefix(&self, failure: &Failure) -> Option<&TableErrorPrefix> {
        self.tables.get(failure.table.as_ref()?)?.error_prefix.as_ref()
    }

    fn needs_backup_first(&self) -> bool {
        !self.identity.is_repeatable
    }

    fn records_max(&self) -> usize {
        RECORDS_MAX
    }
}

//! The traits that destinations implement.
//!
//! A destination takes data in one of three ways. Each call is a single attempt: the caller decides when to
//! retry, for how long, and where refused records go.
//!
//! ```text
//!  Sink          a batch of records, with an outcome for each record
//!  Store         objects in a bucket
//!  TableLoader   objects from their bucket into a table, all or none
//! ```

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use connectors::Store;
use delivery_core::objects::{ErrorOutputType, RefusedRecord};
use futures_util::future::BoxFuture;
use model::{DeliveryRecord, Offset, Origin};
use processing::TableMetadata;
use resource_rules::delivery::TableErrorPrefix;

use connectors::text::shorten;

/// The limit of HTTP endpoints for the records of one request.
const BATCH_RECORDS_MAX: usize = 10_000;

pub(crate) enum Destination {
    /// Accepts batches of records.
    Records(Arc<dyn Sink>),
    /// Accepts objects.
    Objects(Arc<dyn Store>),
    /// Loads objects from this bucket into a table.
    Tables(Arc<dyn Store>, Arc<dyn TableLoader>),
}

/// A destination that accepts batches of records.
pub(crate) trait Sink: Send + Sync {
    /// Tries once to deliver a batch. The outcome lists the records that were not delivered.
    ///
    /// # Cancel safety
    /// After the future is dropped, any of the records may have been delivered.
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>>;

    /// Checks what a connection to one server does not show, without delivering anything. The error is for people.
    fn check(&self) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async { Ok(()) })
    }

    /// The value of `!{firehose:error-output-type}` for records that this destination refuses.
    fn error_output_type(&self) -> ErrorOutputType;

    /// The document that the backup stores about a refused record. `about` has all of its content except the
    /// part that is specific to the destination.
    fn document(
        &self,
        record: &DeliveryRecord,
        failure: &Failure,
        about: RefusedRecord<'_>,
    ) -> Vec<u8>;

    /// The prefix for the documents about this failure, if it differs from the backup's.
    fn error_prefix(&self, _: &Failure) -> Option<&TableErrorPrefix> {
        None
    }

    /// True when the documents about earlier refused records must be in the backup before a batch is delivered.
    ///
    /// Iceberg tables record ranges of delivered records. A record that was refused within such a range counts
    /// as delivered after a crash, so a repeated transformation could not restore it.
    fn needs_backup_first(&self) -> bool {
        false
    }

    /// The largest number of records in a batch, whatever their size.
    fn records_max(&self) -> usize {
        BATCH_RECORDS_MAX
    }
}

/// Loads objects from their bucket into a table.
pub(crate) trait TableLoader: Send + Sync {
    /// The bucket that the loader reads.
    fn bucket(&self) -> &str;

    /// Checks that the database accepts connections.
    fn check(&self) -> Loading<'_>;

    /// Tries once to load the objects that a manifest lists: all of them, or none. `failures` counts the
    /// attempts for this manifest that are known to have failed. The caller starts it at 0 and passes it to each
    /// attempt.
    ///
    /// # Cancel safety
    /// After the future is dropped, the objects may have been loaded.
    fn load<'a>(&'a self, manifest_key: &'a str, failures: &'a mut u32) -> Loading<'a>;
}

/// The future of a load.
pub(crate) type Loading<'a> = Pin<Box<dyn Future<Output = Result<(), LoadError>> + Send + 'a>>;

/// Why objects were not loaded, or why the result is unknown. Every reason may be temporary, so the caller
/// retries: a table or a file can be repaired.
pub(crate) type LoadError = Box<dyn std::error::Error + Send + Sync>;

/// Records that are delivered together. A retry sends only the records that are not delivered yet.
#[derive(Clone, Debug)]
pub(crate) struct Batch {
    /// Derived from the records' origins, so a batch that is rebuilt after a crash has the same id.
    pub(crate) id: BatchId,
    /// All records before this one are delivered and will not be sent again. `None` when that is unknown.
    pub(crate) since: Option<Origin>,
    /// The records that are not delivered yet.
    pub(crate) records: Vec<DeliveryRecord>,
    /// The tables that a transformer chose for records, by offset and sub-number of the record.
    pub(crate) tables: BTreeMap<(Offset, u32), TableMetadata>,
}

/// The id of a batch, unique among all batches of its delivery stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct BatchId(pub(crate) u128);

/// The result of one attempt. Records in neither list are delivered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct BatchOutcome {
    /// Records, by index, that the destination will never accept.
    pub(crate) refused: Vec<(usize, Failure)>,
    /// Records, by index, that the destination may accept later.
    pub(crate) retry: Vec<(usize, Failure)>,
    /// The pause that the destination asked for, as in Retry-After.
    pub(crate) pause: Option<Duration>,
}

/// Why a record was not delivered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    /// AWS's error code if AWS has one, as in `HttpEndpoint.RequestTimeout`.
    pub(crate) code: Cow<'static, str>,
    /// The destination's message, shortened. All records of a request share it, so that a batch of many small
    /// records stays small.
    pub(crate) message: Arc<str>,
    /// The table that refused the record, if the destination has several.
    pub(crate) table: Option<Arc<TableName>>,
}

/// The name of a table and of its database or namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct TableName {
    pub(crate) database: String,
    pub(crate) table: String,
}

/// The delivery stream that writes, as destinations see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StreamIdentity {
    pub(crate) arn: String,
    pub(crate) name: String,
    /// Differs from that of any earlier delivery stream of the same name.
    pub(crate) uid: u64,
    /// The name of the Stream that the records come from; `None` when producers write directly.
    pub(crate) source: Option<String>,
    /// The hash [`iceberg_snapshots`](resource_rules::delivery::SettingsHashes::iceberg_snapshots).
    pub(crate) iceberg_snapshots: u64,
    /// The hash [`snowflake_channels`](resource_rules::delivery::SettingsHashes::snowflake_channels).
    pub(crate) snowflake_channels: u128,
    /// True when a second run over the same source records gives the same records. An external function may
    /// return different ones.
    pub(crate) is_repeatable: bool,
}

impl Failure {
    /// Shortens the message.
    pub(crate) fn new(code: impl Into<Cow<'static, str>>, message: &str) -> Failure {
        Failure { code: code.into(), message: shorten(message).into(), table: None }
    }

    pub(crate) fn of_table(self, table: &Arc<TableName>) -> Failure {
        Failure { table: Some(Arc::clone(table)), ..self }
    }
}

impl BatchOutcome {
    /// Marks all records as undelivered, to be sent again.
    #[must_use]
    pub(crate) fn retry_all(records: usize, failure: &Failure) -> BatchOutcome {
        let mut outcome = BatchOutcome::default();
        outcome.retry(0..records, failure);
        outcome
    }

    pub(crate) fn refuse(&mut self, records: Range<usize>, failure: &Failure) {
        self.refused.extend(records.map(|at| (at, failure.clone())));
    }

    pub(crate) fn retry(&mut self, records: Range<usize>, failure: &Failure) {
        self.retry.extend(records.map(|at| (at, failure.clone())));
    }
}

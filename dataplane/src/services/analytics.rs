//! Reads the samples for DiscoverInputSchema and for queries.

use std::sync::Arc;
use std::time::Duration;

use analytics::{Format, InputSchema, Record};
use analytics_api::{DiscoveredSchema, Sample, SampleSource, Samples};
use catalog::Catalog;
use connectors::Stores;
use futures_util::future::select_all;
use model::{Offset, ShardState, StreamName, UnixMillis};
use object_store::ObjectStoreExt;
use object_store::path::Path;
use processing::deaggregate;
use resource_rules::delivery::{Bucket, S3Bucket};
use resources::analytics_app::{
    CsvFormat, JsonFormat, RecordColumn, RecordFormat, RecordSchema, S3Location,
};
use shard::{ReadRequest, ShardHandle, Shards};

/// The number of records of each shard.
const RECORDS_MAX: usize = 100;
const BYTES_MAX: usize = 256 << 10;
/// No further shard is read after this much.
const STREAM_BYTES_MAX: usize = 1 << 20;
/// How long a request waits for records of an empty stream.
const WAIT_MAX: Duration = Duration::from_secs(10);

pub(crate) struct SampleReader {
    pub(crate) streams: Arc<dyn Catalog>,
    /// The streams with the records of producers of delivery streams.
    pub(crate) sources: Arc<dyn Catalog>,
    pub(crate) shards: Shards,
    /// `None` on Kubernetes, where users do not have the rights of the gateway on buckets.
    pub(crate) stores: Option<Arc<dyn Stores>>,
}

impl Samples for SampleReader {
    fn read(&self, source: SampleSource) -> Sample<'_> {
        Box::pin(async move {
            match source {
                SampleSource::Stream { name, from_oldest } => {
                    self.records(&*self.streams, &name, from_oldest).await
                }
                SampleSource::DeliveryStream { name, from_oldest } => {
                    self.records(&*self.sources, &name, from_oldest).await
                }
                SampleSource::Object(location) => self.object(&location).await,
            }
        })
    }

    fn discover(&self, records: &[String]) -> Option<DiscoveredSchema> {
        let records: Vec<&str> = records.iter().map(String::as_str).collect();
        let (format, columns) = analytics::discover(&records)?;
        let record_format = match &format {
            Format::Json => {
                RecordFormat { json: Some(JsonFormat::default()), ..RecordFormat::default() }
            }
            Format::Csv { column_delimiter, row_delimiter } => RecordFormat {
                csv: Some(CsvFormat {
                    record_row_delimiter: Some(row_delimiter.clone()),
                    record_column_delimiter: Some(column_delimiter.clone()),
                }),
                ..RecordFormat::default()
            },
        };
        let column = |column: &analytics::InputColumn| RecordColumn {
            name: column.name.clone(),
            sql_type: column.kind.to_string(),
            mapping: column.path.clone(),
        };
        let schema =
            RecordSchema { format: record_format, columns: columns.iter().map(column).collect() };
        let input = InputSchema::new(format, columns).ok()?;
        let records = records.iter().map(|it| Record { data: it.as_bytes(), ..Record::default() });
        let (rows, _) = input.read(&records.collect::<Vec<_>>());
        let texts = |row| {
            let values = rows.texts(&input.table(""), row).into_iter();
            values.map(Option::unwrap_or_default).collect()
        };
        Some(DiscoveredSchema { schema, rows: (0..rows.len()).map(texts).collect() })
    }
}

impl SampleReader {
    async fn records(
        &self,
        catalog: &dyn Catalog,
        name: &StreamName,
        from_oldest: bool,
    ) -> Result<Vec<String>, String> {
        let missing = || format!("Stream {name} does not exist.");
        let stream = catalog.get(name).ok_or_else(missing)?;
        let shards = stream.shards.shards().iter().filter(|it| it.state != ShardState::Pending);
        let shards: Vec<ShardHandle> =
            shards.filter_map(|shard| self.shards.find(stream.uid, shard.id)).collect();
        if shards.is_empty() {
            return Err(format!("Stream {name} is being created; try again."));
        }
        let mut records = read_all(&shards, from_oldest).await?;
        if records.is_empty() {
            let waits = shards.iter().map(|shard| Box::pin(shard.wait_beyond(Offset(0), WAIT_MAX)));
            select_all(waits).await;
            records = read_all(&shards, from_oldest).await?;
        }
        Ok(records)
    }

    async fn object(&self, location: &S3Location) -> Result<Vec<String>, String> {
        let stores = self.stores.as_ref();
        let stores = stores.ok_or("S3 objects are not supported here; use a stream.")?;
        let bucket = Bucket::S3(S3Bucket::new(location.bucket.clone()));
        let text = |error: &dyn std::fmt::Display| error.to_string();
        let objects = stores.open(&bucket).objects().await.map_err(|error| text(&error))?;
        let key = Path::parse(location.prefix.as_deref().unwrap_or_default());
        let key = key.map_err(|error| text(&error))?;
        let size = objects.head(&key).await.map_err(|error| text(&error))?.size;
        let range = 0..size.min(BYTES_MAX as u64);
        let data = objects.get_range(&key, range).await.map_err(|error| text(&error))?;
        let start = String::from_utf8_lossy(&data);
        // The last line may be cut off.
        let whole = match start.rsplit_once('\n') {
            Some((whole, _)) if BYTES_MAX as u64 <= size => whole,
            _ => &start,
        };
        Ok(vec![whole.to_owned()])
    }
}

async fn read_all(shards: &[ShardHandle], from_oldest: bool) -> Result<Vec<String>, String> {
    let mut records = Vec::new();
    for shard in shards {
        let oldest = shard.start_offset().await.map_err(|error| error.to_string())?;
        // The end that a gateway has heard of can be old.
        let end = shard.offset_at(UnixMillis(u64::MAX)).await.map_err(|error| error.to_string())?;
        let newest = Offset(end.0.saturating_sub(RECORDS_MAX as u64));
        let request = ReadRequest {
            from: if from_oldest { oldest } else { oldest.max(newest) },
            bytes_max: BYTES_MAX,
            records_max: RECORDS_MAX,
            wait: Duration::ZERO,
            charged: false,
        };
        let reply = shard.read(request).await.map_err(|error| error.to_string())?;
        let parts = reply.owned_records().flat_map(|record| match deaggregate(&record.data) {
            Some(parts) => parts.into_iter().map(|part| part.data).collect(),
            None => vec![record.data],
        });
        let texts = parts.filter_map(|data| String::from_utf8(data.to_vec()).ok());
        records.extend(texts.take(RECORDS_MAX));
        if STREAM_BYTES_MAX <= records.iter().map(String::len).sum() {
            break;
        }
    }
    Ok(records)
}

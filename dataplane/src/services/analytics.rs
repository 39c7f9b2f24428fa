//! Reads the samples for DiscoverInputSchema and for queries.

use std::sync::Arc;
use std::time::Duration;

use analytics::{Format, InputSchema, Record};
use analytics_api::{DiscoveredSchema, Sample, SampleSource, Samples};
use aws_service::Identity;
use bytes::Bytes;
use catalog::Catalog;
use connectors::{Environment, Preprocessor};
use futures_util::future::select_all;
use model::{DeliveryRecord, Offset, Origin, SequenceNumber, ShardId, ShardState, StreamName};
use object_store::ObjectStoreExt;
use object_store::path::Path;
use processing::user_records;
use resource_rules::delivery::{Bucket, S3Bucket};
use resources::analytics_app::{
    CsvFormat, JsonFormat, RecordColumn, RecordFormat, RecordSchema, S3Location,
};
use resources::delivery_stream::Transform;
use shard::{ReadRequest, ShardHandle, Shards};

/// The number of records of each shard.
const RECORDS_MAX: usize = 100;
const BYTES_MAX: usize = 256 << 10;
/// No further shard is read after this much.
const STREAM_BYTES_MAX: usize = 1 << 20;
/// How long a request waits for records of an empty stream.
const WAIT_MAX: Duration = Duration::from_secs(10);
const FUNCTION_WAIT_MAX: Duration = Duration::from_secs(20);

pub(crate) struct SampleReader {
    pub(crate) streams: Arc<dyn Catalog>,
    /// The streams with the records of producers of delivery streams.
    pub(crate) sources: Arc<dyn Catalog>,
    pub(crate) shards: Shards,
    /// `None` on Kubernetes, where users do not have the rights of the gateway on buckets and functions.
    pub(crate) environment: Option<Environment>,
    pub(crate) identity: Identity,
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

    fn process(
        &self,
        records: Vec<Vec<u8>>,
        transform: Transform,
        source_arn: String,
    ) -> Sample<'_> {
        Box::pin(async move {
            let processed = self.call_function(records, &transform, source_arn).await;
            processed.map_err(|why| format!("InputProcessingConfiguration: {why}"))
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
    ) -> Result<Vec<Vec<u8>>, String> {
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

    async fn call_function(
        &self,
        records: Vec<Vec<u8>>,
        transform: &Transform,
        source_arn: String,
    ) -> Result<Vec<Vec<u8>>, String> {
        let environment = self.environment.as_ref();
        let environment =
            environment.ok_or("a gateway calls no functions; use `leat standalone`.")?;
        let Identity { region, account, .. } = &self.identity;
        let arn =
            format!("arn:aws:kinesisanalytics:{region}:{account}:application/DiscoverInputSchema");
        let function = Preprocessor::new(environment, Some(transform), arn, source_arn, region);
        let function = function.map_err(|error| error.to_string())?;
        let (shard, arrival) = (ShardId(0), environment.clock.now());
        let record = |(data, offset): (Vec<u8>, Offset)| {
            let sequence_number = SequenceNumber::of_record(shard, arrival, offset, arrival);
            let origin = Origin { shard, offset, sub: 0, sequence_number, arrival };
            DeliveryRecord { data: data.into(), partition_key: Bytes::new(), origin }
        };
        let records = records.into_iter().zip((0..).map(Offset)).map(record).collect();
        let done = tokio::time::timeout(FUNCTION_WAIT_MAX, function.run(records)).await;
        let done =
            done.map_err(|_| "the function cannot be reached; the server's log has the reason.")?;
        let done = done.map_err(|error| error.to_string())?;
        match done.failed.into_iter().next().filter(|_| done.records.is_empty()) {
            Some((_, why)) => Err(why),
            None => Ok(done.records.into_iter().map(|record| record.data.into()).collect()),
        }
    }

    async fn object(&self, location: &S3Location) -> Result<Vec<Vec<u8>>, String> {
        let stores = self.environment.as_ref().map(|it| &it.stores);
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
        Ok(vec![whole.into()])
    }
}

async fn read_all(shards: &[ShardHandle], from_oldest: bool) -> Result<Vec<Vec<u8>>, String> {
    let mut records = Vec::new();
    for shard in shards {
        let oldest = shard.start_offset().await.map_err(|error| error.to_string())?;
        // The end that a gateway has heard of can be old.
        let end = shard.end_offset().await.map_err(|error| error.to_string())?;
        let newest = Offset(end.0.saturating_sub(RECORDS_MAX as u64));
        let request = ReadRequest {
            from: if from_oldest { oldest } else { oldest.max(newest) },
            bytes_max: BYTES_MAX,
            records_max: RECORDS_MAX,
            wait: Duration::ZERO,
            charged: false,
        };
        let reply = shard.read(request).await.map_err(|error| error.to_string())?;
        let parts = reply.owned_records().flat_map(|it| user_records(it.partition_key, it.data));
        records.extend(parts.map(|part| part.data.to_vec()).take(RECORDS_MAX));
        if STREAM_BYTES_MAX <= records.iter().map(Vec::len).sum() {
            break;
        }
    }
    Ok(records)
}

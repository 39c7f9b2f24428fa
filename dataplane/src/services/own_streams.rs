//! Delivers records to streams of Leat itself.

use std::sync::Arc;

use aws_protocol::{ApiError, Blob, ErrorCode};
use catalog::Catalog;
use connectors::{StreamError, StreamPuts, StreamRecord, Streams};
use model::{HashKey, RecordNumber, StreamName};
use streams_api::{NewRecord, StreamsService};

/// The streams of the users of one account, as destinations.
pub(crate) struct OwnStreams {
    pub(crate) streams: StreamsService,
    pub(crate) catalog: Arc<dyn Catalog>,
}

impl Streams for OwnStreams {
    fn put<'a>(&'a self, stream: &'a str, records: &'a [StreamRecord]) -> StreamPuts<'a> {
        Box::pin(async move {
            // The catalog finds the stream of a delivery stream by this name, which is not always its own.
            let name = stream.parse::<StreamName>().ok();
            let found = name.as_ref().and_then(|name| self.catalog.get(name));
            let Some((name, found)) = name.zip(found) else {
                let why = || StreamError::Unavailable(format!("Stream {stream} does not exist"));
                return records.iter().map(|_| Err(why())).collect();
            };
            let kib_max = found.settings.record_kib_max;
            let fits = |record: &StreamRecord| {
                record.partition_key.len() + record.data.len() <= (kib_max as usize) << 10
            };
            let (mut blobs, mut partition_keys) =
                (Vec::with_capacity(records.len()), Vec::with_capacity(records.len()));
            let mut numbers = Vec::with_capacity(records.len());
            for record in records.iter().filter(|record| fits(record)) {
                // A mark must not cover a record that was too large, once the limit is higher.
                numbers.push(
                    record
                        .number
                        .map(|it| RecordNumber { producer: it.producer.varied(kib_max), ..it }),
                );
                blobs.push(Blob::from(&record.data[..]));
                partition_keys.push(&*record.partition_key);
            }
            let outgoing: Vec<NewRecord<'_>> = partition_keys
                .iter()
                .zip(HashKey::of_all(&partition_keys))
                .zip(blobs.iter().zip(&numbers))
                .map(|((partition_key, hash_key), (data, number))| NewRecord {
                    number: number.as_ref(),
                    hash_key,
                    partition_key,
                    data,
                })
                .collect();
            let mut puts = match self.streams.put(&name, &outgoing).await {
                Ok(puts) => puts.into_iter(),
                Err(error) => vec![Err(error); outgoing.len()].into_iter(),
            };
            if outgoing.len() == records.len() && puts.as_slice().iter().all(Result::is_ok) {
                return records.iter().map(|_| Ok(())).collect();
            }
            let result = |record: &StreamRecord| match fits(record) {
                true => puts
                    .next()
                    .unwrap_or_else(|| Err(missing_result()))
                    .map(drop)
                    .map_err(stream_error),
                false => Err(StreamError::TooLarge(format!(
                    "the record has {} bytes with its partition key; the limit of the Stream is {kib_max} KiB",
                    record.partition_key.len() + record.data.len(),
                ))),
            };
            records.iter().map(result).collect()
        })
    }
}

fn missing_result() -> ApiError {
    ApiError::new(ErrorCode::InternalFailure, "a record has no result")
}

fn stream_error(error: ApiError) -> StreamError {
    match error.code {
        ErrorCode::ProvisionedThroughputExceededException => StreamError::Busy(error.message),
        // The stream is not ACTIVE yet, temporarily unavailable, or lacks its encryption key.
        _ => StreamError::Unavailable(error.message),
    }
}

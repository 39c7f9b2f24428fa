//! Writes records to the shards that own their hash keys, also during a reshard.
//!
//! If the shard of a record is already closed, the record waits up to ten seconds for the child shards to open, and is
//! written to the one that owns its hash key. Clients therefore do not notice a reshard, and records with the same
//! partition key stay in order.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use aws_protocol::{ApiError, Blob, ErrorCode};
use aws_service::{internal, invalid_argument};
use catalog::{DataKey, Distribution, Mode, RecordLimits, ShardMetric, Stream};
use futures_util::future::join_all;
use model::{HashKey, SequenceNumber, ShardId, StreamName, limits};
use shard::{AppendError, Appended, ShardKey, Unavailable};
use shard_log::RecordBuffer;
use tokio::time::Instant;

use crate::errors::{self, STREAM};
use crate::service::StreamsService;

/// The longest time that a record waits for a child shard to open.
const RESHARD_WAIT_MAX: Duration = Duration::from_secs(10);

/// The interval between attempts to write to a shard that is starting.
const START_PAUSE: Duration = Duration::from_millis(20);

/// 2^128 divided by the golden ratio. Any number of its multiples is distributed evenly over the hash ring.
const GOLDEN_RATIO: u128 = 0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835;

/// A record to write.
pub struct NewRecord<'a> {
    /// Determines the shard.
    pub hash_key: HashKey,
    /// Stored with the record. It can be empty.
    pub partition_key: &'a str,
    pub data: &'a Blob<'a>,
}

/// The members of a request that determine the hash key of a record.
#[derive(Clone, Copy)]
pub(crate) struct HashKeySource<'a> {
    /// The hash of the partition key.
    pub(crate) partition_key: Option<HashKey>,
    pub(crate) explicit_hash_key: Option<&'a str>,
}

/// The position of a stored record.
#[derive(Clone, Debug)]
pub struct StoredRecord {
    pub shard: ShardId,
    pub sequence_number: SequenceNumber,
}

impl NewRecord<'_> {
    /// The size of the record by AWS's rules: data and partition key.
    pub(crate) fn bytes(&self) -> usize {
        self.partition_key.len() + self.data.byte_count()
    }
}

impl StreamsService {
    /// The hash key of a record. If the partition key is missing and the stream requires one, it calls `missing` and
    /// returns an arbitrary hash key.
    pub(crate) fn hash_key(
        &self,
        stream: &Stream,
        source: HashKeySource<'_>,
        missing: impl FnOnce(),
    ) -> Result<HashKey, ApiError> {
        match (stream.settings.distribution, source.explicit_hash_key, source.partition_key) {
            (Distribution::Auto, ..) => Ok(self.next_hash_key(stream)),
            (Distribution::UserPartitionKey, _, None) => {
                missing();
                Ok(HashKey::MIN)
            }
            (Distribution::UserPartitionKey, None, Some(hash_key)) => Ok(hash_key),
            (Distribution::UserPartitionKey, Some(text), Some(_)) => text.parse().map_err(|_| {
                invalid_argument(format!(
                    "Invalid ExplicitHashKey. ExplicitHashKey must be in the range: [0, 2^128-1]. Specified value was {text}"
                ))
            }),
        }
    }

    /// The hash key for a record of a stream with automatic distribution. The shards take turns, so that all receive
    /// the same number of records. Within a shard, the hash keys are distributed evenly, so that a split by load
    /// divides the shard in the middle.
    fn next_hash_key(&self, stream: &Stream) -> HashKey {
        let turn = self.turns.fetch_add(1, Ordering::Relaxed);
        let mut owners = stream.shards.owners();
        let at = turn % owners.len().max(1);
        let Some(range) = owners.nth(at).map(|shard| shard.range) else {
            return HashKey::MIN;
        };
        let width = range.ending().0 - range.starting().0;
        let step = (turn as u128).wrapping_mul(GOLDEN_RATIO);
        HashKey(range.starting().0 + width.checked_add(1).map_or(step, |width| step % width))
    }

    /// Writes records, and returns the results in the same order. The records of one shard are appended in their
    /// order, and in one operation unless the shard throttles them. Callers must check permissions before: a failed check in here could interrupt the
    /// request after a part of the records, and its retry would write these again.
    ///
    /// # Errors
    /// The stream does not exist or is not ACTIVE or UPDATING.
    ///
    /// # Cancel safety
    /// If the future is dropped, some of the records may have been written.
    pub async fn put(
        &self,
        name: &StreamName,
        records: &[NewRecord<'_>],
    ) -> Result<Vec<Result<StoredRecord, ApiError>>, ApiError> {
        let deadline = Instant::now() + RESHARD_WAIT_MAX;
        // Each is replaced before the function returns.
        let unwritten = |_| Err(ApiError::new(ErrorCode::InternalFailure, String::new()));
        let mut results: Vec<_> = records.iter().map(unwritten).collect();
        let mut waiting: Vec<usize> = (0..records.len()).collect();
        loop {
            let stream = self.serving_stream(name)?;
            let by_shard = route(&stream, records, &waiting).ok_or_else(|| {
                internal(&"the shards of an active stream do not cover the hash ring")
            })?;
            // The catalog can list a shard shortly before it runs.
            let handle = |shard: &ShardId| {
                self.options.shards.get(ShardKey { stream: stream.uid, shard: *shard })
            };
            let is_starting = by_shard.keys().any(|shard| handle(shard).is_none());
            // The records of all shards are encoded before any are sent, so that each log thread wakes up only once.
            let appends = by_shard.iter().map(|(shard, indices)| {
                let admitted = &indices[..first_attempt(&stream, records, indices)];
                let buffer = encode(admitted.iter().map(|at| &records[*at]));
                self.append_admitted(&stream, *shard, buffer, records, indices)
            });
            waiting.clear();
            for (shard, parts) in by_shard.keys().zip(join_all(appends).await) {
                let shard = *shard;
                for (indices, appended) in parts {
                    match appended {
                        Ok(Appended { first, timestamp }) => {
                            let created =
                                stream.shards.get(shard).map_or(stream.created, |it| it.created);
                            for (at, number) in indices.iter().zip(0..) {
                                let offset = first.advance(number);
                                let sequence_number =
                                    SequenceNumber::of_record(shard, created, offset, timestamp);
                                results[*at] = Ok(StoredRecord { shard, sequence_number });
                            }
                        }
                        Err(AppendError::Closed) => waiting.extend(indices),
                        Err(error) => {
                            let error = self.append_error(shard, name, &error);
                            indices.iter().for_each(|at| results[*at] = Err(error.clone()));
                        }
                    }
                }
            }
            if waiting.is_empty() {
                return Ok(results);
            }
            waiting.sort_unstable();
            let until = if is_starting { Instant::now() + START_PAUSE } else { deadline };
            let has_moved = self.wait_for_reshard(name, &stream, &records[waiting[0]], until).await;
            if !has_moved && deadline <= Instant::now() {
                let error = errors::reshard_takes_long(name, self.identity());
                waiting.iter().for_each(|at| results[*at] = Err(error.clone()));
                return Ok(results);
            }
        }
    }

    fn serving_stream(&self, name: &StreamName) -> Result<Arc<Stream>, ApiError> {
        let stream = self.options.catalog.get(name);
        self.check_serving(stream.ok_or_else(|| STREAM.not_found(name, self.identity()))?)
    }

    /// Appends as many of the first records at `indices` as the shard's limits admit, and returns the result of each range.
    /// `first` has the records of the first attempt. A shard admits an append whole, so further attempts have half the size.
    async fn append_admitted<'a>(
        &self,
        stream: &Stream,
        shard: ShardId,
        first: RecordBuffer,
        records: &[NewRecord<'_>],
        mut indices: &'a [usize],
    ) -> Vec<(&'a [usize], Result<Appended, AppendError>)> {
        let (mut results, mut buffer, mut pause) = (Vec::new(), first, Duration::ZERO);
        let of = |indices: &'a [usize]| indices.iter().map(|at| &records[*at]);
        loop {
            let (tried, rest) = indices.split_at(buffer.record_count() as usize);
            match self.append(stream, shard, buffer, of(tried)).await {
                Ok(appended) => {
                    results.push((tried, Ok(appended)));
                    indices = rest;
                }
                Err(AppendError::Throttled(wait)) => pause = wait,
                Err(error) => {
                    results.push((indices, Err(error)));
                    return results;
                }
            }
            if indices.is_empty() {
                return results;
            }
            if tried.len() == 1 {
                let metric = ShardMetric::WriteProvisionedThroughputExceeded;
                self.options.metrics.count_shard_metric(
                    stream,
                    shard,
                    metric,
                    indices.len() as u64,
                );
                results.push((indices, Err(AppendError::Throttled(pause))));
                return results;
            }
            buffer = encode(of(&indices[..tried.len().div_ceil(2).min(indices.len())]));
        }
    }

    async fn append<'a>(
        &self,
        stream: &Stream,
        shard: ShardId,
        buffer: RecordBuffer,
        records: impl Iterator<Item = &'a NewRecord<'a>> + Clone,
    ) -> Result<Appended, AppendError> {
        let key = ShardKey { stream: stream.uid, shard };
        let handle = self.options.shards.get(key).ok_or(AppendError::Closed)?;
        if stream.settings.mode == Mode::OnDemand {
            let sizes = records.clone().map(|record| (record.hash_key, record.bytes()));
            self.options.load_counters.add(key, sizes);
        }
        let size: usize = records.map(NewRecord::bytes).sum();
        let count = buffer.record_count();
        let metrics = &self.options.metrics;
        let appended = handle.append(buffer).await?;
        metrics.count_shard_metric(stream, shard, ShardMetric::IncomingBytes, size as u64);
        metrics.count_shard_metric(stream, shard, ShardMetric::IncomingRecords, u64::from(count));
        Ok(appended)
    }

    /// Waits until another shard owns the hash key of the record, or the stream is deleted. The catalog finds the stream of
    /// a delivery stream by `name`, which is not always its own.
    async fn wait_for_reshard(
        &self,
        name: &StreamName,
        before: &Arc<Stream>,
        record: &NewRecord<'_>,
        deadline: Instant,
    ) -> bool {
        let shard = route_one(before, record);
        let moved = || {
            let now = self.options.catalog.get(name);
            now.and_then(|stream| route_one(&stream, record)) != shard
        };
        self.wait_for(deadline.saturating_duration_since(Instant::now()), moved).await
    }

    fn append_error(&self, shard: ShardId, name: &StreamName, error: &AppendError) -> ApiError {
        match error {
            AppendError::Throttled(_) => errors::rate_exceeded(shard, name, self.identity()),
            AppendError::Unavailable(why @ Unavailable::DiskFull) => {
                errors::unavailable(shard, why)
            }
            AppendError::Unavailable(why) => errors::not_stored(shard, why),
            AppendError::Unknown(why) => errors::outcome_unknown(shard, why),
            AppendError::NoKey(DataKey::NOT_CREATED) => {
                errors::no_data_key_yet(name, self.identity())
            }
            AppendError::NoKey(_) => errors::key_error(error),
            AppendError::Closed | AppendError::TooManyConsumers | AppendError::NotHeld => {
                internal(error)
            }
        }
    }
}

/// The number of records that a shard can admit at once. With the limits of AWS, those are the bytes of one second.
fn first_attempt(stream: &Stream, records: &[NewRecord<'_>], indices: &[usize]) -> usize {
    if stream.settings.limits == RecordLimits::Unlimited {
        return indices.len();
    }
    let mut bytes = 0;
    let fitting = indices.iter().take_while(|at| {
        bytes += records[**at].bytes() as u64;
        bytes <= limits::SHARD_WRITE_BYTES_PER_SECOND
    });
    fitting.count().max(1)
}

fn encode<'a>(records: impl Iterator<Item = &'a NewRecord<'a>> + Clone) -> RecordBuffer {
    let bytes = records
        .clone()
        .map(|record| RecordBuffer::encoded_bytes(record.partition_key, record.data.byte_count()));
    let mut buffer = RecordBuffer::with_capacity(bytes.sum());
    for NewRecord { partition_key, data, .. } in records {
        buffer.push_with(partition_key, data.byte_count(), |payload| data.append_to(payload));
    }
    buffer
}

/// Groups the records, by their indices, by shard.
fn route(
    stream: &Stream,
    records: &[NewRecord<'_>],
    indices: &[usize],
) -> Option<BTreeMap<ShardId, Vec<usize>>> {
    // A separate loop lets the processor overlap the searches.
    let shards: Vec<_> = indices.iter().map(|at| route_one(stream, &records[*at])).collect();
    let mut by_shard: BTreeMap<ShardId, Vec<usize>> = BTreeMap::new();
    for (shard, at) in shards.into_iter().zip(indices) {
        by_shard.entry(shard?).or_default().push(*at);
    }
    Some(by_shard)
}

fn route_one(stream: &Stream, record: &NewRecord<'_>) -> Option<ShardId> {
    stream.shards.route(record.hash_key).map(|owner| owner.id)
}

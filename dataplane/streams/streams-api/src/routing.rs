//! Writes records to the shards that own their hash keys, also during a reshard.
//!
//! If the shard of a record is already closed, the record waits up to ten seconds for the child shards to open, and is
//! written to the one that owns its hash key. Clients therefore do not notice a reshard, and records with the same
//! partition key stay in order.
//!
//! A shard refuses an append if another attempt of the request has stored any of its records. These records get the results
//! of that attempt, and the others are appended again. The same holds for [numbered](model::RecordNumber) records that a
//! high-water mark covers.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, Blob};
use aws_service::internal;
use catalog::{DataKey, Stream};
use futures_util::future::join_all;
use model::{
    Attempt, HashKey, HashKeyRange, Positions, Receipt, RecordNumber, SequenceNumber, ShardId,
    StreamName,
};
use planted::{Bug, is_planted};
use shard::{AppendError, Appended, Unavailable};
use tokio::time::Instant;

use crate::errors::{self, STREAM};
use crate::mark_cache::InheritedMark;
use crate::service::StreamsService;

mod appends;

use appends::Outcome;

/// The longest time that a record waits for a child shard to open.
const RESHARD_WAIT_MAX: Duration = Duration::from_secs(10);

/// The interval between attempts to write to a shard that is starting.
const START_PAUSE: Duration = Duration::from_millis(20);

/// A record to write.
pub struct NewRecord<'a> {
    /// Determines the shard.
    pub hash_key: HashKey,
    /// Stored with the record. It can be empty.
    pub partition_key: &'a str,
    pub data: &'a Blob<'a>,
    pub number: Option<&'a RecordNumber>,
}

/// The position of a stored record. One that a high-water mark covers has the first number of its shard.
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

/// The records of a request, which other values refer to by their indices.
#[derive(Clone, Copy)]
struct Request<'a> {
    stream: &'a Stream,
    records: &'a [NewRecord<'a>],
    attempt: Option<Attempt>,
}

impl Request<'_> {
    fn numbers(&self, indices: &[usize]) -> impl Iterator<Item = &RecordNumber> {
        indices.iter().filter_map(|at| self.records[*at].number)
    }
}

/// The result of each record of a request, once it has one.
struct PutResults(Vec<Option<Result<StoredRecord, ApiError>>>);

impl PutResults {
    fn new(count: usize) -> PutResults {
        PutResults(vec![None; count])
    }

    fn is_open(&self, at: usize) -> bool {
        self.0[at].is_none()
    }

    fn store(
        &mut self,
        stream: &Stream,
        shard: ShardId,
        indices: impl Iterator<Item = usize>,
        appended: Appended,
    ) {
        let created = stream.shards.get(shard).map_or(stream.created, |it| it.created);
        for (at, number) in indices.zip(0..) {
            let offset = appended.first.advance(number);
            let sequence_number =
                SequenceNumber::of_record(shard, created, offset, appended.timestamp);
            if let Some(result) = self.0.get_mut(at) {
                *result = Some(Ok(StoredRecord { shard, sequence_number }));
            }
        }
    }

    fn accept(&mut self, stream: &Stream, shard: ShardId, receipt: &Receipt) {
        let Receipt { positions, first, timestamp } = *receipt;
        self.store(stream, shard, positions.iter(), Appended { first, timestamp });
    }

    fn first_error(&self) -> Option<ApiError> {
        self.0.iter().find_map(|result| result.as_ref()?.as_ref().err()).cloned()
    }

    fn fail(&mut self, indices: &[usize], error: &ApiError) {
        indices.iter().for_each(|at| self.0[*at] = Some(Err(error.clone())));
    }
}

impl StreamsService {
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
        self.put_once(name, records, None).await
    }

    /// The same as [`put`](Self::put), but records that another attempt has stored get its results. All attempts must have
    /// the same hash keys, unless the stream has automatic distribution.
    ///
    /// # Errors
    /// As `put`.
    pub async fn put_once(
        &self,
        name: &StreamName,
        records: &[NewRecord<'_>],
        attempt: Option<Attempt>,
    ) -> Result<Vec<Result<StoredRecord, ApiError>>, ApiError> {
        let deadline = Instant::now() + RESHARD_WAIT_MAX;
        let attempt = attempt.filter(|_| records.len() <= Positions::LIMIT);
        let mut results = PutResults::new(records.len());
        let has_numbers = records.iter().any(|record| record.number.is_some());
        let mut waiting: Vec<usize> = (0..records.len()).collect();
        loop {
            let stream = self.serving_stream(name)?;
            let mut by_shard = route(&stream, records, &waiting).ok_or_else(|| {
                internal(&"the shards of an active stream do not cover the hash ring")
            })?;
            let request = Request { stream: &stream, records, attempt };
            if let Some(attempt) = attempt {
                let shards = by_shard.keys().copied();
                let receipts = self.ask_ancestors(&stream, shards, attempt, &waiting).await;
                receipts.iter().for_each(|(shard, it)| results.accept(&stream, *shard, it));
            }
            if has_numbers {
                self.skip_inherited(request, &by_shard, &mut results).await;
            }
            by_shard.retain(|_, indices| {
                indices.retain(|at| results.is_open(*at));
                !indices.is_empty()
            });
            let (mut without_shard, mut is_starting) = (None, false);
            for Outcome { shard, indices, result, is_running } in
                self.append_all(request, &by_shard).await
            {
                // The catalog can list a shard shortly before it runs.
                is_starting |= !is_running;
                match result {
                    Ok(appended) => {
                        results.store(&stream, shard, indices.iter().copied(), appended)
                    }
                    Err(AppendError::Duplicate(receipts)) => {
                        receipts.iter().for_each(|it| results.accept(&stream, shard, it));
                    }
                    Err(AppendError::Replayed(marks)) => {
                        let marks =
                            Vec::from_iter(marks.into_iter().map(|it| (HashKeyRange::RING, it)));
                        self.skip_covered(request, shard, indices, &marks, &mut results);
                    }
                    Err(AppendError::Closed) => without_shard = Some(&records[indices[0]]),
                    Err(error) => results.fail(indices, &self.append_error(shard, name, &error)),
                }
            }
            waiting.retain(|at| results.is_open(*at));
            // After a merge, a later record would raise the mark of the shard that has to store the failed one.
            if has_numbers
                && !is_planted(Bug::PassFailedRecord)
                && let Some(error) = results.first_error()
            {
                results.fail(&mem::take(&mut waiting), &error);
            } else if let Some(record) = without_shard {
                let until = if is_starting { Instant::now() + START_PAUSE } else { deadline };
                let has_moved = self.wait_for_reshard(name, &stream, record, until).await;
                if !has_moved && deadline <= Instant::now() {
                    results.fail(
                        &mem::take(&mut waiting),
                        &errors::reshard_takes_long(name, self.identity()),
                    );
                }
            }
            if waiting.is_empty() {
                return Ok(results.0.into_iter().map(|it| it.expect("no record waits")).collect());
            }
        }
    }

    /// Skips the records that the marks of ancestors cover.
    async fn skip_inherited(
        &self,
        request: Request<'_>,
        by_shard: &BTreeMap<ShardId, Vec<usize>>,
        results: &mut PutResults,
    ) {
        let has_parent =
            |shard| request.stream.shards.get(shard).is_some_and(|it| it.parent.is_some());
        let children = by_shard.iter().filter(|(shard, _)| has_parent(**shard));
        let lookups = children.map(async |(shard, indices)| {
            let mut producers = BTreeSet::new();
            producers.extend(request.numbers(indices).map(|it| it.producer));
            (*shard, indices, self.inherited_marks(request.stream, *shard, producers).await)
        });
        for (shard, indices, marks) in join_all(lookups).await {
            self.skip_covered(request, shard, indices, &marks, results);
        }
    }

    fn skip_covered(
        &self,
        request: Request<'_>,
        shard: ShardId,
        indices: &[usize],
        marks: &[InheritedMark],
        results: &mut PutResults,
    ) {
        let created =
            request.stream.shards.get(shard).map_or(request.stream.created, |it| it.created);
        for &at in indices {
            let NewRecord { hash_key, number: Some(number), .. } = request.records[at] else {
                continue;
            };
            let covers = |(range, mark): &InheritedMark| {
                mark.covers(number)
                    && (range.contains(hash_key) || is_planted(Bug::IgnoreAncestorRange))
            };
            if results.is_open(at) && marks.iter().any(covers) {
                let sequence_number = SequenceNumber::starting(shard, created);
                results.0[at] = Some(Ok(StoredRecord { shard, sequence_number }));
                self.options.metrics.count_replayed_record();
            }
        }
    }

    fn serving_stream(&self, name: &StreamName) -> Result<Arc<Stream>, ApiError> {
        let stream = self.options.catalog.get(name);
        self.check_serving(stream.ok_or_else(|| STREAM.not_found(name, self.identity()))?)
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
            AppendError::Closed
            | AppendError::TooManyConsumers
            | AppendError::NotHeld
            | AppendError::Duplicate(_)
            | AppendError::Replayed(_)
            | AppendError::ReceiptsForgotten(_) => internal(error),
        }
    }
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

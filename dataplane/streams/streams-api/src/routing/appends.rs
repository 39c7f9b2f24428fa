//! Appends the records of a request to their shards, in several parts if a shard throttles them.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use catalog::{Mode, RecordLimits, ShardMetric};
use futures_util::future::join_all;
use model::{NumberRange, RequestPart, ShardId, limits};
use planted::{Bug, is_planted};
use shard::{AppendError, Appended, PendingAppend, ShardKey};
use shard_log::RecordBuffer;
use tokio::task::unconstrained;
use tokio::time::timeout;

use super::{NewRecord, Request};
use crate::service::StreamsService;

/// For this time, a request waits for its shards in turn, and resends nothing. An election takes longer.
const FIRST_ANSWERS_WAIT_MAX: Duration = Duration::from_millis(500);

/// The result for some records of one shard.
pub(super) struct Outcome<'a> {
    pub(super) shard: ShardId,
    pub(super) indices: &'a [usize],
    pub(super) result: Result<Appended, AppendError>,
    /// False if the shard had no handle.
    pub(super) is_running: bool,
}

/// An append of the first of a shard's remaining records.
struct Part<'a> {
    shard: ShardId,
    remaining: &'a [usize],
    record_count: usize,
    is_running: bool,
}

impl<'a> Part<'a> {
    fn outcome(&self, indices: &'a [usize], result: Result<Appended, AppendError>) -> Outcome<'a> {
        Outcome { shard: self.shard, indices, result, is_running: self.is_running }
    }
}

impl StreamsService {
    /// Returns outcomes that cover all records.
    pub(super) async fn append_all<'a>(
        &self,
        request: Request<'_>,
        by_shard: &'a BTreeMap<ShardId, Vec<usize>>,
    ) -> Vec<Outcome<'a>> {
        // The records of all shards are encoded before any are sent, so that each log thread wakes up only once.
        let encode = |indices: &Vec<usize>| request.encode(&indices[..request.first_part(indices)]);
        let buffers = Vec::from_iter(by_shard.values().map(encode));
        let parts = by_shard
            .iter()
            .zip(buffers)
            .map(|((shard, indices), buffer)| self.begin_part(request, *shard, indices, buffer));
        let mut parts = VecDeque::from_iter(parts);
        let (mut outcomes, mut unfinished) = (Vec::with_capacity(parts.len()), Vec::new());
        // Most shards store all their records at once, and need no future of their own.
        let first_answers = async {
            while let Some((part, append)) = parts.front_mut() {
                if part.record_count == part.remaining.len()
                    && let Some(appended) = append.stored_at_once().await
                {
                    outcomes.push(self.count_stored(request, part, appended));
                    parts.pop_front();
                } else {
                    unfinished.extend(parts.pop_front());
                }
            }
        };
        let _ = timeout(FIRST_ANSWERS_WAIT_MAX, unconstrained(first_answers)).await;
        let finish = |(part, append)| self.finish(request, part, append);
        let others = join_all(unfinished.into_iter().chain(parts).map(finish)).await;
        outcomes.extend(others.into_iter().flatten());
        outcomes
    }

    /// Appends as many of the remaining records as the shard's limits admit. A shard admits an append whole, so each further
    /// one has half the size.
    async fn finish<'a>(
        &self,
        request: Request<'_>,
        mut part: Part<'a>,
        mut append: PendingAppend,
    ) -> Vec<Outcome<'a>> {
        let (mut outcomes, mut pause) = (Vec::new(), Duration::ZERO);
        loop {
            let Part { shard, mut remaining, record_count, .. } = part;
            match append.result().await {
                Ok(appended) => {
                    outcomes.push(self.count_stored(request, &part, appended));
                    remaining = &remaining[record_count..];
                }
                Err(AppendError::Throttled(wait)) => pause = wait,
                Err(error) => {
                    outcomes.push(part.outcome(remaining, Err(error)));
                    return outcomes;
                }
            }
            if remaining.is_empty() {
                return outcomes;
            }
            if record_count == 1 {
                let metric = ShardMetric::WriteProvisionedThroughputExceeded;
                let count = remaining.len() as u64;
                self.options.metrics.count_shard_metric(request.stream, shard, metric, count);
                outcomes.push(part.outcome(remaining, Err(AppendError::Throttled(pause))));
                return outcomes;
            }
            let buffer =
                request.encode(&remaining[..record_count.div_ceil(2).min(remaining.len())]);
            (part, append) = self.begin_part(request, shard, remaining, buffer);
        }
    }

    fn begin_part<'a>(
        &self,
        request: Request<'_>,
        shard: ShardId,
        remaining: &'a [usize],
        buffer: RecordBuffer,
    ) -> (Part<'a>, PendingAppend) {
        let record_count = buffer.record_count() as usize;
        let (indices, key) =
            (&remaining[..record_count], ShardKey { stream: request.stream.uid, shard });
        let Some(handle) = self.options.shards.get(key) else {
            let append = PendingAppend::failed(AppendError::Closed);
            return (Part { shard, remaining, record_count, is_running: false }, append);
        };
        if request.stream.settings.mode == Mode::OnDemand {
            let sizes = request.select(indices).map(|record| (record.hash_key, record.bytes()));
            self.options.load_counters.add(key, sizes);
        }
        let numbers = NumberRange::of_all(request.numbers(indices));
        let append = handle.begin_append(buffer, request.part(indices), numbers);
        (Part { shard, remaining, record_count, is_running: true }, append)
    }

    fn count_stored<'a>(
        &self,
        request: Request<'_>,
        part: &Part<'a>,
        appended: Appended,
    ) -> Outcome<'a> {
        let indices = &part.remaining[..part.record_count];
        // The records have left the cache meanwhile.
        if request.stream.settings.shard_metrics.is_empty() {
            return part.outcome(indices, Ok(appended));
        }
        let bytes: usize = request.select(indices).map(NewRecord::bytes).sum();
        for (metric, value) in
            [(ShardMetric::IncomingBytes, bytes), (ShardMetric::IncomingRecords, indices.len())]
        {
            self.options.metrics.count_shard_metric(
                request.stream,
                part.shard,
                metric,
                value as u64,
            );
        }
        part.outcome(indices, Ok(appended))
    }
}

impl Request<'_> {
    fn select(&self, indices: &[usize]) -> impl Iterator<Item = &NewRecord<'_>> {
        indices.iter().map(|at| &self.records[*at])
    }

    fn encode(&self, indices: &[usize]) -> RecordBuffer {
        let bytes = self.select(indices).map(|record| {
            RecordBuffer::encoded_bytes(record.partition_key, record.data.byte_count())
        });
        let mut buffer = RecordBuffer::with_capacity(bytes.sum());
        for NewRecord { partition_key, data, .. } in self.select(indices) {
            buffer.push_with(partition_key, data.byte_count(), |payload| data.append_to(payload));
        }
        buffer
    }

    fn part(&self, indices: &[usize]) -> Option<RequestPart> {
        let attempt =
            self.attempt.filter(|it| it.is_retry || !is_planted(Bug::TrustFirstAttempt))?;
        Some(RequestPart { key: attempt.key, positions: indices.iter().copied().collect() })
    }

    /// The number of records that a shard can admit at once. With the limits of AWS, those are the bytes of one second.
    fn first_part(&self, indices: &[usize]) -> usize {
        if self.stream.settings.limits == RecordLimits::Unlimited {
            return indices.len();
        }
        let mut bytes = 0;
        let fitting = self.select(indices).take_while(|record| {
            bytes += record.bytes() as u64;
            bytes <= limits::SHARD_WRITE_BYTES_PER_SECOND
        });
        fitting.count().max(1)
    }
}

//! Finds the stream of a KCL application whose leases do not name it.
//!
//! A sequence number has the second in which its shard was created, and the second in which its record arrived. Tools create
//! several streams within a second, so both must match.

use std::sync::Arc;

use catalog::Stream;
use model::{SequenceNumber, ShardPosition, StreamName};

use crate::lease::{KclCheckpoint, KclLease};
use crate::meter::LagMeter;

/// The checkpoints that are compared with the records of each candidate.
const SAMPLES_MAX: usize = 4;

/// Returns the streams that the application may read.
pub(crate) async fn candidates(
    application: &StreamName,
    leases: &[KclLease],
    streams: Vec<Arc<Stream>>,
    meter: &LagMeter<'_>,
) -> Vec<Arc<Stream>> {
    let mut numbers = Vec::from_iter(leases.iter().filter_map(|lease| match lease.checkpoint {
        KclCheckpoint::After(number) => Some(number),
        KclCheckpoint::Sentinel(_) => None,
    }));
    // The newest shards are the last to expire.
    numbers.reverse();
    numbers.truncate(SAMPLES_MAX);
    // By default, the KCL registers a fan-out consumer with the name of its application.
    let consumer = application.as_str().parse().ok();
    let has_consumer = |stream: &Arc<Stream>| {
        consumer.as_ref().is_some_and(|name| stream.consumers.contains_key(name))
    };
    let mut candidates = Vec::new();
    for stream in streams {
        if (numbers.is_empty() && has_consumer(&stream))
            || may_have_records(&stream, &numbers, meter).await
        {
            candidates.push(stream);
        }
    }
    if candidates.iter().any(has_consumer) {
        candidates.retain(has_consumer);
    }
    candidates
}

/// Fails with the reason if there is a doubt.
pub(crate) fn only_candidate(
    candidates: &[Arc<Stream>],
    leases: &[KclLease],
) -> Result<Arc<Stream>, &'static str> {
    let has_number = leases.iter().any(|lease| matches!(lease.checkpoint, KclCheckpoint::After(_)));
    match candidates {
        [only] => Ok(Arc::clone(only)),
        _ if !has_number => Err("no checkpoint shows the stream yet"),
        [] => Err("the checkpoints fit no stream"),
        _ => Err("the checkpoints fit several streams"),
    }
}

/// The first number must have its shard in the stream, and no number may differ from its record.
async fn may_have_records(
    stream: &Stream,
    numbers: &[SequenceNumber],
    meter: &LagMeter<'_>,
) -> bool {
    for (at, number) in numbers.iter().enumerate() {
        let Some(shard) = stream.shards.get(number.shard()) else { return 0 < at };
        if !number.belongs_to(shard.id, shard.created) {
            return false;
        }
        if let ShardPosition::Record(offset) = number.position()
            && let Ok(read) = meter.first_record(stream, shard.id, offset).await
            && read.from() <= offset
        {
            let stored = read.records().next().map(|(_, arrival)| {
                SequenceNumber::of_record(shard.id, shard.created, offset, arrival)
            });
            if stored != Some(*number) {
                return false;
            }
        }
    }
    !numbers.is_empty()
}

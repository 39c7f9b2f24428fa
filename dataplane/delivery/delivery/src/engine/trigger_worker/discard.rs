//! Stores the failure record of a discarded batch.

use connectors::{ObjectMetadata, StreamError, StreamRecord};
use function_events::{Discard, Task};

use crate::engine::pipeline::Pipeline;
use crate::engine::retry;
use crate::engine::status::ShardStatus;
use crate::engine::trigger::{FailureDestination, Trigger};

/// Returns when the failure record is durable.
pub(super) async fn run(
    pipeline: &Pipeline,
    trigger: &Trigger,
    status: &ShardStatus,
    task: &Task,
    discard: &Discard,
) {
    let Pipeline { context, metrics, name, .. } = pipeline;
    let (span, condition, mapping) = (discard.span, discard.condition(), &trigger.mapping);
    let (shard, count, now) = (span.first.shard, span.count as u64, context.clock.now());
    let message = discard.message().unwrap_or("records are older than recordAgeSecondsMax");
    let with_event = || mapping.failure_record(discard, Some(&mapping.event(shard, task)), now);
    let kept_bytes = match &trigger.on_failure {
        Some(FailureDestination::Bucket { store, prefix }) => {
            let (key, document) =
                (format!("{prefix}{}", mapping.failure_key(discard, now)), with_event());
            retry::put(
                context,
                status,
                &**store,
                (&key, ObjectMetadata::default()),
                document.clone(),
            )
            .await;
            Some(document.len())
        }
        Some(FailureDestination::Stream(stream)) => {
            let documents = [with_event(), mapping.failure_record(discard, None, now)];
            let records = documents.map(|data| StreamRecord {
                partition_key: shard.to_string(),
                data,
                number: None,
            });
            Some(
                retry::until_done(context, status, || {
                    put_first_that_fits(pipeline, stream, &records)
                })
                .await,
            )
        }
        None => None,
    };
    if let Some(bytes) = kept_bytes {
        metrics.backup.records.inc_by(count);
        metrics.backup.bytes.inc_by(bytes as u64);
        metrics.backup.success.inc();
    } else {
        metrics.lost.inc_by(count);
        let (first, last) = (span.first.sequence_number, span.last.sequence_number);
        tracing::error!(delivery_stream = %name, %shard, %first, %last, "{count} records are lost, because there is neither a backup nor a failureStream: {condition}");
    }
    status.record_failure(now, message, true);
    pipeline.status.record_refusal(condition, count, Some(span.last.sequence_number), now);
}

/// Returns the size of the stored record.
async fn put_first_that_fits(
    pipeline: &Pipeline,
    stream: &str,
    records: &[StreamRecord],
) -> Result<usize, String> {
    for record in records {
        match pipeline.context.streams.put(stream, std::slice::from_ref(record)).await.remove(0) {
            Ok(()) => return Ok(record.data.len()),
            Err(StreamError::TooLarge(_)) => {}
            Err(StreamError::Busy(why) | StreamError::Unavailable(why)) => {
                return Err(format!("failureStream: {why}"));
            }
        }
    }
    Err("failureStream: the failure record is too large".to_owned())
}

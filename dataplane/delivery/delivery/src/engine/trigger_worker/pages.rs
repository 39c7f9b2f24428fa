//! Reads and filters the records for a function.

use std::sync::Arc;
use std::time::Duration;

use consumer::ShardCursor;
use function_events::Schedule;
use futures_util::{Stream, stream};
use model::{DeliveryRecord, Offset, Shard, UnixMillis};
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use crate::engine::pipeline::Pipeline;
use crate::engine::trigger::Trigger;
use crate::engine::worker::{
    IDLE_READ_WAIT, READ_BYTES_MAX, READ_WAIT, WorkerEnd, delivery_record,
};

/// In an event, even an empty record has about this size.
const RECORD_BYTES_MIN: usize = 512;
/// Covers the time from a record's timestamp to its commit, and the difference between the clocks of two pods.
const WATERMARK_DELAY: Duration = Duration::from_secs(2);

/// The result of one read.
pub(super) struct Page {
    records: Vec<DeliveryRecord>,
    end: Offset,
    watermark: UnixMillis,
}

impl Page {
    pub(super) fn add_to(self, schedule: &mut Schedule) {
        schedule.add(self.records, self.end, self.watermark, Instant::now().into_std());
    }
}

/// Ends with the shard.
pub(super) fn read_all(
    pipeline: &Pipeline,
    trigger: &Arc<Trigger>,
    shard: &Shard,
    cursor: ShardCursor,
) -> impl Stream<Item = Result<Page, WorkerEnd>> {
    // Reads without records move the watermark, which ends the tumbling window of the last record.
    let window = trigger.settings.rules.tumbling_window;
    stream::unfold((cursor, None), move |(mut cursor, mut window_end)| async move {
        let wait = if window_end.is_some() { READ_WAIT } else { IDLE_READ_WAIT };
        let page = read(pipeline, trigger, shard, &mut cursor, wait).await.transpose()?;
        if let Ok(Page { records, watermark, .. }) = &page {
            let of_last = records
                .last()
                .zip(window)
                .map(|(it, window)| it.origin.arrival.saturating_add(window));
            window_end = of_last.or(window_end).filter(|end| watermark < end);
        }
        Some((page, (cursor, window_end)))
    })
}

async fn read(
    pipeline: &Pipeline,
    trigger: &Arc<Trigger>,
    shard: &Shard,
    cursor: &mut ShardCursor,
    wait: Duration,
) -> Result<Option<Page>, WorkerEnd> {
    let (start, started) = (cursor.next(), pipeline.context.clock.now());
    let bytes_max = pipeline.context.memory.allowance().min(READ_BYTES_MAX);
    let records_max =
        (bytes_max / RECORD_BYTES_MIN).max(trigger.settings.rules.batch_size as usize);
    let reply = cursor.read(bytes_max, records_max, wait).await?;
    let mut records =
        Vec::from_iter(reply.owned_records().map(|record| delivery_record(shard, record)));
    let is_current = reply.progress.commit_end <= cursor.next();
    drop(reply);
    pipeline.report_expired(shard.id, cursor.take_expired());
    if cursor.next() == start && cursor.is_at_end() {
        return Ok(None);
    }
    let watermark = match records.last() {
        Some(last) => last.origin.arrival,
        None if is_current => started.saturating_sub(WATERMARK_DELAY),
        None => UnixMillis(0),
    };
    if !trigger.takes_all() && !records.is_empty() {
        let trigger = Arc::clone(trigger);
        let selected = spawn_blocking(move || trigger.select(records)).await;
        let (selected, dropped) =
            selected.map_err(|error| WorkerEnd::FailedWindow(error.to_string()))?;
        pipeline.metrics.dropped.inc_by(dropped as u64);
        records = selected;
    }
    Ok(Some(Page { records, end: cursor.next(), watermark }))
}

//! A window: a range of a shard's records that is processed and delivered as a whole.

mod batch;
pub(crate) mod dry_run;
mod load;
mod partitions;
mod refused;
#[cfg(test)]
mod tests;
mod uploads;

use std::sync::Arc;

use connectors::Transformer;
use delivery_core::objects::{ErrorOutputType, KeyError, PartitionKeys, Refusal};
use model::{DeliveryRecord, Origin, UnixMillis};
use processing::{Failed, FailureCode, Failures, KeyedItem, Outcome, Processor, StartError};
use tokio::task::JoinError;
use tokio::time::Instant;

use super::compaction::Mark;
use super::memory::MemoryHolder;
use super::objects::{
    FillError, FullObject, ObjectContent, ObjectOutput, ObjectSeries, PushError, WindowId,
};
use super::pipeline::{Output, Pipeline};
use super::retry;
use super::status::ShardStatus;
use batch::BatchBuffer;
use load::UnloadedObjects;
use partitions::{ObjectLimits, Partitions};
use refused::{Document, RefusedObjects};
use uploads::Uploads;

/// The size of a document about a refused record, without the record.
const DOCUMENT_BYTES: usize = 1_024;

/// Why a window cannot be delivered now. Its records have to be read again.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WindowError {
    #[error(transparent)]
    Fill(#[from] FillError),
    #[error(transparent)]
    Start(#[from] StartError),
    /// The object may exist in its bucket nevertheless.
    #[error("object upload crashed")]
    Upload(#[from] JoinError),
    /// The delivery waits until the prefix is corrected.
    #[error("invalid key for an object in the backup")]
    Key(#[source] KeyError),
    /// The delivery waits until the prefix is corrected.
    #[error("invalid key for a manifest")]
    Manifest(#[source] KeyError),
}

pub(crate) struct Window {
    pipeline: Arc<Pipeline>,
    status: Arc<ShardStatus>,
    id: WindowId,
    /// The first record that was read.
    first: Option<Origin>,
    waiting: WaitingRecords,
    partitions: Partitions,
    unloaded: UnloadedObjects,
    batch: BatchBuffer,
    refused: RefusedObjects,
    /// Copies of source records, for [`Output::Copies`].
    copies: ObjectSeries,
    uploads: Uploads,
    has_reported_loss: bool,
    memory: Option<MemoryHolder>,
}

#[derive(Default)]
struct WaitingRecords {
    records: Vec<DeliveryRecord>,
    bytes: usize,
    since: Option<Instant>,
}

impl Window {
    pub(crate) fn new(pipeline: &Arc<Pipeline>, status: Arc<ShardStatus>, id: WindowId) -> Window {
        Window {
            pipeline: Arc::clone(pipeline),
            status,
            id,
            first: None,
            waiting: WaitingRecords::default(),
            partitions: Partitions::default(),
            unloaded: UnloadedObjects::default(),
            batch: BatchBuffer::default(),
            refused: RefusedObjects::default(),
            copies: ObjectSeries::default(),
            uploads: Uploads::default(),
            has_reported_loss: false,
            memory: None,
        }
    }

    /// The arrival time of the oldest record.
    pub(crate) fn oldest(&self) -> Option<UnixMillis> {
        self.first.map(|first| first.arrival)
    }

    /// True when [`add_records`](Self::add_records) may deliver some of the window's records, so that the end of the window
    /// has to be stored first.
    pub(crate) fn may_deliver(&self, records: &[DeliveryRecord]) -> bool {
        let pipeline = &self.pipeline;
        let becomes = |record: &DeliveryRecord| pipeline.processor.bytes_max(&record.data);
        let coming: usize = records.iter().map(becomes).sum();
        let largest = self.series().map(ObjectSeries::source_bytes).max().unwrap_or(0);
        let largest = largest.max(self.batch.bytes());
        // Documents contain refused records as Base64.
        let documents = 2 * coming + DOCUMENT_BYTES * records.len();
        // A record may be split into as many records as it has bytes.
        let count = self.batch.len() + records.len() + coming;
        pipeline.processor.expands()
            || pipeline.transformer.is_some()
            || pipeline.buffer_bytes <= largest + self.waiting.bytes + documents
            || pipeline.output.sink().is_some_and(|sink| sink.records_max() <= count)
    }

    /// True when the window has to end. After a crash all of its batches are delivered again, so it ends after
    /// the first batch. It also ends when it exceeds its share of the memory.
    pub(crate) fn is_over(&self) -> bool {
        self.batch.has_begun() || self.is_large()
    }

    fn is_large(&self) -> bool {
        let objects: usize = self.series().map(ObjectSeries::memory_bytes).sum();
        let records = self.waiting.records.len() + self.batch.len();
        let held = objects
            + self.uploads.bytes()
            + self.waiting.bytes
            + self.batch.bytes()
            + records * size_of::<DeliveryRecord>();
        self.pipeline.context.memory.allowance() < held
    }

    fn series(&self) -> impl Iterator<Item = &ObjectSeries> {
        self.partitions.series().chain(self.refused.series()).chain([&self.copies])
    }

    /// The fast path of [`add_records`](Self::add_records): adds records straight from the log to the current object, as long as they
    /// need no processing and cause no upload. Returns their number. The others must go through `add_records`.
    pub(crate) fn add_unprocessed<'a>(
        &mut self,
        records: impl Iterator<Item = &'a [u8]>,
    ) -> Result<usize, WindowError> {
        let Pipeline { processor, buffer_bytes, metrics, .. } = &*self.pipeline;
        let Some(series) = self.partitions.unpartitioned() else { return Ok(0) };
        let unchanged = records.take_while(|data| processor.leaves_unchanged(data));
        let count = series.extend(unchanged, *buffer_bytes)?;
        metrics.succeed_processing.inc_by(count as u64);
        if self.partitions.converter.is_some() {
            metrics.succeed_conversion.inc_by(count as u64);
        }
        Ok(count)
    }

    /// Adds records to the window. Starts the upload of full objects, and delivers full batches.
    pub(crate) async fn add_records(
        &mut self,
        records: Vec<DeliveryRecord>,
    ) -> Result<(), WindowError> {
        let pipeline = Arc::clone(&self.pipeline);
        self.memory.get_or_insert_with(|| pipeline.context.memory.hold());
        if self.first.is_none()
            && let Some(columns) = pipeline.output.columns()
        {
            let converter = retry::converter(&pipeline.context, &self.status, columns).await;
            self.partitions.converter = Some(converter);
        }
        self.first = self.first.or(records.first().map(|record| record.origin));
        if let Output::Copies(to) = &pipeline.output {
            return self.copy(to, &records).await;
        }
        if pipeline.transformer.is_none() {
            return self.process(records).await;
        }
        self.waiting.since.get_or_insert_with(Instant::now);
        self.waiting.bytes += records.iter().map(|record| record.data.len()).sum::<usize>();
        self.waiting.records.extend(records);
        self.call_if_due().await
    }

    /// Calls the transformer if the waiting records are large enough, or have waited long enough.
    pub(crate) async fn call_if_due(&mut self) -> Result<(), WindowError> {
        let (Some(transformer), Some(since)) = (&self.pipeline.transformer, self.waiting.since)
        else {
            return Ok(());
        };
        let is_due = transformer.call_bytes() <= self.waiting.bytes
            || transformer.interval() <= since.elapsed();
        if is_due { self.process_waiting().await } else { Ok(()) }
    }

    async fn process_waiting(&mut self) -> Result<(), WindowError> {
        let waiting = std::mem::take(&mut self.waiting);
        self.process(waiting.records).await
    }

    /// Delivers the rest. After this returns, all records of the window are delivered or in the backup.
    pub(crate) async fn finish(mut self) -> Result<(), WindowError> {
        self.process_waiting().await?;
        self.deliver_batch().await?;
        let pipeline = Arc::clone(&self.pipeline);
        if let Some(to) = pipeline.output.objects() {
            for mut series in self.partitions.take() {
                if let Some(object) = series.end(to)? {
                    self.upload_records(object).await?;
                }
            }
        }
        self.upload_refused().await?;
        if let Output::Copies(to) = &pipeline.output
            && let Some(object) = self.copies.end(to)?
        {
            self.upload_to_backup(object).await?;
        }
        self.uploads.finish().await?;
        let oldest = self.oldest();
        self.unloaded.load(&pipeline, &self.status, self.id, oldest).await
    }

    async fn copy(
        &mut self,
        to: &ObjectOutput,
        records: &[DeliveryRecord],
    ) -> Result<(), WindowError> {
        let none = PartitionKeys::default();
        for record in records {
            let data = (&record.data[..], record.origin.arrival);
            let pushed = self.copies.push(to, ObjectContent::Copies, self.id, &none, data)?;
            if let Err(PushError::Key(error)) = pushed {
                return Err(WindowError::Key(error));
            }
            if let Some(object) = self.copies.end_if_full(to, self.pipeline.buffer_bytes)? {
                self.upload_to_backup(object).await?;
            }
        }
        Ok(())
    }

    /// Processes records in groups that are small enough for the results to fit into memory.
    async fn process(&mut self, records: Vec<DeliveryRecord>) -> Result<(), WindowError> {
        let allowance = self.pipeline.context.memory.allowance();
        let (mut some, mut bytes_max) = (Vec::with_capacity(records.len()), 0);
        for record in records {
            let becomes = self.pipeline.processor.bytes_max(&record.data);
            if !some.is_empty() && allowance < bytes_max + becomes {
                self.process_some(std::mem::take(&mut some)).await?;
                bytes_max = 0;
            }
            bytes_max += becomes;
            some.push(record);
        }
        self.process_some(some).await
    }

    async fn process_some(&mut self, records: Vec<DeliveryRecord>) -> Result<(), WindowError> {
        if records.is_empty() {
            return Ok(());
        }
        let pipeline = Arc::clone(&self.pipeline);
        let prepared = run_step(&pipeline, records, |processor, records| {
            let prepared = processor.prepare(records);
            let mut transformed = processor.transform_in_place(prepared.passed)?;
            transformed.dropped += prepared.dropped;
            transformed.failed.splice(..0, prepared.failed);
            Ok(transformed)
        });
        let Outcome { mut passed, failed, dropped } = prepared.await?;
        self.back_up_failed(failed).await?;
        pipeline.metrics.dropped.inc_by(dropped as u64);
        if let Some(transformer) = &pipeline.transformer {
            let called = transformer.call(passed).await;
            self.back_up_failed(called.failed).await?;
            pipeline.metrics.dropped.inc_by(called.dropped as u64);
            passed = called.passed;
        }
        let finished = run_step(&pipeline, passed, Processor::finish).await?;
        self.back_up_failed(finished.failed).await?;
        pipeline.metrics.succeed_processing.inc_by(finished.records.len() as u64);
        // Several parts of one source record may fail. The backup gets one document for the record.
        let mut failed = Failures::default();
        for keyed in finished.records {
            self.output(keyed, &mut failed).await?;
        }
        self.back_up_failed(failed.into_all()).await
    }

    /// Adds a processed record to its object, or to the batch.
    async fn output(&mut self, keyed: KeyedItem, failed: &mut Failures) -> Result<(), WindowError> {
        let pipeline = Arc::clone(&self.pipeline);
        let KeyedItem { item, query_keys } = keyed;
        let Some(to) = pipeline.output.objects() else {
            self.batch.push(item);
            return self.deliver_batch_if_full().await;
        };
        let keys = partitions::keys(&item, query_keys, pipeline.partitions_max);
        let Pipeline { buffer_bytes, partitions_max, metrics, .. } = &*pipeline;
        let limits = ObjectLimits { buffer_bytes: *buffer_bytes, partitions_max: *partitions_max };
        let (full, accepted) = self.partitions.push(to, limits, self.id, &keys, &item)?;
        if let Some(object) = full {
            self.upload_records(object).await?;
        }
        match accepted {
            Ok(()) => {
                let is_converted = self.partitions.converter.is_some();
                metrics.succeed_conversion.inc_by(u64::from(is_converted));
            }
            Err((code, message)) => {
                match code {
                    FailureCode::PartitionsExceeded => metrics.partitions_exceeded.inc(),
                    FailureCode::ConversionParse | FailureCode::ConversionMalformed => {
                        metrics.failed_conversion.inc()
                    }
                    _ => 0,
                };
                failed.push(item.fail(code, message));
            }
        }
        Ok(())
    }

    /// Writes documents about records whose processing failed.
    async fn back_up_failed(&mut self, failed: Vec<Failed>) -> Result<(), WindowError> {
        let pipeline = Arc::clone(&self.pipeline);
        let converter = self.partitions.converter.clone();
        for failed in failed {
            pipeline.metrics.failed_processing.inc_by(failed.records as u64);
            let refusal = match ErrorOutputType::from(failed.code) {
                ErrorOutputType::FormatConversionFailed => {
                    let columns = pipeline.output.columns().zip(converter.as_deref());
                    let table = columns.and_then(|(columns, converter)| columns.table(converter));
                    Refusal::FormatConversion { table }
                }
                _ => Refusal::Processing {
                    lambda_arn: pipeline.transformer.as_ref().and_then(Transformer::function_arn),
                },
            };
            let now = pipeline.context.clock.now();
            let (code, last) = (failed.code.as_str(), Some(failed.origin.sequence_number));
            pipeline.status.record_refusal(code, failed.records as u64, last, now);
            self.back_up(Document::of_failed(&failed, refusal, now)).await?;
        }
        Ok(())
    }

    /// Adds a document to an object in the backup.
    async fn back_up(&mut self, document: Document) -> Result<(), WindowError> {
        let pipeline = Arc::clone(&self.pipeline);
        let Some(to) = &pipeline.errors else {
            pipeline.metrics.lost.inc();
            if !std::mem::replace(&mut self.has_reported_loss, true) {
                let (stream, shard) = (&pipeline.name, self.id.shard);
                let why = document.output.name();
                tracing::warn!(delivery_stream = %stream, %shard, "refused records are lost because the backup is switched off: {why}");
            }
            return Ok(());
        };
        let sink = pipeline.output.sink();
        let first_number = || match sink.is_some_and(|sink| sink.needs_backup_first()) {
            // An earlier run of this window may have refused other records. A random number keeps its objects
            // from being replaced.
            true => (f64::from(u32::MAX / 2) * (pipeline.context.random)()) as u32,
            false => 0,
        };
        let buffer_bytes = pipeline.buffer_bytes;
        let full = self.refused.push(to, self.id, document, first_number, buffer_bytes)?;
        match full.map_err(WindowError::Key)? {
            Some(object) => self.upload_to_backup(object).await,
            None => Ok(()),
        }
    }

    async fn upload_refused(&mut self) -> Result<(), WindowError> {
        let pipeline = Arc::clone(&self.pipeline);
        let Some(to) = &pipeline.errors else { return Ok(()) };
        for object in self.refused.end(to)? {
            self.upload_to_backup(object).await?;
        }
        Ok(())
    }

    async fn upload_to_backup(&mut self, object: FullObject) -> Result<(), WindowError> {
        let metrics = self.pipeline.metrics.backup.clone();
        Ok(self.uploads.start(&self.pipeline, &self.status, object, metrics, None).await?)
    }

    async fn upload_records(&mut self, object: FullObject) -> Result<(), WindowError> {
        if let Output::Tables(..) = &self.pipeline.output {
            self.unloaded.push(&object);
        }
        let metrics = self.pipeline.metrics.objects.clone();
        let WindowId { stream_uid: uid, shard, start, .. } = self.id;
        let mark = Some(Mark::Window { uid, shard, start });
        Ok(self.uploads.start(&self.pipeline, &self.status, object, metrics, mark).await?)
    }

    async fn deliver_batch_if_full(&mut self) -> Result<(), WindowError> {
        let Some(sink) = self.pipeline.output.sink() else { return Ok(()) };
        let is_full = self.pipeline.buffer_bytes <= self.batch.bytes()
            || sink.records_max() <= self.batch.len();
        if is_full { self.deliver_batch().await } else { Ok(()) }
    }

    async fn deliver_batch(&mut self) -> Result<(), WindowError> {
        let pipeline = Arc::clone(&self.pipeline);
        let Some(sink) = pipeline.output.sink() else { return Ok(()) };
        let bytes = self.batch.bytes();
        let Some(batch) = self.batch.take(self.id, self.first) else { return Ok(()) };
        if sink.needs_backup_first() {
            self.upload_refused().await?;
            self.uploads.finish().await?;
        }
        let count = batch.records.len();
        let (context, status) = (&pipeline.context, &self.status);
        let undelivered = retry::deliver(context, status, &**sink, batch, pipeline.retry_for).await;
        let metrics = &pipeline.metrics.delivery;
        let refused_bytes: usize = undelivered.iter().map(|it| it.record.data.len()).sum();
        metrics.bytes.inc_by((bytes - refused_bytes) as u64);
        metrics.records.inc_by((count - undelivered.len()) as u64);
        metrics.success.inc_by(u64::from(undelivered.len() < count));
        for undelivered in &undelivered {
            let last = Some(undelivered.record.origin.sequence_number);
            pipeline.status.record_refusal(
                &undelivered.failure.code,
                1,
                last,
                undelivered.last_attempt,
            );
            self.back_up(Document::of_undelivered(undelivered, &**sink)).await?;
        }
        Ok(())
    }
}

/// Runs a processing step, on a thread for blocking work if the step may take long.
async fn run_step<I: Send + 'static, O: Send + 'static>(
    pipeline: &Arc<Pipeline>,
    input: I,
    step: impl FnOnce(&Processor, I) -> Result<O, StartError> + Send + 'static,
) -> Result<O, WindowError> {
    if pipeline.processor.is_quick() {
        return Ok(step(&pipeline.processor, input)?);
    }
    let pipeline = Arc::clone(pipeline);
    let done = tokio::task::spawn_blocking(move || step(&pipeline.processor, input)).await;
    Ok(done.unwrap_or_else(|failure| std::panic::resume_unwind(failure.into_panic()))?)
}

//! Takes one record through the steps of a window, without a connection and without a write.
//!
//! Gateways run it for all accounts, so it has much smaller limits than a delivery.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use model::DeliveryRecord;
use processing::{
    Failed, Item, KeyedItem, Outcome, Processor, TransformKind, UserRecord, deaggregate,
};

use super::WindowError;
use super::partitions::{self, ObjectLimits, Partitions};
use crate::columns::Columns;
use crate::engine::objects::WindowId;
use crate::engine::pipeline::Output;

/// The largest record that a step of a dry run takes.
pub const DRY_RUN_BYTES_MAX: usize = 256 << 10;
const RESULTS_MAX: usize = 20;
/// A result has only the start of its data.
const RESULT_BYTES_MAX: usize = 16 << 10;
/// No further step begins after this time.
const TIME_MAX: Duration = Duration::from_secs(2);

/// What becomes of a record.
#[derive(Debug, Default)]
pub struct DryRun {
    pub results: Vec<DryRunResult>,
    /// The number of control messages, and of records that a program or a filter has left out.
    pub dropped: usize,
    /// True if a limit has ended the dry run before the last part of the record.
    pub is_incomplete: bool,
}

/// One of the records that are made of a source record.
#[derive(Debug, PartialEq, Eq)]
pub enum DryRunResult {
    /// The record goes to the destination. An object store gets it in an object with a key like this.
    Passed { data: DataStart, object_key: Option<String> },
    /// The record goes to a function or a webhook, which a dry run does not call.
    Sent { data: DataStart },
    /// The record goes to the backup.
    Refused { code: &'static str, message: String },
}

#[derive(Debug, PartialEq, Eq)]
pub struct DataStart {
    pub start: Bytes,
    /// The size of the whole data.
    pub bytes: usize,
}

/// The parts of a pipeline that a dry run uses.
pub(crate) struct Steps {
    /// It must not split records of KPL, because the dry run takes their parts one by one.
    pub(crate) processor: Processor,
    pub(crate) from_stream: bool,
    pub(crate) output: Output,
    pub(crate) partitions_max: Option<usize>,
    pub(crate) window: WindowId,
}

impl Steps {
    pub(crate) fn run(mut self, record: DeliveryRecord) -> Result<DryRun, WindowError> {
        self.processor.divide_limits(processing::GATEWAY_LIMITS_DIVISOR);
        let deaggregates = match &self.output {
            Output::Function(trigger) => trigger.settings.deaggregates,
            _ => self.from_stream,
        };
        let parts = deaggregates.then(|| deaggregate(&record.data)).flatten();
        let origin = record.origin;
        let part =
            |UserRecord { partition_key, data }| DeliveryRecord { data, partition_key, origin };
        let records = parts.map_or(vec![record], |parts| parts.into_iter().map(part).collect());
        let mut run = Run { steps: &self, found: DryRun::default(), started: Instant::now() };
        for record in records {
            if run.takes(&record.data) {
                run.prepare(record)?;
            }
        }
        Ok(run.found)
    }
}

struct Run<'a> {
    steps: &'a Steps,
    found: DryRun,
    started: Instant,
}

impl Run<'_> {
    /// False if a step with this data would exceed a limit.
    fn takes(&mut self, data: &[u8]) -> bool {
        let is_within = self.found.results.len() < RESULTS_MAX
            && data.len() <= DRY_RUN_BYTES_MAX
            && self.started.elapsed() < TIME_MAX;
        self.found.is_incomplete |= !is_within;
        is_within
    }

    fn prepare(&mut self, record: DeliveryRecord) -> Result<(), WindowError> {
        if matches!(&self.steps.output, Output::Function(it) if !it.filters.pass(&record)) {
            self.found.dropped += 1;
            return Ok(());
        }
        for item in self.passed(self.steps.processor.prepare(vec![record])) {
            if self.takes(&item.record.data) {
                self.transform(item)?;
            }
        }
        Ok(())
    }

    fn transform(&mut self, item: Item) -> Result<(), WindowError> {
        let processor = &self.steps.processor;
        if processor.transform() == TransformKind::Call {
            self.found.results.push(DryRunResult::Sent { data: DataStart::of(&item) });
            return Ok(());
        }
        for item in self.passed(processor.transform_in_place(vec![item])?) {
            if self.takes(&item.record.data) {
                let finished = processor.finish(vec![item])?;
                self.refuse(finished.failed);
                finished.records.into_iter().try_for_each(|keyed| self.output(keyed))?;
            }
        }
        Ok(())
    }

    fn output(&mut self, KeyedItem { item, query_keys }: KeyedItem) -> Result<(), WindowError> {
        let Steps { output, partitions_max, window, .. } = self.steps;
        let mut object_key = None;
        if let Some(to) = output.objects() {
            let mut objects = Partitions::default();
            if let Some(Columns::Configured(converter)) = output.columns() {
                objects.converter = Some(Arc::clone(converter));
            }
            let keys = partitions::keys(&item, query_keys, *partitions_max);
            // Each record completes its object.
            let limits = ObjectLimits { buffer_bytes: 0, partitions_max: *partitions_max };
            match objects.push(to, limits, *window, &keys, &item)? {
                (object, Ok(())) => object_key = object.map(|object| object.key),
                (_, Err((code, message))) => {
                    self.refuse(vec![item.fail(code, message)]);
                    return Ok(());
                }
            }
        }
        self.found.results.push(DryRunResult::Passed { data: DataStart::of(&item), object_key });
        Ok(())
    }

    fn passed(&mut self, Outcome { passed, failed, dropped }: Outcome) -> Vec<Item> {
        self.found.dropped += dropped;
        self.refuse(failed);
        passed
    }

    fn refuse(&mut self, failed: Vec<Failed>) {
        let result = |Failed { code, message, .. }| DryRunResult::Refused {
            code: code.as_str(),
            message: connectors::text::shorten(&message),
        };
        self.found.results.extend(failed.into_iter().map(result));
    }
}

impl DataStart {
    fn of(item: &Item) -> DataStart {
        let data = &item.record.data;
        // A slice would keep all of the data in memory.
        let start = Bytes::copy_from_slice(&data[..data.len().min(RESULT_BYTES_MAX)]);
        DataStart { start, bytes: data.len() }
    }
}

#[cfg(test)]
mod tests;

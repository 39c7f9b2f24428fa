//! A function as the destination of a pipeline.

use std::sync::Arc;

use bytes::Bytes;
use connectors::{CallPermit, FailureCause, Function, Store};
use function_events::{CallResult, Filters, Mapping, Task};
use model::{DeliveryRecord, Origin, ShardId};
use processing::{UserRecord, deaggregate};
use resource_rules::delivery::FunctionSettings;

pub(crate) struct Trigger {
    pub(crate) settings: FunctionSettings,
    pub(crate) function: Function,
    pub(crate) mapping: Mapping,
    pub(crate) filters: Filters,
    /// `None` if discarded records are lost.
    pub(crate) on_failure: Option<FailureDestination>,
}

pub(crate) enum FailureDestination {
    Bucket { store: Arc<dyn Store>, prefix: String },
    Stream(String),
}

impl Trigger {
    /// True if [`select`](Self::select) would return all records as they are.
    pub(crate) fn takes_all(&self) -> bool {
        self.filters.is_empty() && !self.settings.deaggregates
    }

    /// Returns the records for the function, and the number of those that the filters drop. It blocks the thread.
    pub(crate) fn select(&self, mut records: Vec<DeliveryRecord>) -> (Vec<DeliveryRecord>, usize) {
        if self.settings.deaggregates {
            records = records.into_iter().flat_map(user_records).collect();
        }
        let count = records.len();
        records.retain(|record| self.filters.pass(record));
        let dropped = count - records.len();
        if 0 < dropped {
            // Slices would keep the dropped records in memory.
            for record in &mut records {
                record.data = Bytes::copy_from_slice(&record.data);
                record.partition_key = Bytes::copy_from_slice(&record.partition_key);
            }
        }
        (records, dropped)
    }

    /// Calls the function once.
    pub(crate) async fn call(&self, permit: CallPermit, shard: ShardId, task: &Task) -> CallResult {
        let failure = match self.function.call_with(permit, self.mapping.event(shard, task)).await {
            Ok(body) => return CallResult::of_response(&body, task, &self.settings.rules),
            Err(failure) => failure,
        };
        let message = failure.message;
        match failure.cause {
            FailureCause::Function => CallResult::Failed(format!("the function failed: {message}")),
            FailureCause::TooLarge => {
                CallResult::TooLarge(format!("the event is too large for the function: {message}"))
            }
            FailureCause::LostConnection => {
                CallResult::LostConnection(format!("the function did not answer: {message}"))
            }
            FailureCause::Unreachable => {
                CallResult::Unreachable(format!("cannot reach the function: {message}"))
            }
        }
    }
}

fn user_records(record: DeliveryRecord) -> Vec<DeliveryRecord> {
    let Some(parts) = deaggregate(&record.data) else { return vec![record] };
    let numbered = |(sub, UserRecord { partition_key, data })| DeliveryRecord {
        data,
        partition_key,
        origin: Origin { sub, ..record.origin },
    };
    (0..).zip(parts).map(numbered).collect()
}

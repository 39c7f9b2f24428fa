//! The metrics of the service, with the names of CloudWatch: `IncomingBytes` is `aws_kinesis_IncomingBytes_total` here,
//! with the dimension `StreamName` as a label.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use aws_protocol::{ApiError, ErrorCode};
use catalog::{ShardMetric, Stream};
use model::{ShardId, StreamName};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
#[expect(non_snake_case, reason = "CloudWatch's dimension, letter for letter")]
struct StreamLabels {
    StreamName: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct OperationLabels {
    operation: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ErrorLabels {
    operation: &'static str,
    code: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
#[expect(non_snake_case, reason = "CloudWatch's dimensions, letter for letter")]
struct ShardLabels {
    StreamName: String,
    ShardId: String,
}

type ByStream = Family<StreamLabels, Counter>;

/// The metrics of the service. Clones share the counters.
#[derive(Clone)]
pub struct Metrics {
    seconds: Family<OperationLabels, Histogram>,
    errors: Family<ErrorLabels, Counter>,
    unchecked_writes: Counter,
    replayed_records: Counter,
    incoming_bytes: ByStream,
    incoming_records: ByStream,
    put_record_success: ByStream,
    put_records_success: ByStream,
    put_records_total: ByStream,
    put_records_successful: ByStream,
    put_records_failed: ByStream,
    put_records_throttled: ByStream,
    get_records_bytes: ByStream,
    get_records_records: ByStream,
    get_records_success: ByStream,
    write_exceeded: ByStream,
    read_exceeded: ByStream,
    subscribe_success: ByStream,
    subscribe_exceeded: ByStream,
    events: ByStream,
    events_bytes: ByStream,
    events_records: ByStream,
    events_behind: Family<StreamLabels, Gauge>,
    by_shard: PerShardMetrics,
}

/// The metrics for each shard that EnableEnhancedMonitoring enables.
#[derive(Clone)]
struct PerShardMetrics {
    /// In the order of [`ShardMetric::NAMES`]. The counter of the iterator age is unused.
    counters: [Family<ShardLabels, Counter>; ShardMetric::NAMES.len()],
    age: Family<ShardLabels, Gauge>,
    /// The existing time series, for their removal.
    shown: Arc<Mutex<BTreeSet<(StreamName, ShardMetric, ShardId)>>>,
}

impl Metrics {
    /// Creates and registers the metrics.
    #[must_use]
    pub fn register(registry: &mut Registry) -> Metrics {
        let seconds: Family<OperationLabels, Histogram> =
            Family::new_with_constructor(operation_seconds);
        let errors = Family::default();
        registry.register(
            "leat_api_operation_seconds",
            "Duration of operations, without reading the request and sending the response",
            seconds.clone(),
        );
        registry.register(
            "leat_api_errors",
            "Operations that returned an error, by AWS error code",
            errors.clone(),
        );
        let unchecked_writes = Counter::default();
        registry.register(
            "leat_api_unchecked_writes",
            "Requests that counted as new, because a recently closed shard did not answer",
            unchecked_writes.clone(),
        );
        let replayed_records = Counter::default();
        registry.register(
            "leat_api_replayed_records",
            "Records that one of Leat's writers sent again after a crash, and that were skipped",
            replayed_records.clone(),
        );
        let registry = registry.sub_registry_with_prefix("aws_kinesis");
        let events_behind = Family::default();
        registry.register(
            "SubscribeToShardEvent_MillisBehindLatest",
            "Lag of the last event in milliseconds, 0 at the newest record",
            events_behind.clone(),
        );
        let by_shard = PerShardMetrics::register(registry);
        let mut add = |name: &str, help: &str| {
            let family = ByStream::default();
            registry.register(name, help, family.clone());
            family
        };
        Metrics {
            seconds,
            errors,
            unchecked_writes,
            replayed_records,
            events_behind,
            by_shard,
            incoming_bytes: add("IncomingBytes", "Bytes of data and partition keys written"),
            incoming_records: add("IncomingRecords", "Records written"),
            put_record_success: add("PutRecord_Success", "PutRecord calls that succeeded"),
            put_records_success: add(
                "PutRecords_Success",
                "PutRecords calls with at least one written record",
            ),
            put_records_total: add("PutRecords_TotalRecords", "Records in PutRecords calls"),
            put_records_successful: add(
                "PutRecords_SuccessfulRecords",
                "Records written by PutRecords calls",
            ),
            put_records_failed: add(
                "PutRecords_FailedRecords",
                "Records in PutRecords calls that failed with an internal error",
            ),
            put_records_throttled: add(
                "PutRecords_ThrottledRecords",
                "Records in PutRecords calls that were throttled",
            ),
            get_records_bytes: add("GetRecords_Bytes", "Bytes of data read by GetRecords calls"),
            get_records_records: add("GetRecords_Records", "Records read by GetRecords calls"),
            get_records_success: add("GetRecords_Success", "GetRecords calls that succeeded"),
            write_exceeded: add(
                "WriteProvisionedThroughputExceeded",
                "Records that were throttled",
            ),
            read_exceeded: add(
                "ReadProvisionedThroughputExceeded",
                "GetRecords calls that were throttled",
            ),
            subscribe_success: add(
                "SubscribeToShard_Success",
                "SubscribeToShard calls that succeeded",
            ),
            subscribe_exceeded: add(
                "SubscribeToShard_RateExceeded",
                "SubscribeToShard calls refused because another subscription had just started",
            ),
            events: add("SubscribeToShardEvent_Success", "Events with records"),
            events_bytes: add("SubscribeToShardEvent_Bytes", "Bytes of data sent to subscribers"),
            events_records: add("SubscribeToShardEvent_Records", "Records sent to subscribers"),
        }
    }

    pub(crate) fn count_unchecked_write(&self) {
        self.unchecked_writes.inc();
    }

    pub(crate) fn count_replayed_record(&self) {
        self.replayed_records.inc();
    }

    pub(crate) fn observe_call(
        &self,
        operation: &'static str,
        elapsed: Duration,
        error: Option<&ApiError>,
    ) {
        self.seconds.get_or_create(&OperationLabels { operation }).observe(elapsed.as_secs_f64());
        if let Some(error) = error {
            let labels = ErrorLabels { operation, code: error.code.name() };
            self.errors.get_or_create(&labels).inc();
        }
    }

    pub(crate) fn count_put_record(&self, stream: &StreamName, bytes: usize) {
        self.incoming(stream, 1, bytes);
        count(&self.put_record_success, stream, 1);
    }

    pub(crate) fn count_throttled_write(&self, stream: &StreamName) {
        count(&self.write_exceeded, stream, 1);
    }

    /// Counts a PutRecords call. `outcomes` has the size of each record, and its error if it failed.
    pub(crate) fn count_put_records<'a>(
        &self,
        stream: &StreamName,
        outcomes: impl Iterator<Item = (usize, Option<&'a ApiError>)>,
    ) {
        let (mut total, mut put, mut bytes, mut throttled) = (0, 0, 0, 0);
        for (record_bytes, error) in outcomes {
            total += 1;
            match error.map(|error| error.code) {
                None => {
                    put += 1;
                    bytes += record_bytes;
                }
                Some(ErrorCode::ProvisionedThroughputExceededException) => throttled += 1,
                Some(_) => {}
            }
        }
        self.incoming(stream, put, bytes);
        count(&self.put_records_success, stream, u64::from(0 < put));
        count(&self.put_records_total, stream, total);
        count(&self.put_records_successful, stream, put);
        count(&self.put_records_throttled, stream, throttled);
        count(&self.put_records_failed, stream, total - put - throttled);
        count(&self.write_exceeded, stream, throttled);
    }

    pub(crate) fn count_get_records(&self, stream: &StreamName, records: usize, bytes: usize) {
        count(&self.get_records_success, stream, 1);
        count(&self.get_records_records, stream, records as u64);
        count(&self.get_records_bytes, stream, bytes as u64);
    }

    pub(crate) fn count_throttled_read(&self, stream: &StreamName) {
        count(&self.read_exceeded, stream, 1);
    }

    pub(crate) fn count_subscription(&self, stream: &StreamName) {
        count(&self.subscribe_success, stream, 1);
    }

    pub(crate) fn count_refused_subscription(&self, stream: &StreamName) {
        count(&self.subscribe_exceeded, stream, 1);
    }

    /// Counts an event with records.
    pub(crate) fn count_event(
        &self,
        stream: &StreamName,
        records: usize,
        bytes: usize,
        behind: Duration,
    ) {
        count(&self.events, stream, 1);
        count(&self.events_records, stream, records as u64);
        count(&self.events_bytes, stream, bytes as u64);
        let labels = StreamLabels { StreamName: stream.to_string() };
        let millis = i64::try_from(behind.as_millis()).unwrap_or(i64::MAX);
        self.events_behind.get_or_create(&labels).set(millis);
    }

    /// Adds to a metric of a shard, if enhanced monitoring is enabled for it.
    pub(crate) fn count_shard_metric(
        &self,
        stream: &Stream,
        shard: ShardId,
        metric: ShardMetric,
        by: u64,
    ) {
        if stream.settings.shard_metrics.contains(&metric) && by != 0 {
            let labels = self.by_shard.show(stream, shard, metric);
            self.by_shard.counters[metric as usize].get_or_create(&labels).inc_by(by);
        }
    }

    /// Sets the age of the last record that was read, if enhanced monitoring is enabled for it.
    pub(crate) fn set_shard_age(&self, stream: &Stream, shard: ShardId, age: Duration) {
        let metric = ShardMetric::IteratorAgeMilliseconds;
        if stream.settings.shard_metrics.contains(&metric) {
            let labels = self.by_shard.show(stream, shard, metric);
            let millis = i64::try_from(age.as_millis()).unwrap_or(i64::MAX);
            self.by_shard.age.get_or_create(&labels).set(millis);
        }
    }

    /// Removes a metric of all shards of a stream.
    pub(crate) fn remove_shard_metric(&self, stream: &StreamName, metric: ShardMetric) {
        self.by_shard.remove(stream, |shown| shown == metric);
    }

    /// Removes all metrics of a deleted stream, so that the number of time series stays limited.
    pub(crate) fn remove_stream(&self, stream: &StreamName) {
        self.by_shard.remove(stream, |_| true);
        let labels = StreamLabels { StreamName: stream.to_string() };
        for family in self.by_stream() {
            family.remove(&labels);
        }
        self.events_behind.remove(&labels);
    }

    fn incoming(&self, stream: &StreamName, records: u64, bytes: usize) {
        count(&self.incoming_records, stream, records);
        count(&self.incoming_bytes, stream, bytes as u64);
    }

    fn by_stream(&self) -> [&ByStream; 18] {
        [
            &self.incoming_bytes,
            &self.incoming_records,
            &self.put_record_success,
            &self.put_records_success,
            &self.put_records_total,
            &self.put_records_successful,
            &self.put_records_failed,
            &self.put_records_throttled,
            &self.get_records_bytes,
            &self.get_records_records,
            &self.get_records_success,
            &self.write_exceeded,
            &self.read_exceeded,
            &self.subscribe_success,
            &self.subscribe_exceeded,
            &self.events,
            &self.events_bytes,
            &self.events_records,
        ]
    }
}

impl PerShardMetrics {
    fn register(registry: &mut Registry) -> PerShardMetrics {
        let registry = registry.sub_registry_with_prefix("shard");
        let age = Family::default();
        let counters = ShardMetric::NAMES.map(|(name, metric)| {
            let family = Family::default();
            match metric {
                ShardMetric::IteratorAgeMilliseconds => {
                    registry.register(
                        name,
                        "Age of the last record that was read, in milliseconds",
                        age.clone(),
                    );
                }
                _ => registry.register(
                    name,
                    "Like the metric of the stream, for one shard",
                    family.clone(),
                ),
            }
            family
        });
        PerShardMetrics { counters, age, shown: Arc::default() }
    }

    fn show(&self, stream: &Stream, shard: ShardId, metric: ShardMetric) -> ShardLabels {
        self.shown().insert((stream.name.clone(), metric, shard));
        labels(&stream.name, shard)
    }

    fn remove(&self, stream: &StreamName, which: impl Fn(ShardMetric) -> bool) {
        self.shown().retain(|(name, metric, shard)| {
            let is_forgotten = name == stream && which(*metric);
            if is_forgotten {
                self.counters[*metric as usize].remove(&labels(name, *shard));
                if *metric == ShardMetric::IteratorAgeMilliseconds {
                    self.age.remove(&labels(name, *shard));
                }
            }
            !is_forgotten
        });
    }

    fn shown(&self) -> MutexGuard<'_, BTreeSet<(StreamName, ShardMetric, ShardId)>> {
        self.shown.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn labels(stream: &StreamName, shard: ShardId) -> ShardLabels {
    ShardLabels { StreamName: stream.to_string(), ShardId: shard.to_string() }
}

fn operation_seconds() -> Histogram {
    Histogram::new(exponential_buckets(0.000_1, 2.0, 16))
}

fn count(family: &ByStream, stream: &StreamName, by: u64) {
    if by != 0 {
        family.get_or_create(&StreamLabels { StreamName: stream.to_string() }).inc_by(by);
    }
}

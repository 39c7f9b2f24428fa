//! The metrics of tiered storage.

use prometheus_client::encoding::{EncodeLabelSet, EncodeLabelValue};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};

/// Clones share their values.
#[derive(Clone, Debug, Default)]
pub struct Metrics {
    pub(crate) requests: Family<RequestLabels, Counter>,
    pub(crate) request_errors: Family<RequestLabels, Counter>,
    pub(crate) uploaded_bytes: Counter,
    pub(crate) downloaded_bytes: Counter,
    pub read_errors: Counter,
    pub table_errors: Counter,
    pub failing_shards: Gauge,
    pub late_shards: Gauge,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum Operation {
    Put,
    Get,
    List,
    Delete,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct RequestLabels {
    pub(crate) operation: Operation,
}

impl Metrics {
    /// Creates the metrics and registers them under `leat_tier_`.
    #[must_use]
    pub fn register(registry: &mut Registry) -> Metrics {
        let metrics = Metrics::default();
        let Metrics { requests, request_errors, uploaded_bytes, downloaded_bytes, .. } =
            metrics.clone();
        let Metrics { read_errors, table_errors, failing_shards, late_shards, .. } =
            metrics.clone();
        let registry = registry.sub_registry_with_prefix("leat_tier");
        registry.register("requests", "Requests to buckets", requests);
        registry.register("request_errors", "Requests to buckets that failed", request_errors);
        registry.register_with_unit("uploaded", "Sent to buckets", Unit::Bytes, uploaded_bytes);
        registry.register_with_unit(
            "downloaded",
            "Read from buckets",
            Unit::Bytes,
            downloaded_bytes,
        );
        registry.register("read_errors", "Reads of records in buckets that failed", read_errors);
        registry.register(
            "table_errors",
            "Copies and restores of lease tables that failed",
            table_errors,
        );
        registry.register(
            "failing_shards",
            "Shards whose upload or deletion fails",
            failing_shards,
        );
        registry.register("late_shards", "Shards whose uploads are late", late_shards);
        metrics
    }
}

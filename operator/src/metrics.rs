//! The operator's metrics, in the Prometheus format.

use prometheus_client::encoding::{EncodeLabelSet, EncodeLabelValue};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::{Registry, Unit};

use crate::replica_metrics::ReplicaMetrics;

/// Clones share the same values.
#[derive(Clone, Debug)]
pub(crate) struct Metrics {
    pub(crate) reconciles: Family<ReconcileLabels, Counter>,
    pub(crate) reconcile_seconds: Family<KindLabels, Histogram>,
    pub(crate) writes: Family<KindLabels, Counter>,
    pub(crate) leader: Gauge,
    pub(crate) asks: Family<RequestLabels, Counter>,
    pub(crate) replicas: ReplicaMetrics,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum ReconciledKind {
    Stream,
    DeliveryStream,
    AnalyticsApp,
    AnalyticsSnapshot,
    VideoStream,
    LeaseTable,
    FaceCollection,
    PersistentVolumeClaim,
    /// A deleted resource whose data is kept.
    Deleted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum Outcome {
    /// Nothing was written.
    Unchanged,
    Changed,
    /// The resource was changed since it was read. The reconcile is repeated.
    Conflict,
    /// The API server failed or refused a write.
    Failed,
    /// This version cannot read the resource.
    Unreadable,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum RequestedAction {
    Open,
    Inspect,
    Close,
    Remove,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum RequestOutcome {
    Done,
    Refused,
    /// The pod could not be reached or did not reply in time.
    Unreachable,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct ReconcileLabels {
    pub(crate) kind: ReconciledKind,
    pub(crate) outcome: Outcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct KindLabels {
    pub(crate) kind: ReconciledKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct RequestLabels {
    pub(crate) what: RequestedAction,
    pub(crate) outcome: RequestOutcome,
}

impl Metrics {
    /// Creates the metrics and registers them under `leat_operator_`.
    pub(crate) fn register(registry: &mut Registry) -> Metrics {
        let seconds = || Histogram::new(exponential_buckets(0.001, 2.0, 15));
        let metrics = Metrics {
            reconciles: Family::default(),
            reconcile_seconds: Family::new_with_constructor(seconds),
            writes: Family::default(),
            leader: Gauge::default(),
            asks: Family::default(),
            replicas: ReplicaMetrics::default(),
        };
        let registry = registry.sub_registry_with_prefix("leat_operator");
        let m = metrics.clone();
        registry.register("reconciles", "Reconciles, by kind and outcome", m.reconciles);
        let help = "How long a reconcile took";
        registry.register_with_unit("reconcile", help, Unit::Seconds, m.reconcile_seconds);
        registry.register("writes", "Objects written, by the kind they are for", m.writes);
        registry.register("is_leader", "1 when this operator is the leader, else 0", m.leader);
        registry.register("asks", "Requests to pods about shards, by action and outcome", m.asks);
        registry.register_collector(Box::new(m.replicas));
        metrics
    }
}

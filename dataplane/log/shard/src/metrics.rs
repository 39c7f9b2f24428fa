//! The engine's metrics. Every label value comes from an enum.

use prometheus_client::encoding::{EncodeLabelSet, EncodeLabelValue};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::{Registry, Unit};
use shard_log::{PackCandidate, PackOutcome};

use crate::size_metrics::SizeMetrics;

/// Clones share their values.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) shards: Gauge,
    pub(crate) unwritable: Family<UnwritableLabels, Gauge>,
    pub(crate) reopened: Counter,
    pub(crate) commits: Counter,
    pub(crate) committed_records: Counter,
    pub(crate) committed_bytes: Counter,
    pub(crate) duplicate_records: Counter,
    pub(crate) commit_seconds: Histogram,
    pub(crate) commit_bytes: Histogram,
    pub(crate) tail_cuts: Counter,
    pub(crate) lost_records: Counter,
    pub(crate) reads: Counter,
    pub(crate) read_errors: Counter,
    pub(crate) expired_segments_errors: Counter,
    pub(crate) sizes: SizeMetrics,
    pub(crate) packs: PackMetrics,
    pub(crate) replicas: ReplicaMetrics,
}

#[derive(Clone, Debug)]
pub(crate) struct ReplicaMetrics {
    pub(crate) leaders: Gauge,
    pub(crate) elections: Counter,
    pub(crate) leader_changes: Counter,
    pub(crate) followers_behind: Gauge,
    pub(crate) lag_entries: Gauge,
    pub(crate) commit_seconds: Histogram,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum Cause {
    DiskFull,
    /// A write or a sync failed, or the log cannot be opened.
    LogFailed,
    ReadFailed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct UnwritableLabels {
    pub(crate) cause: Cause,
}

impl Metrics {
    /// Creates the metrics and registers them under `leat_shard_`, `leat_pack_` and `leat_replica_`.
    #[must_use]
    pub fn register(registry: &mut Registry) -> Metrics {
        let metrics = Metrics {
            shards: Gauge::default(),
            unwritable: Family::default(),
            reopened: Counter::default(),
            commits: Counter::default(),
            committed_records: Counter::default(),
            committed_bytes: Counter::default(),
            duplicate_records: Counter::default(),
            commit_seconds: Histogram::new(exponential_buckets(0.000_05, 2.0, 16)),
            commit_bytes: Histogram::new(exponential_buckets(1024.0, 4.0, 8)),
            tail_cuts: Counter::default(),
            lost_records: Counter::default(),
            reads: Counter::default(),
            read_errors: Counter::default(),
            expired_segments_errors: Counter::default(),
            sizes: SizeMetrics::register(registry),
            packs: PackMetrics::register(registry),
            replicas: ReplicaMetrics::register(registry),
        };
        let registry = registry.sub_registry_with_prefix("leat_shard");
        registry.register("open", "Shards whose logs are open", metrics.shards.clone());
        registry.register(
            "unwritable",
            "Shards that refuse writes, by cause",
            metrics.unwritable.clone(),
        );
        registry.register("reads", "Reads of records", metrics.reads.clone());
        registry.register("reopened", "Logs reopened after a failure", metrics.reopened.clone());
        registry.register("commits", "Group commits", metrics.commits.clone());
        registry.register(
            "committed_records",
            "Records committed",
            metrics.committed_records.clone(),
        );
        registry.register(
            "duplicate_records",
            "Records that were not stored again, because an earlier attempt had stored them",
            metrics.duplicate_records.clone(),
        );
        registry.register_with_unit(
            "committed",
            "Payload committed, as in the log",
            Unit::Bytes,
            metrics.committed_bytes.clone(),
        );
        registry.register_with_unit(
            "commit",
            "Time of a group commit, durable write",
            Unit::Seconds,
            metrics.commit_seconds.clone(),
        );
        registry.register_with_unit(
            "commit_size",
            "Payload of a group commit",
            Unit::Bytes,
            metrics.commit_bytes.clone(),
        );
        registry.register(
            "torn_tails_cut",
            "Torn tails, never acknowledged, cut at open",
            metrics.tail_cuts.clone(),
        );
        registry.register(
            "lost_records",
            "Records whose segments were missing at the start of a log",
            metrics.lost_records.clone(),
        );
        registry.register("read_errors", "Reads of a log that failed", metrics.read_errors.clone());
        registry.register(
            "trim_errors",
            "Expired segments that could not be removed",
            metrics.expired_segments_errors.clone(),
        );
        metrics
    }
}

impl ReplicaMetrics {
    fn register(registry: &mut Registry) -> ReplicaMetrics {
        let metrics = ReplicaMetrics {
            leaders: Gauge::default(),
            elections: Counter::default(),
            leader_changes: Counter::default(),
            followers_behind: Gauge::default(),
            lag_entries: Gauge::default(),
            commit_seconds: Histogram::new(exponential_buckets(0.000_25, 2.0, 16)),
        };
        let ReplicaMetrics {
            leaders,
            elections,
            leader_changes,
            followers_behind,
            lag_entries,
            commit_seconds,
        } = metrics.clone();
        let registry = registry.sub_registry_with_prefix("leat_replica");
        registry.register("leaders", "Replicas that lead their shard", leaders);
        registry.register("elections", "Elections that replicas have begun", elections);
        registry.register(
            "leader_changes",
            "Times that a replica became the leader",
            leader_changes,
        );
        registry.register("followers_behind", "Followers more than 5 s behind", followers_behind);
        registry.register("lag_entries", "Committed entries that followers lack", lag_entries);
        let help = "Time from a proposal until a majority has it on disk";
        registry.register_with_unit("commit", help, Unit::Seconds, commit_seconds);
        metrics
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct PackMetrics {
    packed: Counter,
    skipped: Counter,
    saved_bytes: Counter,
    pub(crate) errors: Counter,
    pub(crate) waiting: Gauge,
}

impl PackMetrics {
    fn register(registry: &mut Registry) -> PackMetrics {
        let metrics = PackMetrics::default();
        let PackMetrics { packed, skipped, saved_bytes, errors, waiting } = metrics.clone();
        let registry = registry.sub_registry_with_prefix("leat_pack");
        registry.register("segments", "Segments that were packed", packed);
        registry.register("skipped_segments", "Segments that were not worth packing", skipped);
        registry.register_with_unit("saved", "Disk space that was freed", Unit::Bytes, saved_bytes);
        registry.register("errors", "Attempts to pack a segment that failed", errors);
        registry.register("waiting_shards", "Shards that wait for their turn to pack", waiting);
        metrics
    }

    pub(crate) fn count(&self, candidate: PackCandidate, outcome: PackOutcome) {
        let (segments, file_bytes) = match outcome {
            PackOutcome::Packed { file_bytes } => (&self.packed, file_bytes),
            PackOutcome::Skipped { file_bytes } => (&self.skipped, file_bytes),
            PackOutcome::Estimated | PackOutcome::Obsolete => return,
        };
        segments.inc();
        self.saved_bytes.inc_by(candidate.file_bytes - file_bytes);
    }
}

/// Counts a shard as unwritable until it is dropped.
pub(crate) struct UnwritableGuard {
    _counted: CountedShard,
}

impl UnwritableGuard {
    pub(crate) fn new(metrics: &Metrics, cause: Cause) -> UnwritableGuard {
        let gauge = metrics.unwritable.get_or_create(&UnwritableLabels { cause });
        UnwritableGuard { _counted: CountedShard::new(&gauge) }
    }
}

/// Counts a shard in a gauge until it is dropped.
pub(crate) struct CountedShard(Gauge);

impl CountedShard {
    pub(crate) fn new(gauge: &Gauge) -> CountedShard {
        gauge.inc();
        CountedShard(gauge.clone())
    }
}

impl Drop for CountedShard {
    fn drop(&mut self) {
        self.0.dec();
    }
}

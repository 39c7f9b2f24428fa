//! Metrics of applications.

use std::sync::atomic::AtomicU64;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    application: String,
}

type Seconds = Gauge<f64, AtomicU64>;

/// The metrics of all applications. Clones share them.
#[derive(Clone)]
pub struct Metrics {
    records: Family<Labels, Counter>,
    rows: Family<Labels, Counter>,
    refused: Family<Labels, Counter>,
    late: Family<Labels, Counter>,
    expired: Family<Labels, Counter>,
    behind: Family<Labels, Gauge>,
    state_memory: Family<Labels, Gauge>,
    checkpoints: Family<Labels, Counter>,
    checkpoint_pause: Family<Labels, Seconds>,
    checkpoint_time: Family<Labels, Seconds>,
}

/// The metrics of one application.
pub(crate) struct AppMetrics {
    pub(crate) records: Counter,
    pub(crate) rows: Counter,
    pub(crate) refused: Counter,
    pub(crate) late: Counter,
    pub(crate) expired: Counter,
    pub(crate) behind: Gauge,
    pub(crate) state_memory: Gauge,
    pub(crate) checkpoints: Counter,
    pub(crate) checkpoint_pause: Seconds,
    pub(crate) checkpoint_time: Seconds,
}

impl Metrics {
    pub fn register(registry: &mut Registry) -> Metrics {
        let metrics = Metrics {
            records: Family::default(),
            rows: Family::default(),
            refused: Family::default(),
            late: Family::default(),
            expired: Family::default(),
            behind: Family::default(),
            state_memory: Family::default(),
            checkpoints: Family::default(),
            checkpoint_pause: Family::default(),
            checkpoint_time: Family::default(),
        };
        let mut counter = |name: &str, help: &str, family: &Family<Labels, Counter>| {
            registry.register(name, help, family.clone());
        };
        counter("leat_sql_records", "Records that SQL applications have read", &metrics.records);
        counter("leat_sql_rows", "Rows that SQL applications have delivered", &metrics.rows);
        counter(
            "leat_sql_refused",
            "Records and rows that SQL applications could not process",
            &metrics.refused,
        );
        counter("leat_sql_late", "Rows that came too late for their window", &metrics.late);
        counter(
            "leat_sql_expired",
            "Records that expired before SQL applications had read them",
            &metrics.expired,
        );
        counter(
            "leat_sql_checkpoints",
            "Checkpoints that SQL applications have completed",
            &metrics.checkpoints,
        );
        registry.register(
            "leat_sql_checkpoint_pause_seconds",
            "The time for which an SQL application paused for its last checkpoint",
            metrics.checkpoint_pause.clone(),
        );
        registry.register(
            "leat_sql_checkpoint_seconds",
            "The time until the last checkpoint of an SQL application was durable",
            metrics.checkpoint_time.clone(),
        );
        registry.register(
            "leat_sql_state_memory_bytes",
            "The state of an SQL application that is in memory",
            metrics.state_memory.clone(),
        );
        registry.register(
            "leat_sql_behind_milliseconds",
            "The age of the oldest record that an SQL application has not processed",
            metrics.behind.clone(),
        );
        metrics
    }

    pub(crate) fn of(&self, application: &str) -> AppMetrics {
        let labels = Labels { application: application.to_owned() };
        AppMetrics {
            records: self.records.get_or_create(&labels).clone(),
            rows: self.rows.get_or_create(&labels).clone(),
            refused: self.refused.get_or_create(&labels).clone(),
            late: self.late.get_or_create(&labels).clone(),
            expired: self.expired.get_or_create(&labels).clone(),
            behind: self.behind.get_or_create(&labels).clone(),
            state_memory: self.state_memory.get_or_create(&labels).clone(),
            checkpoints: self.checkpoints.get_or_create(&labels).clone(),
            checkpoint_pause: self.checkpoint_pause.get_or_create(&labels).clone(),
            checkpoint_time: self.checkpoint_time.get_or_create(&labels).clone(),
        }
    }
}

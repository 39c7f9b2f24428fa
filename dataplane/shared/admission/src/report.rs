//! The metrics and log lines of overload.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use tokio::time::Instant;

use crate::client::Client;
use crate::ledger::Eviction;

/// The shortest time between two log lines of the same kind. The metrics count all events.
const LOG_PAUSE: Duration = Duration::from_secs(1);

type Labels = [(&'static str, &'static str); 1];

/// The metrics of all budgets of a process.
#[derive(Clone, Default)]
pub struct Metrics {
    used: Family<Labels, Gauge>,
    refused: Family<Labels, Counter>,
    disconnected: Family<Labels, Counter>,
}

impl Metrics {
    pub fn register(registry: &mut Registry) -> Metrics {
        let metrics = Metrics::default();
        registry.register(
            "leat_admission_memory_bytes",
            "Memory that requests and responses hold",
            metrics.used.clone(),
        );
        registry.register(
            "leat_admission_refused_requests",
            "Requests and connections that were refused for lack of room",
            metrics.refused.clone(),
        );
        registry.register(
            "leat_admission_disconnected_clients",
            "Connections that were closed because others needed their memory or their place",
            metrics.disconnected.clone(),
        );
        metrics
    }

    #[cfg(test)]
    pub(crate) fn used_bytes(&self, budget: &'static str) -> usize {
        self.used.get_or_create(&[("budget", budget)]).get().try_into().expect("a size")
    }
}

/// Reports the events of one budget.
pub(crate) struct Report {
    budget: &'static str,
    used: Gauge,
    refusals: Events,
    disconnects: Events,
}

struct Events {
    count: Counter,
    next_line: Instant,
}

impl Events {
    /// Returns true if the event gets a log line.
    fn add(&mut self) -> bool {
        self.count.inc();
        let is_due = self.next_line <= Instant::now();
        if is_due {
            self.next_line = Instant::now() + LOG_PAUSE;
        }
        is_due
    }
}

impl Report {
    pub(crate) fn new(budget: &'static str, metrics: &Metrics) -> Report {
        let labels = [("budget", budget)];
        let events = |family: &Family<Labels, Counter>| Events {
            count: family.get_or_create_owned(&labels),
            next_line: Instant::now(),
        };
        Report {
            budget,
            used: metrics.used.get_or_create_owned(&labels),
            refusals: events(&metrics.refused),
            disconnects: events(&metrics.disconnected),
        }
    }

    pub(crate) fn set_used(&self, bytes: usize) {
        self.used.set(i64::try_from(bytes).unwrap_or(i64::MAX));
    }

    pub(crate) fn refused(
        &mut self,
        client: &Client,
        largest_caller: impl FnOnce() -> Option<(Arc<Client>, usize)>,
    ) {
        if self.refusals.add()
            && let Some((largest, bytes)) = largest_caller()
        {
            tracing::warn!(
                budget = self.budget,
                "refused a request of {client} for lack of memory; {largest} holds the most, {} KiB",
                bytes >> 10
            );
        }
    }

    pub(crate) fn refused_connection(&mut self, address: IpAddr, count: usize) {
        if self.refusals.add() {
            tracing::warn!(
                "refused a connection from {address}, which has {count}, because all that the server allows are in use"
            );
        }
    }

    pub(crate) fn closed_connection(&mut self, address: IpAddr, count: usize) {
        if self.disconnects.add() {
            tracing::warn!(
                "closed the quietest of {count} connections from {address}, because the server allows no more"
            );
        }
    }

    pub(crate) fn disconnected(&mut self, client: &Client, why: Eviction) {
        if self.disconnects.add() {
            let why = match why {
                Eviction::Stalled => "has stalled",
                Eviction::OverShare => "is slow and holds more than its share",
            };
            tracing::warn!(
                budget = self.budget,
                "disconnected {client}, which {why}, because others need the memory"
            );
        }
    }
}

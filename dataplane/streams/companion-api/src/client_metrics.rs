//! The metrics that clients have sent. Their names are values of labels, so they cannot pass for metrics of Leat.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::{ConstCounter, Counter};
use prometheus_client::registry::Registry;

const ACCOUNT_SERIES_MAX: usize = 2_500;
const SERIES_MAX: usize = 10_000;
/// For the names and values of all labels of a series.
const LABEL_BYTES_MAX: usize = 512;
/// Workers get new names when they restart, so their series must end.
const IDLE_MAX: Duration = Duration::from_secs(300);
const EXPIRY_INTERVAL: Duration = Duration::from_secs(10);

type Labels = Vec<(String, String)>;
type Statistic = fn(&ClientSeries) -> f64;

const FAMILIES: [(&str, &str, MetricType, Statistic); 5] = [
    (
        "leat_client_metric_values",
        "Sum of the values that clients have sent with PutMetricData.",
        MetricType::Counter,
        |it| it.total.sum,
    ),
    ("leat_client_metric_samples", "Number of these values.", MetricType::Counter, |it| {
        it.total.count
    }),
    (
        "leat_client_metric_average",
        "Average of the values in the last request.",
        MetricType::Gauge,
        |it| it.last.sum / it.last.count,
    ),
    (
        "leat_client_metric_minimum",
        "Smallest value in the last request.",
        MetricType::Gauge,
        |it| it.last.minimum,
    ),
    ("leat_client_metric_maximum", "Largest value in the last request.", MetricType::Gauge, |it| {
        it.last.maximum
    }),
];

pub(crate) struct ClientDatum {
    pub(crate) name: String,
    pub(crate) unit: String,
    /// Sorted, with distinct names.
    pub(crate) dimensions: Labels,
    pub(crate) statistics: MetricStatistics,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct MetricStatistics {
    pub(crate) count: f64,
    pub(crate) sum: f64,
    pub(crate) minimum: f64,
    pub(crate) maximum: f64,
}

impl MetricStatistics {
    pub(crate) fn of(value: f64, count: f64) -> MetricStatistics {
        MetricStatistics { count, sum: value * count, minimum: value, maximum: value }
    }

    pub(crate) fn merge(self, other: MetricStatistics) -> MetricStatistics {
        MetricStatistics {
            count: self.count + other.count,
            sum: self.sum + other.sum,
            minimum: self.minimum.min(other.minimum),
            maximum: self.maximum.max(other.maximum),
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct ClientSeries {
    total: MetricStatistics,
    last: MetricStatistics,
    updated: Instant,
}

#[derive(Debug, Default)]
struct SeriesByAccount {
    accounts: BTreeMap<String, BTreeMap<Arc<Labels>, ClientSeries>>,
    next_expiry: Option<Instant>,
}

/// Clones share the series.
#[derive(Clone, Debug, Default)]
pub struct ClientMetrics {
    series: Arc<Mutex<SeriesByAccount>>,
    dropped: Counter,
}

impl ClientMetrics {
    #[must_use]
    pub fn register(registry: &mut Registry) -> ClientMetrics {
        let metrics = ClientMetrics::default();
        registry.register(
            "leat_client_metrics_dropped",
            "Data of PutMetricData beyond the limits on series and labels",
            metrics.dropped.clone(),
        );
        registry.register_collector(Box::new(metrics.clone()));
        metrics
    }

    /// Data beyond the limits are counted and not refused, because clients would log a stack trace for each request.
    pub(crate) fn add(&self, account: &str, namespace: &str, data: Vec<ClientDatum>, now: Instant) {
        let mut all = self.current(now);
        let free = SERIES_MAX - all.accounts.values().map(BTreeMap::len).sum::<usize>();
        let own = all.accounts.entry(account.to_owned()).or_default();
        let series_max = ACCOUNT_SERIES_MAX.min(own.len() + free);
        for ClientDatum { name, unit, dimensions, statistics } in
            data.into_iter().filter(|datum| 0.0 < datum.statistics.count)
        {
            let fixed = [
                ("account", account),
                ("metric_namespace", namespace),
                ("metric", &name),
                ("unit", &unit),
            ];
            let mut labels =
                Labels::from(fixed.map(|(label, value)| (label.to_owned(), value.to_owned())));
            labels.extend(
                dimensions.into_iter().map(|(name, value)| (dimension_label(&name), value)),
            );
            let label_bytes: usize =
                labels.iter().map(|(label, value)| label.len() + value.len()).sum();
            if let Some(series) = own.get_mut(&labels) {
                let last =
                    if series.updated == now { series.last.merge(statistics) } else { statistics };
                *series =
                    ClientSeries { total: series.total.merge(statistics), last, updated: now };
            } else if own.len() < series_max && label_bytes <= LABEL_BYTES_MAX {
                own.insert(
                    labels.into(),
                    ClientSeries { total: statistics, last: statistics, updated: now },
                );
            } else if self.dropped.inc() == 0 {
                tracing::warn!(
                    account,
                    namespace,
                    "clients send too many metrics, or too long labels; dropping those, and counting them in leat_client_metrics_dropped_total"
                );
            }
        }
    }

    fn current(&self, now: Instant) -> MutexGuard<'_, SeriesByAccount> {
        let mut all = self.series.lock().unwrap_or_else(PoisonError::into_inner);
        if all.next_expiry.is_none_or(|next| next <= now) {
            all.next_expiry = Some(now + EXPIRY_INTERVAL);
            all.accounts
                .values_mut()
                .for_each(|own| own.retain(|_, series| now < series.updated + IDLE_MAX));
        }
        all
    }
}

/// Different dimensions get different labels: each other byte than a letter or a digit becomes `_` and two hex digits.
fn dimension_label(name: &str) -> String {
    name.bytes().fold("dimension_".to_owned(), |mut label, byte| {
        let _ = if byte.is_ascii_alphanumeric() {
            label.write_char(byte.into())
        } else {
            write!(label, "_{byte:02x}")
        };
        label
    })
}

impl Collector for ClientMetrics {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        // A copy, so that requests do not wait for a scrape.
        let accounts = self.current(Instant::now()).accounts.clone();
        for (name, help, metric_type, statistic) in FAMILIES {
            let mut family = encoder.encode_descriptor(name, help, None, metric_type)?;
            for (labels, series) in accounts.values().flatten() {
                let mut metric = family.encode_family(&**labels)?;
                match metric_type {
                    MetricType::Counter => ConstCounter::new(statistic(series)).encode(metric)?,
                    _ => metric.encode_gauge(&statistic(series))?,
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn series_are_limited_for_each_account_and_for_all_until_they_expire() {
        let datum = |name: usize| ClientDatum {
            name: name.to_string(),
            unit: String::new(),
            dimensions: Vec::new(),
            statistics: MetricStatistics::of(1.0, 1.0),
        };
        let (metrics, start) = (ClientMetrics::default(), Instant::now());
        for account in ["a", "b", "c", "d"] {
            metrics.add(account, "app", (0..=ACCOUNT_SERIES_MAX).map(datum).collect(), start);
        }
        assert_eq!(metrics.dropped.get(), 4);
        for (account, time, dropped) in
            [("a", start, 4), ("e", start, 5), ("e", start + IDLE_MAX, 5)]
        {
            metrics.add(account, "app", vec![datum(0)], time);
            assert_eq!(metrics.dropped.get(), dropped);
        }
    }
}

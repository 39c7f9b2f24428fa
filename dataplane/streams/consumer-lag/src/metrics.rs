//! Measures all consumers in the background, so that a scrape waits for no shard.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;
use streams_api::SubscriberPositions;
use tokio::task::JoinHandle;

use crate::account::{AccountConsumers, ConsumerType, KnownConsumer};
use crate::report::ConsumerLag;

/// Shorter than the time after which an idle table has to be loaded again.
const INTERVAL: Duration = Duration::from_secs(15);
const CONSUMERS_IN_FLIGHT_MAX: usize = 4;
/// The shards with their own series in an account, in equal shares for its consumers.
const SHARD_SERIES_MAX: usize = 10_000;

/// The name of a gauge, and its help text.
type GaugeName = (&'static str, &'static str);
const SECONDS: GaugeName =
    ("leat_consumer_lag_seconds", "Age of the oldest record that the consumer has not read.");
const RECORDS: GaugeName = ("leat_consumer_lag_records", "Records that the consumer has not read.");
const EXPIRED: GaugeName =
    ("leat_consumer_expired_records", "Records after the consumer's position that have expired.");
const SHARD_SECONDS: GaugeName =
    ("leat_consumer_shard_lag_seconds", "Age of the oldest unread record of a shard.");
const SHARD_RECORDS: GaugeName = ("leat_consumer_shard_lag_records", "Unread records of a shard.");
const INCOMPLETE: GaugeName =
    ("leat_consumer_lag_incomplete", "1 if the lag lacks shards or streams.");

type Labels = Vec<(&'static str, String)>;
type LagSample = (GaugeName, Arc<Labels>, u64);

/// The samples of the last measurement, by account.
#[derive(Clone, Debug, Default)]
struct LagSamples(Arc<Mutex<BTreeMap<String, Arc<Vec<LagSample>>>>>);

/// Registers the metrics, and updates them until the runtime ends. Also removes the positions of deleted subscribers.
pub fn start_monitor(
    registry: &mut Registry,
    subscribers: SubscriberPositions,
    accounts: impl Fn() -> Vec<Arc<AccountConsumers>> + Send + 'static,
) {
    let samples = LagSamples::default();
    registry.register_collector(Box::new(samples.clone()));
    tokio::spawn(async move {
        // Each account has its own task, so that its hung shards do not delay the others.
        let mut running = BTreeMap::<String, JoinHandle<()>>::new();
        loop {
            let accounts =
                BTreeMap::from_iter(accounts().into_iter().map(|it| (it.account.clone(), it)));
            subscribers.retain(accounts.values().flat_map(|it| it.streams.list(None, usize::MAX)));
            samples.lock().retain(|id, _| accounts.contains_key(id));
            running.retain(|_, task| !task.is_finished());
            for (id, account) in accounts {
                running.entry(id).or_insert_with(|| tokio::spawn(samples.clone().update(account)));
            }
            tokio::time::sleep(INTERVAL).await;
        }
    });
}

impl LagSamples {
    async fn update(self, account: Arc<AccountConsumers>) {
        let consumers =
            Vec::from_iter(ConsumerType::ALL.into_iter().flat_map(|it| account.list(it)));
        let (account, shards_max) = (&*account, SHARD_SERIES_MAX / consumers.len().max(1));
        let measure = |consumer| async move {
            samples_of(
                &account.account,
                &consumer,
                account.lag(&consumer).await.with_shards_max(shards_max),
            )
        };
        let samples = stream::iter(consumers)
            .map(measure)
            .buffer_unordered(CONSUMERS_IN_FLIGHT_MAX)
            .concat()
            .await;
        self.lock().insert(account.account.clone(), Arc::new(samples));
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Arc<Vec<LagSample>>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn samples_of(account: &str, consumer: &KnownConsumer, lag: ConsumerLag) -> Vec<LagSample> {
    let (consumer_type, name) = match consumer {
        KnownConsumer::Kcl(table) => (ConsumerType::Kcl, table.name.as_str()),
        KnownConsumer::FanOut(_, name) => (ConsumerType::FanOut, name.as_str()),
    };
    let mut samples = Vec::new();
    let mut add = |more: &[(&'static str, &str)], values: &[(GaugeName, u64)]| {
        let own = [("account", account), ("type", consumer_type.name()), ("consumer", name)];
        let labels = Arc::new(Labels::from_iter(
            own.iter().chain(more).map(|(label, value)| (*label, (*value).to_owned())),
        ));
        samples.extend(values.iter().map(|(gauge, value)| (*gauge, Arc::clone(&labels), *value)));
    };
    if lag.error_message.is_some() {
        add(&[], &[(INCOMPLETE, 1)]);
    }
    for stream in lag.streams {
        let label = ("stream", &*stream.stream_name);
        add(&[label], &[(INCOMPLETE, stream.error_message.is_some().into())]);
        let Some(total) = stream.lag else { continue };
        add(
            &[label],
            &[(SECONDS, total.seconds), (RECORDS, total.records), (EXPIRED, total.expired_records)],
        );
        for shard in stream.shards {
            let Some(lag) = shard.lag else { continue };
            let labels = [
                label,
                ("shard", &shard.shard_id),
                ("worker", shard.worker.as_deref().unwrap_or_default()),
            ];
            add(&labels, &[(SHARD_SECONDS, lag.seconds), (SHARD_RECORDS, lag.records)]);
        }
    }
    samples
}

impl Collector for LagSamples {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let accounts = self.lock().clone();
        for (name, help) in [SECONDS, RECORDS, EXPIRED, SHARD_SECONDS, SHARD_RECORDS, INCOMPLETE] {
            let mut family = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
            for (_, labels, value) in
                accounts.values().flat_map(|it| it.iter()).filter(|(gauge, ..)| gauge.0 == name)
            {
                family.encode_family(&**labels)?.encode_gauge(value)?;
            }
        }
        Ok(())
    }
}

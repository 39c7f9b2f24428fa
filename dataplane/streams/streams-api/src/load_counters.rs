//! Measures the load of on-demand streams by shard, and its distribution over the hash keys.
//!
//! The hash key of the current record is sampled each time a fixed number of bytes has passed. Hash keys are therefore
//! weighted by their bytes, and each record costs only an addition.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use model::{HashKey, Passed, ShardLoad, UnixMillis};
use shard::ShardKey;

/// The number of bytes between two samples.
const SAMPLE_EVERY: usize = 16 << 10;
/// The weight of a record in addition to its bytes, because an AWS shard accepts 1 MiB but also only 1,000 records per
/// second.
const RECORD_WEIGHT: usize = 1 << 10;
/// The largest number of samples of a shard.
const SAMPLES_MAX: usize = 512;

/// The load counters of shards. Clones share them.
///
/// In standalone mode, one process calls `add` and `take`. On Kubernetes, each gateway calls `add` for its own
/// requests, and regularly sends the result of `drain` to the pods that store the shards. These call `merge`, and
/// `take` on request of the operator.
#[derive(Clone, Default)]
pub struct LoadCounters {
    shards: Arc<Mutex<HashMap<ShardKey, ShardCounters>>>,
}

#[derive(Default)]
struct ShardCounters {
    since: UnixMillis,
    /// The last time that the load was not low.
    busy: UnixMillis,
    bytes: u64,
    records: u64,
    until_sample: usize,
    samples: VecDeque<HashKey>,
}

impl LoadCounters {
    /// Counts records for a shard, by hash key and size.
    pub(crate) fn add(&self, key: ShardKey, records: impl Iterator<Item = (HashKey, usize)>) {
        let mut shards = self.lock();
        let counters = shards.entry(key).or_default();
        for (hash_key, bytes) in records {
            counters.bytes += bytes as u64;
            counters.records += 1;
            counters.until_sample += bytes + RECORD_WEIGHT;
            // A large record adds as many samples as small records of the same total size.
            for _ in 0..(counters.until_sample / SAMPLE_EVERY).min(SAMPLES_MAX) {
                counters.sample(hash_key);
            }
            counters.until_sample %= SAMPLE_EVERY;
        }
    }

    /// Returns and resets all counters.
    #[must_use]
    pub fn drain(&self) -> Vec<(ShardKey, Passed)> {
        let shards = std::mem::take(&mut *self.lock());
        let passed = |counters: ShardCounters| {
            let ShardCounters { bytes, records, samples, .. } = counters;
            Passed { bytes, records, samples: samples.into() }
        };
        shards.into_iter().map(|(key, counters)| (key, passed(counters))).collect()
    }

    /// Adds the counters that a gateway drained.
    pub fn merge(&self, key: ShardKey, passed: Passed) {
        let mut shards = self.lock();
        let counters = shards.entry(key).or_default();
        counters.bytes = counters.bytes.saturating_add(passed.bytes);
        counters.records = counters.records.saturating_add(passed.records);
        passed.samples.into_iter().for_each(|sample| counters.sample(sample));
    }

    /// Returns the load of a shard since the last call, or `None` at the first call. `is_settled` is true when the load
    /// has been low for `quiet_for`.
    #[must_use]
    pub fn take(&self, key: ShardKey, now: UnixMillis, quiet_for: Duration) -> Option<ShardLoad> {
        let mut shards = self.lock();
        let counters = shards.entry(key).or_default();
        let before = std::mem::replace(&mut counters.since, now);
        if before == UnixMillis::default() {
            // The earlier counts cover an unknown time, so they give no rate.
            *counters = ShardCounters { since: now, busy: now, ..ShardCounters::default() };
            return None;
        }
        let millis = u64::try_from(now.since(before).as_millis()).unwrap_or(u64::MAX).max(1);
        let per_second = |count: u64| count.saturating_mul(1_000) / millis;
        let mut samples: Vec<HashKey> = counters.samples.iter().copied().collect();
        samples.sort_unstable();
        let load = ShardLoad {
            bytes_per_second: per_second(std::mem::take(&mut counters.bytes)),
            records_per_second: per_second(std::mem::take(&mut counters.records)),
            median: samples.get(samples.len() / 2).copied(),
            is_settled: quiet_for <= now.since(counters.busy),
        };
        if !load.is_quiet() {
            counters.busy = now;
        }
        Some(load)
    }

    /// Removes the counters of all other shards.
    pub fn retain(&self, keep: impl Fn(&ShardKey) -> bool) {
        self.lock().retain(|key, _| keep(key));
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<ShardKey, ShardCounters>> {
        self.shards.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ShardCounters {
    fn sample(&mut self, hash_key: HashKey) {
        if self.samples.len() == SAMPLES_MAX {
            self.samples.pop_front();
        }
        self.samples.push_back(hash_key);
    }
}

#[cfg(test)]
mod tests {
    use model::{ShardId, StreamUid};

    use super::*;

    const KEY: ShardKey = ShardKey { stream: StreamUid(1), shard: ShardId(0) };
    const QUIET_FOR: Duration = Duration::from_secs(60);

    #[test]
    fn loads_are_rates_and_the_median_is_by_bytes() {
        let counters = LoadCounters::default();
        let at = |seconds: u64| UnixMillis(1_000_000 + seconds * 1_000);
        counters.add(KEY, std::iter::once((HashKey(1), 1 << 30)));
        assert_eq!(counters.take(KEY, at(0), QUIET_FOR), None);
        // Few large records on high keys outweigh many small ones on low keys.
        counters.add(KEY, (0..1_000).map(|number| (HashKey(number), 10)));
        counters.add(KEY, (0..400).map(|number| (HashKey(10_000 + number), 10_000)));
        let load = counters.take(KEY, at(2), QUIET_FOR).unwrap();
        assert_eq!(load.bytes_per_second, (10_000 + 4_000_000) / 2);
        assert_eq!(load.records_per_second, 700);
        assert!(HashKey(10_000) < load.median.unwrap(), "{load:?}");
        let later = counters.take(KEY, at(3), QUIET_FOR).unwrap();
        assert_eq!((later.bytes_per_second, later.is_settled), (0, false));
        assert!(counters.take(KEY, at(62), QUIET_FOR).unwrap().is_settled);
        counters.retain(|_| false);
        assert_eq!(counters.take(KEY, at(63), QUIET_FOR), None);
    }

    #[test]
    fn large_records_count_by_their_bytes() {
        let (counters, at) = (LoadCounters::default(), UnixMillis(1_000_000));
        assert_eq!(counters.take(KEY, at, QUIET_FOR), None);
        counters.add(KEY, (0..10).map(|_| (HashKey(1), 100 << 10)));
        counters.add(KEY, (0..200).map(|_| (HashKey(2), 1 << 10)));
        let later = UnixMillis(1_001_000);
        assert_eq!(counters.take(KEY, later, QUIET_FOR).unwrap().median, Some(HashKey(1)));
    }

    #[test]
    fn counters_of_several_gateways_are_merged() {
        let at = |seconds: u64| UnixMillis(1_000_000 + seconds * 1_000);
        let (gateways, pod) =
            ([LoadCounters::default(), LoadCounters::default()], LoadCounters::default());
        assert_eq!(pod.take(KEY, at(0), QUIET_FOR), None);
        for (gateway, base) in gateways.iter().zip([0, 10_000]) {
            gateway.add(KEY, (0..1_000).map(|number| (HashKey(base + number), 1_000)));
            for (key, passed) in gateway.drain() {
                pod.merge(key, passed);
            }
            assert_eq!(gateway.drain(), []);
        }
        let load = pod.take(KEY, at(1), QUIET_FOR).unwrap();
        assert_eq!((load.bytes_per_second, load.records_per_second), (2_000_000, 2_000));
        let median = load.median.unwrap().0;
        assert!((900..=10_100).contains(&median), "{median}");
    }
}

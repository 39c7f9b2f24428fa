//! What all replicas of a pod share.

use std::time::Duration;

use tokio::sync::Semaphore;

use crate::pod_heartbeats::PodHeartbeats;
use crate::rate_limit::RateLimit;

/// The number of reads of old entries that run at a time. Each needs a few MiB.
const FETCHES_MAX: usize = 4;

/// The speed of the work that must not disturb clients.
#[derive(Clone, Copy, Debug)]
pub struct Pacing {
    /// For the old entries that the pod's leaders send to followers that are behind.
    pub catch_up_bytes_per_second: u64,
    pub scrub_bytes_per_second: u64,
    /// The pause between two scrubs of a log.
    pub scrub_interval: Duration,
    /// A preferred leader asks for the leadership after it has followed well for one to two times this long.
    pub balance_delay: Duration,
}

impl Default for Pacing {
    fn default() -> Pacing {
        Pacing {
            catch_up_bytes_per_second: 100 << 20,
            scrub_bytes_per_second: 4 << 20,
            scrub_interval: Duration::from_secs(24 * 3600),
            balance_delay: Duration::from_secs(60),
        }
    }
}

pub struct Pod {
    pub heartbeats: PodHeartbeats,
    pub(crate) pacing: Pacing,
    pub(crate) catch_up: RateLimit,
    pub(crate) fetch_slots: Semaphore,
    pub(crate) scrub: RateLimit,
    pub(crate) random: fn() -> u64,
}

impl Pod {
    #[must_use]
    pub fn new(pacing: Pacing, random: fn() -> u64) -> Pod {
        Pod {
            heartbeats: PodHeartbeats::new(random()),
            pacing,
            catch_up: RateLimit::new(pacing.catch_up_bytes_per_second),
            fetch_slots: Semaphore::new(FETCHES_MAX),
            scrub: RateLimit::new(pacing.scrub_bytes_per_second),
            random,
        }
    }

    /// A random time below `max`. It keeps replicas from acting at the same time.
    pub(crate) fn time_below(&self, max: Duration) -> Duration {
        max.mul_f64(((self.random)() % 1_000_000) as f64 / 1e6)
    }
}

//! The size of a scenario's cluster, its clients and its settings.

use std::time::Duration;

use shard::Pacing;

use crate::run::millis;

/// The most shards in a scenario that reshards. Shards with one replica get a pod each.
pub(crate) const SHARDS_MAX: usize = 3;

#[derive(Clone, Copy)]
pub(crate) struct Setup {
    /// At the start, on the first pods.
    pub(crate) replicas: usize,
    pub(crate) pods: usize,
    pub(crate) shards: u32,
    /// The mean pause of the writer on each gateway, if there is one.
    pub(crate) writes: Option<Duration>,
    /// The same for the clients that probe for outdated answers, and compete for a lease.
    pub(crate) probes: Option<Duration>,
    pub(crate) has_consumers: bool,
    /// True if replicas use the product's connections.
    pub(crate) uses_links: bool,
    /// The memory budget of each end of these connections.
    pub(crate) link_bytes_max: usize,
    pub(crate) pacing: Pacing,
    /// `None` if no segments are packed. Otherwise, the delay for logs with a size limit, and before idle logs are sealed.
    pub(crate) pack_delay: Option<Duration>,
    /// The time to compress one bundle.
    pub(crate) bundle_time: Duration,
    /// The memory for receipts in each pod.
    pub(crate) receipt_bytes_max: usize,
    /// False below format level 3.
    pub(crate) stores_receipts: bool,
    /// The limit for the buffer of a log. `None` below format level 4.
    pub(crate) buffer_bytes_max: Option<usize>,
    pub(crate) journal_segment_bytes: u64,
}

impl Setup {
    /// One shard without clients, except for a subscriber.
    pub(crate) fn idle(replicas: usize) -> Setup {
        let pods = if replicas == 1 { SHARDS_MAX } else { replicas };
        Setup {
            replicas,
            pods,
            shards: 1,
            writes: None,
            probes: None,
            has_consumers: false,
            uses_links: false,
            link_bytes_max: 64 << 20,
            pacing: Pacing::default(),
            pack_delay: None,
            bundle_time: Duration::ZERO,
            receipt_bytes_max: 64 << 20,
            stores_receipts: true,
            buffer_bytes_max: Some(8 << 10),
            journal_segment_bytes: 32 << 10,
        }
    }

    /// One shard with writers and probes.
    pub(crate) fn busy(replicas: usize) -> Setup {
        Setup { writes: Some(millis(150)), probes: Some(millis(400)), ..Setup::idle(replicas) }
    }
}

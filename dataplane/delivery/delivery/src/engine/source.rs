//! The stream that a delivery reads, and the processes that share its shards.

use std::sync::Arc;
use std::time::Duration;

use catalog::Catalog;
use connectors::Streams;
use consumer::Share;
use model::StreamName;
use shard::Shards;
use tokio::sync::watch;

/// This process takes over a shard of another process's share when no process has read it for this time. A
/// restart is shorter.
pub(super) const TAKE_OVER_AFTER: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub struct Source {
    pub catalog: Arc<dyn Catalog>,
    pub stream: StreamName,
    pub shards: Shards,
    /// Writes to the streams of `catalog`, for a mirror.
    pub writer: Arc<dyn Streams>,
    pub sharing: Sharing,
}

/// Says that a delivery stream waits for its source.
#[must_use]
pub fn missing_source(name: &StreamName) -> String {
    format!(
        "the source stream {name} does not exist; records are delivered as soon as it is created"
    )
}

/// The distribution of shards over processes.
#[derive(Clone)]
pub struct Sharing {
    /// The id of this process as a holder of leases. It is unique among all processes.
    pub holder: u64,
    /// The share of shards that this process reads. It may change.
    pub share: watch::Receiver<Share>,
}

impl Sharing {
    /// For a process that runs alone.
    #[must_use]
    pub fn alone(holder: u64) -> Sharing {
        Sharing { holder, share: watch::channel(Share::ALL).1 }
    }
}

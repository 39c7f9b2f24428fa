//! The sizes of all open logs of a process, as metrics.

use std::time::Duration;

use model::LogSizes;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};
use shard_log::Reader;
use storage::Storage;

/// The time from a change to its update, which visits all segments of the log. An idle log has no timer.
const UPDATE_DELAY: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Default)]
pub(crate) struct SizeMetrics {
    record_bytes: Gauge,
    disk_bytes: Gauge,
    reclaimable_bytes: Gauge,
}

impl SizeMetrics {
    pub(crate) fn register(registry: &mut Registry) -> SizeMetrics {
        let metrics = SizeMetrics::default();
        for (name, help, gauge) in [
            ("leat_shard_record", "Data and partition keys in the logs", &metrics.record_bytes),
            ("leat_shard_disk", "Files of the logs", &metrics.disk_bytes),
            (
                "leat_shard_reclaimable",
                "Disk space that a higher format level would free",
                &metrics.reclaimable_bytes,
            ),
        ] {
            registry.register_with_unit(name, help, Unit::Bytes, gauge.clone());
        }
        metrics
    }

    /// Counts a log until it is closed.
    pub(crate) async fn follow<S: Storage>(self, reader: Reader<S>) {
        let mut counted = LogSizes::default();
        let updates = async {
            loop {
                self.replace(&mut counted, reader.sizes());
                reader.resized().await;
                tokio::time::sleep(UPDATE_DELAY).await;
            }
        };
        tokio::select! {
            biased;
            () = reader.closed() => {}
            () = updates => {}
        }
        self.replace(&mut counted, LogSizes::default());
    }

    fn replace(&self, old: &mut LogSizes, new: LogSizes) {
        let change = |old: u64, new: u64| new.wrapping_sub(old).cast_signed();
        self.record_bytes.inc_by(change(old.record_bytes, new.record_bytes));
        self.disk_bytes.inc_by(change(old.disk_bytes, new.disk_bytes));
        self.reclaimable_bytes.inc_by(change(old.reclaimable_bytes, new.reclaimable_bytes));
        *old = new;
    }
}

//! The metrics of the receipts that all shards of a process keep.

use std::fmt;
use std::sync::Arc;

use model::Clock;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use prometheus_client::metrics::MetricType;
use shard_log::ReceiptBudget;

pub(crate) struct ReceiptMetrics {
    pub(crate) budget: Arc<ReceiptBudget>,
    pub(crate) clock: Arc<dyn Clock>,
}

impl fmt::Debug for ReceiptMetrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ReceiptMetrics")
    }
}

impl Collector for ReceiptMetrics {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let seconds = self.budget.window(self.clock.now()).as_secs_f64();
        for (name, help, value) in [
            (
                "leat_receipt_window_seconds",
                "Time within which all shards recognize a retry",
                seconds,
            ),
            (
                "leat_receipt_memory_bytes",
                "Memory of the receipts",
                self.budget.used_bytes() as f64,
            ),
        ] {
            encoder.encode_descriptor(name, help, None, MetricType::Gauge)?.encode_gauge(&value)?;
        }
        Ok(())
    }
}

//! The metrics of the journal. They are 0 if the format level allows none.

use std::fmt;
use std::sync::atomic::Ordering;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use shard_log::{Journal, JournalStatistics};

#[derive(Debug)]
pub(crate) struct JournalMetrics(pub(crate) Option<Journal>);

impl Collector for JournalMetrics {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let none = JournalStatistics::default();
        let JournalStatistics { flushes, commits, refused_commits, attached_logs, disk_bytes } =
            self.0.as_ref().map_or(&none, Journal::statistics);
        for (name, help, counter) in [
            ("leat_journal_flushes", "Flushes of the journal", flushes),
            ("leat_journal_commits", "Commits that these flushes made durable", commits),
            (
                "leat_journal_refused_commits",
                "Commits that needed their own flush because the journal had failed",
                refused_commits,
            ),
        ] {
            let mut encoder = encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
            encoder.encode_counter::<NoLabelSet, _, u64>(&counter.load(Ordering::Relaxed), None)?;
        }
        for (name, help, gauge) in [
            ("leat_journal_shards", "Shards that need the journal after a crash", attached_logs),
            ("leat_journal_disk_bytes", "Size of the journal's files", disk_bytes),
        ] {
            let mut encoder = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
            encoder.encode_gauge(&gauge.load(Ordering::Relaxed))?;
        }
        Ok(())
    }
}

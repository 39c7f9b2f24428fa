//! The replicas of each replicated stream as metrics. They are read from the status at each scrape, so those of a deleted
//! stream end with it.

use std::fmt;
use std::sync::{Arc, OnceLock};

use kube::ResourceExt;
use kube::runtime::reflector::Store;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use prometheus_client::metrics::MetricType;
use resources::Stream;
use resources::conditions::reasons;

use crate::observe::Guarded;

/// Clones share the same streams.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReplicaMetrics {
    /// Only the operator that leads watches the streams.
    streams: Arc<OnceLock<Store<Guarded>>>,
}

impl ReplicaMetrics {
    pub(crate) fn follow(&self, streams: &Store<Guarded>) {
        self.streams.get_or_init(|| streams.clone());
    }
}

/// The values of the metrics, for a stream that should have several replicas.
fn replicas(stream: &Stream) -> Option<[i64; 3]> {
    let status = stream.status.as_ref()?;
    let (working, wanted) = status.working_replicas.as_ref()?.split_once('/')?;
    let notes = [reasons::REPLICAS_SHARE_NODE, reasons::REPLICAS_SHARE_ZONE];
    let are_colocated = status.conditions.iter().any(|it| notes.contains(&it.reason.as_str()));
    Some([
        working.parse().ok()?,
        wanted.parse().ok().filter(|wanted| 1 < *wanted)?,
        are_colocated.into(),
    ])
}

impl Collector for ReplicaMetrics {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let streams = self.streams.get().map(Store::state).unwrap_or_default();
        let metrics = [
            ("working_replicas", "Working replicas of the stream's shard that has the fewest"),
            ("wanted_replicas", "Replicas that each shard of the stream should have"),
            ("colocated_replicas", "1 if one node or zone has most replicas of a shard"),
        ];
        for (at, (name, help)) in metrics.into_iter().enumerate() {
            let mut family = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
            for stream in streams.iter().filter_map(|stream| stream.0.as_ref().ok()) {
                let Some(counts) = replicas(stream) else { continue };
                // Prometheus uses the label `namespace` for the operator's own.
                let labels = [
                    ("stream_namespace", stream.namespace().unwrap_or_default()),
                    ("stream", stream.name_any()),
                ];
                family.encode_family(&labels)?.encode_gauge(&counts[at])?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use kube::core::DeserializeGuard;
    use kube::runtime::reflector::store;
    use kube::runtime::watcher::Event;
    use prometheus_client::registry::Registry;
    use resources::{StreamSpec, StreamStatus};

    use super::*;

    #[test]
    fn only_streams_with_several_replicas_have_metrics() {
        let (streams, mut writer) = store();
        for (name, replicas) in [("clicks", "2/3"), ("views", "1/1")] {
            let mut stream = Stream::new(name, StreamSpec::default());
            stream.metadata.namespace = Some("shop".into());
            let working_replicas = Some(replicas.to_owned());
            stream.status = Some(StreamStatus { working_replicas, ..StreamStatus::default() });
            writer.apply_watcher_event(&Event::Apply(DeserializeGuard(Ok(stream))));
        }
        let (metrics, mut registry) = (ReplicaMetrics::default(), Registry::default());
        registry.register_collector(Box::new(metrics.clone()));
        metrics.follow(&streams);
        let text = telemetry::metrics_text(&registry).unwrap();
        assert_eq!(
            text.lines().filter(|line| !line.starts_with('#')).collect::<Vec<_>>(),
            [
                r#"working_replicas{stream_namespace="shop",stream="clicks"} 2"#,
                r#"wanted_replicas{stream_namespace="shop",stream="clicks"} 3"#,
                r#"colocated_replicas{stream_namespace="shop",stream="clicks"} 0"#
            ]
        );
    }
}

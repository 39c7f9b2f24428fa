//! Metrics of video streams.

use std::sync::atomic::AtomicU64;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Metric, Registry};
use resource_catalog::VideoStream;

type Labels = [(&'static str, String); 1];

/// A metric with a value for each video stream.
#[derive(Clone, Debug)]
pub struct ByStream<M>(Family<Labels, M>);

impl<M: Clone + Default> ByStream<M> {
    fn register(registry: &mut Registry, name: &str, help: &str) -> ByStream<M>
    where
        Family<Labels, M>: Metric,
    {
        let family = Family::default();
        registry.register(name, help, family.clone());
        ByStream(family)
    }

    #[must_use]
    pub fn of(&self, stream: &VideoStream) -> M {
        self.0.get_or_create(&labels(stream)).clone()
    }
}

impl ByStream<Gauge> {
    /// `None` removes the gauge.
    pub fn set(&self, stream: &VideoStream, value: Option<i64>) {
        match value {
            Some(value) => _ = self.of(stream).set(value),
            None => _ = self.0.remove(&labels(stream)),
        }
    }
}

fn labels(stream: &VideoStream) -> Labels {
    [("video_stream", stream.name.to_string())]
}

/// The metrics of all video streams. Clones share them.
#[derive(Clone, Debug)]
pub struct Metrics {
    pub(crate) fragments: ByStream<Counter>,
    pub(crate) bytes: ByStream<Counter>,
    pub(crate) refused: ByStream<Counter>,
    pub(crate) producers: ByStream<Gauge>,
    pub sessions: ByStream<Counter>,
    pub player_requests: ByStream<Counter>,
    pub camera_connected: ByStream<Gauge>,
    pub behind: ByStream<Gauge>,
    pub expired: ByStream<Counter>,
    pub analysed_pictures: ByStream<Counter>,
    pub still_pictures: ByStream<Counter>,
    pub skipped_pictures: ByStream<Counter>,
    pub model_seconds: ByStream<Counter<f64, AtomicU64>>,
}

impl Metrics {
    pub fn register(registry: &mut Registry) -> Metrics {
        Metrics {
            fragments: ByStream::register(registry, "leat_video_fragments", "Stored fragments"),
            bytes: ByStream::register(registry, "leat_video_bytes", "Bytes of stored fragments"),
            refused: ByStream::register(
                registry,
                "leat_video_refused",
                "Connections of producers and cameras that ended because of invalid media",
            ),
            producers: ByStream::register(
                registry,
                "leat_video_producers",
                "Open connections of producers and cameras",
            ),
            sessions: ByStream::register(
                registry,
                "leat_video_sessions",
                "Created sessions of HLS and DASH",
            ),
            player_requests: ByStream::register(
                registry,
                "leat_video_player_requests",
                "Requests of players for playlists, manifests and media",
            ),
            camera_connected: ByStream::register(
                registry,
                "leat_video_camera_connected",
                "1 while the RTSP camera sends media, and otherwise 0",
            ),
            behind: ByStream::register(
                registry,
                "leat_video_behind_seconds",
                "The age of the oldest fragment that waits for detectors, notifications or warm storage",
            ),
            expired: ByStream::register(
                registry,
                "leat_video_expired",
                "Fragments that expired while they waited for detectors, notifications or warm storage",
            ),
            analysed_pictures: ByStream::register(
                registry,
                "leat_video_model_analysed_pictures",
                "Pictures that ONNX models have analysed",
            ),
            still_pictures: ByStream::register(
                registry,
                "leat_video_model_still_pictures",
                "Pictures that needed no ONNX model, because nothing had moved",
            ),
            skipped_pictures: ByStream::register(
                registry,
                "leat_video_model_skipped_pictures",
                "Pictures that ONNX models have skipped, because they were too slow or failed",
            ),
            model_seconds: ByStream::register(
                registry,
                "leat_video_model_seconds",
                "The time for the analysed pictures, with scaling and with waiting for a shared model",
            ),
        }
    }
}

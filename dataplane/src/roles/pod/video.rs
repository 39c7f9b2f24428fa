//! The pod that runs the cameras and detectors of video streams: those that the operator assigns to its StatefulSet. It stores
//! nothing.
//!
//! ```text
//!  data-dir/catalog.json, video-streams.json    copies, for a start without the API server
//! ```

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use catalog::Catalog;
use catalog_kube::{NamespaceCatalog, Streams, VideoStreams};
use kube::Client;
use kube::runtime::events::{Event, EventType, Recorder, Reporter};
use node_config::{ADMIN_PORT, NodeConfig};
use prometheus_client::registry::Registry;
use resource_rules::{names, secret_names};
use resources::VideoStream;
use resources::video_stream::VideoAnalysisProgress;
use serde_json::json;
use telemetry::Readiness;
use video_analysis::{Announce, VideoTasks};

use super::status_reporter::StatusReporter;
use crate::args::DeliveryArgs;
use crate::budgets::Budgets;
use crate::cluster::route;
use crate::cluster::secrets::NamespaceSecrets;
use crate::services::buckets::BucketReader;
use crate::services::{DeliveryParts, Shared, video};
use crate::tls::NodeTls;
use crate::{admin, host};

/// The interval for status updates while the catalog does not change.
const RECONCILE_INTERVAL: Duration = Duration::from_secs(1);
/// Longer error texts are truncated.
const ERROR_CHARS_MAX: usize = 500;

/// Runs until the process receives a stop signal.
pub(crate) async fn run(args: DeliveryArgs) -> anyhow::Result<()> {
    let started = Instant::now();
    telemetry::start_logging(args.log_format);
    let text = std::fs::read_to_string(&args.pod.config);
    let text = text.with_context(|| format!("read {}", args.pod.config.display()))?;
    let config = NodeConfig::parse(&text)?;
    host::raise_open_files_limit();
    let tls = Arc::new(NodeTls::open(Path::new(&config.tls_dir))?);

    let mut registry = Registry::default();
    let client = Client::try_default().await.context("find the API server")?;
    let (name, namespace) = (args.pod.pod, args.pod.namespace);
    let copy = |name: &str| Some(Path::new(&config.data_dir).join(name));
    let (streams, _watching) =
        Streams::start(client.clone(), Some(namespace.clone()), copy("catalog.json")).await?;
    let copied = copy("video-streams.json");
    let (videos, _watching_videos) =
        VideoStreams::start(client.clone(), Some(namespace.clone()), copied).await?;
    let (shards, _) = route::start(Arc::clone(&streams), tls);
    let own: Arc<dyn Catalog> = Arc::new(NamespaceCatalog::new(Arc::clone(&streams), &namespace));
    let account = names::account_id(&namespace);
    let shared = Shared::for_clients_of_streams(shards, args.region, &mut registry);
    let secrets = Arc::new(NamespaceSecrets::new(client.clone(), &namespace));
    let parts = DeliveryParts {
        secrets: Arc::clone(&secrets) as _,
        memory_mib: args.memory_delivery.unwrap_or(Budgets::of_pod().delivery),
        metrics: delivery::Metrics::register(&mut registry),
    };
    let own_streams = shared.streams(&account, Arc::clone(&own), None);
    let environment = shared.delivery(&account, own_streams, own, parts).environment();
    let readiness = Readiness::default();
    let admin = peer::listen((args.pod.listen, ADMIN_PORT)).await?;
    tokio::spawn(admin::serve(admin, Arc::new(registry), readiness.clone()));

    let buckets = Arc::new(BucketReader::of_stores(Arc::clone(&environment.stores)));
    let service = video::of_namespace(&shared, (&streams, &videos), &namespace, buckets);
    let context = video_analysis::Context {
        video: service,
        environment,
        region: shared.region,
        account,
        holder: rand::random(),
        announce: events(client.clone(), &name, &namespace, Arc::clone(&videos)),
    };
    let mut pod = Pod {
        stateful_set: config.stateful_set,
        tasks: VideoTasks::new(context),
        reporter: StatusReporter::new(client, &namespace, &name),
        secrets,
        name,
    };
    let mut stopped = Box::pin(host::stop_signal()?);
    let mut changes = videos.changes();
    readiness.set(true);
    tracing::info!(
        "running cameras and detectors as pod {} after {:?}",
        pod.name,
        started.elapsed()
    );
    loop {
        changes.mark_unchanged();
        pod.reconcile(&videos).await;
        tokio::select! {
            _ = changes.changed() => {}
            () = tokio::time::sleep(RECONCILE_INTERVAL) => {}
            () = &mut stopped => break,
        }
    }
    tracing::info!("stopping");
    readiness.set(false);
    pod.tasks.stop().await;
    tracing::info!("stopped");
    Ok(())
}

struct Pod {
    name: String,
    stateful_set: String,
    tasks: VideoTasks,
    secrets: Arc<NamespaceSecrets>,
    reporter: StatusReporter<VideoStream, VideoAnalysisProgress>,
}

impl Pod {
    /// Starts and stops tasks to match the catalog, and reports their progress.
    async fn reconcile(&mut self, videos: &VideoStreams) {
        // Read first, so that a report never names a newer generation than the one that runs.
        let generations = videos.generations();
        let assigned = videos.of_set(&self.stateful_set);
        let secrets: BTreeSet<String> =
            assigned.iter().flat_map(|(_, stream)| secret_names(&stream.spec)).collect();
        self.secrets.refresh(&secrets).await;
        let all: Vec<_> = assigned.iter().map(|(_, stream)| Arc::clone(stream)).collect();
        self.tasks.reconcile(&all).await;
        for (resource, stream) in &assigned {
            let Some(status) = self.tasks.status(stream.uid) else { continue };
            let progress = VideoAnalysisProgress {
                pod: self.name.clone(),
                observed_generation: generations.get(resource).copied(),
                behind_seconds: status.behind_ms / 1_000,
                fragments: status.fragments,
                detections: status.detections,
                last_error: status.error.map(|it| it.chars().take(ERROR_CHARS_MAX).collect()),
                left_out: self.tasks.omissions(stream.uid),
            };
            let patch = json!({ "analysis": progress });
            let state = |it: &VideoAnalysisProgress| {
                (it.observed_generation, it.last_error.clone(), it.left_out.clone())
            };
            self.reporter.report(resource, progress, state, patch).await;
        }
        self.reporter.retain(|resource| assigned.iter().any(|(name, _)| name == resource));
    }
}

/// Reports alerts as Kubernetes events of their video stream.
fn events(client: Client, pod: &str, namespace: &str, videos: Arc<VideoStreams>) -> Announce {
    let reporter = Reporter { controller: "leat-video".into(), instance: Some(pod.to_owned()) };
    let recorder = Recorder::new(client, reporter);
    let namespace = namespace.to_owned();
    Arc::new(move |stream, alert, message| {
        let Some(about) = videos.reference(&namespace, &stream.name) else { return };
        let event = Event {
            type_: EventType::Warning,
            reason: "Alert".into(),
            note: Some(message.to_owned()),
            action: alert.to_owned(),
            secondary: None,
        };
        let recorder = recorder.clone();
        tokio::spawn(async move {
            if let Err(error) = recorder.publish(&event, &about).await {
                tracing::warn!(
                    alert = event.action,
                    "creating the Kubernetes event of an alert failed: {error}"
                );
            }
        });
    })
}

//! The delivery pod. It runs the delivery streams that the operator assigns to its StatefulSet, and stores no records.
//!
//! ```text
//!  data-dir/catalog.json, delivery-streams.json    copies, for a start without the API server
//! ```

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use catalog::Catalog;
use catalog_kube::{DeliveryStreams, NamespaceCatalog, SourceStreams, Streams};
use delivery::{Context, Groups, RunResult, Share, Sharing, Source, Status};
use model::{StreamName, StreamUid, UnixMillis};
use node_config::{ADMIN_PORT, NodeConfig};
use prometheus_client::registry::Registry;
use resource_catalog::{DeliveryPhase, DeliveryStream};
use resource_rules::{names, secret_entries, secret_names, validate_delivery_stream};
use resources::DeliveryStream as DeliveryStreamResource;
use resources::delivery_stream::DeliveryPod;
use serde_json::json;
use shard::Shards;
use telemetry::Readiness;
use tokio::sync::watch;

use super::status_reporter::StatusReporter;
use crate::args::DeliveryArgs;
use crate::budgets::Budgets;
use crate::cluster::route;
use crate::cluster::secrets::NamespaceSecrets;
use crate::services::{DeliveryParts, Shared};
use crate::tls::NodeTls;
use crate::{admin, host};

/// The interval for retries and status updates while the catalog does not change.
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
    let Some(ordinal) = names::ordinal(&config.stateful_set, &args.pod.pod) else {
        bail!("pod {} is none of StatefulSet {}", args.pod.pod, config.stateful_set);
    };
    host::raise_open_files_limit();
    let tls = Arc::new(NodeTls::open(Path::new(&config.tls_dir))?);

    let mut registry = Registry::default();
    let metrics = delivery::Metrics::register(&mut registry);
    let client = kube::Client::try_default().await.context("find the API server")?;
    let copy = |name: &str| Some(Path::new(&config.data_dir).join(name));
    let namespace = || Some(args.pod.namespace.clone());
    let (streams, _watching) =
        Streams::start(client.clone(), namespace(), copy("catalog.json")).await?;
    let copy = copy("delivery-streams.json");
    let (deliveries, _watching_too) =
        DeliveryStreams::start(client.clone(), namespace(), copy).await?;
    let (shards, _) = route::start(Arc::clone(&streams), tls);
    let own = NamespaceCatalog::new(Arc::clone(&streams), &args.pod.namespace);
    let own: Arc<dyn Catalog> = Arc::new(own);
    let account = names::account_id(&args.pod.namespace);
    let shared = Shared::for_clients_of_streams(shards.clone(), args.region.clone(), &mut registry);
    let readiness = Readiness::default();
    let admin = peer::listen((args.pod.listen, ADMIN_PORT)).await?;
    tokio::spawn(admin::serve(admin, Arc::new(registry), readiness.clone()));

    let secrets = Arc::new(NamespaceSecrets::new(client.clone(), &args.pod.namespace));
    let own_streams = shared.streams(&account, Arc::clone(&own), None);
    let parts = DeliveryParts {
        secrets: Arc::clone(&secrets) as _,
        memory_mib: args.memory_delivery.unwrap_or(Budgets::of_pod().delivery),
        metrics,
    };
    let context = shared.delivery(&account, own_streams, own, parts);
    let (share, shares) = watch::channel(Share { ordinal, of: 1 });
    let mut pod = Pod {
        name: args.pod.pod.clone(),
        reporter: StatusReporter::new(client, &args.pod.namespace, &args.pod.pod),
        namespace: args.pod.namespace,
        stateful_set: config.stateful_set,
        streams,
        deliveries,
        shards,
        secrets,
        context,
        groups: Groups::default(),
        share,
        sharing: Sharing { holder: rand::random(), share: shares },
        errors: HashMap::new(),
    };
    let mut stopped = Box::pin(host::stop_signal()?);
    let mut changes = pod.deliveries.changes();
    readiness.set(true);
    tracing::info!("delivering as pod {} after {} ms", args.pod.pod, started.elapsed().as_millis());
    loop {
        changes.mark_unchanged();
        tokio::select! {
            () = pod.reconcile() => {}
            () = &mut stopped => break,
        }
        tokio::select! {
            _ = changes.changed() => {}
            () = tokio::time::sleep(RECONCILE_INTERVAL) => {}
            () = &mut stopped => break,
        }
    }
    tracing::info!("stopping");
    readiness.set(false);
    pod.groups.stop().await;
    tracing::info!("stopped");
    Ok(())
}

struct Pod {
    namespace: String,
    stateful_set: String,
    streams: Arc<Streams>,
    deliveries: Arc<DeliveryStreams>,
    shards: Shards,
    secrets: Arc<NamespaceSecrets>,
    context: Arc<Context>,
    groups: Groups,
    share: watch::Sender<Share>,
    sharing: Sharing,
    name: String,
    reporter: StatusReporter<DeliveryStreamResource, DeliveryPod>,
    /// The configuration errors of delivery streams that cannot run.
    errors: HashMap<StreamUid, String>,
}

impl Pod {
    /// Starts and stops delivery streams to match the catalog, and reports their status.
    async fn reconcile(&mut self) {
        // Read first, so that a report never names a newer generation than the one that runs.
        let generations = self.deliveries.generations();
        let assigned: BTreeMap<String, Arc<DeliveryStream>> =
            self.deliveries.of_set(&self.stateful_set).into_iter().collect();
        let pods = assigned.values().map(|stream| stream.spec.replicas.unwrap_or(1)).max();
        self.share.send_if_modified(|share| {
            let of = pods.unwrap_or(1);
            std::mem::replace(&mut share.of, of) != of
        });
        for uid in self.groups.uids() {
            let is_active =
                assigned.values().any(|it| it.uid == uid && it.phase == DeliveryPhase::Active);
            if !is_active {
                self.groups.remove(uid).await;
                self.errors.remove(&uid);
            }
        }
        let secrets = assigned.values().flat_map(|stream| secret_names(&stream.spec)).collect();
        self.secrets.refresh(&secrets).await;
        for stream in assigned.values().filter(|stream| stream.phase == DeliveryPhase::Active) {
            self.start(stream);
        }
        let statuses = &self.context.statuses;
        let now = self.context.clock.now();
        for (resource, stream) in
            assigned.iter().filter(|(_, it)| it.phase == DeliveryPhase::Active)
        {
            // Deliveries would find a missing entry only with the first records.
            let missing = || self.secrets.missing(&secret_entries(&stream.spec));
            let error = self.errors.get(&stream.uid).cloned().or_else(missing);
            let status = pod_status(&self.name, &statuses.of(&stream.name), error, now);
            let status =
                DeliveryPod { observed_generation: generations.get(resource).copied(), ..status };
            let state =
                |it: &DeliveryPod| (it.observed_generation, it.shards, it.last_error.clone());
            let patch = json!({ "pods": [status] });
            self.reporter.report(resource, status, state, patch).await;
        }
        self.reporter.retain(|resource| assigned.contains_key(resource));
    }

    fn start(&mut self, stream: &Arc<DeliveryStream>) {
        let resource = DeliveryStreamResource::new(stream.name.as_str(), stream.spec.clone());
        if let Err(errors) = validate_delivery_stream(&resource) {
            // The delivery continues with its previous configuration.
            let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
            self.errors.insert(stream.uid, errors.join("; "));
            return;
        }
        if let Some(why) = self.secrets.read_error(&secret_names(&stream.spec)) {
            // As above, it continues with its previous configuration.
            self.errors.insert(stream.uid, why);
            return;
        }
        let Pod { namespace, streams, deliveries, shards, sharing, .. } = &*self;
        let (catalog, name): (Arc<dyn Catalog>, StreamName) = match stream.source() {
            Some(name) => (Arc::new(NamespaceCatalog::new(Arc::clone(streams), namespace)), name),
            None => {
                let (streams, deliveries) = (Arc::clone(streams), Arc::clone(deliveries));
                let sources = SourceStreams::new(streams, deliveries, namespace);
                (Arc::new(sources), stream.name.clone())
            }
        };
        let (shards, sharing) = (shards.clone(), sharing.clone());
        let source = Source { catalog, stream: name, shards, sharing };
        match self.groups.run(&self.context, stream, || source) {
            RunResult::Stopping => {}
            RunResult::Unchanged if self.groups.is_invalid(stream.uid) => {}
            RunResult::Unchanged | RunResult::Started => drop(self.errors.remove(&stream.uid)),
            RunResult::Invalid(error) => {
                let why = format!("{:#}", anyhow::Error::from(error));
                tracing::warn!(delivery_stream = %stream.name, "invalid configuration, delivery stopped: {why}");
                self.errors.insert(stream.uid, why);
            }
        }
    }
}

/// The state of a delivery stream in this pod.
fn pod_status(pod: &str, status: &Status, error: Option<String>, now: UnixMillis) -> DeliveryPod {
    let failure = status.failure().map(|failure| failure.message);
    let error = error.or(failure);
    let oldest = status.oldest();
    DeliveryPod {
        pod: pod.to_owned(),
        observed_generation: None,
        shards: u32::try_from(status.shards()).unwrap_or(u32::MAX),
        backlog: status.backlog(),
        freshness_seconds: oldest.map_or(0, |oldest| now.since(oldest).as_secs()),
        last_error: error.map(|error| error.chars().take(ERROR_CHARS_MAX).collect()),
    }
}

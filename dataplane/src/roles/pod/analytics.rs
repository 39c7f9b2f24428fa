//! The pod that runs SQL applications: those that the operator assigns to its StatefulSet.
//!
//! ```text
//!  data-dir/catalog.json, delivery-streams.json, applications.json    copies, for a start without the API server
//!  data-dir/analytics/UID.json, UID/                                  the progress and the state of each application
//! ```

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use analytics_runner::{
    Applications, ReferenceTables, ReportedProgress, RunningApplications, StateMemory, TableData,
    list_snapshots,
};
use anyhow::Context as _;
use bytes::Bytes;
use catalog::Catalog;
use catalog_kube::{
    Applications as ApplicationCache, DeliveryStreams, NamespaceCatalog, SourceStreams, Streams,
};
use connectors::Stores;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, Client};
use node_config::{ADMIN_PORT, NodeConfig};
use prometheus_client::registry::Registry;
use resource_catalog::Application;
use resource_rules::{names, secret_names};
use resources::AnalyticsApp;
use resources::analytics_app::{AppProgress, ReferenceDataSource};
use serde_json::json;
use telemetry::Readiness;

use super::status_reporter::StatusReporter;
use crate::args::DeliveryArgs;
use crate::budgets::{Budgets, available_bytes};
use crate::cluster::route;
use crate::cluster::secrets::NamespaceSecrets;
use crate::services::own_streams::OwnStreams;
use crate::services::tables::object;
use crate::services::{DeliveryParts, Shared};
use crate::tls::NodeTls;
use crate::{admin, host};

/// The interval for status updates while the catalog does not change.
const RECONCILE_INTERVAL: Duration = Duration::from_secs(1);
/// The time to wait for another process to leave the data directory, and the pause between two attempts.
const LOCK_WAIT_MAX: Duration = Duration::from_secs(30);
const LOCK_PAUSE: Duration = Duration::from_millis(100);
/// The timeout for reading a ConfigMap.
const READ_MAX: Duration = Duration::from_secs(5);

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
    let data_dir = Path::new(&config.data_dir);
    // After a forced deletion, the last pod can still be writing its checkpoints.
    let _lock = loop {
        match host::lock(data_dir) {
            Err(_) if started.elapsed() < LOCK_WAIT_MAX => tokio::time::sleep(LOCK_PAUSE).await,
            locked => break locked?,
        }
    };
    let (copy, namespace) =
        (|name: &str| Some(data_dir.join(name)), || Some(args.pod.namespace.clone()));
    let (streams, _watching) =
        Streams::start(client.clone(), namespace(), copy("catalog.json")).await?;
    let (deliveries, _watching_deliveries) =
        DeliveryStreams::start(client.clone(), namespace(), copy("delivery-streams.json")).await?;
    let (catalog, _watching_applications) =
        ApplicationCache::start(client.clone(), namespace(), copy("applications.json")).await?;
    let (shards, _) = route::start(Arc::clone(&streams), tls);
    let own = NamespaceCatalog::new(Arc::clone(&streams), &args.pod.namespace);
    let own: Arc<dyn Catalog> = Arc::new(own);
    let sources: Arc<dyn Catalog> =
        Arc::new(SourceStreams::new(streams, deliveries, &args.pod.namespace));
    let account = names::account_id(&args.pod.namespace);
    let shared = Shared::for_clients_of_streams(shards.clone(), args.region.clone(), &mut registry);
    let secrets = Arc::new(NamespaceSecrets::new(client.clone(), &args.pod.namespace));
    let parts = DeliveryParts {
        secrets: Arc::clone(&secrets) as _,
        memory_mib: args.memory_delivery.unwrap_or(Budgets::of_pod().delivery),
        metrics: delivery::Metrics::register(&mut registry),
    };
    let own_streams = shared.streams(&account, Arc::clone(&own), None);
    let context = shared.delivery(&account, own_streams, Arc::clone(&own), parts);
    let context = analytics_runner::Context {
        catalog: own,
        shards: shards.clone(),
        environment: context.environment(),
        delivery_streams: Arc::new(OwnStreams {
            streams: shared.streams(&account, Arc::clone(&sources), None),
            catalog: Arc::clone(&sources),
        }),
        sources,
        tables: Arc::new(NamespaceTables {
            config_maps: Api::namespaced(client.clone(), &args.pod.namespace),
            stores: Arc::clone(&context.stores),
        }),
        metrics: analytics_runner::Metrics::register(&mut registry),
        region: args.region,
        account,
    };
    let readiness = Readiness::default();
    let admin = peer::listen((args.pod.listen, ADMIN_PORT)).await?;
    tokio::spawn(admin::serve(admin, Arc::new(registry), readiness.clone()));

    let directory = data_dir.join("analytics");
    let mut pod = Pod {
        stateful_set: config.stateful_set,
        applications: Applications::new(
            context,
            StateMemory::Shared(available_bytes() / 2),
            &directory,
            RunningApplications::default(),
        ),
        reporter: StatusReporter::new(client, &args.pod.namespace, &args.pod.pod),
        generations: HashMap::new(),
        directory,
        secrets,
        name: args.pod.pod,
        namespace: args.pod.namespace,
    };
    let mut stopped = Box::pin(host::stop_signal()?);
    let mut changes = catalog.changes();
    readiness.set(true);
    tracing::info!(
        "running applications as pod {} after {} ms",
        pod.name,
        started.elapsed().as_millis()
    );
    loop {
        changes.mark_unchanged();
        pod.reconcile(&catalog).await;
        tokio::select! {
            _ = changes.changed() => {}
            () = tokio::time::sleep(RECONCILE_INTERVAL) => {}
            () = &mut stopped => break,
        }
    }
    tracing::info!("stopping");
    readiness.set(false);
    pod.applications.stop().await;
    // The last checkpoint can be a snapshot, which the API finds only in the status.
    pod.reporter.retain(|_| false);
    pod.report(&catalog, &catalog.of_set(&pod.stateful_set)).await;
    tracing::info!("stopped");
    Ok(())
}

struct Pod {
    name: String,
    namespace: String,
    stateful_set: String,
    applications: Applications,
    directory: PathBuf,
    secrets: Arc<NamespaceSecrets>,
    reporter: StatusReporter<AnalyticsApp, AppProgress>,
    /// Those of the resources as they run, by their names.
    generations: HashMap<String, i64>,
}

impl Pod {
    /// Starts and stops applications to match the catalog, and reports their progress.
    async fn reconcile(&mut self, catalog: &ApplicationCache) {
        // Read first, so that a report never names a newer generation than the one that runs.
        self.generations = catalog.generations();
        let assigned = catalog.of_set(&self.stateful_set);
        let secrets: BTreeSet<String> =
            assigned.iter().flat_map(|(_, application)| secret_names(&application.spec)).collect();
        self.secrets.refresh(&secrets).await;
        let all: Vec<_> = assigned.iter().map(|(_, application)| Arc::clone(application)).collect();
        self.applications.reconcile(&all, |it| reported(catalog, &self.namespace, it)).await;
        self.report(catalog, &assigned).await;
    }

    async fn report(
        &mut self,
        catalog: &ApplicationCache,
        assigned: &[(String, Arc<Application>)],
    ) {
        for (resource, application) in assigned {
            let status = self.applications.status(application.uid);
            let is_running = status.is_some();
            let status = status.unwrap_or_default();
            // The status keeps earlier progress until there is newer, because it reveals a lost volume.
            let newest = self.applications.progress(application.uid);
            let (delivered_until, reset_time) = newest
                .or_else(|| reported(catalog, &self.namespace, application))
                .map_or((None, None), |it| (Some(it.delivered_until), it.reset_time));
            let progress = AppProgress {
                pod: self.name.clone(),
                observed_generation: self.generations.get(resource).copied(),
                application_version: Some(application.application_version),
                is_running,
                is_starting: is_running && !status.is_started,
                is_code_invalid: status.is_code_invalid,
                delivered_until,
                reset_time,
                behind_seconds: status.behind_ms / 1_000,
                records: status.records,
                rows: status.rows,
                refused: status.refused,
                late: status.late,
                last_error: status.error,
                watermark: status.watermark,
                last_checkpoint_time: status.last_checkpoint,
                snapshots: list_snapshots(&self.directory, application),
            };
            let state = |it: &AppProgress| {
                let began = it.delivered_until.as_ref().map(|_| it.reset_time.clone());
                (
                    (it.observed_generation, it.application_version),
                    it.is_running,
                    it.is_starting,
                    began,
                    it.last_error.clone(),
                    it.snapshots.clone(),
                )
            };
            let patch = json!({ "progress": progress });
            self.reporter.report(resource, progress, state, patch).await;
        }
        self.reporter.retain(|resource| assigned.iter().any(|(name, _)| name == resource));
    }
}

/// The progress in the status of an application.
fn reported(
    catalog: &ApplicationCache,
    namespace: &str,
    application: &Application,
) -> Option<ReportedProgress> {
    let progress = catalog.sql_progress(namespace, &application.name)?;
    Some(ReportedProgress {
        delivered_until: progress.delivered_until?,
        reset_time: progress.reset_time,
    })
}

/// The reference tables of a namespace: entries of ConfigMaps, and objects in buckets.
struct NamespaceTables {
    config_maps: Api<ConfigMap>,
    stores: Arc<dyn Stores>,
}

impl ReferenceTables for NamespaceTables {
    fn read<'a>(&'a self, source: &'a ReferenceDataSource) -> TableData<'a> {
        Box::pin(async move {
            let Some(of) = &source.config_map else {
                let location = source.s3.as_ref().ok_or("it has no location")?;
                let read = object(&*self.stores, location).await;
                return read.map_err(|error| format!("{error:#}"));
            };
            let read = tokio::time::timeout(READ_MAX, self.config_maps.get_opt(&of.name)).await;
            let found = read.map_err(|_| "the API server did not respond in time".to_owned())?;
            let found = found.map_err(|error| error.to_string())?.unwrap_or_default();
            let text = found.data.and_then(|mut data| data.remove(&of.key)).map(Bytes::from);
            let binary = || Some(Bytes::from(found.binary_data?.remove(&of.key)?.0));
            let missing = || format!("there is no entry {} in ConfigMap {}", of.key, of.name);
            text.or_else(binary).ok_or_else(missing)
        })
    }
}

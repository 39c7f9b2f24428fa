//! The pods that read and write streams. All start in the same way and run the same loop, each with its own [`Worker`].
//!
//! ```text
//!  the resources of the pod's StatefulSet ──► read their Secrets ──► Worker::reconcile ──► report in their status
//!
//!  data-dir/catalog.json, KIND.json    copies of the resources, for a start without the API server
//! ```

use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use catalog::Catalog;
use catalog_kube::{Cached, Namespace, ResourceCache, Streams, WatchError};
use connectors::ObjectStores;
use kube::core::object::HasSpec;
use kube::{Client, ResourceExt};
use node_config::{ADMIN_PORT, BOUND_SECRETS_FILE, NodeConfig};
use prometheus_client::registry::Registry;
use resource_catalog::CatalogResource;
use resource_rules::{names, secret_names};
use serde_json::Value;
use telemetry::Readiness;

use crate::args::DeliveryArgs;
use crate::budgets::Budgets;
use crate::cluster::route;
use crate::cluster::secrets::NamespaceSecrets;
use crate::services::own_streams::OwnStreams;
use crate::services::{DeliveryParts, Shared};
use crate::tls::NodeTls;
use crate::{admin, host};
use status_reporter::StatusReporter;

pub(crate) mod analytics;
pub(crate) mod delivery;
mod status_reporter;
pub(crate) mod video;

/// The interval for retries and status updates while the catalog does not change.
const RECONCILE_INTERVAL: Duration = Duration::from_secs(1);
/// Longer error texts are truncated.
const ERROR_CHARS_MAX: usize = 1_000;

/// Runs the resources of one kind.
trait Worker {
    type Resource: CatalogResource;
    /// The pod's part of the status of a resource.
    type Progress: PartialEq;

    /// What the pod does, for the log.
    const WORK: &str;
    /// True if the status must have the progress after the stop.
    const REPORTS_AFTER_STOP: bool = false;

    /// The StatefulSet whose pods run a resource.
    fn stateful_set(resource: &Self::Resource) -> Option<String>;

    /// Starts and stops work, so that exactly these resources run.
    async fn reconcile(&mut self, assigned: &[Cached<Self::Resource>]);

    /// `None` if there is nothing to report.
    fn progress(&self, pod: &str, assigned: &Cached<Self::Resource>) -> Option<Self::Progress>;

    /// The part of the progress whose changes are reported soon.
    fn state(progress: &Self::Progress) -> Value;

    /// The status with only this progress.
    fn to_status(progress: &Self::Progress) -> Value;

    async fn stop(&mut self);
}

/// The parts that all workers use.
struct Pod {
    args: DeliveryArgs,
    stateful_set: String,
    data_dir: PathBuf,
    bound_secrets_file: PathBuf,
    started: Instant,
    client: Client,
    registry: Registry,
    streams: Arc<Streams>,
    /// The streams of users.
    catalog: Arc<dyn Catalog>,
    secrets: Arc<NamespaceSecrets>,
    shared: Shared,
    context: Arc<::delivery::Context>,
}

impl Pod {
    async fn start(args: DeliveryArgs, config: NodeConfig) -> anyhow::Result<Pod> {
        let started = Instant::now();
        telemetry::start_logging(args.log_format);
        host::raise_open_files_limit();
        connectors::egress::configure(&args.bindings)?;
        let tls = Arc::new(NodeTls::open(Path::new(&config.tls_dir))?);
        let client = Client::try_default().await.context("find the API server")?;
        let (namespace, data_dir) = (&args.pod.namespace, PathBuf::from(config.data_dir));
        let streams = Streams::start(client.clone(), Some(namespace), Some(&data_dir)).await?;
        let (shards, _) = route::start(Arc::clone(&streams), tls);

        let mut registry = Registry::default();
        let shared = Shared::for_clients_of_streams(shards, args.region.clone(), &mut registry);
        let catalog: Arc<dyn Catalog> = Arc::new(Namespace::new(&streams, namespace));
        let secrets = Arc::new(NamespaceSecrets::new(client.clone(), namespace));
        let parts = DeliveryParts {
            files_dir: None,
            bindings: Arc::new(args.bindings.clone()),
            secrets: Arc::clone(&secrets) as _,
            memory_mib: args.memory_delivery.unwrap_or(Budgets::of_pod().delivery),
            metrics: ::delivery::Metrics::register(&mut registry),
        };
        let account = names::account_id(namespace);
        let own_streams = shared.streams(&account, Arc::clone(&catalog), None);
        let context = shared.delivery(&account, own_streams, Arc::clone(&catalog), parts);
        let stateful_set = config.stateful_set;
        Ok(Pod {
            args,
            stateful_set,
            data_dir,
            bound_secrets_file: Path::new(&config.tls_dir).join(BOUND_SECRETS_FILE),
            started,
            client,
            registry,
            streams,
            catalog,
            secrets,
            shared,
            context,
        })
    }

    /// Writes to the streams of a catalog.
    fn writer(&self, catalog: &Arc<dyn Catalog>) -> Arc<dyn connectors::Streams> {
        let streams = self.shared.streams(&self.context.account, Arc::clone(catalog), None);
        Arc::new(OwnStreams { streams, catalog: Arc::clone(catalog) })
    }

    /// The buckets for data that Leat reads again.
    fn stores(&self) -> ObjectStores {
        ObjectStores::new(Arc::clone(&self.secrets) as _, &self.args.region)
            .with_bindings(Arc::new(self.args.bindings.clone()))
    }

    fn namespace(&self) -> &str {
        &self.args.pod.namespace
    }

    async fn watch<K: CatalogResource>(&self) -> Result<Arc<ResourceCache<K>>, WatchError> {
        ResourceCache::start(self.client.clone(), Some(self.namespace()), Some(&self.data_dir))
            .await
    }

    /// Runs until the process receives a stop signal. The signal interrupts requests to the API server, but not the worker.
    async fn run<W: Worker>(
        self,
        cache: &ResourceCache<W::Resource>,
        mut worker: W,
    ) -> anyhow::Result<()> {
        let (name, namespace) = (&self.args.pod.pod, &self.args.pod.namespace);
        let mut reporter = StatusReporter::new(self.client, namespace, name);
        let readiness = Readiness::default();
        let admin = peer::listen((self.args.pod.listen, ADMIN_PORT))?;
        tokio::spawn(admin::serve(admin, Arc::new(self.registry), readiness.clone()));
        let mut stopped = pin!(host::stop_signal()?);
        readiness.set(true);
        tracing::info!("{} as pod {name} after {} ms", W::WORK, self.started.elapsed().as_millis());

        let (mut changes, mut running) = (cache.changes(), Vec::new());
        loop {
            changes.mark_unchanged();
            let assigned =
                cache.select(|it| W::stateful_set(it).as_ref() == Some(&self.stateful_set));
            let mut secrets = secret_names(&self.args.pod.tiered_storage);
            secrets.extend(assigned.iter().flat_map(|it| secret_names(it.resource.spec())));
            tokio::select! {
                () = self.secrets.refresh(&secrets) => {}
                () = &mut stopped => break,
            }
            self.secrets.refresh_bound(&self.bound_secrets_file);
            worker.reconcile(&assigned).await;
            running = assigned;
            let next_change = async {
                report(&mut reporter, &worker, name, &running).await;
                let _ = tokio::time::timeout(RECONCILE_INTERVAL, changes.changed()).await;
            };
            tokio::select! {
                () = next_change => {}
                () = &mut stopped => break,
            }
        }
        tracing::info!("stopping");
        readiness.set(false);
        worker.stop().await;
        if W::REPORTS_AFTER_STOP {
            reporter.retain(|_| false);
            report(&mut reporter, &worker, name, &running).await;
        }
        tracing::info!("stopped");
        Ok(())
    }
}

async fn report<W: Worker>(
    reporter: &mut StatusReporter<W::Resource, W::Progress>,
    worker: &W,
    pod: &str,
    running: &[Cached<W::Resource>],
) {
    for assigned in running {
        let Some(progress) = worker.progress(pod, assigned) else { continue };
        let status = W::to_status(&progress);
        reporter.report(&assigned.resource.name_any(), progress, W::state, status).await;
    }
    reporter.retain(|name| running.iter().any(|it| it.resource.name_any() == name));
}

/// An error as it is reported in a status.
fn shortened(error: Option<String>) -> Option<String> {
    Some(error?.chars().take(ERROR_CHARS_MAX).collect())
}

fn entries<K: CatalogResource>(assigned: &[Cached<K>]) -> Vec<Arc<K::Entry>> {
    assigned.iter().map(|it| Arc::clone(&it.value)).collect()
}

//! The pod that runs SQL applications.
//!
//! ```text
//!  data-dir/analytics/UID.json, UID/    the progress and the state of each application
//! ```

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use analytics_runner::{
    AppFiles, Applications, ReferenceTables, ReportedProgress, RunningApplications, StateBuckets,
    StateMemory, TableData, list_snapshots,
};
use bytes::Bytes;
use catalog::Catalog;
use catalog_kube::{Cached, HiddenStreams, ResourceCache};
use connectors::Stores;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use model::{Clock, SystemClock};
use resource_catalog::Application;
use resource_rules::identity::Identified;
use resource_rules::tiered_storage::sql_state_default;
use resource_rules::{deletion, names};
use resources::AnalyticsApp;
use resources::analytics_app::{AppProgress, ReferenceDataSource};
use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{Pod, Worker, entries, shortened};
use crate::args::DeliveryArgs;
use crate::budgets::{Budgets, available_bytes};
use crate::data_dir::DataDirLock;
use crate::roles::stream::read_keys;
use crate::services::tables::object;

/// The time to wait for another process to leave the data directory, and the pause between two attempts.
const LOCK_WAIT_MAX: Duration = Duration::from_secs(30);
const LOCK_PAUSE: Duration = Duration::from_millis(100);
/// The timeout for reading a ConfigMap.
const READ_MAX: Duration = Duration::from_secs(5);

/// Runs until the process receives a stop signal.
pub(crate) async fn run(args: DeliveryArgs) -> anyhow::Result<()> {
    let (started, config) = (Instant::now(), args.pod.read_config()?);
    // After a forced deletion, the last pod can still be writing its checkpoints.
    let _lock = loop {
        match DataDirLock::acquire(Path::new(&config.data_dir)) {
            Err(_) if started.elapsed() < LOCK_WAIT_MAX => tokio::time::sleep(LOCK_PAUSE).await,
            locked => break locked?,
        }
    };
    let key_file = Path::new(&config.tls_dir).join(node_config::STATE_KEYS_FILE);
    let mut pod = Pod::start(args, config).await?;
    let (deliveries, directory) = (pod.watch().await?, pod.data_dir.join("analytics"));
    let on_removal = Box::new(keep_files(directory.clone()));
    let cache = ResourceCache::start_with(
        pod.client.clone(),
        Some(pod.namespace()),
        Some(&pod.data_dir),
        on_removal,
    )
    .await?;
    let sources: Arc<dyn Catalog> =
        Arc::new(HiddenStreams::of_deliveries(&pod.streams, &deliveries, pod.namespace()));
    let reports = Reports { cache: Arc::clone(&cache), namespace: pod.namespace().to_owned() };
    let restored = reports.clone();
    let buckets = StateBuckets {
        stores: pod.stores(),
        tiering: crate::tiers::tiering(Budgets::of_pod(), &mut pod.registry),
        default: sql_state_default(pod.args.pod.default_tier().as_ref()).map(|it| it.location),
        is_restored: Box::new(move |application| restored.is_restored(application)),
    };
    let context = analytics_runner::Context {
        catalog: Arc::clone(&pod.catalog),
        shards: pod.shared.shards.clone(),
        environment: pod.context.environment(),
        delivery_streams: pod.writer(&sources),
        sources,
        tables: Arc::new(NamespaceTables {
            config_maps: Api::namespaced(pod.client.clone(), pod.namespace()),
            stores: Arc::clone(&pod.context.stores),
        }),
        keys: Arc::new(move || read_keys(&key_file).map_err(|error| format!("{error:#}"))),
        buckets: Some(buckets),
        metrics: analytics_runner::Metrics::register(&mut pod.registry),
        region: pod.context.region.clone(),
        account: pod.context.account.clone(),
    };
    let memory = StateMemory::Shared(available_bytes() / 2);
    let worker = SqlApplications {
        running: Applications::new(context, memory, &directory, RunningApplications::default()),
        directory,
        reports,
    };
    pod.run(&cache, worker).await
}

/// Marks the files of a deleted application that has a way back.
fn keep_files(directory: PathBuf) -> impl Fn(&AnalyticsApp) {
    move |app| {
        if let Some((id, until)) = app.first_id().zip(deletion::kept_until(&app.metadata))
            && let Err(error) = AppFiles::new(&directory, id).keep_until(until)
        {
            tracing::error!(application = app.application_name(), %error, "keeping the state of a deleted application failed");
        }
    }
}

struct SqlApplications {
    running: Applications,
    directory: PathBuf,
    reports: Reports,
}

impl Worker for SqlApplications {
    type Resource = AnalyticsApp;
    type Progress = AppProgress;
    const WORK: &str = "running applications";
    /// The last checkpoint can be a snapshot, which the API finds only in the status.
    const REPORTS_AFTER_STOP: bool = true;

    fn stateful_set(app: &AnalyticsApp) -> Option<String> {
        app.spec.sql.is_some().then(|| names::analytics_set(app))
    }

    async fn reconcile(&mut self, assigned: &[Cached<AnalyticsApp>]) {
        self.running.reconcile(&entries(assigned), |it| self.reports.last(it)).await;
        let is_restored =
            |id| assigned.iter().any(|it| it.value.uid.0 == id && !it.value.is_deleting);
        let remove = || AppFiles::remove_expired(&self.directory, is_restored, SystemClock.now());
        if let Err(error) = block_in_place(remove) {
            tracing::warn!(%error, "removing the files of a deleted application failed");
        }
    }

    fn progress(&self, pod: &str, assigned: &Cached<AnalyticsApp>) -> Option<AppProgress> {
        let application = &assigned.value;
        let progress = self.running.status(application.uid).map(AppProgress::from);
        let progress = progress.unwrap_or_default();
        // The status keeps earlier progress until there is newer, because it reveals a lost volume.
        let newest = self.running.progress(application.uid);
        let (delivered_until, reset_time) = newest
            .or_else(|| self.reports.last(application))
            .map_or((None, None), |it| (Some(it.delivered_until), it.reset_time));
        Some(AppProgress {
            pod: pod.to_owned(),
            observed_generation: assigned.resource.metadata.generation,
            application_version: Some(application.application_version),
            delivered_until,
            reset_time,
            last_error: shortened(progress.last_error),
            bucket_error: shortened(progress.bucket_error),
            snapshots: list_snapshots(&self.directory, application),
            ..progress
        })
    }

    fn state(it: &AppProgress) -> Value {
        let began = it.delivered_until.as_ref().map(|_| [&it.reset_time]);
        let version = (it.observed_generation, it.application_version);
        let errors = [&it.last_error, &it.bucket_error];
        json!([version, it.is_running, it.is_starting, began, errors, it.snapshots])
    }

    fn to_status(progress: &AppProgress) -> Value {
        json!({ "progress": progress })
    }

    async fn stop(&mut self) {
        self.running.stop().await;
    }
}

/// The progress in the status of applications.
#[derive(Clone)]
struct Reports {
    cache: Arc<ResourceCache<AnalyticsApp>>,
    namespace: String,
}

impl Reports {
    fn is_restored(&self, application: &Application) -> bool {
        let resource = self.cache.resource(&self.namespace, &application.name);
        resource.is_some_and(|it| it.restored_uid().is_some())
    }

    fn last(&self, application: &Application) -> Option<ReportedProgress> {
        let resource = self.cache.resource(&self.namespace, &application.name)?;
        let progress = resource.status.as_ref()?.progress.clone()?;
        Some(ReportedProgress {
            delivered_until: progress.delivered_until?,
            reset_time: progress.reset_time,
        })
    }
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
                let read = object(&*self.stores, source).await;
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

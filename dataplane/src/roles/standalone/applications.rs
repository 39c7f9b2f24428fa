//! The analytics applications of a single process. They run while the catalog has them.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use analytics_runner::{AppFiles, Applications, ProgressReports, ReferenceTables, TableData};
use catalog::{ChangeError, Entries};
use connectors::Stores;
use model::{Clock, StreamName, StreamUid, SystemClock};
use resource_catalog::{Application, ApplicationCatalog, LocalApplicationCatalog};
use resource_rules::{SpecError, application_version_hash, validate_analytics_app};
use resources::AnalyticsApp;
use resources::analytics_app::ReferenceDataSource;
use storage::crashsafe;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::services::tables::object;

const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// The entries of ConfigMaps, by the names of ConfigMap and entry.
pub(super) type ConfigMaps = BTreeMap<(String, String), Vec<u8>>;

/// The reference tables of this process: entries of the ConfigMaps in manifest files, and objects in buckets.
pub(super) struct LocalTables {
    pub(super) config_maps: ConfigMaps,
    pub(super) stores: Arc<dyn Stores>,
}

impl ReferenceTables for LocalTables {
    fn read<'a>(&'a self, source: &'a ReferenceDataSource) -> TableData<'a> {
        Box::pin(async move {
            if let Some(of) = &source.config_map {
                let entry = self.config_maps.get(&(of.name.clone(), of.key.clone()));
                let missing = || {
                    format!(
                        "the manifest files have no ConfigMap {} with the entry {}; name the file that has it with -f",
                        of.name, of.key
                    )
                };
                return entry.map(|data| data.clone().into()).ok_or_else(missing);
            }
            let location = source.s3.as_ref().ok_or("it has no location")?;
            object(&*self.stores, location).await.map_err(|error| format!("{error:#}"))
        })
    }
}

/// Checks an application of a manifest.
///
/// # Errors
/// All errors of the application.
pub(super) fn check(app: &AnalyticsApp) -> Result<(), Vec<SpecError>> {
    validate_analytics_app(app)?;
    analytics_runner::check_spec(&app.spec, None, SystemClock.now())
}

/// An error for each entry of a ConfigMap that an application needs and the files do not have.
pub(super) fn missing_entries(apps: &[AnalyticsApp], config_maps: &ConfigMaps) -> Vec<String> {
    let mut errors = Vec::new();
    for app in apps {
        let sources = app.spec.sql.iter().flat_map(|sql| &sql.reference_data_sources).flatten();
        for (at, source) in sources.enumerate() {
            let of = source.config_map.as_ref();
            let of = of.filter(|of| !config_maps.contains_key(&(of.name.clone(), of.key.clone())));
            errors.extend(of.map(|of| {
                let name = app.metadata.name.as_deref().unwrap_or_default();
                let field = format!("spec.sql.referenceDataSources[{at}].configMap");
                format!(
                    "analyticsapp/{name}: {field}: the files have no ConfigMap {} with the entry {}",
                    of.name, of.key
                )
            }));
        }
    }
    errors
}

/// Creates missing applications and updates changed ones. Returns a log line for each. The directory has the progress of the
/// applications.
pub(super) async fn apply(
    catalog: &ApplicationCatalog,
    apps: Vec<AnalyticsApp>,
    directory: &Path,
) -> anyhow::Result<Vec<String>> {
    let mut lines = Vec::new();
    for app in apps {
        let name: StreamName = app.application_name().parse().expect("the resource is valid");
        let done = loop {
            match apply_one(catalog, &name, &app, directory).await {
                Err(error) if matches!(error.downcast_ref(), Some(ChangeError::Conflict(_))) => {}
                done => break done?,
            }
        };
        lines.push(format!("analyticsapp/{name} {done}"));
    }
    Ok(lines)
}

async fn apply_one(
    catalog: &ApplicationCatalog,
    name: &StreamName,
    app: &AnalyticsApp,
    directory: &Path,
) -> anyhow::Result<&'static str> {
    let mut wanted = app.spec.clone();
    wanted.application_name = None;
    let Some(current) = catalog.get(name) else {
        let uid = StreamUid(rand::random());
        // Earlier versions had no catalog of applications, and named these files after them.
        let earlier = directory.join(format!("{name}.json"));
        let has_progress = earlier.exists();
        if has_progress {
            let progress = std::fs::read(&earlier)?;
            crashsafe::write_file(&AppFiles::new(directory, uid.0).progress, &progress)?;
        }
        let new = Application {
            name: name.clone(),
            uid,
            version: 0,
            created: SystemClock.now(),
            updated: None,
            is_deleting: false,
            spec: wanted,
            application_version: 1,
            aws_only: BTreeMap::new(),
        };
        catalog.create(new).await?;
        if has_progress {
            crashsafe::remove_file(&earlier)?;
        }
        return Ok("created");
    };
    // Fields that the manifest does not set stay as the API set them.
    if wanted.tags.is_empty() {
        wanted.tags.clone_from(&current.spec.tags);
    }
    wanted.reset_time = wanted.reset_time.or_else(|| current.spec.reset_time.clone());
    if current.spec == wanted {
        return Ok("unchanged");
    }
    let mut changed = (*current).clone();
    if application_version_hash(&changed.spec) != application_version_hash(&wanted) {
        changed.application_version += 1;
    }
    (changed.spec, changed.updated) = (wanted, Some(SystemClock.now()));
    catalog.replace(changed).await?;
    Ok("configured")
}

/// The background task that runs the applications of a catalog.
pub(super) struct RunningTask {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

pub(super) async fn start(
    catalog: Arc<LocalApplicationCatalog>,
    mut applications: Applications,
    data_dir: &Path,
) -> RunningTask {
    let mut reports = ProgressReports::open(data_dir);
    let mut changes = catalog.changes();
    // A new application reads the records from its start on, so it starts before the server accepts any.
    let mut all = catalog.list(None, usize::MAX);
    applications.reconcile(&all, |it| reports.get(it)).await;
    let (stop, mut stopped) = oneshot::channel();
    let task = tokio::spawn(async move {
        loop {
            tokio::select! {
                Ok(()) = changes.changed() => {
                    // The progress of an application is available only while it runs.
                    reports.update(&all, &applications);
                    all = catalog.list(None, usize::MAX);
                    applications.reconcile(&all, |it| reports.get(it)).await;
                }
                () = tokio::time::sleep(REPORT_INTERVAL), if !all.is_empty() => {
                    reports.update(&all, &applications);
                }
                _ = &mut stopped => break,
            }
        }
        if !all.is_empty() {
            reports.update(&all, &applications);
            reports.save();
        }
        applications.stop().await;
    });
    RunningTask { stop, task }
}

impl RunningTask {
    /// Stops all applications. They have a limited time to deliver results.
    pub(super) async fn stop(self) {
        // Both fail only if the task has already ended.
        let _ = self.stop.send(());
        let _ = self.task.await;
    }
}

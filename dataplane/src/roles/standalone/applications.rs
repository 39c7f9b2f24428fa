//! The analytics applications of a single process. They run while the catalog has them.

use std::path::Path;
use std::sync::Arc;

use analytics_runner::{AppFiles, Applications, ProgressReports, ReferenceTables, TableData};
use connectors::Stores;
use resource_catalog::ApplicationCatalog;
use resources::AnalyticsApp;
use resources::analytics_app::ReferenceDataSource;
use storage::crashsafe;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::config_objects::{ConfigObjects, ConfigStore};
use crate::services::tables::object;

/// The reference tables of this process: entries of the ConfigMaps, and objects in buckets and directories.
pub(super) struct LocalTables {
    pub(super) config: Arc<ConfigStore>,
    pub(super) stores: Arc<dyn Stores>,
}

impl ReferenceTables for LocalTables {
    fn read<'a>(&'a self, source: &'a ReferenceDataSource) -> TableData<'a> {
        Box::pin(async move {
            if let Some(of) = &source.config_map {
                let objects = self.config.current();
                let missing = || {
                    format!(
                        "the manifest files have no ConfigMap {} with the entry {}; pass the ConfigMap's file with -f",
                        of.name, of.key
                    )
                };
                return objects
                    .config_map_entry(of)
                    .map(|data| data.to_vec().into())
                    .ok_or_else(missing);
            }
            object(&*self.stores, source).await.map_err(|error| format!("{error:#}"))
        })
    }
}

/// An error for each entry of a ConfigMap that an application needs and the files do not have.
pub(super) fn missing_entries(apps: &[AnalyticsApp], objects: &ConfigObjects) -> Vec<String> {
    let mut errors = Vec::new();
    for app in apps {
        let sources = app.spec.sql.iter().flat_map(|sql| &sql.reference_data_sources).flatten();
        for (at, source) in sources.enumerate() {
            let of = source.config_map.as_ref();
            let of = of.filter(|of| objects.config_map_entry(of).is_none());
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

/// Earlier versions had no catalog of applications, and named the files with their progress after them. Renames these files.
pub(super) fn rename_earlier_progress(
    catalog: &ApplicationCatalog,
    apps: &[AnalyticsApp],
    directory: &Path,
) -> std::io::Result<()> {
    for application in
        apps.iter().filter_map(|app| catalog.get(&app.application_name().parse().ok()?))
    {
        let earlier = directory.join(format!("{}.json", application.name));
        let progress = AppFiles::new(directory, application.uid.0).progress;
        if earlier.exists() && !progress.exists() {
            crashsafe::write_file(&progress, &std::fs::read(&earlier)?)?;
            crashsafe::remove_file(&earlier)?;
        }
    }
    Ok(())
}

/// The background task that runs the applications of a catalog.
pub(super) struct RunningTask {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

pub(super) async fn start(
    catalog: Arc<ApplicationCatalog>,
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
                () = tokio::time::sleep(reports.pause(&all, &applications)), if !all.is_empty() => {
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

//! The SQL applications that run in this process.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use futures_util::future::join_all;
use model::{StreamUid, UnixMillis};
use resource_catalog::Application;
use resource_rules::SpecError;
use resources::analytics_app::{
    AnalyticsAppSpec, AppProgress, AppState, ApplicationStatus, Runtime, SqlSnapshot,
};
use tokio::task::block_in_place;

use crate::app::{Stage, check_app};
use crate::context::Context;
use crate::files::AppFiles;
use crate::progress::ReportedProgress;
use crate::running::Running;
use crate::settings::{Settings, SnapshotSettings};
use crate::status::{Status, StatusReader};

/// Checks that this process can run an application. `before` is the spec that a request changes.
///
/// # Errors
/// All errors of the application.
pub fn check_spec(
    spec: &AnalyticsAppSpec,
    before: Option<&AnalyticsAppSpec>,
    now: UnixMillis,
) -> Result<(), Vec<SpecError>> {
    let stage = match before.and_then(|before| before.sql.as_ref()) {
        _ if spec.state == Some(AppState::Stopped) => Stage::Stopped,
        Some(before) => Stage::Running(before),
        None => Stage::Starting,
    };
    match (spec.runtime, &spec.sql) {
        (Runtime::Sql, Some(sql)) => check_app(sql, stage, now),
        _ => {
            let what = "Flink applications run only on Kubernetes; here, use SQL".to_owned();
            Err(vec![SpecError { field: "spec.runtime".into(), what }])
        }
    }
}

/// The applications that run, with their versions. Clones share them.
#[derive(Clone, Default)]
pub struct RunningApplications(Arc<RwLock<HashMap<StreamUid, (u64, StatusReader)>>>);

impl RunningApplications {
    /// Whether the application runs with its current version, and its state.
    fn find(&self, application: &Application) -> Option<(bool, Status)> {
        let running = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let (version, reader) = running.get(&application.uid)?;
        Some((application.application_version <= *version, reader.status()))
    }

    /// `None` unless the application runs.
    pub fn progress(&self, application: &Application) -> Option<AppProgress> {
        Some(self.find(application)?.1.into())
    }

    pub fn status(&self, application: &Application) -> ApplicationStatus {
        if application.is_deleting {
            return ApplicationStatus::Deleting;
        }
        let (should_run, found) = (application.should_run(), self.find(application));
        let Some((is_current, status)) = found else {
            return ApplicationStatus::of_sql(should_run, false, false);
        };
        let is_updating = if status.is_started { !is_current } else { status.is_updating };
        // It has not started while it waits for a reference table that cannot be read.
        ApplicationStatus::of_sql(should_run, status.is_started || !should_run, is_updating)
    }
}

/// The memory for the state of applications, in bytes.
#[derive(Clone, Copy)]
pub enum StateMemory {
    ForEach(usize),
    Shared(usize),
}

pub struct Applications {
    memory: StateMemory,
    context: Arc<Context>,
    /// Has the progress and the state of each application.
    directory: PathBuf,
    /// The applications in the catalog. A stopped one keeps its files.
    known: HashSet<StreamUid>,
    running: HashMap<StreamUid, (Settings, Running)>,
    published: RunningApplications,
}

impl Applications {
    pub fn new(
        context: Context,
        memory: StateMemory,
        directory: &Path,
        published: RunningApplications,
    ) -> Applications {
        Applications {
            memory,
            context: Arc::new(context),
            directory: directory.to_owned(),
            known: HashSet::new(),
            running: HashMap::new(),
            published,
        }
    }

    /// Starts, changes and stops applications to match the catalog, which has only these. `reported` returns the
    /// progress in the status of an application.
    pub async fn reconcile(
        &mut self,
        catalog: &[Arc<Application>],
        reported: impl Fn(&Application) -> Option<ReportedProgress>,
    ) {
        let memory_bytes = match self.memory {
            StateMemory::ForEach(bytes) => bytes,
            // A new share restarts all applications, so it changes only when their number doubles.
            StateMemory::Shared(bytes) => bytes / catalog.len().next_power_of_two(),
        };
        let snapshots = |it: &Application| SnapshotSettings::new(&it.spec, it.application_version);
        for application in catalog {
            // An application that stops still takes the snapshot that was asked for.
            if let Some((_, running)) = self.running.get(&application.uid) {
                running.set_snapshots(snapshots(application));
            }
            self.delete_snapshots(application);
        }
        let wanted = catalog.iter().filter(|it| it.should_run() && it.spec.runtime == Runtime::Sql);
        let mut wanted: HashMap<StreamUid, Settings> = wanted
            .map(|application| (application.uid, Settings::new(application, memory_bytes)))
            .collect();
        let is_ended = |uid: &StreamUid, running: &Settings| wanted.get(uid) != Some(running);
        let ended: Vec<StreamUid> = self
            .running
            .iter()
            .filter(|(uid, it)| is_ended(uid, &it.0))
            .map(|(uid, _)| *uid)
            .collect();
        let ended = ended.iter().filter_map(|uid| self.running.remove_entry(uid));
        let ended = ended.map(async |(uid, (_, running))| (uid, running.stop().await));
        let previous: HashMap<_, _> = join_all(ended).await.into_iter().collect();
        let known: HashSet<StreamUid> = catalog.iter().map(|application| application.uid).collect();
        for removed in self.known.difference(&known).filter(|it| !self.files(**it).is_kept()) {
            if let Err(error) = block_in_place(|| self.files(*removed).remove()) {
                tracing::warn!(%error, "removing the files of a deleted application failed");
            }
        }
        self.known = known;
        for application in catalog {
            let uid = application.uid;
            if let Some(settings) = wanted.remove(&uid).filter(|_| !self.running.contains_key(&uid))
            {
                let (context, reported) = (Arc::clone(&self.context), reported(application));
                let folder = context
                    .buckets
                    .as_ref()
                    .and_then(|it| it.folder(application, &context.keys, reported.is_some()));
                let running = crate::running::start(
                    context,
                    settings.clone(),
                    snapshots(application),
                    (self.files(uid), folder),
                    reported,
                    previous.get(&uid),
                );
                self.running.insert(uid, (settings, running));
            }
        }
        self.publish(catalog);
    }

    fn files(&self, application: StreamUid) -> AppFiles {
        AppFiles::new(&self.directory, application.0)
    }

    fn delete_snapshots(&self, application: &Application) {
        let names =
            application.spec.snapshots.as_ref().and_then(|snapshots| snapshots.delete.as_ref());
        if let Some(Err(error)) = names
            .map(|names| block_in_place(|| self.files(application.uid).delete_snapshots(names)))
        {
            tracing::warn!(application = %application.name, %error, "deleting a snapshot failed");
        }
    }

    fn publish(&self, catalog: &[Arc<Application>]) {
        let running = catalog.iter().filter_map(|application| {
            let (_, running) = self.running.get(&application.uid)?;
            Some((application.uid, (application.application_version, running.status_reader())))
        });
        let running = running.collect();
        *self.published.0.write().unwrap_or_else(PoisonError::into_inner) = running;
    }

    /// The state of a running application.
    pub fn status(&self, application: StreamUid) -> Option<Status> {
        self.running.get(&application).map(|(_, running)| running.status_reader().status())
    }

    pub fn progress(&self, application: StreamUid) -> Option<ReportedProgress> {
        self.running.get(&application)?.1.progress()
    }

    /// Stops all applications. They have a limited time to deliver results.
    pub async fn stop(&mut self) {
        join_all(self.running.drain().map(|(_, (_, running))| running.stop())).await;
        self.publish(&[]);
    }
}

/// The snapshots of an application, oldest first. `directory` has the files of all applications.
pub fn list_snapshots(directory: &Path, application: &Application) -> Vec<SqlSnapshot> {
    block_in_place(|| AppFiles::new(directory, application.uid.0).list_snapshots()).unwrap_or_else(
        |error| {
            tracing::warn!(application = %application.name, %error, "listing snapshots failed");
            Vec::new()
        },
    )
}

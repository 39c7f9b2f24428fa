//! The progress of SQL applications as the status of a resource would show it. The file is apart from the
//! applications' own files, so that it reveals their loss.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use resource_catalog::Application;
use storage::crashsafe;
use tokio::task::block_in_place;

use crate::applications::Applications;
use crate::progress::ReportedProgress;

/// The interval between two writes while applications only advance.
const SAVE_INTERVAL: Duration = Duration::from_secs(30);
/// The interval between two looks at an application that has not completed its first step.
const START_INTERVAL: Duration = Duration::from_secs(1);

pub struct ProgressReports {
    file: PathBuf,
    by_uid: BTreeMap<u64, ReportedProgress>,
    saved: Instant,
}

impl ProgressReports {
    pub fn open(data_dir: &Path) -> ProgressReports {
        let file = data_dir.join("application-progress.json");
        let read = std::fs::read(&file).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
        let by_uid = read.unwrap_or_else(|error| {
            if error.kind() != ErrorKind::NotFound {
                tracing::warn!(%error, "reading {} failed, replacing it", file.display());
            }
            BTreeMap::new()
        });
        ProgressReports { file, by_uid, saved: Instant::now() }
    }

    pub fn get(&self, application: &Application) -> Option<ReportedProgress> {
        self.by_uid.get(&application.uid.0).cloned()
    }

    /// Takes the progress of the running applications, and keeps that of the others in the catalog.
    pub fn update(&mut self, catalog: &[Arc<Application>], running: &Applications) {
        let progress = |it: &Arc<Application>| running.progress(it.uid).or_else(|| self.get(it));
        let newer: BTreeMap<_, _> =
            catalog.iter().filter_map(|it| Some((it.uid.0, progress(it)?))).collect();
        let has_begun = newer.iter().any(|(uid, now)| {
            self.by_uid.get(uid).is_none_or(|before| before.reset_time != now.reset_time)
        });
        let is_due = newer != self.by_uid && SAVE_INTERVAL <= self.saved.elapsed();
        self.by_uid = newer;
        if has_begun || is_due {
            self.save();
        }
    }

    /// The time until the next [`update`](Self::update).
    #[must_use]
    pub fn pause(&self, catalog: &[Arc<Application>], running: &Applications) -> Duration {
        let is_known = |it: &Arc<Application>| {
            let stored = self.by_uid.get(&it.uid.0).map(|stored| &stored.reset_time);
            running.progress(it.uid).is_some_and(|now| Some(&now.reset_time) == stored)
        };
        let have_begun = catalog.iter().filter(|it| it.should_run()).all(is_known);
        if have_begun { SAVE_INTERVAL } else { START_INTERVAL }
    }

    pub fn save(&mut self) {
        self.saved = Instant::now();
        let write = || crashsafe::write_file(&self.file, &serde_json::to_vec_pretty(&self.by_uid)?);
        if let Err(error) = block_in_place(write) {
            tracing::warn!(%error, "writing {} failed, will retry", self.file.display());
        }
    }
}

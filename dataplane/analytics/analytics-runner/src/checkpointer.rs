//! Takes checkpoints and snapshots when they are due, and writes them in the background.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use analytics::{Checkpoint, Engine, STATE_FORMAT};
use model::UnixMillis;
use resources::analytics_app::SqlSnapshot;
use tokio::sync::watch;
use tokio::task::{JoinHandle, block_in_place, spawn_blocking};
use tokio::time::Instant;

use crate::checkpoint::Manifest;
use crate::error::RunError;
use crate::files::AppFiles;
use crate::progress::{Position, SavedProgress};
use crate::settings::{Settings, SnapshotSettings};
use crate::state_files::WorkingFiles;
use crate::status::StatusReport;

/// The pause after a checkpoint failed.
const RETRY_PAUSE: Duration = Duration::from_secs(10);
/// Without records and results, only every such checkpoint is taken.
const IDLE_INTERVALS: u32 = 10;
/// The interval between two looks at a checkpoint that is being written.
const WRITING_PAUSE: Duration = Duration::from_secs(1);

pub(crate) struct Checkpointer {
    writer: Arc<CheckpointWriter>,
    snapshots: watch::Receiver<SnapshotSettings>,
    /// `None` if there are no checkpoints, except for snapshots.
    interval: Option<Duration>,
    pause_min: Duration,
    /// Returns true if it succeeded.
    writing: Option<JoinHandle<bool>>,
    last_start: Instant,
    last_end: Instant,
    has_failed: bool,
    /// True if the last checkpoint lacks more than the passing of time.
    pub(crate) is_outdated: bool,
    /// The last name in the settings that has a snapshot, or that is being written.
    taken_name: Option<String>,
    last_snapshot: UnixMillis,
}

struct CheckpointWriter {
    application: String,
    state_hash: u64,
    files: AppFiles,
    working: Arc<WorkingFiles>,
    status: Arc<StatusReport>,
}

/// The moment between two steps at which a checkpoint is taken.
pub(crate) struct StepBoundary<'a> {
    pub(crate) now: UnixMillis,
    pub(crate) reached: UnixMillis,
    pub(crate) positions: &'a BTreeMap<String, Position>,
    /// It must be durable, or a crash could lose the results before the checkpoint.
    pub(crate) progress: &'a SavedProgress,
}

impl Checkpointer {
    pub(crate) fn new(
        settings: &Settings,
        snapshots: watch::Receiver<SnapshotSettings>,
        (files, working): (AppFiles, Arc<WorkingFiles>),
        status: Arc<StatusReport>,
        started: UnixMillis,
    ) -> Result<Checkpointer, RunError> {
        let seconds =
            |given: Option<u32>, default: u32| Duration::from_secs(given.unwrap_or(default).into());
        let checkpointing = &settings.checkpointing;
        let existing = block_in_place(|| files.snapshots.list())?;
        let (application, state_hash) = (settings.name.clone(), settings.state_hash());
        Ok(Checkpointer {
            writer: Arc::new(CheckpointWriter { application, state_hash, files, working, status }),
            snapshots,
            interval: settings
                .has_checkpoints()
                .then(|| seconds(checkpointing.interval_seconds, 60)),
            pause_min: seconds(checkpointing.min_pause_seconds, 5),
            writing: None,
            last_start: Instant::now(),
            last_end: Instant::now(),
            has_failed: false,
            is_outdated: true,
            taken_name: None,
            last_snapshot: existing.last().map_or(started, |newest| newest.manifest.created),
        })
    }

    /// The name of the next snapshot if it were taken now, and the time until it is due.
    fn next_snapshot(&self, now: UnixMillis) -> Option<(String, Duration)> {
        let settings = self.snapshots.borrow();
        let asked = settings.take.clone().filter(|_| settings.take != self.taken_name);
        let periodic = |it| (periodic_name(now), self.last_snapshot.saturating_add(it).since(now));
        asked.map(|name| (name, Duration::ZERO)).or_else(|| settings.interval.map(periodic))
    }

    /// Completes when [`update`](Self::update) has new settings.
    pub(crate) async fn settings_changed(&mut self) {
        match self.snapshots.changed().await {
            Ok(()) => self.snapshots.mark_changed(),
            Err(_) => std::future::pending().await,
        }
    }

    /// Learns of new settings, and of the end of the checkpoint that was being written.
    pub(crate) async fn update(&mut self) {
        if self.snapshots.has_changed().unwrap_or(false) {
            self.snapshots.mark_unchanged();
            // The snapshot can have been deleted.
            self.taken_name = None;
        }
        if self.writing.as_ref().is_some_and(JoinHandle::is_finished) {
            self.wait().await;
        }
    }

    /// The time until [`take`](Self::take) can have something to do. Only an application that has caught up takes snapshots.
    pub(crate) fn due_in(&self, now: UnixMillis, has_caught_up: bool) -> Duration {
        if self.writing.is_some() {
            return WRITING_PAUSE;
        }
        let after_end = |pause: Duration| pause.saturating_sub(self.last_end.elapsed());
        let intervals = if self.is_outdated || self.has_failed { 1 } else { IDLE_INTERVALS };
        let checkpoint = self.interval.map(|interval| {
            let left = (interval * intervals).saturating_sub(self.last_start.elapsed());
            left.max(after_end(self.pause_min))
        });
        let snapshot = self.next_snapshot(now).filter(|_| has_caught_up).map(|(_, left)| left);
        let first = checkpoint.into_iter().chain(snapshot).min().unwrap_or(Duration::MAX);
        if self.has_failed { first.max(after_end(RETRY_PAUSE)) } else { first }
    }

    pub(crate) fn key_id(&self) -> Option<String> {
        Some(self.writer.working.key.as_ref()?.id.clone())
    }

    /// Waits until the last checkpoint is written.
    pub(crate) async fn wait(&mut self) {
        if let Some(writing) = self.writing.take() {
            let is_written = writing.await.unwrap_or(false);
            self.finish(is_written);
        }
    }

    fn finish(&mut self, is_written: bool) {
        (self.has_failed, self.last_end) = (!is_written, Instant::now());
        self.taken_name = self.taken_name.take().filter(|_| is_written);
    }

    /// Takes a checkpoint, and a snapshot if one is due. The last one must be written. If it fails, the application goes on.
    pub(crate) fn take(&mut self, engine: &mut Engine, at: &StepBoundary<'_>) {
        let due = self.next_snapshot(at.now).filter(|(_, left)| left.is_zero());
        let name = due.filter(|_| at.progress.delivered <= at.reached).map(|(name, _)| name);
        let (settings, has_checkpoints) =
            (self.snapshots.borrow().clone(), self.interval.is_some());
        if name.is_some() {
            (self.taken_name, self.last_snapshot) = (settings.take.clone(), at.now);
        } else if !has_checkpoints {
            return;
        }
        let (writer, start) = (Arc::clone(&self.writer), Instant::now());
        (self.last_start, self.is_outdated) = (start, false);
        let checkpoint = match block_in_place(|| engine.checkpoint()) {
            Ok(checkpoint) => checkpoint,
            Err(error) => return self.finish(writer.report(Err(error.into()))),
        };
        writer.status.metrics.checkpoint_pause.set(start.elapsed().as_secs_f64());
        let manifest = Manifest {
            format: STATE_FORMAT,
            name,
            created: at.now,
            application_version: settings.application_version,
            state_hash: writer.state_hash,
            reached: at.reached,
            positions: at.positions.clone(),
            progress: at.progress.clone(),
            files: Vec::new(),
            key_id: self.key_id(),
            checksum: 0,
        };
        self.writing = Some(spawn_blocking(move || {
            let result = writer.write(checkpoint, manifest, &settings, has_checkpoints);
            writer.status.metrics.checkpoint_time.set(start.elapsed().as_secs_f64());
            writer.report(result)
        }));
    }
}

impl CheckpointWriter {
    fn write(
        &self,
        checkpoint: Checkpoint,
        manifest: Manifest,
        settings: &SnapshotSettings,
        has_checkpoints: bool,
    ) -> Result<(), RunError> {
        let written = checkpoint.write()?;
        let manifest = Manifest { files: written.files.keys().copied().collect(), ..manifest };
        let engine = match &self.working.key {
            Some(key) => key.seal(written.bytes)?,
            None => written.bytes,
        };
        let (AppFiles { checkpoints, snapshots, .. }, source) =
            (&self.files, &self.working.directory);
        if has_checkpoints {
            let stored =
                checkpoints.add(Manifest { name: None, ..manifest.clone() }, &engine, source)?;
            checkpoints.keep_only(Some(&stored))?;
            self.status.metrics.checkpoints.inc();
            self.status.set_checkpoint(manifest.created);
        }
        let Some(name) = &manifest.name else { return Ok(()) };
        if snapshots.list()?.iter().any(|snapshot| snapshot.manifest.name == manifest.name) {
            return Ok(());
        }
        snapshots.add(manifest.clone(), &engine, source)?;
        tracing::info!(
            application = self.application,
            "took the snapshot {name} of an SQL application"
        );
        let mut periodic = snapshots.list()?;
        periodic.retain(|it| it.manifest.name == Some(periodic_name(it.manifest.created)));
        let excess = periodic.len().saturating_sub(settings.count_max);
        periodic.pop();
        // The snapshots that the settings name are still needed.
        periodic.retain(|snapshot| {
            ![&settings.take, &settings.restore].contains(&&snapshot.manifest.name)
        });
        Ok(periodic.iter().take(excess).try_for_each(|snapshot| snapshot.remove())?)
    }

    /// Returns true if there is no error.
    fn report(&self, result: Result<(), RunError>) -> bool {
        let error = result.err().map(|error| format!("a checkpoint failed, will retry: {error}"));
        error.iter().for_each(|error| tracing::error!(application = self.application, "{error}"));
        let is_written = error.is_none();
        self.status.set_checkpoint_error(error);
        self.status.checkpoint_written.notify_one();
        is_written
    }
}

fn periodic_name(created: UnixMillis) -> String {
    format!("{}{}", SqlSnapshot::PERIODIC_PREFIX, created.0)
}

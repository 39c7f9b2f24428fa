//! Runs the cameras and the detectors of a single process.

use std::sync::Arc;
use std::time::Duration;

use resource_catalog::VideoCatalog;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use video_analysis::{Context, VideoTasks};

/// Changes that come together cause one restart of a task.
const DEBOUNCE: Duration = Duration::from_millis(50);

/// The task that starts and stops tasks.
pub(super) struct RunningTasks {
    stopping: watch::Sender<bool>,
    task: JoinHandle<()>,
}

pub(super) fn start(catalog: Arc<VideoCatalog>, context: Context) -> RunningTasks {
    let (stopping, mut stopped) = watch::channel(false);
    let mut tasks = VideoTasks::new(context);
    let task = tokio::spawn(async move {
        let mut changes = catalog.changes();
        loop {
            changes.mark_unchanged();
            tasks.reconcile(&catalog.list(None, usize::MAX)).await;
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { break },
                _ = stopped.changed() => break,
            }
            tokio::time::sleep(DEBOUNCE).await;
        }
        tasks.stop().await;
    });
    RunningTasks { stopping, task }
}

impl RunningTasks {
    /// Stops all tasks. They continue at the next start with the fragments that they have not finished.
    pub(super) async fn stop(self) {
        self.stopping.send_replace(true);
        let _ = self.task.await;
    }
}

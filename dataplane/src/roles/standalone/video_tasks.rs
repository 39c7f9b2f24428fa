//! Runs the cameras and the detectors of a single process.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use model::StreamUid;
use resource_catalog::VideoCatalog;
use resources::video_stream::VideoAnalysisProgress;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use video_analysis::{Context, VideoTasks};

use super::warm_erasures::WarmErasures;

/// Changes that come together cause one restart of a task.
const DEBOUNCE: Duration = Duration::from_millis(50);
const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// The last reported progress of each video stream.
pub(super) type Reports = watch::Sender<HashMap<StreamUid, VideoAnalysisProgress>>;

/// The task that starts and stops tasks.
pub(super) struct RunningTasks {
    stopping: watch::Sender<bool>,
    task: JoinHandle<()>,
}

pub(super) fn start(
    catalog: Arc<VideoCatalog>,
    context: Context,
    reports: Reports,
    mut erasures: WarmErasures,
) -> RunningTasks {
    let (stopping, mut stopped) = watch::channel(false);
    let mut tasks = VideoTasks::new(context);
    let task = tokio::spawn(async move {
        let mut changes = catalog.changes();
        let mut all = catalog.list(None, usize::MAX);
        tasks.reconcile(&all).await;
        loop {
            tokio::select! {
                changed = changes.changed() => {
                    if changed.is_err() {
                        break;
                    }
                    tokio::time::sleep(DEBOUNCE).await;
                    changes.mark_unchanged();
                    all = catalog.list(None, usize::MAX);
                    tasks.reconcile(&all).await;
                }
                Some(folder) = erasures.deleted.recv() => {
                    all = catalog.list(None, usize::MAX);
                    tasks.reconcile(&all).await;
                    erasures.begin(folder);
                }
                () = tokio::time::sleep(REPORT_INTERVAL), if !all.is_empty() => {
                    let progress = all.iter().filter_map(|it| Some((it.uid, tasks.progress(it.uid)?)));
                    reports.send_replace(progress.collect());
                    tasks.update_metrics(&all);
                }
                _ = stopped.changed() => break,
            }
        }
        tasks.stop().await;
        while let Ok(folder) = erasures.deleted.try_recv() {
            erasures.begin(folder);
        }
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

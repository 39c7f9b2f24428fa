//! Erases the fragments of deleted video streams in warm storage. Each has a file until that is done, because the bucket can be
//! down until after a restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use resource_catalog::VideoCatalog;
use storage::crashsafe;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use video_store::{Buckets, WarmFolder};

const DIRECTORY: &str = "warm-erasures";
const WAITING_MAX: usize = 100;
const RETRY_PAUSE: Duration = Duration::from_secs(10);
/// The bucket or its Secret can be gone for good.
const RETRIES_MAX: Duration = Duration::from_hours(24);

/// Dropping it stops the work.
pub(super) struct WarmErasures {
    directory: PathBuf,
    buckets: Arc<Buckets>,
    pub(super) deleted: mpsc::Receiver<WarmFolder>,
    tasks: JoinSet<()>,
}

impl WarmErasures {
    /// Continues the erasures of earlier runs. The sender is for the folders of further deleted video streams.
    pub(super) fn start(
        data_dir: &Path,
        buckets: Arc<Buckets>,
        catalog: &VideoCatalog,
    ) -> (mpsc::Sender<WarmFolder>, WarmErasures) {
        let (directory, live) = (data_dir.join(DIRECTORY), catalog.list(None, usize::MAX));
        let files = crashsafe::read_dir_clean(&directory).unwrap_or_default();
        let (sender, deleted) = mpsc::channel(WAITING_MAX);
        let mut erasures = WarmErasures { directory, buckets, deleted, tasks: JoinSet::new() };
        for file in files {
            let read = || anyhow::Ok(serde_json::from_slice::<WarmFolder>(&std::fs::read(&file)?)?);
            match read() {
                // A backup was copied over the directory.
                Ok(folder) if live.iter().any(|it| it.uid == folder.uid) => {
                    drop(crashsafe::remove_file(&file))
                }
                Ok(folder) => erasures.spawn(folder, file),
                Err(error) => tracing::error!(
                    "reading {} failed, so its fragments stay: {error:#}",
                    file.display()
                ),
            }
        }
        (sender, erasures)
    }

    /// Begins an erasure. The video stream must not upload any more.
    pub(super) fn begin(&mut self, folder: WarmFolder) {
        while self.tasks.try_join_next().is_some() {}
        let file = self.directory.join(format!("{:016x}.json", folder.uid.0));
        let write = || {
            crashsafe::create_dir_all(&self.directory)?;
            anyhow::Ok(crashsafe::write_file(&file, &serde_json::to_vec(&folder)?)?)
        };
        if let Err(error) = write().with_context(|| format!("write {}", file.display())) {
            tracing::warn!("the erasure of warm storage will not outlast a restart: {error:#}");
        }
        self.spawn(folder, file);
    }

    fn spawn(&mut self, folder: WarmFolder, file: PathBuf) {
        let (buckets, started) = (Arc::clone(&self.buckets), Instant::now());
        self.tasks.spawn(async move {
            while let Err(error) = folder.erase(&buckets).await {
                if RETRIES_MAX < started.elapsed() {
                    tracing::error!(video_stream = %folder.name, "the fragments of a deleted video stream stay, so delete their folder: {error}");
                    break;
                }
                tracing::warn!(video_stream = %folder.name, "erasing warm storage failed, will retry: {error}");
                tokio::time::sleep(RETRY_PAUSE).await;
            }
            // Otherwise, the next start repeats the erasure.
            let _ = crashsafe::remove_file(&file);
        });
    }
}

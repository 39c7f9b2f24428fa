//! Erases the fragments of deleted video streams in warm storage. Each has a file until that is done, because the bucket can be
//! down until after a restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use resource_catalog::VideoStream;
use storage::crashsafe;
use tokio::task::JoinSet;
use video_store::{Buckets, WarmFolder};

const DIRECTORY: &str = "warm-erasures";
const RETRY_PAUSE: Duration = Duration::from_secs(10);
/// The bucket or its Secret can be gone for good.
const RETRIES_MAX: Duration = Duration::from_hours(24);

/// Dropping it stops the work.
pub(super) struct WarmErasures {
    directory: PathBuf,
    buckets: Arc<Buckets>,
    tasks: JoinSet<()>,
}

impl WarmErasures {
    /// Continues the erasures of earlier runs.
    pub(super) fn start(data_dir: &Path, buckets: Arc<Buckets>) -> WarmErasures {
        let directory = data_dir.join(DIRECTORY);
        let files = crashsafe::read_dir_clean(&directory).unwrap_or_default();
        let mut erasures = WarmErasures { directory, buckets, tasks: JoinSet::new() };
        for file in files {
            let read = || anyhow::Ok(serde_json::from_slice(&std::fs::read(&file)?)?);
            match read() {
                Ok(folder) => erasures.spawn(folder, file),
                Err(error) => tracing::error!(
                    "reading {} failed, so its fragments stay: {error:#}",
                    file.display()
                ),
            }
        }
        erasures
    }

    /// Erases for the video streams that the catalog has lost while this process ran. A catalog that has lost a file erases nothing.
    pub(super) fn follow(&mut self, before: &[Arc<VideoStream>], now: &[Arc<VideoStream>]) {
        while self.tasks.try_join_next().is_some() {}
        let folders = before.iter().filter_map(|stream| WarmFolder::of(stream));
        for folder in folders.filter(|folder| now.iter().all(|it| it.uid != folder.uid)) {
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

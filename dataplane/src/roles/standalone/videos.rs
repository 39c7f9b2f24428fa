//! The video streams of a single process. Each has a hidden stream that stores its fragments.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use catalog::{ChangeError, Entries, LocalCatalog, Phase, Settings, Stream};
use connectors::Stores;
use encryption::{MasterKeys, UnwrapError};
use model::{Boundaries, Clock, SystemClock};
use resource_catalog::{VideoCatalog, VideoStream};
use tokio::task::JoinHandle;
use video_store::{VideoStore, VideoStoreOptions};

use super::deliveries::master_key;
use crate::args::StandaloneArgs;
use crate::budgets::Budgets;
use crate::services::Shared;
use crate::services::buckets::BucketReader;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// One shard for the media of fragments, and one for their index.
const SHARDS: u32 = 2;

/// The URL that GetDataEndpoint returns. It is known once the server listens.
#[derive(Clone, Default)]
pub(super) struct DataEndpoint(Arc<OnceLock<String>>);

impl DataEndpoint {
    pub(super) fn set(&self, args: &StandaloneArgs, address: SocketAddr) {
        let scheme = if args.tls_cert.is_some() { "https" } else { "http" };
        let url = args.video_endpoint.clone().unwrap_or_else(|| format!("{scheme}://{address}"));
        // The server starts only once.
        let _ = self.0.set(url.trim_end_matches('/').to_owned());
    }

    pub(super) fn get(&self) -> String {
        self.0.get().cloned().unwrap_or_default()
    }
}

/// The catalogs of video streams.
#[derive(Clone)]
pub(super) struct Videos {
    pub(super) catalog: Arc<VideoCatalog>,
    /// The hidden streams.
    pub(super) media: Arc<LocalCatalog>,
    pub(super) keys: Arc<MasterKeys>,
}

#[derive(Debug, thiserror::Error)]
enum VideoStepError {
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error("create a data key for the fragments")]
    DataKey(#[from] UnwrapError),
}

impl Videos {
    pub(super) fn store(&self, shared: &Shared, stores: Arc<dyn Stores>) -> VideoStore {
        VideoStore::new(VideoStoreOptions {
            catalog: Arc::clone(&self.catalog),
            media: Arc::clone(&self.media) as Arc<dyn Entries<Stream>>,
            shards: shared.shards.clone(),
            buckets: Arc::new(BucketReader::of_stores(stores)),
            clock: Arc::new(SystemClock),
            random: rand::random,
            memory: Budgets::of_standalone().video_memory(),
            metrics: shared.video_metrics.clone(),
        })
    }

    /// Starts a background task that creates, configures and removes the hidden streams.
    pub(super) fn start(self) -> JoinHandle<()> {
        tokio::spawn(async move {
            let (mut changes, mut media) = (self.catalog.changes(), self.media.changes());
            loop {
                changes.mark_unchanged();
                media.mark_unchanged();
                let failed = self.reconcile_all().await;
                let retry = tokio::time::sleep(RETRY_PAUSE);
                tokio::select! {
                    changed = changes.changed() => if changed.is_err() { return },
                    changed = media.changed() => if changed.is_err() { return },
                    () = retry, if failed => {}
                }
            }
        })
    }

    /// Returns true if a step failed and must be retried.
    async fn reconcile_all(&self) -> bool {
        let mut failed = false;
        let videos = self.catalog.list(None, usize::MAX);
        for video in &videos {
            if let Err(error) = self.reconcile(video).await {
                failed = true;
                let error = anyhow::Error::from(error);
                tracing::warn!(video_stream = %video.name, "configuring the storage of a video stream failed, retrying: {error:#}");
            }
        }
        for hidden in self.media.list(None, usize::MAX) {
            let is_owned = videos.iter().any(|video| video.uid == hidden.uid);
            if !is_owned && hidden.phase != Phase::Deleting {
                let deleting = Stream { phase: Phase::Deleting, ..(*hidden).clone() };
                failed |= self.media.replace(deleting).await.is_err();
            }
        }
        failed
    }

    async fn reconcile(&self, video: &VideoStream) -> Result<(), VideoStepError> {
        let name = video.media_stream();
        let current = self.media.get(&name);
        let mut wanted = match &current {
            Some(current) if current.phase == Phase::Active => (**current).clone(),
            // Its change wakes this task.
            Some(_) => return Ok(()),
            None => {
                let boundaries =
                    Boundaries::uniform(SHARDS).expect("there are at least two shards");
                let now = SystemClock.now();
                Stream::new(name, video.uid, now, boundaries, Settings::default())
            }
        };
        // Without retention, GetMedia still reads the last fragments.
        wanted.settings.retention_hours = video.retention_hours().max(1);
        wanted.settings.retention_bytes_per_shard =
            video.spec.retention_size_mib.map(|it| it << 20);
        let key_id = video.spec.encryption.as_ref().map(|encryption| encryption.key_id.as_str());
        match key_id {
            Some(key_id) if master_key(&wanted) == Some(key_id) => {}
            Some(key_id) => {
                streams_api::set_master_key(&mut wanted, &self.keys, key_id)?;
            }
            None => wanted.settings.encryption = None,
        }
        match current {
            None => self.media.create(wanted).await.map(drop)?,
            Some(current) if *current != wanted => self.media.replace(wanted).await.map(drop)?,
            Some(_) => {}
        }
        Ok(())
    }
}

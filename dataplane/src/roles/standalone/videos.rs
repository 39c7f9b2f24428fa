//! The video streams of a single process. Each has a hidden stream that stores its fragments.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use catalog::{Entries, LocalCatalog, Stream};
use connectors::Stores;
use encryption::MasterKeys;
use model::SystemClock;
use resource_catalog::VideoCatalog;
use resource_rules::media_stream_spec;
use tokio::task::JoinHandle;
use video_store::{VideoStore, VideoStoreOptions};

use super::hidden_streams;
use crate::args::StandaloneArgs;
use crate::budgets::Budgets;
use crate::services::Shared;
use crate::services::buckets::BucketReader;

const RETRY_PAUSE: Duration = Duration::from_secs(1);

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
            let (id, spec) = ((video.media_stream(), video.uid), media_stream_spec(&video.spec));
            if let Err(error) = hidden_streams::reconcile(&self.media, &self.keys, id, &spec).await
            {
                failed = true;
                let error = anyhow::Error::from(error);
                tracing::warn!(video_stream = %video.name, "configuring the storage of a video stream failed, retrying: {error:#}");
            }
        }
        let is_owned = |hidden: &Stream| videos.iter().any(|video| video.uid == hidden.uid);
        !hidden_streams::remove_orphans(&self.media, is_owned).await || failed
    }
}

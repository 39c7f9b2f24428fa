//! The video streams of a single process. Each has a hidden stream that stores its fragments.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use catalog::{Entries, LocalCatalog, Stream};
use model::SystemClock;
use resource_catalog::VideoCatalog;
use video_store::{Buckets, VideoStore, VideoStoreOptions};

use crate::args::StandaloneArgs;
use crate::budgets::Budgets;
use crate::services::Shared;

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
}

impl Videos {
    pub(super) fn store(&self, shared: &Shared, buckets: Arc<Buckets>) -> VideoStore {
        VideoStore::new(VideoStoreOptions {
            catalog: Arc::clone(&self.catalog),
            media: Arc::clone(&self.media) as Arc<dyn Entries<Stream>>,
            shards: shared.shards.clone(),
            buckets,
            clock: Arc::new(SystemClock),
            random: rand::random,
            image_turns: Budgets::of_standalone().image_turns(),
            metrics: shared.video_metrics.clone(),
        })
    }
}

//! The video streams of a single process. Each has a hidden stream that stores its fragments.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use aws_service::{Authorizer, Identity};
use catalog::{ChangeError, Entries, LocalCatalog, Phase, Settings, Stream};
use connectors::Stores;
use encryption::{MasterKeys, UnwrapError};
use model::{Boundaries, Clock, StreamName, StreamUid, SystemClock};
use resource_catalog::{
    LocalChannelCatalog, LocalVideoCatalog, SessionKey, SignalingChannel, VideoStream,
};
use resource_rules::{SpecError, unsupported_video_fields, validate_video_stream};
use resources::video_stream::VideoStreamSpec;
use resources::{SignalingChannel as SignalingChannelResource, VideoStream as VideoStreamResource};
use shard::Shards;
use tokio::task::JoinHandle;
use video_api::{VideoOptions, VideoService};
use video_store::{VideoStore, VideoStoreOptions};

use super::deliveries::master_key;
use crate::args::StandaloneArgs;
use crate::budgets::Budgets;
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
}

/// The catalogs of video streams.
#[derive(Clone)]
pub(super) struct Videos {
    pub(super) catalog: Arc<LocalVideoCatalog>,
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
    pub(super) fn store(&self, shards: &Shards, stores: Arc<dyn Stores>) -> VideoStore {
        VideoStore::new(VideoStoreOptions {
            catalog: Arc::clone(&self.catalog) as Arc<resource_catalog::VideoCatalog>,
            media: Arc::clone(&self.media) as Arc<dyn Entries<Stream>>,
            shards: shards.clone(),
            buckets: Arc::new(BucketReader::of_stores(stores)),
            clock: Arc::new(SystemClock),
            random: rand::random,
            memory: Budgets::of_standalone().video_memory(),
        })
    }

    pub(super) fn service(
        &self,
        identity: Identity,
        store: VideoStore,
        endpoint: DataEndpoint,
        authorizer: Arc<dyn Authorizer>,
    ) -> VideoService {
        let keys = Arc::clone(&self.keys);
        VideoService::new(VideoOptions {
            store,
            identity,
            endpoint: Arc::new(move || endpoint.0.get().cloned().unwrap_or_default()),
            session_key: Arc::new(|stream| stream.session_key),
            has_key: Arc::new(move |id: &str| keys.contains(id)),
            authorizer: Some(authorizer),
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

    /// Creates missing video streams and updates changed ones. Returns a log line for each.
    pub(super) async fn apply(
        &self,
        resources: Vec<VideoStreamResource>,
    ) -> anyhow::Result<Vec<String>> {
        let mut lines = Vec::new();
        for resource in resources {
            let name: StreamName = resource.metadata.name.as_deref().unwrap_or_default().parse()?;
            let done = loop {
                match self.apply_one(&name, &resource.spec).await {
                    Err(ChangeError::Conflict(_)) => {}
                    done => break done?,
                }
            };
            lines.push(format!("videostream/{name} {done}"));
        }
        Ok(lines)
    }

    async fn apply_one(
        &self,
        name: &StreamName,
        spec: &VideoStreamSpec,
    ) -> Result<&'static str, ChangeError> {
        let Some(current) = self.catalog.get(name) else {
            let new = VideoStream {
                name: name.clone(),
                uid: StreamUid(rand::random()),
                version: 0,
                revision: 1,
                created: SystemClock.now(),
                spec: spec.clone(),
                tags: Default::default(),
                device_name: None,
                session_key: SessionKey(rand::random()),
            };
            self.catalog.create(new).await?;
            return Ok("created");
        };
        if current.spec == *spec {
            return Ok("unchanged");
        }
        let changed = VideoStream {
            spec: spec.clone(),
            revision: current.revision + 1,
            ..(*current).clone()
        };
        self.catalog.replace(changed).await?;
        Ok("configured")
    }
}

/// Like [`Videos::apply`], for signaling channels.
pub(super) async fn apply_channels(
    catalog: &LocalChannelCatalog,
    resources: Vec<SignalingChannelResource>,
) -> anyhow::Result<Vec<String>> {
    let mut lines = Vec::new();
    for resource in resources {
        let name: StreamName = resource.metadata.name.as_deref().unwrap_or_default().parse()?;
        let message_ttl = resource.spec.message_ttl_seconds;
        let message_ttl = message_ttl
            .map_or(SignalingChannel::MESSAGE_TTL, |seconds| Duration::from_secs(seconds.into()));
        let done = match catalog.get(&name) {
            None => {
                let (created, tags) = (SystemClock.now(), Default::default());
                let name = name.clone();
                let new =
                    SignalingChannel { name, version: 0, revision: 1, created, message_ttl, tags };
                catalog.create(new).await?;
                "created"
            }
            Some(current) if current.message_ttl == message_ttl => "unchanged",
            Some(current) => {
                let changed = SignalingChannel {
                    message_ttl,
                    revision: current.revision + 1,
                    ..(*current).clone()
                };
                catalog.replace(changed).await?;
                "configured"
            }
        };
        lines.push(format!("signalingchannel/{name} {done}"));
    }
    Ok(lines)
}

/// Checks a video stream of a manifest.
///
/// # Errors
/// All errors of the resource, and its fields that this version does not implement.
pub(super) fn check(stream: &VideoStreamResource) -> Result<(), Vec<SpecError>> {
    validate_video_stream(stream)?;
    let errors = unsupported_video_fields(&stream.spec);
    if errors.is_empty() { Ok(()) } else { Err(errors) }
}

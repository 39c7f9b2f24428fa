//! The service, which every operation receives.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use aws_protocol::{ApiError, Declaration, Encoding, ErrorCode};
use aws_service::{Authorizer, Changes, Identity};
use catalog::{Catalog, Phase, Stream};
use encryption::MasterKeys;
use model::{Clock, Shard, StreamName, UnixMillis};
use shard::{ShardHandle, ShardKey, Shards, Unavailable};

use crate::errors::{self, STREAM};
use crate::feed::Feeds;
use crate::load_counters::LoadCounters;
use crate::mark_cache::MarkCache;
use crate::metrics::Metrics;
use crate::resource::{account_of_request, stream_resource};
use crate::search::Search;
use crate::subscriber_positions::SubscriberPositions;
use crate::subscriptions::Subscriptions;

/// The longest time that an operation waits for its change to be applied. AWS responds at once, and the waiters of the
/// SDKs then sleep for ten seconds. Leat usually needs only milliseconds.
const APPLY_WAIT_MAX: Duration = Duration::from_secs(10);

/// The protocol of Kinesis Data Streams.
pub static DECLARATION: Declaration = Declaration {
    encodings: &[Encoding::Json, Encoding::Cbor],
    unavailable: ErrorCode::ServiceUnavailable,
    has_resource_policies: true,
    decodes_chunks: &["PutRecords"],
    account_of_request,
    ..Declaration::json("kinesis", "Kinesis_20131202")
};

/// The parts of a [`StreamsService`].
pub struct StreamsOptions {
    /// The streams of the account.
    pub catalog: Arc<dyn Catalog>,
    /// Handles of the shards in this process and in other pods.
    pub shards: Shards,
    pub clock: Arc<dyn Clock>,
    /// The owner of the streams.
    pub identity: Identity,
    /// Generates the uids of new streams.
    pub random: fn() -> u64,
    /// The master keys, which encrypt data keys.
    pub keys: Arc<MasterKeys>,
    /// Shared by all accounts of the process.
    pub metrics: Metrics,
    /// Checks the permissions of the account's users. `None` permits everything.
    pub authorizer: Option<Arc<dyn Authorizer>>,
    /// Counts the load of on-demand streams.
    pub load_counters: LoadCounters,
    /// Shared by all accounts of the process.
    pub subscribers: SubscriberPositions,
}

/// Kinesis Data Streams with the streams of one account. Cheap to clone.
#[derive(Clone)]
pub struct StreamsService {
    pub(crate) options: Arc<StreamsOptions>,
    /// Only an [`InspectionService`](crate::InspectionService) has it.
    pub(crate) search: Option<Search>,
    pub(crate) feeds: Feeds,
    pub(crate) subscriptions: Subscriptions,
    /// Counts records without a partition key, which the shards receive in turn.
    pub(crate) turns: Arc<AtomicUsize>,
    pub(crate) marks: MarkCache,
    changes: Arc<Changes>,
}

impl StreamsService {
    #[must_use]
    pub fn new(options: StreamsOptions) -> StreamsService {
        StreamsService {
            feeds: Feeds::default(),
            subscriptions: Subscriptions::new(),
            turns: Arc::default(),
            marks: MarkCache::default(),
            changes: Arc::new(Changes::new(STREAM)),
            options: Arc::new(options),
            search: None,
        }
    }

    #[must_use]
    pub fn catalog(&self) -> &Arc<dyn Catalog> {
        &self.options.catalog
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.options.identity
    }

    pub(crate) fn now(&self) -> UnixMillis {
        self.options.clock.now()
    }

    pub(crate) fn retention_time(&self) -> UnixMillis {
        self.options.clock.retention_time()
    }

    pub(crate) fn arn(&self, name: &StreamName) -> String {
        self.identity().arn("kinesis", stream_resource(name))
    }

    /// Returns the stream if clients can write and read records.
    pub(crate) fn check_serving(&self, stream: Arc<Stream>) -> Result<Arc<Stream>, ApiError> {
        match stream.phase {
            Phase::Active | Phase::Updating => Ok(stream),
            Phase::Creating | Phase::Deleting => {
                Err(STREAM.not_found(&stream.name, self.identity()))
            }
        }
    }

    pub(crate) fn handle(&self, stream: &Stream, shard: &Shard) -> Result<ShardHandle, ApiError> {
        let key = ShardKey { stream: stream.uid, shard: shard.id };
        let handle = self.options.shards.get(key);
        handle.ok_or_else(|| errors::unavailable(shard.id, &Unavailable::Stopped))
    }

    /// See [`Changes::change`].
    pub(crate) async fn change(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut Stream) -> Result<bool, ApiError>,
    ) -> Result<Arc<Stream>, ApiError> {
        self.changes.change(&*self.options.catalog, self.identity(), name, decide).await
    }

    /// Like [`change`](Self::change), but refuses streams that are not ACTIVE.
    pub(crate) async fn change_active(
        &self,
        name: &StreamName,
        decide: impl Fn(&mut Stream) -> Result<bool, ApiError>,
    ) -> Result<Arc<Stream>, ApiError> {
        let identity = self.identity();
        self.change(name, |stream| match stream.phase {
            Phase::Active => decide(stream),
            phase => Err(STREAM.not_active(&stream.name, errors::phase_name(phase), identity)),
        })
        .await
    }

    /// Waits up to ten seconds for the stream to become ACTIVE or to be removed.
    pub(crate) async fn wait_until_applied(&self, name: &StreamName) {
        let settled = || {
            let stream = self.options.catalog.get(name);
            stream.is_none_or(|stream| stream.phase == Phase::Active)
        };
        self.wait_for(APPLY_WAIT_MAX, settled).await;
    }

    /// Waits until a condition on the catalog is true. Returns false after the timeout.
    pub(crate) async fn wait_for(&self, timeout: Duration, holds: impl Fn() -> bool) -> bool {
        let mut changes = self.options.catalog.changes();
        let waiting = async {
            while !holds() {
                if changes.changed().await.is_err() {
                    return;
                }
            }
        };
        let _ = tokio::time::timeout(timeout, waiting).await;
        holds()
    }
}

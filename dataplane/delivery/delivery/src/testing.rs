//! Helpers for tests of whole windows: a bucket in memory, a delivery stream, and virtual time.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use catalog::StreamUid;
use delivery_catalog::{DeliveryPhase, DeliveryStream};
use delivery_core::objects::Naming;
use object_store::ObjectStore;
use object_store::memory::InMemory;
use prometheus_client::registry::Registry;
use resource_rules::delivery::Bucket;
use resources::delivery_stream::{ObjectCompression, Objects};
use tokio::task::JoinHandle;

use crate::context::Context;
use crate::destination::{ObjectMetadata, Opening, Putting, Store, path};
use crate::engine::memory::Memory;
use crate::engine::metrics::Metrics;
use crate::engine::objects::ObjectOutput;
use crate::engine::status::Statuses;
use crate::secrets::Secrets;
use crate::sinks::buckets::Stores;
use crate::sinks::stream::testing::TestStreams;
use crate::sinks::testing::{NOW, StoppedClock};

/// A bucket in memory. Its keys are normalized as S3's are.
#[derive(Clone, Default)]
pub(crate) struct TestBucket(pub(crate) Arc<Mutex<BTreeMap<String, Bytes>>>);

impl Stores for TestBucket {
    fn open(&self, _: &Bucket) -> Arc<dyn Store> {
        Arc::new(self.clone())
    }
}

impl Store for TestBucket {
    fn put<'a>(&'a self, key: &'a str, bytes: Bytes, _: ObjectMetadata<'a>) -> Putting<'a> {
        self.0.lock().unwrap().insert(path(key).into(), bytes);
        Box::pin(async { Ok(()) })
    }

    fn objects(&self) -> Opening<'_> {
        Box::pin(async { Ok(Arc::new(InMemory::new()) as Arc<dyn ObjectStore>) })
    }
}

/// A context whose clock stands still, and whose retries have the shortest possible pauses.
pub(crate) fn context(
    bucket: &TestBucket,
    secrets: Arc<dyn Secrets>,
    registry: &mut Registry,
    statuses: &Statuses,
) -> Context {
    Context {
        clock: Arc::new(StoppedClock),
        secrets,
        stores: Arc::new(bucket.clone()),
        streams: Arc::new(TestStreams::scripted(Vec::new())),
        random: || 0.0,
        memory: Memory::new(64 << 20),
        metrics: Metrics::register(registry),
        statuses: statuses.clone(),
        region: "us-east-1".to_owned(),
        account: "0".to_owned(),
    }
}

/// An active delivery stream with this spec, given as JSON.
pub(crate) fn delivery_stream(spec: &str) -> DeliveryStream {
    DeliveryStream {
        name: "clicks".parse().unwrap(),
        uid: StreamUid(7),
        version: 1,
        created: NOW,
        updated: None,
        phase: DeliveryPhase::Active,
        spec: serde_json::from_str(spec).unwrap(),
        destination_version: 1,
        secrets: BTreeMap::new(),
        aws_only: BTreeMap::new(),
    }
}

/// Slows down a paused clock for tests that use sockets, until it is dropped.
///
/// A paused tokio clock jumps to the next timer whenever no task can run, even if a response is still on its way
/// through a socket. With this guard the clock advances by at most half a second, and then waits until pending
/// responses have arrived.
pub(crate) struct SlowMotion(JoinHandle<()>);

impl SlowMotion {
    const STEP: Duration = Duration::from_millis(500);
    /// How often the task yields before each step. The runtime polls sockets at every 61st tick.
    const LOOKS: u32 = 16 * 61;

    /// Must be called in a runtime whose clock is paused.
    pub(crate) fn start() -> SlowMotion {
        SlowMotion(tokio::spawn(async {
            loop {
                for _ in 0..SlowMotion::LOOKS {
                    tokio::task::yield_now().await;
                }
                tokio::time::sleep(SlowMotion::STEP).await;
            }
        }))
    }
}

impl Drop for SlowMotion {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Object settings with all defaults.
pub(crate) const PLAIN_OBJECTS: Objects<'_> = Objects {
    prefix: None,
    error_output_prefix: None,
    custom_time_zone: None,
    file_extension: None,
    compression: None,
};

/// An output that writes objects with these settings.
pub(crate) fn object_output(bucket: &TestBucket, objects: &Objects<'_>) -> ObjectOutput {
    let naming = Naming::new("clicks", 1, &(*objects).into(), None).unwrap();
    ObjectOutput {
        store: Arc::new(bucket.clone()),
        naming: Arc::new(naming),
        compression: ObjectCompression::Uncompressed,
    }
}

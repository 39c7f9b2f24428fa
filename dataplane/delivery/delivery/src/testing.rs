//! Helpers for tests: a bucket in memory, a delivery stream, and batches.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use connectors::testing::{NOW, StoppedClock, record};
use connectors::{ObjectMetadata, Opening, Putting, Secrets, Store, Stores, object_path};
use delivery_core::objects::Naming;
use model::StreamUid;
use object_store::ObjectStore;
use object_store::memory::InMemory;
use prometheus_client::registry::Registry;
use resource_catalog::{DeliveryPhase, DeliveryStream};
use resource_rules::delivery::Bucket;
use resources::delivery_stream::{ObjectCompression, Objects};

use crate::context::Context;
use crate::destination::{Batch, BatchId, BatchOutcome, StreamIdentity};
use crate::engine::memory::Memory;
use crate::engine::metrics::Metrics;
use crate::engine::objects::ObjectOutput;
use crate::engine::status::Statuses;
use crate::sinks::stream::testing::TestStreams;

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
        self.0.lock().unwrap().insert(object_path(key).into(), bytes);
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
        bindings: Arc::default(),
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

pub(crate) fn identity(source: Option<&str>) -> StreamIdentity {
    StreamIdentity {
        arn: String::new(),
        name: "flights".into(),
        uid: 3,
        source: source.map(str::to_owned),
        iceberg_snapshots: 0,
        snowflake_channels: 7,
        is_repeatable: true,
    }
}

pub(crate) fn batch(data: &[&str]) -> Batch {
    let records = data.iter().zip(0..).map(|(data, offset)| record(offset, data)).collect();
    Batch { id: BatchId(7), since: None, records, tables: BTreeMap::new() }
}

/// Formats an outcome, as in `refused 1 X; again 0 2 Y; pause 3s`.
pub(crate) fn outline(attempt: &BatchOutcome) -> String {
    let mut parts = Vec::new();
    for (what, records) in [("refused", &attempt.refused), ("again", &attempt.retry)] {
        let mut by_code: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (at, failure) in records {
            by_code.entry(&failure.code).or_default().push(at.to_string());
        }
        let text = |(code, at): (&str, Vec<String>)| format!("{what} {} {code}", at.join(" "));
        parts.extend(by_code.into_iter().map(text));
    }
    parts.extend(attempt.pause.map(|pause| format!("pause {}s", pause.as_secs())));
    if parts.is_empty() { "delivered".into() } else { parts.join("; ") }
}

//! Tests that need control over the state of a stream or over the clock, for errors that a real process shows only by
//! chance or after minutes.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod accepted;
mod authorization;
mod data_keys;
mod inspection;
mod refused;
mod reshard;
mod subscriptions;
mod throttling;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use auth::Caller;
use aws_protocol::{ApiError, Encoding};
use aws_service::{Authorizer, Identity, Reply, Request};
use catalog::{Catalog, Entries, LocalCatalog, Phase, Stream};
use encryption::MasterKeys;
use model::{Clock, ShardId, UnixMillis};
use prometheus_client::registry::Registry;
use serde_json::{Value, json};
use shard::{
    Engine, EngineOptions, Retention, ShardHandle, ShardKey, ShardOptions, Shards, Throughput,
};
use shard_log::{LogId, OpenMode};
use streams_api::{LoadCounters, Metrics, StreamsOptions, StreamsService};

struct TestClock(AtomicU64);

impl Clock for TestClock {
    fn now(&self) -> UnixMillis {
        UnixMillis(self.0.load(Ordering::Relaxed))
    }
}

/// The service on a catalog without a reconciler, so that streams stay CREATING.
struct Fixture {
    service: StreamsService,
    catalog: Arc<LocalCatalog>,
    clock: Arc<TestClock>,
    shards: Shards,
    directory: tempfile::TempDir,
}

fn caller() -> Caller {
    Caller {
        account: "000000000000".into(),
        user: "test".into(),
        cluster_user: None,
        source_ip: [127, 0, 0, 1].into(),
        is_secure: false,
    }
}

const ARN: &str = "arn:aws:kinesis:us-east-1:000000000000:stream/s";

impl Fixture {
    async fn new() -> Fixture {
        Fixture::with_authorizer(None).await
    }

    async fn with_authorizer(authorizer: Option<Arc<dyn Authorizer>>) -> Fixture {
        let directory = tempfile::tempdir().unwrap();
        let catalog = Arc::new(LocalCatalog::open(directory.path()).unwrap());
        let clock = Arc::new(TestClock(AtomicU64::new(1_700_000_000_000)));
        let shards = Shards::default();
        let service = StreamsService::new(StreamsOptions {
            catalog: Arc::clone(&catalog) as Arc<dyn Catalog>,
            shards: shards.clone(),
            clock: Arc::clone(&clock) as Arc<dyn Clock>,
            identity: Identity::new("us-east-1", "000000000000"),
            random: || 7,
            keys: Arc::new(MasterKeys::parse(&MasterKeys::new_file()).unwrap()),
            metrics: Metrics::register(&mut Registry::default()),
            authorizer,
            load_counters: LoadCounters::default(),
            subscribers: Default::default(),
        });
        Fixture { service, catalog, clock, shards, directory }
    }

    /// A fixture with streams that are still CREATING.
    async fn creating(names: &[&str]) -> Fixture {
        let fixture = Fixture::new().await;
        for name in names {
            let create = json!({"StreamName": name, "ShardCount": 2});
            // The call waits until its timeout. The test's time is paused, so this takes no real time.
            fixture.call("CreateStream", create).await.unwrap();
        }
        fixture
    }

    async fn activate(&self, name: &str) {
        let finish = |stream: &mut Stream| {
            stream.shards.finish(&[]);
            stream.phase = Phase::Active;
        };
        self.change(name, finish).await;
    }

    /// Changes a stream in the catalog, without the service.
    async fn change(&self, name: &str, change: impl FnOnce(&mut Stream)) {
        let mut stream = (*self.catalog.get(&name.parse().unwrap()).unwrap()).clone();
        change(&mut stream);
        self.catalog.replace(stream).await.unwrap();
    }

    async fn call(&self, operation: &str, body: Value) -> Result<Value, String> {
        match self.reply(operation, body).await {
            Ok(Reply::Body(reply)) if reply.is_empty() => Ok(Value::Null),
            Ok(Reply::Body(reply)) => Ok(serde_json::from_slice(&reply).unwrap()),
            Ok(Reply::Events(_) | Reply::Media(_)) => Ok(Value::Null),
            Err(error) => Err(error.code.name().to_owned()),
        }
    }

    /// The error of a call, as `code: message`.
    async fn refusal(&self, operation: &str, body: Value) -> String {
        let reply = self.reply(operation, body).await;
        reply.err().map_or_else(|| "accepted".to_owned(), |error| error.to_string())
    }

    async fn reply(&self, operation: &str, body: Value) -> Result<Reply, ApiError> {
        self.send(operation, &body.to_string()).await
    }

    async fn send(&self, operation: &str, body: &str) -> Result<Reply, ApiError> {
        let (caller, body) = (caller(), &body.to_owned().into());
        let request = Request {
            operation,
            encoding: Encoding::Json,
            caller: &caller,
            body,
            invocation: None,
            memory: None,
        };
        aws_service::call(&self.service, request).await
    }

    fn start_engine(&self) -> Engine {
        let options = EngineOptions {
            backend: "blocking".parse().unwrap(),
            threads: 1,
            tail_bytes_max: 1 << 20,
            read_bytes_max: 64 << 20,
            log: shard_log::Options::standard(),
            replication: None,
            journal: None,
            packing: None,
            data_dir: None,
        };
        let clock = Arc::clone(&self.clock) as Arc<dyn Clock>;
        let metrics = shard::Metrics::register(&mut Registry::default());
        Engine::start(&options, &clock, &metrics).unwrap()
    }

    /// Starts a shard of the stream `s`.
    async fn open_shard(&self, engine: &Engine, shard: ShardId) -> ShardHandle {
        let options = ShardOptions {
            throughput: Throughput::Unlimited,
            retention: Retention { age: Duration::from_secs(24 * 3600), bytes_max: None },
            keyring: Arc::default(),
            version: 0,
            placement: None,
            tier: None,
            is_superseded: false,
        };
        let directory = self.directory.path().join(shard.to_string());
        let mode = OpenMode::Create(LogId(1));
        let handle = engine.open(directory, mode, options).await.unwrap();
        let stream = self.catalog.get(&"s".parse().unwrap()).unwrap();
        self.shards.insert(ShardKey { stream: stream.uid, shard }, handle.clone());
        handle
    }

    fn pass_minutes(&self, minutes: u64) {
        self.clock.0.fetch_add(minutes * 60_000 + 1, Ordering::Relaxed);
    }
}

#[tokio::test(start_paused = true)]
async fn concurrent_changes_of_a_stream_are_all_applied() {
    let fixture = Fixture::creating(&["s"]).await;
    let tags: Vec<String> = (0..48).map(|number| format!("tag-{number}")).collect();
    let adds = tags.iter().map(|tag| {
        fixture.call("AddTagsToStream", json!({"StreamName": "s", "Tags": {tag.as_str(): ""}}))
    });
    for added in futures_util::future::join_all(adds).await {
        assert_eq!(added, Ok(Value::Null));
    }
    let listed = fixture.call("ListTagsForStream", json!({"StreamName": "s"})).await.unwrap();
    assert_eq!(listed["Tags"].as_array().map(Vec::len), Some(tags.len()));
}

#[tokio::test(start_paused = true)]
async fn a_stream_that_is_not_active_is_in_use() {
    let fixture = Fixture::creating(&["s"]).await;
    let kms = json!({"StreamARN": ARN, "EncryptionType": "KMS", "KeyId": "alias/aws/kinesis"});
    let hours = json!({"StreamName": "s", "RetentionPeriodHours": 48});
    let metrics = json!({"StreamName": "s", "ShardLevelMetrics": ["ALL"]});
    let shard = "shardId-000000000000";
    fixture
        .catalog
        .replace_account(catalog::Account {
            version: 0,
            commitment: Some(catalog::Commitment { started: UnixMillis(1), ended: None }),
        })
        .await
        .unwrap();
    for (operation, body) in [
        ("DecreaseStreamRetentionPeriod", hours.clone()),
        ("DisableEnhancedMonitoring", metrics.clone()),
        ("EnableEnhancedMonitoring", metrics),
        ("IncreaseStreamRetentionPeriod", hours),
        (
            "MergeShards",
            json!({"StreamName": "s", "ShardToMerge": shard, "AdjacentShardToMerge": "shardId-000000000001"}),
        ),
        ("RegisterStreamConsumer", json!({"StreamARN": ARN, "ConsumerName": "c"})),
        (
            "SplitShard",
            json!({"StreamName": "s", "ShardToSplit": shard, "NewStartingHashKey": "100"}),
        ),
        ("StartStreamEncryption", kms.clone()),
        ("StopStreamEncryption", kms),
        ("UpdateMaxRecordSize", json!({"StreamARN": ARN, "MaxRecordSizeInKiB": 2048})),
        (
            "UpdateShardCount",
            json!({"StreamName": "s", "TargetShardCount": 3, "ScalingType": "UNIFORM_SCALING"}),
        ),
        (
            "UpdateStreamMode",
            json!({"StreamARN": ARN, "StreamModeDetails": {"StreamMode": "ON_DEMAND"}}),
        ),
        (
            "UpdateStreamRecordDistributionStrategy",
            json!({"StreamARN": ARN, "RecordDistributionStrategy": "USER_PARTITION_KEY"}),
        ),
        ("UpdateStreamWarmThroughput", json!({"StreamARN": ARN, "WarmThroughputMiBps": 5})),
    ] {
        let refused = fixture.call(operation, body).await;
        assert_eq!(refused, Err("ResourceInUseException".to_owned()), "{operation}");
    }
    let put = json!({"StreamName": "s", "Data": "eA==", "PartitionKey": "k"});
    let refused = fixture.call("PutRecord", put).await;
    assert_eq!(refused, Err("ResourceNotFoundException".to_owned()), "as AWS while CREATING");
}

#[tokio::test(start_paused = true)]
async fn tokens_expire_after_five_minutes() {
    let fixture = Fixture::creating(&["s", "t"]).await;
    fixture.activate("s").await;
    for name in ["a", "b"] {
        let register = json!({"StreamARN": ARN, "ConsumerName": name});
        fixture.call("RegisterStreamConsumer", register).await.unwrap();
    }
    let pages = [
        ("ListStreams", json!({"Limit": 1})),
        ("ListShards", json!({"StreamName": "s", "MaxResults": 1})),
        ("ListStreamConsumers", json!({"StreamARN": ARN, "MaxResults": 1})),
    ];
    for (operation, first) in pages {
        let page = fixture.call(operation, first).await.unwrap();
        let mut next = json!({"NextToken": page["NextToken"]});
        if operation == "ListStreamConsumers" {
            next["StreamARN"] = ARN.into();
        }
        fixture.call(operation, next.clone()).await.unwrap();
        fixture.pass_minutes(5);
        let refused = fixture.call(operation, next).await;
        assert_eq!(refused, Err("ExpiredNextTokenException".to_owned()), "{operation}");
    }
}

#[tokio::test(start_paused = true)]
async fn iterators_expire_after_five_minutes() {
    let fixture = Fixture::creating(&["s"]).await;
    fixture.activate("s").await;
    let iterator = streams_api::ShardIterator {
        stream: "s".parse().unwrap(),
        uid: fixture.catalog.get(&"s".parse().unwrap()).unwrap().uid,
        shard: model::ShardId(0),
        offset: model::Offset(0),
        issued: fixture.clock.now(),
    };
    let get = json!({"ShardIterator": iterator.encode()});
    // No shard runs here, so a valid iterator causes this error.
    let reached = fixture.call("GetRecords", get.clone()).await;
    assert_eq!(reached, Err("ServiceUnavailable".to_owned()));
    fixture.pass_minutes(5);
    assert_eq!(
        fixture.refusal("GetRecords", get).await,
        "ExpiredIteratorException: Iterator expired. The iterator was created at time Tue Nov 14 22:13:20 UTC 2023 while right now it is Tue Nov 14 22:18:20 UTC 2023 which is further in the future than the tolerated delay of 300000 milliseconds."
    );
}

#[tokio::test(start_paused = true)]
async fn a_commitment_lasts_a_day() {
    let fixture = Fixture::new().await;
    let update = |status: &str| json!({"MinimumThroughputBillingCommitment": {"Status": status}});
    let status = |reply: Value| {
        let commitment = &reply["MinimumThroughputBillingCommitment"];
        (commitment["Status"].as_str().unwrap().to_owned(), commitment["EndedAt"].is_null())
    };
    let check = |reply: Value, want: &str| assert_eq!(status(reply).0, want);
    check(fixture.call("DescribeAccountSettings", json!({})).await.unwrap(), "DISABLED");
    check(fixture.call("UpdateAccountSettings", update("ENABLED")).await.unwrap(), "ENABLED");
    let ending = "ENABLED_UNTIL_EARLIEST_ALLOWED_END";
    check(fixture.call("UpdateAccountSettings", update("DISABLED")).await.unwrap(), ending);
    fixture.pass_minutes(24 * 60);
    let ended = fixture.call("DescribeAccountSettings", json!({})).await.unwrap();
    assert_eq!(status(ended), ("DISABLED".to_owned(), false));
}

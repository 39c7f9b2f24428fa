//! Neither shards nor connections take the open files that other streams need.

use std::time::{Duration, Instant};

use e2e::Leat;
use e2e::cluster::wait;
use e2e::fairness::{Server, TICK};
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use serde_json::json;
use tokio::time::sleep;

use super::start_limited;
use crate::commands::{resource, run};
use crate::directory::files_in;

const FILES_MAX: u64 = 256;

fn start(directory: &tempfile::TempDir) -> Leat {
    start_with(directory, &resource("Stream", "orders", "{shardCount: 20}"))
}

fn start_with(directory: &tempfile::TempDir, yaml: &str) -> Leat {
    start_limited(directory, &format!("ulimit -n {FILES_MAX}"), yaml, &[])
}

#[tokio::test(flavor = "multi_thread")]
async fn too_many_shards_are_refused_and_idle_connections_make_room() {
    let directory = tempfile::tempdir().unwrap();
    let leat = start(&directory);
    let create = Server::of(&leat, "any")
        .call("CreateStream", &json!({"StreamName": "wide", "ShardCount": 45}));
    let (_, refusal) = create.send_on(&mut create.open().await).await;
    assert_eq!(refusal["__type"], "LimitExceededException");
    let why = "the server has 20 shards, including closed ones, and 45 more need a limit of 260 open files; raise it from 256";
    assert!(refusal["message"].as_str().unwrap().contains(why), "{refusal}");
    // 18 splits and 19 merges lead to these 19 shards.
    let reshard = run(&leat, "apply -f -", &resource("Stream", "orders", "{shardCount: 19}"));
    let why = "stream/orders did not get its shards: the server has 20 shards, including closed ones, and 55 more";
    assert!(reshard.as_ref().unwrap_err().contains(why), "{reshard:?}");
    run(&leat, "apply -f -", &resource("Stream", "wide", "{shardCount: 44}")).unwrap();

    let (produce, mut idle) = (Server::of(&leat, "any").put("orders", 200, 10_000), Vec::new());
    for _ in 0..FILES_MAX {
        idle.push(produce.connect().await);
    }
    sleep(Duration::from_millis(1_500)).await;
    // These records need new segments.
    for _ in 0..5 {
        assert_eq!(produce.send().await["FailedRecordCount"], 0);
    }
    let log = leat.stop().unwrap();
    assert!(log.contains("closed the quietest of 85 connections from 127.0.0.1"), "{log}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shard_without_open_files_says_so_and_goes_on_when_there_are_some() {
    let directory = tempfile::tempdir().unwrap();
    let leat = start(&directory);
    let limit_to = |files| {
        let limit = Rlimit { current: Some(files), maximum: Some(FILES_MAX) };
        prlimit(Pid::from_raw(leat.pid().cast_signed()), Resource::Nofile, limit).unwrap();
    };
    let produce = Server::of(&leat, "any").put("orders", 200, 10_000);
    let mut connection = produce.open().await;
    let mut write_until = async |is_expected: &dyn Fn(&str) -> bool| {
        let started = Instant::now();
        loop {
            let reply = produce.send_on(&mut connection).await.1.to_string();
            if is_expected(&reply) {
                break;
            }
            assert!(started.elapsed() < Duration::from_secs(60), "{reply:.500}");
            sleep(TICK).await;
        }
    };
    let is_stored = |reply: &str| reply.contains(r#""FailedRecordCount":0"#);
    write_until(&is_stored).await;
    limit_to(3);
    write_until(&|reply| reply.contains("Too many open files")).await;
    limit_to(FILES_MAX);
    write_until(&is_stored).await;
    let log = leat.stop().unwrap();
    assert!(!log.contains("the disk is full"), "{log}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_starts_and_delivers_although_its_manifests_want_too_many_shards() {
    let directory = tempfile::tempdir().unwrap();
    let yaml = |shards: u32, hours: u32| {
        let stream = format!("{{shardCount: {shards}, retentionPeriodHours: {hours}}}");
        let delivery = format!(
            "{{source: {{directPut: {{shardCount: {shards}}}}}, buffering: {{intervalSeconds: 0}}, destination: {{directory: {{path: lake}}}}}}"
        );
        resource("Stream", "orders", &stream) + &resource("DeliveryStream", "lake", &delivery)
    };
    start_with(&directory, &yaml(1, 24)).stop().unwrap();
    let leat =
        start_with(&directory, &(yaml(100, 48) + &resource("Stream", "wide", "{shardCount: 100}")));
    let streams = run(&leat, "get streams", "").unwrap();
    assert!(streams.contains("48h") && !streams.contains("wide"), "{streams}");
    let batch = json!({"DeliveryStreamName": "lake", "Records": [{"Data": "YQ=="}]});
    assert_eq!(
        Server::of(&leat, "any").call("firehose:PutRecordBatch", &batch).send().await["FailedPutCount"],
        0
    );
    let is_delivered = || Ok(files_in(&directory.path().join("data/files/lake")).pop());
    wait("the delivery", Duration::from_secs(60), is_delivered).unwrap();
    let log = leat.stop().unwrap();
    for line in [
        "stream/orders did not get its shards",
        "stream/wide did not get its shards",
        "lake keeps its shards",
    ] {
        assert!(log.contains(line), "{log}");
    }
}

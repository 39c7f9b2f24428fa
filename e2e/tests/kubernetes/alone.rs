//! Tests with faults that affect the whole cluster. `e2e/test.sh` runs them one at a time.

pub(crate) mod bindings;
mod defaults;
mod definitions;
mod deliveries;
mod fairness;
mod flink;
mod format_level;
pub(crate) mod helm;
pub(crate) mod installation;
pub(crate) mod master_keys;
mod storage;

use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::retry::RetryConfig;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::ShardIteratorType;
use e2e::cluster::wait;
use tokio::task::JoinSet;

use crate::load::{Load, read_all};
use crate::{Fixture, READY_MAX, client, config, installed};

/// Stops the API server until this is dropped, also when a test fails, because the other tests need
/// the API server.
struct ApiServerOutage;

impl ApiServerOutage {
    fn new() -> ApiServerOutage {
        installed().cluster.stop_api_server().unwrap();
        ApiServerOutage
    }
}

impl Drop for ApiServerOutage {
    fn drop(&mut self) {
        installed().cluster.start_api_server().unwrap();
    }
}

/// Creates the stream `clicks` with a pod on each of the two nodes. The scheduler only prefers to
/// spread the pods, and it avoids a node that has just been unreachable. So this function may have
/// to try again.
async fn with_clicks_on_both_nodes(name: &str, shards: usize, spec: &str) -> Fixture {
    let deadline = Instant::now() + READY_MAX;
    loop {
        let fixture = Fixture::with_clicks(name, shards, spec).await;
        let path = "jsonpath={.items[*].spec.nodeName}";
        let nodes = fixture.kubectl(&["get", "pods", "-o", path]);
        if nodes.contains("node-1") && nodes.contains("node-2") {
            return fixture;
        }
        assert!(Instant::now() < deadline, "the pods are not on both nodes: {nodes}");
    }
}

async fn put_probe(client: &Client, stream: &str) {
    let put = client.put_record().stream_name(stream).partition_key("k");
    put.data(Blob::new("probe:0")).send().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn without_the_api_server_data_keeps_flowing_and_a_killed_pod_comes_back() {
    let killed = tokio::spawn(Fixture::with_clicks("copy", 2, "{shardCount: 2}"));
    let fixture = Fixture::with_clicks("away", 2, "{shardCount: 2}").await;
    let killed = killed.await.unwrap();
    tokio::join!(cache_permissions(&fixture), cache_permissions(&killed));
    let load = Load::start(&fixture.client, "clicks", 4);
    tokio::time::sleep(Duration::from_secs(2)).await;
    let outage = ApiServerOutage::new();
    let meanwhile = Load::start_writers(&fixture.client, "clicks", 4..5);
    tokio::join!(tokio::time::sleep(Duration::from_secs(30)), check_killed_pod(&killed));
    let meanwhile = meanwhile.finish().await;
    let read = read_all(&fixture.client, "clicks").await.len();
    drop(outage);
    let report = load.finish().await;
    println!("{} put, {} of them without the API server", report.total(), meanwhile.total());
    assert!(100 < meanwhile.total() && 100 < read, "{meanwhile:?}");
    assert_eq!((meanwhile.refused, report.refused), (0, 0));
    report.check(&fixture.client, "clicks").await;
    meanwhile.check(&fixture.client, "clicks").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn replicas_fail_over_without_the_api_server() {
    let fixture = Fixture::with_clicks("elect", 3, "{shardCount: 3, replicas: 3}").await;
    fixture.wait_for_replicas("clicks", 3);
    cache_permissions(&fixture).await;
    let (cluster, namespace) = (&installed().cluster, fixture.namespace.name());
    let load = Load::start(&fixture.client, "clicks", 6);
    let outage = ApiServerOutage::new();
    for pod in ["clicks-stream-0", "clicks-stream-1", "clicks-stream-2"] {
        cluster.set_frozen(namespace, pod, true).unwrap();
        fixture.wait_for_all_shards().await;
        cluster.set_frozen(namespace, pod, false).unwrap();
    }
    let report = load.finish().await;
    drop(outage);
    println!("{} put, slowest {:?}", report.total(), report.percentile(100));
    report.check(&fixture.client, "clicks").await;
}

/// Calls each gateway, which then caches this user's permissions. Without the API server, gateways
/// cannot check permissions that are not cached.
async fn cache_permissions(fixture: &Fixture) {
    for _ in 0..20 {
        read_all(&client(&fixture.key), "clicks").await;
        put_probe(&client(&fixture.key), "clicks").await;
    }
}

/// Kills the pod of the stream, which then reads its shards from the copy of the configuration on its disk.
async fn check_killed_pod(fixture: &Fixture) {
    let put = |data: &str| {
        let put = fixture.client.put_record().stream_name("clicks").partition_key("k");
        put.data(Blob::new(data)).send()
    };
    put("before").await.unwrap();
    installed().cluster.kill_pod(fixture.namespace.name(), "clicks-stream-0").unwrap();
    let deadline = Instant::now() + READY_MAX;
    while let Err(error) = put("after").await {
        assert!(Instant::now() < deadline, "{:?}", error.into_service_error());
    }
    let read = read_all(&fixture.client, "clicks").await;
    assert!(read.iter().any(|record| record == "before"), "{read:?}");
    assert!(read.iter().any(|record| record == "after"), "{read:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn restarted_gateways_lose_no_request_and_find_the_end_of_a_shard() {
    let idle = tokio::spawn(Fixture::with_clicks("tip", 1, "{shardCount: 1}"));
    let fixture = Fixture::with_clicks("gateways", 2, "{shardCount: 2}").await;
    let idle = idle.await.unwrap();
    let load = Load::start(&fixture.client, "clicks", 8);
    restart_gateways();
    check_latest_iterators(&idle).await;
    let report = load.finish().await;
    println!("{} put, {} refused", report.total(), report.refused);
    assert!(100 < report.total(), "{report:?}");
    assert_eq!(report.refused, 0, "the client's own retries must be sufficient");
    report.check(&fixture.client, "clicks").await;
}

/// Checks iterators of each gateway, for a stream that it has not seen yet.
async fn check_latest_iterators(fixture: &Fixture) {
    for _ in 0..10 {
        let client = client(&fixture.key);
        let iterator = client.get_shard_iterator().stream_name("clicks");
        let iterator = iterator.shard_id("shardId-000000000000");
        let iterator = iterator.shard_iterator_type(ShardIteratorType::Latest).send().await;
        let iterator = iterator.unwrap().shard_iterator.unwrap();
        let got = client.get_records().shard_iterator(iterator).send().await.unwrap();
        assert_eq!(got.records.len(), 0, "LATEST must not return records from before the request");
    }
}

fn restart_gateways() {
    let cluster = &installed().cluster;
    let gateway = ["deployment/leat-gateway", "-n", e2e::cluster::leat::NAMESPACE];
    cluster.kubectl(&[&["rollout", "restart"], &gateway[..]].concat()).unwrap();
    let status = [&["rollout", "status", "--timeout=300s"], &gateway[..]].concat();
    cluster.kubectl(&status).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn node_drain() {
    let fixture = with_clicks_on_both_nodes("drain", 4, "{shardCount: 4, shardsPerPod: 2}").await;
    let load = Load::start(&fixture.client, "clicks", 4);
    let cluster = &installed().cluster;
    let drain = ["drain", "node-2", "--ignore-daemonsets", "--delete-emptydir-data", "--timeout"];
    cluster.kubectl(&[&drain[..], &["120s"]].concat()).unwrap();
    // The shards of its pod return with the node, because their volume is on its disk.
    cluster.kubectl(&["uncordon", "node-2"]).unwrap();
    fixture.wait_for_shards("clicks", 4);
    wait("all pods", READY_MAX, || {
        let path = "jsonpath={.status.readyReplicas}";
        let ready = fixture.kubectl(&["get", "statefulset", "clicks-stream", "-o", path]);
        Ok((ready == "2").then_some(()))
    })
    .unwrap();
    let report = load.finish().await;
    println!("{} put, {} refused", report.total(), report.refused);
    assert!(100 < report.total(), "{report:?}");
    report.check(&fixture.client, "clicks").await;
}

/// Disconnects node-2 from the network until this is dropped.
struct NetworkOutage;

impl NetworkOutage {
    fn new() -> NetworkOutage {
        installed().cluster.cut_node("node-2").unwrap();
        NetworkOutage
    }
}

impl Drop for NetworkOutage {
    fn drop(&mut self) {
        installed().cluster.heal_node("node-2").unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn calls_to_an_unreachable_node_end_within_seconds() {
    const REPLY_MAX: Duration = Duration::from_secs(20);
    let fixture =
        with_clicks_on_both_nodes("vanished", 2, "{shardCount: 2, shardsPerPod: 1}").await;
    // A gateway on the other node, and no retries in the client, so that the test sees the
    // gateway's replies.
    let slices = [
        "-n",
        e2e::cluster::leat::NAMESPACE,
        "get",
        "endpointslices",
        "-l",
        "kubernetes.io/service-name=leat",
        "-o",
    ];
    let path = r#"jsonpath={range .items[*].endpoints[?(@.nodeName=="node-1")]}{.conditions.ready} {.addresses[0]}{"\n"}{end}"#;
    // The gateways of an earlier test can still be stopping.
    let ready_gateway = || {
        let gateways = installed().cluster.kubectl(&[&slices[..], &[path]].concat())?;
        Ok(gateways
            .lines()
            .find_map(|line| Some(format!("http://{}:4567", line.strip_prefix("true ")?))))
    };
    let endpoint = wait("a gateway on node-1", READY_MAX, ready_gateway).unwrap();
    let config = config(&fixture.key, &endpoint).retry_config(RetryConfig::disabled());
    let client = Client::from_conf(config.build());
    let put = |key: usize| {
        let put = client.put_record().stream_name("clicks").partition_key(key.to_string());
        put.data(Blob::new("x")).send()
    };
    for key in 0..8 {
        put(key).await.unwrap();
    }
    let outage = NetworkOutage::new();
    let (mut refused, mut accepted) = (0, 0);
    // The first round uses the gateway's open connection to the pod. The second needs a new one.
    for _ in 0..2 {
        let started = Instant::now();
        let calls: JoinSet<_> = (0..8).map(put).collect();
        for reply in calls.join_all().await {
            match reply {
                Ok(_) => accepted += 1,
                Err(error) => {
                    let error = error.into_service_error();
                    let code = error.meta().code();
                    assert!(
                        matches!(code, Some("InternalFailure" | "ServiceUnavailable")),
                        "{error:?}"
                    );
                    refused += 1;
                }
            }
        }
        assert!(started.elapsed() < REPLY_MAX, "{:?}", started.elapsed());
    }
    assert!(0 < refused && 0 < accepted, "{refused} refused, {accepted} accepted");
    drop(outage);
    let deadline = Instant::now() + READY_MAX;
    for key in 0..8 {
        while let Err(error) = put(key).await {
            assert!(Instant::now() < deadline, "{error:?}");
        }
    }
}

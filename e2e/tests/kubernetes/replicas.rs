//! Streams with several replicas, under load.

use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::retry::RetryConfig;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::ShardIteratorType;
use e2e::cluster::{Direction, wait};
use e2e::manual::Page;

use crate::load::{Load, Reader, read_all};
use crate::{Fixture, READY_MAX, config, installed, manual};

const CLICKS: &str = "stream/clicks";
const PODS: [&str; 3] = ["clicks-stream-0", "clicks-stream-1", "clicks-stream-2"];

impl Fixture {
    /// Waits until all shards of a stream have this number of working replicas, and nothing changes any more.
    pub(crate) fn wait_for_replicas(&self, stream: &str, replicas: u32) {
        let path = "jsonpath={.metadata.generation} {.status.observedGeneration} {.status.workingReplicas} \
            {.status.conditions[?(@.type=='Progressing')].reason}";
        wait(&format!("{replicas} replicas"), READY_MAX, || {
            let found = self.kubectl(&["get", "stream", stream, "-o", path]);
            let generation = found.split(' ').next().unwrap();
            let wanted = format!("{generation} {generation} {replicas}/{replicas} UpToDate");
            anyhow::ensure!(found == wanted, "it is {found}");
            Ok(Some(()))
        })
        .unwrap();
    }

    /// Waits until each of the first three shards takes a record.
    pub(crate) async fn wait_for_all_shards(&self) {
        let deadline = Instant::now() + Duration::from_secs(60);
        for key in [0, u128::MAX / 2, u128::MAX] {
            let put = self.client.put_record().stream_name("clicks").partition_key("k");
            let put = put.explicit_hash_key(key.to_string()).data(Blob::new("probe:0"));
            while let Err(error) = put.clone().send().await {
                assert!(Instant::now() < deadline, "{:?}", error.into_service_error());
            }
        }
    }

    /// Gives a pod an empty volume, and waits until its replicas have caught up.
    pub(crate) fn replace_volume(&self, pod: &str) {
        self.lose_volume(pod);
        self.wait_for_pod(pod);
    }

    pub(crate) fn address(&self, pod: &str) -> String {
        self.kubectl(&["get", "pod", pod, "-o", "jsonpath={.status.podIP}"])
    }

    pub(crate) fn wait_for_pod(&self, pod: &str) {
        let ready = ["wait", "--for=condition=Ready", "pod", pod, "--timeout=300s"];
        wait(pod, READY_MAX, || self.namespace.kubectl(&ready).map(Some)).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn all_volumes_are_lost_in_turn_and_no_record_is() {
    let fixture = Fixture::with_clicks("volumes", 3, "{shardCount: 3, replicas: 3}").await;
    fixture.apply("copies", "{}");
    let delivery = "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {name: copy}\n\
        spec: {source: {stream: {name: clicks}}, destination: {stream: {name: copies}}, buffering: {intervalSeconds: 1}}";
    fixture.namespace.apply(delivery).unwrap();
    fixture.wait_for_condition("dstream/copy", "Ready", &["True"]);
    let (load, reader) =
        (Load::start(&fixture.client, "clicks", 6), Reader::start(&fixture.client, "clicks"));
    for (pod, shards) in PODS.into_iter().zip([4, 4, 2]) {
        fixture.wait_for_replicas("clicks", 3);
        fixture.kubectl(&["scale", CLICKS, &format!("--replicas={shards}")]);
        fixture.replace_volume(pod);
        fixture.wait_for_shards("clicks", shards);
    }
    fixture.wait_for_replicas("clicks", 3);
    let report = load.finish().await;
    println!("{} put, {} refused", report.total(), report.refused);
    report.check_read(&reader.finish().await);
    let records = read_all(&fixture.client, "clicks").await;
    report.check_read(&records);

    let deadline = Instant::now() + READY_MAX;
    loop {
        let copies = read_all(&fixture.client, "copies").await;
        let mut written = records.iter().filter(|record| !record.starts_with("probe"));
        let Some(missing) = written.find(|record| !copies.contains(record)) else { break };
        assert!(Instant::now() < deadline, "{missing} is not delivered");
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    // The leaders delete the checkpoints.
    fixture.kubectl(&["delete", "dstream/copy", "--timeout=120s"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_notice_neither_changes_of_replicas_nor_a_rolling_update() {
    let fixture = Fixture::with_clicks("grow", 3, "{shardCount: 3}").await;
    let config = config(&fixture.key, &installed().endpoint).retry_config(RetryConfig::disabled());
    let without_retries = Client::from_conf(config.build());
    // Each gateway has to know the access key.
    for _ in 0..10 {
        fixture.wait_for_put("clicks").await;
    }
    let load = Load::start(&without_retries, "clicks", 6);
    let page = Page::read("docs/replicas.md").section("Turn it on");
    let printed = manual::run(&fixture.namespace, "", &[&page]);
    assert!(printed.contains("ACTIVE   True    3/3"), "{printed}");

    fixture.kubectl(&[
        "patch",
        CLICKS,
        "--type=merge",
        r#"-p={"spec": {"pods": {"annotations": {"a": "b"}}}}"#,
    ]);
    wait("the update of the pods", READY_MAX, || {
        let updated =
            fixture.kubectl(&["get", "pods", "-o", "jsonpath={.items[*].metadata.annotations.a}"]);
        Ok((updated == "b b b").then_some(()))
    })
    .unwrap();
    fixture.wait_for_replicas("clicks", 3);
    for replicas in [5, 1] {
        fixture.kubectl(&[
            "patch",
            CLICKS,
            "--type=merge",
            &format!(r#"-p={{"spec": {{"replicas": {replicas}}}}}"#),
        ]);
        fixture.wait_for_replicas("clicks", replicas);
    }
    wait("the removal of four volumes", READY_MAX, || {
        Ok((fixture.kubectl(&["get", "pvc", "-o", "name"]).lines().count() == 1).then_some(()))
    })
    .unwrap();
    let report = load.finish().await;
    println!("{} put, slowest {:?}", report.total(), report.percentile(100));
    assert_eq!(report.refused, 0);
    report.check(&fixture.client, "clicks").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_waits_for_a_pod_that_is_down_and_stops_at_a_faulty_template() {
    let fixture = Fixture::with_clicks("updates", 3, "{shardCount: 3, replicas: 3}").await;
    fixture.wait_for_replicas("clicks", 3);
    let (cluster, namespace) = (&installed().cluster, fixture.namespace.name());
    let load = Load::start(&fixture.client, "clicks", 3);
    let uids =
        || PODS.map(|pod| fixture.kubectl(&["get", "pod", pod, "-o", "jsonpath={.metadata.uid}"]));
    let set_pods = |pods: &str| {
        fixture.kubectl(&[
            "patch",
            CLICKS,
            "--type=merge",
            &format!(r#"-p={{"spec": {{"pods": {pods}}}}}"#),
        ]);
    };
    let before = uids();

    cluster.set_frozen(namespace, PODS[0], true).unwrap();
    fixture.wait_for_condition(CLICKS, "Degraded", &["PodsMissing"]);
    set_pods(r#"{"image": "leat.dev/missing:1"}"#);
    fixture.wait_for_condition(CLICKS, "Progressing", &["RollingOut"]);
    tokio::time::sleep(Duration::from_secs(5)).await;
    assert_eq!(uids(), before);

    cluster.set_frozen(namespace, PODS[0], false).unwrap();
    fixture.wait_for_condition(CLICKS, "Degraded", &[PODS[2], "cannot start"]);
    fixture.wait_for_all_shards().await;
    set_pods("null");
    fixture.wait_for_replicas("clicks", 3);
    assert_eq!(uids()[..2], before[..2]);
    load.finish().await.check(&fixture.client, "clicks").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shard_that_has_lost_its_majority_goes_on_by_the_command_of_the_manual() {
    let fixture = Fixture::with_clicks("forced", 2, "{shardCount: 2, replicas: 3}").await;
    fixture.wait_for_replicas("clicks", 3);
    let (load, reader) =
        (Load::start(&fixture.client, "clicks", 4), Reader::start(&fixture.client, "clicks"));
    tokio::time::sleep(Duration::from_secs(2)).await;
    let before = load.finish().await;
    // The remaining replica gets these records, but not the next one, and the new replicas cannot copy any.
    tokio::time::sleep(Duration::from_secs(2)).await;
    let others: Vec<_> = PODS[1..].iter().map(|pod| fixture.address(pod)).collect();
    let directions = [Direction::Incoming, Direction::Outgoing];
    let cut = fixture.namespace.cut_links(PODS[0], &others, &directions).unwrap();
    fixture.wait_for_all_shards().await;
    let put = fixture.client.put_record().stream_name("clicks").partition_key("k");
    let lost = put.data(Blob::new("probe:lost")).send().await.unwrap();
    let (cluster, namespace) = (&installed().cluster, fixture.namespace.name());
    cluster.set_frozen(namespace, PODS[0], true).unwrap();
    PODS[1..].iter().for_each(|pod| fixture.lose_volume(pod));
    cluster.set_frozen(namespace, PODS[0], false).unwrap();
    drop(cut);
    fixture.wait_for_condition(CLICKS, "Ready", &["False", "leat.dev/recover-shards=0,1"]);

    manual::run(
        &fixture.namespace,
        "",
        &[&Page::read("docs/replicas.md").section("Most replicas are lost")],
    );
    fixture.wait_for_condition(CLICKS, "Ready", &["True"]);
    fixture.wait_for_shards("clicks", 2);
    fixture.wait_for_replicas("clicks", 3);
    let load = Load::start_writers(&fixture.client, "clicks", 4..8);
    fixture.replace_volume(PODS[0]);
    let after = load.finish().await;
    for records in [reader.finish().await, read_all(&fixture.client, "clicks").await] {
        before.check_read(&records);
        after.check_read(&records);
    }
    let annotations = fixture.kubectl(&["get", CLICKS, "-o", "jsonpath={.metadata.annotations}"]);
    assert!(!annotations.contains("recover-shards"), "{annotations}");

    // A consumer whose checkpoint is a lost record goes on with the children.
    let iterator =
        fixture.client.get_shard_iterator().stream_name("clicks").shard_id(lost.shard_id);
    let iterator = iterator.shard_iterator_type(ShardIteratorType::AfterSequenceNumber);
    let iterator = iterator.starting_sequence_number(lost.sequence_number).send().await.unwrap();
    let end = fixture
        .client
        .get_records()
        .set_shard_iterator(iterator.shard_iterator)
        .send()
        .await
        .unwrap();
    assert_eq!((end.records.len(), end.child_shards().len()), (0, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_stream_of_a_pool_leaves_no_replica() {
    let fixture = Fixture::with_clicks("shared", 1, "{pool: small, replicas: 3}").await;
    fixture.apply("stays", "{pool: small, replicas: 3}");
    fixture.wait_for_put("stays").await;
    fixture.wait_for_replicas("clicks", 3);
    let volumes = fixture.kubectl(&["get", "pvc", "-o", "jsonpath={.items[*].spec.volumeName}"]);
    let logs = || {
        let logs = volumes.split(' ').map(|volume| {
            let folder =
                fixture.kubectl(&["get", "pv", volume, "-o", "jsonpath={.spec.local.path}"]);
            let streams = std::fs::read_dir(format!("{folder}/shards")).into_iter().flatten();
            streams.flat_map(|stream| std::fs::read_dir(stream.unwrap().path()).unwrap()).count()
        });
        logs.collect::<Vec<_>>()
    };
    wait("all replicas", READY_MAX, || Ok((logs() == [2, 2, 2]).then_some(()))).unwrap();
    fixture.erase(CLICKS);
    // Each change of the catalog makes the pods open the shards that they lack.
    fixture.kubectl(&["label", "stream/stays", "changed=true"]);
    fixture.wait_for_put("stays").await;
    assert_eq!(logs(), [1, 1, 1]);
}

mod smoke {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn another_replica_takes_over_from_a_frozen_or_killed_leader() {
        let fixture = Fixture::with_clicks("failover", 3, "{shardCount: 3, replicas: 3}").await;
        fixture.wait_for_replicas("clicks", 3);
        let (cluster, namespace) = (&installed().cluster, fixture.namespace.name());
        let load = Load::start(&fixture.client, "clicks", 6);
        // Each pod begins as the leader of one shard.
        cluster.set_frozen(namespace, PODS[0], true).unwrap();
        fixture.wait_for_all_shards().await;
        cluster.set_frozen(namespace, PODS[0], false).unwrap();
        cluster.kill_pod(namespace, PODS[1]).unwrap();
        fixture.wait_for_all_shards().await;
        let report = load.finish().await;
        println!("{} put, slowest {:?}", report.total(), report.percentile(100));
        report.check(&fixture.client, "clicks").await;
    }
}

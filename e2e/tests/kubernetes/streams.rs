//! Streams that users create and change with kubectl and AWS clients.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::{
    EncryptionType, PutRecordsRequestEntry, ScalingType, ShardIteratorType, StartingPosition,
    StreamStatus,
};
use e2e::cluster::{leat, wait};

use crate::load::{Load, Reader, read_all};
use crate::{Fixture, READY_MAX, installed, stream};

#[tokio::test(flavor = "multi_thread")]
async fn subscribe_to_shard_works_without_earlier_reads() {
    let fixture = Fixture::with_clicks("subscriber", 1, "{}").await;
    let client = &fixture.client;
    let summary = client.describe_stream_summary().stream_name("clicks").send().await.unwrap();
    let arn = summary.stream_description_summary.unwrap().stream_arn;
    let shards = client.list_shards().stream_arn(&arn).send().await.unwrap().shards.unwrap();
    let register = client.register_stream_consumer().stream_arn(&arn).consumer_name("c");
    let consumer = register.send().await.unwrap().consumer.unwrap().consumer_arn;
    // The gateway has the shard's first sequence number without a request to the pod.
    let range = shards[0].sequence_number_range.as_ref().unwrap();
    let start = StartingPosition::builder().r#type(ShardIteratorType::AtSequenceNumber);
    let start = start.sequence_number(&range.starting_sequence_number).build().unwrap();
    let subscribe = client.subscribe_to_shard().consumer_arn(consumer).starting_position(start);
    let mut events = subscribe.shard_id(&shards[0].shard_id).send().await.unwrap().event_stream;
    let first = async {
        loop {
            let event = events.recv().await.unwrap().expect("the subscription ended");
            let event = event.as_subscribe_to_shard_event().unwrap().clone();
            if let Some(record) = event.records.first() {
                return record.data.clone();
            }
        }
    };
    let first = tokio::time::timeout(Duration::from_secs(30), first).await.unwrap();
    assert_eq!(first, Blob::new("probe:0"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_with_encryption_stores_no_plain_text() {
    let fixture = Fixture::new("encrypted");
    let client = &fixture.client;
    let encrypted = "{encryption: {keyId: alias/aws/kinesis}}";
    fixture.apply("clicks", encrypted);
    fixture.wait_for_put("clicks").await;

    // Without this master key, the gateways cannot create a data key.
    fixture.apply("orders", "{encryption: {keyId: alias/missing}}");
    let deadline = Instant::now() + READY_MAX;
    loop {
        let put = client.put_record().stream_name("orders").partition_key("k");
        let refused = put.data(Blob::new("x")).send().await.unwrap_err().into_service_error();
        let (code, message) = (refused.meta().code(), refused.meta().message());
        if message.is_some_and(|message| message.contains("has no data key yet")) {
            assert_eq!(code, Some("ServiceUnavailable"));
            break;
        }
        assert!(Instant::now() < deadline, "{refused:?}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let path = r#"jsonpath={.status.conditions[?(@.type=="Ready")].reason}"#;
    wait("the condition of the stream", READY_MAX, || {
        let reason = fixture.kubectl(&["get", "stream", "orders", "-o", path]);
        Ok((reason == "DataKeyMissing").then_some(()))
    })
    .unwrap();
    fixture.apply("orders", encrypted);
    fixture.wait_for_put("orders").await;

    for stream in ["clicks", "orders"] {
        let iterator = client.get_shard_iterator().stream_name(stream);
        let iterator = iterator.shard_id("shardId-000000000000");
        let iterator = iterator.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await;
        let iterator = iterator.unwrap().shard_iterator;
        let got = client.get_records().set_shard_iterator(iterator).send().await.unwrap();
        let types: Vec<_> = got.records.iter().map(|it| it.encryption_type.clone()).collect();
        assert_eq!(types, [Some(EncryptionType::Kms)], "{stream}");
    }
}

#[test]
fn the_charts_own_test_passes() {
    let test = ["test", "leat", "-n", leat::NAMESPACE, "--logs", "--timeout", "180s"];
    let output = installed().cluster.helm(&test).unwrap();
    // With default values, the test calls the endpoint only. With an access key, it also writes and
    // reads records.
    for part in [
        "GET https://leat.leat-system:4567/readyz : 200 OK: ok",
        "Kinesis_20131202.ListStreams: 400 Bad Request: ",
        "MissingAuthenticationTokenException",
        "1000 records",
    ] {
        assert!(output.contains(part), "{part} is not in {output}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_created_with_an_sdk_is_a_resource() {
    let fixture = Fixture::new("sdk");
    // Waits until the gateways know the access key.
    fixture.apply("probe", "{}");
    fixture.wait_for_put("probe").await;
    let client = &fixture.client;
    client.create_stream().stream_name("My_Clicks").shard_count(2).send().await.unwrap();
    fixture.wait_for_put("My_Clicks").await;
    let path = "jsonpath={.items[*].spec.streamName}";
    assert_eq!(fixture.kubectl(&["get", "streams", "-o", path]), "My_Clicks");
    client.add_tags_to_stream().stream_name("My_Clicks").tags("team", "data").send().await.unwrap();
    let path = "jsonpath={.items[*].spec.tags.team}";
    assert_eq!(fixture.kubectl(&["get", "streams", "-o", path]), "data");
    client.delete_stream().stream_name("My_Clicks").send().await.unwrap();
    let deadline = Instant::now() + Duration::from_secs(180);
    while 1 < fixture.kubectl(&["get", "streams", "-o", "name"]).lines().count() {
        assert!(Instant::now() < deadline, "the deleted stream still exists");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn split_shard_by_sdk_shows_in_kubectl() {
    let fixture = Fixture::new("split");
    fixture.apply("clicks", "{shardCount: 1}");
    fixture.wait_for_put("clicks").await;
    let split = fixture.client.split_shard().stream_name("clicks");
    let split = split.shard_to_split("shardId-000000000000").new_starting_hash_key("1000");
    split.send().await.unwrap();
    fixture.wait_for_shards("clicks", 2);
    wait_for_shards_in_gateway(&fixture, 2).await;
    let path = "jsonpath={.spec.shardCount} {.spec.shardBoundaries}";
    let spec = fixture.kubectl(&["get", "stream", "clicks", "-o", path]);
    assert_eq!(spec, r#"2 ["0","1000"]"#);
    let merge = fixture.client.merge_shards().stream_name("clicks");
    let merge = merge.shard_to_merge("shardId-000000000001");
    merge.adjacent_shard_to_merge("shardId-000000000002").send().await.unwrap();
    fixture.wait_for_shards("clicks", 1);
    wait_for_shards_in_gateway(&fixture, 1).await;
    let scale = fixture.client.update_shard_count().stream_name("clicks").target_shard_count(2);
    scale.scaling_type(ScalingType::UniformScaling).send().await.unwrap();
    fixture.wait_for_shards("clicks", 2);
}

/// Waits until the client's gateway has the active stream, which is later than the API server.
async fn wait_for_shards_in_gateway(fixture: &Fixture, count: i32) {
    let deadline = Instant::now() + READY_MAX;
    loop {
        let described = fixture.client.describe_stream_summary().stream_name("clicks").send().await;
        let summary = described.unwrap().stream_description_summary.unwrap();
        if summary.stream_status == StreamStatus::Active && summary.open_shard_count == count {
            return;
        }
        assert!(Instant::now() < deadline, "{summary:?}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_resources_are_refused_with_a_reason() {
    let fixture = Fixture::new("invalid");
    let refused = |spec: &str| {
        let error = fixture.namespace.apply(&stream("wrong", spec)).unwrap_err();
        format!("{error:#}")
    };
    for (spec, why) in [
        ("{minShards: 3, maxShards: 2, mode: OnDemand}", "minShards is more than maxShards"),
        ("{shardBoundaries: ['5']}", "must begin with \"0\""),
        (
            "{shardBoundaries: ['0', '340282366920938463463374607431768211456']}",
            "must be hash keys",
        ),
        ("{pool: small, storage: {deletionPolicy: Retain}}", "belong to the pool"),
        ("{pool: small, shardsPerPod: 3}", "pods and shardsPerPod belong to the pool"),
        ("{minShards: 3}", "are for mode OnDemand"),
        ("{shardsCount: 2}", "shardsCount"),
    ] {
        let error = refused(spec);
        assert!(error.contains(why), "{spec}: {error}");
    }
    // The operator checks rules that the schema cannot contain, and starts no pods for an invalid
    // stream. (A schema rule for increasing boundaries would exceed the cost limit of Kubernetes.)
    fixture.apply("wrong", "{replicas: 2, shardBoundaries: ['0', '20', '10']}");
    let path = r#"jsonpath={.status.conditions[?(@.type=="Accepted")].message}"#;
    wait("the operator's validation errors", Duration::from_secs(90), || {
        let message = fixture.kubectl(&["get", "stream", "wrong", "-o", path]);
        let is_reported = message.contains("set 1") && message.contains("boundaries increase");
        Ok(is_reported.then_some(()))
    })
    .unwrap();
    assert_eq!(fixture.kubectl(&["get", "statefulsets", "-o", "name"]), "");
    fixture.apply("wrong", "{replicas: 1}");
    fixture.wait_for_put("wrong").await;
    for (spec, why) in [
        ("{pool: other}", "cannot be moved into or out of a pool"),
        ("{streamName: other}", "streamName cannot be changed"),
        ("{storage: {className: other}}", "className cannot be changed"),
        ("{retentionPeriodHours: 7}", "set 24 to 8760"),
    ] {
        let error = refused(spec);
        assert!(error.contains(why), "{spec}: {error}");
    }

    // The condition has errors that only the API server finds. The stream continues to work.
    let wrong = "{pods: {resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}}}";
    fixture.apply("wrong", wrong);
    let path = r#"jsonpath={.status.conditions[?(@.type=="Accepted")]}"#;
    wait("the API server's error", READY_MAX, || {
        let accepted = fixture.kubectl(&["get", "stream", "wrong", "-o", path]);
        let is_reported =
            accepted.contains("Refused") && accepted.contains("less than or equal to");
        Ok(is_reported.then_some(()))
    })
    .unwrap();
    fixture.wait_for_put("wrong").await;
    // A second stream of the same name in the AWS API.
    fixture.apply("second", "{streamName: wrong}");
    wait("the error of the second stream", READY_MAX, || {
        let accepted = fixture.kubectl(&["get", "stream", "second", "-o", path]);
        Ok(accepted.contains("Stream wrong has the name wrong").then_some(()))
    })
    .unwrap();
    let put = fixture.client.put_record().stream_name("wrong").partition_key("k");
    put.data(Blob::new("x")).send().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn stream_names_may_be_invalid_for_services_and_labels() {
    let fixture = Fixture::new("names");
    let names =
        ["2024-clicks", "a.b", "x.very-long.name-of-a-stream.that-no-label.would-ever-take"];
    for name in names {
        fixture.apply(name, "{pods: {resources: {requests: {cpu: 10m}}}}");
    }
    for name in names {
        fixture.wait_for_put(name).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn on_demand_streams_are_split_under_load_and_merged_when_idle() {
    let fixture = Fixture::new("demand");
    fixture.apply("clicks", "{mode: OnDemand, minShards: 2, maxShards: 3}");
    // AWS creates 4 shards; maxShards limits them to 3.
    // An idle stream is merged soon, but its status keeps the closed shards.
    let first_shards = wait("the first shards", READY_MAX, || {
        let stream = fixture.kubectl(&["get", "stream", "clicks", "-o", "json"]);
        let stream: serde_json::Value = serde_json::from_str(&stream)?;
        let shards = stream["status"]["shards"].as_array().into_iter().flatten();
        let count = shards.filter(|shard| shard["parentShardId"].is_null()).count();
        Ok((stream["status"]["phase"] == "ACTIVE").then_some(count))
    });
    assert_eq!(first_shards.unwrap(), 3);
    fixture.apply("clicks", "{mode: OnDemand, minShards: 2, maxShards: 6}");
    fixture.wait_for_put("clicks").await;
    let stop = Arc::new(AtomicBool::new(false));
    let (client, stopped) = (fixture.client.clone(), Arc::clone(&stop));
    // Puts to two hash keys of the first shard.
    let load = tokio::spawn(async move {
        while !stopped.load(Ordering::Relaxed) {
            let entry = |number: u32| {
                let entry = PutRecordsRequestEntry::builder().partition_key("k");
                let entry = entry.explicit_hash_key((1_000 * (number % 2)).to_string());
                entry.data(Blob::new(vec![b'x'; 20_000])).build().unwrap()
            };
            let put = client.put_records().stream_name("clicks");
            // Some records are throttled until the stream has more shards.
            let _ = put.set_records(Some((0..20).map(entry).collect())).send().await;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    let starting = || {
        let path = "jsonpath={.status.shards[?(@.state==\"Open\")].startingHashKey}";
        fixture.kubectl(&["get", "stream", "clicks", "-o", path])
    };
    wait("a split between the two hash keys", READY_MAX, || {
        Ok(starting().split(' ').any(|key| key == "1000").then_some(()))
    })
    .unwrap();
    stop.store(true, Ordering::Relaxed);
    load.await.unwrap();
    fixture.wait_for_shards("clicks", 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn many_small_streams_share_the_pods_of_a_pool() {
    let fixture = Fixture::new("pool");
    let count = crate::pool_streams() as usize;
    let all: String =
        (0..count).map(|n| stream(&format!("s{n}"), "{pool: small}") + "---\n").collect();
    fixture.namespace.apply(&all).unwrap();
    // The operator reconciles streams of a pool one after the other.
    wait("all streams of the pool", Duration::from_secs(600), || {
        let path = "jsonpath={.items[*].status.phase}";
        let phases = fixture.kubectl(&["get", "streams", "-o", path]);
        Ok((phases.split(' ').filter(|phase| *phase == "ACTIVE").count() == count).then_some(()))
    })
    .unwrap();
    for number in 0..count {
        fixture.wait_for_put(&format!("s{number}")).await;
    }
    let sets = fixture.kubectl(&["get", "statefulsets", "-o", "name"]);
    assert_eq!(sets.trim(), "statefulset.apps/small-pool");
    let path = "jsonpath={.status.readyReplicas}";
    assert_eq!(fixture.kubectl(&["get", "statefulset", "small-pool", "-o", path]), "3");
    fixture.kubectl(&["delete", "stream", "s1"]);
    fixture.wait_for_put("s2").await;
    assert_eq!(read_all(&fixture.client, "s3").await, ["probe:0"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn hpa_scales_stream() {
    let fixture = Fixture::new("hpa");
    installed().cluster.start_metrics().unwrap();
    fixture.apply("clicks", "{shardCount: 1, shardsPerPod: 1}");
    fixture.apply("orders", "{shardCount: 8}");
    fixture.wait_for_put("clicks").await;
    fixture.wait_for_put("orders").await;
    let autoscaler = |stream: &str| {
        format!(
            "
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {{name: {stream}}}
spec:
  scaleTargetRef: {{apiVersion: leat.dev/v1alpha1, kind: Stream, name: {stream}}}
  minReplicas: 1
  maxReplicas: 8
  metrics:
  - type: Resource
    resource: {{name: cpu, target: {{type: Utilization, averageUtilization: 20}}}}
  behavior: {{scaleUp: {{stabilizationWindowSeconds: 0}}, scaleDown: {{stabilizationWindowSeconds: 0}}}}
"
        )
    };
    fixture.namespace.apply(&autoscaler("clicks")).unwrap();
    fixture.namespace.apply(&autoscaler("orders")).unwrap();
    let load = Load::start(&fixture.client, "clicks", 16);
    wait("more shards", Duration::from_secs(400), || {
        let path = "jsonpath={.status.openShardCount}";
        let open = fixture.kubectl(&["get", "stream", "clicks", "-o", path]);
        Ok((1 < open.parse::<u32>().unwrap_or_default()).then_some(()))
    })
    .unwrap();
    let report = load.finish().await;
    println!("{} put, {} refused", report.total(), report.refused);
    report.check(&fixture.client, "clicks").await;
    // All 8 shards are on one pod, so its CPU usage says nothing about their number.
    wait("an error for the stream with 8 shards on a pod", Duration::from_secs(180), || {
        let path = "jsonpath={.status.conditions[?(@.type==\"ScalingActive\")].status}";
        Ok((fixture.kubectl(&["get", "hpa", "orders", "-o", path]) == "False").then_some(()))
    })
    .unwrap();
    let path = "jsonpath={.spec.shardCount} {.status.openShardCount}";
    assert_eq!(fixture.kubectl(&["get", "stream", "orders", "-o", path]), "8 8");
}

mod smoke {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn helm_install_and_first_record() {
        let fixture = Fixture::new("first");
        let started = Instant::now();
        fixture.apply("clicks", "{shardCount: 2}");
        fixture.wait_for_put("clicks").await;
        let put = fixture.client.put_record().stream_name("clicks").partition_key("alice");
        put.data(Blob::new("hello")).send().await.unwrap();
        println!("from kubectl apply to an acknowledged record: {:?}", started.elapsed());
        let mut records = read_all(&fixture.client, "clicks").await;
        records.retain(|record| !record.starts_with("probe"));
        assert_eq!(records, ["hello"]);
        assert!(fixture.metrics("clicks-stream-0").unwrap().contains("leat_format_level 4"));
        let columns = fixture.kubectl(&["get", "kds", "clicks", "--no-headers"]);
        assert!(columns.contains("ACTIVE") && columns.contains("True"), "{columns}");
        fixture.kubectl(&["delete", "stream", "clicks"]);
        // The gateways receive the deletion a moment later.
        let deadline = Instant::now() + Duration::from_secs(10);
        let describe = || fixture.client.describe_stream_summary().stream_name("clicks").send();
        let gone = loop {
            match describe().await {
                Ok(_) => assert!(Instant::now() < deadline, "the deleted stream still exists"),
                Err(error) => break error.into_service_error(),
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        };
        assert!(gone.is_resource_not_found_exception(), "{gone:?}");
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn scale_shards_by_resource_edit_under_load() {
        let fixture = Fixture::with_clicks("scale", 4, "{shardCount: 4, shardsPerPod: 4}").await;
        let load = Load::start(&fixture.client, "clicks", 8);
        let reader = Reader::start(&fixture.client, "clicks");
        tokio::time::sleep(Duration::from_secs(2)).await;
        let started = Instant::now();
        fixture.kubectl(&["scale", "stream/clicks", "--replicas=8"]);
        fixture.wait_for_shards("clicks", 8);
        println!("resharded 4 to 8 under load in {:?}", started.elapsed());
        fixture.kubectl(&["scale", "stream/clicks", "--replicas=3"]);
        fixture.wait_for_shards("clicks", 3);
        let report = load.finish().await;
        println!("{} put, {} refused", report.total(), report.refused);
        println!("PutRecord p50 {:?}, p99 {:?}", report.percentile(50), report.percentile(99));
        assert!(100 < report.total(), "{report:?}");
        report.check_read(&reader.finish().await);
    }
}

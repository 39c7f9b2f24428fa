//! The status tells what is wrong, and the operator touches only its own objects.

use e2e::cluster::{leat, wait};
use e2e::manual::Page;

use crate::deliveries::Site;
use crate::load::read_all;
use crate::{Fixture, READY_MAX, installed, manual};

const CLICKS: &str = "stream/clicks";

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_that_lost_its_volume_says_so_and_takes_writes_after_one_step() {
    let fixture = Fixture::with_clicks("lost", 2, "{shardCount: 2}").await;
    fixture.apply("copies", "{}");
    let delivery = "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {name: copy}\n\
        spec: {source: {stream: {name: clicks}}, destination: {stream: {name: copies}}, buffering: {intervalSeconds: 1}}";
    fixture.namespace.apply(delivery).unwrap();
    fixture.wait_for_condition("dstream/copy", "Ready", &["True"]);
    fixture.lose_volume("clicks-stream-0");
    let parts = ["False ShardsUnavailable", "no log found", "leat.dev/abandon-shards=0,1"];
    fixture.wait_for_condition(CLICKS, "Ready", &parts);
    fixture.wait_for_condition("dstream/copy", "Ready", &["False SourceNotReady", "no log found"]);
    wait("an event", READY_MAX, || {
        let events =
            fixture.kubectl(&["get", "events", "--field-selector=reason=ShardsUnavailable"]);
        Ok(events.contains(CLICKS).then_some(()))
    })
    .unwrap();

    manual::run(
        &fixture.namespace,
        "",
        &[&Page::read("docs/recovery.md").section("A volume is lost")],
    );
    fixture.wait_for_condition(CLICKS, "Ready", &["True Serving: 2 shards"]);
    fixture.wait_for_condition("dstream/copy", "Ready", &["True"]);
    let put = fixture.client.put_record().stream_name("clicks").partition_key("k");
    let put = put.data(aws_sdk_kinesis::primitives::Blob::new("after")).send().await.unwrap();
    assert!(["shardId-000000000002", "shardId-000000000003"].contains(&&*put.shard_id), "{put:?}");
    assert_eq!(read_all(&fixture.client, "clicks").await, ["after"]);
    let deadline = std::time::Instant::now() + READY_MAX;
    while !read_all(&fixture.client, "copies").await.contains(&"after".to_owned()) {
        assert!(std::time::Instant::now() < deadline, "the delivery stream reads the new shards");
        tokio::time::sleep(std::time::Duration::from_millis(500)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_with_a_bucket_loses_its_volume_and_keeps_its_uploaded_records() {
    let Site { fixture, s3, directory: _directory } = Site::new("uploaded");
    let spec = format!(
        "{{shardCount: 2, encryption: {{keyId: alias/aws/kinesis}}, tieredStorage: {{deletionPolicy: Retain, s3: {{bucket: lake, \
         endpoint: '{}', credentials: {{accessKeyIdRef: {{name: s3, key: id}}, secretAccessKeyRef: {{name: s3, key: secret}}}}}}}}}}",
        s3.endpoint()
    );
    fixture.apply("clicks", &spec);
    fixture.wait_for_put("clicks").await;
    let put = async |keys: std::ops::Range<u32>| {
        for key in keys.map(|it| it.to_string()) {
            let put = fixture.client.put_record().stream_name("clicks").partition_key(&key);
            put.data(key.into_bytes().into()).send().await.unwrap();
        }
    };
    put(0..20).await;
    let before = fixture.records("clicks");
    // The pod uploads when it stops.
    fixture.lose_volume("clicks-stream-0");
    fixture.wait_for_condition(CLICKS, "Ready", &["False", "leat.dev/abandon-shards=0,1"]);
    let advice = Page::read("docs/recovery.md").section("A volume is lost");
    manual::run(&fixture.namespace, "", &[&advice]);
    fixture.wait_for_condition(CLICKS, "Ready", &["True Serving: 2 shards"]);
    assert!(fixture.records("clicks") == before);

    put(20..40).await;
    fixture.kubectl(&["delete", CLICKS, "--timeout=200s"]);
    let uploaded = e2e::roots::uploaded_records(&s3.keys("lake").unwrap());
    assert_eq!(uploaded, before.len() as u64 + 20);
}

#[tokio::test(flavor = "multi_thread")]
async fn objects_of_others_stay_as_they_are_and_so_do_orphans() {
    let fixture = Fixture::new("foreign");
    fixture.kubectl(&["create", "service", "clusterip", "s-stream", "--tcp=80"]);
    let theirs = || fixture.kubectl(&["get", "service", "s-stream", "-o", "yaml"]);
    let before = theirs();
    fixture.apply("s", "{}");
    fixture.apply("clicks", "{}");
    fixture.wait_for_condition(
        "stream/s",
        "Ready",
        &["False Refused", "Service s-stream already exists"],
    );
    fixture.kubectl(&["delete", "stream", "s"]);

    fixture.wait_for_put("clicks").await;
    let objects = [
        "get",
        "statefulset,pod,pvc",
        "-o",
        "jsonpath={.items[*].metadata['uid', 'deletionTimestamp']}",
    ];
    let kept = fixture.kubectl(&objects);
    fixture.kubectl(&["delete", CLICKS, "--cascade=orphan"]);
    assert_eq!((fixture.kubectl(&objects), theirs()), (kept, before));
}

#[test]
fn the_status_quotes_why_a_pod_does_not_run() {
    let fixture = Fixture::new("obstacles");
    let cases = [
        ("class", "{pods: {priorityClassName: none}}", "cannot be created: FailedCreate"),
        ("clicks", "{pods: {resources: {requests: {memory: 9Ti}}}}", "Insufficient memory"),
        ("volume", "{storage: {className: none}}", r#"has no volume: ProvisioningFailed"#),
        (
            "image",
            "{pods: {image: leat.dev/none:1, imagePullSecrets: [{name: key}]}}",
            "ErrImageNeverPull",
        ),
        ("tiny", "{pods: {resources: {limits: {memory: 6Mi}}}}", "OOM"),
    ];
    cases.iter().for_each(|(name, spec, _)| fixture.apply(name, spec));
    let delivery = "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {name: copy}\n\
        spec: {source: {stream: {name: clicks}}, destination: {stream: {name: other}}, pods: {affinity: {nodeAffinity: \
        {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: none, operator: Exists}]}]}}}}}";
    fixture.namespace.apply(delivery).unwrap();
    for (name, _, cause) in cases {
        let stream = format!("stream/{name}");
        println!(
            "{}",
            fixture.wait_for_condition(&stream, "Ready", &["False PodsNotReady", cause])
        );
        fixture.wait_for_condition(&stream, "Degraded", &["True PodsMissing"]);
    }
    let secrets =
        ["get", "pod", "image-stream-0", "-o", "jsonpath={.spec.imagePullSecrets[*].name}"];
    assert_eq!(fixture.kubectl(&secrets), "key");

    fixture.apply("clicks", "{}");
    fixture.wait_for_condition(CLICKS, "Ready", &["True Serving"]);
    fixture.wait_for_condition("dstream/copy", "Ready", &["False PodsNotReady", "node affinity"]);
}

#[test]
fn a_quota_admits_the_pods_of_flink() {
    let fixture = Fixture::new("quota");
    let amounts = "--hard=requests.cpu=99,limits.cpu=99,requests.memory=99Gi,limits.memory=99Gi";
    fixture.kubectl(&["create", "quota", "all", amounts]);
    // Until then, the quota has no effect.
    fixture.kubectl(&["wait", "quota/all", "--for=jsonpath={.status.used}", "--timeout=300s"]);
    let application = "apiVersion: leat.dev/v1alpha1\nkind: AnalyticsApp\nmetadata: {name: a}\n\
        spec: {runtime: Flink, flink: {sql: x}, checkpointing: {enabled: false}, \
        pods: {nodeSelector: {none: none}, resources: {limits: {cpu: '1', memory: 2Gi}}}}";
    fixture.namespace.apply(application).unwrap();
    for pod in ["a-flink-jobmanager-0", "a-flink-taskmanager-0"] {
        wait(pod, READY_MAX, || fixture.namespace.kubectl(&["get", "pod", pod]).map(Some)).unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_pod_stays_within_a_small_memory_limit_under_load() {
    let spec = "{shardCount: 4, pods: {resources: {limits: {memory: 128Mi}}}}";
    let fixture = Fixture::with_clicks("small", 4, spec).await;
    let bench = std::process::Command::new(leat::programs().unwrap().join("leat"))
        .args(["bench", "--stream=clicks", "--records=300000", "--connections=16", "--check"])
        .args(["--endpoint", &installed().endpoint])
        .envs([
            ("AWS_ACCESS_KEY_ID", &fixture.key.id),
            ("AWS_SECRET_ACCESS_KEY", &fixture.key.secret),
        ])
        .output()
        .unwrap();
    let restarts = "jsonpath={.status.containerStatuses[0].restartCount}";
    assert_eq!(fixture.kubectl(&["get", "pod", "clicks-stream-0", "-o", restarts]), "0");
    assert!(bench.status.success(), "{}", String::from_utf8_lossy(&bench.stderr));
}

//! Resources that come back with a new uid and find their volumes.

use std::collections::BTreeSet;
use std::fs::File;
use std::time::{Duration, Instant};

use aws_sdk_kinesis::primitives::Blob;
use e2e::VideoProducer;
use e2e::cluster::NAMESPACE;
use model::{Clock, SystemClock};
use serde_json::Value;

use super::backup::Backup;
use super::faults::pods_of;
use super::{SET, use_disks};
use crate::deliveries::{python, succeeds};
use crate::load::{Load, read_all};
use crate::{Fixture, READY_MAX, analytics, installed, stream};

const CLICKS: &str = "stream/clicks";
/// The records of the released version expire at this time, on 2028-01-02.
const RELEASED_EXPIRY_MS: u64 = 1_830_396_800_000;
const RESOURCES: &str = r#"
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {name: camera}
spec: {retentionHours: 24, pool: media, replicas: 3, encryption: {keyId: alias/aws/kinesis}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: relay}
spec: {source: {stream: {name: clicks}}, buffering: {intervalSeconds: 0}, destination: {stream: {name: relayed}}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: direct}
spec: {pool: results, buffering: {intervalSeconds: 0}, destination: {stream: {name: late}}}
"#;

async fn put(fixture: &Fixture, text: &str) {
    let put = fixture.client.put_record().stream_name("clicks").partition_key("k");
    put.data(Blob::new(text)).send().await.unwrap();
}

pub(crate) fn wait_for_all(fixture: &Fixture) {
    let kinds = "streams,videostreams,leasetables,aapp,dstream";
    fixture.kubectl(&["wait", "--for=condition=Ready", kinds, "--all", "--timeout=120s"]);
}

/// Waits until the distinct records of a stream fulfil a condition.
pub(super) async fn wait_for_rows(
    fixture: &Fixture,
    stream: &str,
    holds: impl Fn(&BTreeSet<&str>) -> bool,
) {
    let deadline = Instant::now() + READY_MAX;
    loop {
        let rows = read_all(&fixture.client, stream).await;
        if holds(&rows.iter().map(|row| row.trim_end()).collect()) {
            return;
        }
        assert!(Instant::now() < deadline, "{stream} has {} records", rows.len());
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

pub(super) fn start_camera(fixture: &Fixture, directory: &tempfile::TempDir) -> VideoProducer {
    let (endpoint, key) = (&installed().endpoint, (&*fixture.key.id, &*fixture.key.secret));
    let address = endpoint.trim_start_matches("http://").trim_end_matches(":4567");
    let camera = VideoProducer::start(
        directory.path(),
        endpoint,
        key,
        &format!("{address} leat.{NAMESPACE}"),
    );
    camera.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn all_products_go_on_from_volumes_that_were_copied_at_different_times() {
    use_disks();
    let spec = "{shardCount: 1, replicas: 3, encryption: {keyId: alias/aws/kinesis}}";
    let fixture = Fixture::with_clicks("backup", 1, spec).await;
    let table =
        |step| succeeds(python(&fixture, "tables/boto3_tables.py").arg(step).spawn().unwrap());
    fixture.apply("relayed", "{pool: results}");
    fixture.namespace.apply(RESOURCES).unwrap();
    analytics::start(&fixture, "counts");
    table("before");
    fixture.wait_for_condition("videostream/camera", "Ready", &["True"]);
    fixture.wait_for_condition("stream/direct-delivery", "Ready", &["True"]);
    // Its destination does not exist yet.
    let aws = concat!(env!("CARGO_MANIFEST_DIR"), "/.venv/bin/aws");
    let arguments =
        ["firehose", "put-record", "--delivery-stream-name=direct", "--record=Data=undelivered"];
    fixture.run_client(aws.as_ref(), &arguments);
    // The delivery stream began after the first probe.
    put(&fixture, "probe:0").await;
    put(&fixture, "probe:once").await;
    let directory = tempfile::tempdir().unwrap();
    let mut camera = start_camera(&fixture, &directory);
    camera.wait_for_progress().unwrap();
    camera.stop().unwrap();

    let mut reports = Vec::new();
    for round in 0..e2e::repetitions(1, 3) {
        let load = Load::start_writers(&fixture.client, "clicks", 2 * round..2 * round + 2);
        fixture.kubectl(&["scale", CLICKS, &format!("--replicas={}", 2 + round)]);
        fixture.wait_for_shards("clicks", 2 + round as usize);
        fixture.wait_for_replicas("clicks", 3);
        let backup = Backup::of_objects(&fixture);
        // Only the last replica has all records, and the other two are a majority.
        for pod in ["counts-analytics-0", "clicks-stream-0", "clicks-stream-1"] {
            backup.add_volume(&fixture, pod);
            tokio::time::sleep(Duration::from_secs(2)).await;
        }
        reports.push(load.finish().await);
        fixture.wait_for_replicas("clicks", 3);
        let before = fixture.records("clicks");
        backup.add_other_volumes(&fixture);

        fixture.replace_namespace();
        backup.restore(&fixture);
        fixture.wait_for_condition(CLICKS, "Ready", &["True"]);
        fixture.wait_for_replicas("clicks", 3);
        assert!(fixture.records("clicks") == before);
    }
    fixture.apply("late", "{pool: results}");
    wait_for_all(&fixture);
    table("after");
    camera.check().unwrap();
    start_camera(&fixture, &directory).wait_for_progress().unwrap();

    let load = Load::start_writers(&fixture.client, "clicks", 8..10);
    pods_of(SET).for_each(|pod| fixture.replace_volume(&pod));
    reports.push(load.finish().await);
    let records = read_all(&fixture.client, "clicks").await;
    reports.iter().for_each(|report| report.check_read(&records));
    let distinct: BTreeSet<&str> = records.iter().map(String::as_str).collect();
    let count = |row: &&str| row.rsplit_once(',')?.1.parse::<usize>().ok();
    wait_for_rows(&fixture, "counts-totals", |rows| {
        rows.iter().filter_map(count).sum::<usize>() == records.len()
    })
    .await;
    wait_for_rows(&fixture, "counts-copies", |rows| *rows == distinct).await;
    wait_for_rows(&fixture, "relayed", |rows| *rows == distinct).await;
    wait_for_rows(&fixture, "late", |rows| rows.contains("undelivered")).await;
    let relayed = read_all(&fixture.client, "relayed").await;
    assert_eq!(
        relayed.iter().filter(|it| *it == "probe:once").count(),
        1,
        "the delivery has its checkpoints"
    );
    assert!(
        fixture.kubectl(&["logs", "counts-analytics-0"]).contains("continues from its checkpoint")
    );

    fixture.kubectl(&["delete", "aapp/counts"]);
    fixture.kubectl(&["wait", "--for=delete", "pvc/data-counts-analytics-0", "--timeout=300s"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_volumes_come_back_only_on_request() {
    let spec = "{storage: {deletionPolicy: Retain}}";
    let fixture = Fixture::with_clicks("retained", 1, spec).await;
    let texts = async || {
        fixture.wait_for_condition(CLICKS, "Ready", &["True"]);
        fixture.wait_for_put("clicks").await;
        let mut texts = read_all(&fixture.client, "clicks").await;
        texts.retain(|text| !text.starts_with("probe"));
        texts
    };
    let request = |value: &str| {
        let metadata =
            format!("{{name: clicks, annotations: {{leat.dev/restore-volumes: '{value}'}}}}");
        fixture
            .namespace
            .apply(&stream("clicks", spec).replace("{name: clicks}", &metadata))
            .unwrap();
    };
    put(&fixture, "first").await;
    fixture.kubectl(&["delete", CLICKS]);
    fixture.apply("clicks", spec);
    assert!(texts().await.is_empty());
    put(&fixture, "second").await;

    // The pod goes on running these shards.
    fixture.kubectl(&["delete", CLICKS, "--cascade=orphan"]);
    request("true");
    let ready = fixture.wait_for_condition(CLICKS, "Ready", &["False", "several streams"]);
    let (newer, older) =
        ready.split_once("the newest first: ").unwrap().1.split_once(", ").unwrap();
    request(newer);
    assert_eq!(texts().await, ["second"]);
    fixture.kubectl(&["delete", CLICKS]);
    request(&older[..16]);
    assert_eq!(texts().await, ["first"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_replicas_of_a_released_version_come_back() {
    use_disks();
    let (fixture, volumes) = (Fixture::new("released-volumes"), tempfile::tempdir().unwrap());
    let file =
        File::open(concat!(env!("CARGO_MANIFEST_DIR"), "/released/4373a800/replicas.tar.zst"));
    tar::Archive::new(zstd::Decoder::new(file.unwrap()).unwrap()).unpack(&volumes).unwrap();
    let read = |name| -> Value {
        serde_json::from_reader(File::open(volumes.path().join(name)).unwrap()).unwrap()
    };
    let (objects, expected) = (vec![read("stream.json")], read("expected.json"));
    Backup { objects, volumes }.restore(&fixture);
    fixture.wait_for_condition("stream/s", "Ready", &["True"]);
    fixture.wait_for_shards("s", 3);
    fixture.wait_for_replicas("s", 3);

    let mut expected: Vec<[String; 3]> = serde_json::from_value(expected).unwrap();
    expected.retain(|_| SystemClock.now().0 < RELEASED_EXPIRY_MS);
    expected.sort();
    let fields = |line: &String| {
        let record: Value = serde_json::from_str(line).unwrap();
        ["sequenceNumber", "partitionKey", "data"]
            .map(|field| record[field].as_str().unwrap().to_owned())
    };
    let mut found = Vec::from_iter(fixture.records("s").iter().map(fields));
    found.sort();
    assert!(found == expected, "{} of {} records", found.len(), expected.len());
    fixture.wait_for_put("s").await;
}

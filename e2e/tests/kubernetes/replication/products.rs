//! A delivery to S3, an SQL application, the KCL and a camera, with each fault of the replicas of their streams.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::time::{Duration, Instant};

use e2e::VideoProducer;
use e2e::cluster::NAMESPACE;

use super::faults::Fault;
use super::use_disks;
use crate::deliveries::{Site, python, succeeds};
use crate::load::{Load, read_all};
use crate::{READY_MAX, installed};

/// The pods of the streams, and those of the delivery stream's records.
const SETS: [&str; 2] = ["all-pool", "flights-delivery-stream"];
/// The time that the flights take for each fault. It has to be longer than the fault and the recovery.
const FAULT_SECONDS: u32 = 60;
const RESOURCES: &str = r#"
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {name: camera}
spec: {retentionHours: 24, pool: all, replicas: 3}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: copy}
spec:
  runtime: SQL
  checkpointing: {intervalSeconds: 5}
  sql:
    code: CREATE STREAM O (T VARCHAR(32)); CREATE PUMP P AS INSERT INTO O SELECT STREAM T FROM IN_001;
    inputs:
      - {namePrefix: IN, stream: {name: clicks}, startingPosition: TRIM_HORIZON,
         schema: {format: {csv: {}}, columns: [{name: T, sqlType: VARCHAR(32)}]}}
    outputs: [{name: O, stream: {name: copies}, format: CSV}]
"#;

#[tokio::test(flavor = "multi_thread")]
async fn no_product_loses_a_result_in_any_fault() {
    use_disks();
    let site = Site::new("products");
    let fixture = &site.fixture;
    let streams = ["clicks", "copies", "kcl-follow"];
    streams
        .iter()
        .for_each(|stream| fixture.apply(stream, "{shardCount: 1, pool: all, replicas: 3}"));
    fixture.namespace.apply(RESOURCES).unwrap();
    fixture.apply_table("app-fanout", "leaseKey", "all");
    let destination = site.destination("flights/");
    site.apply("flights", &format!(
        "{{source: {{directPut: {{shardCount: 2, replicas: 3}}}}, buffering: {{intervalSeconds: 5}}, destination: {destination}}}"
    ));
    let all_streams =
        [&streams[..], &["camera-video", "flights-delivery", "app-fanout-lease-table"]].concat();
    fixture.kubectl(&[
        "wait",
        "--for=condition=Ready",
        "streams,videostreams,aapp,dstream",
        "--all",
        "--timeout=300s",
    ]);
    let wait_for_replicas =
        || all_streams.iter().for_each(|stream| fixture.wait_for_replicas(stream, 3));
    wait_for_replicas();
    fixture.wait_for_put("clicks").await;

    let mut kcl = python(fixture, "streams/kcl.py");
    kcl.arg("follow").stderr(Stdio::inherit());
    let mut kcl = kcl.stdin(Stdio::piped()).spawn().unwrap();
    let mut printed = BufReader::new(kcl.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert_eq!(printed.next().unwrap(), "started");
    let endpoint = &installed().endpoint;
    // GetDataEndpoint returns the name of the Service, which only pods know.
    let hosts = format!(
        "{} leat.{NAMESPACE}",
        endpoint.trim_start_matches("http://").trim_end_matches(":4567")
    );
    let key = (&*fixture.key.id, &*fixture.key.secret);
    let camera = VideoProducer::start(site.directory.path(), endpoint, key, &hosts).unwrap();
    camera.wait_for_progress().unwrap();
    let rounds = Fault::ALL.len() as u32 * e2e::repetitions(1, 3);
    let mut flights = site.deliver_within("flights", "flights/", rounds * FAULT_SECONDS);
    let load = Load::start(&fixture.client, "clicks", 2);

    for (round, fault) in (0..rounds).zip(Fault::ALL.into_iter().cycle()) {
        assert!(
            flights.try_wait().unwrap().is_none(),
            "the flights have ended before round {round}"
        );
        let (started, shards) = (Instant::now(), 2 - round as usize % 2);
        for stream in ["clicks", "kcl-follow"] {
            fixture.kubectl(&["scale", "stream", stream, &format!("--replicas={shards}")]);
        }
        let pods = SETS.map(|set| format!("{set}-{}", round % 3));
        fault.inject(fixture, &pods, round, || camera.wait_for_progress().unwrap());
        wait_for_replicas();
        println!("{fault:?} of {pods:?} took {:?}", started.elapsed());
    }

    camera.check().unwrap();
    load.finish().await.check(&fixture.client, "clicks").await;
    drop(kcl.stdin.take());
    printed.for_each(|line| println!("{line}"));
    assert!(kcl.wait().unwrap().success());
    succeeds(flights);
    // An application repeats the results whose write has an unknown outcome.
    let distinct = async |stream| -> BTreeSet<String> {
        read_all(&fixture.client, stream)
            .await
            .iter()
            .map(|row| row.trim_end().to_owned())
            .collect()
    };
    let (clicks, deadline) = (distinct("clicks").await, Instant::now() + READY_MAX);
    while distinct("copies").await != clicks {
        assert!(Instant::now() < deadline, "the results differ from the records");
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

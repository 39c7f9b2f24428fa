//! Tiered storage with three replicas on small volumes.

use std::process::{Child, Stdio};

use e2e::cluster::wait;

use super::faults::pods_of;
use super::{SET, use_disks};
use crate::READY_MAX;
use crate::deliveries::{Site, python, succeeds};

const CLICKS: &str = "stream/clicks";
/// The space for records on each volume.
const DISK_MIB: u32 = 16;
/// Below this free space, these volumes take no records after they were full.
const RESERVE_MIB: u32 = 250;

fn start(site: &Site, args: &[&str]) -> Child {
    let file = site.directory.path().join("acknowledged");
    let mut script = python(&site.fixture, "streams/tiered_records.py");
    script.args([args[0], "clicks"]).arg(file).args(&args[1..]).stdout(Stdio::inherit());
    script.spawn().unwrap()
}

fn metric(site: &Site, pod: &str, name: &str) -> u64 {
    let metrics = site.fixture.metrics(pod).unwrap();
    metrics.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_holds_20_times_its_volumes_through_a_wiped_volume_and_an_outage_of_the_bucket() {
    use_disks();
    let mut site = Site::new("tiers");
    let spec = format!(
        "{{replicas: 3, encryption: {{keyId: alias/aws/kinesis}}, tieredStorage: {{localBytesPerShard: 4194304, \
         s3: {{bucket: lake, endpoint: '{}', credentials: \
         {{accessKeyIdRef: {{name: s3, key: id}}, secretAccessKeyRef: {{name: s3, key: secret}}}}}}}}}}",
        site.s3.endpoint()
    );
    site.fixture.apply("clicks", &spec);
    site.fixture.wait_for_replicas("clicks", 3);
    site.fixture.wait_for_put("clicks").await;
    let shrink = |site: &Site, pod: &str| {
        site.fixture.namespace.fill_disk(pod, RESERVE_MIB + DISK_MIB).unwrap()
    };
    let pods = Vec::from_iter(pods_of(SET));
    let mut small = Vec::from_iter(pods.iter().map(|pod| shrink(&site, pod)));
    let half = (10 * DISK_MIB).to_string();
    succeeds(start(&site, &["put", &half]));
    let uploaded = pods.iter().map(|pod| metric(&site, pod, "leat_tier_uploaded_bytes_total"));
    assert!(uploaded.sum::<u64>() < u64::from(12 * DISK_MIB) << 20, "only the leader uploads");

    let put = start(&site, &["put", &half]);
    let leader =
        pods.iter().position(|pod| metric(&site, pod, "leat_replica_leaders") == 1).unwrap();
    drop(small.remove(leader));
    site.fixture.replace_volume(&pods[leader]);
    let copied = metric(&site, &pods[leader], "leat_shard_disk_bytes");
    assert!(copied < u64::from(2 * DISK_MIB) << 20, "the new replica has {copied} bytes");
    small.push(shrink(&site, &pods[leader]));
    succeeds(put);

    site.s3.kill();
    succeeds(start(&site, &["put", "6"]));
    site.fixture.wait_for_condition(CLICKS, "Degraded", &["True BucketFails", "s3://lake/clicks-"]);
    site.fixture.wait_for_condition(CLICKS, "Ready", &["True"]);
    site.s3.restart().unwrap();
    site.fixture.wait_for_condition(CLICKS, "Degraded", &["False"]);
    succeeds(start(&site, &["check"]));

    drop(small);
    assert!(!site.s3.keys("lake").unwrap().is_empty());
    site.fixture.erase(CLICKS);
    wait("an empty bucket", READY_MAX, || Ok(site.s3.keys("lake")?.is_empty().then_some(())))
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_comes_back_from_the_bucket_after_the_loss_of_its_namespace() {
    let mut site = Site::new("restore");
    let bucket = format!(
        "s3: {{bucket: lake, endpoint: '{}', credentials: \
         {{accessKeyIdRef: {{name: s3, key: id}}, secretAccessKeyRef: {{name: s3, key: secret}}}}}}",
        site.s3.endpoint()
    );
    let spec = |more: &str| {
        format!(
            "{{replicas: 3, encryption: {{keyId: alias/aws/kinesis}}, {more}, \
             tieredStorage: {{uploadIntervalSeconds: 5, deletionPolicy: Retain, {bucket}}}}}"
        )
    };
    site.fixture.apply("clicks", &spec("shardCount: 1"));
    site.fixture.wait_for_condition(CLICKS, "Ready", &["True"]);
    succeeds(start(&site, &["put", "3"]));
    site.fixture.apply("clicks", &spec("shardCount: 2"));
    site.fixture.wait_for_shards("clicks", 2);
    succeeds(start(&site, &["put", "3"]));
    let want = site.fixture.records("clicks");
    let is_uploaded = || {
        Ok((e2e::roots::uploaded_records(&site.s3.keys("lake")?) == want.len() as u64)
            .then_some(()))
    };
    wait("the roots", READY_MAX, is_uploaded).unwrap();

    site.fixture.replace_namespace();
    let objects = site.s3.keys("lake").unwrap();
    site.create_secret();
    site.fixture.key =
        e2e::cluster::leat::access_key(&site.fixture.namespace, "app", "ClusterRole/leat-edit")
            .unwrap();
    site.fixture.apply("clicks", &spec("shardCount: 2, restoreFrom: klicks"));
    site.fixture.wait_for_condition(CLICKS, "Ready", &["False", "s3://lake/klicks-ID/", "clicks-"]);
    site.fixture.apply("clicks", &spec("shardCount: 2, restoreFrom: clicks"));
    site.fixture.wait_for_condition(CLICKS, "Ready", &["True"]);
    site.fixture.wait_for_replicas("clicks", 3);
    assert!(site.fixture.records("clicks") == want);

    // Each replica has the list of the earlier objects.
    pods_of(SET).for_each(|pod| site.fixture.replace_volume(&pod));
    succeeds(start(&site, &["put", "3"]));
    succeeds(start(&site, &["check"]));
    let now = site.s3.keys("lake").unwrap();
    assert!(objects.iter().all(|key| now.contains(key)));
}

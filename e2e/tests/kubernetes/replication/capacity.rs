//! Volumes that fill up.

use aws_sdk_kinesis::primitives::Blob;
use e2e::cluster::wait;

use super::faults::pods_of;
use super::{SET, replicated_clicks};
use crate::load::{Load, read_all};
use crate::{Fixture, READY_MAX};

const CLICKS: &str = "stream/clicks";

impl Fixture {
    /// True if the API server would evict the pod.
    fn may_evict(&self, pod: &str) -> bool {
        let file = tempfile::NamedTempFile::new().unwrap();
        let eviction = serde_json::json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}});
        std::fs::write(&file, eviction.to_string()).unwrap();
        let path =
            format!("/api/v1/namespaces/{}/pods/{pod}/eviction?dryRun=All", self.namespace.name());
        let evicted = self.namespace.kubectl(&[
            "create",
            "--raw",
            &path,
            "-f",
            file.path().to_str().unwrap(),
        ]);
        evicted
            .inspect_err(|error| {
                assert!(format!("{error:#}").contains("disruption budget"), "{error:#}")
            })
            .is_ok()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drain_gets_only_the_pod_whose_replica_does_not_work() {
    let fixture = replicated_clicks("drain").await;
    let load = Load::start(&fixture.client, "clicks", 2);
    let full = fixture.namespace.fill_disk("clicks-stream-0", 0).unwrap();
    fixture.wait_for_condition(CLICKS, "Degraded", &["ReplicasMissing", "the disk is full"]);
    assert_eq!(
        Vec::from_iter(pods_of(SET).map(|pod| fixture.may_evict(&pod))),
        [true, false, false]
    );
    drop(full);
    fixture.wait_for_replicas("clicks", 3);
    wait("room in the budget", READY_MAX, || {
        Ok(fixture.may_evict("clicks-stream-1").then_some(()))
    })
    .unwrap();
    load.finish().await.check(&fixture.client, "clicks").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn full_volumes_serve_reads_and_deliveries_and_can_grow() {
    let fixture = replicated_clicks("full").await;
    // The reserve of these volumes is 200 MiB.
    let full =
        Vec::from_iter(pods_of(SET).map(|pod| fixture.namespace.fill_disk(&pod, 210).unwrap()));
    let put = fixture
        .client
        .put_record()
        .stream_name("clicks")
        .partition_key("k")
        .data(Blob::new("x".repeat(500_000)));
    // The fixture has written one.
    let mut records = 1;
    let refusal = loop {
        match put.clone().send().await {
            Ok(_) => records += 1,
            Err(error) => break format!("{:?}", error.into_service_error()),
        }
    };
    assert!(refusal.contains("the disk is full"), "{refusal}");
    fixture.wait_for_condition(CLICKS, "Ready", &["False", "the disk is full"]);
    fixture.delete_pod(&fixture.leader(SET));
    assert_eq!(read_all(&fixture.client, "clicks").await.len(), records);

    fixture.apply("copies", "{}");
    let delivery = "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {name: copy}\n\
        spec: {source: {stream: {name: clicks, startingPosition: TRIM_HORIZON}}, destination: {stream: {name: copies}}, \
        buffering: {intervalSeconds: 1, sizeMiB: 1}}";
    fixture.namespace.apply(delivery).unwrap();
    let copied = || fixture.metric("copies-stream-0", "leat_shard_committed_records_total");
    fixture.wait_for_pod("copies-stream-0");
    wait("the delivery", READY_MAX, || Ok((records as u64 <= copied()?).then_some(()))).unwrap();

    fixture.apply("clicks", "{shardCount: 1, replicas: 3, storage: {size: 20Gi}}");
    fixture.wait_for_condition(CLICKS, "Degraded", &["does not set allowVolumeExpansion"]);
    fixture.kubectl(&["patch", "storageclass/disks", r#"-p={"allowVolumeExpansion": true}"#]);
    for pod in pods_of(SET) {
        let requested = "--for=jsonpath={.spec.resources.requests.storage}=20Gi";
        fixture.kubectl(&["wait", &format!("pvc/data-{pod}"), requested, "--timeout=120s"]);
    }
    fixture.kubectl(&["patch", "storageclass/disks", r#"-p={"allowVolumeExpansion": false}"#]);
    // This cluster has no driver that expands volumes.
    drop(full);
    fixture.wait_for_put("clicks").await;
    fixture.wait_for_replicas("clicks", 3);
}

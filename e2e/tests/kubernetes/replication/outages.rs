//! Faults of DNS and of nodes, and full load. Each test needs the cluster for itself.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use e2e::cluster::leat::programs;
use e2e::cluster::wait;
use serde_json::{Value, json};

use super::faults::pods_of;
use super::{SET, replicated_clicks, use_disks};
use crate::deliveries::{host, python};
use crate::load::Load;
use crate::{Fixture, READY_MAX, installed};

const CLICKS: &str = "stream/clicks";

/// Keeps new pods off some nodes until it is dropped.
struct Cordon;

impl Cordon {
    fn new(nodes: &[&str]) -> Cordon {
        installed().cluster.kubectl(&[&["cordon"], nodes].concat()).unwrap();
        Cordon
    }
}

impl Drop for Cordon {
    fn drop(&mut self) {
        installed().cluster.kubectl(&["uncordon", "node-1", "node-2", "node-3"]).unwrap();
    }
}

struct DnsOutage;

impl DnsOutage {
    fn new() -> DnsOutage {
        DnsOutage::kubectl(&["scale", "deployment/coredns", "--replicas=0"]);
        DnsOutage::kubectl(&["delete", "pods", "-l", "k8s-app=kube-dns"]);
        DnsOutage
    }

    fn kubectl(arguments: &[&str]) {
        installed().cluster.kubectl(&[&["-n", "kube-system"], arguments].concat()).unwrap();
    }
}

impl Drop for DnsOutage {
    fn drop(&mut self) {
        DnsOutage::kubectl(&["scale", "deployment/coredns", "--replicas=1"]);
        DnsOutage::kubectl(&["rollout", "status", "deployment/coredns"]);
    }
}

struct DeadNode(&'static str);

impl DeadNode {
    /// Returns when Kubernetes has noticed it.
    fn new(name: &'static str) -> DeadNode {
        let cluster = &installed().cluster;
        cluster.kill_node(name).unwrap();
        cluster
            .kubectl(&["wait", "--for=condition=Ready=Unknown", "node", name, "--timeout=120s"])
            .unwrap();
        DeadNode(name)
    }
}

impl Drop for DeadNode {
    fn drop(&mut self) {
        installed().cluster.start_node(self.0).unwrap();
    }
}

impl Fixture {
    fn node_of(&self, pod: &str) -> String {
        self.kubectl(&["get", "pod", pod, "-o", "jsonpath={.spec.nodeName}"])
    }

    fn wait_for_log(&self, pod: &str, text: &str) {
        wait(text, READY_MAX, || {
            Ok(self.namespace.kubectl(&["logs", pod])?.contains(text).then_some(()))
        })
        .unwrap();
    }

    /// `leat bench` for the stream `clicks`, with records of 64 KiB.
    fn bench(&self, mib: u32) -> Command {
        let mut command = Command::new(programs().unwrap().join("leat"));
        command.args([
            "bench",
            "--stream=clicks",
            "--repeat",
            "--size=65536",
            "--batch=64",
            "--region=us-east-1",
        ]);
        command.args([
            format!("--records={}", mib * 16),
            format!("--endpoint={}", installed().endpoint),
        ]);
        command.envs([
            ("AWS_ACCESS_KEY_ID", &self.key.id),
            ("AWS_SECRET_ACCESS_KEY", &self.key.secret),
        ]);
        command
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_a_failover_nor_a_new_address_needs_dns() {
    let fixture = replicated_clicks("dns").await;
    let load = Load::start(&fixture.client, "clicks", 2);
    let (leader, _) = fixture.leader_and_follower(SET);
    let _outage = DnsOutage::new();
    installed().cluster.set_frozen(fixture.namespace.name(), &leader, true).unwrap();
    let started = Instant::now();
    fixture.wait_for_all_shards().await;
    println!("the failover took {:?}", started.elapsed());
    installed().cluster.set_frozen(fixture.namespace.name(), &leader, false).unwrap();
    for pod in pods_of(SET) {
        fixture.kubectl(&["delete", "pod", &pod]);
        fixture.wait_for_pod(&pod);
        fixture.wait_for_replicas("clicks", 3);
    }
    fixture.wait_for_all_shards().await;
    fixture.wait_for_log(&fixture.leader(SET), "this pod is the new leader of a shard");
    load.finish().await.check(&fixture.client, "clicks").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_lowest_memory_limit_is_enough_while_a_pod_is_frozen_and_refilled() {
    const POD: &str = "clicks-stream-0";
    use_disks();
    let spec = "{shardCount: 16, replicas: 3, pods: {resources: {limits: {memory: 128Mi}}}}";
    let fixture = Fixture::with_clicks("memory", 16, spec).await;
    fixture.wait_for_replicas("clicks", 3);
    let (cluster, namespace) = (&installed().cluster, &fixture.namespace);
    let mut peak_mib = 0;
    let mut write = |mib| {
        let mut bench = fixture.bench(mib).spawn().unwrap();
        while bench.try_wait().unwrap().is_none() {
            peak_mib = pods_of(SET)
                .filter_map(|pod| namespace.anonymous_mib(&pod).ok())
                .fold(peak_mib, u64::max);
            std::thread::sleep(Duration::from_millis(100));
        }
        assert!(bench.wait().unwrap().success());
        println!("the largest pod has had {peak_mib} MiB");
    };
    write(100);
    cluster.set_frozen(namespace.name(), POD, true).unwrap();
    write(400);
    cluster.set_frozen(namespace.name(), POD, false).unwrap();
    fixture.lose_volume(POD);
    write(600);
    fixture.wait_for_replicas("clicks", 3);
    assert_eq!(fixture.kubectl(&["get", "pods", "-o", "jsonpath={..restartCount}"]), "0 0 0");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pod_whose_node_and_volume_are_gone_is_replaced_on_a_third_node() {
    const POD: &str = "clicks-stream-0";
    let fixture = replicated_clicks("vanished").await;
    let load = Load::start(&fixture.client, "clicks", 3);
    let (namespace, claim) = (fixture.namespace.name(), format!("data-{POD}"));
    let class = fixture.kubectl(&["get", "pvc", &claim, "-o", "jsonpath={.spec.storageClassName}"]);
    // The next claim of the pod gets this volume. That is what the deletion of a node leaves behind.
    let volume = format!(
        "{{apiVersion: v1, kind: PersistentVolume, metadata: {{name: {namespace}}}, spec: {{
          storageClassName: {class}, capacity: {{storage: 1Ti}}, accessModes: [ReadWriteOnce],
          claimRef: {{namespace: {namespace}, name: {claim}}}, local: {{path: /gone}},
          nodeAffinity: {{required: {{nodeSelectorTerms: [{{matchExpressions: [
            {{key: kubernetes.io/hostname, operator: In, values: [gone]}}]}}]}}}}}}}}"
    );
    fixture.namespace.apply(&volume).unwrap();
    let node = fixture.node_of(POD);
    let cordon = Cordon::new(&[&node]);
    fixture.lose_volume(POD);
    fixture.wait_for_condition(
        CLICKS,
        "Degraded",
        &["PodsMissing", "cannot be scheduled", "until a third node"],
    );
    // Longer than the delay of the replacement, and than the pause between two reconciles.
    tokio::time::sleep(Duration::from_secs(30)).await;
    drop(cordon);
    fixture.wait_for_replicas("clicks", 3);
    assert_eq!(fixture.node_of(POD), node);
    let events = fixture.kubectl(&["events", "--for", CLICKS]);
    assert!(events.contains("no node can reach the volume of pod clicks-stream-0"), "{events}");
    fixture.kubectl(&["delete", "pv", namespace]);
    load.finish().await.check(&fixture.client, "clicks").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn deliveries_and_cameras_leave_a_dead_node_and_never_work_twice() {
    const CAMERA: &str = "door-analysis-0";
    const DELIVERY: &str = "copy-delivery-0";
    const RECORDING: &str = "storing the media of the camera";
    // The volumes stay on nodes that live.
    let cordon = Cordon::new(&["node-3"]);
    let fixture = Fixture::with_clicks("stranded", 1, "{}").await;
    fixture.apply("copies", "{}");
    let (host, port) = (host(), e2e::free_port().unwrap().to_string());
    let mut camera = python(&fixture, "video/video_plain_camera.py")
        .args([&host, &port])
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();
    let yaml = format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: camera}}\nstringData: {{user: admin, password: secret}}\n---\n\
         apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {{name: door}}\n\
         spec: {{retentionHours: 24, ingest: {{rtsp: {{url: 'rtsp://{host}:{port}/stream1', credentials: \
         {{usernameRef: {{name: camera, key: user}}, passwordRef: {{name: camera, key: password}}}}}}}}}}\n---\n\
         apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: copy}}\n\
         spec: {{source: {{stream: {{name: clicks}}}}, destination: {{stream: {{name: copies}}}}, buffering: {{intervalSeconds: 1}}}}"
    );
    fixture.namespace.apply(&yaml).unwrap();
    fixture.kubectl(&[
        "wait",
        "--for=condition=Ready",
        "streams,videostreams,dstream",
        "--all",
        "--timeout=300s",
    ]);
    drop(cordon);
    let cordon = Cordon::new(&["node-1", "node-2"]);
    fixture.kubectl(&["delete", "pod", CAMERA, DELIVERY]);
    fixture.wait_for_pod(DELIVERY);
    fixture.wait_for_log(CAMERA, RECORDING);
    drop(cordon);

    // A node that only seems dead leaves two such pods.
    let mut twin: Value =
        serde_json::from_str(&fixture.kubectl(&["get", "pod", CAMERA, "-o", "json"])).unwrap();
    twin["metadata"] = json!({"name": "twin-0"});
    fixture.namespace.apply(&twin.to_string()).unwrap();
    fixture.wait_for_log("twin-0", "another process records it");
    fixture.kubectl(&["delete", "pod", "twin-0"]);

    let copied = || fixture.metric("copies-stream-0", "leat_shard_committed_records_total");
    let (_dead, not_ready, before) = (DeadNode::new("node-3"), Instant::now(), copied().unwrap());
    let moved = ["get", "pods", "--field-selector=spec.nodeName=node-3", "-o", "name"];
    wait("the pods to leave", Duration::from_secs(60), || {
        Ok(fixture.kubectl(&moved).is_empty().then_some(()))
    })
    .unwrap();
    // The connections of the fixture's client can lead to the dead node.
    assert!(fixture.bench(1).status().unwrap().success());
    fixture.wait_for_log(CAMERA, RECORDING);
    wait("the delivery", READY_MAX, || Ok((before < copied()?).then_some(()))).unwrap();
    println!("the work went on {:?} after the node was not ready", not_ready.elapsed());
    drop(camera.stdin.take());
    camera.wait().unwrap();
}

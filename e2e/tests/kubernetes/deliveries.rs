//! Delivery streams as resources: records that are put through a gateway arrive in a real S3
//! server, even when pods are killed.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use e2e::cluster::wait;
use e2e::destinations::{ACCESS_KEY, SECRET_KEY, Server};

use crate::{Fixture, READY_MAX, installed};

/// A namespace, and an S3 server on this machine that pods can reach.
pub(crate) struct Site {
    pub(crate) fixture: Fixture,
    pub(crate) s3: Server,
    pub(crate) directory: tempfile::TempDir,
}

impl Site {
    pub(crate) fn new(name: &str) -> Site {
        let fixture = Fixture::new(name);
        let directory = tempfile::tempdir().unwrap();
        let s3 = Server::s3_at(&directory.path().join("s3"), &host()).unwrap();
        s3.create_bucket("lake");
        let site = Site { fixture, s3, directory };
        site.create_secret();
        site
    }

    pub(crate) fn create_secret(&self) {
        let literal = |key: &str, value: &str| format!("--from-literal={key}={value}");
        let (id, secret) = (literal("id", ACCESS_KEY), literal("secret", SECRET_KEY));
        self.fixture.kubectl(&["create", "secret", "generic", "s3", &id, &secret]);
    }

    /// The field `destination` of a delivery stream that writes to the S3 server.
    pub(crate) fn destination(&self, prefix: &str) -> String {
        format!(
            "{{s3: {{bucket: lake, endpoint: '{}', prefix: {prefix}, compression: GZIP, credentials: \
             {{accessKeyIdRef: {{name: s3, key: id}}, secretAccessKeyRef: {{name: s3, key: secret}}}}}}}}",
            self.s3.endpoint()
        )
    }

    pub(crate) fn apply(&self, name: &str, spec: &str) {
        let yaml = format!(
            "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: {name}}}\nspec: {spec}\n"
        );
        self.fixture.namespace.apply(&yaml).unwrap();
    }

    pub(crate) fn wait_for_ready(&self, name: &str) {
        let name = format!("dstream/{name}");
        self.fixture.kubectl(&["wait", "--for=condition=Ready", &name, "--timeout=300s"]);
    }

    /// Starts a script that puts flights through the gateway, reads them from the bucket and
    /// compares them row by row.
    fn deliver(&self, name: &str, prefix: &str) -> Child {
        self.deliver_within(name, prefix, 30)
    }

    /// The same, with puts that take at least this time.
    pub(crate) fn deliver_within(&self, name: &str, prefix: &str, seconds: u32) -> Child {
        let mut command = python(&self.fixture, "delivery/deliver_flights.py");
        command.arg(flights()).args([name, "json", "lake", prefix]);
        command.env("AWS_ENDPOINT_URL_S3", self.s3.endpoint());
        // The puts take longer than the faults.
        command.env("PUT_SECONDS", seconds.to_string());
        if !e2e::is_long_run() {
            command.env("FLIGHTS", "12000");
        }
        command.spawn().unwrap()
    }

    fn field(&self, name: &str, path: &str) -> String {
        self.fixture.kubectl(&["get", "dstream", name, "-o", &format!("jsonpath={path}")])
    }
}

/// The address of this machine for pods.
pub(crate) fn host() -> String {
    let path = "jsonpath={.endpoints[0].addresses[0]}";
    let slices = ["get", "endpointslice", "kubernetes", "-n", "default", "-o", path];
    installed().cluster.kubectl(&slices).unwrap().trim().to_owned()
}

/// A script of `e2e/clients` with an access key that has all permissions in the namespace.
pub(crate) fn python(fixture: &Fixture, script: &str) -> Command {
    let mut command = e2e::python(script);
    fixture.connect(&mut command);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// The flights of nycflights13, which `e2e/test.sh` downloads.
pub(crate) fn flights() -> std::path::PathBuf {
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/data");
    let entries = std::fs::read_dir(&data).expect("run e2e/test.sh, which downloads the flights");
    let mut files = entries.map(|entry| entry.unwrap().path());
    files.find(|file| file.to_string_lossy().contains("nycflights13")).unwrap()
}

pub(crate) fn succeeds(child: Child) {
    let output = child.wait_with_output().unwrap();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    assert!(output.status.success(), "{}\n{}", text(&output.stdout), text(&output.stderr));
    eprintln!("{}", text(&output.stdout));
}

#[test]
fn flights_put_through_a_gateway_arrive_while_pods_are_killed_and_added() {
    let site = Site::new("flights");
    let destination = site.destination("flights/");
    let spec = |replicas: u32| {
        format!(
            "{{source: {{directPut: {{shardCount: 3}}}}, replicas: {replicas}, \
             buffering: {{sizeMiB: 1, intervalSeconds: 5}}, destination: {destination}}}"
        )
    };
    site.apply("flights", &spec(1));
    site.wait_for_ready("flights");
    let puts = site.deliver("flights", "flights/");
    std::thread::sleep(Duration::from_secs(3));
    site.fixture.delete_pod("flights-delivery-0");
    std::thread::sleep(Duration::from_secs(5));
    site.apply("flights", &spec(3));
    std::thread::sleep(Duration::from_secs(8));
    site.fixture.delete_pod("flights-delivery-1");
    site.fixture.delete_pod("flights-delivery-stream-0");
    succeeds(puts);
    wait("a shard on each of three pods", READY_MAX, || {
        let shards = site.field("flights", "{.status.pods[*].shards}");
        Ok((shards == "1 1 1").then_some(()))
    })
    .unwrap();
    assert_eq!(site.field("flights", "{.status.destinationVersion}"), "1");
}

#[test]
fn flights_in_replicas_arrive_although_volumes_are_lost() {
    let site = Site::new("durable");
    let spec = format!(
        "{{source: {{directPut: {{shardCount: 3, replicas: 3}}}}, \
         buffering: {{sizeMiB: 1, intervalSeconds: 20}}, destination: {}}}",
        site.destination("flights/")
    );
    site.apply("flights", &spec);
    site.wait_for_ready("flights");
    site.fixture.wait_for_replicas("flights-delivery", 3);
    let puts = site.deliver("flights", "flights/");
    std::thread::sleep(Duration::from_secs(5));
    site.fixture.replace_volume("flights-delivery-stream-0");
    site.fixture.replace_volume("flights-delivery-stream-1");
    succeeds(puts);
}

#[test]
fn a_mirror_keeps_the_order_of_each_key_while_pods_and_volumes_are_lost() {
    let site = Site::new("mirror");
    let fixture = &site.fixture;
    let resources = format!(
        "{{apiVersion: v1, kind: Secret, metadata: {{name: old}}, stringData: {{id: '{}', secret: '{}'}}}}
---
{{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {{name: target}}, spec: {{shardCount: 2}}}}",
        fixture.key.id, fixture.key.secret
    );
    fixture.namespace.apply(&resources).unwrap();
    site.apply(
        "copy",
        "{replicas: 2, buffering: {intervalSeconds: 0}, destination: {stream: {name: target}}, source: \
         {directPut: {shardCount: 2, replicas: 3}, mirror: {streamName: source, region: us-east-1, \
         endpoint: 'http://leat.leat-system.svc:4567', startingPosition: TRIM_HORIZON, credentials: \
         {accessKeyIdRef: {name: old, key: id}, secretAccessKeyRef: {name: old, key: secret}}}}}",
    );
    let mut script = python(fixture, "delivery/mirror.py");
    script.arg(&installed().endpoint).env("PUT_SECONDS", "90");
    let mut script = e2e::PutScript::start(script).unwrap();
    site.wait_for_ready("copy");
    fixture.wait_for_replicas("copy-delivery", 3);
    fixture.delete_pod("copy-delivery-0");
    fixture.replace_volume("copy-delivery-stream-0");
    fixture.delete_pod("copy-delivery-stream-1");
    fixture.delete_pod("copy-delivery-0");
    let (status, output) = script.wait().unwrap();
    assert!(status.success(), "{output}");
    eprintln!("{output}");
}

/// The objects that `crds/examples/deliverystream.yaml` requires: a StorageClass, and the Service
/// `minio` in the namespace `storage`, which is an S3 server outside the cluster here.
fn example_requirements(port: u16) -> String {
    let host = host();
    format!(
        "apiVersion: v1
kind: Namespace
metadata: {{name: storage}}
---
apiVersion: v1
kind: Service
metadata: {{name: minio, namespace: storage}}
spec: {{ports: [{{port: 9000, targetPort: {port}}}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{name: minio, namespace: storage, labels: {{kubernetes.io/service-name: minio}}}}
addressType: IPv4
ports: [{{port: {port}}}]
endpoints: [{{addresses: ['{host}']}}]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {{name: local-nvme}}
provisioner: leat.dev/directories
volumeBindingMode: WaitForFirstConsumer
"
    )
}

#[test]
fn the_example_clicks_to_lake_works_while_pods_are_killed_and_added() {
    let site = Site::new("example");
    installed().cluster.apply(&example_requirements(site.s3.port())).unwrap();
    let literal = |key: &str, value: &str| format!("--from-literal={key}={value}");
    let (id, secret) = (literal("accessKeyId", ACCESS_KEY), literal("secretAccessKey", SECRET_KEY));
    site.fixture.kubectl(&["create", "secret", "generic", "lake-writer", &id, &secret]);
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crds/examples");
    let stream = examples.join("stream.yaml");
    site.fixture.kubectl(&["apply", "-f", stream.to_str().unwrap()]);
    let yaml = std::fs::read_to_string(examples.join("deliverystream.yaml")).unwrap();
    let example = yaml.split("\n---\n").next().unwrap();
    assert!(example.contains("name: clicks-to-lake"), "{example}");
    site.fixture.namespace.apply(example).unwrap();
    site.wait_for_ready("clicks-to-lake");
    let mut puts = python(&site.fixture, "delivery/clicks_to_lake.py");
    puts.args(["clicks", "lake", "45"]).env("AWS_ENDPOINT_URL_S3", site.s3.endpoint());
    let puts = puts.spawn().unwrap();
    std::thread::sleep(Duration::from_secs(3));
    site.fixture.delete_pod("clicks-to-lake-delivery-0");
    std::thread::sleep(Duration::from_secs(5));
    // The example's interval would make the test wait for 5 minutes.
    let edit = r#"{"spec": {"replicas": 3, "buffering": {"intervalSeconds": 5}}}"#;
    site.fixture.kubectl(&["patch", "dstream", "clicks-to-lake", "--type=merge", "-p", edit]);
    wait("shards on each of three pods", READY_MAX * 2, || {
        let shards = site.field("clicks-to-lake", "{.status.pods[*].shards}");
        let mut shards: Vec<&str> = shards.split_whitespace().collect();
        shards.sort_unstable();
        Ok((shards == ["1", "1", "2"]).then_some(()))
    })
    .unwrap();
    site.fixture.delete_pod("clicks-to-lake-delivery-1");
    site.fixture.delete_pod("clicks-stream-0");
    succeeds(puts);
}

#[test]
fn boto3_and_kubectl_manage_the_same_delivery_streams() {
    let fixture = Fixture::new("doors");
    let yaml = "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {name: to-lake}\n\
        spec: {source: {stream: {name: clicks}}, destination: {s3: {bucket: lake}}}\n";
    fixture.namespace.apply(yaml).unwrap();
    succeeds(
        python(&fixture, "delivery/firehose_on_kubernetes.py").arg("To_Splunk").spawn().unwrap(),
    );
    let field = |path: &str| {
        let path = format!("jsonpath={{.items[0].{path}}}");
        fixture.kubectl(&["get", "dstream", "-o", &path])
    };
    assert_eq!(field("spec.deliveryStreamName"), "To_Splunk");
    assert_eq!(field("spec.tags"), r#"{"stage":"test","team":"data"}"#);
    let secret = &field("spec.destination.splunk.hecTokenRef.name");
    // The token is in a Secret that belongs to the delivery stream.
    let path = "jsonpath={.data.*} {.metadata.ownerReferences[0].kind}";
    let token = fixture.kubectl(&["get", "secret", secret, "-o", path]);
    assert_eq!(token, "aGFuZGVkLW92ZXI= DeliveryStream");
}

mod smoke {
    use super::*;

    #[test]
    fn a_delivery_stream_reads_a_stream_and_reports_errors() {
        let site = Site::new("source");
        site.fixture.apply("clicks", "{shardCount: 2}");
        let destination = site.destination("clicks/");
        let spec = |destination: &str| {
            format!(
                "{{source: {{stream: {{name: clicks, startingPosition: TRIM_HORIZON}}}}, \
                 buffering: {{intervalSeconds: 1}}, destination: {destination}}}"
            )
        };
        site.apply("to-lake", &spec(&destination.replace("key: secret", "key: other")));
        site.fixture.wait_for_condition("dstream/to-lake", "Ready", &["False DestinationFails"]);
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(site.fixture.wait_for_put("clicks"));
        wait("the error in the status", READY_MAX, || {
            let degraded =
                site.field("to-lake", "{.status.conditions[?(@.type=='Degraded')].message}");
            Ok(degraded.contains("there is no entry other in Secret s3").then_some(()))
        })
        .unwrap();
        site.apply("to-lake", &spec(&destination));
        wait("the delivery", READY_MAX, || {
            let degraded =
                site.field("to-lake", "{.status.conditions[?(@.type=='Degraded')].status}");
            Ok((degraded == "False").then_some(()))
        })
        .unwrap();
        site.wait_for_ready("to-lake");
        assert_eq!(site.field("to-lake", "{.status.destinationVersion}"), "2");
        // The AWS API lists only this Stream, not the internal one of the delivery stream.
        let names =
            runtime.block_on(site.fixture.client.list_streams().send()).unwrap().stream_names;
        assert_eq!(names, ["clicks"]);
        site.fixture.kubectl(&["delete", "dstream", "to-lake"]);
        wait("the pods to go", READY_MAX, || {
            let pods = site.fixture.kubectl(&["get", "pods", "-o", "name"]);
            Ok((!pods.contains("delivery")).then_some(()))
        })
        .unwrap();
    }
}

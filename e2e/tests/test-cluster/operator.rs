//! The operator with a real API server. The operator runs as a process on this machine and cannot
//! reach pods, and no image exists for the pods. So these tests check resources, not records.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use e2e::cluster::{Cluster, FileLock, Namespace, wait};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

/// Includes a start of the controller manager, which tests with faults restart.
const SOON: Duration = Duration::from_secs(120);
/// Longer than a Lease, which lasts 15 s.
const TAKEN_OVER_MAX: Duration = Duration::from_secs(40);
const CHILDREN: [&str; 8] = [
    "serviceaccount",
    "role",
    "rolebinding",
    "configmap",
    "service",
    "networkpolicy",
    "poddisruptionbudget",
    "statefulset",
];
const CLICKS: &str = "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {name: clicks}\n";

/// A process of `leat-operator run`, killed on drop.
struct Operator {
    child: Child,
    listen: String,
    log: PathBuf,
}

impl Operator {
    fn start(setup: &Setup, identity: &str) -> Operator {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let program = root.join("target/debug/leat-operator");
        assert!(program.exists(), "{} is missing: cargo build -p operator", program.display());
        let listen = format!("127.0.0.1:{}", e2e::free_port().unwrap());
        let log = root.join(format!("target/cluster/operator-{identity}.log"));
        let arguments = ["run", "--namespace", setup.namespace.name(), "--identity", identity];
        let images = ["--image", "leat.dev/leat:none", "--image-pull-policy", "Never"];
        let child = Command::new(program)
            .args(arguments)
            .args(images)
            .args(["--listen", &listen, "--log-format", "text"])
            .env("KUBECONFIG", setup.cluster.kubeconfig())
            .stderr(File::create(&log).unwrap())
            .stdin(Stdio::null())
            .spawn()
            .unwrap();
        Operator { child, listen, log }
    }

    /// The sum of a metric over all its labels.
    fn metric(&self, name: &str) -> anyhow::Result<f64> {
        let mut socket = TcpStream::connect(&self.listen)?;
        socket.write_all(b"GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")?;
        let mut text = String::new();
        socket.read_to_string(&mut text)?;
        let lines = text.lines().filter(|line| line.starts_with(name));
        Ok(lines.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum())
    }

    fn wait_until_leader(&self) {
        let look = || Ok((self.metric("leat_operator_is_leader")? == 1.0).then_some(()));
        wait("an operator to lead", TAKEN_OVER_MAX, look).unwrap();
    }

    /// Ends the operator so that it releases its Lease, and the next one need not wait.
    fn stop(mut self) {
        self.signal(Signal::TERM);
    }

    fn signal(&mut self, signal: Signal) {
        let pid = Pid::from_raw(i32::try_from(self.child.id()).unwrap()).unwrap();
        kill_process(pid, signal).unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for Operator {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            let log = std::fs::read_to_string(&self.log).unwrap_or_default();
            eprintln!("--- {}\n{log}", self.log.display());
        }
    }
}

/// The namespace of the operators and streams.
struct Setup {
    namespace: Namespace,
    cluster: Cluster,
    _guard: FileLock,
    _resources: FileLock,
}

impl Setup {
    fn new() -> Setup {
        let _resources = super::lock_resources();
        let (cluster, _guard) = super::cluster();
        let apply = || {
            super::apply_crds(&cluster);
            Ok(())
        };
        cluster.once_per_run("definitions", apply).unwrap();
        let namespace = cluster.namespace("operator").unwrap();
        Setup { namespace, cluster, _guard, _resources }
    }

    fn operator(&self, identity: &str) -> Operator {
        let operator = Operator::start(self, identity);
        operator.wait_until_leader();
        operator
    }

    fn get(&self, kind: &str, name: &str) -> anyhow::Result<Value> {
        Ok(serde_json::from_str(&self.namespace.kubectl(&["get", kind, name, "-o", "json"])?)?)
    }

    fn wait_for(&self, kind: &str, name: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
        let look = || Ok(Some(self.get(kind, name)?).filter(|object| is_wanted(object)));
        wait(&format!("{kind} {name}"), SOON, look).unwrap()
    }

    /// Waits for a condition with this reason, and returns it as `STATUS REASON: MESSAGE`.
    fn condition(&self, kind: &str, name: &str, condition: &str, reason: &str) -> String {
        let find = |object: &Value| {
            let conditions = object["status"]["conditions"].as_array()?;
            let found = conditions.iter().find(|c| c["type"] == condition)?;
            let text = |field: &str| found[field].as_str().unwrap_or_default().to_owned();
            Some((text("status"), text("reason"), text("message")))
        };
        let is_wanted = |object: &Value| find(object).is_some_and(|(_, is, _)| is == reason);
        let (status, reason, message) = find(&self.wait_for(kind, name, is_wanted)).unwrap();
        format!("{status} {reason}: {message}")
    }

    fn patch(&self, object: &str, patch: &str) {
        self.namespace.kubectl(&["patch", object, "--type=merge", "-p", patch]).unwrap();
    }

    fn wait_until_gone(&self, object: &str) {
        let look = || {
            let left =
                self.namespace.kubectl(&["get", object, "--ignore-not-found", "-o", "name"])?;
            Ok(left.trim().is_empty().then_some(()))
        };
        wait(&format!("{object} to go"), SOON, look).unwrap();
    }

    /// Marks the planned shards as open in the status, as pods would.
    fn open_shards(&self, name: &str, count: usize) {
        let is_planned = |stream: &Value| {
            stream["status"]["shards"].as_array().is_some_and(|s| s.len() == count)
        };
        let look = || {
            let mut stream = self.wait_for("stream", name, is_planned);
            for shard in stream["status"]["shards"].as_array_mut().unwrap() {
                shard["state"] = "Open".into();
            }
            let shards = &stream["status"]["shards"];
            let version = &stream["metadata"]["resourceVersion"];
            let patch = serde_json::json!({
                "metadata": {"resourceVersion": version}, "status": {"shards": shards},
            });
            let patch = patch.to_string();
            let arguments = ["patch", "stream", name, "--subresource=status", "--type=merge", "-p"];
            self.namespace.kubectl(&[&arguments[..], &[&patch]].concat()).map(Some)
        };
        wait("the shards to be opened", SOON, look).unwrap();
        self.wait_for("stream", name, |stream| stream["status"]["phase"] == "ACTIVE");
    }

    fn clicks(&self, spec: &str) {
        self.namespace.apply(&format!("{CLICKS}spec: {spec}\n")).unwrap();
    }

    /// A stream that is active except for its missing pods.
    fn active_clicks(&self) {
        self.clicks("{shardCount: 2, pods: {resources: {requests: {cpu: 1000m}}}}");
        self.open_shards("clicks", 2);
    }
}

impl Drop for Setup {
    fn drop(&mut self) {
        // The operator of the next test would reconcile resources of any kind that are left. Without an operator, the
        // finalizers would block their deletion.
        let resources = self.namespace.kubectl(&["get", "leat", "-o", "name"]);
        for resource in resources.unwrap_or_default().lines() {
            let patch = r#"{"metadata": {"finalizers": null}}"#;
            let _ = self.namespace.kubectl(&["delete", resource, "--wait=false"]);
            let _ = self.namespace.kubectl(&["patch", resource, "--type=merge", "-p", patch]);
        }
    }
}

#[test]
fn a_stream_gets_its_objects_and_further_reconciles_write_nothing() {
    let setup = Setup::new();
    let operator = setup.operator("one");
    setup.active_clicks();
    for kind in CHILDREN {
        setup.get(kind, "clicks-stream").unwrap();
    }
    let secret = setup.get("secret", "clicks-stream-node").unwrap();
    let entries: Vec<&String> = secret["data"].as_object().unwrap().keys().collect();
    assert_eq!(entries, ["ca.crt", "encryption.keys", "tls.crt", "tls.key"]);
    for shared in ["leat-ca", "leat-encryption-keys", "leat-gateway-tls"] {
        setup.get("secret", shared).unwrap();
    }
    assert_eq!(setup.condition("stream", "clicks", "Accepted", "Valid"), "True Valid: ");
    // The message changes until the kubelet has found that the image is missing.
    let last = "False PodsNotReady: 0 of 1 pods are ready; pod clicks-stream-0 cannot start: ErrImageNeverPull";
    let ready = || setup.condition("stream", "clicks", "Ready", "PodsNotReady");
    wait("the cause in the status", SOON, || Ok(ready().starts_with(last).then_some(()))).unwrap();
    // The operator writes this condition when the StatefulSet's controller has reported its revision.
    setup.condition("stream", "clicks", "Progressing", "UpToDate");

    let counts = || -> (f64, f64) {
        let count = |name: &str| operator.metric(name).unwrap();
        (count("leat_operator_reconciles_total"), count("leat_operator_writes_total"))
    };
    // Changes of pods and of the StatefulSet cause reconciles, too.
    let (reconciles, writes) = counts();
    for round in 0..3 {
        setup
            .namespace
            .kubectl(&["annotate", "stream/clicks", &format!("touched-{round}=yes")])
            .unwrap();
        wait("another reconcile", SOON, || {
            Ok((reconciles + f64::from(round) < counts().0).then_some(()))
        })
        .unwrap();
    }
    assert_eq!(counts().1, writes);
    operator.stop();

    let again = setup.operator("two");
    let look = || Ok((1.0 <= again.metric("leat_operator_reconciles_total")?).then_some(()));
    wait("a reconcile", SOON, look).unwrap();
    assert_eq!(again.metric("leat_operator_writes_total").unwrap(), 0.0);
}

#[test]
fn deleted_objects_of_a_stream_are_created_again() {
    let setup = Setup::new();
    let _operator = setup.operator("one");
    setup.active_clicks();
    let children = CHILDREN.map(|kind| (kind, "clicks-stream"));
    for (kind, name) in children.into_iter().chain([("secret", "clicks-stream-node")]) {
        let before = setup.get(kind, name).unwrap()["metadata"]["uid"].clone();
        setup.namespace.kubectl(&["delete", kind, name, "--wait=false"]).unwrap();
        setup.wait_for(kind, name, |object| object["metadata"]["uid"] != before);
    }
}

#[test]
fn changed_objects_of_a_stream_are_restored() {
    let setup = Setup::new();
    let _operator = setup.operator("one");
    setup.active_clicks();
    let set = "statefulset/clicks-stream";
    setup.patch(set, r#"{"spec": {"replicas": 3}}"#);
    setup.wait_for("statefulset", "clicks-stream", |set| set["spec"]["replicas"] == 1);
    setup.patch("configmap/clicks-stream", r#"{"data": {"node.json": "{}"}}"#);
    let is_restored = |map: &Value| map["data"]["node.json"].as_str().is_some_and(|j| 2 < j.len());
    setup.wait_for("configmap", "clicks-stream", is_restored);
    let label = "app.kubernetes.io~1managed-by".replace("~1", "/");
    setup.patch(
        "service/clicks-stream",
        &format!(r#"{{"metadata": {{"labels": {{"{label}": "me"}}}}}}"#),
    );
    let is_restored = |service: &Value| service["metadata"]["labels"][&label] == "leat-operator";
    setup.wait_for("service", "clicks-stream", is_restored);
    setup.patch("secret/clicks-stream-node", r#"{"data": {"tls.crt": "anVuaw=="}}"#);
    let is_restored = |secret: &Value| secret["data"]["tls.crt"] != "anVuaw==";
    setup.wait_for("secret", "clicks-stream-node", is_restored);
}

#[test]
fn an_invalid_spec_reports_all_errors_and_can_be_corrected() {
    let setup = Setup::new();
    let operator = setup.operator("one");
    setup.clicks("{replicas: 2, shardBoundaries: ['0', '20', '10']}");
    assert_eq!(
        setup.condition("stream", "clicks", "Accepted", "Invalid"),
        "False Invalid: spec.shardBoundaries: boundaries increase, but 10 does not; \
         spec.replicas: 2; set 1, 3 or 5, because a majority must store each record"
    );
    assert!(setup.get("statefulset", "clicks-stream").is_err());
    // The operator counts a reconcile after it has written the status and the event.
    let of_streams = r#"leat_operator_reconciles_total{kind="Stream""#;
    let counted = || Ok(Some(operator.metric(of_streams)?).filter(|count| 1.0 <= *count));
    let reconciles = wait("the first reconcile", SOON, counted).unwrap();
    let events = || setup.namespace.kubectl(&["get", "events", "--field-selector=reason=Invalid"]);
    wait("an event", SOON, || Ok(events()?.contains("stream/clicks").then_some(()))).unwrap();
    let more = operator.metric(of_streams).unwrap() - reconciles;
    assert!(more <= 1.0, "the operator must not reconcile an invalid spec again and again: {more}");
    setup.patch("stream/clicks", r#"{"spec": {"replicas": 1, "shardBoundaries": null}}"#);
    setup.condition("stream", "clicks", "Accepted", "Valid");
    setup.wait_for("statefulset", "clicks-stream", |_| true);
}

/// Adds a field to the resource definitions that this version of the operator does not know.
/// Dropping this removes the field.
struct NewerDefinitions<'a> {
    setup: &'a Setup,
    kinds: [&'static str; 2],
}

impl<'a> NewerDefinitions<'a> {
    fn new(setup: &'a Setup) -> NewerDefinitions<'a> {
        let newer = NewerDefinitions { setup, kinds: ["streams", "videostreams"] };
        newer.patch(r#"{"op": "add", "value": {"type": "string"}, "#).unwrap();
        newer
    }

    fn patch(&self, start: &str) -> anyhow::Result<()> {
        let path = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/newer";
        let patch = format!(r#"[{start} "path": "{path}"}}]"#);
        for kind in self.kinds {
            let crd = format!("crd/{kind}.leat.dev");
            self.setup.cluster.kubectl(&["patch", &crd, "--type=json", "-p", &patch])?;
        }
        Ok(())
    }
}

impl Drop for NewerDefinitions<'_> {
    fn drop(&mut self) {
        let _ = self.patch(r#"{"op": "remove", "#);
    }
}

#[test]
fn a_resource_with_fields_of_a_newer_version_is_unreadable() {
    let setup = Setup::new();
    let older = setup.operator("one");
    setup.active_clicks();
    setup.condition("stream", "clicks", "Ready", "PodsNotReady");
    {
        let _newer = NewerDefinitions::new(&setup);
        // The API server applies a new definition a moment later.
        let edit = ["patch", "stream/clicks", "--type=merge", "-p", r#"{"spec": {"newer": "x"}}"#];
        wait("the newer field", SOON, || {
            setup.namespace.kubectl(&edit)?;
            Ok((setup.get("stream", "clicks")?["spec"]["newer"] == "x").then_some(()))
        })
        .unwrap();
        // A watch that started earlier receives streams without the new field.
        older.stop();
        let _operator = setup.operator("two");
        let accepted = setup.condition("stream", "clicks", "Accepted", "Unreadable");
        assert!(accepted.starts_with("False Unreadable: "), "{accepted}");
        assert!(accepted.contains("nknown field newer"), "{accepted}");
        let stream = setup.get("stream", "clicks").unwrap();
        assert_eq!(stream["status"]["phase"], "ACTIVE", "the rest of the status must not change");
        assert_eq!(stream["status"]["shards"].as_array().unwrap().len(), 2);
        let ready = setup.condition("stream", "clicks", "Ready", "PodsNotReady");
        assert!(ready.starts_with("False"), "{ready}");
        let video = "apiVersion: leat.dev/v1alpha1\nkind: VideoStream\nmetadata: {name: door}\n";
        setup.namespace.apply(&format!("{video}spec: {{newer: x}}\n")).unwrap();
        let accepted = setup.condition("videostream", "door", "Accepted", "Unreadable");
        assert!(accepted.contains("nknown field newer"), "{accepted}");
        setup.patch("stream/clicks", r#"{"spec": {"newer": null}}"#);
        setup.condition("stream", "clicks", "Accepted", "Valid");
    }
}

#[test]
fn a_stream_without_shard_count_can_be_scaled() {
    let setup = Setup::new();
    let _operator = setup.operator("one");
    setup.clicks("{pods: {resources: {requests: {cpu: 1000m}}}}");
    setup.open_shards("clicks", 1);
    let wait_for = |count: &Value| {
        setup.wait_for("stream", "clicks", |stream| &stream["spec"]["shardCount"] == count);
    };
    wait_for(&1.into());
    // The operator removes the number when the mode changes, and sets it again later.
    setup.patch("stream/clicks", r#"{"spec": {"mode": "OnDemand", "maxShards": 1}}"#);
    wait_for(&Value::Null);
    setup.patch("stream/clicks", r#"{"spec": {"mode": null, "maxShards": null}}"#);
    wait_for(&1.into());
    setup.namespace.kubectl(&["scale", "stream/clicks", "--replicas=2"]).unwrap();
    wait_for(&2.into());
    setup.wait_for("stream", "clicks", |stream| stream["status"]["phase"] == "UPDATING");
    // The number was set with `kubectl scale`, so the operator does not remove it.
    setup.clicks("{mode: OnDemand, pods: {resources: {requests: {cpu: 1000m}}}}");
    let is_observed =
        |stream: &Value| stream["status"]["observedGeneration"] == stream["metadata"]["generation"];
    setup.wait_for("stream", "clicks", is_observed);
    setup.condition("stream", "clicks", "Accepted", "Valid");
    wait_for(&2.into());
}

#[test]
fn a_stateful_set_of_another_owner_survives_a_stream_with_the_same_name() {
    let setup = Setup::new();
    setup
        .namespace
        .apply(
            "
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: clicks-stream}
spec:
  replicas: 0
  selector: {matchLabels: {app: theirs}}
  template:
    metadata: {labels: {app: theirs}}
    spec: {containers: [{name: theirs, image: theirs}]}
",
        )
        .unwrap();
    let _operator = setup.operator("one");
    setup.clicks("{}");
    setup.condition("stream", "clicks", "Accepted", "Refused");
    setup.namespace.kubectl(&["delete", "stream", "clicks", "--timeout=120s"]).unwrap();
    let theirs = setup.get("statefulset", "clicks-stream").unwrap();
    assert!(theirs["metadata"]["deletionTimestamp"].is_null(), "{theirs}");
}

#[test]
fn a_recreated_stream_waits_until_the_old_pods_and_volumes_are_gone() {
    let setup = Setup::new();
    let _operator = setup.operator("one");
    setup.active_clicks();
    // A finalizer blocks the deletion of the claim, like a pod on an unreachable node.
    setup.wait_for("persistentvolumeclaim", "data-clicks-stream-0", |_| true);
    let hold = |finalizers: &str| {
        let patch = format!(r#"{{"metadata": {{"finalizers": {finalizers}}}}}"#);
        setup.patch("persistentvolumeclaim/data-clicks-stream-0", &patch);
    };
    hold(r#"["kubernetes.io/pvc-protection", "example.org/held"]"#);
    setup.namespace.kubectl(&["delete", "stream", "clicks", "--wait=false"]).unwrap();
    let waits = |stream: &Value| {
        let conditions = stream["status"]["conditions"].as_array().into_iter().flatten();
        let mut texts = conditions.filter_map(|condition| condition["message"].as_str());
        texts.any(|text| text == "waiting for the deletion of 1 volume claims of clicks-stream")
    };
    setup.wait_for("stream", "clicks", waits);
    setup.wait_until_gone("statefulset/clicks-stream");
    // A user removes the finalizer instead of waiting.
    setup.patch("stream/clicks", r#"{"metadata": {"finalizers": null}}"#);
    setup.wait_until_gone("stream/clicks");
    setup.clicks("{shardCount: 2}");
    assert_eq!(
        setup.condition("stream", "clicks", "Ready", "FormerPods"),
        "False FormerPods: waiting for the deletion of 1 volume claims of clicks-stream"
    );
    assert!(setup.get("statefulset", "clicks-stream").is_err());
    hold("null");
    setup.wait_for("statefulset", "clicks-stream", |_| true);
    setup.condition("stream", "clicks", "Ready", "PodsNotReady");
}

#[test]
fn the_objects_of_a_stream_are_deleted_with_it() {
    let setup = Setup::new();
    let _operator = setup.operator("one");
    setup.active_clicks();
    let finalizers = setup.get("stream", "clicks").unwrap()["metadata"]["finalizers"].clone();
    assert_eq!(finalizers, serde_json::json!(["leat.dev/finalizer"]));
    setup.namespace.kubectl(&["delete", "stream", "clicks", "--timeout=120s"]).unwrap();
    for kind in CHILDREN {
        setup.wait_until_gone(&format!("{kind}/clicks-stream"));
    }
    setup.wait_until_gone("secret/clicks-stream-node");
}

#[test]
fn streams_of_a_pool_share_a_stateful_set_until_the_last_is_deleted() {
    let setup = Setup::new();
    let _operator = setup.operator("one");
    for name in ["a", "b"] {
        let stream = CLICKS.replace("clicks", name);
        setup.namespace.apply(&format!("{stream}spec: {{pool: small}}\n")).unwrap();
        setup.open_shards(name, 1);
    }
    let owners = |kind: &str, name: &str| {
        let is_of_both = |object: &Value| {
            let owners = object["metadata"]["ownerReferences"].as_array().into_iter().flatten();
            let names: Vec<&str> = owners.filter_map(|owner| owner["name"].as_str()).collect();
            names.len() == 2 && names.contains(&"a") && names.contains(&"b")
        };
        setup.wait_for(kind, name, is_of_both);
    };
    owners("statefulset", "small-pool");
    owners("secret", "small-pool-node");
    // Without pods, the operator cannot remove the logs of a single stream, so the test deletes
    // both at once.
    setup.namespace.kubectl(&["delete", "stream", "a", "b", "--wait=false"]).unwrap();
    setup.wait_until_gone("stream/a");
    setup.wait_until_gone("stream/b");
    setup.wait_until_gone("statefulset/small-pool");
}

#[test]
fn examples_of_all_kinds_are_accepted() {
    let setup = Setup::new();
    let _operator = setup.operator("one");
    let apply = |examples: &str, more: &[&str]| {
        let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join(examples);
        let apply = ["apply", "-f", &examples.to_string_lossy()];
        setup.namespace.kubectl(&[&apply, more].concat()).unwrap();
    };
    // The API server also accepts the examples of a released version.
    apply("released/9501694/examples", &["--dry-run=server"]);
    apply("../crds/examples", &[]);
    let mut seen = BTreeMap::new();
    for kind in ["deliverystreams", "analyticsapps", "videostreams"] {
        let names = setup.namespace.kubectl(&["get", kind, "-o", "name"]).unwrap();
        for name in names.lines().filter_map(|name| name.split('/').nth(1)) {
            assert_eq!(setup.condition(kind, name, "Accepted", "Valid"), "True Valid: ");
            let reason = match kind {
                "deliverystreams" => "SourceNotReady",
                _ => "PodsNotReady",
            };
            let ready = setup.condition(kind, name, "Ready", reason);
            assert!(ready.starts_with(&format!("False {reason}: ")), "{ready}");
            let resource = setup.get(kind, name).unwrap();
            assert_eq!(
                resource["status"]["observedGeneration"],
                resource["metadata"]["generation"]
            );
            *seen.entry(kind).or_insert(0) += 1;
        }
    }
    assert_eq!(seen.len(), 3, "the examples must include each kind: {seen:?}");
}

#[test]
fn one_of_two_operators_leads_and_the_other_takes_over() {
    let setup = Setup::new();
    let mut one = setup.operator("one");
    let mut other = Operator::start(&setup, "two");
    wait("the second operator to be ready", SOON, || {
        other.metric("leat_operator_is_leader").map(Some)
    })
    .unwrap();
    // Several streams, which all need the new leader at the same time.
    let streams: Vec<String> = (0..8).map(|number| format!("clicks-{number}")).collect();
    for stream in &streams {
        let stream = CLICKS.replace("clicks", stream) + "spec: {}\n";
        setup.namespace.apply(&stream).unwrap();
    }
    for stream in &streams {
        setup.wait_for("statefulset", &format!("{stream}-stream"), |_| true);
    }
    assert_eq!(other.metric("leat_operator_reconciles_total").unwrap(), 0.0);

    one.signal(Signal::KILL);
    let services: Vec<String> = streams.iter().map(|stream| format!("{stream}-stream")).collect();
    for service in &services {
        setup.namespace.kubectl(&["delete", "service", service]).unwrap();
    }
    other.wait_until_leader();
    for service in &services {
        setup.wait_for("service", service, |_| true);
    }

    // An operator that receives SIGTERM releases its Lease at once.
    let third = Operator::start(&setup, "three");
    wait("the third operator to be ready", SOON, || {
        third.metric("leat_operator_is_leader").map(Some)
    })
    .unwrap();
    other.signal(Signal::TERM);
    let lease = setup.get("lease", "leat-operator").unwrap();
    assert_ne!(lease["spec"]["holderIdentity"], "two", "{lease}");
    third.wait_until_leader();
}

//! Tests of the Helm chart with several sets of values. Most of them only render the chart and need
//! no cluster.

mod alerts;

use std::collections::BTreeSet;
use std::io::Write;
use std::process::{Command, Output, Stdio};

use e2e::cluster::leat;
use serde::Deserialize;
use serde_json::{Value, json};

/// The defaults, all optional objects, the other two sources of a certificate, and none.
const SETS: [&str; 5] = [
    "{}",
    r#"{
        "image": {"tag": "1.2.3", "pullSecrets": [{"name": "regcred"}]},
        "tls": {"mode": "selfSigned", "extraNames": ["kinesis.example.org"]},
        "operator": {
            "nodeSelector": {"a": "b"}, "tolerations": [{"operator": "Exists"}],
            "priorityClassName": "high", "podAnnotations": {"x": "y"}
        },
        "gateway": {
            "autoscaling": {"enabled": true},
            "service": {
                "type": "LoadBalancer", "annotations": {"x": "y"}, "sourceRanges": ["10.0.0.0/8"]
            },
            "nodeSelector": {"a": "b"}, "tolerations": [{"operator": "Exists"}],
            "priorityClassName": "high", "podAnnotations": {"x": "y"}
        },
        "networkPolicy": {"enabled": true, "gatewayFrom": [{"namespaceSelector": {}}]},
        "metrics": {
            "serviceMonitor": {"enabled": true, "labels": {"release": "prometheus"}},
            "prometheusRule": {"enabled": true, "labels": {"release": "prometheus"}},
            "dashboard": {"enabled": true}
        },
        "pods": {"imagePullSecrets": [{"name": "regcred"}], "priorityClassName": "high"},
        "seccomp": {"installer": {"enabled": true}},
        "tests": {"accessKey": {"create": true}}
    }"#,
    r#"{
        "tls": {"mode": "certManager", "certManager": {"issuer": {"name": "corporate"}}},
        "rbac": {"aggregate": false}
    }"#,
    r#"{
        "tls": {"mode": "secret", "secretName": "my-certificate"},
        "tests": {"accessKey": {"create": true}}
    }"#,
    r#"{"tls": {"mode": "none"}, "tests": {"accessKey": {"create": true}}}"#,
];

fn helm(command: &str, values: &str, more: &[&str]) -> Output {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("values.json");
    std::fs::write(&file, values).unwrap();
    // Without a cluster, helm needs the version of Kubernetes.
    Command::new(leat::helm().unwrap())
        .args(command.split(' '))
        .arg(leat::chart())
        .args(["--namespace", leat::NAMESPACE, "--kube-version", "1.34.0", "--values"])
        .arg(file)
        .args(more)
        .output()
        .unwrap()
}

fn text(output: &Output) -> String {
    let (out, errors) = (&output.stdout, &output.stderr);
    format!("{}{}", String::from_utf8_lossy(out), String::from_utf8_lossy(errors))
}

fn rendered(values: &str) -> Vec<Value> {
    let output = helm("template leat", values, &[]);
    assert!(output.status.success(), "{values}: {}", text(&output));
    let yaml = String::from_utf8(output.stdout).unwrap();
    let documents = serde_yaml::Deserializer::from_str(&yaml);
    let objects = documents.map(|one| Value::deserialize(one).unwrap());
    objects.filter(|object| !object.is_null()).collect()
}

/// The pod specs in these objects, with the kind and name of their object.
fn pods(objects: &[Value]) -> Vec<(String, &Value)> {
    let pod = |object: &Value| match object["kind"].as_str().unwrap() {
        "Pod" => "/spec",
        "Deployment" | "DaemonSet" | "Job" => "/spec/template/spec",
        _ => "/none",
    };
    let name = |object: &Value| {
        let part = |pointer: &str| object.pointer(pointer).unwrap().as_str().unwrap().to_owned();
        format!("{} {}", part("/kind"), part("/metadata/name"))
    };
    let found = objects.iter().filter_map(|object| Some((object, object.pointer(pod(object))?)));
    found.map(|(object, pod)| (name(object), pod)).collect()
}

#[test]
fn the_chart_renders_with_all_values() {
    for values in SETS {
        let output = helm("lint --strict", values, &[]);
        assert!(output.status.success(), "{values}: {}", text(&output));
        let objects = rendered(values);
        let mut names = BTreeSet::new();
        for object in &objects {
            let metadata = &object["metadata"];
            let name = format!("{} {}", object["kind"], metadata["name"]);
            assert!(names.insert(name.clone()), "{name} is rendered twice");
            let is_cluster_wide = object["kind"].as_str().unwrap().starts_with("Cluster");
            assert_eq!(metadata["namespace"].is_null(), is_cluster_wide, "{name}");
        }
        assert!(pods(&objects).iter().any(|(name, _)| name == "Deployment leat-gateway"));
    }
}

#[test]
fn the_api_server_accepts_the_objects_of_the_chart() {
    let (cluster, _guard) = super::cluster();
    let namespace = cluster.namespace("chart").unwrap();
    let label = "pod-security.kubernetes.io/enforce=restricted";
    cluster.kubectl(&["label", "namespace", namespace.name(), label]).unwrap();
    // The test cluster does not have the first three kinds, which belong to other projects. The
    // DaemonSet violates the security level of the namespace, as the chart's values explain.
    let is_supported = |object: &Value| {
        !["ServiceMonitor", "PrometheusRule", "Certificate", "DaemonSet"]
            .iter()
            .any(|kind| object["kind"] == **kind)
    };
    for values in SETS {
        let mut objects: Vec<Value> = rendered(values).into_iter().filter(is_supported).collect();
        for object in &mut objects {
            if !object["metadata"]["namespace"].is_null() {
                object["metadata"]["namespace"] = namespace.name().into();
            }
        }
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        let mut command = cluster.kubectl_command();
        command.args([
            "apply",
            "--server-side",
            "--force-conflicts",
            "--dry-run=server",
            "-f",
            "-",
        ]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdin.take().unwrap().write_all(list.to_string().as_bytes()).unwrap();
        let output = child.wait_with_output().unwrap();
        let message = text(&output);
        assert!(output.status.success() && !message.contains("Warning"), "{values}: {message}");
        assert_eq!(message.matches("serverside-applied").count(), objects.len(), "{message}");
    }
}

#[test]
fn pods_satisfy_the_pod_security_level_restricted() {
    for values in SETS {
        let objects = rendered(values);
        // The optional DaemonSet writes to the node, which this level does not allow.
        let pods = pods(&objects).into_iter().filter(|(name, _)| name != "DaemonSet leat-seccomp");
        for (name, pod) in pods {
            assert_eq!(pod["securityContext"]["runAsNonRoot"], true, "{name}");
            assert_eq!(pod["securityContext"]["seccompProfile"]["type"], "RuntimeDefault");
            for container in pod["containers"].as_array().unwrap() {
                let security = &container["securityContext"];
                assert_eq!(security["allowPrivilegeEscalation"], false, "{name}");
                assert_eq!(security["readOnlyRootFilesystem"], true, "{name}");
                assert_eq!(security["capabilities"]["drop"], serde_json::json!(["ALL"]), "{name}");
            }
            let volumes = pod["volumes"].as_array();
            let from_node = |volume: &Value| !volume["hostPath"].is_null();
            assert!(!volumes.is_some_and(|volumes| volumes.iter().any(from_node)), "{name}");
        }
    }
}

#[test]
fn the_gateway_uses_tls_if_it_has_a_certificate() {
    let own = Some("leat-endpoint-tls");
    let secrets = [own, own, Some("leat-tls"), Some("my-certificate"), None];
    for (values, secret) in SETS.iter().zip(secrets) {
        let objects = rendered(values);
        let pods = pods(&objects);
        let (_, pod) = pods.iter().find(|(name, _)| name == "Deployment leat-gateway").unwrap();
        let volumes = pod["volumes"].as_array().unwrap();
        let volume = volumes.iter().find(|volume| volume["name"] == "tls");
        let mounted = volume.map(|volume| volume["secret"]["secretName"].as_str().unwrap());
        assert_eq!(mounted, secret);
        let container = &pod["containers"][0];
        let words = container["command"].as_array().unwrap();
        let certificate = words.iter().any(|word| word == "--tls-cert=/etc/leat/tls/tls.crt");
        assert_eq!(certificate, secret.is_some());
        assert!(!words.contains(&"--allow-plain-text".into()));
        let scheme = if secret.is_some() { "HTTPS" } else { "HTTP" };
        for probe in ["livenessProbe", "readinessProbe"] {
            assert_eq!(container[probe]["httpGet"]["scheme"], scheme);
        }
    }
}

#[test]
fn no_pod_names_a_user_if_the_cluster_assigns_them() {
    let objects =
        rendered(r#"{"clusterAssignsUserIds": true, "tests": {"accessKey": {"create": true}}}"#);
    for (name, pod) in pods(&objects) {
        let text = pod.to_string();
        assert!(!text.contains("65532"), "{name}: {text}");
        assert_eq!(text.contains("--cluster-assigns-user-ids"), name == "Deployment leat-operator");
    }
}

#[test]
fn the_bucket_for_flink_can_be_in_any_region() {
    let objects = rendered(r#"{"flink": {"storage": {"bucket": "state", "region": "eu-west-1"}}}"#);
    let has_region =
        |(_, pod): (_, &Value)| pod.to_string().contains("--flink-bucket-region=eu-west-1");
    assert!(pods(&objects).into_iter().any(has_region));
}

#[test]
fn no_pod_listens_only_on_ipv4() {
    for (name, pod) in pods(&rendered("{}")) {
        assert!(!pod.to_string().contains("0.0.0.0"), "{name}: {pod}");
    }
}

/// The error of `helm template` for invalid values.
fn refusal(values: &str) -> String {
    let output = helm("template leat", values, &[]);
    assert!(!output.status.success(), "{values} was accepted");
    text(&output)
}

#[test]
fn invalid_values_are_refused_with_an_explanation() {
    // The errors from the schema or from the templates contain the name of the value.
    for (values, name) in [
        (r#"{"gateway": {"replica": 3}}"#, "replica"),
        (r#"{"gateway": {"replicas": 0}}"#, "replicas"),
        (r#"{"tls": {"mode": "maybe"}}"#, "mode"),
        (r#"{"tls": {"mode": "secret"}}"#, "tls.mode secret requires tls.secretName"),
        (
            r#"{"tls": {"mode": "certManager"}}"#,
            "tls.mode certManager requires tls.certManager.issuer.name",
        ),
        (r#"{"operator": {"pools": {"volumeSize": "big"}}}"#, "volumeSize"),
        (r#"{"tls": {"mode": "none", "allowPlainText": false}}"#, "requires a tls.mode"),
        (r#"{"rbac": {"aggregate": false, "viewReadsData": true}}"#, "requires rbac.aggregate"),
        (r#"{"flink": null}"#, "--reset-then-reuse-values"),
    ] {
        let text = refusal(values);
        assert!(text.contains(name), "{values}: {text}");
    }
}

#[test]
fn the_seccomp_profile_allows_io_uring_but_not_to_create_namespaces() {
    let objects = rendered(SETS[1]);
    let named = |object: &&Value| {
        object["kind"] == "ConfigMap" && object["metadata"]["name"] == "leat-seccomp"
    };
    let profile = &objects.iter().find(named).unwrap()["data"]["leat.json"];
    let profile: Value = serde_json::from_str(profile.as_str().unwrap()).unwrap();
    assert_eq!(profile["defaultAction"], "SCMP_ACT_ERRNO");
    let rules = profile["syscalls"].as_array().unwrap();
    let allowed: BTreeSet<&str> = rules
        .iter()
        .filter(|rule| rule["action"] == "SCMP_ACT_ALLOW" && rule["args"].is_null())
        .flat_map(|rule| rule["names"].as_array().unwrap())
        .map(|name| name.as_str().unwrap())
        .collect();
    for call in ["io_uring_setup", "io_uring_enter", "io_uring_register", "fdatasync"] {
        assert!(allowed.contains(call), "{call}");
    }
    for call in ["clone", "clone3", "unshare", "setns", "mount", "bpf", "ptrace", "socket"] {
        assert!(!allowed.contains(call), "{call}");
    }
}

#[test]
fn values_turn_off_the_console_and_the_upgrade_of_definitions() {
    // An upgrade with `--reuse-values` has no such values.
    for (value, is_off) in [("true", false), ("null", false), ("false", true)] {
        let objects = rendered(&format!(
            r#"{{"gateway": {{"console": {value}}}, "crds": {{"upgrade": {value}}}}}"#
        ));
        let has = |word| pods(&objects).iter().any(|(_, pod)| pod.to_string().contains(word));
        assert_eq!((has("--no-console"), has("apply-crds")), (is_off, !is_off), "{value}");
    }
    let objects = rendered(r#"{"crds": null, "metrics": {"prometheusRule": null}}"#);
    assert!(pods(&objects).iter().any(|(name, _)| name == "Job leat-crds"));
}

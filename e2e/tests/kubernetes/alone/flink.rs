//! Applications on Apache Flink.

mod jar;
mod local;
mod migration;
mod ports;
mod tables;
mod upgrade;

use std::time::Duration;

use e2e::cluster::{flink, wait};
use serde_json::{Value, json};

use super::storage::output;
use crate::deliveries::{Site, python};
use crate::installed;

/// The time limit for a change of an application, which includes a start of Flink.
const CHANGE_MAX: Duration = Duration::from_secs(600);

/// What the AWS API cannot set: small pods, and quick restarts.
const SETTINGS: &str = r#"{"spec": {
    "flink": {"configuration": {
        "jobmanager.memory.process.size": "832m",
        "taskmanager.memory.managed.size": "128m",
        "restart-strategy.fixed-delay.delay": "1s",
        "heartbeat.interval": "2000",
        "heartbeat.timeout": "20000"}},
    "pods": {"resources": {"requests": {"cpu": "50m", "memory": "1152Mi"}, "limits": {"memory": "1152Mi"}}}}}"#;

/// A namespace and a bucket, on a cluster that has the image with Flink.
fn site(name: &str) -> Site {
    let cluster = &installed().cluster;
    cluster.once_per_run("flink-image", || flink::load_image(cluster)).unwrap();
    Site::new(name)
}

/// A site with the streams `views` and `results`, in one pod.
fn site_with_streams(name: &str) -> Site {
    let site = site(name);
    for stream in ["views", "results"] {
        site.fixture.apply(stream, "{shardCount: 1, pool: small}");
    }
    site.fixture.kubectl(&["wait", "--for=condition=Ready", "stream", "--all", "--timeout=300s"]);
    site
}

/// Creates the application `views`, stopped and with checkpoints in the bucket of the site.
fn create(site: &Site, mut spec: Value) {
    let entry = |key: &str| json!({"name": "s3", "key": key});
    let credentials = json!({"accessKeyIdRef": entry("id"), "secretAccessKeyRef": entry("secret")});
    let s3 = json!({"bucket": "lake", "endpoint": site.s3.endpoint(), "credentials": credentials});
    spec["checkpointing"] = json!({"intervalSeconds": 3, "s3": s3});
    spec["state"] = "Stopped".into();
    let app = json!({"apiVersion": "leat.dev/v1alpha1", "kind": "AnalyticsApp", "metadata": {"name": "views"}, "spec": spec});
    site.fixture.namespace.apply(&app.to_string()).unwrap();
}

/// A script of `e2e/clients` that calls the API of applications. Returns its output.
fn boto3(site: &Site, script: &str, arguments: &[&str]) -> String {
    let mut command = python(&site.fixture, script);
    output(command.args(arguments).env("AWS_ENDPOINT_URL", &installed().endpoint))
}

/// Changes the application of a site, which has the name `views`.
fn patch(site: &Site, patch: &str) {
    site.fixture.kubectl(&["patch", "aapp", "views", "--type=merge", "-p", patch]);
}

/// The output for a JSON path in the application.
fn field(site: &Site, path: &str) -> String {
    site.fixture.kubectl(&["get", "aapp", "views", "-o", &format!("jsonpath={path}")])
}

fn wait_for(site: &Site, path: &str, wanted: &str) {
    wait_until(site, path, |found| found == wanted);
}

fn wait_until(site: &Site, path: &str, is_wanted: impl Fn(&str) -> bool) {
    let found = wait(path, CHANGE_MAX, || Ok(is_wanted(&field(site, path)).then_some(())));
    if let Err(error) = found {
        let all = site.fixture.kubectl(&["get", "aapp,pods", "-o", "yaml"]);
        panic!("{error:#}\n{all}");
    }
}

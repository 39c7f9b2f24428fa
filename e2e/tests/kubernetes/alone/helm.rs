//! Charts of users, with Helm 4, which waits for custom resources and applies them on the server.

use std::path::{Path, PathBuf};
use std::process::Command;

use aws_sdk_kinesis::types::ScalingType;
use e2e::manual::Page;

use super::installation::helm;
use super::storage::{configure_storage, upload};
use crate::deliveries::Site;
use crate::load::read_all;
use crate::{Fixture, installed, stream};

const SQL: &str = r#"
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: count}
spec:
  runtime: SQL
  sql:
    code: |
      CREATE STREAM "out" ("text" VARCHAR(32));
      CREATE PUMP "P" AS INSERT INTO "out" SELECT STREAM "text" FROM "IN_001";
    inputs:
      - {namePrefix: IN, stream: {name: clicks}, schema: {format: {csv: {}}, columns: [{name: text, sqlType: VARCHAR(32)}]}}
    outputs:
      - {name: out, stream: {name: results}, format: CSV}
"#;

pub(crate) fn helm_4() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/helm-4/bin/helm")
}

fn resource(kind: &str, spec: &str) -> String {
    stream("it", spec).replace("kind: Stream", &format!("kind: {kind}"))
}

/// Installs or upgrades a chart with these manifests, and waits for them. An error has the output of Helm.
fn release(fixture: &Fixture, manifests: &[&str], timeout: &str) -> Result<(), String> {
    let chart = tempfile::tempdir().unwrap();
    std::fs::create_dir(chart.path().join("templates")).unwrap();
    std::fs::write(chart.path().join("Chart.yaml"), "{apiVersion: v2, name: shop, version: 1.0.0}")
        .unwrap();
    std::fs::write(chart.path().join("templates/all.yaml"), manifests.join("\n---\n")).unwrap();
    let output = Command::new(helm_4())
        .args(["upgrade", "--install", "shop", "--wait", "--timeout", timeout])
        .args(["--namespace", fixture.namespace.name()])
        .arg(chart.path())
        .env("KUBECONFIG", installed().cluster.kubeconfig())
        .output()
        .unwrap();
    output
        .status
        .success()
        .then_some(())
        .ok_or_else(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_is_installed_when_all_kinds_work_and_keeps_the_shards_of_the_api() {
    let site = Site::new("chart");
    let fixture = &site.fixture;
    configure_storage(&site);
    // An import copies the files of a savepoint without reading them.
    upload(&site, Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")), "old/_metadata");
    let snapshot = resource("AnalyticsSnapshot", "{importFrom: {bucket: lake, prefix: old}}");
    let page = Page::read("docs/gitops.md").section("Shards that something else decides");
    let delivery = resource("DeliveryStream", "{destination: {stream: {name: results}}}");
    let video =
        resource("VideoStream", "{retentionHours: 24, notifications: {stream: {name: results}}}");
    let (results, channel) = (stream("results", "{}"), resource("SignalingChannel", "{}"));
    let clicks = page.code("yaml").next().unwrap();
    let all = [clicks, &results, &delivery, SQL, &snapshot, &video, &channel];
    release(fixture, &all, "300s").unwrap();
    let ready = "jsonpath={.items[*].status.conditions[?(@.type=='Ready')].status}";
    assert_eq!(fixture.kubectl(&["get", "leat", "-o", ready]), ["True"; 8].join(" "));

    fixture.wait_for_put("clicks").await;
    let update = fixture.client.update_shard_count().stream_name("clicks").target_shard_count(2);
    update.scaling_type(ScalingType::UniformScaling).send().await.unwrap();
    fixture.wait_for_shards("clicks", 2);
    let get = |path: &str| {
        fixture.kubectl(&["get", "stream", "clicks", "--show-managed-fields", "-o", path])
    };
    let shards = get("jsonpath={.status.shards}");
    release(fixture, &all, "300s").unwrap();
    assert_eq!(get("jsonpath={.status.shards}"), shards);
    assert_eq!(read_all(&fixture.client, "clicks").await, ["probe:0"]);
    let managers = get("jsonpath={.metadata.managedFields[*].manager}");
    assert!(managers.contains("leat-gateway") && !managers.contains("unknown"), "{managers}");

    let broken = SQL.replace(r#"STREAM "text" FROM"#, r#"STREAM "none" FROM"#);
    let error =
        release(fixture, &all.map(|it| if it == SQL { &broken } else { it }), "300s").unwrap_err();
    assert!(
        error.contains("Failed") && error.contains("none") && !error.contains("deadline"),
        "{error}"
    );
    // Its deletion needs the bucket.
    fixture.kubectl(&["delete", "analyticssnapshot", "it"]);
    helm(&["rollback", "leat", "--wait"]);
}

#[test]
fn a_chart_fails_if_a_resource_cannot_work() {
    let fixture = Fixture::new("chart");
    let error = release(
        &fixture,
        &[&stream("huge", "{pods: {resources: {requests: {memory: 9Ti}}}}")],
        "10s",
    );
    let error = error.unwrap_err();
    assert!(error.contains("huge not ready. status: InProgress"), "{error}");
    fixture.wait_for_condition("stream/huge", "Reconciling", &["True", "Insufficient memory"]);
    let error = release(&fixture, &[&resource("AnalyticsSnapshot", "{application: none}")], "300s")
        .unwrap_err();
    assert!(error.contains("Failed") && !error.contains("deadline"), "{error}");
}

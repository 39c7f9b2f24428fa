//! Deletions by Kubernetes have a way back, and those by the AWS API have none.

use std::path::Path;

use aws_sdk_kinesis::primitives::Blob;
use e2e::cluster::{NAMESPACE, wait};
use e2e::manual::Page;
use serde_json::Value;

use crate::deliveries::Site;
use crate::load::read_all;
use crate::{Fixture, READY_MAX, installed, manual};

const CLICKS: &str = "stream/clicks";

impl Fixture {
    /// Runs `leat-operator deleted` for the namespace.
    pub(crate) fn deleted(&self, action: &str, more: &[&str]) -> anyhow::Result<String> {
        let exec =
            ["exec", "-n", NAMESPACE, "deploy/leat-operator", "--", "leat-operator", "deleted"];
        installed().cluster.kubectl(&[&exec, &[action, self.namespace.name()][..], more].concat())
    }

    /// Deletes a resource without a way back.
    pub(crate) fn erase(&self, resource: &str) {
        self.kubectl(&["annotate", resource, "leat.dev/erase=true"]);
        self.kubectl(&["delete", resource, "--timeout=200s"]);
    }

    /// The volumes that belong or belonged to claims of the namespace.
    pub(crate) fn volumes(&self) -> Vec<Value> {
        let all: Value = serde_json::from_str(&self.kubectl(&["get", "pv", "-o", "json"])).unwrap();
        let all = all["items"].as_array().unwrap().iter();
        all.filter(|it| it["spec"]["claimRef"]["namespace"] == self.namespace.name())
            .cloned()
            .collect()
    }

    fn wait_for_volumes(&self, count: usize) {
        wait(&format!("{count} volumes"), READY_MAX, || {
            Ok((self.volumes().len() == count).then_some(()))
        })
        .unwrap();
    }

    fn is_on_disk(&self, text: &str) -> bool {
        self.volumes().iter().any(|volume| {
            let folder = volume["spec"]["local"]["path"].as_str().unwrap();
            std::process::Command::new("grep")
                .args(["-rq", text, folder])
                .status()
                .unwrap()
                .success()
        })
    }

    pub(crate) async fn put_text(&self, stream: &str, text: &str) {
        self.wait_for_put(stream).await;
        let put = self.client.put_record().stream_name(stream).partition_key("k");
        put.data(Blob::new(text)).send().await.unwrap();
    }

    pub(crate) async fn texts(&self, stream: &str) -> Vec<String> {
        self.wait_for_condition(&format!("stream/{stream}"), "Ready", &["True"]);
        self.wait_for_put(stream).await;
        let mut texts = read_all(&self.client, stream).await;
        texts.retain(|text| !text.starts_with("probe"));
        texts
    }

    pub(crate) fn aws(&self, arguments: &str) {
        let aws = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.venv/bin/aws"));
        self.run_client(aws, &Vec::from_iter(arguments.split(' ')));
    }
}

fn tiered(site: &Site) -> String {
    format!(
        "{{shardCount: 2, tieredStorage: {{uploadIntervalSeconds: 5, s3: {{bucket: lake, endpoint: '{}', credentials: \
         {{accessKeyIdRef: {{name: s3, key: id}}, secretAccessKeyRef: {{name: s3, key: secret}}}}}}}}}}",
        site.s3.endpoint()
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pruned_stream_comes_back_although_a_new_one_has_had_its_name() {
    let site = Site::new("pruned");
    let (fixture, spec) = (&site.fixture, tiered(&site));
    fixture.apply("clicks", &spec);
    fixture.put_text("clicks", "first").await;
    fixture.kubectl(&["delete", CLICKS, "--cascade=foreground"]);
    let first = site.s3.keys("lake").unwrap()[0]["clicks-".len()..][..16].to_owned();

    // GitOps brings the manifest back.
    fixture.apply("clicks", &spec);
    assert!(fixture.texts("clicks").await.is_empty());
    fixture.put_text("clicks", "second").await;
    let waits = format!("{:#}", fixture.deleted("restore", &["--timeout=5"]).unwrap_err());
    assert!(waits.contains("not finished"), "{waits}");
    assert!(fixture.deleted("list", &[]).unwrap().contains("a new resource has the name"));
    fixture.kubectl(&["delete", CLICKS]);
    fixture.apply("clicks", &spec);
    assert_eq!(fixture.texts("clicks").await, ["first"]);
    let is_restored = || Ok((!fixture.deleted("list", &[])?.contains(&first)).then_some(()));
    wait("the end of the restore", READY_MAX, is_restored).unwrap();
    assert!(!fixture.kubectl(&["get", CLICKS, "-o", "yaml"]).contains("leat.dev/restore-volumes:"));

    let listed = fixture.deleted("list", &[]).unwrap();
    let second = listed.lines().nth(1).unwrap().split_whitespace().nth(2).unwrap();
    let has_objects = |id| site.s3.keys("lake").unwrap().iter().any(|key| key.contains(id));
    assert!(has_objects(second) && fixture.is_on_disk("second"));
    fixture.deleted("erase", &[CLICKS]).unwrap();
    fixture.wait_for_volumes(1);
    assert!(!has_objects(second) && has_objects(&first));

    // The restored volume has its own policy again.
    fixture.client.delete_stream().stream_name("clicks").send().await.unwrap();
    fixture.wait_for_volumes(0);
    let is_empty = || {
        Ok((fixture.deleted("list", &[])?.trim() == "No deleted resources are kept.").then_some(()))
    };
    wait("the erasure of the first folder", READY_MAX, is_empty).unwrap();
    assert_eq!(site.s3.keys("lake").unwrap(), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_whose_volume_is_gone_comes_back_from_its_bucket() {
    let site = Site::new("unbacked");
    let fixture = &site.fixture;
    fixture.apply("clicks", &tiered(&site));
    fixture.put_text("clicks", "uploaded").await;
    fixture.kubectl(&["delete", CLICKS]);
    fixture.kubectl(&["delete", "pv", fixture.volumes()[0]["metadata"]["name"].as_str().unwrap()]);
    fixture.deleted("restore", &[CLICKS]).unwrap();
    assert_eq!(fixture.texts("clicks").await, ["uploaded"]);
    assert_eq!(fixture.kubectl(&["get", CLICKS, "-o", "jsonpath={.spec.restoreFrom}"]), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_streams_of_a_pool_are_restored_and_erased_one_by_one() {
    let fixture = Fixture::new("pooled");
    for name in ["clicks", "views", "orders"] {
        fixture.apply(name, "{pool: small}");
        fixture.put_text(name, &format!("record in {name}")).await;
    }
    fixture.kubectl(&["delete", CLICKS, "stream/views", "--cascade=foreground"]);
    // The last stream goes for good, and its pods with it.
    fixture.client.delete_stream().stream_name("orders").send().await.unwrap();
    fixture.kubectl(&["wait", "--for=delete", "pod/small-pool-0", "--timeout=200s"]);
    assert!(!fixture.is_on_disk("record in orders"));

    let page =
        Page::read("docs/deletion.md").replace(" shop", &format!(" {}", fixture.namespace.name()));
    manual::run(&fixture.namespace, "", &[&page.section("Restore a resource")]);
    assert_eq!(fixture.texts("clicks").await, ["record in clicks"]);
    assert!(fixture.is_on_disk("record in views"));
    fixture.deleted("erase", &["stream/views"]).unwrap();
    assert!(!fixture.is_on_disk("record in views"));

    fixture.kubectl(&["delete", CLICKS]);
    manual::run(&fixture.namespace, "", &[&page.section("Erase data now")]);
    fixture.wait_for_volumes(0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pruned_delivery_stream_first_delivers_what_it_has_acknowledged() {
    let fixture = Fixture::with_clicks("drained", 1, "{pool: all}").await;
    let delivery = "{apiVersion: leat.dev/v1alpha1, kind: DeliveryStream, metadata: {name: NAME}, spec: {pool: all, \
        source: {directPut: {shardCount: 2}}, buffering: {intervalSeconds: 900}, destination: {stream: {name: clicks}}}}";
    for name in ["pruned", "deliberate"] {
        fixture.namespace.apply(&delivery.replace("NAME", name)).unwrap();
        fixture.wait_for_condition(&format!("dstream/{name}"), "Ready", &["True"]);
        fixture.aws(&format!(
            "firehose put-record --delivery-stream-name={name} --record=Data={name}"
        ));
    }
    fixture.aws("firehose delete-delivery-stream --delivery-stream-name=deliberate");
    fixture.kubectl(&["delete", "dstream/pruned", "--timeout=100s"]);
    assert_eq!(fixture.texts("clicks").await.concat().trim(), "pruned");
    fixture.kubectl(&[
        "wait",
        "--for=delete",
        "stream/pruned-delivery",
        "stream/deliberate-delivery",
    ]);
    let listed = fixture.deleted("list", &[]).unwrap();
    assert!(listed.lines().count() == 2 && listed.contains("deliverystream/pruned"), "{listed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn data_is_erased_when_its_time_is_over() {
    let fixture = Fixture::with_clicks("expired", 1, "{}").await;
    let uid = fixture.kubectl(&["get", CLICKS, "-o", "jsonpath={.metadata.uid}"]);
    fixture.replace_namespace();
    assert_eq!(fixture.volumes().len(), 1);
    let (cluster, secret) = (&installed().cluster, format!("secret/deleted-{uid}"));
    let state = r#"go-template={{index .data "state.json" | base64decode}}"#;
    let state = cluster.kubectl(&["get", "-n", NAMESPACE, &secret, "-o", state]).unwrap();
    let mut state: Value = serde_json::from_str(&state).unwrap();
    assert_eq!(
        state["expiresMs"].as_u64().unwrap() - state["deletedMs"].as_u64().unwrap(),
        24 * 3_600_000
    );
    state["expiresMs"] = state["deletedMs"].clone();
    let patch = serde_json::json!({"stringData": {"state.json": state.to_string()}}).to_string();
    cluster.kubectl(&["patch", "-n", NAMESPACE, &secret, "-p", &patch]).unwrap();
    fixture.wait_for_volumes(0);
}

//! Bindings are values of the chart, and affect all namespaces.

use e2e::bindings::BindingsExample;
use e2e::cluster::leat::{self, NAMESPACE};
use e2e::cluster::wait;
use e2e::destinations::{ACCESS_KEY, SECRET_KEY, Server};
use e2e::manual::Page;

use super::installation::helm;
use crate::deliveries::{host, python, succeeds};
use crate::{Fixture, READY_MAX, install, installed};

/// Restores the installation for the next test when dropped.
pub(crate) struct ChangedValues;

impl ChangedValues {
    /// Upgrades the installation with a file of values, and waits until only its new pods run.
    pub(crate) fn upgrade(values: &str) -> ChangedValues {
        ChangedValues::upgrade_of("gateway,operator", values)
    }

    /// The same for values that replace only the pods of these components.
    pub(crate) fn upgrade_of(components: &str, values: &str) -> ChangedValues {
        let selector = &format!("app.kubernetes.io/component in ({components})");
        let old_pods = kubectl(&["get", "pods", "-o", "name", "-l", selector]);
        let (changed, chart) = (ChangedValues, leat::chart());
        helm(&[
            "upgrade",
            "leat",
            chart.to_str().unwrap(),
            "--reset-then-reuse-values",
            "--wait",
            "-f",
            values,
        ]);
        for pod in old_pods.lines() {
            kubectl(&["wait", "--for=delete", "--timeout=120s", pod]);
        }
        changed
    }
}

/// Runs kubectl in the namespace of Leat.
fn kubectl(args: &[&str]) -> String {
    installed().cluster.kubectl(&[args, &["-n", NAMESPACE]].concat()).unwrap()
}

impl Drop for ChangedValues {
    fn drop(&mut self) {
        install(&installed().cluster).unwrap();
    }
}

#[test]
fn a_pipeline_of_the_api_needs_only_the_chart_and_another_namespace_gets_nothing_of_it() {
    let (shop, other) = (Fixture::new("shop"), Fixture::new("other"));
    let directory = tempfile::tempdir().unwrap();
    let s3 = Server::s3_at(&directory.path().join("s3"), &host()).unwrap();
    s3.create_bucket("lake");
    let example = BindingsExample::start(directory.path(), &host(), &s3).unwrap();
    let write = |name: &str, text: &str| {
        std::fs::write(directory.path().join(name), text).unwrap();
        directory.path().join(name).display().to_string()
    };
    kubectl(&["apply", "-f", &write("secret.yaml", &example.secret)]);
    let own = example.values.replace("[shop, shop-*]", &format!("[{}]", shop.namespace.name()));
    let shared =
        "- {namespaces: ['*'], buckets: [{names: [shared], endpoint: 'http://127.0.0.1:1'}]}";
    let values = write("values.yaml", &format!("{own}\n{shared}\n"));
    let _changed = ChangedValues::upgrade(&values);

    for (fixture, args) in
        [(&shop, &["parquet", "python"][..]), (&shop, &["limits"]), (&other, &["stranger"])]
    {
        let mut script = python(fixture, "delivery/bound_pipelines.py");
        script
            .env("AWS_ENDPOINT_URL_S3", s3.endpoint())
            .env("AWS_ENDPOINT_URL_GLUE", example.glue.endpoint());
        succeeds(script.args(args).spawn().unwrap());
    }
    shop.wait_for_condition("dstream/python", "Ready", &["True"]);
    shop.wait_for_condition(
        "dstream/no-bucket",
        "Ready",
        &["False DestinationFails", "NoSuchBucket"],
    );

    let manifest = "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {name: to-lake}\n\
        spec: {source: {stream: {name: any}}, destination: {s3: {bucket: lake}}}";
    other.namespace.apply(manifest).unwrap();
    other.wait_for_condition(
        "dstream/to-lake",
        "Degraded",
        &["True", "bucket lake has no binding"],
    );
    let manifest = "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {name: secret}\n\
        spec: {backup: {s3: {bucket: shared}}, destination: {httpEndpoint: \
        {url: 'http://127.0.0.1:1/collect', accessKeyRef: {name: prod-collector, key: api_key}}}}";
    other.namespace.apply(manifest).unwrap();
    let missing = "there is no entry api_key in Secret prod-collector";
    other.wait_for_condition("dstream/secret", "Ready", &["False", missing]);
    let copies = r#"go-template={{range .items}}{{with index .data "bound-secrets.json"}}{{base64decode .}}{{end}}{{end}}"#;
    assert_eq!(other.kubectl(&["get", "secrets", "-o", copies]), "{}{}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_default_bucket_of_the_chart_serves_existing_streams_and_warm_storage() {
    let fixture = Fixture::with_clicks("tiered", 1, "{pool: all}").await;
    fixture.apply("views", "{pool: all}");
    let directory = tempfile::tempdir().unwrap();
    let s3 = Server::s3_at(&directory.path().join("s3"), &host()).unwrap();
    s3.create_bucket("lake");
    let run = |args: &[&str]| {
        let mut script = python(&fixture, "streams/tiered_records.py");
        script.args([args[0], "clicks"]).arg(directory.path().join("acknowledged"));
        succeeds(script.args(&args[1..]).spawn().unwrap());
    };
    run(&["put", "8"]);

    let literals =
        [format!("--from-literal=id={ACCESS_KEY}"), format!("--from-literal=secret={SECRET_KEY}")];
    kubectl(&["create", "secret", "generic", "records", &literals[0], &literals[1]]);
    let page =
        Page::read("docs/tiered-storage.md").replace("http://minio.storage:9000", &s3.endpoint());
    let values =
        page.code("yaml").nth(1).unwrap().replace("localHours: 6", "localBytesPerShard: 1048576");
    let file = directory.path().join("values.yaml");
    std::fs::write(&file, values.replace("leat-records", "lake")).unwrap();
    let _changed = ChangedValues::upgrade(file.to_str().unwrap());

    let key = wait("an object", READY_MAX, || {
        Ok(s3.keys("lake")?.into_iter().find(|key| key.ends_with(".pack")))
    })
    .unwrap();
    assert!(key.starts_with(&format!("{}/clicks-", fixture.namespace.name())), "{key}");
    // Records leave the disk some time after their object exists.
    wait("a read from the bucket", READY_MAX, || {
        run(&["check"]);
        Ok((!fixture.metrics("all-pool-0")?.contains("leat_tier_downloaded_bytes_total 0"))
            .then_some(()))
    })
    .unwrap();
    fixture.kubectl(&["delete", "stream/clicks", "--timeout=200s"]);
    fixture.deleted("erase", &[]).unwrap();
    let is_root_of_views = |key: &String| key.contains("/views-") && key.ends_with(".root");
    let keys = s3.keys("lake").unwrap();
    assert!(keys.iter().all(is_root_of_views), "{keys:?}");

    let table = "{apiVersion: leat.dev/v1alpha1, kind: LeaseTable, metadata: {name: leases}, spec: {pool: all, \
        partitionKey: {name: id, type: String}}}";
    let has_copy = || anyhow::Ok(e2e::roots::has_table(&s3.keys("lake")?, "leases", 0));
    fixture.namespace.apply(table).unwrap();
    wait("the copy of the table", READY_MAX, || Ok(has_copy()?.then_some(()))).unwrap();
    fixture.erase("leasetable/leases");
    wait("the deletion of the copy", READY_MAX, || Ok((!has_copy()?).then_some(()))).unwrap();

    let app = "{apiVersion: leat.dev/v1alpha1, kind: AnalyticsApp, metadata: {name: sums}, spec: {runtime: SQL, sql: {code: \
        'CREATE STREAM O (N INT); CREATE PUMP P AS INSERT INTO O SELECT STREAM N FROM I_001;', inputs: [{namePrefix: I, \
        stream: {name: views}, schema: {format: {csv: {}}, columns: [{name: 'N', sqlType: INT}]}}]}}}";
    let has_state =
        || anyhow::Ok(s3.keys("lake")?.iter().any(|key| key.contains("/analytics/sums-")));
    fixture.namespace.apply(app).unwrap();
    wait("the copy of the state", READY_MAX, || Ok(has_state()?.then_some(()))).unwrap();
    fixture.erase("aapp/sums");
    wait("the deletion of the state", READY_MAX, || Ok((!has_state()?).then_some(()))).unwrap();

    let video = "{apiVersion: leat.dev/v1alpha1, kind: VideoStream, metadata: {name: archive}, spec: {pool: all, \
        retentionHours: 1, retentionSizeMiB: 64, warmStorage: {}, encryption: {keyId: alias/aws/kinesis}}}";
    fixture.namespace.apply(video).unwrap();
    fixture.kubectl(&["wait", "--for=condition=Ready", "videostream/archive", "--timeout=300s"]);
    for step in ["send", "read"] {
        let mut script = python(&fixture, "video/video_warm_storage.py");
        script.args([&installed().endpoint, step]).env("AWS_ENDPOINT_URL_S3", s3.endpoint());
        succeeds(script.spawn().unwrap());
    }
    let key = s3.keys("lake").unwrap().into_iter().rfind(|key| !is_root_of_views(key)).unwrap();
    assert!(key.starts_with(fixture.namespace.name()) && key.ends_with(".encrypted"), "{key}");
}

//! Bindings are values of the chart, and affect all namespaces.

use e2e::bindings::BindingsExample;
use e2e::cluster::leat::{self, NAMESPACE};
use e2e::destinations::Server;

use super::installation::helm;
use crate::deliveries::{host, python, succeeds};
use crate::{Fixture, install, installed};

/// Restores the installation for the next test when dropped.
struct ChangedValues;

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
    let kubectl =
        |args: &[&str]| installed().cluster.kubectl(&[args, &["-n", NAMESPACE]].concat()).unwrap();
    kubectl(&["apply", "-f", &write("secret.yaml", &example.secret)]);
    let own = example.values.replace("[shop, shop-*]", &format!("[{}]", shop.namespace.name()));
    let shared =
        "- {namespaces: ['*'], buckets: [{names: [shared], endpoint: 'http://127.0.0.1:1'}]}";
    let values = write("values.yaml", &format!("{own}\n{shared}\n"));
    let old_pods = kubectl(&[
        "get",
        "pods",
        "-o",
        "name",
        "-l",
        "app.kubernetes.io/component in (gateway,operator)",
    ]);
    let _changed = ChangedValues;
    helm(&[
        "upgrade",
        "leat",
        leat::chart().to_str().unwrap(),
        "--reset-then-reuse-values",
        "--wait",
        "-f",
        &values,
    ]);
    for pod in old_pods.lines() {
        kubectl(&["wait", "--for=delete", "--timeout=120s", pod]);
    }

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
    let copies = r#"go-template={{range .items}}{{with index .data "bound-secrets.json"}}{{base64decode .}}{{end}}{{end}}"#;
    assert_eq!(other.kubectl(&["get", "secrets", "-o", copies]), "{}{}");
}

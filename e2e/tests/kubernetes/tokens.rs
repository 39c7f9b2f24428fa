//! Temporary keys from tokens of Kubernetes.

use e2e::cluster::wait;
use e2e::manual::Page;
use serde_json::Value;

use crate::deliveries::{python, succeeds};
use crate::load::read_all;
use crate::{Fixture, READY_MAX, installed, manual};

#[tokio::test(flavor = "multi_thread")]
async fn keys_have_the_permissions_of_their_token_and_end_with_it() {
    let (fixture, cluster) = (Fixture::with_clicks("tokens", 1, "{}").await, &installed().cluster);
    let mut script = python(&fixture, "platform/tokens.py");
    script.env("KUBECONFIG", cluster.kubeconfig()).arg(cluster.kubectl_command().get_program());
    script.args([fixture.namespace.name(), &cluster.token_of_person().unwrap()]);
    succeeds(script.arg(cluster.token_signing_key()).spawn().unwrap());
}

/// The pod of the manual for Python or for Java.
fn pod(page: &Page, name: &str, command: &[&str], namespace: &str) -> Value {
    let parse =
        |page: &Page| -> Value { serde_yaml::from_str(page.code("yaml").next().unwrap()).unwrap() };
    let mut pod = parse(page);
    pod["metadata"]["name"] = name.into();
    if name == "java" {
        let section = Page::read("docs/production.md")
            .section("3. Run the application without a static key")
            .replace("billing", "producer");
        pod["spec"] = parse(&section.replace("shop", namespace))["spec"]["template"]["spec"].take();
        pod["spec"]["restartPolicy"] = "Never".into();
    }
    manual::use_programs_of_this_machine(&mut pod["spec"], command);
    pod
}

#[tokio::test(flavor = "multi_thread")]
async fn pods_with_boto3_and_java_write_with_only_a_projected_token() {
    let fixture = Fixture::with_clicks("projected", 1, "{}").await;
    let page = manual::service_account(&fixture.namespace);
    manual::run(&fixture.namespace, "", &[&page]);
    let e2e = env!("CARGO_MANIFEST_DIR");
    let python = format!("{e2e}/.venv/bin/python");
    let java = e2e::destinations::java_home().unwrap().join("bin/java");
    let put = "import boto3; boto3.client('kinesis').put_record(StreamName='clicks', PartitionKey='k', Data='boto3')";
    let classes = "clients/sdk/web-identity/target/classes:clients/sdk/web-identity/target/lib/*";
    for (name, command) in [
        ("boto3", &[&python, "-c", put][..]),
        ("java", &[java.to_str().unwrap(), "-cp", classes, "PutOne"]),
    ] {
        let pod = pod(&page, name, command, fixture.namespace.name());
        fixture.namespace.apply(&pod.to_string()).unwrap();
        let end = wait("the end of the pod", READY_MAX, || {
            let end = fixture.kubectl(&[
                "get",
                "pod",
                name,
                "-o",
                "jsonpath={.status.containerStatuses[0].state.terminated}",
            ]);
            Ok(Some(end).filter(|end| !end.is_empty()))
        });
        let end = end.unwrap();
        assert!(end.contains("Completed"), "{end}\n{}", fixture.kubectl(&["logs", name]));
    }
    assert_eq!(read_all(&fixture.client, "clicks").await, ["probe:0", "boto3", "java"]);
}

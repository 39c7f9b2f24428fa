//! The defaults of the chart that the other tests turn off: TLS for all clients, and replicas by the number of nodes.

use std::process::Command;

use e2e::cluster::leat::NAMESPACE;
use e2e::cluster::wait;

use super::bindings::ChangedValues;
use super::installation::kubectl;
use crate::load::read_all;
use crate::{Fixture, READY_MAX, config, installed};

/// The body of the response and its status, or curl's error.
fn get(arguments: &[&str]) -> String {
    let mut curl = Command::new("curl");
    curl.args(["-sS", "--max-time", "10", "--noproxy", "*", "--write-out", " %{http_code}"]);
    let output = curl.args(arguments).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_forwarded_port_works_without_tls_and_a_single_replica_is_reported() {
    let (cluster, directory) = (&installed().cluster, tempfile::tempdir().unwrap());
    let [values, trusted] = ["values.yaml", "ca.crt"].map(|name| directory.path().join(name));
    let defaults = "{tls: {allowPlainText: false, extraNames: [leat.example]}, defaultReplicas: 0}";
    std::fs::write(&values, defaults).unwrap();
    let _changed = ChangedValues::upgrade(values.to_str().unwrap());
    let mut fixture = Fixture::new("defaults");

    // The namespace has no resource yet.
    let authority = wait("the authority in the namespace", READY_MAX, || {
        let path = r"jsonpath={.data.ca\.crt}";
        fixture.namespace.kubectl(&["get", "configmap/leat-root-ca.crt", "-o", path]).map(Some)
    });
    std::fs::write(&trusted, authority.unwrap()).unwrap();
    let service = installed().endpoint.replace("http://", "::");
    let with_tls =
        |url: &str| get(&["--cacert", trusted.to_str().unwrap(), "--connect-to", &service, url]);
    for name in ["leat.leat-system", "localhost", "127.0.0.1"] {
        assert_eq!(with_tls(&format!("https://{name}/readyz")), "ok\n 200", "{name}");
    }
    let metrics = with_tls("https://leat.leat-system/metrics");
    assert!(metrics.contains("their own port") && metrics.ends_with(" 404"), "{metrics}");
    let gateways = "--selector=app.kubernetes.io/component=gateway";
    let gateway = kubectl(&["get", "pods", gateways, "-o", "jsonpath={.items[0].status.podIP}"]);
    assert!(get(&[&format!("http://{gateway}:8080/metrics")]).ends_with("# EOF\n 200"));

    let refused = fixture.client.list_streams().send().await.unwrap_err().into_service_error();
    assert!(format!("{refused:?}").contains("needs TLS"), "{refused:?}");
    let forward = cluster.port_forward(NAMESPACE, "service/leat", 4567).unwrap();
    let forwarded = config(&fixture.key, &format!("http://{}", forward.address()));
    fixture.client = aws_sdk_kinesis::Client::from_conf(forwarded.build());
    fixture.apply("clicks", "{pods: {nodeSelector: {kubernetes.io/hostname: node-1}}}");
    fixture.wait_for_put("clicks").await;
    assert_eq!(read_all(&fixture.client, "clicks").await, ["probe:0"]);
    fixture.wait_for_condition("stream/clicks", "Degraded", &["False", "has one replica"]);

    // The kubelet takes up to a minute to replace the certificate of a running gateway.
    wait("the added name", READY_MAX, || {
        Ok((with_tls("https://leat.example/readyz") == "ok\n 200").then_some(()))
    })
    .unwrap();
}

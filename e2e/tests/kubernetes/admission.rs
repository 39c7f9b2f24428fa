//! The AWS APIs and the operator agree on what is valid.

use crate::deliveries::{python, succeeds};
use crate::{Fixture, installed};

const RESOURCES: &str = "
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {name: gate}
spec: {retentionHours: 24, pool: all}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: direct}
spec: {pool: all, destination: {s3: {bucket: lake, endpoint: 'http://127.0.0.1:9'}}}
";

#[tokio::test(flavor = "multi_thread")]
async fn whatever_an_api_accepts_the_operator_accepts() {
    let fixture = Fixture::with_clicks("admission", 1, "{pool: all}").await;
    // The operator needs no pods for its verdict, and no pod may call the random destinations.
    fixture.kubectl(&["create", "quota", "none", "--hard=pods=1,persistentvolumeclaims=1"]);
    fixture.kubectl(&["wait", "--for=jsonpath={.status.used.pods}=1", "quota/none"]);
    fixture.namespace.apply(RESOURCES).unwrap();
    let active = "--for=jsonpath={.status.phase}=ACTIVE";
    fixture.kubectl(&["wait", active, "videostream/gate", "dstream/direct", "--timeout=300s"]);
    let (cluster, mut requests) =
        (&installed().cluster, python(&fixture, "platform/random_requests.py"));
    requests.args([&installed().endpoint, &e2e::repetitions(4, 40).to_string()]);
    requests.arg(cluster.kubectl_command().get_program()).args(["-n", fixture.namespace.name()]);
    succeeds(requests.env("KUBECONFIG", cluster.kubeconfig()).spawn().unwrap());
}

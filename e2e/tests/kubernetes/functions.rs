//! Functions that a stream triggers.

use e2e::cluster::leat::access_key;

use crate::Fixture;
use crate::deliveries::{host, python, succeeds};

#[tokio::test(flavor = "multi_thread")]
async fn lambdas_api_and_kubectl_manage_the_same_mappings() {
    let fixture = Fixture::with_clicks("functions", 1, "{shardCount: 1, pool: all}").await;
    let (host, port) = (host(), e2e::free_port().unwrap().to_string());
    let manifests = format!(
        "apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: count}}
spec:
  source: {{stream: {{name: clicks, startingPosition: TRIM_HORIZON}}}}
  destination: {{function: {{url: 'http://{host}:{port}/count'}}}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{name: without-records}}
rules: [{{apiGroups: [leat.dev], resources: [deliverystreams], verbs: [create, update]}}]"
    );
    fixture.namespace.apply(&manifests).unwrap();
    let key = access_key(&fixture.namespace, "limited", "Role/without-records").unwrap();
    fixture.apply("failures", "{shardCount: 1, pool: all}");
    fixture.wait_for_put("failures").await;
    fixture.wait_for_condition("dstream/count", "Degraded", &["True", "connection failed"]);
    let mut script = python(&fixture, "functions/on_kubernetes.py");
    succeeds(script.args([host, port, key.id, key.secret]).spawn().unwrap());
    assert_eq!(fixture.kubectl(&["get", "dstream", "-o", "name"]), "");
}

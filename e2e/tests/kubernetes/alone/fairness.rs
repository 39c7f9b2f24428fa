//! No client can stop the others at a gateway. Its memory limit is a value of the chart.

use e2e::cluster::leat::NAMESPACE;
use e2e::fairness::{Server, check, streams_yaml};

use super::bindings::ChangedValues;
use crate::{Fixture, installed};

#[tokio::test(flavor = "multi_thread")]
async fn ordinary_clients_get_every_answer_beside_clients_that_stall_trickle_or_flood() {
    let values = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&values, "gateway: {replicas: 1, resources: {limits: {memory: 256Mi}}}")
        .unwrap();
    let _changed = ChangedValues::upgrade_of("gateway", values.path().to_str().unwrap());
    let fixture = Fixture::new("fairness");
    let limit = "spec: {pods: {resources: {limits: {memory: 256Mi}}}, ";
    fixture.namespace.apply(&streams_yaml().replace("spec: {", limit)).unwrap();
    fixture.kubectl(&["wait", "--for=condition=Ready", "streams", "--all", "--timeout=300s"]);

    let address = installed().endpoint.trim_start_matches("http://").to_owned();
    check(&Server { address, key: fixture.key.clone() }).await;
    for namespace in [NAMESPACE, fixture.namespace.name()] {
        let get = ["get", "pods", "-n", namespace, "-o", "jsonpath={..restartCount}"];
        let restarts = installed().cluster.kubectl(&get).unwrap();
        assert!(restarts.split(' ').all(|count| count == "0"), "{namespace}: {restarts}");
    }
}

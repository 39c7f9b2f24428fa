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

    // The operator can have been restarted by the outage of an earlier test.
    let restarted = || {
        [NAMESPACE, fixture.namespace.name()].map(|namespace| {
            let ids = "jsonpath={..lastState.terminated.containerID}";
            installed().cluster.kubectl(&["get", "pods", "-n", namespace, "-o", ids]).unwrap()
        })
    };
    let (before, address) = (restarted(), installed().endpoint.replace("http://", ""));
    check(&Server { address, key: fixture.key.clone() }).await;
    for (before, after) in before.iter().zip(restarted()) {
        assert!(after.split_whitespace().all(|id| before.contains(id)), "{before} | {after}");
    }
}

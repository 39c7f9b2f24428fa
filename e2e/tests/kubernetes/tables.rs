//! Lease tables as resources.

use crate::Fixture;
use crate::alone::installation::kubectl;
use crate::deliveries::{python, succeeds};

pub(crate) const POOL: &str = "lease-tables-pool";

impl Fixture {
    /// Creates a table with three replicas, and waits for them.
    pub(crate) fn apply_table(&self, name: &str, key: &str, pool: &str) {
        let spec =
            format!("{{partitionKey: {{name: {key}, type: String}}, replicas: 3, pool: {pool}}}");
        let table = format!(
            "{{apiVersion: leat.dev/v1alpha1, kind: LeaseTable, metadata: {{name: {name}}}, spec: {spec}}}"
        );
        self.namespace.apply(&table).unwrap();
        self.wait_for_condition(&format!("leasetable/{name}"), "Ready", &["True"]);
        self.wait_for_replicas(&format!("{name}-lease-table"), 3);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_of_the_api_is_a_resource_that_shares_pods() {
    let fixture = Fixture::with_clicks("tables", 1, "{shardCount: 1, pool: lease-tables}").await;
    let run =
        |step| succeeds(python(&fixture, "tables/boto3_tables.py").arg(step).spawn().unwrap());
    run("before");
    let table = fixture.kubectl(&["get", "leasetables", "-o", "name"]);
    let table = table.trim();
    fixture.wait_for_condition(table, "Ready", &["True"]);
    assert_eq!(
        fixture.kubectl(&[
            "get",
            table,
            "-o",
            "jsonpath={.spec.tableName} {.spec.indexes[0].name}"
        ]),
        "Order_Counter owners"
    );
    assert_eq!(fixture.client.list_streams().send().await.unwrap().stream_names, ["clicks"]);
    let patch =
        ["patch", table, "--type=merge", "-p", r#"{"spec": {"partitionKey": {"type": "Number"}}}"#];
    assert!(
        format!("{:#}", fixture.namespace.kubectl(&patch).unwrap_err())
            .contains("cannot be changed")
    );

    let pod = fixture.kubectl(&["get", "pods", "-o", "jsonpath={.items[*].metadata.name}"]);
    assert_eq!(pod, format!("{POOL}-0"));
    fixture.kubectl(&["delete", "pod", &pod]);
    fixture.wait_for_put("clicks").await;
    run("after");
}

#[tokio::test(flavor = "multi_thread")]
async fn all_gateways_know_the_lag_of_consumers() {
    let fixture = Fixture::with_clicks("lag", 1, "{shardCount: 1, pool: lease-tables}").await;
    let mut command = python(&fixture, "tables/lag.py");
    let gateways = "--selector=app.kubernetes.io/component=gateway";
    let gateway = kubectl(&["get", "pods", gateways, "-o", "jsonpath={.items[0].status.podIP}"]);
    command.env("LEAT_METRICS_URL", format!("http://{gateway}:8080/metrics"));
    command.env("LEAT_PROGRAM", e2e::program()).args(["fan_out", "running", "metrics"]);
    succeeds(command.spawn().unwrap());
}

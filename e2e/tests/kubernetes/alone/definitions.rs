//! The deletion of the resource definitions, which deletes the resources of all namespaces.

use e2e::cluster::leat;

use super::installation::kubectl;
use crate::deliveries::{python, succeeds};
use crate::replication::restores::wait_for_all;
use crate::{Fixture, installed};

#[tokio::test(flavor = "multi_thread")]
async fn streams_and_tables_come_back_after_their_definitions_were_deleted() {
    let fixture = Fixture::with_clicks("definitions", 2, "{shardCount: 2}").await;
    let table =
        |step| succeeds(python(&fixture, "tables/boto3_tables.py").arg(step).spawn().unwrap());
    table("before");
    let before = fixture.records("clicks");
    // The table stays, and loses only the stream with its items.
    kubectl(&["delete", "crd/streams.leat.dev", "--timeout=300s"]);
    let chart = leat::chart();
    let upgrade =
        ["upgrade", "leat", chart.to_str().unwrap(), "--reuse-values", "-n", leat::NAMESPACE];
    installed().cluster.helm(&upgrade).unwrap();
    fixture.deleted("restore", &["stream/clicks"]).unwrap();
    wait_for_all(&fixture);
    assert!(fixture.records("clicks") == before);
    table("after");
}

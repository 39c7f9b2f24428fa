//! SQL applications as resources: their results are complete, even when pods are killed.

use std::collections::BTreeSet;
use std::time::Duration;

use e2e::cluster::wait;

use crate::load::{Load, read_all};
use crate::{Fixture, READY_MAX};

/// The time limit for all results after the last record. It includes the start of a pod.
const RESULTS_MAX: Duration = READY_MAX;
/// Copies each record, and counts them in windows of two seconds.
const APPLICATION: &str = r#"
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: counts}
spec:
  runtime: SQL
  storage: {size: 100Mi}
  sql:
    code: |
      CREATE STREAM "COPIES" ("text" VARCHAR(32));
      CREATE PUMP "P1" AS INSERT INTO "COPIES" SELECT STREAM "text" FROM "IN_001";
      CREATE STREAM "COUNTS" ("time" TIMESTAMP, "n" BIGINT);
      CREATE PUMP "P2" AS INSERT INTO "COUNTS" SELECT STREAM ROWTIME, COUNT(*) FROM "IN_001"
        GROUP BY STEP("IN_001".ROWTIME BY INTERVAL '2' SECOND);
    inputs:
      - {namePrefix: IN, stream: {name: clicks}, startingPosition: TRIM_HORIZON,
         schema: {format: {csv: {}}, columns: [{name: text, sqlType: VARCHAR(32)}]}}
    outputs:
      - {name: COPIES, stream: {name: copies}, format: CSV}
      - {name: COUNTS, stream: {name: totals}, format: CSV}
"#;

#[tokio::test(flavor = "multi_thread")]
async fn results_are_complete_although_pods_are_killed() {
    let fixture = Fixture::with_clicks("analytics", 2, "{shardCount: 2}").await;
    for stream in ["copies", "totals"] {
        fixture.apply(stream, "{shardCount: 1, pool: results}");
    }
    fixture.namespace.apply(APPLICATION).unwrap();
    fixture.kubectl(&["wait", "--for=condition=Ready", "aapp/counts", "--timeout=300s"]);
    let load = Load::start(&fixture.client, "clicks", 8);
    for pod in ["counts-analytics-0", "clicks-stream-0", "counts-analytics-0"] {
        tokio::time::sleep(Duration::from_secs(3)).await;
        fixture.delete_pod(pod);
    }
    tokio::time::sleep(Duration::from_secs(3)).await;
    let report = load.finish().await;
    assert!(100 < report.total(), "{report:?}");
    report.check(&fixture.client, "clicks").await;

    let source = read_all(&fixture.client, "clicks").await;
    let distinct = |rows: Vec<String>| -> BTreeSet<String> {
        rows.iter().map(|row| row.trim_end().to_owned()).collect()
    };
    let count = |row: &String| row.rsplit_once(',')?.1.parse::<usize>().ok();
    let deadline = tokio::time::Instant::now() + RESULTS_MAX;
    loop {
        // After a crash, the results of the last moments can arrive twice.
        let copies = distinct(read_all(&fixture.client, "copies").await);
        let totals = distinct(read_all(&fixture.client, "totals").await);
        let counted: usize = totals.iter().filter_map(count).sum();
        if copies == distinct(source.clone()) && counted == source.len() {
            break;
        }
        assert!(
            tokio::time::Instant::now() < deadline,
            "{} records, {} copies, {counted} counted: {totals:?}",
            source.len(),
            copies.len()
        );
        tokio::time::sleep(Duration::from_secs(1)).await;
    }

    let path = "jsonpath={.status.phase} {.status.progress.pod} {.status.applicationVersion}";
    wait("the status of the running application", READY_MAX, || {
        let status = fixture.kubectl(&["get", "aapp", "counts", "-o", path]);
        anyhow::ensure!(status == "RUNNING counts-analytics-0 1", "{status}");
        Ok(Some(()))
    })
    .unwrap();
    let stop = r#"{"spec": {"state": "Stopped"}}"#;
    fixture.kubectl(&["patch", "aapp", "counts", "--type=merge", "-p", stop]);
    let pods = ["get", "pods,pvc", "-o", "name"];
    wait("the pod of a stopped application to go", READY_MAX, || {
        let names = fixture.kubectl(&pods);
        Ok((!names.contains("pod/counts") && names.contains("data-counts")).then_some(()))
    })
    .unwrap();
    fixture.kubectl(&["delete", "aapp", "counts"]);
    wait("the volume of a deleted application to go", READY_MAX, || {
        Ok((!fixture.kubectl(&pods).contains("data-counts")).then_some(()))
    })
    .unwrap();
}

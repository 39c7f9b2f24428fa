//! SQL applications as resources: their results are complete, even when pods are killed.

use std::collections::BTreeSet;
use std::time::Duration;

use e2e::cluster::wait;
use rand::RngExt;
use serde_json::{Value, json};

use crate::deliveries::{Site, python, succeeds};
use crate::load::{Load, read_all};
use crate::{Fixture, READY_MAX};

/// The time limit for all results after the last record. It includes the start of a pod.
const RESULTS_MAX: Duration = READY_MAX;
const RESULTS: [&str; 4] = ["copies", "totals", "pairs", "scores"];
/// Copies each record, counts them in windows of two seconds, joins them with the last ones, and scores them.
const APPLICATION: &str = r#"
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: NAME}
spec:
  runtime: SQL
  storage: {size: 100Mi}
  checkpointing: {intervalSeconds: 1, minPauseSeconds: 0}
  sql:
    code: |
      CREATE STREAM "copies" ("text" VARCHAR(32));
      CREATE PUMP "P1" AS INSERT INTO "copies" SELECT STREAM "text" FROM "IN_001";
      CREATE STREAM "totals" ("time" TIMESTAMP, "n" BIGINT);
      CREATE PUMP "P2" AS INSERT INTO "totals" SELECT STREAM ROWTIME, COUNT(*) FROM "IN_001"
        GROUP BY STEP("IN_001".ROWTIME BY INTERVAL '2' SECOND);
      CREATE STREAM "pairs" ("one" VARCHAR(32), "other" VARCHAR(32));
      CREATE PUMP "P3" AS INSERT INTO "pairs" SELECT STREAM a."text", b."text"
        FROM "IN_001" OVER (ROWS 1 PRECEDING) AS a JOIN "IN_001" OVER (ROWS 1 PRECEDING) AS b ON a."text" < b."text";
      CREATE STREAM "scores" ("text" VARCHAR(32), "score" DOUBLE);
      CREATE PUMP "P4" AS INSERT INTO "scores" SELECT STREAM "text", ANOMALY_SCORE FROM TABLE(RANDOM_CUT_FOREST(
        CURSOR(SELECT STREAM "text", CAST(SUBSTRING("text" FROM 3) AS DOUBLE) AS x FROM "IN_001"), 5, 32));
    inputs:
      - {namePrefix: IN, stream: {name: clicks}, startingPosition: TRIM_HORIZON,
         schema: {format: {csv: {}}, columns: [{name: text, sqlType: VARCHAR(32)}]}}
    outputs:
"#;

/// Starts the application with streams of its own.
pub(crate) fn start(fixture: &Fixture, name: &str) {
    let mut yaml = APPLICATION.replace("NAME", name);
    for result in RESULTS {
        fixture.apply(&format!("{name}-{result}"), "{shardCount: 1, pool: results}");
        yaml.push_str(&format!(
            "      - {{name: {result}, stream: {{name: {name}-{result}}}, format: CSV}}\n"
        ));
    }
    fixture.namespace.apply(&yaml).unwrap();
    fixture.kubectl(&["wait", "--for=condition=Ready", &format!("aapp/{name}"), "--timeout=300s"]);
}

/// Waits until the pod of the application has begun to run, and returns its log.
fn wait_for_start(fixture: &Fixture) -> String {
    let log = || {
        let log = fixture.namespace.kubectl(&["logs", "counts-analytics-0"])?;
        Ok(log.contains("running applications").then_some(log))
    };
    wait("the pod of the application", READY_MAX, log).unwrap()
}

/// The first application adds the price from a ConfigMap and writes to a delivery stream, which the second one reads.
const CHAIN: &str = r#"
apiVersion: v1
kind: ConfigMap
metadata: {name: prices}
data: {all: "probe:0,7"}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: first}
spec:
  runtime: SQL
  pool: chain
  sql:
    code: |
      CREATE STREAM O (PRICE INT);
      CREATE PUMP P AS INSERT INTO O SELECT STREAM PRICE FROM IN_001 JOIN PRICES ON IN_001.ITEM = PRICES.ITEM;
    inputs:
      - {namePrefix: IN, stream: {name: clicks}, startingPosition: TRIM_HORIZON,
         schema: {format: {csv: {}}, columns: [{name: ITEM, sqlType: VARCHAR(9)}]}}
    referenceDataSources:
      - {tableName: PRICES, configMap: {name: prices, key: all},
         schema: {format: {csv: {}}, columns: [{name: ITEM, sqlType: VARCHAR(9)}, {name: PRICE, sqlType: INTEGER}]}}
    outputs: [{name: O, deliveryStream: {name: archive}, format: CSV}]
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: second}
spec:
  runtime: SQL
  pool: chain
  sql:
    code: CREATE STREAM O (PRICE INT); CREATE PUMP P AS INSERT INTO O SELECT STREAM 2 * PRICE FROM IN_001;
    inputs:
      - {namePrefix: IN, deliveryStream: {name: archive}, startingPosition: TRIM_HORIZON,
         schema: {format: {csv: {}}, columns: [{name: PRICE, sqlType: INTEGER}]}}
    outputs: [{name: O, stream: {name: doubled}, format: CSV}]
"#;

/// Waits until `counts` has all results of the undisturbed application `whole`. Returns the records.
async fn wait_for_equal_results(fixture: &Fixture) -> Vec<String> {
    let source = read_all(&fixture.client, "clicks").await;
    // After a crash, the results of the last moments can arrive twice.
    let distinct = |rows: Vec<String>| -> BTreeSet<String> {
        rows.iter().map(|row| row.trim_end().to_owned()).collect()
    };
    let count = |row: &String| row.rsplit_once(',')?.1.parse::<usize>().ok();
    let deadline = tokio::time::Instant::now() + RESULTS_MAX;
    // The last window ends after all other results.
    for result in ["totals", "copies", "pairs", "scores"] {
        loop {
            let killed = distinct(read_all(&fixture.client, &format!("counts-{result}")).await);
            let whole = distinct(read_all(&fixture.client, &format!("whole-{result}")).await);
            let is_complete = match result {
                "totals" => whole.iter().filter_map(count).sum::<usize>() == source.len(),
                "copies" => whole == distinct(source.clone()),
                _ => source.len() / 2 < whole.len(),
            };
            if is_complete && killed == whole {
                break;
            }
            let different: Vec<&String> = killed.symmetric_difference(&whole).take(9).collect();
            let is_in_time = tokio::time::Instant::now() < deadline;
            assert!(
                is_in_time,
                "{result}: {} for {} records; different: {different:?}",
                whole.len(),
                source.len()
            );
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
    source
}

#[tokio::test(flavor = "multi_thread")]
async fn results_are_complete_although_pods_are_killed() {
    let fixture = Fixture::with_clicks("analytics", 2, "{shardCount: 2}").await;
    start(&fixture, "counts");
    start(&fixture, "whole");
    let load = Load::start(&fixture.client, "clicks", 8);
    let (kills, mut restored) = (e2e::repetitions(2, 50), 0);
    let mut random = e2e::seeded_rng(11);
    for kill in 0..kills {
        wait_for_start(&fixture);
        tokio::time::sleep(Duration::from_millis(random.random_range(100..2_500))).await;
        restored += u32::from(wait_for_start(&fixture).contains("continues from its checkpoint"));
        fixture.delete_pod("counts-analytics-0");
        if kill == 0 {
            fixture.delete_pod("clicks-stream-0");
        }
    }
    tokio::time::sleep(Duration::from_secs(3)).await;
    let report = load.finish().await;
    assert!(100 < report.total(), "{report:?}");
    report.check(&fixture.client, "clicks").await;
    assert!(kills / 3 <= restored, "{restored} starts from a checkpoint");

    let source = wait_for_equal_results(&fixture).await;
    eprintln!(
        "{} records, {kills} pods deleted, {restored} starts from a checkpoint",
        source.len()
    );
    fixture.kubectl(&["delete", "aapp", "whole", "--wait=false"]);

    let take = r#"{"spec": {"snapshots": {"take": "last"}}}"#;
    fixture.kubectl(&["patch", "aapp", "counts", "--type=merge", "-p", take]);
    let path = "jsonpath={.status.phase} {.status.progress.pod} {.status.applicationVersion} {.status.progress.snapshots[*].name} \
        {.status.progress.watermark} {.status.progress.lastCheckpointTime}";
    wait("the status of the running application", READY_MAX, || {
        let status = fixture.kubectl(&["get", "aapp", "counts", "-o", path]);
        let times = status.strip_prefix("RUNNING counts-analytics-0 1 last ");
        anyhow::ensure!(times.is_some_and(|times| times.matches('Z').count() == 2), "{status}");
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

#[tokio::test(flavor = "multi_thread")]
async fn an_application_that_lost_its_volume_waits_for_a_reset() {
    let fixture = Fixture::with_clicks("lost-volume", 1, "{shardCount: 1}").await;
    start(&fixture, "counts");
    let wait_for_progress = |field: &str, wanted: &str| {
        let path = format!("jsonpath={{.status.progress.{field}}}");
        wait(field, READY_MAX, || {
            let value = fixture.kubectl(&["get", "aapp", "counts", "-o", &path]);
            anyhow::ensure!(value.contains(wanted), "{value}");
            Ok(Some(()))
        })
        .unwrap();
    };
    wait_for_progress("deliveredUntil", "Z");
    fixture.kubectl(&["delete", "pvc", "data-counts-analytics-0", "--wait=false"]);
    fixture.kubectl(&["delete", "pod", "counts-analytics-0"]);
    wait_for_progress("lastError", "as after the loss of a volume");
    // The pod that reports the error must not erase the earlier progress from the status.
    fixture.kubectl(&["delete", "pod", "counts-analytics-0"]);
    let refusal = || {
        let log = fixture.namespace.kubectl(&["logs", "counts-analytics-0"])?;
        Ok(log.contains("as after the loss of a volume").then_some(()))
    };
    wait("the next pod to refuse", READY_MAX, refusal).unwrap();

    let delivered = read_all(&fixture.client, "counts-copies").await.len();
    let reset = r#"{"spec": {"resetTime": "2026-12-29T00:00:00Z"}}"#;
    fixture.kubectl(&["patch", "aapp", "counts", "--type=merge", "-p", reset]);
    wait_for_progress("resetTime", "2026-12-29T00:00:00Z");
    assert!(delivered < read_all(&fixture.client, "counts-copies").await.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn an_application_with_a_bucket_outlives_its_volume_and_its_resource() {
    let mut site = Site::new("state-bucket");
    site.fixture.apply("clicks", "{shardCount: 2, encryption: {keyId: alias/aws/kinesis}}");
    site.fixture.wait_for_put("clicks").await;
    start(&site.fixture, "counts");
    start(&site.fixture, "whole");
    let secret = |key| json!({"name": "s3", "key": key});
    let credentials =
        json!({"accessKeyIdRef": secret("id"), "secretAccessKeyRef": secret("secret")});
    let s3 = json!({"bucket": "lake", "prefix": "state/", "endpoint": site.s3.endpoint(), "credentials": credentials});
    let patch = json!({"spec": {"checkpointing": {"s3": s3}, "snapshots": {"take": "early"}}});
    site.fixture.kubectl(&["patch", "aapp", "counts", "--type=merge", "-p", &patch.to_string()]);
    let load = Load::start(&site.fixture.client, "clicks", 8);
    let wait_for_uploads = |site: &Site| {
        let newest =
            || Ok(site.s3.keys("lake")?.into_iter().filter(|key| key.ends_with(".root")).max());
        for _ in 0..3 {
            let before = wait("a root", READY_MAX, newest).unwrap();
            wait("the next root", READY_MAX, || Ok(newest()?.filter(|key| before < *key))).unwrap();
        }
    };
    let wait_for_download = |site: &Site| {
        let continues = || {
            let log = site.fixture.namespace.kubectl(&["logs", "counts-analytics-0"])?;
            let parts = ["its files from the bucket", "continues from its checkpoint"];
            Ok(parts.iter().all(|part| log.contains(part)).then_some(()))
        };
        wait("a start from the bucket", READY_MAX, continues).unwrap();
    };
    wait_for_uploads(&site);
    site.s3.kill();
    site.fixture.wait_for_condition("aapp/counts", "Degraded", &["True", "an upload failed"]);
    site.fixture.lose_volume("counts-analytics-0");
    site.fixture.wait_for_condition(
        "aapp/counts",
        "Ready",
        &["False", "the bucket cannot be read"],
    );
    site.s3.restart().unwrap();
    wait_for_download(&site);
    wait_for_uploads(&site);

    // Only the name of the folder is left, as in a new cluster.
    let mut app: Value =
        serde_json::from_str(&site.fixture.kubectl(&["get", "aapp/counts", "-o", "json"])).unwrap();
    site.fixture.kubectl(&["delete", "aapp/counts", "--cascade=foreground"]);
    site.fixture.kubectl(&[
        "wait",
        "--for=delete",
        "pvc/data-counts-analytics-0",
        "--timeout=300s",
    ]);
    let id = &site.s3.keys("lake").unwrap()[0]["state/counts-".len()..][..16];
    let identity = format!("{}/counts/{id}", site.fixture.namespace.name());
    app["metadata"] = json!({"name": "counts", "annotations": {"leat.dev/identity": identity}});
    (app["spec"]["snapshots"], app["status"]) = (Value::Null, Value::Null);
    site.fixture.namespace.apply(&app.to_string()).unwrap();
    wait_for_download(&site);
    let snapshots = ["get", "aapp/counts", "-o", "jsonpath={.status.progress.snapshots[*].name}"];
    wait("the snapshot", READY_MAX, || {
        Ok((site.fixture.kubectl(&snapshots) == "early").then_some(()))
    })
    .unwrap();
    load.finish().await;
    wait_for_equal_results(&site.fixture).await;
}

#[test]
fn a_running_application_changes_in_several_requests() {
    let fixture = Fixture::new("analytics-changes");
    succeeds(python(&fixture, "analytics/analytics_changes.py").spawn().unwrap());
}

mod smoke {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn applications_of_a_pool_write_and_read_a_delivery_stream() {
        let site = Site::new("analytics-chain");
        let fixture = &site.fixture;
        site.apply("archive", &format!("{{destination: {}}}", site.destination("archive/")));
        for stream in ["clicks", "doubled"] {
            fixture.apply(stream, "{shardCount: 1, pool: small}");
        }
        fixture.namespace.apply(CHAIN).unwrap();
        fixture.kubectl(&["wait", "--for=condition=Ready", "stream/doubled", "--timeout=300s"]);
        fixture.wait_for_put("clicks").await;
        let deadline = tokio::time::Instant::now() + RESULTS_MAX;
        while !read_all(&fixture.client, "doubled").await.iter().any(|row| row.trim_end() == "14") {
            let is_in_time = tokio::time::Instant::now() < deadline;
            assert!(is_in_time, "{}", fixture.kubectl(&["get", "aapp", "-o", "yaml"]));
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
}

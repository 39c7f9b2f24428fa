//! Applications in SQL and in Python, which read and write tables.

use std::time::{Duration, Instant};

use aws_sdk_kinesis::primitives::Blob;
use e2e::cluster::flink;
use serde_json::json;

use super::{CHANGE_MAX, SETTINGS, create, field, patch, site_with_streams, wait_for};
use crate::alone::storage::{bucket, upload};
use crate::deliveries::Site;
use crate::load::read_all;

/// Puts views of a page until `results` has the page in upper case.
async fn wait_for_result(site: &Site, page: &str) {
    let (client, deadline) = (&site.fixture.client, Instant::now() + CHANGE_MAX);
    let wanted = json!({"page": page.to_uppercase()}).to_string();
    while !read_all(client, "results").await.iter().any(|result| result.trim() == wanted) {
        assert!(Instant::now() < deadline, "no result: {}", field(site, "{.status}"));
        let put = client.put_record().stream_name("views").partition_key("k");
        // Another test restarts the gateway.
        let _ = put.data(Blob::new(json!({"page": page}).to_string())).send().await;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_sql_application_moves_to_flink_and_back() {
    let site = site_with_streams("flink-sql");
    let kubectl = |arguments: &[&str]| site.fixture.kubectl(arguments);
    let buffering = "{intervalSeconds: 0}";
    site.apply(
        "archive",
        &format!("{{buffering: {buffering}, destination: {}}}", site.destination("archive/")),
    );
    let code = "
        CREATE TABLE page_views (page STRING) WITH ('connector' = 'kinesis', 'stream' = 'views', 'format' = 'json');
        CREATE TABLE results (page STRING) WITH ('connector' = 'kinesis', 'stream' = 'results', 'format' = 'json');
        CREATE TEMPORARY TABLE archive (page STRING)
          WITH ('connector' = 'firehose', 'delivery-stream' = 'archive', 'format' = 'json');
        INSERT INTO results SELECT UPPER(page) FROM page_views;
        INSERT INTO archive SELECT page FROM page_views;";
    let errors = json!([{"name": "error_stream", "stream": {"name": "results"}}]);
    create(
        &site,
        json!({"runtime": "SQL", "sql": {"dialect": "Flink", "code": code, "outputs": errors}}),
    );
    patch(&site, r#"{"spec": {"state": "Running"}}"#);
    wait_for_result(&site, "in leat").await;

    let change =
        ["patch", "aapp", "views", "--type=merge", "-p", r#"{"spec": {"runtime": "Flink"}}"#];
    let refusal = format!("{:#}", site.fixture.namespace.kubectl(&change).unwrap_err());
    assert!(refusal.contains("Apache Flink does not support sql.outputs"), "{refusal}");
    patch(&site, r#"{"spec": {"state": "Stopped", "sql": {"outputs": null}}}"#);
    kubectl(&change);
    patch(&site, SETTINGS);
    patch(&site, r#"{"spec": {"state": "Running", "flink": {"streams": []}}}"#);
    wait_for(&site, "{.status.flink.run.hasWorked}", "true");
    let sets = || kubectl(&["get", "statefulsets", "-o", "name"]);
    assert!(!sets().contains("views-analytics"), "{}", sets());
    wait_for_result(&site, "in flink").await;
    bucket(&site, &["wait", "archive/", "in flink"]);

    patch(&site, r#"{"spec": {"runtime": "SQL", "flink": null, "pods": null}}"#);
    kubectl(&["wait", "--for=delete", "statefulset/views-flink-taskmanager", "--timeout=120s"]);
    wait_for_result(&site, "in leat again").await;
    // Leat's engine has continued where it had stopped, so it has repeated the results of Flink.
    let count = async |stream, text: &str| {
        read_all(&site.fixture.client, stream).await.iter().filter(|it| it.contains(text)).count()
    };
    assert!(count("views", "in flink").await < count("results", "IN FLINK").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_application_in_python_runs_without_checkpoints() {
    let site = site_with_streams("flink-python");
    let zip = site.directory.path().join("views.zip");
    flink::pack_python_application(&zip).unwrap();
    upload(&site, &zip, "views.zip");
    let options =
        json!({"python": "main.py", "jarfile": "leat-flink-connectors.jar", "pyFiles": "modules/"});
    let groups = json!({
        "kinesis.analytics.flink.run.options": options,
        "Input": {"stream": "views", "aws.region": "us-east-1"},
        "Output": {"stream": "results", "aws.region": "us-east-1"},
    });
    let flink = json!({"jar": {"url": "s3://lake/views.zip"}, "propertyGroups": groups});
    create(&site, json!({"runtime": "Flink", "flink": flink}));
    patch(&site, SETTINGS);
    patch(
        &site,
        r#"{"spec": {"state": "Running", "checkpointing": {"enabled": false, "intervalSeconds": null}}}"#,
    );
    wait_for_result(&site, "in python").await;
}

#[test]
fn a_task_that_throws_is_rolled_back_and_a_failed_job_continues_from_its_checkpoint() {
    let site = super::site("flink-throws");
    let program = |value: &str| {
        format!(
            "CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '10');
            CREATE TABLE nowhere (n INT) WITH ('connector' = 'blackhole');
            INSERT INTO nowhere SELECT {value} FROM numbers;"
        )
    };
    let wait_for_run = |number: u32| {
        wait_for(
            &site,
            "{.status.flink.run.number} {.status.flink.run.hasWorked}",
            &format!("{number} true"),
        );
    };
    create(&site, json!({"runtime": "Flink", "flink": {"sql": program("n")}}));
    patch(&site, SETTINGS);
    patch(&site, r#"{"spec": {"state": "Running"}}"#);
    wait_for_run(1);
    assert!(field(&site, "{.status.flink.run.checkpoint}").starts_with("s3a://lake/"));

    let restore = json!({"type": "SKIP_RESTORE_FROM_SNAPSHOT"});
    let flink = json!({"sql": program("CAST('x' || CAST(n AS STRING) AS INT)")});
    patch(&site, &json!({"spec": {"flink": flink, "snapshots": {"restore": restore}}}).to_string());
    wait_for_run(3);
    site.fixture.wait_for_condition(
        "aapp/views",
        "Degraded",
        &["RolledBack", "NumberFormatException"],
    );

    let flink = json!({"sql": program("n"), "configuration": {"restart-strategy.type": "disable"}});
    patch(&site, &json!({"spec": {"flink": flink, "snapshots": null}}).to_string());
    wait_for_run(4);
    site.fixture.delete_pod("views-flink-taskmanager-0");
    site.fixture.wait_for_condition("aapp/views", "Ready", &["False Failed: the job is FAILED"]);
    patch(
        &site,
        r#"{"spec": {"snapshots": {"restore": {"requestTime": "2026-01-01T00:00:00Z"}}}}"#,
    );
    wait_for_run(5);
    assert!(field(&site, "{.status.flink.snapshots[-1].location}").contains("/chk-"));
}

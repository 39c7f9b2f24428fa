//! A job comes over from a Flink that Leat has not started, with its state.

use std::path::PathBuf;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use aws_sdk_kinesis::primitives::Blob;
use e2e::cluster::{NAMESPACE, flink, wait};
use serde_json::{Value, json};

use super::{
    CHANGE_MAX, SETTINGS, boto3, create, field, patch, site_with_streams, wait_for, wait_until,
};
use crate::alone::storage::{bucket, configure_storage, output, upload};
use crate::deliveries::Site;
use crate::installed;
use crate::load::read_all;

pub(super) const RESULTS: &str = "CREATE TABLE results (n BIGINT) WITH ('connector' = 'kinesis', 'stream' = 'results', 'format' = 'json');";
/// Numbers the views of each page.
pub(super) const COUNT: &str = "
    CREATE TABLE page_views (page STRING, seen AS PROCTIME())
      WITH ('connector' = 'kinesis', 'stream' = 'views', 'scan.stream.initpos' = 'TRIM_HORIZON', 'format' = 'json');
    INSERT INTO results SELECT COUNT(*) OVER (PARTITION BY page ORDER BY seen) FROM page_views;";
const FINISH: &str = "INSERT INTO results VALUES (0);";

/// Flink in one process, until this is dropped.
struct PlainFlink(Child);

impl Drop for PlainFlink {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

pub(super) async fn put_view(site: &Site) {
    let put = site.fixture.client.put_record().stream_name("views").partition_key("k");
    put.data(Blob::new(r#"{"page": "a"}"#)).send().await.unwrap();
}

pub(super) async fn wait_for_results(site: &Site, wanted: &[u32]) {
    let deadline = Instant::now() + CHANGE_MAX;
    let wanted: Vec<String> = wanted.iter().map(|n| json!({"n": n}).to_string()).collect();
    loop {
        let found = read_all(&site.fixture.client, "results").await;
        if wanted.len() <= found.len() || deadline < Instant::now() {
            return assert_eq!(found, wanted);
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// The sink repeats the results since the last checkpoint, and the first new one may have begun before them. Returns the checkpoint.
pub(super) fn wait_until_results_are_in_checkpoint(site: &Site) -> String {
    const CHECKPOINT: &str = "{.status.flink.run.checkpoint}";
    for _ in 0..2 {
        let checkpoint = field(site, CHECKPOINT);
        wait_until(site, CHECKPOINT, |found| found != checkpoint);
    }
    field(site, CHECKPOINT)
}

/// Counts two views with Flink's defaults, of which the maximum parallelism is 128. Returns the directory of a savepoint.
async fn savepoint_of_plain_flink(site: &Site) -> PathBuf {
    let (port, key, directory) =
        (e2e::free_port().unwrap(), &site.fixture.key, site.directory.path());
    let settings = format!(
        "SET 'parallelism.default' = '1'; SET 'table.dml-sync' = 'true'; SET 'rest.bind-port' = '{port}';"
    );
    std::fs::write(directory.join("program.sql"), format!("{settings}{RESULTS}{COUNT}")).unwrap();
    let mut command = flink::sql_program();
    command
        .envs([("AWS_ENDPOINT_URL_KINESIS", &*installed().endpoint), ("AWS_REGION", "us-east-1")]);
    command.envs([("AWS_ACCESS_KEY_ID", &key.id), ("AWS_SECRET_ACCESS_KEY", &key.secret)]);
    let _flink = PlainFlink(command.arg(directory.join("program.sql")).spawn().unwrap());
    tokio::join!(put_view(site), put_view(site));
    wait_for_results(site, &[1, 2]).await;

    let call = |path: &str, arguments: &[&str]| -> Value {
        let url = format!("http://localhost:{port}/jobs{path}");
        serde_json::from_str(&output(Command::new("curl").arg(url).args(arguments))).unwrap()
    };
    let job = format!("/{}", call("", &[])["jobs"][0]["id"].as_str().unwrap());
    assert_eq!(call(&job, &[])["vertices"][1]["maxParallelism"], 128);
    let request = json!({"target-directory": directory}).to_string();
    let begun = call(&format!("{job}/savepoints"), &["--data", &request]);
    let progress = format!("{job}/savepoints/{}", begun["request-id"].as_str().unwrap());
    let location = wait("the savepoint", CHANGE_MAX, || {
        Ok(call(&progress, &[])["operation"]["location"].as_str().map(str::to_owned))
    });
    location.unwrap().trim_start_matches("file:").into()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_continues_from_the_savepoint_of_a_plain_flink_and_another_one_finishes() {
    let site = site_with_streams("flink-import");
    configure_storage(&site);
    for file in std::fs::read_dir(savepoint_of_plain_flink(&site).await).unwrap() {
        let file = file.unwrap();
        upload(&site, &file.path(), &format!("aws/{}", file.file_name().display()));
    }
    bucket(&site, &["folder", "aws/empty/"]);
    let import = "apiVersion: leat.dev/v1alpha1\nkind: AnalyticsSnapshot\nmetadata: {name: aws}\n\
        spec: {importFrom: {bucket: lake, prefix: aws}}";
    site.fixture.namespace.apply(import).unwrap();
    site.fixture.wait_for_condition("analyticssnapshot/aws", "Ready", &["True"]);
    let location = site.fixture.kubectl(&[
        "get",
        "analyticssnapshot/aws",
        "-o",
        "jsonpath={.status.location}",
    ]);

    let restore = json!({"type": "RESTORE_FROM_CUSTOM_SNAPSHOT", "snapshotName": location});
    let flink = json!({"sql": format!("{RESULTS}{COUNT}")});
    create(&site, json!({"runtime": "Flink", "flink": flink, "snapshots": {"restore": restore}}));
    patch(&site, SETTINGS);
    patch(&site, r#"{"spec": {"state": "Running"}}"#);
    put_view(&site).await;
    site.fixture.wait_for_condition("aapp/views", "Ready", &["True"]);
    wait_for_results(&site, &[1, 2, 3]).await;
    let maps = ["exec", "views-flink-taskmanager-0", "-c", "flink", "--", "cat", "/proc/1/maps"];
    assert!(site.fixture.kubectl(&maps).contains("libjemalloc"));
    super::ports::check_that_they_are_closed(&site);
    wait_for(&site, "{.status.flink.run.hasWorked}", "true");
    site.fixture.kubectl(&["delete", "analyticssnapshot/aws"]);

    // After a deletion, it continues from its checkpoint, and not from the snapshot that its spec still names.
    wait_until_results_are_in_checkpoint(&site);
    site.fixture.kubectl(&["delete", "aapp/views"]);
    let restore = [
        "leat-operator",
        "deleted",
        "restore",
        site.fixture.namespace.name(),
        "analyticsapp/views",
    ];
    let exec = ["exec", "deploy/leat-operator", "-n", NAMESPACE, "--"];
    installed().cluster.kubectl(&[exec, restore].concat()).unwrap();
    put_view(&site).await;
    wait_for_results(&site, &[1, 2, 3, 4]).await;
    wait_for(&site, "{.status.flink.run.hasWorked}", "true");

    let restore = json!({"type": "SKIP_RESTORE_FROM_SNAPSHOT", "snapshotName": null});
    let spec =
        json!({"flink": {"sql": format!("{RESULTS}{FINISH}")}, "snapshots": {"restore": restore}});
    patch(&site, &json!({"spec": spec}).to_string());
    boto3(&site, "analytics/boto3_flink.py", &["repeat"]);
    wait_for_results(&site, &[1, 2, 3, 4, 0, 0]).await;
    assert_eq!(
        field(&site, "{.status.flink.run.number} {.status.flink.run.endState}"),
        "4 FINISHED"
    );
}

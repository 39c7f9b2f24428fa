//! An application on Apache Flink: its counts are right although all its pods are killed, Leat restarts, and its settings
//! change.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::retry::RetryConfig;
use aws_sdk_kinesis::primitives::Blob;
use e2e::cluster::{NAMESPACE, flink, leat, wait};
use e2e::destinations::{ACCESS_KEY, SECRET_KEY, python_bin};
use model::{Clock, SystemClock};
use serde_json::Value;

use crate::deliveries::{Site, flights, python, succeeds};
use crate::load::read_all;
use crate::{client, config, installed};

const WINDOW_MS: u64 = 10_000;
const PUT_PAUSE: Duration = Duration::from_millis(40);
/// The time limit for a change of the application, which includes a start of Flink.
const CHANGE_MAX: Duration = Duration::from_secs(600);

/// The views of a page in a window: acknowledged ones, and those whose put failed, which the stream may have or not.
type Views = BTreeMap<(String, u64), (u64, u64)>;

fn now() -> u64 {
    SystemClock.now().0
}

/// Puts one view after the other until `stop` is set.
async fn put_views(client: Client, stop: Arc<AtomicBool>) -> Views {
    let mut views = Views::new();
    let mut count: u64 = 0;
    while !stop.load(Ordering::Relaxed) {
        count += 1;
        let (page, at) = (format!("p{}", count % 5), now());
        let data = Blob::new(format!(r#"{{"page": "{page}", "at": {at}}}"#));
        let put = client.put_record().stream_name("views").partition_key(count.to_string());
        let is_put = put.data(data).send().await.is_ok();
        let of_window = views.entry((page, at / WINDOW_MS)).or_default();
        if is_put {
            of_window.0 += 1;
        } else {
            of_window.1 += 1;
        }
        tokio::time::sleep(PUT_PAUSE).await;
    }
    views
}

/// What the AWS API cannot set: small pods, and quick restarts.
const SETTINGS: &str = r#"{"spec": {
    "flink": {"configuration": {
        "jobmanager.memory.process.size": "832m",
        "taskmanager.memory.managed.size": "128m",
        "restart-strategy.fixed-delay.delay": "1s",
        "heartbeat.interval": "2s",
        "heartbeat.timeout": "20s"}},
    "pods": {"resources": {"requests": {"cpu": "50m", "memory": "1152Mi"}, "limits": {"memory": "1152Mi"}}}}}"#;

/// Gives the operator a bucket for the state of applications.
fn configure_storage(site: &Site) {
    let cluster = &installed().cluster;
    let literal = |key: &str, value: &str| format!("--from-literal={key}={value}");
    let (id, secret) =
        (literal("access_key_id", ACCESS_KEY), literal("secret_access_key", SECRET_KEY));
    let create = ["create", "secret", "generic", "flink-storage", "-n", NAMESPACE, &id, &secret];
    // An earlier run of the test may have created it.
    let _ = cluster.kubectl(&create);
    let chart = leat::chart();
    let endpoint = format!("flink.storage.endpoint={}", site.s3.endpoint());
    let upgrade =
        ["upgrade", "leat", chart.to_str().unwrap(), "-n", NAMESPACE, "--reuse-values", "--wait"];
    let storage =
        ["flink.storage.bucket=lake", "flink.storage.secretName=flink-storage", &endpoint];
    let values = storage.iter().flat_map(|value| ["--set", *value]);
    cluster.helm(&upgrade.into_iter().chain(values).collect::<Vec<&str>>()).unwrap();
}

fn boto3(site: &Site, arguments: &[&str]) {
    let mut command = python(&site.fixture, "boto3_flink.py");
    command.args(arguments).env("AWS_ENDPOINT_URL", &installed().endpoint);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Waits until the application has this output for a JSON path.
fn wait_for(site: &Site, path: &str, wanted: &str) {
    let path = format!("jsonpath={path}");
    let found = wait(&format!("{path} to be {wanted}"), CHANGE_MAX, || {
        let found = site.fixture.kubectl(&["get", "aapp", "views", "-o", &path]);
        Ok((found == wanted).then_some(()))
    });
    if let Err(error) = found {
        let all = site.fixture.kubectl(&["get", "aapp,pods", "-o", "yaml"]);
        panic!("{error:#}\n{all}");
    }
}

#[test]
fn statements_of_flink_sql_run_as_one_job() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().display();
    let file = |name: &str| {
        format!(
            "WITH ('connector' = 'filesystem', 'path' = 'file://{path}/{name}', 'format' = 'csv')"
        )
    };
    let sql = format!(
        "-- A comment with a ;\nSET 'parallelism.default' = '1';
        CREATE TABLE numbers (n INT, `text;` AS 'it''s; ' || CAST(n AS STRING)) WITH ('connector' = 'datagen',
          'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '2');
        CREATE TABLE texts (a STRING) {};
        CREATE TABLE doubles (b INT) {}; /* ; */
        INSERT INTO texts SELECT `text;` FROM numbers;
        insert into doubles SELECT n * 2 FROM numbers",
        file("texts"),
        file("doubles")
    );
    let program = directory.path().join("program.sql");
    std::fs::write(&program, sql).unwrap();
    let output = flink::sql_program().arg(&program).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let wanted = [("texts", "\"it's; 1\"\n\"it's; 2\"\n"), ("doubles", "2\n4\n")];
    for (name, wanted) in wanted {
        wait("the results", Duration::from_secs(60), || {
            let files = std::fs::read_dir(directory.path().join(name)).into_iter().flatten();
            let texts = files.map(|file| std::fs::read_to_string(file?.path()));
            let texts = texts.collect::<Result<Vec<String>, _>>().unwrap_or_default();
            Ok((texts.concat() == wanted).then_some(()))
        })
        .unwrap();
    }
}

#[test]
fn queries_over_flights_have_the_results_of_flink() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/flink_differential.py");
    let mut command = Command::new(python_bin("python"));
    command.arg(script).arg(leat::programs().unwrap().join("leat")).arg(flights());
    succeeds(command.arg(if e2e::is_long_run() { "1" } else { "7" }).spawn().unwrap());
}

#[test]
fn nexmark_has_the_results_of_flink_and_of_a_batch() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/nexmark_differential.py");
    let mut command = Command::new(python_bin("python"));
    succeeds(command.arg(script).arg(leat::programs().unwrap().join("leat")).spawn().unwrap());
}

#[tokio::test(flavor = "multi_thread")]
async fn an_application_on_flink_counts_right_although_everything_is_killed() {
    let site = Site::new("flink");
    flink::load_image(&installed().cluster).unwrap();
    let script =
        "import boto3, sys; boto3.client('s3').upload_file(sys.argv[1], 'lake', 'page-views.jar')";
    let upload = Command::new(python_bin("python"))
        .args(["-c", script])
        .arg(flink::application())
        .envs([("AWS_ENDPOINT_URL", &*site.s3.endpoint()), ("AWS_DEFAULT_REGION", "us-east-1")])
        .envs([("AWS_ACCESS_KEY_ID", ACCESS_KEY), ("AWS_SECRET_ACCESS_KEY", SECRET_KEY)])
        .status();
    assert!(upload.unwrap().success());
    let fixture = &site.fixture;
    fixture.apply("views", "{shardCount: 2}");
    fixture.apply("counts", "{shardCount: 1}");
    fixture.wait_for_shards("views", 2);
    fixture.wait_for_shards("counts", 1);
    fixture.kubectl(&["wait", "--for=condition=Ready", "stream/views", "--timeout=300s"]);
    configure_storage(&site);
    let client = client(&fixture.key);
    let arn = async |stream: &str| {
        let described = client.describe_stream_summary().stream_name(stream).send().await;
        described.unwrap().stream_description_summary.unwrap().stream_arn
    };
    boto3(&site, &["create", &arn("views").await, &arn("counts").await]);
    let patch = |spec: &str| {
        fixture.kubectl(&["patch", "aapp", "views", "--type=merge", "-p", spec]);
    };
    patch(SETTINGS);
    boto3(&site, &["start"]);

    let once = config(&fixture.key, &installed().endpoint).retry_config(RetryConfig::disabled());
    let stop = Arc::new(AtomicBool::new(false));
    let putting = tokio::spawn(put_views(Client::from_conf(once.build()), Arc::clone(&stop)));
    wait_for(&site, "{.status.flink.run.hasWorked}", "true");

    let kill = |pod: &str| {
        fixture.delete_pod(pod);
    };
    for round in 0..e2e::repetitions(1, 5) {
        kill(&format!("views-flink-taskmanager-{}", round % 2));
        tokio::time::sleep(Duration::from_secs(10)).await;
        kill("views-flink-jobmanager-0");
        kill("views-stream-0");
        tokio::time::sleep(Duration::from_secs(10)).await;
        let restart = ["rollout", "restart", "deployment/leat-gateway", "-n", NAMESPACE];
        installed().cluster.kubectl(&restart).unwrap();
        wait_for(&site, "{.status.conditions[?(@.type=='Ready')].status}", "True");
    }

    // A change continues from a snapshot, even if the JobManager is lost when it has just taken it.
    patch(r#"{"spec": {"flink": {"parallelism": 1}}}"#);
    tokio::time::sleep(Duration::from_millis(1700)).await;
    kill("views-flink-jobmanager-0");
    wait_for(&site, "{.status.flink.run.number} {.status.flink.run.hasWorked}", "2 true");
    // Settings that cannot start are given up for the previous ones.
    patch(r#"{"spec": {"flink": {"propertyGroups": {"InputStream0": {"fail": "now"}}}}}"#);
    wait_for(&site, "{.status.flink.run.number} {.status.flink.run.hasWorked}", "4 true");
    let degraded = "jsonpath={.status.conditions[?(@.type=='Degraded')].message}";
    let why = fixture.kubectl(&["get", "aapp", "views", "-o", degraded]);
    assert!(why.contains("the property fail is set"), "{why}");

    stop.store(true, Ordering::Relaxed);
    let views = putting.await.unwrap();
    // Later views on all shards end the last windows.
    for key in 0..20 {
        let data = Blob::new(format!(r#"{{"page": "end", "at": {}}}"#, now() + 60_000));
        let put = client.put_record().stream_name("views").partition_key(key.to_string());
        put.data(data).send().await.unwrap();
    }
    let deadline = Instant::now() + Duration::from_secs(180);
    loop {
        let wrong = wrong_counts(&views, &read_all(&client, "counts").await);
        if wrong.is_empty() {
            break;
        }
        assert!(Instant::now() < deadline, "of {} counts, these are wrong: {wrong:?}", views.len());
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    assert!(50 < views.len(), "{}", views.len());
    boto3(&site, &["finish"]);
}

/// Compares the counts in the stream with the views that were put. The same count can be there more than once.
fn wrong_counts(views: &Views, results: &[String]) -> Vec<String> {
    let mut found: BTreeMap<(String, u64), Vec<u64>> = BTreeMap::new();
    for result in results {
        let result: Value = serde_json::from_str(result).unwrap();
        let window = result["at"].as_u64().unwrap() / WINDOW_MS;
        let page = result["page"].as_str().unwrap().to_owned();
        found.entry((page, window)).or_default().push(result["count"].as_u64().unwrap());
    }
    let is_right = |of: &(String, u64), (put, failed): &(u64, u64)| {
        let counts = found.get(of).cloned().unwrap_or_default();
        let all = |count: &u64| (*put..=put + failed).contains(count) && *count == counts[0];
        (*put == 0 || !counts.is_empty()) && counts.iter().all(all)
    };
    let wrong = views.iter().filter(|(of, put)| !is_right(of, put));
    wrong.map(|(of, put)| format!("{of:?}: put {put:?}, found {:?}", found.get(of))).collect()
}

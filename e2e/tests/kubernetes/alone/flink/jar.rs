//! An application in a JAR that knows only a region: its counts are right although all its pods are killed, Leat restarts,
//! its settings change, and it returns to old snapshots.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::retry::RetryConfig;
use aws_sdk_kinesis::primitives::Blob;
use e2e::cluster::{NAMESPACE, flink};
use model::{Clock, SystemClock};
use serde_json::{Value, json};

use super::{SETTINGS, field, patch, site, wait_for, wait_until};
use crate::alone::storage::{bucket, configure_storage, upload};
use crate::deliveries::Site;
use crate::load::read_all;
use crate::{config, installed};

const WINDOW_MS: u64 = 10_000;
const PUT_PAUSE: Duration = Duration::from_millis(40);
/// The number of the run, and whether it has completed a checkpoint.
const RUN: &str = "{.status.flink.run.number} {.status.flink.run.hasWorked}";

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

fn boto3(site: &Site, arguments: &[&str]) {
    super::boto3(site, "analytics/boto3_flink.py", arguments);
}

fn enhanced_snapshots(site: &Site, step: &str) -> String {
    super::boto3(site, "analytics/boto3_snapshots.py", &[step])
}

#[tokio::test(flavor = "multi_thread")]
async fn an_application_on_flink_counts_right_although_everything_is_killed() {
    let site = site("flink");
    let client = &site.fixture.client;
    start(&site).await;
    let once =
        config(&site.fixture.key, &installed().endpoint).retry_config(RetryConfig::disabled());
    let stop = Arc::new(AtomicBool::new(false));
    let putting = tokio::spawn(put_views(Client::from_conf(once.build()), Arc::clone(&stop)));
    wait_for(&site, RUN, "1 true");
    kill_pods(&site).await;
    let before_snapshot = now();
    boto3(&site, &["snapshot", "old"]);
    enhanced_snapshots(&site, "take");
    let after_snapshot = now();

    // A change continues from a snapshot, even if the JobManager is lost when it has just taken it.
    boto3(&site, &["update"]);
    tokio::time::sleep(Duration::from_millis(1700)).await;
    site.fixture.delete_pod("views-flink-jobmanager-0");
    wait_for(&site, RUN, "2 true");
    roll_back_bad_updates(&site);

    stop.store(true, Ordering::Relaxed);
    let mut views = putting.await.unwrap();
    // Later views on all shards end the last windows.
    for key in 0..20 {
        let data = Blob::new(format!(r#"{{"page": "end", "at": {}}}"#, now() + 60_000));
        let put = client.put_record().stream_name("views").partition_key(key.to_string());
        put.data(data).send().await.unwrap();
    }
    assert!(50 < views.len(), "{}", views.len());
    wait_for_counts(client, &views, 0).await;
    boto3(&site, &["stop"]);

    let first_window = views.keys().map(|(_, window)| *window).min().unwrap();
    assert!(first_window + 3 < before_snapshot / WINDOW_MS, "no window ends before the snapshot");
    views.retain(|(_, window), _| after_snapshot / WINDOW_MS <= *window);
    let [imported, exported] = ["arn", "export"].map(|step| enhanced_snapshots(&site, step));
    for snapshot in &["old", &imported, &exported][..e2e::repetitions(1, 3) as usize] {
        let skipped = read_all(client, "counts").await.len();
        boto3(&site, &["start", snapshot]);
        let found = wait_for_counts(client, &views, skipped).await;
        assert!(found.keys().all(|(_, window)| first_window < *window), "it began without state");
        boto3(&site, &["force-stop"]);
    }
    boto3(&site, &["delete"]);
    let snapshots = format!("namespaces/{}/snapshots/", site.fixture.namespace.name());
    assert_ne!(bucket(&site, &["count", &snapshots]), "0");
    enhanced_snapshots(&site, "delete");
    assert_eq!(bucket(&site, &["count", &snapshots]), "0");
    assert_ne!(bucket(&site, &["count", "exports/"]), "0");
}

async fn start(site: &Site) {
    upload(site, &flink::application(), "page-views.jar");
    let fixture = &site.fixture;
    fixture.apply("views", "{shardCount: 2}");
    fixture.apply("counts", "{shardCount: 1}");
    fixture.wait_for_shards("views", 2);
    fixture.wait_for_shards("counts", 1);
    fixture.kubectl(&["wait", "--for=condition=Ready", "stream/views", "--timeout=300s"]);
    configure_storage(site);
    let arn = async |stream: &str| {
        let described = fixture.client.describe_stream_summary().stream_name(stream).send().await;
        described.unwrap().stream_description_summary.unwrap().stream_arn
    };
    boto3(site, &["create", &arn("views").await, &arn("counts").await]);
    patch(site, SETTINGS);
    boto3(site, &["start-empty"]);
}

/// Settings that cannot start are given up for the previous ones.
fn roll_back_bad_updates(site: &Site) {
    let jar = |name: &str| json!({"url": format!("s3://lake/{name}")});
    let throws = json!({"InputStream0": {"fail": "now"}});
    for (run, flink, cause) in [
        (4, json!({"jar": jar("none.jar")}), "fetch s3://lake/none.jar"),
        (6, json!({"jar": jar("page-views.jar"), "entryClass": "no.Such"}), "no.Such"),
        (8, json!({"entryClass": null, "propertyGroups": throws}), "the property fail is set"),
    ] {
        patch(site, &json!({"spec": {"flink": flink}}).to_string());
        wait_for(site, RUN, &format!("{run} true"));
        let why = field(site, "{.status.conditions[?(@.type=='Degraded')].message}");
        assert!(why.contains(cause), "{why}");
    }
}

/// Deletes ten TaskManagers and four JobManagers, and restarts Leat. The long run lets the job recover after each round. The
/// ordinary one does that once, so most pods are deleted during a recovery.
async fn kill_pods(site: &Site) {
    const CHECKPOINT: &str = "{.status.flink.run.checkpoint}";
    const READY: &str = "{.status.conditions[?(@.type=='Ready')].status}";
    let kill = async |pod: &str| {
        site.fixture.delete_pod(pod);
        tokio::time::sleep(Duration::from_secs(e2e::repetitions(2, 5).into())).await;
    };
    for round in 0..5 {
        kill("views-flink-taskmanager-0").await;
        if 0 < round {
            kill("views-flink-jobmanager-0").await;
        }
        kill("views-flink-taskmanager-1").await;
        if e2e::is_long_run() || round == 4 {
            let checkpoint = field(site, CHECKPOINT);
            wait_until(site, &format!("{READY} {CHECKPOINT}"), |found| {
                found.strip_prefix("True ").is_some_and(|found| found != checkpoint)
            });
            // While the job reads.
            let restart = ["rollout", "restart", "deployment/leat-gateway", "-n", NAMESPACE];
            installed().cluster.kubectl(&restart).unwrap();
            kill("views-stream-0").await;
            kill("counts-stream-0").await;
            let status = ["rollout", "status", "deployment/leat-gateway", "-n", NAMESPACE];
            installed().cluster.kubectl(&status).unwrap();
            let checkpoint = field(site, CHECKPOINT);
            wait_until(site, CHECKPOINT, |found| found != checkpoint);
        }
    }
}

/// The counts of each page and window. The same count can be there more than once.
type Counts = BTreeMap<(String, u64), Vec<u64>>;

/// Waits until the results after the first `skipped` ones have the right counts for these views.
async fn wait_for_counts(client: &Client, views: &Views, skipped: usize) -> Counts {
    let deadline = Instant::now() + Duration::from_secs(180);
    loop {
        let mut found = Counts::new();
        for result in &read_all(client, "counts").await[skipped..] {
            let result: Value = serde_json::from_str(result).unwrap();
            let window = result["at"].as_u64().unwrap() / WINDOW_MS;
            let page = result["page"].as_str().unwrap().to_owned();
            found.entry((page, window)).or_default().push(result["count"].as_u64().unwrap());
        }
        let wrong = wrong_counts(views, &found);
        if wrong.is_empty() {
            return found;
        }
        assert!(Instant::now() < deadline, "of {} counts, these are wrong: {wrong:?}", views.len());
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

fn wrong_counts(views: &Views, found: &Counts) -> Vec<String> {
    let is_right = |of: &(String, u64), (put, failed): &(u64, u64)| {
        let counts = found.get(of).cloned().unwrap_or_default();
        let all = |count: &u64| (*put..=put + failed).contains(count) && *count == counts[0];
        (*put == 0 || !counts.is_empty()) && counts.iter().all(all)
    };
    let wrong = views.iter().filter(|(of, put)| !is_right(of, put));
    wrong.map(|(of, put)| format!("{of:?}: put {put:?}, found {:?}", found.get(of))).collect()
}

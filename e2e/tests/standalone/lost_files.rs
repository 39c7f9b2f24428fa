//! Files of a data directory that vanish, shrink or are replaced by an older copy while Leat is stopped.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::{ScalingType, StreamStatus};
use e2e::cluster::wait;
use e2e::{Leat, Start};
use rand::RngExt;

use crate::clients::rust_sdk;
use crate::commands::{run, run_offline};
use crate::directory::wait_for_lines;
use crate::packs::{count_packs, wait_for_metric};
use crate::process::{read_all, try_read_all};

const WAIT_MAX: Duration = Duration::from_secs(60);
const STREAMS: [&str; 3] = ["plain", "sealed", "counts"];
/// A resource of each kind. The delivery stream cannot deliver, so its records exist only in its own stream.
const RESOURCES: &str = r"
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: plain}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: sealed}
spec: {shardCount: 1, encryption: {keyId: alias/aws/kinesis}}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: counts}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: waiting}
spec:
  source: {directPut: {}}
  buffering: {intervalSeconds: 900}
  destination: {s3: {bucket: lake, endpoint: 'http://127.0.0.1:1'}}
---
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {name: gate}
spec: {retentionHours: 24}
---
apiVersion: leat.dev/v1alpha1
kind: SignalingChannel
metadata: {name: door}
spec: {}
---
apiVersion: leat.dev/v1alpha1
kind: FaceCollection
metadata: {name: staff}
spec: {}
---
apiVersion: leat.dev/v1alpha1
kind: LeaseTable
metadata: {name: leases}
spec: {partitionKey: {name: leaseKey, type: String}}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: counter}
spec:
  runtime: SQL
  sql:
    code: |
      CREATE STREAM O (N BIGINT);
      CREATE PUMP P AS INSERT INTO O SELECT STREAM COUNT(*) OVER (ROWS 100 PRECEDING) FROM IN_001;
    inputs:
      - {namePrefix: IN, stream: {name: sealed}, schema: {format: {csv: {}}, columns: [{name: T, sqlType: VARCHAR(9)}]}}
    outputs: [{name: O, stream: {name: counts}, format: CSV}]
";

/// The content of files by their paths in the data directory.
type Files = BTreeMap<PathBuf, Vec<u8>>;

pub(crate) fn read_files(root: &Path) -> Files {
    let (mut found, mut directories) = (Files::new(), vec![root.to_owned()]);
    while let Some(directory) = directories.pop() {
        for entry in std::fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                directories.push(path);
            } else {
                let content = std::fs::read(&path).unwrap();
                found.insert(path.strip_prefix(root).unwrap().to_owned(), content);
            }
        }
    }
    found
}

/// Without the file `identity`, Leat takes the files for its own, and not for a copy.
fn write_files(root: &Path, files: &Files) {
    for (path, content) in files.iter().filter(|(path, _)| !path.ends_with("identity")) {
        std::fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
        std::fs::write(root.join(path), content).unwrap();
    }
}

fn start(data: &Path, resources: &str) -> anyhow::Result<Leat> {
    let manifest = data.with_extension("yaml");
    std::fs::write(&manifest, resources).unwrap();
    let flags: &[&str] =
        if resources.is_empty() { &[] } else { &["-f", manifest.to_str().unwrap()] };
    let keys = [("AWS_ACCESS_KEY_ID", "any"), ("AWS_SECRET_ACCESS_KEY", "any")];
    Leat::start(&Start::on(data).with(flags).with_environment(&keys))
}

pub(crate) async fn put(client: &Client, stream: &str, count: usize, bytes: usize) {
    for number in 0..count {
        let put = client.put_record().stream_name(stream).partition_key(number.to_string());
        put.data(Blob::new(format!("{number:0bytes$}"))).send().await.unwrap();
    }
}

/// Closes the only shard of a stream.
pub(crate) async fn split(client: &Client, stream: &str) {
    let update = client.update_shard_count().stream_name(stream).target_shard_count(2);
    update.scaling_type(ScalingType::UniformScaling).send().await.unwrap();
    loop {
        let described = client.describe_stream_summary().stream_name(stream).send().await.unwrap();
        if described.stream_description_summary.unwrap().stream_status == StreamStatus::Active {
            return;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

async fn wait_for_counts(client: &Client, count: usize) {
    let arrived = async {
        while read_all(client, "counts").await.len() < count {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(WAIT_MAX, arrived).await.expect("the results of the application");
}

fn wait_for_log(leat: &Leat, text: &str) {
    wait(text, WAIT_MAX, || Ok(leat.log().contains(text).then_some(()))).unwrap();
}

/// Stores a record whose data is `undelivered`.
fn put_for_delivery(leat: &Leat) {
    let body = r#"{"DeliveryStreamName": "waiting", "Record": {"Data": "dW5kZWxpdmVyZWQ="}}"#;
    let status = std::process::Command::new("curl")
        .args(["--silent", "--fail", "--output", "/dev/null", "--user", "any:any"])
        .args(["--aws-sigv4", "aws:amz:us-east-1:firehose", "--data", body])
        .args(["-H", "x-amz-target: Firehose_20150804.PutRecord"])
        .args(["-H", "content-type: application/x-amz-json-1.1", &leat.endpoint()])
        .status();
    assert!(status.unwrap().success());
}

fn count_undelivered(files: &Files) -> usize {
    // Each write begins a block, and these records are short.
    let blocks = files.values().flat_map(|content| content.as_chunks::<4_096>().0);
    blocks.filter(|block| block[..200].windows(11).any(|it| it == b"undelivered")).count()
}

async fn read_streams(leat: &Leat) -> anyhow::Result<Vec<Vec<String>>> {
    let (client, mut records) = (rust_sdk(&leat.endpoint()), Vec::new());
    for stream in STREAMS {
        records.push(try_read_all(&client, stream).await?);
    }
    Ok(records)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_loss_of_any_file_leaves_all_records_or_is_reported_with_its_name() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("data");
    let (mut backups, mut records) = (Vec::new(), Vec::new());
    for round in 1..=2 {
        let leat = start(&data, RESOURCES).unwrap();
        let client = rust_sdk(&leat.endpoint());
        put(&client, "plain", 60 * round, 4_000).await;
        put(&client, "sealed", 3, 5).await;
        put_for_delivery(&leat);
        if round == 2 {
            split(&client, "plain").await;
            put(&client, "plain", 9, 100).await;
            wait_for_metric(&leat, "leat_pack_segments_total");
        }
        wait_for_counts(&client, 3 * round).await;
        records = read_streams(&leat).await.unwrap();
        let log = leat.stop().unwrap();
        assert!(!log.contains("since Leat stopped"), "{log}");
        backups.push(read_files(&data));
    }
    let (older, whole) = (&backups[0], &backups[1]);
    assert_eq!(count_undelivered(whole), 2);
    assert!(0 < count_packs(&data));

    let (mut random, mut reported, mut cases) = (e2e::seeded_rng(53), 0, 0);
    for (file, content) in whole {
        let mut replacements = vec![None, Some(&content[..0])];
        let lengths = (0..e2e::repetitions(1, 10)).map(|_| random.random_range(0..=content.len()));
        replacements.extend(lengths.map(|length| Some(&content[..length])));
        replacements.extend(older.get(file).filter(|it| *it != content).map(|it| Some(&it[..])));
        for replacement in replacements {
            std::fs::remove_dir_all(&data).unwrap();
            write_files(&data, whole);
            let path = data.join(file);
            match replacement {
                Some(content) => std::fs::write(&path, content).unwrap(),
                None if file.ends_with("identity") => {}
                None => std::fs::remove_file(&path).unwrap(),
            }
            let (report, found) = match start(&data, "") {
                Err(refusal) => (format!("{refusal:#}"), None),
                Ok(leat) => match read_streams(&leat).await {
                    Ok(found) => (leat.log(), Some(found)),
                    Err(error) => (format!("{}\n{error:?}", leat.log()), None),
                },
            };
            let case = format!("{path:?} with {:?} bytes", replacement.map(<[u8]>::len));
            cases += 1;
            if report.contains(path.to_str().unwrap()) {
                reported += 1;
            } else {
                assert!(found.as_ref() == Some(&records), "{case}: records differ\n{report}");
            }
            let is_hit = count_undelivered(&Files::from([(path, content.clone())])) != 0;
            let undelivered = count_undelivered(&read_files(&data));
            assert!(
                undelivered == 2 || is_hit && report.contains(file.to_str().unwrap()),
                "{case}"
            );
        }
    }
    eprintln!("{} files, {cases} cases, {reported} reported", whole.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_remedies_in_the_messages_let_leat_continue() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("data");
    let leat = start(&data, RESOURCES).unwrap();
    let client = rust_sdk(&leat.endpoint());
    // Each record takes one block, so that there are three segments.
    put(&client, "plain", 150, 3_900).await;
    put(&client, "sealed", 3, 5).await;
    wait_for_counts(&client, 3).await;
    let is_reported = || Ok(data.join("application-progress.json").exists().then_some(()));
    wait("the report of the progress", WAIT_MAX, is_reported).unwrap();
    leat.stop().unwrap();
    let files = read_files(&data);
    let find = |wanted: &dyn Fn(&str) -> bool| {
        data.join(files.keys().find(|path| wanted(path.to_str().unwrap())).unwrap())
    };
    let newest = find(&|path| path.ends_with("03.segment"));
    let progress = find(&|path| path.starts_with("analytics") && path.matches('/').count() == 1);
    let oldest = newest.with_file_name("00000000000000000001.segment");
    std::fs::remove_file(&newest).unwrap();
    std::fs::remove_file(data.join("video-streams/gate.json")).unwrap();
    std::fs::remove_dir_all(data.join("analytics")).unwrap();
    let refusal = start(&data, "").err().unwrap().to_string();
    assert!(refusal.contains("gate.json has vanished since Leat stopped"), "{refusal}");
    std::fs::remove_file(data.join("inventory.json")).unwrap();

    let leat = start(&data, "").unwrap();
    wait_for_log(&leat, &format!("its progress file {} is missing", progress.display()));
    let put_one = rust_sdk(&leat.endpoint()).put_record().stream_name("plain").partition_key("k");
    let refused = put_one.data(Blob::new("x")).send().await.unwrap_err().into_service_error();
    let message = refused.meta().message().unwrap();
    assert!(message.contains("had reached at least offset 150"), "{message}");
    assert!(message.ends_with("The write was not stored; try again."), "{message}");
    leat.stop().unwrap();
    std::fs::remove_file(newest.with_file_name("witness")).unwrap();

    let reset =
        RESOURCES.replace("runtime: SQL", "runtime: SQL\n  resetTime: '2026-12-29T00:00:00Z'");
    let leat = start(&data, &reset).unwrap();
    let client = rust_sdk(&leat.endpoint());
    let remaining = read_all(&client, "plain").await.len();
    assert!(message.contains(&format!("the log ends at offset {remaining},")), "{message}");
    put(&client, "sealed", 1, 5).await;
    wait_for_counts(&client, 4).await;
    leat.stop().unwrap();
    std::fs::remove_file(oldest).unwrap();

    let leat = start(&data, "").unwrap();
    let lost = remaining - read_all(&rust_sdk(&leat.endpoint()), "plain").await.len();
    wait_for_log(&leat, &format!("without the {lost} records at offsets 0 to {}", lost - 1));
    let metric = format!("leat_shard_lost_records_total {lost}");
    assert!(leat.get("/metrics").unwrap().contains(&metric));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_catalog_file_that_is_missing_after_a_crash_deletes_no_records() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("data");
    let leat = start(&data, RESOURCES).unwrap();
    put_for_delivery(&leat);
    let count_logs =
        || read_files(&data.join("shards")).keys().filter(|it| it.ends_with("witness")).count();
    wait("all logs", WAIT_MAX, || Ok((count_logs() == 7).then_some(()))).unwrap();
    leat.kill();
    let files = read_files(&data);
    let owners =
        ["delivery-streams/waiting.json", "video-streams/gate.json", "lease-tables/leases.json"];
    owners.iter().for_each(|file| std::fs::remove_file(data.join(file)).unwrap());

    // The manifests create the resources again, with other uids.
    for resources in ["", RESOURCES] {
        let log = start(&data, resources).unwrap().stop().unwrap();
        assert_eq!(
            log.matches("has records, but the catalog file with the uid").count(),
            3,
            "{log}"
        );
        let mut logs = files.keys().filter(|it| it.ends_with("witness"));
        assert!(logs.all(|witness| data.join(witness).exists()));
    }
    assert!(run_offline(&data, "inspect").unwrap_err().contains("found 3 problems"));

    owners
        .iter()
        .for_each(|file| std::fs::write(data.join(file), &files[Path::new(file)]).unwrap());
    std::fs::remove_file(data.join("inventory.json")).unwrap();
    let leat = start(&data, "").unwrap();
    let delivery = RESOURCES.split("---").find(|it| it.contains("DeliveryStream")).unwrap();
    let to_files = delivery
        .replace("900", "0")
        .replace("s3: {bucket: lake, endpoint: 'http://127.0.0.1:1'}", "directory: {path: lake}");
    run(&leat, "apply -f -", &to_files).unwrap();
    assert_eq!(wait_for_lines(&data.join("files/lake"), 1), ["undelivered"]);
}

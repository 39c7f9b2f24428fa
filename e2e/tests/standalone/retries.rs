//! A retry gets the sequence numbers of its first attempt, and no other request does.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::retry::RetryConfig;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::{PutRecordsRequestEntry, ShardIteratorType};
use e2e::cluster::leat::AccessKey;
use e2e::cluster::wait;
use e2e::lost_replies::LostReplies;
use e2e::raw_http::{exchange, signed_head};
use e2e::{Leat, Start, python};
use serde_json::{Value, json};

use crate::clients::rust_sdk;
use crate::commands::{command, resource, run};
use crate::directory::wait_for_lines;
use crate::packs::wait_for_metric;

const STREAM: &str = "retries";
/// Each client makes this number of calls, to PutRecord and PutRecords in turn. Each call is made twice with equal records.
const CALLS: usize = 40;

/// The options for a server with a stream of this spec, and a delivery stream to the folder `lake`.
fn start_in(directory: &Path, spec: &str) -> Start {
    let lake = directory.join("lake");
    let delivery = format!(
        "{{buffering: {{intervalSeconds: 1}}, destination: {{directory: {{path: '{}'}}}}}}",
        lake.display()
    );
    let file = directory.join("resources.yaml");
    let yaml = resource("Stream", STREAM, spec) + &resource("DeliveryStream", STREAM, &delivery);
    std::fs::write(&file, yaml).unwrap();
    Start::on(&directory.join("data")).with(&["-f", file.to_str().unwrap()])
}

fn metric(leat: &Leat, name: &str) -> f64 {
    let metrics = leat.get("/metrics").unwrap();
    metrics.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok()).unwrap()
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

/// Returns the sequence number and the data of each record, sorted.
async fn stored(leat: &Leat) -> Vec<String> {
    let (client, mut lines) = (rust_sdk(&leat.endpoint()), Vec::new());
    for shard in client.list_shards().stream_name(STREAM).send().await.unwrap().shards() {
        let start = client.get_shard_iterator().stream_name(STREAM).shard_id(&shard.shard_id);
        let start = start.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await.unwrap();
        let read = client.get_records().set_shard_iterator(start.shard_iterator).send().await;
        for record in read.unwrap().records {
            let data = String::from_utf8_lossy(record.data.as_ref());
            lines.push(format!("{} {data}", record.sequence_number));
        }
    }
    lines.sort();
    lines
}

/// `write` gets an endpoint that loses replies, and returns a line with number and data for each acknowledged record.
fn check_sdk(write: impl FnOnce(&str, &Path) -> String) {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&start_in(directory.path(), "{shardCount: 3}")).unwrap();
    let proxy = LostReplies::start(leat.address()).unwrap();
    let acknowledged = write(&proxy.endpoint, directory.path());
    let mut acknowledged = Vec::from_iter(acknowledged.lines());
    acknowledged.sort_unstable();
    assert_eq!(acknowledged.len(), CALLS / 2 * 6);
    assert_eq!(block_on(stored(&leat)), acknowledged);
    let duplicates = metric(&leat, "leat_shard_duplicate_records_total");
    assert!(CALLS / 10 <= proxy.lost() && proxy.lost() as f64 <= duplicates, "{duplicates}");
}

fn output_of(mut client: Command, endpoint: &str) -> String {
    client.envs(e2e::endpoint_variables(endpoint)).env("AWS_REGION", "us-east-1");
    client.env("AWS_DEFAULT_REGION", "us-east-1").env("CALLS", CALLS.to_string());
    let output = client.env("AWS_ACCESS_KEY_ID", "a").env("AWS_SECRET_ACCESS_KEY", "s").output();
    let output = output.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn boto3_stores_each_record_once_in_streams_and_delivery_streams_although_replies_are_lost() {
    check_sdk(|endpoint, directory| {
        let acknowledged = output_of(python("streams/retries.py"), endpoint);
        let mut data = Vec::from_iter(acknowledged.lines().map(|it| it.split_once(' ').unwrap().1));
        data.sort_unstable();
        assert_eq!(wait_for_lines(&directory.join("lake"), data.len()), data);
        acknowledged
    });
}

#[test]
fn the_rust_sdk_stores_each_record_once_although_replies_are_lost() {
    check_sdk(|endpoint, _| {
        block_on(async {
            let retries = RetryConfig::standard().with_initial_backoff(Duration::from_millis(10));
            let config = rust_sdk(endpoint).config().to_builder().retry_config(retries);
            let (client, mut lines) = (Client::from_conf(config.build()), String::new());
            for call in 0..CALLS {
                let data = Vec::from_iter((0..5).map(|at| format!("{}.{at}", call / 4)));
                let numbers = if call % 2 == 0 {
                    let put = client.put_record().stream_name(STREAM).partition_key(&data[0]);
                    vec![put.data(Blob::new(&*data[0])).send().await.unwrap().sequence_number]
                } else {
                    let entry = |it: &String| {
                        PutRecordsRequestEntry::builder()
                            .partition_key(it)
                            .data(Blob::new(&**it))
                            .build()
                            .unwrap()
                    };
                    let put =
                        client.put_records().set_records(Some(data.iter().map(entry).collect()));
                    let results = put.stream_name(STREAM).send().await.unwrap().records;
                    results.into_iter().map(|it| it.sequence_number.unwrap()).collect()
                };
                lines.extend(
                    numbers.iter().zip(data).map(|(number, it)| format!("{number} {it}\n")),
                );
            }
            lines
        })
    });
}

#[test]
fn leat_put_stores_each_line_once_although_replies_are_lost() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&start_in(directory.path(), "{shardCount: 1}")).unwrap();
    let proxy = LostReplies::start(leat.address()).unwrap();
    let (file, lines) = (directory.path().join("lines"), (0..12_000).map(|it| format!("{it}\n")));
    std::fs::write(&file, lines.clone().collect::<String>()).unwrap();
    let output = command(&proxy.endpoint, "put retries").arg(&file).output().unwrap();
    let notes = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && notes.contains("again, because a response"), "{notes}");
    assert!(run(&leat, "tail retries --no-follow", "").unwrap() == lines.collect::<String>());
}

/// A PutRecords without an SDK.
#[derive(Clone, Copy)]
struct Request {
    id: u128,
    attempt: u32,
    user: &'static str,
    /// In Base64.
    data: &'static str,
    /// The producer's number of the first record.
    first_number: Option<u8>,
}

const FIRST: Request = Request { id: 1, attempt: 1, user: "ann", data: "YQ==", first_number: None };

impl Request {
    /// Returns the results of the records.
    fn send(self, leat: &Leat) -> Value {
        let records =
            (0..20).map(|key| json!({"PartitionKey": key.to_string(), "Data": self.data}));
        let mut body = json!({"StreamName": STREAM, "Records": Vec::from_iter(records)});
        if let Some(first) = self.first_number {
            let numbers = (first..first + 20).flat_map(|serial| [&[7; 47][..], &[serial]].concat());
            body["LeatNumbers"] =
                base64_simd::STANDARD.encode_to_string(Vec::from_iter(numbers)).into();
        }
        let body = body.to_string();
        let key = AccessKey { id: self.user.into(), secret: "s".into() };
        let head = signed_head(leat.address(), &key, "PutRecords", body.as_bytes());
        let Request { id, attempt, .. } = self;
        let headers = format!(
            "\r\namz-sdk-invocation-id: {id:032}\r\namz-sdk-request: attempt={attempt}\r\n"
        );
        let head = head.replacen("\r\n", &headers, 1);
        let (status, reply) = exchange(leat.address(), head.as_bytes(), body.as_bytes()).unwrap();
        let reply: Value = serde_json::from_str(&reply).unwrap();
        assert_eq!((status, &reply["FailedRecordCount"]), (200, &json!(0)), "{reply}");
        reply["Records"].clone()
    }
}

#[test]
fn another_id_body_or_caller_is_another_request() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&start_in(directory.path(), "{shardCount: 2}")).unwrap();
    let first = FIRST.send(&leat);
    for other in [
        Request { id: 2, ..FIRST },
        Request { user: "bob", ..FIRST },
        Request { data: "Yg==", ..FIRST },
    ] {
        assert_ne!(other.send(&leat), first);
    }
    assert_eq!(FIRST.send(&leat), first);
    assert_eq!(block_on(stored(&leat)).len(), 4 * 20);
    assert_eq!(metric(&leat, "leat_shard_duplicate_records_total"), 20.0);
    assert_eq!(metric(&leat, "leat_receipt_window_seconds"), 120.0);
}

#[test]
fn a_number_of_a_producer_counts_once_for_each_caller() {
    let directory = tempfile::tempdir().unwrap();
    let spec = "{mode: OnDemand, recordDistributionStrategy: Auto}";
    let leat = Leat::start(&start_in(directory.path(), spec)).unwrap();
    for (id, user, first) in [(1, "ann", 0), (2, "ann", 15), (3, "bob", 0)] {
        Request { id, user, first_number: Some(first), ..FIRST }.send(&leat);
    }
    assert_eq!(block_on(stored(&leat)).len(), 20 + 15 + 20);
    assert_eq!(metric(&leat, "leat_api_replayed_records_total"), 5.0);
}

#[test]
fn a_stream_can_store_retries_again() {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&start_in(directory.path(), "{deduplicateRetries: false}")).unwrap();
    assert_ne!(FIRST.send(&leat), FIRST.send(&leat));
    assert_eq!(block_on(stored(&leat)).len(), 2 * 20);
}

fn wait_for_shards(leat: &Leat, count: i32) {
    let client = rust_sdk(&leat.endpoint());
    let has_shards = || {
        let summary = block_on(client.describe_stream_summary().stream_name(STREAM).send())?;
        Ok(summary.stream_description_summary.filter(|it| it.open_shard_count == count))
    };
    wait("the reshard", Duration::from_secs(60), has_shards).unwrap();
}

#[test]
fn a_retry_is_recognized_after_packing_a_kill_and_reshards() {
    let directory = tempfile::tempdir().unwrap();
    let spec =
        |shards| format!("{{shardCount: {shards}, encryption: {{keyId: alias/aws/kinesis}}}}");
    let start = |level| start_in(directory.path(), &spec(1)).with(&["--format-level", level]);
    let requests = (0..120).map(|id| Request { id, ..FIRST });
    // Encrypted records are packed only for their padding, which the journal avoids.
    let mut leat = Leat::start(&start("3")).unwrap();
    let mut first = Vec::from_iter(requests.clone().take(100).map(|it| it.send(&leat)));
    wait_for_metric(&leat, "leat_pack_segments_total");
    leat.kill();
    leat = Leat::start(&start("4")).unwrap();
    first.extend(requests.clone().skip(100).map(|it| it.send(&leat)));
    wait_for_metric(&leat, "leat_journal_commits_total");
    for shards in [2, 1] {
        leat.kill();
        leat = Leat::start(&start_in(directory.path(), &spec(shards))).unwrap();
        wait_for_shards(&leat, shards);
        assert!(requests.clone().map(|it| it.send(&leat)).eq(first.iter().cloned()));
    }
    assert_eq!(block_on(stored(&leat)).len(), 120 * 20);
}

#[test]
fn with_automatic_distribution_a_retry_is_recognized_after_a_split_of_another_shard() {
    let directory = tempfile::tempdir().unwrap();
    let spec = |shards| {
        format!("{{mode: OnDemand, minShards: {shards}, recordDistributionStrategy: Auto}}")
    };
    let start = start_in(directory.path(), &spec(4)).with(&["--on-demand-interval", "1"]);
    let leat = Leat::start(&start).unwrap();
    let first = FIRST.send(&leat);
    run(&leat, "apply -f -", &resource("Stream", STREAM, &spec(5))).unwrap();
    wait_for_shards(&leat, 5);
    assert_eq!(Request { attempt: 2, ..FIRST }.send(&leat), first);
    assert_eq!(block_on(stored(&leat)).len(), 20);
}

#[test]
fn below_format_level_3_a_retry_is_recognized_only_until_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let start = start_in(directory.path(), "{}").with(&["--format-level", "2"]);
    let leat = Leat::start(&start).unwrap();
    let first = FIRST.send(&leat);
    assert_eq!(FIRST.send(&leat), first);
    leat.kill();
    assert_ne!(FIRST.send(&Leat::start(&start).unwrap()), first);
}

mod sdks {
    use super::*;

    fn check_program(directory: &str, name: &str, args: &[&str]) {
        let mut client = Command::new(name);
        let sdks = Path::new(env!("CARGO_MANIFEST_DIR")).join("clients/sdk");
        client.args(args).current_dir(sdks.join(directory));
        // Maven resets the colours of the terminal.
        check_sdk(|endpoint, _| output_of(client, endpoint).replace("\u{1b}[0m", ""));
    }

    #[test]
    fn the_java_sdk_stores_each_record_once_although_replies_are_lost() {
        check_program("java", "mvn", &["-q", "-B", "-o", "compile", "exec:exec", "-Dmain=Retries"]);
    }

    #[test]
    fn the_go_sdk_stores_each_record_once_although_replies_are_lost() {
        check_program("go", "go", &["run", "./retries"]);
    }

    #[test]
    fn the_javascript_sdk_stores_each_record_once_although_replies_are_lost() {
        check_program("js", "node", &["retries.mjs"]);
    }
}

//! Tiered storage in a directory. `tests/delivery` has the tests with servers.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::error::DisplayErrorContext;
use aws_sdk_kinesis::types::{Record, ShardIteratorType, StartingPosition};
use e2e::cluster::wait;
use e2e::manual::Page;
use e2e::{Leat, Start};
use serde_json::{Value, json};

use crate::clients::rust_sdk;
use crate::commands::{resource, run};
use crate::directory::{files_in, wait_for_lines};
use crate::lost_files::{read_files, split};
use crate::process::try_read_all;

const WAIT_MAX: Duration = Duration::from_secs(60);
const SHARD: &str = "shardId-000000000000";
const TIERED: &str =
    "tieredStorage: {directory: {path: tier}, localHours: 0, localBytesPerShard: 1048576";
/// The records of a fill. They take about 3 MiB.
const COUNT: usize = 3_000;

struct Site {
    directory: tempfile::TempDir,
}

impl Site {
    fn new() -> Site {
        Site { directory: tempfile::tempdir().unwrap() }
    }

    fn start(&self) -> Start {
        Start::on(&self.directory.path().join("data"))
    }

    fn files(&self) -> PathBuf {
        self.directory.path().join("data/files")
    }

    /// In the order of their records.
    fn objects(&self) -> Vec<PathBuf> {
        let mut objects = files_in(&self.files().join("tier"));
        objects.retain(|path| path.extension().is_some_and(|it| it != "root"));
        objects.sort();
        objects
    }

    /// Waits until the first record has left the disk.
    fn until_trimmed(&self) {
        let shards = self.directory.path().join("data/shards");
        let is_first = |path: &PathBuf| path.to_str().unwrap().ends_with("0001.segment");
        let is_trimmed = || Ok((!files_in(&shards).iter().any(is_first)).then_some(()));
        wait("the oldest segment to go", WAIT_MAX, is_trimmed).unwrap();
    }

    fn until_empty(&self) {
        wait("an empty bucket", WAIT_MAX, || Ok(self.objects().is_empty().then_some(()))).unwrap();
    }
}

fn apply(leat: &Leat, spec: &str) -> String {
    run(leat, "apply -f -", &resource("Stream", "clicks", &format!("{{{spec}}}"))).unwrap()
}

fn line(number: usize) -> String {
    format!(r#"{{"n":{number},"text":"secret{}"}}"#, "x".repeat(1_000))
}

/// Writes the records in several requests, and returns them.
fn fill(leat: &Leat) -> Vec<String> {
    let lines = Vec::from_iter((0..COUNT).map(line));
    lines.chunks(300).for_each(|part| drop(run(leat, "put clicks", &part.join("\n")).unwrap()));
    lines
}

async fn read(leat: &Leat) -> Result<Vec<String>, String> {
    let read = try_read_all(&rust_sdk(&leat.endpoint()), "clicks").await;
    read.map_err(|error| format!("{:?}", DisplayErrorContext(&*error).to_string()))
}

async fn records_at(
    client: &Client,
    start: ShardIteratorType,
    record: Option<&Record>,
    limit: i32,
) -> Vec<Record> {
    let (by_time, by_number) = match start {
        ShardIteratorType::AtTimestamp => (record, None),
        _ => (None, record),
    };
    let iterator = client.get_shard_iterator().stream_name("clicks").shard_id(SHARD);
    let iterator = iterator
        .shard_iterator_type(start)
        .set_timestamp(by_time.and_then(|it| it.approximate_arrival_timestamp))
        .set_starting_sequence_number(by_number.map(|it| it.sequence_number.clone()));
    let iterator = iterator.send().await.unwrap().shard_iterator;
    client.get_records().set_shard_iterator(iterator).limit(limit).send().await.unwrap().records
}

/// Returns the sequence number of the first record that the console's search finds.
async fn search(leat: &Leat, text: &str) -> Option<String> {
    let oldest = rust_sdk(&leat.endpoint()).get_shard_iterator().stream_name("clicks");
    let oldest = oldest.shard_id(SHARD).shard_iterator_type(ShardIteratorType::TrimHorizon);
    let mut iterator = json!(oldest.send().await.unwrap().shard_iterator);
    let head = "POST / HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncontent-type: application/x-amz-json-1.1\r\n\
        x-amz-target: LeatStreams_v1.SearchRecords\r\nx-amz-date: 20260101T000000Z\r\nauthorization: AWS4-HMAC-SHA256 \
        Credential=any/20260101/us-east-1/kinesis/aws4_request, SignedHeaders=host, Signature=00";
    // A call can end before the first match.
    (0..COUNT).find_map(|_| {
        let body = json!({"ShardIterator": iterator, "Text": text}).to_string();
        let request = format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        let response = leat.raw(&request).unwrap();
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        let mut page: Value = serde_json::from_str(response.split_once("\r\n\r\n")?.1).unwrap();
        iterator = page["NextShardIterator"].take();
        page["Records"][0]["SequenceNumber"].as_str().map(str::to_owned)
    })
}

pub(crate) fn wait_for_table(leat: &Leat, text: &str) {
    wait(text, WAIT_MAX, || Ok(run(leat, "get streams", "").unwrap().contains(text).then_some(())))
        .unwrap();
}

/// Returns the number of records that a new subscriber gets from the start, once it has `wanted`, or its error.
pub(crate) async fn subscribe(client: &Client, name: &str, wanted: usize) -> Result<usize, String> {
    let arn = "arn:aws:kinesis:us-east-1:000000000000:stream/clicks";
    let consumer = client.register_stream_consumer().stream_arn(arn).consumer_name(name);
    let consumer = consumer.send().await.unwrap().consumer.unwrap().consumer_arn;
    let start = StartingPosition::builder().r#type(ShardIteratorType::TrimHorizon).build().unwrap();
    let subscribe = client.subscribe_to_shard().consumer_arn(consumer).shard_id(SHARD);
    let events = subscribe.starting_position(start).send().await;
    let (mut events, mut count) = (events.map_err(|it| format!("{it:?}"))?.event_stream, 0);
    while count < wanted {
        let event = events.recv().await.map_err(|error| format!("{error:?}"))?.unwrap();
        count += event.as_subscribe_to_shard_event().unwrap().records.len();
    }
    Ok(count)
}

#[tokio::test]
async fn all_readers_reach_the_records_from_before_tiered_storage_was_turned_on() {
    let site = Site::new();
    let leat = Leat::start(&site.start()).unwrap();
    apply(&leat, "encryption: {keyId: alias/aws/kinesis}");
    let mut lines = fill(&leat);
    let client = rust_sdk(&leat.endpoint());
    let local = records_at(&client, ShardIteratorType::TrimHorizon, None, 1_000).await;
    apply(&leat, &format!("{TIERED}}}"));
    site.until_trimmed();
    leat.kill();
    let has_plain_text = |file: &Vec<u8>| file.windows(6).any(|it| it == b"secret");
    assert!(!read_files(&site.files()).values().any(has_plain_text));

    let leat = Leat::start(&site.start()).unwrap();
    let client = rust_sdk(&leat.endpoint());
    let at = records_at(&client, ShardIteratorType::AtSequenceNumber, Some(&local[700]), 2).await;
    assert_eq!(at, local[700..702]);
    let first = local
        .iter()
        .find(|it| it.approximate_arrival_timestamp == local[700].approximate_arrival_timestamp);
    assert_eq!(
        records_at(&client, ShardIteratorType::AtTimestamp, Some(&local[700]), 1).await.first(),
        first
    );
    assert!(read(&leat).await.unwrap() == lines);
    assert_eq!(subscribe(&client, "all", COUNT).await, Ok(COUNT));
    let found = search(&leat, r#""n":700,"#).await;
    assert_eq!(found.as_ref(), Some(&local[700].sequence_number));

    let query = "SELECT\tCOUNT(*)\tAS\tc,SUM(n)\tAS\ts\tFROM\tclicks";
    let result = run(&leat, &format!("sql query --no-follow {query}"), "").unwrap();
    assert!(result.contains("3000") && result.contains("4498500"), "{result}");
    let delivery = "{source: {stream: {name: clicks, startingPosition: TRIM_HORIZON}}, buffering: {intervalSeconds: 1}, \
        processing: {appendDelimiter: \"\\n\"}, destination: {directory: {path: lake}}}";
    run(&leat, "apply -f -", &resource("DeliveryStream", "lake", delivery)).unwrap();
    lines.sort();
    assert!(wait_for_lines(&site.files().join("lake"), COUNT) == lines);
    assert!(run(&leat, "get streams", "").unwrap().contains("MiB in the bucket"));
}

#[tokio::test]
async fn a_missing_or_damaged_object_is_an_error_that_names_it() {
    let site = Site::new();
    let leat = Leat::start(&site.start()).unwrap();
    apply(&leat, &format!("{TIERED}}}"));
    let lines = fill(&leat);
    site.until_trimmed();
    let object = site.objects().remove(0);
    let (intact, name) =
        (fs::read(&object).unwrap(), object.file_name().unwrap().to_str().unwrap());
    let with_flipped = |at: usize| {
        Vec::from_iter(intact.iter().enumerate().map(|(it, byte)| byte ^ u8::from(it == at)))
    };
    for damaged in [with_flipped(100), with_flipped(intact.len() - 20), intact[..50].to_vec()] {
        fs::write(&object, damaged).unwrap();
        let error = read(&leat).await.unwrap_err();
        assert!(error.contains(&format!("{name} is damaged")), "{error}");
    }
    fs::remove_file(&object).unwrap();
    let client = rust_sdk(&leat.endpoint());
    for error in [read(&leat).await.unwrap_err(), subscribe(&client, "a", COUNT).await.unwrap_err()]
    {
        assert!(error.contains(&format!("{name} is missing")), "{error}");
    }
    run(&leat, "put clicks", "new").unwrap();

    fs::write(&object, &intact).unwrap();
    assert!(read(&leat).await.unwrap()[..COUNT] == lines);
    apply(&leat, "");
    let error = read(&leat).await.unwrap_err();
    assert!(error.contains("set tieredStorage again"), "{error}");
    apply(&leat, &format!("{TIERED}, enabled: false}}"));
    assert!(read(&leat).await.unwrap()[..COUNT] == lines);
}

#[tokio::test]
async fn expired_records_and_shards_leave_no_objects() {
    let site = Site::new();
    let leat = Leat::start(&site.start()).unwrap();
    apply(&leat, &format!("{TIERED}, uploadIntervalSeconds: 5}}"));
    fill(&leat);
    split(&rust_sdk(&leat.endpoint()), "clicks").await;
    fill(&leat);
    site.until_trimmed();
    leat.stop().unwrap();

    let later = site.start().with_environment(&[
        ("LD_PRELOAD", e2e::faketime().to_str().unwrap()),
        ("FAKETIME", "+2d"),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ]);
    let leat = Leat::start(&later).unwrap();
    assert_eq!(read(&leat).await, Ok(Vec::new()));
    site.until_empty();
}

#[tokio::test]
async fn the_default_applies_to_streams_of_the_api_and_deletion_follows_the_policy() {
    let site = Site::new();
    let leat = Leat::start(&site.start()).unwrap();
    let error =
        run(&leat, "apply -f -", &resource("Stream", "a", "{tieredStorage: {}}")).unwrap_err();
    assert!(error.contains("spec.tieredStorage: names no bucket"), "{error}");
    leat.kill();

    let file = site.directory.path().join("tier.yaml");
    fs::write(&file, format!("{TIERED}}}")).unwrap();
    let leat =
        Leat::start(&site.start().with(&["--tiered-storage", file.to_str().unwrap()])).unwrap();
    let client = rust_sdk(&leat.endpoint());
    for spec in [None, Some("storage: {deletionPolicy: Retain}")] {
        client.create_stream().stream_name("clicks").shard_count(1).send().await.unwrap();
        spec.into_iter().for_each(|spec| drop(apply(&leat, spec)));
        fill(&leat);
        site.until_trimmed();
        client.delete_stream().stream_name("clicks").send().await.unwrap();
        let is_gone = || {
            Ok((!run(&leat, "get streams", "").is_ok_and(|it| it.contains("clicks"))).then_some(()))
        };
        wait("the deletion", WAIT_MAX, is_gone).unwrap();
        assert_eq!(site.objects().is_empty(), spec.is_none());
    }
}

#[test]
fn the_examples_of_the_manual_are_valid() {
    let page = Page::read("docs/tiered-storage.md");
    let site = Site::new();
    let file = |name: &str, at: usize| -> String {
        let path: &Path = &site.directory.path().join(name);
        fs::write(path, page.code("yaml").nth(at).unwrap()).unwrap();
        path.display().to_string()
    };
    let start = site.start().with(&[
        "-f",
        &file("stream.yaml", 0),
        "--tiered-storage",
        &file("values.yaml", 1),
    ]);
    Leat::start(&start).unwrap().stop().unwrap();
}

//! Delivers windows to destinations that fail, over real sockets and in virtual time.

use std::io::Read;
use std::pin::Pin;
use std::sync::Mutex;
use std::time::Duration;

use base64_simd::STANDARD;
use connectors::testing::{
    Act, NOW, Received, Server, SlowMotion, TestSecrets, json_reply, raw_reply, record, reply,
};
use delivery_core::objects::RefusedRecord;
use model::{Offset, SequenceNumber, ShardId};
use prometheus_client::registry::Registry;
use serde_json::{Value, json};

use super::*;
use crate::assemble;
use crate::context::Context;
use crate::destination::{Batch, BatchOutcome, Failure, Sink};
use crate::engine::status::Statuses;
use crate::testing::{TestBucket, context, delivery_stream};

const ARN: &str = "arn:aws:firehose:us-east-1:0:deliverystream/clicks";

/// The received requests and their times.
type Seen = Arc<Mutex<Vec<(Duration, Received)>>>;

/// The result of delivering a window with these records and this spec to a test server.
struct Delivered {
    seen: Vec<(Duration, Received)>,
    backup: Vec<Value>,
    took: Duration,
}

impl Delivered {
    async fn new(
        spec: &str,
        data: &[&str],
        mut act: impl FnMut(&Received) -> Act + Send + 'static,
    ) -> Delivered {
        let _time = SlowMotion::start();
        let started = Instant::now();
        let seen = Seen::default();
        let see = Arc::clone(&seen);
        let server = Server::start(move |request| {
            see.lock().unwrap().push((started.elapsed(), request.clone()));
            act(request)
        });
        let server = server.await;
        let (bucket, statuses) = (TestBucket::default(), Statuses::default());
        let secrets = TestSecrets::default();
        secrets.set("x", "sesame");
        let spec = format!(
            r#"{{"backup": {{"s3": {{"bucket": "refused"}}}}, {}}}"#,
            spec.replace("URL", &server.url)
        );
        let mut registry = Registry::default();
        let context = context(&bucket, Arc::new(secrets), &mut registry, &statuses);
        let pipeline = assemble::pipeline(Arc::new(context), &delivery_stream(&spec)).unwrap();
        let pipeline = Arc::new(pipeline);
        let status = pipeline.shard_status(ShardId(0));
        let id = pipeline.window_id(1, ShardId(0), Offset(0));
        let mut window = Window::new(&pipeline, status, id);
        let records = data.iter().zip(0..).map(|(data, offset)| record(offset, data)).collect();
        window.add_records(records).await.unwrap();
        window.finish().await.unwrap();
        let took = started.elapsed();
        let objects: Vec<u8> = bucket.0.lock().unwrap().values().flatten().copied().collect();
        let lines = objects.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
        let backup = lines.map(|line| serde_json::from_slice(line).unwrap()).collect();
        let seen = std::mem::take(&mut *seen.lock().unwrap());
        Delivered { seen, backup, took }
    }

    /// The values of a member in the backup's documents, as text.
    fn backup(&self, name: &str) -> Vec<String> {
        let text = |value: &Value| value.as_str().map_or(value.to_string(), str::to_owned);
        self.backup.iter().map(|document| text(&document[name])).collect()
    }

    /// Checks that the requests arrived at about these times.
    fn check_times(&self, seconds: &[f64]) {
        let times: Vec<f64> = self.seen.iter().map(|(at, _)| at.as_secs_f64()).collect();
        let is_close = |(at, want): (&f64, &f64)| {
            // Each earlier attempt takes some time too.
            (*want..want + 0.6 * seconds.len() as f64).contains(at)
        };
        let all = times.len() == seconds.len() && times.iter().zip(seconds).all(is_close);
        assert!(all, "{times:?}, not {seconds:?}");
    }
}

const HTTP: &str = r#""retryDurationSeconds": 100, "destination": {"httpEndpoint": {"url": "URL/x",
    "contentEncoding": "GZIP", "accessKeyRef": {"name": "s", "key": "x"},
    "commonAttributes": {"stage": "prod"}}}"#;

/// Checks that a request is as AWS documents it, and returns its body.
fn contract(request: &Received) -> Value {
    for (name, want) in [
        ("content-type", "application/json"),
        ("content-encoding", "gzip"),
        ("x-amz-firehose-protocol-version", "1.0"),
        ("x-amz-firehose-source-arn", ARN),
        ("x-amz-firehose-access-key", "sesame"),
        ("x-amz-firehose-common-attributes", r#"{"commonAttributes":{"stage":"prod"}}"#),
    ] {
        assert_eq!(request.header(name), Some(want), "{name}");
    }
    assert_eq!(request.header("content-length"), Some(&*request.body.len().to_string()));
    let mut body = String::new();
    flate2::read::GzDecoder::new(&*request.body).read_to_string(&mut body).unwrap();
    let body: Value = serde_json::from_str(&body).unwrap();
    let id = body["requestId"].as_str().unwrap();
    assert_eq!(request.header("x-amz-firehose-request-id"), Some(id));
    let has_form = id.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
    assert!(has_form && id.bytes().all(|byte| byte == b'-' || byte.is_ascii_hexdigit()), "{id}");
    assert_eq!(body["timestamp"], NOW.0);
    let members: Vec<&String> = body.as_object().unwrap().keys().collect();
    assert_eq!(members, ["records", "requestId", "timestamp"]);
    body
}

/// A response as AWS documents it.
fn documented_response(request: &Received) -> Act {
    let id = contract(request)["requestId"].clone();
    json_reply(200, &json!({"requestId": id, "timestamp": NOW.0}))
}

#[tokio::test(start_paused = true)]
async fn a_request_is_repeated_until_the_endpoint_responds_as_documented() {
    let mut count = 0;
    let delivered = Delivered::new(HTTP, &["a", "b"], move |request| {
        count += 1;
        let id = contract(request)["requestId"].clone();
        let json = ["Content-Type: application/json"];
        match count {
            1 => reply(500, &[], "no"),
            2 => Act::Send(Vec::new()),
            3 => json_reply(200, &json!({"requestId": "another", "timestamp": NOW.0})),
            4 => json_reply(200, &json!({"requestId": id})),
            5 => raw_reply(200, &json, json!({"requestId": id, "timestamp": 1}).to_string()),
            6 => reply(429, &["Retry-After: 40"], ""),
            _ => documented_response(request),
        }
    });
    let delivered = delivered.await;
    assert_eq!(delivered.backup, Vec::<Value>::new());
    let bodies: Vec<Value> = delivered.seen.iter().map(|(_, it)| contract(it)).collect();
    assert!(bodies.iter().all(|body| *body == bodies[0]), "{bodies:?}");
    assert_eq!(bodies[0]["records"], json!([{"data": "YQ=="}, {"data": "Yg=="}]));
    // Each pause is twice as long as the one before, and 15 % shorter because the random number is 0. The last
    // pause is the one that the endpoint asked for.
    delivered.check_times(&[0.0, 0.85, 2.55, 5.95, 12.75, 26.35, 66.35]);
}

#[tokio::test(start_paused = true)]
async fn records_go_to_the_backup_when_an_endpoint_fails_for_too_long() {
    let delivered = Delivered::new(HTTP, &["a", "b"], |_| reply(503, &[], "later")).await;
    delivered.check_times(&[0.0, 0.85, 2.55, 5.95, 12.75, 26.35, 53.55, 100.0]);
    assert!(delivered.took < Duration::from_secs(106), "{:?}", delivered.took);
    assert_eq!(delivered.backup("rawData"), ["YQ==", "Yg=="]);
    assert_eq!(delivered.backup("errorCode"), ["HttpEndpoint.DestinationException"; 2]);
    assert_eq!(delivered.backup("attemptsMade"), ["8", "8"]);
}

#[tokio::test(start_paused = true)]
async fn an_endpoint_has_three_minutes_to_respond() {
    let spec = HTTP.replace("100", "1");
    let delivered = Delivered::new(&spec, &["a"], |_| Act::Silence).await;
    // The time for retries does not include the time to respond.
    delivered.check_times(&[0.0, 180.85, 361.0]);
    assert_eq!(delivered.backup("errorCode"), ["HttpEndpoint.RequestTimeout"]);
    assert_eq!(delivered.backup("attemptsMade"), ["3"]);
}

#[tokio::test(start_paused = true)]
async fn records_that_are_too_large_for_an_endpoint_go_to_the_backup_at_once() {
    let delivered = Delivered::new(HTTP, &["a"], |_| reply(413, &["Retry-After: 5"], "")).await;
    delivered.check_times(&[0.0]);
    assert_eq!(delivered.backup("attemptsMade"), ["1"]);
}

#[tokio::test(start_paused = true)]
async fn events_that_splunk_does_not_acknowledge_are_resent_and_then_go_to_the_backup() {
    let spec = r#""retryDurationSeconds": 1, "destination": {"splunk": {"hecEndpoint": "URL",
        "hecTokenRef": {"name": "s", "key": "x"}, "hecAcknowledgmentTimeoutSeconds": 180}}"#;
    let delivered = Delivered::new(spec, &["a"], |request| match request.target.contains("/ack") {
        true => json_reply(200, &json!({"acks": {"1": false}})),
        false => json_reply(200, &json!({"text": "Success", "code": 0, "ackId": 1})),
    });
    let mut delivered = delivered.await;
    assert_eq!(delivered.backup("errorCode"), ["Splunk.AckTimeout"]);
    // The time for retries does not include the waits for acknowledgments.
    assert_eq!(delivered.backup("attemptsMade"), ["3"]);
    let polls: Vec<f64> = delivered.seen[1..].iter().map(|(at, _)| at.as_secs_f64()).collect();
    // The pauses are 1, 2, 4 and 8 seconds, and then 10.
    let waits: Vec<f64> = polls.windows(2).take(6).map(|pair| pair[1] - pair[0]).collect();
    for (wait, want) in waits.iter().zip([2.0, 4.0, 8.0, 10.0, 10.0, 10.0]) {
        assert!((want..want + 1.1).contains(wait), "{waits:?}");
    }
    delivered.seen.retain(|(_, request)| !request.target.contains("/ack"));
    delivered.seen.truncate(2);
    delivered.check_times(&[0.0, 180.85]);
}

#[tokio::test(start_paused = true)]
async fn only_documents_that_a_busy_cluster_rejects_are_resent() {
    let spec = r#""retryDurationSeconds": 100, "destination": {"opensearch": {"endpoint": "URL",
        "indexName": "i"}}"#;
    let mut count = 0;
    let data = [r#"{"n":0}"#, r#"{"n":1}"#, r#"{"n":2}"#];
    let delivered = Delivered::new(spec, &data, move |_| {
        count += 1;
        let items = |statuses: &[u16]| {
            let item = |status: &u16| json!({"index": {"status": status, "error": "x"}});
            let items: Vec<Value> = statuses.iter().map(item).collect();
            json_reply(200, &json!({"errors": true, "items": items}))
        };
        match count {
            1 => items(&[201, 429, 429]),
            2 => items(&[201, 429]),
            3 => reply(429, &["Retry-After: 30"], ""),
            4 => items(&[400]),
            _ => items(&[201]),
        }
    });
    let delivered = delivered.await;
    delivered.check_times(&[0.0, 0.85, 2.55, 32.55]);
    let documents = delivered.seen.iter().map(|(_, request)| {
        let documents = request.text().lines().skip(1).step_by(2);
        documents.collect::<Vec<_>>().join(" ")
    });
    let [all, two, one] = [data.join(" "), data[1..].join(" "), data[2].to_owned()];
    assert_eq!(documents.collect::<Vec<_>>(), [all, two, one.clone(), one]);
    assert_eq!(delivered.backup("rawData"), [STANDARD.encode_to_string(data[2])]);
    assert_eq!(delivered.backup("attemptsMade"), ["4"]);
}

/// Delivers a window with these records.
async fn deliver(spec: &str, bucket: &TestBucket, data: &[&str]) {
    deliver_records(pipeline(spec, bucket), records(data)).await;
}

fn pipeline(spec: &str, bucket: &TestBucket) -> Pipeline {
    let (statuses, secrets) = (Statuses::default(), TestSecrets::default());
    secrets.set("x", "sesame");
    let context = context(bucket, Arc::new(secrets), &mut Registry::default(), &statuses);
    let context = Context { random: rand::random, ..context };
    assemble::pipeline(Arc::new(context), &delivery_stream(spec)).unwrap()
}

fn records(data: &[&str]) -> Vec<DeliveryRecord> {
    data.iter().zip(0..).map(|(data, offset)| record(offset, data)).collect()
}

async fn deliver_records(pipeline: Pipeline, records: Vec<DeliveryRecord>) {
    for pipeline in pipeline.copies.clone().into_iter().chain([Arc::new(pipeline)]) {
        let id = pipeline.window_id(1, ShardId(0), Offset(0));
        let mut window = Window::new(&pipeline, pipeline.shard_status(ShardId(0)), id);
        window.add_records(records.clone()).await.unwrap();
        window.finish().await.unwrap();
    }
}

/// The contents of all objects, in the order of their keys.
fn contents(bucket: &TestBucket) -> Vec<String> {
    let text = |bytes: &bytes::Bytes| String::from_utf8_lossy(bytes).into_owned();
    bucket.0.lock().unwrap().values().map(text).collect()
}

#[tokio::test]
async fn copies_in_the_bucket_of_the_records_do_not_replace_them() {
    let bucket = TestBucket::default();
    let spec = r#"{"destination": {"s3": {"bucket": "lake"}},
        "backup": {"mode": "AllRecords", "s3": {"bucket": "lake"}},
        "processing": {"transform": {"jq": {"program": ".n"}}}}"#;
    deliver(spec, &bucket, &[r#"{"n":1}"#]).await;
    let mut contents = contents(&bucket);
    contents.sort();
    assert_eq!(contents, ["1", r#"{"n":1}"#]);
}

/// A sink that accepts all records, and records how many objects exist at each call.
struct CountingSink(TestBucket, Arc<Mutex<Vec<usize>>>);

impl Sink for CountingSink {
    fn deliver<'a>(
        &'a self,
        _: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        self.1.lock().unwrap().push(self.0.0.lock().unwrap().len());
        Box::pin(async { BatchOutcome::default() })
    }

    fn error_output_type(&self) -> ErrorOutputType {
        ErrorOutputType::IcebergFailed
    }

    fn document(&self, _: &DeliveryRecord, _: &Failure, _: RefusedRecord<'_>) -> Vec<u8> {
        Vec::new()
    }

    fn needs_backup_first(&self) -> bool {
        true
    }
}

#[tokio::test]
async fn refused_records_are_in_the_backup_before_a_destination_that_needs_it_gets_a_batch() {
    let (bucket, seen) = (TestBucket::default(), Arc::default());
    let spec = r#"{"destination": {"httpEndpoint": {"url": "http://h"}},
        "backup": {"s3": {"bucket": "refused"}},
        "processing": {"transform": {"jq": {"program": ".n + 1"}}}}"#;
    // The second run of the window, as after a crash, refuses another record.
    for data in [[r#"{"n":"x"}"#, r#"{"n":1}"#], [r#"{"n":1}"#, r#"{"n":"x"}"#]] {
        let mut pipeline = pipeline(spec, &bucket);
        let sink = CountingSink(bucket.clone(), Arc::clone(&seen));
        pipeline.output = Output::Records(Arc::new(sink));
        deliver_records(pipeline, records(&data)).await;
    }
    assert_eq!(*seen.lock().unwrap(), [1, 2]);
    let contents = contents(&bucket);
    assert!(contents.iter().all(|of| of.contains("Jq.ProcessingFailed")), "{contents:?}");
}

#[tokio::test]
async fn records_of_a_recreated_stream_have_other_request_ids() {
    let ids = Arc::<Mutex<Vec<String>>>::default();
    let received = Arc::clone(&ids);
    let server = Server::start(move |request| {
        let id = request.header("x-amz-firehose-request-id").unwrap();
        received.lock().unwrap().push(id.to_owned());
        json_reply(200, &json!({"requestId": id, "timestamp": NOW.0}))
    });
    let server = server.await;
    let spec = r#"{"destination": {"httpEndpoint": {"url": "URL/x"}},
        "backup": {"s3": {"bucket": "refused"}}}"#;
    let spec = spec.replace("URL", &server.url);
    for created in [NOW, NOW, UnixMillis(NOW.0 + 60_000)] {
        let mut record = record(0, "a");
        let (shard, offset) = (record.origin.shard, record.origin.offset);
        record.origin.sequence_number =
            SequenceNumber::of_record(shard, created, offset, UnixMillis(NOW.0 + 90_000));
        deliver_records(pipeline(&spec, &TestBucket::default()), vec![record]).await;
    }
    let ids = ids.lock().unwrap();
    assert!(ids[0] == ids[1] && ids[0] != ids[2], "{ids:?}");
}

#[tokio::test]
async fn partition_keys_from_a_function_are_ignored_without_dynamic_partitioning() {
    let server = Server::start(|request| {
        let record = |record: &Value| {
            json!({"recordId": record["recordId"], "result": "Ok", "data": record["data"],
                "metadata": {"partitionKeys": {"id": record["recordId"]}}})
        };
        let body = request.json();
        let records: Vec<Value> = body["records"].as_array().unwrap().iter().map(record).collect();
        json_reply(200, &json!({ "records": records }))
    });
    let server = server.await;
    for (more, objects) in [
        ("", 1),
        (r#", "dynamicPartitioning": {"enabled": false}"#, 1),
        (r#", "dynamicPartitioning": {"enabled": true}"#, 2),
    ] {
        let bucket = TestBucket::default();
        let spec = format!(
            r#"{{"destination": {{"s3": {{"bucket": "lake"}}}},
            "processing": {{"transform": {{"webhook": {{"url": "{}"}}}}}}{more}}}"#,
            server.url
        );
        deliver(&spec, &bucket, &["a", "b"]).await;
        assert_eq!(contents(&bucket).len(), objects, "{more}");
    }
}

/// Delivers 3 MB to a bucket, with records that are not JSON among them. Returns the objects, and the number of
/// records on the fast path.
async fn deliver_objects(spec: &str, tries_fast_path: bool) -> (Vec<(String, Vec<u8>)>, usize) {
    let spec = format!(r#"{{"destination": {{"s3": {{"bucket": "lake"}}}}, {spec}}}"#);
    let (bucket, statuses) = (TestBucket::default(), Statuses::default());
    let secrets = Arc::new(TestSecrets::default());
    let context = context(&bucket, secrets, &mut Registry::default(), &statuses);
    let pipeline =
        Arc::new(assemble::pipeline(Arc::new(context), &delivery_stream(&spec)).unwrap());
    let id = pipeline.window_id(1, ShardId(0), Offset(0));
    let mut window = Window::new(&pipeline, pipeline.shard_status(ShardId(0)), id);
    let data =
        |n: u64| if n % 97 == 50 { "{".to_owned() } else { format!(r#"{{"n": {n:10000}}}"#) };
    let records: Vec<DeliveryRecord> = (0..300).map(|n| record(n, data(n))).collect();
    let mut fast = 0;
    for read in records.chunks(20) {
        let offered = read.iter().filter(|_| tries_fast_path).map(|record| &record.data[..]);
        let taken = window.add_unprocessed(offered).unwrap();
        window.add_records(read[taken..].to_vec()).await.unwrap();
        fast += taken;
    }
    window.finish().await.unwrap();
    let objects = bucket.0.lock().unwrap();
    (objects.iter().map(|(key, bytes)| (key.to_string(), bytes.to_vec())).collect(), fast)
}

#[tokio::test]
async fn the_fast_path_writes_the_same_objects() {
    let parquet = r#""buffering": {"sizeMiB": 64},
        "formatConversion": {"schema": {"columns": [{"name": "n", "type": "int"}]}}"#;
    let copies = r#""backup": {"mode": "AllRecords", "s3": {"bucket": "copies"}}"#;
    for (spec, object_count, is_fast) in [
        (r#""buffering": {"sizeMiB": 1}"#, 3, true),
        (parquet, 2, true),
        (r#""processing": {"appendDelimiter": "\n"}"#, 1, false),
        (copies, 1, true),
    ] {
        let (want, _) = deliver_objects(spec, false).await;
        let (objects, fast) = deliver_objects(spec, true).await;
        assert_eq!((objects.len(), 0 < fast), (object_count, is_fast), "{spec}");
        assert!(objects == want, "{spec}");
    }
}

#[tokio::test]
async fn a_backup_of_all_records_reports_the_age_of_the_oldest() {
    for (mode, want) in [("AllRecords", 9), ("FailedOnly", 0)] {
        let spec = json!({
            "destination": {"s3": {"bucket": "lake"}},
            "backup": {"mode": mode, "s3": {"bucket": "copies"}},
        });
        let (bucket, secrets) = (TestBucket::default(), Arc::new(TestSecrets::default()));
        let context = context(&bucket, secrets, &mut Registry::default(), &Statuses::default());
        let stream = delivery_stream(&spec.to_string());
        let pipeline = assemble::pipeline(Arc::new(context), &stream).unwrap();
        let status = pipeline.shard_status(ShardId(0));
        status.set_oldest(Some(UnixMillis(NOW.0 - 7_000)));
        pipeline.update_freshness();
        if let Some(copies) = &pipeline.copies {
            copies.shard_status(ShardId(0)).set_oldest(Some(UnixMillis(NOW.0 - 9_000)));
            copies.update_freshness();
        }
        assert_eq!(pipeline.metrics.delivery.freshness.get(), 7);
        assert_eq!(pipeline.metrics.backup.freshness.get(), want, "{mode}");
    }
}

#[tokio::test]
async fn a_record_without_its_partition_key_has_its_own_error_type() {
    let bucket = TestBucket::default();
    let spec = r#"{"processing": {"metadataExtraction": {"query": "{a: .a}"}}, "dynamicPartitioning": {"enabled": true},
        "destination": {"s3": {"bucket": "lake", "prefix": "!{partitionKeyFromQuery:a}/", "errorOutputPrefix": "e/"}}}"#;
    deliver(spec, &bucket, &["{}"]).await;
    let (key, _) = bucket.0.lock().unwrap().pop_first().unwrap();
    assert!(key.starts_with("e/metadata-extraction-failed/"), "{key}");
}

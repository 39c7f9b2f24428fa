//! Creates the resources and the data for the calls of the table.

use std::process::Command;
use std::time::{Duration, Instant};

use base64_simd::STANDARD;
use model::{Clock, SystemClock};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::{Call, Server, TICK};

/// Pods may have to start.
const READY_MAX: Duration = Duration::from_secs(300);
/// A consumer has one subscription to a shard.
const SUBSCRIBERS: usize = 18;

/// The manifests of the streams that [`check`](super::check) needs.
#[must_use]
pub fn streams_yaml() -> String {
    let stream = |(name, shards)| {
        let kind = "apiVersion: leat.dev/v1alpha1, kind: Stream";
        format!(
            "{{{kind}, metadata: {{name: {name}}}, spec: {{shardCount: {shards}, shardsPerPod: {shards}}}}}"
        )
    };
    [("bulk", 1), ("orders", 1), ("wide", 50), ("lines", 1)].map(stream).join("\n---\n")
}

/// A call for each operation of the table, or several.
pub(super) async fn create(server: &Server) -> Vec<Call> {
    let table = json!({
        "TableName": "leases", "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "leaseKey", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "leaseKey", "AttributeType": "S"}],
    });
    server.wait_for("ListStreams", &json!({}), |_| true).await;
    server.call("dynamodb:CreateTable", &table).send().await;
    let video = json!({"StreamName": "door", "DataRetentionInHours": 1});
    server.call("kinesisvideo:CreateStream", &video).send().await;
    let mut calls = streams(server).await;
    calls.extend(leases(server).await);
    calls.extend(videos(server).await);
    for call in &calls {
        // A subscription that is tried here could not be replaced for five seconds.
        if call.operation != "SubscribeToShard" {
            call.response().await;
        }
    }
    calls.extend(uploads(server));
    calls
}

impl Server {
    async fn wait_for(
        &self,
        operation: &'static str,
        request: &Value,
        is_ready: fn(&Value) -> bool,
    ) -> Value {
        let (call, started) = (self.call(operation, request), Instant::now());
        loop {
            let (status, body) = call.send_on(&mut call.open().await).await;
            if status.is_success() && is_ready(&body) {
                return body;
            }
            assert!(started.elapsed() < READY_MAX, "{operation}: {body}");
            sleep(TICK).await;
        }
    }

    /// Registers a consumer, and returns its call for the start of the first shard.
    pub(super) async fn subscription(&self, stream: &str, name: &str) -> Call {
        let is_active = |it: &Value| it["StreamDescriptionSummary"]["StreamStatus"] == "ACTIVE";
        let summary =
            self.wait_for("DescribeStreamSummary", &json!({"StreamName": stream}), is_active).await;
        let arn = &summary["StreamDescriptionSummary"]["StreamARN"];
        let consumer = json!({"StreamARN": arn, "ConsumerName": name});
        self.call("RegisterStreamConsumer", &consumer).send().await;
        let is_active = |it: &Value| it["ConsumerDescription"]["ConsumerStatus"] == "ACTIVE";
        let consumer = self.wait_for("DescribeStreamConsumer", &consumer, is_active).await;
        let request = json!({
            "ConsumerARN": consumer["ConsumerDescription"]["ConsumerARN"],
            "ShardId": "shardId-000000000000", "StartingPosition": {"Type": "TRIM_HORIZON"},
        });
        self.call("SubscribeToShard", &request)
    }
}

async fn streams(server: &Server) -> Vec<Call> {
    let mut calls = Vec::new();
    for number in 0..SUBSCRIBERS {
        calls.push(server.subscription("bulk", &format!("c{number}")).await);
    }
    let line = STANDARD.encode_to_string(json!({"text": "x".repeat(2_000)}).to_string());
    let lines = vec![json!({"PartitionKey": "a", "Data": line}); 500];
    let is_stored = |it: &Value| it["FailedRecordCount"] == 0;
    server
        .wait_for("PutRecords", &json!({"StreamName": "lines", "Records": lines}), is_stored)
        .await;
    let large = server.put("bulk", 500, 20_000);
    assert!(is_stored(&large.send().await));
    let oldest = server.oldest("bulk").await;
    // Without others, even a small budget has room for most of the largest page.
    assert!(
        450 < server.call("GetRecords", &oldest).send().await["Records"].as_array().unwrap().len()
    );
    let record = json!({"StreamName": "bulk", "PartitionKey": "a", "Data": text(1 << 20)});
    let query = json!({"Query": "SELECT * FROM lines", "Streams": ["lines"], "StartTimestamp": 0});
    calls.extend([
        large,
        server.call("PutRecord", &record),
        server.call("GetRecords", &oldest),
        server.call("streams:SearchRecords", &oldest),
        server.call("ListShards", &json!({"StreamName": "wide"})),
        server.call("resources:RunQuery", &query),
    ]);
    calls
}

async fn leases(server: &Server) -> [Call; 3] {
    let table = json!({"TableName": "leases"});
    server
        .wait_for("dynamodb:DescribeTable", &table, |it| it["Table"]["TableStatus"] == "ACTIVE")
        .await;
    let item = |key| json!({"TableName": "leases", "Item": {"leaseKey": {"S": key}, "a": {"S": text(60_000)}}});
    for key in 0..16 {
        server.wait_for("dynamodb:PutItem", &item(key.to_string()), |_| true).await;
    }
    let query = json!({
        "TableName": "leases", "KeyConditionExpression": "leaseKey = :key", "ExpressionAttributeValues": {":key": {"S": "0"}},
    });
    [
        ("dynamodb:PutItem", item("0".to_owned())),
        ("dynamodb:Scan", table),
        ("dynamodb:Query", query),
    ]
    .map(|(operation, request)| server.call(operation, &request))
}

async fn videos(server: &Server) -> Vec<Call> {
    let is_active = |it: &Value| it["StreamInfo"]["Status"] == "ACTIVE";
    server.wait_for("kinesisvideo:DescribeStream", &json!({"StreamName": "door"}), is_active).await;
    let start = SystemClock.now().as_seconds() - 10;
    let headers = vec![
        ("x-amzn-stream-name", "door".to_owned()),
        ("x-amzn-fragment-timecode-type", "RELATIVE".to_owned()),
        ("x-amzn-producer-start-timestamp", start.to_string()),
    ];
    let put_media = server.signed("kinesisvideo:PutMedia", headers, noisy_video().into());
    assert!(String::from_utf8_lossy(&put_media.bytes().await).contains("PERSISTED"));

    let range = json!({
        "FragmentSelectorType": "PRODUCER_TIMESTAMP", "TimestampRange": {"StartTimestamp": start, "EndTimestamp": start + 5},
    });
    let call = |operation, mut request: Value| {
        request["StreamName"] = json!("door");
        server.call(operation, &request)
    };
    let list = call("kinesisvideo:ListFragments", json!({"FragmentSelector": range}));
    let fragments = list.send().await["Fragments"].take();
    let numbers =
        Vec::from_iter(fragments.as_array().unwrap().iter().map(|it| &it["FragmentNumber"]));
    let session = json!({"PlaybackMode": "ON_DEMAND", "HLSFragmentSelector": range});
    let session = call("kinesisvideo:GetHLSStreamingSessionURL", session).send().await;
    let url = session["HLSStreamingSessionURL"].as_str().unwrap();
    let mut page = url.split_once("/hls/v1/").unwrap().1.to_owned();
    for _playlist in ["master", "media"] {
        let playlist = server.play(format!("/hls/v1/{page}")).bytes().await;
        let mut lines = str::from_utf8(&playlist).unwrap().lines();
        page = lines.find(|line| !line.starts_with('#')).unwrap().to_owned();
    }
    let images = json!({
        "ImageSelectorType": "PRODUCER_TIMESTAMP", "StartTimestamp": start, "EndTimestamp": start + 1,
        "SamplingInterval": 1_000, "Format": "PNG",
    });
    vec![
        put_media,
        list,
        server.play(format!("/hls/v1/{page}")),
        call("kinesisvideo:GetMedia", json!({"StartSelector": {"StartSelectorType": "EARLIEST"}})),
        call("kinesisvideo:GetMediaForFragmentList", json!({"Fragments": numbers})),
        call("kinesisvideo:GetClip", json!({"ClipFragmentSelector": range})),
        call("kinesisvideo:GetImages", images),
    ]
}

/// Two fragments of about 2 MB each.
fn noisy_video() -> Vec<u8> {
    let arguments = "-v error -f lavfi -i testsrc2=size=320x240:rate=25:duration=2,noise=alls=100:allf=t -c:v libx264 \
        -preset ultrafast -qp 10 -g 25 -pix_fmt yuv420p -cluster_time_limit 10000 -cluster_size_limit 40M -f matroska -";
    let output = Command::new("ffmpeg").args(arguments.split_whitespace()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

/// Large requests that are refused once they have been read and decoded, so they need no resources.
fn uploads(server: &Server) -> Vec<Call> {
    let (data, code) = (text(1 << 20), text(100 << 10));
    let photo = json!({"CollectionId": "staff", "Image": {"Bytes": text(5 << 20)}});
    let application = json!({"ApplicationName": "app", "ApplicationDescription": code});
    let requests = [
        ("firehose:PutRecord", json!({"DeliveryStreamName": "logs", "Record": {"Data": data}})),
        (
            "firehose:PutRecordBatch",
            json!({"DeliveryStreamName": "logs", "Records": vec![json!({"Data": data}); 4]}),
        ),
        ("kinesisanalytics:CreateApplication", application.clone()),
        ("kinesisanalytics:UpdateApplication", application),
        ("dynamodb:UpdateItem", json!({"TableName": "leases", "Key": {"leaseKey": {"S": code}}})),
        (
            "monitoring:PutMetricData",
            json!({"MetricData": vec![json!({"MetricName": text(200)}); 1_000]}),
        ),
        ("rekognition:IndexFaces", photo.clone()),
        ("rekognition:SearchFacesByImage", photo),
        ("manifests:ApplyManifests", json!({"Manifests": data})),
        ("resources:CheckManifest", json!({"Manifest": {"kind": data}})),
        ("resources:TestDelivery", json!({"Data": data})),
    ];
    Vec::from_iter(requests.map(|(operation, request)| server.call(operation, &request)))
}

/// It is also valid as Base64.
fn text(bytes: usize) -> String {
    "A".repeat(bytes)
}

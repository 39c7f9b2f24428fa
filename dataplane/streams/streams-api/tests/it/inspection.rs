//! Leat's own operations, which the console uses.

use aws_protocol::Encoding;
use aws_service::{Reply, Request};
use serde_json::{Value, json};
use streams_api::InspectionService;

use super::subscriptions::Running;
use super::{ARN, Fixture, caller};

const SHARD: &str = "shardId-000000000000";

/// Returns the response, or the error as `code: message`.
async fn inspect(fixture: &Fixture, operation: &str, body: Value) -> Result<Value, String> {
    let (caller, body) = (caller(), &body.to_string().into());
    let request = Request {
        operation,
        encoding: Encoding::Json,
        caller: &caller,
        body,
        invocation: None,
        memory: None,
    };
    let service = InspectionService::new(fixture.service.clone(), |_, _, _| Ok(Default::default()));
    match aws_service::call(&service, request).await {
        Ok(Reply::Body(reply)) => Ok(serde_json::from_slice(&reply).unwrap()),
        Ok(Reply::Events(_) | Reply::Media(_)) => panic!("{operation} streams its response"),
        Err(error) => Err(error.to_string()),
    }
}

async fn put(fixture: &Fixture, keys: &str) {
    for key in keys.split(' ') {
        let record = json!({"StreamName": "s", "PartitionKey": key, "Data": "eA=="});
        fixture.call("PutRecord", record).await.unwrap();
    }
}

/// The keys of the newest records.
async fn recent_keys(fixture: &Fixture, records: u64) -> String {
    let request = json!({"StreamName": "s", "ShardId": SHARD, "Records": records});
    let iterator = inspect(fixture, "GetRecentShardIterator", request).await.unwrap();
    let page = fixture.call("GetRecords", iterator).await.unwrap();
    let records = page["Records"].as_array().unwrap().iter();
    records.map(|record| record["PartitionKey"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn records_are_counted_by_their_arrival_until_they_expire() {
    let Running { fixture, engine, .. } = Running::new().await;
    fixture.pass_minutes(1);
    put(&fixture, "a b c").await;
    fixture.pass_minutes(2);
    put(&fixture, "d").await;
    fixture.pass_minutes(0);
    let count = async |request| inspect(&fixture, "GetRecordCounts", request).await.unwrap();
    let counts = count(json!({"StreamARN": ARN, "Periods": 4})).await;
    let shards = json!([{"ShardId": SHARD, "Records": [0, 3, 0, 1], "StoredRecords": 4}]);
    assert_eq!((&counts["Shards"], &counts["HasMoreShards"]), (&shards, &json!(false)));

    let end = counts["EndTimestamp"].as_f64().unwrap() - 30.0;
    let earlier = json!({"StreamName": "s", "PeriodSeconds": 3600, "EndTimestamp": end});
    assert_eq!(count(earlier).await["Shards"][0]["Records"], json!([3]));

    fixture.pass_minutes(24 * 60 - 1);
    let days = count(json!({"StreamName": "s", "PeriodSeconds": 86_400, "Periods": 2})).await;
    assert_eq!(days["Shards"], json!([{"ShardId": SHARD, "Records": [0, 1], "StoredRecords": 1}]));
    assert_eq!(recent_keys(&fixture, 3).await, "d");
    engine.shutdown().await;
}

#[tokio::test]
async fn a_recent_iterator_begins_before_the_newest_records() {
    let Running { fixture, engine, .. } = Running::new().await;
    assert_eq!(recent_keys(&fixture, 2).await, "");
    put(&fixture, "a b c").await;
    assert_eq!(recent_keys(&fixture, 2).await, "bc");
    assert_eq!(recent_keys(&fixture, 10_000).await, "abc");
    engine.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn counts_come_in_pages_and_name_unavailable_shards() {
    let fixture = Fixture::new().await;
    fixture.call("CreateStream", json!({"StreamName": "s", "ShardCount": 11})).await.unwrap();
    fixture.activate("s").await;
    let mut request = json!({"StreamName": "s", "Periods": 100});
    let first = inspect(&fixture, "GetRecordCounts", request.clone()).await.unwrap();
    assert_eq!(first["HasMoreShards"], true);
    request["ExclusiveStartShardId"] = first["Shards"][9]["ShardId"].clone();
    let second = inspect(&fixture, "GetRecordCounts", request).await.unwrap();
    assert_eq!(second["HasMoreShards"], false);
    let [last] = &second["Shards"].as_array().unwrap()[..] else { panic!("{second}") };
    let message = last["ErrorMessage"].as_str().unwrap();
    assert!(message.starts_with("Shard shardId-000000000010 is unavailable"), "{last}");
    assert_eq!(last.get("Records"), None);
}

#[tokio::test(start_paused = true)]
async fn requests_beyond_the_limits_are_refused() {
    let fixture = Fixture::new().await;
    for (operation, member, path, values) in [
        ("GetRecordCounts", "Periods", "'periods'", [0, -1, 121]),
        ("GetRecordCounts", "PeriodSeconds", "'periodSeconds'", [0, -1, 86_401]),
        ("GetRecentShardIterator", "Records", "'records'", [0, -1, 10_001]),
    ] {
        for value in values {
            let request = json!({"StreamName": "s", "ShardId": SHARD, member: value});
            let error = inspect(&fixture, operation, request).await.unwrap_err();
            assert!(error.starts_with("ValidationException") && error.contains(path), "{error}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn policies_apply_as_to_the_operations_of_aws() {
    let fixture = Fixture::creating(&["s"]).await;
    fixture.activate("s").await;
    for (operation, action) in [
        ("GetRecordCounts", "kinesis:ListShards"),
        ("GetStreamSizes", "kinesis:DescribeStreamSummary"),
        ("GetRecentShardIterator", "kinesis:GetShardIterator"),
    ] {
        let statement = json!({
            "Effect": "Deny", "Principal": {"AWS": "arn:aws:iam::000000000000:user/test"},
            "Action": action, "Resource": ARN,
        });
        let policy = json!({"Statement": statement}).to_string();
        let policy = json!({"ResourceARN": ARN, "Policy": policy});
        fixture.call("PutResourcePolicy", policy).await.unwrap();
        let request = json!({"StreamName": "s", "ShardId": SHARD, "Records": 1});
        let error = inspect(&fixture, operation, request).await.unwrap_err();
        assert!(error.starts_with("AccessDeniedException") && error.contains(action), "{error}");
    }
}

#[tokio::test]
async fn sizes_include_partition_keys_and_count_the_shards_that_they_lack() {
    let Running { fixture, engine, .. } = Running::new().await;
    put(&fixture, "a bb ccc").await;
    let sizes = async || {
        let sizes = inspect(&fixture, "GetStreamSizes", json!({"StreamName": "s"})).await.unwrap();
        ["RecordBytes", "DiskBytes", "UnavailableShards"].map(|name| sizes[name].as_u64().unwrap())
    };
    assert_eq!(sizes().await, [9, 256 << 10, 0]);
    engine.shutdown().await;
    assert_eq!(sizes().await, [0, 0, 1]);
}

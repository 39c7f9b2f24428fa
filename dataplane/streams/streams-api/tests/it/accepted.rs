//! Requests that AWS accepts, although its service model does not mention or even excludes them.

use std::sync::atomic::Ordering;

use catalog::RecordLimits;
use model::{Offset, SequenceNumber, ShardId, UnixMillis};
use serde_json::{Value, json};

use super::subscriptions::Running;
use super::{ARN, Fixture};

#[tokio::test(start_paused = true)]
async fn a_stream_created_with_a_name_alone_is_on_demand_with_four_shards() {
    for (more, mode, shards) in [
        (json!({}), "ON_DEMAND", 4),
        (json!({"ShardCount": 3}), "PROVISIONED", 3),
        (json!({"StreamModeDetails": {"StreamMode": "PROVISIONED"}}), "PROVISIONED", 1),
    ] {
        let fixture = Fixture::new().await;
        let mut create = more.clone();
        create["StreamName"] = "s".into();
        fixture.call("CreateStream", create).await.unwrap();
        fixture.activate("s").await;
        let summary = fixture.call("DescribeStreamSummary", json!({"StreamName": "s"})).await;
        let summary = &summary.unwrap()["StreamDescriptionSummary"];
        assert_eq!(summary["StreamModeDetails"]["StreamMode"], mode, "{more}");
        assert_eq!(summary["OpenShardCount"], shards, "{more}");
    }
}

#[tokio::test(start_paused = true)]
async fn shards_can_be_named_in_short() {
    let fixture = Fixture::creating(&["s"]).await;
    fixture.activate("s").await;
    let iterator = |shard: &str| json!({"StreamName": "s", "ShardId": shard, "ShardIteratorType": "TRIM_HORIZON"});
    let split =
        |shard: &str| json!({"StreamName": "s", "ShardToSplit": shard, "NewStartingHashKey": "0"});
    for (shard, got, changed) in [
        // No shard runs here, and the hash key is outside of the shard.
        ("0", "ServiceUnavailable", "InvalidArgumentException"),
        ("shardId-1", "ServiceUnavailable", "InvalidArgumentException"),
        ("any-1", "ServiceUnavailable", "InvalidArgumentException"),
        ("2", "ResourceNotFoundException", "ResourceNotFoundException"),
        ("other", "ResourceNotFoundException", "ResourceNotFoundException"),
        ("?", "ValidationException", "ValidationException"),
    ] {
        let found = fixture.call("GetShardIterator", iterator(shard)).await;
        assert_eq!(found, Err(got.to_owned()), "{shard}");
        let found = fixture.call("SplitShard", split(shard)).await;
        assert_eq!(found, Err(changed.to_owned()), "{shard}");
    }
    let merge = json!({"StreamName": "s", "ShardToMerge": "0", "AdjacentShardToMerge": "shard-1"});
    assert_eq!(fixture.call("MergeShards", merge).await, Ok(Value::Null));
}

#[tokio::test(start_paused = true)]
async fn a_paginator_can_repeat_its_first_request() {
    let fixture = Fixture::creating(&["s", "t"]).await;
    fixture.activate("s").await;
    let mut request =
        json!({"StreamName": "s", "MaxResults": 1, "ShardFilter": {"Type": "AT_LATEST"}});
    let page = fixture.call("ListShards", request.clone()).await.unwrap();
    assert_eq!(page["Shards"][0]["ShardId"], "shardId-000000000000");
    request["NextToken"] = page["NextToken"].clone();
    let second = fixture.call("ListShards", request.clone()).await.unwrap();
    assert_eq!(second["Shards"][0]["ShardId"], "shardId-000000000001");
    request["StreamName"] = "t".into();
    assert_eq!(
        fixture.refusal("ListShards", request).await,
        "InvalidArgumentException: NextToken does not match the provided StreamName."
    );
}

#[tokio::test(start_paused = true)]
async fn the_first_shards_are_listed_for_times_before_their_stream() {
    let fixture = Fixture::creating(&["s"]).await;
    fixture.activate("s").await;
    // On Kubernetes, the shards are created after the stream.
    fixture.change("s", |stream| stream.created = UnixMillis(stream.created.0 - 5_000)).await;
    let filter = |seconds: u64| json!({"Type": "AT_TIMESTAMP", "Timestamp": seconds});
    for filter in [filter(1_600_000_000), filter(1_699_999_998), json!({"Type": "AT_TRIM_HORIZON"})]
    {
        let list = json!({"StreamName": "s", "ShardFilter": filter});
        let shards = fixture.call("ListShards", list).await.unwrap();
        assert_eq!(shards["Shards"].as_array().map(Vec::len), Some(2), "{filter}");
    }
    let future = json!({"StreamName": "s", "ShardFilter": filter(1_700_000_001)});
    let refused = fixture.refusal("ListShards", future).await;
    assert!(refused.starts_with("InvalidArgumentException: The timestampInMillis"), "{refused}");
}

#[tokio::test(start_paused = true)]
async fn a_stream_can_be_tagged_while_it_is_created_and_the_last_of_equal_keys_counts() {
    let fixture = Fixture::creating(&["s"]).await;
    let by_name = r#"{"StreamName":"s","Tags":{"a":"1","a":"2"}}"#;
    fixture.send("AddTagsToStream", by_name).await.unwrap();
    let by_arn = format!(r#"{{"ResourceARN":"{ARN}","Tags":{{"b":"1","b":"2","c":""}}}}"#);
    fixture.send("TagResource", &by_arn).await.unwrap();
    fixture.call("UntagResource", json!({"ResourceARN": ARN, "TagKeys": ["c"]})).await.unwrap();
    let listed = fixture.call("ListTagsForStream", json!({"StreamName": "s"})).await.unwrap();
    assert_eq!(listed["Tags"], json!([{"Key": "a", "Value": "2"}, {"Key": "b", "Value": "2"}]));
}

#[tokio::test(start_paused = true)]
async fn aws_limits_halve_an_odd_number_of_shards_rounding_down() {
    for (current, target, text) in [
        (3, 1, ""),
        (3, 6, ""),
        (5, 1, "down below half your current open shard count. Current open shard count: 5"),
        (3, 7, "up over double your current open shard count. Current open shard count: 3"),
    ] {
        let fixture = Fixture::new().await;
        let create = json!({"StreamName": "s", "ShardCount": current});
        fixture.call("CreateStream", create).await.unwrap();
        fixture.activate("s").await;
        fixture.change("s", |stream| stream.settings.limits = RecordLimits::Aws).await;
        let update = json!({"StreamName": "s", "TargetShardCount": target, "ScalingType": "UNIFORM_SCALING"});
        let want = match text {
            "" => "accepted".to_owned(),
            _ => format!(
                "InvalidArgumentException: UpdateShardCount cannot scale {text} Target shard count: {target}"
            ),
        };
        assert_eq!(fixture.refusal("UpdateShardCount", update).await, want);
    }
}

#[tokio::test(start_paused = true)]
async fn a_resource_without_a_policy_has_an_empty_one() {
    let fixture = Fixture::creating(&["s"]).await;
    let policy = fixture.call("GetResourcePolicy", json!({"ResourceARN": ARN})).await;
    assert_eq!(policy, Ok(json!({"Policy": "{}"})));
    let missing = json!({"ResourceARN": format!("{ARN}-missing")});
    let refused = fixture.call("GetResourcePolicy", missing).await;
    assert_eq!(refused, Err("ResourceNotFoundException".to_owned()));
}

#[tokio::test]
async fn producers_can_begin_with_ordering_zero_and_consumers_can_quote_iterators() {
    let running = Running::new().await;
    let fixture = &running.fixture;
    let put = async |ordering: &str| {
        let record = json!({
            "StreamName": "s", "PartitionKey": "k", "Data": "AAAA",
            "SequenceNumberForOrdering": ordering,
        });
        fixture.call("PutRecord", record).await
    };
    let first = put("0").await.unwrap();
    assert!(first.get("EncryptionType").is_none(), "{first}");
    put(first["SequenceNumber"].as_str().unwrap()).await.unwrap();
    let of = |millis: u64| {
        let at = UnixMillis(millis);
        SequenceNumber::of_record(ShardId(9), at, Offset(1_000), at).to_string()
    };
    // The number of a stream that was deleted.
    put(&of(1_600_000_000_000)).await.unwrap();
    for invalid in [of(1_800_000_000_000), "1".to_owned()] {
        assert_eq!(put(&invalid).await, Err("InvalidArgumentException".to_owned()), "{invalid}");
    }

    let at = json!({"StreamName": "s", "ShardId": "0", "ShardIteratorType": "TRIM_HORIZON"});
    let iterator = fixture.call("GetShardIterator", at).await.unwrap();
    // As the tutorial of the AWS CLI passes it on: the JSON text with its quotes.
    let quoted = iterator["ShardIterator"].to_string();
    let got = fixture.call("GetRecords", json!({"ShardIterator": quoted})).await.unwrap();
    let records = got["Records"].as_array().unwrap();
    assert_eq!(records.len(), 3);
    assert!(records.iter().all(|record| record.get("EncryptionType").is_none()), "{got}");

    // After the clock was set back, the last number is later than now.
    let last = put("0").await.unwrap();
    fixture.clock.0.fetch_sub(7_200_000, Ordering::Relaxed);
    put(last["SequenceNumber"].as_str().unwrap()).await.unwrap();
    running.engine.shutdown().await;
}

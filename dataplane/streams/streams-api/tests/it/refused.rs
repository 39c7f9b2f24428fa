//! Errors with the texts of AWS, by which clients and people tell their causes apart.

use catalog::Entries;
use model::{Clock, Offset, SequenceNumber, ShardId, StreamUid, UnixMillis};
use serde_json::{Value, json};

use super::{ARN, Fixture};

const ACCOUNT: &str = "under account 000000000000";

#[tokio::test(start_paused = true)]
async fn iterators_are_refused_with_the_reason() {
    let fixture = Fixture::creating(&["s", "new"]).await;
    fixture.activate("s").await;
    let now = fixture.clock.now();
    let check = async |members: Value, want: &str| {
        let mut get = json!({"StreamName": "s", "ShardId": "0", "ShardIteratorType": "LATEST"});
        get.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
        assert_eq!(fixture.refusal("GetShardIterator", get).await, want, "{members}");
    };
    for stream in ["missing", "new"] {
        let want = format!(
            "ResourceNotFoundException: Shard shardId-000000000000 in stream {stream} {ACCOUNT} does not exist"
        );
        check(json!({"StreamName": stream}), &want).await;
    }
    let want = "ResourceNotFoundException: Shard shardId-000000000007 in stream s under account 000000000000 does not exist";
    check(json!({"ShardId": "any-7"}), want).await;
    let want = "ResourceNotFoundException: Could not find shard seven in stream missing under account 000000000000.";
    check(json!({"StreamName": "missing", "ShardId": "seven"}), want).await;

    let pairs = "InvalidArgumentException: Must either specify (1) AT_SEQUENCE_NUMBER or AFTER_SEQUENCE_NUMBER and StartingSequenceNumber or (2) TRIM_HORIZON or LATEST and no StartingSequenceNumber.";
    let number =
        |shard: u32, at: UnixMillis| SequenceNumber::of_record(ShardId(shard), at, Offset(0), at);
    let of = |kind: &str, number: SequenceNumber| json!({"ShardIteratorType": kind, "StartingSequenceNumber": number.to_string()});
    let want =
        format!("{pairs} Request specified AT_SEQUENCE_NUMBER and no StartingSequenceNumber.");
    check(json!({"ShardIteratorType": "AT_SEQUENCE_NUMBER"}), &want).await;
    let want = format!("{pairs} Request specified LATEST and also a StartingSequenceNumber.");
    check(of("LATEST", number(0, now)), &want).await;
    let want = "InvalidArgumentException: Invalid StartingSequenceNumber. It encodes shardId-000000000001, while it was used in a call to a shard with shardId-000000000000";
    check(of("AT_SEQUENCE_NUMBER", number(1, now)), want).await;
    let earlier = number(0, UnixMillis(now.0 - 60_000));
    let want = format!(
        "InvalidArgumentException: StartingSequenceNumber {earlier} used in GetShardIterator on shard shardId-000000000000 in stream s {ACCOUNT} is invalid because it did not come from this stream."
    );
    check(of("AT_SEQUENCE_NUMBER", earlier), &want).await;
    let end = SequenceNumber::ending(ShardId(0), now, now);
    let want = "InvalidArgumentException: Invalid SequenceNumber for ShardIteratorType AFTER_SEQUENCE_NUMBER, SequenceNumber has reached max possible value for the shard.";
    check(of("AFTER_SEQUENCE_NUMBER", end), want).await;
    let want = "InvalidArgumentException: Must specify timestampInMillis parameter for iterator of type AT_TIMESTAMP. Current request has no timestamp parameter.";
    check(json!({"ShardIteratorType": "AT_TIMESTAMP"}), want).await;
}

#[tokio::test(start_paused = true)]
async fn an_iterator_of_an_earlier_stream_with_the_same_name_is_invalid() {
    let fixture = Fixture::creating(&["s"]).await;
    fixture.activate("s").await;
    let uid = fixture.catalog.get(&"s".parse().unwrap()).unwrap().uid;
    let now = fixture.clock.now();
    let iterator = |shard: u32, issued: UnixMillis| {
        let iterator = streams_api::ShardIterator {
            stream: "s".parse().unwrap(),
            uid: StreamUid(uid.0 + 1),
            shard: ShardId(shard),
            offset: Offset(0),
            issued,
        };
        json!({"ShardIterator": iterator.encode()})
    };
    let earlier = UnixMillis(now.0 - 1);
    let refused = fixture.refusal("GetRecords", iterator(1, earlier)).await;
    assert_eq!(
        refused,
        "InvalidArgumentException: StartingSequenceNumber used in GetRecords on shard shardId-000000000001 in stream s under account 000000000000 is invalid because it did not come from this stream."
    );
    let refused = fixture.refusal("GetRecords", iterator(2, earlier)).await;
    assert_eq!(
        refused,
        "ResourceNotFoundException: Shard shardId-000000000002 in stream s under account 000000000000 does not exist"
    );
    // The iterator of a later stream, which this process does not know yet.
    let refused = fixture.refusal("GetRecords", iterator(1, now)).await;
    assert!(refused.starts_with("ResourceNotFoundException"), "{refused}");
}

#[tokio::test(start_paused = true)]
async fn shards_are_merged_in_the_order_of_their_hash_keys() {
    let fixture = Fixture::creating(&["s"]).await;
    fixture.activate("s").await;
    let merge = |shard: &str, adjacent: &str| json!({"StreamName": "s", "ShardToMerge": shard, "AdjacentShardToMerge": adjacent});
    let refused = fixture.refusal("MergeShards", merge("1", "0")).await;
    assert_eq!(
        refused,
        "InvalidArgumentException: Shards shardId-000000000001 and shardId-000000000000 in stream s under account 000000000000 are not an adjacent pair of shards eligible for merging"
    );
    let refused = fixture.refusal("MergeShards", merge("0", "5")).await;
    assert_eq!(
        refused,
        "ResourceNotFoundException: Could not find shard shardId-000000000005 in stream s under account 000000000000."
    );
    assert_eq!(fixture.refusal("MergeShards", merge("0", "1")).await, "accepted");
}

#[tokio::test(start_paused = true)]
async fn tags_have_the_characters_of_aws() {
    let fixture = Fixture::creating(&["s"]).await;
    let add = |key: &str| json!({"StreamName": "s", "Tags": {key: "", "value": key}});
    let remove = |key: &str| json!({"StreamName": "s", "TagKeys": [key]});
    let invalid = "InvalidArgumentException: Some tags contain invalid characters. Valid characters: Unicode letters, digits, white space, _ . / = + - % @.";
    for key in ["a;b", "a\tb", "a\nb", "a,b"] {
        assert_eq!(fixture.refusal("AddTagsToStream", add(key)).await, invalid, "{key:?}");
        assert_eq!(fixture.refusal("RemoveTagsFromStream", remove(key)).await, invalid, "{key:?}");
    }
    let illegal = |change: &str| {
        format!(
            "InvalidArgumentException: Failed to {change} stream s {ACCOUNT} because some tags contained illegal characters. The allowed characters are Unicode letters, white-spaces, '_',',','/','=','+','-','@'."
        )
    };
    assert_eq!(fixture.refusal("AddTagsToStream", add("50%")).await, illegal("add tags to"));
    let refused = fixture.refusal("RemoveTagsFromStream", remove("50%")).await;
    assert_eq!(refused, illegal("remove tags from"));
    let refused = fixture.refusal("AddTagsToStream", add("AWS:x")).await;
    assert!(refused.contains("System tags cannot be modified"), "{refused}");
    assert_eq!(fixture.refusal("AddTagsToStream", add("é_./=+-@: 7　支店")).await, "accepted");

    // Earlier versions accepted more characters.
    let insert = |stream: &mut catalog::Stream| drop(stream.tags.insert("50%".into(), "".into()));
    fixture.change("s", insert).await;
    fixture.call("RemoveTagsFromStream", remove("50%")).await.unwrap();
    let listed = fixture.call("ListTagsForResource", json!({"ResourceARN": ARN})).await.unwrap();
    assert_eq!(listed["Tags"].as_array().map(Vec::len), Some(2), "{listed}");
}

#[tokio::test(start_paused = true)]
async fn a_retention_period_has_at_least_a_day() {
    let fixture = Fixture::creating(&["s"]).await;
    fixture.activate("s").await;
    for operation in ["IncreaseStreamRetentionPeriod", "DecreaseStreamRetentionPeriod"] {
        let hours = json!({"StreamName": "s", "RetentionPeriodHours": 23});
        assert_eq!(
            fixture.refusal(operation, hours).await,
            "InvalidArgumentException: Minimum allowed retention period is 24 hours. Requested retention period (23 hours) is too short.",
            "{operation}"
        );
    }
}

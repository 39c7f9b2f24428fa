//! Clients that stall, trickle or flood, beside ordinary ones that must get every answer.

#![expect(
    clippy::unwrap_used,
    clippy::missing_panics_doc,
    reason = "a test that cannot go on fails"
)]

mod call;
mod resources;
mod table;

use std::time::{Duration, Instant};

use base64_simd::STANDARD;
use http_body_util::BodyExt;
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

pub use call::{Call, Habit, Server, TICK};
pub use resources::streams_yaml;

/// This is long enough for the first clients to be disconnected, and for the others to be refused.
const CROWD_TIME: Duration = Duration::from_secs(12);
const ANSWER_MAX: Duration = Duration::from_secs(60);
const LAST_RECORD: &[u8] = b"the last record";

/// Runs the clients of the table beside a producer, a consumer, a subscriber and the holder of a lease. All have the same key and
/// address, and none repeats a request.
pub async fn check(server: &Server) {
    let calls = resources::create(server).await;
    let subscribe = server.subscription("orders", "ordinary").await;
    let mut iterator = server.oldest("orders").await;
    let subscriber = tokio::spawn(read_until_last_record(subscribe.clone()));

    let mut crowd = JoinSet::new();
    for &(operation, habits, count) in table::TABLE {
        let mut of_row = calls.iter().filter(|call| call.operation == operation).cycle();
        let habits = habits.iter().flat_map(|habit| vec![*habit; count]);
        for habit in habits.chain([Habit::Floods, Habit::NeverReadsItsStreams]) {
            crowd.spawn(of_row.next().expect(operation).clone().misbehave(habit));
        }
    }

    let lease = json!({"TableName": "leases", "Item": {"leaseKey": {"S": "shardId-000000000000"}}});
    let (produce, renew) =
        (server.put("orders", 100, 1_000), server.call("dynamodb:PutItem", &lease));
    let started = Instant::now();
    while started.elapsed() < CROWD_TIME * crate::repetitions(1, 10) {
        assert_eq!(produce.send().await["FailedRecordCount"], 0);
        renew.send().await;
        let mut unread = 100;
        while 0 < unread {
            let mut page = server.call("GetRecords", &iterator).send().await;
            let count = page["Records"].as_array().unwrap().len();
            assert_ne!(count, 0);
            unread -= count;
            iterator = json!({"ShardIterator": page["NextShardIterator"].take()});
        }
        sleep(TICK).await;
    }
    let data = STANDARD.encode_to_string(LAST_RECORD);
    let last = json!({"StreamName": "orders", "PartitionKey": "a", "Data": data});
    server.call("PutRecord", &last).send().await;
    timeout(ANSWER_MAX, subscriber).await.expect("the subscriber keeps up").unwrap();
}

async fn read_until_last_record(subscribe: Call) {
    let (mut events, mut text) = (subscribe.response().await.into_body(), Vec::new());
    let wanted = STANDARD.encode_to_string(LAST_RECORD);
    while !String::from_utf8_lossy(&text).contains(&wanted) {
        text.drain(..text.len().saturating_sub(wanted.len()));
        let frame = events.frame().await.expect("the subscription goes on");
        text.extend(frame.expect("the subscriber stays connected").into_data().unwrap());
    }
}

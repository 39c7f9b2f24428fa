//! Subscriptions to shards with records. The tests control the clock.

use std::time::Duration;

use aws_service::{EventStream, Reply, Service};
use bytes::Bytes;
use catalog::{Entries, Phase};
use futures_util::StreamExt;
use model::{Clock, HashKey, Reshard, ShardId, StreamName};
use serde_json::{Value, json};
use shard::{Engine, ShardHandle};

use super::{ARN, Fixture};

/// A stream with one running shard.
pub(super) struct Running {
    pub(super) fixture: Fixture,
    pub(super) engine: Engine,
    pub(super) shard: ShardHandle,
    consumer: String,
}

impl Running {
    pub(super) async fn new() -> Running {
        let fixture = Fixture::new().await;
        let name: StreamName = "s".parse().unwrap();
        let create = json!({"StreamName": "s", "ShardCount": 1});
        let created = fixture.call("CreateStream", create);
        // CreateStream waits until the stream is ACTIVE.
        let made = async {
            let mut changes = fixture.catalog.changes();
            changes.wait_for(|_| fixture.catalog.get(&name).is_some()).await.unwrap();
            fixture.activate("s").await;
        };
        tokio::join!(created, made).0.unwrap();
        let engine = fixture.start_engine();
        let shard = fixture.open_shard(&engine, ShardId(0)).await;
        let register = json!({"StreamARN": ARN, "ConsumerName": "c"});
        let consumer = fixture.call("RegisterStreamConsumer", register).await.unwrap();
        let consumer = consumer["Consumer"]["ConsumerARN"].as_str().unwrap().to_owned();
        Running { fixture, engine, shard, consumer }
    }

    async fn put(&self, data: &str) -> String {
        let put = json!({"StreamName": "s", "PartitionKey": "k", "Data": data});
        let reply = self.fixture.call("PutRecord", put).await.unwrap();
        reply["SequenceNumber"].as_str().unwrap().to_owned()
    }

    async fn subscribe(&self, position: Value) -> EventStream {
        let body = json!({
            "ConsumerARN": self.consumer, "ShardId": "shardId-000000000000",
            "StartingPosition": position,
        });
        match self.fixture.reply("SubscribeToShard", body).await {
            Ok(Reply::Events(events)) => events,
            Ok(_) => panic!("no events"),
            Err(error) => panic!("{error}"),
        }
    }
}

async fn next(events: &mut EventStream) -> Option<Bytes> {
    let next = tokio::time::timeout(Duration::from_secs(30), events.events.next());
    next.await.expect("an event comes in time")
}

/// Gives the task of the subscription a turn to end.
async fn disconnect(events: EventStream) {
    drop(events);
    tokio::task::yield_now().await;
}

/// The pieces of a large event. Until they are dropped, they count as not written to the socket.
async fn next_pieces(events: &mut EventStream) -> Vec<Bytes> {
    let mut pieces = vec![next(events).await.unwrap()];
    let length = u32::from_be_bytes(*pieces[0].first_chunk().unwrap()) as usize;
    while pieces.iter().map(Bytes::len).sum::<usize>() < length {
        pieces.push(next(events).await.unwrap());
    }
    pieces
}

fn has(event: &Bytes, text: &str) -> bool {
    event.windows(text.len()).any(|window| window == text.as_bytes())
}

#[tokio::test]
async fn a_subscription_ends_after_five_minutes() {
    let running = Running::new().await;
    // The subscription begins between `before` and `after`, while the clock still runs.
    let before = tokio::time::Instant::now();
    let mut events = running.subscribe(json!({"Type": "LATEST"})).await;
    assert!(has(&next(&mut events).await.unwrap(), "initial-response"));
    tokio::time::pause();
    let after = tokio::time::Instant::now();
    while let Some(heartbeat) = events.events.next().await {
        assert!(has(&heartbeat, "MillisBehindLatest"));
    }
    let (longest, shortest) = (before.elapsed(), after.elapsed());
    assert!(300 <= longest.as_secs() && shortest.as_secs() < 306, "{shortest:?} to {longest:?}");
    tokio::time::resume();
    running.engine.shutdown().await;
}

#[tokio::test]
async fn a_renewed_subscription_receives_no_record_twice() {
    let running = Running::new().await;
    running.put("AAAA").await;
    let mut events = running.subscribe(json!({"Type": "TRIM_HORIZON"})).await;
    next(&mut events).await.unwrap();
    let first = next(&mut events).await.unwrap();
    disconnect(events).await;
    assert!(has(&first, "AAAA"));
    let text = String::from_utf8_lossy(&first);
    let (_, number) = text.split_once(r#""ContinuationSequenceNumber":""#).unwrap();
    let (number, _) = number.split_once('"').unwrap();
    running.put("BBBB").await;
    for position in ["AT_SEQUENCE_NUMBER", "AFTER_SEQUENCE_NUMBER"] {
        let mut events =
            running.subscribe(json!({"Type": position, "SequenceNumber": number})).await;
        next(&mut events).await.unwrap();
        let event = next(&mut events).await.unwrap();
        assert!(has(&event, "BBBB") && !has(&event, "AAAA"), "{position}: {event:?}");
        disconnect(events).await;
    }
    running.engine.shutdown().await;
}

#[tokio::test]
async fn the_end_of_a_shard_is_sent_even_if_its_records_have_expired() {
    let running = Running::new().await;
    let first = running.put("AAAA").await;
    running.put("BBBB").await;
    running.fixture.pass_minutes(25 * 60);
    let now = running.fixture.clock.now();
    let (end, at) = running.shard.close(now).await.unwrap();
    let catalog = &running.fixture.catalog;
    let mut stream = (*catalog.get(&"s".parse().unwrap()).unwrap()).clone();
    let split = Reshard::Split { parent: ShardId(0), at: HashKey(1000) };
    stream.shards.begin(&split, now);
    stream.shards.finish(&[(ShardId(0), end, at)]);
    stream.phase = Phase::Active;
    catalog.replace(stream).await.unwrap();

    let position = json!({"Type": "AFTER_SEQUENCE_NUMBER", "SequenceNumber": first});
    let mut events = running.subscribe(position).await;
    assert!(has(&next(&mut events).await.unwrap(), "initial-response"));
    let last = next(&mut events).await.unwrap();
    assert!(has(&last, "shardId-000000000002"), "{last:?}");
    assert_eq!(next(&mut events).await, None);
    running.engine.shutdown().await;
}

#[tokio::test]
async fn a_lagging_subscription_can_be_replaced_and_stopped_at_once() {
    for is_stopped in [false, true] {
        let running = Running::new().await;
        let large = "A".repeat(1_000_000);
        for _ in 0..6 {
            running.put(&large).await;
        }
        let mut first = running.subscribe(json!({"Type": "TRIM_HORIZON"})).await;
        next(&mut first).await.unwrap();
        let unwritten = next_pieces(&mut first).await;
        assert!(has(&unwritten[0], "AAAA"));
        if is_stopped {
            running.fixture.service.stop();
            drop(unwritten);
            assert_eq!(next(&mut first).await, None);
        } else {
            tokio::time::sleep(Duration::from_millis(5_100)).await;
            let _second = running.subscribe(json!({"Type": "TRIM_HORIZON"})).await;
            drop(unwritten);
            let event = next(&mut first).await.unwrap();
            assert!(has(&event, "ResourceInUseException"), "{event:?}");
            assert_eq!(next(&mut first).await, None);
        }
        running.engine.shutdown().await;
    }
}

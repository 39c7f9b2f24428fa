//! Records that are written while their shard is split, or before it has started.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use aws_service::{AccessRequest, Authorizer, Decision};
use catalog::{Entries, Phase};
use model::{Clock, HashKey, Offset, Reshard, ShardId};
use serde_json::json;

use super::Fixture;

/// Allows everything. A cached decision is valid for one request only.
#[derive(Default)]
struct SingleUseAuthorizer {
    decided: Mutex<Option<AccessRequest>>,
    decisions: AtomicUsize,
}

impl Authorizer for SingleUseAuthorizer {
    fn cached_decision(&self, request: &AccessRequest) -> Option<bool> {
        let decided = self.decided.lock().unwrap().take();
        (decided.as_ref() == Some(request)).then_some(true)
    }

    fn decide(&self, request: AccessRequest) -> Decision<'_> {
        Box::pin(async move {
            self.decisions.fetch_add(1, Ordering::Relaxed);
            *self.decided.lock().unwrap() = Some(request);
            Some(true)
        })
    }
}

#[tokio::test]
async fn records_are_stored_once_when_the_permission_expires_during_a_reshard() {
    let authorizer = Arc::new(SingleUseAuthorizer::default());
    let shared = Arc::clone(&authorizer) as Arc<dyn Authorizer>;
    let fixture = Fixture::with_authorizer(Some(shared)).await;
    fixture.call("CreateStream", json!({"StreamName": "s", "ShardCount": 2})).await.unwrap();
    fixture.activate("s").await;
    let engine = fixture.start_engine();
    let split = fixture.open_shard(&engine, ShardId(0)).await;
    let other = fixture.open_shard(&engine, ShardId(1)).await;
    let now = fixture.clock.now();
    let (end, at) = split.close(now).await.unwrap();
    let before = authorizer.decisions.load(Ordering::Relaxed);

    let record = |hash_key: u128| json!({"Data": "eA==", "PartitionKey": "k", "ExplicitHashKey": hash_key.to_string()});
    // The first record belongs to the closed shard and waits for the child shards. The second is stored at once.
    let records = json!({"StreamName": "s", "Records": [record(0), record(u128::MAX)]});
    let put = fixture.call("PutRecords", records);
    let reshard = async {
        while other.progress().commit_end == Offset(0) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let mut stream = (*fixture.catalog.get(&"s".parse().unwrap()).unwrap()).clone();
        stream.shards.begin(&Reshard::Split { parent: ShardId(0), at: HashKey(1000) }, now);
        stream.shards.finish(&[(ShardId(0), end, at)]);
        stream.phase = Phase::Active;
        let child = fixture.open_shard(&engine, ShardId(2)).await;
        fixture.catalog.replace(stream).await.unwrap();
        child
    };
    let (reply, child) = tokio::join!(put, reshard);
    assert_eq!(reply.unwrap()["FailedRecordCount"], 0);
    assert_eq!(child.progress().commit_end, Offset(1), "the record that waited");
    assert_eq!(other.progress().commit_end, Offset(1), "the record that did not wait");
    assert_eq!(authorizer.decisions.load(Ordering::Relaxed), before + 1, "one decision a call");
    engine.shutdown().await;
}

#[tokio::test]
async fn records_wait_for_a_shard_that_is_starting() {
    let fixture = Fixture::with_authorizer(None).await;
    fixture.call("CreateStream", json!({"StreamName": "s", "ShardCount": 1})).await.unwrap();
    fixture.activate("s").await;
    let engine = fixture.start_engine();
    let record = json!({"StreamName": "s", "Data": "eA==", "PartitionKey": "k"});
    let start = async {
        tokio::time::sleep(Duration::from_millis(50)).await;
        fixture.open_shard(&engine, ShardId(0)).await
    };
    let (reply, shard) = tokio::join!(fixture.call("PutRecord", record), start);
    assert_eq!(reply.unwrap()["ShardId"], "shardId-000000000000");
    assert_eq!(shard.progress().commit_end, Offset(1));
    engine.shutdown().await;
}

//! Writes to a shard with the limits of AWS, on a clock that stands still.

use std::sync::Arc;
use std::time::Duration;

use catalog::RecordLimits;
use serde_json::json;
use shard::{Retention, ShardOptions, Throughput};

use super::subscriptions::Running;

#[tokio::test]
async fn a_shard_admits_the_first_records_of_a_request_that_fit_its_limits() {
    let running = Running::new().await;
    let fixture = &running.fixture;
    fixture.change("s", |stream| stream.settings.limits = RecordLimits::Aws).await;
    let retention = Retention { age: Duration::from_secs(24 * 3600), bytes_max: None };
    let options = ShardOptions {
        throughput: Throughput::Aws,
        retention,
        keyring: Arc::default(),
        version: 0,
        placement: None,
        tier: None,
        is_superseded: false,
    };
    running.shard.configure(options).await.unwrap();
    let admitted = async |count: usize, bytes: usize| {
        let record = json!({"PartitionKey": "k", "Data": "AAAA".repeat(bytes / 3)});
        let request = json!({"StreamName": "s", "Records": vec![record; count]});
        let reply = fixture.call("PutRecords", request).await.unwrap();
        let entries = reply["Records"].as_array().unwrap();
        let stored = entries.iter().take_while(|entry| entry["SequenceNumber"].is_string()).count();
        assert!(
            entries[stored..]
                .iter()
                .all(|it| it["ErrorCode"] == "ProvisionedThroughputExceededException")
        );
        stored
    };
    // 1,000 records a second.
    assert_eq!(
        [
            admitted(500, 3).await,
            admitted(377, 3).await,
            admitted(500, 3).await,
            admitted(9, 3).await
        ],
        [500, 377, 123, 0]
    );
    // 1 MiB a second.
    fixture.pass_minutes(1);
    assert_eq!([admitted(30, 90_000).await, admitted(30, 9_000).await], [11, 6]);
}

//! Records of a stream whose data key does not exist yet, as after `kubectl apply` with `spec.encryption`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::DataKey;
use encryption::Keyring;
use serde_json::{Value, json};
use shard::{Retention, ShardOptions, Throughput};

use super::subscriptions::Running;

impl Running {
    /// Sends the stream's data keys to its shard, as the pod of the shard does.
    async fn set_keyring(&self, keyring: Keyring) {
        let options = ShardOptions {
            throughput: Throughput::Unlimited,
            retention: Retention { age: Duration::from_secs(24 * 3600), bytes_max: None },
            keyring: Arc::new(keyring),
            version: 0,
            placement: None,
            tier: None,
            is_superseded: false,
        };
        self.shard.configure(options).await.unwrap();
    }
}

#[tokio::test]
async fn writes_are_refused_with_a_retryable_error_until_the_data_key_exists() {
    let running = Running::new().await;
    let fixture = &running.fixture;
    let entry = json!({"PartitionKey": "k", "Data": "eA=="});
    let record = json!({"StreamName": "s", "PartitionKey": "k", "Data": "eA=="});
    let records = json!({"StreamName": "s", "Records": [entry]});
    fixture.call("PutRecord", record.clone()).await.unwrap();

    let missing = Some(DataKey::NOT_CREATED);
    fixture.change("s", |stream| stream.settings.encryption = missing).await;
    running.set_keyring(Keyring { keys: BTreeMap::new(), current: missing }).await;
    for (operation, body) in [("PutRecord", &record), ("PutRecords", &records)] {
        assert_eq!(
            fixture.refusal(operation, body.clone()).await,
            "ServiceUnavailable: Stream s under account 000000000000 has no data key yet to encrypt records with; try again.",
            "{operation}"
        );
    }
    let encryption_types = async || {
        let at = json!({"StreamName": "s", "ShardId": "0", "ShardIteratorType": "TRIM_HORIZON"});
        let iterator = fixture.call("GetShardIterator", at).await.unwrap();
        let get = json!({"ShardIterator": iterator["ShardIterator"]});
        let got = fixture.call("GetRecords", get).await.unwrap();
        let records = got["Records"].as_array().unwrap().iter();
        records.map(|record| record["EncryptionType"].clone()).collect::<Vec<_>>()
    };
    assert_eq!(encryption_types().await, [Value::Null], "reads continue");
    let summary = fixture.call("DescribeStreamSummary", json!({"StreamName": "s"})).await.unwrap();
    let summary = &summary["StreamDescriptionSummary"];
    assert_eq!((&summary["EncryptionType"], &summary["KeyId"]), (&json!("KMS"), &Value::Null));

    let key = encryption::DataKey::generate();
    fixture.change("s", |stream| stream.settings.encryption = Some(1)).await;
    running.set_keyring(Keyring { keys: [(1, key)].into(), current: Some(1) }).await;
    let stored = fixture.call("PutRecord", record).await.unwrap();
    assert_eq!(stored["EncryptionType"], "KMS");
    assert_eq!(encryption_types().await, [Value::Null, json!("KMS")]);
    running.engine.shutdown().await;
}

//! The state of an SQL application is encrypted with its input.

use std::process::Command;

use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::EncryptionType;
use e2e::{Leat, Start};

use crate::analytics::{metric, wait_for_metric};
use crate::clients::rust_sdk;
use crate::process::read_all;

const CARDS: u64 = 5_000;
const MANIFEST: &str = r#"
{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: payments}, spec: {shardCount: 1}}
---
{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: counts}, spec: {shardCount: 1}}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: counts}
spec:
  runtime: SQL
  checkpointing: {intervalSeconds: 1, minPauseSeconds: 0}
  sql:
    code: |
      CREATE STREAM "OUT" ("n" BIGINT);
      CREATE PUMP "P" AS INSERT INTO "OUT" SELECT STREAM COUNT(*) OVER (PARTITION BY "card" ROWS 9 PRECEDING) FROM "IN_001";
    inputs: [{namePrefix: IN, stream: {name: payments}, schema: {format: {csv: {}}, columns: [{name: card, sqlType: VARCHAR(20)}]}}]
    outputs: [{name: OUT, stream: {name: counts}, format: CSV}]
"#;

async fn pay(leat: &Leat, rows_after: u64) {
    let cards = Blob::new(String::from_iter((0..CARDS).map(|number| format!("secret-{number}\n"))));
    let put = rust_sdk(&leat.endpoint()).put_record().stream_name("payments").partition_key("a");
    put.data(cards).send().await.unwrap();
    wait_for_metric(leat, "rows_total", rows_after).await;
    wait_for_metric(leat, "checkpoints_total", metric(leat, "checkpoints_total") + 1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_file_has_a_value_once_the_input_is_encrypted_and_the_state_goes_on() {
    let directory = tempfile::tempdir().unwrap();
    let (manifest, data) = (directory.path().join("app.yaml"), directory.path().join("data"));
    std::fs::write(&manifest, MANIFEST).unwrap();
    let has_values = || {
        Command::new("grep")
            .args(["-rqs", "secret-"])
            .arg(data.join("analytics"))
            .status()
            .unwrap()
            .success()
    };
    let start = Start::on(&data).with(&["--memory-analytics", "1"]);

    let leat = Leat::start(&start.clone().with(&["-f", manifest.to_str().unwrap()])).unwrap();
    pay(&leat, CARDS).await;
    assert!(has_values());
    let encrypt = rust_sdk(&leat.endpoint()).start_stream_encryption().stream_name("payments");
    encrypt.encryption_type(EncryptionType::Kms).key_id("alias/aws/kinesis").send().await.unwrap();
    pay(&leat, 2 * CARDS).await;
    leat.stop().unwrap();
    assert!(!has_values());

    let leat = Leat::start(&start).unwrap();
    pay(&leat, CARDS).await;
    assert!(leat.log().contains("continues from its checkpoint"), "{}", leat.log());
    let want = Vec::from_iter((0..3 * CARDS).map(|row| format!("{}\n", 1 + row / CARDS)));
    assert!(read_all(&rust_sdk(&leat.endpoint()), "counts").await == want);
    assert!(!has_values());
}

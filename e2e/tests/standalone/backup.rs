//! `leat backup` of a server under load, and the start from such a backup.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};

use crate::clients::rust_sdk;
use crate::commands::{resource, run, run_offline};
use crate::crash::{Ledger, STREAM, WRITERS, check, write};
use crate::directory::wait_for_lines;
use crate::lost_files::{read_files, split};
use crate::process::read_all;

/// The records reach a directory, and through a delivery stream and an SQL application two other streams.
fn resources() -> String {
    let source = format!(
        "source: {{stream: {{name: {STREAM}, startingPosition: TRIM_HORIZON}}}}, buffering: {{intervalSeconds: 0}}"
    );
    let to_files = format!(
        r#"{{{source}, processing: {{appendDelimiter: "\n"}}, destination: {{directory: {{path: lake, prefix: all/}}}}}}"#
    );
    let to_stream = format!(
        "{{{source}, destination: {{stream: {{name: copies}}}}, backup: {{directory: {{path: refused}}}}}}"
    );
    let application = format!(
        "{{runtime: SQL, checkpointing: {{intervalSeconds: 1, minPauseSeconds: 0}}, sql: {{
            code: 'CREATE STREAM O (N BIGINT); CREATE PUMP P AS INSERT INTO O SELECT STREAM COUNT(*) OVER (ROWS 1000000 PRECEDING) FROM IN_001;',
            inputs: [{{namePrefix: IN, stream: {{name: {STREAM}}}, schema: {{format: {{csv: {{}}}}, columns: [{{name: T, sqlType: VARCHAR(9000)}}]}}}}],
            outputs: [{{name: O, stream: {{name: counts}}, format: CSV}}]}}}}"
    );
    [
        resource("Stream", STREAM, "{encryption: {keyId: alias/aws/kinesis}}"),
        resource("Stream", "copies", "{}"),
        resource("Stream", "counts", "{}"),
        resource("DeliveryStream", "to-files", &to_files),
        resource("DeliveryStream", "to-stream", &to_stream),
        resource("AnalyticsApp", "counter", &application),
    ]
    .concat()
}

/// Waits until a stream has `count` different records, and checks that it has no more.
async fn wait_for_distinct(leat: &Leat, stream: &str, count: usize) {
    let (client, mut found) = (rust_sdk(&leat.endpoint()), 0);
    for _ in 0..300 {
        found = BTreeSet::from_iter(read_all(&client, stream).await).len();
        if count <= found {
            break;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    assert_eq!(found, count, "{stream}");
}

async fn check_restored(backup: &Path, acknowledged: &Ledger) {
    run_offline(backup, "inspect").unwrap();
    let leat = Leat::start(&Start::on(backup)).unwrap();
    let client = rust_sdk(&leat.endpoint());
    check(&client, acknowledged).await.unwrap();
    let records = read_all(&client, STREAM).await;
    // Like a bucket, the directory also has records from after the snapshot.
    let has_all = || {
        let lines = BTreeSet::from_iter(wait_for_lines(&backup.join("files/lake/all"), 1));
        Ok(records.iter().all(|record| lines.contains(record)).then_some(()))
    };
    wait("all records in the directory", Duration::from_secs(60), has_all).unwrap();
    wait_for_distinct(&leat, "copies", records.len()).await;
    wait_for_distinct(&leat, "counts", records.len()).await;
    let log = leat.stop().unwrap();
    assert!(!log.contains("ERROR") && !log.contains("WARN"), "{log}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_under_load_has_all_earlier_records_and_its_consumers_skip_none() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("data");
    let leat = Leat::start(&Start::on(&data)).unwrap();
    run(&leat, "apply -f -", &resources()).unwrap();
    let client = rust_sdk(&leat.endpoint());
    let (ledger, stop) = (Arc::new(Ledger::default()), Arc::new(AtomicBool::new(false)));
    let writers = Vec::from_iter((0..WRITERS).map(|writer| {
        tokio::spawn(write(client.clone(), writer, Arc::clone(&ledger), Arc::clone(&stop)))
    }));
    let mut backups = Vec::new();
    for number in 0..e2e::repetitions(3, 10) {
        while ledger.count() < 300 * (number as usize + 1) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let (backup, acknowledged) = (directory.path().join(number.to_string()), ledger.copy());
        let client = client.clone();
        let resharding =
            (number == 1).then(|| tokio::spawn(async move { split(&client, STREAM).await }));
        let command = format!("backup --with-keys {}", backup.display());
        tokio::task::block_in_place(|| run_offline(&data, &command)).unwrap();
        backups.push((backup, acknowledged));
        if let Some(resharding) = resharding {
            resharding.await.unwrap();
        }
    }
    stop.store(true, Ordering::Relaxed);
    for writer in writers {
        writer.await.unwrap();
    }
    check(&client, &ledger).await.unwrap();
    drop(leat);
    for (backup, acknowledged) in &backups {
        check_restored(backup, acknowledged).await;
    }
}

#[test]
fn a_stopped_server_is_copied_as_it_is_and_mistakes_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let [data, backup, other] = ["data", "backup", "other"].map(|it| directory.path().join(it));
    let back_up = |data: &Path, to: &Path| run_offline(data, &format!("backup {}", to.display()));
    assert!(back_up(&data, &backup).unwrap_err().contains("has no data of Leat; set --data-dir"));
    let leat = Leat::start(&Start::on(&data)).unwrap();
    run(&leat, "put clicks --create", "one\ntwo").unwrap();
    for command in ["inspect", "repair --yes"] {
        assert!(run_offline(&data, command).unwrap_err().contains("is in use; stop Leat first"));
    }
    leat.stop().unwrap();

    assert!(back_up(&data, &backup).unwrap().contains("has 2 records in"));
    let (mut copied, mut original) = (read_files(&backup), read_files(&data));
    assert_ne!(copied.remove(Path::new("identity")), original.remove(Path::new("identity")));
    original.remove(Path::new("encryption.keys")).unwrap();
    assert!(copied == original);
    assert!(back_up(&data, &backup).unwrap_err().contains("exists; choose a new directory"));
    assert!(back_up(&data, &data.join("files")).unwrap_err().contains("is in the data directory"));

    let shards = data.join("shards");
    let segment =
        read_files(&shards).into_keys().find(|it| it.extension() == Some("segment".as_ref()));
    std::fs::write(shards.join(segment.unwrap()), "damaged").unwrap();
    let leat = Leat::start(&Start::on(&data)).unwrap();
    assert!(back_up(&data, &other).unwrap_err().contains("is complete, but has damaged shards"));
    drop(leat);
}

#[tokio::test]
async fn encrypted_records_demand_a_choice_and_cannot_be_read_from_a_backup_without_keys() {
    let directory = tempfile::tempdir().unwrap();
    let [data, backup] = ["data", "backup"].map(|it| directory.path().join(it));
    let back_up =
        |option: &str| run_offline(&data, &format!("backup {}{option}", backup.display()));
    let leat = Leat::start(&Start::on(&data)).unwrap();
    run(
        &leat,
        "apply -f -",
        &resource("Stream", "cards", "{encryption: {keyId: alias/aws/kinesis}}"),
    )
    .unwrap();
    run(&leat, "put cards", "4111").unwrap();
    let refusal = back_up("").unwrap_err();
    assert!(
        refusal.contains("stream cards") && refusal.contains("--without-keys") && !backup.exists(),
        "{refusal}"
    );
    back_up(" --without-keys").unwrap();
    let refusal = Leat::start(&Start::on(&backup)).err().unwrap().to_string();
    assert!(refusal.contains("encryption.keys is missing"), "{refusal}");
    let keys = data.join("encryption.keys");
    let restored =
        Leat::start(&Start::on(&backup).with(&["--encryption-key-file", keys.to_str().unwrap()]))
            .unwrap();
    assert_eq!(read_all(&rust_sdk(&restored.endpoint()), "cards").await, ["4111"]);

    std::fs::write(
        backup.join("encryption.keys"),
        format!("alias/aws/kinesis {}=", "A".repeat(43)),
    )
    .unwrap();
    let refusal =
        run_offline(&backup, &format!("backup --with-keys {}-2", backup.display())).unwrap_err();
    assert!(refusal.contains("the server's keys are not in"), "{refusal}");
}

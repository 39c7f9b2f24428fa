//! Records that only the journal has after a crash, and what the commands do with them.

use std::fs;
use std::path::Path;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};

use crate::clients::rust_sdk;
use crate::commands::{resource, run, run_offline};
use crate::directory::files_in;
use crate::lost_files::put;
use crate::packs::{at_level, wait_for_metric};
use crate::process::{read_all, try_read_all};

const RECORDS: usize = 40;

/// Writes small records, and kills the server before its shard is idle.
async fn crash(start: &Start) -> Vec<String> {
    let leat = Leat::start(start).unwrap();
    let client = rust_sdk(&leat.endpoint());
    run(&leat, "apply -f -", &resource("Stream", "clicks", "{}")).unwrap();
    put(&client, "clicks", RECORDS, 100).await;
    leat.kill();
    Vec::from_iter((0..RECORDS).map(|number| format!("{number:0100}")))
}

async fn read(data: &Path) -> Vec<String> {
    let leat = Leat::start(&Start::on(data)).unwrap();
    let records = read_all(&rust_sdk(&leat.endpoint()), "clicks").await;
    leat.stop().unwrap();
    records
}

#[tokio::test]
async fn inspect_and_backup_find_the_records_in_the_journal_and_a_clean_stop_needs_none() {
    let directory = tempfile::tempdir().unwrap();
    let (data, backup) = (directory.path().join("data"), directory.path().join("backup"));
    let records = crash(&Start::on(&data)).await;
    let listed = run_offline(&data, "inspect").unwrap();
    assert!(listed.contains(&format!(" {RECORDS} ")) && listed.contains("intact"), "{listed}");
    let printed = run_offline(&data, &format!("backup {}", backup.display())).unwrap();
    assert!(printed.contains(&format!("{RECORDS} records")), "{printed}");
    assert_eq!(read(&backup).await, records);
    fs::remove_dir_all(backup.join("journal")).unwrap();
    assert_eq!(read(&backup).await, records);
}

#[tokio::test]
async fn a_damaged_journal_stops_its_shards_until_a_repair_saves_the_other_records() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path();
    let mut records = crash(&Start::on(data)).await;
    let lost = records.remove(RECORDS / 2);
    for file in files_in(&data.join("journal")) {
        let mut content = fs::read(&file).unwrap();
        if let Some(at) = content.windows(lost.len()).position(|it| it == lost.as_bytes()) {
            content[at] ^= 1;
            fs::write(file, content).unwrap();
        }
    }
    let leat = Leat::start(&Start::on(data)).unwrap();
    let refusal = try_read_all(&rust_sdk(&leat.endpoint()), "clicks").await.unwrap_err();
    let refusal = format!("{refusal:#}");
    assert!(
        refusal.contains("may be in the journal") && refusal.contains("leat repair"),
        "{refusal}"
    );
    assert!(leat.stop().unwrap().contains("the journal is damaged, and was moved to"));

    let printed = run_offline(data, "repair --yes").unwrap();
    assert!(printed.contains("lost: 1 record between"), "{printed}");
    assert_eq!(read(data).await, records);
}

#[tokio::test]
async fn the_journal_begins_with_format_level_4() {
    let directory = tempfile::tempdir().unwrap();
    crash(&at_level("3", directory.path())).await;
    assert!(!directory.path().join("journal").exists());
    let leat = Leat::start(&at_level("4", directory.path())).unwrap();
    let client = rust_sdk(&leat.endpoint());
    put(&client, "clicks", RECORDS, 101).await;
    wait_for_metric(&leat, "leat_journal_commits_total");
    leat.kill();
    assert_eq!(read(directory.path()).await.len(), 2 * RECORDS);
}

#[tokio::test]
async fn the_records_of_a_deleted_stream_leave_the_disk_while_the_server_runs() {
    let directory = tempfile::tempdir().unwrap();
    let record = crash(&Start::on(directory.path())).await.remove(RECORDS / 2);
    let is_stored = || {
        let mut files = files_in(directory.path()).into_iter().flat_map(fs::read);
        files.any(|file| String::from_utf8_lossy(&file).contains(&record))
    };
    assert!(is_stored());
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    run(&leat, "delete stream clicks --yes", "").unwrap();
    wait("the erasure", Duration::from_secs(30), || Ok((!is_stored()).then_some(()))).unwrap();
}

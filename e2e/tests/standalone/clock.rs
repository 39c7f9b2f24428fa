//! Records do not expire because the clock jumps ahead.

use std::path::Path;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start, faketime};

use crate::clients::rust_sdk;
use crate::lost_files::{put, read_files, split};
use crate::process::read_all;

const WAIT_MAX: Duration = Duration::from_secs(60);

/// Sets the offset of the clock, also of a running process.
fn set_clock(directory: &Path, offset: &str) {
    std::fs::write(directory.join("next"), offset).unwrap();
    std::fs::rename(directory.join("next"), directory.join("offset")).unwrap();
}

fn start(directory: &Path) -> Leat {
    let start = Start::on(&directory.join("data")).with_environment(&[
        ("LD_PRELOAD", faketime().to_str().unwrap()),
        ("FAKETIME_TIMESTAMP_FILE", directory.join("offset").to_str().unwrap()),
        ("FAKETIME_NO_CACHE", "1"),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ]);
    Leat::start(&start).unwrap()
}

/// Stores 130 records in a closed shard with several segments, and 10 in its children.
async fn fill(leat: &Leat) {
    let client = rust_sdk(&leat.endpoint());
    client.create_stream().stream_name("clicks").shard_count(1).send().await.unwrap();
    put(&client, "clicks", 130, 4_000).await;
    split(&client, "clicks").await;
    put(&client, "clicks", 10, 10).await;
}

async fn count_records(leat: &Leat) -> usize {
    read_all(&rust_sdk(&leat.endpoint()), "clicks").await.len()
}

#[tokio::test]
async fn records_survive_a_jump_of_a_year_and_expire_after_real_downtime() {
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();
    set_clock(directory, "+0");
    let leat = start(directory);
    fill(&leat).await;
    set_clock(directory, "+365d");
    assert_eq!(count_records(&leat).await, 140, "a jump while Leat runs");
    set_clock(directory, "+0");
    leat.stop().unwrap();

    set_clock(directory, "+365d");
    for restart in 0..2 {
        let leat = start(directory);
        let is_reported = || leat.log().contains("the clock has jumped ahead by 876");
        wait("the warning", WAIT_MAX, || Ok(is_reported().then_some(()))).unwrap();
        assert!(leat.get("/metrics").unwrap().contains("leat_clock_jump_seconds 3153"));
        assert_eq!(count_records(&leat).await, 140, "start {restart} with the wrong clock");
        leat.stop().unwrap();
    }
    set_clock(directory, "+0");
    let leat = start(directory);
    assert_eq!(count_records(&leat).await, 140);
    let read = |file: &str| std::fs::read_to_string(directory.join("data").join(file));
    let is_stored = || Ok(read("clock.json")?.contains(r#""pending":null"#).then_some(()));
    wait("the corrected clock to be stored", WAIT_MAX, is_stored).unwrap();
    leat.stop().unwrap();

    set_clock(directory, "+2d");
    let leat = start(directory);
    assert_eq!(count_records(&leat).await, 0);
    let is_gone = || Ok((!read("catalog/clicks.json")?.contains("closed")).then_some(()));
    wait("the closed shard to go", WAIT_MAX, is_gone).unwrap();
    let logs = read_files(&directory.join("data/shards"));
    assert!(logs.keys().all(|path| !path.parent().unwrap().ends_with("00000000")));
}

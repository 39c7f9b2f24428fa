//! At format level 2, older records are packed. Clients notice nothing.

use std::path::Path;
use std::time::Duration;

use e2e::{Leat, Start, faketime};

use crate::clients::rust_sdk;
use crate::lost_files::{put, read_files};
use crate::process::read_all;

/// The number of files below `directory` that are packs.
fn count_packs(directory: &Path) -> usize {
    const KIND_AT: usize = 16;
    const PACK_HEAD: u8 = 7;
    let is_pack = |content: &Vec<u8>| content.starts_with(b"LtB1") && content[KIND_AT] == PACK_HEAD;
    read_files(directory).into_values().filter(is_pack).count()
}

/// Starts Leat as if ten minutes had passed.
fn start_later(data: &Path, flags: &[&str]) -> anyhow::Result<Leat> {
    Leat::start(&Start::on(data).with(flags).with_environment(&[
        ("LD_PRELOAD", faketime().to_str().unwrap()),
        ("FAKETIME", "+10m"),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ]))
}

#[tokio::test]
async fn records_are_packed_once_the_level_is_raised_and_survive_kills() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("data");
    let leat = Leat::start(&Start::on(&data)).unwrap();
    let client = rust_sdk(&leat.endpoint());
    client.create_stream().stream_name("clicks").shard_count(2).send().await.unwrap();
    put(&client, "clicks", 200, 20_000).await;
    let records = read_all(&client, "clicks").await;
    leat.stop().unwrap();

    let leat = start_later(&data, &[]).unwrap();
    assert!(read_all(&rust_sdk(&leat.endpoint()), "clicks").await == records);
    leat.stop().unwrap();
    assert_eq!(count_packs(&data), 0);
    assert!(data.join("lock").is_file());

    for millis in [0, 3, 10] {
        let leat = start_later(&data, &["--format-level", "2"]).unwrap();
        tokio::time::sleep(Duration::from_millis(millis)).await;
        leat.kill();
    }
    let leat = start_later(&data, &[]).unwrap();
    assert!(read_all(&rust_sdk(&leat.endpoint()), "clicks").await == records);
    leat.stop().unwrap();
    assert!(0 < count_packs(&data));

    let error = start_later(&data, &["--format-level", "1"]).err().unwrap();
    assert!(format!("{error:#}").contains("has level 2, which cannot be lowered"), "{error:#}");
}

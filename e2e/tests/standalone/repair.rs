//! `leat inspect` and `leat repair` on damaged data directories. `shard-log` has the test with all kinds of damage.

use std::fs;
use std::path::{Path, PathBuf};

use aws_sdk_kinesis::types::StreamStatus;
use e2e::{Leat, Start};
use rand::RngExt;
use serde_json::Value;

use crate::clients::rust_sdk;
use crate::commands::{resource, run, run_offline};
use crate::directory::{files_in, wait_for_lines};
use crate::lost_files::{put, read_files, split};
use crate::packs::{at_level, wait_for_metric};
use crate::tiers::subscribe;

/// The sequence numbers, which all have the same length, and the data of a stream's records.
fn read(leat: &Leat) -> Vec<(String, String)> {
    let printed = run(leat, "tail clicks --no-follow --json", "").unwrap();
    let records = printed.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let mut records =
        Vec::from_iter(records.map(|it| (text(&it["sequenceNumber"]), text(&it["data"]))));
    records.sort();
    records
}

/// The segments of a shard that have a head, the oldest first.
pub(crate) fn segments(data: &Path, shard: &str) -> Vec<PathBuf> {
    let mut files = files_in(&data.join("shards"));
    files.retain(|it| it.parent().unwrap().ends_with(shard) && it.extension().is_some());
    let number = |path: &Path| path.file_stem().unwrap().to_str().unwrap().parse::<u64>().unwrap();
    files.retain(|it| fs::read(it).unwrap()[32..40] == number(it).to_le_bytes());
    files.sort();
    files
}

/// Damages the batch that begins in this block.
pub(crate) fn damage_block(file: &Path, block: usize) {
    let mut content = fs::read(file).unwrap();
    content[block * 4_096 + 81] ^= 1;
    fs::write(file, content).unwrap();
}

fn last_used_block(file: &Path) -> usize {
    fs::read(file).unwrap().chunks(4_096).rposition(|block| block.starts_with(b"LtB1")).unwrap()
}

/// The bounds of the sequence numbers in the lines of a repair with this label.
pub(crate) fn ranges(printed: &str, label: &str) -> Vec<(String, String)> {
    let lines = printed.lines().filter(|line| line.trim().starts_with(label));
    let bounds = lines
        .map(|line| line.split_once("sequence numbers ").unwrap().1.split_once(" to ").unwrap());
    bounds.map(|(first, last)| (first.to_owned(), last.to_owned())).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn all_readers_get_exactly_the_records_that_a_repair_does_not_report_as_lost() {
    let directory = tempfile::tempdir().unwrap();
    let (data, shards) = (directory.path(), ["00000000", "00000001", "00000002"]);
    // Without the journal, each record is a batch, and its padding is worth a pack. `journal.rs` repairs the next level.
    let leat = Leat::start(&at_level("3", data)).unwrap();
    let client = rust_sdk(&leat.endpoint());
    let stream = resource("Stream", "clicks", "{encryption: {keyId: alias/aws/kinesis}}");
    run(&leat, "apply -f -", &stream).unwrap();
    put(&client, "clicks", 200, 100).await;
    wait_for_metric(&leat, "leat_pack_segments_total");
    split(&client, "clicks").await;
    put(&client, "clicks", 200, 101).await;
    let all = read(&leat);
    leat.stop().unwrap();
    let listed = run_offline(data, "inspect").unwrap();
    assert_eq!(listed.matches("intact").count(), 3, "{listed}");
    assert!(run_offline(data, "inspect clicks --segments").unwrap().contains("pack"));

    // The closed shard loses its end with the command that closed it, and one child its newest segment.
    let mut random = e2e::seeded_rng(104);
    let [parent, first, second] = shards.map(|shard| segments(data, shard));
    let newest = parent.last().unwrap();
    (0..3).for_each(|back| damage_block(newest, last_used_block(newest) - back));
    fs::remove_file(first.last().unwrap()).unwrap();
    for file in [&parent[0], second.last().unwrap()] {
        damage_block(file, random.random_range(1..=last_used_block(file)));
    }
    let damaged = read_files(data);
    assert!(run_offline(data, "inspect").unwrap_err().contains("or run `leat repair`"));
    assert!(run_offline(data, "repair").unwrap_err().contains("add --yes"));
    let planned = run_offline(data, "repair --dry-run").unwrap();
    assert!(read_files(data) == damaged);

    let printed = run_offline(data, "repair --yes").unwrap();
    let (lost, skipped) = (ranges(&printed, "lost"), ranges(&printed, "perhaps lost"));
    assert_eq!(lost.len(), ranges(&planned, "lost").len());
    let kept = Vec::from_iter(read_files(&data.join("damaged")).into_values());
    assert!(
        damaged.iter().all(|(path, content)| !path.starts_with("shards") || kept.contains(content))
    );
    assert_eq!(run_offline(data, "inspect").unwrap().matches("intact").count(), 3);

    let leat = Leat::start(&Start::on(data)).unwrap();
    let client = rust_sdk(&leat.endpoint());
    // A server that is ready has given children to the shards that the repair closed.
    let listed = client.list_streams().send().await.unwrap().stream_summaries;
    assert_eq!(listed.unwrap()[0].stream_status, StreamStatus::Active);
    let is_in = |ranges: &[(String, String)], number| {
        ranges.iter().any(|it| (&it.0..=&it.1).contains(&number))
    };
    let saved = Vec::from_iter(all.iter().filter(|it| !is_in(&lost, &it.0)).cloned());
    assert!((200..390).contains(&saved.len()), "{printed}");
    assert!(read(&leat) == saved, "{printed}");
    let in_parent = saved.iter().filter(|(_, data)| data.len() == 100).count();
    assert_eq!(subscribe(&client, "fan-out", in_parent).await, Ok(in_parent));

    put(&client, "clicks", 20, 102).await;
    let now = read(&leat);
    for (number, _) in now.iter().filter(|(_, data)| data.len() == 102) {
        assert!(!is_in(&lost, number) && !is_in(&skipped, number), "{number}");
    }
    let query =
        run(&leat, "sql query --no-follow SELECT\tCOUNT(*)\tAS\tc\tFROM\tclicks", "").unwrap();
    assert!(query.contains(&(saved.len() + 20).to_string()), "{query}");
    let delivery = "{source: {stream: {name: clicks, startingPosition: TRIM_HORIZON}}, buffering: {intervalSeconds: 0}, \
        processing: {appendDelimiter: \"\\n\"}, destination: {directory: {path: lake}}}";
    run(&leat, "apply -f -", &resource("DeliveryStream", "lake", delivery)).unwrap();
    let mut lines = Vec::from_iter(now.into_iter().map(|(_, data)| data));
    lines.sort();
    assert!(wait_for_lines(&data.join("files/lake"), saved.len() + 20) == lines);
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_records_that_were_uploaded_are_not_lost_and_later_gaps_are_uploaded() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path();
    let leat = Leat::start(&Start::on(data).with(&["--format-level", "1"])).unwrap();
    let apply = |leat: &Leat, settings: &str| {
        let spec = format!("{{tieredStorage: {{directory: {{path: tier}}, {settings}}}}}");
        run(leat, "apply -f -", &resource("Stream", "clicks", &spec)).unwrap();
    };
    apply(&leat, "enabled: false");
    put(&rust_sdk(&leat.endpoint()), "clicks", 30, 100).await;
    apply(&leat, "uploadIntervalSeconds: 5");
    crate::tiers::wait_for_table(&leat, "in the bucket");
    apply(&leat, "enabled: false");
    put(&rust_sdk(&leat.endpoint()), "clicks", 10, 101).await;
    let mut all = read(&leat);
    leat.stop().unwrap();
    let segment = &segments(data, "00000000")[0];
    damage_block(segment, 5);
    damage_block(segment, last_used_block(segment) - 3);
    all.remove(37);

    let printed = run_offline(data, "repair --yes").unwrap();
    assert!(
        printed.matches("lost: ").count() == 1 && printed.contains("lost: 1 record "),
        "{printed}"
    );
    let leat = Leat::start(&Start::on(data)).unwrap();
    assert_eq!(read(&leat), all);
    apply(&leat, "uploadIntervalSeconds: 5, localHours: 0");
    let count = 600;
    put(&rust_sdk(&leat.endpoint()), "clicks", count, 102).await;
    let is_trimmed = || {
        Ok((!segments(data, "00000000")[0].ends_with("00000000000000000002.segment")).then_some(()))
    };
    e2e::cluster::wait(
        "the repaired segment to leave the disk",
        std::time::Duration::from_secs(60),
        is_trimmed,
    )
    .unwrap();
    let now = read(&leat);
    assert_eq!((&now[..all.len()], now.len()), (&all[..], all.len() + count));
}

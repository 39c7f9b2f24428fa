//! Backups, restores and repairs beside a bucket: none of them destroys what was still safe.

mod model;

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};
use serde_json::{Value, json};

use crate::clients::rust_sdk;
use crate::commands::{resource, run, run_offline};
use crate::directory::{files_in, wait_for_lines};
use crate::repair::{damage_block, segments};
use crate::restore::{
    Site, apply, call_table, check_waits, delivery, numbers, put, records, stream,
};

const WAIT_MAX: Duration = Duration::from_secs(60);
const KEY_FILE: &str = "alias/aws/kinesis AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n";
/// An upload interval that no test reaches.
const NEVER: u32 = 3_600;

fn objects(site: &Site, extension: &str) -> Vec<PathBuf> {
    let mut files = files_in(&site.path("files/tier"));
    files.retain(|path| path.extension().is_some_and(|it| it == extension));
    files.sort();
    files
}

fn delete(leat: &Leat) {
    run(leat, "delete stream clicks --yes", "").unwrap();
    let is_gone = || !run(leat, "get streams", "").is_ok_and(|it| it.contains("clicks"));
    wait("the deletion", WAIT_MAX, || Ok(is_gone().then_some(()))).unwrap();
}

fn copy(site: &Site, from: &str, to: &str) {
    assert!(
        Command::new("cp")
            .arg("-a")
            .args([from, to].map(|it| site.path(it)))
            .status()
            .unwrap()
            .success()
    );
}

fn abandoning(manifest: &str, shard: u32) -> String {
    let annotated =
        format!("{{name: clicks, annotations: {{leat.dev/abandon-shards: '{shard}'}}}}");
    manifest.replace("{name: clicks}", &annotated)
}

fn data(records: &[Value]) -> Vec<&str> {
    records.iter().map(|record| record["data"].as_str().unwrap()).collect()
}

#[test]
fn a_copy_repeats_no_number_and_harms_neither_the_objects_nor_the_deliveries_of_its_original() {
    let site = Site::new();
    let original = site.start("original", "original");
    apply(&original, &(stream(NEVER, "shardCount: 1") + &delivery("lake", 0)));
    put(&original, 0..10);
    wait_for_lines(&site.path("files/lake"), 10);
    run_offline(
        &site.path("original"),
        &format!("backup --with-keys {}", site.path("backup").display()),
    )
    .unwrap();
    original.stop().unwrap();
    copy(&site, "original", "copy");
    let original = site.start("original", "original");
    put(&original, 10..120);
    wait_for_lines(&site.path("files/lake"), 120);
    let mut all = records(&original);
    original.stop().unwrap();
    let (uploaded, mut delivered) = (objects(&site, "pack"), numbers(0..120));

    for (name, new) in [("backup", 200..210), ("copy", 300..310)] {
        let leat = site.start(name, name);
        put(&leat, new.clone());
        let found = records(&leat);
        assert_eq!(found[..10], all[..10]);
        assert_eq!(data(&found[10..]), numbers(new.clone()));
        for record in &found[10..] {
            assert!(all.iter().all(|it| it["sequenceNumber"] != record["sequenceNumber"]));
        }
        all.extend_from_slice(&found[10..]);
        delivered.extend(numbers(new));
        let has_all = || {
            let mut lines = wait_for_lines(&site.path("files/lake"), 1);
            lines.dedup();
            Ok((lines == delivered).then_some(()))
        };
        wait("the records of all histories", WAIT_MAX, has_all).unwrap();
        run(&leat, "delete deliverystream lake --yes", "").unwrap();
        delete(&leat);
        assert!(uploaded.iter().all(|object| object.exists()));
    }
    assert_eq!(records(&site.start("original", "original")), all[..120]);
}

#[test]
fn an_earlier_state_that_is_copied_over_its_directory_is_a_backup_and_needs_its_key() {
    let site = Site::new();
    let leat = site.start("data", "data");
    apply(&leat, &stream(NEVER, "shardCount: 1"));
    leat.stop().unwrap();
    copy(&site, "data", "saved");
    let leat = site.start("data", "data");
    put(&leat, 0..1);
    let lost = records(&leat);
    leat.stop().unwrap();
    fs::remove_dir_all(site.path("data/shards")).unwrap();
    copy(&site, "saved/.", "data");

    let other_keys = site.path("other.keys");
    fs::write(&other_keys, KEY_FILE).unwrap();
    let start = Start::on(&site.path("data"))
        .with(&["--encryption-key-file", other_keys.to_str().unwrap()]);
    let error = Leat::start(&start).err().unwrap().to_string();
    assert!(error.contains("is encrypted under another master key"), "{error}");
    let leat = site.start("data", "data");
    put(&leat, 1..2);
    assert_ne!(records(&leat)[0]["sequenceNumber"], lost[0]["sequenceNumber"]);
    leat.stop().unwrap();
}

#[tokio::test]
async fn an_iterator_of_the_original_has_expired_in_a_copy() {
    let site = Site::new();
    let leat = site.start("data", "data");
    apply(&leat, &resource("Stream", "clicks", "{}"));
    let start = rust_sdk(&leat.endpoint()).get_shard_iterator().stream_name("clicks");
    let start = start.shard_id("shardId-000000000000").shard_iterator_type("LATEST".into());
    let iterator = start.send().await.unwrap().shard_iterator;
    leat.stop().unwrap();
    copy(&site, "data", "copy");
    let leat = site.start("copy", "copy");
    let read = rust_sdk(&leat.endpoint()).get_records().set_shard_iterator(iterator).send().await;
    assert!(read.unwrap_err().into_service_error().is_expired_iterator_exception());
}

#[test]
fn a_lease_table_in_a_copy_has_its_own_folder() {
    let site = Site::with_default_bucket();
    let leat = site.start("data", "data");
    apply(&leat, &resource("LeaseTable", "orders", "{partitionKey: {name: id, type: String}}"));
    let original = site.wait_for_keys(|keys| keys.iter().any(|key| key.ends_with(".root")));
    leat.stop().unwrap();
    copy(&site, "data", "copy");
    let leat = site.start("copy", "copy");
    site.wait_for_keys(|keys| keys.iter().filter(|key| key.ends_with(".root")).count() == 2);
    call_table(&leat, "DeleteTable", json!({}));
    site.wait_for_keys(|keys| keys == original);
}

#[test]
fn a_look_at_an_old_backup_does_not_make_it_the_stream_to_restore() {
    let site = Site::new();
    let leat = site.start("data", "data");
    apply(&leat, &stream(NEVER, "shardCount: 1"));
    run_offline(
        &site.path("data"),
        &format!("backup --with-keys {}", site.path("backup").display()),
    )
    .unwrap();
    put(&leat, 0..10);
    leat.stop().unwrap();
    let backup = site.start("backup", "backup");
    // Those of both streams, of the first shard in each, of its children, and of their merge.
    site.wait_for_keys(|keys| keys.iter().filter(|key| key.ends_with(".root")).count() == 7);
    backup.stop().unwrap();
    check_waits(&site.start("new", "data"), &stream(NEVER, "restoreFrom: clicks"), "name a folder");
}

#[test]
fn a_repair_keeps_the_undamaged_records_that_the_bucket_has_lost() {
    let site = Site::new();
    let leat = site.start("data", "data");
    apply(&leat, &stream(NEVER, "shardCount: 1"));
    for part in [0..10, 10..20] {
        put(&leat, part);
    }
    let all = records(&leat);
    leat.stop().unwrap();
    fs::remove_dir_all(site.path("files/tier")).unwrap();
    damage_block(&segments(&site.path("data"), "00000000")[0], 1);
    let printed = run_offline(&site.path("data"), "repair --yes").unwrap();
    assert!(!printed.contains("no record is lost"), "{printed}");
    let found = records(&site.start("data", "data"));
    assert!(found.ends_with(&all[10..]), "{printed}");
}

#[test]
fn a_repair_brings_a_lost_log_back_from_its_bucket() {
    let site = Site::new();
    let leat = site.start("data", "data");
    apply(&leat, &stream(NEVER, "shardCount: 1"));
    put(&leat, 0..100);
    leat.stop().unwrap();
    let leat = site.start("data", "data");
    let uploaded = records(&leat);
    put(&leat, 100..110);
    let lost = records(&leat).pop().unwrap();
    leat.kill();
    for directory in ["data/shards", "data/journal"] {
        fs::remove_dir_all(site.path(directory)).unwrap();
    }

    let printed = run_offline(&site.path("data"), "repair --yes").unwrap();
    assert!(printed.contains("the bucket has the records before offset 100"), "{printed}");
    assert!(printed.contains("perhaps lost") && printed.contains("is closed"), "{printed}");
    let leat = site.start("data", "data");
    put(&leat, 200..210);
    let found = records(&leat);
    assert_eq!((&found[..100], found.len()), (&uploaded[..], 110));
    assert!(lost["sequenceNumber"].as_str() < found[100]["sequenceNumber"].as_str());
    assert!(found[100..].iter().all(|it| it["shard"] != lost["shard"]));
    leat.stop().unwrap();
    let restored = site.start("restored", "data");
    apply(&restored, &stream(NEVER, "restoreFrom: clicks"));
    assert_eq!(records(&restored), found);

    // The log of a restored shard has no records, and begins after those in the bucket.
    restored.stop().unwrap();
    fs::remove_file(&segments(&site.path("restored"), "00000000")[0]).unwrap();
    run_offline(&site.path("restored"), "repair --yes").unwrap();
    assert_eq!(records(&site.start("restored", "data")), found);
}

#[test]
fn a_log_that_is_lost_twice_gives_out_no_number_again() {
    let site = Site::new();
    let mut given = Vec::new();
    for round in 0..3 {
        let leat = site.start("data", "data");
        apply(&leat, &resource("Stream", "clicks", "{}"));
        put(&leat, round..round + 1);
        given.push(records(&leat)[0]["sequenceNumber"].to_string());
        leat.stop().unwrap();
        fs::remove_dir_all(site.path("data/shards")).unwrap();
        run_offline(&site.path("data"), "repair --yes").unwrap();
    }
    assert!(given.is_sorted_by(|earlier, later| earlier < later), "{given:?}");
}

#[test]
fn after_a_repair_of_its_input_new_results_of_an_application_are_not_taken_for_repeated_ones() {
    let site = Site::new();
    let application = "{runtime: SQL, sql: {
        code: 'CREATE STREAM copies (n INT); CREATE PUMP p AS INSERT INTO copies SELECT STREAM n FROM IN_001;',
        inputs: [{namePrefix: IN, stream: {name: clicks}, startingPosition: TRIM_HORIZON,
            schema: {format: {csv: {}}, columns: [{name: N, sqlType: INT}]}}],
        outputs: [{name: COPIES, stream: {name: copies}}]}}";
    let leat = site.start("data", "data");
    apply(&leat, &resource("Stream", "clicks", "{}"));
    let input = segments(&site.path("data"), "00000000")[0].parent().unwrap().to_owned();
    apply(
        &leat,
        &(resource("Stream", "copies", "{}") + &resource("AnalyticsApp", "copy", application)),
    );
    leat.stop().unwrap();
    let copy_numbers = |numbers: std::ops::Range<u32>| {
        let leat = site.start("data", "data");
        put(&leat, numbers.clone());
        let count = || run(&leat, "tail copies --no-follow", "").unwrap().lines().count();
        wait("the results", WAIT_MAX, || Ok((count() == numbers.end as usize).then_some(())))
            .unwrap();
        leat.stop().unwrap();
    };
    copy_numbers(0..10);
    copy(&site, "data/analytics", "progress");
    copy_numbers(10..20);
    // A crash between the results and the progress of the application leaves the same files.
    fs::remove_dir_all(site.path("data/analytics")).unwrap();
    copy(&site, "progress", "data/analytics");
    fs::remove_dir_all(input).unwrap();
    run_offline(&site.path("data"), "repair --yes").unwrap();
    copy_numbers(20..25);
}

#[tokio::test]
async fn a_retained_stream_comes_back_whole_or_names_what_is_missing() {
    let site = Site::new();
    let manifest = |more: &str| {
        let tier = format!(
            "{{directory: {{path: tier}}, uploadIntervalSeconds: {NEVER}, deletionPolicy: Retain}}"
        );
        resource("Stream", "clicks", &format!("{{shardCount: 2, tieredStorage: {tier}, {more}}}"))
    };
    let describe = async |leat: &Leat| {
        let client = rust_sdk(&leat.endpoint());
        let stream = client.describe_stream_summary().stream_name("clicks").send().await.unwrap();
        let stream = stream.stream_description_summary.unwrap();
        let tags = client.list_tags_for_stream().stream_name("clicks").send().await.unwrap().tags;
        (stream.stream_creation_timestamp, stream.key_id, stream.consumer_count, tags)
    };
    let first = site.start("first", "first");
    apply(&first, &manifest("encryption: {keyId: alias/aws/kinesis}"));
    let client = rust_sdk(&first.endpoint());
    client.add_tags_to_stream().stream_name("clicks").tags("team", "shop").send().await.unwrap();
    let arn = "arn:aws:kinesis:us-east-1:000000000000:stream/clicks";
    client.register_stream_consumer().stream_arn(arn).consumer_name("kcl").send().await.unwrap();
    put(&first, 0..100);
    let (all, described) = (records(&first), describe(&first).await);
    delete(&first);

    let restore = manifest("restoreFrom: clicks");
    let second = site.start("second", "first");
    apply(&second, &restore);
    assert_eq!((records(&second), describe(&second).await), (all.clone(), described));
    second.kill();

    let folder =
        site.folders().into_iter().find(|it| objects(&site, "pack")[0].starts_with(it)).unwrap();
    fs::remove_dir_all(folder.join("00000001/root")).unwrap();
    let restore = manifest(&format!("restoreFrom: {}", folder.file_name().unwrap().display()));
    let third = site.start("third", "first");
    check_waits(&third, &restore, "shardId-000000000001: its root is missing");
    apply(&third, &abandoning(&restore, 1));
    assert_eq!(records(&third), all);
}

#[test]
fn a_restore_waits_for_an_object_that_its_root_lists_or_goes_on_without_it() {
    let site = Site::new();
    for part in [0..10, 10..20, 20..30] {
        let leat = site.start("first", "first");
        apply(&leat, &stream(NEVER, "shardCount: 1"));
        put(&leat, part);
        leat.stop().unwrap();
    }
    let lost = objects(&site, "pack").remove(1);
    fs::remove_file(&lost).unwrap();
    let (leat, restore) = (site.start("second", "first"), stream(NEVER, "restoreFrom: clicks"));
    check_waits(&leat, &restore, &format!("{} is missing", lost.file_name().unwrap().display()));
    apply(&leat, &abandoning(&restore, 0));
    assert_eq!(data(&records(&leat)), [numbers(0..10), numbers(20..30)].concat());
}

#[test]
fn a_copy_that_has_lost_a_root_is_not_restored_with_the_later_records_of_its_original() {
    let site = Site::new();
    let original = site.start("original", "original");
    apply(&original, &stream(NEVER, "shardCount: 1"));
    put(&original, 0..10);
    original.stop().unwrap();
    let of_original = site.folders();
    copy(&site, "original", "copy");
    for (name, new) in [("original", 10..20), ("copy", 20..30)] {
        let leat = site.start(name, name);
        put(&leat, new);
        leat.stop().unwrap();
    }
    let folder = site.folders().into_iter().find(|it| !of_original.contains(it)).unwrap();
    fs::remove_dir_all(folder.join("00000000/root")).unwrap();
    let restore = stream(NEVER, &format!("restoreFrom: {}", folder.file_name().unwrap().display()));
    let leat = site.start("restored", "original");
    check_waits(&leat, &restore, "shardId-000000000000: its root is missing");
    apply(&leat, &abandoning(&restore, 0));
    assert_eq!(data(&records(&leat)), [numbers(0..10), numbers(20..30)].concat());
}

#[test]
fn the_objects_of_a_deleted_stream_stay_as_long_as_a_restored_one_reads_them() {
    let site = Site::new();
    let first = site.start("first", "first");
    apply(&first, &stream(NEVER, "shardCount: 1"));
    put(&first, 0..100);
    let all = records(&first);
    first.stop().unwrap();
    let second = site.start("second", "first");
    apply(&second, &stream(NEVER, "restoreFrom: clicks"));
    site.wait_for_keys(|keys| keys.iter().any(|key| key.ends_with(".pin")));

    delete(&site.start("first", "first"));
    assert_eq!(records(&second), all);
    delete(&second);
    assert_eq!(objects(&site, "pack"), [] as [PathBuf; 0]);
}

#[tokio::test]
async fn a_manifest_without_a_retention_keeps_the_one_that_the_stream_has() {
    let site = Site::new();
    let leat = site.start("data", "data");
    for (spec, hours) in
        [("{}", 24), ("{retentionPeriodHours: 168}", 168), ("{shardCount: 2}", 168)]
    {
        apply(&leat, &resource("Stream", "clicks", spec));
        let described = rust_sdk(&leat.endpoint()).describe_stream_summary().stream_name("clicks");
        let described = described.send().await.unwrap().stream_description_summary.unwrap();
        assert_eq!(described.retention_period_hours, hours);
    }
}

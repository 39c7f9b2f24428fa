//! Tiered storage with a real S3 server, and with the emulators of Google Cloud Storage and Azure Blob Storage.

use std::process::Command;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::small_disk::SmallDisk;
use e2e::{Leat, Start};
use rand::RngExt;

use crate::buckets::{self, Emulator};
use crate::{CREDENTIALS, Site};

const SCRIPT: &str = "streams/tiered_records.py";
/// The size of the script's records.
const RECORD_BYTES: u32 = 100_000;
const WAIT_MAX: Duration = Duration::from_secs(120);

fn stream(bucket: &str, local_mib: u32) -> String {
    format!(
        "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: clicks}}\n\
         spec: {{shardCount: 2, tieredStorage: {{{bucket}, localBytesPerShard: {}}}}}\n",
        local_mib << 20
    )
}

fn acknowledged(site: &Site) -> String {
    site.directory.path().join("acknowledged").display().to_string()
}

/// Runs a command of `leat`, and returns all that it has printed.
fn run(leat: &Leat, args: &[&str]) -> String {
    let mut command = Command::new(e2e::program());
    let output = command.args(args).args(["--endpoint", &leat.endpoint()]).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

fn metric(leat: &Leat, name: &str) -> u64 {
    let metrics = leat.get("/metrics").unwrap();
    metrics.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok()).unwrap_or(0)
}

#[test]
fn a_stream_holds_20_times_its_disk_while_leat_and_the_server_are_killed() {
    const DISK_MIB: u32 = 32;
    let mut site = Site::new();
    let bucket = format!("s3: {{bucket: lake, endpoint: S3, {CREDENTIALS}}}");
    // Only the resources are needed from this start.
    site.leat(&stream(&bucket, 2)).kill();
    let disk = SmallDisk::mount(&site.directory.path().join("disk"), DISK_MIB).unwrap();
    let address = format!("127.0.0.1:{}", e2e::free_port().unwrap());
    let start = Start { data_dir: disk.path().to_owned(), ..site.start(&["--listen", &address]) };
    let mut leat = Leat::start(&start).unwrap();
    let (file, mib) = (acknowledged(&site), 20 * DISK_MIB);
    // The producer must outlast the kills, because each one waits for an upload.
    let mut put = site.script(&leat.endpoint(), SCRIPT, &["put", "clicks", &file, "100000"]);
    let mut put = put.spawn().unwrap();

    let (kills, mut random) = (e2e::repetitions(3, 30), e2e::seeded_rng(0));
    let records = || std::fs::read_to_string(&file).map_or(0, |text| text.lines().count() as u32);
    let until_written = |mib: u32, leat: &Leat| {
        let is_due = || Ok(((mib << 20) / RECORD_BYTES < records()).then_some(()));
        wait("more records", WAIT_MAX, is_due)
            .unwrap_or_else(|error| panic!("{error}\n{}", leat.log()));
    };
    for kill in 1..=kills {
        until_written(kill * mib / (kills + 1), &leat);
        site.s3.kill();
        std::thread::sleep(Duration::from_millis(random.random_range(0..300)));
        site.s3.restart().unwrap();
        let uploaded = metric(&leat, "leat_tier_uploaded_bytes_total");
        let has_resumed =
            || Ok((uploaded < metric(&leat, "leat_tier_uploaded_bytes_total")).then_some(()));
        wait("an upload", WAIT_MAX, has_resumed)
            .unwrap_or_else(|error| panic!("{error}\n{}", leat.log()));
        std::thread::sleep(Duration::from_millis(random.random_range(0..100)));
        leat.kill();
        leat = Leat::start(&start).unwrap();
    }
    until_written(mib, &leat);
    put.kill().unwrap();
    put.wait().unwrap();
    site.python(&leat, SCRIPT, &["check", "clicks", &file]);
}

/// Writes more than stays on disk, reads it back, and deletes the stream.
fn keep_and_delete(site: &Site, bucket: &str) {
    let (leat, file) = (site.leat(&stream(bucket, 1)), acknowledged(site));
    // The newest segment of each shard, with up to 4 MiB, can wait for the upload interval.
    site.python(&leat, SCRIPT, &["put", "clicks", &file, "30"]);
    let is_small = || (1..8 << 20).contains(&metric(&leat, "leat_shard_record_bytes"));
    let is_uploaded = || 21 << 20 < metric(&leat, "leat_tier_uploaded_bytes_total");
    let is_trimmed = || Ok((is_uploaded() && is_small()).then_some(()));
    wait("the records to leave the disk", WAIT_MAX, is_trimmed).unwrap_or_else(|error| {
        let sizes = ["leat_shard_record_bytes", "leat_tier_uploaded_bytes_total"];
        panic!("{error}: {sizes:?} are {:?}\n{}", sizes.map(|name| metric(&leat, name)), leat.log())
    });
    site.python(&leat, SCRIPT, &["check", "clicks", &file]);
    assert!(16 << 20 < metric(&leat, "leat_tier_downloaded_bytes_total"));
    run(&leat, &["delete", "stream", "clicks", "--yes"]);
    let is_deleted = || Ok(leat.log().contains("deleted a stream").then_some(()));
    wait("the deletion", WAIT_MAX, is_deleted)
        .unwrap_or_else(|error| panic!("{error}\n{}", leat.log()));
    assert!(2 <= metric(&leat, r#"leat_tier_requests_total{operation="Delete"}"#));
    assert!(
        !leat.get("/metrics").unwrap().contains("leat_tier_request_errors_total{"),
        "{}",
        leat.log()
    );
}

#[test]
fn s3_keeps_records_until_their_stream_is_deleted() {
    let site = Site::new();
    keep_and_delete(
        &site,
        &format!("s3: {{bucket: lake, prefix: a/b-, endpoint: S3, {CREDENTIALS}}}"),
    );
    assert_eq!(site.s3.keys("lake").unwrap(), [""; 0]);
}

#[test]
fn google_cloud_storage_keeps_records_until_their_stream_is_deleted() {
    let site = Site::new();
    let Emulator { server: _server, destination, .. } = buckets::google(&site);
    keep_and_delete(&site, &format!("{destination}}}"));
}

#[test]
fn azure_blob_storage_keeps_records_until_their_stream_is_deleted() {
    let site = Site::new();
    let Emulator { server: _server, destination, .. } = buckets::azure(&site);
    keep_and_delete(&site, &format!("{destination}}}"));
}

#[test]
fn a_delivery_stream_and_a_deletion_report_what_they_cannot_reach() {
    let site = Site::new();
    let (leat, file) = (site.leat(&stream("directory: {path: records}", 1)), acknowledged(&site));
    site.python(&leat, SCRIPT, &["put", "clicks", &file, "16"]);
    let is_trimmed = || Ok((metric(&leat, "leat_shard_record_bytes") < 8 << 20).then_some(()));
    wait("the records to leave the disk", WAIT_MAX, is_trimmed).unwrap();
    leat.stop().unwrap();

    let leat = site.leat(
        "{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: clicks}, spec: {shardCount: 2}}\n---\n\
         {apiVersion: leat.dev/v1alpha1, kind: DeliveryStream, metadata: {name: copy}, spec: \
         {source: {stream: {name: clicks, startingPosition: TRIM_HORIZON}}, destination: {directory: {path: copy}}}}",
    );
    let is_reported =
        || Ok(run(&leat, &["get", "deliveries"]).contains("set tieredStorage again").then_some(()));
    wait("the report", WAIT_MAX, is_reported).unwrap();
    run(&leat, &["delete", "delivery", "copy", "--yes"]);
    run(&leat, &["delete", "stream", "clicks", "--yes"]);
    assert!(leat.log().contains("its objects stay; delete the folder clicks-"), "{}", leat.log());
}

#[test]
fn a_wrong_key_is_reported_and_loses_nothing() {
    let site = Site::new();
    let right = stream(&format!("s3: {{bucket: lake, endpoint: S3, {CREDENTIALS}}}"), 1);
    let (leat, file) = (site.leat(&right.replace("key: secret", "key: id")), acknowledged(&site));
    site.python(&leat, SCRIPT, &["put", "clicks", &file, "8"]);
    let is_reported =
        || Ok(Some(run(&leat, &["get", "streams"])).filter(|it| it.contains("warning")));
    let report = wait("the report", WAIT_MAX, is_reported).unwrap();
    assert!(
        report.contains("s3://lake/clicks-") && report.contains("SignatureDoesNotMatch"),
        "{report}"
    );
    assert!(0 < metric(&leat, "leat_tier_failing_shards"));
    site.python(&leat, SCRIPT, &["check", "clicks", &file]);
    leat.kill();

    let leat = site.leat(&right);
    let is_uploaded =
        || Ok(run(&leat, &["get", "streams"]).contains("in the bucket").then_some(()));
    wait("the uploads", WAIT_MAX, is_uploaded).unwrap();
    site.python(&leat, SCRIPT, &["check", "clicks", &file]);
}

//! Faults on the way to S3, and to emulators of Google Cloud Storage and Azure Blob Storage.

use e2e::Leat;
use e2e::destinations::Server;
use e2e::fault_proxy::{FaultProxy, Protocol};
use e2e::small_disk::SmallDisk;

use super::{FaultTest, OUTAGES, Repeats, end, fill, kill, through};
use crate::buckets::{self, Emulator};
use crate::{CREDENTIALS, Site, s3};

/// In the first outage, the disk of the S3 server is full and the server is killed; in the second
/// one, it is killed.
fn to_s3(prefix: &str, reader: &str, seed: u64, spec: &str) {
    let site = Site::new();
    let directory = site.directory.path();
    let disk = SmallDisk::mount(&directory.join("disk"), 512).unwrap();
    let mut server = Server::s3_on(&directory.join("far"), &disk).unwrap();
    server.create_bucket("lake");
    let proxy = FaultProxy::start(server.port(), Protocol::Http, seed).unwrap();
    let destination = format!(
        "s3: {{bucket: lake, endpoint: '{}', prefix: '{prefix}', errorOutputPrefix: errors/, {CREDENTIALS}}}",
        server.endpoint()
    );
    let test = FaultTest {
        spec: format!("{spec}\n  destination:\n    {}", through(&proxy, &server, &destination)),
        reader: vec![reader, "lake", "flights/"],
        backup: "",
        repeats: Repeats::Forbidden,
        seconds: 35,
        environment: vec![("AWS_ENDPOINT_URL_S3", server.endpoint())],
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    let mut full_disks = std::iter::once(&disk);
    test.run(&site, &mut |leat| {
        if let Some(disk) = full_disks.next() {
            // The error of a server with a full disk.
            fill(disk, || leat.log().contains("InternalError"));
        }
        kill(&mut server);
    });
    drop(server);
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_s3_by_partition() {
    let spec = "buffering: {sizeMiB: 1, intervalSeconds: 2}
  processing: {metadataExtraction: {query: '{origin: .origin}'}}
  dynamicPartitioning: {enabled: true}";
    to_s3("flights/!{partitionKeyFromQuery:origin}/", "json", 1, spec);
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_s3_as_parquet() {
    let columns = s3::columns("{parquet: {}}");
    let spec = format!("buffering: {{sizeMiB: 64, intervalSeconds: 0}}\n  {columns}");
    to_s3("flights/", "parquet", 2, &spec);
}

/// Tests deliveries to an emulator with these outages.
fn to_emulator(
    site: &Site,
    emulator: Emulator,
    seed: u64,
    outage: &mut dyn FnMut(&Leat, &mut Server),
) {
    let Emulator { mut server, destination, bucket } = emulator;
    let proxy = FaultProxy::start(server.port(), Protocol::Http, seed).unwrap();
    let test = FaultTest {
        spec: format!(
            "buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  destination:
    {}, prefix: flights/, errorOutputPrefix: errors/, compression: GZIP}}",
            through(&proxy, &server, &destination)
        ),
        reader: vec!["json", &bucket, "flights/"],
        backup: "",
        repeats: Repeats::Forbidden,
        seconds: 35,
        environment: Vec::new(),
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    test.run(site, &mut |leat| outage(leat, &mut server));
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_google_cloud_storage() {
    let site = Site::new();
    let disk = SmallDisk::mount(&site.directory.path().join("gcs"), 128).unwrap();
    let mut full_disks = std::iter::once(&disk);
    to_emulator(&site, buckets::google(&site), 11, &mut |leat, server| {
        if let Some(disk) = full_disks.next() {
            fill(disk, || leat.log().contains("no space left on device"));
        }
        kill(server);
    });
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_azure_blob_storage() {
    let site = Site::new();
    // The emulator keeps the list of blobs in memory for five seconds, so it must not be killed.
    to_emulator(&site, buckets::azure(&site), 12, &mut |_, server| end(server));
}

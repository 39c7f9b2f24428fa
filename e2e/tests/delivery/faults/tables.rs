//! Faults on the way to tables in Redshift, Snowflake and Iceberg.

use std::path::Path;

use e2e::destinations::{SNOWFLAKE_PASSPHRASE, SNOWFLAKE_USER, Server};
use e2e::fault_proxy::{FaultProxy, Protocol};
use e2e::small_disk::SmallDisk;

use super::{FaultTest, OUTAGES, Repeats, fill, kill, through};
use crate::{Site, flights, iceberg, redshift};

/// Lets the reading script create the table before anything is delivered.
fn create_table(site: &Site, test: &FaultTest) {
    let flights = flights();
    let args = [&[flights.to_str().unwrap(), "-"], &test.reader[..]].concat();
    let mut script = site.script("", "delivery/deliver_flights.py", &args);
    script.envs(test.environment.iter().cloned()).env("FLIGHTS", "0");
    assert!(script.status().unwrap().success());
}

#[test]
fn faults_lose_no_flights_to_redshift() {
    let site = Site::new();
    let directory = site.directory.path().join("redshift");
    let (mut server, postgres) = redshift::start(&site, &directory, "flights");
    let proxy = FaultProxy::start(server.port(), Protocol::Postgres, 7).unwrap();
    let url = redshift::url(postgres);
    let address = format!("127.0.0.1:{}", proxy.port());
    let test = FaultTest {
        spec: format!(
            "buffering: {{sizeMiB: 16, intervalSeconds: 1}}
  retryDurationSeconds: 30
  {}",
            redshift::destination(&address)
        ),
        reader: vec!["postgres", &url, "flights"],
        backup: "listed lake way/errors/manifests/",
        repeats: Repeats::Counted,
        seconds: 35,
        environment: Vec::new(),
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    test.run(&site, &mut |_| kill(&mut server));
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_redshift_by_the_data_api() {
    let site = Site::new();
    let directory = site.directory.path();
    let (redshift, postgres) = redshift::start(&site, &directory.join("redshift"), "flights");
    let data_api = directory.join("data-api");
    let mut server = Server::redshift_data(&data_api, (&redshift, postgres)).unwrap();
    let proxy = FaultProxy::start(server.port(), Protocol::Http, 11).unwrap();
    let url = redshift::url(postgres);
    let endpoint = format!("http://127.0.0.1:{}", proxy.port());
    let test = FaultTest {
        spec: format!(
            "buffering: {{sizeMiB: 16, intervalSeconds: 1}}
  retryDurationSeconds: 30
  {}",
            redshift::by_data_api(&endpoint, "clusterIdentifier: warehouse, dbUser: loader")
        ),
        reader: vec!["postgres", &url, "flights"],
        backup: "listed lake way/errors/manifests/",
        repeats: Repeats::Forbidden,
        seconds: 35,
        environment: Vec::new(),
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    test.run(&site, &mut |_| kill(&mut server));
}

/// Tests deliveries to a Snowflake simulator. `also` is added to the destination.
fn to_snowflake(
    start: impl FnOnce(&Path) -> anyhow::Result<Server>,
    (reader, repeats): (&str, Repeats),
    seed: u64,
    also: &str,
) {
    let site = Site::new();
    let directory = site.directory.path().join("snowflake");
    let mut server = start(&directory).unwrap();
    let proxy = FaultProxy::start(server.port(), Protocol::Http, seed).unwrap();
    let key = std::fs::read_to_string(directory.join("private.pem")).unwrap();
    let key: String = key.lines().map(|line| format!("    {line}\n")).collect();
    let endpoint = server.named_endpoint();
    let reader = vec![reader, &endpoint, "air", "public", "flights"];
    let test = FaultTest {
        // On a busy machine, a restart of the simulator is slow, and the retries must outlast it.
        spec: format!(
            "buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  retryDurationSeconds: 60
  destination:
    snowflake: {{accountUrl: 'http://localhost:{}', user: {SNOWFLAKE_USER},
      database: air, schema: public, table: flights,
      privateKeyRef: {{name: snowflake, key: key}},
      keyPassphraseRef: {{name: snowflake, key: passphrase}}, {also}}}
---
apiVersion: v1
kind: Secret
metadata: {{name: snowflake}}
stringData:
  passphrase: {SNOWFLAKE_PASSPHRASE}
  key: |
{key}",
            proxy.port()
        ),
        reader,
        backup: "refused lake refused/",
        repeats,
        seconds: 35,
        environment: Vec::new(),
        proxies: vec![proxy],
        outages: &OUTAGES,
    };
    create_table(&site, &test);
    test.run(&site, &mut |_| kill(&mut server));
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_snowflake_by_streaming() {
    let start = |directory: &Path| Server::snowpipe(directory, &[]);
    to_snowflake(start, ("snowpipe", Repeats::Forbidden), 8, "");
}

#[test]
fn faults_lose_no_flights_to_snowflake_by_sql() {
    let reader = ("snowflake", Repeats::Counted);
    to_snowflake(Server::fakesnow, reader, 9, "sql: {warehouse: loading}");
}

#[test]
fn faults_neither_lose_nor_repeat_flights_to_iceberg() {
    let site = Site::new();
    let directory = site.directory.path();
    let disk = SmallDisk::mount(&directory.join("disk"), 512).unwrap();
    let mut s3 = Server::s3_on(&directory.join("far"), &disk).unwrap();
    s3.create_bucket("lake");
    let mut catalog = Server::iceberg(&directory.join("iceberg"), &s3).unwrap();
    let proxies = vec![
        FaultProxy::start(catalog.port(), Protocol::Steps, 13).unwrap(),
        FaultProxy::start(s3.port(), Protocol::Steps, 14).unwrap(),
    ];
    let spec = iceberg::spec(&catalog, "tables: [{database: air, table: flights}]", "");
    let spec = spec.replace("endpoint: S3", &format!("endpoint: {}", s3.endpoint()));
    let spec = through(&proxies[1], &s3, &through(&proxies[0], &catalog, &spec));
    let endpoint = catalog.endpoint();
    let backup = format!("refused s3+{}/lake refused/", site.s3.endpoint());
    let test = FaultTest {
        spec: format!(
            "buffering: {{sizeMiB: 1, intervalSeconds: 1}}\n  retryDurationSeconds: 90\n  {spec}"
        ),
        reader: vec!["iceberg", &endpoint, "air.flights"],
        backup: &backup,
        repeats: Repeats::Forbidden,
        seconds: 60,
        environment: vec![("AWS_ENDPOINT_URL_S3", s3.endpoint())],
        proxies,
        outages: &OUTAGES,
    };
    create_table(&site, &test);
    let mut servers = [&mut catalog, &mut s3].into_iter();
    let mut full_disks = std::iter::once(&disk);
    test.run(&site, &mut |leat| {
        if let Some(disk) = full_disks.next() {
            fill(disk, || leat.log().contains("InternalError"));
        }
        servers.next().into_iter().for_each(kill);
    });
}

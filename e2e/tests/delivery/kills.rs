//! Deliveries while Leat is killed again and again.

use std::process::Command;
use std::time::Duration;

use e2e::destinations::Server;
use e2e::{Leat, PutScript, Start};
use rand::RngExt;

use crate::{CREDENTIALS, Site, flights, iceberg, redshift};

/// The number of kills for each destination.
const KILLS_SHORT: u32 = 5;
const KILLS_LONG: u32 = 20;
/// The approximate time between two kills, which includes the start of Leat.
const SECONDS_PER_KILL: f64 = 1.4;

/// Delivers the flights with this spec while Leat is killed, and checks them with `reader`.
pub(crate) fn deliver(site: &Site, spec: &str, reader: &[&str]) {
    let backup =
        format!("backup: {{s3: {{bucket: lake, endpoint: S3, prefix: refused/, {CREDENTIALS}}}}}");
    let first = site.leat(&format!(
        "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: flights}}\n\
         spec:\n  {backup}\n  {spec}\n"
    ));
    first.stop().unwrap();
    let address = format!("127.0.0.1:{}", e2e::free_port().unwrap());
    let start = site.start(&["--listen", &address]);
    let leat = Leat::start(&start).unwrap();
    let flights = flights();
    let args = [&[flights.to_str().unwrap(), "flights"], reader].concat();
    // Puts slowly enough for all kills. The script looks for repeated flights after the last
    // buffering interval.
    let mut script = site.script(&leat.endpoint(), "delivery/deliver_flights.py", &args);
    let kills = e2e::repetitions(KILLS_SHORT, KILLS_LONG);
    let seconds = f64::from(kills) * SECONDS_PER_KILL;
    script.env("PUT_SECONDS", seconds.to_string()).env("SECONDS_TO_SETTLE", "5");
    run(leat, &start, script, kills).stop().unwrap();
}

/// Runs a script, which must succeed, and kills Leat `kills_wanted` times meanwhile. Returns the
/// last Leat process.
pub(crate) fn run(mut leat: Leat, start: &Start, script: Command, kills_wanted: u32) -> Leat {
    // The script fails by itself when it makes no progress.
    let mut puts = PutScript::start(script).unwrap();
    let mut random = e2e::seeded_rng(7);
    let mut kills = 0;
    let status = loop {
        std::thread::sleep(Duration::from_millis(random.random_range(200..1_200)));
        if let Some(status) = puts.try_wait().unwrap() {
            break status;
        }
        if kills < kills_wanted {
            leat.kill();
            leat = Leat::start(start).unwrap();
            kills += 1;
        }
    };
    eprintln!("{}", puts.wait().unwrap().1);
    assert!(status.success(), "{status} after {kills} kills\n{}", leat.log());
    assert_eq!(kills, kills_wanted, "the script ended before the last kill");
    leat
}

/// A spec that writes an object for each shard and carrier.
pub(crate) fn by_carrier(destination: &str) -> String {
    format!(
        "source: {{directPut: {{shardCount: 2}}}}
  buffering: {{sizeMiB: 1, intervalSeconds: 2}}
  processing: {{metadataExtraction: {{query: '{{carrier: .carrier}}'}}}}
  dynamicPartitioning: {{enabled: true}}
  destination:
    {destination}"
    )
}

#[test]
fn kills_neither_lose_nor_repeat_flights_to_opensearch() {
    let site = Site::new();
    let directory = site.directory.path().join("opensearch");
    let server = Server::search("opensearch", "3.6.0", &directory).unwrap();
    let endpoint = server.endpoint();
    let spec = format!(
        "source: {{directPut: {{shardCount: 2}}}}
  buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  destination:
    opensearch: {{endpoint: '{endpoint}', indexName: flights}}"
    );
    deliver(&site, &spec, &["search", &endpoint, "flights"]);
}

#[test]
fn kills_neither_lose_nor_repeat_flights_to_iceberg() {
    let site = Site::new();
    let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
    let spec = iceberg::spec(&catalog, "tables: [{database: air, table: flights}]", "");
    let spec = format!(
        "source: {{directPut: {{shardCount: 2}}}}
  buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  {spec}"
    );
    deliver(&site, &spec, &["iceberg", &catalog.endpoint(), "air.flights", "carrier"]);
}

#[test]
fn kills_neither_lose_nor_repeat_flights_to_redshift_by_the_data_api() {
    let site = Site::new();
    let (server, postgres) =
        redshift::start(&site, &site.directory.path().join("redshift"), "flights");
    let directory = site.directory.path().join("data-api");
    let api = Server::redshift_data(&directory, (&server, postgres)).unwrap();
    let at = "clusterIdentifier: warehouse, dbUser: loader";
    let spec = format!(
        "source: {{directPut: {{shardCount: 2}}}}
  buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  {}",
        redshift::by_data_api(&api.endpoint(), at)
    );
    deliver(&site, &spec, &["postgres", &redshift::url(postgres), "flights"]);
}

mod smoke {
    use super::*;

    #[test]
    fn kills_neither_lose_nor_repeat_flights_to_s3() {
        let site = Site::new();
        let spec = by_carrier(&format!(
            "s3: {{bucket: lake, endpoint: S3, prefix: 'flights/!{{partitionKeyFromQuery:carrier}}/', \
             errorOutputPrefix: errors/, {CREDENTIALS}}}"
        ));
        deliver(&site, &spec, &["json", "lake", "flights/"]);
    }
}

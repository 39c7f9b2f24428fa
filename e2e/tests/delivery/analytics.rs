//! Results of SQL applications, delivered like the records of producers.

use std::time::Duration;

use e2e::Leat;
use e2e::cluster::wait;
use e2e::destinations::{ACCESS_KEY, SECRET_KEY, Server, iceberg_reader};

use crate::s3::columns;
use crate::{CREDENTIALS, Site, flights};

const FLIGHTS: u32 = 3_000;
const TYPES: [(&str, &str); 2] = [
    (
        "INTEGER",
        "number year month day dep_time sched_dep_time arr_time sched_arr_time flight distance hour minute dep_delay \
         arr_delay air_time again",
    ),
    ("VARCHAR(32)", "carrier tailnum origin dest time_hour"),
];

/// Puts flights into one delivery stream, from which an application copies them to another with this spec, and checks them
/// with `reader`.
fn copy(site: &Site, spec: &str, reader: &[&str]) {
    let columns: Vec<(&str, &str)> = TYPES
        .iter()
        .flat_map(|(kind, names)| names.split_whitespace().map(move |name| (name, *kind)))
        .collect();
    let list = |column: &dyn Fn(&(&str, &str)) -> String| {
        columns.iter().map(column).collect::<Vec<String>>().join(", ")
    };
    let (names, definitions, mapped) = (
        list(&|(name, _)| format!("\"{name}\"")),
        list(&|(name, kind)| format!("\"{name}\" {kind}")),
        list(&|(name, kind)| format!("{{name: {name}, sqlType: {kind}}}")),
    );
    let yaml = format!(
        "apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: flights}}
spec:
  destination:
    s3: {{bucket: lake, endpoint: S3, prefix: raw/, {CREDENTIALS}}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: results}}
spec:
  buffering: {{sizeMiB: 2, intervalSeconds: 1}}
  {spec}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {{name: copy}}
spec:
  runtime: SQL
  sql:
    code: |
      CREATE STREAM \"COPIES\" ({definitions});
      CREATE PUMP \"P\" AS INSERT INTO \"COPIES\" SELECT STREAM {names} FROM \"FLIGHTS_001\";
    inputs:
      - namePrefix: FLIGHTS
        deliveryStream: {{name: flights}}
        schema: {{format: {{json: {{}}}}, columns: [{mapped}]}}
    outputs: [{{name: COPIES, deliveryStream: {{name: results}}}}]
"
    );
    let leat = site.leat(&yaml);
    let flights = flights();
    site.python(
        &leat,
        "delivery/deliver_flights.py",
        &[&[flights.to_str().unwrap(), "flights"], reader].concat(),
    );
    leat.stop().unwrap();
}

#[test]
fn the_examples_deliver_to_a_stream_to_s3_and_to_elasticsearch() {
    let site = Site::new();
    let server =
        Server::search("elasticsearch", "8.19.21", &site.directory.path().join("elasticsearch"))
            .unwrap();
    let search = server.endpoint();
    let resources = |args: &[&str]| {
        let output = site.script("", "analytics/sql_examples.py", args).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    // The flights arrive within some minutes of a fast clock, ten hours ago.
    std::fs::write(site.directory.path().join("resources.yaml"), resources(&["applications"]))
        .unwrap();
    let library = e2e::faketime();
    let clock = [
        ("LD_PRELOAD", library.to_str().unwrap()),
        ("FAKETIME", "-10h x100"),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
    ];
    let leat = Leat::start(&site.start(&[]).with_environment(&clock)).unwrap();
    let has_snapshots = || Ok((leat.log().matches("took the snapshot").count() == 4).then_some(()));
    wait("the snapshots", Duration::from_secs(60), has_snapshots).unwrap();
    site.python(&leat, "analytics/sql_examples.py", &["put", flights().to_str().unwrap()]);
    leat.stop().unwrap();

    let s3 = format!("{{bucket: lake, endpoint: '{}', {CREDENTIALS}}}", site.s3.endpoint());
    let deliveries = resources(&["deliveries", &s3, &search]);
    for (args, copies) in [(&["applications"][..], "1"), (&["applications", "start"], "2")] {
        let leat = site.leat(&format!("{deliveries}{}", resources(args)));
        site.python(&leat, "analytics/sql_examples.py", &["check", &search, copies]);
        leat.stop().unwrap();
    }
}

#[test]
fn results_that_change_update_rows_in_iceberg_and_in_opensearch() {
    let site = Site::new();
    let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
    let search =
        Server::search("opensearch", "3.6.0", &site.directory.path().join("search")).unwrap();
    let (script, catalog_url, search_url) =
        ("delivery/leader_board.py", catalog.endpoint(), search.endpoint());
    assert!(site.script("", script, &["create", &catalog_url]).status().unwrap().success());
    let common = format!(
        "buffering: {{intervalSeconds: 1}}\n  backup: {{s3: {{bucket: lake, endpoint: S3, {CREDENTIALS}}}}}"
    );
    let table = "tables: [{database: shop, table: totals, uniqueKeys: [shop]}]";
    let iceberg = crate::iceberg::spec(&catalog, table, "changelog: DebeziumJson");
    let leat = site.leat(&format!(
        "{{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {{name: sales}}, spec: {{shardCount: 2}}}}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: totals}}
spec:
  {common}
  {iceberg}
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: top}}
spec:
  {common}
  source: {{directPut: {{shardCount: 3}}}}
  destination:
    opensearch: {{endpoint: '{search_url}', indexName: top, indexRotation: NoRotation, changelog: DebeziumJson, uniqueKeys: [shop, price]}}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {{name: boards}}
spec:
  runtime: SQL
  sql:
    dialect: Flink
    code: |
      CREATE TABLE sales (shop STRING, price INT, sold TIMESTAMP(3))
        WITH ('connector' = 'kinesis', 'stream' = 'sales', 'format' = 'csv', 'scan.stream.initpos' = 'TRIM_HORIZON');
      CREATE TABLE totals (shop STRING, sales BIGINT, total DECIMAL(12, 2), latest TIMESTAMP(3))
        WITH ('connector' = 'firehose', 'delivery-stream' = 'totals', 'format' = 'debezium-json');
      CREATE TABLE best (shop STRING, price INT) WITH ('connector' = 'firehose', 'delivery-stream' = 'top', 'format' = 'debezium-json');
      INSERT INTO totals SELECT shop, COUNT(*), SUM(price), MAX(sold) FROM sales GROUP BY shop HAVING COUNT(*) % 2 = 0;
      INSERT INTO best SELECT shop, price FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY shop ORDER BY price DESC) AS n FROM sales) WHERE n <= 3;
"
    ));
    let mut check = site.script(&leat.endpoint(), script, &["check", &catalog_url, &search_url]);
    let status = check.env("ICEBERG_READER", iceberg_reader().unwrap()).status().unwrap();
    assert!(status.success(), "{status}\n{}", leat.log());
    leat.stop().unwrap();
}

mod smoke {
    use super::*;

    #[test]
    fn results_of_an_application_arrive_in_s3_as_parquet() {
        let site = Site { flights: FLIGHTS, ..Site::new() };
        let spec = format!(
            "{}
  destination:
    s3: {{bucket: lake, endpoint: S3, prefix: flights/, errorOutputPrefix: errors/, {CREDENTIALS}}}",
            columns("{parquet: {}}")
        );
        copy(&site, &spec, &["parquet", "lake", "flights/"]);
    }

    #[test]
    fn a_running_application_and_its_table_change_in_several_requests() {
        let site = Site::new();
        let bucket = [
            ("AWS_ENDPOINT_URL_S3", &*site.s3.endpoint()),
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
            ("AWS_SECRET_ACCESS_KEY", SECRET_KEY),
        ];
        let start = e2e::Start::on(&site.directory.path().join("data")).with_environment(&bucket);
        let leat = Leat::start(&start).unwrap();
        let mut script = site.script(&leat.endpoint(), "analytics/analytics_changes.py", &["lake"]);
        let output = script.envs(bucket).output().unwrap();
        assert!(
            output.status.success(),
            "{}\n{}",
            String::from_utf8_lossy(&output.stderr),
            leat.log()
        );
        leat.stop().unwrap();
    }
}

//! Columns from catalogs: from AWS Glue, which moto emulates, and from Apache Iceberg's own REST
//! catalog.

use std::time::{Duration, Instant};

use e2e::destinations::{ACCESS_KEY, SECRET_KEY, Server};
use e2e::{Leat, Start};

use crate::{CREDENTIALS, Site, flights};

/// The time in which Leat must log an error.
const LOGGED_MAX: Duration = Duration::from_secs(30);

/// Creates a table for flights in a catalog, and returns the output of `describe_flights.py`.
fn describe(site: &Site, args: &[&str]) -> String {
    let output = site.script("", "delivery/describe_flights.py", args).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

/// The spec of a delivery stream that writes Parquet files with this schema to the bucket `lake`.
fn spec(schema: &str) -> String {
    format!(
        "buffering: {{sizeMiB: 2, intervalSeconds: 5}}
  formatConversion: {{output: {{parquet: {{}}}}, schema: {schema}}}
  destination:
    s3: {{bucket: lake, endpoint: S3, prefix: flights/, errorOutputPrefix: errors/, {CREDENTIALS}}}"
    )
}

fn wait_until_logged(leat: &Leat, text: &str) {
    let started = Instant::now();
    while !leat.log().contains(text) {
        assert!(started.elapsed() < LOGGED_MAX, "not logged: {text}\n{}", leat.log());
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn flights_wait_until_their_table_exists_in_glue_and_is_readable() {
    let site = Site::new();
    let glue = Server::moto(&site.directory.path().join("glue"), "127.0.0.1").unwrap();
    let endpoint = glue.endpoint();
    let schema = format!(
        "{{glue: {{database: air, table: flights, region: us-east-1, endpoint: '{endpoint}',
    credentials: {{accessKeyIdRef: {{name: glue, key: id}}, secretAccessKeyRef: {{name: glue, key: secret}}}}}}}}"
    );
    let start = |(id, secret)| {
        site.leat(&format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: glue}}\n\
             stringData: {{id: '{id}', secret: '{secret}'}}\n---\n\
             apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: flights}}\n\
             spec:\n  {}\n",
            spec(&schema)
        ))
    };
    let flights = flights();
    let flights = flights.to_str().unwrap();
    let error = "spec.formatConversion.schema.glue: request to AWS Glue failed: ";

    let leat = start(("any", "any"));
    site.python(&leat, "delivery/deliver_flights.py", &[flights, "flights", "nothing"]);
    wait_until_logged(&leat, &format!("{error}400 EntityNotFoundException"));
    leat.stop().unwrap();

    describe(&site, &["glue", &endpoint, "air.flights"]);
    let key = describe(&site, &["guard-glue", &endpoint]);
    let key = key.split_once(':').unwrap();
    let leat = start((key.0, "wrong"));
    wait_until_logged(&leat, &format!("{error}403"));
    wait_until_logged(&leat, "SignatureDoesNotMatch");
    leat.stop().unwrap();

    let leat = start(key);
    site.python(
        &leat,
        "delivery/deliver_flights.py",
        &[flights, "-", "parquet", "lake", "flights/"],
    );
    leat.stop().unwrap();
}

#[test]
fn flights_are_converted_with_the_table_version_that_a_call_names() {
    let site = Site::new();
    let glue = Server::moto(&site.directory.path().join("glue"), "127.0.0.1").unwrap();
    let endpoint = glue.endpoint();
    let version = describe(&site, &["glue", &endpoint, "air.flights"]);
    // The latest version has columns that do not match the flights.
    let latest = describe(&site, &["glue", &endpoint, "air.flights", "number"]);
    assert_ne!(version, latest);
    let start = Start::on(&site.directory.path().join("data")).with_environment(&[
        ("AWS_ENDPOINT_URL_GLUE", &endpoint),
        ("AWS_ENDPOINT_URL_S3", &site.s3.endpoint()),
        ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
        ("AWS_SECRET_ACCESS_KEY", SECRET_KEY),
    ]);
    let leat = Leat::start(&start).unwrap();
    site.python(
        &leat,
        "delivery/describe_flights.py",
        &["convert", "flights", "air.flights", &version],
    );
    let flights = flights();
    let args = [flights.to_str().unwrap(), "flights", "parquet", "lake", "flights/"];
    site.python(&leat, "delivery/deliver_flights.py", &args);
    leat.stop().unwrap();
}

#[test]
fn flights_are_converted_with_the_columns_of_an_iceberg_catalog() {
    let site = Site::new();
    let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
    let endpoint = catalog.endpoint();
    describe(&site, &["iceberg", &endpoint, "air.flights"]);
    let schema = format!(
        "{{iceberg: {{catalog: {{rest: {{uri: '{endpoint}'}}}}, database: air, table: flights}}}}"
    );
    site.deliver(&spec(&schema), &["parquet", "lake", "flights/"]);
}

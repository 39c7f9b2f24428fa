//! Delivery streams with real servers as destinations, or emulators where no server can run here.
//!
//! The modules named `smoke` need no server but S3. They belong to the suite `core` of `e2e/test.sh`.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::process::Command;

use e2e::destinations::{ACCESS_KEY, AZURE_KEY, SECRET_KEY, Server};
use e2e::{Leat, Start, flights};

mod analytics;
mod bindings;
mod buckets;
mod catalogs;
mod collector;
mod compaction;
mod directory;
mod export;
mod faults;
mod functions;
mod iceberg;
mod kills;
mod mirror;
mod pages;
mod redshift;
mod s3;
mod search;
mod snowflake;
mod stream;
mod tiers;
mod video;

/// The number of flights in the data set.
const ALL_FLIGHTS: u32 = 336_776;
/// Enough to fill several objects and batches. With `e2e/test.sh --long`, all tests deliver all
/// flights.
const SOME_FLIGHTS: u32 = 12_000;

/// The credentials of the S3 server, as a field of a resource.
const CREDENTIALS: &str = "credentials: {accessKeyIdRef: {name: s3, key: id}, \
    secretAccessKeyRef: {name: s3, key: secret}}";

/// An S3 server, which is the destination or keeps the records that other destinations reject.
struct Site {
    directory: tempfile::TempDir,
    s3: Server,
    /// The number of flights to put.
    flights: u32,
    /// The minimum duration of the puts.
    put_seconds: f64,
}

impl Site {
    fn new() -> Site {
        let directory = tempfile::tempdir().unwrap();
        let s3 = Server::s3(&directory.path().join("s3")).unwrap();
        s3.create_bucket("lake");
        let flights = if e2e::is_long_run() { ALL_FLIGHTS } else { SOME_FLIGHTS };
        Site { directory, s3, flights, put_seconds: 0.0 }
    }

    /// For tests that need more flights than others.
    fn with_flights_min(flights: u32) -> Site {
        let site = Site::new();
        Site { flights: site.flights.max(flights), ..site }
    }

    /// Starts Leat with these resources. `endpoint: S3` in them is replaced by the S3 server's
    /// address. The Secret `s3` has its access key, and the Secret `emulators` has the keys of the
    /// emulators.
    fn leat(&self, yaml: &str) -> Leat {
        // A service account's key file; `disable_oauth` avoids the request for a token.
        let account = r#"{"disable_oauth": true, "client_email": "any", "private_key": "any",
            "private_key_id": "any"}"#;
        let secret = format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: s3}}\n\
             stringData: {{id: {ACCESS_KEY}, secret: {SECRET_KEY}}}\n---\n\
             apiVersion: v1\nkind: Secret\nmetadata: {{name: emulators}}\n\
             stringData: {{azure: '{AZURE_KEY}', google: '{account}'}}\n"
        );
        let endpoint = format!("endpoint: {}", self.s3.endpoint());
        let yaml = format!("{secret}---\n{}", yaml.replace("endpoint: S3", &endpoint));
        std::fs::write(self.directory.path().join("resources.yaml"), yaml).unwrap();
        Leat::start(&self.start(&[])).unwrap()
    }

    /// Starts Leat with the resources of the last [`Site::leat`] and further arguments.
    fn start(&self, args: &[&str]) -> Start {
        let file = self.directory.path().join("resources.yaml");
        let start = Start::on(&self.directory.path().join("data"));
        start.with(&["-f", file.to_str().unwrap()]).with(args)
    }

    /// Puts the flights into a delivery stream with this spec, to which it adds `backup`, and
    /// checks them with `reader`.
    fn deliver(&self, spec: &str, reader: &[&str]) {
        let backup = format!(
            "backup: {{s3: {{bucket: lake, endpoint: S3, prefix: refused/, {CREDENTIALS}}}}}"
        );
        let leat = self.leat(&format!(
            "apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata: {{name: flights}}\n\
             spec:\n  {backup}\n  {spec}\n"
        ));
        let flights = flights();
        let args = [&[flights.to_str().unwrap(), "flights"], reader].concat();
        self.python(&leat, "delivery/deliver_flights.py", &args);
        leat.stop().unwrap();
    }

    /// Runs a script of `e2e/clients`, which must succeed.
    fn python(&self, leat: &Leat, script: &str, args: &[&str]) {
        let output = self.script(&leat.endpoint(), script, args).output().unwrap();
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let (out, err) = (text(&output.stdout), text(&output.stderr));
        assert!(output.status.success(), "{out}\n{err}\n{}", leat.log());
        // Visible with --nocapture, and when the test fails later.
        eprintln!("{out}");
    }

    fn script(&self, endpoint: &str, script: &str, args: &[&str]) -> Command {
        let mut command = self.client(e2e::python(script), endpoint);
        command.args(args).env("FLIGHTS", self.flights.to_string());
        command.env("PUT_SECONDS", self.put_seconds.to_string());
        command
    }

    /// A program whose AWS clients call the S3 server, and Leat at this endpoint.
    fn client(&self, mut command: Command, endpoint: &str) -> Command {
        command.env("AWS_ENDPOINT_URL_S3", self.s3.endpoint());
        command.env("AWS_ENDPOINT_URL_FIREHOSE", endpoint);
        command.env("AWS_ENDPOINT_URL_KINESIS", endpoint);
        command.env("AWS_ENDPOINT_URL_KINESIS_ANALYTICS_V2", endpoint);
        command.envs([("AWS_REGION", "us-east-1"), ("AWS_DEFAULT_REGION", "us-east-1")]);
        command.envs([("AWS_ACCESS_KEY_ID", "any"), ("AWS_SECRET_ACCESS_KEY", "any")]);
        command
    }
}

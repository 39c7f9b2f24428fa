//! Deliveries to emulators of Snowflake, which does not run outside its cloud.

use e2e::Leat;
use e2e::destinations::{SNOWFLAKE_PASSPHRASE, SNOWFLAKE_USER, Server};

use crate::{Site, flights};

/// An emulator, and an S3 server for rejected records.
struct SnowflakeSite {
    site: Site,
    server: Server,
    yaml: String,
}

impl SnowflakeSite {
    /// Creates a delivery stream to the emulator. `more` has further fields of the destination.
    fn new(
        start: impl FnOnce(&std::path::Path) -> anyhow::Result<Server>,
        more: &str,
    ) -> SnowflakeSite {
        // Enough requests for the errors of the emulator, which come at fixed intervals.
        let site = Site::with_flights_min(24_000);
        let directory = site.directory.path().join("snowflake");
        let server = start(&directory).unwrap();
        let key = std::fs::read_to_string(directory.join("private.pem")).unwrap();
        let key: String = key.lines().map(|line| format!("    {line}\n")).collect();
        let endpoint = server.named_endpoint();
        let yaml = format!(
            "apiVersion: v1
kind: Secret
metadata: {{name: snowflake}}
stringData:
  passphrase: {SNOWFLAKE_PASSPHRASE}
  key: |
{key}---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: flights}}
spec:
  buffering: {{sizeMiB: 1, intervalSeconds: 2}}
  backup:
    s3: {{bucket: lake, endpoint: S3, prefix: backup/,
      credentials: {{accessKeyIdRef: {{name: s3, key: id}},
        secretAccessKeyRef: {{name: s3, key: secret}}}}}}
  destination:
    snowflake: {{accountUrl: '{endpoint}', user: {SNOWFLAKE_USER},
      database: air, schema: public, table: flights,
      privateKeyRef: {{name: snowflake, key: key}},
      keyPassphraseRef: {{name: snowflake, key: passphrase}}, {more}}}
"
        );
        SnowflakeSite { site, server, yaml }
    }

    fn leat(&self) -> Leat {
        self.site.leat(&self.yaml)
    }

    /// Puts flights into `stream`, and checks them with `reader`.
    fn deliver(&self, leat: &Leat, stream: &str, reader: &str) {
        let (flights, endpoint) = (flights(), self.server.named_endpoint());
        let table = [&endpoint, "air", "public", "flights"];
        let args = [&[flights.to_str().unwrap(), stream, reader], &table[..]].concat();
        self.site.python(leat, "delivery/deliver_flights.py", &args);
    }
}

#[test]
fn flights_arrive_in_snowflake_by_streaming() {
    // Despite these errors, each flight arrives once.
    let flags = "--fail-every 3 --busy-every 5 --lose-every 4 --forget-tokens-every 13";
    let flags: Vec<&str> = flags.split(' ').collect();
    let snowflake = SnowflakeSite::new(|directory| Server::snowpipe(directory, &flags), "");
    let leat = snowflake.leat();
    snowflake.deliver(&leat, "flights", "snowpipe");
    leat.stop().unwrap();
    let log = snowflake.server.logged();
    for error in ["INTERNAL_ERROR", "TOO_MANY_REQUESTS", "token expired", "not answered"] {
        assert!(log.contains(error), "{error} did not happen: {log}");
    }
}

#[test]
fn flights_arrive_in_snowflake_once_when_leat_is_killed() {
    let slow = ["--commit-seconds", "1"];
    let snowflake = SnowflakeSite::new(|directory| Server::snowpipe(directory, &slow), "");
    let leat = snowflake.leat();
    snowflake.deliver(&leat, "flights", "nothing");
    leat.kill();
    let leat = snowflake.leat();
    snowflake.deliver(&leat, "-", "snowpipe");
    leat.stop().unwrap();
}

#[test]
fn flights_arrive_in_snowflake_by_sql() {
    let snowflake = SnowflakeSite::new(Server::fakesnow, "sql: {warehouse: loading}");
    let leat = snowflake.leat();
    snowflake.deliver(&leat, "flights", "snowflake");
    leat.stop().unwrap();
}

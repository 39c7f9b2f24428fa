//! The manifests of the manual's pages about destinations work as pasted. The tests change
//! addresses, credentials and intervals only.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use e2e::cluster::wait;
use e2e::destinations::{
    ACCESS_KEY, AZURE_ACCOUNT, AZURE_KEY, SECRET_KEY, SNOWFLAKE_PASSPHRASE, Server, python_bin,
};
use e2e::{Leat, Start, manual};

use crate::{Site, buckets, flights, redshift};

const FLIGHTS: &str = "600";

fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/delivery")
}

/// All manifests of a page.
struct Page {
    manifests: String,
}

impl Page {
    fn about(destination: &str) -> Page {
        let page = manual::Page::read(&format!("docs/delivery/{destination}.md"));
        let manifests = page.code("yaml").map(|manifest| format!("{manifest}\n"));
        Page { manifests: manifests.collect::<Vec<_>>().join("---\n") }
    }

    /// Replaces a text that must be on the page.
    fn replace(mut self, old: &str, new: &str) -> Page {
        assert!(self.manifests.contains(old), "{old} is not in {}", self.manifests);
        self.manifests = self.manifests.replace(old, new);
        self
    }

    /// Uses the test's S3 server instead of the page's.
    fn with_s3(self, site: &Site) -> Page {
        self.replace("http://127.0.0.1:8333", &site.s3.endpoint())
    }

    /// Delivers after 1 second instead of `interval`.
    fn with_short_interval(self, interval: &str) -> Page {
        self.replace(&format!("intervalSeconds: {interval}\n"), "intervalSeconds: 1\n")
    }

    /// Delivers after 1 second where the page sets no interval. Inserts `buffering` before this
    /// field of the spec.
    fn with_short_interval_before(self, member: &str) -> Page {
        let member = format!("\n  {member}:");
        let with_interval = format!("\n  buffering: {{intervalSeconds: 1}}{member}");
        self.replace(&member, &with_interval)
    }

    /// Starts Leat with the manifests. Its environment has the address and the credentials of S3
    /// for manifests without them.
    fn start(&self, site: &Site) -> Start {
        let file = site.directory.path().join("page.yaml");
        std::fs::write(&file, &self.manifests).unwrap();
        let start = Start::on(&site.directory.path().join("page"));
        start.with(&["-f", file.to_str().unwrap()]).with_environment(&[
            ("AWS_ENDPOINT_URL_S3", &site.s3.endpoint()),
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
            ("AWS_SECRET_ACCESS_KEY", SECRET_KEY),
            ("AWS_REGION", "us-east-1"),
        ])
    }

    /// Puts flights into a delivery stream, and checks them with `reader`.
    fn deliver(&self, site: &Site, stream: &str, reader: &[&str]) {
        let leat = Leat::start(&self.start(site)).unwrap();
        put_and_check(site, &leat, stream, &[("FLIGHTS", FLIGHTS)], reader);
        leat.stop().unwrap();
    }
}

fn put_and_check(
    site: &Site,
    leat: &Leat,
    stream: &str,
    environment: &[(&str, &str)],
    reader: &[&str],
) {
    let flights = flights();
    let args = [&[flights.to_str().unwrap(), stream], reader].concat();
    let mut script = site.script(&leat.endpoint(), "delivery/deliver_flights.py", &args);
    let output =
        script.env("SECONDS_TO_SETTLE", "1").envs(environment.iter().copied()).output().unwrap();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (out, err) = (text(&output.stdout), text(&output.stderr));
    assert!(output.status.success(), "{out}\n{err}\n{}", leat.log());
    eprintln!("{stream}: {out}");
}

/// The commands of a page about a destination, before and after its `sleep`. Tests poll instead of sleeping.
struct Commands {
    write: String,
    read: String,
}

impl Commands {
    fn about(destination: &str) -> Commands {
        let page = manual::Page::read(&format!("docs/delivery/{destination}.md"));
        let (write, rest) = page.code("sh").next().unwrap().split_once("\nsleep ").unwrap();
        Commands { write: write.to_owned(), read: rest.split_once('\n').unwrap().1.to_owned() }
    }

    fn write(&self, site: &Site, leat: &Leat) {
        let printed = run(site, leat, &self.write);
        assert!(printed.contains("RecordId"), "{printed}");
    }

    /// Writes the page's record, and waits until the output of the other commands has changed. Returns that output.
    fn write_and_read(&self, site: &Site, leat: &Leat) -> String {
        let before = run(site, leat, &self.read);
        self.write(site, leat);
        let changed = || Ok(Some(run(site, leat, &self.read)).filter(|now| *now != before));
        wait("the record of the page", Duration::from_secs(120), changed).unwrap()
    }
}

/// Runs commands with the settings of the aws CLI from docs/delivery.md, and returns their output.
fn run(site: &Site, leat: &Leat, commands: &str) -> String {
    let settings = manual::Page::read("docs/delivery.md").section("Point the aws CLI at Leat");
    let script = format!(
        "set -euo pipefail\naws() {{ '{}' \"$@\"; }}\n{}\n{commands}",
        python_bin("aws").display(),
        settings.code("sh").next().unwrap()
    );
    let script = script.replace("http://127.0.0.1:4567", &leat.endpoint());
    let script = script.replace("http://127.0.0.1:8333", &site.s3.endpoint());
    // A command that the page does not point at a server must not call AWS.
    let mut bash = site.client(std::process::Command::new("bash"), "http://127.0.0.1:1");
    bash.env("AWS_ENDPOINT_URL_S3", "http://127.0.0.1:1");
    let output = bash.args(["-c", &script]).output().unwrap();
    assert!(output.status.success(), "{script}\n{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn the_page_about_google_cloud_storage_works_as_pasted() {
    let site = Site::new();
    let to = buckets::google(&site);
    let key = r#""private_key": "-----BEGIN PRIVATE KEY-----\n...\n-----END PRIVATE KEY-----\n""#;
    let page = Page::about("gcs")
        .with_short_interval("60")
        .replace(
            "bucket: lake\n",
            &format!("bucket: lake\n      endpoint: {}\n", to.server.endpoint()),
        )
        // `disable_oauth` avoids the request for a token.
        .replace(key, r#""private_key": "any", "disable_oauth": true"#);
    let leat = Leat::start(&page.start(&site)).unwrap();
    let reader = ["json", &to.bucket, "clicks/"];
    put_and_check(&site, &leat, "clicks-to-google", &[("FLIGHTS", FLIGHTS)], &reader);
    // Reading would need Google's own program.
    Commands::about("gcs").write(&site, &leat);
    leat.stop().unwrap();
}

#[test]
fn the_page_about_azure_blob_storage_works_as_pasted() {
    let site = Site::new();
    let to = buckets::azure(&site);
    let endpoint = format!("{}/{AZURE_ACCOUNT}", to.server.endpoint());
    let page = Page::about("azure-blob")
        .with_short_interval("60")
        .replace("container: lake\n", &format!("container: lake\n      endpoint: {endpoint}\n"))
        .replace("account: leatlake", &format!("account: {AZURE_ACCOUNT}"))
        .replace("Zm9yIHlvdXIgb3duIGtleSwgd2hpY2ggaXMgQmFzZTY0", AZURE_KEY);
    let leat = Leat::start(&page.start(&site)).unwrap();
    let reader = ["json", &to.bucket, "clicks/"];
    put_and_check(&site, &leat, "clicks-to-azure", &[("FLIGHTS", FLIGHTS)], &reader);
    // Reading would need Microsoft's own program.
    Commands::about("azure-blob").write(&site, &leat);
    leat.stop().unwrap();
}

/// Called by the tests of the search engines, because starting another engine takes long.
pub(crate) fn search(site: &Site, server: &Server, kind: &str) {
    let endpoint = server.endpoint();
    Page::about("search")
        .with_s3(site)
        .with_short_interval("10")
        .replace("http://127.0.0.1:9200", &endpoint)
        // The page mentions `opensearch` as the alternative.
        .replace(" elasticsearch: ", &format!(" {kind}: "))
        .deliver(site, "logs-to-search", &["search", &endpoint, "logs"]);
}

#[test]
fn the_page_about_redshift_works_as_pasted() {
    let site = Site::new();
    let directory = site.directory.path().join("redshift");
    let (server, postgres) = redshift::start(&site, &directory, "clicks");
    Page::about("redshift")
        .with_short_interval("60")
        .replace("127.0.0.1:5439/dev ", &format!("{}/dev?ssl=false ", server.address()))
        .replace("password: changeme", "password: loaded")
        .deliver(&site, "clicks-to-redshift", &["postgres", &redshift::url(postgres), "clicks"]);
}

#[test]
fn the_page_about_iceberg_works_as_pasted() {
    let site = Site::new();
    let catalog = Server::iceberg(&site.directory.path().join("iceberg"), &site.s3).unwrap();
    let endpoint = catalog.endpoint();
    Page::about("iceberg")
        .with_s3(&site)
        .with_short_interval("60")
        .replace("http://127.0.0.1:8181", &endpoint)
        .deliver(&site, "clicks-to-iceberg", &["iceberg", &endpoint, "web.clicks", "new"]);
}

#[test]
fn the_page_about_snowflake_works_as_pasted() {
    let site = Site::new();
    let directory = site.directory.path().join("snowflake");
    let server = Server::snowpipe(&directory, &[]).unwrap();
    let endpoint = server.named_endpoint();
    let passphrase = format!("pass:{SNOWFLAKE_PASSPHRASE}");
    let mut openssl = Command::new("openssl");
    openssl.args(["pkey", "-passin", &passphrase, "-in"]).arg(directory.join("private.pem"));
    let key = String::from_utf8(openssl.output().unwrap().stdout).unwrap();
    let key: Vec<&str> = key.lines().collect();
    Page::about("snowflake")
        .replace("https://ORGANISATION-ACCOUNT.snowflakecomputing.com", &endpoint)
        .replace(
            "-----BEGIN PRIVATE KEY-----\n    ...\n    -----END PRIVATE KEY-----",
            &key.join("\n    "),
        )
        .deliver(
            &site,
            "clicks-to-snowflake",
            &["snowpipe", &endpoint, "ANALYTICS", "PUBLIC", "CLICKS"],
        );
}

#[test]
fn the_page_about_http_endpoints_works_as_pasted() {
    let site = Site::new();
    let directory = site.directory.path().join("collector");
    let (_server, port) = Server::collector(&directory).unwrap();
    Page::about("http-endpoint")
        .with_s3(&site)
        .with_short_interval("5")
        .replace("http://127.0.0.1:4433/", &format!("http://127.0.0.1:{port}/"))
        .replace("the-access-key", "key")
        .deliver(
            &site,
            "events-to-endpoint",
            &["logs", directory.join("received.jsonl").to_str().unwrap()],
        );
}

#[test]
fn the_page_about_splunk_works_as_pasted() {
    let site = Site::new();
    let directory = site.directory.path().join("collector");
    let (server, _) = Server::collector(&directory).unwrap();
    Page::about("splunk")
        .with_s3(&site)
        .with_short_interval_before("retryDurationSeconds")
        .replace("http://127.0.0.1:8088", &server.endpoint())
        .deliver(
            &site,
            "logs-to-splunk",
            &["collector", directory.join("received.jsonl").to_str().unwrap()],
        );
}

#[test]
fn the_page_about_compaction_works_as_pasted() {
    let site = Site::new();
    let page = Page::about("compaction")
        .with_short_interval("10")
        .replace("ageSecondsMin: 900", "ageSecondsMin: 0");
    // At least 3 objects: one each second.
    let slowly = [("FLIGHTS", "1200"), ("PUT_SECONDS", "3.6")];
    let leat = Leat::start(&page.start(&site)).unwrap();
    put_and_check(&site, &leat, "clicks-compacted", &slowly, &["json", "lake", "clicks/"]);
    leat.stop().unwrap();
    // The next start merges the objects. Two remain if the test runs over midnight or an object is
    // late.
    let leat = Leat::start(&page.start(&site)).unwrap();
    put_and_check(&site, &leat, "-", &slowly[..1], &["json", "lake", "clicks/", "2"]);
    leat.stop().unwrap();
}

mod smoke {
    use super::*;

    #[test]
    fn every_page_with_a_manifest_is_tested() {
        for entry in std::fs::read_dir(directory()).unwrap() {
            let page = entry.unwrap().path();
            let tested = format!("Page::about({:?})", page.file_stem().unwrap());
            let has_manifest = std::fs::read_to_string(&page).unwrap().contains("```yaml");
            assert_eq!(
                has_manifest,
                include_str!("pages.rs").contains(&tested),
                "{}",
                page.display()
            );
        }
    }

    #[test]
    fn the_page_about_s3_works_as_pasted() {
        let site = Site::new();
        let page = Page::about("s3")
            .with_s3(&site)
            .with_short_interval("60")
            .with_short_interval_before("processing");
        let leat = Leat::start(&page.start(&site)).unwrap();
        let clicks = [("FLIGHTS", FLIGHTS), ("AS_CLICKS", "yes")];
        let objects = |kind: &'static str, prefix: &'static str| [kind, "lake", prefix];
        put_and_check(&site, &leat, "clicks-to-lake", &clicks, &objects("json", "clicks/"));
        put_and_check(&site, &leat, "clicks-by-customer", &clicks, &objects("json", "customer="));
        let printed = Commands::about("s3").write_and_read(&site, &leat);
        assert!(printed.lines().all(|object| object.contains(" clicks/")), "{printed}");
        let write = manual::Page::read("docs/delivery.md").section("Write a record");
        let printed = run(&site, &leat, write.code("sh").next().unwrap());
        assert!(printed.contains("RecordId"), "{printed}");
        leat.stop().unwrap();
    }

    #[test]
    fn the_page_about_parquet_and_orc_works_as_pasted() {
        let site = Site::new();
        let page = Page::about("parquet-orc").with_short_interval_before("formatConversion");
        let leat = Leat::start(&page.start(&site)).unwrap();
        let clicks = [("FLIGHTS", FLIGHTS), ("AS_CLICKS", "yes")];
        let reader = ["parquet", "lake", "clicks-parquet/"];
        put_and_check(&site, &leat, "clicks-to-parquet", &clicks, &reader);
        leat.stop().unwrap();
    }

    #[test]
    fn the_page_about_streams_works_as_pasted() {
        let site = Site::new();
        let leat = Leat::start(&Page::about("stream").start(&site)).unwrap();
        let clicks = [("FLIGHTS", FLIGHTS), ("AS_CLICKS", "yes")];
        put_and_check(
            &site,
            &leat,
            "clicks-to-purchases",
            &clicks,
            &["stream", "purchases", "customer"],
        );
        let printed = Commands::about("stream").write_and_read(&site, &leat);
        assert!(printed.replace(' ', "").contains(r#""customer":7}"#), "{printed}");
        leat.stop().unwrap();
    }
}

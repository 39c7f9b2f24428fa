//! The operator's bucket for applications on Apache Flink and their snapshots.

use std::path::Path;
use std::process::Command;

use e2e::destinations::{ACCESS_KEY, SECRET_KEY};

use super::installation::upgrade;
use crate::deliveries::{Site, python};

/// Gives the operator the bucket of the site, and its namespace the key.
pub(super) fn configure_storage(site: &Site) {
    let literal = |key: &str, value: &str| format!("--from-literal={key}={value}");
    let (id, secret) =
        (literal("access_key_id", ACCESS_KEY), literal("secret_access_key", SECRET_KEY));
    site.fixture.kubectl(&["create", "secret", "generic", "flink-storage", &id, &secret]);
    let endpoint = format!("flink.storage.endpoint={}", site.s3.endpoint());
    upgrade(&[
        "flink.storage.bucket=lake",
        "flink.storage.namespaceSecret=flink-storage",
        &endpoint,
    ]);
}

pub(super) fn upload(site: &Site, file: &Path, key: &str) {
    bucket(site, &["upload", file.to_str().unwrap(), key]);
}

/// Runs `bucket.py` with the S3 server of the site, and returns its output.
pub(super) fn bucket(site: &Site, arguments: &[&str]) -> String {
    let mut command = python(&site.fixture, "lib/bucket.py");
    command.args(arguments).env("AWS_ENDPOINT_URL", site.s3.endpoint());
    output(command.envs([("AWS_ACCESS_KEY_ID", ACCESS_KEY), ("AWS_SECRET_ACCESS_KEY", SECRET_KEY)]))
}

pub(super) fn output(command: &mut Command) -> String {
    let output = command.output().unwrap();
    let arguments: Vec<_> = command.get_args().collect();
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

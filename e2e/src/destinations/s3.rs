//! The S3 server.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};

use super::{ACCESS_KEY, SECRET_KEY, SILENT_MAX, Server};
use crate::ports::seaweedfs_ports;
use crate::small_disk::SmallDisk;

/// `e2e/download.sh seaweedfs` installs this program.
const SEAWEEDFS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/seaweedfs/bin/weed");

const EMPTY_SHA256: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

impl Server {
    /// Starts SeaweedFS, an S3 server that verifies signatures, with its data in `directory`.
    ///
    /// # Errors
    /// The server does not start.
    pub fn s3(directory: &Path) -> anyhow::Result<Server> {
        Server::s3_at(directory, "127.0.0.1")
    }

    /// Starts the same server on another address of this machine, such as that of a cluster's
    /// nodes.
    ///
    /// # Errors
    /// The server does not start.
    pub fn s3_at(directory: &Path, ip: &str) -> anyhow::Result<Server> {
        Server::seaweedfs(directory, directory, ip)
    }

    /// Starts the same server with the contents of its objects on a disk that the test can fill.
    /// The indexes stay in `directory`: if the write of an index fails, the server acknowledges the
    /// object all the same, and has lost it after a restart.
    ///
    /// # Errors
    /// The server does not start.
    pub fn s3_on(directory: &Path, disk: &SmallDisk) -> anyhow::Result<Server> {
        Server::seaweedfs(directory, disk.path(), "127.0.0.1")
    }

    fn seaweedfs(directory: &Path, contents: &Path, ip: &str) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let identities = directory.join("s3.json");
        let identity = format!(
            r#"{{"identities": [{{"name": "admin", "actions": ["Admin", "Read", "Write", "List", "Tagging"],
                "credentials": [{{"accessKey": "{ACCESS_KEY}", "secretKey": "{SECRET_KEY}"}}]}}]}}"#
        );
        std::fs::write(&identities, identity)?;
        let ports = seaweedfs_ports()?;
        let mut command = Command::new(SEAWEEDFS);
        command.arg("server").arg(format!("-dir={}", contents.display()));
        for option in ["master.dir", "volume.dir.idx"] {
            command.arg(format!("-{option}={}", directory.display()));
        }
        command.args([format!("-ip={ip}"), format!("-ip.bind={ip}")]);
        command.args(["-volume.max=20", "-s3"]);
        command.args(["-master.volumeSizeLimitMB=256", "-master.telemetry=false"]);
        command.arg("-s3.port.iceberg=0");
        for (at, name) in ["s3", "master", "volume", "filer"].iter().enumerate() {
            // The default for the second port is the first one plus 10,000, which may be too large.
            let (port, grpc) = (ports[2 * at], ports[2 * at + 1]);
            command.args([format!("-{name}.port={port}"), format!("-{name}.port.grpc={grpc}")]);
        }
        command.arg(format!("-s3.config={}", identities.display()));
        Server::start_at(command, (ip, ports[0]), directory)
    }

    /// Creates a bucket as soon as the server is ready.
    ///
    /// # Panics
    /// The server does not become ready.
    pub fn create_bucket(&self, name: &str) {
        // The server accepts buckets before it can store objects.
        let object = format!("{name}/ready");
        let started = Instant::now();
        for (method, path) in [("PUT", name), ("PUT", &object), ("DELETE", &object)] {
            while let Err(error) = self.call_s3(method, path) {
                assert!(started.elapsed() < SILENT_MAX, "{error:#}\n{}", self.logged());
                std::thread::sleep(Duration::from_millis(200));
            }
        }
    }

    /// Returns the first thousand keys of a bucket.
    ///
    /// # Errors
    /// The server does not answer.
    pub fn keys(&self, bucket: &str) -> anyhow::Result<Vec<String>> {
        let listing = self.call_s3("GET", bucket)?;
        let keys = listing.split("<Key>").skip(1).filter_map(|rest| rest.split_once('<'));
        // SeaweedFS lists its empty folders too.
        Ok(keys.map(|(key, _)| key.to_owned()).filter(|key| !key.ends_with('/')).collect())
    }

    /// Sends a request without a body. Unlike boto3, curl needs no second of processor time to start.
    fn call_s3(&self, method: &str, path: &str) -> anyhow::Result<String> {
        let output = Command::new("curl")
            .args(["--silent", "--show-error", "--fail-with-body", "--noproxy", "*"])
            .args(["--aws-sigv4", "aws:amz:us-east-1:s3"])
            .args(["--user", &format!("{ACCESS_KEY}:{SECRET_KEY}")])
            .args(["--header", &format!("x-amz-content-sha256: {EMPTY_SHA256}")])
            .args(["--header", "content-length: 0"])
            .args(["--request", method, &format!("{}/{path}", self.endpoint())])
            .output()
            .context("run curl; e2e/test.sh installs it")?;
        let reply = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
        ensure!(output.status.success() || reply.contains("BucketAlreadyOwnedByYou"), "{reply}");
        Ok(reply)
    }
}

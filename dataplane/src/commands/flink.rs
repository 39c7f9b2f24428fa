//! What the pods of applications on Apache Flink run besides Flink.

use std::net::{Ipv4Addr, Ipv6Addr};

use anyhow::Context;
use flink_client::AppCertificate;
use flink_pod::{Downloads, Proxy, create_certificate, fetch};
use node_config::{FLINK_API_PORT, FLINK_LOCAL_PORT};

use crate::args::{FlinkFilesArgs, FlinkProxyArgs};

/// Our own program for Flink SQL, and AWS's runtime library, which programs expect in the service.
const LIBRARY: &str = "leat-flink.jar";
/// Apache Flink's connectors for Kinesis and Firehose.
const CONNECTORS: &str = "leat-flink-connectors.jar";

/// Fetches the files that a pod needs before Flink starts.
pub(crate) async fn fetch_files(args: FlinkFilesArgs) -> anyhow::Result<()> {
    telemetry::start_logging(args.log_format);
    let text = std::fs::read_to_string(&args.config);
    let text = text.with_context(|| format!("read {}", args.config.display()))?;
    let downloads: Downloads = serde_json::from_str(&text).context("parse --config")?;
    let libraries = args.target.join("lib");
    std::fs::create_dir_all(&libraries)?;
    for name in [LIBRARY].into_iter().chain(downloads.connectors.then_some(CONNECTORS)) {
        let library = args.libraries.join(name);
        let copied = std::fs::copy(&library, libraries.join(name));
        copied.with_context(|| {
            format!("copy {}, which the container image has", library.display())
        })?;
    }
    if !downloads.names.is_empty() {
        create_certificate(&downloads.names, &args.target.join("names"))?;
    }
    fetch(&downloads, &args.target).await
}

/// Forwards connections until the pod ends.
pub(crate) async fn run_proxies(args: FlinkProxyArgs) -> anyhow::Result<()> {
    telemetry::start_logging(args.log_format);
    if let Some(directory) = &args.aws_names {
        let proxy = Proxy::to_leat(directory, &args.endpoint, &args.files.join("ca.crt"))?;
        tokio::spawn(proxy.run(peer::listen((Ipv4Addr::LOCALHOST, 443))?));
        tracing::info!(endpoint = args.endpoint, "answering for AWS's host names");
    }
    if args.job_manager {
        let certificate = AppCertificate::read(|name| std::fs::read(args.files.join(name)).ok());
        let certificate = certificate.context("the application's Secret has no certificate")?;
        let proxy = Proxy::to_job_manager(&certificate, FLINK_LOCAL_PORT)?;
        tokio::spawn(proxy.run(peer::listen((Ipv6Addr::UNSPECIFIED, FLINK_API_PORT))?));
    }
    crate::host::stop_signal()?.await;
    Ok(())
}

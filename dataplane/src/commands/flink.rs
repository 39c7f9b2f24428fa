//! What the pods of applications on Apache Flink run besides Flink.

use std::path::Path;

use anyhow::Context;
use flink_pod::{Downloads, ProxyOptions, create_certificate, fetch, forward};

use crate::args::{AwsNamesArgs, FlinkFilesArgs};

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

/// Leads AWS's host names to Leat until the pod ends.
pub(crate) async fn answer_for_aws(args: AwsNamesArgs) -> anyhow::Result<()> {
    telemetry::start_logging(args.log_format);
    let options = ProxyOptions {
        listen: args.listen,
        directory: args.directory,
        endpoint: args.endpoint,
        ca_file: Path::new("/etc/leat/flink/ca.crt").to_owned(),
    };
    let stopped = crate::host::stop_signal()?;
    tokio::select! {
        ended = forward(&options) => ended,
        () = stopped => Ok(()),
    }
}

//! `leat apply`: sends manifest files to a running `leat standalone`.

use std::path::PathBuf;

use anyhow::{Context, bail};
use kinesis_client::{CallError, Client, ClientArgs, Service};
use serde_json::json;

use super::output::{note, print};
use crate::services::manifests::{Applied, ApplyRequest, ManifestFile};

#[derive(Debug, clap::Args)]
pub(crate) struct ApplyArgs {
    /// A YAML file with resources, or - for standard input. Repeatable.
    #[arg(short = 'f', long = "filename", value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: &ApplyArgs) -> anyhow::Result<()> {
    let request = json!(ApplyRequest { files: ManifestFile::read_all(&args.files)? });
    let client = Client::new(&args.client, Service::LEAT)?;
    let Applied { changes, warnings } = match client.call("ApplyManifests", &request).await {
        Err(CallError::Refused { code, message, .. }) if code == "InvalidArgumentException" => {
            bail!(message)
        }
        applied => applied.context("send the files to leat standalone")?,
    };
    warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));
    changes.iter().for_each(|change| print(change));
    Ok(())
}

//! `leat export`: prints the resources of any endpoint as manifests. It calls only operations that read.

use anyhow::{Context, bail};
use clap::ValueEnum;
use kinesis_client::{CallError, Client, ClientArgs, Service};
use serde_json::{Value, json};

use super::get::ResourceKind;
use super::output::{counted, note, write};
use manifest::{Exported, Platform};

mod from_aws;
mod manifest;

#[derive(Debug, clap::Args)]
pub(crate) struct ExportArgs {
    /// The kind of resources. Default: all kinds.
    #[arg(ignore_case = true)]
    kind: Option<ResourceKind>,
    /// The resources. Default: all of the kind.
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// Where the manifests will be applied. Kubernetes allows fewer names.
    #[arg(long = "for", value_name = "PLATFORM", default_value = "standalone")]
    platform: Platform,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: &ExportArgs) -> anyhow::Result<()> {
    let kinds = args.kind.as_ref().map_or(ResourceKind::value_variants(), std::slice::from_ref);
    let leat = Client::new(&args.client, Service::LEAT_RESOURCES)?;
    let (mut count, mut comments, mut errors) = (0, 0, Vec::new());
    for kind in kinds {
        let client = Client::new(&args.client, kind.service())?;
        let mut names = match kind.names(&client).await {
            Ok(names) => names,
            // A user can lack the permission for one kind.
            Err(error @ CallError::Refused { .. }) => {
                errors.push(format!("list {}: {error}", kind.noun()));
                continue;
            }
            Err(error) => return Err(error).context(format!("list {}", kind.noun())),
        };
        if !args.names.is_empty() {
            let unknown = args.names.iter().filter(|name| !names.contains(name));
            errors.extend(unknown.map(|name| format!("{name} is none of the {}", kind.noun())));
            names.retain(|name| args.names.contains(name));
        }
        names.sort();
        for name in names {
            let exported = match client.is_leat() {
                true => from_leat(&leat, *kind, &name).await,
                false => from_aws::export(&client, *kind, &name).await,
            };
            match exported.and_then(|exported| exported.render(*kind, &name, args.platform)) {
                Ok((text, decisions)) => {
                    write(text.as_bytes());
                    (count, comments) = (count + 1, comments + decisions);
                }
                Err(error) => errors.push(format!("{}/{name}: {error:#}", kind.resource_kind())),
            }
        }
    }
    note(&format!(
        "Exported {}, with {} to read.",
        counted(count, "resource"),
        counted(comments as u64, "comment")
    ));
    if !errors.is_empty() {
        write(manifest::comment(&format!("Not exported:\n{}", errors.join("\n"))).as_bytes());
        bail!("not exported:\n{}", errors.join("\n"));
    }
    Ok(())
}

/// Leat knows the whole spec, also the parts that the AWS API does not have.
async fn from_leat(leat: &Client, kind: ResourceKind, name: &str) -> anyhow::Result<Exported> {
    let request = json!({"Kind": kind.resource_kind(), "Name": name});
    let mut reply: Value = leat.call("GetManifest", &request).await?;
    Ok(Exported { spec: reply["Manifest"]["spec"].take(), decisions: Vec::new() })
}

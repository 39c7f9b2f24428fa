//! `leat erase-objects`: deletes the objects of a stream whose resource and pods are gone.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, anyhow};
use connectors::{MissingSecret, ObjectStores, Secrets, aws};
use k8s_openapi::ByteString;
use model::SystemClock;
use node_config::{BOUND_SECRETS_FILE, ERASED_STREAM_FILE, OWN_SECRETS_FILE};
use prometheus_client::registry::Registry;
use resource_catalog::CatalogResource;
use resource_rules::bindings::{self, Bindings};
use resource_rules::tiered_storage;
use resources::Stream;
use resources::pods::SecretRef;
use resources::tiered_storage::TieredStorage;
use telemetry::LogFormat;

use crate::budgets::Budgets;

#[derive(Debug, clap::Args)]
pub(crate) struct EraseObjectsArgs {
    /// The directory with the stream and the Secrets for its bucket.
    directory: PathBuf,
    /// The default for streams that name no bucket.
    #[arg(long, env = tiered_storage::VARIABLE, value_name = "JSON", value_parser = tiered_storage::parse_cluster_default)]
    tiered_storage: Option<TieredStorage>,
    /// The bindings of the stream's namespace.
    #[arg(long, env = bindings::VARIABLE, value_name = "JSON", default_value = "[]", value_parser = bindings::parse_json)]
    bindings: Bindings,
}

/// The entries of Secrets, by the names of the Secrets.
type Entries = HashMap<String, HashMap<String, ByteString>>;

struct CopiedSecrets {
    own: Entries,
    bound: Entries,
}

impl Secrets for CopiedSecrets {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        let all = if of.is_bound { &self.bound } else { &self.own };
        let entry = all.get(&of.name).and_then(|entries| entries.get(&of.key));
        entry.map(|it| it.0.clone()).ok_or_else(|| MissingSecret::Entry(of.clone()))
    }
}

pub(crate) async fn run(args: EraseObjectsArgs) -> anyhow::Result<()> {
    let EraseObjectsArgs { directory, tiered_storage, bindings } = args;
    telemetry::start_logging(LogFormat::Text);
    connectors::egress::configure(&bindings)?;
    let resource: Stream = read(&directory.join(ERASED_STREAM_FILE))?;
    let secrets = CopiedSecrets {
        own: read(&directory.join(OWN_SECRETS_FILE))?,
        bound: read(&directory.join(BOUND_SECRETS_FILE))?,
    };
    let stores =
        ObjectStores::new(Arc::new(secrets), aws::DEFAULT_REGION).with_bindings(Arc::new(bindings));
    let namespace = resource.metadata.namespace.as_deref().unwrap_or_default();
    let default = tiered_storage.map(|it| tiered_storage::for_namespace(it, namespace));
    let tiers = crate::tiers::start(
        stores,
        default,
        Budgets::of_pod(),
        Arc::new(SystemClock),
        &mut Registry::default(),
    );
    tiers.erase(&resource.to_catalog().map_err(|why| anyhow!(why))?).await;
    Ok(())
}

fn read<T: serde::de::DeserializeOwned>(file: &Path) -> anyhow::Result<T> {
    let parse = || anyhow::Ok(serde_json::from_slice(&std::fs::read(file)?)?);
    parse().with_context(|| format!("read {}", file.display()))
}

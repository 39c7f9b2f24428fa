//! `leat erase-objects`: deletes the objects of a stream or a video stream, or the state of an SQL application, whose resource and pods are gone.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow};
use connectors::{MissingSecret, ObjectStores, Secrets, aws};
use k8s_openapi::ByteString;
use model::SystemClock;
use node_config::{BOUND_SECRETS_FILE, ERASED_RESOURCE_FILE, OWN_SECRETS_FILE};
use prometheus_client::registry::Registry;
use resource_catalog::CatalogResource;
use resource_rules::bindings::{self, Bindings};
use resource_rules::tiered_storage;
use resources::pods::SecretRef;
use resources::tiered_storage::TieredStorage;
use resources::{AnalyticsApp, Stream, VideoStream};
use serde_json::Value;
use telemetry::LogFormat;
use tier::{Folder, SharedBucket};
use video_store::WarmFolder;

use crate::budgets::Budgets;

const RETRY_PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub(crate) struct EraseObjectsArgs {
    /// The directory with the resource and the Secrets for its bucket.
    directory: PathBuf,
    /// The default for streams that name no bucket.
    #[arg(long, env = tiered_storage::VARIABLE, value_name = "JSON", value_parser = tiered_storage::parse_cluster_default)]
    tiered_storage: Option<TieredStorage>,
    /// The bindings of the resource's namespace.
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
    let resource: Value = read(&directory.join(ERASED_RESOURCE_FILE))?;
    let secrets = CopiedSecrets {
        own: read(&directory.join(OWN_SECRETS_FILE))?,
        bound: read(&directory.join(BOUND_SECRETS_FILE))?,
    };
    let stores =
        ObjectStores::new(Arc::new(secrets), aws::DEFAULT_REGION).with_bindings(Arc::new(bindings));
    let namespace = resource["metadata"]["namespace"].as_str().unwrap_or_default();
    let default = tiered_storage.map(|it| tiered_storage::for_namespace(it, namespace));
    let (budgets, registry) = (Budgets::of_pod(), &mut Registry::default());
    if resource["kind"] == "Stream" {
        let stream =
            serde_json::from_value::<Stream>(resource)?.to_catalog().map_err(|why| anyhow!(why))?;
        crate::tiers::start(stores, default, budgets, Arc::new(SystemClock), registry)
            .erase(&stream)
            .await;
        return Ok(());
    }
    if resource["kind"] == "VideoStream" {
        let stream = serde_json::from_value::<VideoStream>(resource)?
            .to_catalog()
            .map_err(|why| anyhow!(why))?;
        let folder = WarmFolder::of(&stream).context("the video stream has no warm storage")?;
        let buckets = crate::tiers::warm_buckets(stores, default);
        while let Err(error) = folder.erase(&buckets).await {
            tracing::warn!("erasing warm storage failed, will retry: {error}");
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        return Ok(());
    }
    let app = serde_json::from_value::<AnalyticsApp>(resource)?
        .to_catalog()
        .map_err(|why| anyhow!(why))?;
    let location = tiered_storage::sql_state_default(default.as_ref())
        .context("there is no default bucket")?
        .location;
    let bucket = SharedBucket::new(
        stores.open_for_own_data(&location.bucket),
        crate::tiers::tiering(budgets, registry),
    );
    let folder = Folder::new(bucket, &location.folder(app.name.as_str(), app.uid.0));
    while let Err(error) = analytics_runner::erase_state(&folder, &app).await {
        tracing::warn!(%error, "deleting {folder} failed, will retry");
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    Ok(())
}

fn read<T: serde::de::DeserializeOwned>(file: &Path) -> anyhow::Result<T> {
    let parse = || anyhow::Ok(serde_json::from_slice(&std::fs::read(file)?)?);
    parse().with_context(|| format!("read {}", file.display()))
}

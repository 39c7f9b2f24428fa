//! The options of the server that lead to the buckets of tiered storage. Each start stores them for `leat repair`.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;
use connectors::{ObjectStores, aws};
use model::SystemClock;
use prometheus_client::registry::Registry;
use resource_rules::bindings::{self, Bindings};
use resource_rules::tiered_storage;
use resources::tiered_storage::TieredStorage;
use serde::{Deserialize, Serialize};
use shard_manager::Tiers;
use storage::crashsafe;

use super::config_objects::ConfigObjects;
use super::manifests;
use crate::budgets::Budgets;
use crate::services::manifests::ManifestFile;

const FILE_NAME: &str = "bucket-options.json";

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct BucketOptions {
    pub(crate) files_dir: Option<PathBuf>,
    pub(crate) tiered_storage: Option<PathBuf>,
    pub(crate) bindings: Option<PathBuf>,
    /// They can have the Secrets for a bucket.
    pub(crate) manifests: Vec<PathBuf>,
    pub(crate) region: Option<String>,
}

impl BucketOptions {
    /// A full disk must not prevent a start.
    pub(super) fn save(&self, data_dir: &Path) {
        let file = data_dir.join(FILE_NAME);
        let write = || {
            let content = serde_json::to_vec_pretty(self)?;
            match fs::read(&file).is_ok_and(|stored| stored == content) {
                true => Ok(()),
                false => crashsafe::write_file(&file, &content),
            }
        };
        if let Err(error) = write() {
            tracing::warn!(%error, "writing {} failed, so `leat repair` may not find the buckets", file.display());
        }
    }

    pub(super) fn read_bindings(&self) -> anyhow::Result<Bindings> {
        let Some(file) = &self.bindings else { return Ok(Bindings::default()) };
        let read = || bindings::parse_file(&fs::read(file)?).map_err(anyhow::Error::msg);
        read().with_context(|| format!("read --bindings {}", file.display()))
    }

    pub(super) fn read_default_tier(&self) -> anyhow::Result<Option<TieredStorage>> {
        let Some(file) = &self.tiered_storage else { return Ok(None) };
        let read = || tiered_storage::parse_default(&fs::read(file)?).map_err(anyhow::Error::msg);
        read().map(Some).with_context(|| format!("read --tiered-storage {}", file.display()))
    }

    /// The buckets as the last server of this directory saw them.
    pub(crate) fn open_tiers(data_dir: &Path) -> anyhow::Result<Tiers> {
        let file = data_dir.join(FILE_NAME);
        let options = match fs::read(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(BucketOptions::default()),
            content => content.and_then(|content| Ok(serde_json::from_slice(&content)?)),
        };
        let options = options.with_context(|| format!("read {}", file.display()))?;
        let bindings = options.read_bindings()?;
        connectors::egress::configure(&bindings)?;
        let stored = ConfigObjects::load(data_dir)?;
        // If a file with a Secret is gone, the error names that Secret.
        let files = Vec::from_iter(options.manifests.iter().filter(|it| it.exists()).cloned());
        let of_files =
            ManifestFile::read_all(&files).and_then(|files| manifests::parse(&files, &stored));
        let secrets = stored.with(&of_files.map(|it| it.config).unwrap_or_default());
        let files_dir = options.files_dir.clone().unwrap_or_else(|| data_dir.join("files"));
        let stores = ObjectStores::new(
            Arc::new(secrets),
            options.region.as_deref().unwrap_or(aws::DEFAULT_REGION),
        )
        .with_bindings(Arc::new(bindings))
        .with_files_dir(Some(files_dir));
        let (default, clock) = (options.read_default_tier()?, Arc::new(SystemClock));
        Ok(crate::tiers::start(
            stores,
            default,
            Budgets::of_standalone(),
            clock,
            &mut Registry::default(),
        ))
    }
}

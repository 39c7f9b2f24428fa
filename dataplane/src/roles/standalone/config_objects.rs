//! The Secrets and ConfigMaps of this process. Those of `-f` last until it ends. Those of `leat apply` are stored, as
//! are the resources that need them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use anyhow::Context;
use connectors::{MissingSecret, Secrets};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use resource_catalog::{DeliveryCatalog, DeliveryStream};
use resource_rules::bindings::Bindings;
use resources::analytics_app::ConfigMapRef;
use resources::pods::SecretRef;
use serde::{Deserialize, Serialize};
use storage::crashsafe;

pub(super) const DIRECTORY: &str = "config-objects";

type Entries = BTreeMap<String, ByteString>;

/// The entries of objects with names such as `secret/s3` and `configmap/prices`.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct ConfigObjects(BTreeMap<String, Entries>);

impl ConfigObjects {
    /// Like Kubernetes, `stringData` overrides `data`.
    pub(super) fn add_secret(&mut self, Secret { metadata, data, string_data, .. }: Secret) {
        self.add(format!("secret/{}", metadata.name.unwrap_or_default()), data, string_data);
    }

    pub(super) fn add_config_map(
        &mut self,
        ConfigMap { metadata, data, binary_data, .. }: ConfigMap,
    ) {
        self.add(format!("configmap/{}", metadata.name.unwrap_or_default()), binary_data, data);
    }

    fn add(
        &mut self,
        name: String,
        data: Option<Entries>,
        texts: Option<BTreeMap<String, String>>,
    ) {
        let texts = texts.into_iter().flatten().map(|(key, text)| (key, ByteString(text.into())));
        self.0.entry(name).or_default().extend(data.into_iter().flatten().chain(texts));
    }

    /// Replaces the objects that `newer` has, too.
    pub(super) fn with(mut self, newer: &ConfigObjects) -> ConfigObjects {
        self.0.extend(newer.0.clone());
        self
    }

    pub(super) fn config_map_entry(&self, of: &ConfigMapRef) -> Option<&[u8]> {
        self.entry(&format!("configmap/{}", of.name), &of.key)
    }

    fn entry(&self, object: &str, key: &str) -> Option<&[u8]> {
        Some(&self.0.get(object)?.get(key)?.0)
    }

    /// The objects that `leat apply` has stored.
    pub(super) fn load(data_dir: &Path) -> anyhow::Result<ConfigObjects> {
        let file = file_in(data_dir);
        let loaded = match std::fs::read(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(ConfigObjects::default()),
            content => content.and_then(|content| Ok(serde_json::from_slice(&content)?)),
        };
        loaded.with_context(|| format!("read {}", file.display()))
    }

    fn save(&self, data_dir: &Path) -> anyhow::Result<()> {
        let (file, content) = (file_in(data_dir), serde_json::to_vec(self)?);
        crashsafe::create_dir_all(&data_dir.join(DIRECTORY))
            .and_then(|()| crashsafe::write_secret_file(&file, &content))
            .with_context(|| format!("write {}", file.display()))
    }
}

impl Secrets for ConfigObjects {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        let bytes = self.entry(&format!("secret/{}", of.name), &of.key);
        bytes.map(<[u8]>::to_vec).ok_or_else(|| MissingSecret::Entry(of.clone()))
    }
}

fn file_in(data_dir: &Path) -> PathBuf {
    data_dir.join(DIRECTORY).join("objects.json")
}

/// The current objects.
pub(super) struct ConfigStore {
    data_dir: PathBuf,
    current: RwLock<Arc<ConfigObjects>>,
    /// Has the secrets that requests of the Firehose API contained.
    deliveries: Arc<DeliveryCatalog>,
    /// The Secrets of the bindings. A resource could send them to any address.
    reserved: BTreeSet<String>,
}

impl ConfigStore {
    /// An object of the files replaces the stored one for good, so that a later start does not return to an older value.
    pub(super) fn open(
        data_dir: &Path,
        of_files: &ConfigObjects,
        deliveries: Arc<DeliveryCatalog>,
        bindings: &Bindings,
    ) -> anyhow::Result<ConfigStore> {
        let mut stored = ConfigObjects::load(data_dir)?;
        if 0 < stored.0.extract_if(.., |name, _| of_files.0.contains_key(name)).count() {
            stored.save(data_dir)?;
        }
        let current = RwLock::new(Arc::new(stored.with(of_files)));
        let reserved = bindings.secret_entries().into_iter().map(|entry| entry.name).collect();
        Ok(ConfigStore { data_dir: data_dir.to_owned(), current, deliveries, reserved })
    }

    pub(super) fn current(&self) -> Arc<ConfigObjects> {
        Arc::clone(&self.current.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Stores objects, and returns a line for people about each. Calls must not overlap.
    pub(super) fn apply(&self, objects: &ConfigObjects) -> anyhow::Result<Vec<String>> {
        if !objects.0.is_empty() {
            ConfigObjects::load(&self.data_dir)?.with(objects).save(&self.data_dir)?;
        }
        let before = self.current();
        let after = Arc::new((*before).clone().with(objects));
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = after;
        let line = |(name, entries)| match before.0.get(name) {
            None => format!("{name} created"),
            Some(before) if before == entries => format!("{name} unchanged"),
            Some(_) => format!("{name} configured"),
        };
        Ok(objects.0.iter().map(line).collect())
    }
}

impl Secrets for ConfigStore {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        if !of.is_bound && self.reserved.contains(&of.name) {
            return Err(MissingSecret::Reserved(of.name.clone()));
        }
        if let Ok(bytes) = self.current().get(of) {
            return Ok(bytes);
        }
        let all = self.deliveries.list(None, usize::MAX);
        let owner = all.iter().find(|it| DeliveryStream::secret_name(&it.name) == of.name);
        let handed_over = owner.and_then(|owner| owner.secrets.get(&of.key).cloned());
        let missing = || MissingSecret::Entry(of.clone());
        handed_over.map(String::into_bytes).ok_or_else(missing)
    }
}

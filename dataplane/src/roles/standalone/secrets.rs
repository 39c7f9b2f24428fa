//! The secrets of this process. They come from manifest files, or from requests, which store them with their delivery
//! stream.

use std::collections::BTreeMap;
use std::sync::Arc;

use connectors::{MissingSecret, Secrets};
use k8s_openapi::api::core::v1::Secret;
use resource_catalog::{DeliveryCatalog, DeliveryStream};
use resources::pods::SecretRef;

/// The entries of the Secrets in manifest files, by the names of Secret and entry, and the secrets of delivery streams.
#[derive(Default)]
pub(super) struct LocalSecrets {
    entries: BTreeMap<(String, String), Vec<u8>>,
    catalog: Option<Arc<DeliveryCatalog>>,
}

impl LocalSecrets {
    /// Adds a Secret. Like Kubernetes, `stringData` overrides `data`.
    pub(super) fn add(&mut self, secret: Secret) {
        let name = secret.metadata.name.unwrap_or_default();
        let data = secret.data.unwrap_or_default().into_iter().map(|(key, data)| (key, data.0));
        let texts = secret.string_data.unwrap_or_default().into_iter();
        let texts = texts.map(|(key, text)| (key, text.into_bytes()));
        self.entries.extend(data.chain(texts).map(|(key, bytes)| ((name.clone(), key), bytes)));
    }

    /// Adds the secrets of delivery streams.
    pub(super) fn with(self, catalog: Arc<DeliveryCatalog>) -> LocalSecrets {
        LocalSecrets { catalog: Some(catalog), ..self }
    }
}

impl Secrets for LocalSecrets {
    fn get(&self, of: &SecretRef) -> Result<Vec<u8>, MissingSecret> {
        if let Some(bytes) = self.entries.get(&(of.name.clone(), of.key.clone())) {
            return Ok(bytes.clone());
        }
        let handed_over = self.catalog.as_ref().and_then(|catalog| {
            let all = catalog.list(None, usize::MAX).into_iter();
            let mut owner = all.filter(|it| DeliveryStream::secret_name(&it.name) == of.name);
            owner.next()?.secrets.get(&of.key).cloned()
        });
        let missing = || MissingSecret { name: of.name.clone(), key: of.key.clone() };
        handed_over.map(String::into_bytes).ok_or_else(missing)
    }
}

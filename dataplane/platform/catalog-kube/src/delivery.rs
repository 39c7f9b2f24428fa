//! The delivery streams of one namespace, and the streams that buffer the records put into them.
//!
//! Request members that only AWS has a use for are stored in an annotation. Credentials in a request are stored in a
//! Secret, which the DeliveryStream resource owns, so Kubernetes deletes both together.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{Account, Catalog, Change, ChangeError, Entries, Stream as CatalogStream};
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::{Patch, PatchParams};
use kube::{Api, ResourceExt};
use model::{StreamName, StreamUid, UnixMillis};
use resource_catalog::{DeliveryPhase, DeliveryStream as CatalogDeliveryStream};
use resource_rules::delivery::destination_version;
use resource_rules::names;
use resources::{DeliveryStream, Stream};
use tokio::sync::watch;

use crate::aws_only;
use crate::cache::{CatalogResource, ResourceCache, ResourceEdit};
use crate::namespace::{Namespace, refused, write_params};

impl CatalogResource for DeliveryStream {
    type Value = CatalogDeliveryStream;

    fn to_catalog(&self) -> Result<CatalogDeliveryStream, String> {
        let metadata = &self.metadata;
        let status = self.status.as_ref();
        let millis = |time: i64| UnixMillis(u64::try_from(time).unwrap_or_default());
        let created = metadata.creation_timestamp.as_ref();
        let changed = status.and_then(|status| status.destination_changed.as_ref());
        let phase = status.and_then(|status| status.phase.as_deref());
        let version = self.resource_version().unwrap_or_default();
        Ok(CatalogDeliveryStream {
            name: self.delivery_stream_name().parse().map_err(|error| format!("name: {error}"))?,
            uid: StreamUid(resource_rules::uid(metadata).ok_or("metadata.uid is no UUID")?),
            version: version.parse().unwrap_or_default(),
            created: created.map_or(UnixMillis(0), |time| millis(time.0.as_millisecond())),
            updated: changed.map(|time| millis(time.0.as_millisecond())),
            phase: match phase {
                _ if metadata.deletion_timestamp.is_some() => DeliveryPhase::Deleting,
                Some("ACTIVE") => DeliveryPhase::Active,
                _ => DeliveryPhase::Creating,
            },
            spec: self.spec.clone(),
            destination_version: destination_version(self),
            secrets: BTreeMap::new(),
            aws_only: aws_only::read(self),
        })
    }

    fn new_in(namespace: &str, value: &CatalogDeliveryStream) -> DeliveryStream {
        let name = names::resource_name(value.name.as_str());
        let mut resource = DeliveryStream::new(&name, value.spec.clone());
        if name != value.name.as_str() {
            resource.spec.delivery_stream_name = Some(value.name.to_string());
        }
        resource.metadata.namespace = Some(namespace.to_owned());
        aws_only::write(&mut resource, &value.aws_only);
        resource
    }

    fn edit(
        &self,
        current: &CatalogDeliveryStream,
        wanted: &CatalogDeliveryStream,
    ) -> ResourceEdit<DeliveryStream> {
        let is_changed = (&current.spec, &current.aws_only) != (&wanted.spec, &wanted.aws_only);
        let rest = is_changed.then(|| {
            let mut changed = DeliveryStream { spec: wanted.spec.clone(), ..self.clone() };
            aws_only::write(&mut changed, &wanted.aws_only);
            changed
        });
        ResourceEdit { status: None, rest }
    }

    fn is_deleting(value: &CatalogDeliveryStream) -> bool {
        value.phase == DeliveryPhase::Deleting
    }

    fn into_deleting(value: CatalogDeliveryStream) -> CatalogDeliveryStream {
        CatalogDeliveryStream { phase: DeliveryPhase::Deleting, ..value }
    }

    fn is_internal(&self) -> bool {
        false
    }
}

impl ResourceCache<DeliveryStream> {
    /// The delivery streams that the pods of `stateful_set` deliver, with the names of their resources.
    #[must_use]
    pub fn of_set(&self, stateful_set: &str) -> Vec<(String, Arc<CatalogDeliveryStream>)> {
        let read = self.read();
        let entries = read.values().flat_map(BTreeMap::values);
        let ours = entries.filter(|entry| names::delivery_set(&entry.resource) == stateful_set);
        ours.map(|entry| (entry.resource.name_any(), Arc::clone(&entry.value))).collect()
    }

    /// The last error that a pod reported for a delivery stream. `None` while deliveries succeed.
    #[must_use]
    pub fn last_error(&self, namespace: &str, name: &StreamName) -> Option<String> {
        let read = self.read();
        let status = read.get(namespace)?.get(name)?.resource.status.as_ref()?;
        status.pods.iter().find_map(|pod| pod.last_error.clone())
    }
}

/// The delivery streams of one namespace.
pub struct DeliveryNamespace {
    entries: Namespace<DeliveryStream>,
}

impl DeliveryNamespace {
    #[must_use]
    pub fn new(cache: Arc<ResourceCache<DeliveryStream>>, namespace: &str) -> DeliveryNamespace {
        DeliveryNamespace { entries: Namespace::new(cache, namespace) }
    }

    /// Stores credentials from a request in the Secret of the delivery stream. Earlier entries of the Secret remain.
    async fn store_secrets(
        &self,
        name: &StreamName,
        secrets: BTreeMap<String, String>,
    ) -> Result<(), ChangeError> {
        if secrets.is_empty() {
            return Ok(());
        }
        let missing = || ChangeError::Missing(name.clone());
        let owner = self.entries.entry(name).ok_or_else(missing)?.resource;
        let mut secret = Secret { string_data: Some(secrets), ..Secret::default() };
        let secret_name = CatalogDeliveryStream::secret_name(name);
        secret.metadata.name = Some(secret_name.clone());
        secret.metadata.owner_references = Some(vec![OwnerReference {
            api_version: resources::API_VERSION.to_owned(),
            kind: "DeliveryStream".to_owned(),
            name: owner.name_any(),
            uid: owner.uid().unwrap_or_default(),
            ..OwnerReference::default()
        }]);
        let api: Api<Secret> = Api::namespaced(self.entries.client(), self.entries.namespace());
        let existing = api.get_opt(&secret_name).await.map_err(|error| refused(name, error))?;
        let is_foreign = existing.is_some_and(|existing| {
            !existing.owner_references().iter().any(|of| Some(&of.uid) == owner.uid().as_ref())
        });
        if is_foreign {
            return Err(ChangeError::Refused(format!(
                "the credentials cannot be stored: Secret {secret_name} exists and does not belong to this delivery stream; use SecretsManagerConfiguration instead"
            )));
        }
        let params =
            PatchParams { field_manager: write_params().field_manager, ..PatchParams::default() };
        let patched = api.patch(&secret_name, &params, &Patch::Merge(&secret)).await;
        match patched {
            Err(kube::Error::Api(status)) if status.code == 404 => {
                api.create(&write_params(), &secret).await.map(drop)
            }
            patched => patched.map(drop),
        }
        .map_err(|error| refused(name, error))
    }
}

impl Entries<CatalogDeliveryStream> for DeliveryNamespace {
    fn get(&self, name: &StreamName) -> Option<Arc<CatalogDeliveryStream>> {
        self.entries.get(name)
    }

    fn list(&self, after: Option<&str>, limit: usize) -> Vec<Arc<CatalogDeliveryStream>> {
        self.entries.list(after, limit)
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.entries.changes()
    }

    fn refresh(&self) -> Change<'_, bool> {
        self.entries.refresh()
    }

    fn create(&self, mut new: CatalogDeliveryStream) -> Change<'_, Arc<CatalogDeliveryStream>> {
        Box::pin(async move {
            let secrets = std::mem::take(&mut new.secrets);
            let created = self.entries.create(new).await?;
            if let Err(error) = self.store_secrets(&created.name, secrets).await {
                // Without its credentials the delivery stream could not deliver, and its name would be taken.
                let removed = self.entries.remove(created.name.clone(), created.version).await;
                if let Err(error) = removed {
                    tracing::warn!(
                        delivery_stream = %created.name, %error,
                        "deleting a new delivery stream whose credentials could not be stored failed, delete it by hand"
                    );
                }
                return Err(error);
            }
            Ok(created)
        })
    }

    fn replace(
        &self,
        mut changed: CatalogDeliveryStream,
    ) -> Change<'_, Arc<CatalogDeliveryStream>> {
        Box::pin(async move {
            // The spec refers to the Secret, so the Secret is stored first.
            let secrets = std::mem::take(&mut changed.secrets);
            self.store_secrets(&changed.name, secrets).await?;
            self.entries.replace(changed).await
        })
    }

    fn remove(&self, name: StreamName, version: u64) -> Change<'_, ()> {
        self.entries.remove(name, version)
    }
}

/// The streams that buffer the records of delivery streams in one namespace, by the names of their delivery streams.
/// They are read-only here: only the operator changes them.
pub struct SourceStreams {
    streams: Namespace<Stream>,
    deliveries: Arc<ResourceCache<DeliveryStream>>,
}

impl SourceStreams {
    #[must_use]
    pub fn new(
        streams: Arc<ResourceCache<Stream>>,
        deliveries: Arc<ResourceCache<DeliveryStream>>,
        namespace: &str,
    ) -> SourceStreams {
        SourceStreams { streams: Namespace::new(streams, namespace), deliveries }
    }
}

fn reject_change<T>() -> Result<T, ChangeError> {
    let why = "a delivery stream's stream cannot be changed; change the delivery stream instead";
    Err(ChangeError::Refused(why.to_owned()))
}

impl Entries<CatalogStream> for SourceStreams {
    fn get(&self, name: &StreamName) -> Option<Arc<CatalogStream>> {
        let resource = self.deliveries.resource_name(self.streams.namespace(), name)?;
        let source = names::source_stream(&resource).parse().ok()?;
        let entry = self.streams.entry(&source).filter(|entry| entry.resource.is_internal())?;
        Some(entry.value)
    }

    fn list(&self, _: Option<&str>, _: usize) -> Vec<Arc<CatalogStream>> {
        // Unused: callers know the names of the delivery streams.
        Vec::new()
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.streams.changes()
    }

    fn create(&self, _: CatalogStream) -> Change<'_, Arc<CatalogStream>> {
        Box::pin(async { reject_change() })
    }

    fn replace(&self, _: CatalogStream) -> Change<'_, Arc<CatalogStream>> {
        Box::pin(async { reject_change() })
    }

    fn remove(&self, _: StreamName, _: u64) -> Change<'_, ()> {
        Box::pin(async { reject_change() })
    }
}

impl Catalog for SourceStreams {
    fn account(&self) -> Account {
        Account::default()
    }

    fn replace_account(&self, _: Account) -> Change<'_, Account> {
        Box::pin(async { reject_change() })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_delivery_stream_survives_the_conversion_to_a_resource_and_back() {
        let spec = json!({"destination": {"s3": {"bucket": "lake"}}, "tags": {"team": "data"}});
        let value = CatalogDeliveryStream {
            name: "To_Lake".parse().unwrap(),
            uid: StreamUid(0x6f96_19ff_8b86_d011),
            version: 7,
            created: UnixMillis(0),
            updated: None,
            phase: DeliveryPhase::Creating,
            spec: serde_json::from_value(spec).unwrap(),
            destination_version: 1,
            secrets: BTreeMap::new(),
            aws_only: BTreeMap::from([("RoleARN".to_owned(), "\"arn\"".to_owned())]),
        };
        let mut resource = DeliveryStream::new_in("shop", &value);
        assert_eq!(resource.metadata.name, Some(names::resource_name("To_Lake")));
        resource.metadata.uid = Some("6f9619ff-8b86-d011-b42d-00cf4fc964ff".to_owned());
        resource.metadata.resource_version = Some("7".to_owned());
        let read = resource.to_catalog().unwrap();
        assert_eq!((&read.name, &read.aws_only), (&value.name, &value.aws_only));
        assert!(resource.edit(&read, &read).rest.is_none());
        let changed = CatalogDeliveryStream { aws_only: BTreeMap::new(), ..read.clone() };
        let edited = resource.edit(&read, &changed).rest.unwrap();
        assert_eq!(edited.to_catalog().unwrap(), changed);
        assert_eq!(edited.spec.tags["team"], "data");
    }
}

//! The catalog entries of one namespace. Each namespace is an AWS account.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use catalog::{Account, Catalog, Change, ChangeError, Entries, Stored};
use either::Either;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams, Preconditions};
use kube::{Api, Error, ResourceExt};
use model::StreamName;
use resource_catalog::{CatalogResource, ResourceEdit};
use resource_rules::{Installation, deletion, names};
use resources::Stream;
use serde_json::json;
use tokio::sync::watch;

use crate::cache::{Cached, ResourceCache};

/// How long a request waits for a read past the cache.
const REFRESH_MAX: Duration = Duration::from_secs(10);

/// The resources of one kind in one namespace. Reads skip [hidden](CatalogResource::is_hidden) ones, but they can be changed.
pub struct Namespace<K: CatalogResource> {
    cache: Arc<ResourceCache<K>>,
    namespace: Arc<str>,
    installation: Installation,
}

impl<K: CatalogResource> Namespace<K> {
    #[must_use]
    pub fn new(cache: &Arc<ResourceCache<K>>, namespace: &str) -> Namespace<K> {
        Namespace {
            cache: Arc::clone(cache),
            namespace: namespace.into(),
            installation: Installation::default(),
        }
    }

    #[must_use]
    pub fn with_installation(self, installation: Installation) -> Namespace<K> {
        Namespace { installation, ..self }
    }

    fn admit(&self, resource: &K) -> Result<(), ChangeError> {
        resource.admit(&self.installation).map_err(|errors| {
            let errors: Vec<_> = errors.iter().map(ToString::to_string).collect();
            ChangeError::Refused(format!(
                "the {} would be invalid: {}",
                K::kind(&()),
                errors.join("; ")
            ))
        })
    }

    fn api(&self) -> Api<K> {
        Api::namespaced(self.cache.client.clone(), &self.namespace)
    }

    pub(crate) fn entry(&self, name: &StreamName) -> Option<Cached<K>> {
        self.cache.read().get(&*self.namespace)?.get(name).cloned()
    }

    async fn store(&self, mut wanted: K::Entry) -> Result<Arc<K::Entry>, ChangeError> {
        let name = wanted.name().clone();
        // The spec refers to the Secret, so the Secret is stored first.
        self.store_secrets(&name, K::take_secrets(&mut wanted)).await?;
        let entry = self.entry(&name).ok_or_else(|| ChangeError::Missing(name.clone()))?;
        if entry.value.version() != wanted.version() {
            return Err(ChangeError::Conflict(name));
        }
        if K::is_deleting(&wanted) && !K::is_deleting(&entry.value) {
            return self.delete(&entry).await;
        }
        let ResourceEdit { status, rest } = entry.resource.edit(&entry.value, &wanted);
        if let Some(changed) = rest.as_ref().filter(|it| it.spec() != entry.resource.spec()) {
            self.admit(changed)?;
        }
        let (api, params) = (self.api(), write_params());
        let mut stored = (*entry.resource).clone();
        if let Some(status) = status {
            let replaced = api.replace_status(&status.name_any(), &params, &status).await;
            stored = replaced.map_err(|error| refused(&name, error))?;
        }
        if let Some(mut rest) = rest {
            rest.meta_mut().resource_version = stored.resource_version();
            let replaced = api.replace(&rest.name_any(), &params, &rest).await;
            stored = replaced.map_err(|error| refused(&name, error))?;
        }
        self.cache.insert(stored).ok_or(ChangeError::Missing(name))
    }

    async fn delete(&self, entry: &Cached<K>) -> Result<Arc<K::Entry>, ChangeError> {
        let (name, resource) = (entry.value.name(), &entry.resource);
        let meant = Preconditions { uid: resource.uid(), resource_version: None };
        let params = DeleteParams { preconditions: Some(meant), ..DeleteParams::default() };
        // A resource that a policy protects must keep its way back.
        let trial = self.api().delete(&resource.name_any(), &params.clone().dry_run()).await;
        trial.map_err(|error| refused(name, error))?;
        self.mark_erased(resource).await.map_err(|error| refused(name, error))?;
        let deleted = self.api().delete(&resource.name_any(), &params).await;
        match deleted.map_err(|error| refused(name, error))? {
            // The resource has a finalizer: it is deleted once the operator has cleaned up.
            Either::Left(resource) => {
                self.cache.insert(resource).ok_or_else(|| ChangeError::Missing(name.clone()))
            }
            Either::Right(_) => {
                self.cache.remove(resource);
                let mut deleted = (*entry.value).clone();
                K::set_deleting(&mut deleted);
                Ok(Arc::new(deleted))
            }
        }
    }

    /// Tells the operator that the deletion is deliberate, unless the resource was changed since it was read.
    async fn mark_erased(&self, resource: &K) -> kube::Result<()> {
        let annotations = json!({names::ERASE: "true"});
        let params =
            PatchParams { field_manager: write_params().field_manager, ..PatchParams::default() };
        // Without the finalizer, the name is free when the call returns.
        let mut finalizers = resource.finalizers().to_vec();
        finalizers.retain(|it| {
            it != names::FINALIZER || resource.is_erased_by_operator(&self.installation)
        });
        let patch = json!({"metadata": {
            "resourceVersion": resource.resource_version(),
            "annotations": annotations,
            "finalizers": finalizers,
        }});
        self.api().patch(&resource.name_any(), &params, &Patch::Merge(patch)).await?;
        let Some(name) = deletion::hidden_stream(&K::kind(&()), resource.meta()) else {
            return Ok(());
        };
        let streams: Api<Stream> = Api::namespaced(self.cache.client.clone(), &self.namespace);
        let owners =
            streams.get_metadata_opt(&name).await?.and_then(|it| it.metadata.owner_references);
        if owners.iter().flatten().any(|owner| Some(&owner.uid) == resource.meta().uid.as_ref()) {
            let patch = Patch::Merge(json!({"metadata": {"annotations": annotations}}));
            streams.patch_metadata(&name, &params, &patch).await?;
        }
        Ok(())
    }

    /// Stores credentials from a request in a Secret, whose earlier entries remain. The resource owns the Secret, so Kubernetes
    /// deletes both together.
    async fn store_secrets(
        &self,
        name: &StreamName,
        secrets: Option<(String, BTreeMap<String, String>)>,
    ) -> Result<(), ChangeError> {
        let Some((secret_name, secrets)) = secrets else { return Ok(()) };
        let owner = self.entry(name).ok_or_else(|| ChangeError::Missing(name.clone()))?.resource;
        let mut secret = Secret { string_data: Some(secrets), ..Secret::default() };
        secret.metadata.name = Some(secret_name.clone());
        secret.owner_references_mut().extend(owner.owner_ref(&()));
        let api: Api<Secret> = Api::namespaced(self.cache.client.clone(), &self.namespace);
        let existing = api.get_opt(&secret_name).await.map_err(|error| refused(name, error))?;
        let is_foreign = existing.is_some_and(|existing| {
            !existing.owner_references().iter().any(|of| Some(&of.uid) == owner.uid().as_ref())
        });
        if is_foreign {
            return Err(ChangeError::Refused(format!(
                "the credentials cannot be stored: Secret {secret_name} exists and does not belong to this {}; use SecretsManagerConfiguration instead",
                K::kind(&())
            )));
        }
        let params =
            PatchParams { field_manager: write_params().field_manager, ..PatchParams::default() };
        let patched = api.patch(&secret_name, &params, &Patch::Merge(&secret)).await;
        match patched {
            Err(Error::Api(status)) if status.code == 404 => {
                api.create(&write_params(), &secret).await.map(drop)
            }
            patched => patched.map(drop),
        }
        .map_err(|error| refused(name, error))
    }
}

/// Names the gateway as the manager of the fields that it writes, so that a conflict tells users who changed them.
fn write_params() -> PostParams {
    PostParams { field_manager: Some("leat-gateway".to_owned()), ..PostParams::default() }
}

impl<K: CatalogResource> Entries<K::Entry> for Namespace<K> {
    fn get(&self, name: &StreamName) -> Option<Arc<K::Entry>> {
        self.entry(name).filter(|entry| !entry.resource.is_hidden()).map(|entry| entry.value)
    }

    fn list(&self, after: Option<&str>, limit: usize) -> Vec<Arc<K::Entry>> {
        let entries = self.cache.read();
        let Some(by_name) = entries.get(&*self.namespace) else {
            return Vec::new();
        };
        let value = |(_, entry): (&StreamName, &Cached<K>)| {
            (!entry.resource.is_hidden()).then(|| Arc::clone(&entry.value))
        };
        match after.map(str::parse::<StreamName>) {
            None => by_name.iter().filter_map(value).take(limit).collect(),
            Some(Ok(name)) => {
                let start = Bound::Excluded(name);
                by_name.range((start, Bound::Unbounded)).filter_map(value).take(limit).collect()
            }
            Some(Err(_)) => {
                let behind = by_name.iter().filter(|(name, _)| after < Some(name.as_str()));
                behind.filter_map(value).take(limit).collect()
            }
        }
    }

    fn changes(&self) -> watch::Receiver<u64> {
        self.cache.changes()
    }

    fn refresh(&self) -> Change<'_, bool> {
        Box::pin(async move {
            let refreshed = tokio::time::timeout(REFRESH_MAX, self.cache.refresh(&self.namespace));
            let timed_out = |_| ChangeError::Io(std::io::ErrorKind::TimedOut.into());
            let refreshed = refreshed.await.map_err(timed_out)?;
            refreshed.map_err(|error| ChangeError::Io(std::io::Error::other(error)))
        })
    }

    fn create(&self, mut new: K::Entry) -> Change<'_, Arc<K::Entry>> {
        Box::pin(async move {
            let (name, secrets) = (new.name().clone(), K::take_secrets(&mut new));
            let resource = K::new_in(&self.namespace, &new);
            self.admit(&resource)?;
            let created = match self.api().create(&write_params(), &resource).await {
                Ok(stored) => {
                    self.cache.insert(stored).ok_or(ChangeError::Missing(name.clone()))?
                }
                Err(Error::Api(status)) if status.code == 409 => {
                    return Err(ChangeError::Exists(name));
                }
                Err(error) => return Err(refused(&name, error)),
            };
            let Err(error) = self.store_secrets(&name, secrets).await else { return Ok(created) };
            // Without its credentials the resource could not work, and its name would be taken.
            if let Err(error) = self.remove(name.clone(), created.version()).await {
                tracing::warn!(
                    kind = %K::kind(&()), %name, %error,
                    "deleting a new resource whose credentials could not be stored failed, delete it by hand"
                );
            }
            Err(error)
        })
    }

    fn replace(&self, changed: K::Entry) -> Change<'_, Arc<K::Entry>> {
        Box::pin(self.store(changed))
    }

    fn remove(&self, name: StreamName, version: u64) -> Change<'_, ()> {
        Box::pin(async move {
            let entry = self.entry(&name).ok_or_else(|| ChangeError::Missing(name.clone()))?;
            match entry.value.version() == version {
                true => self.delete(&entry).await.map(drop),
                false => Err(ChangeError::Conflict(name)),
            }
        })
    }
}

impl Catalog for Namespace<Stream> {
    fn namespace(&self) -> Option<&str> {
        Some(&self.namespace)
    }

    fn account(&self) -> Account {
        Account::default()
    }

    fn replace_account(&self, _: Account) -> Change<'_, Account> {
        let why =
            "account settings are not supported on Kubernetes, where an account is a namespace";
        Box::pin(async move { Err(ChangeError::Refused(why.to_owned())) })
    }
}

fn refused(name: &StreamName, error: Error) -> ChangeError {
    match error {
        Error::Api(status) if status.code == 409 => ChangeError::Conflict(name.clone()),
        Error::Api(status) if status.code == 404 => ChangeError::Missing(name.clone()),
        // Refused by the schema, an admission webhook or a quota, with a message for the user.
        Error::Api(status) if matches!(status.code, 400 | 403 | 422) => {
            ChangeError::Refused(status.message.clone())
        }
        other => ChangeError::Io(std::io::Error::other(other)),
    }
}

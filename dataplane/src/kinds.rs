//! The list of the kinds of resources, and all that is the same for each of them.
//!
//! Streams are apart, because they have shards. So are the snapshots of Apache Flink, which exist only on Kubernetes.

use std::path::Path;
use std::sync::Arc;

use catalog::{ChangeError, Entries, OpenError, Store};
#[cfg(feature = "kubernetes")]
use catalog_kube::{Namespace, ResourceCache, WatchError};
use kube_core::Resource as _;
use model::{Clock, StreamName, StreamUid, SystemClock};
use resource_catalog::{CatalogResource, Header, LocalResource};
use resource_rules::Manifest;
use serde_json::{Value, json};

use crate::stored_catalogs;

/// Defines [`Catalogs`], [`Manifests`] and `Caches`, each with one field for each kind.
macro_rules! kinds {
    ($($field:ident: $kind:ident,)*) => {
        /// The catalogs of one account.
        #[derive(Clone)]
        pub(crate) struct Catalogs {
            $(pub(crate) $field: Arc<dyn Entries<<resources::$kind as CatalogResource>::Entry>>,)*
        }

        /// The resources of manifest files.
        #[derive(Default)]
        pub(crate) struct Manifests {
            $(pub(crate) $field: Vec<resources::$kind>,)*
        }

        /// The resources of all namespaces.
        #[cfg(feature = "kubernetes")]
        pub(crate) struct Caches {
            pub(crate) streams: Arc<ResourceCache<resources::Stream>>,
            pub(crate) snapshots: Arc<ResourceCache<resources::AnalyticsSnapshot>>,
            $(pub(crate) $field: Arc<ResourceCache<resources::$kind>>,)*
        }

        impl Catalogs {
            pub(crate) const DIRECTORIES: &[&str] = &[$(resources::$kind::STORE),*];

            /// Opens the catalogs of a single process.
            pub(crate) fn open(data_dir: &Path) -> Result<Catalogs, OpenError> {
                Ok(Catalogs { $($field: Arc::new(Store::open(&data_dir.join(resources::$kind::STORE))?),)* })
            }

            /// Returns a line for each damaged file of a single process.
            pub(crate) fn verify(data_dir: &Path) -> std::io::Result<Vec<String>> {
                Ok([$(stored_catalogs::verify::<<resources::$kind as CatalogResource>::Entry>(&data_dir.join(resources::$kind::STORE))?,)*].concat())
            }

            /// A resource of a single process, by its type (as in `videostreams`) and its name.
            pub(crate) fn manifest(&self, plural: &str, name: &StreamName) -> Option<Value> {
                $(if resources::$kind::plural(&()) == plural {
                    return Some(json!(resources::$kind::with_spec_of(name.as_str(), &*self.$field.get(name)?)));
                })*
                None
            }

            /// Creates missing entries and updates changed ones. Adds a line for people about each.
            pub(crate) async fn apply(&self, manifests: &Manifests, lines: &mut Vec<String>) -> anyhow::Result<()> {
                $(for resource in &manifests.$field {
                    lines.push(Box::pin(apply(&*self.$field, resource)).await?);
                })*
                Ok(())
            }
        }

        impl Manifests {
            /// Adds a resource, if its kind is in the list.
            pub(crate) fn add(&mut self, manifest: Manifest) {
                match manifest {
                    $(Manifest::$kind(resource) => self.$field.push(*resource),)*
                    Manifest::Stream(_) | Manifest::AnalyticsSnapshot(_) => {}
                    Manifest::Secret(_) | Manifest::ConfigMap(_) => {}
                }
            }
        }

        #[cfg(feature = "kubernetes")]
        impl Caches {
            /// Starts the watches. `copies` is a directory for a start without the API server.
            pub(crate) async fn watch(client: &kube::Client, copies: Option<&Path>) -> Result<Caches, WatchError> {
                Ok(Caches {
                    streams: ResourceCache::start(client.clone(), None, copies).await?,
                    snapshots: ResourceCache::start(client.clone(), None, copies).await?,
                    $($field: ResourceCache::start(client.clone(), None, copies).await?,)*
                })
            }

            pub(crate) fn catalogs(&self, namespace: &str, installation: &resource_rules::Installation) -> Catalogs {
                Catalogs { $($field: Arc::new(
                    Namespace::new(&self.$field, namespace).with_installation(installation.clone()),
                ),)* }
            }

            /// A resource, by its type (as in `streams`) and its name in the AWS API.
            pub(crate) fn manifest(&self, plural: &str, namespace: &str, name: &StreamName) -> Option<Value> {
                manifest(&self.streams, plural, namespace, name)
                    $(.or_else(|| manifest(&self.$field, plural, namespace, name)))*
            }

            /// The name in Kubernetes of a resource, by its type (as in `streams`) and its name in the AWS API.
            pub(crate) fn resource_name(&self, plural: &str, namespace: &str, name: &StreamName) -> Option<String> {
                resource_name(&self.streams, plural, namespace, name)
                    .or_else(|| resource_name(&self.snapshots, plural, namespace, name))
                    $(.or_else(|| resource_name(&self.$field, plural, namespace, name)))*
            }
        }
    };
}

kinds! {
    delivery_streams: DeliveryStream,
    applications: AnalyticsApp,
    video_streams: VideoStream,
    channels: SignalingChannel,
    lease_tables: LeaseTable,
    face_collections: FaceCollection,
}

/// A new entry for a resource of a manifest file.
pub(crate) fn new_entry<K: LocalResource>(resource: &K) -> anyhow::Result<K::Entry> {
    let (name, uid) = (resource.local_name().parse()?, StreamUid(rand::random()));
    Ok(resource.new_entry(Header { name, uid, version: 0, created: SystemClock.now() }))
}

async fn apply<K: LocalResource>(
    catalog: &dyn Entries<K::Entry>,
    resource: &K,
) -> anyhow::Result<String> {
    let name: StreamName = resource.local_name().parse()?;
    let subject = format!("{}/{name}", K::kind(&()).to_lowercase());
    loop {
        let Some(current) = catalog.get(&name) else {
            catalog.create(new_entry(resource)?).await?;
            return Ok(format!("{subject} created"));
        };
        let mut changed = (*current).clone();
        let configured = resource.configure(&mut changed, SystemClock.now());
        configured.map_err(|why| anyhow::anyhow!("{subject}: {why}"))?;
        if changed == *current {
            return Ok(format!("{subject} unchanged"));
        }
        match catalog.replace(changed).await {
            Err(ChangeError::Conflict(_)) => {}
            replaced => return Ok(replaced.map(|_| format!("{subject} configured"))?),
        }
    }
}

#[cfg(feature = "kubernetes")]
fn resource_name<K: CatalogResource>(
    cache: &ResourceCache<K>,
    plural: &str,
    namespace: &str,
    name: &StreamName,
) -> Option<String> {
    (K::plural(&()) == plural).then(|| cache.resource_name(namespace, name))?
}

#[cfg(feature = "kubernetes")]
fn manifest<K: CatalogResource>(
    cache: &ResourceCache<K>,
    plural: &str,
    namespace: &str,
    name: &StreamName,
) -> Option<Value> {
    let resource = (K::plural(&()) == plural).then(|| cache.resource(namespace, name))??;
    (!resource.is_hidden()).then(|| json!(*resource))
}

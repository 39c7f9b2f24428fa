//! An in-memory cache of the custom resources of one kind, which a watch keeps up to date.

mod refresh;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::Duration;

use catalog::{DataKey, Stored, Stream as CatalogStream};
use futures_util::StreamExt;
use kube::core::DeserializeGuard;
use kube::runtime::WatchStreamExt;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, Resource, ResourceExt};
use model::{ShardId, StreamName};
use resource_catalog::CatalogResource;
use resources::Stream;
use tokio::sync::watch;
use tokio::time::Instant;

use self::refresh::Comparisons;
use crate::copy;
use crate::pause::WatchPause;

/// How long a process with a copy of the catalog on disk waits for the API server when it starts.
const API_SERVER_WAIT_MAX: Duration = Duration::from_secs(5);
/// The pause between two copies to disk: at least this, and at least [`COPY_PAUSE_FACTOR`] times the duration of the
/// last copy. A pod that restarts while the API server is unreachable does not serve streams that its copy lacks.
const COPY_PAUSE_MIN: Duration = Duration::from_millis(50);
const COPY_PAUSE_FACTOR: u32 = 10;

/// An entry of the catalog and the resource that it was read from.
#[derive(Clone)]
pub struct Cached<K: CatalogResource> {
    pub value: Arc<K::Entry>,
    pub resource: Arc<K>,
}

/// A shard and the pods that store it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardPlacement {
    /// The namespace of the stream and of the pods.
    pub namespace: String,
    /// The StatefulSet that the pods belong to.
    pub stateful_set: String,
    /// All pods that may have a log. The first one sums up the shard's load.
    pub pods: Vec<String>,
    pub shard: ShardId,
}

type ByName<K> = BTreeMap<StreamName, Cached<K>>;
type OnRemoval<K> = Box<dyn Fn(&K) + Send + Sync>;

/// All resources of one kind, in one namespace or in all namespaces.
pub struct ResourceCache<K: CatalogResource> {
    pub(crate) client: Client,
    /// The only namespace to watch; `None` for all.
    namespace: Option<String>,
    /// By namespace.
    entries: RwLock<HashMap<String, ByName<K>>>,
    changes: watch::Sender<u64>,
    copy: Option<PathBuf>,
    comparisons: Comparisons,
    on_removal: OnRemoval<K>,
}

/// The catalog cannot be read when the process starts.
#[derive(Debug, thiserror::Error)]
pub enum WatchError {
    /// The copy on disk is damaged, or another program wrote it.
    #[error(
        "read the copy of the catalog; delete the copy to read the catalog from the API server"
    )]
    Copy(#[source] std::io::Error),
    #[error("the API server is unreachable, and there is no copy of the catalog on disk yet")]
    Unreachable,
}

impl<K: CatalogResource> ResourceCache<K> {
    /// Starts to watch the resources of `namespace`, or of all namespaces, and to copy them to a file in `directory`.
    /// Returns once all resources have been read. With a copy from an earlier run, returns after at most
    /// five seconds.
    ///
    /// # Errors
    /// See [`WatchError`].
    pub async fn start(
        client: Client,
        namespace: Option<&str>,
        directory: Option<&Path>,
    ) -> Result<Arc<ResourceCache<K>>, WatchError> {
        ResourceCache::start_with(client, namespace, directory, Box::new(|_| {})).await
    }

    /// The same as [`start`](Self::start). `on_removal` gets each resource that the API server no longer has, before the
    /// cache and its copy forget it.
    ///
    /// # Errors
    /// See [`WatchError`].
    pub async fn start_with(
        client: Client,
        namespace: Option<&str>,
        directory: Option<&Path>,
        on_removal: OnRemoval<K>,
    ) -> Result<Arc<ResourceCache<K>>, WatchError> {
        let cache = Arc::new(ResourceCache {
            client,
            namespace: namespace.map(str::to_owned),
            entries: RwLock::default(),
            changes: watch::Sender::new(0),
            copy: directory.map(|directory| directory.join(format!("{}.json", K::STORE))),
            comparisons: Comparisons::default(),
            on_removal,
        });
        let copied = match &cache.copy {
            Some(file) => copy::read(file).map_err(WatchError::Copy)?,
            None => None,
        };
        let has_copy = copied.is_some();
        cache.replace_all(copied.unwrap_or_default());
        let (ready, mut is_ready) = watch::channel(false);
        tokio::spawn(Arc::clone(&cache).watch(ready));
        let ready = is_ready.wait_for(|ready| *ready);
        let wait = if has_copy { API_SERVER_WAIT_MAX } else { API_SERVER_WAIT_MAX * 12 };
        match tokio::time::timeout(wait, ready).await {
            Ok(_) => {}
            Err(_) if has_copy => {
                tracing::warn!(
                    "API server unreachable, starting with the copy of the catalog on disk"
                );
            }
            Err(_) => return Err(WatchError::Unreachable),
        }
        Ok(cache)
    }

    pub(crate) fn read(&self) -> RwLockReadGuard<'_, HashMap<String, ByName<K>>> {
        self.entries.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, HashMap<String, ByName<K>>> {
        self.entries.write().unwrap_or_else(PoisonError::into_inner)
    }

    /// The entries of all namespaces.
    #[must_use]
    pub fn all(&self) -> Vec<(String, Arc<K::Entry>)> {
        let read = self.read();
        let entries = read.iter().flat_map(|(namespace, by_name)| {
            by_name.values().map(move |entry| (namespace.clone(), Arc::clone(&entry.value)))
        });
        entries.collect()
    }

    /// The entries whose resources match.
    #[must_use]
    pub fn select(&self, matches: impl Fn(&K) -> bool) -> Vec<Cached<K>> {
        let read = self.read();
        read.values()
            .flat_map(BTreeMap::values)
            .filter(|it| matches(&it.resource))
            .cloned()
            .collect()
    }

    /// Notifies of every change.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    /// The namespaces that have at least one resource of this kind.
    #[must_use]
    pub fn namespaces(&self) -> Vec<String> {
        self.read().keys().cloned().collect()
    }

    /// Adds or replaces an entry, unless the cache has a newer version of the resource. Returns the newest version,
    /// or `None` if the resource is invalid or an older resource has its name in the AWS API.
    pub(crate) fn insert(&self, resource: K) -> Option<Arc<K::Entry>> {
        let namespace = resource.namespace()?;
        let value = match resource.to_catalog() {
            Ok(value) => Arc::new(value),
            Err(error) => {
                let (kind, name) = (K::kind(&()), resource.name_any());
                tracing::error!(%kind, name, namespace, error, "invalid resource, not serving it");
                return None;
            }
        };
        let mut entries = self.write();
        let by_name = entries.entry(namespace).or_default();
        if let Some(entry) = by_name.get(value.name()) {
            // A resource that was deleted and created again has the same name, and always a higher version.
            let is_same = entry.resource.meta().name == resource.meta().name;
            if is_same && value.version() < entry.value.version() {
                return Some(Arc::clone(&entry.value));
            }
            // If two resources have the same name in the AWS API, the older one gets it. The operator decides the same.
            if !is_same && age(&*entry.resource) < age(&resource) {
                return None;
            }
        }
        let entry = Cached { value: Arc::clone(&value), resource: Arc::new(resource) };
        by_name.insert(value.name().clone(), entry);
        drop(entries);
        self.changes.send_modify(|number| *number += 1);
        Some(value)
    }

    /// The resource with this name in the AWS API.
    #[must_use]
    pub fn resource(&self, namespace: &str, name: &StreamName) -> Option<Arc<K>> {
        Some(Arc::clone(&self.read().get(namespace)?.get(name)?.resource))
    }

    /// The name in Kubernetes of the resource with this name in the AWS API.
    #[must_use]
    pub fn resource_name(&self, namespace: &str, name: &StreamName) -> Option<String> {
        Some(self.resource(namespace, name)?.name_any())
    }

    pub(crate) fn remove(&self, resource: &K) {
        let namespace = resource.namespace().unwrap_or_default();
        let mut entries = self.write();
        let Some(by_name) = entries.get_mut(&namespace) else { return };
        by_name.retain(|_, entry| entry.resource.meta().uid != resource.meta().uid);
        if by_name.is_empty() {
            entries.remove(&namespace);
        }
        drop(entries);
        self.changes.send_modify(|number| *number += 1);
    }

    /// Replaces the contents of the cache.
    fn replace_all(&self, resources: Vec<K>) {
        let uids: Vec<_> = resources.iter().map(|r| r.meta().uid.clone()).collect();
        for by_name in self.write().values_mut() {
            by_name.retain(|_, entry| uids.contains(&entry.resource.meta().uid));
        }
        self.write().retain(|_, by_name| !by_name.is_empty());
        resources.into_iter().for_each(|resource| drop(self.insert(resource)));
        self.changes.send_modify(|number| *number += 1);
    }

    /// After a restore of etcd, the copy on disk has higher versions than the API server, and would hide later changes.
    fn remove_newer_than(&self, listed: &[K]) {
        let version = |resource: &K| resource.resource_version()?.parse::<u64>().ok();
        let versions: HashMap<_, _> = listed.iter().map(|it| (it.uid(), version(it))).collect();
        for by_name in self.write().values_mut() {
            by_name
                .retain(|_, it| Some(&version(&it.resource)) <= versions.get(&it.resource.uid()));
        }
    }

    async fn watch(self: Arc<Self>, ready: watch::Sender<bool>) {
        let api: Api<DeserializeGuard<K>> = match &self.namespace {
            Some(namespace) => Api::namespaced(self.client.clone(), namespace),
            None => Api::all(self.client.clone()),
        };
        let events = watcher::watcher(api, watcher::Config::default());
        let events = events.backoff(WatchPause::default());
        let mut events = pin!(events);
        let mut listed: Vec<K> = Vec::new();
        let mut next_copy = Instant::now();
        let mut is_copied = true;
        loop {
            let event = tokio::select! {
                event = events.next() => event,
                () = tokio::time::sleep_until(next_copy), if !is_copied => {
                    let began = Instant::now();
                    self.copy();
                    let pause = (began.elapsed() * COPY_PAUSE_FACTOR).max(COPY_PAUSE_MIN);
                    (next_copy, is_copied) = (Instant::now() + pause, true);
                    continue;
                }
            };
            match event {
                Some(Ok(Event::Init)) => listed.clear(),
                Some(Ok(Event::InitApply(resource))) => listed.extend(parsed(resource)),
                Some(Ok(Event::InitDone)) => {
                    let uids: HashSet<_> = listed.iter().map(ResourceExt::uid).collect();
                    let removed = self.select(|it| !uids.contains(&it.uid()));
                    removed.iter().for_each(|it| (self.on_removal)(&it.resource));
                    if !*ready.borrow() {
                        self.remove_newer_than(&listed);
                    }
                    self.replace_all(std::mem::take(&mut listed));
                    ready.send_replace(true);
                }
                Some(Ok(Event::Apply(resource))) => {
                    if let Some(resource) = parsed(resource) {
                        self.insert(resource);
                    }
                }
                Some(Ok(Event::Delete(resource))) => {
                    if let Some(resource) = parsed(resource) {
                        (self.on_removal)(&resource);
                        self.remove(&resource);
                    }
                }
                Some(Err(error)) => {
                    tracing::warn!(kind = %K::kind(&()), %error, "watching resources failed, retrying");
                }
                None => return,
            }
            is_copied = false;
        }
    }

    fn copy(&self) {
        let Some(file) = &self.copy else { return };
        // Requests read the entries, so the lock is released before the file is written.
        let entries = |read: &HashMap<String, ByName<K>>| -> Vec<Arc<K>> {
            let entries = read.values().flat_map(BTreeMap::values);
            entries.map(|entry| Arc::clone(&entry.resource)).collect()
        };
        let resources = entries(&self.read());
        if let Err(error) = copy::write(file, resources.iter().map(|resource| &**resource)) {
            tracing::warn!(
                %error,
                "copying the catalog to disk failed, a restart needs the API server until a copy succeeds"
            );
        }
    }
}

impl ResourceCache<Stream> {
    /// Every stream, with the pods that serve its shards.
    #[must_use]
    pub fn with_placements(&self) -> Vec<(Arc<CatalogStream>, Vec<ShardPlacement>)> {
        let read = self.read();
        let entries = read.iter().flat_map(|(namespace, by_name)| {
            by_name
                .values()
                .map(move |entry| (Arc::clone(&entry.value), placements(namespace, entry)))
        });
        entries.collect()
    }

    /// The streams whose spec demands encryption, but which have no data key under that master key yet: each with its
    /// namespace and the master key's id.
    #[must_use]
    pub fn without_data_key(&self) -> Vec<(String, Arc<CatalogStream>, String)> {
        let read = self.read();
        let entries = read.iter().flat_map(|(namespace, by_name)| {
            by_name.values().filter_map(move |entry| {
                let key_id = &entry.resource.spec.encryption.as_ref()?.key_id;
                let is_missing = entry.value.settings.encryption == Some(DataKey::NOT_CREATED);
                is_missing.then(|| (namespace.clone(), Arc::clone(&entry.value), key_id.clone()))
            })
        });
        entries.collect()
    }
}

/// Orders resources by their age. The uid decides between resources of the same second.
fn age(resource: &impl Resource) -> impl Ord {
    let metadata = resource.meta();
    (metadata.creation_timestamp.as_ref().map(|time| time.0), metadata.uid.clone())
}

fn placements(namespace: &str, entry: &Cached<Stream>) -> Vec<ShardPlacement> {
    let Some(status) = &entry.resource.status else {
        return Vec::new();
    };
    let stateful_set = status.stateful_set.clone().unwrap_or_default();
    let shards = entry.value.shards.shards().iter().zip(&status.shards);
    let placement = |(shard, status): (&model::Shard, &resources::StreamShard)| {
        let placed = entry.value.placements.get(&shard.id).into_iter().flat_map(|it| it.pods());
        let others = placed.filter(|pod| **pod != status.pod);
        ShardPlacement {
            namespace: namespace.to_owned(),
            stateful_set: stateful_set.clone(),
            pods: std::iter::once(&status.pod).chain(others).cloned().collect(),
            shard: shard.id,
        }
    };
    shards.map(placement).collect()
}

/// The resource, or `None` if it does not parse. A resource that does not parse does not affect the others.
fn parsed<K: CatalogResource>(guarded: DeserializeGuard<K>) -> Option<K> {
    match guarded.0 {
        Ok(resource) => Some(resource),
        Err(invalid) => {
            let (kind, name) = (K::kind(&()), invalid.metadata.name.unwrap_or_default());
            tracing::error!(%kind, name, error = invalid.error, "resource does not parse, ignoring it");
            None
        }
    }
}

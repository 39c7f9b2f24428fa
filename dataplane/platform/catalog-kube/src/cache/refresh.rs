//! Waits until a cache has what the API server has. A watch is a little behind, and clients take an error about a missing
//! resource as final.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use catalog::Stored;
use kube::api::ListParams;
use kube::core::DeserializeGuard;
use kube::{Api, ResourceExt};
use resource_catalog::CatalogResource;
use tokio::time::Instant;

use super::ResourceCache;

/// The pause between two lists of a namespace: at least this, and at least [`PAUSE_FACTOR`] times the duration of the last
/// list. All requests in between share the next list.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_FACTOR: u32 = 10;

/// The last comparison of each namespace.
#[derive(Default)]
pub(super) struct Comparisons(Mutex<HashMap<String, Arc<tokio::sync::Mutex<Comparison>>>>);

#[derive(Default)]
struct Comparison {
    /// The time at which the last one began, and its error.
    last: Option<(Instant, Result<(), String>)>,
    next: Option<Instant>,
}

impl Comparisons {
    fn of(&self, namespace: &str) -> Arc<tokio::sync::Mutex<Comparison>> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(all.entry(namespace.to_owned()).or_default())
    }
}

impl Comparison {
    async fn pause(&self) {
        if let Some(next) = self.next {
            tokio::time::sleep_until(next).await;
        }
    }
}

impl<K: CatalogResource> ResourceCache<K> {
    /// Waits until the cache has all resources that the namespace has now. Returns true if the cache has changed.
    ///
    /// # Errors
    /// The API server's error.
    pub(crate) async fn refresh(&self, namespace: &str) -> Result<bool, String> {
        let (asked, before) = (Instant::now(), *self.changes().borrow());
        let comparison = self.comparisons.of(namespace);
        let mut comparison = comparison.lock().await;
        let shared = comparison.last.clone().filter(|(began, _)| asked <= *began);
        match shared {
            Some((_, result)) => result?,
            None => {
                comparison.pause().await;
                let began = Instant::now();
                let result = self.compare(namespace, &mut comparison).await;
                comparison.last = Some((began, result.clone()));
                result?;
            }
        }
        Ok(before != *self.changes().borrow())
    }

    async fn compare(&self, namespace: &str, comparison: &mut Comparison) -> Result<(), String> {
        let api: Api<DeserializeGuard<K>> = Api::namespaced(self.client.clone(), namespace);
        loop {
            let began = Instant::now();
            let listed = api.list(&ListParams::default()).await;
            let now = Instant::now();
            comparison.next = Some(now + ((now - began) * PAUSE_FACTOR).max(PAUSE_MIN));
            let listed = listed.map_err(|error| error.to_string())?;
            let listed: Vec<K> = listed.items.into_iter().filter_map(|it| it.0.ok()).collect();
            if self.has_all(namespace, &listed) {
                return Ok(());
            }
            // The watch delivers the others soon, or they have been deleted.
            comparison.pause().await;
        }
    }

    /// True if the cache has these versions of all valid resources of a namespace, or newer ones.
    fn has_all(&self, namespace: &str, listed: &[K]) -> bool {
        let names: HashSet<String> = listed.iter().map(ResourceExt::name_any).collect();
        let read = self.read();
        let by_name = read.get(namespace);
        listed.iter().all(|resource| {
            let Ok(value) = resource.to_catalog() else { return true };
            let Some(entry) = by_name.and_then(|by_name| by_name.get(value.name())) else {
                return false;
            };
            let cached = entry.resource.name_any();
            match cached == resource.name_any() {
                true => value.version() <= entry.value.version(),
                // Another resource has the same name in the AWS API.
                false => names.contains(&cached),
            }
        })
    }
}

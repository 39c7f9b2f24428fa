//! Follows Kubernetes objects of which the gateway keeps only a part.

use std::collections::HashMap;
use std::fmt::Debug;
use std::pin::pin;
use std::time::Duration;

use anyhow::ensure;
use catalog_kube::WatchPause;
use futures_util::StreamExt;
use k8s_openapi::jiff::Timestamp;
use kube::runtime::WatchStreamExt;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Resource, ResourceExt};
use serde::de::DeserializeOwned;

/// The timeout for the first list.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// The kept parts by namespace and name of their object, with its creation time.
type Kept<T> = HashMap<(Option<String>, String), (Option<Timestamp>, T)>;

/// Starts a background task, and waits for the first complete list. After each change, `publish` gets the results of
/// `read` for all objects, the oldest first.
pub(super) async fn follow<K, T>(
    what: &'static str,
    (api, config): (Api<K>, watcher::Config),
    read: fn(&K) -> Option<T>,
    publish: impl Fn(Vec<&T>) + Send + 'static,
) -> anyhow::Result<()>
where
    K: Resource + Clone + Debug + DeserializeOwned + Send + 'static,
    T: Send + 'static,
{
    let (ready, mut is_ready) = tokio::sync::watch::channel(());
    let set = |kept: &mut Kept<T>, object: &K, part: Option<T>| {
        let name = (object.namespace(), object.name_any());
        match part {
            Some(part) => kept.insert(name, (object.creation_timestamp().map(|time| time.0), part)),
            None => kept.remove(&name),
        };
    };
    tokio::spawn(async move {
        let mut events = pin!(watcher::watcher(api, config).backoff(WatchPause::default()));
        let (mut kept, mut listed) = (Kept::new(), Kept::new());
        while let Some(event) = events.next().await {
            match &event {
                Ok(Event::Init) => listed.clear(),
                Ok(Event::InitApply(object)) => set(&mut listed, object, read(object)),
                Ok(Event::InitDone) => kept = std::mem::take(&mut listed),
                Ok(Event::Apply(object)) => set(&mut kept, object, read(object)),
                Ok(Event::Delete(object)) => set(&mut kept, object, None),
                Err(error) => tracing::warn!(%error, "watching {what} failed, retrying"),
            }
            if matches!(event, Ok(Event::InitDone | Event::Apply(_) | Event::Delete(_))) {
                publish(oldest_first(&kept));
                ready.send_replace(());
            }
        }
    });
    let listed = tokio::time::timeout(WAIT_MAX, is_ready.changed()).await;
    ensure!(matches!(listed, Ok(Ok(()))), "listing {what} failed or took longer than {WAIT_MAX:?}");
    Ok(())
}

fn oldest_first<T>(kept: &Kept<T>) -> Vec<&T> {
    let mut by_age: Vec<_> = kept.iter().collect();
    by_age.sort_by_key(|(name, (created, _))| (*created, *name));
    by_age.into_iter().map(|(_, (_, part))| part).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_gateways_order_objects_by_age_and_then_by_name() {
        let object = |(name, second): (&'static str, i64)| {
            ((None, name.to_owned()), (Timestamp::from_second(second).ok(), name))
        };
        let kept = [("a", 3), ("c", 2), ("b", 2), ("d", 1)].map(object).into();
        assert_eq!(oldest_first(&kept), [&"d", &"b", &"c", &"a"]);
    }
}

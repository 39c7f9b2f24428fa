//! Reports what a pod does in the status of its resources. Each pod writes only its own part.

use std::collections::HashMap;
use std::fmt::Debug;
use std::time::{Duration, Instant};

use k8s_openapi::NamespaceResourceScope;
use kube::api::{Patch, PatchParams};
use kube::{Api, Client, Resource};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// The shortest interval between two updates after a change of the state.
const CHANGE_INTERVAL: Duration = Duration::from_secs(2);
/// The shortest interval otherwise. The progress changes all the time, so it is reported less often.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);
/// The timeout for updating a status.
const UPDATE_MAX: Duration = Duration::from_secs(5);

/// Reports values of `S` in the status of resources of the kind `K`.
pub(super) struct StatusReporter<K, S> {
    api: Api<K>,
    pod: String,
    /// The time of the last update of each resource, and its status; `None` if the update failed.
    reported: HashMap<String, (Instant, Option<S>)>,
}

impl<K, S: PartialEq> StatusReporter<K, S>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
        + Clone
        + Debug
        + DeserializeOwned,
{
    pub(super) fn new(client: Client, namespace: &str, pod: &str) -> StatusReporter<K, S> {
        let api = Api::namespaced(client, namespace);
        StatusReporter { api, pod: pod.to_owned(), reported: HashMap::new() }
    }

    /// Drops the last reports of all other resources.
    pub(super) fn retain(&mut self, is_current: impl Fn(&str) -> bool) {
        self.reported.retain(|resource, _| is_current(resource));
    }

    /// Updates the status of a resource if it changed and the interval has passed. `state` is the part whose changes matter
    /// most. A failed update is repeated.
    pub(super) async fn report<T: PartialEq>(
        &mut self,
        resource: &str,
        status: S,
        state: impl Fn(&S) -> T,
        patch: Value,
    ) {
        if let Some((at, before)) = self.reported.get(resource) {
            let is_change = before.as_ref().is_none_or(|before| state(&status) != state(before));
            let pause = if is_change { CHANGE_INTERVAL } else { PROGRESS_INTERVAL };
            if before.as_ref() == Some(&status) || at.elapsed() < pause {
                return;
            }
        }
        let kind = K::kind(&());
        let patch = json!({
            "apiVersion": resources::API_VERSION,
            "kind": kind,
            "metadata": {"name": resource},
            "status": patch,
        });
        let params = PatchParams::apply(&self.pod).force();
        let patch = Patch::Apply(&patch);
        let patched = self.api.patch_status(resource, &params, &patch);
        let stored = match tokio::time::timeout(UPDATE_MAX, patched).await {
            Ok(Ok(_)) => Some(status),
            // The resource was deleted in the meantime.
            Ok(Err(kube::Error::Api(error))) if error.code == 404 => Some(status),
            Ok(Err(error)) => {
                tracing::warn!(%kind, resource, %error, "updating a status failed, will retry");
                None
            }
            Err(_) => {
                tracing::warn!(%kind, resource, "updating a status timed out, will retry");
                None
            }
        };
        self.reported.insert(resource.to_owned(), (Instant::now(), stored));
    }
}

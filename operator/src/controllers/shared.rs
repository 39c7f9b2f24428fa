//! The loop and the steps that the controllers have in common.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::api::{Api, Patch};
use kube::core::DeserializeGuard;
use kube::runtime::controller::{Action, Config, Controller, Error};
use kube::runtime::events::Recorder;
use kube::runtime::watcher;
use kube::{Client, Resource, ResourceExt};
use model::{Clock, SystemClock, UnixMillis};
use operator_core::manifests::Settings;
use operator_core::{ObjectChange, report_rejection};
use resource_rules::identity::Identified;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::execute::{self, ExecuteError};
use crate::metrics::{KindLabels, Metrics, Outcome, ReconcileLabels, ReconciledKind};
use crate::observe::{Caches, read};
use crate::trash::Trash;
use crate::trust::Trust;
use crate::trust::endpoint::EndpointTrust;

const CONCURRENCY: u16 = 8;
/// Changes within this time cause one reconcile. By then, the local copies have them too.
const DEBOUNCE: Duration = Duration::from_millis(50);
pub(super) const CONFLICT_PAUSE: Duration = Duration::from_millis(50);
const FAILURE_PAUSE: Duration = Duration::from_secs(5);
/// The time limit of one reconcile.
const RECONCILE_MAX: Duration = Duration::from_secs(60);

/// The next step for a resource, and what its reconcile did.
pub(super) type Reconciled = Result<(Action, Outcome), ExecuteError>;

/// A custom resource that the operator reads and writes.
pub(super) trait Kind:
    Resource<DynamicType = (), Scope = NamespaceResourceScope>
    + Clone
    + Debug
    + DeserializeOwned
    + Serialize
    + Send
    + Sync
    + 'static
{
    const LABEL: ReconciledKind;
}

/// The work of a controller on one resource.
pub(super) trait Reconciler: Send + Sync + 'static {
    type Resource: Kind;
    /// False for a controller that also works while the definition of Streams is missing.
    const USES_CACHES: bool = true;

    fn reconcile(
        &self,
        parts: &ControllerParts,
        resource: &Self::Resource,
    ) -> impl Future<Output = Reconciled> + Send;
}

/// The parts that a controller uses.
#[derive(Clone)]
pub(crate) struct ControllerParts {
    pub(crate) client: Client,
    pub(crate) caches: Arc<Caches>,
    pub(crate) settings: Settings,
    pub(crate) trash: Trash,
    pub(crate) trust: Arc<Trust>,
    pub(crate) endpoint: Arc<EndpointTrust>,
    pub(crate) metrics: Metrics,
    pub(crate) recorder: Recorder,
}

impl ControllerParts {
    /// A controller that watches the resources of a kind.
    pub(super) fn controller<K: Kind>(&self) -> Controller<DeserializeGuard<K>> {
        Controller::new(Api::all(self.client.clone()), watcher::Config::default())
    }

    /// Reconciles until a watch ends.
    pub(super) async fn run<R: Reconciler>(
        self,
        controller: Controller<DeserializeGuard<R::Resource>>,
        reconciler: R,
    ) {
        let reconcile = |guarded: Arc<DeserializeGuard<R::Resource>>,
                         context: Arc<(ControllerParts, R)>| async move {
            let (parts, reconciler) = &*context;
            if R::USES_CACHES {
                parts.caches.filled().await;
            }
            parts.reconcile(&guarded, |resource| reconciler.reconcile(parts, resource)).await
        };
        controller
            .with_config(Config::default().concurrency(CONCURRENCY).debounce(DEBOUNCE))
            .run(
                reconcile,
                |guarded, error, _| after_error(&guarded, error),
                Arc::new((self, reconciler)),
            )
            .for_each(|result| async { log_watch_error(R::Resource::LABEL, result.err()) })
            .await;
    }

    pub(super) fn api<K: Kind>(&self, resource: &K) -> Api<K> {
        Api::namespaced(self.client.clone(), &resource.namespace().unwrap_or_default())
    }

    pub(super) fn count_write(&self, kind: ReconciledKind) {
        self.metrics.writes.get_or_create(&KindLabels { kind }).inc();
    }

    /// Runs `reconcile` for a resource that this version can parse, and reports the others. Counts the result.
    pub(super) async fn reconcile<'a, K: Kind, F: Future<Output = Reconciled>>(
        &self,
        guarded: &'a DeserializeGuard<K>,
        reconcile: impl FnOnce(&'a K) -> F,
    ) -> Result<Action, ExecuteError> {
        let (kind, started) = (K::LABEL, Instant::now());
        let result = match &guarded.0 {
            Ok(resource) => {
                let result = tokio::time::timeout(RECONCILE_MAX, reconcile(resource)).await;
                result.unwrap_or(Err(ExecuteError::TooLong))
            }
            Err(unreadable) => {
                let (namespace, name) = (guarded.namespace(), guarded.name_any());
                tracing::warn!(
                    ?kind,
                    namespace,
                    name,
                    error = unreadable.error,
                    "cannot parse a resource, ignoring it"
                );
                let (error, now) = (&unreadable.error, SystemClock.now());
                let reported =
                    execute::report_unreadable(&self.client, &self.recorder, guarded, error, now);
                reported.await.map(|is_written| {
                    is_written.then(|| self.count_write(kind));
                    (Action::await_change(), Outcome::Unreadable)
                })
            }
        };
        let outcome = match &result {
            Ok((_, outcome)) => *outcome,
            Err(error) if error.is_conflict() => Outcome::Conflict,
            Err(_) => Outcome::Failed,
        };
        self.metrics.reconciles.get_or_create(&ReconcileLabels { kind, outcome }).inc();
        let seconds = started.elapsed().as_secs_f64();
        self.metrics.reconcile_seconds.get_or_create(&KindLabels { kind }).observe(seconds);
        result.map(|(action, _)| action)
    }

    /// The local copies contain only objects with the operator's labels, so others are read from the API server. So is the
    /// StatefulSet, because its watch can trigger a reconcile before the local copy is updated.
    pub(super) async fn child(
        &self,
        namespace: &str,
        kind: &str,
        name: &str,
    ) -> Result<Option<Value>, ExecuteError> {
        let cached = self.caches.child(kind, namespace, name).filter(|_| kind != "StatefulSet");
        if cached.is_some() {
            return Ok(cached);
        }
        read(&self.client, namespace, kind, name).await.map_err(ExecuteError::List)
    }

    /// Applies changes. If the API server rejects one, it is removed with all later ones, and the decided conditions report
    /// that.
    pub(super) async fn apply(
        &self,
        kind: ReconciledKind,
        changes: &mut Vec<ObjectChange>,
        (before, decided): (&[Condition], &mut Vec<Condition>),
        now: UnixMillis,
    ) -> Result<(), ExecuteError> {
        for at in 0..changes.len() {
            let change = &changes[at];
            let namespace = change.object["metadata"]["namespace"].as_str();
            tracing::info!(?kind, namespace, reason = change.reason, "applying an object");
            if let Err(error) = execute::apply(&self.client, change).await {
                report_rejection(before, decided, error.refusal().ok_or(error)?, now);
                changes.truncate(at);
                break;
            }
            self.count_write(kind);
        }
        Ok(())
    }

    /// Merges a patch into the status of a resource. Does nothing without a patch.
    pub(super) async fn patch_status<K: Kind>(
        &self,
        resource: &K,
        patch: Option<&Value>,
    ) -> Result<(), ExecuteError> {
        let Some(patch) = patch else { return Ok(()) };
        let (params, patch) = (execute::params(), Patch::Merge(patch));
        let patched = self.api(resource).patch_status(&resource.name_any(), &params, &patch).await;
        patched.map_err(ExecuteError::Status)?;
        self.count_write(K::LABEL);
        Ok(())
    }

    /// Stores the identity of a resource in its status or its annotation. Returns the changed resource.
    pub(super) async fn identify<K: Kind + Identified>(
        &self,
        resource: &K,
    ) -> Result<Option<K>, ExecuteError> {
        let api = self.api(resource);
        let changed = if let Some(uid) = resource.missing_restored_uid() {
            let metadata = json!({"resourceVersion": resource.resource_version()});
            let patch = Patch::Merge(json!({"metadata": metadata, "status": {"restoredUid": uid}}));
            api.patch_status(&resource.name_any(), &execute::params(), &patch)
                .await
                .map_err(ExecuteError::Status)?
        } else if let Some(identity) = resource.missing_identity() {
            execute::set_identity(&api, resource, &identity).await?
        } else {
            return Ok(None);
        };
        self.count_write(K::LABEL);
        Ok(Some(changed))
    }

    /// Adds or removes the finalizer. After it is added, the next reconcile continues at once.
    pub(super) async fn set_finalizer<K: Kind>(&self, resource: &K, is_wanted: bool) -> Reconciled {
        execute::set_finalizer(&self.api(resource), resource, is_wanted, (None, None)).await?;
        self.count_write(K::LABEL);
        let action =
            if is_wanted { Action::requeue(Duration::ZERO) } else { Action::await_change() };
        Ok((action, Outcome::Changed))
    }
}

/// Logs failures of a watch. Those of reconciles have been logged before.
pub(super) fn log_watch_error(
    kind: ReconciledKind,
    error: Option<Error<ExecuteError, watcher::Error>>,
) {
    match error {
        Some(Error::QueueError(error)) => {
            tracing::warn!(?kind, %error, "a watch failed, restarting it")
        }
        Some(error @ Error::RunnerError(_)) => tracing::warn!(?kind, %error, "a controller failed"),
        Some(Error::ReconcilerFailed(..) | Error::ObjectNotFound(_)) | None => {}
    }
}

/// The next step after an error.
fn after_error<K: Kind>(resource: &DeserializeGuard<K>, error: &ExecuteError) -> Action {
    if error.is_conflict() {
        return Action::requeue(CONFLICT_PAUSE);
    }
    if error.is_gone() {
        return Action::await_change();
    }
    let (namespace, name) = (resource.namespace(), resource.name_any());
    let source = std::error::Error::source(error).map(ToString::to_string);
    tracing::warn!(kind = ?K::LABEL, namespace, name, %error, source, "reconciling a resource failed, will retry");
    Action::requeue(FAILURE_PAUSE)
}

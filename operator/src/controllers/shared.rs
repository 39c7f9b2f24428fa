//! The steps that the controllers of DeliveryStreams and of AnalyticsApps have in common.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, OwnerReference};
use kube::api::{Api, Patch};
use kube::core::DeserializeGuard;
use kube::runtime::controller::Action;
use kube::runtime::events::Recorder;
use kube::{Client, Resource, ResourceExt};
use model::{Clock, SystemClock, UnixMillis};
use operator_core::labels::PodRole;
use operator_core::manifests::Settings;
use operator_core::{ObjectChange, report_rejection};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::Instant;

use crate::execute::{self, ExecuteError};
use crate::metrics::{KindLabels, Metrics, Outcome, ReconcileLabels, ReconciledKind};
use crate::observe::{Caches, child_names, read};
use crate::trust::Trust;

const CONFLICT_PAUSE: Duration = Duration::from_millis(50);
const FAILURE_PAUSE: Duration = Duration::from_secs(5);
/// The time limit of one reconcile.
const RECONCILE_MAX: Duration = Duration::from_secs(60);

/// The parts that a controller uses.
pub(crate) struct ControllerParts {
    pub(crate) client: Client,
    pub(crate) caches: Arc<Caches>,
    pub(crate) settings: Settings,
    pub(crate) trust: Arc<Trust>,
    pub(crate) metrics: Metrics,
    pub(crate) recorder: Recorder,
}

/// The pods of a resource, which other resources can share.
pub(super) struct PodSet<'a> {
    pub(super) role: PodRole,
    pub(super) name: &'a str,
    pub(super) namespace: &'a str,
    pub(super) owners: Vec<OwnerReference>,
}

impl ControllerParts {
    pub(super) fn count_write(&self, kind: ReconciledKind) {
        self.metrics.writes.get_or_create(&KindLabels { kind }).inc();
    }

    /// Runs `reconcile` for a resource that this version can parse, and reports the others. Counts the result.
    pub(super) async fn reconcile<K>(
        &self,
        kind: ReconciledKind,
        guarded: &DeserializeGuard<K>,
        reconcile: impl AsyncFnOnce(&K) -> Result<(Action, Outcome), ExecuteError>,
    ) -> Result<Action, ExecuteError>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    {
        let started = Instant::now();
        let result = match &guarded.0 {
            Ok(resource) => {
                let result = tokio::time::timeout(RECONCILE_MAX, reconcile(resource)).await;
                result.unwrap_or(Err(ExecuteError::TooLong))
            }
            Err(unreadable) => {
                let name = guarded.name_any();
                tracing::warn!(
                    ?kind,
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

    /// The existing objects of a StatefulSet, by kind, including its Secret.
    pub(super) async fn children(
        &self,
        namespace: &str,
        set: &str,
    ) -> Result<BTreeMap<&'static str, Value>, ExecuteError> {
        let lookups = child_names(set).map(|(kind, name)| async move {
            let object = self.child(namespace, kind, &name).await?;
            Ok::<_, ExecuteError>(object.map(|object| (kind, object)))
        });
        Ok(try_join_all(lookups).await?.into_iter().flatten().collect())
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

    /// Adds the Secret of the pods to `changes`, if it has to be written.
    pub(super) fn add_secret(
        &self,
        set: PodSet<'_>,
        secret: Option<&Value>,
        changes: &mut Vec<ObjectChange>,
        now: UnixMillis,
    ) -> Result<(), ExecuteError> {
        let PodSet { role, name, namespace, owners } = set;
        if !owners.is_empty() {
            let material = self.trust.material();
            let secret = material.node_secret(role, name, namespace, owners, secret, now)?;
            // The Secret is applied first, so that the pods find it when they start.
            changes.splice(..0, secret);
        }
        Ok(())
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
    pub(super) async fn patch_status<K>(
        &self,
        kind: ReconciledKind,
        resource: &K,
        patch: Option<&Value>,
    ) -> Result<(), ExecuteError>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
            + Clone
            + Debug
            + DeserializeOwned,
    {
        let Some(patch) = patch else { return Ok(()) };
        let namespace = resource.namespace().unwrap_or_default();
        let api: Api<K> = Api::namespaced(self.client.clone(), &namespace);
        let (params, patch) = (execute::params(), Patch::Merge(patch));
        let patched = api.patch_status(&resource.name_any(), &params, &patch).await;
        patched.map_err(ExecuteError::Status)?;
        self.count_write(kind);
        Ok(())
    }
}

/// The next step after an error.
pub(super) fn after_error<K: Resource>(
    kind: ReconciledKind,
    resource: &K,
    error: &ExecuteError,
) -> Action {
    if error.is_conflict() {
        return Action::requeue(CONFLICT_PAUSE);
    }
    if error.is_gone() {
        return Action::await_change();
    }
    let (namespace, name) = (resource.namespace(), resource.name_any());
    let source = std::error::Error::source(error).map(ToString::to_string);
    tracing::warn!(?kind, namespace, name, %error, source, "reconciling a resource failed, will retry");
    Action::requeue(FAILURE_PAUSE)
}

//! Reconciles AnalyticsApps of runtime Flink.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, ListParams, Patch};
use kube::core::DeserializeGuard;
use kube::runtime::controller::Action;
use model::{Clock, SystemClock};
use operator_core::manifests::Settings;
use operator_core::{
    FlinkChildren, FlinkObserved, JobObserved, LoadHistory, NamedStream, Workload, autoscales,
    choose_parallelism, decide_flink, flink_config_maps, flink_job_record, is_ours,
};
use resource_rules::names;
use resources::analytics_app::ChosenParallelism;
use resources::{AnalyticsApp, DeliveryStream};
use serde_json::json;

use super::shared::{ControllerParts, Reconciled};
use crate::events;
use crate::execute::{self, ExecuteError};
use crate::flink_keys::{bucket_key, program_keys};
use crate::job_manager::Job;
use crate::metrics::{Outcome, ReconciledKind};

const KIND: ReconciledKind = ReconciledKind::AnalyticsApp;

/// `sql_set` is a StatefulSet that only this application has used, with runtime SQL.
pub(super) async fn reconcile(
    app: &AnalyticsApp,
    parts: &ControllerParts,
    namesake: Option<String>,
    sql_set: Option<&str>,
    loads: &LoadHistories,
) -> Reconciled {
    let (now, namespace, name) =
        (SystemClock.now(), app.namespace().unwrap_or_default(), names::flink_set(app));
    let mut children = children(app, parts, &namespace, &name).await?;
    if let Some(set) = sql_set {
        children.sql_set = parts.child(&namespace, "StatefulSet", set).await?;
    }
    let bucket = match &parts.settings.flink_storage {
        Some(storage) => bucket_key(&parts.client, storage, &namespace).await,
        None => Ok(None),
    };
    let secret = children.shared.get("Secret");
    let keys = program_keys(secret, bucket.map_err(ExecuteError::List)?);
    let sets = [&children.job_manager, &children.task_manager, &children.sql_set];
    let pods = u32::try_from(sets.iter().filter(|set| set.is_some()).count()).unwrap_or_default();
    let job = Job::of(app, secret);
    let flink = app.status.as_ref().and_then(|status| status.flink.as_ref());
    let trigger = flink.and_then(|flink| flink.pending_snapshot.as_ref());
    let trigger = trigger.map(|pending| pending.trigger.as_str());
    let mut observed = match job.as_ref().filter(|_| children.job_manager.is_some()) {
        Some(job) => job.observe(trigger, pods).await,
        None => FlinkObserved { pods, ..FlinkObserved::default() },
    };
    if let Some(found) = &mut observed.job
        && found.state.is_empty()
        && let Some(record) = flink_job_record(app)
    {
        let records: Api<ConfigMap> = Api::namespaced(parts.client.clone(), &namespace);
        if records.get_opt(&record).await.map_err(ExecuteError::List)?.is_none() {
            // A JobManager that starts after the end of its job does not know the job any more.
            found.state = JobObserved::ENDED.to_owned();
        }
    }
    let flink_sets = children.job_manager.iter().chain(&children.task_manager);
    observed.restarts = flink_sets.map(|set| parts.caches.restarts(set)).max().unwrap_or(0);
    // A job that starts again or has ended has no load.
    let is_running = observed.job.as_ref().is_some_and(JobObserved::is_running);
    if let Some(job) = job.as_ref().filter(|_| autoscales(app) && is_running) {
        observed.parallelism = loads.choose(app, job, parts).await;
    }
    if app.spec.flink.as_ref().is_some_and(|flink| flink.streams.is_some()) {
        observed.streams = streams(parts, &namespace).await?;
    }
    let settings = &Settings { endpoint_ca: parts.endpoint.authority(), ..parts.settings.clone() };
    let mut decided =
        decide_flink(app, namesake.as_deref(), &keys, settings, &children, &observed, now);
    let conditions = (app.conditions(), &mut decided.status.conditions);
    parts.apply(KIND, &mut decided.changes, conditions, now).await?;
    let stateful_sets: Api<StatefulSet> = Api::namespaced(parts.client.clone(), &namespace);
    for set in &decided.removals {
        // In the foreground: it exists until its pods are gone.
        execute::unless_gone(stateful_sets.delete(set, &DeleteParams::foreground()).await)?;
    }
    let patch = app.status_patch(&decided.status);
    parts.patch_status(app, patch.as_ref()).await?;
    if let Some((job, request)) = job.as_ref().zip(decided.request.as_ref()) {
        // The next reconcile sees whether Flink has received it.
        if let Err(error) = job.send(request).await {
            tracing::warn!(set = name, namespace, "a request to the JobManager failed: {error:#}");
        }
    }
    if decided.status.flink.as_ref() != flink {
        own_config_maps(app, parts, &namespace).await;
    }
    let mut notes: Vec<_> = events::of_changes(&decided.changes).into_iter().collect();
    notes.extend(events::of_conditions(app.conditions(), &decided.status.conditions));
    events::publish(&parts.recorder, app, notes).await;
    let is_changed = patch.is_some() || !decided.changes.is_empty();
    let outcome = if is_changed { Outcome::Changed } else { Outcome::Unchanged };
    Ok((Action::requeue(decided.next), outcome))
}

/// Deletes the StatefulSets of an application that has returned to runtime SQL.
pub(super) async fn remove_pods(
    app: &AnalyticsApp,
    parts: &ControllerParts,
) -> Result<(), ExecuteError> {
    let namespace = app.namespace().unwrap_or_default();
    let stateful_sets: Api<StatefulSet> = Api::namespaced(parts.client.clone(), &namespace);
    for set in [names::job_manager_set(app), names::task_manager_set(app)] {
        let live = parts.child(&namespace, "StatefulSet", &set).await?;
        if live.is_some_and(|live| is_ours(&live, &names::flink_set(app), &[&app.metadata])) {
            execute::unless_gone(stateful_sets.delete(&set, &DeleteParams::foreground()).await)?;
        }
    }
    Ok(())
}

/// The recent load of applications with autoscaling, by their uids.
#[derive(Default)]
pub(super) struct LoadHistories(Mutex<HashMap<String, LoadHistory>>);

impl LoadHistories {
    /// Chooses another parallelism if the load of an application needs it.
    async fn choose(
        &self,
        app: &AnalyticsApp,
        job: &Job,
        parts: &ControllerParts,
    ) -> Option<ChosenParallelism> {
        let (mut load, streams) = match job.load().await {
            Ok(load) => load,
            Err(error) => {
                tracing::debug!(host = job.host, "reading the load of a job failed: {error:#}");
                return None;
            }
        };
        let namespace = app.namespace();
        let shards = streams.iter().map(|(name, shards)| {
            // Flink replaces dots in names.
            let stream = parts.caches.streams.find(|stream| {
                stream.namespace() == namespace
                    && stream.0.as_ref().is_ok_and(|it| it.stream_name().replace('.', "_") == *name)
            });
            let stream = stream.and_then(|stream| stream.0.as_ref().ok()?.status.clone());
            let reported = u32::try_from(shards.len()).unwrap_or(u32::MAX);
            stream.and_then(|status| status.open_shard_count).unwrap_or(reported)
        });
        load.shards = shards.reduce(u32::saturating_add);
        let uid = app.metadata.uid.clone().unwrap_or_default();
        let mut histories = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let history = histories.entry(uid).or_default();
        let chosen = choose_parallelism(app, history, &load, SystemClock.now())?;
        let (parallelism, name) = (chosen.parallelism, app.name_any());
        tracing::info!(name, namespace, parallelism, ?load, "autoscaling changes the parallelism");
        Some(chosen)
    }

    pub(super) fn forget(&self, app: &AnalyticsApp) {
        let uid = app.metadata.uid.as_deref().unwrap_or_default();
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(uid);
    }
}

/// The streams and delivery streams of a namespace.
async fn streams(
    parts: &ControllerParts,
    namespace: &str,
) -> Result<Vec<NamedStream>, ExecuteError> {
    let all = parts.caches.streams.state();
    let ours = all.iter().filter(|stream| stream.namespace().as_deref() == Some(namespace));
    let ours = ours.filter_map(|stream| stream.0.as_ref().ok()).map(|stream| NamedStream {
        is_delivery_stream: false,
        name: stream.stream_name().to_owned(),
        resource: stream.name_any(),
    });
    let deliveries: Api<DeserializeGuard<DeliveryStream>> =
        Api::namespaced(parts.client.clone(), namespace);
    let deliveries = deliveries.list(&ListParams::default()).await.map_err(ExecuteError::List)?;
    let deliveries = deliveries.items.into_iter().filter_map(|stream| stream.0.ok());
    let deliveries = deliveries.map(|stream| NamedStream {
        is_delivery_stream: true,
        name: stream.delivery_stream_name().to_owned(),
        resource: stream.name_any(),
    });
    Ok(ours.chain(deliveries).collect())
}

async fn children(
    app: &AnalyticsApp,
    parts: &ControllerParts,
    namespace: &str,
    name: &str,
) -> Result<FlinkChildren, ExecuteError> {
    let mut children = FlinkChildren::default();
    for kind in ["ServiceAccount", "Role", "RoleBinding", "Secret", "Service", "NetworkPolicy"] {
        let child = parts.child(namespace, kind, name).await?;
        children.shared.extend(child.map(|child| (kind, child)));
    }
    let set = async |name: &str| parts.child(namespace, "StatefulSet", name).await;
    children.job_manager = set(&names::job_manager_set(app)).await?;
    children.task_manager = set(&names::task_manager_set(app)).await?;
    let sets = [&children.job_manager, &children.task_manager];
    children.obstacles = sets.iter().flat_map(|set| parts.caches.obstacles(set.as_ref())).collect();
    Ok(children)
}

/// Lets Kubernetes delete the ConfigMaps that Flink has created together with the application.
async fn own_config_maps(app: &AnalyticsApp, parts: &ControllerParts, namespace: &str) {
    let api: Api<ConfigMap> = Api::namespaced(parts.client.clone(), namespace);
    let owner = json!({"metadata": {"ownerReferences": [{
        "apiVersion": resources::API_VERSION,
        "kind": "AnalyticsApp",
        "name": app.name_any(),
        "uid": app.metadata.uid,
    }]}});
    for name in flink_config_maps(app) {
        // Flink may not have created it yet.
        let _ = api.patch(&name, &execute::params(), &Patch::Merge(&owner)).await;
    }
}

//! The controller of AnalyticsApps.

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Preconditions};
use kube::core::DeserializeGuard;
use kube::runtime::reflector::Store;
use operator_core::{adopt_claim, has_outdated_claim_template};
use resource_rules::identity::Identified;
use resource_rules::names;
use resource_rules::tiered_storage::has_state_to_erase;
use resources::AnalyticsApp;
use resources::analytics_app::Runtime;

use super::flink::{self, LoadHistories};
use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use super::workload;
use crate::execute::{self, ExecuteError};
use crate::metrics::ReconciledKind;
use crate::observe::claim_name;

impl Kind for AnalyticsApp {
    const LABEL: ReconciledKind = ReconciledKind::AnalyticsApp;
}

struct Applications {
    all: Store<DeserializeGuard<AnalyticsApp>>,
    loads: LoadHistories,
}

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let controller = workload::controller(&parts, "analytics,flink-jobmanager,flink-taskmanager");
    let applications = Applications { all: controller.store(), loads: LoadHistories::default() };
    parts.run(controller, applications).await;
}

impl Reconciler for Applications {
    type Resource = AnalyticsApp;

    async fn reconcile(&self, parts: &ControllerParts, app: &AnalyticsApp) -> Reconciled {
        if app.metadata.deletion_timestamp.is_some() {
            self.loads.forget(app);
        }
        let has_objects = has_state_to_erase(&app.spec, parts.settings.tiered_storage.as_ref());
        if let Some(ended) = parts.guard(app, has_objects).await? {
            return Ok(ended);
        }
        if app.spec.runtime == Runtime::Flink {
            let others = workload::observe_others(app, &self.all);
            let sql_set = app.status.as_ref().and_then(|status| status.stateful_set.as_deref());
            let sql_set = sql_set.filter(|_| others.members.is_empty());
            return flink::reconcile(app, parts, others.namesake, sql_set, &self.loads).await;
        }
        // The status names the StatefulSet again when the deletion of these pods has begun.
        if app.status.as_ref().is_some_and(|it| it.flink.is_some() && it.stateful_set.is_none()) {
            flink::remove_pods(app, parts).await?;
        }
        if app.restored_uid().is_some() && app.spec.pool.is_none() {
            adopt_volume(parts, app).await?;
        }
        workload::reconcile(parts, app, &self.all, None).await
    }
}

/// Lets the volume of a restored application end with the application.
async fn adopt_volume(parts: &ControllerParts, app: &AnalyticsApp) -> Result<(), ExecuteError> {
    let (namespace, name) = (app.namespace().unwrap_or_default(), names::analytics_set(app));
    let claim =
        parts.caches.child("PersistentVolumeClaim", &namespace, &claim_name(&names::pod(&name, 0)));
    if let Some(change) = claim.and_then(|claim| adopt_claim(app, &claim)) {
        execute::apply(&parts.client, &change).await?;
    }
    let set = parts.caches.child("StatefulSet", &namespace, &name);
    if let Some(set) = set.filter(|set| has_outdated_claim_template(app, set)) {
        // The pod stays, and the next StatefulSet takes it over.
        let uid = set["metadata"]["uid"].as_str().map(str::to_owned);
        let preconditions = Some(Preconditions { uid, ..Preconditions::default() });
        let sets: Api<StatefulSet> = Api::namespaced(parts.client.clone(), &namespace);
        execute::unless_gone(
            sets.delete(&name, &DeleteParams { preconditions, ..DeleteParams::orphan() }).await,
        )?;
    }
    Ok(())
}

//! The controller of AnalyticsApps.

use kube::core::DeserializeGuard;
use kube::runtime::controller::Action;
use kube::runtime::reflector::Store;
use resources::AnalyticsApp;
use resources::analytics_app::Runtime;

use super::flink::{self, LoadHistories};
use super::shared::{ControllerParts, Kind, Reconciled, Reconciler};
use super::workload;
use crate::metrics::{Outcome, ReconciledKind};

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
            return Ok((Action::await_change(), Outcome::Unchanged));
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
        workload::reconcile(parts, app, &self.all, None).await
    }
}

//! The controller of AnalyticsApps: it observes an application, decides on changes, applies them, and reports the status.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use kube::api::Api;
use kube::core::DeserializeGuard;
use kube::runtime::controller::{Action, Config, Controller, Error};
use kube::runtime::reflector::Store;
use kube::runtime::watcher;
use model::{Clock, SystemClock};
use operator_core::labels::PodRole;
use operator_core::{
    ApplicationObserved, application_conditions, application_members, application_namesake,
    application_status_patch, decide_application,
};
use resource_rules::names;
use resources::AnalyticsApp;
use resources::analytics_app::Runtime;

use super::flink::{self, LoadHistories};
use super::shared::{ControllerParts, PodSet, after_error};
use crate::events;
use crate::execute::ExecuteError;
use crate::metrics::{Outcome, ReconciledKind};

const CONCURRENCY: u16 = 8;
/// Changes within this time cause one reconcile. By then, the local copies have them too.
const DEBOUNCE: Duration = Duration::from_millis(50);
const KIND: ReconciledKind = ReconciledKind::AnalyticsApp;

type Guarded = DeserializeGuard<AnalyticsApp>;

struct Context {
    parts: ControllerParts,
    all: Store<Guarded>,
    loads: LoadHistories,
}

/// Reconciles until a watch ends.
pub(crate) async fn run(parts: ControllerParts) {
    let api: Api<Guarded> = Api::all(parts.client.clone());
    let sets: Api<StatefulSet> = Api::all(parts.client.clone());
    let controller = Controller::new(api, watcher::Config::default());
    let context =
        Arc::new(Context { all: controller.store(), parts, loads: LoadHistories::default() });
    let ours = watcher::Config::default().labels(
        "app.kubernetes.io/name=leat,app.kubernetes.io/component in (analytics,flink-jobmanager,flink-taskmanager)",
    );
    controller
        .with_config(Config::default().concurrency(CONCURRENCY).debounce(DEBOUNCE))
        .owns(sets, ours)
        .run(
            |app, context: Arc<Context>| async move {
                context.parts.caches.filled().await;
                let reconcile = async |app: &AnalyticsApp| reconcile(app, &context).await;
                context.parts.reconcile(KIND, &app, reconcile).await
            },
            |app, error, _| after_error(KIND, &*app, error),
            context,
        )
        .for_each(|result| async {
            if let Err(Error::QueueError(error)) = result {
                tracing::warn!(%error, "the watch of AnalyticsApps failed, restarting it");
            }
        })
        .await;
}

async fn reconcile(app: &AnalyticsApp, ctx: &Context) -> Result<(Action, Outcome), ExecuteError> {
    if app.metadata.deletion_timestamp.is_some() {
        ctx.loads.forget(app);
        return Ok((Action::await_change(), Outcome::Unchanged));
    }
    let (now, parts) = (SystemClock.now(), &ctx.parts);
    let (namespace, name) = (app.namespace().unwrap_or_default(), names::analytics_set(app));
    let all = ctx.all.state();
    let readable = all.iter().filter_map(|guarded| guarded.0.as_ref().ok());
    let namesake = application_namesake(app, readable.clone());
    let members = application_members(app, readable);
    if app.spec.runtime == Runtime::Flink {
        let sql_set = app.status.as_ref().and_then(|status| status.stateful_set.as_deref());
        let sql_set = sql_set.filter(|_| members.len() == 1);
        return flink::reconcile(app, parts, namesake, sql_set, &ctx.loads).await;
    }
    // The status names the StatefulSet again when the deletion of these pods has begun.
    if app.status.as_ref().is_some_and(|it| it.flink.is_some() && it.stateful_set.is_none()) {
        flink::remove_pods(app, parts).await?;
    }
    let children = parts.children(&namespace, &name).await?;
    let obstacles = parts.caches.obstacles(children.get("StatefulSet"));
    let observed = ApplicationObserved { children, obstacles, members, namesake };
    let mut decided = decide_application(app, &parts.settings, &observed, now);
    let set = PodSet {
        role: PodRole::Analytics,
        name: &name,
        namespace: &namespace,
        owners: decided.owners,
    };
    let secret = observed.children.get("Secret");
    parts.add_secret(set, secret, &mut decided.changes, now)?;
    let conditions = (application_conditions(app), &mut decided.status.conditions);
    parts.apply(KIND, &mut decided.changes, conditions, now).await?;
    let mut notes: Vec<_> = events::of_changes(&decided.changes).into_iter().collect();
    notes.extend(events::of_conditions(application_conditions(app), &decided.status.conditions));
    let patch = application_status_patch(app, &decided.status);
    let is_changed = patch.is_some() || !decided.changes.is_empty();
    parts.patch_status(KIND, app, patch.as_ref()).await?;
    events::publish(&parts.recorder, app, notes).await;
    let outcome = if is_changed { Outcome::Changed } else { Outcome::Unchanged };
    Ok((Action::requeue(decided.next), outcome))
}

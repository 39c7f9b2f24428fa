//! Decides how to bring an AnalyticsApp to its desired state, and what its status reports: a pure function of the observed
//! state.
//!
//! An application of runtime SQL runs in the pod of a StatefulSet in role `analytics`. The pod reads the application from the
//! resource itself, so a change of it restarts no pod.

use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, OwnerReference};
use model::UnixMillis;
use resource_rules::{
    application_version, application_version_hash, config_map_names, names, secret_names,
    validate_analytics_app,
};
use resources::AnalyticsApp;
use resources::analytics_app::{AnalyticsAppStatus, AppState, FlinkStatus, Runtime};
use resources::conditions::{ConditionState, reasons, types};
use serde_json::{Value, json};

use crate::labels::PodRole;
use crate::manifests::{NodeSet, Settings, manifests, scheduling};
use crate::obstacles::Obstacles;
use crate::pod_owners::{Children, foreign_object, owner};
use crate::pod_states::{Pods, is_current};
use crate::status::{
    accepted, degraded, invalid, not_ready, report, report_refusal, state, time, unconfirmed,
};
use crate::stream::{ObjectChange, differing};

/// The pause before the next check of an application that is not in its desired state. A change of its objects triggers a
/// check at once.
const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// The interval between checks of an application in its desired state, which renew certificates.
const LOOK_PAUSE: Duration = Duration::from_secs(60);
const VOLUME_SIZE: &str = "1Gi";

/// The observed state of an application in the cluster.
#[derive(Clone, Debug, Default)]
pub struct ApplicationObserved {
    /// The existing objects of the StatefulSet, by kind, including its Secret.
    pub children: Children,
    /// Why pods of the StatefulSet do not run.
    pub obstacles: Obstacles,
    /// All applications of the same pod, including this one.
    pub members: Vec<AnalyticsApp>,
    /// An older application in the namespace with the same name in the AWS API.
    pub namesake: Option<String>,
}

/// The next changes for an application.
#[derive(Clone, Debug, PartialEq)]
pub struct ApplicationDecision {
    /// Objects to apply, in this order.
    pub changes: Vec<ObjectChange>,
    /// The owners of all objects for the pod, also of their Secret. Empty when the Secret must not be written.
    pub owners: Vec<OwnerReference>,
    /// The new status.
    pub status: AnalyticsAppStatus,
    /// The time until the next check, unless a change triggers one before.
    pub next: Duration,
}

/// The applications that run in the same pod as this one.
pub fn application_members<'a>(
    app: &AnalyticsApp,
    all: impl Iterator<Item = &'a AnalyticsApp>,
) -> Vec<AnalyticsApp> {
    let set = names::analytics_set(app);
    let mut members: Vec<AnalyticsApp> = all
        .filter(|other| other.metadata.namespace == app.metadata.namespace)
        .filter(|other| other.spec.runtime == Runtime::Sql && names::analytics_set(other) == set)
        .filter(|other| other.metadata.uid != app.metadata.uid)
        .filter(|other| other.metadata.deletion_timestamp.is_none())
        .cloned()
        .collect();
    members.push(app.clone());
    members.sort_by(|left, right| left.metadata.uid.cmp(&right.metadata.uid));
    members
}

/// The name of an older application in the namespace with the same name in the AWS API, which keeps that name.
pub fn application_namesake<'a>(
    app: &AnalyticsApp,
    all: impl Iterator<Item = &'a AnalyticsApp>,
) -> Option<String> {
    let age = |app: &AnalyticsApp| {
        let created = app.metadata.creation_timestamp.as_ref().map(|time| time.0);
        (created, app.metadata.uid.clone())
    };
    let mut older = all
        .filter(|other| other.metadata.namespace == app.metadata.namespace)
        .filter(|other| other.application_name() == app.application_name())
        .filter(|other| age(other) < age(app));
    older.next()?.metadata.name.clone()
}

/// Decides on the next changes for an application. A deleted one needs none: Kubernetes deletes the objects that it owns.
#[must_use]
pub fn decide_application(
    app: &AnalyticsApp,
    settings: &Settings,
    observed: &ApplicationObserved,
    now: UnixMillis,
) -> ApplicationDecision {
    let mut status = app.status.clone().unwrap_or_default();
    let generation = app.metadata.generation.unwrap_or_default();
    status.observed_generation = Some(generation);
    let members: Vec<_> = observed.members.iter().map(|member| &member.metadata).collect();
    let foreign = || foreign_object(&observed.children, &names::analytics_set(app), &members);
    let pods = Pods::of(&observed.children, &observed.obstacles);
    if let Some(why) = refusal(app, observed.namesake.as_deref()).or_else(foreign) {
        refused(&mut status, why, pods.outage(), now);
        let (changes, owners) = (Vec::new(), Vec::new());
        return ApplicationDecision { changes, owners, status, next: LOOK_PAUSE };
    }
    let set = node_set(app, observed);
    let owners = set.owners.clone();
    let changes = differing(manifests(&set, settings).objects(), &observed.children);

    let is_updating = is_updating(&status, application_version(app));
    note_version(app, &mut status, now);
    status.stateful_set = Some(set.name.clone());
    if let Some(flink) = &mut status.flink {
        end_flink_run(flink, now);
    }
    let pods = Pods { wanted: set.pods, ..pods };
    let is_running = 0 < pods.ready && status.progress.as_ref().is_some_and(|it| it.is_running);
    let should_run = app.spec.state != Some(AppState::Stopped);
    let phase = match (should_run, is_running) {
        (true, _) if is_updating => "UPDATING",
        (true, true) => "RUNNING",
        (true, false) => "STARTING",
        (false, true) => "STOPPING",
        (false, false) => "READY",
    };
    status.phase = Some(phase.to_owned());
    let states = condition_states(&status, should_run, (&set, pods), !changes.is_empty());
    status.conditions = report(&status.conditions, &states, generation, now);
    let is_settled = changes.is_empty() && should_run == is_running;
    let next = if is_settled { LOOK_PAUSE } else { RETRY_PAUSE };
    ApplicationDecision { changes, owners, status, next }
}

/// True from the change of a running application until its pod has begun with the new version.
fn is_updating(before: &AnalyticsAppStatus, version: u64) -> bool {
    let is_changed = match before.phase.as_deref() {
        Some("RUNNING") => before.application_version != Some(version),
        phase => phase == Some("UPDATING"),
    };
    let has_begun = before.progress.as_ref().is_some_and(|it| {
        it.is_running
            && !it.is_starting
            && it.application_version.is_none_or(|running| version <= running)
    });
    is_changed && !has_begun
}

/// Ends the run of an application that has returned to runtime SQL. It takes no snapshot, because state does not move.
pub(crate) fn end_flink_run(flink: &mut FlinkStatus, now: UnixMillis) {
    (flink.run, flink.pending_snapshot, flink.job_state) = (None, None, None);
    if let Some(current) = flink.operations.last_mut().filter(|it| it.ended.is_none()) {
        (current.status, current.ended) = ("CANCELLED".to_owned(), Some(time(now).0.to_string()));
    }
}

/// Stores the version of the application in the AWS API.
pub(crate) fn note_version(app: &AnalyticsApp, status: &mut AnalyticsAppStatus, now: UnixMillis) {
    let version = application_version(app);
    if status.application_version.is_some_and(|before| before != version) {
        status.application_changed = Some(time(now));
    }
    status.application_version = Some(version);
    status.application_digest = Some(application_version_hash(&app.spec));
}

/// Reports that the spec is refused. `outage` is the state of Ready if the pods do not continue with the previous settings.
pub(crate) fn refused(
    status: &mut AnalyticsAppStatus,
    why: String,
    outage: Option<ConditionState>,
    now: UnixMillis,
) {
    let (before, generation) = (&status.conditions, status.observed_generation.unwrap_or_default());
    status.conditions = report_refusal((before, before), invalid(why), outage, generation, now);
}

/// Why the spec cannot be accepted.
pub(crate) fn refusal(app: &AnalyticsApp, namesake: Option<&str>) -> Option<String> {
    if let Err(errors) = validate_analytics_app(app) {
        let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
        return Some(errors.join("; "));
    }
    if let Some(error) = scheduling::spec_error(app.spec.pods.as_ref()) {
        return Some(error);
    }
    let (other, name) = (namesake?, app.application_name());
    Some(format!(
        "spec.applicationName: AnalyticsApp {other} has the name {name} in the AWS API already; delete one of them"
    ))
}

fn node_set(app: &AnalyticsApp, observed: &ApplicationObserved) -> NodeSet {
    let is_own = app.spec.pool.is_none();
    let members = &observed.members;
    // All members of a pool must lead to the same settings, so the first member with settings counts.
    let settings = members.iter().find_map(|member| member.spec.pods.clone());
    let storage = members.iter().find_map(|member| member.spec.storage.clone());
    let storage = storage.unwrap_or_default();
    let should_run = members.iter().any(|member| member.spec.state != Some(AppState::Stopped));
    NodeSet {
        role: PodRole::Analytics,
        name: names::analytics_set(app),
        namespace: app.metadata.namespace.clone().unwrap_or_default(),
        owners: members
            .iter()
            .map(|member| owner("AnalyticsApp", &member.metadata, is_own))
            .collect(),
        pods: u32::from(should_run),
        class_name: storage.class_name,
        volume_size: storage.size.unwrap_or_else(|| VOLUME_SIZE.to_owned()),
        retains_volumes: true,
        volume_owner: is_own.then(|| owner("AnalyticsApp", &app.metadata, false)),
        secrets: members.iter().flat_map(|member| secret_names(&member.spec)).collect(),
        config_maps: members.iter().flat_map(|member| config_map_names(&member.spec)).collect(),
        settings: settings.unwrap_or_default(),
    }
}

fn condition_states(
    status: &AnalyticsAppStatus,
    should_run: bool,
    (set, pods): (&NodeSet, Pods<'_>),
    is_applying: bool,
) -> [ConditionState; 4] {
    let generation = status.observed_generation.unwrap_or_default();
    let progress = status.progress.as_ref().filter(|_| should_run);
    let progress = progress.filter(|it| is_current(it.observed_generation, generation));
    let error = progress.and_then(|progress| progress.last_error.clone());
    let ready = match (progress, error.clone()) {
        _ if !should_run => not_ready(reasons::STOPPED, "state is Stopped".to_owned()),
        _ if let Some(outage) = pods.outage() => outage,
        (None, _) => unconfirmed(),
        (Some(it), Some(error)) if it.is_code_invalid => not_ready(reasons::INVALID_CODE, error),
        (Some(_), Some(error)) => not_ready(reasons::APPLICATION_WAITS, error),
        (Some(it), None) if it.is_starting || !it.is_running => {
            not_ready(reasons::STARTING, "reading the state and the tables".to_owned())
        }
        (Some(_), None) => state(types::READY, true, reasons::RUNNING, String::new()),
    };
    let health = match error {
        Some(error) => degraded(reasons::APPLICATION_WAITS, error),
        None => pods.health(set.role, &set.settings),
    };
    [accepted(), ready, pods.progressing(is_applying), health]
}

/// The operator's part of a status as a merge patch; `None` when the status is current. The pod writes `progress` itself.
#[must_use]
pub fn application_status_patch(app: &AnalyticsApp, status: &AnalyticsAppStatus) -> Option<Value> {
    if app.status.as_ref() == Some(status) {
        return None;
    }
    let mut written = json!(status);
    written.as_object_mut()?.remove("progress");
    // Null removes it.
    written["statefulSet"] = json!(status.stateful_set);
    if let Some(before) = app.status.as_ref().and_then(|status| status.flink.as_ref()) {
        // A merge removes only fields that it names.
        written["flink"] = merge_patch(&json!(before), &written["flink"]);
    }
    Some(json!({
        "metadata": {"resourceVersion": app.metadata.resource_version},
        "status": written,
    }))
}

/// The JSON merge patch (RFC 7396) that turns `before` into `after`, with all fields of `after`.
fn merge_patch(before: &Value, after: &Value) -> Value {
    let (Value::Object(before), Value::Object(wanted)) = (before, after) else {
        return after.clone();
    };
    let mut patch = wanted.clone();
    for (field, value) in before {
        let merged = match wanted.get(field) {
            Some(after) => merge_patch(value, after),
            None => Value::Null,
        };
        patch.insert(field.clone(), merged);
    }
    patch.into()
}

/// The conditions in the status of an application.
#[must_use]
pub fn application_conditions(app: &AnalyticsApp) -> &[Condition] {
    app.status.as_ref().map_or(&[], |status| &status.conditions)
}

#[cfg(test)]
mod tests {
    use resource_rules::{Manifest, parse_manifests};
    use resources::analytics_app::AppProgress;

    use super::*;

    const NOW: UnixMillis = UnixMillis(1_700_000_000_000);

    fn settings() -> Settings {
        Settings {
            image: "leat:test".into(),
            image_pull_policy: "IfNotPresent".into(),
            namespace: "leat-system".into(),
            pool_shards_per_pod: 100,
            pool_volume_size: "20Gi".into(),
            region: "us-east-1".into(),
            endpoint: "http://leat.leat-system:4567".into(),
            endpoint_ca: None,
            flink_image: "flink:VERSION".into(),
            ..Settings::default()
        }
    }

    fn app(name: &str, more: &str) -> AnalyticsApp {
        let yaml = format!(
            "apiVersion: leat.dev/v1alpha1\nkind: AnalyticsApp\nmetadata: {{name: {name}, namespace: shop, uid: uid-of-{name}}}\n\
             spec: {{runtime: SQL, {more} sql: {{code: x, inputs: [{{namePrefix: IN, stream: {{name: a}}, \
             schema: {{format: {{json: {{}}}}, columns: [{{name: a, sqlType: INTEGER}}]}}}}], \
             referenceDataSources: [{{tableName: T, configMap: {{name: prices, key: a}}, \
             schema: {{format: {{json: {{}}}}, columns: [{{name: a, sqlType: INTEGER}}]}}}}]}}}}"
        );
        match parse_manifests(&yaml).unwrap().remove(0) {
            Manifest::AnalyticsApp(app) => *app,
            other => panic!("{other:?}"),
        }
    }

    /// Applies all changes, and makes the pod ready and the application run.
    fn settle(app: &mut AnalyticsApp, observed: &mut ApplicationObserved) -> String {
        let mut kinds = Vec::new();
        for _ in 0..3 {
            observed.members = vec![app.clone()];
            let decided = decide_application(app, &settings(), observed, NOW);
            app.status = Some(decided.status);
            let mut pods = 0;
            for change in decided.changes {
                kinds.push(change.kind);
                let mut object = change.object;
                object["status"]["readyReplicas"] = object["spec"]["replicas"].clone();
                observed.children.insert(change.kind, object);
            }
            pods += Pods::of(&observed.children, &observed.obstacles).ready;
            let progress = AppProgress { is_running: 0 < pods, ..AppProgress::default() };
            app.status.as_mut().unwrap().progress = Some(progress);
        }
        kinds.join(" ")
    }

    fn condition(app: &AnalyticsApp, type_: &str) -> String {
        let found = application_conditions(app).iter().find(|it| it.type_ == type_).unwrap();
        format!("{} {} {}", found.status, found.reason, found.message)
    }

    #[test]
    fn an_application_runs_in_a_pod_of_its_own_until_it_is_stopped() {
        let mut app = app("counts", "");
        let mut observed = ApplicationObserved::default();
        assert_eq!(
            settle(&mut app, &mut observed),
            "ServiceAccount Role RoleBinding ConfigMap Service NetworkPolicy PodDisruptionBudget StatefulSet"
        );
        assert_eq!(app.status.as_ref().unwrap().phase.as_deref(), Some("RUNNING"));
        assert_eq!(condition(&app, "Ready"), "True Running ");
        let status = app.status.clone().unwrap();
        assert_eq!(application_status_patch(&app, &status), None);
        let set = &observed.children["StatefulSet"];
        let owner = &set["spec"]["volumeClaimTemplates"][0]["metadata"]["ownerReferences"][0];
        assert_eq!(owner["uid"], "uid-of-counts", "the volume is deleted with the application");
        let rules = observed.children["Role"]["rules"].to_string();
        assert!(rules.contains(r#""resourceNames":["prices"]"#), "{rules}");

        app.spec.state = Some(AppState::Stopped);
        settle(&mut app, &mut observed);
        assert_eq!(observed.children["StatefulSet"]["spec"]["replicas"], 0);
        assert_eq!(condition(&app, "Ready"), "False Stopped state is Stopped");
        assert_eq!(app.status.as_ref().unwrap().application_version, Some(1));
        app.spec.sql.as_mut().unwrap().code = "y".to_owned();
        settle(&mut app, &mut observed);
        assert_eq!(app.status.as_ref().unwrap().application_version, Some(2));
    }

    #[test]
    fn a_running_application_is_updating_until_its_pod_runs_the_new_version() {
        let (mut app, mut observed) = (app("counts", ""), ApplicationObserved::default());
        settle(&mut app, &mut observed);
        let requested = (names::APPLICATION_VERSION.to_owned(), "3".to_owned());
        app.metadata.annotations.get_or_insert_default().extend([requested]);
        for (version, is_starting, phase) in
            [(1, false, "UPDATING"), (3, true, "UPDATING"), (3, false, "RUNNING")]
        {
            let progress = app.status.as_mut().unwrap().progress.as_mut().unwrap();
            (progress.application_version, progress.is_starting) = (Some(version), is_starting);
            let status = decide_application(&app, &settings(), &observed, NOW).status;
            assert_eq!(
                (status.phase.as_deref(), status.application_version),
                (Some(phase), Some(3))
            );
            app.status = Some(status);
        }
    }

    #[test]
    fn an_invalid_application_changes_nothing() {
        let mut app = app("counts", "");
        app.spec.sql.as_mut().unwrap().inputs.clear();
        let observed = ApplicationObserved { members: vec![app.clone()], ..Default::default() };
        let decided = decide_application(&app, &settings(), &observed, NOW);
        assert_eq!(decided.changes, []);
        app.status = Some(decided.status);
        assert!(condition(&app, "Accepted").starts_with("False Invalid spec.sql.inputs"));
    }

    #[test]
    fn applications_of_a_pool_share_a_pod() {
        let (one, mut two) = (app("one", "pool: small,"), app("two", "pool: small,"));
        two.spec.state = Some(AppState::Stopped);
        let members = application_members(&one, [one.clone(), two.clone()].iter());
        let observed = ApplicationObserved { members, ..Default::default() };
        let of = |app| decide_application(app, &settings(), &observed, NOW).changes;
        assert_eq!(of(&one), of(&two));
        let set = of(&one).pop().unwrap().object;
        assert_eq!(
            (&set["metadata"]["name"], &set["spec"]["replicas"]),
            (&json!("small-apool"), &json!(1))
        );
    }
}

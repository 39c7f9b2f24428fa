//! Decides how to bring an AnalyticsApp to its desired state, and what its status reports: a pure function of the observed
//! state.
//!
//! An application of runtime SQL runs in the pod of a StatefulSet in role `analytics`.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use model::UnixMillis;
use resource_rules::{application_version, application_version_hash, config_map_names, names};
use resources::AnalyticsApp;
use resources::analytics_app::{
    AnalyticsAppStatus, AppState, ApplicationStatus, FlinkStatus, Runtime,
};
use resources::conditions::{ConditionState, reasons, types};
use resources::pods::PodSettings;
use serde_json::{Value, json};

use crate::changes::{ObjectChange, differing};
use crate::labels::PodRole;
use crate::manifests::{NodeSet, Settings, manifests};
use crate::pod_owners::{is_owned_by, owner};
use crate::pod_states::{Pods, is_current};
use crate::status::{
    accepted, degraded, invalid, not_ready, report, report_refusal, state, time, unconfirmed,
};
use crate::workload::{
    LOOK_PAUSE, RETRY_PAUSE, Workload, WorkloadDecision, WorkloadObserved, name_conflict,
    spec_errors,
};

const VOLUME_SIZE: &str = "1Gi";

impl Workload for AnalyticsApp {
    const ROLE: PodRole = PodRole::Analytics;

    fn stateful_set(&self) -> String {
        names::analytics_set(self)
    }

    fn pool(&self) -> Option<&String> {
        self.spec.pool.as_ref()
    }

    fn pod_settings(&self) -> Option<&PodSettings> {
        self.spec.pods.as_ref()
    }

    /// Apache Flink has other pods.
    fn needs_pods(&self) -> bool {
        self.spec.runtime == Runtime::Sql
    }

    fn name_field(&self) -> Option<(&'static str, &str)> {
        Some(("spec.applicationName", self.application_name()))
    }

    fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    fn conditions_of(status: &mut AnalyticsAppStatus) -> &mut Vec<Condition> {
        &mut status.conditions
    }

    fn decide(
        &self,
        settings: &Settings,
        observed: &WorkloadObserved<Self>,
        now: UnixMillis,
    ) -> WorkloadDecision<AnalyticsAppStatus> {
        let mut status = self.status.clone().unwrap_or_default();
        let generation = self.metadata.generation.unwrap_or_default();
        status.observed_generation = Some(generation);
        let foreign = || observed.foreign_object(self);
        let pods = Pods::of(&observed.children, &observed.obstacles);
        if let Some(why) = refusal(self, settings, observed.namesake.as_deref()).or_else(foreign) {
            refused(&mut status, why, pods.outage(), now);
            return WorkloadDecision::only_status(status, LOOK_PAUSE);
        }
        let set = node_set(self, observed);
        let owners = set.owners.clone();
        let changes = differing(manifests(&set, settings).objects(), &observed.children);

        let is_updating = is_updating(&status, application_version(self));
        note_version(self, &mut status, now);
        status.stateful_set = Some(set.name.clone());
        if let Some(flink) = &mut status.flink {
            end_flink_run(flink, now);
        }
        let pods = Pods { wanted: set.pods, ..pods };
        let is_running = 0 < pods.ready && status.progress.as_ref().is_some_and(|it| it.is_running);
        let should_run = self.spec.state != Some(AppState::Stopped);
        status.phase =
            Some(ApplicationStatus::of_sql(should_run, is_running, is_updating).to_string());
        let states = condition_states(&status, should_run, (&set, pods), !changes.is_empty());
        status.conditions = report(&status.conditions, &states, generation, now);
        let is_settled = changes.is_empty() && should_run == is_running;
        let next = if is_settled { LOOK_PAUSE } else { RETRY_PAUSE };
        WorkloadDecision { changes, owners, status, next }
    }

    fn operator_part(&self, status: &AnalyticsAppStatus) -> Value {
        let mut written = json!(AnalyticsAppStatus { progress: None, ..status.clone() });
        // Null removes it.
        written["statefulSet"] = json!(status.stateful_set);
        if let Some(before) = self.status.as_ref().and_then(|status| status.flink.as_ref()) {
            // A merge removes only fields that it names.
            written["flink"] = merge_patch(&json!(before), &written["flink"]);
        }
        written
    }
}

/// True from the change of a running application until its pod has begun with the new version.
fn is_updating(before: &AnalyticsAppStatus, version: u64) -> bool {
    let is_changed = match before.application_status() {
        Some(ApplicationStatus::Running) => before.application_version != Some(version),
        phase => phase == Some(ApplicationStatus::Updating),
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
pub(crate) fn refusal(
    app: &AnalyticsApp,
    settings: &Settings,
    namesake: Option<&str>,
) -> Option<String> {
    spec_errors(app, settings).or_else(|| name_conflict(app, namesake))
}

fn node_set(app: &AnalyticsApp, observed: &WorkloadObserved<AnalyticsApp>) -> NodeSet {
    let members = &observed.members;
    let storage = members.iter().find_map(|member| member.spec.storage.clone()).unwrap_or_default();
    let should_run = members.iter().any(|member| member.spec.state != Some(AppState::Stopped));
    NodeSet {
        class_name: storage.class_name,
        volume_size: storage.size.unwrap_or_else(|| VOLUME_SIZE.to_owned()),
        retains_volumes: true,
        volume_owner: app.spec.pool.is_none().then(|| owner("AnalyticsApp", &app.metadata, false)),
        config_maps: members.iter().flat_map(|member| config_map_names(&member.spec)).collect(),
        ..observed.node_set(app, u32::from(should_run))
    }
}

/// Makes a restored application the owner of its volume claim, because a restore removes the owners of all objects.
#[must_use]
pub fn adopt_claim(app: &AnalyticsApp, claim: &Value) -> Option<ObjectChange> {
    const KIND: &str = "PersistentVolumeClaim";
    let Value::Object(metadata) = &claim["metadata"] else { return None };
    let (name, owners) = (&metadata["name"], [owner("AnalyticsApp", &app.metadata, false)]);
    let object = json!({
        "apiVersion": "v1",
        "kind": KIND,
        "metadata": {"name": name, "namespace": app.metadata.namespace, "uid": metadata["uid"], "ownerReferences": owners},
    });
    let reason = format!("{KIND} {} gets its owner", name.as_str()?);
    (!metadata.contains_key("ownerReferences")).then_some(ObjectChange {
        kind: KIND,
        object,
        reason,
    })
}

/// True for a restored StatefulSet whose claims would belong to the earlier application, so that Kubernetes would delete
/// them at once. The template of claims cannot be changed.
#[must_use]
pub fn has_outdated_claim_template(app: &AnalyticsApp, set: &Value) -> bool {
    let template = &set["spec"]["volumeClaimTemplates"][0];
    is_owned_by(set, &app.metadata) && !template.is_null() && !is_owned_by(template, &app.metadata)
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
        None if let Some(error) = progress.and_then(|it| it.bucket_error.clone()) => {
            degraded(reasons::BUCKET_FAILS, error)
        }
        None => pods.health(set.role, &set.settings),
    };
    [accepted(), ready, pods.progressing(is_applying), health]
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
    fn settle(app: &mut AnalyticsApp, observed: &mut WorkloadObserved<AnalyticsApp>) -> String {
        let mut kinds = Vec::new();
        for _ in 0..3 {
            observed.members = vec![app.clone()];
            let decided = Workload::decide(app, &settings(), observed, NOW);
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
        let found = app.conditions().iter().find(|it| it.type_ == type_).unwrap();
        format!("{} {} {}", found.status, found.reason, found.message)
    }

    #[test]
    fn an_application_runs_in_a_pod_of_its_own_until_it_is_stopped() {
        let mut app = app("counts", "");
        let mut observed = WorkloadObserved::default();
        assert_eq!(
            settle(&mut app, &mut observed),
            "ServiceAccount Role RoleBinding ConfigMap Service NetworkPolicy PodDisruptionBudget StatefulSet"
        );
        assert_eq!(app.status.as_ref().unwrap().phase.as_deref(), Some("RUNNING"));
        assert_eq!(condition(&app, "Ready"), "True Running ");
        let status = app.status.clone().unwrap();
        assert_eq!(app.status_patch(&status), None);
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
        let (mut app, mut observed) = (app("counts", ""), WorkloadObserved::default());
        settle(&mut app, &mut observed);
        let requested = (names::APPLICATION_VERSION.to_owned(), "3".to_owned());
        app.metadata.annotations.get_or_insert_default().extend([requested]);
        for (version, is_starting, phase) in
            [(1, false, "UPDATING"), (3, true, "UPDATING"), (3, false, "RUNNING")]
        {
            let progress = app.status.as_mut().unwrap().progress.as_mut().unwrap();
            (progress.application_version, progress.is_starting) = (Some(version), is_starting);
            let status = Workload::decide(&app, &settings(), &observed, NOW).status;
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
        let observed = WorkloadObserved { members: vec![app.clone()], ..Default::default() };
        let decided = Workload::decide(&app, &settings(), &observed, NOW);
        assert_eq!(decided.changes, []);
        app.status = Some(decided.status);
        assert!(condition(&app, "Accepted").starts_with("False Invalid spec.sql.inputs"));
    }

    #[test]
    fn applications_of_a_pool_share_a_pod() {
        let (one, mut two) = (app("one", "pool: small,"), app("two", "pool: small,"));
        two.spec.state = Some(AppState::Stopped);
        let members = one.members([one.clone(), two.clone()].iter());
        let observed = WorkloadObserved { members, ..Default::default() };
        let of = |app| Workload::decide(app, &settings(), &observed, NOW).changes;
        assert_eq!(of(&one), of(&two));
        let set = of(&one).pop().unwrap().object;
        assert_eq!(
            (&set["metadata"]["name"], &set["spec"]["replicas"]),
            (&json!("small-apool"), &json!(1))
        );
    }
}

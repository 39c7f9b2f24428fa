//! The life of an application against a simulated Flink.

mod failures;
mod isolation;
mod pods;
mod start_script;
mod state;

use resource_rules::{Manifest, parse_manifests};
use resources::analytics_app::{
    AppState, Autoscaling, ChosenParallelism, FlinkApp, FlinkOperation, FlinkSnapshot, Restore,
    RestoreType, S3Location,
};
use serde_json::json;

use super::*;

/// Carries out the decisions as the operator, Kubernetes and Flink do.
struct World {
    app: AnalyticsApp,
    keys: ProgramKeys,
    settings: Settings,
    children: FlinkChildren,
    observed: FlinkObserved,
    /// The number of the next snapshot.
    snapshots: u32,
    /// The number of a run, and what the operator sees of it in place of a job that works.
    fault: Option<(u32, (FlinkObserved, Obstacles))>,
    /// True if the cluster has room for all pods.
    has_room: bool,
    /// True if the JobManager is lost after each snapshot.
    forgets_snapshots: bool,
    now: UnixMillis,
    phases: Vec<String>,
}

pub(super) fn settings() -> Settings {
    Settings {
        image: "leat:test".into(),
        image_pull_policy: "IfNotPresent".into(),
        namespace: "leat-system".into(),
        pool_shards_per_pod: 100,
        pool_volume_size: "20Gi".into(),
        region: "us-east-1".into(),
        endpoint: "http://leat.leat-system:4567".into(),
        endpoint_ca: None,
        flink_image: "flink:VERSION-java17".into(),
        ..Settings::default()
    }
}

fn world() -> World {
    let yaml = "apiVersion: leat.dev/v1alpha1\nkind: AnalyticsApp\nmetadata: {name: fraud, namespace: shop, uid: one}\n\
                spec: {runtime: Flink, flink: {jar: {url: 'https://a/b.jar'}, parallelism: 3, parallelismPerKpu: 2, \
                propertyGroups: {In: {aws.region: us-east-1}, Other: {a: b}}}, checkpointing: {s3: {bucket: state}}}";
    let Manifest::AnalyticsApp(app) = parse_manifests(yaml).unwrap().remove(0) else { panic!() };
    World {
        app: *app,
        keys: ProgramKeys::default(),
        settings: settings(),
        children: FlinkChildren::default(),
        observed: FlinkObserved::default(),
        snapshots: 0,
        fault: None,
        has_room: true,
        forgets_snapshots: false,
        now: UnixMillis(1_700_000_000_000),
        phases: Vec::new(),
    }
}

impl World {
    fn step(&mut self) {
        let World { app, keys, settings, children, observed, .. } = &*self;
        let decided = decide_flink(app, None, keys, settings, children, observed, self.now);
        for change in decided.changes {
            let name = change.object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
            match (change.kind, name.ends_with("jobmanager")) {
                ("StatefulSet", true) => self.children.job_manager = Some(change.object),
                ("StatefulSet", false) => self.children.task_manager = Some(change.object),
                (kind, _) => drop(self.children.shared.insert(kind, change.object)),
            }
            self.observed.pods = 2;
        }
        if !decided.removals.is_empty() {
            self.children = FlinkChildren::default();
            self.observed = FlinkObserved::default();
        }
        let phase = decided.status.phase.clone().unwrap();
        if self.phases.last() != Some(&phase) {
            self.phases.push(phase);
        }
        self.app.status = Some(decided.status);
        self.now = UnixMillis(self.now.0 + 1000);
        self.run_flink(decided.request);
    }

    fn run_flink(&mut self, request: Option<JobRequest>) {
        let flink = self.app.status.as_ref().and_then(|status| status.flink.clone());
        let Some(run) = flink.and_then(|flink| flink.run) else { return };
        if self.children.job_manager.is_none() {
            return;
        }
        if let Some(fault) = self.fault.clone().filter(|(number, _)| *number == run.number) {
            (self.observed, self.children.obstacles) = fault.1;
            return;
        }
        let fails = run.settings["flink"]["args"] == json!(["fail"]);
        let job = self.observed.job.get_or_insert_default();
        job.state = if fails { "FAILED" } else { "RUNNING" }.to_owned();
        job.is_every_task_running = !fails && self.has_room;
        job.failure = fails.then(|| "it fails".to_owned());
        job.failure = job.failure.take().or((!self.has_room).then(|| "no slots".to_owned()));
        let has_checkpoint = !fails && self.has_room;
        let id = names::hash("one");
        let directory = format!("{id}/checkpoints/{id}{id}{:016x}", run.number);
        job.checkpoint =
            has_checkpoint.then(|| format!("s3a://state/fraud-flink-{directory}/chk-9"));
        // The pods find the newest state of the last run.
        job.restored = run
            .state
            .as_ref()
            .map(|state| state.replace("/*/", "/savepoints/").replace('*', "savepoint-a"));
        self.observed.snapshot = match request {
            Some(JobRequest::TakeSnapshot { snapshot, directory }) => {
                let own = RunSettings::of_run(&run).directory(&self.app).unwrap();
                assert!(directory.unwrap().starts_with(&own) && own.contains("/fraud-flink-"));
                self.snapshots += 1;
                if snapshot.stops_job {
                    job.state = "FINISHED".to_owned();
                }
                if self.forgets_snapshots {
                    SnapshotProgress::Unknown
                } else {
                    SnapshotProgress::Completed(format!("snapshot-{}", self.snapshots))
                }
            }
            _ => SnapshotProgress::Unknown,
        };
    }

    /// Continues until nothing changes, and returns the phases on the way.
    fn settle(&mut self) -> String {
        self.phases.clear();
        for _ in 0..30 {
            self.step();
        }
        self.phases.join(" ")
    }

    fn flink(&self) -> &FlinkStatus {
        self.app.status.as_ref().unwrap().flink.as_ref().unwrap()
    }

    /// The number of the run, and the state from which it started.
    fn run(&self) -> (u32, Option<&str>) {
        let run = self.flink().run.as_ref().unwrap();
        (run.number, run.state.as_deref())
    }

    /// A condition, as `STATUS REASON: MESSAGE`.
    fn condition(&self, type_: &str) -> String {
        let found = crate::status::find(&self.app.status.as_ref().unwrap().conditions, type_);
        found.map(|it| format!("{} {}: {}", it.status, it.reason, it.message)).unwrap_or_default()
    }

    /// An entry of the application's Secret.
    fn file(&self, name: &str) -> String {
        let data = self.children.shared["Secret"]["data"][name].clone();
        String::from_utf8(serde_json::from_value::<k8s_openapi::ByteString>(data).unwrap().0)
            .unwrap()
    }

    fn set_restore(&mut self, restore: Value) {
        self.app.spec.snapshots.get_or_insert_default().restore =
            serde_json::from_value(restore).unwrap();
    }

    fn stop_and_start(&mut self) -> String {
        self.app.spec.state = Some(AppState::Stopped);
        self.settle();
        self.app.spec.state = None;
        self.settle()
    }

    fn set_argument(&mut self, argument: &str) {
        self.app.spec.flink.as_mut().unwrap().args = Some(vec![argument.to_owned()]);
    }
}

#[test]
fn a_change_continues_from_a_snapshot() {
    let mut world = world();
    assert_eq!(world.settle(), "STARTING RUNNING");
    assert_eq!(world.run(), (1, None));
    world.set_argument("new");
    assert_eq!(world.settle(), "UPDATING RUNNING");
    assert_eq!(world.run(), (2, Some("snapshot-1")));
    assert_eq!(world.app.status.as_ref().unwrap().application_version, Some(2));
}

#[test]
fn the_code_of_an_sql_application_runs_when_its_pod_is_gone() {
    let mut world = world();
    world.app.spec.flink = None;
    world.app.spec.sql = serde_json::from_value(json!({"dialect": "Flink", "code": "x"})).unwrap();
    world.children.sql_set =
        Some(json!({"metadata": {"name": "fraud-analytics", "ownerReferences": [{"uid": "one"}]}}));
    world.observed.pods = 1;
    world.step();
    assert_eq!((&world.children.sql_set, &world.flink().run), (&None, &None));
    assert_eq!(world.settle(), "STARTING RUNNING");
    let settings = RunSettings::of_run(world.flink().run.as_ref().unwrap());
    assert_eq!((settings.flink.sql.as_deref(), settings.uses_own_connectors()), (Some("x"), true));
}

#[test]
fn a_return_to_runtime_sql_cancels_the_operation_in_progress() {
    let mut world = world();
    world.step();
    let mut flink = world.flink().clone();
    assert_eq!(flink.operations[0].status, "IN_PROGRESS");
    crate::analytics::sql::end_flink_run(&mut flink, world.now);
    assert_eq!((&flink.run, &*flink.operations[0].status), (&None, "CANCELLED"));
}

#[test]
fn a_job_that_cannot_take_a_snapshot_continues_from_its_newest_checkpoint() {
    let mut world = world();
    world.settle();
    world.set_argument("new");
    let job = world.observed.job.as_mut().unwrap();
    (job.state, job.is_every_task_running) = ("RESTARTING".to_owned(), false);
    world.settle();
    assert_eq!(world.run(), (2, Some(&*newest_state_of_the_first_run())));
}

/// The application's uid is `one`.
fn newest_state_of_the_first_run() -> String {
    let id = names::hash("one");
    format!("s3a://state/fraud-flink-{id}/*/{id}{id}0000000000000001/*")
}

#[test]
fn a_snapshot_is_found_although_the_job_manager_is_lost_after_it_stopped_the_job() {
    let mut world = world();
    world.settle();
    world.forgets_snapshots = true;
    world.set_argument("new");
    assert_eq!(world.settle(), "UPDATING RUNNING");
    let state = newest_state_of_the_first_run();
    assert_eq!(world.run(), (2, Some(&*state)));
    let set = world.children.job_manager.as_ref().unwrap().to_string();
    assert!(!set.contains("--fromSavepoint"), "the pod finds the directory: {set}");
    let found = state.replace("/*/", "/savepoints/").replace('*', "savepoint-a");
    assert_eq!(world.flink().snapshots[0].location, found);
}

#[test]
fn a_stop_can_skip_the_snapshot_even_while_one_is_taken() {
    let mut world = world();
    world.settle();
    world.forgets_snapshots = true;
    world.app.spec.state = Some(AppState::Stopped);
    world.step();
    world.step();
    assert!(world.flink().pending_snapshot.is_some());
    world.app.spec.snapshots.get_or_insert_default().skip = Some(true);
    assert_eq!(world.settle(), "FORCE_STOPPING READY");
    assert_eq!((world.snapshots, world.flink().snapshots.len()), (1, 1));
    world.app.spec.state = None;
    world.settle();
    assert_eq!(world.run(), (2, Some(&*newest_state_of_the_first_run())));
}

#[test]
fn an_application_returns_to_the_snapshot_that_its_change_took() {
    let mut world = world();
    world.settle();
    let spec = world.app.spec.clone();
    world.set_argument("new");
    world.settle();
    let name = world.flink().snapshots[0].name.clone();
    world.app.spec = spec;
    let snapshots = world.app.spec.snapshots.get_or_insert_default();
    snapshots.roll_back = Some("unknown".to_owned());
    // It would not start, so it goes on.
    assert_eq!(world.settle(), "ROLLING_BACK");
    assert_eq!(world.run(), (2, Some("snapshot-1")));
    assert!(world.flink().last_failure.as_ref().unwrap().contains("there is no snapshot unknown"));
    world.app.spec.snapshots.as_mut().unwrap().roll_back = Some(name);
    assert_eq!(world.settle(), "ROLLING_BACK RUNNING");
    assert_eq!((world.run(), world.snapshots), ((3, Some("snapshot-1")), 1));
    // Later changes continue as usual.
    world.set_argument("newer");
    assert_eq!(world.settle(), "UPDATING RUNNING");
    assert_eq!(world.run(), (4, Some("snapshot-2")));
}

#[test]
fn a_parallelism_that_cannot_start_is_given_up_after_a_while() {
    let mut world = world();
    let flink = world.app.spec.flink.as_mut().unwrap();
    flink.autoscaling = Some(Autoscaling { enabled: Some(true), parallelism_max: None });
    world.settle();
    let chosen =
        ChosenParallelism { parallelism: 6, configured: 3, ..ChosenParallelism::default() };
    world.observed.parallelism = Some(chosen);
    world.step();
    world.observed.parallelism = None;
    assert_eq!(world.settle(), "AUTOSCALING RUNNING");
    let parallelism =
        |world: &World| RunSettings::of_run(world.flink().run.as_ref().unwrap()).parallelism();
    assert_eq!((parallelism(&world), world.run()), (6, (2, Some("snapshot-1"))));

    let mut chosen = world.flink().autoscaling.clone().unwrap();
    chosen.parallelism = 12;
    world.observed.parallelism = Some(chosen);
    world.has_room = false;
    world.step();
    world.observed.parallelism = None;
    assert_eq!(world.settle(), "AUTOSCALING");
    assert_eq!(parallelism(&world), 12);
    world.now = UnixMillis(world.now.0 + 600_000);
    world.step();
    world.has_room = true;
    assert_eq!(world.settle(), "AUTOSCALING RUNNING");
    assert_eq!((parallelism(&world), world.run()), (6, (4, Some("snapshot-2"))));
    assert_eq!(world.flink().autoscaling.as_ref().unwrap().failed, Some(12));
}

/// The operations with their status and versions.
fn operations(world: &World) -> Vec<String> {
    let describe = |it: &FlinkOperation| {
        let versions = it.from_version.zip(it.to_version);
        let versions = versions.map(|(from, to)| format!(" {from}-{to}")).unwrap_or_default();
        let error = it.error.as_ref().map(|error| format!(": {error}")).unwrap_or_default();
        format!("{} {}{versions}{error}", it.operation, it.status)
    };
    world.flink().operations.iter().map(describe).collect()
}

#[test]
fn the_status_has_a_history_of_operations_and_versions() {
    let mut world = world();
    world.settle();
    world.set_argument("fail");
    let members = json!({"OperationId": "\"asked\""}).to_string();
    world.app.metadata.annotations = Some([(names::AWS_ONLY.to_owned(), members)].into());
    world.settle();
    world.set_argument("good");
    world.settle();
    world.app.spec.state = Some(AppState::Stopped);
    world.settle();
    world.set_argument("other");
    world.settle();
    let wanted = [
        "StartApplication SUCCESSFUL",
        "UpdateApplication FAILED 1-2: it fails",
        "RollbackApplication SUCCESSFUL 2-1",
        "UpdateApplication SUCCESSFUL 2-3",
        "StopApplication SUCCESSFUL",
        "UpdateApplication SUCCESSFUL 3-4",
    ];
    assert_eq!(operations(&world), wanted);
    let all = &world.flink().operations;
    assert_eq!((all[1].id.as_str(), all[1].rollback_id.as_ref()), ("asked", Some(&all[2].id)));
    let versions = world.flink().versions.iter();
    let versions = versions.map(|it| (it.version, it.settings["flink"]["args"][0].as_str()));
    let wanted = [(1, None), (2, Some("fail")), (3, Some("good")), (4, Some("other"))];
    assert_eq!(versions.collect::<Vec<_>>(), wanted);
}

#[test]
fn the_history_has_a_limited_size() {
    let mut world = world();
    for number in 0..60 {
        world.app.spec.state = Some(AppState::Stopped);
        let arguments = [number.to_string(), "x".repeat(4000), "x".repeat(4000), "x".repeat(4000)];
        world.app.spec.flink.as_mut().unwrap().args = Some(arguments.into());
        world.step();
    }
    let flink = world.flink();
    assert_eq!((flink.operations.len(), flink.versions.len()), (50, 16));
    assert_eq!(flink.versions.last().unwrap().version, 60);
}

#[test]
fn an_application_without_a_bucket_for_its_state_is_refused() {
    let mut world = world();
    world.app.spec.checkpointing = None;
    world.app.spec.snapshots = None;
    let World { app, keys, settings, children, observed, now, .. } = &world;
    let decided = decide_flink(app, None, keys, settings, children, observed, *now);
    let accepted = &decided.status.conditions[0];
    assert!(accepted.message.starts_with("spec.checkpointing.s3: is required"), "{accepted:?}");
}

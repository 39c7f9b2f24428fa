use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use resources::analytics_app::S3Location;
use serde_json::{Value, json};

use super::*;
use crate::analytics::flink::JobObserved;

const NOW: UnixMillis = UnixMillis(1_700_000_000_000);

struct World {
    snapshot: AnalyticsSnapshot,
    applications: Vec<AnalyticsApp>,
    flink: FlinkObserved,
    settings: Settings,
}

fn world(spec: &Value) -> World {
    let metadata = |name: &str| json!({"name": name, "namespace": "shop", "uid": name});
    let run = json!({
        "number": 1, "applicationVersion": 7, "digest": "", "started": "",
        "settings": {"flink": {}, "checkpointing": {"s3": {"bucket": "state"}}},
    });
    let app = json!({
        "metadata": metadata("fraud"),
        "spec": {"runtime": "Flink"},
        "status": {"phase": "RUNNING", "flink": {"run": run}},
    });
    let location = S3Location { bucket: "state".into(), ..S3Location::default() };
    let job = JobObserved {
        state: "RUNNING".into(),
        is_every_task_running: true,
        ..JobObserved::default()
    };
    World {
        snapshot: serde_json::from_value(json!({"metadata": metadata("old"), "spec": spec}))
            .unwrap(),
        applications: vec![serde_json::from_value(app).unwrap()],
        flink: FlinkObserved { job: Some(job), ..FlinkObserved::default() },
        settings: Settings {
            flink_storage: Some(FlinkStorage { location, secret_name: Some("s3".into()) }),
            ..crate::analytics::flink::tests::settings()
        },
    }
}

fn of_application() -> World {
    world(&json!({"application": "fraud"}))
}

fn imported() -> World {
    world(&json!({"importFrom": {"bucket": "aws", "prefix": "exported"}}))
}

fn no_route() -> Result<u64, TaskFailure> {
    Err(TaskFailure { message: "no route".to_owned(), is_temporary: true })
}

fn denied() -> Result<u64, TaskFailure> {
    Err(TaskFailure { message: "denied".to_owned(), is_temporary: false })
}

fn long_ago() -> Option<Time> {
    Some(Time(Default::default()))
}

impl World {
    fn step_after(&mut self, ended: Option<EndedTask>) -> SnapshotStep {
        let observed =
            SnapshotObserved { applications: &self.applications, flink: self.flink.clone(), ended };
        let (status, step) = decide_snapshot(&self.snapshot, &self.settings, &observed, NOW);
        self.snapshot.status = Some(status);
        step
    }

    fn step(&mut self) -> SnapshotStep {
        self.step_after(None)
    }

    /// Lets the next task end with this result. Returns the task and the step after it.
    fn end_task(&mut self, result: Result<u64, TaskFailure>) -> (StorageTask, SnapshotStep) {
        let SnapshotStep::Run(task) = self.step() else { panic!("{:?}", self.status()) };
        (task.clone(), self.step_after(Some((task, result))))
    }

    fn status(&self) -> AnalyticsSnapshotStatus {
        self.snapshot.status.clone().unwrap()
    }

    fn run(&mut self) -> &mut FlinkRun {
        let status = self.applications[0].status.as_mut().unwrap();
        status.flink.as_mut().unwrap().run.as_mut().unwrap()
    }

    fn delete(&mut self) {
        self.snapshot.metadata.deletion_timestamp = long_ago();
    }
}

#[test]
fn a_savepoint_is_taken_into_the_directory_of_the_snapshot() {
    let mut world = of_application();
    let SnapshotStep::Send(JobRequest::TakeSnapshot { snapshot, directory }) = world.step() else {
        panic!("{:?}", world.status());
    };
    let own = world.status().directory.unwrap();
    assert!(own.prefix.starts_with("namespaces/shop/snapshots/old-"), "{own}");
    assert_eq!(directory, Some(format!("s3a://state/{}", own.prefix)));
    // Flink takes 128 bits in hexadecimal digits.
    assert_eq!((snapshot.trigger.len(), snapshot.stops_job), (32, false));
    world.flink.snapshot = SnapshotProgress::Completed("s3a://other/savepoint-1".into());
    world.step();
    world.applications.clear();
    assert!(matches!(world.end_task(no_route()).1, SnapshotStep::Retry(_)));
    assert_eq!(world.end_task(Ok(9)).0, StorageTask::Measure(own.join("savepoint-1")));
    let status = world.status();
    assert_eq!((status.phase, status.size_bytes), (SnapshotPhase::Ready, Some(9)));
    assert_eq!((status.message, status.application.unwrap().version), (None, 7));
    assert_eq!(world.step(), SnapshotStep::Idle);
}

#[test]
fn a_snapshot_that_cannot_be_taken_fails_with_the_reason() {
    type Change = fn(&mut World);
    let cases: [(Change, &str); 8] = [
        (|it| it.settings.flink_storage = None, "set flink.storage"),
        (|it| it.snapshot.metadata.name = Some("n".repeat(101)), "at most 100"),
        (|it| it.applications.clear(), "there is no application fraud"),
        (|it| it.applications[0].spec.runtime = Runtime::Sql, "does not run on Apache Flink"),
        (|it| it.applications[0].spec.state = Some(AppState::Stopped), "fraud is stopped"),
        (|it| it.run().settings["checkpointing"]["s3"]["endpoint"] = "http://a".into(), "S3"),
        (|it| it.flink.snapshot = SnapshotProgress::Failed("timed out".into()), "timed out"),
        (|it| it.flink.job.as_mut().unwrap().state = "FINISHED".into(), "has ended"),
    ];
    for (change, want) in cases {
        let mut world = of_application();
        change(&mut world);
        world.step();
        let ready = &world.status().conditions[0];
        assert_eq!((world.status().phase, &*ready.reason), (SnapshotPhase::Failed, "Failed"));
        assert!(ready.message.contains(want), "{want}: {ready:?}");
    }
}

#[test]
fn a_snapshot_waits_for_a_job_that_restarts() {
    let mut world = of_application();
    world.flink.job = None;
    assert_eq!(world.step(), SnapshotStep::Wait(STEP_PAUSE));
    assert_eq!(world.status().phase, SnapshotPhase::Creating);
    world.snapshot.metadata.creation_timestamp = long_ago();
    world.step();
    assert_eq!(world.status().phase, SnapshotPhase::Failed);
}

#[test]
fn an_import_is_tried_again_for_some_hours() {
    let mut world = imported();
    assert!(matches!(world.end_task(no_route()).1, SnapshotStep::Retry(_)));
    world.step();
    assert!(world.status().message.unwrap().ends_with("; retrying after: no route"));
    world.snapshot.metadata.creation_timestamp = long_ago();
    world.end_task(no_route());
    assert_eq!(world.status().phase, SnapshotPhase::Failed);
}

#[test]
fn a_deletion_waits_while_flink_writes() {
    let mut world = of_application();
    world.step();
    world.flink.snapshot = SnapshotProgress::InProgress;
    world.delete();
    assert_eq!(world.step(), SnapshotStep::Wait(LOOK_PAUSE));
    assert!(snapshot_source(&world.snapshot, &world.applications).is_some());
}

#[test]
fn the_files_of_a_failed_import_are_deleted_with_it() {
    let mut world = imported();
    let (StorageTask::Copy { to, .. }, _) = world.end_task(denied()) else { panic!() };
    assert_eq!((world.status().phase, world.status().location), (SnapshotPhase::Failed, None));
    world.delete();
    assert_eq!(world.end_task(Ok(0)), (StorageTask::Delete(to), SnapshotStep::Release));
}

#[test]
fn a_deletion_waits_until_all_exports_have_succeeded() {
    let mut world = imported();
    world.end_task(Ok(9));
    let export = |name: &str| json!({"name": name, "to": {"bucket": "backup", "prefix": "all/"}});
    world.snapshot.spec.exports =
        serde_json::from_value(json!([export("a"), export("b")])).unwrap();
    world.delete();
    let (StorageTask::Copy { from, to }, _) = world.end_task(Ok(9)) else { panic!() };
    assert_eq!(Some(from), world.status().directory);
    assert!(to.prefix.starts_with("all/old-") && to.prefix.ends_with("-a"), "{to}");
    world.end_task(denied());
    assert_eq!(world.step(), SnapshotStep::Wait(LOOK_PAUSE));
    assert!(world.status().message.unwrap().starts_with("the export b has failed"));
    world.snapshot.spec.exports.as_mut().unwrap()[1].to.bucket = "other".into();
    let (StorageTask::Copy { to, .. }, _) = world.end_task(Ok(9)) else { panic!() };
    assert_eq!(to.bucket, "other");
    assert_eq!(world.end_task(Ok(0)).1, SnapshotStep::Release);
}

#[test]
fn a_deletion_waits_for_the_first_checkpoint_of_an_application_that_starts_from_it() {
    let mut world = imported();
    world.end_task(Ok(9));
    let url = format!("{}/", world.status().location.unwrap().replace("s3:", "s3a:"));
    let restore = json!({"type": "RESTORE_FROM_CUSTOM_SNAPSHOT", "snapshotName": url});
    world.applications[0].spec.snapshots =
        serde_json::from_value(json!({"restore": restore})).unwrap();
    world.delete();
    assert_eq!(world.step(), SnapshotStep::Wait(LOOK_PAUSE));
    world.run().state = Some(url);
    world.run().settings["restore"] = restore;
    assert_eq!(world.step(), SnapshotStep::Wait(LOOK_PAUSE));
    world.run().checkpoint = Some("s3a://state/chk-1".into());
    world.run().has_worked = true;
    assert_eq!(world.end_task(Ok(0)).1, SnapshotStep::Release);
}

#[test]
fn the_identity_of_the_operator_copies_only_within_the_folders_of_a_namespace() {
    for (prefix, is_allowed) in [
        ("namespaces/shop/from-aws", true),
        ("/namespaces/shop", true),
        ("namespaces/shop-2/snapshots/a", false),
        ("namespaces", false),
        ("exported", false),
    ] {
        let directory = json!({"bucket": "any", "prefix": prefix});
        let mut import = world(&json!({"importFrom": directory}));
        let own = json!({"bucket": "state", "prefix": "namespaces/shop/a"});
        let mut export =
            world(&json!({"importFrom": own, "exports": [{"name": "a", "to": directory}]}));
        for world in [&mut import, &mut export] {
            world.settings.flink_storage.as_mut().unwrap().secret_name = None;
        }
        export.end_task(Ok(1));
        for mut world in [import, export] {
            assert_eq!(matches!(world.step(), SnapshotStep::Run(_)), is_allowed, "{prefix}");
            let status = json!(world.status()).to_string();
            assert_eq!(status.contains("begins with namespaces/shop/"), !is_allowed, "{status}");
        }
    }
}

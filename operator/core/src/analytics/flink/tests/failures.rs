//! Runs that cannot start, and jobs that end by themselves.

use super::*;

fn with_job(state: &str, failures: u32) -> (FlinkObserved, Obstacles) {
    let failure = (0 < failures).then(|| "a task throws".to_owned());
    let job = JobObserved { state: state.to_owned(), failure, failures, ..JobObserved::default() };
    (FlinkObserved { pods: 2, job: Some(job), ..FlinkObserved::default() }, Obstacles::new())
}

fn with_pod(obstacle: &str, restarts: u32) -> (FlinkObserved, Obstacles) {
    let observed = FlinkObserved { pods: 2, restarts, ..FlinkObserved::default() };
    (observed, [("pod".to_owned(), obstacle.to_owned())].into())
}

/// An application that has worked, and whose next run has this fault.
fn updated(fault: (FlinkObserved, Obstacles)) -> World {
    let mut world = world();
    world.settle();
    world.fault = Some((2, fault));
    world.set_argument("new");
    world
}

fn wait_ten_minutes(world: &mut World) -> String {
    world.now = UnixMillis(world.now.0 + 600_000);
    world.settle()
}

#[test]
fn settings_that_cannot_start_are_given_up() {
    let mut world = world();
    world.settle();
    world.set_argument("fail");
    assert_eq!(world.settle(), "UPDATING ROLLING_BACK RUNNING");
    assert_eq!(world.run(), (3, Some("snapshot-1")));
    let conditions = &world.app.status.as_ref().unwrap().conditions;
    let degraded = conditions.iter().find(|it| it.type_ == types::DEGRADED).unwrap();
    assert_eq!((degraded.reason.as_str(), degraded.status.as_str()), ("RolledBack", "True"));
    assert!(degraded.message.ends_with("it fails"));
    // Corrected settings are tried, and the earlier failure is forgotten.
    world.set_argument("good");
    assert_eq!(world.settle(), "UPDATING RUNNING");
    assert_eq!((world.run(), &world.flink().failed_digest), ((4, Some("snapshot-2")), &None));
}

#[test]
fn a_first_start_that_fails_waits_for_other_settings() {
    let mut world = world();
    world.set_argument("fail");
    assert_eq!(world.settle(), "STARTING");
    world.set_argument("good");
    world.settle();
    assert_eq!(world.run(), (2, None));
}

#[test]
fn an_update_whose_container_or_task_fails_again_and_again_is_rolled_back() {
    for (fault, why) in
        [(with_pod("no such JAR", 2), "no such JAR"), (with_job("RESTARTING", 3), "a task throws")]
    {
        let mut world = updated(fault);
        assert_eq!(world.settle(), "UPDATING ROLLING_BACK RUNNING");
        assert_eq!(world.run(), (3, Some("snapshot-1")));
        assert!(world.condition("Degraded").ends_with(why));
        assert_eq!(operations(&world)[1], format!("UpdateApplication FAILED 1-2: {why}"));
    }
}

#[test]
fn an_update_that_does_not_run_after_ten_minutes_is_rolled_back() {
    let silent = (FlinkObserved { pods: 2, ..FlinkObserved::default() }, Obstacles::new());
    for (fault, why) in [
        (with_pod("no such image", 1), "no such image"),
        (with_job("RESTARTING", 1), "a task throws"),
        (with_job("", 0), "the program has not started a job"),
        (silent, "the JobManager does not answer"),
    ] {
        let mut world = updated(fault);
        assert_eq!(world.settle(), "UPDATING");
        assert_eq!(wait_ten_minutes(&mut world), "ROLLING_BACK RUNNING");
        assert!(world.condition("Degraded").ends_with(why), "{}", world.condition("Degraded"));
    }
}

#[test]
fn tasks_may_take_long_to_read_their_state() {
    let mut world = updated(with_job("RUNNING", 0));
    world.settle();
    assert_eq!((&*wait_ten_minutes(&mut world), world.run().0), ("UPDATING", 2));
    // The JobManager misses one request.
    world.observed.job = None;
    assert_eq!((&*world.settle(), world.run().0), ("UPDATING", 2));
}

#[test]
fn a_run_that_has_no_other_settings_to_return_to_goes_on_and_names_its_failure() {
    let mut world = world();
    world.fault = Some((1, with_pod("no such JAR", 2)));
    world.settle();
    assert_eq!(operations(&world), ["StartApplication FAILED: no such JAR"]);
    world.fault = Some((2, with_job("RESTARTING", 3)));
    world.settle();
    world.stop_and_start();
    assert_eq!((&*wait_ten_minutes(&mut world), world.run().0), ("STARTING", 2));
    world.fault = None;
    assert_eq!(world.settle(), "STARTING RUNNING");
    assert_eq!(world.condition("Degraded"), "False Healthy: ");
}

#[test]
fn a_version_that_cannot_start_is_named_at_once() {
    let set_version = |world: &mut World, version: &str| {
        world.app.spec.flink.as_mut().unwrap().version = Some(version.to_owned());
        world.settle()
    };
    let mut world = world();
    for version in ["1.8", "1.15", "1.18.1"] {
        assert_eq!((&*set_version(&mut world, version), world.flink().runs), ("STARTING", 0));
        assert!(world.condition("Stalled").contains(&format!("spec.flink.version: {version}")));
    }
    assert!(operations(&world)[0].starts_with("StartApplication FAILED: spec.flink.version"));
    assert_eq!(set_version(&mut world, "1.19"), "STARTING RUNNING");
    assert_eq!(operations(&world).pop().unwrap(), "StartApplication SUCCESSFUL");
    // The job is not stopped for it.
    assert_eq!((&*set_version(&mut world, "1.18"), world.run().0), ("UPDATING RUNNING", 1));
    assert!(operations(&world).pop().unwrap().starts_with("UpdateApplication FAILED"));
    // The version does not choose this image.
    world.app.spec.pods.get_or_insert_default().image = Some("mine".to_owned());
    world.settle();
    assert_eq!(world.run().0, 2);
}

#[test]
fn a_job_that_ends_is_ready_for_another_start() {
    let checkpoint = newest_state_of_the_first_run();
    for (end, ready, state) in [
        (
            with_job("FAILED", 1),
            "False Failed: the job is FAILED: a task throws",
            Some(&*checkpoint),
        ),
        // Flink has deleted its checkpoints.
        (with_job("FINISHED", 0), "False Stopped: the job has finished", None),
    ] {
        let mut world = world();
        world.settle();
        world.fault = Some((1, end));
        assert_eq!(world.settle(), "RUNNING READY");
        // A JobManager that starts again does not know the job.
        world.fault = Some((1, with_job("", 0)));
        assert_eq!((&*world.settle(), &*world.condition("Ready")), ("READY", ready));
        assert_eq!(world.children.task_manager.as_ref().unwrap()["spec"]["replicas"], 0);
        world.set_restore(json!({"requestTime": "2026-01-01T00:00:00Z"}));
        assert_eq!((&*world.settle(), world.run()), ("STARTING RUNNING", (2, state)));
    }
}

#[test]
fn a_job_that_finishes_before_its_first_checkpoint_has_worked() {
    let mut world = updated(with_job("FINISHED", 0));
    assert_eq!((&*world.settle(), world.run().0), ("UPDATING READY", 2));
    assert_eq!(operations(&world)[1], "UpdateApplication SUCCESSFUL 1-2");
}

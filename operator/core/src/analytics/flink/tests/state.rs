//! The state from which runs start, and the snapshots that are kept.

use super::*;

fn names(world: &World) -> String {
    let snapshots = world.flink().snapshots.iter();
    snapshots.map(|it| it.name.clone()).collect::<Vec<_>>().join(" ")
}

/// The requests that do not mean the newest snapshot, with the state to which they lead.
fn requests() -> [(Value, Option<&'static str>); 2] {
    let import = json!({"type": "RESTORE_FROM_CUSTOM_SNAPSHOT", "snapshotName": "s3://b/s"});
    [(json!({"type": "SKIP_RESTORE_FROM_SNAPSHOT"}), None), (import, Some("s3://b/s"))]
}

#[test]
fn a_stopped_application_starts_from_the_snapshot_that_the_spec_names() {
    let mut world = world();
    world.settle();
    for (restore, wanted) in [
        (None, Some("snapshot-1")),
        (Some((RestoreType::SkipRestoreFromSnapshot, None)), None),
        (Some((RestoreType::RestoreFromCustomSnapshot, Some("0"))), Some("snapshot-1")),
        (Some((RestoreType::RestoreFromCustomSnapshot, Some("s3://b/s"))), Some("s3://b/s")),
    ] {
        world.app.spec.state = Some(AppState::Stopped);
        assert_eq!(world.settle(), "STOPPING READY");
        assert_eq!((&world.flink().run, world.observed.pods), (&None, 0));
        let first = world.flink().snapshots[0].name.clone();
        let name = |name: &str| if name == "0" { first.clone() } else { name.to_owned() };
        world.app.spec.snapshots.get_or_insert_default().restore =
            restore.map(|(type_, snapshot)| Restore {
                type_: Some(type_),
                snapshot_name: snapshot.map(name),
                ..Restore::default()
            });
        world.app.spec.state = None;
        assert_eq!(world.settle(), "STARTING RUNNING");
        assert_eq!(world.run().1, wanted);
    }
}

#[test]
fn snapshots_are_taken_and_deleted_when_asked() {
    let mut world = world();
    world.settle();
    for name in ["one", "two", "three"] {
        let snapshots = world.app.spec.snapshots.get_or_insert_default();
        (snapshots.take, snapshots.count_max) = (Some(name.to_owned()), Some(2));
        assert_eq!(world.settle(), "RUNNING");
    }
    assert_eq!((names(&world).as_str(), world.run()), ("one two three", (1, None)));
    let snapshots = world.app.spec.snapshots.get_or_insert_default();
    snapshots.delete = Some(vec!["two".to_owned(), "unknown".to_owned()]);
    world.settle();
    assert_eq!(names(&world), "one three");
}

#[test]
fn allowing_unused_state_does_not_repeat_a_restore() {
    for (mut request, state) in requests() {
        let mut world = world();
        world.set_restore(request.clone());
        world.settle();
        assert_eq!(world.run(), (1, state));
        for (allows, wanted) in [(true, (2, Some("snapshot-1"))), (false, (3, Some("snapshot-2")))]
        {
            request["allowNonRestoredState"] = allows.into();
            world.set_restore(request.clone());
            world.settle();
            assert_eq!(world.run(), wanted);
            assert_eq!(world.flink().run.as_ref().unwrap().allows_non_restored_state, allows);
        }
    }
}

#[test]
fn a_start_repeats_a_restore_only_with_a_new_request_time() {
    for (mut request, state) in requests() {
        let mut world = world();
        world.set_restore(request.clone());
        world.settle();
        world.stop_and_start();
        assert_eq!(world.run(), (2, Some("snapshot-1")));
        request["requestTime"] = "2026-01-01T00:00:00Z".into();
        world.set_restore(request);
        world.settle();
        assert_eq!(world.run(), (3, state));
    }
}

#[test]
fn a_named_snapshot_survives_fifteen_updates() {
    let mut world = world();
    world.app.spec.snapshots.get_or_insert_default().take = Some("before-upgrade".to_owned());
    world.settle();
    for update in 0..15 {
        world.set_argument(&update.to_string());
        world.settle();
    }
    let locations: Vec<&str> = world.flink().snapshots.iter().map(|it| &*it.location).collect();
    let wanted = [1].into_iter().chain(7..=16).map(|number| format!("snapshot-{number}"));
    assert_eq!(locations, wanted.collect::<Vec<_>>());
    world.set_restore(
        json!({"type": "RESTORE_FROM_CUSTOM_SNAPSHOT", "snapshotName": "before-upgrade"}),
    );
    world.settle();
    assert_eq!(world.run().1, Some("snapshot-1"));
}

#[test]
fn a_deleted_snapshot_is_not_taken_again() {
    let mut world = world();
    world.app.spec.snapshots.get_or_insert_default().take = Some("one".to_owned());
    world.settle();
    world.app.spec.snapshots.as_mut().unwrap().delete = Some(vec!["one".to_owned()]);
    world.settle();
    assert_eq!((&*names(&world), world.snapshots), ("", 1));
}

#[test]
fn a_snapshot_above_the_limit_is_refused() {
    let mut world = world();
    world.settle();
    let named = |number| FlinkSnapshot { name: format!("n{number}"), ..FlinkSnapshot::default() };
    world.app.status.as_mut().unwrap().flink.as_mut().unwrap().snapshots =
        (0..1000).map(named).collect();
    world.app.spec.snapshots.get_or_insert_default().take = Some("more".to_owned());
    world.settle();
    assert_eq!((world.flink().snapshots.len(), world.snapshots), (1000, 0));
    assert!(world.condition("Degraded").contains("1000 named snapshots"));
}

#[test]
fn a_start_from_a_checkpoint_in_memory_is_refused_with_the_way_out() {
    let mut world = world();
    world.settle();
    let mut observed = world.observed.clone();
    observed.job.as_mut().unwrap().checkpoint =
        Some("<checkpoint-not-externally-addressable>".to_owned());
    world.fault = Some((1, (observed, Obstacles::new())));
    world.app.spec.snapshots.get_or_insert_default().skip = Some(true);
    world.settle();
    assert_eq!(world.stop_and_start(), "STARTING");
    assert!(
        world.condition("Stalled").contains("spec.snapshots.restore"),
        "{:?}",
        world.app.status
    );
}

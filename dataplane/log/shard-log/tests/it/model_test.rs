//! Tests random histories, and crashes at every operation of a fixed history.

use proptest::prelude::*;
use storage::sim::Faults;

use crate::run::{LogOperation, Run, on_log_thread};

pub(crate) fn steps() -> impl Strategy<Value = Vec<LogOperation>> {
    let sizes = prop_oneof![4 => 0..200_usize, 2 => 3_000..6_000_usize, 1 => 20_000..40_000_usize];
    let durable_sizes = prop_oneof![12 => 0..9_000_usize, 1 => 66_000..70_000_usize];
    let step = prop_oneof![
        10 => prop::collection::vec(sizes, 1..5).prop_map(LogOperation::Append),
        6 => prop::collection::vec(durable_sizes, 1..4).prop_map(LogOperation::AppendDurable),
        12 => (0..1_500_usize).prop_map(|size| LogOperation::AppendDurable(vec![size])),
        3 => any::<u8>().prop_map(LogOperation::Command),
        2 => any::<u8>().prop_map(LogOperation::HardState),
        8 => Just(LogOperation::Sync),
        1 => Just(LogOperation::Mark),
        2 => Just(LogOperation::Image),
        2 => (0..12_u64).prop_map(LogOperation::Trim),
        2 => (0..4_u64).prop_map(LogOperation::Truncate),
        1 => Just(LogOperation::Reopen),
        3 => Just(LogOperation::Idle),
        1 => Just(LogOperation::Pack),
        2 => Just(LogOperation::StartPack),
    ];
    prop::collection::vec(step, 1..40)
}

/// A history with all operations, long enough to start new segments, to trim and to recycle.
fn history() -> Vec<LogOperation> {
    let mut steps = Vec::new();
    for round in 0..12 {
        steps.push(LogOperation::Append(vec![100, 5_000, 1]));
        steps.push(LogOperation::Sync);
        steps.push(LogOperation::Command(round));
        steps.push(LogOperation::AppendDurable(vec![200]));
        steps.push(LogOperation::AppendDurable(vec![4_000, 1, 300]));
        steps.push(LogOperation::Append(vec![3_000]));
        steps.push(LogOperation::Sync);
        match round % 4 {
            0 => steps.push(LogOperation::HardState(round)),
            1 => steps.extend([LogOperation::Image, LogOperation::Trim(6)]),
            2 => steps.extend([
                LogOperation::Append(vec![10]),
                LogOperation::Truncate(2),
                LogOperation::Append(vec![20]),
            ]),
            _ => steps.push(LogOperation::Reopen),
        }
    }
    // Segments for large batches are not filled with zeros, but can receive small ones.
    let sizes = [40_000, 40_000, 100, 100, 40_000, 40_000, 1];
    steps.extend(sizes.map(|size| LogOperation::AppendDurable(vec![size])));
    // One call fills several segments.
    steps.push(LogOperation::AppendDurable(vec![100, 70_000, 9_000, 70_000, 1]));
    steps
}

/// Runs a history with a power failure at disk operation `crash_at`. Returns true if the history was long enough
/// for it. An odd seed has a journal.
async fn crash_once(seed: u64, history: &[LogOperation], crash_at: u64, faults: Faults) -> bool {
    let mut run = Run::start(seed, faults, seed % 2 == 1).await;
    let first = run.sim.operations();
    run.sim.crash_at(first + crash_at);
    for step in history {
        if !run.step(step).await {
            break;
        }
    }
    let crashed = run.sim.is_crashed();
    run.recover().await;
    // The log is usable after the recovery.
    for step in &history[..4] {
        assert!(run.step(step).await);
    }
    run.check_reads().await;
    crashed
}

#[test]
fn durable_records_survive_a_power_failure_at_any_operation() {
    let history = history();
    let seeds = if std::env::var_os("LEAT_TEST_LONG").is_some() { 8 } else { 2 };
    for seed in 0..seeds {
        let mut crash_at = 0;
        while on_log_thread(crash_once(seed, &history, crash_at, Faults::default())) {
            crash_at += 1;
        }
        assert!(100 < crash_at, "{crash_at} operations");
    }
}

#[test]
fn the_tests_detect_a_disk_that_does_not_sync() {
    let faults = Faults { syncs_do_nothing: true, ..Faults::default() };
    let history = history();
    let losses = (0..200).filter(|crash_at| {
        let run = || on_log_thread(crash_once(0, &history, *crash_at, faults));
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(run)).is_err()
    });
    assert!(0 < losses.count(), "these tests must be able to fail");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(if std::env::var_os("LEAT_TEST_LONG").is_some() { 20_000 } else { 400 }))]

    #[test]
    fn the_log_agrees_with_the_model(seed: u64, steps in steps(), has_journal: bool) {
        on_log_thread(async {
            let mut run = Run::start(seed, Faults::default(), has_journal).await;
            for step in &steps {
                prop_assert!(run.step(step).await);
            }
            run.check_reads().await;
            Ok(())
        })?;
    }

    #[test]
    fn the_log_survives_crashes_and_disk_errors(
        seed: u64,
        has_journal: bool,
        runs in prop::collection::vec((steps(), 0..120_u64), 1..4),
        sync_errors_per_mille in prop_oneof![Just(0_u32), Just(50)],
        write_errors_per_mille in prop_oneof![Just(0_u32), Just(20)],
    ) {
        on_log_thread(async {
            let faults =
                Faults { sync_errors_per_mille, write_errors_per_mille, ..Faults::default() };
            let mut run = Run::start(seed, faults, has_journal).await;
            for (steps, crash_after) in &runs {
                run.sim.set_faults(faults);
                run.sim.crash_at(run.sim.operations() + crash_after);
                for step in steps {
                    if !run.step(step).await {
                        break;
                    }
                }
                run.recover().await;
            }
        });
    }
}

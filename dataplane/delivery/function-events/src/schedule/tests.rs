use std::collections::BTreeMap;
use std::time::Duration;

use connectors::testing::{NOW, record};
use model::ShardId;
use proptest::prelude::*;
use resources::delivery_stream::FunctionDestination;
use serde_json::{Value, json};

use super::*;

/// A schedule in virtual time.
struct Run {
    schedule: Schedule,
    rules: BatchRules,
    now: Now,
}

impl Run {
    /// The records arrive a second after each other, and the time is that of the last one.
    fn new(settings: Value, count: u64) -> Run {
        let numbered = |offset| {
            let mut numbered = record(offset, "");
            numbered.origin.arrival = UnixMillis(NOW.0 + offset * 1_000);
            DeliveryRecord { partition_key: (offset % 7).to_string().into(), ..numbered }
        };
        Run::with(settings, (0..count).map(numbered).collect())
    }

    fn with(settings: Value, records: Vec<DeliveryRecord>) -> Run {
        let rules =
            BatchRules::from(&serde_json::from_value::<FunctionDestination>(settings).unwrap());
        let mut schedule = Schedule::new(Mapping::default(), rules, Offset(0));
        let last = records.last().unwrap().origin;
        let now = Now { time: last.arrival, instant: Instant::now() };
        schedule.add(records, last.offset.advance(1), now.time, now.instant);
        Run { schedule, rules, now }
    }

    fn start(&mut self) -> Vec<Task> {
        self.schedule.start_tasks(self.now, usize::MAX)
    }

    /// Returns false if there is nothing to wait for.
    fn wait(&mut self) -> bool {
        let Some(instant) = self.schedule.deadline() else { return false };
        let time = UnixMillis(self.now.time.0 + (instant - self.now.instant).as_millis() as u64);
        self.now = Now { time, instant };
        true
    }

    /// Returns the offsets of each call, and the reason for each discarded batch.
    fn finish(&mut self, mut function: impl FnMut(&Task) -> Result<Value, CallResult>) -> String {
        let mut log = Vec::new();
        loop {
            let tasks = self.start();
            if tasks.is_empty() && !self.wait() {
                return log.join(" ");
            }
            for task in tasks {
                let batch: String = offsets(&task).iter().map(u64::to_string).collect();
                log.push(format!(
                    "{}[{batch}]",
                    task.discard.as_ref().map_or("", |it| it.condition())
                ));
                if task.discard.is_some() {
                    self.schedule.end_discard(task.lane);
                    continue;
                }
                let parse = |body: Value| {
                    CallResult::of_response(body.to_string().as_bytes(), &task, &self.rules)
                };
                let result = function(&task).map_or_else(|failure| failure, parse);
                self.schedule.end_call(task.lane, result, self.now.instant, 0.0);
            }
        }
    }
}

fn offsets(task: &Task) -> Vec<u64> {
    task.records.iter().map(|record| record.origin.offset.0).collect()
}

fn event(task: &Task) -> Value {
    serde_json::from_slice(&Mapping::default().event(ShardId(0), task)).unwrap()
}

fn raises_at_2(task: &Task) -> Result<Value, CallResult> {
    if offsets(task).contains(&2) {
        Err(CallResult::Failed(String::new()))
    } else {
        Ok(Value::Null)
    }
}

fn reports_2(task: &Task) -> Result<Value, CallResult> {
    let failed = task.records.iter().filter(|record| record.origin.offset.0 == 2);
    let failures =
        failed.map(|record| json!({"itemIdentifier": record.origin.sequence_number.to_string()}));
    Ok(json!({"batchItemFailures": Vec::from_iter(failures)}))
}

#[test]
fn failed_batches_are_retried_split_and_discarded() {
    let run = |bisects: bool, reports: bool| {
        let settings = json!({"batchSize": 4, "retryAttemptsMax": 1, "bisectBatchOnError": bisects, "reportBatchItemFailures": reports});
        Run::new(settings, 5)
    };
    assert_eq!(
        run(false, false).finish(raises_at_2),
        "[0123] [0123] RetryAttemptsExhausted[0123] [4]"
    );
    assert_eq!(
        run(true, false).finish(raises_at_2),
        "[0123] [01] [23] [2] [2] RetryAttemptsExhausted[2] [3] [4]"
    );
    assert_eq!(run(false, false).finish(reports_2), "[0123] [4]");
    assert_eq!(run(false, true).finish(reports_2), "[0123] [23] RetryAttemptsExhausted[23] [4]");
    assert_eq!(
        run(true, true).finish(reports_2),
        "[0123] [23] [2] [2] RetryAttemptsExhausted[2] [3] [4]"
    );
}

#[test]
fn an_invalid_list_of_failures_fails_the_whole_batch() {
    let calls = |body: Value| {
        Run::new(json!({"retryAttemptsMax": 0, "reportBatchItemFailures": true}), 2)
            .finish(|_| Ok(body.clone()))
    };
    for body in [json!(null), json!(""), json!([]), json!({}), json!({"batchItemFailures": null})] {
        assert_eq!(calls(body), "[01]");
    }
    let foreign = record(9, "").origin.sequence_number.to_string();
    for item in [
        json!({"itemIdentifier": ""}),
        json!({"itemIdentifier": null}),
        json!({"id": "1"}),
        json!({"itemIdentifier": foreign}),
    ] {
        assert_eq!(calls(json!({"batchItemFailures": [item]})), "[01] RetryAttemptsExhausted[01]");
    }
}

#[test]
fn only_the_age_ends_calls_that_do_not_reach_the_function() {
    let calls = |result: fn(String) -> CallResult| {
        Run::new(json!({"retryAttemptsMax": 0, "recordAgeSecondsMax": 60}), 2)
            .finish(|_| Err(result(String::new())))
    };
    assert_eq!(calls(CallResult::Unreachable), "[01] ".repeat(8) + "RecordAgeExceeded[01]");
    assert_eq!(calls(CallResult::LostConnection), "[01] [01] RetryAttemptsExhausted[01]");
    assert_eq!(
        calls(CallResult::TooLarge),
        "[01] [0] RetryAttemptsExhausted[0] [1] RetryAttemptsExhausted[1]"
    );
    assert_eq!(
        Run::new(json!({"recordAgeSecondsMax": 1}), 5).finish(raises_at_2),
        "RecordAgeExceeded[012] [34]"
    );
}

#[test]
fn a_batch_waits_until_its_window_ends_or_memory_is_short() {
    let mut run = Run::new(json!({"batchingWindowSeconds": 5}), 2);
    assert!(run.start().is_empty());
    assert_eq!(run.schedule.deadline(), Some(run.now.instant + Duration::from_secs(5)));
    assert!(run.schedule.needs_records(10_000) && !run.schedule.needs_records(100));
    assert_eq!(run.schedule.start_tasks(run.now, 100).len(), 1);
}

#[test]
fn an_event_has_at_most_6_mib() {
    let escaped = |offset| {
        let mut record =
            DeliveryRecord { partition_key: "\u{1}".repeat(40).into(), ..record(offset, "x") };
        record.origin.arrival.0 += 123;
        record
    };
    let task = Run::with(json!({"batchSize": 10_000}), (0..10_000).map(escaped).collect())
        .start()
        .remove(0);
    let bytes = Mapping::default().event(ShardId(0), &task).len();
    assert!((5 << 20..=6 << 20).contains(&bytes) && task.records.len() < 10_000, "{bytes}");
}

#[test]
fn a_tumbling_window_passes_its_state_on_and_is_finished_by_its_final_call() {
    let mut run = Run::new(json!({"batchSize": 2, "tumblingWindowSeconds": 3}), 5);
    let mut totals = Vec::new();
    let mut count = |task: &Task| {
        let event = event(task);
        let before = event["state"]["count"].as_u64().unwrap_or(0);
        if event["isFinalInvokeForWindow"] == true {
            totals.push(format!("{before} until {}", event["window"]["end"].as_str().unwrap()));
            return Ok(Value::Null);
        }
        Ok(json!({"state": {"count": before + task.records.len() as u64}}))
    };
    assert_eq!(run.finish(&mut count), "[01] [2] [] [34]");
    assert_eq!(run.schedule.position(), Offset(3));
    run.schedule.close();
    assert_eq!(run.finish(&mut count), "[]");
    assert_eq!(run.schedule.position(), Offset(5));
    assert_eq!(totals, ["3 until 2026-01-01T00:00:03Z", "2 until 2026-01-01T00:00:06Z"]);
}

#[test]
fn the_records_of_a_window_age_from_its_end() {
    let mut run = Run::new(json!({"tumblingWindowSeconds": 5, "recordAgeSecondsMax": 1}), 9);
    assert_eq!(run.finish(|_| Ok(json!({"state": {}}))), "RecordAgeExceeded[01234] [5678]");
}

#[test]
fn a_large_state_ends_its_window_early_and_a_missing_state_is_a_failure() {
    let run =
        || Run::new(json!({"batchSize": 1, "tumblingWindowSeconds": 60, "retryAttemptsMax": 0}), 2);
    let calls = run().finish(|task| {
        assert_eq!(event(task)["isWindowTerminatedEarly"], task.records.is_empty());
        Ok(json!({"state": {"all": "x".repeat(1 << 20)}}))
    });
    assert_eq!(calls, "[0] [] [1] []");
    assert_eq!(
        run().finish(|_| Ok(json!({}))),
        "[0] RetryAttemptsExhausted[0] [1] RetryAttemptsExhausted[1]"
    );
}

#[test]
fn after_a_stop_the_position_follows_the_last_record_that_was_sent() {
    let mut run = Run::new(json!({"batchSize": 3, "parallelizationFactor": 4}), 100);
    let (tasks, mut sent) = (run.start(), Vec::new());
    run.schedule.stop();
    for task in tasks {
        sent.extend(offsets(&task));
        run.schedule.end_call(
            task.lane,
            CallResult::Processed { count: 3, state: None },
            run.now.instant,
            0.0,
        );
    }
    run.finish(|task| {
        sent.extend(offsets(task));
        Ok(Value::Null)
    });
    sent.sort_unstable();
    assert!(sent.len() < 30);
    assert_eq!(sent, Vec::from_iter(0..run.schedule.position().0));
}

proptest! {
    #[test]
    fn each_record_is_finished_once_in_the_order_of_its_key(
        (size, lanes, retries, age) in (1..9, 1..5, 0..3, 40..120),
        bisects: bool,
        choices in prop::collection::vec((0..4_usize, 0..8_usize), 0..200),
    ) {
        let settings = json!({
            "batchSize": size, "parallelizationFactor": lanes, "retryAttemptsMax": retries,
            "recordAgeSecondsMax": age, "bisectBatchOnError": bisects,
        });
        let mut run = Run::new(settings, 50);
        let (mut running, mut choices) = (Vec::new(), choices.into_iter());
        let mut next_of_key = BTreeMap::from_iter((0..7).map(|key| (key, key)));
        while run.schedule.oldest().is_some() {
            running.extend(run.start());
            if running.is_empty() {
                prop_assert!(run.wait());
                continue;
            }
            let (which, fate) = choices.next().unwrap_or((0, usize::MAX));
            let task = running.swap_remove(which % running.len());
            let mut finished = offsets(&task);
            if task.discard.is_some() {
                run.schedule.end_discard(task.lane);
            } else {
                finished.truncate(fate.saturating_sub(3));
                let failures = [CallResult::Failed, CallResult::Unreachable, CallResult::LostConnection];
                let processed = CallResult::Processed { count: finished.len(), state: None };
                let result = failures.get(fate).map_or(processed, |failure| failure(String::new()));
                run.schedule.end_call(task.lane, result, run.now.instant, 0.5);
            }
            for offset in finished {
                prop_assert_eq!(next_of_key.insert(offset % 7, offset + 7), Some(offset));
            }
            prop_assert_eq!(Some(&run.schedule.position().0), next_of_key.values().min());
        }
    }
}

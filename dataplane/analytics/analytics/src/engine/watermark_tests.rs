//! Producers that write events nearly in order, through pauses, idle shards and changes of the shards.

use std::ops::RangeInclusive;

use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::*;
use crate::input::Record;
use crate::plan::plan_flink;
use crate::rows::{Scalar, scalar};
use crate::time::timestamp_text;

const DELAY_MILLIS: i64 = 5_000;

#[derive(Clone, Debug)]
enum Action {
    /// The events of a request: the hash key, the time after the latest event, and the time by which it is delayed. The
    /// request arrives in each shard some time after its start.
    Put(Vec<(u128, i64, i64)>, Vec<i64>),
    Pause(i64),
    Split(Index),
    Merge(Index),
    /// The application continues from a checkpoint.
    Restart,
}

/// A record: its arrival, the number and the keys of its shard, and its event time.
type Arrival = (i64, usize, RangeInclusive<u128>, i64);

fn action() -> impl Strategy<Value = Action> {
    // A frequent key leaves shards idle.
    let key = prop_oneof![Just(0), any::<u128>()];
    let event = (key, select(&[0, 300, 20_000][..]), 0..DELAY_MILLIS);
    let skews = proptest::collection::vec(select(&[0, 0, 1, 40, 999][..]), 1..4);
    prop_oneof![
        6 => (proptest::collection::vec(event, 1..20), skews).prop_map(|(events, skews)| Action::Put(events, skews)),
        3 => select(&[1, 900, 4_999, 10_000, 90_000, 86_400_000][..]).prop_map(Action::Pause),
        2 => any::<Index>().prop_map(Action::Split),
        1 => any::<Index>().prop_map(Action::Merge),
        1 => Just(Action::Restart),
    ]
}

/// The records in the order in which an application reads them, and the times of the restarts.
fn arrivals(actions: Vec<Action>) -> (Vec<Arrival>, Vec<i64>) {
    let (mut open, mut next_shard) = (vec![(0, 0..=u128::MAX)], 1..);
    let (mut records, mut restarts, mut now, mut latest) = (Vec::new(), Vec::new(), 0, 0);
    for action in actions {
        let mut shard = |keys| (next_shard.next().unwrap(), keys);
        match action {
            Action::Put(events, skews) => {
                for (key, later, delay) in events {
                    let (number, keys) = open.iter().find(|it| it.1.contains(&key)).unwrap();
                    latest += later;
                    let arrival = now + skews[number % skews.len()];
                    records.push((arrival, *number, keys.clone(), latest - delay));
                }
                now += skews.iter().max().unwrap();
            }
            Action::Pause(millis) => now += millis,
            Action::Split(at) => {
                let at = at.index(open.len());
                let (start, end) = open[at].1.clone().into_inner();
                let middle = start.midpoint(end);
                open.splice(at..=at, [shard(start..=middle), shard(middle + 1..=end)]);
            }
            Action::Merge(at) if 1 < open.len() => {
                let at = at.index(open.len() - 1);
                let keys = *open[at].1.start()..=*open[at + 1].1.end();
                open.splice(at..=at + 1, [shard(keys)]);
            }
            Action::Merge(_) => {}
            Action::Restart => restarts.push(now),
        }
    }
    records.sort_by_key(|(arrival, shard, ..)| (*arrival, *shard));
    (records, restarts)
}

/// The number of events in windows, and the watermark after each record.
fn run(records: &[Arrival], restarts: &[i64], timeout: &str) -> (i64, Vec<Option<i64>>) {
    let code = format!(
        "SET 'table.exec.source.idle-timeout' = '{timeout}'; \
         CREATE TABLE s (ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) \
         WITH ('connector' = 'kinesis', 'stream' = 's'); CREATE TABLE t (n BIGINT); \
         INSERT INTO t SELECT COUNT(*) FROM s GROUP BY TUMBLE(ts, INTERVAL '0.1' SECOND);"
    );
    let (planned, storage) = (plan_flink(&code, Vec::new(), 0).unwrap(), StateStorage::in_memory());
    let new_engine = || Engine::new(&planned.application, &[], storage.clone()).unwrap();
    let (mut engine, mut counted, mut watermarks) = (new_engine(), 0, Vec::new());
    let mut advance = |engine: &mut Engine, bound| {
        let mut progress = engine.advance(bound).unwrap();
        assert_eq!(progress.errors, []);
        for (_, rows) in progress.all_rows().unwrap().iter().filter(|(name, _)| name == "t") {
            for row in 0..rows.len() {
                let Scalar::Long(count) = scalar(&rows.columns[0], row) else { panic!("no count") };
                counted += count;
            }
        }
    };
    for (time, number, keys, event) in records {
        advance(&mut engine, *time);
        if restarts.contains(time) {
            let checkpoint = engine.checkpoint().unwrap().write().unwrap();
            engine = new_engine();
            engine.restore(&checkpoint.bytes, STATE_FORMAT).unwrap();
        }
        let (shard, data) =
            (number.to_string(), format!(r#"{{"ts": "{}"}}"#, timestamp_text(*event)));
        engine.observe(&SourceEvent::Shard { input: 0, name: shard.clone(), keys: keys.clone() });
        let record =
            Record { time: *time, shard: &shard, data: data.as_bytes(), ..Record::default() };
        engine.push(0, planned.sources[0].schema.read(&[record]).0);
        advance(&mut engine, *time);
        watermarks.push(engine.watermark());
    }
    engine.observe(&SourceEvent::End);
    advance(&mut engine, i64::MAX / 2);
    (counted, watermarks)
}

fn cases() -> u32 {
    if std::env::var_os("LEAT_TEST_LONG").is_some() { 3_000 } else { 60 }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(cases()))]

    #[test]
    fn no_event_within_the_delay_is_late(
        actions in proptest::collection::vec(action(), 1..25),
        timeout in select(&["0", "1 ms", "5 s", "1 h"][..]),
    ) {
        let (records, restarts) = arrivals(actions);
        let (counted, watermarks) = run(&records, &restarts, timeout);
        prop_assert_eq!(counted, records.len() as i64);
        prop_assert_eq!(watermarks, run(&records, &[], timeout).1, "a replay differs");
    }
}

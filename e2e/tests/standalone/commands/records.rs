//! `leat put` and `leat tail`.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::time::Duration;

use e2e::cluster::wait;
use e2e::{Leat, Start};
use serde_json::Value;

use super::{command, finish, resource, run};

fn start() -> (tempfile::TempDir, Leat) {
    let directory = tempfile::tempdir().unwrap();
    let leat = Leat::start(&Start::on(directory.path())).unwrap();
    (directory, leat)
}

/// The flights of each carrier, in their order.
fn by_carrier<'a>(flights: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, Vec<&'a str>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    flights.for_each(|it| groups.entry(it.split(',').nth(9).unwrap()).or_default().push(it));
    groups
}

/// Writes the flights in five parts, with a change of the shards or a restart while each of the first four is under way.
fn put_and_tail_flights(is_killed: bool) {
    let count = e2e::repetitions(20_000, 336_776).to_string();
    let csv = e2e::python("lib/nycflights.py").arg(e2e::flights()).arg(count).output().unwrap();
    let csv = String::from_utf8(csv.stdout).unwrap();
    let lines: Vec<&str> = csv.lines().collect();
    let directory = tempfile::tempdir().unwrap();
    let address = format!("127.0.0.1:{}", e2e::free_port().unwrap());
    let start = Start::on(&directory.path().join("data")).with(&["--listen", &address]);
    let mut leat = Leat::start(&start).unwrap();
    let reshard = |leat: &Leat, count: u32| {
        let stream = resource("Stream", "flights", &format!("{{shardCount: {count}}}"));
        run(leat, "apply -f -", &stream).unwrap()
    };
    reshard(&leat, 2);
    let followed = directory.path().join("followed");
    let mut tail = command(&leat.endpoint(), "tail flights --from oldest");
    let mut tail = tail.stdout(File::create(&followed).unwrap()).spawn().unwrap();
    let mut put = command(&leat.endpoint(), "put flights --key carrier").spawn().unwrap();
    for (number, part) in lines.chunks(lines.len().div_ceil(5)).enumerate() {
        let text = part.join("\r\n") + "\r\n";
        put.stdin.as_mut().unwrap().write_all(text.as_bytes()).unwrap();
        match number {
            0 => drop(reshard(&leat, 5)),
            2 => drop(reshard(&leat, 3)),
            1 | 3 => {
                if is_killed {
                    leat.kill()
                } else {
                    drop(leat.stop().unwrap())
                }
                leat = Leat::start(&start).unwrap();
            }
            _ => {}
        }
    }
    finish(put, "").unwrap();
    let stored = run(&leat, "tail flights --no-follow", "").unwrap();
    let is_complete =
        || Ok(Some(std::fs::read_to_string(&followed)?).filter(|it| stored.len() <= it.len()));
    let followed = wait("leat tail to catch up", Duration::from_secs(60), is_complete);
    tail.kill().unwrap();
    tail.wait().unwrap();
    assert!(by_carrier(followed.unwrap().lines()) == by_carrier(stored.lines()));
    assert!(by_carrier(stored.lines()) == by_carrier(lines[1..].iter().copied()));
}

#[test]
fn flights_come_back_whole_and_in_order_across_reshards_and_restarts() {
    put_and_tail_flights(false);
}

#[test]
fn no_flight_is_lost_or_repeated_when_the_server_is_killed() {
    put_and_tail_flights(true);
}

#[test]
fn throttled_records_stay_in_order() {
    let (_directory, leat) = start();
    run(&leat, "apply -f -", &resource("Stream", "slow", "{limits: AWS}")).unwrap();
    let numbers: String = (0..2_500).map(|number| format!("{number}\n")).collect();
    run(&leat, "put slow --partition-key one", &numbers).unwrap();
    assert!(run(&leat, "tail slow --no-follow", "").unwrap() == numbers);
    let metrics = leat.get("/metrics").unwrap();
    let throttled =
        metrics.lines().find(|it| it.starts_with("aws_kinesis_PutRecords_ThrottledRecords"));
    assert!(!throttled.unwrap().ends_with(" 0"), "{metrics}");
}

#[test]
fn an_error_names_its_line_and_the_records_before_it_are_written() {
    let (_directory, leat) = start();
    let missing = run(&leat, "put a", "x").unwrap_err();
    assert!(missing.contains("ResourceNotFoundException"), "{missing}");
    let invalid = run(&leat, "put a --create --key id", "{\"id\": 1}\n{\"id\"\n").unwrap_err();
    assert!(
        invalid.contains("wrote 1 record to a") && invalid.contains("line 2: invalid JSON"),
        "{invalid}"
    );
    let lines = format!("before\n{}\nafter\n", "x".repeat(2 << 20));
    let too_large = run(&leat, "put a --create", &lines).unwrap_err();
    assert!(too_large.contains("add --from-line 2"), "{too_large}");
    run(&leat, "put a --from-line 3", &lines).unwrap();
    assert_eq!(run(&leat, "tail a --no-follow", "").unwrap(), "{\"id\": 1}\nbefore\nafter\n");
}

#[test]
fn tail_begins_now_or_at_a_time_and_prints_json() {
    let (_directory, leat) = start();
    run(&leat, "put a --create", "old").unwrap();
    let mut tail = command(&leat.endpoint(), "tail a --json -n 1").spawn().unwrap();
    let has_ended = || {
        run(&leat, "put a --partition-key k", "new").unwrap();
        Ok(tail.try_wait()?)
    };
    wait("leat tail to get a new record", Duration::from_secs(60), has_ended).unwrap();
    let record: Value = serde_json::from_str(&finish(tail, "").unwrap()).unwrap();
    let members = ["data", "partitionKey", "shard"].map(|name| record[name].as_str().unwrap());
    assert_eq!(members, ["new", "k", "shardId-000000000000"]);
    let from_time = format!("tail a -n 1 --from {}", record["time"].as_str().unwrap());
    assert_eq!(run(&leat, &from_time, "").unwrap(), "new\n");
    assert_eq!(run(&leat, "tail a -n 1 --from 1h", "").unwrap(), "old\n");
}

#[test]
fn tail_ends_quietly_when_its_pipe_is_closed_also_without_new_records() {
    let (_directory, leat) = start();
    run(&leat, "put a --create", "only").unwrap();
    let mut tail = command(&leat.endpoint(), "tail a --from oldest").spawn().unwrap();
    let first = BufReader::new(tail.stdout.take().unwrap()).lines().next();
    assert_eq!(first.unwrap().unwrap(), "only");
    let output = tail.wait_with_output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
}

use bytes::Bytes;
use connectors::testing::record;
use model::Offset;

use super::testing::TestStreams;
use super::*;
use crate::destination::{BatchId, Sink};
use crate::testing::{batch, identity, outline};

fn sink(streams: &Arc<TestStreams>, query: Option<&str>, is_repeatable: bool) -> StreamSink {
    let settings =
        StreamSettings { name: "target".into(), partition_key_query: query.map(str::to_owned) };
    let identity = StreamIdentity { is_repeatable, ..identity(None) };
    StreamSink::new(&settings, &identity, Arc::clone(streams) as Arc<dyn Streams>)
}

async fn deliver(streams: TestStreams, batch: &Batch) -> (String, String) {
    let streams = Arc::new(streams);
    let attempt = sink(&streams, None, true).deliver(batch).await;
    (outline(&attempt), streams.accepted())
}

fn busy() -> StreamError {
    StreamError::Busy("wait".into())
}

fn away() -> StreamError {
    StreamError::Unavailable("away".into())
}

#[tokio::test]
async fn records_are_put_by_their_partition_keys() {
    let (attempt, accepted) = deliver(TestStreams::scripted(vec![]), &batch(&["a", "b"])).await;
    assert_eq!((attempt.as_str(), accepted.as_str()), ("delivered", "key:a key:b"));
}

#[tokio::test(start_paused = true)]
async fn records_for_a_busy_shard_are_put_again() {
    let streams =
        TestStreams::scripted(vec![|data| if data == "b" { Err(busy()) } else { Ok(()) }, |_| {
            Err(busy())
        }]);
    let (attempt, accepted) = deliver(streams, &batch(&["a", "b", "c"])).await;
    assert_eq!((attempt.as_str(), accepted.as_str()), ("delivered", "key:a key:c key:b"));
}

#[tokio::test(start_paused = true)]
async fn a_shard_that_stays_busy_is_reported() {
    let streams = TestStreams::scripted(vec![|_| Err(busy()); BUSY_TIMES_MAX as usize + 1]);
    let (attempt, _) = deliver(streams, &batch(&["a"])).await;
    assert_eq!(attempt, "again 0 Stream.Busy");
}

#[tokio::test]
async fn records_that_an_unavailable_stream_refused_are_retried() {
    let streams = TestStreams::scripted(vec![|data| match data {
        "a" => Err(away()),
        "c" => Err(busy()),
        _ => Ok(()),
    }]);
    let (attempt, accepted) = deliver(streams, &batch(&["a", "b", "c"])).await;
    assert_eq!(attempt, "again 2 Stream.Busy; again 0 Stream.Unavailable");
    assert_eq!(accepted, "key:b");
}

#[tokio::test]
async fn a_failed_request_ends_the_attempt() {
    let large = "x".repeat(1 << 20);
    let streams = TestStreams::scripted(vec![|_| Ok(()), |_| Err(away())]);
    let (attempt, accepted) = deliver(streams, &batch(&["a", &large, "b"])).await;
    assert_eq!(attempt, "again 1 2 Stream.Unavailable");
    assert_eq!(accepted, "key:a");
}

#[tokio::test]
async fn records_that_exceed_the_limits_are_refused() {
    let streams = TestStreams::scripted(vec![|data| match data {
        "large" => Err(StreamError::TooLarge("large".into())),
        _ => Ok(()),
    }]);
    let mut batch = batch(&["a", "large", "b"]);
    batch.records[2].partition_key = "k".repeat(257).into();
    let (attempt, accepted) = deliver(streams, &batch).await;
    let refused = "refused 2 Stream.InvalidPartitionKey; refused 1 Stream.RecordTooLarge";
    assert_eq!((attempt.as_str(), accepted.as_str()), (refused, "key:a"));
}

#[tokio::test]
async fn a_record_without_a_key_always_gets_the_same_one() {
    let mut without = record(7, "a");
    without.partition_key = Bytes::new();
    let batch =
        Batch { id: BatchId(1), records: vec![without.clone(), record(8, "b")], ..batch(&[]) };
    let first = deliver(TestStreams::scripted(vec![]), &batch).await;
    assert_eq!(first, deliver(TestStreams::scripted(vec![]), &batch).await);
    without.origin.offset = Offset(9);
    assert!(first.1.starts_with(&format!("{}:a", partition_key(&batch.records[0]))), "{first:?}");
}

#[test]
fn a_request_stays_within_the_limits_of_a_shard() {
    let check = |sizes: &[usize], want: &str| {
        let records = sizes.iter().zip(0..).map(|(size, at)| record(at, vec![b'x'; *size]));
        let records: Vec<_> = records.collect();
        let found: Vec<String> = parts(&records).map(|part| format!("{part:?}")).collect();
        assert_eq!(found.join(" "), want);
    };
    check(&[], "");
    check(&[0; 2_500], "0..1000 1000..2000 2000..2500");
    check(&[3 << 20, 1, 1 << 19, 1 << 19, 1], "0..1 1..3 3..5");
}

#[tokio::test]
async fn a_record_has_the_same_number_only_while_it_must_be_the_same_record() {
    let streams = Arc::new(TestStreams::scripted(vec![]));
    for (query, is_repeatable) in [(None, true), (None, true), (Some(".a"), true), (None, false)] {
        sink(&streams, query, is_repeatable).deliver(&batch(&["a"])).await;
    }
    let numbers = streams.numbers.lock().unwrap();
    let [Some(first), Some(again), Some(other_key), None] = numbers[..] else {
        panic!("{numbers:?}")
    };
    assert!(first == again && first.producer != other_key.producer);
}

#[tokio::test]
async fn no_number_passes_a_record_that_was_given_up_until_its_window_has_ended() {
    let streams =
        Arc::new(TestStreams::scripted(vec![|_| Err(away()), |_| Ok(()), |_| Err(away())]));
    let sink = sink(&streams, None, true);
    // The id of each batch is the offset of its record.
    for (offset, window) in [(0, 0), (0, 0), (1, 0), (2, 0), (3, 3)] {
        let (id, since) = (BatchId(offset.into()), Some(record(window, "").origin));
        sink.deliver(&Batch { id, since, records: vec![record(offset, "a")], ..batch(&[]) }).await;
    }
    let are_numbered = Vec::from_iter(streams.numbers.lock().unwrap().iter().map(Option::is_some));
    assert_eq!(are_numbered, [true, false, true]);
}

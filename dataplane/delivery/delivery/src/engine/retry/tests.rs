//! All tests run in virtual time, so none waits.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use connectors::testing::{TestSecrets, closed_port};
use connectors::{ObjectMetadata, ObjectStores, Stores};
use delivery_core::objects::{ErrorOutputType, RefusedRecord};
use model::ShardId;
use prometheus_client::registry::Registry;
use resource_rules::delivery::{Bucket, S3Bucket};
use resources::pods::AwsCredentials;

use super::*;
use crate::engine::status::Statuses;
use crate::testing::{TestBucket, batch, context};

const SECOND: Duration = Duration::from_secs(1);
const HOURS_2: Duration = Duration::from_secs(7_200);

/// Returns the outcome of an attempt to deliver this number of records.
type ScriptedOutcome = fn(usize) -> BatchOutcome;

/// A sink that returns the listed outcomes, and then asks for retries of all records. It records the time and
/// size of each call.
#[derive(Default)]
struct TestSink {
    outcomes: Mutex<VecDeque<ScriptedOutcome>>,
    calls: Mutex<Vec<(Duration, usize)>>,
    started: Option<Instant>,
    /// How long each call takes.
    answer_time: Duration,
}

impl TestSink {
    fn new(outcomes: &[ScriptedOutcome]) -> TestSink {
        let outcomes = outcomes.iter().copied().collect();
        TestSink {
            outcomes: Mutex::new(outcomes),
            started: Some(Instant::now()),
            ..TestSink::default()
        }
    }

    /// Removes and returns the recorded calls: their times, and their numbers of records.
    fn take_calls(&self) -> Vec<(Duration, usize)> {
        std::mem::take(&mut *self.calls.lock().unwrap())
    }

    fn times(&self) -> Vec<Duration> {
        self.take_calls().into_iter().map(|(at, _)| at).collect()
    }
}

impl Sink for TestSink {
    fn deliver<'a>(
        &'a self,
        batch: &'a Batch,
    ) -> Pin<Box<dyn Future<Output = BatchOutcome> + Send + 'a>> {
        let count = batch.records.len();
        let at = self.started.unwrap().elapsed();
        self.calls.lock().unwrap().push((at, count));
        let outcome = self.outcomes.lock().unwrap().pop_front().unwrap_or(retry_all);
        Box::pin(async move {
            // Even a sleep of zero may take a millisecond.
            if !self.answer_time.is_zero() {
                tokio::time::sleep(self.answer_time).await;
            }
            outcome(count)
        })
    }

    fn error_output_type(&self) -> ErrorOutputType {
        ErrorOutputType::IcebergFailed
    }

    fn document(&self, _: &DeliveryRecord, _: &Failure, _: RefusedRecord<'_>) -> Vec<u8> {
        Vec::new()
    }
}

fn failure() -> Failure {
    Failure::new("X", "no")
}

fn retry_all(count: usize) -> BatchOutcome {
    BatchOutcome::retry_all(count, &failure())
}

fn retry_last(count: usize) -> BatchOutcome {
    BatchOutcome { retry: vec![(count - 1, failure())], ..accept_all(count) }
}

fn refused(count: usize) -> BatchOutcome {
    BatchOutcome { refused: (0..count).map(|at| (at, failure())).collect(), ..accept_all(count) }
}

fn accept_all(_: usize) -> BatchOutcome {
    BatchOutcome::default()
}

/// Asks for a pause of this length.
fn busy<const SECONDS: u64>(count: usize) -> BatchOutcome {
    BatchOutcome { pause: Some(Duration::from_secs(SECONDS)), ..retry_all(count) }
}

struct Fixture {
    context: Context,
    statuses: Statuses,
}

impl Fixture {
    fn new(random: fn() -> f64) -> Fixture {
        let (bucket, secrets) = (TestBucket::default(), TestSecrets::default());
        let statuses = Statuses::default();
        let context = context(&bucket, Arc::new(secrets), &mut Registry::default(), &statuses);
        Fixture { context: Context { random, ..context }, statuses }
    }

    /// The last failure that the status reports: its message, and the number of attempts.
    fn failure(&self) -> Option<(String, u32)> {
        let failing = self.statuses.of(&"clicks".parse().unwrap()).failure();
        failing.map(|failing| (failing.message, failing.attempts))
    }

    /// A batch of three records.
    async fn deliver(&self, sink: &TestSink, retry_for: Duration) -> Vec<Undelivered> {
        let status = self.statuses.of(&"clicks".parse().unwrap()).shard("clicks", ShardId(0));
        deliver(&self.context, &status, sink, batch(&["a", "b", "c"]), retry_for).await
    }
}

/// The times between attempts.
fn pauses(times: &[Duration]) -> Vec<Duration> {
    times.windows(2).map(|pair| pair[1] - pair[0]).collect()
}

#[tokio::test(start_paused = true)]
async fn pauses_grow_to_two_minutes_each_longer_or_shorter_by_chance() {
    let whole = [1, 2, 4, 8, 16, 32, 64, 120, 120, 120];
    for (random, shortest, longest) in
        [((|| 0.0) as fn() -> f64, 0.85, 0.85), (|| 1.0, 1.15, 1.15), (rand::random, 0.85, 1.15)]
    {
        let fixture = Fixture::new(random);
        let sink = TestSink::new(&[retry_all as ScriptedOutcome; 10]);
        sink.outcomes.lock().unwrap().push_back(accept_all);
        assert_eq!(fixture.deliver(&sink, HOURS_2).await.len(), 0);
        let pauses = pauses(&sink.times());
        assert_eq!(pauses.len(), whole.len());
        for (pause, whole) in pauses.into_iter().zip(whole) {
            // Timers have a resolution of a millisecond.
            let bound = |factor: f64| (f64::from(whole) * factor).min(120.0);
            assert!(
                (bound(shortest) - 0.002..=bound(longest) + 0.002).contains(&pause.as_secs_f64()),
                "{pause:?} for {whole} s"
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_destination_can_ask_for_a_longer_pause() {
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[busy::<30>, busy::<1>, retry_all, busy::<0>, accept_all]);
    assert_eq!(fixture.deliver(&sink, HOURS_2).await.len(), 0);
    // A requested pause replaces a shorter one of the schedule, never a longer one.
    assert_eq!(pauses(&sink.times()), [30, 2, 4, 8].map(Duration::from_secs));
}

#[tokio::test(start_paused = true)]
async fn the_last_attempt_is_when_the_time_for_retries_ends() {
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[]);
    let undelivered = fixture.deliver(&sink, 10 * SECOND).await;
    assert_eq!(sink.times(), [0, 1, 3, 7, 10].map(Duration::from_secs));
    assert_eq!(undelivered.len(), 3);
    assert!(undelivered.iter().all(|it| it.attempts == 5 && it.failure == failure()));
    // A requested pause that ends after the time for retries makes no difference.
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[busy::<3_600>]);
    assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 3);
    assert_eq!(sink.times(), [0, 10].map(Duration::from_secs));
}

#[tokio::test(start_paused = true)]
async fn waits_for_answers_use_none_of_the_time_for_retries() {
    for (first, left) in [(retry_all as ScriptedOutcome, 3), (retry_last, 1)] {
        let fixture = Fixture::new(|| 0.5);
        let sink = TestSink { answer_time: 60 * SECOND, ..TestSink::new(&[first]) };
        assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), left);
        // The pauses after the answers are 1, 2, 4 and 3 seconds.
        assert_eq!(pauses(&sink.times()), [61, 62, 64, 63].map(Duration::from_secs));
    }
}

#[tokio::test(start_paused = true)]
async fn after_an_outage_with_slow_answers_each_batch_gets_one_attempt() {
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink { answer_time: 60 * SECOND, ..TestSink::new(&[]) };
    for attempts in [5, 1, 1] {
        assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 3);
        assert_eq!(sink.times().len(), attempts);
    }
}

#[tokio::test(start_paused = true)]
async fn without_time_for_retries_there_is_one_attempt() {
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[]);
    assert_eq!(fixture.deliver(&sink, Duration::ZERO).await.len(), 3);
    assert_eq!(sink.times(), [Duration::ZERO]);
}

#[tokio::test(start_paused = true)]
async fn after_an_outage_each_batch_gets_one_attempt_until_one_succeeds() {
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[]);
    for attempts in [5, 1, 1] {
        assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 3);
        assert_eq!(sink.times().len(), attempts);
        tokio::time::sleep(SECOND).await;
    }
    sink.outcomes.lock().unwrap().push_back(accept_all);
    assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 0);
    assert_eq!(sink.times().len(), 1);
    // The time for retries starts again.
    assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 3);
    assert_eq!(sink.times().len(), 5);
}

#[tokio::test(start_paused = true)]
async fn only_undelivered_records_are_retried_and_each_success_resets_the_retry_time() {
    let fixture = Fixture::new(|| 0.5);
    let first_refused = |count| BatchOutcome {
        refused: vec![(0, failure())],
        retry: vec![(1, failure()), (2, failure())],
        ..accept_all(count)
    };
    let sink = TestSink::new(&[first_refused, retry_last]);
    let undelivered = fixture.deliver(&sink, 10 * SECOND).await;
    let attempts = undelivered.iter().map(|it| (it.record.origin.offset.0, it.attempts));
    // The first record was refused at once, and the last one went to the backup when the time was over.
    assert_eq!(attempts.collect::<Vec<_>>(), [(0, 1), (2, 5)]);
    let calls = sink.take_calls();
    assert_eq!(calls.iter().map(|(_, count)| *count).collect::<Vec<_>>(), [3, 2, 1, 1, 1]);
    // The second attempt delivered a record, so the last attempt is ten seconds after it.
    assert_eq!(calls[4].0, 11 * SECOND);
}

#[tokio::test(start_paused = true)]
async fn stragglers_in_many_batches_share_the_retry_time() {
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[retry_last]);
    assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 1);
    assert_eq!(sink.times(), [0, 1, 3, 7, 10].map(Duration::from_secs));
    for _ in 0..3 {
        sink.outcomes.lock().unwrap().push_back(retry_last);
        assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 1);
        assert_eq!(sink.times().len(), 2);
    }
    // After 30 seconds, 3 seconds of the time for stragglers are available again.
    tokio::time::sleep(30 * SECOND).await;
    sink.outcomes.lock().unwrap().push_back(retry_last);
    assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 1);
    assert_eq!(pauses(&sink.times()), [1, 2].map(Duration::from_secs));
    // After an outage, earlier records do not count as stragglers.
    assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 3);
    sink.take_calls();
    sink.outcomes.lock().unwrap().push_back(retry_last);
    assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 1);
    assert_eq!(sink.times().len(), 5);
    // A straggler that is delivered in the end uses none of the time.
    tokio::time::sleep(100 * SECOND).await;
    for _ in 0..3 {
        sink.outcomes.lock().unwrap().extend([
            retry_last as ScriptedOutcome,
            retry_all,
            retry_all,
            accept_all,
        ]);
        assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 0);
        assert_eq!(sink.take_calls().len(), 4);
    }
}

#[tokio::test(start_paused = true)]
async fn a_requested_pause_does_not_exceed_the_time_for_stragglers() {
    let busy_retry_last =
        |count| BatchOutcome { pause: Some(Duration::from_secs(60)), ..retry_last(count) };
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[]);
    for times in [&[0, 10][..], &[0, 1]] {
        sink.take_calls();
        let before = sink.started.unwrap().elapsed();
        sink.outcomes.lock().unwrap().push_back(busy_retry_last);
        assert_eq!(fixture.deliver(&sink, 10 * SECOND).await.len(), 1);
        let calls: Vec<u64> = sink.times().iter().map(|at| (*at - before).as_secs()).collect();
        assert_eq!(calls, times);
    }
}

#[tokio::test(start_paused = true)]
async fn an_outage_uses_none_of_the_time_for_stragglers() {
    let fixture = Fixture::new(|| 0.5);
    // One record is refused before the request, and the destination cannot be reached.
    let one_refused = |count| BatchOutcome {
        refused: vec![(0, failure())],
        retry: (1..count).map(|at| (at, failure())).collect(),
        pause: None,
    };
    let sink = TestSink::new(&[one_refused]);
    fixture.deliver(&sink, 10 * SECOND).await;
    assert_eq!(sink.times().len(), 5);
    // A refused record does not reset the time for retries either.
    sink.outcomes.lock().unwrap().push_back(one_refused);
    fixture.deliver(&sink, 10 * SECOND).await;
    assert_eq!(sink.times().len(), 1);
    sink.outcomes.lock().unwrap().push_back(retry_last);
    fixture.deliver(&sink, 10 * SECOND).await;
    assert_eq!(sink.times().len(), 5);
}

#[tokio::test(start_paused = true)]
async fn a_failure_is_reported_until_a_record_is_delivered() {
    let fixture = Fixture::new(|| 0.5);
    let sink = TestSink::new(&[]);
    for attempts in [5, 6, 7] {
        fixture.deliver(&sink, 10 * SECOND).await;
        assert_eq!(fixture.failure(), Some(("no".to_owned(), attempts)));
        // Successful uploads to the backup do not remove the failure.
        let status = fixture.statuses.of(&"clicks".parse().unwrap()).shard("clicks", ShardId(0));
        put(
            &fixture.context,
            &status,
            &TestBucket::default(),
            ("k", ObjectMetadata::default()),
            Bytes::new(),
        )
        .await;
        assert_eq!(fixture.failure(), Some(("no".to_owned(), attempts)));
    }
    sink.outcomes.lock().unwrap().push_back(refused);
    fixture.deliver(&sink, 10 * SECOND).await;
    assert_eq!(fixture.failure(), Some(("no".to_owned(), 8)));
    // After ten minutes without records, the old failure is no longer reported.
    let status = fixture.statuses.of(&"clicks".parse().unwrap()).shard("clicks", ShardId(0));
    status.set_oldest(Some(UnixMillis(0)));
    tokio::time::sleep(Duration::from_secs(600)).await;
    assert!(fixture.failure().is_some());
    status.set_oldest(None);
    assert_eq!(fixture.failure(), None);
    fixture.deliver(&sink, 10 * SECOND).await;
    assert!(fixture.failure().is_some());
    let first_refused = |count| BatchOutcome { refused: vec![(0, failure())], ..accept_all(count) };
    sink.outcomes.lock().unwrap().push_back(first_refused);
    fixture.deliver(&sink, 10 * SECOND).await;
    assert_eq!(fixture.failure(), None);
}

#[tokio::test]
async fn a_failed_task_is_reported_until_it_succeeds_or_is_cancelled() {
    let status = Statuses::default().of(&"clicks".parse().unwrap());
    let shard = status.shard("clicks", ShardId(0));
    let what = || status.failure().map(|failing| failing.message);
    let (one, other) = (shard.begin_task(), shard.begin_task());
    other.record_failure(UnixMillis(0), 1, "other");
    one.finish();
    assert_eq!(what().as_deref(), Some("other"));
    drop(other);
    assert_eq!(what(), None);
}

/// Collects the log of this thread.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn a_refused_connection_to_s3_is_one_short_log_line() {
    let log = Log::default();
    let writer = log.clone();
    let subscriber = tracing_subscriber::fmt().with_ansi(false).with_writer(move || writer.clone());
    // With only one subscriber in the process, a test on another thread could disable the line for all threads.
    let _second = tracing::Dispatch::new(tracing::subscriber::NoSubscriber::new());
    let _guard = tracing::subscriber::set_default(subscriber.finish());
    let (port, _socket) = closed_port();
    let secrets = TestSecrets::default();
    let key = secrets.set("x", "key");
    let s3 = S3Bucket {
        endpoint: Some(format!("http://127.0.0.1:{port}")),
        credentials: Some(AwsCredentials {
            access_key_id_ref: key.clone(),
            secret_access_key_ref: key,
            session_token_ref: None,
        }),
        ..S3Bucket::new("lake")
    };
    let store = ObjectStores::new(Arc::new(secrets), "us-east-1").open(&Bucket::S3(s3));
    let fixture = Fixture::new(|| 0.5);
    let status = fixture.statuses.of(&"clicks".parse().unwrap()).shard("clicks", ShardId(3));
    let upload = put(
        &fixture.context,
        &status,
        &*store,
        ("in/a", ObjectMetadata::default()),
        Bytes::from_static(b"x"),
    );
    let mut upload = Box::pin(upload);
    let text = || String::from_utf8(log.0.lock().unwrap().clone()).unwrap();
    for _ in (0..3_000).take_while(|_| !text().contains("delivery failed")) {
        let waited = tokio::time::timeout(SECOND / 50, &mut upload).await;
        assert!(waited.is_err(), "it is retried for ever");
    }
    let log = text();
    let lines: Vec<&str> = log.lines().filter(|line| line.contains("delivery failed")).collect();
    let [line] = lines[..] else { panic!("{log}") };
    let (before, after) = line.split_once(" in ").unwrap();
    let (_, cause) = after.split_once(": ").unwrap();
    assert!(
        before.ends_with(&format!(
            "delivery failed, retrying: bucket lake: Generic S3 error: Error performing PUT http://127.0.0.1:{port}/lake/in/a"
        )),
        "{line}"
    );
    assert_eq!(
        cause,
        "HTTP error: Connection refused (os error 111) delivery_stream=clicks shard=shardId-000000000003 attempts=1"
    );
}

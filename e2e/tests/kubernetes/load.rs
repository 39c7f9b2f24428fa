//! Load on a stream: writers, and a check that each acknowledged record can be read, in the order
//! of its partition key.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::interceptors::BeforeTransmitInterceptorContextRef;
use aws_sdk_kinesis::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_kinesis::error::BoxError;
use aws_sdk_kinesis::operation::get_records::GetRecordsOutput;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::ShardIteratorType;
use tokio::task::JoinHandle;

/// The maximum time without new records before the end of a shard.
const STUCK_MAX: Duration = Duration::from_secs(120);
/// The pause of a writer after each put, except in the long run. Without it, writers take all processor time.
const PUT_PAUSE: Duration = Duration::from_millis(50);

/// Writers that put one record after the other, each with its own partition key.
pub(crate) struct Load {
    stop: Arc<AtomicBool>,
    writers: Vec<(u32, JoinHandle<Written>)>,
}

/// The results of one writer.
#[derive(Debug, Default)]
struct Written {
    acknowledged: u64,
    /// The number of attempts for each record that was sent more than once or not acknowledged. The
    /// stream may have this number of copies.
    sent: BTreeMap<u64, u32>,
    refused: u64,
    latencies: Vec<Duration>,
}

/// The results of all writers.
#[derive(Debug)]
pub(crate) struct Report {
    writers: BTreeMap<String, Written>,
    /// The number of puts that failed after the client's own retries. The writers repeated them.
    pub(crate) refused: u64,
    latencies: Vec<Duration>,
}

/// Counts the requests of a call, which includes the client's own retries.
#[derive(Debug, Default)]
struct Sends(Arc<AtomicU32>);

impl Intercept for Sends {
    fn name(&self) -> &'static str {
        "sends"
    }

    fn read_before_transmit(
        &self,
        _: &BeforeTransmitInterceptorContextRef<'_>,
        _: &RuntimeComponents,
        _: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }
}

impl Load {
    pub(crate) fn start(client: &Client, stream: &str, writers: u32) -> Load {
        Load::start_writers(client, stream, 0..writers)
    }

    /// Starts the writers with these numbers, which are also their partition keys.
    pub(crate) fn start_writers(client: &Client, stream: &str, writers: Range<u32>) -> Load {
        let stop = Arc::new(AtomicBool::new(false));
        let writers = writers
            .map(|writer| {
                let (client, stream) = (client.clone(), stream.to_owned());
                (writer, tokio::spawn(write(client, stream, writer, Arc::clone(&stop))))
            })
            .collect();
        Load { stop, writers }
    }

    pub(crate) async fn finish(self) -> Report {
        self.stop.store(true, Ordering::Relaxed);
        let mut report = Report { writers: BTreeMap::new(), refused: 0, latencies: Vec::new() };
        for (writer, written) in self.writers {
            let mut written = written.await.unwrap();
            report.refused += written.refused;
            report.latencies.append(&mut written.latencies);
            report.writers.insert(writer.to_string(), written);
        }
        report.latencies.sort_unstable();
        report
    }
}

async fn write(client: Client, stream: String, writer: u32, stop: Arc<AtomicBool>) -> Written {
    let mut written = Written::default();
    while !stop.load(Ordering::Relaxed) {
        let put = client.put_record().stream_name(&stream).partition_key(format!("key-{writer}"));
        let number = written.acknowledged;
        let data = Blob::new(format!("{writer}:{number}"));
        let (started, sends) = (Instant::now(), Arc::new(AtomicU32::new(0)));
        let put = put.data(data).customize().interceptor(Sends(Arc::clone(&sends)));
        let put = put.send().await;
        let before = written.sent.get(&number).copied().unwrap_or_default();
        let sent = before + sends.load(Ordering::Relaxed);
        if put.is_err() || sent != 1 {
            written.sent.insert(number, sent);
        }
        match put {
            Ok(_) => {
                written.acknowledged += 1;
                written.latencies.push(started.elapsed());
            }
            // The record may have been stored despite the error. The next put sends the same record
            // again.
            Err(error) => {
                // Consumer libraries would take this error for the end of a shard.
                let error = error.into_service_error();
                assert!(!error.is_resource_not_found_exception(), "{error}");
                written.refused += 1;
            }
        }
        if !e2e::is_long_run() {
            tokio::time::sleep(PUT_PAUSE).await;
        }
    }
    written
}

impl Report {
    pub(crate) fn total(&self) -> u64 {
        self.writers.values().map(|written| written.acknowledged).sum()
    }

    pub(crate) fn percentile(&self, percent: usize) -> Duration {
        let at = (self.latencies.len() * percent / 100).min(self.latencies.len().max(1) - 1);
        self.latencies.get(at).copied().unwrap_or_default()
    }

    /// Reads all records and passes them to [`Report::check_read`].
    pub(crate) async fn check(&self, client: &Client, stream: &str) {
        self.check_read(&read_all(client, stream).await);
    }

    /// Checks that every acknowledged record was read once and in order. A record that was sent
    /// several times may be repeated as often, but only before the next record.
    pub(crate) fn check_read(&self, records: &[String]) {
        let mut found: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
        for record in records.iter().filter(|record| !record.starts_with("probe")) {
            let (writer, number) = record.split_once(':').unwrap();
            found.entry(writer).or_default().push(number.parse().unwrap());
        }
        for (writer, written) in &self.writers {
            let found = found.remove(writer.as_str()).unwrap_or_default();
            if let Err(why) = written.check(&found) {
                panic!("writer {writer}: {why}");
            }
        }
    }
}

impl Written {
    fn check(&self, found: &[u64]) -> Result<(), String> {
        let mut runs = found.chunk_by(|one, next| one == next);
        for number in 0..=self.acknowledged {
            let is_acknowledged = number < self.acknowledged;
            // The last record may have been stored without an acknowledgment.
            let sent = self.sent.get(&number).copied().unwrap_or(u32::from(is_acknowledged));
            match runs.next() {
                None if is_acknowledged => return Err(format!("{number} is missing")),
                None => {}
                Some(run) if run[0] != number => {
                    return Err(format!("{} where {number} should be", run[0]));
                }
                Some(run) if (sent as usize) < run.len() => {
                    return Err(format!("{number} was read {} times, sent {sent}", run.len()));
                }
                Some(_) => {}
            }
        }
        runs.next().map_or(Ok(()), |run| Err(format!("{} after the last", run[0])))
    }
}

#[test]
fn only_records_that_were_sent_again_may_be_repeated() {
    let check = |acknowledged: u64, sent: &[(u64, u32)], found: &[u64], want: Result<(), &str>| {
        let sent = sent.iter().copied().collect();
        let written = Written { acknowledged, sent, ..Written::default() };
        assert_eq!(written.check(found), want.map_err(str::to_owned), "{found:?}");
    };
    check(0, &[], &[], Ok(()));
    check(3, &[], &[0, 1, 2], Ok(()));
    check(3, &[], &[0, 1], Err("2 is missing"));
    check(3, &[], &[0, 2, 1], Err("2 where 1 should be"));
    check(3, &[], &[1, 2], Err("1 where 0 should be"));
    check(3, &[], &[0, 1, 1, 2], Err("1 was read 2 times, sent 1"));
    check(3, &[(1, 2)], &[0, 1, 1, 2], Ok(()));
    check(3, &[(1, 2)], &[0, 1, 2], Ok(()));
    check(3, &[(1, 2)], &[0, 1, 1, 1, 2], Err("1 was read 3 times, sent 2"));
    check(3, &[(1, 2)], &[0, 1, 2, 1], Err("1 where 3 should be"));
    check(3, &[(1, 2), (2, 2)], &[0, 1, 2, 1, 2], Err("1 where 3 should be"));
    // The last put failed and was not repeated.
    check(2, &[(2, 1)], &[0, 1], Ok(()));
    check(2, &[(2, 1)], &[0, 1, 2], Ok(()));
    check(2, &[(2, 1)], &[0, 1, 2, 2], Err("2 was read 2 times, sent 1"));
    check(2, &[], &[0, 1, 2], Err("2 was read 1 times, sent 0"));
    check(2, &[(2, 1)], &[0, 1, 2, 3], Err("3 after the last"));
}

/// Reads a stream while it is written, as consumer libraries do: all open shards at the same time,
/// and children after their parents.
pub(crate) struct Reader {
    stop: Arc<AtomicBool>,
    read: JoinHandle<Vec<String>>,
}

impl Reader {
    pub(crate) fn start(client: &Client, stream: &str) -> Reader {
        let stop = Arc::new(AtomicBool::new(false));
        let read = read_until_stopped(client.clone(), stream.to_owned(), Arc::clone(&stop));
        Reader { read: tokio::spawn(read), stop }
    }

    /// Waits until the reader has reached the end of all shards, and returns all records.
    pub(crate) async fn finish(self) -> Vec<String> {
        self.stop.store(true, Ordering::Relaxed);
        self.read.await.unwrap()
    }
}

async fn read_until_stopped(client: Client, stream: String, stop: Arc<AtomicBool>) -> Vec<String> {
    let mut records = Vec::new();
    // The next iterator of each shard; `None` at the end of the shard.
    let mut shards: BTreeMap<String, Option<String>> = BTreeMap::new();
    loop {
        let is_last_round = stop.load(Ordering::Relaxed);
        let listed =
            client.list_shards().stream_name(&stream).send().await.unwrap().shards.unwrap();
        let listed_count = listed.len();
        for shard in listed {
            let parents = [shard.parent_shard_id, shard.adjacent_parent_shard_id];
            let is_ready = parents
                .into_iter()
                .flatten()
                .all(|parent| matches!(shards.get(&parent), Some(None)));
            if is_ready && !shards.contains_key(&shard.shard_id) {
                let first = client.get_shard_iterator().stream_name(&stream);
                let first = first.shard_id(&shard.shard_id);
                let first = first.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await;
                shards.insert(shard.shard_id, first.unwrap().shard_iterator);
            }
        }
        let mut is_complete = shards.len() == listed_count;
        for next in shards.values_mut() {
            let Some(iterator) = next.take() else { continue };
            // After the client's own retries, the position in the shard is unchanged.
            match client.get_records().shard_iterator(&iterator).send().await {
                Ok(got) => {
                    // The next round adds the children of a shard that has just ended.
                    is_complete &= is_at_tip(&got) && got.next_shard_iterator.is_some();
                    records.extend(texts(&got));
                    *next = got.next_shard_iterator;
                }
                Err(_) => {
                    is_complete = false;
                    *next = Some(iterator);
                }
            }
        }
        if is_last_round && is_complete {
            return records;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// True if the shard had no more records at the time of the reply.
fn is_at_tip(got: &GetRecordsOutput) -> bool {
    got.records.is_empty() && got.millis_behind_latest == Some(0)
}

fn texts(got: &GetRecordsOutput) -> impl Iterator<Item = String> {
    got.records.iter().map(|record| String::from_utf8(record.data.as_ref().to_vec()).unwrap())
}

/// All records, parents before children, as a consumer library reads them.
pub(crate) async fn read_all(client: &Client, stream: &str) -> Vec<String> {
    let shards = client.list_shards().stream_name(stream).send().await.unwrap().shards.unwrap();
    let mut records = Vec::new();
    // A child's id is always larger than its parents'.
    for shard in shards {
        let iterator = client.get_shard_iterator().stream_name(stream).shard_id(shard.shard_id);
        let iterator = iterator.shard_iterator_type(ShardIteratorType::TrimHorizon);
        let mut next = iterator.send().await.unwrap().shard_iterator;
        let mut progress = Instant::now();
        while let Some(iterator) = next {
            let got = client.get_records().shard_iterator(iterator).send().await.unwrap();
            if !got.records.is_empty() {
                progress = Instant::now();
            }
            assert!(
                progress.elapsed() < STUCK_MAX,
                "no record for {STUCK_MAX:?} before the end of the shard"
            );
            records.extend(texts(&got));
            next = got.next_shard_iterator.clone().filter(|_| !is_at_tip(&got));
        }
    }
    records
}

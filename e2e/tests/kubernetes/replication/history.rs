//! Writers and readers that record each call with its times, and the check of this history by `e2e/checker`.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::config::retry::RetryConfig;
use aws_sdk_kinesis::config::timeout::TimeoutConfig;
use aws_sdk_kinesis::error::ProvideErrorMetadata;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::ShardIteratorType;
use e2e::cluster::wait;
use model::{SequenceNumber, ShardPosition};
use serde::Serialize;
use tokio::task::JoinSet;

use crate::{Fixture, READY_MAX, config, installed};

const STREAM: &str = "clicks";
const WRITERS: usize = 4;
const READERS: usize = 2;
const WRITE_PAUSE: Duration = Duration::from_millis(100);
const READ_PAUSE: Duration = Duration::from_millis(200);
/// The time within which all writers must go on during a fault.
const INTERRUPTION_MAX: Duration = Duration::from_secs(30);
const TARGET: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../target");
/// The value of the records that fixtures put before the history begins.
const PROBE: u64 = 0;

/// As in `e2e/checker/main.go`. Times are microseconds.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Operation {
    client: usize,
    call: u64,
    r#return: u64,
    is_append: bool,
    offset: u64,
    values: Vec<u64>,
    is_end: bool,
}

#[derive(Default)]
pub(super) struct History {
    name: String,
    /// By shard.
    operations: BTreeMap<String, Vec<Operation>>,
    /// The writer and the time of each value that may have been stored.
    unknown: BTreeMap<u64, (usize, u64)>,
    refused: u64,
}

struct Shared {
    client: Client,
    started: Instant,
    is_stopped: AtomicBool,
    last_value: AtomicU64,
    acknowledged: [AtomicU64; WRITERS],
    history: Mutex<History>,
}

pub(super) struct Clients {
    shared: Arc<Shared>,
    tasks: JoinSet<()>,
}

impl Clients {
    pub(super) async fn start(fixture: &Fixture) -> Clients {
        // A retry of the SDK would hide an error.
        let config = config(&fixture.key, &installed().endpoint)
            .retry_config(RetryConfig::disabled())
            .timeout_config(TimeoutConfig::builder().operation_timeout(INTERRUPTION_MAX).build());
        let history = History { name: fixture.namespace.name().to_owned(), ..History::default() };
        let shared = Arc::new(Shared {
            client: Client::from_conf(config.build()),
            started: Instant::now(),
            is_stopped: AtomicBool::new(false),
            last_value: AtomicU64::new(PROBE),
            acknowledged: Default::default(),
            history: Mutex::new(history),
        });
        let probes = crate::load::read_all(&fixture.client, STREAM).await.len() as u64;
        (0..probes)
            .for_each(|offset| shared.add_append("shardId-000000000000", 0, 0, offset, PROBE));
        let mut tasks = JoinSet::new();
        (0..WRITERS).for_each(|writer| drop(tasks.spawn(Arc::clone(&shared).write(writer))));
        for reader in WRITERS..WRITERS + READERS {
            let shared = Arc::clone(&shared);
            tasks.spawn(async move { drop(shared.read(reader).await) });
        }
        Clients { shared, tasks }
    }

    /// Waits until each writer has begun and finished further writes.
    pub(super) fn wait_for_writes(&self) {
        let counts = || self.shared.acknowledged.iter().map(|count| count.load(Ordering::Relaxed));
        let before: Vec<u64> = counts().collect();
        let have_written = || counts().zip(&before).all(|(now, before)| before + 3 <= now);
        wait("all writers", INTERRUPTION_MAX, || Ok(have_written().then_some(()))).unwrap();
    }

    /// Ends the history with a read of all shards.
    pub(super) async fn finish(self) -> History {
        self.shared.is_stopped.store(true, Ordering::Relaxed);
        let last_reads = async {
            self.tasks.join_all().await;
            self.shared.read(WRITERS).await
        };
        let read =
            tokio::time::timeout(READY_MAX, last_reads).await.expect("the readers reach the end");
        let history = std::mem::take(&mut *self.shared.history.lock().unwrap());
        assert!(history.operations.keys().eq(read.keys()), "a shard has vanished");
        history
    }
}

/// The position of a reader in a shard.
#[derive(Default)]
struct Cursor {
    iterator: Option<String>,
    offset: u64,
    is_finished: bool,
}

impl Shared {
    fn now(&self) -> u64 {
        self.started.elapsed().as_micros() as u64
    }

    fn add(&self, shard: &str, operation: Operation) {
        self.history
            .lock()
            .unwrap()
            .operations
            .entry(shard.to_owned())
            .or_default()
            .push(operation);
    }

    fn add_append(&self, shard: &str, client: usize, call: u64, offset: u64, value: u64) {
        let (r#return, values) = (self.now(), vec![value]);
        self.add(
            shard,
            Operation { client, call, r#return, is_append: true, offset, values, is_end: false },
        );
    }

    /// Puts new values with one hash key, one after the other.
    async fn write(self: Arc<Self>, writer: usize) {
        let hash_key = u128::MAX / WRITERS as u128 * writer as u128 + u128::from(u64::MAX);
        let mut last = None;
        while !self.is_stopped.load(Ordering::Relaxed) {
            let value = self.last_value.fetch_add(1, Ordering::Relaxed) + 1;
            let put = self.client.put_record().stream_name(STREAM).partition_key("k");
            let put = put
                .explicit_hash_key(hash_key.to_string())
                .data(Blob::new(format!("value:{value}")));
            let call = self.now();
            match put.send().await {
                Ok(stored) => {
                    let number: SequenceNumber = stored.sequence_number.parse().unwrap();
                    assert!(
                        last.replace(number) < Some(number),
                        "value {value} overtakes its key's last one"
                    );
                    let ShardPosition::Record(offset) = number.position() else {
                        panic!("{number}")
                    };
                    self.add_append(&stored.shard_id, writer, call, offset.0, value);
                    self.acknowledged[writer].fetch_add(1, Ordering::Relaxed);
                }
                Err(error)
                    if error.message().is_some_and(|it| !it.contains("may have been stored")) =>
                {
                    eprintln!("value {value} is refused: {:?}", error.message());
                    self.history.lock().unwrap().refused += 1;
                }
                Err(_) => drop(self.history.lock().unwrap().unknown.insert(value, (writer, call))),
            }
            tokio::time::sleep(WRITE_PAUSE).await;
        }
    }

    /// Follows all shards. After the stop, it reads each to its end.
    async fn read(&self, reader: usize) -> BTreeMap<String, Cursor> {
        let mut cursors: BTreeMap<String, Cursor> = BTreeMap::new();
        loop {
            let mut is_done = self.is_stopped.load(Ordering::Relaxed);
            let listed = self.client.list_shards().stream_name(STREAM).send().await;
            is_done &= listed.is_ok();
            for shard in listed.iter().flat_map(|listed| listed.shards()) {
                let cursor = cursors.entry(shard.shard_id.clone()).or_default();
                if !cursor.is_finished {
                    is_done &= self.read_once(reader, &shard.shard_id, cursor).await == Some(true);
                }
            }
            if is_done {
                return cursors;
            }
            tokio::time::sleep(READ_PAUSE).await;
        }
    }

    /// Returns whether the shard has reported its end, or `None` after an error.
    async fn read_once(&self, client: usize, shard: &str, cursor: &mut Cursor) -> Option<bool> {
        if cursor.iterator.is_none() {
            let first = self.client.get_shard_iterator().stream_name(STREAM).shard_id(shard);
            let first = first.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await;
            cursor.iterator = first.ok()?.shard_iterator;
        }
        let call = self.now();
        let got = self
            .client
            .get_records()
            .set_shard_iterator(cursor.iterator.clone())
            .send()
            .await
            .ok()?;
        let value = |data: &[u8]| std::str::from_utf8(data).ok()?.split_once(':')?.1.parse().ok();
        let values: Vec<u64> =
            got.records.iter().map(|it| value(it.data.as_ref()).unwrap()).collect();
        let offset = cursor.offset;
        cursor.offset += values.len() as u64;
        cursor.is_finished = got.next_shard_iterator.is_none();
        cursor.iterator = got.next_shard_iterator;
        let is_end = cursor.is_finished || values.is_empty() && got.millis_behind_latest == Some(0);
        let r#return = self.now();
        self.add(
            shard,
            Operation { client, call, r#return, is_append: false, offset, values, is_end },
        );
        Some(is_end)
    }
}

impl History {
    pub(super) fn failed_writes(&self) -> u64 {
        self.refused + self.unknown.len() as u64
    }

    /// Returns the output of the checker if it rejects the history.
    pub(super) fn check(mut self) -> Result<(), String> {
        let (all, unknown) = (self.operations.values().flatten(), self.unknown.len());
        let (appends, reads): (Vec<_>, Vec<_>) = all.partition(|it| it.is_append);
        let slowest = appends.iter().map(|it| (it.r#return - it.call) / 1000).max().unwrap_or(0);
        let (appends, reads, shards) = (appends.len(), reads.len(), self.operations.len());
        self.add_unknown_appends();
        eprintln!(
            "{appends} appends of up to {slowest} ms and {reads} reads in {shards} shards; {} refused; {unknown} unknown, of which {} are stored",
            self.refused,
            unknown - self.unknown.len()
        );
        let path = format!("{TARGET}/tmp/history-{}.json", self.name);
        std::fs::write(&path, serde_json::to_vec(&self.operations).unwrap()).unwrap();
        let checked = Command::new(format!("{TARGET}/checker")).arg(&path).output();
        let checked = checked.expect("run e2e/test.sh, which builds the checker");
        if !checked.status.success() {
            return Err(
                String::from_utf8_lossy(&[checked.stdout, checked.stderr].concat()).into_owned()
            );
        }
        std::fs::remove_file(path).unwrap();
        Ok(())
    }

    /// A write with an unknown outcome counts once, where a reader has first seen its value, and may take effect at any later
    /// time. No append explains a second copy, or a value that was refused.
    fn add_unknown_appends(&mut self) {
        let end = self.operations.values().flatten().map(|it| it.r#return).max().unwrap_or(0);
        for operations in self.operations.values_mut() {
            let reads = operations.iter().filter(|it| !it.is_append);
            let seen = reads.flat_map(|read| (read.offset..).zip(&read.values));
            let append = |(offset, value): (u64, &u64)| {
                let (client, call) = self.unknown.remove(value)?;
                let values = vec![*value];
                Some(Operation {
                    client,
                    call,
                    r#return: end,
                    is_append: true,
                    offset,
                    values,
                    is_end: false,
                })
            };
            let appends: Vec<_> = seen.filter_map(append).collect();
            operations.extend(appends);
        }
    }
}

//! Tests the engine on a simulated disk, in simulated time.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use encryption::{DataKey, Keyring};
use model::{Offset, UnixMillis};
use prometheus_client::registry::Registry;
use shard_log::{LogId, RecordBuffer};
use storage::sim::{Faults, Sim};

use super::*;
use crate::error::{AppendError, ReadError};
use crate::handle::{ReadReply, ReadRequest};
use crate::leases::Lease;
use crate::options::{Retention, Throughput};

mod snapshots;

const HOUR: Duration = Duration::from_secs(3600);
const PACK_DELAY: Duration = Duration::from_secs(120);

#[derive(Default)]
struct TestClock(AtomicU64);

impl Clock for TestClock {
    fn now(&self) -> UnixMillis {
        UnixMillis(1_700_000_000_000 + self.0.load(Ordering::Relaxed))
    }
}

impl TestClock {
    fn advance(&self, duration: Duration) {
        self.0.fetch_add(duration.as_millis() as u64, Ordering::Relaxed);
    }
}

/// An engine with one thread, which is the thread of the test.
struct Fixture {
    sim: Sim,
    clock: Arc<TestClock>,
    registry: Registry,
    engine: Engine,
}

fn options() -> ShardOptions {
    ShardOptions {
        throughput: Throughput::Unlimited,
        retention: Retention { age: HOUR, bytes_max: None },
        keyring: Arc::default(),
        version: 0,
        placement: None,
        tier: None,
        is_superseded: false,
    }
}

impl Fixture {
    fn new() -> Fixture {
        let sim = Sim::new(3);
        let clock = Arc::new(TestClock::default());
        let mut registry = Registry::default();
        let engine = start(&sim, &clock, &mut registry);
        Fixture { sim, clock, registry, engine }
    }

    async fn open(&self, name: &str) -> ShardHandle {
        self.open_with(name, options()).await
    }

    async fn open_with(&self, name: &str, options: ShardOptions) -> ShardHandle {
        let directory = PathBuf::from("/shards").join(name);
        self.engine.open(directory, OpenMode::Create(LogId(9)), options).await.unwrap()
    }

    /// Simulates a power failure and a restart.
    fn restart(&mut self) {
        self.sim.restart();
        self.registry = Registry::default();
        self.engine = start(&self.sim, &self.clock, &mut self.registry);
    }

    fn metric(&self, line: &str) -> bool {
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &self.registry).unwrap();
        text.lines().any(|found| found == line)
    }
}

fn start(sim: &Sim, clock: &Arc<TestClock>, registry: &mut Registry) -> Engine {
    let options = EngineOptions {
        backend: Backend::Blocking,
        threads: 1,
        tail_bytes_max: 64 << 10,
        read_bytes_max: 64 << 20,
        log: shard_log::Options {
            segment_bytes_min: 64 << 10,
            segment_bytes_max: 64 << 10,
            tail_bytes_max: 0,
            ..shard_log::Options::standard()
        },
        replication: None,
        journal: None,
        packing: Some(Packing::on_log_thread(PACK_DELAY, Duration::ZERO)),
        data_dir: None,
    };
    let (clock, metrics) = (Arc::clone(clock) as Arc<dyn Clock>, Metrics::register(registry));
    Engine::start_on_this_thread(sim.storage(), &options, &clock, &metrics)
}

/// Runs a test like a log thread, but in simulated time, which advances when all tasks wait.
fn test(body: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    runtime.block_on(async {
        tokio::time::pause();
        tokio::task::LocalSet::new().run_until(body).await;
    });
}

fn records(texts: &[&str]) -> RecordBuffer {
    let mut buffer = RecordBuffer::default();
    texts.iter().for_each(|text| buffer.push("key", text.as_bytes()));
    buffer
}

fn big() -> RecordBuffer {
    let mut buffer = RecordBuffer::default();
    buffer.push("key", &[7; 20_000]);
    buffer
}

async fn read(handle: &ShardHandle, from: u64) -> Result<ReadReply, ReadError> {
    let request = ReadRequest {
        from: Offset(from),
        bytes_max: 1 << 20,
        records_max: 10_000,
        wait: Duration::ZERO,
        charged: true,
    };
    handle.read(request).await
}

async fn texts(handle: &ShardHandle) -> String {
    let reply = read(handle, 0).await.unwrap();
    let texts = reply.records().map(|(record, _)| str::from_utf8(record.data).unwrap().to_owned());
    texts.collect::<Vec<_>>().join(" ")
}

/// Repeats an append until the shard accepts it. Returns the number of refused attempts.
async fn append_until_accepted(handle: &ShardHandle, text: &str) -> u32 {
    let mut refused = 0;
    while handle.append(records(&[text])).await.is_err() {
        refused += 1;
        assert!(refused < 1_000, "the shard never accepts the append");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    refused
}

#[test]
fn acknowledged_records_are_read_in_order_after_a_restart() {
    test(async {
        let mut fixture = Fixture::new();
        let handle = fixture.open("a").await;
        let appends = ["a", "b", "c"].map(|text| handle.append(records(&[text, text])));
        let appended = futures_join(appends).await;
        let firsts: Vec<_> = appended.into_iter().map(|done| done.unwrap().first.0).collect();
        assert_eq!(firsts, [0, 2, 4], "one commit, in the order of the mailbox");
        assert!(fixture.metric("leat_shard_commits_total 1"));
        assert_eq!(texts(&handle).await, "a a b b c c");
        fixture.restart();
        assert_eq!(texts(&fixture.open("a").await).await, "a a b b c c");
    });
}

/// Polls all futures at once, so that their messages are in the mailbox together.
async fn futures_join<T, F: Future<Output = T>>(futures: [F; 3]) -> Vec<T> {
    let [a, b, c] = futures;
    let (a, b, c) = tokio::join!(a, b, c);
    vec![a, b, c]
}

#[test]
fn a_closed_shard_rejects_appends_and_keeps_checkpoints() {
    test(async {
        let mut fixture = Fixture::new();
        let handle = fixture.open("a").await;
        handle.append(records(&["a"])).await.unwrap();
        let (end, at) = handle.close(UnixMillis(5)).await.unwrap();
        assert_eq!((end, at), (Offset(1), UnixMillis(5)));
        assert_eq!(handle.close(UnixMillis(6)).await.unwrap(), (end, at), "closing again");
        assert_eq!(handle.append(records(&["b"])).await, Err(AppendError::Closed));
        let lease = Lease { consumer: "reader".to_owned(), holder: 1 };
        handle.claim(&lease, Duration::ZERO).await.unwrap();
        handle.set_checkpoint(&lease, "reader", Offset(1)).await.unwrap();
        fixture.restart();
        let handle = fixture.open("a").await;
        assert_eq!(handle.append(records(&["b"])).await, Err(AppendError::Closed));
        assert_eq!(handle.checkpoint("reader").await, Ok(Some(Offset(1))));
        // After the restart, the shard does not know the holder of the lease.
        let set = handle.set_checkpoint(&lease, "reader", Offset(1)).await;
        assert_eq!(set, Err(AppendError::NotHeld));
        assert_eq!(texts(&handle).await, "a");
    });
}

#[test]
fn a_reader_at_the_tip_waits_for_new_records() {
    test(async {
        let fixture = Fixture::new();
        let handle = fixture.open("a").await;
        let request = ReadRequest {
            from: Offset(0),
            bytes_max: 1,
            records_max: 1,
            wait: Duration::from_secs(60),
            charged: false,
        };
        let started = tokio::time::Instant::now();
        let put = async {
            tokio::time::sleep(Duration::from_secs(3)).await;
            handle.append(records(&["late"])).await.unwrap();
        };
        let (read, ()) = tokio::join!(handle.read(request), put);
        assert_eq!(read.unwrap().records().count(), 1);
        assert_eq!(started.elapsed().as_secs(), 3);
    });
}

#[test]
fn a_full_disk_stops_one_shard_until_there_is_space() {
    test(async {
        let fixture = Fixture::new();
        let (full, other) = (fixture.open("a").await, fixture.open("b").await);
        other.append(records(&["b"])).await.unwrap();
        fixture.sim.set_space(0);
        let mut taken = 0;
        let refused = loop {
            match full.append(big()).await {
                Ok(_) => taken += 1,
                Err(error) => break error,
            }
        };
        assert_eq!(refused, AppendError::Unavailable(Unavailable::DiskFull));
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="DiskFull"} 1"#));
        assert_eq!(read(&full, 0).await.unwrap().records().count(), taken, "reads still work");
        other.append(records(&["c"])).await.unwrap();
        // A small durable mark still fits.
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="DiskFull"} 1"#));
        fixture.sim.set_space(u64::MAX);
        assert!(append_until_accepted(&full, "again").await < 12);
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="DiskFull"} 0"#));
        assert_eq!(full.progress().unavailable, None);
    });
}

/// On btrfs and ZFS, writes into existing files need space too.
#[test]
fn a_log_that_cannot_be_created_for_lack_of_space_counts_as_a_full_disk() {
    test(async {
        let fixture = Fixture::new();
        fixture.sim.set_space(0);
        let handle = fixture.open("a").await;
        for _ in 0..2 {
            assert!(fixture.metric(r#"leat_shard_unwritable{cause="DiskFull"} 1"#));
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        fixture.sim.set_space(u64::MAX);
        append_until_accepted(&handle, "a").await;
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="DiskFull"} 0"#));
    });
}

#[test]
fn a_write_without_space_closes_no_log() {
    test(async {
        let mut fixture = Fixture::new();
        let handle = fixture.open("a").await;
        handle.append(records(&["a"])).await.unwrap();
        fixture.sim.set_faults(Faults { writes_need_space: true, ..Faults::default() });
        fixture.sim.set_space(0);
        let refused = handle.append(records(&["refused"])).await;
        assert_eq!(refused, Err(AppendError::Unavailable(Unavailable::DiskFull)));
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="DiskFull"} 1"#));
        assert_eq!(texts(&handle).await, "a", "reads still work");
        fixture.sim.set_space(u64::MAX);
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="DiskFull"} 0"#));
        assert_eq!(handle.progress().unavailable, None, "also without new records");
        handle.append(records(&["b"])).await.unwrap();
        assert!(fixture.metric("leat_shard_reopened_total 0"));
        fixture.restart();
        assert_eq!(texts(&fixture.open("a").await).await, "a b");
    });
}

#[test]
fn after_a_failed_sync_the_log_is_reopened_and_nothing_acknowledged_is_lost() {
    test(async {
        let fixture = Fixture::new();
        let handle = fixture.open("a").await;
        handle.append(records(&["kept"])).await.unwrap();
        fixture.sim.set_faults(Faults { sync_errors_per_mille: 1_000, ..Faults::default() });
        let failed = handle.append(records(&["unknown"])).await.unwrap_err();
        assert!(matches!(&failed, AppendError::Unknown(why) if why.contains("sync failed")));
        let refused = handle.append(records(&["not stored"])).await.unwrap_err();
        assert!(matches!(refused, AppendError::Unavailable(Unavailable::Failed(_))));
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="LogFailed"} 1"#));
        assert_eq!(texts(&handle).await, "kept", "reads still work");
        fixture.sim.set_faults(Faults::default());
        assert!(0 < append_until_accepted(&handle, "after").await);
        assert_eq!(texts(&handle).await, "kept after", "the unacknowledged record was dropped");
        assert!(fixture.metric("leat_shard_reopened_total 1"));
    });
}

#[test]
fn after_a_read_error_writes_are_refused_until_the_log_is_readable() {
    test(async {
        let fixture = Fixture::new();
        let handle = fixture.open("a").await;
        for _ in 0..8 {
            handle.append(big()).await.unwrap();
        }
        fixture.sim.set_faults(Faults { read_errors_per_mille: 1_000, ..Faults::default() });
        assert!(matches!(read(&handle, 0).await, Err(ReadError::Unavailable(_))));
        tokio::time::sleep(Duration::from_millis(1)).await;
        let refused = handle.append(records(&["x"])).await.unwrap_err();
        assert!(refused.to_string().contains("read failed"), "{refused}");
        assert!(fixture.metric(r#"leat_shard_unwritable{cause="ReadFailed"} 1"#));
        fixture.sim.set_faults(Faults::default());
        assert!(0 < append_until_accepted(&handle, "again").await);
        assert_eq!(read(&handle, 0).await.unwrap().records().count(), 9);
    });
}

#[test]
fn a_corrupt_log_is_reported_and_reopened_after_its_repair() {
    test(async {
        let mut fixture = Fixture::new();
        let handle = fixture.open("a").await;
        for text in ["a", "b"] {
            handle.append(records(&[text])).await.unwrap();
        }
        fixture.sim.restart();
        let segment = PathBuf::from("/shards/a/00000000000000000001.segment");
        fixture.sim.flip_bit(&segment, 4_180);
        fixture.restart();
        let handle = fixture.open("a").await;
        let refused = handle.append(records(&["c"])).await.unwrap_err().to_string();
        assert!(refused.contains("corrupt at byte 4096"), "{refused}");
        assert!(read(&handle, 0).await.is_err());
        fixture.sim.flip_bit(&segment, 4_180);
        assert!(0 < append_until_accepted(&handle, "c").await);
        assert_eq!(texts(&handle).await, "a b c");
    });
}

#[test]
fn expired_records_are_hidden_at_once_and_deleted_later() {
    test(async {
        let fixture = Fixture::new();
        let handle = fixture.open("a").await;
        for _ in 0..8 {
            handle.append(big()).await.unwrap();
        }
        fixture.clock.advance(HOUR / 2);
        handle.append(records(&["young"])).await.unwrap();
        fixture.clock.advance(HOUR / 2 + Duration::from_secs(1));
        assert_eq!(handle.start_offset().await.unwrap(), Offset(8));
        let reply = read(&handle, 0).await.unwrap();
        assert_eq!(reply.from(), Offset(8));
        assert_eq!(reply.records().count(), 1);
        drop(reply);
        tokio::time::sleep(2 * HOUR).await;
        handle.append(records(&["wake"])).await.unwrap();
        tokio::time::sleep(Duration::from_secs(10)).await;
        let files = fixture.sim.storage().list(Path::new("/shards/a")).await.unwrap();
        assert!(files.iter().all(|file| file.name != "00000000000000000001.segment"), "{files:?}");
    });
}

#[test]
fn a_log_above_its_maximum_size_is_trimmed_under_load() {
    test(async {
        let fixture = Fixture::new();
        let handle = fixture.open("a").await;
        let retention = Retention { age: HOUR, bytes_max: Some(200_000) };
        let options = ShardOptions { retention, ..options() };
        handle.configure(options).await.unwrap();
        // The log is never idle for long enough to get a durable mark.
        for _ in 0..60 {
            handle.append(big()).await.unwrap();
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        let reply = read(&handle, 0).await.unwrap();
        assert!(Offset(45) < reply.from(), "{:?}", reply.from());
        assert_eq!(reply.records().count() as u64, 60 - reply.from().0);
    });
}

#[test]
fn held_records_stay_in_a_log_above_its_maximum_size() {
    test(async {
        let fixture = Fixture::new();
        let retention = Retention { age: HOUR, bytes_max: Some(200_000) };
        let handle = fixture.open_with("a", ShardOptions { retention, ..options() }).await;
        let lease = crate::Lease { consumer: crate::RETENTION_HOLD.to_owned(), holder: 1 };
        handle.claim(&lease, Duration::ZERO).await.unwrap();
        handle.set_checkpoint(&lease, &lease.consumer, Offset(20)).await.unwrap();
        for _ in 0..60 {
            handle.append(big()).await.unwrap();
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        let start = handle.start_offset().await.unwrap();
        assert!((15..=20).contains(&start.0), "{start:?}");
        handle.forget_consumer(&lease.consumer).await.unwrap();
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert!(Offset(45) < handle.start_offset().await.unwrap());
    });
}

#[test]
fn segments_are_packed_unless_they_expire_soon_and_later_with_a_size_limit() {
    test(async {
        let fixture = Fixture::new();
        let retention = Retention { age: 3 * PACK_DELAY, bytes_max: None };
        let expiring = fixture.open_with("a", ShardOptions { retention, ..options() }).await;
        let handle = fixture.open("b").await;
        let retention = Retention { bytes_max: Some(1 << 30), ..options().retention };
        let limited = fixture.open_with("c", ShardOptions { retention, ..options() }).await;
        for shard in [&expiring, &handle, &limited].repeat(7) {
            shard.append(big()).await.unwrap();
        }
        for (pause, packed) in [(PACK_DELAY / 2, 2), (PACK_DELAY, 4)] {
            fixture.clock.advance(pause);
            tokio::time::sleep(pause).await;
            assert!(fixture.metric(&format!("leat_pack_segments_total {packed}")));
        }
        assert!(fixture.metric(&format!("leat_pack_saved_bytes_total {}", 4 * (56 << 10))));
        assert_eq!(read(&handle, 0).await.unwrap().records().count(), 7);
    });
}

#[test]
fn the_metrics_follow_the_sizes_of_a_log_until_it_is_deleted() {
    test(async {
        let fixture = Fixture::new();
        let handle = fixture.open("a").await;
        for _ in 0..8 {
            handle.append(big()).await.unwrap();
            fixture.clock.advance(PACK_DELAY / 2);
            tokio::time::sleep(PACK_DELAY / 2 + Duration::from_secs(5)).await;
            let sizes = handle.sizes().await.unwrap();
            // The witness has one block.
            assert_eq!(sizes.disk_bytes, fixture.sim.used_bytes() - 4_096);
            assert!(fixture.metric(&format!("leat_shard_disk_bytes {}", sizes.disk_bytes)));
            assert!(fixture.metric(&format!("leat_shard_record_bytes {}", sizes.record_bytes)));
        }
        fixture.engine.delete("/shards/a".into()).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert!(fixture.metric("leat_shard_disk_bytes 0"));
    });
}

#[test]
fn packing_continues_after_a_full_disk() {
    test(async {
        let fixture = Fixture::new();
        let retention = Retention { bytes_max: Some(1 << 30), ..options().retention };
        let handle = fixture.open_with("a", ShardOptions { retention, ..options() }).await;
        for _ in 0..4 {
            handle.append(big()).await.unwrap();
        }
        fixture.sim.set_space(fixture.sim.used_bytes());
        fixture.clock.advance(PACK_DELAY);
        tokio::time::sleep(PACK_DELAY + Duration::from_secs(1)).await;
        assert!(fixture.metric("leat_pack_errors_total 1"));
        fixture.sim.set_space(u64::MAX);
        tokio::time::sleep(PACK_DELAY).await;
        assert!(fixture.metric("leat_pack_segments_total 1"));
    });
}

#[test]
fn aws_limits_throttle_bytes_and_records_and_reads() {
    test(async {
        let fixture = Fixture::new();
        let handle =
            fixture.open_with("a", ShardOptions { throughput: Throughput::Aws, ..options() }).await;
        let mut thousand = RecordBuffer::default();
        (0..1_000).for_each(|_| thousand.push("key", b"x"));
        handle.append(thousand.clone()).await.unwrap();
        let throttled = handle.append(records(&["one more"])).await;
        assert_eq!(throttled, Err(AppendError::Throttled(Duration::from_millis(1))));
        fixture.clock.advance(Duration::from_secs(1));
        handle.append(records(&["later"])).await.unwrap();
        for _ in 0..5 {
            read(&handle, 0).await.unwrap();
        }
        let sixth = read(&handle, 0).await.unwrap_err();
        assert_eq!(sixth, ReadError::Throttled(Duration::from_millis(200)));
    });
}

#[test]
fn a_deleted_shard_leaves_no_files() {
    test(async {
        let fixture = Fixture::new();
        let handle = fixture.open("a").await;
        handle.append(records(&["a"])).await.unwrap();
        fixture.engine.delete("/shards/a".into()).await.unwrap();
        let stopped = handle.append(records(&["b"])).await;
        assert_eq!(stopped, Err(AppendError::Unavailable(Unavailable::Stopped)));
        let listed = fixture.sim.storage().list(Path::new("/shards/a")).await;
        assert_eq!(listed.unwrap_err().kind(), io::ErrorKind::NotFound);
    });
}

#[test]
fn encrypted_records_are_read_with_their_key_only() {
    test(async {
        let mut fixture = Fixture::new();
        let keys: BTreeMap<u32, DataKey> = [1, 2].map(|n| (n, DataKey::generate())).into();
        let with = |numbers: &[u32], current: Option<u32>| {
            let keys = numbers.iter().map(|number| (*number, keys[number].clone())).collect();
            ShardOptions { keyring: Arc::new(Keyring { keys, current }), ..options() }
        };
        let handle = fixture.open("a").await;
        handle.append(records(&["plain"])).await.unwrap();
        handle.configure(with(&[1], Some(1))).await.unwrap();
        handle.append(records(&["secret", "one"])).await.unwrap();
        handle.configure(with(&[1, 2], Some(2))).await.unwrap();
        handle.append(records(&["two"])).await.unwrap();
        handle.configure(with(&[1, 2], None)).await.unwrap();
        handle.append(records(&["open"])).await.unwrap();
        let encrypted = |reply: ReadReply| -> Vec<bool> {
            reply.records().map(|(record, _)| record.is_encrypted).collect()
        };
        assert_eq!(texts(&handle).await, "plain secret one two open");
        let want = [false, true, true, true, false];
        assert_eq!(encrypted(read(&handle, 0).await.unwrap()), want);

        fixture.restart();
        let handle = fixture.open_with("a", with(&[1, 2], Some(1))).await;
        assert_eq!(texts(&handle).await, "plain secret one two open");
        handle.append(records(&["again"])).await.unwrap();
        assert_eq!(encrypted(read(&handle, 4).await.unwrap()), [false, true]);

        fixture.restart();
        let handle = fixture.open_with("a", with(&[2], Some(1))).await;
        assert_eq!(read(&handle, 0).await.unwrap_err(), ReadError::NoKey(1));
        assert_eq!(handle.append(records(&["x"])).await, Err(AppendError::NoKey(1)));
        let missing_key = handle.progress().missing_key;
        handle.configure(with(&[1, 2], Some(2))).await.unwrap();
        assert_eq!(texts(&handle).await, "plain secret one two open again");
        handle.append(records(&["back"])).await.unwrap();
        assert_eq!((missing_key, handle.progress().missing_key), (Some(1), None));
    });
}

#[test]
fn shards_that_are_opened_at_once_run_once_each() {
    test(async {
        let fixture = Fixture::new();
        let names = ["a", "b", "a", "c", "d", "e", "b"];
        let handles = join_all(names.map(|name| fixture.open(name))).await;
        assert!(fixture.metric("leat_shard_open 5"));
        let mut offsets = Vec::new();
        for handle in handles {
            offsets.push(handle.append(records(&["x"])).await.unwrap().first.0);
        }
        assert_eq!(offsets, [0, 0, 1, 0, 0, 0, 1]);
    });
}

#[test]
fn a_deletion_between_two_opens_keeps_its_turn() {
    test(async {
        let fixture = Fixture::new();
        fixture.open("a").await.append(records(&["x"])).await.unwrap();
        let delete = fixture.engine.delete("/shards/a".into());
        let (_, deleted, new) = tokio::join!(fixture.open("b"), delete, fixture.open("a"));
        deleted.unwrap();
        assert_eq!(new.append(records(&["y"])).await.unwrap().first, Offset(0));
    });
}

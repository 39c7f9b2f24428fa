//! Tests that a consumer continues at its last position, with a real shard.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use std::sync::Arc;
use std::time::Duration;

use consumer::{ConsumerNames, HeldLease, ReaderError, ReaderOptions, ShardReader, Start};
use model::{Offset, SystemClock, UnixMillis};
use prometheus_client::registry::Registry;
use shard::{
    AppendError, Engine, EngineOptions, Lease, Metrics, Retention, ShardHandle, ShardOptions,
    Throughput,
};
use shard_log::{LogId, OpenMode, RecordBuffer};
use storage::Backend;

const RECORDS_MAX: usize = 100;

struct OneShard {
    engine: Engine,
    directory: tempfile::TempDir,
}

impl OneShard {
    fn new() -> OneShard {
        let options = EngineOptions {
            backend: Backend::Blocking,
            threads: 1,
            tail_bytes_max: 1 << 20,
            read_bytes_max: 16 << 20,
            log: shard_log::Options::standard(),
            replication: None,
            journal: None,
            packing: None,
            data_dir: None,
        };
        let metrics = Metrics::register(&mut Registry::default());
        let engine = Engine::start(&options, &(Arc::new(SystemClock) as _), &metrics).unwrap();
        OneShard { engine, directory: tempfile::tempdir().unwrap() }
    }

    async fn open(&self, mode: OpenMode) -> ShardHandle {
        let options = ShardOptions {
            throughput: Throughput::Unlimited,
            retention: Retention { age: Duration::from_secs(3600), bytes_max: None },
            keyring: Arc::default(),
            version: 0,
            placement: None,
            tier: None,
            is_superseded: false,
        };
        self.engine.open(self.directory.path().join("shard"), mode, options).await.unwrap()
    }
}

async fn put(shard: &ShardHandle, texts: &[&str]) -> UnixMillis {
    let mut records = RecordBuffer::with_capacity(1024);
    texts.iter().for_each(|text| records.push("key", text.as_bytes()));
    shard.append(records).await.unwrap().timestamp
}

async fn open(shard: &ShardHandle, holder: u64, start: Start) -> Result<ShardReader, ReaderError> {
    open_version(shard, holder, start, 1).await
}

async fn open_version(
    shard: &ShardHandle,
    holder: u64,
    start: Start,
    version: u64,
) -> Result<ShardReader, ReaderError> {
    let options = ReaderOptions { names: ConsumerNames::of("delivery"), holder, start, version };
    ShardReader::open(shard.clone(), options, Duration::ZERO).await
}

async fn read(reader: &mut ShardReader) -> Vec<String> {
    let reply = reader.cursor.read(1 << 20, RECORDS_MAX, Duration::ZERO).await.unwrap();
    let text = |record: shard::OwnedRecord| String::from_utf8(record.data.to_vec()).unwrap();
    reply.owned_records().map(text).collect()
}

#[tokio::test]
async fn a_consumer_continues_at_its_position_with_the_unfinished_window() {
    let home = OneShard::new();
    let shard = home.open(OpenMode::Create(LogId(1))).await;
    put(&shard, &["a", "b", "c"]).await;
    let names = ConsumerNames::of("delivery");
    let mut reader = open(&shard, 1, Start::Oldest).await.unwrap();
    assert_eq!(
        (reader.window_end(), read(&mut reader).await),
        (None, vec!["a".into(), "b".into(), "c".into()])
    );
    reader.finish_window(Offset(1)).await.unwrap();
    reader.extend_window(Offset(3), 1).await.unwrap();

    home.engine.shutdown().await;
    let home = OneShard { engine: OneShard::new().engine, ..home };
    let shard = home.open(OpenMode::Existing).await;
    let mut reader = open(&shard, 2, Start::Oldest).await.unwrap();
    assert_eq!(reader.window_end(), Some(Offset(3)));
    assert_eq!(
        (reader.cursor.backlog(), read(&mut reader).await),
        (2, vec!["b".into(), "c".into()])
    );
    reader.finish_window(Offset(3)).await.unwrap();
    assert_eq!(reader.window_end(), None);
    assert!(!reader.cursor.is_at_end());
    assert_eq!(names.has_finished(&shard, Offset(4)).await, Ok(false));

    shard.close(UnixMillis(5)).await.unwrap();
    assert!(reader.cursor.is_at_end());
    assert_eq!(names.has_finished(&shard, Offset(3)).await, Ok(true));
    let forgotten = names.forget(&shard).await;
    assert_eq!(forgotten, Err(AppendError::NotHeld), "the reader would store it again");
    drop(reader);
    names.forget(&shard).await.unwrap();
    assert_eq!(names.has_finished(&shard, Offset(3)).await, Ok(false));
}

#[tokio::test]
async fn an_unfinished_window_keeps_its_version() {
    let home = OneShard::new();
    let shard = home.open(OpenMode::Create(LogId(1))).await;
    put(&shard, &["a", "b", "c"]).await;
    let mut reader = open_version(&shard, 1, Start::Oldest, 1).await.unwrap();
    assert_eq!(reader.window_version(), 1);
    reader.extend_window(Offset(2), 1).await.unwrap();
    for later in 2..4 {
        drop(reader);
        reader = open_version(&shard, 1, Start::Oldest, later).await.unwrap();
        assert_eq!((reader.window_end(), reader.window_version()), (Some(Offset(2)), 1));
    }
    read(&mut reader).await;
    reader.finish_window(Offset(3)).await.unwrap();
    assert_eq!((reader.window_end(), reader.window_version()), (None, 3));
    put(&shard, &["d"]).await;
    reader.extend_window(Offset(4), 3).await.unwrap();
    drop(reader);
    let reader = open_version(&shard, 1, Start::Oldest, 4).await.unwrap();
    assert_eq!((reader.window_end(), reader.window_version()), (Some(Offset(4)), 3));
}

#[tokio::test]
async fn a_shard_is_read_by_one_process_at_a_time() {
    let home = OneShard::new();
    let shard = home.open(OpenMode::Create(LogId(1))).await;
    put(&shard, &["a", "b", "c"]).await;
    let mut first = open(&shard, 1, Start::Oldest).await.unwrap();
    assert_eq!(open(&shard, 2, Start::Oldest).await.unwrap_err(), ReaderError::Held);
    first.finish_window(Offset(1)).await.unwrap();
    drop(first);
    let mut second = open(&shard, 2, Start::Oldest).await.unwrap();
    assert_eq!(second.cursor.next(), Offset(1));
    second.extend_window(Offset(2), 1).await.unwrap();
}

#[tokio::test]
async fn a_lease_must_have_been_vacant_also_after_the_shard_was_restarted() {
    const LONG: Duration = Duration::from_secs(600);
    let home = OneShard::new();
    let shard = home.open(OpenMode::Create(LogId(1))).await;
    let claim = async |holder, vacant_for| {
        let lease = Lease { consumer: "delivery/compaction".to_owned(), holder };
        HeldLease::claim(shard.clone(), lease, vacant_for).await.unwrap()
    };
    assert!(claim(1, LONG).await.is_none(), "the holder before the start is unknown");
    let held = claim(1, Duration::ZERO).await.unwrap();
    assert!(claim(2, Duration::ZERO).await.is_none());
    drop(held);
    assert!(claim(2, LONG).await.is_none());
    assert!(claim(2, Duration::ZERO).await.is_some());
}

#[tokio::test]
async fn a_process_whose_lease_expired_cannot_overwrite_the_position() {
    let home = OneShard::new();
    let shard = home.open(OpenMode::Create(LogId(1))).await;
    put(&shard, &["a", "b", "c"]).await;
    let mut first = open(&shard, 1, Start::Oldest).await.unwrap();
    first.finish_window(Offset(1)).await.unwrap();

    // This simulates an expired lease.
    shard.release(&Lease { consumer: "delivery".to_owned(), holder: 1 });
    let mut second = open(&shard, 2, Start::Oldest).await.unwrap();
    assert_eq!(first.finish_window(Offset(2)).await, Err(ReaderError::Held));
    second.finish_window(Offset(3)).await.unwrap();
    drop(second);
    // The first reader can get the lease again, but the stored position has changed.
    assert_eq!(first.extend_window(Offset(2), 1).await, Err(ReaderError::Held));
    assert_eq!(open(&shard, 3, Start::Oldest).await.unwrap_err(), ReaderError::Held);
    drop(first);
    assert_eq!(open(&shard, 3, Start::Oldest).await.unwrap().cursor.next(), Offset(3));
}

#[tokio::test]
async fn a_consumer_starts_at_the_time_of_its_creation() {
    let home = OneShard::new();
    let shard = home.open(OpenMode::Create(LogId(1))).await;
    let first = put(&shard, &["old"]).await;
    tokio::time::sleep(Duration::from_millis(3)).await;
    put(&shard, &["new"]).await;
    let start = Start::At(UnixMillis(first.0 + 1));
    let mut reader = open(&shard, 1, start).await.unwrap();
    assert_eq!(read(&mut reader).await, ["new"]);
}

#[tokio::test]
async fn a_fork_begins_with_the_window_of_its_parent_each_time_it_is_started() {
    let home = OneShard::new();
    let shard = home.open(OpenMode::Create(LogId(1))).await;
    let names = ConsumerNames::of("delivery").fork("copies");
    let fork = async || {
        let options =
            ReaderOptions { names: names.clone(), holder: 1, start: Start::Oldest, version: 2 };
        let reader = ShardReader::open(shard.clone(), options, Duration::ZERO).await?;
        Ok((reader.cursor.next(), reader.window_end(), reader.window_version()))
    };
    put(&shard, &["a", "b"]).await;
    let mut parent = open(&shard, 1, Start::Oldest).await.unwrap();
    assert_eq!(fork().await, Err(ReaderError::Held));
    parent.extend_window(Offset(2), 1).await.unwrap();
    parent.set_fork(&names, true).await.unwrap();
    read(&mut parent).await;
    parent.finish_window(Offset(2)).await.unwrap();
    parent.set_fork(&names, true).await.unwrap();
    assert_eq!(fork().await, Ok((Offset(0), Some(Offset(2)), 1)));
    assert_eq!(names.has_finished(&shard, Offset(2)).await, Ok(false));

    parent.set_fork(&names, false).await.unwrap();
    assert_eq!(names.has_finished(&shard, Offset(2)).await, Ok(true));
    assert_eq!(names.has_finished(&shard, Offset(3)).await, Ok(false));
    parent.set_fork(&names, true).await.unwrap();
    assert_eq!(fork().await, Ok((Offset(2), None, 2)));
}

//! Several stores on one real shard stand for several gateways.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use model::{ShardId, StreamUid, SystemClock};
use prometheus_client::registry::Registry;
use shard::{
    Engine, EngineOptions, Metrics, Retention, ShardKey, ShardOptions, Shards, Throughput,
};
use shard_log::{FirstHead, LogId, OpenMode, RecordBuffer};

use super::*;
use crate::copy::TableCopy;
use crate::log::TableLog;
use crate::memory::TableBudget;
use crate::record::{KeyChange, SnapshotItem, TableRecord};

const TABLE: ShardKey = ShardKey { stream: StreamUid(1), shard: ShardId(0) };

struct TableShard {
    log: TableLog,
    _parts: (Engine, tempfile::TempDir),
}

impl TableShard {
    async fn new() -> TableShard {
        TableShard::with(FirstHead::default()).await
    }

    async fn with(head: FirstHead) -> TableShard {
        let options = EngineOptions {
            backend: storage::Backend::Blocking,
            threads: 1,
            tail_bytes_max: 0,
            read_bytes_max: 64 << 20,
            log: shard_log::Options {
                segment_bytes_max: 1 << 20,
                ..shard_log::Options::standard()
            },
            replication: None,
            journal: None,
            packing: None,
            data_dir: None,
        };
        let metrics = Metrics::register(&mut Registry::default());
        let engine = Engine::start(&options, &(Arc::new(SystemClock) as _), &metrics).unwrap();
        let retention =
            Retention { age: Duration::from_hours(u32::MAX.into()), bytes_max: Some(1 << 20) };
        let options = ShardOptions {
            throughput: Throughput::Unlimited,
            retention,
            keyring: Arc::default(),
            version: 0,
            placement: None,
            tier: None,
            is_superseded: false,
        };
        let directory = tempfile::tempdir().unwrap();
        let shard = engine
            .open_with(directory.path().join("shard"), OpenMode::Create(LogId(1)), head, options)
            .await
            .unwrap();
        TableShard { log: TableLog(shard), _parts: (engine, directory) }
    }

    fn store(&self) -> TableStore {
        let shards = Shards::default();
        shards.insert(TABLE, self.log.0.clone());
        TableStore::new(shards, 0, rand::random)
    }

    async fn copy(&self) -> Result<TableCopy, TableError> {
        TableCopy::load(&self.log, TableBudget::new(usize::MAX).share()).await
    }
}

async fn put(store: &TableStore, key: &str, value: Vec<u8>) -> Result<(), TableError> {
    store.write(TABLE, key.into(), move |_| (ItemEdit::Put(value.clone()), ())).await
}

async fn get(store: &TableStore, key: &'static str) -> Option<Vec<u8>> {
    store.read(TABLE, |items| items.get(key.as_bytes()).map(<[u8]>::to_vec)).await.unwrap()
}

fn change(value: Option<&[u8]>) -> Vec<KeyChange<'_>> {
    vec![KeyChange { key: b"k", value }]
}

#[tokio::test]
async fn concurrent_increments_of_several_processes_each_count_once() {
    let shard = TableShard::new().await;
    let stores = [shard.store(), shard.store(), shard.store()];
    let increment = |old: Option<&[u8]>| {
        let old = old.map_or(0, |old| old[0]);
        (ItemEdit::Put(vec![old + 1]), old)
    };
    let clients = stores.iter().cycle().take(9).map(async |store| {
        let mut seen = Vec::new();
        for _ in 0..25 {
            seen.push(store.write(TABLE, b"k".into(), increment).await.unwrap());
        }
        seen
    });
    let mut seen = join_all(clients).await.concat();
    seen.sort_unstable();
    assert_eq!(seen, Vec::from_iter(0..225));
}

#[tokio::test]
async fn a_restored_table_serves_nothing_before_its_import_and_ignores_a_second_one() {
    let earlier = TableShard::new().await;
    let store = earlier.store();
    for key in ["a", "b", "c"] {
        put(&store, key, key.repeat(400 << 10).into()).await.unwrap();
    }
    let exported = TableBackup::new(earlier.log.0.clone()).export().await.unwrap();

    let shard = TableShard::with(TableBackup::first_head()).await;
    let (store, backup) = (shard.store(), TableBackup::new(shard.log.0.clone()));
    let interrupted = vec![SnapshotItem { key: b"a", value: b"a", version: 0 }];
    shard.log.append(&TableRecord::SnapshotPart { base: 1, items: interrupted }).await.unwrap();
    assert_eq!(put(&store, "c", vec![1]).await, Err(TableError::Restoring));
    assert_eq!(backup.export().await, Err(TableError::Restoring));
    backup.import(&exported).await.unwrap();
    put(&store, "c", vec![1]).await.unwrap();
    store.write(TABLE, b"b".into(), |_| (ItemEdit::Delete, ())).await.unwrap();
    backup.import(&exported).await.unwrap();
    for store in [store, shard.store()] {
        assert!(get(&store, "a").await == Some(vec![b'a'; 400 << 10]));
        assert_eq!([get(&store, "b").await, get(&store, "c").await], [None, Some(vec![1])]);
    }
}

#[tokio::test]
async fn reads_and_failed_conditions_see_the_writes_of_other_processes() {
    let shard = TableShard::new().await;
    let (writer, reader, checker) = (shard.store(), shard.store(), shard.store());
    for number in 0..5 {
        put(&writer, "k", vec![number]).await.unwrap();
        assert_eq!(get(&reader, "k").await, Some(vec![number]));
        let seen = checker.write(TABLE, b"k".into(), |old| (ItemEdit::Keep, old.map(|old| old[0])));
        assert_eq!(seen.await, Ok(Some(number)));
    }
}

#[tokio::test]
async fn a_repeated_record_counts_once_even_after_a_deletion_and_a_snapshot() {
    let shard = TableShard::new().await;
    let (log, mut copy) = (&shard.log, shard.copy().await.unwrap());
    let creation = TableRecord::Changes { id: 7, base: 0, changes: change(Some(b"v")) };
    log.append(&creation).await.unwrap();
    assert!(copy.commit(log, 7, change(Some(b"v"))).await.unwrap().is_empty());
    assert!(copy.commit(log, 8, change(None)).await.unwrap().is_empty());
    snapshot::write(log, &copy.items, copy.next).await.unwrap();
    log.append(&creation).await.unwrap();
    assert_eq!(get(&shard.store(), "k").await, None);
}

#[tokio::test]
async fn changes_during_a_snapshot_count_and_incomplete_snapshots_do_not() {
    let shard = TableShard::new().await;
    let store = shard.store();
    put(&store, "k", vec![1]).await.unwrap();
    let earlier = shard.copy().await.unwrap();
    put(&store, "k", vec![2]).await.unwrap();
    let items = vec![SnapshotItem { key: b"other", value: b"v", version: 1 }];
    shard.log.append(&TableRecord::SnapshotPart { base: 2, items }).await.unwrap();
    snapshot::write(&shard.log, &earlier.items, earlier.next).await.unwrap();
    let items = shard.copy().await.unwrap().items;
    assert_eq!((items.count(), items.get(b"k")), (1, Some(&[2][..])));
}

#[tokio::test]
async fn an_idle_item_outlives_its_record() {
    let shard = TableShard::new().await;
    let (idle, busy) = (shard.store(), shard.store());
    put(&idle, "idle", vec![1]).await.unwrap();
    for number in 0..40 {
        put(&busy, "k", vec![number; 300_000]).await.unwrap();
    }
    while shard.log.0.start_offset().await.unwrap().0 < 20 {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    // As after the late call of another process.
    shard.log.hold(0).await.unwrap();
    for store in [idle, shard.store()] {
        assert_eq!(
            (get(&store, "idle").await, get(&store, "k").await.unwrap()[0]),
            (Some(vec![1]), 39)
        );
    }
}

#[tokio::test]
async fn a_full_table_refuses_new_items_and_still_changes_others() {
    let shard = TableShard::new().await;
    let store = shard.store();
    assert_eq!(put(&store, "k", vec![0; 17 << 20]).await, Err(TableError::ItemTooLarge));
    for key in 0..16 {
        put(&store, &format!("{key:x}"), vec![0; (1 << 20) - 101]).await.unwrap();
    }
    assert_eq!(put(&store, "k", vec![1]).await, Err(TableError::Full));
    assert_eq!(put(&store, "0", vec![1; 1 << 20]).await, Ok(()));
    store.write(TABLE, b"0".into(), |_| (ItemEdit::Delete, ())).await.unwrap();
    assert_eq!(put(&store, "k", vec![1]).await, Ok(()));
}

#[tokio::test]
async fn a_log_that_cannot_be_understood_is_not_an_empty_table() {
    let shard = TableShard::new().await;
    let mut future = RecordBuffer::with_capacity(16);
    future.push("", &[3]);
    shard.log.0.append(future).await.unwrap();
    assert!(matches!(shard.copy().await, Err(TableError::Format(_))));
    shard.log.hold(1).await.unwrap();
    assert!(matches!(shard.copy().await, Err(TableError::SnapshotLost)));
}

#[test]
fn only_large_copies_lack_memory() {
    let budget = TableBudget::new(100);
    let _empty: Vec<_> = (0..20).map(|_| budget.share()).collect();
    let (mut large, mut small) = (budget.share(), budget.share());
    assert_eq!(
        (large.resize(90), small.resize(20), large.resize(90)),
        (Ok(()), Ok(()), Err(TableError::NoMemory))
    );
    drop(large);
    assert_eq!(small.resize(100), Ok(()));
}

#[test]
fn stored_records_keep_their_format() {
    let items = vec![SnapshotItem { key: b"k", value: b"v", version: 4 }];
    for (record, bytes) in [
        (
            TableRecord::Changes { id: 7, base: 5, changes: change(Some(b"v")) },
            &b"\0\x07\x05\x01\x01k\x01\x01v"[..],
        ),
        (TableRecord::SnapshotPart { base: 5, items }, b"\x01\x05\x01\x01k\x01v\x04"),
        (TableRecord::SnapshotEnd { base: 5, absent_version: 3 }, b"\x02\x05\x03"),
    ] {
        assert_eq!(postcard::from_bytes(bytes), Ok(record));
    }
}

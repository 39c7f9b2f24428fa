use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};

use bytes::Bytes;
use connectors::testing::NOW;
use connectors::{ObjectMetadata, Opening, Putting};
use delivery_core::objects::{ObjectId, ObjectWriter, PartitionKeys};
use model::UnixMillis;
use object_store::memory::InMemory;
use object_store::throttle::{ThrottleConfig, ThrottledStore};
use resources::delivery_stream::Objects;

use super::*;

const UID: u64 = 7;

/// A clock at which all objects are old enough to be merged.
struct FarFuture;

impl Clock for FarFuture {
    fn now(&self) -> UnixMillis {
        UnixMillis(u64::MAX)
    }
}

struct TestStore(Arc<dyn ObjectStore>);

impl Store for TestStore {
    fn put<'a>(&'a self, key: &'a str, bytes: Bytes, of: ObjectMetadata<'a>) -> Putting<'a> {
        Box::pin(async move {
            self.0.put_opts(&object_path(key), bytes.into(), put_options(of.mark)).await.unwrap();
            Ok(())
        })
    }

    fn objects(&self) -> Opening<'_> {
        Box::pin(async { Ok(Arc::clone(&self.0)) })
    }
}

const OBJECTS: Objects<'_> = Objects {
    prefix: Some("clicks/!{partitionKeyFromQuery:day}/"),
    error_output_prefix: Some("errors/"),
    custom_time_zone: None,
    file_extension: Some(".jsonl"),
    compression: None,
};

fn naming() -> Arc<Naming> {
    Arc::new(Naming::new("clicks", 1, &OBJECTS.into(), None).unwrap())
}

/// A compactor for which all windows before offset 1,000 are delivered.
fn compactor(store: Arc<dyn ObjectStore>, age_min: Duration) -> Compactor {
    Compactor {
        compaction: Compaction {
            store: Arc::new(TestStore(store)),
            naming: naming(),
            method: MergeMethod::Concatenate,
            uid: UID,
            name: "clicks".into(),
            bytes_max: 16 << 20,
            interval: Duration::from_secs(60),
            age_min,
        },
        clock: Arc::new(FarFuture),
        memory: Memory::new(1 << 20),
        is_done: Arc::new(|_, offset| Box::pin(async move { offset < Offset(1_000) })),
        share: watch::channel(Share::ALL).1,
        compacted: Counter::default(),
    }
}

async fn put(store: &Arc<dyn ObjectStore>, mark: Option<Mark>, day: &str, start: u64, line: &str) {
    let mark = mark.map(|mark| mark.to_string());
    let bytes = Bytes::from(format!("{line}\n"));
    let metadata = ObjectMetadata { mark: mark.as_deref(), encoding: None };
    TestStore(Arc::clone(store)).put(&key(day, start), bytes, metadata).await.unwrap();
}

fn key(day: &str, start: u64) -> String {
    let from_query = [("day".to_owned(), day.to_owned())].into();
    let keys = PartitionKeys { from_query, from_lambda: BTreeMap::new() };
    let (shard, first_offset) = (ShardId(0), Offset(start));
    let (settings_hash, version) = (1, 1);
    let id = ObjectId {
        stream_uid: UID,
        settings_hash,
        version,
        shard,
        first_offset,
        part: 0,
        keys: &keys,
    };
    naming().key(&id, NOW).unwrap()
}

fn window(uid: u64, start: u64) -> Option<Mark> {
    Some(Mark::Window { uid, shard: ShardId(0), start: Offset(start) })
}

/// A bucket with ten objects in two folders.
async fn ten_objects() -> Arc<dyn ObjectStore> {
    let store: Arc<dyn ObjectStore> = Arc::new(InMemory::new());
    for start in 0..10 {
        let day = if start % 2 == 0 { "even" } else { "odd" };
        put(&store, window(UID, start), day, start, &format!("line {start}")).await;
    }
    store
}

async fn round(store: &Arc<dyn ObjectStore>) -> Result<usize, CompactionError> {
    let (_stop, stopped) = watch::channel(Stop::No);
    compactor(Arc::clone(store), Duration::ZERO).round(&stopped).await
}

/// Returns the number of objects, and the lines in them for a reader that follows the journal.
async fn read(store: &Arc<dyn ObjectStore>) -> (usize, Vec<String>) {
    let journal = compactor(Arc::clone(store), Duration::ZERO).journal();
    let under_way = match store.get(&journal).await {
        Ok(found) => Merge::from_journal(&found.bytes().await.unwrap()),
        Err(_) => None,
    };
    let listed: Vec<_> = store.list(Some(&object_path("clicks"))).try_collect().await.unwrap();
    let keys = || listed.iter().map(|object| object.location.to_string());
    let skipped = under_way.filter(|it| keys().any(|key| key == it.output));
    let skipped = skipped.map(|merge| merge.inputs).unwrap_or_default();
    let mut lines = Vec::new();
    let mut count = 0;
    for key in keys().filter(|key| *key != journal.to_string() && !skipped.contains(key)) {
        let bytes = store.get(&object_path(&key)).await.unwrap().bytes().await.unwrap();
        lines.extend(str::from_utf8(&bytes).unwrap().lines().map(str::to_owned));
        count += 1;
    }
    lines.sort();
    (count, lines)
}

fn lines() -> Vec<String> {
    (0..10).map(|start| format!("line {start}")).collect()
}

#[tokio::test]
async fn small_objects_become_one_in_each_folder() {
    let store = ten_objects().await;
    assert_eq!(read(&store).await, (10, lines()));
    assert_eq!(round(&store).await.unwrap(), 10);
    assert_eq!(read(&store).await, (2, lines()));
    assert_eq!(round(&store).await.unwrap(), 0);
    // A merged object is merged again once the small objects beside it have half its size.
    for start in 10..15 {
        put(&store, window(UID, start), "odd", start, "a line").await;
    }
    assert_eq!(round(&store).await.unwrap(), 6);
    assert_eq!(read(&store).await.0, 2);
}

#[tokio::test]
async fn objects_of_others_and_of_unfinished_windows_are_not_merged() {
    let store = ten_objects().await;
    let others = [
        (None, "no mark"),
        (window(8, 1), "of another delivery stream of this name"),
        (window(UID, 1_000), "of a window that is not done"),
        (Some(Mark::Merged { uid: 8 }), "merged by another"),
    ];
    for ((mark, line), start) in others.into_iter().zip(100..) {
        put(&store, mark, "odd", start, line).await;
    }
    let other = object_path("clicks/odd/foreign.jsonl");
    store.put(&other, "foreign\n".into()).await.unwrap();
    assert_eq!(round(&store).await.unwrap(), 10);
    let (count, left) = read(&store).await;
    assert_eq!((count, left.len()), (2 + 5, 10 + 5));
    let mut all = lines();
    all.extend(others.map(|(_, line)| line.to_owned()));
    all.push("foreign".to_owned());
    all.sort();
    assert_eq!(left, all);
}

#[tokio::test]
async fn young_objects_are_not_merged() {
    let store = ten_objects().await;
    let (_stop, stopped) = watch::channel(Stop::No);
    let mut young = compactor(Arc::clone(&store), Duration::from_secs(900));
    young.clock = Arc::new(connectors::testing::StoppedClock);
    assert_eq!(young.round(&stopped).await.unwrap(), 0);
    young.clock = Arc::new(FarFuture);
    assert_eq!(young.round(&stopped).await.unwrap(), 10);
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_merge_shows_each_line_once_and_the_next_round_completes_it() {
    let call = Duration::from_millis(10);
    let slow = ThrottleConfig {
        wait_delete_per_call: call,
        wait_get_per_call: call,
        wait_list_per_call: call,
        wait_put_per_call: call,
        ..ThrottleConfig::default()
    };
    let mut stopped_count = 0;
    for stop_after in 0.. {
        let store = ten_objects().await;
        let throttled: Arc<dyn ObjectStore> =
            Arc::new(ThrottledStore::new(Arc::clone(&store), slow));
        let time = call * stop_after + call / 2;
        let is_done = tokio::time::timeout(time, round(&throttled)).await.is_ok();
        assert_eq!(read(&store).await.1, lines(), "stopped after {stop_after} calls");
        round(&store).await.unwrap();
        assert_eq!(read(&store).await, (2, lines()), "stopped after {stop_after} calls");
        if is_done {
            break;
        }
        stopped_count += 1;
    }
    assert!(10 < stopped_count, "only {stopped_count} interruption points");
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_merge_is_completed_before_the_shards_run() {
    let store = ten_objects().await;
    // Stop when the large object exists, and no small one is deleted yet.
    let mut begun = compactor(Arc::clone(&store), Duration::ZERO);
    let slow = ThrottleConfig {
        wait_delete_per_call: Duration::from_secs(1),
        ..ThrottleConfig::default()
    };
    let throttled = ThrottledStore::new(Arc::clone(&store), slow);
    begun.compaction.store = Arc::new(TestStore(Arc::new(throttled)));
    let (_stop, stopped) = watch::channel(Stop::No);
    let round = tokio::time::timeout(Duration::from_millis(1), begun.round(&stopped));
    assert!(round.await.is_err());
    assert_eq!(store.list(Some(&object_path("clicks"))).count().await, 10 + 2);
    let mut next = compactor(Arc::clone(&store), Duration::ZERO);
    next.is_done = Arc::new(|_, _| Box::pin(async { false }));
    assert_eq!(next.round(&stopped).await.unwrap(), 5);
    assert_eq!(read(&store).await, (6, lines()));
    assert_eq!(store.list(Some(&object_path("clicks"))).count().await, 6 + 1);
}

#[tokio::test]
async fn after_an_edit_an_interrupted_merge_is_cleaned_up_but_not_repeated() {
    let store = ten_objects().await;
    let old = compactor(Arc::clone(&store), Duration::ZERO);
    let listed: Vec<_> = store.list(Some(&object_path("clicks/odd"))).try_collect().await.unwrap();
    let listed = listed.into_iter();
    let listed =
        listed.map(|object| Listed { key: object.location.into(), bytes: object.size }).collect();
    let (merge, _) = Merge::of(&naming(), 3, listed).unwrap();
    store.put(&old.journal(), merge.journal().into()).await.unwrap();
    let mut changed = compactor(Arc::clone(&store), Duration::ZERO);
    let objects = Objects {
        prefix: Some("clicks/!{timestamp:yyyy}/"),
        error_output_prefix: Some("errors/"),
        custom_time_zone: None,
        file_extension: Some(".jsonl"),
        compression: None,
    };
    changed.compaction.naming = Arc::new(Naming::new("clicks", 2, &objects.into(), None).unwrap());
    let (_stop, stopped) = watch::channel(Stop::No);
    assert_eq!(changed.round(&stopped).await.unwrap(), 0);
    assert_eq!(store.list(Some(&object_path("clicks"))).count().await, 10 + 1);
    // If the large object exists, the small ones are deleted.
    let mark = Mark::Merged { uid: UID }.to_string();
    let bytes = Bytes::from_static(b"line 1\nline 3\nline 5\nline 7\nline 9\n");
    let metadata = ObjectMetadata { mark: Some(&mark), encoding: None };
    TestStore(Arc::clone(&store)).put(&merge.output, bytes, metadata).await.unwrap();
    store.put(&old.journal(), merge.journal().into()).await.unwrap();
    assert_eq!(changed.round(&stopped).await.unwrap(), 5);
    assert_eq!(read(&store).await, (6, lines()));
}

#[tokio::test]
async fn merges_are_numbered() {
    let store = ten_objects().await;
    // The first round makes two merges, and each later round makes one.
    for (day, want) in [("odd", 1), ("even", 2), ("odd", 3)] {
        round(&store).await.unwrap();
        let journal = compactor(Arc::clone(&store), Duration::ZERO).journal();
        let bytes = store.get(&journal).await.unwrap().bytes().await.unwrap();
        assert_eq!(Merge::from_journal(&bytes).unwrap().number, want);
        for start in 100..200 {
            put(&store, window(UID, start), day, start, "more").await;
        }
    }
}

#[tokio::test]
async fn an_invalid_journal_stops_compaction() {
    for journal in [
        r#"{"number": 0, "output": "clicks/other", "inputs": []}"#.to_owned(),
        "no journal".to_owned(),
        "x".repeat(JOURNAL_BYTES_MAX + 1),
    ] {
        let store = ten_objects().await;
        let key = compactor(Arc::clone(&store), Duration::ZERO).journal();
        store.put(&key, journal.into()).await.unwrap();
        store.put(&object_path("clicks/other"), "another's".into()).await.unwrap();
        assert!(matches!(round(&store).await, Err(CompactionError::Journal { .. })));
        assert_eq!(store.list(Some(&object_path("clicks"))).count().await, 12);
    }
}

#[tokio::test]
async fn large_objects_are_written_in_parts() {
    let store: Arc<dyn ObjectStore> = Arc::new(InMemory::new());
    for start in 0..3 {
        let line = char::from(b'a' + u8::try_from(start).unwrap()).to_string().repeat(4 << 20);
        put(&store, window(UID, start), "odd", start, &line).await;
    }
    let before = read(&store).await.1;
    assert_eq!(round(&store).await.unwrap(), 3);
    assert_eq!(read(&store).await, (1, before));
}

#[tokio::test]
async fn parquet_files_are_merged_as_parquet() {
    let store = ten_objects().await;
    let mut compactor = compactor(Arc::clone(&store), Duration::ZERO);
    compactor.compaction.method = MergeMethod::RowGroups;
    let (_stop, stopped) = watch::channel(Stop::No);
    // These objects are not Parquet files, so they stay.
    assert_eq!(compactor.round(&stopped).await.unwrap(), 0);
    assert_eq!(read(&store).await, (10, lines()));
}

#[tokio::test]
async fn snappy_objects_are_joined_with_those_of_the_same_format() {
    let store: Arc<dyn ObjectStore> = Arc::new(InMemory::new());
    let mut writer = ObjectWriter::new(ObjectCompression::Snappy);
    writer.push(b"a line\n").unwrap();
    let for_java = writer.finish("").unwrap();
    // The beginning of the framing format, which earlier versions wrote.
    let framed = Bytes::from_static(b"\xff\x06\0\0sNaPpY");
    for start in 0..6 {
        let mut options = put_options(Some(&window(UID, start).unwrap().to_string()));
        let mut bytes = framed.clone();
        if start % 2 == 0 {
            options.attributes.insert(Attribute::ContentEncoding, "snappy-java".into());
            bytes = for_java.clone();
        }
        store.put_opts(&object_path(&key("odd", start)), bytes.into(), options).await.unwrap();
    }
    let mut compactor = compactor(Arc::clone(&store), Duration::ZERO);
    let objects = Objects { compression: Some(ObjectCompression::Snappy), ..OBJECTS };
    compactor.compaction.naming =
        Arc::new(Naming::new("clicks", 1, &objects.into(), None).unwrap());
    let (_stop, stopped) = watch::channel(Stop::No);
    assert_eq!(compactor.round(&stopped).await.unwrap(), 6);
    let mut merged = Vec::new();
    let listed: Vec<_> = store.list(Some(&object_path("clicks/odd"))).try_collect().await.unwrap();
    for object in listed {
        let found = store.get(&object.location).await.unwrap();
        let encoding = found.attributes.get(&Attribute::ContentEncoding);
        let encoding = encoding.map(|encoding| encoding.to_string());
        merged.push((found.bytes().await.unwrap(), encoding));
    }
    merged.sort();
    let want = [
        (Bytes::from(for_java.repeat(3)), Some("snappy-java".to_owned())),
        (Bytes::from(framed.repeat(3)), None),
    ];
    assert_eq!(merged, want);
}

#[tokio::test(start_paused = true)]
async fn nothing_is_merged_while_another_process_holds_the_lease() {
    let store = ten_objects().await;
    let (stop, stopped) = watch::channel(Stop::No);
    let claims = Arc::new(AtomicU32::new(0));
    let count = Arc::clone(&claims);
    let claim = move || {
        count.fetch_add(1, Ordering::Relaxed);
        Box::pin(async { Ok(None) }) as ClaimFuture
    };
    let compacting = compactor(Arc::clone(&store), Duration::ZERO).run(Box::new(claim), stopped);
    let compacting = tokio::spawn(compacting);
    tokio::time::sleep(Duration::from_secs(600)).await;
    assert_eq!(read(&store).await, (10, lines()));
    assert!(9 < claims.load(Ordering::Relaxed));
    stop.send_replace(Stop::Soon);
    compacting.await.unwrap();
}

//! Objects, pages and reads, with a bucket in memory. The simulator has the tests with faults.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod safety;

use std::collections::BTreeMap;
use std::future::ready;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use model::{Offset, UnixMillis};
use proptest::prelude::*;
use shard_log::format::{BatchHeader, BatchKind, encode_batch};
use shard_log::{Batch, LogId, ReadRequest, RecordBuffer};
use tier::{
    Bucket, BucketRequest, Folder, Limits, ListedObject, Manifest, Metrics, ObjectBuilder,
    SharedBucket, TierError, Tiering,
};

const SMALL: Limits = Limits {
    chunk_bytes: 300 << 10,
    page_objects_min: 2,
    merged_pages: 2,
    page_objects_max: 8,
    ..Limits::STANDARD
};

#[derive(Clone, Default)]
struct Memory(Arc<Mutex<(BTreeMap<String, Bytes>, usize)>>);

impl Memory {
    /// The objects, and the number of reads.
    fn lock(&self) -> MutexGuard<'_, (BTreeMap<String, Bytes>, usize)> {
        self.0.lock().unwrap()
    }

    /// The folder as a new process sees it.
    fn folder(&self, limits: Limits) -> Folder {
        let tiering = Tiering::new(limits, Metrics::default());
        Folder::new(SharedBucket::new(Box::new(self.clone()), tiering), "s")
    }
}

impl Bucket for Memory {
    fn url(&self, key: &str) -> String {
        key.to_owned()
    }

    fn put<'a>(&'a self, key: &'a str, bytes: Bytes) -> BucketRequest<'a, ()> {
        self.lock().0.insert(key.to_owned(), bytes);
        Box::pin(ready(Ok(())))
    }

    fn get<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketRequest<'a, Option<Bytes>> {
        let (objects, reads) = &mut *self.lock();
        *reads += 1;
        Box::pin(ready(Ok(objects
            .get(key)
            .map(|it| it.slice(range.start as usize..range.end as usize)))))
    }

    fn list<'a>(
        &'a self,
        folder: &'a str,
        after: &'a str,
        count_max: usize,
    ) -> BucketRequest<'a, Vec<ListedObject>> {
        let objects = &self.lock().0;
        let listed = objects.iter().filter_map(|(key, bytes)| {
            let name = key.strip_prefix(folder).filter(|name| after < *name)?.to_owned();
            Some(ListedObject { name, bytes: bytes.len() as u64 })
        });
        Box::pin(ready(Ok(listed.take(count_max).collect())))
    }

    fn folders<'a>(&'a self, _: &'a str) -> BucketRequest<'a, Vec<String>> {
        Box::pin(ready(Ok(Vec::new())))
    }

    fn delete<'a>(&'a self, keys: &'a [String]) -> BucketRequest<'a, ()> {
        keys.iter().for_each(|key| drop(self.lock().0.remove(key)));
        Box::pin(ready(Ok(())))
    }
}

/// Batch `number` has two records, and its timestamp is ten times its number. Its data does not compress.
fn batch(number: u64, bytes: usize) -> Batch {
    let (mut records, mut state) = (RecordBuffer::default(), number + 1);
    let mut random = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 32).to_le_bytes()[..4].to_vec()
    };
    let block = Vec::from_iter((0..bytes.div_ceil(4)).flat_map(|_| random()));
    records.push("a", &block);
    records.push("b", &number.to_le_bytes());
    let header = BatchHeader {
        checksum: 0,
        length: 0,
        record_count: 2,
        kind: BatchKind::Records,
        receipt_bytes: 0,
        previous_checksum: 7,
        log_id: LogId(1),
        segment: number / 3,
        base_offset: Offset(2 * number),
        index: 5 * number,
        term: number / 2,
        timestamp: UnixMillis(10 * number),
        durable_end: 9,
    };
    Batch::decode(&Bytes::from_owner(encode_batch(&header, &[records.payload()]).1)).unwrap()
}

async fn upload(folder: &Folder, manifest: &mut Manifest, batches: &[Batch]) {
    let mut object = ObjectBuilder::new(0);
    object.add(batches.to_vec());
    manifest.apply(&folder.upload(manifest, object).await.unwrap().unwrap());
}

async fn read(
    folder: &Folder,
    manifest: &Manifest,
    from: u64,
    records_max: usize,
) -> Result<Vec<Batch>, TierError> {
    let read =
        folder.clone().begin_read(Arc::new(manifest.clone()), Offset(from), UnixMillis(0)).await?;
    let Some(read) = read else { return Ok(Vec::new()) };
    read.finish(ReadRequest {
        from: Offset(from),
        end: Offset(u64::MAX),
        bytes_max: usize::MAX,
        records_max,
    })
    .await
}

fn content(batch: &Batch) -> (Offset, UnixMillis, &Bytes) {
    (batch.header().base_offset, batch.header().timestamp, batch.payload())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn reads_return_what_was_uploaded(
        objects in prop::collection::vec(prop::collection::vec(prop_oneof![0..100_usize, 90_000..200_000_usize], 1..9), 1..14),
        cache_bytes in prop_oneof![Just(0), Just(32_u64 << 20)],
        records_max in prop_oneof![Just(1), Just(5), Just(usize::MAX)],
        start: prop::sample::Index,
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        runtime.block_on(async {
            let (memory, limits) = (Memory::default(), Limits { cache_bytes, ..SMALL });
            let (folder, mut manifest, mut all) = (memory.folder(limits), Manifest::default(), Vec::new());
            for sizes in objects {
                let first = all.len();
                all.extend(sizes.into_iter().zip(first as u64..).map(|(bytes, number)| batch(number, bytes)));
                upload(&folder, &mut manifest, &all[first..]).await;
            }
            let start = start.index(all.len());
            let time = UnixMillis((10 * start as u64).saturating_sub(3));
            let found = folder.clone().offset_at(Arc::new(manifest.clone()), time).await;
            assert_eq!(found, Ok(Some(Offset(2 * start as u64))));
            let (mut from, mut read_back) = (2 * start as u64 + 1, Vec::new());
            while let [.., last] = &read(&folder, &manifest, from, records_max).await.inspect(|it| read_back.extend(it.clone())).unwrap()[..] {
                from = last.header().end_offset().0;
            }
            assert!(read_back.iter().map(content).eq(all[start..].iter().map(content)));
        });
    }
}

#[tokio::test]
async fn a_new_process_has_any_record_after_three_requests_and_then_downloads_each_chunk_once() {
    let (memory, mut manifest) = (Memory::default(), Manifest::default());
    for first in (0..60).step_by(12) {
        let batches = Vec::from_iter((first..first + 12).map(|number| batch(number, 100_000)));
        upload(&memory.folder(SMALL), &mut manifest, &batches).await;
    }
    for from in (0..120).step_by(7) {
        let (folder, before) = (memory.folder(SMALL), memory.lock().1);
        let read = folder.begin_read(Arc::new(manifest.clone()), Offset(from), UnixMillis(0)).await;
        assert_eq!(read.unwrap().unwrap().from(), Offset(from));
        assert!(memory.lock().1 - before <= 3);
    }
    let (folder, before) = (memory.folder(SMALL), memory.lock().1);
    for from in 0..120 {
        read(&folder, &manifest, from, 1).await.unwrap();
    }
    // One page, and an index and four chunks for each object.
    assert_eq!(memory.lock().1 - before, 1 + 5 * 5);
}

#[tokio::test]
async fn a_missing_page_stops_neither_uploads_nor_the_reads_of_other_objects() {
    let (memory, mut manifest) = (Memory::default(), Manifest::default());
    let folder = memory.folder(SMALL);
    for number in 0..20 {
        upload(&folder, &mut manifest, &[batch(number, 1)]).await;
        if number == 1 {
            memory.lock().0.retain(|key, _| key.ends_with(".pack"));
        }
    }
    let error = read(&folder, &manifest, 3, 1).await.unwrap_err().to_string();
    assert!(error.ends_with(".page is missing; restore it"), "{error}");
    for from in 4..40 {
        assert_eq!(read(&folder, &manifest, from, 1).await.unwrap().len(), 1);
    }
}

#[tokio::test]
async fn expiry_deletes_objects_and_pages_and_nothing_else() {
    let (memory, mut manifest) = (Memory::default(), Manifest::default());
    let folder = memory.folder(SMALL);
    for number in 0..21 {
        upload(&folder, &mut manifest, &[batch(number, 1)]).await;
    }
    memory.lock().0.insert("s/00-notes.pack".into(), Bytes::new());
    for (horizon, start) in [(0, 0), (35, 8), (80, 16), (195, 40), (201, 42)] {
        if let Some(change) = folder.find_expired(&manifest, UnixMillis(horizon)).await.unwrap() {
            manifest.apply(&change);
        }
        folder.delete_up_to(manifest.start(), UnixMillis(0)).await.unwrap();
        let first = read(&folder, &manifest, 0, 1).await.unwrap();
        assert_eq!(
            first.first().map_or(manifest.end(), |it| it.header().base_offset),
            Offset(start)
        );
        let objects = &memory.lock().0;
        let packs = objects.iter().filter(|(key, _)| key.ends_with(".pack"));
        assert_eq!(manifest.bytes(), packs.map(|(_, it)| it.len() as u64).sum::<u64>());
    }
    assert_eq!(Vec::from_iter(memory.lock().0.keys()), ["s/00-notes.pack"]);
}

/// Later versions must read these bytes, whatever their compression library writes.
#[tokio::test]
async fn stored_objects_pages_and_manifests_stay_readable() {
    let memory = Memory::default();
    let (manifest, objects) = include_str!("stored.txt").split_once('\n').unwrap();
    for (key, hex) in objects.lines().filter_map(|line| line.split_once(' ')) {
        let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
        memory.lock().0.insert(key.to_owned(), (0..hex.len()).step_by(2).map(byte).collect());
    }
    let (folder, manifest) = (memory.folder(SMALL), serde_json::from_str(manifest).unwrap());
    for number in 0..3 {
        let read = read(&folder, &manifest, 2 * number, 1).await.unwrap();
        assert_eq!(content(&read[0]), content(&batch(number, 4)));
    }
}

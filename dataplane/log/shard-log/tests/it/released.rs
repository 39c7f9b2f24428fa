//! Packs all logs of released versions, also their newest segments, which a server would not pack yet.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use model::{Offset, SequenceNumber, ShardId, ShardPosition, UnixMillis};
use shard_log::bundle::BundleEntries;
use shard_log::format::{BatchHeader, BatchKind, decode_batch};
use shard_log::{Batch, OpenMode, Opened, Options, Packer, Reader};
use storage::Storage;
use tempfile::TempDir;

use crate::run::UNLIMITED;

fn unpack(version: &str, archive: &str) -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    let path = format!("{}/../../../e2e/released/{version}/{archive}", env!("CARGO_MANIFEST_DIR"));
    tar::Archive::new(zstd::Decoder::new(std::fs::File::open(path).unwrap()).unwrap())
        .unpack(directory.path())
        .unwrap();
    directory
}

fn children(directory: PathBuf) -> impl Iterator<Item = PathBuf> {
    std::fs::read_dir(directory).unwrap().map(|it| it.unwrap().path())
}

fn has_packs(log: PathBuf) -> bool {
    let mut heads = children(log).map(|file| decode_batch(&std::fs::read(file).unwrap()));
    heads.any(|head| head.is_ok_and(|head| head.kind == BatchKind::PackHead))
}

fn logs_in(data_dir: &Path) -> impl Iterator<Item = PathBuf> {
    children(data_dir.join("shards")).flat_map(children)
}

async fn read_entries(reader: &Reader<impl Storage>) -> Vec<Batch> {
    let mut entries = Vec::new();
    loop {
        let index = reader.base().index + 1 + entries.len() as u64;
        match reader.entries(index, usize::MAX).await.unwrap() {
            next if next.is_empty() => return entries,
            next => entries.extend(next),
        }
    }
}

/// An entry without the fields that describe its place in a file.
fn content(entry: &Batch) -> (BatchHeader, &Bytes) {
    let header =
        BatchHeader { checksum: 0, previous_checksum: 0, durable_end: 0, ..*entry.header() };
    (header, entry.payload())
}

/// Packs a log, checks that it is the same afterwards, and returns its entries.
fn pack(log: &Path) -> Vec<Batch> {
    storage::blocking::start(async |storage| {
        let open = || shard_log::open(storage, log, OpenMode::Existing, Options::standard());
        let Opened { mut writer, reader, recovered } = open().await.unwrap();
        let before = read_entries(&reader).await;
        // The first call may only write a durable mark. The second seals the segment.
        for _ in 0..2 {
            writer.do_idle_work().await.unwrap();
        }
        let packer = Packer::new(&reader, UNLIMITED);
        while let Some(candidate) = packer.candidate(UnixMillis(0)) {
            packer.pack(candidate, async |it: BundleEntries| it.encode()).await.unwrap();
        }
        writer.close().await.unwrap();

        let packed = open().await.unwrap();
        let after = read_entries(&packed.reader).await;
        assert!(before.iter().map(content).eq(after.iter().map(content)), "{log:?}");
        let [old, new] = [recovered, packed.recovered]
            .map(|it| (it.hard_state, it.image, it.commands, it.last_index, it.last_term));
        assert_eq!(old, new, "{log:?}");
        after
    })
}

#[test]
fn the_logs_of_single_processes_keep_their_entries() {
    for version in ["9501694", "2d267fc8"] {
        let data = unpack(version, "data.tar.zst");
        logs_in(data.path()).for_each(|log| drop(pack(&log)));
        assert!(logs_in(data.path()).any(has_packs), "{version}");
    }
}

#[test]
fn each_replica_keeps_the_records_that_clients_have_read() {
    let volumes = unpack("4373a800", "replicas.tar.zst");
    let expected = std::fs::read(volumes.path().join("expected.json")).unwrap();
    let expected: Vec<[String; 3]> = serde_json::from_slice(&expected).unwrap();
    let expected = BTreeSet::from_iter(expected.into_iter().map(|[number, key, data]| {
        let number: SequenceNumber = number.parse().unwrap();
        let ShardPosition::Record(offset) = number.position() else { panic!("{number}") };
        (number.shard(), offset, key, data.into_bytes())
    }));
    for pod in 0..3 {
        let (volume, mut found) =
            (volumes.path().join(format!("data-s-stream-{pod}")), BTreeSet::new());
        for log in logs_in(&volume) {
            let shard = ShardId(log.file_name().unwrap().to_str().unwrap().parse().unwrap());
            for record in pack(&log).iter().flat_map(|entry| entry.records_from(Offset(0))) {
                found.insert((
                    shard,
                    record.offset,
                    record.partition_key.to_owned(),
                    record.data.to_vec(),
                ));
            }
            assert!(has_packs(log), "pod {pod}, {shard}");
        }
        assert!(found == expected, "pod {pod} has {} of {} records", found.len(), expected.len());
    }
}

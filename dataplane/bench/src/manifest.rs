//! Measures how a new process opens the manifest of a year, and reads a record in the middle of it.

use std::future::ready;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use anyhow::{Context, ensure};
use bytes::Bytes;
use model::{Offset, UnixMillis};
use shard_log::format::{BatchHeader, BatchKind, encode_batch};
use shard_log::{Batch, LogId, ReadRequest};
use tier::{
    Bucket, BucketRequest, Folder, Limits, Manifest, Metrics, ObjectBuilder, SharedBucket, Tiering,
};

use crate::engine::records;
use crate::{Args, print_result};

/// A year at 1 MB/s, of records that do not compress. Here, each object has a single record.
const OBJECTS: u64 = 365 * 86_400 * 1_000_000 / Limits::STANDARD.object_bytes as u64;
const MIDDLE: Offset = Offset(OBJECTS / 2);
const MANIFEST: &str = "manifest.json";

static GETS: AtomicU64 = AtomicU64::new(0);

/// A directory that keeps all pages, but only the object in the middle.
struct Pages(PathBuf);

impl Bucket for Pages {
    fn url(&self, key: &str) -> String {
        key.to_owned()
    }

    fn put<'a>(&'a self, key: &'a str, bytes: Bytes) -> BucketRequest<'a, ()> {
        let is_kept =
            key.rsplit('.').next() == Some("page") || key.contains(&format!("-{}-", MIDDLE.0));
        let written = if is_kept { std::fs::write(self.0.join(key), bytes) } else { Ok(()) };
        Box::pin(ready(written.map_err(|error| error.to_string())))
    }

    fn get<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketRequest<'a, Option<Bytes>> {
        GETS.fetch_add(1, Ordering::Relaxed);
        let mut bytes = vec![0; (range.end - range.start) as usize];
        let read = std::fs::File::open(self.0.join(key))
            .and_then(|it| it.read_exact_at(&mut bytes, range.start));
        Box::pin(ready(read.map(|()| Some(bytes.into())).map_err(|error| error.to_string())))
    }

    fn list<'a>(
        &'a self,
        _: &'a str,
        _: &'a str,
        _: usize,
    ) -> BucketRequest<'a, Vec<tier::ListedObject>> {
        unreachable!("nothing expires")
    }

    fn folders<'a>(&'a self, _: &'a str) -> BucketRequest<'a, Vec<String>> {
        unreachable!("nothing expires")
    }

    fn delete<'a>(&'a self, _: &'a [String]) -> BucketRequest<'a, ()> {
        unreachable!("nothing expires")
    }
}

fn folder(directory: &Path) -> Folder {
    let tiering = Tiering::new(Limits::STANDARD, Metrics::default());
    Folder::new(SharedBucket::new(Box::new(Pages(directory.to_owned())), tiering), ".")
}

#[tokio::main]
pub(crate) async fn run(args: &Args) -> anyhow::Result<()> {
    print_result(&format!("\nmanifest: a year at 1 MB/s, {OBJECTS} objects; pages are files"));
    let directory = tempfile::tempdir_in(&args.dir)?;
    let (folder, mut manifest) = (folder(directory.path()), Manifest::default());
    for number in 0..OBJECTS {
        let mut object = ObjectBuilder::new(0);
        object.add(vec![batch(number)?]);
        manifest.apply(&folder.upload(&manifest, object).await?.context("an empty object")?);
    }
    std::fs::write(directory.path().join(MANIFEST), serde_json::to_vec(&manifest)?)?;
    let mut child = Command::new(std::env::current_exe()?);
    ensure!(child.arg("--dir").arg(directory.path()).arg("open-manifest").status()?.success());
    Ok(())
}

/// Runs in a process of its own, which has no memory to reuse.
#[tokio::main]
pub(crate) async fn open(args: &Args) -> anyhow::Result<()> {
    let (before, started) = (resident_kib("VmRSS:")?, Instant::now());
    let json = std::fs::read(args.dir.join(MANIFEST))?;
    let manifest = Arc::new(serde_json::from_slice(&json)?);
    let opened = started.elapsed();
    let read = folder(&args.dir).begin_read(manifest, MIDDLE, UnixMillis(0)).await?;
    let request =
        ReadRequest { from: MIDDLE, end: MIDDLE.advance(1), bytes_max: 1, records_max: 1 };
    let batches = read.context("no record")?.finish(request).await?;
    ensure!(batches[0].header().base_offset == MIDDLE, "another record");
    print_result(&format!(
        "  {} bytes, open after {opened:.1?}; a record after {:.1?} and {} requests; at most {:.1} MiB more memory",
        json.len(),
        started.elapsed(),
        GETS.load(Ordering::Relaxed),
        (resident_kib("VmHWM:")? - before) / 1024.0,
    ));
    Ok(())
}

fn resident_kib(field: &str) -> anyhow::Result<f64> {
    let status = std::fs::read_to_string("/proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix(field)).context("no such field")?;
    Ok(line.trim_end_matches("kB").trim().parse()?)
}

fn batch(number: u64) -> anyhow::Result<Batch> {
    let header = BatchHeader {
        checksum: 0,
        length: 0,
        record_count: 1,
        kind: BatchKind::Records,
        receipt_bytes: 0,
        previous_checksum: 0,
        log_id: LogId(1),
        segment: 0,
        base_offset: Offset(number),
        index: number,
        term: 1,
        timestamp: UnixMillis(number * Limits::STANDARD.object_bytes as u64 / 1_000),
        durable_end: 0,
    };
    Ok(Batch::decode(&Bytes::from_owner(encode_batch(&header, &[records(1).payload()]).1))?)
}

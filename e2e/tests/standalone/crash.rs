//! Kills and power cuts under load. Afterwards, every acknowledged record must exist once, with its
//! sequence number and in order.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{bail, ensure};
use aws_sdk_kinesis::Client;
use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::{PutRecordsRequestEntry, ShardIteratorType};
use e2e::power_cut_fs::PowerCutFs;
use e2e::{Leat, Start};
use rand::RngExt;

use crate::clients::rust_sdk;
use crate::commands::{resource, run};
use crate::directory::wait_for_lines;

pub(crate) const STREAM: &str = "crash";
const KILLS: u32 = 50;
/// Fewer records would prove little.
const ACKNOWLEDGED_MIN: usize = 500;
pub(crate) const WRITERS: u64 = 4;

/// The acknowledged records: payload, with shard and sequence number.
type Acknowledged = HashMap<String, (String, String)>;

/// The state of all writers, across restarts of the server.
#[derive(Default)]
pub(crate) struct Ledger {
    acknowledged: Mutex<Acknowledged>,
    /// The next number of each writer. A number is never used twice, whether its record was
    /// acknowledged or not.
    next: [AtomicU64; WRITERS as usize],
}

impl Ledger {
    pub(crate) fn count(&self) -> usize {
        self.acknowledged.lock().unwrap().len()
    }

    /// The records that are acknowledged now.
    pub(crate) fn copy(&self) -> Ledger {
        let acknowledged = Mutex::new(self.acknowledged.lock().unwrap().clone());
        Ledger { acknowledged, ..Ledger::default() }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn kill_9_loses_nothing_acknowledged_on_io_uring() {
    let directory = tempfile::tempdir().unwrap();
    crash_test(&Start::on(directory.path()).with(&["--backend", "uring"]), || {}).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn kill_9_loses_nothing_acknowledged_on_blocking_calls() {
    let directory = tempfile::tempdir().unwrap();
    crash_test(&Start::on(directory.path()).with(&["--backend", "blocking"]), || {}).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_power_cut_loses_nothing_acknowledged_on_io_uring() {
    power_cut_test(|path| Start::on(path).with(&["--backend", "uring"])).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_power_cut_loses_nothing_acknowledged_on_blocking_calls() {
    power_cut_test(|path| Start::on(path).with(&["--backend", "blocking"])).await.unwrap();
}

/// Shows that the tests above can fail: a server that acknowledges records before they are durable
/// loses some.
#[tokio::test(flavor = "multi_thread")]
async fn acknowledging_before_fdatasync_is_detected() {
    let fault = [("LEAT_FAULT_ACK_BEFORE_SYNC", "1")];
    let error = power_cut_test(|path| Start::on(path).with_environment(&fault));
    let error = error.await.unwrap_err().to_string();
    assert!(error.contains("acknowledged"), "{error}");
}

#[test]
fn a_power_cut_neither_loses_nor_repeats_records_in_a_directory() {
    let mountpoint = tempfile::tempdir().unwrap();
    let disk = PowerCutFs::mount(mountpoint.path(), 12).unwrap();
    let start = Start::on(&mountpoint.path().join("data"));
    let spec = r#"{source: {stream: {name: a, startingPosition: TRIM_HORIZON}}, buffering: {intervalSeconds: 0},
        processing: {appendDelimiter: "\n"}, destination: {directory: {path: lake, prefix: records/}}}"#;
    let mut leat = Leat::start(&start).unwrap();
    run(
        &leat,
        "apply -f -",
        &(resource("Stream", "a", "{}") + &resource("DeliveryStream", "d", spec)),
    )
    .unwrap();
    let lines: Vec<String> = (1_000..1_200).map(|number| number.to_string()).collect();
    let mut random = e2e::seeded_rng(6);
    for part in lines.chunks(20) {
        run(&leat, "put a", &part.join("\n")).unwrap();
        std::thread::sleep(Duration::from_millis(random.random_range(0..200)));
        leat.kill();
        disk.cut();
        leat = Leat::start(&start).unwrap();
    }
    assert_eq!(
        wait_for_lines(&mountpoint.path().join("data/files/lake/records"), lines.len()),
        lines
    );
}

async fn power_cut_test(start: impl Fn(&Path) -> Start) -> anyhow::Result<()> {
    let mountpoint = tempfile::tempdir()?;
    let disk = PowerCutFs::mount(mountpoint.path(), 11)?;
    crash_test(&start(&mountpoint.path().join("data")), || disk.cut()).await
}

/// Repeats: start, write, kill, call `after_kill`. At the end, checks that all acknowledged records
/// can be read.
async fn crash_test(start: &Start, after_kill: impl Fn()) -> anyhow::Result<()> {
    let mut random = e2e::seeded_rng(5);
    let ledger = Arc::new(Ledger::default());
    let leat = Leat::start(start)?;
    rust_sdk(&leat.endpoint()).create_stream().stream_name(STREAM).shard_count(3).send().await?;
    let mut leat = Some(leat);
    for kill in 0..KILLS {
        let running = match leat.take() {
            Some(leat) => leat,
            None => Leat::start(start)?,
        };
        let stop = Arc::new(AtomicBool::new(false));
        let writers: Vec<_> = (0..WRITERS)
            .map(|writer| {
                let client = rust_sdk(&running.endpoint());
                tokio::spawn(write(client, writer, Arc::clone(&ledger), Arc::clone(&stop)))
            })
            .collect();
        tokio::time::sleep(Duration::from_millis(random.random_range(20..200))).await;
        // On a busy machine, the first records take longer.
        let enough = (kill as usize + 1) * ACKNOWLEDGED_MIN / KILLS as usize;
        let acknowledged = async {
            while ledger.count() <= enough {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        let _ = tokio::time::timeout(Duration::from_secs(10), acknowledged).await;
        running.kill();
        stop.store(true, Ordering::Relaxed);
        for writer in writers {
            writer.await?;
        }
        after_kill();
        // Regular checks show soon which kill caused a loss.
        if kill % 10 == 9 {
            let leat = Leat::start(start)?;
            check(&rust_sdk(&leat.endpoint()), &ledger).await?;
            leat.kill();
            after_kill();
        }
    }
    let leat = Leat::start(start)?;
    let count = check(&rust_sdk(&leat.endpoint()), &ledger).await?;
    ensure!(ACKNOWLEDGED_MIN < count, "only {count} records were acknowledged in all");
    Ok(())
}

/// Writes single records or small batches with the writer's own key until the server is gone.
pub(crate) async fn write(client: Client, writer: u64, ledger: Arc<Ledger>, stop: Arc<AtomicBool>) {
    let key = format!("writer-{writer}");
    let next = || {
        let number = ledger.next[writer as usize].fetch_add(1, Ordering::Relaxed);
        // Some records are larger than a block.
        format!("{writer}:{number:08}:{}", "x".repeat((number % 50) as usize * 100))
    };
    while !stop.load(Ordering::Relaxed) {
        let acknowledged: Vec<(String, String, String)> = if writer.is_multiple_of(2) {
            let payload = next();
            let put = client.put_record().stream_name(STREAM).partition_key(&key);
            match put.data(Blob::new(payload.clone())).send().await {
                Ok(put) => vec![(payload, put.shard_id, put.sequence_number)],
                Err(_) => return,
            }
        } else {
            let payloads: Vec<String> = (0..10).map(|_| next()).collect();
            let entry = |payload: &String| {
                let entry = PutRecordsRequestEntry::builder().partition_key(&key);
                entry.data(Blob::new(payload.clone())).build().unwrap()
            };
            let entries = payloads.iter().map(entry).collect();
            match client.put_records().stream_name(STREAM).set_records(Some(entries)).send().await {
                Ok(put) => payloads
                    .into_iter()
                    .zip(put.records)
                    .filter_map(|(payload, put)| {
                        Some((payload, put.shard_id?, put.sequence_number?))
                    })
                    .collect(),
                Err(_) => return,
            }
        };
        let mut ledger = ledger.acknowledged.lock().unwrap();
        ledger.extend(
            acknowledged.into_iter().map(|(payload, shard, number)| (payload, (shard, number))),
        );
    }
}

/// Reads all records and compares them with the acknowledged ones. Returns the number of the
/// latter.
pub(crate) async fn check(client: &Client, ledger: &Ledger) -> anyhow::Result<usize> {
    let mut found: HashMap<String, (String, String)> = HashMap::new();
    let mut last: BTreeMap<String, u64> = BTreeMap::new();
    for shard in client.list_shards().stream_name(STREAM).send().await?.shards.unwrap_or_default() {
        for (payload, number) in read_shard(client, &shard.shard_id).await? {
            let mut parts = payload.splitn(3, ':');
            let (Some(writer), Some(count)) = (parts.next(), parts.next()) else {
                bail!("unknown record: {payload}");
            };
            let count: u64 = count.parse()?;
            if let Some(before) = last.insert(writer.to_owned(), count)
                && count <= before
            {
                bail!("writer {writer}: record {count} after {before}");
            }
            found.insert(payload, (shard.shard_id.clone(), number));
        }
    }
    let acknowledged = ledger.acknowledged.lock().unwrap();
    for (payload, place) in &*acknowledged {
        match found.get(payload) {
            Some(found) if found == place => {}
            Some(found) => bail!("acknowledged at {place:?}, found at {found:?}"),
            None => bail!("acknowledged at {place:?} and lost: {}", &payload[..10]),
        }
    }
    Ok(acknowledged.len())
}

async fn read_shard(client: &Client, shard: &str) -> anyhow::Result<Vec<(String, String)>> {
    let iterator = client.get_shard_iterator().stream_name(STREAM).shard_id(shard);
    let iterator = iterator.shard_iterator_type(ShardIteratorType::TrimHorizon).send().await?;
    let mut next = iterator.shard_iterator;
    let mut records = Vec::new();
    while let Some(iterator) = next {
        let got = client.get_records().shard_iterator(iterator).send().await?;
        for record in &got.records {
            let payload = String::from_utf8(record.data.as_ref().to_vec())?;
            records.push((payload, record.sequence_number.clone()));
        }
        let caught_up = got.records.is_empty() && got.millis_behind_latest == Some(0);
        next = got.next_shard_iterator.filter(|_| !caught_up);
    }
    Ok(records)
}

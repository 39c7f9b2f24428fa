//! Tests a file system that needs free space also for writes into existing segments, as btrfs and ZFS do.

use model::{Offset, UnixMillis};
use shard_log::{
    Entry, EntryKind, LogAppendError, OpenMode, ReadRequest, Reader, RecordBuffer, Writer,
};
use storage::sim::{Faults, Sim, SimStorage};

use crate::run::{LOG_ID, on_log_thread, open};

fn copy_on_write() -> Faults {
    Faults { writes_need_space: true, ..Faults::default() }
}

/// An entry with a record whose bytes are `number`.
fn entry(number: u8, size: usize) -> Entry {
    let mut buffer = RecordBuffer::default();
    buffer.push("key", &vec![number; size]);
    Entry {
        kind: EntryKind::Records(1),
        term: 1,
        timestamp: UnixMillis(1_000),
        payload: buffer.into(),
    }
}

async fn append(
    writer: &mut Writer<SimStorage>,
    number: u8,
    size: usize,
) -> Result<(), LogAppendError> {
    let entry = entry(number, size);
    // Both ways to make an entry durable.
    if number.is_multiple_of(2) {
        return writer.append_durable([entry], &mut Vec::new()).await;
    }
    writer.append(entry).await?;
    writer.sync().await
}

/// The numbers of all records.
async fn numbers(reader: &Reader<SimStorage>) -> Vec<u8> {
    let end = reader.written_end();
    let request = ReadRequest { from: Offset(0), end, bytes_max: 1 << 30, records_max: usize::MAX };
    let batches = reader.read(&request).await.unwrap();
    let records = batches.iter().flat_map(|batch| batch.records_from(Offset(0)));
    records.map(|record| record.data[0]).collect()
}

/// Writes while the disk is full in turns, with a power failure at disk operation `crash_at`. Returns true if there
/// were enough operations for it.
async fn crash_once(seed: u64, crash_at: u64) -> bool {
    let sim = Sim::new(seed);
    let mut log = open(&sim, OpenMode::Create(LOG_ID)).await.unwrap();
    sim.set_faults(copy_on_write());
    sim.crash_at(sim.operations() + crash_at);
    let mut acknowledged = Vec::new();
    // The records that were refused since the last successful write.
    let mut refused = Vec::new();
    for number in 0..60 {
        sim.set_space(if number % 7 < 3 { 0 } else { u64::MAX });
        let size = [100, 40_000, 5_000, 100][usize::from(number % 4)];
        match append(&mut log.writer, number, size).await {
            Ok(()) => {
                acknowledged.push(number);
                refused.clear();
            }
            Err(error) => {
                let is_fenced = matches!(error, LogAppendError::Fenced { .. });
                assert!(!is_fenced || sim.is_crashed(), "{error}");
                refused.push(number);
            }
        }
    }
    let crashed = sim.is_crashed();
    if !crashed {
        sim.crash_at(u64::MAX);
        assert!(20 < acknowledged.len(), "the log continues when there is space");
        assert_eq!(numbers(&log.reader).await, acknowledged);
    }
    drop(log.reader);
    log.writer.abandon().await;
    sim.restart();

    let log = open(&sim, OpenMode::Existing).await.unwrap();
    let found = numbers(&log.reader).await;
    let (kept, rest) = found.split_at(acknowledged.len().min(found.len()));
    assert_eq!(kept, acknowledged, "seed {seed}, crash at {crash_at}");
    assert!(rest.len() <= 1 && rest.iter().all(|number| refused.contains(number)), "{rest:?}");
    crashed
}

#[test]
fn a_full_disk_fences_no_log_and_loses_nothing() {
    for seed in 0..8 {
        let mut crash_at = 0;
        while on_log_thread(crash_once(seed, crash_at)) {
            crash_at += 1;
        }
        assert!(50 < crash_at, "{crash_at} operations");
    }
}

/// The same entry at the same position has the same checksum, so the refused ones after it would continue the log.
#[test]
fn repeating_the_first_entry_of_a_refused_group_does_not_restore_the_others() {
    for seed in 0..20 {
        on_log_thread(async {
            let sim = Sim::new(seed);
            let mut log = open(&sim, OpenMode::Create(LOG_ID)).await.unwrap();
            sim.set_faults(copy_on_write());
            sim.set_space(0);
            let group = [1, 2, 3].map(|number| entry(number, 100));
            let refused = log.writer.append_durable(group, &mut Vec::new()).await;
            assert!(matches!(refused, Err(LogAppendError::NoSpace(_))), "{refused:?}");
            sim.set_space(u64::MAX);
            append(&mut log.writer, 1, 100).await.unwrap();
            sim.restart();
            let log = open(&sim, OpenMode::Existing).await.unwrap();
            assert_eq!(numbers(&log.reader).await, [1], "seed {seed}");
        });
    }
}

#[test]
fn a_log_with_a_torn_tail_can_be_read_while_the_disk_is_full() {
    let mut cuts = 0;
    for seed in 0..20 {
        on_log_thread(async {
            let sim = Sim::new(seed);
            let mut log = open(&sim, OpenMode::Create(LOG_ID)).await.unwrap();
            append(&mut log.writer, 1, 100).await.unwrap();
            // The power fails while the second record is written.
            sim.crash_at(sim.operations());
            append(&mut log.writer, 2, 5_000).await.unwrap_err();
            sim.restart();
            sim.set_faults(copy_on_write());
            sim.set_space(0);
            let mut log = open(&sim, OpenMode::Existing).await.unwrap();
            let mut want = numbers(&log.reader).await;
            assert_eq!(want[0], 1);
            cuts += usize::from(log.recovered.cut.is_some());
            let refused = append(&mut log.writer, 3, 100).await.unwrap_err();
            assert!(!matches!(refused, LogAppendError::Fenced { .. }), "{refused}");
            sim.set_space(u64::MAX);
            append(&mut log.writer, 4, 100).await.unwrap();
            want.push(4);
            sim.restart();
            let log = open(&sim, OpenMode::Existing).await.unwrap();
            assert_eq!(numbers(&log.reader).await, want);
        });
    }
    assert!(0 < cuts, "some tails are torn");
}

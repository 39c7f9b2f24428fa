//! Tests reads that continue the scan of the previous one.

use model::{Offset, UnixMillis};
use shard_log::{
    Entry, EntryKind, OpenMode, Opened, Options, ReadAhead, ReadRequest, RecordBuffer,
};
use storage::sim::{Sim, SimStorage};

use crate::run::{LOG_ID, directory, on_log_thread};

const RECORD_BYTES: usize = 10_000;
const RECORDS_OF_A_BATCH: u64 = 30;
const RECORDS: u64 = 80 * RECORDS_OF_A_BATCH;

struct Consumer {
    sim: Sim,
    log: Opened<SimStorage>,
    ahead: Option<ReadAhead<SimStorage>>,
}

/// A record consists of the lowest byte of its offset plus the version of the log.
fn data(offset: u64, version: u8) -> Vec<u8> {
    vec![(offset as u8).wrapping_add(version); RECORD_BYTES]
}

impl Consumer {
    /// Writes a log of three segments.
    async fn new() -> Consumer {
        let sim = Sim::new(1);
        let options = Options {
            segment_bytes_min: 8 << 20,
            segment_bytes_max: 8 << 20,
            tail_bytes_max: 0,
            ..Options::standard()
        };
        let log =
            shard_log::open(sim.storage(), &directory(), OpenMode::Create(LOG_ID), options).await;
        let mut consumer = Consumer { sim, log: log.unwrap(), ahead: None };
        consumer.fill(0).await;
        consumer
    }

    async fn fill(&mut self, version: u8) {
        let start = self.log.reader.written_end().0;
        let entries = (start..RECORDS).step_by(RECORDS_OF_A_BATCH as usize).map(|first| {
            let mut records = RecordBuffer::default();
            (first..first + RECORDS_OF_A_BATCH).for_each(|at| records.push("", &data(at, version)));
            let kind = EntryKind::Records(records.record_count());
            Entry { kind, term: 1, timestamp: UnixMillis(first), payload: records.into() }
        });
        self.log.writer.append_durable(entries, &mut Vec::new()).await.unwrap();
    }

    /// Reads and checks `count` records, whose version `version_at` returns.
    async fn read(&mut self, from: u64, count: u64, version_at: impl Fn(u64) -> u8) {
        let (end, records_max) = (Offset(RECORDS), count as usize);
        let request = ReadRequest { from: Offset(from), end, bytes_max: usize::MAX, records_max };
        let batches = self.log.reader.read_sequentially(&request, &mut self.ahead).await.unwrap();
        let mut records = batches.iter().flat_map(|batch| batch.records_from(Offset(from)));
        for offset in from..RECORDS.min(from + count) {
            let record = records.next().expect("the read is complete");
            assert_eq!(record.offset.0, offset);
            assert!(record.data == data(offset, version_at(offset)), "offset {offset}");
        }
    }
}

#[test]
fn sequential_reads_need_one_disk_read_for_each_mebibyte() {
    on_log_thread(async {
        let mut consumer = Consumer::new().await;
        // These reads end inside of batches, and between them.
        for count in [130, 150] {
            let before = consumer.sim.operations();
            for from in (0..RECORDS).step_by(count as usize) {
                consumer.read(from, count, |_| 0).await;
            }
            let reads = consumer.sim.operations() - before;
            assert!(reads <= 28, "{reads} reads of 24 MB");
            assert!(consumer.ahead.is_none(), "there is nothing to read ahead at the end");
        }
    });
}

#[test]
fn a_read_elsewhere_does_not_continue_the_scan() {
    on_log_thread(async {
        let mut consumer = Consumer::new().await;
        for from in [0, 119, 300, 451, 0, 1_000] {
            consumer.read(from, 150, |_| 0).await;
            assert!(consumer.ahead.is_some());
        }
    });
}

#[test]
fn truncated_records_are_not_returned_although_they_were_read_ahead() {
    on_log_thread(async {
        let mut consumer = Consumer::new().await;
        consumer.read(0, 150, |_| 0).await;
        consumer.read(150, 150, |_| 0).await;
        consumer.log.writer.truncate_suffix(11).await.unwrap();
        consumer.fill(1).await;
        consumer.read(300, 150, |offset| u8::from(11 * RECORDS_OF_A_BATCH <= offset)).await;
    });
}

//! A log finds the receipts of its entries, and knows from which offset on it has all of them.

use std::sync::Arc;
use std::time::Duration;

use model::{
    NumberRange, Offset, PRODUCERS_MAX, Positions, ProducerId, RECEIPT_WINDOW, Receipt,
    RecordNumber, RequestKey, RequestPart, Serial, UnixMillis,
};
use shard_log::format::decode_batch;
use shard_log::{
    Entry, EntryKind, EntryReceipts, OpenMode, Opened, Options, ReadRequest, ReceiptBudget,
    ReceiptOptions, RecordBuffer, Trim,
};
use storage::sim::{Sim, SimStorage};

use crate::run::{LOG_ID, directory, on_log_thread, pack_all};

const NOW: UnixMillis = UnixMillis(1_000_000);
/// Enough to seal two segments.
const ENTRIES: u64 = 40;

type Log = Opened<SimStorage>;

fn stored() -> ReceiptOptions {
    ReceiptOptions { are_stored: true, ..ReceiptOptions::default() }
}

async fn open(sim: &Sim, receipts: ReceiptOptions) -> Log {
    let options = Options {
        segment_bytes_min: 64 << 10,
        segment_bytes_max: 64 << 10,
        receipts,
        ..Options::standard()
    };
    shard_log::open(sim.storage(), &directory(), OpenMode::Create(LOG_ID), options).await.unwrap()
}

async fn restart(sim: &Sim, log: Log, receipts: ReceiptOptions) -> Log {
    log.writer.abandon().await;
    sim.restart();
    open(sim, receipts).await
}

fn part(key: u64) -> RequestPart {
    RequestPart { key: RequestKey(key.into()), positions: Positions::from_iter([499]) }
}

/// Appends an entry for each key. The second of its two records belongs to the key.
async fn append(log: &mut Log, keys: impl Iterator<Item = u64>, timestamp: UnixMillis) {
    for key in keys {
        let (mut records, mut receipts) = (RecordBuffer::default(), EntryReceipts::default());
        (0..2).for_each(|_| records.push("", b"data"));
        receipts.push(&part(key), 1);
        let payload = records.into_payload(receipts.as_bytes());
        let entry = Entry { kind: EntryKind::Records(2), term: 1, timestamp, payload };
        log.writer.append_durable([entry], &mut Vec::new()).await.unwrap();
    }
    log.writer.mark_durable().await.unwrap();
}

/// The keys below 100 that have receipts, and the number of the first entry from which on all have one.
fn known(log: &Log, now: UnixMillis) -> (Vec<u64>, u64) {
    let find = |key| log.reader.receipts(&part(key), now);
    let keys = (0..100).filter(|key| !find(*key).receipts.is_empty()).collect();
    (keys, find(0).complete_from.0 / 2)
}

fn receipt_files(sim: &Sim) -> Vec<std::path::PathBuf> {
    let paths = sim.files(&directory()).into_keys();
    paths.filter(|path| path.to_string_lossy().contains("receipts-")).collect()
}

#[test]
fn receipts_survive_packing_and_a_power_cut_and_readers_never_see_them() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = open(&sim, stored()).await;
        append(&mut log, 0..ENTRIES, NOW).await;
        pack_all(log.reader.clone()).await.unwrap();
        let log = restart(&sim, log, stored()).await;
        for key in 0..ENTRIES {
            let want = Receipt {
                positions: part(key).positions,
                first: Offset(2 * key + 1),
                timestamp: NOW,
            };
            assert_eq!(log.reader.receipts(&part(key), NOW).receipts, [want]);
        }
        let other_record = RequestPart { positions: Positions::from_iter([0]), ..part(1) };
        assert_eq!(log.reader.receipts(&other_record, NOW).receipts, []);
        let (from, end) = (Offset(0), Offset(2 * ENTRIES));
        let request = ReadRequest { from, end, bytes_max: 1 << 20, records_max: 1_000 };
        for batch in log.reader.read(&request).await.unwrap() {
            assert_eq!(batch.payload().len(), 2 * RecordBuffer::encoded_bytes("", 4));
        }
    });
}

#[test]
fn the_receipts_of_a_missing_or_damaged_file_count_as_forgotten() {
    on_log_thread(async {
        for is_missing in [true, false] {
            let sim = Sim::new(1);
            let mut log = open(&sim, stored()).await;
            append(&mut log, 0..ENTRIES, NOW).await;
            let second = &receipt_files(&sim)[1];
            if is_missing {
                sim.lose(second)
            } else {
                sim.flip_bit(second, 100)
            }
            let log = restart(&sim, log, stored()).await;
            assert_eq!(known(&log, NOW), ((0..15).chain(30..ENTRIES).collect(), 30));
        }
    });
}

#[test]
fn a_crash_before_the_newest_file_is_written_loses_no_receipt() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = open(&sim, stored()).await;
        append(&mut log, 0..ENTRIES, NOW).await;
        log.writer.append_hard_state(b"no mark follows").await.unwrap();
        sim.lose(&receipt_files(&sim)[1]);
        let mut log = restart(&sim, log, stored()).await;
        assert_eq!(known(&log, NOW), ((0..ENTRIES).collect(), 0));
        log.writer.mark_durable().await.unwrap();
        assert_eq!(known(&restart(&sim, log, stored()).await, NOW), ((0..ENTRIES).collect(), 0));
    });
}

#[test]
fn truncated_entries_lose_their_receipts_also_if_their_old_file_returns() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = open(&sim, stored()).await;
        append(&mut log, 0..ENTRIES, NOW).await;
        let (first, before) = (&receipt_files(&sim)[0], sim.files(&directory()));
        log.writer.truncate_suffix(10).await.unwrap();
        append(&mut log, 50..55, NOW).await;
        let want = ((0..10).chain(50..55).collect(), 0);
        assert_eq!(known(&log, NOW), want);
        let log = restart(&sim, log, stored()).await;
        assert_eq!(known(&log, NOW), want);
        sim.replace(first, &before[first]);
        assert_eq!(known(&restart(&sim, log, stored()).await, NOW), ((50..55).collect(), 10));
    });
}

#[test]
fn receipts_and_their_files_expire() {
    on_log_thread(async {
        let (sim, receipts) = (Sim::new(1), stored());
        let mut log = open(&sim, receipts.clone()).await;
        append(&mut log, 0..ENTRIES, NOW).await;
        let last = NOW.saturating_add(RECEIPT_WINDOW);
        assert_eq!(known(&log, last), ((0..ENTRIES).collect(), 0));
        assert_eq!(known(&log, last.saturating_add(Duration::from_millis(1))), (vec![], ENTRIES));
        log.writer
            .trim(Trim { horizon: UnixMillis(0), bytes_max: None, hold: None, local: None })
            .await
            .unwrap();
        log.writer.abandon().await;
        assert_eq!((receipt_files(&sim), receipts.budget.used_bytes()), (vec![], 0));
    });
}

#[test]
fn a_lower_format_level_keeps_receipts_off_the_disk() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = open(&sim, ReceiptOptions::default()).await;
        append(&mut log, 0..ENTRIES, NOW).await;
        assert_eq!(known(&log, NOW), ((0..ENTRIES).collect(), 0));
        assert!(receipt_files(&sim).is_empty());
        let files = sim.files(&directory());
        let headers = files.values().flat_map(|file| file.chunks(4096).flat_map(decode_batch));
        let lengths: Vec<_> =
            headers.filter(|it| 0 < it.record_count).map(|it| it.length).collect();
        assert_eq!(lengths, [100; ENTRIES as usize]);
        assert_eq!(known(&restart(&sim, log, stored()).await, NOW), (vec![], ENTRIES));
    });
}

#[test]
fn a_busy_log_forgets_before_a_quiet_one_and_the_window_shows_it() {
    on_log_thread(async {
        let budget = Arc::new(ReceiptBudget::new(4_000));
        let options = || ReceiptOptions { budget: Arc::clone(&budget), are_stored: true };
        let (mut quiet, mut busy) =
            (open(&Sim::new(1), options()).await, open(&Sim::new(2), options()).await);
        append(&mut quiet, 0..5, NOW).await;
        let later = NOW.saturating_add(Duration::from_secs(10));
        assert_eq!(budget.window(later), RECEIPT_WINDOW);
        append(&mut busy, 0..100, NOW).await;
        assert_eq!(known(&quiet, later), ((0..5).collect(), 0));
        let (keys, first) = known(&busy, later);
        assert!(10 < keys.len() && keys == Vec::from_iter(first..100), "{keys:?}");
        assert!(budget.used_bytes() <= 4_000);
        assert_eq!(budget.window(later), Duration::from_secs(10));
        quiet.writer.abandon().await;
        busy.writer.abandon().await;
        drop((quiet.reader, busy.reader));
        assert_eq!(budget.used_bytes(), 0);
    });
}

fn range(producer: usize, serial: u8) -> NumberRange {
    let (producer, serial) = (ProducerId((producer as u128).to_le_bytes()), Serial([serial; 32]));
    NumberRange { first: RecordNumber { producer, serial }, last: serial }
}

async fn append_numbered(log: &mut Log, ranges: impl IntoIterator<Item = NumberRange>) {
    let (mut records, mut receipts) = (RecordBuffer::default(), EntryReceipts::default());
    records.push("", b"data");
    ranges.into_iter().for_each(|range| receipts.push_mark(&range));
    let payload = records.into_payload(receipts.as_bytes());
    let entry = Entry { kind: EntryKind::Records(1), term: 1, timestamp: NOW, payload };
    log.writer.append_durable([entry], &mut Vec::new()).await.unwrap();
}

fn mark(log: &Log, producer: usize) -> Option<u8> {
    log.reader.high_water_marks(&[range(producer, 0)]).first().map(|it| it.serial.0[0])
}

#[test]
fn high_water_marks_outlast_the_window_packing_and_restarts() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = open(&sim, stored()).await;
        append_numbered(&mut log, [range(1, 5), range(2, 7)]).await;
        append_numbered(&mut log, [range(1, 6)]).await;
        for day in 1..4 {
            let now = NOW.saturating_add(Duration::from_hours(24 * day));
            append(&mut log, 0..ENTRIES, now).await;
            known(&log, now.saturating_add(2 * RECEIPT_WINDOW));
            log.writer
                .trim(Trim { horizon: UnixMillis(0), bytes_max: None, hold: None, local: None })
                .await
                .unwrap();
            log.writer.mark_durable().await.unwrap();
            pack_all(log.reader.clone()).await.unwrap();
            log = restart(&sim, log, stored()).await;
            assert_eq!([1, 2, 3].map(|producer| mark(&log, producer)), [Some(6), Some(7), None]);
            assert_eq!(receipt_files(&sim).len(), 1);
        }
        assert_eq!(log.reader.high_water_marks(&[range(1, 7), range(2, 7)]), [range(2, 7).mark()]);
    });
}

#[test]
fn a_truncation_returns_to_the_earlier_high_water_mark() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = open(&sim, stored()).await;
        append_numbered(&mut log, [range(1, 5)]).await;
        append_numbered(&mut log, [range(1, 6), range(2, 7)]).await;
        append(&mut log, 0..ENTRIES, NOW).await;
        log.writer.truncate_suffix(1).await.unwrap();
        assert_eq!((mark(&log, 1), mark(&log, 2)), (Some(5), None));
        let log = restart(&sim, log, stored()).await;
        assert_eq!((mark(&log, 1), mark(&log, 2)), (Some(5), None));
    });
}

#[test]
fn the_producer_that_has_been_silent_longest_is_forgotten() {
    on_log_thread(async {
        let mut log = open(&Sim::new(1), stored()).await;
        for producer in [0, 1, 0] {
            append_numbered(&mut log, [range(producer, 1)]).await;
        }
        append_numbered(&mut log, (2..=PRODUCERS_MAX).map(|producer| range(producer, 1))).await;
        assert_eq!([0, 1, 2].map(|producer| mark(&log, producer)), [Some(1), None, Some(1)]);
    });
}

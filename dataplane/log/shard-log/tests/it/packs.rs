//! Tests what packs save, and that readers, retention and recovery notice no difference.

use std::time::Duration;

use model::{Offset, UnixMillis};
use planted::Bug;
use shard_log::bundle::BundleEntries;
use shard_log::{
    Entry, EntryKind, OpenMode, Opened, Options, PackError, PackMode, PackOutcome, Packer,
    ReadError, ReadRequest, Reader, RecordBuffer,
};
use storage::sim::{Faults, Random, Sim, SimStorage};

use crate::run::{
    LOG_ID, LogOperation, Run, UNLIMITED, directory, on_log_thread, open, pack_all, segment_path,
};

const SEGMENT_BYTES: u64 = 4 << 20;

fn text(number: u64) -> Vec<u8> {
    let json = format!(r#"{{"flight":{number},"origin":"EWR","delay":{}}}"#, number * 7_919 % 300);
    format!("{json:330}").into_bytes()
}

fn noise(number: u64) -> Vec<u8> {
    let mut random = Random::new(number);
    (0..330).map(|_| random.below(256) as u8).collect()
}

/// Returns a log whose first segment is sealed. Each entry has `count` records, and a later time than the previous one.
async fn filled(sim: &Sim, count: u64, data: fn(u64) -> Vec<u8>) -> Opened<SimStorage> {
    let options = Options {
        segment_bytes_min: SEGMENT_BYTES,
        segment_bytes_max: SEGMENT_BYTES,
        tail_bytes_max: 0,
        ..Options::standard()
    };
    let mode = OpenMode::Create(LOG_ID);
    let mut log = shard_log::open(sim.storage(), &directory(), mode, options).await.unwrap();
    fill_until(2, &mut log, count, data).await;
    log
}

/// Appends until a segment has begun.
async fn fill_until(
    segment: u64,
    log: &mut Opened<SimStorage>,
    count: u64,
    data: fn(u64) -> Vec<u8>,
) {
    while log.reader.first_segment_from(segment).is_none() {
        let first = log.reader.written_end().0;
        let mut records = RecordBuffer::default();
        (first..first + count).for_each(|number| records.push("", &data(number)));
        let (kind, timestamp) = (EntryKind::Records(count as u32), UnixMillis(1 + first));
        let entry = Entry { kind, term: 1, timestamp, payload: records.into() };
        log.writer.append(entry).await.unwrap();
    }
    log.writer.sync().await.unwrap();
}

async fn pack_first(reader: &Reader<SimStorage>) -> Result<PackOutcome, PackError> {
    pack_first_in(UNLIMITED, reader).await
}

async fn pack_first_in(
    mode: PackMode,
    reader: &Reader<SimStorage>,
) -> Result<PackOutcome, PackError> {
    let packer = Packer::new(reader, mode);
    let candidate = packer.candidate(UnixMillis(0)).unwrap();
    packer.pack(candidate, async |entries: BundleEntries| entries.encode()).await
}

async fn read(
    reader: &Reader<SimStorage>,
    from: u64,
    count: usize,
) -> Result<Vec<Vec<u8>>, ReadError> {
    let (from, end) = (Offset(from), reader.written_end());
    let request = ReadRequest { from, end, bytes_max: usize::MAX, records_max: count };
    let batches = reader.read(&request).await?;
    let records = batches.iter().flat_map(|batch| batch.records_from(from));
    Ok(records.take(count).map(|record| record.data.to_vec()).collect())
}

#[test]
fn a_pack_has_no_padding_and_compresses_text() {
    let kinds = [(1, text as fn(_) -> _, 10), (100, text, 10), (1, noise, 110)];
    for (count, data, percent_max) in kinds {
        on_log_thread(async {
            let sim = Sim::new(1);
            let log = filled(&sim, count, data).await;
            pack_all(log.reader.clone()).await.unwrap();
            let pack_bytes = sim.files(&directory())[&segment_path(1)].len() as u64;
            let data_bytes = (log.reader.written_end().0 - count) * 330;
            assert!(pack_bytes * 100 <= data_bytes * percent_max, "{pack_bytes} of {data_bytes}");
        });
    }
}

#[test]
fn large_entries_that_do_not_compress_are_only_sampled() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let log = filled(&sim, 100, noise).await;
        let (files, operations) = (sim.files(&directory()), sim.operations());
        assert_eq!(
            pack_first(&log.reader).await.unwrap(),
            PackOutcome::Skipped { file_bytes: SEGMENT_BYTES }
        );
        assert!(sim.operations() - operations <= 3, "the segment has four chunks");
        assert!(sim.files(&directory())[&segment_path(1)] == files[&segment_path(1)]);
        assert_eq!(Packer::new(&log.reader, UNLIMITED).candidate(UnixMillis(0)), None);
    });
}

#[test]
fn a_pack_that_exceeds_the_memory_budget_is_not_built() {
    on_log_thread(async {
        let log = filled(&Sim::new(1), 1, noise).await;
        let outcome = pack_first_in(PackMode::Write { bytes_max: 300 << 10 }, &log.reader).await;
        assert_eq!(outcome.unwrap(), PackOutcome::Skipped { file_bytes: SEGMENT_BYTES });
    });
}

fn segment_file_bytes(sim: &Sim) -> u64 {
    let files = sim.files(&directory()).into_iter();
    files.filter(|(path, _)| path.extension().is_some()).map(|(_, it)| it.len() as u64).sum()
}

#[test]
fn an_estimate_changes_no_file_and_predicts_the_sizes_of_the_pack() {
    let is_close = |found: u64, want: u64| found.abs_diff(want) <= want / 50;
    for (count, data) in [(1, text as fn(_) -> _), (100, text), (1, noise), (100, noise)] {
        on_log_thread(async {
            let sim = Sim::new(1);
            let log = filled(&sim, count, data).await;
            let record_bytes = log.reader.written_end().0 * 330;
            assert_eq!(log.reader.sizes().record_bytes, record_bytes);
            log.writer.close().await.unwrap();

            let log = open(&sim, OpenMode::Existing).await.unwrap();
            assert_eq!(log.reader.sizes().record_bytes, record_bytes, "from the mean size");
            let files = sim.files(&directory());
            pack_first_in(PackMode::Estimate, &log.reader).await.unwrap();
            assert!(sim.files(&directory()) == files);
            let estimate = log.reader.sizes();
            assert!(is_close(estimate.record_bytes, record_bytes), "{estimate:?}");
            assert_eq!(estimate.disk_bytes, segment_file_bytes(&sim));
            log.writer.close().await.unwrap();

            let log = open(&sim, OpenMode::Existing).await.unwrap();
            pack_first(&log.reader).await.unwrap();
            let packed = log.reader.sizes();
            assert!(is_close(packed.record_bytes, record_bytes), "{packed:?}");
            assert_eq!(
                (packed.disk_bytes, packed.reclaimable_bytes),
                (segment_file_bytes(&sim), 0)
            );
            let saved_bytes = estimate.disk_bytes - packed.disk_bytes;
            assert!(is_close(estimate.reclaimable_bytes, saved_bytes), "{estimate:?}, {packed:?}");
        });
    }
}

#[test]
fn records_entries_times_and_the_size_for_retention_stay_the_same() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = filled(&sim, 10, text).await;
        let (end, size_bytes) = (log.reader.written_end().0, log.reader.size_bytes());
        for step in ["unpacked", "packed", "reopened"] {
            match step {
                "packed" => pack_all(log.reader.clone()).await.unwrap(),
                "reopened" => {
                    log.writer.abandon().await;
                    log = open(&sim, OpenMode::Existing).await.unwrap();
                }
                _ => {}
            }
            assert_eq!(log.reader.size_bytes(), size_bytes, "{step}");
            for from in (0..end - 20).step_by(757) {
                let want: Vec<_> = (from..from + 20).map(text).collect();
                assert!(read(&log.reader, from, 20).await.unwrap() == want, "{step}: {from}");
                let at_time = log.reader.offset_at(UnixMillis(1 + from)).await.unwrap();
                assert_eq!(at_time, Offset(from.next_multiple_of(10)), "{step}");
                let entry = *log.reader.entries(1 + from / 10, 1).await.unwrap()[0].header();
                let first = from / 10 * 10;
                assert_eq!((entry.base_offset.0, entry.timestamp.0), (first, 1 + first), "{step}");
            }
        }
    });
}

#[test]
fn a_sequential_read_continues_while_its_segment_is_packed() {
    on_log_thread(async {
        let log = filled(&Sim::new(1), 10, text).await;
        let (mut from, end, mut ahead) = (Offset(0), log.reader.written_end(), None);
        while from < end {
            let request = ReadRequest { from, end, bytes_max: 1 << 20, records_max: usize::MAX };
            let batches = log.reader.read_sequentially(&request, &mut ahead).await.unwrap();
            assert!(from != Offset(0) || ahead.is_some());
            for record in batches.iter().flat_map(|batch| batch.records_from(request.from)) {
                assert!(record.offset == from && record.data == text(from.0), "{from}");
                from = from.advance(1);
            }
            pack_all(log.reader.clone()).await.unwrap();
        }
    });
}

#[test]
fn the_file_of_a_packed_segment_becomes_a_later_segment() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = filled(&sim, 100, text).await;
        pack_first(&log.reader).await.unwrap();
        sim.set_space(sim.used_bytes());
        fill_until(3, &mut log, 100, text).await;
        let end = log.reader.durable_end().0;
        sim.restart();
        let log = open(&sim, OpenMode::Existing).await.unwrap();
        assert!(read(&log.reader, 0, usize::MAX).await.unwrap().into_iter().eq((0..end).map(text)));
    });
}

/// Packs the first segment during its scan, and fills the segment that could get its file.
async fn scan_slowly() -> Result<(), ReadError> {
    let mut log = filled(&Sim::new(1), 100, text).await;
    let (reader, mut is_first) = (log.reader.clone(), true);
    let pace = async |_| {
        if std::mem::take(&mut is_first) {
            pack_first(&log.reader).await.unwrap();
            fill_until(4, &mut log, 100, text).await;
        }
    };
    reader.verify_segment(1, pace).await
}

#[test]
fn a_file_that_is_being_read_is_not_used_again() {
    on_log_thread(scan_slowly()).unwrap();
}

#[test]
fn a_full_disk_leaves_the_segment_and_no_other_file() {
    for writes_need_space in [false, true] {
        on_log_thread(async {
            let sim = Sim::new(1);
            filled(&sim, 10, text).await.writer.close().await.unwrap();
            let log = open(&sim, OpenMode::Existing).await.unwrap();
            let files = sim.files(&directory());
            sim.set_faults(Faults { writes_need_space, ..Faults::default() });
            let mut space_bytes = sim.used_bytes();
            sim.set_space(space_bytes);
            while let Err(error) = pack_first(&log.reader).await {
                assert!(
                    matches!(&error, PackError::Io { source, .. } if shard_log::is_full(source))
                );
                assert!(sim.files(&directory()) == files);
                space_bytes += 16 << 10;
                sim.set_space(space_bytes);
            }
            assert!(sim.used_bytes() < space_bytes - SEGMENT_BYTES / 2);
        });
    }
}

#[test]
fn a_damaged_segment_is_kept_and_damage_in_a_pack_is_reported() {
    for is_packed in [false, true] {
        on_log_thread(async {
            let sim = Sim::new(1);
            let log = filled(&sim, 10, text).await;
            if is_packed {
                pack_all(log.reader.clone()).await.unwrap();
            }
            sim.flip_bit(&segment_path(1), 4_200);
            if !is_packed {
                let files = sim.files(&directory());
                let error = pack_first(&log.reader).await.unwrap_err();
                assert!(matches!(error, PackError::Read(ReadError::Corrupt(_))), "{error}");
                assert!(sim.files(&directory()) == files);
            }
            assert_eq!(Packer::new(&log.reader, UNLIMITED).candidate(UnixMillis(0)), None);
            let read_error = read(&log.reader, 0, 1).await.unwrap_err();
            for error in [read_error, log.reader.verify_segment(1, async |_| {}).await.unwrap_err()]
            {
                assert!(error.to_string().contains("1.segment: corrupt at byte 4096: checksum"));
            }
            assert_eq!(read(&log.reader, 5_000, 1).await.unwrap(), [text(5_000)]);
        });
    }
}

#[test]
fn a_log_continues_after_a_pack_once_the_loss_of_later_segments_is_accepted() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let log = filled(&sim, 10, text).await;
        let end = log.reader.written_end().0 - 10;
        pack_all(log.reader.clone()).await.unwrap();
        log.writer.close().await.unwrap();
        sim.lose(&segment_path(2));
        assert!(open(&sim, OpenMode::Existing).await.is_err());
        sim.lose(&directory().join("witness"));
        for _ in 0..2 {
            let log = open(&sim, OpenMode::Existing).await.unwrap();
            assert_eq!(log.reader.durable_end(), Offset(end));
            assert_eq!(read(&log.reader, end - 1, 9).await.unwrap(), [text(end - 1)]);
            log.writer.close().await.unwrap();
        }
    });
}

#[test]
fn a_truncated_pack_can_be_replaced_by_its_segment_from_a_backup() {
    on_log_thread(async {
        let mut run = Run::new(1, Faults::default()).await;
        assert!(run.step(&LogOperation::AppendDurable(vec![3_000; 5])).await);
        let backup = run.sim.files(&directory())[&segment_path(1)].clone();
        for step in [LogOperation::Pack, LogOperation::Truncate(3), LogOperation::Append(vec![9])] {
            assert!(run.step(&step).await);
        }
        run.sim.replace(&segment_path(1), &backup);
        assert!(run.step(&LogOperation::Reopen).await);
    });
}

#[test]
fn an_idle_log_keeps_little_more_than_its_records_and_grows_again_in_steps() {
    for (data, percent_max) in [(text as fn(_) -> _, 10), (noise, 115)] {
        on_log_thread(async {
            let sim = Sim::new(1);
            filled(&sim, 100, data).await.writer.close().await.unwrap();
            let idle_before_seal = Some(Duration::from_secs(600));
            let options =
                Options { segment_bytes_min: 16 << 10, idle_before_seal, ..Options::standard() };
            let log =
                shard_log::open(sim.storage(), &directory(), OpenMode::Existing, options).await;
            let Opened { mut writer, reader, .. } = log.unwrap();
            assert_eq!(writer.idle_work_delay(), idle_before_seal);
            writer.do_idle_work().await.unwrap();
            assert_eq!(writer.idle_work_delay(), None);
            pack_all(reader.clone()).await.unwrap();
            let (end, used_bytes) = (reader.written_end().0, sim.used_bytes());
            assert!(used_bytes * 100 <= end * 330 * percent_max, "{used_bytes} for {end} records");
            assert!(read(&reader, 0, usize::MAX).await.unwrap().into_iter().eq((0..end).map(data)));
            for _ in 0..4 {
                writer.append_hard_state(b"vote").await.unwrap();
            }
            assert_eq!(sim.used_bytes() - used_bytes, 128 << 10);
        });
    }
}

/// Lets `operation` meet a pack that has run for `delay` steps, and cuts the power `crash_after` operations later. Returns
/// false if there were fewer operations.
async fn interrupt_pack(operation: &LogOperation, delay: u32, crash_after: u64) -> bool {
    use LogOperation::{AppendDurable, Image, Pack, Read, StartPack, Trim, Wait};
    let mut run = Run::new(crash_after, Faults::default()).await;
    // Trimming needs an image of the entries, and truncation must not have one.
    let image = if let Trim(_) = operation { Image } else { Read };
    for step in [AppendDurable(vec![900; 7]), image, AppendDurable(vec![900; 4]), Read] {
        assert!(run.step(&step).await);
    }
    run.sim.crash_at(run.sim.operations() + crash_after);
    for step in [StartPack, Wait(delay), operation.clone(), Pack, Read] {
        if !run.step(&step).await {
            break;
        }
    }
    let is_crashed = run.sim.is_crashed();
    run.recover().await;
    is_crashed
}

fn interrupt_packs() {
    use LogOperation::{AppendDurable, Read, Reopen, Trim, Truncate};
    let stride = if std::env::var_os("LEAT_TEST_LONG").is_some() { 1 } else { 8 };
    for operation in [Trim(1), Truncate(9), Reopen, Read, AppendDurable(vec![900; 20])] {
        for delay in 0..12 {
            let mut crash_after = u64::from(delay) % stride;
            while on_log_thread(interrupt_pack(&operation, delay, crash_after)) {
                crash_after += stride;
            }
            assert!(10 < crash_after, "{crash_after} operations");
        }
    }
}

#[test]
fn a_power_failure_during_packing_loses_nothing() {
    interrupt_packs();
}

#[test]
#[cfg(debug_assertions)]
fn the_planted_bugs_of_packs_are_found() {
    for bug in [Bug::RenameBeforeSync, Bug::KeepPositions, Bug::PackTrimmedSegment] {
        planted::begin_simulation(Some(bug));
        assert!(std::panic::catch_unwind(interrupt_packs).is_err(), "{bug:?}");
    }
    planted::begin_simulation(Some(Bug::RecycleScannedFile));
    assert!(on_log_thread(scan_slowly()).is_err());
}

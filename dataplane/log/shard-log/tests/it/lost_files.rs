//! Tests files that were removed, shortened or replaced while the log was closed, and files of later formats.

use model::Offset;
use proptest::prelude::*;
use proptest::sample::Index;
use shard_log::format::decode_batch;
use shard_log::{OpenMode, ReadRequest};
use storage::sim::{Faults, Sim};

use crate::model_test::steps;
use crate::run::{LogOperation, Run, directory, on_log_thread, open, segment_path};

async fn close(run: &mut Run) {
    run.log.take().unwrap().writer.close().await.unwrap();
}

/// Returns a log with the records 0 to 2 in segment 1, and 3 and 4 in segment 2.
async fn two_segments() -> Run {
    let mut run = Run::new(7, Faults::default()).await;
    for _ in 0..5 {
        assert!(run.step(&LogOperation::AppendDurable(vec![3_000])).await);
    }
    run
}

/// Returns the error of opening the log, which must not change any file.
async fn refusal(sim: &Sim) -> String {
    let before = sim.files(&directory());
    let error = open(sim, OpenMode::Existing).await.err().unwrap().to_string();
    assert!(sim.files(&directory()) == before, "files changed: {error}");
    error
}

#[test]
fn a_log_without_its_newest_records_is_refused_until_the_witness_is_deleted() {
    for (length, problem, end) in [
        (None, "is missing or empty", 3),
        (Some(0), "is missing or empty", 3),
        (Some(8_192), "was shortened from 16384 to 8192 bytes", 4),
    ] {
        on_log_thread(async {
            let mut run = two_segments().await;
            close(&mut run).await;
            let newest = segment_path(2);
            match length {
                Some(length) => {
                    run.sim.replace(&newest, &run.sim.files(&directory())[&newest][..length])
                }
                None => run.sim.lose(&newest),
            }
            let want = format!(
                "{}: the newest segment {problem}: the log ends at offset {end}, and had reached at least \
                 offset 5; restore this file, or continue with the remaining records after `leat repair`",
                newest.display()
            );
            assert_eq!(refusal(&run.sim).await, want);
            run.sim.lose(&directory().join("witness"));
            let log = open(&run.sim, OpenMode::Existing).await.unwrap();
            assert_eq!(log.reader.durable_end(), Offset(end));
        });
    }
}

#[test]
fn a_missing_newest_segment_is_also_refused_after_a_crash() {
    on_log_thread(async {
        let run = two_segments().await;
        run.sim.restart();
        run.sim.lose(&segment_path(2));
        assert!(refusal(&run.sim).await.contains("2.segment: the newest segment is missing"));
    });
}

#[test]
fn a_log_that_had_no_witness_gets_one_when_it_is_opened() {
    on_log_thread(async {
        let mut run = two_segments().await;
        close(&mut run).await;
        run.sim.lose(&directory().join("witness"));
        run.recover().await;
        run.sim.restart();
        run.sim.lose(&segment_path(2));
        assert!(refusal(&run.sim).await.contains("2.segment: the newest segment is missing"));
    });
}

#[test]
fn a_missing_oldest_segment_is_reported_once_with_its_records() {
    on_log_thread(async {
        let mut run = two_segments().await;
        close(&mut run).await;
        run.sim.lose(&segment_path(1));
        let log = open(&run.sim, OpenMode::Existing).await.unwrap();
        let lost = log.recovered.lost.unwrap();
        assert_eq!((lost.path, lost.offsets), (segment_path(1), Offset(0)..Offset(3)));
        run.recover().await;
    });
}

#[test]
fn data_of_an_unknown_format_is_refused_and_kept() {
    // Another magic number or batch kind: in the head of a new segment, and in a batch after the last known one.
    for (number, position, field) in [(3, 0, 3), (3, 0, 16), (2, 12_288, 3), (2, 12_288, 16)] {
        on_log_thread(async {
            let run = two_segments().await;
            run.sim.restart();
            let mut content = run.sim.files(&directory())[&segment_path(2)].clone();
            content.copy_within(..4_096, position);
            content[position + field] = b'9';
            run.sim.replace(&segment_path(number), &content);
            let error = refusal(&run.sim).await;
            let want = format!("{number}.segment: corrupt at byte {position}: unknown format");
            assert!(error.contains(&want), "{error}");
        });
    }
}

#[test]
fn an_intact_batch_of_a_later_format_is_not_reported_as_damage() {
    // An unknown batch kind in a head and after the last known batch, and a head with an unknown payload.
    for (position, field) in [(0, 16), (12_288, 16), (0, 80)] {
        on_log_thread(async {
            let run = two_segments().await;
            run.sim.restart();
            let mut content = run.sim.files(&directory())[&segment_path(2)].clone();
            content.copy_within(..4_096, position);
            let batch = &mut content[position..];
            let length = decode_batch(batch).unwrap().length as usize;
            batch[field] = 99;
            let checksum = crc_fast::crc32_iscsi(&batch[8..length]);
            batch[4..8].copy_from_slice(&checksum.to_le_bytes());
            run.sim.replace(&segment_path(2), &content);
            let want = format!(
                "{}: a later version of Leat wrote the data at byte {position}; run that version again",
                segment_path(2).display()
            );
            assert_eq!(refusal(&run.sim).await, want);
        });
    }
}

#[derive(Clone, Debug)]
enum Loss {
    Removed,
    Emptied,
    Shortened(Index),
    OlderCopy(Index),
}

fn losses() -> impl Strategy<Value = Loss> {
    prop_oneof![
        2 => Just(Loss::Removed),
        1 => Just(Loss::Emptied),
        3 => any::<Index>().prop_map(Loss::Shortened),
        4 => any::<Index>().prop_map(Loss::OlderCopy),
    ]
}

/// Opens the log and reads it. Returns the offsets of its records, or the report of a loss.
async fn read_all(sim: &Sim) -> Result<Vec<u64>, String> {
    let log = open(sim, OpenMode::Existing).await.map_err(|error| error.to_string())?;
    if let Some(lost) = log.recovered.lost {
        return Err(lost.path.display().to_string());
    }
    let (mut from, end) = (log.reader.start_offset(), log.reader.durable_end());
    let mut offsets = Vec::new();
    while from < end {
        let request = ReadRequest { from, end, bytes_max: 1 << 30, records_max: usize::MAX };
        let batches = log.reader.read(&request).await.map_err(|error| error.to_string())?;
        offsets.extend(batches.iter().flat_map(|it| it.records_from(from)).map(|it| it.offset.0));
        from = batches.last().unwrap().header().end_offset();
    }
    Ok(offsets)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(600))]

    #[test]
    fn the_loss_of_any_file_leaves_all_records_or_is_reported_with_its_name(
        steps in steps(),
        file: Index,
        loss in losses(),
    ) {
        on_log_thread(async {
            let mut run = Run::new(1, Faults::default()).await;
            let mut backups = Vec::new();
            for step in &steps {
                prop_assert!(run.step(step).await);
                backups.push(run.sim.files(&directory()));
            }
            let reader = &run.log.as_ref().unwrap().reader;
            let all: Vec<u64> = (reader.start_offset().0..reader.written_end().0).collect();
            close(&mut run).await;
            let last = run.sim.files(&directory());
            let (path, content) = last.iter().nth(file.index(last.len())).unwrap();
            match loss {
                Loss::Removed => run.sim.lose(path),
                Loss::Emptied => run.sim.replace(path, &[]),
                Loss::Shortened(at) => run.sim.replace(path, &content[..at.index(content.len())]),
                Loss::OlderCopy(at) => {
                    let copies: Vec<_> = backups.iter().filter_map(|it| it.get(path)).collect();
                    run.sim.replace(path, if copies.is_empty() { content } else { copies[at.index(copies.len())] });
                }
            }
            match read_all(&run.sim).await {
                Ok(offsets) => prop_assert_eq!(offsets, all),
                // An older witness describes segments that have expired since.
                Err(report) if path.ends_with("witness") => {
                    // A replica is refused until an administrator deletes the witness.
                    if report.contains("replica") {
                        prop_assert_eq!(read_all(&run.sim).await, Err(report));
                        run.sim.lose(path);
                    }
                    prop_assert_eq!(read_all(&run.sim).await, Ok(all));
                }
                Err(report) => prop_assert!(report.contains(path.to_str().unwrap()), "{report}"),
            }
            Ok(())
        })?;
    }
}

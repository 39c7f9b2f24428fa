//! Tests what only a log with a journal does. The model tests and those of salvage run with a journal too.

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use model::{Offset, UnixMillis};
use shard_log::{
    Entry, EntryKind, Journal, LogId, OpenError, OpenMode, Opened, Options, RecordBuffer,
};
use storage::BLOCK_BYTES;
use storage::sim::{Faults, Sim, SimStorage};
use tokio::time::sleep;

use crate::run::{
    LOG_ID, LogOperation, Run, directory, on_log_thread, open_with, options, segment_path,
    start_journal,
};
use crate::salvage::{salvage, survey};

type Log = Opened<SimStorage>;

const JOURNAL: &str = "/data/journal";
/// Longer than the journal waits with its durable mark, or after a failure.
const PAUSE: Duration = Duration::from_secs(2);

fn other_directory(number: u64) -> PathBuf {
    format!("/data/other-{number}").into()
}

async fn open_other(sim: &Sim, journal: &Journal, number: u64) -> Log {
    let options = Options { journal: Some(journal.clone()), ..options() };
    let mode = OpenMode::Create(LogId(number));
    shard_log::open(sim.storage(), &other_directory(number), mode, options).await.unwrap()
}

fn entry(data: &[u8]) -> Entry {
    let mut records = RecordBuffer::default();
    records.push("key", data);
    Entry {
        kind: EntryKind::Records(1),
        term: 1,
        timestamp: UnixMillis(0),
        payload: records.into(),
    }
}

async fn commit(log: &mut Log, data: &[u8]) {
    log.writer.append_durable([entry(data)], &mut Vec::new()).await.unwrap();
}

fn attached_logs(journal: &Journal) -> u64 {
    journal.statistics().attached_logs.load(Ordering::Relaxed)
}

/// A log with ten records, of which only the first is in its segment.
async fn attached() -> Run {
    let mut run = Run::start(1, Faults::default(), true).await;
    for _ in 0..10 {
        assert!(run.step(&LogOperation::AppendDurable(vec![10])).await);
    }
    sleep(PAUSE).await;
    run
}

async fn open_again(sim: &Sim) -> Result<Log, OpenError> {
    sim.restart();
    open_with(sim, Some(start_journal(sim)), OpenMode::Existing).await
}

#[test]
fn the_commits_of_many_logs_share_a_flush_and_their_blocks() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let journal = start_journal(&sim);
        let mut logs = join_all((0..50).map(|number| open_other(&sim, &journal, number))).await;
        for _ in 0..20 {
            join_all(logs.iter_mut().map(|log| commit(log, b"small"))).await;
        }
        let statistics = journal.statistics();
        let [commits, flushes] =
            [&statistics.commits, &statistics.flushes].map(|it| it.load(Ordering::Relaxed));
        assert!(commits == 50 * 19 && flushes <= 2 * 19, "{commits} commits in {flushes} flushes");
        for log in logs {
            let reader = log.reader.clone();
            log.writer.close().await.unwrap();
            // The head, the first commit, one bundle and the mark.
            assert_eq!(reader.size_bytes(), 4 * BLOCK_BYTES as u64);
        }
        sleep(PAUSE).await;
        assert_eq!(attached_logs(&journal), 0);
    });
}

#[test]
fn a_log_that_is_not_open_keeps_its_entries_while_the_journal_stays_small() {
    on_log_thread(async {
        let mut run = attached().await;
        run.sim.restart();
        let journal = start_journal(&run.sim);
        let mut busy = open_other(&run.sim, &journal, 1).await;
        for _ in 0..500 {
            commit(&mut busy, &[7; 100]).await;
            let bytes: usize = run.sim.files(Path::new(JOURNAL)).values().map(Vec::len).sum();
            assert!(bytes <= 84 << 10, "{bytes}");
        }
        run.recover().await;
    });
}

#[test]
fn a_log_is_refused_while_its_journal_is_damaged_and_salvage_saves_the_rest() {
    on_log_thread(async {
        let run = attached().await;
        run.sim.restart();
        let mut saved = Vec::new();
        for (path, content) in run.sim.files(Path::new(JOURNAL)) {
            for damaged in (0..content.len()).step_by(BLOCK_BYTES).map(Some).chain([None]) {
                let sim = run.sim.snapshot();
                damaged.map_or_else(|| sim.lose(&path), |at| sim.flip_bit(&path, at + 20));
                let (files, survey) = (sim.files(&directory()), survey(&sim).await.unwrap());
                match open_again(&sim.snapshot()).await {
                    Ok(log) => assert_eq!(
                        (log.reader.durable_end(), &survey.damage[..]),
                        (Offset(10), &[][..])
                    ),
                    Err(OpenError::JournalLost { .. }) => {
                        assert!(!survey.damage.is_empty() && sim.files(&directory()) == files);
                        let (records, end, _) = salvage(&sim, &survey).await;
                        assert!(
                            Offset(10) <= end,
                            "{path:?} {damaged:?}: {end} is given out again"
                        );
                        saved.push(records.len());
                    }
                    Err(error) => panic!("{error}"),
                }
            }
        }
        // A flush has one record, or a copy of all earlier ones.
        assert!(saved.contains(&9) && saved.contains(&1), "{saved:?}");
    });
}

#[test]
fn a_log_with_a_durable_mark_needs_no_journal() {
    on_log_thread(async {
        let mut run = attached().await;
        assert!(run.step(&LogOperation::Idle).await);
        run.sim.restart();
        run.sim.files(Path::new(JOURNAL)).keys().for_each(|path| run.sim.lose(path));
        run.recover().await;
    });
}

#[test]
fn a_lost_witness_loses_no_entry_and_accepts_the_loss_of_the_journal() {
    on_log_thread(async {
        let run = attached().await;
        run.sim.restart();
        run.sim.lose(&directory().join("witness"));
        assert_eq!(open_again(&run.sim.snapshot()).await.unwrap().reader.durable_end(), Offset(10));
        run.sim.files(Path::new(JOURNAL)).keys().for_each(|path| run.sim.lose(path));
        assert_eq!(open_again(&run.sim).await.unwrap().reader.durable_end(), Offset(1));
    });
}

#[test]
fn the_journal_reveals_a_damaged_write_back() {
    on_log_thread(async {
        let mut run = attached().await;
        run.log.as_mut().unwrap().writer.snapshot().await.unwrap();
        sleep(PAUSE).await;
        run.sim.flip_bit(&segment_path(1), 2 * BLOCK_BYTES + 100);
        let error = open_again(&run.sim).await.err().unwrap().to_string();
        assert!(error.contains("the journal proves that they were durable"), "{error}");
        assert!(!survey(&run.sim).await.unwrap().damage.is_empty());
    });
}

#[test]
fn a_new_log_in_the_same_directory_gets_no_entries_of_the_old_one() {
    on_log_thread(async {
        let run = attached().await;
        run.sim.restart();
        run.sim.files(&directory()).keys().for_each(|path| run.sim.lose(path));
        let journal = start_journal(&run.sim);
        let mut log =
            open_with(&run.sim, Some(journal.clone()), OpenMode::Create(LOG_ID)).await.unwrap();
        commit(&mut log, b"new").await;
        sleep(PAUSE).await;
        assert_eq!(attached_logs(&journal), 0);
        assert_eq!(open_again(&run.sim).await.unwrap().reader.durable_end(), Offset(1));
    });
}

#[test]
fn logs_commit_by_themselves_while_the_journal_has_no_space() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let journal = start_journal(&sim);
        // Room for the log's segment and its witness.
        sim.set_space(260 << 10);
        let large =
            Options { journal: Some(journal.clone()), segment_bytes_min: 256 << 10, ..options() };
        let mut log = shard_log::open(sim.storage(), &directory(), OpenMode::Create(LOG_ID), large)
            .await
            .unwrap();
        for _ in 0..30 {
            commit(&mut log, b"small").await;
        }
        assert!(0 < journal.statistics().refused_commits.load(Ordering::Relaxed));
        assert_eq!(attached_logs(&journal), 0);
        sim.set_space(u64::MAX);
        sleep(PAUSE).await;
        commit(&mut log, b"small").await;
        assert_eq!(attached_logs(&journal), 1);
        assert_eq!(open_again(&sim).await.unwrap().reader.durable_end(), Offset(31));
    });
}

#[test]
fn a_log_detaches_from_a_journal_that_has_failed() {
    on_log_thread(async {
        let mut run = attached().await;
        run.journal.as_ref().unwrap().close().await;
        assert!(run.step(&LogOperation::AppendDurable(vec![10])).await);
        run.sim.files(Path::new(JOURNAL)).keys().for_each(|path| run.sim.lose(path));
        run.recover().await;
    });
}

/// A replica repeats the first entry of a torn write byte for byte, so the old second one would continue the log.
#[test]
fn the_remains_of_a_torn_write_do_not_pass_for_a_write_back() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let large =
            |journal| Options { journal: Some(journal), segment_bytes_min: 256 << 10, ..options() };
        let open = |mode| {
            shard_log::open(sim.storage(), Path::new("/data/log"), mode, large(start_journal(&sim)))
        };
        let mut log = open(OpenMode::Create(LOG_ID)).await.unwrap();
        let entries = [entry(b"first"), entry(&[7; 40_000])];
        log.writer.append_durable(entries, &mut Vec::new()).await.unwrap();
        sim.restart();
        sim.flip_bit(&segment_path(1), BLOCK_BYTES + 100);
        let mut log = open(OpenMode::Existing).await.unwrap();
        for data in [&b"first"[..], b"second", b"third"] {
            commit(&mut log, data).await;
        }
        sim.restart();
        assert_eq!(open(OpenMode::Existing).await.unwrap().reader.durable_end(), Offset(3));
    });
}

fn is_in_journal(sim: &Sim, data: &[u8]) -> bool {
    let files = sim.files(Path::new(JOURNAL));
    files.values().any(|file| file.windows(data.len()).any(|it| it == data))
}

#[test]
fn records_leave_the_journal_after_a_deletion_after_some_time_and_at_a_stop() {
    on_log_thread(async {
        let mut run = attached().await;
        let (sim, journal) = (run.sim.clone(), run.journal.clone().unwrap());
        // With many commits, recycled files have them too.
        for (number, (commits, event)) in
            (1..).zip([(3, "delete"), (99, "delete"), (3, "wait"), (3, "stop")])
        {
            let mut log = open_other(&sim, &journal, number).await;
            for _ in 0..commits {
                commit(&mut log, b"personal data").await;
            }
            log.writer.close().await.unwrap();
            assert!(is_in_journal(&sim, b"personal data"));
            match event {
                "delete" => journal.forget(&other_directory(number)).await,
                "wait" => sleep(Duration::from_mins(30)).await,
                _ => journal.close().await,
            }
            sleep(2 * PAUSE).await;
            assert!(!is_in_journal(&sim, b"personal data"), "{commits} commits, {event}");
            assert_eq!(open_again(&sim.snapshot()).await.unwrap().reader.durable_end(), Offset(10));
        }
        run.recover().await;
    });
}

#[test]
fn other_logs_lose_nothing_by_a_power_failure_at_any_operation_of_an_erasure() {
    let crashes_at = async |operation| {
        let mut run = attached().await;
        run.sim.crash_at(run.sim.operations() + operation);
        run.journal.as_ref().unwrap().forget(&other_directory(1)).await;
        sleep(2 * PAUSE).await;
        let is_crashed = run.sim.is_crashed();
        run.recover().await;
        is_crashed
    };
    let operations = (0..).take_while(|operation| on_log_thread(crashes_at(*operation))).count();
    assert!(10 < operations, "{operations}");
}

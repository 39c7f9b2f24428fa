//! Tests what only replicas do: terms, reads by index, and resets.

use model::{Offset, UnixMillis};
use shard_log::{
    Entry, EntryKind, FirstHead, OpenError, OpenMode, Opened, Options, Payload, Position, Reader,
    RecordBuffer,
};
use storage::sim::{Sim, SimStorage};

use crate::run::{LOG_ID, directory, on_log_thread, open, options, segment_path};

async fn create(sim: &Sim, options: Options) -> Opened<SimStorage> {
    let head = FirstHead {
        hard_state: b"vote".to_vec(),
        image: b"first".to_vec(),
        ..FirstHead::default()
    };
    let mode = OpenMode::Create(LOG_ID);
    shard_log::open_with(sim.storage(), &directory(), mode, options, head).await.unwrap()
}

/// Appends an entry for each term: a command in odd terms, and a record in even ones.
async fn append(log: &mut Opened<SimStorage>, terms: &[u64]) {
    let entries = terms.iter().map(|&term| {
        let mut records = RecordBuffer::default();
        records.push("key", b"data");
        let (kind, payload) = match term % 2 {
            0 => (EntryKind::Records(1), records.into()),
            _ => (EntryKind::Command, Payload::concat(&[b"command"])),
        };
        Entry { kind, term, timestamp: UnixMillis(term), payload }
    });
    log.writer.append_durable(entries, &mut Vec::new()).await.unwrap();
}

async fn reopen(sim: &Sim, log: Opened<SimStorage>) -> Opened<SimStorage> {
    log.writer.abandon().await;
    sim.restart();
    open(sim, OpenMode::Existing).await.unwrap()
}

/// Checks the terms of all entries, in memory and in the entries themselves.
async fn check_terms(reader: &Reader<SimStorage>, want: &[u64]) {
    let base = reader.base();
    assert_eq!(reader.term(base.index), Some(base.term));
    assert_eq!(base.index.checked_sub(1).and_then(|index| reader.term(index)), None);
    for (index, term) in (base.index + 1..).zip(want) {
        assert_eq!(reader.term(index), Some(*term), "entry {index}");
        let entries = reader.entries(index, 8 << 10).await.unwrap();
        assert!((1..=2).contains(&entries.len()));
        let found = entries.iter().map(|entry| entry.header().index);
        assert!(found.eq((index..).take(entries.len())), "from entry {index}");
        assert_eq!(entries[0].header().term, *term);
    }
    let next = base.index + 1 + want.len() as u64;
    assert_eq!(reader.term(next), None);
    assert!(reader.entries(next, 1).await.unwrap().is_empty());
}

#[test]
fn terms_and_entries_are_found_after_any_truncation_and_a_restart() {
    let terms = [1, 1, 2, 2, 2, 2, 2, 2, 2, 5, 6, 7, 7, 8, 8, 8, 8, 8];
    for kept in 0..=terms.len() {
        on_log_thread(async {
            let sim = Sim::new(kept as u64);
            let mut log = create(&sim, options()).await;
            append(&mut log, &terms).await;
            log.writer.append_hard_state(b"later vote").await.unwrap();
            check_terms(&log.reader, &terms).await;
            log.writer.truncate_suffix(kept as u64).await.unwrap();
            append(&mut log, &[9, 10]).await;
            let want = [&terms[..kept], &[9, 10]].concat();
            check_terms(&log.reader, &want).await;
            let log = reopen(&sim, log).await;
            check_terms(&log.reader, &want).await;
            assert_eq!(log.recovered.hard_state, b"later vote");
            assert_eq!(log.recovered.entries.len(), want.len());
        });
    }
}

#[test]
fn more_terms_than_a_head_can_list_start_further_segments() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = create(&sim, Options { segment_bytes_min: 2 << 20, ..options() }).await;
        let terms: Vec<u64> = (1..=300).collect();
        append(&mut log, &terms).await;
        check_terms(&reopen(&sim, log).await.reader, &terms).await;
    });
}

const BASE: Position =
    Position { index: 100, term: 4, offset: Offset(700), timestamp: UnixMillis(50) };

#[test]
fn a_reset_is_atomic_whenever_the_power_fails() {
    let mut resets = 0;
    for (seed, crash_after) in (0..4).flat_map(|seed| (0..40).map(move |after| (seed, after))) {
        on_log_thread(async {
            let sim = Sim::new(seed);
            let mut log = create(&sim, options()).await;
            append(&mut log, &[2; 9]).await;
            sim.crash_at(sim.operations() + crash_after);
            let is_reset = log.writer.reset(BASE, 102, b"later".to_vec()).await.is_ok();
            let log = reopen(&sim, log).await;
            assert_eq!(log.recovered.hard_state, b"vote");
            if log.recovered.image == b"first" {
                assert!(!is_reset);
                check_terms(&log.reader, &[2; 9]).await;
            } else {
                resets += 1;
                assert_eq!((log.reader.base(), log.recovered.applied), (BASE, BASE));
                check_terms(&log.reader, &[]).await;
            }
        });
    }
    assert!((1..160).contains(&resets), "{resets} resets");
}

#[test]
fn commands_that_the_image_of_a_reset_includes_are_not_replayed() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = create(&sim, options()).await;
        log.writer.reset(BASE, 102, b"later".to_vec()).await.unwrap();
        append(&mut log, &[4, 5, 5, 6, 6, 6, 6, 6, 6, 6]).await;
        let log = reopen(&sim, log).await;
        let applied = Position { index: 102, term: 5, offset: Offset(701), ..BASE };
        assert_eq!(log.recovered.applied, applied);
        let commands: Vec<u64> = log.recovered.commands.iter().map(|it| it.index).collect();
        assert_eq!(commands, [103]);
        assert_eq!(log.recovered.entries.len(), 8);
    });
}

#[test]
fn trimming_stops_at_its_limit() {
    on_log_thread(async {
        let sim = Sim::new(1);
        let mut log = create(&sim, options()).await;
        log.writer.set_image(20, Vec::new());
        append(&mut log, &[2; 20]).await;
        log.writer.set_trim_limit(7);
        log.writer.trim_before(UnixMillis(99)).await.unwrap();
        assert!((1..=7).contains(&log.reader.base().index));
    });
}

#[test]
fn a_replica_without_its_oldest_segment_is_refused_each_time() {
    // The segment has records, or only commands that no image includes.
    for (term, image_index) in [(2, 9), (1, 0)] {
        on_log_thread(async {
            let sim = Sim::new(1);
            let mut log = create(&sim, options()).await;
            log.writer.set_image(image_index, Vec::new());
            append(&mut log, &[term; 9]).await;
            log.writer.close().await.unwrap();
            sim.lose(&segment_path(1));
            for _ in 0..2 {
                let opened = open(&sim, OpenMode::Existing).await;
                assert!(matches!(opened, Err(OpenError::StartLost { .. })), "term {term}");
            }
        });
    }
}

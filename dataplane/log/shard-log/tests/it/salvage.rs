//! Tests that a survey tells damage from the remains of a crash, and that salvage saves exactly the undamaged records.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use model::Offset;
use proptest::prelude::*;
use proptest::sample::Index;
use shard_log::format::{BatchKind, padded};
use shard_log::{
    Batch, JournalContent, OpenError, OpenMode, Options, ReadRequest, SalvagePlan, Survey, bundle,
    plain_bundle,
};
use storage::BLOCK_BYTES;
use storage::sim::{Faults, Sim};

use crate::model_test::steps;
use crate::run::{
    DATA_DIR, LogOperation, Run, UNLIMITED, directory, on_log_thread, options, segment_path,
    start_journal,
};

/// The data by the offset.
type Records = BTreeMap<u64, Vec<u8>>;
type Files = BTreeMap<PathBuf, Vec<u8>>;

#[derive(Clone, Debug)]
enum Damage {
    FlipBit,
    Overwrite {
        bytes: usize,
        with: u8,
    },
    /// The disk writes this block of the same file to the wrong place.
    Misdirect(Index),
    Shorten,
    Lose,
}

/// Each has a file and a position.
fn damages() -> impl Strategy<Value = Vec<(Damage, Index, Index)>> {
    let with = prop_oneof![Just(0), any::<u8>()];
    let damage = prop_oneof![
        4 => Just(Damage::FlipBit),
        4 => (1..10_000_usize, with).prop_map(|(bytes, with)| Damage::Overwrite { bytes, with }),
        2 => any::<Index>().prop_map(Damage::Misdirect),
        1 => Just(Damage::Shorten),
        1 => Just(Damage::Lose),
    ];
    prop::collection::vec((damage, any::<Index>(), any::<Index>()), 1..6)
}

fn inflict(sim: &Sim, (damage, file, position): &(Damage, Index, Index)) {
    let files = Vec::from_iter(sim.files(&directory()).into_iter().filter(|it| !it.1.is_empty()));
    let Some((path, mut content)) = files.get(file.index(files.len().max(1))).cloned() else {
        return;
    };
    // Most of a file is padding, so half of the damage hits the first bytes of a block.
    let at = position.index(2 * content.len());
    let at = at
        .checked_sub(content.len())
        .map_or(at, |at| at - at % BLOCK_BYTES + at % 90 % content.len());
    let (at, end) = (at.min(content.len() - 1), content.len());
    match damage {
        Damage::FlipBit => content[at] ^= 1,
        Damage::Overwrite { bytes, with } => content[at..end.min(at + bytes)].fill(*with),
        Damage::Misdirect(source) if BLOCK_BYTES <= end => {
            let [source, target] =
                [source, position].map(|it| it.index(end / BLOCK_BYTES) * BLOCK_BYTES);
            content.copy_within(source..source + BLOCK_BYTES, target);
        }
        Damage::Misdirect(_) | Damage::Shorten => content.truncate(at),
        Damage::Lose => return sim.lose(&path),
    }
    sim.replace(&path, &content);
}

fn add_records(batch: &Batch, records: &mut Records) {
    records.extend(batch.records_from(Offset(0)).map(|it| (it.offset.0, it.data.to_vec())));
}

/// The records of the batches that are still somewhere in their files, byte for byte.
fn undamaged_records(before: &Files, after: &Files) -> Records {
    let mut records = Records::new();
    for (path, content) in before {
        let (content, mut position) = (Bytes::from(content.clone()), 0);
        while let Ok(batch) = Batch::decode(&content.slice(position..)) {
            let (header, left) = (batch.header(), after.get(path).map_or(&[][..], Vec::as_slice));
            let bytes = &content[position..][..header.length as usize];
            position += padded(bytes.len());
            let is_left =
                (0..left.len()).step_by(BLOCK_BYTES).any(|at| left[at..].starts_with(bytes));
            if is_left && *path == segment_path(header.segment) {
                let entries = match header.kind {
                    BatchKind::Bundle => bundle::decode(header, batch.payload()).unwrap(),
                    BatchKind::PlainBundle => plain_bundle::decode(batch.payload()).unwrap(),
                    _ => vec![batch.clone()],
                };
                entries.iter().for_each(|entry| add_records(entry, &mut records));
            }
        }
    }
    records
}

/// Returns the records of a log, its end, and its image. `None` if the log does not open, or cannot be read.
async fn read_log(sim: &Sim, directory: &Path) -> Option<(Records, Offset, Vec<u8>)> {
    let journal = start_journal(sim);
    let options = Options { journal: Some(journal.clone()), ..options() };
    let log = shard_log::open(sim.storage(), directory, OpenMode::Existing, options).await;
    journal.close().await;
    let log = log.ok()?;
    let (mut records, mut from, end) =
        (Records::new(), log.reader.start_offset(), log.reader.written_end());
    while from < end {
        let request = ReadRequest { from, end, bytes_max: 1 << 20, records_max: usize::MAX };
        let batches = log.reader.read(&request).await.ok()?;
        batches.iter().for_each(|batch| add_records(batch, &mut records));
        from = batches.last()?.header().end_offset();
    }
    log.writer.abandon().await;
    Some((records, end, state_of(&log.recovered)))
}

/// In these tests, the image is the list of all commands.
fn state_of(state: &shard_log::Recovered) -> Vec<u8> {
    state.image.iter().copied().chain(state.commands.iter().map(|it| it.payload[0])).collect()
}

pub(crate) async fn survey(sim: &Sim) -> Result<Survey, OpenError> {
    let journal = JournalContent::read(&sim.storage(), Path::new(DATA_DIR), &[]).await?;
    Ok(shard_log::survey(&sim.storage(), &directory(), |_| {}).await?.with_journal(&journal))
}

pub(crate) async fn salvage(sim: &Sim, survey: &Survey) -> (Records, Offset, Vec<u8>) {
    let (directory, image) = (Path::new("/data/new"), state_of(&survey.state));
    let (from, end) = (Offset(0), survey.end_max);
    let plan = SalvagePlan {
        directory,
        from,
        end,
        timestamp_min: Default::default(),
        image,
        options: options(),
        packing: UNLIMITED,
    };
    shard_log::salvage(&sim.storage(), survey, plan, |_| {}).await.unwrap();
    sim.restart();
    read_log(sim, directory).await.unwrap()
}

async fn check_damage(
    seed: u64,
    steps: &[LogOperation],
    is_closed: bool,
    damages: &[(Damage, Index, Index)],
) {
    let mut run = Run::start(seed, Faults::default(), seed % 2 == 1).await;
    for step in steps.iter().chain([&LogOperation::Sync]) {
        // Truncated entries stay in their files, where `undamaged_records` would find them.
        if !matches!(step, LogOperation::Truncate(_)) {
            assert!(run.step(step).await);
        }
    }
    if is_closed {
        assert!(run.step(&LogOperation::Mark).await);
    }
    run.recover().await;
    run.log.take().unwrap().writer.abandon().await;
    if let Some(journal) = run.journal.take() {
        journal.close().await;
    }
    let sim = &run.sim;
    let (all, end, state) = read_log(sim, &directory()).await.unwrap();
    let before = sim.files(&directory());
    damages.iter().for_each(|damage| inflict(sim, damage));
    let after = sim.files(&directory());
    let witness = directory().join("witness");
    let has_witness = after.get(&witness).is_some_and(|it| it.starts_with(&before[&witness][..64]));
    let undamaged = undamaged_records(&before, &after);

    let survey = match survey(sim).await {
        Err(OpenError::Missing { .. }) => return assert!(undamaged.is_empty() && !has_witness),
        survey => survey.unwrap(),
    };
    assert!(after == sim.files(&directory()), "a survey changes nothing");
    if survey.damage.is_empty() {
        let (records, ..) =
            read_log(&sim.snapshot(), &directory()).await.expect("no damage was found");
        assert!(records == all || !(is_closed && has_witness));
        return;
    }
    let (saved, new_end, new_state) = salvage(sim, &survey).await;
    assert!(saved.iter().all(|(offset, data)| all.get(offset) == Some(data)), "a wrong record");
    // After a crash, damage to the last write, or its complete loss, is not known to concern acknowledged records.
    if is_closed {
        assert!(end <= new_end, "{end} is given out again");
        assert!(new_state == state || !survey.is_state_complete, "commands are lost in silence");
    }
    if is_closed && has_witness {
        // If the durable mark is damaged too, the batches after a misplaced one can look like a torn tail.
        if damages.len() == 1 || !damages.iter().any(|it| matches!(it.0, Damage::Misdirect(_))) {
            assert_eq!(Vec::from_iter(saved.keys()), Vec::from_iter(undamaged.keys()));
        }
        let gaps = survey.gaps(Offset(0), survey.end);
        let reported = gaps.iter().flat_map(|gap| gap.offsets.start.0..gap.offsets.end.0);
        let lost = all.keys().copied().filter(|offset| !saved.contains_key(offset));
        assert_eq!(Vec::from_iter(reported), Vec::from_iter(lost));
    }
}

#[test]
fn an_end_that_a_crash_has_left_uncertain_is_skipped() {
    on_log_thread(async {
        let mut run = Run::new(1, Faults::default()).await;
        for _ in 0..3 {
            assert!(run.step(&LogOperation::AppendDurable(vec![10])).await);
        }
        run.sim.restart();
        // The first and the last batch.
        for position in [4_096 + 85, 3 * 4_096] {
            run.sim.flip_bit(&segment_path(1), position);
        }
        let survey = survey(&run.sim).await.unwrap();
        let (saved, end, _) = salvage(&run.sim, &survey).await;
        assert_eq!((Vec::from_iter(saved.into_keys()), survey.end), (vec![1], Offset(2)));
        assert!(Offset(3) <= end);
    });
}

#[test]
fn unreadable_blocks_count_as_damaged() {
    on_log_thread(async {
        let mut run = Run::new(1, Faults::default()).await;
        for _ in 0..100 {
            assert!(run.step(&LogOperation::AppendDurable(vec![10])).await);
        }
        run.sim.restart();
        run.sim.set_faults(Faults { read_errors_per_mille: 600, ..Faults::default() });
        let survey = survey(&run.sim).await.unwrap();
        run.sim.set_faults(Faults::default());
        let saved = salvage(&run.sim, &survey).await.0.len();
        assert!(!survey.damage.is_empty() && (10..100).contains(&saved), "{saved}");
    });
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(if std::env::var_os("LEAT_TEST_LONG").is_some() { 20_000 } else { 400 }))]

    #[test]
    fn exactly_the_undamaged_records_are_saved(seed: u64, steps in steps(), is_closed in prop::bool::weighted(0.8), damages in damages()) {
        on_log_thread(check_damage(seed, &steps, is_closed, &damages));
    }

    #[test]
    fn crashes_and_truncations_are_no_damage(seed: u64, runs in prop::collection::vec((steps(), 0..120_u64), 1..4)) {
        on_log_thread(async {
            let mut run = Run::start(seed, Faults::default(), seed % 2 == 1).await;
            for (steps, crash_after) in &runs {
                run.sim.crash_at(run.sim.operations() + crash_after);
                for step in steps {
                    if !run.step(step).await {
                        break;
                    }
                }
                let copy = run.sim.snapshot();
                copy.restart();
                let survey = survey(&copy).await.unwrap();
                assert_eq!(survey.damage, []);
                let (saved, _, state) = salvage(&copy, &survey).await;
                let (records, _, recovered) = read_log(&copy, &directory()).await.unwrap();
                assert!(saved == records && state == recovered);
                run.recover().await;
            }
        });
    }
}

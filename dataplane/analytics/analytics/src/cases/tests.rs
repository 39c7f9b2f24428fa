use std::fs;
use std::path::Path;

use super::*;

mod reference;

/// The cases of this crate, and those in the folder that the variable `CASES` names.
fn cases() -> impl Iterator<Item = Case> {
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("cases");
    let folders = [Some(own), std::env::var_os("CASES").map(Into::into)];
    let files = folders.into_iter().flatten().flat_map(|folder| fs::read_dir(folder).unwrap());
    let files = files.map(|file| file.unwrap().path());
    files
        .filter(|file| file.extension().is_some_and(|extension| extension == "yaml"))
        .map(|file| Case::parse(&fs::read_to_string(&file).unwrap()).unwrap())
}

/// Runs all cases with batches of several sizes.
fn check_cases(storage: &StateStorage, between: impl Fn(&Prepared<'_>, Engine) -> Engine) {
    let mut failed = Vec::new();
    let mut count = 0;
    for case in cases() {
        for batch in [1, 3, 1_000] {
            if let Outcome::Failed(differences) =
                case.run_in_batches(batch, storage, &between).unwrap()
            {
                failed.push(format!("{} in batches of {batch}: {differences}", case.id));
            }
        }
        count += 1;
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
    assert!(100 < count, "{count} cases");
}

#[test]
fn cases_pass_however_the_records_are_divided() {
    check_cases(&StateStorage::in_memory(), |_, engine| engine);
}

#[test]
fn cases_pass_when_all_state_is_spilled() {
    check_cases(&StateStorage::always_spilling(), |_, engine| engine);
}

#[test]
fn cases_pass_when_each_batch_starts_from_a_checkpoint() {
    let storage = StateStorage::in_memory();
    check_cases(&storage, |prepared, mut engine| {
        let checkpoint = engine.checkpoint().unwrap();
        // Later changes are not in the checkpoint, although it is written after them.
        prepared.push(&mut engine, &prepared.records[prepared.records.len() - 1..]);
        engine.advance(i64::MAX / 2).unwrap();
        let mut restored = prepared.engine(&storage).unwrap();
        restored.restore(&checkpoint.write().unwrap().bytes, crate::STATE_FORMAT).unwrap();
        restored
    });
}

#[test]
fn no_result_comes_while_the_engine_is_quiet_and_it_comes_to_rest() {
    const YEAR_MILLIS: i64 = 365 * 86_400_000;
    let (mut restless, mut count) = (Vec::new(), 0);
    for case in cases() {
        let Ok(prepared) = case.prepare().unwrap() else { continue };
        let mut engine = prepared.engine(&StateStorage::in_memory()).unwrap();
        for (at, (_, record)) in prepared.records.iter().enumerate() {
            prepared.push(&mut engine, &prepared.records[at..=at]);
            let mut bound = record.time;
            engine.advance(bound).unwrap();
            let next = prepared.records.get(at + 1).map_or(bound + YEAR_MILLIS, |it| it.1.time);
            while bound < next {
                let quiet = engine.quiet_millis().min(next - bound);
                if 1 < quiet {
                    let mut early = engine.advance(bound + quiet - 1).unwrap();
                    let is_empty = early.all_rows().unwrap().is_empty() && early.errors.is_empty();
                    assert!(is_empty, "{}: results within {quiet} ms after {bound}", case.id);
                }
                // An engine that is never quiet must reach the next record too.
                bound = next.min(bound + quiet.max(1 + (bound - record.time) / 4));
                engine.advance(bound).unwrap();
            }
        }
        restless.extend((engine.quiet_millis() < 60_000).then_some(case.id.clone()));
        count += 1;
    }
    assert!(100 < count && restless.is_empty(), "{count} cases, without rest: {restless:?}");
}

#[test]
fn refusals_have_the_expected_texts() {
    let refused = cases().filter(|case| case.expected.refused.is_some());
    let warnings: Vec<String> = refused
        .flat_map(|case| case.warnings().into_iter().map(move |it| format!("{}: {it}", case.id)))
        .collect();
    assert!(warnings.is_empty(), "{}", warnings.join("\n"));
}

#[test]
fn a_refusal_with_another_text_fails_or_warns() {
    let input = "input: {name_prefix: S, format: CSV, columns: [{name: n, type: INTEGER}]}";
    let case = |dialect: &str, text: &str| {
        let yaml =
            format!("id: a\ndialect: {dialect}\n{input}\nsql: x\nexpected: {{refused: {text}}}");
        Case::parse(&yaml).unwrap()
    };
    assert_eq!(case("Flink", "found x").run().unwrap(), Outcome::Passed);
    let Outcome::Failed(difference) = case("Flink", "found y").run().unwrap() else {
        panic!("passed")
    };
    assert!(difference.contains("\"found y\"") && difference.contains("found x"), "{difference}");
    assert_eq!(case("Kinesis", "found y").run().unwrap(), Outcome::Passed);
    assert_eq!(case("Kinesis", "found y").warnings().len(), 1);
}

#[test]
fn files_with_unknown_keys_are_refused() {
    let case = "id: a\ninput: {name_prefix: S, format: JSON, columns: []}\nsql: x\nexpected: {}\n";
    assert!(Case::parse(case).is_ok());
    let error = Case::parse(&case.replace("expected", "expect")).unwrap_err();
    assert!(error.to_string().contains("expect"), "{error}");
}

#[test]
fn errors_that_a_case_does_not_expect_are_shown() {
    let case = r#"
id: a
input:
  name_prefix: S
  format: JSON
  columns: [{name: n, type: INTEGER, path: $.n}]
  records:
    - {at: '2024-01-01 00:00:00.000', data: '{"n": 0}'}
    - {at: '2024-01-01 00:00:01.000', data: '{"n": "x"}'}
sql: |
  CREATE STREAM OUT1 (Q INTEGER);
  CREATE PUMP P AS INSERT INTO OUT1 SELECT STREAM 1 / "n" FROM S_001;
expected: {streams: {OUT1: {order: exact, rows: []}}}
"#;
    let run = |case: &str| Case::parse(case).unwrap().run().unwrap();
    let Outcome::Failed(differences) = run(case) else { panic!("the case passed") };
    assert!(differences.contains("error for record 2: n: x is not"), "{differences}");
    assert!(differences.contains("error for pump P, row of 2024-01-01 00:00:00"), "{differences}");
    let expected = case.replace("rows: []}}}", "rows: []}}, errors: [{record: 2}, {pump: P}]}");
    assert_eq!(run(&expected), Outcome::Passed);
}

/// The results of the steps that end after `restart`. Records before `from` are not read.
fn results_after(prepared: &Prepared<'_>, from: i64, restart: i64, clock: i64) -> Vec<String> {
    let Prepared { application, records, .. } = prepared;
    let mut engine = prepared.engine(&StateStorage::in_memory()).unwrap();
    let mut results = Vec::new();
    let mut bounds: Vec<i64> = records.iter().map(|(_, record)| record.time + 1).collect();
    bounds.extend([clock]);
    bounds.dedup();
    let mut read = from;
    for bound in bounds.into_iter().filter(|bound| from < *bound) {
        let new = records.iter().filter(|(_, record)| (read..bound).contains(&record.time));
        prepared.push(&mut engine, &new.cloned().collect::<Vec<_>>());
        read = bound;
        let mut progress = engine.advance(bound).unwrap();
        if bound <= restart {
            continue;
        }
        for (name, rows) in progress.all_rows().unwrap() {
            let stream = application.streams().find(|stream| stream.name == name).unwrap();
            results.extend((0..rows.len()).map(|row| {
                format!("{name} {} {:?}", rows.times.value(row), rows.texts(stream, row))
            }));
        }
        results.extend(progress.errors.iter().map(|error| format!("{error:?}")));
    }
    results
}

#[test]
fn results_are_the_same_after_a_restart_without_a_checkpoint() {
    let (mut count, mut partly) = (0, 0);
    for case in cases() {
        let Ok(prepared) = case.prepare().unwrap() else { continue };
        let last = prepared.records.last().map_or(0, |(_, record)| record.time);
        // A few restarts of each case are enough.
        for (_, record) in prepared.records.iter().step_by(1 + prepared.records.len() / 4) {
            let restart = record.time + 1;
            let start = prepared.application.replay_start(restart).map(|it| it.time);
            let results =
                |from| results_after(&prepared, from, restart, last + 100 * 3_600_000).join("\n");
            assert_eq!(results(start.unwrap_or(i64::MIN)), results(i64::MIN), "{}", case.id);
            count += 1;
            partly += usize::from(start.is_some_and(|start| prepared.records[0].1.time < start));
        }
    }
    assert!(300 < count && 60 < partly, "{count} restarts, {partly} without the first record");
}

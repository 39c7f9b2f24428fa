//! Compares functions, operators, formats and options with the answers of Apache Flink 1.20.5, which
//! `e2e/flink/answers/record.py` has recorded. Results must have the same bytes.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde::Deserialize;

use crate::engine::Engine;
use crate::input::Record;
use crate::operator::SourceEvent;
use crate::plan::{FlinkApplication, plan_flink};
use crate::state::StateStorage;

/// The results for a record, or for the end of the input. `None` is an error.
type Answer = Option<String>;

#[derive(Deserialize)]
#[serde(untagged)]
enum Line {
    /// The options of each connector and format.
    Options {
        options: BTreeMap<String, Vec<String>>,
    },
    Group(Group),
    Query {
        select: String,
        result: String,
        answers: Vec<Answer>,
    },
}

/// The records for the queries that follow, and the options of the tables.
#[derive(Default, Deserialize)]
struct Group {
    columns: String,
    read: String,
    write: String,
    /// `table.local-time-zone`
    zone: Option<String>,
    records: Vec<String>,
}

fn lines() -> impl Iterator<Item = Line> {
    include_str!("../cases/flink/answers.jsonl").lines().map(|it| serde_json::from_str(it).unwrap())
}

/// Records in Avro are recorded as hexadecimal digits.
const AVRO: &str = "'format' = 'avro'";

fn answers_of_leat(planned: &FlinkApplication, group: &Group) -> Vec<Answer> {
    let FlinkApplication { application, sources, sinks } = planned;
    let relation = application.streams().find(|it| it.name == "found").unwrap();
    let mut engine = Engine::new(application, &[], StateStorage::in_memory()).unwrap();
    let answer = |record: Option<&String>| {
        let data = record.map(|text| match group.read.contains(AVRO) {
            true => (0..text.len())
                .step_by(2)
                .map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap())
                .collect(),
            false => text.clone().into_bytes(),
        });
        let given = data.as_ref().map(|data| Record { data, ..Record::default() });
        let (rows, refused) = sources[0].schema.read(given.as_slice());
        engine.push(0, rows);
        if record.is_none() {
            engine.observe(&SourceEvent::End);
        }
        let mut progress = engine.advance(record.map_or(i64::MAX / 2, |_| 0)).unwrap();
        let mut texts = Vec::new();
        for (_, rows) in progress.all_rows().unwrap().iter().filter(|(name, _)| name == "found") {
            for row in 0..rows.len() {
                let (bytes, _) =
                    sinks[0].writer.records(relation, &rows.slice(row, 1), sinks[0].format);
                let text = if group.write.contains(AVRO) {
                    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
                } else {
                    String::from_utf8(bytes).unwrap()
                };
                let value = text.strip_prefix(r#"{"x":"#).and_then(|it| it.strip_suffix('}'));
                texts.push(value.unwrap_or(&text).to_owned());
            }
        }
        texts.sort();
        (refused.is_empty() && progress.errors.is_empty()).then(|| texts.join("\n"))
    };
    let answers = group.records.iter().map(Some).chain([None]).map(answer);
    match sinks[0].writer.is_changelog {
        true => vec![answers.collect::<Option<Vec<String>>>().map(|texts| final_table(&texts))],
        false => answers.collect(),
    }
}

/// The rows that remain after all events of `debezium-json`. A row that is deleted must have been created.
fn final_table(events: &[String]) -> String {
    let mut rows: Vec<&str> = Vec::new();
    // The events for one record are sorted by their text.
    let (created, deleted): (Vec<&str>, Vec<&str>) =
        events.iter().flat_map(|it| it.lines()).partition(|it| it.ends_with(r#""c"}"#));
    for event in created {
        let row = event.strip_prefix(r#"{"before":null,"after":"#);
        rows.push(row.and_then(|it| it.strip_suffix(r#","op":"c"}"#)).unwrap());
    }
    for event in deleted {
        let is_deleted =
            |row: &&str| event == format!(r#"{{"before":{row},"after":null,"op":"d"}}"#);
        rows.swap_remove(rows.iter().position(is_deleted).unwrap());
    }
    rows.sort_unstable();
    rows.join("\n")
}

/// True if two answers differ only in the last digits of their numbers.
fn are_close(found: &str, want: &str, tolerance: f64) -> bool {
    let parts = |text: &str| text.split(['"', ':', '}']).map(str::to_owned).collect::<Vec<_>>();
    let is_close =
        |(found, want): (&String, &String)| match (found.parse::<f64>(), want.parse::<f64>()) {
            (Ok(found), Ok(want)) => (found - want).abs() <= tolerance * want.abs(),
            _ => found == want,
        };
    parts(found).len() == parts(want).len() && parts(found).iter().zip(&parts(want)).all(is_close)
}

fn sorted_words(text: &str) -> Vec<&str> {
    let mut words: Vec<&str> =
        text.split(|it: char| !it.is_alphanumeric()).filter(|it| !it.is_empty()).collect();
    words.sort_unstable();
    words
}

/// The row of the manual's table of differences that explains why a result is not Flink's.
fn reason(
    group: &Group,
    select: &str,
    record: &str,
    found: &str,
    want: &str,
) -> Option<&'static str> {
    let has = |text: &str, parts: &[&str]| parts.iter().any(|part| text.contains(part));
    let is_inexact = has(select, &["STDDEV", "VAR_", "VARIANCE", "POWER", "EXP(", "LN(", "LOG"])
        || has(select, &["SIN", "COS", "TAN", "COT("]);
    let tolerance = if has(&group.columns, &["FLOAT", "DECIMAL"]) { 1e-5 } else { 1e-13 };
    let reasons = [
        (
            (is_inexact || group.columns.contains("FLOAT") && has(select, &["SUM(", "AVG("]))
                && are_close(found, want, tolerance),
            "last digits",
        ),
        (
            group.columns == "a FLOAT, b DOUBLE"
                && (are_close(found, want, tolerance) || record == r#"{"a": -0.1, "b": -0.1}"#),
            "FLOAT and DOUBLE",
        ),
        (
            select.contains("AS FLOAT")
                && found.parse::<f32>().is_ok_and(|it| want.parse() == Ok(it)),
            "last digits",
        ),
        (group.columns == "a TINYINT, b TINYINT" && select.contains("a * b"), "beyond its type"),
        (record.contains("ssX\"") && record.contains("-0230"), "the zone X"),
        (record.contains(".250913") && select.contains("TO_TIMESTAMP"), "milliseconds"),
        (
            has(record, &["\"1969-12-31 ", "\"0987-", "\"26-03-01", "\"26/03/01"]),
            "times before 1970",
        ),
        (
            select.contains("CEIL(t TO")
                && !has(select, &["DAY", "HOUR", "MINUTE", "SECOND"])
                && has(record, &["-01 ", "-01\"", "2021-01-03"]),
            "CEIL of a first day",
        ),
        (
            (select.contains("MAP") || group.columns.contains("MAP"))
                && sorted_words(found) == sorted_words(want),
            "the order of a map",
        ),
        (found == "null" && want == r#"{"EXPR$0":null,"EXPR$1":null}"#, "a ROW of NULLs"),
        (
            group.columns == "x ARRAY<INT>"
                && group.read.contains("ignore")
                && has(record, &["[{", "[["]),
            "an array in place of a number",
        ),
        (select.contains("RANK() OVER w"), "RANK of equal times"),
        (
            group.zone.is_some()
                && has(select, &["z TO DAY", "z TO MONTH"])
                && has(record, &["-03-31", "-10-27"]),
            "FLOOR and CEIL across a change of clocks",
        ),
        (select.contains("p.id AS replaced"), "temporal joins"),
        (found == "null" && want.contains("+1705471-09-27"), "TO_DATE without a match"),
        (record.contains("YYYY/") && select.contains("UNIX_TIMESTAMP"), "the year Y"),
        (
            record.contains('😀') && has(select, &["PAD(", "OVERLAY", "REPLACE(s, t"]),
            "characters beyond 16 bits",
        ),
        (
            has(select, &["LIKE", "SIMILAR"]) && record.contains("a\\nc")
                || select.contains("(b|.)"),
            "LIKE",
        ),
        (record.contains("(?i)É"), "(?i)"),
        (
            select.contains("TRY_CAST") && found == "null" && !group.columns.contains("STRING"),
            "beyond its type",
        ),
        (
            select.contains("TRY_CAST") && found == "null" && has(want, &["NaN", "Infinity"]),
            "beyond its type",
        ),
        (
            select.contains("TRY_CAST(s AS DECIMAL") && [found, want].contains(&"0"),
            "texts as DECIMAL",
        ),
    ];
    reasons.into_iter().find(|(applies, _)| *applies).map(|(_, reason)| reason)
}

#[test]
fn results_have_the_bytes_of_flink() {
    let (mut group, mut wrong, mut differences) = (Group::default(), String::new(), String::new());
    let (mut queries, mut all, mut equal) = (0, 0, 0);
    for line in lines() {
        let (select, result, answers) = match line {
            Line::Query { select, result, answers } => (select, result, answers),
            Line::Group(next) => {
                group = next;
                continue;
            }
            Line::Options { .. } => continue,
        };
        let Group { columns, read, write, zone, records } = &group;
        let zone = zone.as_deref().unwrap_or("UTC");
        let code = format!(
            "SET 'table.local-time-zone' = '{zone}';\n\
             CREATE TABLE given ({columns}) WITH ('connector' = 'kinesis', 'stream' = 'a', {read});\n\
             CREATE TABLE found ({result}) WITH ('connector' = 'kinesis', 'stream' = 'b', {write});\n\
             INSERT INTO found {select}"
        );
        let options = read.split_once(", ").map_or("", |(_, options)| options);
        let options = group.zone.as_deref().unwrap_or(options);
        // Many queries begin with the same views.
        let query = select.rsplit_once("n = 1) ").map_or(&*select, |(_, query)| query);
        let title = format!("{} ({columns}) {options}", query.replace(" AS x FROM given", ""));
        queries += 1;
        let planned = match plan_flink(&code, Vec::new(), 0) {
            Ok(planned) => planned,
            Err(_) => {
                writeln!(differences, "{}\n    refused", title.trim_end()).unwrap();
                continue;
            }
        };
        // The number of answers with each kind of difference, and the first one.
        let mut kinds: BTreeMap<&str, (usize, String)> = BTreeMap::new();
        let records = records.iter().map(String::as_str).chain(["the end"]);
        for ((record, want), found) in records.zip(answers).zip(answers_of_leat(&planned, &group)) {
            all += 1;
            let kind = match (&found, &want) {
                _ if found == want => {
                    equal += 1;
                    continue;
                }
                (None, _) => Some("an error row"),
                (_, None) => Some("Flink fails"),
                (Some(found), Some(want)) => reason(&group, &select, record, found, want),
            };
            let shown =
                |answer: Answer| answer.map_or("an error".to_owned(), |it| it.replace('\n', " "));
            let example = format!(
                "{} gives {}, not {}",
                record.replace(['\n', '\r'], " "),
                shown(found),
                shown(want)
            );
            match kind {
                Some(kind) => kinds.entry(kind).or_insert((0, example)).0 += 1,
                None => writeln!(wrong, "{title} {write}: {example}").unwrap(),
            }
        }
        if !kinds.is_empty() {
            writeln!(differences, "{}", title.trim_end()).unwrap();
        }
        for (kind, (count, example)) in kinds {
            writeln!(differences, "    {kind} ({count}): {example}").unwrap();
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
    let summary = format!("{queries} queries. {equal} of {all} answers are those of Flink.\n\n");
    expect_test::expect_file!["../cases/flink/differences.txt"]
        .assert_eq(&(summary + &differences));
}

#[test]
fn each_option_of_flink_has_an_effect_or_is_named() {
    let Some(Line::Options { options }) = lines().next() else { panic!("no options") };
    let mut without_effect = Vec::new();
    for (owner, key) in
        options.iter().flat_map(|(owner, keys)| keys.iter().map(move |it| (owner, it)))
    {
        let is_format = ["json", "csv"].contains(&owner.as_str());
        let (format, key) =
            if is_format { (&**owner, format!("{owner}.{key}")) } else { ("json", key.clone()) };
        let plan = |option: &str| {
            let options = format!("'stream' = 's', 'format' = '{format}'{option}");
            let connector = if key == "delivery-stream" {
                "'firehose', 'delivery-stream' = 'd'"
            } else {
                "'kinesis'"
            };
            let partition = if key == "sink.partitioner" { "" } else { "PARTITIONED BY (t)" };
            let code = format!(
                "CREATE TABLE a (t TIMESTAMP(3), WATERMARK FOR t AS t) WITH ('connector' = 'kinesis', {options});
                 CREATE TABLE b (t TIMESTAMP(3)) {partition} WITH ('connector' = {connector}, {options});
                 INSERT INTO b SELECT t FROM a ORDER BY t"
            );
            plan_flink(&code, Vec::new(), 0)
        };
        let plain = format!("{:?}", plan("").unwrap());
        let mut has_effect = false;
        for value in ["true", "7", "csv", "ISO-8601", "TRIM_HORIZON", "fixed"] {
            match plan(&format!(", '{key}' = '{value}'")) {
                Err(error) => assert!(error.to_string().contains(&key), "{key}: {error}"),
                Ok(planned) if planned.application.warnings.iter().any(|it| it.contains(&key)) => {}
                Ok(planned) => has_effect |= format!("{planned:?}") != plain,
            }
        }
        if !has_effect {
            let notes = plan(&format!(", '{key}' = '7'")).unwrap().application.warnings;
            assert_eq!(notes[0], format!("the table a: {key} has no effect in Leat"));
            without_effect.push(key);
        }
    }
    // No other option of a format, and none that chooses records or keys, is only noted.
    without_effect.retain(|key| !key.starts_with("aws.") && !key.starts_with("scan."));
    without_effect.sort();
    without_effect.dedup();
    let want = "json.map-null-key.literal json.map-null-key.mode sink.batch.max-size sink.fail-on-error \
        sink.flush-buffer.size sink.flush-buffer.timeout sink.requests.max-buffered sink.requests.max-inflight";
    assert_eq!(without_effect.join(" "), want);
}

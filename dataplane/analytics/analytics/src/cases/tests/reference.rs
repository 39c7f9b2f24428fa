//! Generates the results in the reference pages from their examples, and checks that the pages name every function.

use fancy_regex::Regex;

use super::*;

const KINESIS_PAGE: &str = "../../../docs/analytics/reference.md";
const FLINK_PAGE: &str = "../../../docs/analytics/flink-reference.md";

fn path(relative: &str) -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(relative)
}

/// The rows of `RESULTS`, when `sql` runs on the sample data of a page.
fn results(page: &str, sql: &str) -> Vec<String> {
    let sample = page.split("```").find_map(|block| block.strip_prefix("yaml\n")).unwrap();
    let expected = "expected: {streams: {RESULTS: {order: exact, rows: []}}}";
    let no_sql = if sample.contains("\nsql:") { "" } else { "sql: ''" };
    let mut case = Case::parse(&format!("{sample}{expected}\n{no_sql}")).unwrap();
    case.sql.push_str(sql);
    let prepared = case.prepare().unwrap().unwrap_or_else(|it| panic!("{}", case.refusal(&it)));
    let found = case.output(&prepared, 1, &StateStorage::in_memory(), |_, it| it).unwrap();
    assert_eq!(compare::errors(&found, &[]), "", "{sql}");
    let stream = prepared.application.streams().find(|it| it.name == "RESULTS").unwrap();
    let batches = found.rows.iter().filter(|(name, _)| name == "RESULTS");
    let rows = compare::final_rows(stream, batches.map(|(_, rows)| rows)).unwrap().into_iter();
    let rows = rows.map(|(rows, row)| rows.texts(stream, row));
    let line = |row: Vec<Option<String>>| {
        let shown = row.iter().zip(&stream.columns).filter(|(_, column)| !column.is_hidden);
        shown.map(|(it, _)| it.as_deref().unwrap_or("NULL")).collect::<Vec<_>>().join(", ")
    };
    rows.map(line).collect()
}

/// `query` makes an application of an expression, with true for an aggregate.
fn check_examples(file: &str, query: fn(&str, bool) -> String) {
    let page = fs::read_to_string(path(file)).unwrap();
    let mut blocks: Vec<String> = page.split("```").map(str::to_owned).collect();
    for at in 0..blocks.len() {
        if let Some(sql) = blocks[at].strip_prefix("sql\n") {
            blocks[at + 2] = format!("csv\n{}\n", results(&page, sql).join("\n"));
        }
    }
    let mut lines: Vec<String> = blocks.join("```").split('\n').map(str::to_owned).collect();
    let tables = lines.split_mut(String::is_empty);
    let mut count = 0;
    for table in tables.filter(|it| it.first().is_some_and(|it| it.ends_with("example | result |")))
    {
        let is_aggregate = table[0].starts_with("| aggregate ");
        for line in &mut table[2..] {
            let (start, _) = line.rsplit_once("` | `").unwrap();
            let example = start.rsplit_once(" | `").unwrap().1.replace("\\|", "|");
            let result = results(&page, &query(&example, is_aggregate)).pop().unwrap();
            *line = format!("{start}` | `{result}` |");
            count += 1;
        }
    }
    assert!(100 < count, "{count} expressions");
    expect_test::expect_file![path(file)].assert_eq(&lines.join("\n"));
}

#[test]
fn the_examples_of_the_kinesis_dialect_have_their_results() {
    check_examples(KINESIS_PAGE, |value, is_aggregate| {
        let group = if is_aggregate { "GROUP BY STEP(ROWTIME BY INTERVAL '1' HOUR)" } else { "" };
        format!(
            "CREATE STREAM RESULTS (v VARCHAR(200)); CREATE PUMP P AS INSERT INTO RESULTS
             SELECT STREAM CAST(({value}) AS VARCHAR(200)) FROM RIDES_001 {group};"
        )
    });
}

#[test]
fn the_examples_of_flink_sql_have_their_results() {
    check_examples(FLINK_PAGE, |value, is_aggregate| {
        let group = if is_aggregate { "GROUP BY TUMBLE(ts, INTERVAL '1' HOUR)" } else { "" };
        format!(
            "CREATE TABLE RESULTS (v STRING);
             INSERT INTO RESULTS SELECT CAST(({value}) AS STRING) FROM rides {group};"
        )
    });
}

/// The planner has the names of functions as texts in capitals: in patterns of `match`, and in tables of arguments.
fn check_names(file: &str, sources: &[&str], left_out: &[&str]) {
    let page = fs::read_to_string(path(file)).unwrap();
    let words: BTreeSet<&str> = page.split(|it: char| !it.is_alphanumeric() && it != '_').collect();
    // A name before another text is a hint for a function of other databases.
    let name = Regex::new(r#"(?<=")[A-Z][A-Z0-9_]+(?="(?!, "))"#).unwrap();
    for source in sources {
        let code = fs::read_to_string(path(&format!("src/plan/{source}.rs"))).unwrap();
        let code = code.split("#[cfg(test)]").next().unwrap();
        let mut names: Vec<&str> = name.find_iter(code).map(|it| it.unwrap().as_str()).collect();
        assert!(!names.is_empty(), "{source}.rs names no function");
        names.retain(|name| !words.contains(name) && !left_out.contains(name));
        assert!(names.is_empty(), "describe {names:?} of {source}.rs in {file}");
    }
}

#[test]
fn the_pages_name_every_function() {
    check_names(KINESIS_PAGE, &["call", "log_parse", "table_function"], &["SAME"]);
    let sources = [
        "flink/calendar",
        "flink/call",
        "flink/collection",
        "flink/function",
        "flink/json",
        "flink/pattern",
        "flink/time",
    ];
    let refused = ["CUME_DIST", "LEAD", "NTILE", "PERCENT_RANK", "PREV"];
    let no_functions = ["APPROXIMATE_ARRIVAL_TIME", "ROWTIME", "SQL_TSI_", "START"];
    check_names(FLINK_PAGE, &sources, &[&refused[..], &no_functions].concat());
}

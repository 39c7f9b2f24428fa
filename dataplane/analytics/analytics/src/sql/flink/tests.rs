use super::{ColumnContent, Table, parse_script};

/// The tables at the end of a script with its settings and notes, or the error.
fn outline(code: &str) -> String {
    let script = match parse_script(code) {
        Ok(script) => script,
        Err(error) => return format!("refused: {error}"),
    };
    let table = |table: &Table| {
        let columns = table.columns.iter().map(|it| match &it.content {
            ColumnContent::Computed(value) => format!("{}={value}", it.name.text),
            _ => it.name.text.clone(),
        });
        let watermark = table.watermark.iter().map(|it| format!("watermark={}", it.value));
        let partition = table.partition.iter().map(|it| format!("partition={}", it.text));
        let options = table.options.iter().map(|it| format!("{}:{}", it.key, it.value));
        let parts: Vec<String> = columns.chain(watermark).chain(partition).chain(options).collect();
        format!("{}({})", table.name.text, parts.join(" "))
    };
    let settings = script.settings.iter().map(|it| format!("{}:{}", it.key, it.value));
    let parts = script.tables.iter().map(table).chain(settings).chain(script.notes.clone());
    parts.collect::<Vec<String>>().join(", ")
}

fn check(start: &str, cases: &[(&str, &str)]) {
    for (code, want) in cases {
        let found = outline(&format!("{start}{code}"));
        match want.strip_prefix("refused: ") {
            Some(part) => {
                assert!(found.starts_with("refused") && found.contains(part), "{code}: {found}")
            }
            None => assert_eq!(found, *want, "{code}"),
        }
    }
}

#[test]
fn later_statements_change_earlier_tables() {
    check(
        "DROP TABLE IF EXISTS a; DROP VIEW v; CREATE TABLE a (x INT) WITH ('k' = '1', 'l' = '2');",
        &[
            ("", "a(x k:1 l:2)"),
            ("DROP TEMPORARY TABLE a; CREATE TABLE a (y INT)", "a(y)"),
            ("CREATE OR REPLACE TABLE a (y INT)", "a(y)"),
            ("CREATE TABLE IF NOT EXISTS a (y INT)", "a(x k:1 l:2)"),
            ("CREATE TABLE a (y INT)", "refused: the table a exists"),
            ("ALTER TABLE a SET ('k' = '3')", "a(x l:2 k:3)"),
            (
                "ALTER TABLE a ADD (t AS x, WATERMARK FOR t AS 1); ALTER TABLE a MODIFY WATERMARK FOR t AS 2",
                "a(x t=x watermark=2 k:1 l:2)",
            ),
            (
                "ALTER TABLE a ADD WATERMARK FOR x AS 1; ALTER TABLE a DROP WATERMARK",
                "a(x k:1 l:2)",
            ),
            ("ALTER TABLE IF EXISTS b RENAME TO c", "a(x k:1 l:2)"),
            ("ALTER TABLE a RENAME TO c", "refused: this form of ALTER TABLE"),
            ("ALTER TABLE b SET ('k' = '3')", "refused: there is no table b"),
            (
                "INSERT INTO b SELECT x FROM a; DROP TABLE a",
                "refused: the INSERT in line 1 uses the table a",
            ),
            (
                "INSERT INTO a SELECT x FROM b; ALTER TABLE a SET ('k' = '3')",
                "refused: uses the table a",
            ),
            (
                "CREATE VIEW v AS SELECT x FROM a; CREATE VIEW w AS SELECT x FROM v; DROP VIEW v",
                "refused: Drop w first",
            ),
        ],
    );
}

#[test]
fn a_query_reads_the_view_that_exists_at_its_place() {
    let read = |statements: &str| {
        let code = format!(
            "CREATE VIEW v AS SELECT x FROM a; {statements}; INSERT INTO t SELECT x FROM v"
        );
        let script = parse_script(&code).unwrap();
        let mut tables = Vec::new();
        script.inserts[0].query.tables(&mut tables);
        tables.concat()
    };
    assert_eq!(read("CREATE VIEW IF NOT EXISTS v AS SELECT x FROM b"), "a");
    assert_eq!(read("DROP VIEW v; CREATE VIEW v AS SELECT x FROM b"), "b");
    assert_eq!(read("DROP VIEW IF EXISTS v"), "v");
}

#[test]
fn like_copies_the_chosen_parts() {
    let first = "CREATE TABLE a (x INT, m INT METADATA, c AS 1, WATERMARK FOR x AS 1) PARTITIONED BY (x) \
        WITH ('k' = '1', 'l' = '2'); CREATE TABLE b ";
    let like = |rest: &str| format!("{rest}; DROP TABLE a");
    for (rest, want) in [
        ("LIKE a", "b(x m c=1 watermark=1 partition=x k:1 l:2)"),
        ("(y INT) WITH ('k' = '3') LIKE a", "b(x m c=1 y watermark=1 partition=x l:2 k:3)"),
        ("WITH ('k' = '3') LIKE a (EXCLUDING ALL)", "b(x k:3)"),
        ("LIKE a (INCLUDING GENERATED EXCLUDING ALL)", "b(x c=1)"),
        (
            "(c AS 2, WATERMARK FOR x AS 2) LIKE a (OVERWRITING ALL EXCLUDING OPTIONS)",
            "b(x m c=2 watermark=2 partition=x)",
        ),
        ("(c AS 2) LIKE a", "refused: Write (OVERWRITING GENERATED) after LIKE a"),
        ("(WATERMARK FOR x AS 2) LIKE a", "refused: has a watermark too"),
        ("WITH ('k' = '3') LIKE a (INCLUDING OPTIONS)", "refused: has the option k too"),
        ("(x INT) LIKE a", "refused: the column x exists twice"),
        ("LIKE c", "refused: there is no table c"),
        ("WITH ('k' = '3')", "refused: expected (, found WITH"),
        ("AS SELECT x FROM a", "refused: AS SELECT is not supported"),
    ] {
        check(first, &[(&like(rest), want)]);
    }
}

#[test]
fn names_can_have_a_catalog_and_a_database() {
    check(
        "CREATE CATALOG c WITH ('type' = 'hive'); USE CATALOG c; CREATE DATABASE IF NOT EXISTS d; USE d;",
        &[
            ("CREATE TABLE a (x INT); DROP TABLE c.d.a; CREATE TABLE d.b (y INT)", "b(y)"),
            ("CREATE TABLE e.f.a (x INT); USE e.f; INSERT INTO b SELECT x FROM a", "a(x)"),
            (
                "CREATE TABLE a (x INT); INSERT INTO b SELECT x FROM e.a",
                "refused: a is used in c.d and in c.e",
            ),
            (
                "CREATE CATALOG e WITH ('type' = 'jdbc')",
                "refused: the type jdbc is not supported. Apache Flink can",
            ),
        ],
    );
}

#[test]
fn hints_set_the_options_of_tables() {
    let hinted = "INSERT INTO b SELECT x FROM a /*+ BROADCAST(a), OPTIONS('k' = '2') */ AS t;";
    check(
        &format!("CREATE TABLE a (x INT) WITH ('k' = '1'); {hinted}"),
        &[
            (hinted, "a(x k:2)"),
            (
                "INSERT INTO b SELECT /*+ LOOKUP('table' = 'a') */ x FROM a",
                "a(x k:2), a hint for the table a applies to all its queries",
            ),
            (&hinted.replace('2', "3"), "refused: the hints for a differ in k"),
            (&hinted.replace("'2'", ""), "refused: the hint after a is not valid"),
        ],
    );
}

#[test]
fn statements_of_notebooks_and_clients_are_accepted() {
    check(
        "",
        &[
            (
                "%flink.ssql(type=update)\nCREATE TABLE a (x INT)\n%flink.ssql\nSHOW TABLES",
                "a(x), line 4: SHOW has no effect in Leat",
            ),
            (
                "EXPLAIN\nINSERT INTO b SELECT 1 FROM a; DROP FUNCTION IF EXISTS f",
                "line 1: EXPLAIN has no effect in Leat",
            ),
            ("DESCRIBE a\nINSERT INTO b SELECT 1 FROM a", "refused: expected ;, found INSERT"),
            ("SET a.b-c=10s; SET; SET 'd' = 'e f'", "a.b-c:10s, d:e f"),
            ("SET 'a' = '1'; SET 'b' = '2'; RESET 'a'", "b:2"),
            ("SET 'a' = '1'; RESET", ""),
            (
                "CREATE TEMPORARY SYSTEM FUNCTION f AS 'F'",
                "refused: CREATE FUNCTION is not supported. Apache Flink can",
            ),
            ("INSERT OVERWRITE b SELECT 1 FROM a", "refused: cannot be overwritten"),
            ("INSERT INTO b VALUES (1)", "refused: VALUES is not supported"),
        ],
    );
}

use super::{PartitionKey, plan_flink};

/// The error for a query over the table `clicks`, of which `query` is the part after `INSERT INTO out`.
fn error(query: &str) -> String {
    let tables = "CREATE TABLE clicks (id INT, userId STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) \
         WITH ('connector' = 'kinesis', 'stream' = 'clicks');\n\
         CREATE TABLE out (a STRING) WITH ('connector' = 'kinesis', 'stream' = 'out');\n";
    let code = format!("{tables}INSERT INTO out {query}");
    match plan_flink(&code, Vec::new(), 0) {
        Ok(planned) => format!("accepted\n{}", planned.application),
        Err(error) => error.to_string(),
    }
}

#[test]
fn errors_say_what_to_write() {
    let window = "FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE))";
    for (query, want) in [
        (
            "SELECT MAX(userId) FROM clicks GROUP BY id".to_owned(),
            "line 3, column 13: the results of GROUP BY without a window change, and the table out can only append. Write 'format' = 'debezium-json'",
        ),
        (
            format!("SELECT userId {window} GROUP BY userId, window_start"),
            "Add window_end to GROUP BY",
        ),
        (
            "SELECT a.userId FROM clicks a LEFT JOIN clicks b ON a.id = b.id".to_owned(),
            "Add a condition such as a.time BETWEEN b.time - INTERVAL '1' HOUR AND b.time",
        ),
        (
            "SELECT userId FROM clicks WHERE id NOT IN (SELECT id FROM clicks)".to_owned(),
            "NOT IN or NOT EXISTS needs a limit in time",
        ),
        (
            "SELECT userId FROM clicks WHERE id IN (SELECT id FROM clicks) OR id = id".to_owned(),
            "with AND between the parts",
        ),
        (
            "SELECT userId FROM clicks WHERE id IN (SELECT id, ts FROM clicks)".to_owned(),
            "the query of IN has 2 columns, and needs 1",
        ),
        (
            "SELECT userId FROM clicks WHERE EXISTS (SELECT MAX(id) FROM clicks)".to_owned(),
            "in a further subquery",
        ),
        (
            format!("SELECT userId {window} GROUP BY ROLLUP (userId, window_start, window_end)"),
            "a grouping set lacks the window",
        ),
        (
            format!("SELECT userId FROM clicks GROUP BY CUBE ({})", ["userId"; 9].join(", ")),
            "more than 256 grouping sets",
        ),
        ("SELECT GROUPING(id) FROM clicks GROUP BY userId".to_owned(), "and id is none"),
        ("SELECT userid FROM clicks".to_owned(), "is spelled userId"),
        ("SELECT \"userId\" FROM clicks".to_owned(), "names as `name`"),
        ("SELECT userId FROM clicks LIMIT 5".to_owned(), "cannot be limited"),
        ("SELECT userId FROM missing".to_owned(), "column 36: there is no stream missing"),
        ("SELECT userId FROM clicks ORDER BY userId".to_owned(), "only be sorted by its event time"),
        ("SELECT userId AS u FROM clicks ORDER BY ts, u".to_owned(), "ORDER BY with several keys"),
        ("SELECT userId FROM clicks UNION SELECT userId FROM clicks".to_owned(), "SELECT DISTINCT * FROM"),
        ("(SELECT userId FROM clicks) EXCEPT ALL (SELECT userId FROM clicks)".to_owned(), "EXCEPT is not supported"),
        ("SELECT userId FROM clicks INTERSECT SELECT userId FROM clicks".to_owned(), "Use IN or EXISTS"),
        ("SELECT LEAD(userId) OVER (ORDER BY ts) FROM clicks".to_owned(), "DENSE_RANK or LAG"),
        (
            "SELECT userId FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY ts DESC) n FROM clicks) WHERE n = 1".to_owned(),
            "the results of ROW_NUMBER without a window change",
        ),
        (
            "SELECT userId FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(id), INTERVAL '1' MINUTE))".to_owned(),
            "WATERMARK FOR time AS time",
        ),
        (
            "SELECT MAX(userId) FROM clicks GROUP BY TUMBLE(ts, INTERVAL '1' DAY) \
             UNION ALL SELECT MAX(userId) FROM clicks GROUP BY TUMBLE(PROCTIME(), INTERVAL '1' DAY)".to_owned(),
            "use both the event time and PROCTIME()",
        ),
        ("SELECT CAST(NOW() AS STRING) FROM clicks GROUP BY id".to_owned(), "MAX(CURRENT_TIMESTAMP)"),
        ("SELECT CAST(NOW() AS STRING) FROM (SELECT COUNT(*) FROM clicks)".to_owned(), "a result and its retraction"),
        ("SELECT userId FROM clicks WHERE ARRAY[id] < ARRAY[2]".to_owned(), "ARRAY<INTEGER> have no order"),
        (
            (0..12).fold("SELECT id AS x FROM clicks".to_owned(), |inner, _| format!("SELECT ROW(x, x) AS x FROM ({inner})")),
            "more than 1000 parts",
        ),
        ("SELECT userId[1] FROM clicks".to_owned(), "needs an array or a map, not STRING"),
        ("SELECT x FROM clicks, UNNEST(id) AS t (x)".to_owned(), "UNNEST needs an array or a map"),
        ("SELECT x FROM clicks LEFT JOIN UNNEST(ARRAY[userId]) AS t (x) ON id > 1".to_owned(), "ON TRUE"),
        ("SELECT x FROM clicks, LATERAL TABLE(f(id)) AS t (x)".to_owned(), "LATERAL is not supported"),
        ("SELECT UUID() FROM clicks".to_owned(), "must be the same after a restart"),
        ("SELECT CONVERT_TZ(userId, 'UTC', 'Berlin') FROM clicks".to_owned(), "such as Europe/Berlin"),
        ("SELECT LPAD(userId, 3) FROM clicks".to_owned(), "LPAD cannot have 2 arguments"),
        ("SELECT ts - ts FROM clicks".to_owned(), "TIMESTAMPDIFF(SECOND"),
        ("SELECT id FROM clicks".to_owned(), "a is of type STRING, and its value of type INTEGER. Convert it"),
    ] {
        let found = error(&query);
        assert!(found.contains(want), "{query}: {found}");
    }
}

#[test]
fn a_raw_record_is_one_text_or_binary_value() {
    let fits = "(a STRING) WITH (";
    for (read, written, want) in [
        ("(a STRING, b STRING) WITH (", fits, "the table given has the format raw"),
        (fits, "(a INT) WITH (", "the table found has the format raw"),
        ("(a STRING) WITH ('raw.charset' = 'UTF-16', ", fits, "Write UTF-8"),
    ] {
        let options = "'connector' = 'kinesis', 'stream' = 's', 'format' = 'raw')";
        let code = format!(
            "CREATE TABLE given {read}{options}; CREATE TABLE found {written}{options}; \
             INSERT INTO found SELECT a FROM given"
        );
        let found = plan_flink(&code, Vec::new(), 0).err().map(|it| it.to_string());
        assert!(found.as_ref().is_some_and(|it| it.contains(want)), "{code}: {found:?}");
    }
}

#[test]
fn changes_cannot_flow_through_further_clauses() {
    let totals = "(SELECT userId, COUNT(*) AS n, MAX(ts) AS t FROM clicks GROUP BY userId)";
    for (query, clause) in [
        ("SELECT MAX(userId) FROM @ GROUP BY n", "GROUP BY"),
        (
            "SELECT userId FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY n) AS r FROM @) WHERE r < 3",
            "OVER",
        ),
        ("SELECT DISTINCT userId FROM @", "DISTINCT"),
        ("SELECT userId FROM @ UNION ALL SELECT userId FROM clicks", "UNION ALL"),
        ("SELECT a.userId FROM clicks a JOIN @ b ON a.id = b.n", "a join"),
        ("SELECT a.userId FROM @ b JOIN clicks a ON a.id = b.n", "a join"),
        ("SELECT userId FROM TUMBLE(@, DESCRIPTOR(t), INTERVAL '1' DAY)", "TUMBLE"),
        (
            "SELECT u FROM @ MATCH_RECOGNIZE (ORDER BY t MEASURES A.userId AS u PATTERN (A) DEFINE A AS TRUE)",
            "MATCH_RECOGNIZE",
        ),
    ] {
        let found = error(&query.replace('@', totals));
        let want = format!(
            "the results of GROUP BY without a window change, and {clause} cannot read changes"
        );
        assert!(found.contains(&want) && found.contains("Apache Flink"), "{query}: {found}");
    }
    for condition in ["", "WHERE n > 1", "WHERE n <= 10001"] {
        let found = error(&format!(
            "SELECT userId FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY id) AS n FROM clicks) {condition}"
        ));
        assert!(found.contains("needs a limit of at most 10000 rows"), "{found}");
    }
}

#[test]
fn errors_in_temporal_joins_say_what_to_write() {
    let valid = "WITH v AS (SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY ts DESC) AS n FROM clicks) WHERE n = 1) \
        SELECT v.userId FROM clicks c JOIN v FOR SYSTEM_TIME AS OF c.ts ON c.id = v.id";
    assert!(error(valid).contains("add the version at the time"), "{}", error(valid));
    for (right, wrong, want) in [
        ("n = 1", "n <= 2", "needs a table with versions"),
        ("n = 1", "n = 1 AND id > 1", "needs a table with versions"),
        ("ts DESC", "userId DESC", "needs a table with versions"),
        ("BY id", "BY id, userId", "ON must compare each column"),
        ("c.id = v.id", "c.userId = v.userId", "ON must compare each column"),
        ("JOIN v FOR", "JOIN clicks FOR", "FROM has no source v"),
        ("c JOIN", "c RIGHT JOIN", "stream LEFT JOIN"),
        ("OF c.ts", "OF v.ts", "the event time of the left side"),
        ("OF c.ts", "OF PROCTIME()", "add it to referenceDataSources"),
    ] {
        let found = error(&valid.replace(right, wrong));
        assert!(found.contains(want), "{wrong}: {found}");
    }
}

#[test]
fn changes_have_the_partition_key_of_their_rows() {
    let key = |table: &str, query: &str| {
        let code = format!(
            "CREATE TABLE a (x INT, y INT) WITH ('connector' = 'kinesis', 'stream' = 'a');
             CREATE TABLE b {table}; INSERT INTO b {query}"
        );
        match plan_flink(&code, Vec::new(), 0).unwrap().sinks.remove(0).key {
            PartitionKey::Columns { positions, .. } => positions,
            other => panic!("{other:?}"),
        }
    };
    let (columns, counts) = ("(n BIGINT, k INT)", "SELECT COUNT(*), x FROM a GROUP BY y, x");
    assert_eq!(key(columns, counts), [1]);
    assert_eq!(
        key(columns, "(k, n) SELECT x, n FROM (SELECT COUNT(*) n, x FROM a GROUP BY x)"),
        [1]
    );
    assert_eq!(
        key(
            columns,
            "SELECT n, y FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY y ORDER BY x) n FROM a) WHERE n < 3"
        ),
        [1]
    );
    assert_eq!(key("(n BIGINT PRIMARY KEY, k INT)", counts), [0]);
    assert_eq!(key("(n BIGINT, k INT) PARTITIONED BY (k, n)", counts), [1, 0]);
    assert!(key(columns, "SELECT COUNT(*), MAX(x) FROM a").is_empty());
}

#[test]
fn clauses_without_an_effect_are_refused() {
    for (call, want) in [
        ("LAST_VALUE(userId) RESPECT NULLS OVER (ORDER BY ts)", "cannot have RESPECT NULLS"),
        ("LAG(userId) FILTER (WHERE id > 1) OVER (ORDER BY ts)", "LAG cannot have FILTER"),
        ("MAX(userId) OVER (ORDER BY ts GROUPS 1 PRECEDING)", "GROUPS"),
        ("LAST_VALUE(userId) WITHIN GROUP (ORDER BY id) OVER (ORDER BY ts)", "have WITHIN GROUP"),
    ] {
        let found = error(&format!("SELECT {call} FROM clicks"));
        assert!(!found.starts_with("accepted") && found.contains(want), "{call}: {found}");
    }
}

#[test]
fn a_condition_on_row_numbers_limits_the_numbering() {
    let numbered = "SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY id) AS n \
        FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE))";
    for (condition, want) in [
        ("n <= 3", Some("3")),
        ("n < 3", Some("2")),
        ("n = 3", Some("3")),
        ("3 >= n", Some("3")),
        ("3 > n", Some("2")),
        ("n BETWEEN 2 AND 4 AND id < 1", Some("4")),
        ("n >= 3", None),
        ("n <= 2.5", None),
        ("n <= id", None),
        ("id <= 3", None),
        ("n <= 3 OR id = 1", None),
    ] {
        let plan = error(&format!("SELECT userId FROM ({numbered}) WHERE {condition}"));
        let (_, rest) = plan.split_once("number the rows of each window").expect(&plan);
        assert_eq!(rest.lines().next().unwrap().strip_prefix(", up to "), want, "{condition}");
    }
}

#[test]
fn errors_in_patterns_say_what_to_write() {
    let valid = "SELECT u FROM clicks MATCH_RECOGNIZE (PARTITION BY id ORDER BY ts MEASURES A.userId AS u \
        ONE ROW PER MATCH AFTER MATCH SKIP TO LAST B PATTERN (A B) WITHIN INTERVAL '1' HOUR DEFINE B AS B.id > 1)";
    assert!(error(valid).contains("match a pattern of 2 variables"), "{}", error(valid));
    for (right, wrong, want) in [
        ("ORDER BY ts", "", "expected ORDER BY with the event time"),
        ("ORDER BY ts", "ORDER BY id", "WATERMARK FOR"),
        ("ORDER BY ts", "ORDER BY ts DESC", "Remove DESC"),
        ("BY id", "BY id + 1", "can only name columns"),
        ("AS u", "AS id", "two columns id"),
        ("ONE ROW", "ALL ROWS", "Write ONE ROW PER MATCH"),
        ("LAST B", "LAST b", "is spelled B"),
        ("(A B)", "(A | B)", "without groups and alternatives"),
        ("(A B)", "(A B+)", "cannot be greedy"),
        ("(A B)", "(A* B?)", "an empty match"),
        ("(A B)", "(A B A)", "has A twice"),
        ("(A B)", "(A{3,2} B)", "allows no rows"),
        ("INTERVAL '1' HOUR", "5", "needs an interval"),
        ("B.id > 1", "B.id > 1, B AS TRUE", "defined twice"),
        ("B.id", "PREV(B.id)", "LAST(price, 1)"),
        ("B.id", "LAST(B.id, 1001)", "from 0 to 1000"),
        ("B.id", "SUM(A.id + B.id)", "several pattern variables"),
        ("B.id", "SUM(LAST(B.id))", "aggregate or window functions"),
        ("B.id", "SUM(id) OVER (ORDER BY ts)", "cannot have OVER"),
    ] {
        let found = error(&valid.replace(right, wrong));
        assert!(found.contains(want), "{wrong}: {found}");
    }
}

#[test]
fn rows_wait_for_the_watermark_only_where_they_must() {
    let plan = error("SELECT userId FROM clicks WHERE id > 1");
    assert!(plan.starts_with("accepted") && !plan.contains("event time"), "{plan}");
    assert!(error("SELECT DISTINCT userId FROM clicks ORDER BY ts").contains("event time"));
}

#[test]
fn an_option_without_an_effect_is_noted_or_refused() {
    let outcome = |setting: &str, option: &str| {
        let code = format!(
            "{setting} CREATE TABLE a (n INT) WITH ('connector' = 'kinesis', 'stream' = 'a', {option});
             CREATE TABLE b (n INT); INSERT INTO b SELECT n FROM a"
        );
        plan_flink(&code, Vec::new(), 0).map_or_else(
            |error| format!("refused: {error}"),
            |it| it.application.warnings.join("; "),
        )
    };
    let format = "'format' = 'json'";
    assert_eq!(
        outcome("", "'aws.region' = 'eu-west-1'"),
        "the table a: aws.region has no effect in Leat"
    );
    assert_eq!(
        outcome("SET 'parallelism.default' = '4';", format),
        "SET: parallelism.default has no effect in Leat"
    );
    for (setting, option, want) in [
        ("", "'json.ignore-parse-error' = 'true'", "there is no option json.ignore-parse-error"),
        ("", "'scan.stream.initpos' = 'AT_TIMESTAMP'", "Write LATEST or TRIM_HORIZON"),
        ("SET 'table.local-time-zone' = 'Berlin';", format, "is not a time zone such as"),
    ] {
        let found = outcome(setting, option);
        assert!(found.starts_with("refused") && found.contains(want), "{found}");
    }
}

#[test]
fn local_times_and_instants_are_not_mixed_as_event_times() {
    let table = |name: &str, kind: &str| {
        format!(
            "CREATE TABLE {name} (k INT PRIMARY KEY NOT ENFORCED, t {kind}(3), WATERMARK FOR t AS t) \
             WITH ('connector' = 'kinesis', 'stream' = '{name}');"
        )
    };
    let tables = table("a", "TIMESTAMP") + &table("b", "TIMESTAMP_LTZ");
    let hours =
        |source: &str| format!("SELECT MAX(k) FROM {source} GROUP BY TUMBLE(t, INTERVAL '1' HOUR)");
    for (query, want) in [
        (format!("{} UNION ALL {}", hours("a"), hours("b")), "windows over both"),
        (hours("(SELECT * FROM a UNION ALL SELECT * FROM b)"), "the event time is needed"),
        (
            "SELECT a.k FROM a JOIN b FOR SYSTEM_TIME AS OF a.t ON a.k = b.k".to_owned(),
            "the same type",
        ),
    ] {
        let plan = |zone: &str| {
            let code = format!(
                "SET 'table.local-time-zone' = '{zone}'; {tables} CREATE TABLE c (k INT); INSERT INTO c {query}"
            );
            plan_flink(&code, Vec::new(), 0).map(drop).map_err(|error| error.to_string())
        };
        assert_eq!(plan("UTC"), Ok(()));
        assert!(plan("Asia/Tokyo").is_err_and(|error| error.contains(want)), "{query}");
    }
}

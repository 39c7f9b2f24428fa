use super::*;

#[derive(Default)]
struct Lines {
    lines: Vec<String>,
    warnings: Vec<String>,
}

impl QueryOutput for Lines {
    fn start(&mut self, query: &PlannedQuery, _: &[QueryStream]) {
        self.lines.extend(ExportFormat::Csv.header(query.result()));
        self.warnings.clone_from(&query.application.warnings);
    }

    fn add_rows(&mut self, result: &Relation, rows: &Rows) {
        self.lines.extend((0..rows.len()).map(|row| ExportFormat::Csv.line(result, rows, row)));
    }
}

/// Runs a query over the stream `ev`, which has a record for each line and each second. The records after `---` arrive after
/// the start; without them, the query ends. `-- NAME=TYPE` sets a type.
fn run(text: &str, records: &str) -> Result<Lines, QueryError> {
    let types = text.split("-- ").skip(1).filter_map(|it| it.split_once('='));
    let is_bounded = !records.contains("\n---");
    let mut query = Query::new(QuerySettings {
        text: text.to_owned(),
        streams: vec![SampledStream {
            name: "ev".to_owned(),
            samples: Vec::new(),
            delimiter: text.ends_with("-- lines").then_some('\n'),
        }],
        types: types.map(|(name, kind)| (name.to_owned(), kind.to_owned())).collect(),
        is_bounded,
        now: 0,
        memory_bytes: 4 << 20,
    })?;
    let (mut out, mut time) = (Lines::default(), 0);
    for part in records.split("\n---") {
        let batch = Vec::from_iter(part.trim().lines().map(|line| {
            time += 1_000;
            QueryRecord { time, data: line.trim().to_owned().into(), ..QueryRecord::default() }
        }));
        let position = if is_bounded { ReadPosition::End } else { ReadPosition::CaughtUp };
        query.push(batch, time + 1, position, &mut out)?;
        if let Some(table) = query.changed_table(usize::MAX) {
            out.add_rows(table.result, &table.rows);
            out.lines.push("--".to_owned());
        }
    }
    let QueryCounts { skipped, last_error, .. } = query.counts;
    out.lines.extend(last_error.map(|error| format!("{skipped} skipped: {error}")));
    Ok(out)
}

/// Compares the header and the rows as CSV, or a part of the error after `!`, or of a warning after `?`.
#[track_caller]
fn check(records: &str, cases: &[(&str, &str)]) {
    let wrong = cases.iter().filter_map(|(query, want)| {
        let found = match run(query, records) {
            Ok(out) if want.starts_with('?') => format!("?{}", out.warnings.join(" ")),
            Ok(out) => out.lines.join(" | "),
            Err(error) => format!("!{error}"),
        };
        let has_part = |mark| {
            want.strip_prefix(mark).is_some_and(|it| found.starts_with(mark) && found.contains(it))
        };
        (found != *want && !has_part('!') && !has_part('?'))
            .then(|| format!("{query}\n  {found}\n"))
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn groups_without_a_window_update_a_table() {
    let sales = r#"{"shop": "b", "n": 1}
        {"shop": "a", "n": 2}
---     {"shop": "b", "n": 4}
        {"n": 3}
---     {"shop": "a", "n": 0}"#;
    check(
        sales,
        &[
            (
                "SELECT shop, SUM(n) AS n FROM ev GROUP BY 1",
                "SHOP,N | a,2 | b,1 | -- | a,2 | b,5 | ,3 | --",
            ),
            ("SELECT COUNT(*) AS n FROM ev", "N | 2 | -- | 4 | -- | 5 | --"),
            (
                "SELECT shop FROM ev GROUP BY shop ORDER BY SUM(n) DESC LIMIT 1",
                "SHOP | a | -- | b | --",
            ),
            (
                "SELECT COUNT(*) AS n FROM ev GROUP BY shop HAVING COUNT(*) < 2",
                "N | 1 | 1 | -- | 1 | 1 | -- | 1 | --",
            ),
            ("SELECT * FROM (SELECT shop FROM ev GROUP BY shop)", "!would never end"),
            ("SELECT COUNT(*) FROM ev UNION ALL SELECT COUNT(*) FROM ev", "!would never end"),
        ],
    );
}

#[test]
fn a_record_is_one_row_unless_the_query_uses_elements() {
    let orders = r#"{"total": 10, "items": [{"sku": "a"}, {"sku": "b"}], "tags": [{"t": 1}, {}]}
        {"total": 5, "items": {"sku": "c"}}
        {"total": 1, "items": [], "tags": [{}, {}]}"#;
    check(
        orders,
        &[
            ("SELECT COUNT(*) AS n, SUM(total) AS sku FROM ev", "N,SKU | 3,16"),
            ("SELECT * FROM ev WHERE total = 1", r#"TOTAL,ITEMS,TAGS | 1,[],"[{}, {}]""#),
            ("SELECT total, items.sku FROM ev", "TOTAL,SKU | 10,a | 10,b | 5,c | 1,"),
            ("SELECT COUNT(*) AS n, SUM(t) AS t FROM ev", "N,T | 5,1"),
            ("SELECT sku FROM ev", "?Each element of items is a row"),
            ("SELECT sku, t FROM ev", "!only one array"),
            ("SELECT COUNT(sku) AS n FROM (SELECT * FROM ev)", "N | 3"),
            ("SELECT SUM(total) AS s FROM (SELECT * FROM ev)", "S | 16"),
            (
                "SELECT SUM(total) FROM ev UNION ALL SELECT COUNT(sku) FROM ev",
                "!both by record and by the elements",
            ),
        ],
    );
}

#[test]
fn members_have_paths_and_keep_their_letters() {
    let record = r#"{"customer": {"id": 7, "home": {"city": "York"}}, "id": 3, "größe": 1, "名前": "a", "2x": 2, "a.b]": 4, "ev": 5}"#;
    check(
        record,
        &[
            ("SELECT * FROM ev", "CUSTOMER.ID,CITY,ID,größe,名前,2X,A.B],EV | 7,York,3,1,a,2,4,5"),
            ("SELECT id, customer.id, e.Customer.home.city FROM ev e", "ID,ID_2,CITY | 3,7,York"),
            (
                r#"SELECT größe, "名前", "a.b]", "customer"."id" FROM ev"#,
                "größe,名前,a.b],id | 1,a,4,7",
            ),
            (
                "SELECT city, customer_id, gr__e, COL_2x FROM ev",
                "CITY,CUSTOMER_ID,GR__E,COL_2X | York,7,1,2",
            ),
            ("SELECT city FROM (SELECT * FROM ev) GROUP BY customer.home.city", "CITY | York"),
            (r#"SELECT "ev", UNIX_TIMESTAMP(ev.ROWTIME) AS t FROM ev"#, "ev,T | 5,1000"),
            ("SELECT c FROM ev AS t (a, b, c, d, e, f, g, h)", "C | 3"),
            ("SELECT customer.name FROM ev", "!there is no member customer.name"),
        ],
    );
    check(
        r#"{"a": {"x": 1}, "b": {"x": 2}, "N": 3, "n": 4}"#,
        &[("SELECT n FROM ev", "N | 4"), ("SELECT x FROM ev", "?x is read as a.x, not as b.x")],
    );
}

#[test]
fn unused_members_have_no_effect() {
    let ids = Vec::from_iter((0..3_000).map(|id| format!(r#""k{id}": 1"#))).join(",");
    let records = format!(
        r#"{{"nan": [NaN, -Infinity], "cut": "\ud83d", "ids": {{{ids}}}, {ids}, "kilos": 1, "in": {{"n": 1}}}}"#
    ) + "\n---\n"
        + r#"{"kilos": "heavy", "in": {"n": 2}}"#;
    check(&records, &[(r#"SELECT "in".n FROM ev"#, "N | 1 | 2")]);
}

#[test]
fn types_hold_later_values_or_the_record_is_counted() {
    let records = r#"{"n": 5, "id": 9007199254740993, "ok": true, "t": "x", "ms": 7}
---
        {"n": 2.5, "id": 89490200001234567891, "ok": "yes", "t": {"a":1}, "ms": 3000000000, "new": 1}
        {"n": 9007199254740993}"#;
    check(
        records,
        &[
            (
                "SELECT n, id, MOD(ms, 2) AS m FROM ev",
                "N,ID,M | 5,9007199254740993,1 | 2.5,89490200001234567891,0 | 1 skipped: n: 9007199254740993 is not a value of DOUBLE",
            ),
            ("SELECT id + ms AS s FROM ev", "S | 9007199254741000 | 89490200004234567891 | "),
            ("SELECT ms / 2 + 1 AS h FROM ev", "H | 4 | 1500000001 | "),
            ("SELECT ms / 2 FROM ev", "?drops the remainder"),
            ("SELECT CAST(ms AS VARCHAR(10)) AS ms FROM ev", "MS | 7 | 3000000000 | "),
            ("SELECT ok FROM ev", "OK | TRUE |  | 1 skipped: ok: yes is not a value of BOOLEAN"),
            ("SELECT t FROM ev", r#"T | x | "{""a"":1}" | "#),
            ("SELECT n FROM ev -- N=DECIMAL(20,1)", "N | 5.0 | 2.5 | 9007199254740993.0"),
            ("SELECT new FROM ev -- new=INT", "NEW |  | 1 | "),
            ("SELECT * FROM ev -- typo=INT", "!the type of typo is set"),
            ("SELECT n FROM ev -- n=NUMBERS", "!is not a type"),
        ],
    );
    let long = format!(r#"{{"t": "{}"}}"#, "x".repeat(70_000));
    check(&long, &[("SELECT CHAR_LENGTH(t) AS n FROM ev", "N | 70000")]);
}

#[test]
fn no_digit_is_lost() {
    for value in
        ["89490200001234567891", "0.1234567890123456789012", "0.30000000000000004", &"9".repeat(50)]
    {
        check(&format!(r#"{{"v": {value}}}"#), &[("SELECT v FROM ev", &format!("V | {value}"))]);
    }
    check(
        r#"{"at": "2026-01-01T10:00:00.123456Z"}"#,
        &[
            ("SELECT at FROM ev", "AT | 2026-01-01T10:00:00.123456Z"),
            ("SELECT EXTRACT(HOUR FROM at) AS h FROM ev", "H | 10"),
        ],
    );
}

#[test]
fn csv_has_quotes_codes_and_gaps() {
    let rows = "02134,\"2 Quay, Hull\",1,+4420,3\n10001,=1+1,n/a,+4421,4\n10002,York,2.5,+4422,-";
    check(
        rows,
        &[
            (
                "SELECT COL_0, COL_1, COL_3 FROM ev LIMIT 2",
                "COL_0,COL_1,COL_3 | 02134,\"2 Quay, Hull\",'+4420 | 10001,'=1+1,'+4421",
            ),
            ("SELECT COL_1 FROM ev WHERE COL_0 > 10001", "COL_1 | York"),
            (
                "SELECT SUM(COL_2 + COL_4) AS s FROM ev WHERE COL_0 LIKE '0%'",
                "S | 4 | 2 skipped: COL_4: - is not a value of BIGINT",
            ),
            ("SELECT MAX(COL_2) FROM ev", "?COL_2 is compared as text"),
        ],
    );
    check("1\n2", &[("SELECT AVG(COL_0) AS mean FROM ev", "MEAN | 1.5")]);
    check("a;1,5\nb;2\nc", &[("SELECT * FROM ev", "?have 1 to 2 values")]);
    check(
        "{\"n\": 1} {\"n\": 2}\nhello\nworld",
        &[(
            "SELECT n FROM ev",
            "N | 1 | 2 | 2 skipped: the record is not JSON: expected value at line 1 column 1",
        )],
    );
}

#[test]
fn a_query_that_ends_needs_no_window() {
    let sales = "York,1\nHull,5\nYork,2\nLeeds,";
    let per_two_seconds =
        "SELECT COUNT(*) AS n FROM ev GROUP BY STEP(ev.ROWTIME BY INTERVAL '2' SECOND)";
    check(
        sales,
        &[
            (
                "SELECT COL_0, SUM(COL_1) AS s FROM ev GROUP BY COL_0 ORDER BY s DESC LIMIT 2",
                "COL_0,S | Hull,5 | York,3",
            ),
            ("SELECT DISTINCT COL_0 FROM ev ORDER BY 1", "COL_0 | Hull | Leeds | York"),
            ("SELECT COUNT(DISTINCT COL_0) AS n FROM ev", "N | 3"),
            ("SELECT COUNT(*) AS n, SUM(COL_1) AS s FROM ev WHERE COL_1 > 9", "N,S | 0,"),
            (
                "SELECT UNIX_TIMESTAMP(ROWTIME) AS t FROM ev ORDER BY ROWTIME DESC LIMIT 1",
                "T | 4000",
            ),
            (per_two_seconds, "N | 1 | 2 | 1"),
            (&format!("{per_two_seconds} ORDER BY n DESC"), "N | 2 | 1 | 1"),
            (&format!("SELECT SUM(n) AS s FROM ({per_two_seconds})"), "S | 4"),
            (
                "SELECT MIN(COL_1) AS n FROM ev UNION ALL SELECT MAX(COL_1) FROM ev ORDER BY n",
                "N | 1 | 5",
            ),
            ("SELECT COUNT(*) AS n FROM ev GROUP BY MONOTONIC(COL_1 > 0)", "N | 3 | 1"),
            (
                "SELECT COUNT(*) AS n FROM ev WINDOWED BY STAGGER (PARTITION BY COL_0 RANGE INTERVAL '1' DAY)",
                "N | 2 | 1 | 1",
            ),
            (
                "SELECT COL_0 AS c, COL_1 > 0 AS b FROM ev GROUP BY c, 2",
                "C,B | Hull,TRUE | Leeds, | York,TRUE",
            ),
            ("SELECT ROUND(AVG(COL_1), 2) AS mean FROM ev", "MEAN | 2.67"),
            (
                &per_two_seconds.replace("FROM ev", "FROM (SELECT * FROM ev ORDER BY ROWTIME) ev"),
                "N | 1 | 2 | 1",
            ),
            ("SELECT * FROM ev LIMIT 0", "COL_0,COL_1"),
        ],
    );
    check("", &[("SELECT COUNT(*) AS n FROM ev", "N | 0")]);
    check(
        "1\n---\n2\n3",
        &[
            ("SELECT * FROM ev LIMIT 2", "COL_0 | 1 | 2"),
            ("SELECT * FROM (SELECT COUNT(*) FROM ev)", "!--no-follow"),
        ],
    );
    let large = format!("{}\n", "x".repeat(100_000)).repeat(30);
    check(&large, &[("SELECT * FROM ev ORDER BY 1", "!more than 4 MiB of memory")]);
}

#[test]
fn a_status_shows_no_text_of_a_record() {
    for (error, want) in [
        (
            "kilos: a: secret is not a value of INTEGER",
            "a value of the column kilos is not of type INTEGER",
        ),
        ("the new ROWTIME 2026-01-01 is late", "the new ROWTIME … is late"),
        (r#""secret: \"a" is not a value of DATE"#, r#""…" is not a value of DATE"#),
    ] {
        assert_eq!(analytics::without_values(error), want);
    }
}

#[test]
fn a_wider_type_rounds_nothing() {
    check(
        "1999,123456789012\n---\n2.5,1\n02134,1",
        &[
            ("SELECT COL_0 * 0.01 AS v FROM ev LIMIT 2", "V | 19.99 | 0.025"),
            (
                "SELECT COL_1 * 1000003 + COL_0 AS v FROM ev LIMIT 2",
                "V | 123457159382369035 | 1000005.5",
            ),
            (
                "SELECT COL_0 FROM ev",
                "COL_0 | 1999 | 2.5 | 1 skipped: COL_0: 02134 is not a value of DOUBLE",
            ),
        ],
    );
}

#[test]
fn times_are_compared_as_times() {
    let rows = "1,2026-03-01T09:00:00.123456+02:00,2026-03-01\n2,2026-03-01T08:00:00Z,2025-03-01";
    check(
        rows,
        &[
            ("SELECT COL_0 FROM ev WHERE COL_1 < '2026-03-01 07:30:00'", "COL_0 | 1"),
            (
                "SELECT COL_0 FROM ev WHERE COL_1 BETWEEN '2026-03-01T03:00:00-05' AND '2026-03-02'",
                "COL_0 | 2",
            ),
            ("SELECT COL_0 FROM ev WHERE COL_1 LIKE '%Z'", "COL_0 | 2"),
            ("SELECT COL_0 FROM ev ORDER BY COL_1", "COL_0 | 1 | 2"),
            ("SELECT MAX(COL_1) AS t FROM ev", "T | 2026-03-01 08:00:00.000"),
            ("SELECT COL_1 FROM ev LIMIT 1", "COL_1 | 2026-03-01T09:00:00.123456+02:00"),
            ("SELECT EXTRACT(YEAR FROM COL_2) AS y FROM ev", "Y | 2026 | 2025"),
        ],
    );
}

#[test]
fn a_doubtful_guess_has_a_warning() {
    check(
        "a;1,5",
        &[("SELECT COL_0 FROM ev", "COL_0 | a"), ("SELECT * FROM ev", "?split at \";\"")],
    );
    check(
        "\"GET\" at 09:00:00,123 ERROR boom",
        &[
            ("SELECT * FROM ev", "?split at \",\""),
            ("SELECT COUNT(*) AS n FROM ev WHERE COL_0 LIKE '\"%ERROR%' -- lines", "N | 1"),
        ],
    );
    check(
        r#"{"id": 1, "Id": 2, "fee": {"n": 5}, "ev": {"id": 3, "n": 4, "user": {"name": "a"}}}"#,
        &[
            ("SELECT id FROM ev", "?not as Id"),
            ("SELECT ev.id FROM ev", "?write ev.ev.id"),
            ("SELECT ev.ev.id, ev.n, user.name FROM ev", "ID,N,NAME | 3,4,a"),
        ],
    );
    check(
        "{\"u\": {\"k\": 1}}\n---\n{\"u\": [{}]}",
        &[(
            "SELECT u.k FROM ev",
            "K | 1 | 1 skipped: \"[{}]\" is an array, and earlier records had an object there",
        )],
    );
}

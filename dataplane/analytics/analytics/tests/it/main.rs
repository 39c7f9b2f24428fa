//! Runs generated queries under a cap on memory. An allocation beyond the cap aborts the test, as it would end a server.

#![cfg(test)]

use std::alloc::System;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use analytics::{
    Application, Engine, Format, InputColumn, InputSchema, Record, Rows, SourceEvent, StateError,
    StateFile, StateFiles, StateStorage, plan, plan_flink,
};
use twox_hash::XxHash64;

#[global_allocator]
static ALLOCATOR: cap::Cap<System> = cap::Cap::new(System, usize::MAX);

const STATE_BYTES_MAX: usize = 8 << 20;
/// For the batches on their way from one operator to the next.
const BATCHES_BYTES_MAX: usize = 56 << 20;
/// The number of combinations of a query and records in an ordinary run. A long run has all.
const SAMPLE: usize = 12;

/// The records that the queries read.
#[derive(Clone, Copy, Debug)]
enum Records {
    /// Short texts, of which no two are equal.
    Different,
    /// Short texts, and a long one in every hundredth record.
    SomeLong,
    /// One shard has events of many different days, and another one holds back the watermark.
    Scattered,
}

impl Records {
    const ALL: [Records; 3] = [Records::Different, Records::SomeLong, Records::Scattered];

    fn texts(self, count: usize) -> Vec<String> {
        let record = |number: usize| {
            let (length, year) = match self {
                Records::SomeLong if number % 100 == 50 => (200_000, 2_026),
                Records::Scattered => (0, 2_026 + number),
                _ => (0, 2_026),
            };
            let (text, key) = (format!("{}{number:040}", "z".repeat(length)), number % 3);
            let time = format!("{year}-03-01 00:00:{:02}.{:03}", number / 100, number % 100);
            format!(r#"{{"n": {number}, "k": {key}, "v": "{text}", "ts": "{time}"}}"#)
        };
        (0..count).map(record).collect()
    }
}

#[derive(Clone, Debug)]
enum Query {
    Flink(String),
    Kinesis(String),
}

impl Query {
    /// A text in each of 400 overlapping windows exceeds the cap with few records. More would take minutes.
    fn record_count(&self) -> usize {
        let (Query::Flink(code) | Query::Kinesis(code)) = self;
        let has = |words: &[&str]| words.iter().any(|word| code.contains(word));
        if has(&["HOP(", "CUMULATE("]) && has(&["MAX(", "MIN(", "LAST_VALUE("]) {
            60
        } else {
            1_000
        }
    }
}

/// Each query returns one text. A filter then drops it, so that the test needs little disk.
fn queries() -> Vec<Query> {
    let aggregates = [
        "COUNT(*)",
        "COUNT(DISTINCT v)",
        "SUM(DISTINCT n) + STDDEV_POP(n)",
        "MAX(v)",
        "LAST_VALUE(v)",
        "MIN(RPAD(LEFT(v, 40), 9000, 'x'))",
    ];
    let windows = [
        "TABLE(TUMBLE(TABLE s, DESCRIPTOR(ts), INTERVAL '1' DAY))",
        "TABLE(HOP(TABLE s, DESCRIPTOR(ts), INTERVAL '3' MINUTE, INTERVAL '1' DAY))",
        "TABLE(HOP(TABLE s, DESCRIPTOR(ts), INTERVAL '7' MINUTE, INTERVAL '2' DAY))",
        "TABLE(CUMULATE(TABLE s, DESCRIPTOR(ts), INTERVAL '3' MINUTE, INTERVAL '1' DAY))",
        "TABLE(CUMULATE(TABLE s, DESCRIPTOR(ts), INTERVAL '3' MINUTE, INTERVAL '1' DAY)) WHERE 0 < n",
        "TABLE(SESSION(TABLE s, DESCRIPTOR(ts), INTERVAL '1' DAY))",
    ];
    let mut flink = Vec::new();
    for aggregate in aggregates {
        let select = format!("SELECT CAST({aggregate} AS STRING) FROM");
        for window in windows {
            let group = |keys| format!("{select} {window} GROUP BY window_start, window_end{keys}");
            flink.extend(["", ", k", ", v"].map(group));
        }
        let over = |frame| {
            let window = format!("PARTITION BY k ORDER BY ts {frame} PRECEDING");
            format!("SELECT CAST({aggregate} OVER ({window}) AS STRING) FROM s")
        };
        let frames = ["ROWS 300", "RANGE INTERVAL '5' SECOND", "ROWS UNBOUNDED"];
        flink.extend(frames.map(over).into_iter().filter(|_| !aggregate.contains("DISTINCT")));
    }
    let near = "a.ts BETWEEN b.ts - INTERVAL '1' SECOND AND b.ts + INTERVAL '1' SECOND";
    for join in ["JOIN", "LEFT JOIN", "FULL JOIN"] {
        flink.push(format!("SELECT b.v FROM s a {join} s b ON a.k = b.k AND {near}"));
    }
    let long = "RPAD('', 100000, 'xxxxxxxxxx')";
    flink.extend([
        format!("SELECT CONCAT({long}, LEFT(v, 40)) FROM s"),
        format!("SELECT v FROM s WHERE CONCAT({long}, LEFT(v, 40)) <> ''"),
        format!("SELECT DISTINCT CONCAT({long}, LEFT(v, 40)) FROM s"),
        format!("SELECT {long} FROM s"),
        "SELECT CAST(v AS CHAR(65535)) || CAST(v AS CHAR(65535)) FROM s".to_owned(),
        "SELECT REPLACE(v, 'z', v) FROM s".to_owned(),
        format!("SELECT a.v FROM s a JOIN s b ON a.k = b.k AND {near} AND CAST(a.v AS DATE) IS NULL"),
        format!("SELECT v FROM {}", windows[1]),
        format!(
            "SELECT v FROM (SELECT v, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY n) AS place \
             FROM {}) WHERE place < 4",
            windows[0]
        ),
        "SELECT text FROM s MATCH_RECOGNIZE (ORDER BY ts MEASURES MAX(B.v) AS text PATTERN (B+ C) \
         WITHIN INTERVAL '5' SECOND DEFINE C AS MOD(n, 600) = 599, B AS MOD(n, 600) < 599)"
            .to_owned(),
        "SELECT t.v FROM s JOIN lookup FOR SYSTEM_TIME AS OF s.ts AS t ON s.k = t.k".to_owned(),
        "SELECT s.v FROM s JOIN lookup FOR SYSTEM_TIME AS OF s.ts AS t ON s.k = t.k".to_owned(),
    ]);
    let kinesis = [
        r#"MAX("v") FROM S GROUP BY "n", STEP(S.ROWTIME BY INTERVAL '1' HOUR)"#,
        r#"MAX("v") FROM S WINDOWED BY STAGGER (PARTITION BY "v" RANGE INTERVAL '1' HOUR)"#,
        r#"MAX("v") OVER (ROWS 900 PRECEDING) || '' FROM S"#,
        r#"FIRST_VALUE("v") OVER (PARTITION BY "k" RANGE INTERVAL '1' HOUR PRECEDING) FROM S"#,
        r#""v" FROM S ORDER BY STEP(S.ROWTIME BY INTERVAL '1' HOUR), "v""#,
        r#"B."v" FROM S OVER (ROWS 50 PRECEDING) AS A JOIN S OVER (ROWS 50 PRECEDING) AS B ON A."k" = B."k""#,
        r#""v" FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM "v", "n" FROM S), 10, 64))"#,
    ];
    let kinesis = kinesis.map(|query| Query::Kinesis(format!("SELECT STREAM {query}")));
    flink.into_iter().map(Query::Flink).chain(kinesis).collect()
}

fn schema(columns: &[(&str, &str)]) -> InputSchema {
    let column = |(name, kind): &(&str, &str)| InputColumn {
        name: (*name).to_owned(),
        kind: kind.parse().unwrap(),
        path: Some(format!("$.{name}")),
    };
    InputSchema::new(Format::Json, columns.iter().map(column).collect()).unwrap()
}

fn prepare(query: &Query) -> (Application, InputSchema, Vec<Rows>) {
    match query {
        Query::Flink(query) => {
            let code = format!(
                "CREATE TABLE s (n INT, k INT, v STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) \
                 WITH ('connector' = 'kinesis', 'stream' = 's'); CREATE TABLE t (x STRING); \
                 CREATE VIEW found (x) AS {query}; INSERT INTO t SELECT x FROM found WHERE x = '';"
            );
            let lookup = schema(&[("k", "INTEGER"), ("v", "VARCHAR(9)")]);
            let rows = lookup.read_table(r#"{"k": 2, "v": "a"}"#.repeat(500).as_bytes()).unwrap();
            let mut planned = plan_flink(&code, vec![lookup.table("lookup")], 0).unwrap();
            (planned.application, planned.sources.remove(0).schema, vec![rows.rows])
        }
        Query::Kinesis(query) => {
            let schema = schema(&[("n", "INTEGER"), ("k", "INTEGER"), ("v", "VARCHAR")]);
            let code =
                format!("CREATE STREAM T (X VARCHAR); CREATE PUMP P AS INSERT INTO T {query};");
            (plan(&code, vec![schema.stream("S")], Vec::new(), 0).unwrap(), schema, Vec::new())
        }
    }
}

/// Returns the error with which the application stopped.
fn run(query: &Query, records: Records) -> Result<(), StateError> {
    eprintln!("{records:?}: {query:?}");
    let ((application, schema, tables), texts) =
        (prepare(query), records.texts(query.record_count()));
    let record = |(number, text): (i64, _)| Record {
        time: number,
        data: String::as_bytes(text),
        shard: if number == 0 && matches!(records, Records::Scattered) { "slow" } else { "fast" },
        ..Record::default()
    };
    let (rows, refused) = schema.read(&(0..).zip(&texts).map(record).collect::<Vec<_>>());
    assert_eq!(refused, []);
    let storage = StateStorage::new(Arc::new(TemporaryFiles), STATE_BYTES_MAX);
    ALLOCATOR.set_limit(ALLOCATOR.allocated() + STATE_BYTES_MAX + BATCHES_BYTES_MAX).unwrap();
    let mut engine = Engine::new(&application, &tables, storage).unwrap();
    for (name, keys) in [("slow", 0..=0), ("fast", 1..=u128::MAX)] {
        engine.observe(&SourceEvent::Shard { input: 0, name: name.to_owned(), keys });
    }
    engine.push(0, rows);
    engine.observe(&SourceEvent::End);
    let result = [1_000, i64::MAX / 2].into_iter().try_for_each(|bound| {
        engine.advance(bound)?;
        engine.checkpoint()?.write().map(drop)
    });
    ALLOCATOR.set_limit(usize::MAX).unwrap();
    result
}

struct TemporaryFiles;
struct TemporaryFile(File);

impl StateFiles for TemporaryFiles {
    fn create(&self) -> io::Result<Arc<dyn StateFile>> {
        Ok(Arc::new(TemporaryFile(tempfile::tempfile()?)))
    }

    fn open(&self, _: u64) -> io::Result<Arc<dyn StateFile>> {
        Err(io::ErrorKind::NotFound.into())
    }
}

impl StateFile for TemporaryFile {
    /// Only a restore needs the number.
    fn number(&self) -> u64 {
        0
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all_at(bytes, offset)
    }

    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.0.read_exact_at(bytes, offset)
    }
}

/// This is the only test of its program, because the cap is for all threads.
#[test]
fn a_query_stays_within_its_memory_or_stops_only_its_application() {
    let visitors = "SELECT CAST(COUNT(DISTINCT v) AS STRING) FROM TABLE(CUMULATE(TABLE s, DESCRIPTOR(ts), \
        INTERVAL '1' MINUTE, INTERVAL '1' DAY)) GROUP BY window_start, window_end";
    assert_eq!(run(&Query::Flink(visitors.to_owned()), Records::Different), Ok(()));

    let seed = std::env::var("LEAT_TEST_SEED").map_or(0, |seed| seed.parse().unwrap());
    let mut all: Vec<(Query, Records)> =
        queries().iter().flat_map(|query| Records::ALL.map(|it| (query.clone(), it))).collect();
    if std::env::var_os("LEAT_TEST_LONG").is_none() {
        all.sort_by_cached_key(|case| XxHash64::oneshot(seed, format!("{case:?}").as_bytes()));
        all.truncate(SAMPLE);
    }
    for (query, records) in all {
        let result = run(&query, records);
        assert!(
            matches!(result, Ok(()) | Err(StateError::TooLarge(_) | StateError::TooManyMatches(_))),
            "{result:?}"
        );
    }
}

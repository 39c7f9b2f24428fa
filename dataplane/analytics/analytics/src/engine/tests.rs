//! Many rows, so that operators divide them into batches, use several threads, and merge runs.

use std::fmt::Write;
use std::sync::Arc;

use arrow_array::{ArrayRef, Int64Array};

use super::*;
use crate::input::{Format, InputColumn, InputSchema, Record};
use crate::operator::window_group::GroupWindows;
use crate::operator::{Operator, Output, RowFault};
use crate::output::OutputFormat;
use crate::plan::{Plan, plan, plan_flink};
use crate::state::{StatePart, StateResult};

const ROWS: u64 = 12_000;
/// Rows in this table are not late.
const TABLE: &str = "CREATE TABLE s (id BIGINT, g INT, x DOUBLE, ts TIMESTAMP(3), \
    WATERMARK FOR ts AS ts - INTERVAL '6' SECOND) WITH ('connector' = 'kinesis', 'stream' = 's');";
const START: i64 = 1_700_000_000_000;

/// Records at 1,000 different times. Their event times are up to five seconds earlier.
fn records() -> Vec<(i64, String)> {
    let record = |number: u64| {
        let random =
            |range: u64| twox_hash::XxHash64::oneshot(range, &number.to_le_bytes()) % range;
        let time = START + (number / 12 * 10).cast_signed();
        let event = crate::time::timestamp_text(time - (random(50) * 100).cast_signed());
        // Some keys are too long for a `Key` without an allocation.
        let (key, zeros) = (random(5_000), random(2) as usize * 40);
        let mut text = format!(
            r#"{{"id": {number}, "k": "{key:0zeros$}", "g": {}, "ts": "{event}""#,
            random(3)
        );
        write!(text, r#", "x": 0.{}}}"#, random(1_000)).unwrap();
        (time, text)
    };
    (0..ROWS).map(record).collect()
}

/// The results of all streams and the errors, for steps of this many records. With `restarts`, each step starts from a checkpoint.
fn results(
    application: &Application,
    schema: &InputSchema,
    step: usize,
    storage: &StateStorage,
    restarts: bool,
) -> (Vec<String>, Vec<ErrorRow>) {
    let new_engine = || Engine::new(application, &[], storage.clone()).unwrap();
    let (records, mut engine) = (records(), new_engine());
    let (mut results, mut errors) = (vec![Vec::new(); application.relations.len()], Vec::new());
    for records in records.chunks(step).chain([&[][..]]) {
        let converted = records.iter().map(|(time, text)| Record {
            time: *time,
            data: text.as_bytes(),
            ..Record::default()
        });
        if records.is_empty() {
            engine.observe(&SourceEvent::End);
        }
        engine.push(0, schema.read(&converted.collect::<Vec<_>>()).0);
        let mut progress =
            engine.advance(records.last().map_or(START + 86_400_000, |(time, _)| *time)).unwrap();
        errors.append(&mut progress.errors);
        for (name, rows) in progress.all_rows().unwrap() {
            let at = application.relations.iter().position(|it| it.name == name).unwrap();
            results[at].extend(application.relations[at].records(&rows, OutputFormat::Csv).0);
        }
        if restarts {
            let checkpoint = engine.checkpoint().unwrap().write().unwrap();
            engine = new_engine();
            engine.restore(&checkpoint.bytes, STATE_FORMAT).unwrap();
        }
    }
    (results.into_iter().map(|text| String::from_utf8(text).unwrap()).collect(), errors)
}

fn check(application: &Application, schema: &InputSchema) {
    let (want, _) = results(application, schema, ROWS as usize, &StateStorage::in_memory(), false);
    let spilling = StateStorage { spill_bytes: 200 << 10, ..StateStorage::in_memory() };
    for (step, storage, restarts) in
        [(701, &spilling, false), (2_503, &StateStorage::in_memory(), true)]
    {
        let (found, errors) = results(application, schema, step, storage, restarts);
        assert_eq!(errors, []);
        for ((relation, found), want) in application.relations.iter().zip(found).zip(&want) {
            let different = found
                .lines()
                .zip(want.lines())
                .enumerate()
                .find(|(_, (found, want))| found != want);
            assert!(found == *want, "{} in steps of {step}: {different:?}", relation.name);
            assert!(20 < want.lines().count(), "{}: {want}", relation.name);
        }
    }
}

#[test]
fn results_of_the_kinesis_dialect_do_not_depend_on_steps_spills_or_checkpoints() {
    let queries = [
        "SELECT STREAM K, SUM(X) FROM S GROUP BY K, STEP(S.ROWTIME BY INTERVAL '8' SECOND)",
        "SELECT STREAM K, COUNT(*) + AVG(ID) + MIN(X) + 2 * FIRST_VALUE(X) + 3 * LAST_VALUE(NULLIF(G, 0)) FROM S \
         GROUP BY K, STEP(S.ROWTIME BY INTERVAL '8' SECOND)",
        "SELECT STREAM K, AVG(X) FROM S WINDOWED BY STAGGER (PARTITION BY K RANGE INTERVAL '3' SECOND)",
        "SELECT STREAM K, SUM(X) OVER (PARTITION BY K RANGE INTERVAL '2' SECOND PRECEDING) FROM S",
        "SELECT STREAM K, X FROM S ORDER BY STEP(S.ROWTIME BY INTERVAL '8' SECOND), G",
        "SELECT STREAM K, X FROM S WHERE G = 0 UNION ALL SELECT STREAM K, X FROM S WHERE G = 1",
        "SELECT STREAM A.K, B.X FROM S OVER (RANGE INTERVAL '3' SECOND PRECEDING) AS A \
         FULL JOIN S OVER (RANGE INTERVAL '1' SECOND PRECEDING) AS B ON A.K = B.K AND A.ID < B.ID",
        "SELECT STREAM K, ANOMALY_SCORE FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM K, X FROM S WHERE MOD(ID, 20) = 0), 5, 32))",
    ];
    let pump = |(at, query)| {
        format!(
            "CREATE STREAM S{at} (K VARCHAR(64), X DOUBLE); CREATE PUMP P{at} AS INSERT INTO S{at} {query};"
        )
    };
    let column = |(name, kind): (&str, &str)| InputColumn {
        name: name.to_uppercase(),
        kind: kind.parse().unwrap(),
        path: Some(format!("$.{name}")),
    };
    let columns =
        [("id", "BIGINT"), ("k", "VARCHAR(64)"), ("g", "INTEGER"), ("x", "DOUBLE")].map(column);
    let schema = InputSchema::new(Format::Json, columns.into()).unwrap();
    let code: String = queries.iter().enumerate().map(pump).collect();
    check(&plan(&code, vec![schema.stream("S")], Vec::new(), START).unwrap(), &schema);
}

#[test]
fn results_of_flink_sql_do_not_depend_on_steps_spills_or_checkpoints() {
    let queries = [
        "SELECT k, SUM(x) FROM TABLE(HOP(TABLE s, DESCRIPTOR(ts), INTERVAL '4' SECOND, INTERVAL '8' SECOND)) \
         GROUP BY k, window_start, window_end",
        "SELECT k, SUM(id) + MAX(x) + 2 * FIRST_VALUE(x) + 3 * LAST_VALUE(x) FROM s \
         GROUP BY k, HOP(ts, INTERVAL '2' SECOND, INTERVAL '6' SECOND)",
        "SELECT k, SUM(x) FROM s GROUP BY k, SESSION(ts, INTERVAL '2' SECOND)",
        "SELECT k, SUM(x) OVER (PARTITION BY g ORDER BY ts RANGE BETWEEN INTERVAL '1' SECOND PRECEDING AND CURRENT ROW) FROM s",
        "SELECT k, x FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end, g ORDER BY x) AS n \
         FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(ts), INTERVAL '1' HOUR))) WHERE n <= 3000",
        // Many rows are equal in this order.
        "SELECT k, x FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY g DESC) AS n \
         FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(ts), INTERVAL '8' SECOND))) WHERE n <= 30",
        // Only rows beyond the limit would cause an error.
        "SELECT k, y FROM (SELECT k, x + 1 / g AS y, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY g DESC, x) AS n \
         FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(ts), INTERVAL '1' HOUR))) WHERE n <= 3000",
        "SELECT a.k, b.x FROM s a LEFT JOIN s b ON a.k = b.k AND a.id < b.id AND a.ts BETWEEN b.ts - INTERVAL '2' SECOND AND b.ts",
        "SELECT * FROM s MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES B.x AS x PATTERN (A B) WITHIN INTERVAL '2' SECOND \
         DEFINE A AS g = 0, B AS g = 1)",
        "SELECT k, SUM(x) + COUNT(DISTINCT g) FROM s GROUP BY k",
        "SELECT k, x + n FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY MOD(id, 900) ORDER BY x) AS n FROM s) WHERE n <= 3",
        "SELECT a.k, b.x FROM s a JOIN s b ON a.k = b.k AND a.id < b.id",
        "SELECT a.k, b.x FROM s a JOIN last_rows FOR SYSTEM_TIME AS OF a.ts AS b ON a.k = b.k",
    ];
    let insert = |(at, query)| {
        format!("CREATE TABLE t{at} (k STRING, x DOUBLE); INSERT INTO t{at} {query};")
    };
    let mut code = "CREATE TABLE s (id BIGINT, k STRING, g INT, x DOUBLE, ts TIMESTAMP(3), \
        WATERMARK FOR ts AS ts - INTERVAL '6' SECOND) WITH ('connector' = 'kinesis', 'stream' = 's'); \
        SET 'table.exec.state.ttl' = '2 s'; CREATE VIEW last_rows AS \
        SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY ts DESC) AS n FROM s WHERE g = 0) WHERE n = 1;".to_owned();
    code.extend(queries.iter().enumerate().map(insert));
    let planned = plan_flink(&code, Vec::new(), START).unwrap();
    check(&planned.application, &planned.sources[0].schema);
}

#[test]
fn an_older_window_function_can_group_the_rows_of_other_windows() {
    let lines = |keys: &str| {
        let code = format!(
            "{TABLE} CREATE TABLE t (g INT, n BIGINT); INSERT INTO t SELECT g, COUNT(*) \
             FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(ts), INTERVAL '4' SECOND)) GROUP BY g, {keys};"
        );
        let planned = plan_flink(&code, Vec::new(), START).unwrap();
        let storage = StateStorage::in_memory();
        let (texts, _) =
            results(&planned.application, &planned.sources[0].schema, 5_000, &storage, false);
        let mut lines: Vec<String> = texts[planned.application.pumps.last().unwrap().target]
            .lines()
            .map(str::to_owned)
            .collect();
        lines.sort();
        lines
    };
    let hop = "HOP(ts, INTERVAL '2' SECOND, INTERVAL '6' SECOND)";
    let found = lines(&format!("window_start, window_end, {hop}"));
    assert!(20 < found.len());
    assert_eq!(found, lines(&format!("{hop}, window_start, window_end")));
}

/// Keeps one operator within a budget, and records the largest size of its state.
struct PeakMemory {
    budget: MemoryBudget,
    bytes: usize,
    peak: usize,
}

impl Output for PeakMemory {
    fn receive(&mut self, _: Rows) -> StateResult {
        Ok(())
    }

    fn report(&mut self, _: RowFault) {}

    fn limit_memory(&mut self, state: &mut [&mut dyn StatePart]) -> StateResult {
        self.peak = self.peak.max(state.iter_mut().map(|part| part.memory_bytes()).sum());
        self.budget.spill_if_exceeded(state, &mut self.bytes)
    }
}

#[test]
fn groups_are_spilled_while_one_batch_is_added_to_many_windows() {
    let code = format!(
        "{TABLE} CREATE TABLE t (n BIGINT); INSERT INTO t SELECT COUNT(*) FROM s \
         GROUP BY id, HOP(ts, INTERVAL '1' HOUR, INTERVAL '40' HOUR);"
    );
    let planned = plan_flink(&code, Vec::new(), START).unwrap();
    let storage = StateStorage { spill_bytes: 2 << 20, ..StateStorage::in_memory() };
    let plan = &planned.application.pumps.last().unwrap().plan;
    let mut plans = std::iter::successors(Some(plan), |plan| plan.inputs().pop());
    let settings = plans.find_map(|plan| match plan {
        Plan::GroupWindows { settings, .. } => Some(settings),
        _ => None,
    });
    let mut operator = GroupWindows::new(settings.unwrap(), &storage);
    let numbers: ArrayRef = Arc::new(Int64Array::from_iter_values(0..4_000));
    let rows = Rows { times: vec![i64::MIN; 4_000].into(), columns: vec![numbers; 5] };
    let mut out = PeakMemory { budget: MemoryBudget::new(&storage), bytes: 0, peak: 0 };
    operator.push(0, rows, &mut out).unwrap();
    out.limit_memory(&mut operator.state()).unwrap();
    // All groups would need 38 MB.
    assert!((2 << 20..8 << 20).contains(&out.peak), "{}", out.peak);
}

#[test]
fn rows_in_panes_have_the_results_and_errors_of_rows_in_each_window() {
    let run = |windows: &str, condition: &str| {
        // Some rows are late for their first windows, few for all, and few have an error.
        let code = format!(
            "CREATE TABLE s (id BIGINT, g INT, x DOUBLE, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '4.5' SECOND) \
             WITH ('connector' = 'kinesis', 'stream' = 's'); CREATE TABLE t (g INT, e TIMESTAMP(3), x DOUBLE, n BIGINT); \
             INSERT INTO t SELECT g, window_end, SUM(x), LAST_VALUE(1000 / MOD(id, 997)) \
             FROM TABLE({windows}) {condition} GROUP BY g, window_start, window_end;"
        );
        let planned = plan_flink(&code, Vec::new(), START).unwrap();
        let has_panes = !planned.application.to_string().contains("find the windows");
        assert_eq!(has_panes, condition.is_empty());
        results(
            &planned.application,
            &planned.sources[0].schema,
            37,
            &StateStorage::in_memory(),
            false,
        )
    };
    for windows in [
        "HOP(TABLE s, DESCRIPTOR(ts), INTERVAL '0.1' SECOND, INTERVAL '0.3' SECOND)",
        "HOP(TABLE s, DESCRIPTOR(ts), INTERVAL '1' SECOND, INTERVAL '4' SECOND, INTERVAL '0.35' SECOND)",
        "CUMULATE(TABLE s, DESCRIPTOR(ts), INTERVAL '0.5' SECOND, INTERVAL '3' SECOND)",
    ] {
        let (want, errors) = run(windows, "WHERE window_start < window_end");
        assert!(want.iter().any(|rows| 30 < rows.lines().count()) && !errors.is_empty());
        assert!(run(windows, "") == (want, errors), "{windows}");
    }
}

//! Runs a query in the child process, and reports its rows.

use std::collections::VecDeque;
use std::io::{self, Read};

use analytics::{PLANNER_STACK_BYTES, Record, Rows};
use bytes::Bytes;
use child_process::{limit_resources, message};
use processing::{UserRecord, deaggregate};
use serde_json::{Value, json};

use super::message::{Batch, QUERY_TIME_MAX, QueryJob, RecordHeader, Reply};
use crate::query::{Query, QueryError};

/// A report has the newest rows within these limits.
const ROWS_MAX: usize = 5_000;
const ROWS_BYTES_MAX: usize = 2 << 20;
const TEXT_CHARS_MAX: usize = 1_000;
/// The lowest priority, so that producers and consumers come first.
const NICENESS: i32 = 19;

/// Runs until the server closes standard input.
pub(super) fn serve(job: &QueryJob) -> io::Result<()> {
    rustix::process::setpriority_process(None, NICENESS)?;
    let mut input = io::stdin().lock();
    let send = |reply: Reply| super::reply(&reply);
    // The limit on processor time ends a process whose server was killed.
    limit_resources(job.memory_bytes + PLANNER_STACK_BYTES as u64, QUERY_TIME_MAX)?;
    let planned = Query::new(&job.query, &job.inputs, job.now);
    limit_resources(job.memory_bytes, QUERY_TIME_MAX)?;
    let mut query = match planned {
        Ok(query) => query,
        Err(error) => return send(failure(&error)),
    };
    let columns = query.result.columns.iter();
    let columns = columns.map(|it| json!({"Name": it.name, "Type": it.kind.to_string()}));
    let start = json!({"Start": {
        "Inputs": job.inputs,
        "Columns": Vec::from_iter(columns),
        "Plan": query.plan.to_string(),
        "Warnings": query.plan.warnings,
    }});
    send(Reply { line: start.to_string(), is_last: false })?;
    let mut report = Report::default();
    loop {
        let batch: Batch = message::read(&mut input, usize::MAX)?;
        push(&mut query, &batch.records, &mut input, &mut report)?;
        let (results, errors) = match query.advance(batch.bound) {
            Ok(advanced) => advanced,
            Err(message) => return send(failure(&QueryError::Other(message))),
        };
        results.iter().for_each(|rows| report.add_rows(&query, rows));
        report.add_errors(errors);
        let line = batch.wants_report.then(|| std::mem::take(&mut report).into_line(batch.bound));
        send(Reply { line: line.unwrap_or_default(), is_last: false })?;
    }
}

fn failure(error: &QueryError) -> Reply {
    let (line, column) = match error {
        QueryError::Sql(error) => error.place().unzip(),
        QueryError::Other(_) => (None, None),
    };
    let end = json!({"End": {"Message": error.to_string(), "Line": line, "Column": column}});
    Reply { line: end.to_string(), is_last: true }
}

/// Reads the bytes of the records, and passes them to the query.
fn push(
    query: &mut Query,
    headers: &[RecordHeader],
    input: &mut impl Read,
    report: &mut Report,
) -> io::Result<()> {
    let length = headers.iter().map(|header| header.key_bytes + header.data_bytes).sum();
    let mut bytes = Bytes::from(message::read_bytes(input, length)?);
    let mut parts = Vec::with_capacity(headers.len());
    for header in headers {
        let (partition_key, data) =
            (bytes.split_to(header.key_bytes), bytes.split_to(header.data_bytes));
        let found = deaggregate(&data).unwrap_or_else(|| vec![UserRecord { partition_key, data }]);
        parts.extend(found.into_iter().map(|part| (header, part)));
    }
    report.records += parts.len();
    // The sort is stable, so each input stays in the order of time.
    parts.sort_by_key(|(header, _)| header.input);
    for of_input in parts.chunk_by(|(one, _), (next, _)| one.input == next.input) {
        let records = of_input.iter().map(|(header, part)| Record {
            time: header.time,
            arrived: header.time,
            shard: &header.shard,
            partition_key: str::from_utf8(&part.partition_key).unwrap_or_default(),
            sequence_number: &header.sequence_number,
            data: &part.data,
        });
        report.add_errors(query.push(of_input[0].0.input, &Vec::from_iter(records)));
    }
    Ok(())
}

/// What has happened since the last report.
#[derive(Default)]
struct Report {
    records: usize,
    /// As JSON.
    rows: VecDeque<String>,
    rows_bytes: usize,
    /// Includes the rows that were left out.
    row_count: usize,
    errors: usize,
    last_error: Option<String>,
}

impl Report {
    fn add_rows(&mut self, query: &Query, rows: &Rows) {
        self.row_count += rows.len();
        for row in rows.len().saturating_sub(ROWS_MAX)..rows.len() {
            let texts = rows.texts(&query.result, row).into_iter();
            let values: Value = texts.map(|text| text.map(shortened)).collect();
            let json = json!({"Millis": rows.times.value(row), "Values": values}).to_string();
            self.rows_bytes += json.len();
            self.rows.push_back(json);
            while ROWS_MAX < self.rows.len() || ROWS_BYTES_MAX < self.rows_bytes {
                self.rows_bytes -= self.rows.pop_front().map_or(0, |oldest| oldest.len());
            }
        }
    }

    fn add_errors(&mut self, mut errors: Vec<String>) {
        self.errors += errors.len();
        self.last_error = errors.pop().map(shortened).or(self.last_error.take());
    }

    fn into_line(self, bound: i64) -> String {
        let progress = json!({
            "ReachedMillis": bound,
            "Records": self.records,
            "Rows": self.row_count,
            "Errors": self.errors,
            "LastError": self.last_error,
        });
        format!(r#"{{"Progress":{progress},"Rows":[{}]}}"#, Vec::from(self.rows).join(","))
    }
}

fn shortened(mut text: String) -> String {
    if let Some((end, _)) = text.char_indices().nth(TEXT_CHARS_MAX) {
        text.replace_range(end.., "…");
    }
    text
}

//! Runs a query in the child process, and reports its rows.

use std::collections::VecDeque;
use std::io::{self, Read};

use analytics::{PLANNER_STACK_BYTES, PlannedQuery, QueryMode, QueryStream, Relation, Rows};
use bytes::Bytes;
use child_process::{limit_resources, message};

use super::message::{Batch, QUERY_TIME_MAX, RecordHeader, Reply};
use super::reply;
use crate::query::reply::{
    QueryEnd, QueryInput, QueryMessage, QueryProgress, QueryRow, QueryStart, ResultColumn,
};
use crate::query::{
    ExportFormat, Query, QueryCounts, QueryError, QueryOutput, QueryRecord, QuerySettings,
    ShownTable,
};

/// A report has the newest rows within these limits. A query that ends reports only its first rows.
const ROWS_MAX: usize = 5_000;
const ROWS_BYTES_MAX: usize = 2 << 20;
const TEXT_CHARS_MAX: usize = 1_000;
/// An export is sent in parts of about this size.
const EXPORT_BYTES: usize = 64 << 10;
/// The lowest priority, so that producers and consumers come first.
const NICENESS: i32 = 19;

/// Runs until the query ends, or the server closes standard input.
pub(super) fn serve(settings: QuerySettings, export: Option<ExportFormat>) -> io::Result<()> {
    rustix::process::setpriority_process(None, NICENESS)?;
    // The limit on processor time ends a process whose server was killed.
    limit_resources((settings.memory_bytes + PLANNER_STACK_BYTES) as u64, QUERY_TIME_MAX)?;
    let mut report = Report::new(&settings, export);
    let result = match Query::new(settings) {
        Ok(query) => run(query, &mut report)?,
        Err(error) => Err(error),
    };
    let (line, column) = match &result {
        Err(QueryError::Sql(error)) => error.place().unzip(),
        _ => (None, None),
    };
    let is_complete = result.is_ok();
    let message = result.map_or_else(|it| it.to_string(), |()| "The query is complete.".to_owned());
    report.send(&QueryMessage::End { end: QueryEnd { message, is_complete, line, column } });
    reply(&Reply::Ended)
}

fn run(mut query: Query, report: &mut Report) -> io::Result<Result<(), QueryError>> {
    let mut input = io::stdin().lock();
    loop {
        report.failure.take().map_or_else(|| reply(&Reply::Ready), Err)?;
        let Batch { records, bound, position, wants_report } =
            message::read(&mut input, usize::MAX)?;
        let pushed = query.push(read_records(records, &mut input)?, bound, position, report);
        if report.export.is_some() && query.table(0).is_some() {
            let why = "The table of this query updates without end. An export needs EndTimestamp.";
            return Ok(Err(QueryError::Other(why.to_owned())));
        }
        let has_ended = !matches!(pushed, Ok(false));
        if report.is_started && (wants_report || has_ended) {
            query.changed_table(ROWS_MAX).inspect(|table| report.send_table(table));
            report.send_progress(std::mem::take(&mut query.counts), bound);
        }
        if has_ended {
            return Ok(pushed.map(drop));
        }
    }
}

fn read_records(headers: Vec<RecordHeader>, input: &mut impl Read) -> io::Result<Vec<QueryRecord>> {
    let length = headers.iter().map(|header| header.key_bytes + header.data_bytes).sum();
    let mut bytes = Bytes::from(message::read_bytes(input, length)?);
    let record = |RecordHeader { input, time, shard, sequence_number, key_bytes, data_bytes }| {
        let (partition_key, data) = (bytes.split_to(key_bytes), bytes.split_to(data_bytes));
        QueryRecord { input, time, shard, sequence_number, partition_key, data }
    };
    Ok(headers.into_iter().map(record).collect())
}

/// The rows that the client has not received yet.
struct Report {
    settings: QuerySettings,
    export: Option<ExportFormat>,
    is_started: bool,
    rows: VecDeque<QueryRow>,
    /// The number and the size of `rows`. For a query that ends, they include the rows that were sent.
    kept_rows: usize,
    kept_bytes: usize,
    failure: Option<io::Error>,
}

impl QueryOutput for Report {
    fn start(&mut self, query: &PlannedQuery, found: &[QueryStream]) {
        let QuerySettings { text, now, memory_bytes, .. } = &self.settings;
        let endless = found.iter().map(|it| QueryStream { is_complete: false, ..it.clone() });
        let application = PlannedQuery::new(text, endless.collect(), QueryMode::Application, *now);
        // The stack of the planner is no longer needed.
        self.failure = limit_resources(*memory_bytes as u64, QUERY_TIME_MAX).err();
        let columns = query.result().columns.iter();
        let start = QueryStart {
            inputs: found.iter().map(QueryInput::from).collect(),
            columns: columns
                .map(|it| ResultColumn { name: it.name.clone(), r#type: it.kind.to_string() })
                .collect(),
            plan: query.application.to_string(),
            warnings: query.application.warnings.clone(),
            has_row_times: query.has_row_times,
            is_updating: query.is_updating(),
            application_inputs: application
                .iter()
                .flat_map(|it| &it.streams)
                .map(QueryInput::from)
                .collect(),
            application_error: application.err().map(|error| error.to_string()),
        };
        self.send(&QueryMessage::Start { start });
        self.is_started = true;
        if let Some(header) = self.export.and_then(|format| format.header(query.result())) {
            self.send(&QueryMessage::Export { text: header + "\n" });
        }
    }

    fn add_rows(&mut self, result: &Relation, rows: &Rows) {
        if let Some(format) = self.export {
            return self.export_rows(format, result, rows);
        }
        let keeps_first = self.settings.is_bounded;
        let first = if keeps_first { 0 } else { rows.len().saturating_sub(ROWS_MAX) };
        for row in first..rows.len() {
            while ROWS_MAX <= self.kept_rows || ROWS_BYTES_MAX <= self.kept_bytes {
                let Some(oldest) = self.rows.pop_front_if(|_| !keeps_first) else { return };
                self.kept_rows -= 1;
                self.kept_bytes -= size_of_row(&oldest);
            }
            let row = shown_row(result, rows, row);
            self.kept_rows += 1;
            self.kept_bytes += size_of_row(&row);
            self.rows.push_back(row);
        }
    }
}

impl Report {
    fn new(settings: &QuerySettings, export: Option<ExportFormat>) -> Report {
        Report {
            settings: QuerySettings { streams: Vec::new(), ..settings.clone() },
            export,
            is_started: false,
            rows: VecDeque::new(),
            kept_rows: 0,
            kept_bytes: 0,
            failure: None,
        }
    }

    fn send(&mut self, message: &QueryMessage) {
        if self.failure.is_none() {
            self.failure = reply(&Reply::Line(message.to_line())).err();
        }
    }

    fn export_rows(&mut self, format: ExportFormat, result: &Relation, rows: &Rows) {
        let mut text = String::new();
        for row in 0..rows.len() {
            text += &format.line(result, rows, row);
            text.push('\n');
            if EXPORT_BYTES <= text.len() || row + 1 == rows.len() {
                self.send(&QueryMessage::Export { text: std::mem::take(&mut text) });
            }
        }
    }

    fn send_table(&mut self, ShownTable { result, rows, row_count }: &ShownTable<'_>) {
        let mut bytes = 0;
        let table = (0..rows.len()).map(|row| shown_row(result, rows, row)).take_while(|row| {
            bytes += size_of_row(row);
            bytes <= ROWS_BYTES_MAX
        });
        self.send(&QueryMessage::Table { table: table.collect(), row_count: *row_count });
    }

    fn send_progress(&mut self, counts: QueryCounts, reached_millis: i64) {
        let QueryCounts { records, rows, skipped: errors, last_error } = counts;
        let last_error = last_error.map(shortened);
        let progress = QueryProgress { reached_millis, records, rows, errors, last_error };
        let rows = std::mem::take(&mut self.rows).into();
        self.send(&QueryMessage::Progress { progress, rows });
        if !self.settings.is_bounded {
            (self.kept_rows, self.kept_bytes) = (0, 0);
        }
    }
}

fn shown_row(result: &Relation, rows: &Rows, row: usize) -> QueryRow {
    let values = rows.texts(result, row).into_iter().map(|text| text.map(shortened));
    QueryRow { millis: rows.times.value(row), values: values.collect() }
}

/// About the size as JSON.
fn size_of_row(row: &QueryRow) -> usize {
    row.values.iter().map(|value| value.as_ref().map_or(0, String::len) + 4).sum()
}

fn shortened(text: String) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

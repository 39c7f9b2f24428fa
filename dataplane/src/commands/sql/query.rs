//! `leat sql query`: runs a query over streams, and prints its rows.

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use analytics::{PlannedQuery, QueryStream, Relation, Rows};
use analytics_runner::query::{
    ExportFormat, Query, QueryCounts, QueryError, QueryOutput, QuerySettings, ReadPosition,
    SampledStream, ShownTable, streams_in,
};
use anyhow::{anyhow, ensure};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use kinesis_client::{Client, ClientArgs, Service, Start};
use model::{Clock, SystemClock, UnixMillis};

use super::reader::{InputEnd, QueryReader, sample};
use crate::budgets::available_bytes;
use crate::commands::get::stream_names;
use crate::commands::output::{counted, note, print, printable, write};
use crate::commands::start::{end_option, start_option};

/// More than fit on a screen.
const SCREEN_ROWS_MAX: usize = 200;
/// The pause between two warnings about skipped records, and between two versions of a table.
const REPORT_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, clap::Args)]
pub(crate) struct QueryArgs {
    /// The query. It names streams and members of their records, as in "SELECT page, user.id FROM clicks".
    #[arg(value_name = "SELECT")]
    query: String,
    /// Where to begin: now, oldest, an age such as 10m or 2h, or a time such as 2026-03-01T09:00:00Z.
    /// Default: now; for a query that ends, oldest.
    #[arg(long, value_name = "START", value_parser = start_option)]
    from: Option<Start>,
    /// The same as --from oldest.
    #[arg(long, conflicts_with = "from")]
    from_oldest: bool,
    /// End after the newest record. Sorts then need no window, and groups are printed once.
    #[arg(long)]
    no_follow: bool,
    /// As --no-follow, but only with the records before this age or time of arrival.
    #[arg(long, value_name = "END", value_parser = end_option)]
    until: Option<UnixMillis>,
    /// Set the type of a member, as in 'price=DECIMAL(12,2)' or user.id=VARCHAR. Repeatable.
    #[arg(long = "type", value_name = "MEMBER=TYPE", value_parser = parse_type)]
    types: Vec<(String, String)>,
    /// Read the records as CSV with this character between the columns, or tab. With none, each line is one column.
    #[arg(long, value_name = "CHARACTER", value_parser = parse_delimiter)]
    delimiter: Option<char>,
    /// Print a JSON object for each row, or CSV with a header.
    #[arg(long, default_value = "json", ignore_case = true, value_parser = format_parser())]
    format: ExportFormat,
    /// Show the operators of the query and the types of its members, and do not run it.
    #[arg(long)]
    explain: bool,
    #[command(flatten)]
    client: ClientArgs,
}

struct Printer {
    format: ExportFormat,
    explains: bool,
    is_started: bool,
    progress: ProgressBar,
    /// True if `progress` draws the table of the results in a terminal.
    redraws: bool,
    /// The number of skipped records in the last warning.
    reported: u64,
}

/// Runs until the query ends, or until Ctrl-C.
pub(crate) async fn run(args: &QueryArgs) -> anyhow::Result<()> {
    let client = Client::new(&args.client, Service::STREAMS)?;
    let explained = args.query.trim_start().split_once(char::is_whitespace);
    let explained = explained.filter(|(word, _)| word.eq_ignore_ascii_case("EXPLAIN"));
    let text = explained.map_or(&*args.query, |(_, query)| query);
    let (start, end) = args.range()?;
    let names = streams_in(text, &stream_names(&client).await?).map_err(|it| describe(it, text))?;
    ensure!(
        !names.is_empty(),
        "the query names no existing stream; `leat get streams` lists the streams"
    );
    // Before the samples, so that the first records of an empty stream are shown too.
    let reader = QueryReader::start(&client, &names, start, end).await?;
    let mut streams = Vec::new();
    for name in names {
        let sampled = sample(&client, name, end == InputEnd::Never).await?;
        streams.push(SampledStream { delimiter: args.delimiter, ..sampled });
    }
    let settings = QuerySettings {
        text: text.to_owned(),
        streams,
        types: args.types.iter().cloned().collect(),
        is_bounded: end != InputEnd::Never,
        now: SystemClock.now().0.cast_signed(),
        memory_bytes: available_bytes() / 2,
    };
    let mut query = Query::new(settings).map_err(|it| describe(it, text))?;
    let mut printer = Printer {
        format: args.format,
        explains: args.explain || explained.is_some(),
        is_started: false,
        progress: if end == InputEnd::Never {
            ProgressBar::hidden()
        } else {
            ProgressBar::new_spinner()
        },
        redraws: false,
        reported: 0,
    };
    let result = tokio::select! {
        ended = feed(text, reader, &mut query, &mut printer) => ended,
        _ = tokio::signal::ctrl_c() => if end == InputEnd::Never { Ok(()) } else { Err(anyhow!("interrupted")) },
    };
    printer.progress.finish_and_clear();
    let table =
        if printer.redraws { query.table(usize::MAX) } else { query.changed_table(usize::MAX) };
    table.filter(|_| !printer.explains).inspect(|table| printer.print(printer.lines_of(table)));
    // Rows may have pushed an earlier warning off the screen.
    printer.reported = 0;
    printer.report_skipped(&query.counts);
    result
}

async fn feed(
    text: &str,
    mut reader: QueryReader,
    query: &mut Query,
    printer: &mut Printer,
) -> anyhow::Result<()> {
    let (mut count, mut next_report) = (0, Instant::now());
    loop {
        let (records, bound, position) = reader.read().await?;
        count += records.len() as u64;
        if !printer.redraws {
            printer.progress.set_message(format!("read {}", counted(count, "record")));
        }
        let is_complete =
            query.push(records, bound, position, printer).map_err(|it| describe(it, text))?;
        if is_complete || printer.explains && printer.is_started {
            return Ok(());
        }
        if position == ReadPosition::CaughtUp && next_report <= Instant::now() {
            printer.report_skipped(&query.counts);
            printer.update_table(query);
            next_report = Instant::now() + REPORT_PAUSE;
        }
    }
}

/// Errors can have the names of members, which come from records.
fn describe(error: QueryError, text: &str) -> anyhow::Error {
    let message = match error {
        QueryError::Sql(error) => error.explain(text),
        QueryError::Other(message) => message,
    };
    anyhow!(Vec::from_iter(message.lines().map(|line| printable(line.as_bytes()))).join("\n"))
}

impl QueryArgs {
    fn range(&self) -> anyhow::Result<(Start, InputEnd)> {
        let end = self.until.map_or(
            if self.no_follow { InputEnd::Newest } else { InputEnd::Never },
            InputEnd::Before,
        );
        let is_from_oldest = self.from_oldest || end != InputEnd::Never;
        let start = self.from.unwrap_or(if is_from_oldest { Start::Oldest } else { Start::Now });
        let is_reversed =
            matches!((start, end), (Start::At(from), InputEnd::Before(until)) if until < from);
        ensure!(!is_reversed, "--until is before --from");
        Ok((start, end))
    }
}

impl QueryOutput for Printer {
    fn start(&mut self, query: &PlannedQuery, _: &[QueryStream]) {
        self.is_started = true;
        query.application.warnings.iter().for_each(|warning| self.warn(warning));
        if !self.explains {
            self.redraws = query.is_updating() && std::io::stdout().is_terminal();
            if self.redraws {
                let style = ProgressStyle::with_template("{msg}").expect("the template is valid");
                self.progress = ProgressBar::with_draw_target(None, ProgressDrawTarget::stdout())
                    .with_style(style);
            }
            return self.print(self.format.header(query.result()).filter(|_| !query.is_updating()));
        }
        self.progress.finish_and_clear();
        print(query.application.to_string().trim_end());
        for QueryStream { name, members, .. } in &query.streams {
            self.print(members.iter().map(|it| format!("{name}: {} {}", it.in_sql(), it.kind)));
        }
    }

    fn add_rows(&mut self, result: &Relation, rows: &Rows) {
        if !self.explains {
            self.print((0..rows.len()).map(|row| self.format.line(result, rows, row)));
        }
    }
}

impl Printer {
    /// A terminal shows the newest version of a table. A file gets each one, with an empty line after it.
    fn update_table(&self, query: &mut Query) {
        let rows_max = if self.redraws { SCREEN_ROWS_MAX } else { usize::MAX };
        let Some(table) = query.changed_table(rows_max) else { return };
        let lines = self.lines_of(&table);
        if !self.redraws {
            return self.print(lines);
        }
        self.progress.set_message(
            Vec::from_iter(lines.iter().map(|it| printable(it.as_bytes()))).join("\n"),
        );
    }

    fn lines_of(&self, ShownTable { result, rows, .. }: &ShownTable<'_>) -> Vec<String> {
        let lines = (0..rows.len()).map(|row| self.format.line(result, rows, row));
        self.format.header(result).into_iter().chain(lines).chain([String::new()]).collect()
    }

    fn print(&self, lines: impl IntoIterator<Item = String>) {
        let is_terminal = std::io::stdout().is_terminal();
        let shown = |line: String| if is_terminal { printable(line.as_bytes()) } else { line };
        let text: String = lines.into_iter().map(|line| shown(line) + "\n").collect();
        self.progress.suspend(|| write(text.as_bytes()));
    }

    fn warn(&self, text: &str) {
        self.progress.suspend(|| note(&format!("warning: {}", printable(text.as_bytes()))));
    }

    fn report_skipped(&mut self, QueryCounts { skipped, last_error, .. }: &QueryCounts) {
        if let Some(error) = last_error.as_ref().filter(|_| self.reported < *skipped) {
            self.warn(&format!("skipped {}. The last error: {error}", counted(*skipped, "record")));
            self.reported = *skipped;
        }
    }
}

fn parse_type(text: &str) -> Result<(String, String), &'static str> {
    let (name, kind) =
        text.rsplit_once('=').ok_or("expected a member and its type, as in price=DOUBLE")?;
    Ok((name.trim().to_owned(), kind.to_owned()))
}

fn parse_delimiter(text: &str) -> Result<char, &'static str> {
    match text {
        "none" => Ok('\n'),
        "tab" | "\\t" => Ok('\t'),
        _ => text.parse().map_err(|_| "expected one character, tab or none"),
    }
}

fn format_parser() -> impl TypedValueParser<Value = ExportFormat> {
    PossibleValuesParser::new(["json", "csv"]).map(|name| {
        if name.eq_ignore_ascii_case("csv") { ExportFormat::Csv } else { ExportFormat::Json }
    })
}

//! Makes records of the lines of a file.

use std::io::Read;
use std::path::Path;

use anyhow::{Context, anyhow, bail, ensure};
use kinesis_client::NewRecord;
use model::limits::{PARTITION_KEY_CHARS_MAX, PUT_RECORDS_MAX};

use super::array::ArrayLines;
use super::csv::{Csv, CsvOptions, CsvRow};
use super::export::{CSV_HEADER, ExportedRecord, is_exported_json};
use super::json;
use super::lines::Lines;
use super::to_json::JsonRows;

#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct InputArgs {
    /// The JSON member (user, user.id) or the CSV column (its name, or its number from 1) with the partition key.
    /// Records with the same key stay in order. Without a key, records are spread over the shards.
    #[arg(short, long, value_name = "NAME")]
    key: Option<String>,
    /// The partition key of all records; with --key, the fallback for records without a key.
    #[arg(long, value_name = "TEXT")]
    partition_key: Option<String>,
    /// Default: export by the content of the file; else by its extension; else json or csv if an option needs it; else lines.
    #[arg(long, ignore_case = true)]
    format: Option<Format>,
    /// The character between the columns of CSV. Default: the most frequent of , ; | and tab in the first row.
    #[arg(long, value_name = "CHARACTER", value_parser = parse_delimiter)]
    delimiter: Option<u8>,
    /// The first row of CSV is a record.
    #[arg(long)]
    no_header: bool,
    /// Turn each row of CSV into a JSON object, with the names of the header.
    #[arg(long, conflicts_with = "no_header")]
    pub(super) to_json: bool,
    /// Skip the records before this line, to continue after an error.
    #[arg(long, value_name = "NUMBER")]
    from_line: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    /// Each line is a record, as it is.
    Lines,
    /// Each line is a JSON value, or the file is one array of records.
    Json,
    /// Each line is a JSON value.
    Jsonl,
    /// Each row below the header is a record, with commas between its values.
    Csv,
    /// Records with their keys, from `leat tail --json` or from the console.
    Export,
}

type KeyAndData = (Option<String>, Vec<u8>);

pub(super) struct Input<R> {
    lines: Lines<ArrayLines<R>>,
    args: InputArgs,
    csv: Csv,
    json_rows: JsonRows,
    /// True until the first line, unless an option rules out an export.
    can_be_export: bool,
    is_export: bool,
    /// The line in which the current record begins.
    record_line: u64,
    notes: Vec<String>,
}

impl InputArgs {
    fn has_csv_options(&self) -> bool {
        self.delimiter.is_some() || self.no_header || self.to_json
    }
}

impl<R: Read> Input<R> {
    pub(super) fn new(source: R, mut args: InputArgs, file: Option<&Path>) -> Input<R> {
        let extension = file.and_then(|file| Some(file.extension()?.to_str()?.to_lowercase()));
        let can_be_export = args.format.is_none_or(|it| it == Format::Export)
            && args.key.is_none()
            && !args.has_csv_options();
        args.format = args.format.or(match extension.as_deref() {
            _ if args.has_csv_options() => Some(Format::Csv),
            Some("csv" | "tsv") => Some(Format::Csv),
            Some("json") => Some(Format::Json),
            Some("jsonl" | "ndjson") => Some(Format::Jsonl),
            _ => args.key.is_none().then_some(Format::Lines),
        });
        let delimiter = args.delimiter.or((extension.as_deref() == Some("tsv")).then_some(b'\t'));
        let (has_header, key) = (!args.no_header, args.key.clone());
        Input {
            lines: Lines::new(ArrayLines::new(
                source,
                matches!(args.format, None | Some(Format::Json)),
            )),
            csv: Csv::new(CsvOptions { delimiter, has_header, is_converted: args.to_json, key }),
            json_rows: JsonRows::default(),
            can_be_export,
            is_export: false,
            args,
            record_line: 0,
            notes: Vec::new(),
        }
    }

    /// Reads the same file once before, so that all values of a column get the same type in JSON.
    pub(super) fn find_text_columns(&mut self, mut same: Input<impl Read>) {
        // The second reading reports an error.
        while let Ok(true) = same.read_chunk(&mut Vec::new()) {}
        self.json_rows = same.json_rows;
    }

    /// Remarks for the user about how the file is read.
    pub(super) fn take_notes(&mut self) -> Vec<String> {
        std::mem::take(&mut self.notes)
    }

    /// Waits for one line, and then reads on as far as it can without waiting. Returns false at the end of the file.
    /// After an error, `records` has those before it.
    pub(super) fn read_chunk(&mut self, records: &mut Vec<NewRecord>) -> anyhow::Result<bool> {
        self.check_options()?;
        loop {
            if !self.csv.is_within_row() {
                self.record_line = self.lines.number + 1;
            }
            let line = self.record_line;
            let has_more = self.read_line(records);
            if line == 1 && self.lines.source().is_array() {
                self.notes
                    .push("each element of the array is a record, and counts as a line".to_owned());
            }
            let has_more = has_more.with_context(|| format!("line {line}"))?;
            if !has_more || PUT_RECORDS_MAX <= records.len() || !self.lines.has_buffered_line() {
                return Ok(has_more);
            }
        }
    }

    fn check_options(&self) -> anyhow::Result<()> {
        let InputArgs { key, format, .. } = &self.args;
        ensure!(
            key.is_none() || !matches!(format, Some(Format::Lines | Format::Export)),
            "--key needs --format json or csv"
        );
        ensure!(
            *format == Some(Format::Csv) || !self.args.has_csv_options(),
            "--delimiter, --no-header and --to-json are for --format csv"
        );
        Ok(())
    }

    fn read_line(&mut self, records: &mut Vec<NewRecord>) -> anyhow::Result<bool> {
        let Some(line) = self.lines.read()? else {
            ensure!(!self.csv.is_within_row(), "a quote is not closed");
            return Ok(false);
        };
        let first = line.trim_ascii_start().first();
        let is_empty =
            line.is_empty() || (first.is_none() && self.args.format != Some(Format::Lines));
        if is_empty && !self.csv.is_within_row() {
            return Ok(true);
        }
        if std::mem::take(&mut self.can_be_export) {
            self.recognize(&line);
        }
        let by_content =
            if matches!(first, Some(b'{' | b'[')) { Format::Json } else { Format::Csv };
        let format = *self.args.format.get_or_insert(by_content);
        let is_skipped = self.record_line < self.args.from_line.unwrap_or(0);
        let (key, data) = match format {
            Format::Csv => {
                let text = if is_skipped {
                    String::from_utf8_lossy(&line)
                } else {
                    as_text(&line)?.into()
                };
                self.csv.restore_line_break(self.lines.previous_ending());
                let Some(row) = self.csv.push(&text, is_skipped, &mut self.notes)? else {
                    return Ok(true);
                };
                self.of_row(row)?
            }
            _ if is_skipped => return Ok(true),
            Format::Lines => (None, line),
            Format::Export => self.of_export(ExportedRecord::from_json(&line)?)?,
            Format::Json | Format::Jsonl => {
                let text = as_text(&line)?;
                json::check(text)?;
                let key = self.args.key.as_ref().map(|path| json::key(text, path));
                (key.transpose()?.flatten(), line)
            }
        };
        records.push(NewRecord { key: self.partition_key(key)?, data, number: self.record_line });
        Ok(true)
    }

    fn recognize(&mut self, first_line: &[u8]) {
        if first_line == CSV_HEADER.as_bytes() {
            (self.args.format, self.is_export) = (Some(Format::Csv), true);
            self.csv = Csv::new(CsvOptions {
                has_header: true,
                is_converted: true,
                ..CsvOptions::default()
            });
        } else if is_exported_json(first_line) {
            (self.args.format, self.is_export) = (Some(Format::Export), true);
        } else if first_line.trim_ascii() == b"[" && self.args.format == Some(Format::Lines) {
            self.notes.push(
                "each line is a record; for the elements of an array, add --format json".to_owned(),
            );
        }
        if self.is_export {
            self.notes.push(
                "restoring exported records; --format lines writes the lines as they are"
                    .to_owned(),
            );
        }
    }

    fn of_row(&mut self, CsvRow { data, values, key }: CsvRow) -> anyhow::Result<KeyAndData> {
        match self.args.to_json {
            _ if self.is_export => self.of_export(ExportedRecord::from_csv(&values)?),
            true => Ok((key, self.json_rows.convert(self.csv.header(), &values))),
            false => Ok((key, data)),
        }
    }

    fn of_export(&self, record: ExportedRecord) -> anyhow::Result<KeyAndData> {
        let (key, data) = record.into_key_and_data()?;
        Ok((self.args.partition_key.is_none().then_some(key), data))
    }

    fn partition_key(&self, found: Option<String>) -> anyhow::Result<String> {
        let given = found.filter(|key| !key.is_empty()).or_else(|| self.args.partition_key.clone());
        let key = match (given, &self.args.key) {
            (Some(key), _) => key,
            (None, None) => self.record_line.to_string(),
            (None, Some(name)) => bail!(
                "{name} is missing or empty; correct --key, or set a key for such records with --partition-key"
            ),
        };
        let length = key.chars().count();
        ensure!(
            (1..=PARTITION_KEY_CHARS_MAX).contains(&length),
            "the partition key has {length} characters; 1 to {PARTITION_KEY_CHARS_MAX} are allowed"
        );
        Ok(key)
    }
}

fn as_text(line: &[u8]) -> anyhow::Result<&str> {
    str::from_utf8(line)
        .map_err(|_| anyhow!("the text is not encoded in UTF-8; save the file as UTF-8"))
}

fn parse_delimiter(text: &str) -> Result<u8, &'static str> {
    match text.as_bytes() {
        b"tab" | b"\\t" => Ok(b'\t'),
        [delimiter] if !b"\"\r\n".contains(delimiter) => Ok(*delimiter),
        _ => Err("expected one ASCII character, or tab"),
    }
}

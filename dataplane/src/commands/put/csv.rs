//! Joins lines to the rows of a CSV file, and finds their keys.

use anyhow::{Context, bail, ensure};
use csv_core::{ReadFieldResult, Reader, ReaderBuilder, Terminator};

use super::lines::LINE_BYTES_MAX;

/// In the order of preference.
const DELIMITERS: [u8; 4] = *b",;\t|";

#[derive(Clone, Debug, Default)]
pub(super) struct CsvOptions {
    /// If `None`: the most frequent one in the first row.
    pub(super) delimiter: Option<u8>,
    pub(super) has_header: bool,
    /// True if the records are made of the values, and are no rows of CSV.
    pub(super) is_converted: bool,
    /// The name or the number of a column.
    pub(super) key: Option<String>,
}

pub(super) struct Csv {
    options: CsvOptions,
    parser: Option<Reader>,
    /// The lines of the current row.
    text: Vec<u8>,
    /// The last value is the one that is being read.
    values: Vec<Vec<u8>>,
    first_row: Option<Vec<String>>,
    key_column: Option<usize>,
    has_repeated_header: bool,
    has_empty_row: bool,
}

pub(super) struct CsvRow {
    /// Has commas between its values.
    pub(super) data: Vec<u8>,
    pub(super) values: Vec<String>,
    pub(super) key: Option<String>,
}

impl Csv {
    pub(super) fn new(options: CsvOptions) -> Csv {
        Csv {
            options,
            parser: None,
            text: Vec::new(),
            values: Vec::new(),
            first_row: None,
            key_column: None,
            has_repeated_header: false,
            has_empty_row: false,
        }
    }

    /// True if the last line ended within a quoted value.
    pub(super) fn is_within_row(&self) -> bool {
        !self.values.is_empty()
    }

    pub(super) fn header(&self) -> &[String] {
        self.first_row.as_deref().unwrap_or_default()
    }

    /// Replaces the LF at the end of an unfinished value by the line break that the file has there.
    pub(super) fn restore_line_break(&mut self, ending: &str) {
        if let Some(value) = self.values.last_mut().filter(|_| self.options.is_converted) {
            value.pop();
            value.extend(ending.bytes());
        }
    }

    /// Returns the row that ends with this line, unless it is empty, a header, or skipped. Skipped rows can be invalid.
    pub(super) fn push(
        &mut self,
        line: &str,
        is_skipped: bool,
        notes: &mut Vec<String>,
    ) -> anyhow::Result<Option<CsvRow>> {
        // Excel accepts and writes this line before the header.
        if let (None, Some(&[delimiter])) = (&self.parser, line.as_bytes().strip_prefix(b"sep=")) {
            self.options.delimiter.get_or_insert(delimiter);
            return Ok(None);
        }
        if !self.parse(line)? {
            return Ok(None);
        }
        let (text, values) = (std::mem::take(&mut self.text), std::mem::take(&mut self.values));
        let values =
            Vec::from_iter(values.iter().map(|it| String::from_utf8_lossy(it).into_owned()));
        if values.iter().all(String::is_empty) {
            if self.first_row.is_some() && !std::mem::replace(&mut self.has_empty_row, true) {
                notes.push("skipping rows without values".to_owned());
            }
            return Ok(None);
        }
        match &self.first_row {
            None => {
                self.begin(&values, notes)?;
                if self.options.has_header || is_skipped {
                    return Ok(None);
                }
            }
            Some(_) if is_skipped => return Ok(None),
            Some(header) if self.options.has_header && *header == values => {
                if !std::mem::replace(&mut self.has_repeated_header, true) {
                    notes.push("skipping repetitions of the header".to_owned());
                }
                return Ok(None);
            }
            Some(first) => ensure!(
                values.len() == first.len(),
                "the number of columns is {}, but {} in the first row; remove any title above the header, set \
                 --delimiter, or write the lines as they are with --format lines",
                values.len(),
                first.len()
            ),
        }
        let key = self.key_column.map(|at| values[at].trim().to_owned());
        let data = if self.options.delimiter == Some(b',') { text } else { with_commas(&values) };
        Ok(Some(CsvRow { data, values, key }))
    }

    /// Adds a line to the current row. Returns true if the row is complete.
    fn parse(&mut self, line: &str) -> anyhow::Result<bool> {
        let delimiter = *self.options.delimiter.get_or_insert_with(|| find_delimiter(line));
        let parser = self.parser.get_or_insert_with(|| {
            ReaderBuilder::new().delimiter(delimiter).terminator(Terminator::Any(b'\n')).build()
        });
        let start = self.text.len();
        ensure!(start + line.len() <= LINE_BYTES_MAX, "a quote is not closed within 10 MiB");
        self.text.extend(line.bytes().chain(*b"\n"));
        if self.values.is_empty() {
            self.values.push(Vec::new());
        }
        let (mut rest, mut buffer) = (&self.text[start..], [0; 256]);
        while !rest.is_empty() {
            let (result, read, written) = parser.read_field(rest, &mut buffer);
            rest = &rest[read..];
            self.values.last_mut().context("a row has a value")?.extend(&buffer[..written]);
            match result {
                ReadFieldResult::Field { record_end: true } => {
                    self.text.pop();
                    return Ok(true);
                }
                ReadFieldResult::Field { record_end: false } => self.values.push(Vec::new()),
                _ => {}
            }
        }
        Ok(false)
    }

    fn begin(&mut self, first_row: &[String], notes: &mut Vec<String>) -> anyhow::Result<()> {
        if let Some(key) = &self.options.key {
            self.key_column = Some(find_column(key, first_row, self.options.has_header)?);
        }
        self.first_row = Some(first_row.to_vec());
        if self.options.is_converted {
            let start = first_row[0].replace(' ', "");
            let is_json = start == "[" || start.starts_with('{') || start.starts_with("[{");
            ensure!(!is_json, "the file is JSON already; remove --to-json");
            return Ok(());
        }
        if self.options.has_header {
            notes.push(
                "skipping the header; --to-json keeps its names, and --no-header makes it a record"
                    .to_owned(),
            );
        }
        if let Some(delimiter) = self.options.delimiter.filter(|it| *it != b',') {
            let delimiter = char::from(delimiter);
            notes.push(format!(
                "the file has {delimiter:?} between its columns; records get commas"
            ));
        }
        Ok(())
    }
}

fn find_delimiter(first_line: &str) -> u8 {
    let unquoted = || first_line.split('"').step_by(2).flat_map(str::bytes);
    let count = |delimiter: &u8| unquoted().filter(|byte| byte == delimiter).count();
    DELIMITERS.into_iter().rev().max_by_key(count).unwrap_or(b',')
}

fn find_column(key: &str, names: &[impl AsRef<str>], has_header: bool) -> anyhow::Result<usize> {
    let names: Vec<&str> = names.iter().map(|name| name.as_ref().trim()).collect();
    let exact = names.iter().position(|name| *name == key);
    let named = exact.or_else(|| names.iter().position(|name| name.eq_ignore_ascii_case(key)));
    let numbered = key.parse::<usize>().ok().filter(|number| (1..=names.len()).contains(number));
    match named.filter(|_| has_header).or(numbered.map(|number| number - 1)) {
        Some(column) => Ok(column),
        None if has_header => bail!(
            "the header has no column {key:?}, but {:.300}; correct --key, or remove any title above the header",
            format!("{names:?}")
        ),
        None => bail!("with --no-header, --key is the number of a column, 1 to {}", names.len()),
    }
}

fn with_commas(values: &[String]) -> Vec<u8> {
    let quoted = |value: &String| match value.contains([',', '"', '\r', '\n']) {
        true => format!("\"{}\"", value.replace('"', "\"\"")),
        false => value.clone(),
    };
    values.iter().map(quoted).collect::<Vec<_>>().join(",").into_bytes()
}

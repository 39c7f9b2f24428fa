//! Converts the records of a source to rows, by the schema of the input.

mod builder;
mod discover;
mod exact;
mod flink;
mod json;
mod json_object;
mod table;

use std::cell::RefCell;
use std::sync::Arc;

use arrow_array::{ArrayRef, Int64Array, LargeStringArray};
use arrow_buffer::OffsetBuffer;

use crate::avro::AvroType;
use crate::csv::CsvSyntax;
use crate::expression::cast::{self, Conversion, parse_exact, parsed};
use crate::output::OutputFormat;
use crate::relation::{Column, Relation};
use crate::rows::{Rows, Scalar};
use crate::time;
use crate::types::{DECIMAL_PRECISION, TEXT_LENGTH_MAX, Type};
use builder::ColumnBuilder;
pub use discover::discover;
pub(crate) use discover::plain_name;
pub(crate) use exact::{exact_double, is_code, parse_time, with_quoted_nan};
pub(crate) use flink::FlinkRules;
pub(crate) use json::{Segment, parse as parse_path, path_step};
use json_object::ObjectPaths;
pub use table::ReferenceTable;

/// The columns of the input stream that `*` leaves out.
const HIDDEN: [(&str, Type); 4] = [
    ("APPROXIMATE_ARRIVAL_TIME", Type::Timestamp),
    ("SHARD_ID", Type::Varchar(TEXT_LENGTH_MAX)),
    ("PARTITION_KEY", Type::Varchar(TEXT_LENGTH_MAX)),
    ("SEQUENCE_NUMBER", Type::Varchar(TEXT_LENGTH_MAX)),
];

/// The first records of a batch tell how much memory its texts will need.
const SAMPLE_RECORDS: usize = 32;

const MISMATCH: &str = " is not a value of ";

/// The first bytes of compressed data.
const COMPRESSIONS: [(&[u8], &str); 3] =
    [(b"\x1f\x8b", "gzip"), (b"\x28\xb5\x2f\xfd", "Zstandard"), (b"\x78\x9c", "zlib")];

/// How the records are encoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Format {
    Json,
    Csv { column_delimiter: String, row_delimiter: String },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputColumn {
    pub name: String,
    pub kind: Type,
    /// The path of a value in JSON, such as `$.user.name`.
    pub path: Option<String>,
}

/// A record of the source.
#[derive(Clone, Debug, Default)]
pub struct Record<'a> {
    /// The time at which the application takes the record in, in milliseconds since 1970.
    pub time: i64,
    /// The time at which the source took it in.
    pub arrived: i64,
    pub shard: &'a str,
    pub partition_key: &'a str,
    pub sequence_number: &'a str,
    pub data: &'a [u8],
}

/// The schema is not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SchemaError(String);

/// The schema of a source or of the reference table.
#[derive(Debug)]
pub struct InputSchema {
    columns: Vec<InputColumn>,
    reader: Reader,
    /// Reads most JSON records faster.
    objects: Option<ObjectPaths>,
    /// `None` for the rules of AWS's input mapping.
    flink: Option<FlinkRules>,
    /// True for the rules of queries instead.
    is_exact: bool,
    /// The position of each column in a row of CSV.
    positions: Vec<usize>,
}

#[derive(Debug)]
enum Reader {
    Json(Box<json::Paths>),
    Csv(CsvSyntax),
    /// A record is the value of the only column.
    Raw,
    Avro(AvroType),
}

/// A row, or why it is refused.
type RowResult = Result<Vec<Scalar>, String>;

/// Converts the values of records or of a table.
struct Reading<'a> {
    columns: &'a [InputColumn],
    flink: Option<&'a FlinkRules>,
    is_exact: bool,
    positions: &'a [usize],
    /// The values of a table's current row that became NULL. `None` for records.
    problems: Option<RefCell<Vec<String>>>,
}

impl<'a> Reading<'a> {
    fn of_records(schema: &'a InputSchema) -> Reading<'a> {
        let InputSchema { columns, flink, is_exact, positions, .. } = schema;
        Reading { columns, flink: flink.as_ref(), is_exact: *is_exact, positions, problems: None }
    }

    fn of_table(schema: &'a InputSchema) -> Reading<'a> {
        Reading { problems: Some(RefCell::default()), ..Reading::of_records(schema) }
    }

    fn take_problems(&self) -> Vec<String> {
        self.problems.as_ref().map(RefCell::take).unwrap_or_default()
    }

    fn ignores_errors(&self) -> bool {
        self.flink.is_some_and(|rules| rules.options.ignores_errors)
    }

    fn json_value(&self, text: &str, column: usize) -> Result<Scalar, String> {
        let convert = |text, column| match self.flink {
            Some(rules) => flink::from_json(text, column, &rules.options),
            None if self.is_exact => exact::from_json(text, column),
            None => json::scalar(text, column),
        };
        convert(text, &self.columns[column]).or_else(|error| self.or_null(error, text, column))
    }

    fn csv_row(&self, fields: &[String]) -> RowResult {
        let texts = match self.flink {
            Some(rules) => rules.texts(fields)?,
            None => fields.iter().map(|field| Some(field.as_str())).collect(),
        };
        if let Some(problems) = &self.problems {
            problems.borrow_mut().extend(table::problem_of_fields(fields, self.columns));
        }
        let convert = |text: &str, column: &InputColumn| match self.flink {
            Some(rules) => flink::from_text(text, column, &rules.options),
            None if self.is_exact => exact::from_text(text, column),
            None => from_text(text, column),
        };
        let field = |column: usize| texts.get(self.positions[column]).copied().flatten();
        let value = |(at, column): (usize, &InputColumn)| match field(at) {
            Some(text)
                if column.kind.is_text() || column.kind.is_nested() || !text.trim().is_empty() =>
            {
                convert(text, column).or_else(|error| self.or_null(error, text, at))
            }
            _ => Ok(Scalar::Null),
        };
        self.columns.iter().enumerate().map(value).collect()
    }

    /// The value for a text that does not fit its column.
    fn or_null(&self, error: String, text: &str, column: usize) -> Result<Scalar, String> {
        match &self.problems {
            Some(problems) => {
                let cause = table::cause_of_value(text, &self.columns[column]);
                let error = error.replace(['\r', '\n'], " ");
                problems.borrow_mut().push(format!("column {error}, and becomes NULL. {cause}"));
            }
            None if self.ignores_errors() => {}
            None => return Err(error),
        }
        Ok(Scalar::Null)
    }
}

impl InputSchema {
    /// # Errors
    /// A path or a delimiter is not valid.
    pub fn new(format: Format, columns: Vec<InputColumn>) -> Result<InputSchema, SchemaError> {
        InputSchema::with_row_path(format, columns, "$")
    }

    /// As [`new`](Self::new), for JSON in which a path leads to the rows: to an object, or to an array of them. The paths of
    /// columns begin there, or at the start of the record if they repeat this path.
    ///
    /// # Errors
    /// A path or a delimiter is not valid.
    pub fn with_row_path(
        format: Format,
        mut columns: Vec<InputColumn>,
        row_path: &str,
    ) -> Result<InputSchema, SchemaError> {
        if columns.is_empty() {
            return Err(SchemaError("the schema has no columns".to_owned()));
        }
        for column in columns.iter_mut().filter(|it| it.kind.is_discovered_decimal()) {
            column.kind = Type::Decimal { precision: DECIMAL_PRECISION, scale: 18 };
        }
        InputSchema::with_any_columns(format, columns, row_path)
    }

    /// The schema of a query, which can have no columns. For CSV, the path of a column is its position.
    pub(crate) fn exact(
        format: Format,
        columns: Vec<InputColumn>,
    ) -> Result<InputSchema, SchemaError> {
        let mut schema = InputSchema::with_any_columns(format, columns, "$")?;
        if let Reader::Csv(syntax) = &mut schema.reader {
            *syntax = syntax.clone().for_query();
            for (position, InputColumn { name, path, .. }) in
                schema.positions.iter_mut().zip(&schema.columns)
            {
                let parsed = path.as_deref().unwrap_or_default().parse::<u16>();
                let refuse = |_| {
                    SchemaError(format!("column {name}: the mapping must be a position, from 0"))
                };
                *position = parsed.map_err(refuse)?.into();
            }
        }
        Ok(InputSchema { is_exact: true, ..schema })
    }

    fn with_any_columns(
        format: Format,
        mut columns: Vec<InputColumn>,
        row_path: &str,
    ) -> Result<InputSchema, SchemaError> {
        let is_repeated = |at: &usize| columns[..*at].iter().any(|it| it.name == columns[*at].name);
        if let Some(at) = (0..columns.len()).find(is_repeated) {
            return Err(SchemaError(format!("the column {} exists twice", columns[at].name)));
        }
        let reader = match format {
            Format::Json => {
                let row_path = row_path.strip_suffix("[0:]").unwrap_or(row_path);
                for path in columns.iter_mut().filter_map(|column| column.path.as_mut()) {
                    let rest = path.strip_prefix(row_path).filter(|_| row_path != "$");
                    let rest = rest.map(|rest| rest.strip_prefix("[0:]").unwrap_or(rest));
                    let is_whole_name =
                        |rest: &&str| rest.is_empty() || rest.starts_with(['.', '[']);
                    if let Some(rest) = rest.filter(is_whole_name) {
                        *path = format!("${rest}");
                    }
                }
                Reader::Json(Box::new(json::Paths::new(&columns, row_path)?))
            }
            Format::Csv { column_delimiter, row_delimiter } => {
                if column_delimiter.is_empty() || row_delimiter.is_empty() {
                    let message = "CSV needs a column delimiter and a row delimiter";
                    return Err(SchemaError(message.to_owned()));
                }
                Reader::Csv(CsvSyntax::new(&column_delimiter, &row_delimiter))
            }
        };
        let has_objects = matches!(reader, Reader::Json(_)) && row_path == "$";
        let objects = ObjectPaths::new(&columns).filter(|_| has_objects);
        let positions = (0..columns.len()).collect();
        Ok(InputSchema { columns, reader, objects, flink: None, is_exact: false, positions })
    }

    /// The schema of a table in Flink SQL.
    pub(crate) fn of_flink(
        format: OutputFormat,
        columns: Vec<InputColumn>,
        rules: FlinkRules,
    ) -> Result<InputSchema, SchemaError> {
        let mut schema =
            InputSchema { columns: columns.clone(), ..InputSchema::new(Format::Json, columns)? };
        if rules.options.is_raw {
            schema.reader = Reader::Raw;
        } else if let Some(avro) = &rules.options.avro {
            schema.reader = Reader::Avro(avro.clone());
        } else if format == OutputFormat::Csv {
            schema.reader = Reader::Csv(rules.options.csv.clone());
        }
        let is_json = matches!(schema.reader, Reader::Json(_));
        schema.objects.take_if(|_| !is_json || rules.options.needs_all_members);
        Ok(InputSchema { flink: Some(rules), ..schema })
    }

    /// Allows [`read`](Self::read) to return empty texts for the columns for which `is_unused` is true.
    pub(crate) fn skip_texts(&mut self, is_unused: impl Fn(usize) -> bool) {
        if let Some(objects) = &mut self.objects {
            objects.skipped = (0..self.columns.len()).map(is_unused).collect();
        }
    }

    /// The stream of the source, with its hidden columns.
    #[must_use]
    pub fn stream(&self, name: &str) -> Relation {
        self.table(name).with_hidden_columns()
    }

    /// The reference table.
    #[must_use]
    pub fn table(&self, name: &str) -> Relation {
        let columns = self.columns.iter().map(|it| Column::new(&it.name, it.kind.clone()));
        Relation { name: name.to_owned(), columns: columns.collect() }
    }

    /// Converts records to rows of [`stream`](Self::stream). Also returns the positions of records that were refused,
    /// wholly or in part, with the reasons.
    #[must_use]
    pub fn read(&self, records: &[Record<'_>]) -> (Rows, Vec<(usize, String)>) {
        let mut builders: Vec<ColumnBuilder> =
            self.columns.iter().map(|it| ColumnBuilder::new(&it.kind, records.len())).collect();
        let reading = Reading::of_records(self);
        let mut objects = self.objects.as_ref().map(|paths| paths.reader(&reading));
        // The record of each row.
        let (mut sources, mut errors) = (Vec::with_capacity(records.len()), Vec::new());
        for (at, record) in records.iter().enumerate() {
            if at == SAMPLE_RECORDS {
                let size =
                    |records: &[Record<'_>]| records.iter().map(|it| it.data.len()).sum::<usize>();
                let factor = size(&records[at..]) / size(&records[..at]).max(1);
                builders.iter_mut().for_each(|builder| builder.reserve_by_factor(factor));
            }
            let fast = objects.as_mut().zip(simdutf8::basic::from_utf8(record.data).ok());
            if fast.is_some_and(|(objects, text)| objects.read(text, &mut builders, sources.len()))
            {
                sources.push(record);
                continue;
            }
            self.read_rows(record.data, &reading, &mut |row| match row {
                Ok(values) => {
                    builders.iter_mut().zip(values).for_each(|(column, value)| column.push(value));
                    sources.push(record);
                }
                Err(_) if reading.ignores_errors() => {}
                Err(error) => errors.push((at, error)),
            });
        }
        let columns =
            builders.into_iter().map(ColumnBuilder::finish).chain(hidden_columns(&sources));
        let times = Int64Array::from_iter_values(sources.iter().map(|record| record.time));
        (Rows { times, columns: columns.collect() }, errors)
    }

    fn read_rows(&self, data: &[u8], reading: &Reading<'_>, receive: &mut dyn FnMut(RowResult)) {
        match &self.reader {
            Reader::Avro(schema) => return receive(schema.read_record(data)),
            Reader::Raw if !self.columns[0].kind.is_text() => {
                return receive(Ok(vec![Scalar::Bytes(data.to_vec())]));
            }
            _ => {}
        }
        let Ok(whole) = str::from_utf8(data) else {
            let compression = COMPRESSIONS.iter().find(|(start, _)| data.starts_with(start));
            return receive(Err(compression.map_or("the record is not UTF-8".to_owned(), |(_, name)| {
                format!("the record is compressed with {name}. Decompress it first, in the producer or with processing")
            })));
        };
        let text = whole.strip_prefix('\u{feff}').unwrap_or(whole);
        match &self.reader {
            Reader::Raw | Reader::Avro(_) => receive(Ok(vec![Scalar::Text(whole.to_owned())])),
            // Flink skips an empty record.
            Reader::Json(_) if text.is_empty() && self.flink.is_some() => {}
            Reader::Json(paths) if self.is_exact => {
                paths.read(&with_quoted_nan(text), reading, receive)
            }
            Reader::Json(paths) => paths.read(text, reading, receive),
            Reader::Csv(_) if self.is_exact && text.trim_matches(['\r', '\n']).is_empty() => {
                receive(Err("the record is empty".to_owned()))
            }
            Reader::Csv(syntax)
                if self.is_exact && !syntax.is_whole_lines() && text.starts_with("{\"") =>
            {
                receive(Err("the record is JSON, and the others are CSV".to_owned()))
            }
            Reader::Csv(syntax) => {
                let width = self.positions.iter().max().map_or(0, |last| last + 1);
                // AWS ignores further fields. Flink allows one that is empty.
                let fields_max = width + if self.flink.is_some() { 2 } else { 0 };
                for fields in syntax.rows(text, fields_max) {
                    receive(fields.and_then(|fields| reading.csv_row(&fields)));
                }
            }
        }
    }
}

impl Relation {
    /// Adds the columns that every input stream has.
    pub(crate) fn with_hidden_columns(mut self) -> Relation {
        let hidden = |(name, kind)| Column { is_hidden: true, ..Column::new(name, kind) };
        self.columns.extend(HIDDEN.map(hidden));
        self
    }
}

/// The columns of [`HIDDEN`] for the records of rows.
fn hidden_columns(records: &[&Record<'_>]) -> [ArrayRef; 4] {
    fn texts<'a>(values: impl ExactSizeIterator<Item = &'a str> + Clone) -> ArrayRef {
        let offsets = OffsetBuffer::<i64>::from_lengths(values.clone().map(str::len));
        let mut bytes = Vec::with_capacity(offsets[offsets.len() - 1] as usize);
        if 0 < bytes.capacity() {
            values.for_each(|value| bytes.extend_from_slice(value.as_bytes()));
        }
        Arc::new(LargeStringArray::new(offsets, bytes.into(), None))
    }
    [
        Arc::new(Int64Array::from_iter_values(records.iter().map(|it| it.arrived))),
        texts(records.iter().map(|it| it.shard)),
        texts(records.iter().map(|it| it.partition_key)),
        texts(records.iter().map(|it| it.sequence_number)),
    ]
}

/// The error for a value that does not fit its column.
fn mismatch(column: &InputColumn, value: &str) -> String {
    let shown: String = value.chars().take(64).collect();
    format!("{}: {shown}{MISMATCH}{}", column.name, column.kind)
}

/// The error of a record or a row without the values that it quotes, for people who may not read the records.
#[must_use]
pub fn without_values(error: &str) -> String {
    if let Some((before, kind)) = error.rsplit_once(MISMATCH)
        && let Some((column, _)) = before.split_once(": ").filter(|it| !it.0.contains('"'))
    {
        return format!("a value of the column {column} is not of type {kind}");
    }
    let unquoted = error.split_once('"').map_or(error.to_owned(), |(before, rest)| {
        format!("{before}\"…\"{}", rest.rsplit_once('"').map_or("", |(_, after)| after))
    });
    let is_number = |word: &str| word.trim_start_matches(['(', '-']).starts_with(char::is_numeric);
    Vec::from_iter(unquoted.split(' ').map(|word| if is_number(word) { "…" } else { word }))
        .join(" ")
}

/// Converts a text for a column, by the rules of AWS's input mapping.
fn from_text(text: &str, column: &InputColumn) -> Result<Scalar, String> {
    let kind = &column.kind;
    let value = match kind {
        // Any other text is false.
        Type::Boolean => Some(Scalar::Boolean(text.trim().eq_ignore_ascii_case("true"))),
        kind if kind.is_text() => Some(fitted(text, kind)),
        // A date is its midnight.
        Type::Timestamp if text.contains('-') => time::parse(text).map(Scalar::Long),
        Type::Binary(length) => binary(text, *length),
        kind if kind.digits().is_some() => parse_exact(text, kind),
        kind => parsed(text, kind).ok(),
    };
    value.ok_or_else(|| mismatch(column, text))
}

/// Cuts a text that is too long, without an error, and pads one of a fixed length.
fn fitted(text: &str, kind: &Type) -> Scalar {
    cast::text(text.to_owned(), kind, Conversion::Assign).unwrap_or(Scalar::Null)
}

/// Reads `X'7F'`.
fn binary(text: &str, length: u32) -> Option<Scalar> {
    let digits = text.strip_prefix(['X', 'x'])?.strip_prefix('\'')?.strip_suffix('\'')?;
    let digits = digits.as_bytes().as_chunks::<2>();
    let byte = |pair: &[u8; 2]| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok();
    let bytes = digits.0.iter().map(byte).collect::<Option<Vec<u8>>>()?;
    let fits = digits.1.is_empty() && bytes.len() <= length as usize;
    fits.then_some(Scalar::Bytes(bytes))
}

impl Rows {
    /// The values of a row as texts, by the types of their columns. `None` is NULL.
    #[must_use]
    pub fn texts(&self, relation: &Relation, row: usize) -> Vec<Option<String>> {
        let count = relation.columns.len().min(self.columns.len());
        (0..count).map(|column| self.text(relation, column, row)).collect()
    }

    /// One of [`texts`](Self::texts).
    #[must_use]
    pub fn text(&self, relation: &Relation, column: usize, row: usize) -> Option<String> {
        match crate::rows::scalar(&self.columns[column], row) {
            Scalar::Null => None,
            Scalar::Text(text) => Some(text),
            value => Some(relation.columns[column].text_of(&value)),
        }
    }
}

//! Converts the records of a source to rows, by the schema of the input.

mod builder;
mod csv;
mod discover;
pub(crate) mod json;
mod json_object;

use std::sync::Arc;

use arrow_array::{ArrayRef, Int64Array, LargeStringArray};
use arrow_buffer::OffsetBuffer;

use crate::expression::convert::{self, Conversion, parse_exact, parsed, shown};
use crate::relation::{Column, Relation};
use crate::rows::{Rows, Scalar, array};
use crate::time;
use crate::types::{TEXT_LENGTH_MAX, Type};

use builder::ColumnBuilder;
pub use discover::{discover, discover_for_query};
use json_object::ObjectPaths;

/// The columns of the input stream that `*` leaves out.
const HIDDEN: [(&str, Type); 4] = [
    ("APPROXIMATE_ARRIVAL_TIME", Type::Timestamp),
    ("SHARD_ID", Type::Varchar(TEXT_LENGTH_MAX)),
    ("PARTITION_KEY", Type::Varchar(TEXT_LENGTH_MAX)),
    ("SEQUENCE_NUMBER", Type::Varchar(TEXT_LENGTH_MAX)),
];

/// The first records of a batch tell how much memory its texts will need.
const SAMPLE_RECORDS: usize = 32;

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
}

#[derive(Debug)]
enum Reader {
    Json(Box<json::Paths>),
    Csv { column_delimiter: String, row_delimiter: String },
}

/// A row, or why it is refused.
type RowResult = Result<Vec<Scalar>, String>;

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
                Reader::Csv { column_delimiter, row_delimiter }
            }
        };
        let has_objects = matches!(reader, Reader::Json(_)) && row_path == "$";
        let objects = ObjectPaths::new(&columns).filter(|_| has_objects);
        Ok(InputSchema { columns, reader, objects })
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
        let hidden = |(name, kind)| Column { is_hidden: true, ..Column::new(name, kind) };
        let Relation { name, mut columns } = self.table(name);
        columns.extend(HIDDEN.map(hidden));
        Relation { name, columns }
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
        let mut objects = self.objects.as_ref().map(|paths| paths.reader(&self.columns));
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
            for row in self.rows_of(record.data, false) {
                match row {
                    Ok(values) => {
                        builders
                            .iter_mut()
                            .zip(values)
                            .for_each(|(column, value)| column.push(value));
                        sources.push(record);
                    }
                    Err(error) => errors.push((at, error)),
                }
            }
        }
        let columns =
            builders.into_iter().map(ColumnBuilder::finish).chain(hidden_columns(&sources));
        let times = Int64Array::from_iter_values(sources.iter().map(|record| record.time));
        (Rows { times, columns: columns.collect() }, errors)
    }

    /// Converts the object of a reference table to rows of [`table`](Self::table). A value that does not fit its column is
    /// NULL.
    ///
    /// # Errors
    /// The object is not in the format of the schema.
    pub fn read_table(&self, object: &[u8]) -> Result<Rows, SchemaError> {
        let rows = self.rows_of(object, true).into_iter().enumerate();
        let rows = rows.map(|(at, row)| {
            row.map_err(|error| SchemaError(format!("row {} of the table: {error}", at + 1)))
        });
        let rows = rows.collect::<Result<Vec<Vec<Scalar>>, SchemaError>>()?;
        let times = Int64Array::from(vec![0; rows.len()]);
        let column = |(at, it): (usize, &InputColumn)| {
            array(&it.kind, rows.iter().map(|row| row[at].clone()))
        };
        Ok(Rows { times, columns: self.columns.iter().enumerate().map(column).collect() })
    }

    fn rows_of(&self, data: &[u8], is_table: bool) -> Vec<RowResult> {
        let Ok(text) = str::from_utf8(data) else {
            return vec![Err("the record is not UTF-8".to_owned())];
        };
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        match &self.reader {
            Reader::Json(paths) => paths.read(text, &self.columns, is_table),
            Reader::Csv { column_delimiter, row_delimiter } => {
                csv::read(text, [column_delimiter, row_delimiter], &self.columns, is_table)
            }
        }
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
    format!("{}: {shown} is not a value of {}", column.name, column.kind)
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
    convert::text(text.to_owned(), kind, Conversion::Assign).unwrap_or(Scalar::Null)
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
        let values = relation.columns.iter().zip(&self.columns).map(|(column, values)| {
            match crate::rows::scalar(values, row) {
                Scalar::Null => None,
                value => Some(shown(&value, &column.kind)),
            }
        });
        values.collect()
    }
}

//! Writes rows as records.

mod flink;
mod flink_value;

use arrow_array::cast::AsArray;
use arrow_array::{Array, Int64Array, LargeStringArray};
use base64_simd::STANDARD;

use crate::relation::{Column, Relation};
use crate::rows::{Rows, Scalar, array, scalar};
use crate::time::write_timestamp;
use crate::types::Type;
pub(crate) use flink::Member;
pub use flink::TableWriter;
pub(crate) use flink_value::TimeForm;

/// The format of a row in a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutputFormat {
    /// An object with a member for each column.
    Json,
    /// A line with commas, and with quotes where a value needs them.
    Csv,
}

/// The name of the stream for errors, which every application has.
pub const ERROR_STREAM: &str = "error_stream";

/// The columns of the stream for errors, as on AWS.
const ERROR_COLUMNS: [(&str, Type); 7] = [
    ("ERROR_TIME", Type::Timestamp),
    ("ERROR_LEVEL", Type::Varchar(10)),
    ("ERROR_NAME", Type::Varchar(32)),
    ("MESSAGE", Type::Varchar(4_096)),
    ("DATA_ROWTIME", Type::Timestamp),
    ("DATA_ROW", Type::Varchar(49_152)),
    ("PUMP_NAME", Type::Varchar(128)),
];

/// A row that the application could not process.
#[derive(Clone, Copy, Debug)]
pub struct RefusedRow<'a> {
    pub message: &'a str,
    /// The time of the row.
    pub rowtime: i64,
    /// The record, if it did not become a row, or the late row.
    pub record: Option<&'a [u8]>,
    /// True for a row that came too late for its window.
    pub is_late: bool,
    pub pump: Option<&'a str>,
}

/// The stream for errors.
#[must_use]
pub fn error_stream() -> Relation {
    let column = |(name, kind): (&str, Type)| Column::new(name, kind);
    Relation { name: ERROR_STREAM.to_owned(), columns: ERROR_COLUMNS.map(column).into() }
}

/// The rows of [`error_stream`].
#[must_use]
pub fn error_rows(now: i64, refused: &[RefusedRow<'_>]) -> Rows {
    let cut = |text: &str, kind: &Type| {
        Scalar::Text(text.chars().take(kind.text_length() as usize).collect())
    };
    let value = |row: &RefusedRow<'_>, name: &str, kind: &Type| match name {
        "ERROR_TIME" => Scalar::Long(now),
        "ERROR_LEVEL" => cut("WARNING", kind),
        "ERROR_NAME" => {
            let name = match (row.is_late, row.record) {
                (true, _) => "Late row",
                (false, Some(_)) => "Coercion error",
                (false, None) => "Processing error",
            };
            cut(name, kind)
        }
        "MESSAGE" => cut(row.message, kind),
        "DATA_ROWTIME" => Scalar::Long(row.rowtime),
        "DATA_ROW" => row.record.map_or(Scalar::Null, |record| {
            // Two digits for each byte.
            let bytes = record.iter().take(kind.text_length() as usize / 2);
            Scalar::Text(bytes.map(|byte| format!("{byte:02X}")).collect())
        }),
        _ => row.pump.map_or(Scalar::Null, |pump| cut(pump, kind)),
    };
    let column =
        |(name, kind): &(&str, Type)| array(kind, refused.iter().map(|row| value(row, name, kind)));
    Rows {
        times: refused.iter().map(|row| Some(row.rowtime)).collect(),
        columns: ERROR_COLUMNS.iter().map(column).collect(),
    }
}

/// A column whose values are written. The frequent types need no [`Scalar`].
enum ColumnWriter<'a> {
    Integers(&'a Int64Array),
    Timestamps(&'a Int64Array),
    Texts(&'a LargeStringArray),
    Other(&'a dyn Array, &'a Column),
}

impl Relation {
    /// The record for a row of this stream.
    #[must_use]
    pub fn record(&self, rows: &Rows, row: usize, format: OutputFormat) -> Vec<u8> {
        self.records(&rows.slice(row, 1), format).0
    }

    /// The records for rows of this stream, one after the other, and the end of each.
    #[must_use]
    pub fn records(&self, rows: &Rows, format: OutputFormat) -> (Vec<u8>, Vec<usize>) {
        let columns =
            self.columns.iter().zip(&rows.columns).enumerate().map(|(at, (column, values))| {
                let separator = if at == 0 { "" } else { "," };
                let before = match format {
                    OutputFormat::Json => {
                        format!("{separator}{}:", serde_json::Value::from(column.name.as_str()))
                    }
                    OutputFormat::Csv => separator.to_owned(),
                };
                (before, ColumnWriter::new(values, column))
            });
        let columns: Vec<(String, ColumnWriter<'_>)> = columns.collect();
        let names: usize = columns.iter().map(|(before, _)| before.len() + 4).sum();
        let (mut out, mut ends) =
            (Vec::with_capacity(rows.bytes() + rows.len() * names), Vec::with_capacity(rows.len()));
        for row in 0..rows.len() {
            out.extend((format == OutputFormat::Json).then_some(b'{'));
            for (before, column) in &columns {
                out.extend_from_slice(before.as_bytes());
                column.write(row, format, &mut out);
            }
            out.push(if format == OutputFormat::Json { b'}' } else { b'\n' });
            ends.push(out.len());
        }
        (out, ends)
    }
}

impl<'a> ColumnWriter<'a> {
    fn new(values: &'a dyn Array, column: &'a Column) -> ColumnWriter<'a> {
        match &column.kind {
            kind if kind.is_timestamp() => ColumnWriter::Timestamps(values.as_primitive()),
            kind if kind.integer_bits().is_some() => ColumnWriter::Integers(values.as_primitive()),
            kind if kind.is_text() => ColumnWriter::Texts(values.as_string()),
            _ => ColumnWriter::Other(values, column),
        }
    }

    fn write(&self, row: usize, format: OutputFormat, out: &mut Vec<u8>) {
        let is_json = format == OutputFormat::Json;
        match self {
            ColumnWriter::Integers(values) if values.is_valid(row) => {
                out.extend_from_slice(itoa::Buffer::new().format(values.value(row)).as_bytes());
            }
            ColumnWriter::Timestamps(values) if values.is_valid(row) => {
                out.extend(is_json.then_some(b'"'));
                write_timestamp(values.value(row), out);
                out.extend(is_json.then_some(b'"'));
            }
            ColumnWriter::Texts(values) if values.is_valid(row) => {
                write_text(values.value(row), format, out)
            }
            ColumnWriter::Other(values, column) if values.is_valid(row) => {
                match scalar(*values, row) {
                    Scalar::Null if is_json => out.extend_from_slice(b"null"),
                    Scalar::Null => {}
                    Scalar::Boolean(value) => {
                        out.extend_from_slice(if value { b"true" } else { b"false" })
                    }
                    Scalar::Bytes(bytes) if !column.kind.is_nested() => {
                        write_text(&STANDARD.encode_to_string(bytes), format, out)
                    }
                    value if column.kind.is_number() => {
                        out.extend_from_slice(column.text_of(&value).as_bytes())
                    }
                    value => write_text(&column.text_of(&value), format, out),
                }
            }
            _ if is_json => out.extend_from_slice(b"null"),
            _ => {}
        }
    }
}

fn write_text(text: &str, format: OutputFormat, out: &mut Vec<u8>) {
    match format {
        OutputFormat::Json if json_scanner::plain_length(text.as_bytes()) == text.len() => {
            out.push(b'"');
            out.extend_from_slice(text.as_bytes());
            out.push(b'"');
        }
        OutputFormat::Json => {
            serde_json::to_writer(out, text).expect("writing to memory cannot fail")
        }
        OutputFormat::Csv if text.contains([',', '"', '\n', '\r']) => {
            out.extend_from_slice(format!("\"{}\"", text.replace('"', "\"\"")).as_bytes());
        }
        OutputFormat::Csv => out.extend_from_slice(text.as_bytes()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_become_records() {
        let columns = [
            ("KIND", Type::Varchar(9), Scalar::Text("a \"b\", c".to_owned())),
            ("none", Type::Integer, Scalar::Null),
            ("n", Type::BigInt, Scalar::Long(-9_007_199_254_740_993)),
            ("price", Type::Decimal { precision: 5, scale: 2 }, Scalar::Decimal(150)),
            ("mean", Type::Double, Scalar::Double(2.0)),
            ("open", Type::Boolean, Scalar::Boolean(true)),
            ("raw", Type::Binary(2), Scalar::Bytes(vec![255, 0])),
            ("at", Type::Timestamp, Scalar::Long(1)),
        ];
        let rows = Rows {
            times: vec![1].into(),
            columns: columns.iter().map(|(_, kind, value)| array(kind, [value.clone()])).collect(),
        };
        let column = |(name, kind, _): (&str, Type, Scalar)| Column::new(name, kind);
        let stream = Relation { name: "S".to_owned(), columns: columns.map(column).into() };
        let text = |format| String::from_utf8(stream.record(&rows, 0, format)).unwrap();
        assert_eq!(
            text(OutputFormat::Json),
            r#"{"KIND":"a \"b\", c","none":null,"n":-9007199254740993,"price":1.50,"mean":2.0,"open":true,"raw":"/wA=","at":"1970-01-01 00:00:00.001"}"#
        );
        assert_eq!(
            text(OutputFormat::Csv),
            "\"a \"\"b\"\", c\",,-9007199254740993,1.50,2.0,true,/wA=,1970-01-01 00:00:00.001\n"
        );
    }

    #[test]
    fn errors_have_the_columns_of_aws() {
        let row = |message, rowtime, record, pump| RefusedRow {
            message,
            rowtime,
            record,
            is_late: false,
            pump,
        };
        let refused = [
            row("no", 5, Some(b"{a}"), None),
            row("div", 6, None, Some("P")),
            RefusedRow { is_late: true, ..row("late", 7, Some(b"{}"), Some("P")) },
        ];
        let (stream, rows) = (error_stream(), error_rows(7, &refused));
        let text = |row| String::from_utf8(stream.record(&rows, row, OutputFormat::Csv)).unwrap();
        let time = "1970-01-01 00:00:00.00";
        assert_eq!(text(0), format!("{time}7,WARNING,Coercion error,no,{time}5,7B617D,\n"));
        assert_eq!(text(1), format!("{time}7,WARNING,Processing error,div,{time}6,,P\n"));
        assert_eq!(text(2), format!("{time}7,WARNING,Late row,late,{time}7,7B7D,P\n"));
    }
}

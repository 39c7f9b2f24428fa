//! Writes rows as Flink's formats `json`, `csv`, `raw`, `avro` and `debezium-json` do.

use std::io::Write;

use arrow_array::Array;
use arrow_buffer::NullBuffer;

use super::flink_value::{TimeForm, ValueFormat, is_plain_ascii, write_json_text};
use super::{ColumnWriter, OutputFormat};
use crate::flink_format::FormatOptions;
use crate::relation::{Column, Relation};
use crate::rows::{Rows, Scalar, scalar};
use crate::types::Type;

/// In CSV, a longer text always has quotes.
const UNQUOTED_LENGTH_MAX: usize = 24;

/// The form of the records of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableWriter {
    pub(crate) options: FormatOptions,
    pub(crate) members: Vec<Member>,
    /// Flink writes no line break after a CSV record. Destinations that join records to files need one.
    pub(crate) ends_lines: bool,
    /// True for `debezium-json`, in which a record creates or deletes a row.
    pub is_changelog: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    key: MemberKey,
    content: Content,
}

/// A comma, the name as a JSON text, and a colon.
#[derive(Clone, Debug, PartialEq, Eq)]
struct MemberKey {
    /// Padded to at least [`SHORT_BYTES`].
    text: Vec<u8>,
    length: usize,
}

/// Copying this number of bytes is faster than calling memcpy for fewer.
const SHORT_BYTES: usize = 32;

impl MemberKey {
    fn new(name: &str) -> MemberKey {
        let mut text = format!(",{}:", serde_json::Value::from(name)).into_bytes();
        let length = text.len();
        text.resize(length.max(SHORT_BYTES), 0);
        MemberKey { text, length }
    }
}

/// Appends the first `length` of `bytes`.
#[inline(always)]
fn write_start(bytes: &[u8], length: usize, out: &mut Vec<u8>) {
    match bytes.first_chunk::<SHORT_BYTES>() {
        Some(chunk) if length <= SHORT_BYTES => {
            let end = out.len() + length;
            out.extend_from_slice(chunk);
            out.truncate(end);
        }
        _ => out.extend_from_slice(&bytes[..length]),
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Content {
    Column(usize, TimeForm),
    /// A `ROW` is NULL if all its members are.
    Row(Vec<Member>),
}

impl Member {
    /// Adds a column, to which these names lead. The members of a `ROW` are consecutive.
    pub(crate) fn add(members: &mut Vec<Member>, path: &[String], column: usize, form: TimeForm) {
        let Some((name, rest)) = path.split_first() else { return };
        let key = MemberKey::new(name);
        if rest.is_empty() {
            return members.push(Member { key, content: Content::Column(column, form) });
        }
        if members.last().is_none_or(|last| last.key != key) {
            members.push(Member { key, content: Content::Row(Vec::new()) });
        }
        if let Some(Member { content: Content::Row(inner), .. }) = members.last_mut() {
            Member::add(inner, rest, column, form);
        }
    }
}

/// Writes the rows of a batch.
struct BatchWriter<'a> {
    options: &'a FormatOptions,
    format: ValueFormat<'a>,
    nulls: Vec<Option<&'a NullBuffer>>,
    columns: Vec<ColumnWriter<'a>>,
    /// True for each column of texts that JSON does not have to escape.
    is_plain: Vec<bool>,
}

impl TableWriter {
    /// As [`Relation::records`].
    #[must_use]
    pub fn records(
        &self,
        relation: &Relation,
        rows: &Rows,
        format: OutputFormat,
    ) -> (Vec<u8>, Vec<usize>) {
        let columns = relation.columns.iter().zip(&rows.columns);
        let columns = columns.map(|(column, values)| ColumnWriter::new(values, column));
        let nulls = rows.columns.iter().map(|values| values.nulls()).collect();
        let columns: Vec<_> = columns.collect();
        let is_plain = columns.iter().map(|it| format == OutputFormat::Json && has_plain_texts(it));
        let is_plain = is_plain.collect();
        let writer = BatchWriter {
            options: &self.options,
            format: ValueFormat { options: &self.options, format },
            nulls,
            columns,
            is_plain,
        };
        let names: usize = relation.columns.iter().map(|column| column.name.len() + 8).sum();
        let (start, end) = change_around_row(false, false);
        let around = usize::from(self.is_changelog) * (start.len() + end.len());
        let mut out =
            Vec::with_capacity(rows.bytes() + rows.len() * (names + around) + SHORT_BYTES);
        let retractions = relation.retractions(rows);
        let ends = (0..rows.len()).map(|row| {
            match format {
                _ if self.is_changelog => {
                    let is_retraction = retractions.is_some_and(|flags| flags.value(row));
                    let (start, end) = change_around_row(is_retraction, self.options.omits_nulls);
                    out.extend_from_slice(start.as_bytes());
                    writer.write_object(&self.members, row, &mut out);
                    out.extend_from_slice(end.as_bytes());
                }
                _ if let Some(schema) = &self.options.avro => {
                    let values = rows.columns.iter().map(|values| scalar(values, row));
                    schema.write(&values.collect::<Vec<Scalar>>(), &mut out);
                }
                _ if self.options.is_raw => match scalar(&rows.columns[0], row) {
                    Scalar::Text(text) => out.extend(text.into_bytes()),
                    Scalar::Bytes(bytes) => out.extend(bytes),
                    _ => {}
                },
                OutputFormat::Json => writer.write_object(&self.members, row, &mut out),
                OutputFormat::Csv => {
                    writer.write_line(&self.members, row, &mut out);
                    out.extend(self.ends_lines.then_some(b'\n'));
                }
            }
            out.len()
        });
        let ends = ends.collect();
        (out, ends)
    }
}

/// The text of a Debezium event before and after its row.
fn change_around_row(is_retraction: bool, omits_nulls: bool) -> (&'static str, &'static str) {
    match (is_retraction, omits_nulls) {
        (false, false) => (r#"{"before":null,"after":"#, r#","op":"c"}"#),
        (false, true) => (r#"{"after":"#, r#","op":"c"}"#),
        (true, false) => (r#"{"before":"#, r#","after":null,"op":"d"}"#),
        (true, true) => (r#"{"before":"#, r#","op":"d"}"#),
    }
}

impl BatchWriter<'_> {
    #[inline]
    fn is_null(&self, member: &Member, row: usize) -> bool {
        match &member.content {
            Content::Column(at, _) => self.nulls[*at].is_some_and(|nulls| nulls.is_null(row)),
            Content::Row(members) => members.iter().all(|member| self.is_null(member, row)),
        }
    }

    fn write_object(&self, members: &[Member], row: usize, out: &mut Vec<u8>) {
        let start = out.len();
        for member in members {
            let is_null = self.is_null(member, row);
            if is_null && self.options.omits_nulls {
                continue;
            }
            write_start(&member.key.text, member.key.length, out);
            match &member.content {
                _ if is_null => out.extend_from_slice(b"null"),
                Content::Row(members) => self.write_object(members, row, out),
                Content::Column(at, form) => self.write_json(*at, *form, row, out),
            }
        }
        // The bracket replaces the first comma.
        match out.get_mut(start) {
            Some(comma) => *comma = b'{',
            None => out.push(b'{'),
        }
        out.push(b'}');
    }

    #[inline(always)]
    fn write_json(&self, at: usize, form: TimeForm, row: usize, out: &mut Vec<u8>) {
        match &self.columns[at] {
            ColumnWriter::Integers(values) => write_integer(values.value(row), out),
            ColumnWriter::Texts(texts) if self.is_plain[at] => {
                let bounds = &texts.value_offsets()[row..row + 2];
                let (start, end) = (bounds[0] as usize, bounds[1] as usize);
                out.push(b'"');
                write_start(&texts.value_data()[start..], end - start, out);
                out.push(b'"');
            }
            ColumnWriter::Texts(texts) => write_json_text(texts.value(row), out),
            ColumnWriter::Timestamps(values) => {
                out.push(b'"');
                self.format.write_time(values.value(row), form, out);
                out.push(b'"');
            }
            ColumnWriter::Other(values, Column { kind, .. }) => {
                self.format.write_json(&scalar(*values, row), kind, form, out);
            }
        }
    }

    fn write_line(&self, members: &[Member], row: usize, out: &mut Vec<u8>) {
        let mut field = Vec::new();
        for (at, member) in members.iter().enumerate() {
            if 0 < at {
                out.extend_from_slice(self.options.csv.column_delimiter.as_bytes());
            }
            field.clear();
            self.write_field(member, row, &mut field);
            let is_plain = |at: usize| {
                use {
                    ColumnWriter::{Integers, Other},
                    Type::{Boolean, Double, Real},
                };
                matches!(
                    self.columns[at],
                    Integers(_) | Other(_, Column { kind: Boolean | Double | Real, .. })
                )
            };
            match member.content {
                _ if self.is_null(member, row) => out.append(&mut field),
                Content::Column(at, _) if is_plain(at) => out.append(&mut field),
                _ => self.write_quoted(&String::from_utf8_lossy(&field), out),
            }
        }
    }

    fn write_field(&self, member: &Member, row: usize, out: &mut Vec<u8>) {
        match &member.content {
            _ if self.is_null(member, row) => {
                out.extend(self.options.null_literal.iter().flat_map(|text| text.bytes()));
            }
            Content::Column(at, form) => self.write_value(&self.columns[*at], *form, row, out),
            Content::Row(members) => {
                for (at, member) in members.iter().enumerate() {
                    out.extend(self.options.member_delimiter.bytes().filter(|_| 0 < at));
                    self.write_field(member, row, out);
                }
            }
        }
    }

    /// A text has quotes if it is long, or has a character that does not come after both the delimiter and the quote.
    fn write_quoted(&self, text: &str, out: &mut Vec<u8>) {
        let csv = &self.options.csv;
        let Some(quote) = csv.quote else { return out.extend_from_slice(text.as_bytes()) };
        let last_unsafe = csv.column_delimiter.chars().fold(quote, char::max);
        let needs_quotes = UNQUOTED_LENGTH_MAX < text.encode_utf16().count()
            || text.contains(|it| it <= last_unsafe || it == csv.escape.unwrap_or('\\'))
            || csv.has_comments && text.starts_with('#');
        if !needs_quotes {
            return out.extend_from_slice(text.as_bytes());
        }
        let count = |it| if it == quote || Some(it) == csv.escape { 2 } else { 1 };
        let doubled: String =
            text.chars().flat_map(|it| std::iter::repeat_n(it, count(it))).collect();
        write!(out, "{quote}{doubled}{quote}").expect("writing to memory cannot fail");
    }

    /// Writes a value that is not NULL, without quotes.
    #[inline]
    fn write_value(
        &self,
        column: &ColumnWriter<'_>,
        form: TimeForm,
        row: usize,
        out: &mut Vec<u8>,
    ) {
        match column {
            ColumnWriter::Integers(values) => write_integer(values.value(row), out),
            ColumnWriter::Texts(values) => out.extend_from_slice(values.value(row).as_bytes()),
            ColumnWriter::Timestamps(values) => {
                self.format.write_time(values.value(row), form, out)
            }
            ColumnWriter::Other(values, Column { kind, .. }) => {
                self.format.write_text(&scalar(*values, row), kind, form, out)
            }
        }
    }
}

/// Checks all texts of a column in one pass.
fn has_plain_texts(column: &ColumnWriter<'_>) -> bool {
    let ColumnWriter::Texts(texts) = column else { return false };
    let offsets = texts.value_offsets();
    is_plain_ascii(&texts.value_data()[offsets[0] as usize..offsets[texts.len()] as usize])
}

#[inline(always)]
fn write_integer(value: i64, out: &mut Vec<u8>) {
    // Up to eight digits are computed side by side in one word.
    let Ok(value @ 0..100_000_000) = u64::try_from(value) else {
        return out.extend_from_slice(itoa::Buffer::new().format(value).as_bytes());
    };
    let fours = (value / 10_000) | ((value % 10_000) << 32);
    let hundreds = ((fours * 10_486) >> 20) & 0x0000_007f_0000_007f;
    let twos = hundreds | ((fours - 100 * hundreds) << 16);
    let tens = ((twos * 103) >> 10) & 0x000f_000f_000f_000f;
    let digits = tens | ((twos - 10 * tens) << 8);
    let zeros = (digits.trailing_zeros() as usize / 8).min(7);
    let end = out.len() + 8 - zeros;
    out.extend_from_slice(&((digits | u64::from_le_bytes([b'0'; 8])) >> (8 * zeros)).to_le_bytes());
    out.truncate(end);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn integers_have_their_usual_digits() {
        let powers =
            (0..19).flat_map(|exponent| [-1, 0, 1].map(|step| 10_i64.pow(exponent) + step));
        let repeated = (0..10_000).map(|half| half * 10_001);
        for value in (-10..10_000).chain(powers).chain(repeated).chain([i64::MIN, i64::MAX]) {
            let mut out = b"x".to_vec();
            write_integer(value, &mut out);
            assert_eq!(out, format!("x{value}").as_bytes());
        }
    }
}

//! Writes single values as Flink's formats do.

use std::io::Write;

use base64_simd::STANDARD;

use super::{OutputFormat, write_text};
use crate::expression::convert::shown;
use crate::expression::decimal_digits::DecimalDigits;
use crate::expression::flink::cast::{float_text, time_text};
use crate::flink_format::FormatOptions;
use crate::nested;
use crate::rows::Scalar;
use crate::time::write_timestamp;
use crate::types::Type;

/// What the type of a column says beyond [`Type::Timestamp`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct TimeForm {
    /// The number of digits after the point.
    pub(crate) precision: u64,
    pub(crate) has_zone: bool,
}

pub(super) struct ValueFormat<'a> {
    pub(super) options: &'a FormatOptions,
    pub(super) format: OutputFormat,
}

impl ValueFormat<'_> {
    pub(super) fn write_json(
        &self,
        value: &Scalar,
        kind: &Type,
        form: TimeForm,
        out: &mut Vec<u8>,
    ) {
        match (value, kind) {
            (Scalar::Null, _) => out.extend_from_slice(b"null"),
            (Scalar::Text(text), _) => write_json_text(text, out),
            (Scalar::Bytes(bytes), Type::Array(element)) => {
                self.write_parts(
                    *b"[]",
                    nested::decode(bytes).map(|it| (None, it, &**element)),
                    form,
                    out,
                );
            }
            (Scalar::Bytes(bytes), Type::Map(entry)) => {
                let mut parts = nested::decode(bytes);
                let entries = std::iter::from_fn(|| Some((parts.next()?, parts.next()?)));
                let member = |(key, value)| match key {
                    Scalar::Null => (Some("null".to_owned()), value, &entry[1]),
                    key => (Some(shown(&key, &entry[0])), value, &entry[1]),
                };
                self.write_parts(*b"{}", entries.map(member), form, out);
            }
            (Scalar::Bytes(bytes), Type::Row(fields)) => {
                let members = nested::decode(bytes)
                    .zip(fields)
                    .map(|(value, (name, kind))| (Some(name.clone()), value, kind));
                let members = members
                    .filter(|(_, value, _)| *value != Scalar::Null || !self.options.omits_nulls);
                self.write_parts(*b"{}", members, form, out);
            }
            _ => {
                let quote = (!kind.is_number() && *kind != Type::Boolean).then_some(b'"');
                out.extend(quote);
                self.write_text(value, kind, form, out);
                out.extend(quote);
            }
        }
    }

    /// Writes an array, or an object if the parts have names.
    fn write_parts<'a>(
        &self,
        [start, end]: [u8; 2],
        parts: impl Iterator<Item = (Option<String>, Scalar, &'a Type)>,
        form: TimeForm,
        out: &mut Vec<u8>,
    ) {
        out.push(start);
        for (at, (name, value, kind)) in parts.enumerate() {
            out.extend((0 < at).then_some(b','));
            if let Some(name) = name {
                write_json_text(&name, out);
                out.push(b':');
            }
            self.write_json(&value, kind, form, out);
        }
        out.push(end);
    }

    /// Writes a value without quotes.
    pub(super) fn write_text(
        &self,
        value: &Scalar,
        kind: &Type,
        form: TimeForm,
        out: &mut Vec<u8>,
    ) {
        let text = match (value, kind) {
            (Scalar::Decimal(digits), Type::Decimal { scale, .. }) => {
                return self.write_decimal(*digits, *scale, out);
            }
            (Scalar::Long(millis), Type::Timestamp | Type::Instant(_)) => {
                return self.write_time(*millis, form, out);
            }
            (Scalar::Bytes(bytes), Type::Array(element)) => {
                // Decimals in an array have exponents, as in JSON.
                let options = FormatOptions { has_exponents: Some(true), ..self.options.clone() };
                for (at, value) in nested::decode(bytes).enumerate() {
                    out.extend(self.options.member_delimiter.bytes().filter(|_| 0 < at));
                    ValueFormat { options: &options, ..*self }
                        .write_text(&value, element, form, out);
                }
                return;
            }
            (Scalar::Null, _) => self.options.null_literal.clone().unwrap_or_default(),
            (Scalar::Boolean(value), _) => value.to_string(),
            (Scalar::Double(number), _) => float_text(*number, kind),
            (Scalar::Bytes(bytes), Type::Binary(_)) => STANDARD.encode_to_string(bytes),
            (Scalar::Long(millis), Type::Time) => time_text(*millis),
            _ => shown(value, kind),
        };
        out.extend_from_slice(text.as_bytes());
    }

    /// The fraction has no zeros at its end.
    pub(super) fn write_time(&self, millis: i64, form: TimeForm, out: &mut Vec<u8>) {
        write_timestamp(millis, out);
        let end = out.len();
        if self.options.has_iso_times && self.format == OutputFormat::Json {
            out[end - " 10:00:00.000".len()] = b'T';
        }
        let fraction = &out[end - 3..][..form.precision.min(3) as usize];
        let last = fraction.iter().rposition(|digit| *digit != b'0');
        out.truncate(last.map_or(end - 4, |last| end - 2 + last));
        if form.has_zone {
            out.push(b'Z');
        }
    }

    /// The number has no zeros at its end.
    fn write_decimal(&self, digits: i128, scale: u8, out: &mut Vec<u8>) {
        let mut buffer = itoa::Buffer::new();
        let text = buffer.format(digits);
        let (whole, fraction) = text.split_at(text.len().saturating_sub(scale.into()));
        let fraction = fraction.trim_end_matches('0');
        // Most numbers are at least 1, and no multiple of ten.
        if whole.ends_with(|it: char| it.is_ascii_digit() && (it != '0' || !fraction.is_empty())) {
            out.extend_from_slice(whole.as_bytes());
            out.extend((!fraction.is_empty()).then_some(b'.'));
            return out.extend_from_slice(fraction.as_bytes());
        }
        let digits = DecimalDigits::parse(&format!("{text}e-{scale}")).expect("it is a number");
        let text = match self.options.has_exponents.unwrap_or(self.format == OutputFormat::Json) {
            true => digits.decimal_text(),
            false => digits.plain_text(),
        };
        out.extend_from_slice(text.as_bytes());
    }
}

pub(super) fn is_plain_ascii(bytes: &[u8]) -> bool {
    bytes.is_ascii() && json_scanner::plain_length(bytes) == bytes.len()
}

/// Flink also escapes the characters for which Java needs two.
pub(super) fn write_json_text(text: &str, out: &mut Vec<u8>) {
    let is_escaped = |it: char| '\u{ffff}' < it || it < ' ' && !"\n\r\t\u{8}\u{c}".contains(it);
    if is_plain_ascii(text.as_bytes()) {
        out.push(b'"');
        out.extend_from_slice(text.as_bytes());
        return out.push(b'"');
    }
    if !text.contains(is_escaped) {
        return write_text(text, OutputFormat::Json, out);
    }
    out.push(b'"');
    for part in text.split_inclusive(is_escaped) {
        let before = part.strip_suffix(is_escaped).unwrap_or(part);
        let quoted = serde_json::Value::from(before).to_string();
        out.extend_from_slice(&quoted.as_bytes()[1..quoted.len() - 1]);
        for unit in part[before.len()..].encode_utf16() {
            write!(out, "\\u{unit:04X}").expect("writing to memory cannot fail");
        }
    }
    out.push(b'"');
}

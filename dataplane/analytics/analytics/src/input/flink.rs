//! Converts the values of records as Flink's formats `json` and `csv` do.

use base64_simd::STANDARD;

use super::{InputColumn, mismatch};
use crate::expression::cast::{parse_exact, parsed};
use crate::expression::decimal_digits::DecimalDigits;
use crate::expression::flink::cast::{exact_number, float};
use crate::expression::flink::json::compact;
use crate::expression::flink::json_path::{items, members};
use crate::flink_format::FormatOptions;
use crate::rows::Scalar;
use crate::types::Type;
use crate::{nested, time};

#[derive(Debug)]
pub(crate) struct FlinkRules {
    pub(crate) options: FormatOptions,
    /// The number of columns in each field of CSV. Only a `ROW` has several.
    pub(crate) field_widths: Vec<usize>,
}

impl FlinkRules {
    /// The text of each column in the fields of a row. `None` is NULL.
    pub(super) fn texts<'a>(&self, fields: &'a [String]) -> Result<Vec<Option<&'a str>>, String> {
        let wanted = self.field_widths.len();
        // A delimiter can follow the last field.
        let count = fields.len() - usize::from(fields.get(wanted..) == Some(&[String::new()]));
        if wanted < count || count < wanted && !self.options.ignores_errors {
            let how = if wanted < count { "more" } else { "fewer" };
            return Err(format!(
                "the row has {how} than {wanted} fields. Check csv.field-delimiter"
            ));
        }
        let is_value = |text: &&str| self.options.null_literal.as_deref() != Some(text);
        let mut texts = Vec::new();
        for (at, width) in self.field_widths.iter().copied().enumerate() {
            let field = fields.get(at).map(String::as_str).filter(is_value);
            let field = field.filter(|text| width == 1 || !text.is_empty());
            let members =
                field.into_iter().flat_map(|it| it.splitn(width, &*self.options.member_delimiter));
            let members = members.map(|text| Some(text).filter(is_value));
            texts.extend(members.chain(std::iter::repeat(None)).take(width));
        }
        Ok(texts)
    }
}

/// Converts a value of JSON.
pub(super) fn from_json(
    text: &str,
    column: &InputColumn,
    options: &FormatOptions,
) -> Result<Scalar, String> {
    json_value(text, &column.kind, options).ok_or_else(|| mismatch(column, text))
}

fn json_value(text: &str, kind: &Type, options: &FormatOptions) -> Option<Scalar> {
    let part = |text: &str, kind: &Type| {
        json_value(text, kind, options).or(options.ignores_errors.then_some(Scalar::Null))
    };
    match (text.as_bytes().first(), kind) {
        (Some(b'n'), _) => Some(Scalar::Null),
        (_, Type::Array(element)) => Some(nested::encode(
            &items(text)?.into_iter().map(|it| part(it, element)).collect::<Option<Vec<_>>>()?,
        )),
        (_, Type::Map(entry)) => {
            let pair = |(key, value): (String, &str)| {
                Some([value_of(&key, &entry[0])?, part(value, &entry[1])?])
            };
            Some(nested::encode_map(
                members(text)?.into_iter().map(pair).collect::<Option<Vec<_>>>()?.as_flattened(),
            ))
        }
        (_, Type::Row(fields)) => {
            let members = members(text)?;
            let field = |(name, kind): &(String, Type)| match members
                .iter()
                .rfind(|(key, _)| key == name)
            {
                Some((_, value)) => part(value, kind),
                None => (!options.needs_all_members).then_some(Scalar::Null),
            };
            Some(nested::encode(&fields.iter().map(field).collect::<Option<Vec<_>>>()?))
        }
        (Some(b'"'), _) => {
            serde_json::from_str::<String>(text).ok().and_then(|it| value_of(&it, kind))
        }
        (Some(b'{' | b'['), _) if kind.is_text() => compact(text).map(Scalar::Text),
        (Some(b'-' | b'0'..=b'9'), _) if kind.digits().is_some() => {
            DecimalDigits::parse(text).and_then(|digits| exact_number(&digits, kind))
        }
        (_, Type::Binary(_)) => None,
        _ => value_of(text, kind),
    }
}

/// Converts a field of CSV.
pub(super) fn from_text(
    text: &str,
    column: &InputColumn,
    options: &FormatOptions,
) -> Result<Scalar, String> {
    let value = match &column.kind {
        Type::Array(element) => {
            let part = |text: &str| match options.null_literal.as_deref() == Some(text) {
                true => Some(Scalar::Null),
                false => value_of(text, element).or(options.ignores_errors.then_some(Scalar::Null)),
            };
            text.split(&*options.member_delimiter)
                .filter(|_| !text.is_empty())
                .map(part)
                .collect::<Option<Vec<_>>>()
                .map(|it| nested::encode(&it))
        }
        kind => value_of(text, kind),
    };
    value.ok_or_else(|| mismatch(column, text))
}

fn value_of(text: &str, kind: &Type) -> Option<Scalar> {
    match kind {
        kind if kind.is_text() => Some(Scalar::Text(text.to_owned())),
        // Any other text is false.
        Type::Boolean => Some(Scalar::Boolean(text.trim().eq_ignore_ascii_case("true"))),
        Type::Real | Type::Double => float(text, kind),
        Type::Decimal { .. } => exact_number(&DecimalDigits::parse(text.trim())?, kind),
        Type::Binary(_) => STANDARD.decode_to_vec(text).ok().map(Scalar::Bytes),
        Type::Timestamp if text.contains('-') => {
            let with_seconds = || time::parse(&format!("{}:00", text.trim_end_matches('Z')));
            time::parse(text).or_else(with_seconds).map(Scalar::Long)
        }
        Type::Time => match parsed(text, kind).ok()? {
            Scalar::Long(millis) => Some(Scalar::Long(millis - millis % 1_000)),
            other => Some(other),
        },
        kind if kind.integer_bits().is_some() => parse_exact(text, kind),
        kind => parsed(text, kind).ok(),
    }
}

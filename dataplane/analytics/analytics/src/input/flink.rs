//! Converts the values of records as Flink's formats `json` and `csv` do.

use base64_simd::STANDARD;

use super::{InputColumn, mismatch};
use crate::expression::convert::{parse_exact, parsed};
use crate::expression::decimal_digits::DecimalDigits;
use crate::expression::flink::cast::{exact_number, float};
use crate::expression::flink::json::compact;
use crate::flink_format::FormatOptions;
use crate::rows::Scalar;
use crate::time;
use crate::types::Type;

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
pub(super) fn from_json(text: &str, column: &InputColumn) -> Result<Scalar, String> {
    let kind = &column.kind;
    let value = match text.as_bytes().first() {
        Some(b'n') => Some(Scalar::Null),
        Some(b'"') => serde_json::from_str::<String>(text).ok().and_then(|it| value_of(&it, kind)),
        Some(b'{' | b'[') if kind.is_text() => compact(text).map(Scalar::Text),
        Some(b'-' | b'0'..=b'9') if kind.digits().is_some() => {
            DecimalDigits::parse(text).and_then(|digits| exact_number(&digits, kind))
        }
        _ if matches!(kind, Type::Binary(_)) => None,
        _ => value_of(text, kind),
    };
    value.ok_or_else(|| mismatch(column, text))
}

/// Converts a field of CSV.
pub(super) fn from_text(text: &str, column: &InputColumn) -> Result<Scalar, String> {
    value_of(text, &column.kind).ok_or_else(|| mismatch(column, text))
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

//! Functions that read and write JSON texts. The planner adds their clauses, such as `ON EMPTY`.

use super::json_path::{JsonPath, first_value, is_scalar};
use super::strict_functions;
use crate::expression::decimal_digits::DecimalDigits;
use crate::expression::{Fault, quoted};

strict_functions! {
    /// The scalar at a path, as a text.
    JSON_VALUE(text: texts, path: texts) -> collect_texts {
        let found = JsonPath::parse(path)?.find(text)?;
        found.and_then(|json| match json.as_bytes().first()? {
            b'{' | b'[' => None,
            b'"' => serde_json::from_str(&json).ok(),
            b't' | b'f' => Some(json.into_owned()),
            _ => Some(number_text(&json)),
        })
    };
    JSON_EXISTS(text: texts, path: texts) -> collect_booleans Some(JsonPath::parse(path)?.find(text)?.is_some());
    /// The array or the object at a path. Wrapping makes an array of one value.
    JSON_QUERY(text: texts, path: texts, wraps_arrays: booleans, wraps_others: booleans) -> collect_texts {
        let Some(json) = JsonPath::parse(path)?.find(text)? else { return Ok(None) };
        let wraps = if json.starts_with('[') { wraps_arrays } else { wraps_others };
        let json = if wraps { format!("[{json}]").into() } else { json };
        Some(json).filter(|json| !is_scalar(json)).and_then(|json| compact(&json))
    };
    /// True if a lookup without a result counts as empty, and false if it is an error.
    IS_LAX(text: texts, path: texts) -> collect_booleans {
        Some(JsonPath::parse(path)?.is_lax && first_value(text) != Some("null"))
    };
    /// The first character of a JSON text, or an empty text if it is not JSON.
    JSON_START(text: texts) -> collect_texts Some(first_value(text).map_or("", |json| &json[..1]).to_owned());
    /// A decimal without the zeros at its end.
    JSON_DECIMAL(text: texts) -> collect_texts DecimalDigits::parse(text).map(|digits| digits.decimal_text());
    JSON_QUOTE(text: texts) -> collect_texts Some(serde_json::Value::from(text).to_string());
    /// `ERROR ON EMPTY` and `ERROR ON ERROR`
    FAIL_FOR_PATH(path: texts) -> collect_texts {
        Err(Fault::new(format!("the JSON has no suitable value at {}", quoted(path))))?
    };
}

/// An object or an array after Java has read and written it. Its syntax is valid.
pub(crate) fn compact(json: &str) -> Option<String> {
    let (mut out, mut rest) = (String::with_capacity(json.len()), json);
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '"' => {
                let mut texts = serde_json::Deserializer::from_str(rest).into_iter::<String>();
                out += &serde_json::Value::from(texts.next()?.ok()?).to_string();
                texts.byte_offset()
            }
            '-' | '0'..='9' => {
                let length = rest.find(|it: char| !it.is_ascii_digit() && !"+-.eE".contains(it))?;
                out += &number_text(&rest[..length]);
                length
            }
            _ => {
                out.extend(Some(first).filter(|it| !it.is_whitespace()));
                first.len_utf8()
            }
        };
        rest = &rest[length..];
    }
    Some(out)
}

/// A number of JSON after Java has read and written it. One with a fraction or an exponent is a double.
fn number_text(written: &str) -> String {
    let double = written.parse::<f64>().ok().filter(|it| it.is_finite());
    match double.filter(|_| written.contains(['.', 'e', 'E'])) {
        Some(number) => DecimalDigits::of_float(number).float_text(),
        None if written == "-0" => "0".to_owned(),
        None => written.to_owned(),
    }
}

//! The functions of strings.

use jaq_core::native::{bome, unary, v};

use super::errors::{about, about_both};
use super::value::{Error, Value, ValueR, text};
use super::{Function, meter};

const NO_STRING: &str = "explode input must be a string";

pub(super) fn all() -> [Function; 10] {
    [
        ("ascii_downcase", v(0), |cv| {
            bome(bytes(&cv.1, NO_STRING).map(|it| Value::string(&it.to_ascii_lowercase(), true)))
        }),
        ("ascii_upcase", v(0), |cv| {
            bome(bytes(&cv.1, NO_STRING).map(|it| Value::string(&it.to_ascii_uppercase(), true)))
        }),
        ("explode", v(0), |cv| bome(explode(&cv.1))),
        ("utf8bytelength", v(0), |cv| {
            let problem = || about(&cv.1, "only strings have UTF-8 byte length");
            bome(cv.1.as_text().ok_or_else(problem).map(|it| Value::from(it.len())))
        }),
        ("startswith", v(1), |cv| {
            unary(cv, |it, start| {
                let problem = "startswith() requires string inputs";
                Ok(bytes(&it, problem)?.starts_with(bytes(&start, problem)?).into())
            })
        }),
        ("endswith", v(1), |cv| {
            unary(cv, |it, end| {
                let problem = "endswith() requires string inputs";
                Ok(bytes(&it, problem)?.ends_with(bytes(&end, problem)?).into())
            })
        }),
        ("ltrimstr", v(1), |cv| unary(cv, |it, start| Ok(trim(it, &start, <[u8]>::strip_prefix)))),
        ("rtrimstr", v(1), |cv| unary(cv, |it, end| Ok(trim(it, &end, <[u8]>::strip_suffix)))),
        ("split", v(1), |cv| {
            unary(cv, |it, separator| {
                let problem = "split input and separator must be strings";
                bytes(&it, problem).and(bytes(&separator, problem)).map(drop)?;
                it / separator
            })
        }),
        ("join", v(1), |cv| unary(cv, |it, separator| join(it, &separator))),
    ]
}

fn bytes<'a>(value: &'a Value, problem: &str) -> Result<&'a [u8], Error> {
    let bytes = value.as_text().ok_or_else(|| Error::str(problem))?;
    meter::read(bytes.len());
    Ok(bytes)
}

/// Returns the code points.
fn explode(value: &Value) -> ValueR {
    let text = String::from_utf8_lossy(bytes(value, NO_STRING)?);
    Ok(text.chars().map(|it| Value::from(u32::from(it) as usize)).collect())
}

/// Removes a part of a string. Other values stay as they are.
fn trim(
    value: Value,
    part: &Value,
    strip: for<'a> fn(&'a [u8], &[u8]) -> Option<&'a [u8]>,
) -> Value {
    let stripped = match (value.as_text(), part.as_text()) {
        (Some(text), Some(part)) => strip(text, part).map(|it| Value::string(it, true)),
        _ => None,
    };
    stripped.unwrap_or(value)
}

/// Joins texts, numbers, booleans and nulls, which are empty.
fn join(value: Value, separator: &Value) -> ValueR {
    let mut out = Value::text("");
    let items = jaq_core::ValT::values(value);
    for (index, item) in items.enumerate() {
        if 0 < index {
            out = (out + separator.clone())?;
        }
        out = match item? {
            Value::Null => out,
            item @ (Value::Bool(_) | Value::Num(_)) => (out + text::to_json(&item))?,
            item @ Value::Str(_) => (out + item)?,
            item => return Err(about_both(&out, &item, "cannot be added")),
        };
    }
    Ok(out)
}

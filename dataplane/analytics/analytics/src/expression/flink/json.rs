//! Functions that read and write JSON texts. The planner adds their clauses, such as `ON EMPTY`.

use std::collections::BTreeMap;

use super::json_path::{JsonPath, first_value, is_scalar};
use super::strict_functions;
use crate::expression::decimal_digits::DecimalDigits;
use crate::expression::{Fault, Function, quoted};
use crate::nested::parts;
use crate::rows::Scalar;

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

/// `JSON_ARRAYAGG`, of an array with the JSON of each element. NULL is an empty one.
pub(crate) static JSON_OF_ELEMENTS: Function = Function {
    name: "JSON_ARRAYAGG",
    run: |arguments| {
        arguments.collect_scalars(|values| {
            let elements = parts(&values[0]).unwrap_or_default();
            Ok(Scalar::Text(format!(
                "[{}]",
                Vec::from_iter(elements.iter().filter_map(text)).join(",")
            )))
        })
    },
};

/// `JSON_OBJECTAGG`, of an array with pairs of a name and JSON. A member without JSON is left out.
pub(crate) static JSON_OF_MEMBERS: Function = Function {
    name: "JSON_OBJECTAGG",
    run: |arguments| {
        arguments.collect_scalars(|values| {
            let mut members = BTreeMap::new();
            for pair in parts(&values[0]).iter().flatten().filter_map(parts) {
                let name =
                    text(&pair[0]).ok_or_else(|| Fault::new("a key of JSON_OBJECTAGG is NULL"))?;
                let member =
                    text(&pair[1]).map(|json| format!("{}:{json}", serde_json::Value::from(name)));
                if members.insert(name.to_owned(), member).is_some() {
                    return Err(Fault::new(format!(
                        "JSON_OBJECTAGG has the key {} twice",
                        quoted(name)
                    )));
                }
            }
            Ok(Scalar::Text(format!(
                "{{{}}}",
                Vec::from_iter(members.into_values().flatten()).join(",")
            )))
        })
    },
};

fn text(value: &Scalar) -> Option<&str> {
    if let Scalar::Text(text) = value { Some(text) } else { None }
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

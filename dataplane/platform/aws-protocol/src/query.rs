//! The query protocol: requests are forms with names such as `MetricData.member.1.Value`, and responses are XML.

use std::borrow::Cow;
use std::fmt::Write;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use crate::error::{ApiError, ErrorCode};

/// With the size of a body, these limit the memory of a decoded form.
const FIELDS_MAX: usize = 20_000;
const STEPS_MAX: usize = 8;

/// The name of the operation.
#[must_use]
pub fn action(body: &[u8]) -> Cow<'_, str> {
    form_urlencoded::parse(body)
        .find(|(name, _)| name == "Action")
        .map(|(_, action)| action)
        .unwrap_or_default()
}

/// Decodes a form. All its values are texts, so the numbers of the shape must accept texts.
///
/// # Errors
/// `SerializationException`.
pub fn decode<T: DeserializeOwned>(body: &[u8]) -> Result<T, ApiError> {
    let invalid = |message: String| ApiError::new(ErrorCode::SerializationException, message);
    let mut root = Value::Object(Map::new());
    // An empty value stands for an empty list.
    for (at, (name, text)) in
        form_urlencoded::parse(body).filter(|(_, text)| !text.is_empty()).enumerate()
    {
        if FIELDS_MAX <= at || STEPS_MAX < name.split('.').count() {
            return Err(invalid(format!(
                "A form has at most {FIELDS_MAX} fields, with {STEPS_MAX} parts in each name"
            )));
        }
        let slot = name
            .split('.')
            .try_fold(&mut root, |parent, step| (!parent.is_string()).then(|| &mut parent[step]));
        *slot
            .filter(|slot| slot.is_null())
            .ok_or_else(|| invalid(format!("The form has {name:.100} twice")))? = text.into();
    }
    serde_json::from_value(with_lists(root))
        .map_err(|error| invalid(format!("{:.200}", error.to_string())))
}

fn with_lists(value: Value) -> Value {
    let Value::Object(mut members) = value else { return value };
    let Some(Value::Object(elements)) = members.remove("member") else {
        return members.into_iter().map(|(name, member)| (name, with_lists(member))).collect();
    };
    let mut elements = Vec::from_iter(elements);
    elements.sort_by_key(|(number, _)| number.parse::<u32>().ok());
    elements.into_iter().map(|(_, element)| with_lists(element)).collect()
}

/// Puts the encoded result of an existing operation into a document.
#[must_use]
pub fn response_document(namespace: &str, operation: &str, result: &[u8]) -> Bytes {
    let result = match String::from_utf8_lossy(result) {
        result if result.is_empty() => String::new(),
        result => format!("<{operation}Result>{result}</{operation}Result>"),
    };
    format!("<{operation}Response xmlns=\"{namespace}\">{result}<ResponseMetadata/></{operation}Response>").into()
}

pub(crate) fn error_document(error: &ApiError) -> String {
    let fault = if error.code.status().is_server_error() { "Receiver" } else { "Sender" };
    to_xml(
        &json!({"ErrorResponse": {"Error": {"Type": fault, "Code": error.code.name(), "Message": error.message}}}),
    )
}

/// Converts the JSON of a shape.
pub(crate) fn elements(json: &[u8]) -> String {
    to_xml(&serde_json::from_slice(json).expect("the codec has written it"))
}

/// The members of an object as elements.
#[must_use]
pub fn to_xml(value: &Value) -> String {
    let element = |name: &str, value| format!("<{name}>{}</{name}>", to_xml(value));
    match value {
        Value::Object(members) => {
            members.iter().map(|(name, member)| element(name, member)).collect()
        }
        Value::Array(list) => list.iter().map(|member| element("member", member)).collect(),
        Value::String(text) => text.chars().fold(String::new(), |mut xml, character| {
            let _ = match character {
                '<' | '>' | '&' | '\n' => write!(xml, "&#{};", u32::from(character)),
                // XML cannot express these.
                '\0'..' ' | '\u{fffe}' | '\u{ffff}' => xml.write_char(char::REPLACEMENT_CHARACTER),
                _ => xml.write_char(character),
            };
            xml
        }),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_have_the_order_of_their_numbers() {
        let form = b"Data.member.10.Name=c&Data.member.2.Name=a+%26&Data.member.2.Tags=&Action=Put";
        assert_eq!(action(form), "Put");
        assert_eq!(
            decode(form),
            Ok(json!({"Action": "Put", "Data": [{"Name": "a &"}, {"Name": "c"}]}))
        );
    }

    #[test]
    fn ambiguous_and_deep_forms_are_refused() {
        for form in ["a=1&a=2", "a=1&a.b=2", "a.b=1&a=2", "a.a.a.a.a.a.a.a.a=1"] {
            assert!(decode::<Value>(form.as_bytes()).is_err(), "{form}");
        }
    }

    #[test]
    fn texts_stay_texts() {
        assert_eq!(to_xml(&json!({"Arn": "</Arn>&\0"})), "<Arn>&#60;/Arn&#62;&#38;\u{fffd}</Arn>");
    }
}
